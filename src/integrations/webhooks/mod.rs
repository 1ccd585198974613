//! Webhooks. One of the nodes that have receivers sends the outbox to them. Every node shows and tests them.
//!
//! An event leaves the outbox after its receivers have accepted it: a failure in between repeats it, and never loses it.
//! `machine` decides without I/O which event is posted when, and `sender` posts it.

mod endpoint;
pub mod machine;
mod outbox;
pub mod routes;
mod sender;
pub mod status;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_core::alert::Alert;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Done};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::{now_ms, since_epoch, utc};
use lyncpin_node::supervision::spec::ChildSpec;
use serde_json::{Value, json};

use self::endpoint::Endpoint;
use self::machine::Attempt;
use self::routes::ReceiverView;
use self::sender::Network;
use self::status::Status;

pub struct Webhooks {
    node: Arc<Node>,
    settings: lyncpin_config::Webhooks,
    /// In the order of the receivers.
    endpoints: Vec<Arc<Endpoint>>,
}

impl Webhooks {
    pub fn new(context: &Context<'_>) -> Self {
        let Context { config, node, .. } = *context;
        let settings = config.webhooks.clone();
        let endpoints = settings.receivers.iter().map(|receiver| Endpoint::new(receiver, node.gate())).collect();
        Self { node: node.clone(), settings, endpoints }
    }

    async fn run(self: Arc<Self>) -> ! {
        sender::run_job(&self.settings, &self.node.records, self.node.clock, &*self).await
    }
}

impl Feature for Webhooks {
    /// It also runs without receivers, to remove the events of former ones.
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("webhooks", self, Self::run)]
    }

    /// Only the sending node reports them, so that the verdict has each once.
    fn alerts(&self) -> Vec<Alert> {
        let Node { records, clock, .. } = &*self.node;
        if self.settings.receivers.is_empty() || !sender::ROSTER.is_chosen(records) {
            return Vec::new();
        }
        let receivers = self.settings.receivers.iter();
        receivers.flat_map(|receiver| Status::load(records, receiver).alerts(&receiver.name, clock.now())).collect()
    }
}

impl Network for Webhooks {
    fn may_act(&self) -> bool {
        self.node.may_act()
    }

    fn post(&self, receiver: usize, id: String, payload: Value) -> BoxFuture<'_, Attempt> {
        Box::pin(self.endpoints[receiver].post(id, payload))
    }
}

impl Webhooks {
    pub(crate) fn receivers(&self) -> Vec<ReceiverView> {
        self.settings.receivers.iter().map(|one| Status::load(&self.node.records, one).view(one)).collect()
    }

    /// Sends a test event from this node. If the receiver accepts it, its queue is resumed.
    pub(crate) async fn test(&self, name: String) -> Result<Done, ApiError> {
        let found = self.settings.receivers.iter().enumerate().find(|(_, receiver)| receiver.name == name);
        let (at, receiver) =
            found.ok_or_else(|| ApiError::refused(TestError::NoSuchReceiver { name: name.clone() }))?;
        let timestamp = utc(now_ms()).replace(' ', "T") + "Z";
        let payload = json!({ "type": "webhook.test", "timestamp": timestamp, "data": { "receiver": name } });
        let attempt = self.post(at, format!("test_{:x}", since_epoch().as_nanos()), payload).await;
        if attempt != Attempt::Accepted {
            // Err: there is no quorum. The result of the test matters more than the receiver's state.
            let _ =
                Status::edit(&self.node.records, receiver, &|status| status.unreached_at = status.successes()).await;
            return Err(ApiError::failed(TestError::NotAccepted { name: name.to_owned(), attempt }));
        }
        match Status::edit(&self.node.records, receiver, &|status| status.tests_passed += 1).await {
            Ok(()) => Ok(Done::new(format!("the receiver {name} has accepted a test event"))),
            Err(error) => Err(ApiError::failed(TestError::NotResumed { name: name.to_owned(), error: error.into() })),
        }
    }
}

/// Why a receiver has not passed a test.
#[derive(Debug, thiserror::Error)]
enum TestError {
    #[error("only a running node sends webhooks")]
    NotRunning,
    #[error("there is no receiver {name}")]
    NoSuchReceiver { name: String },
    #[error("the receiver {name} did not accept the test event: {attempt}")]
    NotAccepted { name: String, attempt: Attempt },
    #[error("the receiver {name} has accepted a test event, but its queue was not resumed: {error}")]
    NotResumed { name: String, error: Box<dyn std::error::Error + Send + Sync> },
}
