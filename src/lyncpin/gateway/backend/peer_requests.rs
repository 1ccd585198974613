//! Answers the requests of another node, and lets another node carry out a command.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_http::feature::peers::{AdminRequest, request_one};
use lyncpin_http::{ApiError, Author, Backend, Done, Failure, NodeCommand, Refusal};
use lyncpin_node::actor::peers::{EncodedReply, FeatureService, encode_reply};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::{spawn_blocking, spawn_task};
use lyncpin_node::store::Peers;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_ops::failover_test::FailoverTest;
use lyncpin_ops::restart_lock::{self, StopLock};
use serde_json::value::RawValue;
use tracing::info;

use super::NodeBackend;

impl FeatureService for NodeBackend {
    fn answer_admin(self: Arc<Self>, from: String, request: Box<RawValue>) -> BoxFuture<'static, EncodedReply> {
        Box::pin(answer(self, from, request))
    }

    fn answer_phone_page(self: Arc<Self>, request: Box<RawValue>) -> BoxFuture<'static, EncodedReply> {
        Box::pin(std::future::ready(lyncpin_phone_page::other_node::answer(
            self.features.phone_page.phones.as_deref(),
            &request,
        )))
    }
}

async fn answer(backend: Arc<NodeBackend>, from: String, request: Box<RawValue>) -> EncodedReply {
    let request: AdminRequest = serde_json::from_str(request.get())?;
    match request {
        AdminRequest::History(query) => {
            encode_reply(&spawn_blocking(move || backend.node.history.select(&query)).await??)
        }
        AdminRequest::Customers { since_ms, digests } => {
            spawn_blocking(move || encode_reply(&backend.node.history.customers().lacked_by(since_ms, &digests)))
                .await?
        }
        AdminRequest::Certify { public_key } => encode_reply(&backend.features.setup.certify(&from, &public_key)),
        AdminRequest::Points { span, now_ms } => encode_reply(&backend.node.history.points(span, now_ms)),
        AdminRequest::Settings { keys } => {
            encode_reply(&backend.features.settings.exchange_settings(&from, keys).await?)
        }
        AdminRequest::Execute { command, author } => {
            // In a task of its own: a command must not stop half-way if the connection is lost.
            encode_reply(&spawn_task(async move { backend.execute_for(command, author, &from).await }).await?)
        }
        AdminRequest::Services => encode_reply(&backend.features.phone_check.own_services()),
        AdminRequest::SilentMachines => {
            let pair = backend.pair()?;
            encode_reply(&restart_lock::silent_machines(pair).await)
        }
        AdminRequest::RestartLock(request) => {
            let stop_lock = (&*backend as &dyn Backend).feature::<StopLock>()?;
            encode_reply(&stop_lock.answer(&from, request).await)
        }
        AdminRequest::FailoverTest(step) => {
            let failover_test = (&*backend as &dyn Backend).feature::<FailoverTest>()?;
            encode_reply(&spawn_task(async move { failover_test.answer(step).await }).await?)
        }
    }
}

/// Lets another node carry out a command.
pub(crate) async fn execute_at(
    pair: &ClusterNode,
    node: &str,
    command: NodeCommand,
    author: Author,
) -> Result<Done, ApiError> {
    if !pair.other_data_nodes().iter().any(|name| name == node) {
        return Err(Refusal::NoSuchNode { node: node.to_string() }.into());
    }
    let done: Result<Result<Done, ApiError>, _> =
        request_one(pair, node, &AdminRequest::Execute { command, author }).await;
    done.unwrap_or_else(|error| Err(Failure::Unresolved(error.into()).into()))
}

impl NodeBackend {
    /// Carries out a command, with its author in the audit lines and in the history of this node. `through`: the
    /// node that received the request.
    pub(crate) async fn execute_for(
        &self,
        command: NodeCommand,
        author: Author,
        through: &str,
    ) -> Result<Done, ApiError> {
        let Author { name: operator, proof } = author;
        let description = command.name();
        info!(target: AUDIT, operator, proof, through, what = description, "audit: an operator begins to change something");
        let done = self.execute(command).await;
        let is_done = done.is_ok();
        info!(target: AUDIT, operator, proof, through, what = description, is_done, "audit: an operator changed something");
        if is_done {
            let message = match command {
                NodeCommand::Drain => "drained the node",
                NodeCommand::Undrain => "let the node take users again",
                NodeCommand::Switchover => "switched over to the other node",
                NodeCommand::Reload => "reloaded users and certificates",
            };
            self.node.history.record(Entry { by: operator, ..Entry::new(Kind::Change, message) });
        }
        done
    }
}
