//! The trunk's work that belongs to no call: probes, and reactions to changes in the cluster.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::tasks;
use lyncpin_node::store::{Notice, Watched};
use lyncpin_proto::machine::input::FlowId;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::warn;

use super::{Trunk, passwords, serving_nodes};

const TICK: Duration = Duration::from_millis(100);
/// A node that has just started enters itself within this time. Until then its calls are not taken from it.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(5);
/// After this time without the lease the connections are closed, so that the peers turn to the other node. An election
/// is shorter. A node that may serve alone keeps them.
const LEASELESS_MAX: Duration = Duration::from_secs(3);
/// A flow of another node is forgotten after this time without a message.
const REMOTE_IDLE_MAX: Duration = Duration::from_secs(60);

impl Trunk {
    /// Runs as long as the node does. Can be restarted at any time.
    pub async fn keep_up(self: Arc<Self>) -> ! {
        let mut notices = self.node.records.store().watch();
        if let Some(peers) = &self.node.peers {
            tasks::spawn("trunk entered", serving_nodes::enter(self.node.records.clone(), peers.own_name()));
        }
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut is_disconnected, mut orphans_at) = (false, Some(Instant::now() + REGISTER_TIMEOUT));
        let mut passwords_at = Instant::now() + passwords::PASSWORDS_READ_INTERVAL;
        loop {
            tokio::select! {
                biased;
                _ = ticks.tick() => {}
                notice = notices.next() => {
                    match notice {
                        // A node that restarts quickly is not fenced.
                        Some(Watched::Notice(Notice::Fenced { .. } | Notice::Joined { .. })) => {
                            self.flows_closed(false);
                            orphans_at = Some(Instant::now() + REGISTER_TIMEOUT);
                        }
                        Some(_) => {}
                        // The store has stopped, and the node with it.
                        None => pending::<!>().await,
                    }
                    continue;
                }
            }
            let now = Instant::now();
            is_disconnected = self.check_lease(is_disconnected);
            if orphans_at.take_if(|at| *at <= now && self.is_serving() && !self.node.serves_alone).is_some() {
                let trunk = self.clone();
                tasks::spawn("calls of other nodes", async move { trunk.take_over_orphans().await });
            }
            self.probe();
            self.continue_refused_calls();
            self.mode_change.expire();
            if passwords_at <= now {
                passwords_at = now + passwords::PASSWORDS_READ_INTERVAL;
                self.read_passwords(false);
            }
            now.checked_sub(REMOTE_IDLE_MAX).into_iter().for_each(|since| self.connections.forget_remote(since));
        }
    }

    /// Whether the lease has been missing for longer than an election takes, or the process was frozen that long.
    pub(super) fn is_cut_off(&self) -> bool {
        !self.node.may_act() && self.lease_seen_at.lock().elapsed() >= LEASELESS_MAX
    }

    /// Returns whether the node was cut off, and the lease has not returned since.
    fn check_lease(&self, is_disconnected: bool) -> bool {
        if self.node.may_act() {
            *self.lease_seen_at.lock() = Instant::now();
            if is_disconnected {
                self.flows_closed(true);
            }
            return false;
        }
        if !is_disconnected && self.is_cut_off() {
            if !self.mode_change.may_serve_alone {
                warn!("no quorum: the trunk's connections are closed, so that its peers use another node");
                self.connections.close_all();
            }
            return true;
        }
        is_disconnected
    }

    /// Informs all calls that connections have closed. `is_broken`: messages of any call may be lost.
    fn flows_closed(&self, is_broken: bool) {
        self.node.call_routes.notify_all(&SessionNotice::FlowClosed { flow: FlowId::GONE, is_broken });
    }
}
