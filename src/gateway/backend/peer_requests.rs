//! Requests of an administrator that concern another node. They use the authenticated link between the voters.

use std::sync::Weak;
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tracing::info;

use super::NodeBackend;
use crate::actor::peers::PeerReceiver;
use crate::admin::{AdminCommand, Author, Backend, Done, NodeCommand, NotDone};
use crate::config::site::KeyRing;
use crate::gateway::phones::peer as phone_page;
use crate::history::{Entry, Kind, Query, Span};
use crate::logging::AUDIT;
use crate::store::cluster_node::ClusterNode;
use crate::store::peers::{PeerHandler, Peers};

/// Begins every request. The messages of sessions begin differently.
const BEGIN: &[u8] = b"{\"admin\":";
/// Time-out for a part of the history. The page waits a little longer.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Time-out for a command. A node may take a minute to hand its users over.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum PeerRequest {
    /// Answered with a list of [`crate::history::Entry`].
    History(Query),
    /// Renews the sender's certificate. Answered with a `Result` of its PEM text or `NotDone`.
    Certify { public_key: String },
    /// Answered with a list of [`crate::history::Point`].
    Points { span: Span, now_ms: u64 },
    /// The sender's keys. Answered with a report on the settings in use.
    Settings { keys: KeyRing },
    /// Answered with a `Result<Done, NotDone>`.
    Execute { command: NodeCommand, author: Author },
}

#[derive(Deserialize)]
struct Envelope {
    admin: PeerRequest,
}

/// Answers another node. Messages of its sessions go to the router.
pub(crate) struct PeerRequests {
    pub receiver: PeerReceiver,
    pub backend: Weak<NodeBackend>,
}

impl PeerHandler for PeerRequests {
    fn handle(&self, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        if message.starts_with(phone_page::BEGIN) {
            let answer = self.backend.upgrade().map(|backend| phone_page::answer(backend.phone_page.clone(), &message));
            return Box::pin(async { Ok(answer.ok_or("this node has stopped")?.await) });
        }
        if !message.starts_with(BEGIN) {
            return self.receiver.handle(from, message);
        }
        let backend = self.backend.upgrade();
        Box::pin(async move {
            let backend = backend.ok_or("this node has stopped")?;
            let Envelope { admin } = serde_json::from_slice(&message).map_err(|error| error.to_string())?;
            let answer = match admin {
                PeerRequest::History(query) => {
                    let node = backend.node.clone();
                    let selected = tokio::task::spawn_blocking(move || node.history.select(&query)).await;
                    serde_json::to_vec(&selected.map_err(|error| error.to_string())??)
                }
                PeerRequest::Certify { public_key } => serde_json::to_vec(&backend.setup.certify(&from, &public_key)),
                PeerRequest::Points { span, now_ms } => serde_json::to_vec(&backend.node.history.points(span, now_ms)),
                PeerRequest::Settings { keys } => serde_json::to_vec(
                    &backend.exchange_settings(&from, keys).await.map_err(|error| error.to_string())?,
                ),
                PeerRequest::Execute { command, author } => {
                    // In a task of its own: a command must not stop half-way if the connection is lost.
                    let executing = tokio::spawn(async move { backend.execute_for(command, author, &from).await });
                    serde_json::to_vec(&executing.await.map_err(|error| error.to_string())?)
                }
            };
            answer.map_err(|error| error.to_string())
        })
    }
}

/// Why a node has provided no result. A command may have been executed all the same.
#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error("{node} runs an older version that does not support this; upgrade it")]
    Unsupported { node: String },
    #[error("the answer of {node} is not understood: {source}")]
    Malformed { node: String, source: serde_json::Error },
    /// The link has failed, or the node has reported an error.
    #[error(transparent)]
    Failed(Box<dyn std::error::Error + Send + Sync>),
}

/// Sends a request to one node.
async fn request_one<T: DeserializeOwned>(
    pair: &ClusterNode,
    to: &str,
    request: &PeerRequest,
) -> Result<T, RequestError> {
    let is_command = matches!(request, PeerRequest::Execute { .. });
    let time_max = if is_command { COMMAND_TIMEOUT } else { READ_TIMEOUT };
    // Without the line break, an older version does not report that the request is unknown.
    let message = format!("{}\n", serde_json::json!({ "admin": request })).into_bytes();
    let answer =
        pair.send_within(to, message, time_max).await.map_err(|error| match error.contains("unknown variant") {
            true => RequestError::Unsupported { node: to.to_owned() },
            false => RequestError::Failed(error.into()),
        })?;
    serde_json::from_slice(&answer).map_err(|source| RequestError::Malformed { node: to.to_owned(), source })
}

/// Sends a request to every other node that serves users. Returns each name with its answer.
pub(super) async fn request_all<T: DeserializeOwned>(
    pair: &ClusterNode,
    request: &PeerRequest,
) -> Vec<(String, Result<T, RequestError>)> {
    let pending = pair.other_data_nodes().into_iter().map(|name| async move {
        let answer = request_one(pair, &name, request).await;
        (name, answer)
    });
    join_all(pending).await
}

/// Lets another node carry out a command.
pub(super) async fn execute_at(
    pair: &ClusterNode,
    node: &str,
    command: NodeCommand,
    author: Author,
) -> Result<Done, NotDone> {
    if !pair.other_data_nodes().iter().any(|name| name == node) {
        return Err(NotDone::Refused(format!("there is no node {node} that serves users")));
    }
    let done: Result<Result<Done, NotDone>, _> =
        request_one(pair, node, &PeerRequest::Execute { command, author }).await;
    done.unwrap_or_else(|error| Err(NotDone::Failed(format!("it is not known whether it was done: {error}"))))
}

impl NodeBackend {
    /// Carries out a command, with its author in the audit lines and in the history of this node. `through`: the
    /// node that received the request.
    pub(super) async fn execute_for(
        &self,
        command: NodeCommand,
        author: Author,
        through: &str,
    ) -> Result<Done, NotDone> {
        let Author { name: operator, proof } = author;
        let what = AdminCommand::from(command).name();
        info!(target: AUDIT, operator, proof, through, what, "audit: an operator begins to change something");
        let done = self.execute(command.into()).await;
        let is_done = done.is_ok();
        info!(target: AUDIT, operator, proof, through, what, is_done, "audit: an operator changed something");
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
