//! A CTI link is lost and restored during up to 500 live calls of 1,040 users. Users may notice no more than a pause: no
//! session is lost, no ghost call is left, and nothing is done twice (invariants I1 to I4 of `chaos`).
//!
//! The tests compare the clients' own views with the history of the simulated PBX. Neither depends on the gateway.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{Phase, RccUser, Reply as Answer, Unanswered};
use lyncpin_lab::pbx::{Did, Occurrence, Request};
use lyncpin_protocol::csta::{Failure, MonitorObject, Service};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::support::gateway::{FIRST, Lab, Plan, alone, line};
use crate::support::size;
use crate::support::wait::WAIT;

/// Pairs in the most common faults. Some calls end before the link is lost, so 500 are left.
const MANY: usize = 520;
/// Every kind of call in every role, twice.
const FEW: usize = 64;
const SOME: usize = 128;
/// The time-outs are the usual ones. Only a test of a time-out shortens it, because a busy machine also causes it.
const CTI: &str = "backoff_min_ms = 20\nbackoff_max_ms = 200\nleave_after_s = 0";
const CTI_WITH_HEARTBEATS: &str =
    "heartbeat_s = 1\nheartbeat_misses_max = 4\nbackoff_min_ms = 20\nbackoff_max_ms = 200\nleave_after_s = 0";
const CTI_WITH_DEADLINE: &str = "request_timeout_ms = 3000\nleave_after_s = 0";
/// Sessions leave a link that stays down.
const CTI_LEFT: &str = "backoff_min_ms = 20\nbackoff_max_ms = 200";
const WITHIN: Duration = Duration::from_secs(30);

/// The state of a pair's call when the fault starts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Ringing,
    Talking,
    Held,
    Consulted,
}

/// The part of a call during the fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Role {
    Untouched,
    /// The user hangs up at the phone.
    Ended,
    /// The user hangs up, then another call rings.
    Replaced,
    /// The user answers, holds, retrieves or leaves the call at the phone.
    Moved,
    /// A command is in progress when the link is lost.
    InFlight,
    /// A command is sent while the link is down.
    Commanded,
    /// The user hangs up, then dials again at the phone.
    Redialled,
    /// A command is sent after the link is restored.
    Later,
}

#[derive(Clone)]
struct Pair {
    nth: usize,
    kind: Kind,
    role: Role,
    call: String,
    /// The call to the consulted party, which is active.
    second: Option<String>,
}

impl Pair {
    fn caller(&self) -> usize {
        2 * self.nth
    }

    fn callee(&self) -> usize {
        2 * self.nth + 1
    }
}

/// The outcome of a service, as the client sees it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ClientOutcome {
    Done,
    Refused,
    Unknown,
}

/// Key: the service, and what identifies it at the PBX.
type Ops = Arc<Mutex<Vec<(String, ClientOutcome)>>>;

fn outcome_of(answer: &Result<Answer, Unanswered>) -> ClientOutcome {
    match answer {
        Ok(answer) if answer.is_done() => ClientOutcome::Done,
        Ok(_) => ClientOutcome::Refused,
        Err(why) if why.is_definite() => ClientOutcome::Refused,
        Err(_) => ClientOutcome::Unknown,
    }
}

/// Identifies a service that changes a call: by the number dialled, or by the connection.
fn key(service: &Service) -> Option<String> {
    let name = service.name();
    Some(match service {
        Service::MakeCall { called, .. } | Service::ConsultationCall { consulted: called, .. } => {
            format!("{name} {}", called.trim_start_matches("tel:"))
        }
        Service::AnswerCall { call } | Service::HoldCall { call } | Service::RetrieveCall { call } => {
            format!("{name} {}@{}", call.call, call.device)
        }
        Service::ClearConnection { connection, .. } => format!("{name} {}@{}", connection.call, connection.device),
        Service::ReconnectCall { active, .. } | Service::TransferCall { active, .. } => {
            format!("{name} {}@{}", active.call, active.device)
        }
        _ => return None,
    })
}

struct Storm {
    lab: Lab,
    pairs: Vec<Pair>,
    ops: Ops,
    before: Vec<(Arc<str>, Option<String>, Option<String>)>,
}

fn device(nth: usize) -> String {
    (FIRST + nth).to_string()
}

fn run(test: impl Future<Output = ()>) {
    actix_rt::System::new().block_on(test);
}

fn outside(prefix: &str, nth: usize) -> String {
    format!("{prefix}{nth:07}")
}

impl Storm {
    async fn gather(calls: usize) -> Self {
        Self::gather_with(calls, CTI).await
    }

    async fn gather_with(calls: usize, cti: &'static str) -> Self {
        let plan = Plan { users: 2 * calls, links: 2, arbiters: 1, sip: "keepalive_s = 0", cti };
        let lab = Lab::start(plan).await;
        let ops = Ops::default();
        let kinds = [Kind::Ringing, Kind::Talking, Kind::Held, Kind::Consulted];
        let roles = [
            Role::Untouched,
            Role::Ended,
            Role::Replaced,
            Role::Moved,
            Role::InFlight,
            Role::Commanded,
            Role::Redialled,
            Role::Later,
        ];
        let pairs = (0..calls).map(|nth| Pair {
            nth,
            kind: kinds[nth % 4],
            role: roles[nth / 4 % 8],
            call: String::new(),
            second: None,
        });
        let mut pairs: Vec<Pair> = pairs.collect();
        for some in pairs.chunks_mut(50) {
            join_all(some.iter_mut().map(|pair| set_up(&lab, pair))).await;
        }
        lab.agree(WITHIN).await;
        let identity = |user: &RccUser| (user.call_id(), user.remote_tag(), user.xref());
        let before = lab.users.iter().map(identity).collect();
        Self { lab, pairs, ops, before }
    }

    fn of(&self, role: Role) -> Vec<Pair> {
        self.pairs.iter().filter(|pair| pair.role == role).cloned().collect()
    }

    /// Sends the command that suits each pair's call. Its outcome is recorded when it arrives.
    fn command(&self, role: Role, expected: fn(&Result<Answer, Unanswered>)) -> JoinSet<()> {
        let mut commands = JoinSet::new();
        for pair in self.of(role) {
            let (caller, callee) = (self.lab.users[pair.caller()].clone(), self.lab.users[pair.callee()].clone());
            let ops = self.ops.clone();
            commands.spawn(async move {
                let (own, far) = (device(pair.caller()), device(pair.callee()));
                let (key, answer) = match pair.kind {
                    Kind::Ringing => (format!("AnswerCall {}@{far}", pair.call), callee.answer(&pair.call).await),
                    Kind::Talking if pair.nth % 8 < 4 => {
                        (format!("HoldCall {}@{own}", pair.call), caller.hold(&pair.call).await)
                    }
                    Kind::Talking => (format!("ClearConnection {}@{far}", pair.call), callee.hang_up(&pair.call).await),
                    Kind::Held => {
                        let to = outside("+1206", 5_000_000 + pair.nth);
                        (format!("MakeCall {to}"), caller.make_call(&format!("tel:{to}")).await)
                    }
                    Kind::Consulted => {
                        let active = pair.second.as_deref().expect("a consulted call");
                        (format!("ReconnectCall {active}@{own}"), caller.reconnect(active, &pair.call).await)
                    }
                };
                expected(&answer);
                ops.lock().expect("ops").push((key, outcome_of(&answer)));
            });
        }
        commands
    }

    /// Users act at their phones, independently of the links.
    async fn phones(&self) {
        for pair in &self.pairs {
            let (own, far) = (device(pair.caller()), device(pair.callee()));
            let call = Some(pair.call.clone());
            let hang_up = |device: &str, call: &str| Request::Hangup { device: device.into(), call: Some(call.into()) };
            match (pair.role, pair.kind) {
                (Role::Ended | Role::Replaced | Role::Redialled, _) => {
                    if let Some(second) = &pair.second {
                        self.lab.execute(hang_up(&own, second)).await;
                    }
                    self.lab.execute(hang_up(&own, &pair.call)).await;
                }
                (Role::Moved, Kind::Ringing) => {
                    self.lab.execute(Request::Answer { device: Some(far.clone()), call }).await;
                }
                (Role::Moved, Kind::Talking) => {
                    self.lab.execute(Request::Hold { device: own.clone(), call }).await;
                }
                (Role::Moved, Kind::Held) => {
                    self.lab.execute(Request::Retrieve { device: own.clone(), call }).await;
                }
                (Role::Moved, Kind::Consulted) => {
                    self.lab.execute(hang_up(&own, pair.second.as_deref().unwrap_or_default())).await;
                }
                _ => {}
            }
            match pair.role {
                Role::Replaced => {
                    let from = Some(outside("+1208", pair.nth));
                    self.lab.execute(Request::Ring { device: far, from }).await;
                }
                Role::Redialled => {
                    let to = outside(["+1206", "+1207"][pair.nth % 2], 8_000_000 + pair.nth);
                    self.lab.execute(Request::Dial { device: far, to }).await;
                }
                _ => {}
            }
        }
    }

    async fn heal(&self) {
        self.lab.execute(Request::Heal { link: None }).await;
    }

    /// After the fault is removed, everything must be as if it had not happened.
    async fn recover(&self, name: &str, in_flight: JoinSet<()>) {
        let healed = Instant::now();
        let recovery = self.lab.agree(WITHIN).await;
        answered(in_flight).await;
        let settled = healed.elapsed();
        answered(self.command(Role::Later, done)).await;
        self.lab.agree(WITHIN).await;
        self.assert_no_user_noticed();
        let (services, monitors) = self.nothing_was_done_twice().await;
        let events: u64 = self.lab.users.iter().map(RccUser::events).sum();
        let tally = |outcome| self.ops.lock().expect("ops").iter().filter(|(_, t)| *t == outcome).count();
        println!(
            "{name}: {} calls, {events} events, {services} services ({} done, {} refused, {} unknown), {monitors} \
             monitors, views right after {} ms, last answer after {} ms",
            self.lab.calls().await.len(),
            tally(ClientOutcome::Done),
            tally(ClientOutcome::Refused),
            tally(ClientOutcome::Unknown),
            recovery.as_millis(),
            settled.as_millis(),
        );
    }

    fn assert_no_user_noticed(&self) {
        let mut wrong = Vec::new();
        for (user, before) in self.lab.users.iter().zip(&self.before) {
            let now = (user.call_id(), user.remote_tag(), user.xref());
            if now != *before || !user.is_signed_in() {
                wrong.push(format!("{}: was {before:?}, is {now:?}", user.name()));
            }
            wrong.extend(user.violations().iter().map(|violation| format!("{}: {violation:?}", user.name())));
        }
        assert!(wrong.is_empty(), "{} things noticed, e.g. {:#?}", wrong.len(), &wrong[..wrong.len().min(10)]);
    }

    /// Invariant I2, from the PBX's own history: done = once, refused = never, unknown = at most once.
    async fn nothing_was_done_twice(&self) -> (usize, usize) {
        let mut at_pbx: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        let (mut services, mut monitors) = (0, 0);
        for entry in self.lab.history().await {
            let Occurrence::Service { service, did, .. } = entry.kind else { continue };
            services += 1;
            monitors += usize::from(matches!(service, Service::MonitorStart { .. }));
            if let Some(key) = key(&service) {
                let counts = at_pbx.entry(key).or_default();
                counts.0 += 1;
                counts.1 += usize::from(!matches!(did, Did::Refused(_)));
            }
        }
        let ops = self.ops.lock().expect("ops");
        let mut by_key: HashMap<&str, Vec<ClientOutcome>> = HashMap::new();
        ops.iter().for_each(|(key, outcome)| by_key.entry(key).or_default().push(*outcome));
        let mut wrong = Vec::new();
        for (key, outcome) in by_key {
            assert_eq!(outcome.len(), 1, "{key}: the test asks each thing once");
            let (asked, done) = at_pbx.remove(key).unwrap_or_default();
            let is_right = match outcome[0] {
                ClientOutcome::Done => (asked, done) == (1, 1),
                ClientOutcome::Refused => asked <= 1 && done == 0,
                ClientOutcome::Unknown => asked <= 1,
            };
            if !is_right {
                wrong.push(format!("{key}: {outcome:?}, at the PBX asked {asked} times, done {done} times"));
            }
        }
        wrong.extend(at_pbx.iter().filter(|(_, (asked, _))| *asked > 1).map(|twice| format!("{twice:?}")));
        assert!(wrong.is_empty(), "{} services, e.g. {:#?}", wrong.len(), &wrong[..wrong.len().min(10)]);
        (services, monitors)
    }

    /// The links over which each device was monitored, in order.
    async fn links_of_devices(&self) -> BTreeMap<String, Vec<String>> {
        let mut links: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for entry in self.lab.history().await {
            if let Occurrence::Service { link, service: Service::MonitorStart { object, .. }, .. } = entry.kind
                && let MonitorObject::Device(device) = object
            {
                links.entry(device).or_default().push(link);
            }
        }
        links
    }

    async fn end(self) {
        self.lab.gateway.stop().await;
        self.lab.pbx.stop().await;
    }
}

async fn set_up(lab: &Lab, pair: &mut Pair) {
    let (caller, callee) = (&lab.users[pair.caller()], &lab.users[pair.callee()]);
    let made = caller.make_call(&line(FIRST + pair.callee())).await.expect("MakeCall");
    pair.call = made.call().unwrap_or_else(|| panic!("{made:?}")).call.clone();
    reach(callee, &pair.call, Phase::Alerting).await;
    if pair.kind == Kind::Ringing {
        return;
    }
    assert!(callee.answer(&pair.call).await.expect("AnswerCall").is_done());
    reach(caller, &pair.call, Phase::Talking).await;
    match pair.kind {
        Kind::Held => assert!(caller.hold(&pair.call).await.expect("HoldCall").is_done()),
        Kind::Consulted => {
            let to = format!("tel:{}", outside("+1206", 1_000_000 + pair.nth));
            let consulted = caller.consult(&pair.call, &to).await.expect("ConsultationCall");
            let second = consulted.call().unwrap_or_else(|| panic!("{consulted:?}")).call.clone();
            reach(caller, &second, Phase::Talking).await;
            pair.second = Some(second);
        }
        Kind::Ringing | Kind::Talking => {}
    }
}

async fn reach(user: &RccUser, call: &str, phase: Phase) {
    let there = user.until(WITHIN, |view| (view.phase(call) == Some(phase)).then_some(())).await;
    assert!(there.is_some(), "{}: {call} is {:?}, not {phase:?}", user.name(), user.with_view(|v| v.phase(call)));
}

fn out_of_service(answer: &Result<Answer, Unanswered>) {
    let refusal = answer.as_ref().ok().and_then(Answer::refusal);
    assert_eq!(refusal, Some(&Failure::resource_out_of_service()), "{answer:?}");
}

fn done(answer: &Result<Answer, Unanswered>) {
    assert!(answer.as_ref().is_ok_and(Answer::is_done), "{answer:?}");
}

fn any(_: &Result<Answer, Unanswered>) {}

async fn answered(mut commands: JoinSet<()>) {
    while let Some(done) = commands.join_next().await {
        done.expect("a command");
    }
}

/// Waits until the gateway reports these links as down.
async fn down(storm: &Storm, links: &[usize]) {
    let node = storm.lab.gateway.node().clone();
    WAIT.every_ms(10)
        .until("the links are down", || {
            links.iter().all(|at| node.links.iter().nth(*at).is_some_and(|link| !link.is_up()))
        })
        .await;
}

async fn both(storm: &Storm, fault: impl Fn(String) -> Request) {
    for link in ["pbx1", "pbx2"] {
        storm.lab.execute(fault(link.into())).await;
    }
}

#[test]
fn a_link_dropped_and_refused_during_many_calls_leaves_no_trace() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather(size(SOME, MANY)).await;
        // The PBX carries out the commands, but the link is lost before it can respond.
        both(&storm, |link| Request::Delay { link, ms: 400 }).await;
        let in_flight = storm.command(Role::InFlight, any);
        sleep(Duration::from_millis(200)).await;
        both(&storm, |link| Request::Refuse { link, on: true }).await;
        both(&storm, |link| Request::Drop { link }).await;
        down(&storm, &[0, 1]).await;
        answered(storm.command(Role::Commanded, out_of_service)).await;
        storm.phones().await;
        // Long enough for OutOfService to reach the clients.
        let users = storm.lab.users.clone();
        WAIT.every_ms(10)
            .until("all are out of service", || users.iter().all(|user| user.with_view(|view| !view.is_in_service)))
            .await;
        storm.heal().await;
        storm.recover("dropped and refused", in_flight).await;
        storm.end().await;
    });
}

#[test]
fn a_frozen_link_is_found_by_its_heartbeat_and_leaves_no_trace() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather_with(size(FEW, MANY), CTI_WITH_HEARTBEATS).await;
        both(&storm, |link| Request::Freeze { link, on: true }).await;
        // The connection is not closed: these commands stay in the TCP window until the PBX continues.
        let in_flight = storm.command(Role::InFlight, any);
        down(&storm, &[0, 1]).await;
        answered(storm.command(Role::Commanded, out_of_service)).await;
        storm.phones().await;
        storm.heal().await;
        storm.recover("frozen", in_flight).await;
        storm.end().await;
    });
}

#[test]
fn a_pbx_that_restarts_without_monitors_is_monitored_again() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather(size(FEW, MANY)).await;
        let in_flight = storm.command(Role::InFlight, any);
        storm.lab.execute(Request::Restart { link: None, forget_calls: false }).await;
        // The PBX is back at once, so a command may meet any state of the link.
        let commanded = storm.command(Role::Commanded, any);
        storm.phones().await;
        answered(commanded).await;
        storm.recover("restarted", in_flight).await;
        storm.end().await;
    });
}

#[test]
fn a_pbx_that_restarts_and_has_lost_every_call_leaves_no_ghost() {
    let _alone = alone();
    run(async {
        let mut storm = Storm::gather(size(FEW, SOME)).await;
        both(&storm, |link| Request::Refuse { link, on: true }).await;
        storm.lab.execute(Request::Restart { link: None, forget_calls: true }).await;
        down(&storm, &[0, 1]).await;
        answered(storm.command(Role::Commanded, out_of_service)).await;
        let ring = |pair: Pair| Request::Ring { device: device(pair.callee()), from: Some(outside("+1208", pair.nth)) };
        for pair in storm.of(Role::Replaced) {
            storm.lab.execute(ring(pair)).await;
        }
        // The old calls no longer exist, so there is nothing for a later command.
        storm.pairs.retain(|pair| pair.role != Role::Later);
        storm.heal().await;
        storm.recover("restarted without calls", JoinSet::new()).await;
        storm.end().await;
    });
}

#[test]
fn answers_that_come_after_their_deadline_do_nothing_twice() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather_with(size(FEW, SOME), CTI_WITH_DEADLINE).await;
        both(&storm, |link| Request::Delay { link, ms: 3_500 }).await;
        let in_flight = storm.command(Role::InFlight, any);
        storm.phones().await;
        answered(in_flight).await;
        storm.heal().await;
        storm.recover("answers late", JoinSet::new()).await;
        storm.end().await;
    });
}

#[test]
fn answers_given_twice_count_once() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather(size(FEW, SOME)).await;
        both(&storm, |link| Request::AnswerTwice { link, on: true }).await;
        let in_flight = storm.command(Role::InFlight, done);
        storm.phones().await;
        storm.recover("answered twice", in_flight).await;
        storm.end().await;
    });
}

#[test]
fn one_of_two_links_lost_touches_only_its_own_sessions() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather(size(FEW, SOME)).await;
        let link_of = storm.links_of_devices().await;
        storm.lab.execute(Request::Refuse { link: "pbx1".into(), on: true }).await;
        storm.lab.execute(Request::Drop { link: "pbx1".into() }).await;
        down(&storm, &[0]).await;
        storm.phones().await;
        // The other users must see their calls while the first link is still down.
        let is_of_second = |nth: usize| link_of[&device(nth)] == ["pbx2"];
        assert_eq!((0..2 * storm.pairs.len()).filter(|nth| is_of_second(*nth)).count(), storm.pairs.len());
        storm.lab.agree_of(WITHIN, is_of_second).await;
        down(&storm, &[0]).await;
        storm.heal().await;
        storm.recover("one of two", JoinSet::new()).await;
        for (device, links) in storm.links_of_devices().await {
            let first = link_of[&device].clone();
            let expected = if first == ["pbx1"] { [first.clone(), first].concat() } else { first };
            assert_eq!(links, expected, "{device}: monitored over these links, in this order");
        }
        storm.end().await;
    });
}

#[test]
fn sessions_leave_a_link_that_stays_down_for_another_one_of_their_phone_system() {
    let _alone = alone();
    run(async {
        let storm = Storm::gather_with(size(FEW, SOME), CTI_LEFT).await;
        let link_of = storm.links_of_devices().await;
        storm.lab.execute(Request::Refuse { link: "pbx1".into(), on: true }).await;
        storm.lab.execute(Request::Drop { link: "pbx1".into() }).await;
        down(&storm, &[0]).await;
        storm.phones().await;
        // All users see their calls and can command them again, although the first link is still down.
        storm.recover("left for good", JoinSet::new()).await;
        down(&storm, &[0]).await;
        for (device, links) in storm.links_of_devices().await {
            let first = link_of[&device].clone();
            let expected = if first == ["pbx1"] { vec!["pbx1".to_owned(), "pbx2".to_owned()] } else { first };
            assert_eq!(links, expected, "{device}: monitored over these links, in this order");
        }
        storm.heal().await;
        storm.end().await;
    });
}
