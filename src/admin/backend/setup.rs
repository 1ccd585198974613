//! The interface through which a node admits further machines.

use std::time::Duration;

use futures_util::future::BoxFuture;

use super::NotDone;
use crate::admin::view::setup::{BalancerView, JoinTokenView};
use crate::setup::admission::{Admission, JoinRequest};
use crate::setup::token::MachineRole;

pub trait SetupBackend: Send + Sync {
    fn create_token(&self, role: MachineRole, valid_for: Duration) -> BoxFuture<'_, Result<JoinTokenView, NotDone>>;

    /// Uses up the request's token.
    fn admit(&self, request: JoinRequest) -> BoxFuture<'_, Result<Admission, NotDone>>;

    fn balancer(&self) -> Result<BalancerView, NotDone>;
}
