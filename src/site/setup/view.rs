//! Join tokens, and the configuration of the balancer.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A new join token. It is shown only once.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct JoinTokenView {
    /// To run as root on the new machine.
    pub command: String,
    pub expires_at_ms: u64,
}

/// The balancer of this pair.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct BalancerView {
    /// The whole of haproxy.cfg.
    pub haproxy: String,
    /// The admin page, through the balancer.
    pub address: String,
}
