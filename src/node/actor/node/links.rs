//! The CTI links of this node as sessions see them: by name, in configured order, with their last known state.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use actix::Recipient;
use arc_swap::{ArcSwap, ArcSwapOption};
use lyncpin_proto::csta::Features;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::handover::Handover;
use lyncpin_proto::machine::link::Contact;
use lyncpin_proto::machine::selection::{LinkCountRefused, Selection};
use lyncpin_proto::machine::whole_call::FrontDesk;
use parking_lot::Mutex;

use super::link_status::{AskStatus, LinkCheck};
use super::recent_callers::RecentCallers;
use super::service_results::ServiceResults;
use crate::actor::messages::{
    AskCentre, Bind, Follow, HasCalls, Hurry, Invoke, IsFollowed, Lease, Prepare, Recovered, Release, Synchronise,
    Unbind,
};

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

/// Where a link actor receives the requests to its table of phones.
pub(crate) struct TableMail {
    pub follow: Recipient<Follow>,
    pub synchronise: Recipient<Synchronise>,
    pub hurry: Recipient<Hurry>,
    pub is_followed: Recipient<IsFollowed>,
    pub release: Recipient<Release>,
    pub has_standby_monitors: bool,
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
    contact: Mutex<Option<Contact>>,
    /// It has been down for so long that its sessions move to another link.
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

    /// Whether a phone system that answers heartbeats has left one unanswered. Known only in a pair.
    pub(crate) fn misses_heartbeat(&self, now: Moment) -> bool {
        self.contact().is_some_and(|contact| contact.misses_heartbeat(now))
    }

    pub(crate) fn set_contact(&self, contact: Option<Contact>) {
        *self.contact.lock() = contact;
    }

    pub fn is_up(&self) -> bool {
        self.is_up.load(Ordering::Relaxed)
    }

    pub fn set_up(&self, is_up: bool) {
        self.is_up.store(is_up, Ordering::Relaxed);
        self.is_given_up.store(false, Ordering::Relaxed);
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
    /// The name of the link that a phone's sessions use, by the hash of the phone. They keep it alive.
    in_use: Mutex<HashMap<u64, Weak<str>>>,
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
                contact: Mutex::default(),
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
        Ok(Self { entries, systems, in_use: Mutex::default(), handover: Mutex::default() })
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

    /// The link for a new session of a user of this phone system: round robin over the links that are up, or
    /// the first one if none is. `None`: no link leads to this phone system.
    pub fn pick(&self, system: Option<&str>) -> Option<&Arc<LinkEntry>> {
        let system = self.systems.iter().find(|candidate| candidate.name.as_deref() == system)?;
        let up: Vec<bool> = system.entries.iter().map(|entry| entry.is_up()).collect();
        let picked = system.selection.lock().pick(&up);
        system.entries.get(picked.unwrap_or(0))
    }

    /// The link at which this phone has a monitor already. A further session uses it too, and shares that monitor.
    #[doc(hidden)]
    pub fn of_phone(&self, phone: &Appearance) -> Option<&Arc<LinkEntry>> {
        let name = self.in_use.lock().get(&phone.phone_hash())?.upgrade()?;
        self.by_name(&name).filter(|link| link.is_up() && link.system == phone.system)
    }

    /// A session uses this link while it keeps the result. `None`: its phone system has no other link.
    pub(crate) fn note_use(&self, phone: &Appearance, link: &str) -> Option<Arc<str>> {
        if self.of_system(&phone.system).count() < 2 {
            return None;
        }
        let mut in_use = self.in_use.lock();
        let name: Arc<str> = match in_use.get(&phone.phone_hash()).and_then(Weak::upgrade) {
            Some(shared) if *shared == *link => shared,
            _ => link.into(),
        };
        in_use.insert(phone.phone_hash(), Arc::downgrade(&name));
        Some(name)
    }

    /// The link that a session moves to, because its own is not configured here, or is given up while another one
    /// to its phone system is up. `None`: it stays.
    pub fn instead_of(&self, name: &str, system: Option<&str>) -> Option<&Arc<LinkEntry>> {
        match self.by_name(name) {
            None => self.pick(system),
            Some(preferred) if preferred.is_given_up.load(Ordering::Relaxed) => {
                self.pick(system).filter(|other| other.is_up())
            }
            Some(_) => None,
        }
    }

    /// Chooses like [`Links::instead_of`], but always the same link for one phone. So a session finds the monitor that
    /// was prepared for it.
    pub(crate) fn replacement(&self, name: &str, phone: &Appearance) -> Option<&Arc<LinkEntry>> {
        let any = self.instead_of(name, phone.system.as_deref())?;
        let up = Vec::from_iter(self.iter().filter(|link| link.system == phone.system && link.is_up()));
        if up.is_empty() {
            return Some(any);
        }
        Some(up[phone.phone_hash() as usize % up.len()])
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
