//! The process that may change the machine's network. It carries out the orders of its node, and supervises keepalived.

mod keepalived;
mod network;

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::transport::is_own_address;
use parking_lot::Mutex;
use tokio::net::UnixListener;
use tokio::task::JoinSet;
use tracing::{error, info, warn};

use self::keepalived::{Instance, Keepalived};
pub use self::network::{AddressError, examine};
use super::protocol::{AgentLink, HoldRequest, Placement, Rank, Request};

const STEP_INTERVAL: Duration = Duration::from_millis(25);
/// After a resignation, the other node waits for VRRP's skew time, which is at most 44 ms with our priorities.
const HANDOVER_TIME: Duration = Duration::from_millis(50);
/// A node that sends no order for this long cannot serve, also if its heartbeat continues.
const FROZEN_AFTER: Duration = Duration::from_secs(1);
/// After this time without an order, the address is released: it may have been removed from the settings.
const ABANDONED_AFTER: Duration = Duration::from_secs(10);
/// A node that was ready this recently still announces the address. An election takes less.
const READY_FOR: Duration = Duration::from_secs(2);
const RETRY_DELAY: Duration = Duration::from_secs(3);
const CONNECTIONS_MAX: usize = 16;

/// The state that the connections and the agent's thread share.
#[derive(Default)]
struct Shared {
    latest: Mutex<Option<(HoldRequest, Instant)>>,
    /// The time until the node counts as lost. See [`Request::Heartbeat`].
    lost_in: Mutex<Option<Duration>>,
    problem: Mutex<Option<String>>,
    is_stopping: AtomicBool,
}

impl Shared {
    /// Returns whether the node has been lost since the last step. Steps are counted instead of time, so that a machine
    /// that stood still does not blame its node.
    fn count_step(&self) -> bool {
        let mut lost_in = self.lost_in.lock();
        let Some(left) = *lost_in else { return false };
        *lost_in = left.checked_sub(STEP_INTERVAL);
        if lost_in.is_none()
            && let Some((hold, _)) = self.latest.lock().as_mut()
        {
            hold.rank = Rank::Absent;
        }
        lost_in.is_none()
    }
}

/// Serves until `stop` resolves, and then releases the address. `folder` gets the files of keepalived.
pub async fn run(listener: UnixListener, folder: &Path, stop: impl Future<Output = ()>) -> io::Result<()> {
    let shared = Arc::<Shared>::default();
    let agent = Agent::new(folder, shared.clone());
    let mut keeping = spawn_blocking(move || agent.run());
    let accepted = tokio::select! {
        error = accept(listener, &shared) => Err(error),
        () = stop => Ok(()),
        panicked = &mut keeping => return Ok(panicked?),
    };
    shared.is_stopping.store(true, Ordering::Relaxed);
    keeping.await?;
    accepted
}

async fn accept(listener: UnixListener, shared: &Arc<Shared>) -> io::Error {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept(), if connections.len() < CONNECTIONS_MAX => match accepted {
                Ok((stream, _)) => drop(connections.spawn(answer(AgentLink::new(stream), shared.clone()))),
                Err(error) => return error,
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

/// The end of a connection shows at once that the node's gateway has ended, or its whole process.
async fn answer(mut link: AgentLink, shared: Arc<Shared>) {
    let mut ordered_at = None;
    let mut expects_heartbeat = false;
    while let Ok(request) = link.read().await {
        let problem = match request {
            Request::Hold(hold) => {
                let now = Instant::now();
                ordered_at = Some(now);
                *shared.latest.lock() = Some((hold, now));
                shared.problem.lock().clone()
            }
            Request::Heartbeat { lost_after_ms } => {
                *shared.lost_in.lock() = lost_after_ms.map(Duration::from_millis);
                expects_heartbeat = lost_after_ms.is_some();
                continue;
            }
            Request::Examine(placement) => error_of(examine, placement).await,
            Request::FindSecondHolder(placement) => error_of(network::check_only_holder, placement).await,
            Request::CheckPeer(placement) => error_of(network::check_peer, placement).await,
        };
        if link.write(&problem).await.is_err() {
            break;
        }
    }

    if expects_heartbeat {
        *shared.lost_in.lock() = Some(Duration::ZERO);
    }
    // A later order from another connection stays in force.
    if let Some((hold, at)) = shared.latest.lock().as_mut()
        && Some(*at) == ordered_at
    {
        hold.rank = Rank::Absent;
    }
}

async fn error_of(check: fn(Placement) -> Result<(), AddressError>, placement: Placement) -> Option<String> {
    match spawn_blocking(move || check(placement)).await {
        Ok(checked) => checked.err().map(|error| error.to_string()),
        Err(panic) => Some(panic.to_string()),
    }
}

/// The state of the agent: its keepalived process, the virtual IP, and the last failure.
struct Agent {
    folder: PathBuf,
    shared: Arc<Shared>,
    running: Option<Keepalived>,
    /// The address that this machine had at the last step.
    held: Option<IpAddr>,
    was_quiet: bool,
    ready_at: Option<Instant>,
    /// The placement that could not be started, and when.
    failed: Option<(Placement, Instant)>,
}

impl Agent {
    fn new(folder: &Path, shared: Arc<Shared>) -> Self {
        Self {
            folder: folder.to_owned(),
            shared,
            running: None,
            held: None,
            was_quiet: false,
            ready_at: None,
            failed: None,
        }
    }

    fn run(mut self) {
        keepalived::stop_orphan(&self.folder);
        keepalived::release_left_address(&self.folder);
        while !self.shared.is_stopping.load(Ordering::Relaxed) {
            let is_lost = self.shared.count_step();
            let latest = *self.shared.latest.lock();
            let hold = latest.and_then(|(hold, at)| in_force(hold, at.elapsed()));
            let mut result = self.step(hold);
            if is_lost && result.is_ok() {
                result = self.hand_over();
            }
            if let Err(error) = result {
                self.running = None;
                self.failed = hold.map(|hold| (hold.placement, Instant::now()));
                self.report(Some(error.to_string()));
            }
            self.reset_connections_after_a_move(hold.is_some_and(|hold| hold.is_quiet));
            std::thread::sleep(STEP_INTERVAL);
        }
        self.running = None;
        self.reset_connections_after_a_move(false);
    }

    fn step(&mut self, hold: Option<HoldRequest>) -> Result<(), AddressError> {
        let Some(HoldRequest { placement, rank, is_quiet }) = hold else {
            self.running = None;
            return Ok(());
        };
        // Another virtual IP or own address restarts keepalived. Other changes only reload it.
        if let Some(running) = &self.running {
            let present = running.instance().placement;
            if present.address != placement.address || present.own != placement.own {
                self.running = None;
            }
        }

        if rank == Rank::Ready {
            self.ready_at = Some(Instant::now());
        }
        let is_announcing = !is_quiet && self.ready_at.is_some_and(|at| at.elapsed() < READY_FOR);
        // A reload without the node's own address crashes keepalived 2.2.7, or leaves it in its fault state permanently.
        network::check_own_address(placement.own)?;
        if let Some(running) = &mut self.running {
            let instance = Instance { placement, is_announcing, ..running.instance().clone() };
            running.update(instance, rank)?;
            // Without a carrier the fault is right, and ends by itself. Otherwise only a restart ends it.
            let is_stuck = running.has_lasting_fault() && network::has_carrier(placement.own)?;
            return if is_stuck { Err(AddressError::Fault(running.instance().interface.clone())) } else { Ok(()) };
        }

        if self.failed.is_some_and(|(failed, at)| failed == placement && at.elapsed() < RETRY_DELAY) {
            return Ok(());
        }
        let interface = network::prepare(placement)?;
        info!("keepalived starts for {} on {interface}", placement.address);
        self.running = Some(Keepalived::start(&self.folder, Instance { placement, interface, is_announcing }, rank)?);
        self.report(None);
        Ok(())
    }

    /// A lower rank alone moves the address only after three of VRRP's intervals. The machine keeps the address until
    /// the other one has it, because a client repeats an unanswered attempt to connect only after a second.
    fn hand_over(&mut self) -> Result<(), AddressError> {
        let (Some(running), Some(address)) = (&mut self.running, self.held) else { return Ok(()) };
        info!("the node is lost, so the other one takes {address}");
        network::with_address(address, "lo", || Ok(running.resign_for(HANDOVER_TIME)?))
    }

    fn report(&self, problem: Option<String>) {
        let former = std::mem::replace(&mut *self.shared.problem.lock(), problem.clone());
        if problem != former
            && let Some(problem) = problem
        {
            error!("this machine cannot take the virtual IP: {problem}");
        }
    }

    /// A client that only reads would otherwise wait on its connection to this machine, and the node would write to it.
    /// Clients have also moved if the other node has taken the address while this one keeps it.
    fn reset_connections_after_a_move(&mut self, is_quiet: bool) {
        let is_displaced = is_quiet && !self.was_quiet;
        self.was_quiet = is_quiet;
        if let Some(address) = self.held.take_if(|address| is_displaced || !is_own_address(*address))
            && let Err(error) = network::reset_connections(address)
        {
            warn!(reason = %error, "connections to {address} were not reset; their clients notice the move later");
        }
        let Some(running) = &self.running else { return };
        let address = running.instance().placement.address;
        if is_own_address(address) {
            self.held.get_or_insert(address);
        }
    }
}

/// The meaning of an order that has this age. `None`: the address is released.
fn in_force(hold: HoldRequest, age: Duration) -> Option<HoldRequest> {
    if age > ABANDONED_AFTER {
        None
    } else if age > FROZEN_AFTER {
        Some(HoldRequest { rank: Rank::Absent, ..hold })
    } else {
        Some(hold)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The steps, out of 100, at which the node counts as lost.
    fn losses(shared: &Shared) -> Vec<u32> {
        (0..100).filter(|_| shared.count_step()).collect()
    }

    #[test]
    fn a_node_without_a_heartbeat_is_lost_once() {
        assert_eq!(losses(&Shared { lost_in: Mutex::new(Some(18 * STEP_INTERVAL)), ..Shared::default() }), [18]);
    }

    #[tokio::test]
    async fn the_end_of_the_process_is_a_loss_but_not_that_of_its_gateway() {
        for (last, expected) in [(Some(450), vec![0]), (None, vec![])] {
            let (node, agent) = tokio::net::UnixStream::pair().unwrap();
            let (mut node, shared) = (AgentLink::new(node), Arc::<Shared>::default());
            for lost_after_ms in [Some(450), last] {
                node.write(&Request::Heartbeat { lost_after_ms }).await.unwrap();
            }
            drop(node);
            answer(AgentLink::new(agent), shared.clone()).await;
            assert_eq!(losses(&shared), expected);
        }
    }

    #[test]
    fn a_silent_node_loses_its_rank_and_later_the_address() {
        let placement = Placement { address: [10, 0, 0, 20].into(), own: [10, 0, 0, 1].into(), peer: None };
        let rank = |ms| {
            in_force(HoldRequest { placement, rank: Rank::Ready, is_quiet: false }, Duration::from_millis(ms))
                .map(|one| one.rank)
        };
        assert_eq!([900, 1_100, 10_100].map(rank), [Some(Rank::Ready), Some(Rank::Absent), None]);
    }
}
