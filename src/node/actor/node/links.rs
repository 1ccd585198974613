//! The CTI links of this node as sessions see them: by name, in configured order, with their last known state.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use actix::Recipient;
use arc_swap::{ArcSwap, ArcSwapOption};
use lyncpin_proto::csta::Features;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::handover::{Handover, Reach, Track};
use lyncpin_proto::machine::link::Contact;
use lyncpin_proto::machine::selection::{LinkCountRefused, Selection};
use lyncpin_proto::machine::whole_call::FrontDesk;
use parking_lot::Mutex;

use super::link_status::{AskStatus, LinkCheck};
use super::phone_links::{LinkUse, PhoneLinks};
use super::recent_callers::RecentCallers;
use super::service_results::ServiceResults;
use crate::actor::messages::{
    AskCentre, AskPhones, AskSessions, Bind, Follow, HasCalls, Hurry, Invoke, Lease, PhoneState, Prepare, Recovered,
    Release, Synchronise, Unbind,
};

/// After a link to a contact centre is lost, its commands wait for the backup server during this time.
const BACKUP_AWAITED_MS: u64 = 20_000;

/// The addresses of a link actor. New after each restart of the actor.
pub struct LinkMail {
    pub bind: Recipient<Bind>,
    pub prepare: Recipient<Prepare>,
    pub unbind: Recipient<Unbind>,
    pub invoke: Recipient<Invoke>,
    pub recovered: Recipient<Recovered>,
    pub has_calls: Recipient<HasCalls>,
    pub status: Recipient<AskStatus>,
    pub lease: Recipient<Lease>,
    pub centre: Recipient<AskCentre>,
}

/// Where a link actor receives the requests to its table of phones, and its settings for a failover.
pub(crate) struct TableMail {
    pub follow: Recipient<Follow>,
    pub synchronise: Recipient<Synchronise>,
    pub hurry: Recipient<Hurry>,
    pub phones: Recipient<AskPhones>,
    pub sessions: Recipient<AskSessions>,
    pub release: Recipient<Release>,
    pub has_standby_monitors: bool,
    /// A phone's standby monitor may be at another server than its session.
    pub spreads_standby: bool,
    /// `None`: the sessions stay at the link while it is lost.
    pub leave_after_ms: Option<u64>,
    /// The link itself connects to the server that takes over. No sibling is up before that.
    pub follows_switchover: bool,
}

/// One link's entry in the registry.
pub struct LinkEntry {
    pub name: String,
    /// The link's phone system; `None`: the default one.
    pub system: Option<String>,
    handle: ArcSwapOption<LinkMail>,
    checks: ArcSwapOption<Recipient<LinkCheck>>,
    table: ArcSwapOption<TableMail>,
    is_up: AtomicBool,
    /// When it last went down.
    pub(crate) lost_at: Mutex<Option<Moment>>,
    contact: Mutex<Option<Contact>>,
    /// `None`: the link has not been observed yet.
    track: Mutex<Option<Track>>,
    /// It is silent, or was lost a moment ago. So other links are preferred.
    is_held_down: AtomicBool,
    /// It is lost, and its sessions move to another link.
    is_given_up: AtomicBool,
    features: ArcSwapOption<Features>,
    has_features_by_phone: AtomicBool,
    times_up: Arc<AtomicU64>,
    /// Outdated while the link is down.
    #[doc(hidden)]
    pub front_desk: ArcSwap<FrontDesk>,
    #[doc(hidden)]
    pub services: ServiceResults,
    #[doc(hidden)]
    pub recent_callers: RecentCallers,
    /// Phones of this node's sessions whose calls the link does not follow now. Refused ones have a list of their own.
    #[doc(hidden)]
    pub unmonitored_phones: Arc<AtomicUsize>,
}

impl LinkEntry {
    /// Shared, because a copy would need 500 bytes per session.
    pub fn mail(&self) -> Option<Arc<LinkMail>> {
        self.handle.load_full()
    }

    /// The link's actor has started, for the first time or again.
    pub fn register(&self, link_handle: Arc<LinkMail>) {
        self.handle.store(Some(link_handle));
    }

    pub(crate) fn register_checks(&self, checks: Recipient<LinkCheck>) {
        self.checks.store(Some(Arc::new(checks)));
    }

    pub(crate) fn register_table(&self, mail: TableMail) {
        self.table.store(Some(Arc::new(mail)));
    }

    pub(crate) fn table(&self) -> Option<Arc<TableMail>> {
        self.table.load_full()
    }

    pub(crate) fn has_standby_monitors(&self) -> bool {
        self.table().is_some_and(|table| table.has_standby_monitors)
    }

    pub(crate) fn spreads_standby(&self) -> bool {
        self.table.load().as_ref().is_some_and(|table| table.spreads_standby)
    }

    pub(crate) fn leave_after_ms(&self) -> Option<u64> {
        self.table.load().as_ref()?.leave_after_ms
    }

    /// Whether a session that has lost this link can expect it back at a backup server. A session may learn of the
    /// loss before this entry does, so a link that is up counts too.
    fn awaits_backup(&self, now: Moment) -> bool {
        if !self.table.load().as_ref().is_some_and(|table| table.follows_switchover) {
            return false;
        }
        self.is_up() || self.lost_at.lock().is_some_and(|at| now < at.after_ms(BACKUP_AWAITED_MS))
    }

    /// See [`AskPhones`]. A link without an actor has no phones.
    pub(crate) async fn phone_states(&self, devices: Vec<Arc<str>>) -> Vec<Option<PhoneState>> {
        let absent = vec![None; devices.len()];
        match self.table() {
            Some(table) if !devices.is_empty() => table.phones.send(AskPhones(devices)).await.unwrap_or(absent),
            _ => absent,
        }
    }

    /// Returns when the link has handled the check, or has no actor.
    pub(crate) async fn check(&self, check: LinkCheck) {
        if let Some(checks) = self.checks.load_full() {
            // Err: the actor has exited, and its connection is closed.
            let _ = checks.send(check).await;
        }
    }

    /// Sends a check to the link like [`LinkEntry::check`], without waiting. Lost if the link's mailbox is full.
    #[doc(hidden)]
    pub fn check_soon(&self, check: LinkCheck) {
        if let Some(checks) = self.checks.load_full() {
            let _ = checks.try_send(check);
        }
    }

    /// `None`: the link is not up.
    fn contact(&self) -> Option<Contact> {
        let contact = self.contact.lock();
        if self.is_up() { *contact } else { None }
    }

    /// Whether a phone system that answers heartbeats has left one unanswered. Known only if sessions could move.
    pub(crate) fn misses_heartbeat(&self, now: Moment) -> bool {
        self.contact().is_some_and(|contact| contact.misses_heartbeat(now))
    }

    pub(crate) fn set_contact(&self, contact: Option<Contact>) {
        *self.contact.lock() = contact;
    }

    /// Adds the link's present state to its history.
    pub(crate) fn observe(&self, now: Moment) -> Reach {
        let mut track = self.track.lock();
        let track = track.get_or_insert_with(|| Track::new(now));
        track.observe(self.contact(), now);
        self.is_held_down.store(track.is_held_down(now), Ordering::Relaxed);
        track.reach(now)
    }

    fn is_steady(&self) -> bool {
        self.is_up() && !self.is_held_down.load(Ordering::Relaxed)
    }

    pub(crate) fn is_given_up(&self) -> bool {
        self.is_given_up.load(Ordering::Relaxed)
    }

    pub fn is_up(&self) -> bool {
        self.is_up.load(Ordering::Relaxed)
    }

    pub fn set_up(&self, is_up: bool) {
        self.is_up.store(is_up, Ordering::Relaxed);
        if is_up {
            self.is_given_up.store(false, Ordering::Relaxed);
        }
    }

    pub fn give_up(&self) {
        self.is_given_up.store(true, Ordering::Relaxed);
    }

    /// How often the link came up since the process started, across restarts of its actor.
    pub fn times_up(&self) -> Arc<AtomicU64> {
        self.times_up.clone()
    }

    /// How often the link came up again after the first time.
    pub fn reconnects(&self) -> u64 {
        self.times_up.load(Ordering::Relaxed).saturating_sub(1)
    }

    /// The features that this link's PBX offers. `None`: it has not answered yet.
    pub fn features(&self) -> Option<Arc<Features>> {
        self.features.load_full()
    }

    pub fn set_features(&self, features: Option<Arc<Features>>) {
        self.features.store(features);
    }

    /// Whether a single phone may lack some of these features.
    pub(crate) fn has_features_by_phone(&self) -> bool {
        self.has_features_by_phone.load(Ordering::Relaxed)
    }

    pub(crate) fn set_features_by_phone(&self, by_phone: bool) {
        self.has_features_by_phone.store(by_phone, Ordering::Relaxed);
    }
}

/// All links, in configured order.
pub struct Links {
    entries: Vec<Arc<LinkEntry>>,
    systems: Vec<System>,
    pub(crate) phones: PhoneLinks,
    /// See [`Links::phones_without_standby`].
    pub(crate) without_standby: Mutex<Option<usize>>,
    /// `None`: the node has no peers.
    handover: Mutex<Option<Handover>>,
}

/// The links to one phone system. New sessions are distributed over them.
struct System {
    /// `None`: the default phone system.
    name: Option<String>,
    entries: Vec<Arc<LinkEntry>>,
    selection: Mutex<Selection>,
}

impl Links {
    /// Up to eight links, each a name with its phone system. A site with only a trunk has none.
    pub fn new(links: impl IntoIterator<Item = (String, Option<String>)>) -> Result<Self, LinkCountRefused> {
        let mut entries = Vec::new();
        let mut grouped = BTreeMap::<_, Vec<_>>::new();
        for (name, system) in links {
            let entry = Arc::new(LinkEntry {
                name,
                system: system.clone(),
                handle: ArcSwapOption::empty(),
                checks: ArcSwapOption::empty(),
                table: ArcSwapOption::empty(),
                is_up: AtomicBool::new(false),
                lost_at: Mutex::default(),
                contact: Mutex::default(),
                track: Mutex::default(),
                is_held_down: AtomicBool::new(false),
                is_given_up: AtomicBool::new(false),
                features: ArcSwapOption::empty(),
                has_features_by_phone: AtomicBool::new(false),
                times_up: Arc::default(),
                front_desk: ArcSwap::default(),
                services: ServiceResults::default(),
                recent_callers: RecentCallers::default(),
                unmonitored_phones: Arc::default(),
            });
            entries.push(entry.clone());
            grouped.entry(system).or_default().push(entry);
        }
        // The limit also applies to the links of all phone systems together.
        if !entries.is_empty() {
            Selection::new(entries.len())?;
        }

        let mut systems = Vec::new();
        for (name, entries) in grouped {
            let selection = Mutex::new(Selection::new(entries.len())?);
            systems.push(System { name, entries, selection });
        }
        Ok(Self {
            entries,
            systems,
            phones: PhoneLinks::default(),
            without_standby: Mutex::default(),
            handover: Mutex::default(),
        })
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<LinkEntry>> {
        self.entries.iter()
    }

    #[doc(hidden)]
    pub fn systems(&self) -> impl Iterator<Item = &Option<String>> {
        self.systems.iter().map(|system| &system.name)
    }

    #[doc(hidden)]
    pub fn of_system<'a>(&'a self, system: &'a Option<String>) -> impl Iterator<Item = &'a Arc<LinkEntry>> {
        self.iter().filter(move |entry| entry.system == *system)
    }

    /// The other links to the phone system of this one.
    pub(crate) fn siblings<'a>(&'a self, link: &'a LinkEntry) -> impl Iterator<Item = &'a Arc<LinkEntry>> {
        self.of_system(&link.system).filter(move |other| other.name != link.name)
    }

    /// Whether the link's sessions would move to a sibling within this time after a loss.
    pub(crate) fn has_alternative(&self, link: &LinkEntry, within_ms: u64) -> bool {
        self.siblings(link).any(|sibling| sibling.is_up()) && link.leave_after_ms().is_some_and(|ms| ms < within_ms)
    }

    /// The same, or the link awaits a backup server, or it is down and another node reaches its phone system.
    pub(crate) fn expects_move(&self, name: &str, within_ms: u64, now: Moment) -> bool {
        let Some(link) = self.by_name(name) else { return false };
        if link.awaits_backup(now) {
            return true;
        }
        if self.of_system(&link.system).any(|any| any.is_up()) {
            return self.has_alternative(link, within_ms);
        }
        self.handover(now, |handover| handover.node_for_sign_in(&link.system, now).is_some()).unwrap_or(false)
    }

    /// Begins to track which phone systems this node reaches. A second call has no effect.
    pub(crate) fn begin_handover(&self, now: Moment) {
        let begin = || Handover::new(self.systems().cloned(), now);
        self.handover.lock().get_or_insert_with(begin);
    }

    /// Decides with the present state of the links. `None`: before [`Links::begin_handover`].
    pub(crate) fn handover<T>(&self, now: Moment, decide: impl FnOnce(&mut Handover) -> T) -> Option<T> {
        let mut handover = self.handover.lock();
        let handover = handover.as_mut()?;
        for system in &self.systems {
            handover.observe(&system.name, system.entries.iter().filter_map(|entry| entry.contact()), now);
        }
        Some(decide(handover))
    }

    /// Whether the node has just started, and load balancers must prefer another one until its links are up.
    pub fn are_awaited(&self, now: Moment) -> bool {
        self.handover(now, |handover| handover.awaits_links(now)).unwrap_or(false)
    }

    pub fn by_name(&self, name: &str) -> Option<&Arc<LinkEntry>> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    pub(crate) fn position(&self, name: &str) -> Option<usize> {
        self.entries.iter().position(|entry| entry.name == name)
    }

    /// Whether the link gets new sessions: it is steady, or it is up and no sibling is steady.
    fn takes_sessions(&self, link: &LinkEntry) -> bool {
        link.is_steady() || (link.is_up() && !self.siblings(link).any(|sibling| sibling.is_steady()))
    }

    /// The link for a new session of a user of this phone system: round robin over the links that take sessions, or
    /// the first one if none does. `None`: no link leads to this phone system.
    pub fn pick(&self, system: Option<&str>) -> Option<&Arc<LinkEntry>> {
        let system = self.systems.iter().find(|candidate| candidate.name.as_deref() == system)?;
        let up: Vec<bool> = system.entries.iter().map(|entry| self.takes_sessions(entry)).collect();
        let picked = system.selection.lock().pick(&up);
        system.entries.get(picked.unwrap_or(0))
    }

    /// The link at which this phone has a monitor already. A further session uses it too, and shares that monitor.
    #[doc(hidden)]
    pub fn of_phone(&self, phone: &Appearance) -> Option<&Arc<LinkEntry>> {
        let link = &self.entries[self.phones.in_use(phone.phone_hash())?];
        (link.is_up() && link.system == phone.system).then_some(link)
    }

    /// A session uses this link while it keeps the result. `None`: its phone system has no other link.
    pub(crate) fn note_use(&self, phone: &Appearance, link: &str) -> Option<LinkUse> {
        if self.of_system(&phone.system).count() < 2 {
            return None;
        }
        Some(self.phones.add_session(phone.phone_hash(), self.position(link)?))
    }

    /// The link that a session moves to, because its own is not configured here, or is given up while another one
    /// to its phone system is up. `None`: it stays.
    pub fn instead_of(&self, name: &str, system: Option<&str>) -> Option<&Arc<LinkEntry>> {
        match self.by_name(name) {
            None => self.pick(system),
            Some(preferred) if preferred.is_given_up() => self.pick(system).filter(|other| other.is_up()),
            Some(_) => None,
        }
    }

    /// The link that a session must use instead of the one in its record. `None`: it stays.
    pub(crate) fn replacement(&self, name: &str, phone: &Appearance) -> Option<&Arc<LinkEntry>> {
        let hash = phone.phone_hash();
        let position = match self.position(name) {
            Some(recorded) => self.for_session(recorded, hash),
            None => self.for_phone(&phone.system, hash).or(self.iter().position(|link| link.system == phone.system))?,
        };
        Some(&self.entries[position]).filter(|link| link.name != name)
    }

    /// The link at which a session continues: that of its standby monitor, or else the recorded one unless it is lost.
    pub(crate) fn for_session(&self, recorded: usize, phone: u64) -> usize {
        let link = &self.entries[recorded];
        match self.phones.of_standby(phone) {
            Some(standby) if self.entries[standby].is_up() && !self.entries[standby].is_given_up() => standby,
            _ if link.is_given_up() => self.for_phone(&link.system, phone).unwrap_or(recorded),
            _ => recorded,
        }
    }

    /// The link for the standby monitor of a phone whose session uses `recorded` at the other node. It leads to another
    /// server if one is steady. `None`: standby monitors use the session's link here.
    pub(crate) fn for_standby(&self, recorded: usize, phone: u64) -> Option<usize> {
        let link = &self.entries[recorded];
        let is_other =
            |other: &LinkEntry| other.system == link.system && other.name != link.name && other.spreads_standby();
        if !link.spreads_standby() || !self.iter().any(|other| is_other(other)) {
            return None;
        }
        // A monitor stays at a server that is merely slow, because its move would add to the load.
        if let Some(last) = self.phones.last(phone)
            && is_other(&self.entries[last])
            && !self.entries[last].is_given_up()
        {
            return Some(last);
        }
        Some(self.choose(phone, |other| is_other(other) && other.is_steady()).unwrap_or(recorded))
    }

    fn for_phone(&self, system: &Option<String>, phone: u64) -> Option<usize> {
        self.choose(phone, |link| link.system == *system && self.takes_sessions(link))
    }

    /// Always chooses the same link for one phone, so that a session finds the monitor that was prepared for it.
    fn choose(&self, phone: u64, is_candidate: impl Fn(&LinkEntry) -> bool) -> Option<usize> {
        let candidates = Vec::from_iter((0..self.entries.len()).filter(|link| is_candidate(&self.entries[*link])));
        Some(candidates[(phone as usize).checked_rem(candidates.len())?])
    }

    /// The links whose standby monitors are spread over several servers.
    pub(crate) fn spreading(&self) -> impl Iterator<Item = &Arc<LinkEntry>> {
        self.iter().filter(|link| link.spreads_standby() && self.siblings(link).any(|other| other.spreads_standby()))
    }

    /// The other node's phones that this node does not follow at another server yet. `None`: they are not counted,
    /// because standby monitors are not spread, or a server is not steady.
    #[doc(hidden)]
    pub fn phones_without_standby(&self) -> Option<usize> {
        if self.spreading().all(|link| link.is_steady()) { *self.without_standby.lock() } else { None }
    }

    /// The phones whose users rely on this node, and whose calls it could not show now.
    #[doc(hidden)]
    pub fn unmonitored_phones(&self) -> usize {
        self.iter().map(|link| link.unmonitored_phones.load(Ordering::Relaxed)).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn picked(links: &Links, system: Option<&str>) -> Option<String> {
        links.pick(system).map(|entry| entry.name.clone())
    }

    #[test]
    fn each_systems_users_take_turns_over_its_own_links() {
        let link = |name: &str, system: Option<&str>| (name.to_owned(), system.map(str::to_owned));
        let links = [link("a1", None), link("p1", Some("plant")), link("a2", None), link("p2", Some("plant"))];
        let links = Links::new(links).expect("four links");
        links.iter().for_each(|entry| entry.set_up(true));
        let mut turns = Vec::new();
        for _ in 0..3 {
            turns.extend([picked(&links, None), picked(&links, Some("plant"))].into_iter().flatten());
        }
        assert_eq!(turns, ["a1", "p1", "a2", "p2", "a1", "p1"]);
        links.by_name("p1").expect("a link").set_up(false);
        assert_eq!([0; 2].map(|_| picked(&links, Some("plant"))), [Some("p2".to_owned()), Some("p2".to_owned())]);
        links.by_name("p2").expect("a link").set_up(false);
        assert_eq!(picked(&links, Some("plant")).as_deref(), Some("p1"), "never a link to the other system");
        assert_eq!(picked(&links, Some("branch")), None);
    }

    #[test]
    fn sessions_leave_a_link_that_is_given_up_while_another_one_of_its_system_is_up() {
        let link = |name: &str, system: Option<&str>| (name.to_owned(), system.map(str::to_owned));
        let links = Links::new([link("a1", None), link("a2", None), link("p1", Some("plant"))]).expect("three links");
        let instead_of = |name: &str| links.instead_of(name, None).map(|entry| entry.name.clone());
        let of = |name: &str| links.by_name(name).expect("a link");
        of("p1").set_up(true);
        of("a1").give_up();
        assert_eq!(instead_of("a1"), None, "the other one is down, too");
        of("a2").set_up(true);
        assert_eq!(instead_of("a1").as_deref(), Some("a2"));
        assert_eq!(instead_of("a2"), None);
        assert_eq!(instead_of("removed").as_deref(), Some("a2"));
        of("a1").set_up(true);
        assert_eq!(instead_of("a1"), None);
    }
}
