//! The CTI links of this node as sessions see them: by name, in configured order, with their last known state.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use actix::Recipient;
use arc_swap::{ArcSwap, ArcSwapOption};
use lyncpin_config::LINKS_MAX;
use lyncpin_core::call_records::whole_call::FrontDesk;
use lyncpin_core::failover::handover::{Handover, Reachability, Track};
use lyncpin_core::failover::server_choice::LinkHealth;
use lyncpin_core::link::Contact;
use lyncpin_protocol::csta::Features;
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use super::desks::RingingCalls;
use super::link_status::{LinkCheck, QueryStatus, ServiceResults};
use super::phone_links::PhoneLinks;
use crate::actor::messages::{
    Announce, Bind, EndStandby, Follow, HasCalls, Invoke, Lease, PhoneState, Prepare, Prioritise, QueryPhones,
    QuerySessions, Recovered, Release, Synchronise, ToCentre, Unbind,
};

/// After a link to a contact centre is lost, its commands wait for the backup server during this time.
const BACKUP_AWAITED_MS: u64 = 20_000;
/// After a link has started, as it does with new settings, its commands wait for the connection during this time.
const CONNECTION_AWAITED_MS: u64 = 1_000;

/// The addresses of a link actor. New after each restart of the actor.
pub struct LinkMail {
    pub bind: Recipient<Bind>,
    pub prepare: Recipient<Prepare>,
    pub unbind: Recipient<Unbind>,
    pub invoke: Recipient<Invoke>,
    pub recovered: Recipient<Recovered>,
    pub has_calls: Recipient<HasCalls>,
    pub status: Recipient<QueryStatus>,
    pub lease: Recipient<Lease>,
    pub centre: Recipient<ToCentre>,
}

/// Where a link actor receives the requests to its table of phones, and its settings for a failover.
pub(crate) struct TableMail {
    pub follow: Recipient<Follow>,
    pub announce: Recipient<Announce>,
    pub synchronise: Recipient<Synchronise>,
    pub hurry: Recipient<Prioritise>,
    pub phones: Recipient<QueryPhones>,
    pub sessions: Recipient<QuerySessions>,
    pub release: Recipient<Release>,
    pub end_standby: Recipient<EndStandby>,
    pub has_standby_monitors: bool,
    /// Its server reports only its own registrations and calls, as each Asterisk does.
    pub is_separate_server: bool,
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
    /// Its place in the configuration, from 0.
    pub(crate) position: usize,
    handle: ArcSwapOption<LinkMail>,
    checks: ArcSwapOption<Recipient<LinkCheck>>,
    table: ArcSwapOption<TableMail>,
    is_up: AtomicBool,
    /// When its actor last started.
    pub(crate) started_at: Mutex<Option<Timestamp>>,
    /// When it last went down.
    pub(crate) lost_at: Mutex<Option<Timestamp>>,
    contact: Mutex<Option<Contact>>,
    /// `None`: the link has not been observed yet.
    track: Mutex<Option<Track>>,
    /// It is up, but a heartbeat has no answer.
    is_silent: AtomicBool,
    /// It was down or silent a moment ago. So other links are preferred.
    is_held_down: AtomicBool,
    /// It is lost, and its sessions move to another link.
    is_given_up: AtomicBool,
    has_standby_ended: AtomicBool,
    features: ArcSwapOption<Features>,
    has_features_by_phone: AtomicBool,
    times_up: Arc<AtomicU64>,
    /// Outdated while the link is down.
    pub front_desk: ArcSwap<FrontDesk>,
    /// Outdated while the link is down.
    pub ringing: RingingCalls,
    pub services: ServiceResults,
    /// Phones of this node's sessions whose calls the link does not follow now. Refused ones have a list of their own.
    pub unmonitored_phones: Arc<AtomicUsize>,
}

impl LinkEntry {
    /// Shared, because a copy would need 500 bytes per session.
    pub fn mail(&self) -> Option<Arc<LinkMail>> {
        self.handle.load_full()
    }

    /// The link's actor has started, for the first time or again.
    pub(crate) fn register(&self, link_handle: Arc<LinkMail>) {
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
        !self.has_standby_ended() && self.table.load().as_ref().is_some_and(|table| table.has_standby_monitors)
    }

    /// Whether the phone system's limit of monitors has ended the standby monitors. That lasts as long as this gateway.
    pub fn has_standby_ended(&self) -> bool {
        self.has_standby_ended.load(Ordering::Relaxed)
    }

    /// False: the link had no standby monitors, or they have ended before.
    pub(crate) fn end_standby(&self) -> bool {
        let Some(table) = self.table().filter(|table| table.has_standby_monitors) else { return false };
        let is_first = !self.has_standby_ended.swap(true, Ordering::Relaxed);
        if is_first {
            // Ignores the mailbox's bound: sent once.
            table.end_standby.do_send(EndStandby);
        }
        is_first
    }

    pub(crate) fn is_separate_server(&self) -> bool {
        self.table.load().as_ref().is_some_and(|table| table.is_separate_server)
    }

    pub(crate) fn spreads_standby(&self) -> bool {
        !self.has_standby_ended() && self.table.load().as_ref().is_some_and(|table| table.spreads_standby)
    }

    pub(crate) fn leave_after_ms(&self) -> Option<u64> {
        self.table.load().as_ref()?.leave_after_ms
    }

    /// Whether a session that has lost this link can expect it back at a backup server. A session may learn of the
    /// loss before this entry does, so a link that is up counts too.
    fn awaits_backup(&self, now: Timestamp) -> bool {
        if !self.table.load().as_ref().is_some_and(|table| table.follows_switchover) {
            return false;
        }
        self.is_up() || self.lost_at.lock().is_some_and(|at| now < at.after_ms(BACKUP_AWAITED_MS))
    }

    fn has_just_started(&self, now: Timestamp) -> bool {
        let Some(started_at) = *self.started_at.lock() else { return false };
        now < started_at.after_ms(CONNECTION_AWAITED_MS) && self.lost_at.lock().is_none_or(|at| at < started_at)
    }

    /// See [`QueryPhones`]. A link without an actor has no phones.
    pub(crate) async fn phone_states(&self, devices: Vec<Arc<str>>) -> Vec<Option<PhoneState>> {
        let absent = vec![None; devices.len()];
        match self.table() {
            Some(table) if !devices.is_empty() => table.phones.send(QueryPhones(devices)).await.unwrap_or(absent),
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
    pub(crate) fn misses_heartbeat(&self, now: Timestamp) -> bool {
        self.contact().is_some_and(|contact| contact.misses_heartbeat(now))
    }

    pub(crate) fn set_contact(&self, contact: Option<Contact>) {
        *self.contact.lock() = contact;
    }

    /// Adds the link's present state to its history.
    pub(crate) fn observe(&self, now: Timestamp) -> Reachability {
        let mut track = self.track.lock();
        let track = track.get_or_insert_with(|| Track::new(now));
        let contact = self.contact();
        track.observe(contact, now);
        let reachability = track.reachability(now);
        self.is_silent.store(contact.is_some() && !reachability.is_served(), Ordering::Relaxed);
        self.is_held_down.store(track.is_held_down(now), Ordering::Relaxed);
        if reachability.is_served() {
            self.is_given_up.store(false, Ordering::Relaxed);
        }
        reachability
    }

    /// As of the last [`Self::observe`].
    pub(crate) fn health(&self) -> LinkHealth {
        if self.is_given_up() {
            LinkHealth::Lost
        } else if !self.is_up() {
            LinkHealth::Down
        } else if self.is_silent.load(Ordering::Relaxed) {
            LinkHealth::Silent
        } else if self.is_held_down.load(Ordering::Relaxed) {
            LinkHealth::Unsteady
        } else {
            LinkHealth::Steady
        }
    }

    /// Whether the callers that its server has reported are still there, as far as this node can tell.
    pub(crate) fn has_current_callers(&self) -> bool {
        self.is_up() && !self.is_given_up() && !self.is_silent.load(Ordering::Relaxed)
    }

    pub(crate) fn is_steady(&self) -> bool {
        self.health() == LinkHealth::Steady
    }

    pub(crate) fn is_given_up(&self) -> bool {
        self.is_given_up.load(Ordering::Relaxed)
    }

    pub fn is_up(&self) -> bool {
        self.is_up.load(Ordering::Relaxed)
    }

    pub(crate) fn set_up(&self, is_up: bool) {
        self.is_up.store(is_up, Ordering::Relaxed);
        if is_up {
            self.is_given_up.store(false, Ordering::Relaxed);
        }
    }

    pub(crate) fn give_up(&self) {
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

    pub(crate) fn set_features(&self, features: Option<Arc<Features>>) {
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

/// There are too many CTI addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{count} CTI addresses are configured; 1 to {LINKS_MAX} are possible")]
pub struct LinkCountRefused {
    count: usize,
}

/// All links, in configured order.
pub struct Links {
    entries: Vec<Arc<LinkEntry>>,
    systems: Vec<PhoneLinks>,
    /// See [`Links::phones_without_standby`].
    pub(crate) without_standby: Mutex<Option<usize>>,
    /// A phone system has refused a monitor because of a limit, which the other node must learn.
    pub(crate) limit_reached: Notify,
    /// Signals each change of a link's [`FrontDesk`].
    pub desk_changes: watch::Sender<()>,
    /// `None`: the node has no peers.
    handover: Mutex<Option<Handover>>,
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
                position: entries.len(),
                handle: ArcSwapOption::empty(),
                checks: ArcSwapOption::empty(),
                table: ArcSwapOption::empty(),
                is_up: AtomicBool::new(false),
                started_at: Mutex::default(),
                lost_at: Mutex::default(),
                contact: Mutex::default(),
                track: Mutex::default(),
                is_silent: AtomicBool::new(false),
                is_held_down: AtomicBool::new(false),
                is_given_up: AtomicBool::new(false),
                has_standby_ended: AtomicBool::new(false),
                features: ArcSwapOption::empty(),
                has_features_by_phone: AtomicBool::new(false),
                times_up: Arc::default(),
                front_desk: ArcSwap::default(),
                ringing: RingingCalls::default(),
                services: ServiceResults::default(),
                unmonitored_phones: Arc::default(),
            });
            entries.push(entry.clone());
            grouped.entry(system).or_default().push(entry);
        }
        // The limit also applies to the links of all phone systems together.
        if entries.len() > LINKS_MAX {
            return Err(LinkCountRefused { count: entries.len() });
        }

        let systems = grouped.into_iter().map(|(system, links)| PhoneLinks::new(system, links)).collect();
        Ok(Self {
            entries,
            systems,
            without_standby: Mutex::default(),
            limit_reached: Notify::new(),
            desk_changes: watch::Sender::new(()),
            handover: Mutex::default(),
        })
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<LinkEntry>> {
        self.entries.iter()
    }

    pub fn systems(&self) -> impl Iterator<Item = &Option<String>> {
        self.systems.iter().map(|links| &links.system)
    }

    pub fn of_system<'a>(&'a self, system: &'a Option<String>) -> impl Iterator<Item = &'a Arc<LinkEntry>> {
        self.iter().filter(move |entry| entry.system == *system)
    }

    /// `None`: no link leads to this phone system.
    pub(crate) fn system(&self, name: Option<&str>) -> Option<&PhoneLinks> {
        self.systems.iter().find(|links| links.system.as_deref() == name)
    }

    pub(crate) fn system_of(&self, link: &LinkEntry) -> &PhoneLinks {
        self.system(link.system.as_deref()).expect("each link is listed under its phone system")
    }

    /// The other links to the phone system of this one.
    pub(crate) fn siblings<'a>(&'a self, link: &'a LinkEntry) -> impl Iterator<Item = &'a Arc<LinkEntry>> {
        self.of_system(&link.system).filter(move |other| other.name != link.name)
    }

    /// Whether the link's sessions would move to a sibling within this time after a loss.
    pub(crate) fn has_alternative(&self, link: &LinkEntry, within_ms: u64) -> bool {
        self.siblings(link).any(|sibling| sibling.is_up()) && link.leave_after_ms().is_some_and(|ms| ms < within_ms)
    }

    /// The same, or the link has just started or awaits a backup server, or it is down and another node reaches its phone
    /// system.
    pub(crate) fn expects_move(&self, name: &str, within_ms: u64, now: Timestamp) -> bool {
        let Some(link) = self.by_name(name) else { return false };
        if link.has_just_started(now) || link.awaits_backup(now) {
            return true;
        }
        if self.of_system(&link.system).any(|any| any.is_up()) {
            return self.has_alternative(link, within_ms);
        }
        self.handover(now, |handover| handover.node_for_sign_in(&link.system, now).is_some()).unwrap_or(false)
    }

    /// Begins to track which phone systems this node reaches. A second call has no effect.
    pub(crate) fn begin_handover(&self, now: Timestamp) {
        let begin = || Handover::new(self.systems().cloned(), now);
        self.handover.lock().get_or_insert_with(begin);
    }

    /// Decides with the present state of the links. `None`: before [`Links::begin_handover`].
    pub(crate) fn handover<T>(&self, now: Timestamp, decide: impl FnOnce(&mut Handover) -> T) -> Option<T> {
        let mut handover = self.handover.lock();
        let handover = handover.as_mut()?;
        for PhoneLinks { system, links, .. } in &self.systems {
            handover.observe(system, links.iter().filter_map(|entry| entry.contact()), now);
        }
        Some(decide(handover))
    }

    /// Whether the node has just started, and load balancers must prefer another one until its links are up.
    pub fn are_awaited(&self, now: Timestamp) -> bool {
        self.handover(now, |handover| handover.awaits_links(now)).unwrap_or(false)
    }

    pub fn by_name(&self, name: &str) -> Option<&Arc<LinkEntry>> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    pub(crate) fn position(&self, name: &str) -> Option<usize> {
        self.entries.iter().position(|entry| entry.name == name)
    }

    pub(crate) fn at(&self, position: usize) -> &Arc<LinkEntry> {
        &self.entries[position]
    }

    /// The link for a new session of a user of this phone system, or its first link if none is up. The servers of a
    /// cluster take turns. `None`: no link leads to this phone system.
    pub fn pick(&self, system: Option<&str>) -> Option<&Arc<LinkEntry>> {
        Some(self.system(system)?.for_new_session())
    }

    /// The number of phones at each separate server that has a sibling, by the name of its link. `None`: at no server.
    pub fn phones_by_server(&self) -> Vec<(Option<String>, usize)> {
        self.systems.iter().flat_map(PhoneLinks::phones_by_server).collect()
    }

    /// The links whose standby monitors are spread over several servers.
    pub(crate) fn spreading(&self) -> impl Iterator<Item = &Arc<LinkEntry>> {
        self.iter().filter(|link| self.is_spreading(link))
    }

    pub(crate) fn is_spreading(&self, link: &LinkEntry) -> bool {
        link.spreads_standby() && self.siblings(link).any(|other| other.spreads_standby())
    }

    /// The other node's phones that no other server serves for this node yet. `None`: they are not counted,
    /// because standby monitors are not spread, or a server is not steady.
    pub fn phones_without_standby(&self) -> Option<usize> {
        if self.spreading().all(|link| link.is_steady()) { *self.without_standby.lock() } else { None }
    }

    /// The phones whose users rely on this node, and whose calls it could not show now.
    pub fn unmonitored_phones(&self) -> usize {
        self.iter().map(|link| link.unmonitored_phones.load(Ordering::Relaxed)).sum()
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::failover::server_choice::Requester;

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
    fn commands_wait_a_moment_for_a_new_link_unless_it_was_lost() {
        let links = Links::new([("pbx".to_owned(), None)]).expect("one link");
        let waits = |now_ms: u64| links.expects_move("pbx", 0, Timestamp(now_ms));
        *links.at(0).started_at.lock() = Some(Timestamp(100));
        assert!(waits(200) && !waits(100 + CONNECTION_AWAITED_MS));
        *links.at(0).lost_at.lock() = Some(Timestamp(150));
        assert!(!waits(200));
    }

    #[test]
    fn sessions_leave_a_link_that_is_given_up_while_another_one_of_its_system_is_up() {
        let link = |name: &str, system: Option<&str>| (name.to_owned(), system.map(str::to_owned));
        let links = Links::new([link("a1", None), link("a2", None), link("p1", Some("plant"))]).expect("three links");
        let instead_of = |name: &str| {
            let present = links.position(name).expect("a link");
            let chosen = links.system(None)?.choose("", Requester::Running(present), 0);
            chosen.filter(|link| link.position != present).map(|link| link.name.clone())
        };
        let of = |name: &str| links.by_name(name).expect("a link");
        of("p1").set_up(true);
        of("a1").give_up();
        assert_eq!(instead_of("a1"), None, "the other one is down, too");
        of("a2").set_up(true);
        assert_eq!(instead_of("a1").as_deref(), Some("a2"));
        assert_eq!(instead_of("a2"), None);
        of("a1").set_up(true);
        assert_eq!(instead_of("a1"), None);
    }
}
