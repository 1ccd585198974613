//! A node's webhooks, for the admin API.

use futures_util::future::BoxFuture;

use super::NotDone;
use crate::admin::view::Done;
use crate::admin::view::webhooks::ReceiverView;

pub trait WebhookBackend: Send + Sync {
    fn receivers(&self) -> Vec<ReceiverView>;

    /// Sends a test event from this node. If the receiver accepts it, its queue is resumed.
    fn test(&self, name: String) -> BoxFuture<'_, Result<Done, NotDone>>;
}
