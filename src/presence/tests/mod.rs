//! Workers of two nodes with one store, one contact centre and one Lync pool, all in memory.

mod crashes;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Presence, PresencePool};
use lyncpin_core::people::centre::CentreStatus;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::session::Session;
use lyncpin_cti::centre::{CentreAccount, CentreBoard, CentreReport, CentreRequest};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{Claims, MemoryStore, RecordBody, Records};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::{Receiver, Sender};
use tokio::sync::watch;
use tokio::task::{JoinHandle, LocalSet, spawn_local};
use tokio::time::{sleep, timeout};

use super::machine::LyncPresence;
use super::pool::{PoolEvent, PoolMemory, PoolRequest};
use super::*;

const ALICE: &str = "sip:alice@contoso.com";
const BOB: &str = "sip:bob@contoso.com";

/// A pool that shows what was published last, or what the person has chosen since.
struct Lync {
    shown: RefCell<BTreeMap<Arc<str>, LyncPresence>>,
    /// It hides the rest.
    calls: RefCell<BTreeMap<Arc<str>, LyncPresence>>,
    /// Whether the next publication panics.
    crashes: Cell<bool>,
    publications: Cell<usize>,
    changes: watch::Sender<u64>,
    /// The pool that Alice is at home in.
    home: Cell<&'static str>,
    /// The pools in which she was to be registered.
    requested: RefCell<Vec<String>>,
}

impl Lync {
    fn choose(&self, sip: &str, availability: u32) {
        let presence = LyncPresence { availability, ..LyncPresence::default() };
        self.shown.borrow_mut().insert(sip.into(), presence);
        self.changes.send_modify(|change| *change += 1);
    }

    fn shows(&self, sip: &str) -> String {
        let shown = self.calls.borrow().get(sip).or(self.shown.borrow().get(sip)).cloned().unwrap_or_default();
        format!("{} {}{}", shown.availability, shown.text, shown.token).trim().to_owned()
    }

    async fn connect(
        self: Rc<Self>,
        pool: PresencePool,
        mut requests: Receiver<PoolRequest>,
        events: Sender<PoolEvent>,
    ) {
        let mut people: BTreeMap<Arc<str>, (PoolMemory, Option<LyncPresence>)> = BTreeMap::new();
        let mut changes = self.changes.subscribe();
        let reply = async |event: PoolEvent| drop(events.send(event).await);
        reply(PoolEvent::Up).await;
        loop {
            tokio::select! {
                request = requests.recv() => match request {
                    Some(PoolRequest::Follow { sip, memory }) => {
                        if *sip == *ALICE {
                            self.requested.borrow_mut().push(pool.name.clone());
                        }
                        if *sip == *ALICE && self.home.get() != pool.name {
                            let host = if pool.name == "pool01" { "pool02.contoso.com" } else { "pool01.contoso.com" };
                            reply(PoolEvent::Elsewhere { sip, host: host.to_owned(), why: "moved".to_owned() }).await;
                            continue;
                        }
                        people.insert(sip, (memory, None));
                    }
                    // It waits for the registration.
                    Some(PoolRequest::Publish { sip, .. }) if !people.contains_key(&sip) => {}
                    Some(PoolRequest::Publish { sip, .. }) if self.crashes.replace(false) => {
                        people.remove(&sip);
                        reply(PoolEvent::Crashed { sip }).await;
                    }
                    Some(PoolRequest::Publish { sip, presence }) => {
                        self.publications.set(self.publications.get() + 1);
                        self.shown.borrow_mut().insert(sip.clone(), presence.clone());
                        let memory = PoolMemory { published: Some(presence.clone()), ..PoolMemory::default() };
                        people.entry(sip.clone()).or_default().0 = memory.clone();
                        reply(PoolEvent::Remember { sip: sip.clone(), memory }).await;
                        reply(PoolEvent::Published { sip, presence }).await;
                    }
                    Some(PoolRequest::Endpoint { sip, states }) => {
                        let mut calls = self.calls.borrow_mut();
                        let is_changed = calls.remove(&sip) != states.call;
                        calls.extend(states.call.map(|call| (sip, call)));
                        self.publications.set(self.publications.get() + usize::from(is_changed));
                    }
                    Some(PoolRequest::Forget { sip }) => {
                        if people.remove(&sip).is_some() {
                            self.shown.borrow_mut().remove(&sip);
                        }
                    }
                    Some(PoolRequest::Watch { .. }) => panic!("there is no watcher"),
                    None => return,
                },
                _ = changes.changed() => {}
            }
            for (sip, (memory, reported)) in &mut people {
                let shown = self.shown.borrow().get(sip).cloned().unwrap_or_default();
                if reported.as_ref() != Some(&shown) {
                    *reported = Some(shown.clone());
                    let is_own = memory.published.as_ref() == Some(&shown);
                    reply(PoolEvent::Presence { sip: sip.clone(), presence: shown, is_own }).await;
                }
            }
        }
    }
}

/// The contact centre. Each node has a board for its reports.
#[derive(Default)]
struct Centre {
    statuses: RefCell<BTreeMap<Arc<str>, CentreStatus>>,
    boards: RefCell<Vec<Arc<CentreBoard>>>,
    sets: Cell<usize>,
    /// Whether it takes no requests.
    is_down: Cell<bool>,
}

impl Centre {
    fn change(&self, device: &str, change: impl FnOnce(&mut CentreStatus)) {
        let mut statuses = self.statuses.borrow_mut();
        let status = statuses.entry(device.into()).or_default();
        status.is_logged_in = true;
        change(status);
        drop(statuses);
        self.report(device);
    }

    fn choose(&self, device: &str, status: &str) {
        self.change(device, |current| current.id = status.to_owned());
    }

    fn report(&self, device: &str) {
        let status = self.statuses.borrow()[device].clone();
        let account = CentreAccount { user: format!("user{device}").into(), kind: Default::default() };
        let news = CentreReport::Shown { device: device.into(), account, status };
        self.boards.borrow().iter().for_each(|board| board.put(None, news.clone()));
    }

    fn requested(&self, request: CentreRequest) {
        match request {
            CentreRequest::Follow => {
                let devices: Vec<Arc<str>> = self.statuses.borrow().keys().cloned().collect();
                devices.iter().for_each(|device| self.report(device));
            }
            CentreRequest::SetStatus { .. } if self.is_down.get() => {}
            CentreRequest::SetStatus { device, status } => {
                self.sets.set(self.sets.get() + 1);
                self.choose(&device, &status);
            }
        }
    }

    fn shows(&self, device: &str) -> String {
        self.statuses.borrow()[device].id.clone()
    }
}

struct Site {
    store: Arc<MemoryStore>,
    lync: Rc<Lync>,
    centre: Rc<Centre>,
}

struct Node {
    records: Records,
    state: PresenceState,
    is_leaving: Rc<Cell<bool>>,
    running: JoinHandle<()>,
}

impl Site {
    fn new() -> Self {
        let lync = Lync {
            shown: RefCell::default(),
            calls: RefCell::default(),
            crashes: Cell::new(false),
            publications: Cell::new(0),
            changes: watch::Sender::new(0),
            home: Cell::new("pool01"),
            requested: RefCell::default(),
        };
        Self { store: Arc::default(), lync: Rc::new(lync), centre: Rc::default() }
    }

    /// `has_centre`: whether the phones are those of the contact centre.
    async fn start(&self, name: &str, has_centre: bool) -> Node {
        let records = Records::join(self.store.clone(), name).await.unwrap();
        let state = PresenceState::default();
        let is_leaving = Rc::new(Cell::new(false));
        let board = Arc::default();
        self.centre.boards.borrow_mut().push(Arc::clone(&board));
        let line = |n: u32| format!("tel:+1425555010{n};ext=510{n}");
        let users = [Appearance::new(ALICE, line(1), "5101"), Appearance::new(BOB, line(2), "5102")];
        let user_list = Arc::new(UserIndex::new(users).unwrap());
        let lync = self.lync.clone();
        let centre = self.centre.clone();
        let leaving = is_leaving.clone();
        let pool = |name: &str| PresencePool {
            name: name.to_owned(),
            address: format!("tls://{name}.contoso.com").parse().unwrap(),
            domain: "contoso.com".parse().unwrap(),
            ..PresencePool::default()
        };
        let setup = Setup {
            records: records.clone(),
            clock: Clock::start(),
            pools: vec![pool("pool01"), pool("pool02")],
            rules: Arc::new(RulesFile::open(&Presence::default(), None)),
            board,
            centres: has_centre.then_some(None).into_iter().collect(),
            user_index: Box::new(move || user_list.clone()),
            send_to_centre: Box::new(move |_, request| centre.requested(request)),
            connect: Box::new(move |pool, requests, events| Box::pin(lync.clone().connect(pool, requests, events))),
            may_act: Box::new(|| true),
            is_leaving: Box::new(move || leaving.get()),
            count: Box::new(|_| {}),
            state: state.clone(),
        };
        let running = spawn_local(crate::worker::run_until(setup, std::future::pending()));
        Node { records, state, is_leaving, running }
    }

    async fn both_show(&self, device: &str, sip: &str, status: &str, presence: &str) {
        let shown = || (self.centre.shows(device), self.lync.shows(sip));
        let wanted = (status.to_owned(), presence.to_owned());
        let agree = async {
            while shown() != wanted {
                sleep(Duration::from_millis(5)).await;
            }
        };
        let agree = timeout(Duration::from_secs(60), agree).await;
        assert!(agree.is_ok(), "{:?}, not {wanted:?}", shown());
        // Whatever comes back has done so by then.
        sleep(Duration::from_secs(3)).await;
        assert_eq!(shown(), wanted, "it stays so");
    }

    /// Publications and statuses that were set.
    fn sent(&self) -> (usize, usize) {
        (self.lync.publications.get(), self.centre.sets.get())
    }
}

/// With paused time.
fn play(test: impl AsyncFnOnce(Site)) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, test(Site::new()));
}

#[test]
fn both_sides_follow_each_other_and_nothing_comes_back() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        site.centre.choose("5102", "At Lunch");
        let node = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        site.both_show("5102", BOB, "At Lunch", "15500 At Lunch").await;
        assert_eq!(site.sent(), (2, 0));
        site.lync.choose(ALICE, 9_500);
        site.both_show("5101", ALICE, "Do Not disturb", "9500").await;
        site.centre.choose("5101", "At Lunch");
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
        site.centre.change("5101", |status| status.is_on_phone = true);
        site.both_show("5101", ALICE, "At Lunch", "6500 on-the-phone").await;
        site.centre.change("5101", |status| status.is_on_phone = false);
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
        assert_eq!(site.sent(), (5, 1));
        let shown = LyncPresences::default().all(&node.records);
        let texts: Vec<(&str, &str)> = shown.iter().map(|(who, shown)| (&**who, shown.text.as_str())).collect();
        assert_eq!(texts, [("alice@contoso.com", "At Lunch"), ("bob@contoso.com", "At Lunch")]);
        let state = node.state.get();
        assert_eq!((state.works_here, state.people, state.pools[0].is_up), (true, 2, true));
    });
}

#[test]
fn another_node_continues_and_finds_what_has_changed_meanwhile() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        site.centre.choose("5102", "Available");
        let one = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        let two = site.start("two", true).await;
        site.both_show("5102", BOB, "Available", "3500 Available").await;
        assert_eq!((site.sent(), two.state.get().works_here), ((2, 0), false));
        one.running.abort();
        site.centre.choose("5101", "At Lunch");
        site.lync.choose(BOB, 9_500);
        two.records.fence(one.records.incarnation()).await.unwrap();
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
        site.both_show("5102", BOB, "Do Not disturb", "9500").await;
        assert_eq!((site.sent(), two.state.get().works_here), ((3, 1), true));
    });
}

#[test]
fn a_choice_in_lync_reaches_a_contact_centre_that_was_gone_for_long() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        let _node = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        site.centre.is_down.set(true);
        site.lync.choose(ALICE, 9_500);
        sleep(Duration::from_secs(60)).await;
        assert_eq!(site.sent(), (1, 0));
        site.centre.is_down.set(false);
        // A new connection begins with the status of all people.
        site.centre.report("5101");
        site.both_show("5101", ALICE, "Do Not disturb", "9500").await;
        assert_eq!(site.sent(), (1, 1));
    });
}

#[test]
fn a_node_that_is_drained_hands_the_work_over() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        let one = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        let two = site.start("two", true).await;
        one.is_leaving.set(true);
        site.centre.choose("5101", "At Lunch");
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
        assert_eq!((one.state.get().works_here, two.state.get().works_here), (false, true));
        assert_eq!(site.sent(), (2, 0));
    });
}

#[test]
fn a_person_is_followed_in_their_home_pool() {
    play(async |site| {
        site.lync.home.set("pool02");
        site.centre.choose("5101", "Available");
        site.centre.choose("5102", "Available");
        let node = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        site.both_show("5102", BOB, "Available", "3500 Available").await;
        site.lync.choose(ALICE, 9_500);
        site.both_show("5101", ALICE, "Do Not disturb", "9500").await;
        assert_eq!(*site.lync.requested.borrow(), ["pool01", "pool02"]);
        assert_eq!(node.state.get().pools.iter().map(|pool| pool.people).collect::<Vec<_>>(), [1, 1]);
    });
}

/// This can happen while an administrator moves her.
#[test]
fn two_pools_that_name_each_other_are_asked_rarely() {
    play(async |site| {
        site.lync.home.set("none");
        site.centre.choose("5101", "Available");
        let _node = site.start("one", true).await;
        sleep(Duration::from_secs(60)).await;
        let requested = site.lync.requested.borrow().len();
        assert!((3..=9).contains(&requested), "{requested} times");
        site.lync.home.set("pool02");
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
    });
}

/// The parts of a session's record that are read here.
#[derive(Serialize, Deserialize)]
struct PartialRecord {
    appearance: Appearance,
    monitors: Vec<()>,
    is_out_of_service: bool,
    calls: BTreeMap<String, BTreeMap<String, String>>,
}

impl RecordBody for PartialRecord {
    const KIND: u8 = Session::KIND;
}

#[test]
fn lync_shows_the_calls_of_phones_without_a_contact_centre() {
    play(async |site| {
        let node = site.start("one", false).await;
        let mut version = 0;
        let mut session = async |calls: &[&str]| {
            let call = |state: &&str| ((*state).to_owned(), [("local".to_owned(), (*state).to_owned())].into());
            let calls = calls.iter().map(call).collect();
            let appearance = Appearance::new(ALICE, "tel:+14255550101;ext=5101", "5101");
            let sketch = PartialRecord { appearance, monitors: vec![()], is_out_of_service: false, calls };
            version = node.records.commit("session/1", version, Claims::default(), &sketch).await.unwrap();
            sleep(Duration::from_secs(3)).await;
            (version, site.lync.shows(ALICE))
        };
        site.lync.choose(ALICE, 12_500);
        assert_eq!(session(&[]).await.1, "12500");
        assert_eq!(session(&["alerting"]).await.1, "12500");
        assert_eq!(session(&["alerting", "hold"]).await.1, "6500 on-the-phone");
        assert_eq!(session(&["hold", "connected"]).await.1, "6500 on-the-phone");
        assert_eq!(session(&[]).await.1, "12500", "what the person had chosen");
        let (version, _) = session(&["connected"]).await;
        assert_eq!(site.sent(), (3, 0));
        // The person signs out.
        node.records.remove("session/1", version).await.unwrap();
        sleep(Duration::from_secs(40)).await;
        assert_eq!((site.lync.shows(ALICE).as_str(), node.state.get().people), ("0", 0));
        assert_eq!(node.records.store().scan("site/presence/people/").len(), 0);
    });
}
