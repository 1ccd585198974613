//! The modes of a node that has the calls of the trunk, which `lyncpin-node` cannot name.

use std::sync::Arc;

use lyncpin_node::actor::alone;
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::voter::LocalVoter;
use lyncpin_node::store::{CommitRefused, Records};
use lyncpin_proto::machine::alone::Mode;
use lyncpin_trunk::records::CALL_READER;

/// The modes of one process, one after the other.
pub struct Modes<V>(alone::Modes<V>);

impl<V: LocalVoter> Modes<V> {
    /// `clock` measures only durations, and must not step.
    pub fn new(voter: V, clock: Clock) -> Self {
        Self(alone::Modes::new(voter, clock, CALL_READER))
    }

    pub fn voter(&self) -> &V {
        self.0.voter()
    }

    /// Waits until the node can serve in either mode. `Err`: the store has failed, and the process must exit.
    pub async fn begin(&mut self) -> Result<(Mode, Records), CommitRefused> {
        self.0.begin().await
    }

    /// Resolves when the actors of `node` must stop, because the mode changes. Meanwhile, a node that is alone makes
    /// idle clients sign in again.
    pub async fn serve(&mut self, node: &Arc<Node>) {
        self.0.serve(node).await;
    }

    /// Resolves when the mode changes, and leaves idle clients as they are.
    pub async fn until_over(&mut self, node: &Node) {
        self.0.until_over(node).await;
    }
}
