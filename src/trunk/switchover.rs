//! Calls that move to another node: planned, or because their node can do nothing with them. The former node keeps its
//! connections and relays what arrives, so nothing of a call is lost.

use std::time::Duration;

use lyncpin_node::actor::failover::switchover;
use lyncpin_node::actor::peer_request::Offer;
use lyncpin_node::actor::record;
use lyncpin_node::store::{Loaded, Records};
use tokio::time::sleep;
use tracing::info;

use super::machine::Call;
use super::{PREFIX, Trunk, serving_nodes};

/// Further rounds move the calls that were just beginning, or that the successor has refused.
const ROUNDS_MAX: usize = 20;
const ROUND_INTERVAL: Duration = Duration::from_millis(250);

/// The result of a planned switchover.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moved {
    pub moved: usize,
    pub stayed: usize,
    /// Keys of the records of calls that were not answered yet. Their answers may arrive at this node's connections.
    pub in_set_up: Vec<String>,
}

impl Trunk {
    /// Gives all calls to another node.
    pub async fn hand_over(&self, successor: &str) -> Moved {
        let node = &self.node;
        let mut moved = Moved::default();
        for _ in 0..ROUNDS_MAX {
            let before = self.local_calls();
            switchover::hand_over_calls(node, successor).await;
            for call in &before {
                let has_moved = node.records.owner_of(&call.key).is_some_and(|owner| owner != call.owner);
                if !has_moved {
                    continue;
                }
                moved.moved += 1;
                if call.value.is_in_set_up() {
                    moved.in_set_up.push(call.key.to_string());
                }
            }

            moved.stayed = self.local_calls().len();
            // Without a drain, new calls keep beginning here.
            if moved.stayed == 0 || !node.is_draining() {
                break;
            }
            sleep(ROUND_INTERVAL).await;
        }
        if moved.moved + moved.stayed > 0 {
            info!(heir = successor, moved = moved.moved, stayed = moved.stayed, "calls of the trunk handed over");
        }
        moved
    }

    /// The calls of this node that have not ended.
    fn local_calls(&self) -> Vec<Loaded<Call>> {
        let records = &self.node.records;
        let this_node = records.incarnation();
        records
            .load_all::<Call>(PREFIX)
            .flatten()
            .filter(|call| call.owner == this_node && !call.value.has_ended())
            .collect()
    }

    /// Takes the calls of nodes that handle none.
    pub(super) async fn take_over_orphans(&self) {
        let nodes = serving_nodes::all(&self.node.records);
        let mut offers = Vec::new();
        for call in self.node.records.store().scan(PREFIX) {
            if !nodes.contains(&call.owner)
                && let Some(session) = record::id_of(&call.key)
            {
                offers.push(Offer { session, version: call.version });
            }
        }
        for group in offers.chunks(32) {
            switchover::take_as_successor(&self.node, group).await;
        }
    }
}

/// Whether this record is a call that a phone may still answer.
pub fn is_in_set_up(records: &Records, key: &str) -> bool {
    let Ok(Some(call)) = records.load::<Call>(key) else { return false };
    call.value.is_in_set_up()
}
