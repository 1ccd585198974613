//! Stops a gateway: with its process, or for the next gateway of the same process.

use std::time::{Duration, Instant};

use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::stall_timer::StallTimer;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

use super::{Gateway, Membership};

/// Time-out for handing the users over to the other node. It begins again whenever further ones have moved.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(60);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
const CHILD_STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// The shorter [`CHILD_STOP_TIMEOUT`] that applies before the next gateway. Users wait meanwhile, and without a quorum
/// a session that is committing does not stop for many seconds.
const CHILD_STOP_TIMEOUT_SHORT: Duration = Duration::from_millis(300);
/// Time-out for writing the last messages.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

impl Gateway {
    /// Stops everything, the sockets last.
    pub async fn stop(mut self) {
        self.hand_over_users().await;
        self.stop_parts(CHILD_STOP_TIMEOUT).await;
        if let Some(pair) = &self.node.pair {
            pair.stop().await;
        }
        self.threads.stop();
    }

    /// Stops everything but the voter, before the next gateway of this process starts. No dialog is ended. The caller
    /// drops the tasks that remain on its own thread.
    pub(crate) async fn make_way(mut self) {
        self.drain();
        if let Some(pair) = &self.node.pair {
            pair.clear_peer_handler();
        }
        self.stop_parts(CHILD_STOP_TIMEOUT_SHORT).await;
        if let Some(phone_page) = &self.backend.features.phone_page.phones {
            phone_page.close();
        }
        self.threads.stop();
    }

    /// Stops this gateway like [`Gateway::make_way`], for a gateway in the other mode. That one continues the trunk's
    /// connections.
    pub(crate) async fn change_mode(self, membership: &mut Membership) {
        let trunk = self.backend.features.trunk.clone();
        if let Some(trunk) = &trunk {
            trunk.pause();
        }
        self.make_way().await;
        membership.trunk = trunk.map(|trunk| trunk.take_listeners());
    }

    /// The only step of a node that exits at once: an emergency call that waits for the lease must not be left hanging.
    pub(crate) async fn refuse_held_calls(&self) {
        if let Some(trunk) = &self.backend.features.trunk
            && trunk.calls.refuse_held()
        {
            trunk.calls.close(CHILD_STOP_TIMEOUT_SHORT).await;
        }
    }

    /// Hands every session over to the other node, if that node can take them. Then waits until the front ends
    /// have moved their connections, at most `stop_linger_s`.
    pub(crate) async fn hand_over_users(&self) {
        if self.node.peers.as_ref().is_none_or(|peers| peers.other_data_nodes().is_empty()) || self.is_over() {
            return self.drain();
        }
        let left = tokio::select! {
            left = self.backend.leave() => left,
            () = self.until_hand_over_stalls() => {
                warn!("handing the users over makes no progress; the other node takes the rest over");
                return self.drain();
            }
        };
        match left {
            Ok(done) => {
                info!(moved = done.moved, stayed = done.stayed, "users handed over");
                let started_at = Instant::now();
                if let Some(trunk) = &self.backend.features.trunk {
                    trunk.until_quiet(&self.node, self.linger).await;
                }
                // Requests that arrive meanwhile are relayed to the other node.
                while self.node.flows.accepted() > 0 && started_at.elapsed() < self.linger {
                    sleep(Duration::from_millis(10)).await;
                }
            }
            Err(error) => {
                warn!(reason = %error, "users are not handed over; the other node takes them over when it can");
                // Its calls may have moved all the same.
                if let Some(trunk) = &self.backend.features.trunk
                    && self.node.is_draining()
                {
                    trunk.until_quiet(&self.node, self.linger).await;
                }
            }
        }
        self.drain();
    }

    async fn until_hand_over_stalls(&self) {
        let mut stall_timer = StallTimer::begin();
        while stall_timer.stalled_for() < HAND_OVER_TIMEOUT {
            sleep(PROGRESS_INTERVAL).await;
            stall_timer.observe(self.node.routes.sessions_count());
        }
    }

    async fn stop_parts(&mut self, time_max: Duration) {
        let node = self.node.clone();
        // Err: it panicked. The history lacks its end.
        let _ = spawn_blocking(move || node.history.close()).await;

        // Err: the supervisors have already ended.
        let _ = self.stop.send(true);
        ended(&mut self.sessions, time_max).await;
        ended(&mut self.supervisor, time_max).await;

        // Err: no listener is left.
        let _ = self.closing.send(true);
        for accepting in &mut self.accepting {
            ended(accepting, CHILD_STOP_TIMEOUT).await;
        }

        self.node.flows.close_all();
        let written = async {
            while self.node.flows.count() > 0 {
                sleep(Duration::from_millis(5)).await;
            }
        };
        // The threads end next. Messages that are not yet written are then lost.
        let _ = timeout(FLUSH_TIMEOUT.min(time_max), written).await;
        if let Some(trunk) = &self.backend.features.trunk {
            trunk.calls.close(FLUSH_TIMEOUT.min(time_max)).await;
        }
    }
}

/// Waits until a part has ended that was asked to. A part that has failed ended earlier, and must not be awaited
/// again.
async fn ended<T>(part: &mut JoinHandle<T>, time_max: Duration) {
    if !part.is_finished() {
        // Err: it does not end, or it panics. It is dropped with its thread.
        let _ = timeout(time_max, part).await;
    }
}
