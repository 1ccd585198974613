//! Which server of a phone system serves a phone. [`choose`] decides that for every session, watch and standby monitor.

/// How the servers of one phone system relate to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topology {
    /// They share their phones and calls, as at Cisco and Avaya.
    Cluster,
    /// Each has only its own registrations and calls, as an Asterisk and its spare.
    Separate,
}

/// The state of the link to one server, the worst first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum LinkHealth {
    /// Its sessions must leave: it is down, and [another server has answered since](super::handover).
    #[default]
    Lost,
    Down,
    /// It is up, but a heartbeat has no answer.
    Silent,
    /// It answers, and was down or silent a moment ago.
    Unsteady,
    Steady,
}

/// What one server reports about one phone, the worst first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Presence {
    /// The server has refused the monitor.
    Refused,
    /// The phone is out of service or not registered there, or the request for its monitor has timed out.
    Absent,
    /// The server was not asked, or has not answered yet.
    #[default]
    Unknown,
    Served,
    /// The phone has a call there. The servers of a cluster do not report this, because they share their calls.
    InCall,
}

/// One server, as a candidate for one phone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Server {
    pub link: LinkHealth,
    pub phone: Presence,
}

impl Server {
    pub fn answers(self) -> bool {
        self.link >= LinkHealth::Unsteady
    }

    pub fn serves(self) -> bool {
        self.answers() && self.phone >= Presence::Served
    }

    /// Whether the server has answered that it does not serve the phone.
    pub fn declines(self) -> bool {
        self.answers() && self.phone < Presence::Unknown
    }
}

/// Who needs a server. Servers are named by their position in the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requester {
    /// A session that signs in, a new watch, or a question about a phone.
    New,
    /// A session that is about to start, with the server in its record.
    Resumed(usize),
    /// A session that uses this server now.
    Running(usize),
    /// The standby monitor for a session of the other node, in a cluster. `monitor`: where it has been so far.
    Standby { session: usize, monitor: Option<usize> },
}

/// Chooses a phone's server. `None`: a new session finds no link that is up.
///
/// The *best* server is one that answers, then the one with the better [`Presence`]. Among equals, separate servers
/// count in their order. A cluster prefers steady ones, and chooses among them by `turn`. A new session takes the best
/// server. For any other, the first row that applies decides whether it moves there:
///
/// | its present server | it moves |
/// |---|---|
/// | any, if no server answers | never |
/// | is lost | always |
/// | has a call of the phone | never, so the first of two calls is shown |
/// | any, if the best server has a call | always |
/// | is down, is silent, or has not answered about the phone | only before it runs, and only if the best server serves the phone |
/// | serves the phone | only to a separate server that is earlier in the order |
/// | reports the phone as absent | if the best server serves it. So an unplugged phone stays |
/// | refuses the phone | unless the best server refuses it too |
///
/// A standby monitor stays at any other server than its session's until that one is lost, because its move would add to
/// the load. It then takes another steady server, or else shares the session's.
pub fn choose(topology: Topology, servers: &[Server], requester: Requester, turn: u64) -> Option<usize> {
    let best_of = |is_candidate: &dyn Fn(usize) -> bool| best(topology, servers, is_candidate, turn);
    let best = best_of(&|at| servers[at].link >= LinkHealth::Silent);
    let present = match requester {
        Requester::New => return best,
        Requester::Resumed(present) | Requester::Running(present) => present,
        Requester::Standby { session, monitor } => {
            let kept = monitor.filter(|at| *at != session && servers[*at].link != LinkHealth::Lost);
            let other = || best_of(&|at| at != session && servers[at].link == LinkHealth::Steady);
            return kept.or_else(other).or(Some(session));
        }
    };
    let Some(best) = best.filter(|at| servers[*at].answers()) else { return Some(present) };

    let (own, other) = (servers[present], servers[best]);
    let moves = match own.phone {
        _ if own.link == LinkHealth::Lost => true,
        Presence::InCall if own.answers() => false,
        _ if other.phone == Presence::InCall => true,
        _ if !own.answers() || own.phone == Presence::Unknown => {
            requester == Requester::Resumed(present) && other.serves()
        }
        Presence::Absent => other.serves(),
        Presence::Refused => other.phone != Presence::Refused,
        _ => topology == Topology::Separate && best < present,
    };
    Some(if moves { best } else { present })
}

fn best(topology: Topology, servers: &[Server], is_candidate: &dyn Fn(usize) -> bool, turn: u64) -> Option<usize> {
    let is_preferred = |at: usize| topology == Topology::Cluster && servers[at].link == LinkHealth::Steady;
    let rank = |at: usize| (servers[at].answers(), servers[at].phone, is_preferred(at));
    let candidates = (0..servers.len()).filter(|at| is_candidate(*at));
    let highest = candidates.clone().map(rank).max()?;
    let mut equals = candidates.filter(|at| rank(*at) == highest);
    match topology {
        Topology::Separate => equals.next(),
        Topology::Cluster => equals.nth((turn % equals.clone().count() as u64) as usize),
    }
}

#[cfg(test)]
mod tests {
    use super::LinkHealth::{Down, Lost, Silent, Steady, Unsteady};
    use super::Presence::{Absent, InCall, Refused, Served, Unknown};
    use super::Requester::{New, Resumed, Running};
    use super::Topology::{Cluster, Separate};
    use super::*;

    type Pair = [(LinkHealth, Presence); 2];

    fn chosen(topology: Topology, pair: Pair, requester: Requester, turn: u64) -> Option<usize> {
        choose(topology, &pair.map(|(link, phone)| Server { link, phone }), requester, turn)
    }

    fn all_pairs() -> Vec<Pair> {
        let mut servers = Vec::new();
        for link in [Lost, Down, Silent, Unsteady, Steady] {
            servers.extend([Refused, Absent, Unknown, Served, InCall].map(|phone| (link, phone)));
        }
        servers.iter().flat_map(|one| servers.iter().map(move |other| [*one, *other])).collect()
    }

    #[test]
    fn an_idle_phone_uses_the_first_separate_server_that_has_it_and_a_call_takes_it_elsewhere() {
        for (case, pair, requester, server) in [
            ("a sign-in begins at the primary", [(Steady, Unknown), (Steady, Unknown)], New, 0),
            ("it is registered at both", [(Steady, Served), (Steady, Served)], Running(1), 0),
            ("the spare has answered first", [(Steady, Unknown), (Steady, Served)], Running(0), 0),
            ("it has moved to the spare", [(Steady, Absent), (Steady, Served)], Running(0), 1),
            ("the primary has only just returned", [(Unsteady, Served), (Steady, Served)], Running(1), 0),
            ("a call arrives through the spare", [(Steady, Served), (Steady, InCall)], Running(0), 1),
            ("the same while the primary hangs", [(Silent, InCall), (Steady, InCall)], Running(0), 1),
            ("it has calls at both", [(Steady, InCall), (Steady, InCall)], Running(1), 1),
            ("the primary's link reconnects", [(Down, Unknown), (Steady, Served)], Running(0), 0),
            ("the primary is lost", [(Lost, Unknown), (Steady, Absent)], Running(0), 1),
        ] {
            assert_eq!(chosen(Separate, pair, requester, 1), Some(server), "{case}");
        }
    }

    #[test]
    fn in_a_cluster_a_phone_stays_where_it_works() {
        for (case, pair, requester, server) in [
            ("both serve it", [(Steady, Served), (Steady, Served)], Running(1), 1),
            ("it is refused", [(Steady, Refused), (Steady, Unknown)], Running(0), 1),
            ("both refuse it", [(Steady, Refused), (Steady, Refused)], Running(1), 1),
            ("the other one would report its return", [(Steady, Refused), (Steady, Absent)], Running(0), 1),
            ("its trial has no result yet", [(Steady, Absent), (Steady, Unknown)], Running(0), 0),
            ("it is unplugged", [(Steady, Absent), (Steady, Absent)], Running(0), 0),
            ("only an unsteady server has it", [(Steady, Absent), (Unsteady, Served)], Running(0), 1),
            ("both servers pause", [(Lost, Unknown), (Silent, Served)], Running(0), 0),
            ("a takeover finds the standby monitor", [(Steady, Unknown), (Steady, Served)], Resumed(0), 1),
            ("that monitor was refused", [(Steady, Unknown), (Steady, Refused)], Resumed(0), 0),
            ("a sign-in shares a monitor", [(Steady, Served), (Steady, Unknown)], New, 0),
            ("other sign-ins take turns", [(Steady, Unknown), (Steady, Unknown)], New, 1),
        ] {
            assert_eq!(chosen(Cluster, pair, requester, 1), Some(server), "{case}");
        }
    }

    #[test]
    fn a_standby_monitor_avoids_the_server_of_its_session() {
        for (other, monitor, server) in
            [(Steady, None, 1), (Steady, Some(0), 1), (Unsteady, Some(0), 0), (Silent, Some(1), 1), (Lost, Some(1), 0)]
        {
            let requester = Requester::Standby { session: 0, monitor };
            assert_eq!(chosen(Cluster, [(Steady, Served), (other, Unknown)], requester, 0), Some(server), "{other:?}");
        }
    }

    #[test]
    fn no_state_moves_a_session_twice_or_to_a_server_that_does_not_answer() {
        for topology in [Cluster, Separate] {
            for pair in all_pairs() {
                let moved = chosen(topology, pair, Running(0), 0).unwrap();
                assert!(moved == 0 || pair[1].0 >= Unsteady, "{pair:?}");
                assert_eq!(chosen(topology, pair, Running(moved), 0), Some(moved), "{pair:?}");
            }
        }
    }

    #[test]
    fn a_session_leaves_a_server_that_declines_its_phone_for_one_that_serves_it() {
        for topology in [Cluster, Separate] {
            for pair in all_pairs() {
                let [own, other] = pair.map(|(link, phone)| Server { link, phone });
                if (own.declines() || own.link == Lost) && other.serves() {
                    assert_eq!(chosen(topology, pair, Running(0), 0), Some(1), "{pair:?}");
                }
            }
        }
    }
}
