//! The runs of [`Profile::Servers`] and [`Profile::Unserved`]: each node has a link to both servers of a PBX of limited
//! speed. The users are those of [`Profile::Capacity`].

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use lyncpin_core::session::Session;
use lyncpin_node::actor::record;
use tokio::time::sleep;

use super::capacity::REQUESTS_PER_PHONE;
use super::pbx::Defect;
use super::plan::{DATA, Fault, Plan, Planned, Profile, SERVERS};
use super::random::Random;
use super::run::World;
use super::run_log::log_line;
use super::users::Machines;
use crate::fault::Kind;

/// By then all users have signed in, a standby has its monitors, and the limit of requests begins.
const CALM_AT_MS: u64 = 5_000;
const REQUESTS_PER_S: u32 = 50;
/// At this limit, heartbeats wait for so long that a link looks silent.
const OVERLOADED_REQUESTS_PER_S: u32 = 2;
/// From the return of one server until the next one is stopped. I33 expects the standby monitors by then.
const RESTART_PAUSE_MS: u64 = 25_000;
const LOOK_INTERVAL: Duration = Duration::from_millis(500);

impl Plan {
    /// Sixteen seeds in a row have each case with and without standby monitors.
    pub(super) fn with_two_servers(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x5e_4e45);
        let server = *random.pick(&SERVERS);
        let only = if random.one_in(4) { Some(*random.pick(&DATA)) } else { None };
        let at_ms = CALM_AT_MS + random.within(500..3_000);
        let closes = Planned { at_ms, lasts_ms: 8_000, fault: Fault::ServerCloses { server, only } };
        let hangs = Planned { at_ms, lasts_ms: 12_000, fault: Fault::ServerSilent { server, only } };
        let other_closes = Fault::ServerCloses { server: 3 - server, only };
        let faults = match seed / 2 % 8 {
            0 => vec![closes],
            1 => vec![hangs],
            2 => vec![closes, node_fault(at_ms - 400..at_ms + 2_000, &mut random)],
            3 => vec![hangs, node_fault(at_ms..at_ms + 6_000, &mut random)],
            4 => vec![
                Planned { lasts_ms: 3_000, ..closes },
                Planned { at_ms: at_ms + 3_000 + RESTART_PAUSE_MS, lasts_ms: 5_000, fault: other_closes },
            ],
            5 => flapping(at_ms, closes.fault, None, &mut random),
            6 => flapping(at_ms, closes.fault, Some(other_closes), &mut random),
            _ => overloads(at_ms, &mut random),
        };
        Self::at_two_servers(seed, Profile::Servers, faults, &mut random)
    }

    /// Thirty seeds in a row have each case with each defect, with and without standby monitors.
    pub(super) fn with_a_server_that_does_not_serve(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0xde_fec7);
        let server = *random.pick(&SERVERS);
        let defect = Defect::ALL[(seed / 2 % 3) as usize];
        let at_ms = CALM_AT_MS + random.within(500..3_000);
        let first = Planned { at_ms, lasts_ms: 8_000, fault: Fault::ServerDoesNotServe { server, defect } };
        let long = Planned { lasts_ms: 24_000, ..first };
        let at_other = |defect| Fault::ServerDoesNotServe { server: 3 - server, defect };
        let faults = match seed / 6 % 5 {
            0 => vec![first],
            1 => vec![first, node_fault(at_ms - 400..at_ms + 4_000, &mut random)],
            // The servers are upgraded in turn.
            2 => vec![first, Planned { at_ms: at_ms + 20_000, lasts_ms: 8_000, fault: at_other(defect) }],
            // The phones are unplugged, and only one server sees them return.
            3 => vec![long, Planned { at_ms: at_ms + 4_000, lasts_ms: 8_000, fault: at_other(Defect::OutOfService) }],
            _ => {
                let fault = Fault::ServerCloses { server: 3 - server, only: None };
                vec![long, Planned { at_ms: at_ms + 4_000, lasts_ms: 4_000, fault }]
            }
        };
        Self::at_two_servers(seed, Profile::Unserved, faults, &mut random)
    }

    fn at_two_servers(seed: u64, profile: Profile, mut faults: Vec<Planned>, random: &mut Random) -> Self {
        let end_ms = faults.iter().map(|planned| planned.at_ms + planned.lasts_ms).max().unwrap_or(CALM_AT_MS);
        let limit = Fault::PbxLimit { requests_per_s: REQUESTS_PER_S };
        faults.push(Planned { at_ms: CALM_AT_MS, lasts_ms: end_ms - CALM_AT_MS, fault: limit });
        Self {
            profile,
            faults,
            // The return of a server must hide no call either.
            faults_until_ms: end_ms + 5_000,
            users: random.within(12..30),
            ..Self::at_a_limited_pbx(seed)
        }
    }

    /// The servers to which each node has a link.
    pub(super) fn servers(&self) -> &'static [u64] {
        if matches!(self.profile, Profile::Servers | Profile::Unserved) { &SERVERS } else { &SERVERS[..1] }
    }

    /// The time that I33 grants for the requests which follow all phones again.
    pub(super) fn monitoring_ms(&self) -> u64 {
        self.users * REQUESTS_PER_PHONE * 1_000 / u64::from(REQUESTS_PER_S)
    }

    /// A fault may move a session once, however often it is repeated. That includes an overload, because an idle link
    /// looks silent then, while events arrive at the other one.
    fn moves_max(&self) -> usize {
        let mut distinct = Vec::new();
        for Planned { fault, .. } in &self.faults {
            if !matches!(fault, Fault::PbxLimit { requests_per_s: REQUESTS_PER_S }) && !distinct.contains(fault) {
                distinct.push(*fault);
            }
        }
        // If the only server that serves is lost, its sessions leave it, and return with it.
        let has_loss = distinct.iter().any(|fault| matches!(fault, Fault::ServerCloses { .. }));
        distinct.len() + usize::from(self.profile == Profile::Unserved && has_loss)
    }
}

fn node_fault(at_ms: std::ops::Range<u64>, random: &mut Random) -> Planned {
    let node = *random.pick(&DATA);
    let faults = [Fault::Kill { node }, Fault::PowerCut { node }, Fault::Pause { node }, Fault::Switchover];
    Planned { at_ms: random.within(at_ms), lasts_ms: random.within(100..6_000), fault: *random.pick(&faults) }
}

/// In each of two overloads, the delay grows to several seconds. A hold-down may end between them.
fn overloads(at_ms: u64, random: &mut Random) -> Vec<Planned> {
    let fault = Fault::PbxLimit { requests_per_s: OVERLOADED_REQUESTS_PER_S };
    let first = Planned { at_ms, lasts_ms: 10_000, fault };
    vec![first, Planned { at_ms: at_ms + first.lasts_ms + random.within(500..5_000), ..first }]
}

/// Repeats `fault`. In each pause between two of them, `in_turn` occurs.
fn flapping(mut at_ms: u64, fault: Fault, in_turn: Option<Fault>, random: &mut Random) -> Vec<Planned> {
    let kind = if in_turn.is_some() { Kind::LinksFlapInTurn } else { Kind::LinkFlaps };
    let (least_ms, most_ms) = kind.flap_ms();
    let mut faults = Vec::new();
    for turn in [Some(fault), in_turn].repeat(3) {
        let lasts_ms = random.within(least_ms..most_ms);
        if let Some(fault) = turn {
            faults.push(Planned { at_ms, lasts_ms, fault });
        }
        at_ms += lasts_ms;
    }
    faults
}

impl World {
    /// Checks that no session moves back and forth, between nodes or between links (I21). Ends with the run.
    pub(super) async fn count_moves(self: Rc<Self>) {
        // Each phone's nodes, and apart from them its links, because one move may change both in two steps.
        let mut places: BTreeMap<String, [Vec<String>; 2]> = BTreeMap::new();
        sleep(Duration::from_millis(CALM_AT_MS)).await;
        loop {
            for machine in DATA {
                for Session { appearance, link, .. } in self.sessions_of(machine) {
                    let user = appearance.device;
                    let lists = places.entry(user.clone()).or_default();
                    for (list, place) in lists.iter_mut().zip([format!("node {machine}"), link]) {
                        if list.last() == Some(&place) {
                            continue;
                        }
                        log_line!(self.run_log, "the session of user {user} is at {place}");
                        list.push(place);
                        if list.len() > self.plan.moves_max() + 1 {
                            return self.violates("I21", format!("user {user} moved from {}", list.join(" to ")));
                        }
                    }
                }
            }
            sleep(LOOK_INTERVAL).await;
        }
    }

    /// The sessions that a healthy node owns and runs.
    fn sessions_of(&self, machine: u64) -> Vec<Session> {
        let Some(node) = self.gateways.node(machine).filter(|_| self.is_healthy(machine)) else { return Vec::new() };
        let mut sessions = Vec::new();
        for id in node.routes.ids() {
            let key = record::key(&id);
            if node.records.owner_of(&key) == Some(node.records.incarnation())
                && let Ok(Some(record)) = node.records.load::<Session>(&key)
            {
                sessions.push(record.value);
            }
        }
        // A seed must repeat its log.
        sessions.sort_by_key(|session| session.appearance.device.clone());
        sessions
    }
}
