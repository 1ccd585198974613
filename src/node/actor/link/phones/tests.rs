//! The table between a phone system and sessions that both know the truth without it.

use std::collections::{BTreeMap, VecDeque};

use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, Event, EventBody, Failure, LocalState, MonitorObject,
};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::phone::{FAST_SILENCE_MS, ROOM_RETRIES_MAX, SEARCH_MS, SILENCE_MS};
use super::*;
use crate::actor::messages;

/// Session `n` uses the phone `n % PHONES`.
const PHONES: usize = 3;
const SESSIONS: usize = 6;

fn session(n: usize) -> SessionId {
    SessionId::new(n.to_string())
}

fn device(n: usize) -> String {
    (n % PHONES).to_string()
}

/// A session's view.
#[derive(Debug, Default)]
struct Client {
    is_up: bool,
    open: Option<RequestId>,
    xref: Option<String>,
    shows_call: bool,
}

/// The phone system answers late. By default it allows one monitor for a phone, and uses its ids again.
#[derive(Default)]
struct Site {
    table: Phones,
    allows_second_monitor: bool,
    has_unique_ids: bool,
    refuses_stops: bool,
    /// The other node has the last monitors.
    is_at_limit: bool,
    granted: usize,
    now: Timestamp,
    clients: BTreeMap<usize, Client>,
    requests: u64,
    unanswered: VecDeque<Request>,
    /// The device of each monitor.
    monitors: BTreeMap<String, String>,
    in_call: BTreeSet<String>,
    /// Each request that the phone system has received.
    log: Vec<String>,
}

impl Site {
    fn next_request_id(&mut self, n: usize) -> RequestId {
        self.requests += 1;
        self.clients.get_mut(&n).unwrap().open = Some(RequestId(self.requests));
        RequestId(self.requests)
    }

    fn start(&mut self, n: usize, reason: MonitorReason) {
        let client = self.clients.entry(n).or_default();
        (client.is_up, client.xref) = (true, None);
        let has_calls = client.shows_call;
        let request_id = self.next_request_id(n);
        let known_calls = Vec::from_iter(has_calls.then(|| "1".to_owned()));
        self.table.replay_calls(&session(n), &device(n), &known_calls);
        self.table.subscribe(&session(n), request_id, &device(n), reason, has_calls, self.now);
    }

    fn query(&mut self, n: usize, part: Part, recorded: Option<bool>) {
        let request_id = self.next_request_id(n);
        self.table.query(Synchronise {
            session: session(n),
            request_id,
            service: part.service(device(n)),
            recorded,
            is_sign_in: false,
            known_calls: Vec::new(),
        });
    }

    fn leave(&mut self, n: usize) {
        self.clients.remove(&n);
        self.table.leave(&session(n), self.now);
    }

    fn expect(&mut self, n: usize, purpose: Purpose) {
        let phone = messages::Phone {
            session: session(n),
            link: 0,
            hash: 0,
            device: device(n).into(),
            call: None,
            is_declined: false,
        };
        self.table.expect(phone, purpose, None, self.now);
    }

    fn deliver(&mut self, to: &SessionId, message: FromLink) {
        let n = to.as_str().parse().unwrap();
        let Some(client) = self.clients.get_mut(&n) else { return };
        match message {
            FromLink::Completed { request_id, result } if client.open == Some(request_id) => {
                client.open = None;
                match result {
                    Ok(Outcome::MonitorStart { xref, .. }) => {
                        client.xref = Some(xref);
                        self.query(n, Part::Calls, None);
                    }
                    Ok(Outcome::SnapshotDevice { calls, .. }) => client.shows_call = !calls.is_empty(),
                    _ => {}
                }
            }
            FromLink::Event(event) => {
                assert_eq!(client.xref.as_ref(), Some(&event.xref));
                match event.body {
                    EventBody::MonitorStopped => self.start(n, MonitorReason::Recovery),
                    body => client.shows_call = matches!(body, EventBody::ServiceInitiated { .. }),
                }
            }
            _ => {}
        }
    }

    fn execute_notices(&mut self) {
        while !self.table.notices.is_empty() {
            for notice in self.table.take_notices() {
                match notice {
                    Notice::Deliver(to, message) => self.deliver(&to, message),
                    Notice::Resume(to) => self.start(to.as_str().parse().unwrap(), MonitorReason::Recovery),
                    _ => {}
                }
            }
        }
    }

    fn send(&mut self) {
        self.unanswered.extend(self.table.next_request(self.now));
    }

    fn monitors_of(&self, device: &str) -> Vec<String> {
        self.monitors.iter().filter(|(_, other)| *other == device).map(|(xref, _)| xref.clone()).collect()
    }

    fn start_monitor(&mut self, device: &str, is_probe: bool) -> Outcome {
        let running = self.monitors_of(device).len();
        assert!(running <= usize::from(is_probe), "a needless monitor");
        if running > 0 && !self.allows_second_monitor {
            return Outcome::Failed(Failure::object_monitor_limit_exceeded());
        }
        if self.is_at_limit {
            return Outcome::Failed(Failure::overall_monitor_limit_exceeded());
        }
        let first = if self.has_unique_ids { self.granted } else { 0 };
        let mut ids = (first..first + 2 * PHONES).map(|id| format!("m{id}"));
        let xref = ids.find(|id| !self.monitors.contains_key(id)).unwrap();
        self.granted += 1;
        self.monitors.insert(xref.clone(), device.to_owned());
        Outcome::MonitorStart { xref, existing_calls: None }
    }

    fn answer(&mut self, is_busy: bool) {
        let Some(Request { service, session, request_id, receipt }) = self.unanswered.pop_front() else { return };
        let name = service.name();
        let (device, outcome) = match service {
            Service::MonitorStart { .. } if is_busy => (String::new(), Outcome::Failed(Failure::resource_busy())),
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                let outcome = self.start_monitor(&device, matches!(receipt, Some(Receipt::Probe { .. })));
                (device, outcome)
            }
            Service::MonitorStop { .. } if self.refuses_stops => {
                (String::new(), Outcome::Failed(Failure::resource_busy()))
            }
            Service::MonitorStop { xref } => match self.monitors.remove(&xref) {
                Some(device) => (device, Outcome::MonitorStop),
                None => (String::new(), Outcome::Failed(Failure::invalid_monitor_object())),
            },
            Service::SnapshotDevice { device } => {
                let connection = ConnectionId::new("1", device.as_str());
                let call = CallInSnapshot { connection, states: vec![LocalState::Initiated] };
                let calls = Vec::from_iter(self.in_call.contains(&device).then_some(call));
                (device, Outcome::SnapshotDevice { calls, service_xref: None })
            }
            Service::GetDoNotDisturb { device } => (device, Outcome::GetDoNotDisturb { on: false }),
            Service::GetForwarding { device } => (device, Outcome::GetForwarding { list: Vec::new() }),
            other => panic!("{other:?}"),
        };
        self.log.push(format!("{name} {device}"));
        let result = Ok(outcome);
        self.table.complete(receipt.unwrap(), &result, self.now);
        if let (Some(session), Some(request_id)) = (session, request_id) {
            self.deliver(&session, FromLink::Completed { request_id, result });
        }
    }

    fn report(&mut self, n: usize, body: EventBody) {
        let (monitors, mut accepted) = (self.monitors_of(&device(n)), 0);
        for xref in &monitors {
            if body == EventBody::MonitorStopped {
                self.monitors.remove(xref);
            }
            accepted += usize::from(self.table.report(&Event { xref: xref.clone(), body: body.clone() }, self.now));
        }
        assert_eq!(accepted, monitors.len().min(1), "the table passes each event on once");
    }

    fn begin_or_end_call(&mut self, n: usize) {
        let (connection, cause) = (ConnectionId::new("1", device(n)), "normal".to_owned());
        if self.in_call.remove(&device(n)) {
            return self.report(n, EventBody::CallCleared { call: connection, cause });
        }
        self.in_call.insert(device(n));
        self.report(n, EventBody::ServiceInitiated { connection, device: DeviceRef::NotKnown, local: None, cause });
    }

    fn interrupt(&mut self) {
        self.unanswered.clear();
        self.monitors.clear();
        self.table.interrupt(self.now);
        for (n, client) in &mut self.clients {
            let is_up = !self.table.has_subscription(&session(*n));
            *client = Client { is_up, shows_call: client.shows_call, ..Client::default() };
        }
    }

    fn wait(&mut self, ms: u64) {
        self.now = self.now.after_ms(ms);
        self.table.tick(self.now);
        assert!(self.table.deadline().is_none_or(|at| at > self.now));
    }

    /// Works off the queue, one request at a time. Returns the requests.
    fn finish(&mut self) -> Vec<String> {
        self.execute_notices();
        while self.table.next_priority().is_some() || !self.unanswered.is_empty() {
            self.send();
            self.execute_notices();
            self.answer(false);
            self.execute_notices();
        }
        std::mem::take(&mut self.log)
    }

    /// Lets time pass while the standby's subscriptions are repeated. Returns the requests.
    fn run(&mut self, ms: u64, standby: &[usize]) -> Vec<String> {
        let mut requests = Vec::new();
        for _ in 0..ms / 100 {
            for n in standby {
                self.expect(*n, Purpose::Standby);
            }
            self.wait(100);
            requests.extend(self.finish());
        }
        requests
    }

    fn with_sessions(sessions: &[usize]) -> Self {
        let mut site = Self::default();
        site.table.set_features(None);
        for n in sessions {
            site.start(*n, MonitorReason::Recovery);
        }
        site.finish();
        site
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_session_ends_with_the_true_calls_and_no_monitor_is_left_behind(
        steps in prop::collection::vec((0..16, 0..SESSIONS, 0..3_usize), 0..120),
        allows_second_monitor in any::<bool>(),
    ) {
        let mut site = Site { allows_second_monitor, ..Site::with_sessions(&[]) };
        for (step, n, choice) in steps {
            match step {
                0 => site.start(n, MonitorReason::Recovery),
                1 => site.start(n, if choice == 2 { MonitorReason::Test } else { MonitorReason::SignIn }),
                2 => site.leave(n),
                3 if !site.clients.contains_key(&n) => {
                    site.expect(n, [Purpose::Standby, Purpose::Takeover, Purpose::Switchover][choice]);
                }
                4 => site.begin_or_end_call(n),
                5 if choice == 0 => site.interrupt(),
                5 => site.report(n, EventBody::MonitorStopped),
                6 if n < 2 => site.wait(SILENCE_MS),
                6 => site.wait([500, 3_000, 70_000][choice]),
                7 => site.table.hurry(&session(n), site.now),
                8..12 => site.send(),
                _ => site.answer(n == 0),
            }
            site.execute_notices();
            let waiting = site.clients.iter().filter(|(_, client)| !client.is_up);
            let waiting = BTreeSet::from_iter(waiting.map(|(n, _)| device(*n)));
            let blind = waiting.iter().filter(|device| !site.monitors.values().any(|other| other == *device));
            prop_assert!(site.table.unmonitored() >= blind.count());
        }
        for _ in 0..PHONES {
            site.finish();
            for n in 0..SESSIONS {
                if site.clients.get(&n).is_some_and(|it| it.is_up && it.open.is_none() && it.xref.is_none()) {
                    site.start(n, MonitorReason::Recovery);
                }
            }
            site.wait(RETENTION_MS);
        }
        site.finish();
        prop_assert_eq!(site.table.unmonitored(), 0);
        for changed in 0..=PHONES {
            for (n, client) in &site.clients {
                prop_assert_eq!((client.open, client.shows_call), (None, site.in_call.contains(&device(*n))));
            }
            site.begin_or_end_call(changed);
            site.execute_notices();
        }
        for n in 0..SESSIONS {
            site.leave(n);
        }
        site.wait(REFUSED_MS);
        site.finish();
        let Phones { all, by_xref, by_session, .. } = &site.table;
        prop_assert!(site.monitors.is_empty() && all.is_empty() && by_xref.is_empty() && by_session.is_empty());
    }
}

#[test]
fn after_an_interruption_a_phone_needs_two_requests_and_the_standby_comes_last() {
    let mut site = Site::with_sessions(&[1, 2, 4]);
    site.expect(0, Purpose::Standby);
    site.table.set_has_calls(&session(2), true, site.now);
    site.interrupt();
    assert_eq!(site.table.unmonitored(), 2);
    let users = ["MonitorStart 2", "SnapshotDevice 2", "MonitorStart 1", "SnapshotDevice 1"];
    let standby = ["MonitorStart 0", "SnapshotDevice 0", "GetDoNotDisturb 0", "GetForwarding 0"];
    assert_eq!(site.finish(), [users, standby].concat());
    assert_eq!(site.table.unmonitored(), 0);
}

#[test]
fn a_command_puts_its_phone_first() {
    let mut site = Site::with_sessions(&[0, 1, 2]);
    site.table.set_has_calls(&session(0), true, site.now);
    site.interrupt();
    site.start(2, MonitorReason::Recovery);
    site.table.hurry(&session(2), site.now);
    assert_eq!(site.finish()[0], "MonitorStart 2");
}

#[test]
fn a_standby_asks_only_for_what_differs_from_the_record() {
    let mut site = Site::with_sessions(&[]);
    site.expect(0, Purpose::Standby);
    site.finish();
    site.begin_or_end_call(0);
    site.begin_or_end_call(0);
    site.report(0, EventBody::DoNotDisturb { device: DeviceRef::NotKnown, on: true });
    site.start(0, MonitorReason::Recovery);
    site.execute_notices();
    site.query(0, Part::DoNotDisturb, Some(true));
    site.query(0, Part::Forwarding, Some(false));
    assert!(site.finish().is_empty());
    site.query(0, Part::DoNotDisturb, Some(false));
    site.query(0, Part::Forwarding, Some(true));
    assert_eq!(site.finish(), ["GetDoNotDisturb 0", "GetForwarding 0"]);
}

#[test]
fn a_monitor_that_has_ended_without_a_message_is_renewed() {
    let test: fn(&mut Site) = |site| site.start(3, MonitorReason::Test);
    let unreported_call: fn(&mut Site) = |site| {
        site.begin_or_end_call(0);
        site.query(0, Part::Calls, None);
    };
    let id_used_again: fn(&mut Site) = |site| site.start(1, MonitorReason::SignIn);
    for (case, reveal) in [test, unreported_call, id_used_again].into_iter().enumerate() {
        let mut site = Site::with_sessions(&[0]);
        site.monitors.clear();
        reveal(&mut site);
        site.finish();
        site.wait(EVENT_DELAY_MAX_MS);
        site.finish();
        for _ in 0..2 {
            site.begin_or_end_call(0);
            site.finish();
            assert_eq!(site.clients[&0].shows_call, site.in_call.contains("0"), "case {case}");
        }
    }
}

#[test]
fn a_snapshot_that_is_only_ahead_of_its_event_renews_nothing() {
    let mut site = Site::with_sessions(&[0]);
    site.in_call.insert(device(0));
    site.query(0, Part::Calls, None);
    assert_eq!(site.finish(), ["SnapshotDevice 0"]);
    site.begin_or_end_call(0);
    site.wait(EVENT_DELAY_MAX_MS);
    assert!(site.finish().is_empty());
}

#[test]
fn a_call_that_begins_during_a_switchover_is_replayed_unless_it_is_known_or_over() {
    for (events, is_known, replayed) in [(1, false, 1), (1, true, 0), (2, false, 0), (3, false, 1), (21, false, 1)] {
        let mut site = Site::with_sessions(&[]);
        site.expect(0, Purpose::Switchover);
        site.finish();
        for _ in 0..events {
            site.begin_or_end_call(0);
        }
        site.clients.entry(0).or_default().shows_call = is_known;
        site.start(0, MonitorReason::Recovery);
        let notices = site.table.take_notices();
        let delivered = notices.iter().filter(|notice| matches!(notice, Notice::Deliver(_, FromLink::Event(_))));
        assert_eq!(delivered.count(), replayed, "{events} events");
    }
}

#[test]
fn a_monitor_that_ends_again_and_again_is_refused_for_a_while() {
    let mut site = Site::with_sessions(&[0]);
    for requests in [2, 2, 0] {
        site.report(0, EventBody::MonitorStopped);
        assert_eq!(site.finish().len(), requests);
    }
    assert_eq!((site.clients[&0].open, &site.clients[&0].xref), (None, &None));
    site.wait(RETENTION_MS);
    site.start(0, MonitorReason::Recovery);
    assert_eq!(site.finish(), ["MonitorStart 0", "SnapshotDevice 0"]);
}

#[test]
fn a_second_call_is_replayed_unless_its_monitor_has_ended_since() {
    for is_interrupted in [false, true] {
        let mut site = Site::with_sessions(&[]);
        site.expect(0, Purpose::Switchover);
        site.finish();
        let begin = |call: &str| EventBody::ServiceInitiated {
            connection: ConnectionId::new(call, "0"),
            device: DeviceRef::NotKnown,
            local: None,
            cause: "normal".to_owned(),
        };
        for _ in 0..20 {
            site.report(0, begin("2"));
        }
        site.begin_or_end_call(0);
        if is_interrupted {
            site.interrupt();
        }
        site.expect(0, Purpose::Switchover);
        site.finish();
        site.table.replay_calls(&session(0), "0", &["2".to_owned()]);
        site.table.subscribe(&session(0), RequestId(1), "0", MonitorReason::Recovery, true, site.now);
        let mut replayed = Vec::new();
        for notice in site.table.take_notices() {
            if let Notice::Deliver(_, FromLink::Event(event)) = notice {
                replayed.push(event.body);
            }
        }
        assert_eq!(replayed, if is_interrupted { Vec::new() } else { vec![begin("1")] });
    }
}

#[test]
fn lost_monitors_return_by_themselves_at_the_owner_and_at_a_standby() {
    for (allows_second_monitor, has_unique_ids) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut site = Site { allows_second_monitor, has_unique_ids, ..Site::with_sessions(&[0]) };
        site.run(100, &[1, 2]);
        site.begin_or_end_call(2);
        site.monitors.clear();
        site.begin_or_end_call(0);
        site.begin_or_end_call(2);
        site.run(SILENCE_MS + SEARCH_MS, &[1, 2]);
        assert_eq!([0, 1, 2].map(|n| site.monitors_of(&device(n)).len()), [1; 3]);
        assert!(site.clients[&0].shows_call);
    }
}

#[test]
fn a_probe_hides_no_call_at_any_of_its_steps() {
    for allows_second_monitor in [false, true] {
        let mut site = Site { allows_second_monitor, ..Site::with_sessions(&[0, 1]) };
        site.wait(SILENCE_MS + SEARCH_MS);
        for _ in 0..5 {
            site.send();
            site.begin_or_end_call(0);
            site.execute_notices();
            assert_eq!((site.clients[&0].shows_call, site.table.unmonitored()), (site.in_call.contains("0"), 0));
            site.answer(false);
        }
        let requests = ["MonitorStart 0", "MonitorStop 0", "SnapshotDevice 0"];
        assert_eq!(site.finish(), requests[..if allows_second_monitor { 3 } else { 1 }]);
    }
}

#[test]
fn silent_monitors_are_probed_slowly_until_one_is_found_lost() {
    let mut site = Site { has_unique_ids: true, ..Site::with_sessions(&[0, 1, 2]) };
    assert!(site.run(SILENCE_MS, &[]).is_empty());
    for n in 0..PHONES {
        assert_eq!(site.run(1_000, &[]), [format!("MonitorStart {n}")]);
    }
    assert!(site.run(FAST_SILENCE_MS, &[]).is_empty());
    site.monitors.clear();
    site.start(3, MonitorReason::Test);
    site.run(500, &[]);
    assert_eq!(site.monitors.len(), PHONES);
}

#[test]
fn monitors_do_not_pile_up_while_the_phone_system_refuses_stops() {
    let mut site = Site { allows_second_monitor: true, refuses_stops: true, ..Site::with_sessions(&[0]) };
    site.run(4 * SILENCE_MS, &[]);
    assert_eq!(site.monitors.len(), 2);
    site.refuses_stops = false;
    site.leave(0);
    site.finish();
    assert!(site.monitors.is_empty());
}

#[test]
fn simultaneous_sign_ins_all_get_their_monitors_before_their_snapshots() {
    let mut site = Site::with_sessions(&[]);
    site.start(0, MonitorReason::SignIn);
    site.start(1, MonitorReason::SignIn);
    assert_eq!(site.finish(), ["MonitorStart 0", "MonitorStart 1", "SnapshotDevice 0", "SnapshotDevice 1"]);
}

#[test]
fn a_sign_in_shares_a_silent_monitor_and_needs_a_snapshot_only_during_a_call() {
    let mut site = Site::with_sessions(&[0, 1]);
    site.begin_or_end_call(1);
    site.wait(SILENCE_MS / 2);
    site.start(3, MonitorReason::SignIn);
    site.start(4, MonitorReason::SignIn);
    assert_eq!(site.table.unmonitored(), 0);
    assert_eq!(site.finish(), ["SnapshotDevice 1"]);
    site.begin_or_end_call(0);
    site.finish();
    assert!(site.clients.values().all(|client| client.shows_call));
}

#[test]
fn monitors_are_probed_only_where_the_probe_reaches_the_phone_system() {
    for (address, probes) in
        [("csta://pbx:8800", 1), ("dmcc://lyncpin@aes", 1), ("csta+unix:///run/cm1.sock", 1), ("icws://lyncpin@ic1", 0)]
    {
        let link = Cti { address: address.parse().unwrap(), ..Cti::default() };
        let mut site = Site { table: Phones::new(&link), ..Site::default() };
        site.start(0, MonitorReason::Recovery);
        site.finish();
        assert_eq!(site.run(SILENCE_MS + SEARCH_MS, &[]).len(), probes, "{address}");
    }
}

#[test]
fn a_sign_in_at_the_limit_of_monitors_waits_a_moment_for_the_standby_to_end() {
    for gets_room in [true, false] {
        let mut site = Site { is_at_limit: true, ..Site::default() };
        site.table.expect_room_from_standby();
        site.start(0, MonitorReason::SignIn);
        site.send();
        site.answer(false);
        assert_eq!(site.table.take_notices(), [Notice::MonitorLimit]);
        assert_eq!(site.finish(), ["MonitorStart 0"], "the next request waits");

        site.is_at_limit = !gets_room;
        let requests = site.run(RETENTION_MS, &[]);
        if gets_room {
            assert_eq!(requests, ["MonitorStart 0", "SnapshotDevice 0"]);
        } else {
            assert_eq!(requests, vec!["MonitorStart 0"; ROOM_RETRIES_MAX.into()]);
        }
        assert_eq!((site.clients[&0].open, site.clients[&0].xref.is_some()), (None, gets_room));
    }
}

#[test]
fn the_end_of_the_standby_stops_only_its_own_monitors() {
    let mut site = Site::with_sessions(&[0]);
    // Session 3 shares the phone of session 0.
    site.run(100, &[1, 3]);
    site.table.end_standby(site.now);
    assert_eq!(site.finish(), ["MonitorStop 1"]);
}

#[test]
fn a_phone_with_a_hidden_call_is_followed_before_the_idle_ones() {
    let mut site = Site::with_sessions(&[0, 1]);
    site.expect(2, Purpose::Trial);
    site.finish();
    site.interrupt();
    site.table.note_hidden_call("2", site.now);
    site.table.note_hidden_call("unknown", site.now);
    assert_eq!(site.finish()[..3], ["MonitorStart 2", "SnapshotDevice 2", "MonitorStart 0"]);
}
