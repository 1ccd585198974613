//! The other nodes, as the actors need them. The simulator provides them without a network.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::Instant;

use super::Incarnation;

/// This node's lease, and its way to the other nodes.
pub trait Peers: Send + Sync + 'static {
    fn own_name(&self) -> String;
    /// Whether this node may still execute effects: no other node can have fenced it yet.
    fn may_act(&self) -> bool;
    /// The time for which the lease certainly does not expire. Zero if that is not known.
    fn lease_remaining(&self) -> Duration;
    /// Names of the other nodes whose role is to serve users.
    fn other_data_nodes(&self) -> Vec<String>;
    /// Sends a message to the node of this name and returns its reply. `Err`: delivery is unknown.
    fn send(&self, to: &str, message: Vec<u8>, timeout: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>>;
    /// When this incarnation last answered. `None`: another node fenced it.
    fn last_contact(&self, lost: Incarnation) -> Option<Instant>;
}

/// Answers the messages of other nodes.
pub trait PeerHandler: Send + Sync + 'static {
    /// `from`: the node's name.
    fn handle(&self, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>;
}
