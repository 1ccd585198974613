//! Answers the requests of another node, and lets another node carry out a command.

use std::sync::Weak;

use futures_util::future::BoxFuture;
use lyncpin_admin::Failure;
use lyncpin_admin::feature::peers::{BEGIN, Envelope, PeerRequest, request_one};
use lyncpin_admin::{Author, Backend, Done, NodeCommand, NotDone, Refusal};
use lyncpin_node::actor::peers::PeerReceiver;
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::{spawn_blocking, spawn_task};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::peers::{PeerHandler, Peers};
use lyncpin_site::pair_address::rehearsal::Rehearsal;
use lyncpin_site::phone_page;
use lyncpin_site::turn::{StopTurn, contacts};
use tracing::info;

use super::NodeBackend;

/// Answers another node. Messages of its sessions go to the router.
pub(crate) struct PeerRequests {
    pub receiver: PeerReceiver,
    pub backend: Weak<NodeBackend>,
}

impl PeerHandler for PeerRequests {
    fn handle(&self, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        if message.starts_with(phone_page::peer::BEGIN) {
            let Some(backend) = self.backend.upgrade() else {
                return Box::pin(async { Err("this node has stopped".to_owned()) });
            };
            let answer = phone_page::peer::answer(backend.features.phone_page.phones.clone(), &message);
            return Box::pin(async { Ok(answer.await) });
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
                    let selected = spawn_blocking(move || node.history.select(&query)).await;
                    serde_json::to_vec(&selected.map_err(|error| error.to_string())??)
                }
                PeerRequest::Certify { public_key } => {
                    serde_json::to_vec(&backend.features.setup.certify(&from, &public_key))
                }
                PeerRequest::Points { span, now_ms } => serde_json::to_vec(&backend.node.history.points(span, now_ms)),
                PeerRequest::Settings { keys } => {
                    let report = backend.features.settings.exchange_settings(&from, keys).await;
                    serde_json::to_vec(&report.map_err(|error| error.to_string())?)
                }
                PeerRequest::Execute { command, author } => {
                    // In a task of its own: a command must not stop half-way if the connection is lost.
                    let executing = spawn_task(async move { backend.execute_for(command, author, &from).await });
                    serde_json::to_vec(&executing.await.map_err(|error| error.to_string())?)
                }
                PeerRequest::Services => serde_json::to_vec(&backend.features.phone_check.own_services()),
                PeerRequest::SilentMachines => {
                    let pair = backend.pair().map_err(|error| error.to_string())?;
                    serde_json::to_vec(&contacts::silent_machines(pair).await)
                }
                PeerRequest::Turn(request) => {
                    let turn = (&*backend as &dyn Backend).feature::<StopTurn>().map_err(|error| error.to_string())?;
                    serde_json::to_vec(&turn.answer(&from, request).await)
                }
                PeerRequest::Rehearsal(step) => {
                    let rehearsal = (&*backend as &dyn Backend).feature::<Rehearsal>();
                    let rehearsal = rehearsal.map_err(|error| error.to_string())?;
                    let answering = spawn_task(async move { rehearsal.answer(step).await });
                    serde_json::to_vec(&answering.await.map_err(|error| error.to_string())?)
                }
            };
            answer.map_err(|error| error.to_string())
        })
    }
}

/// Lets another node carry out a command.
pub(super) async fn execute_at(
    pair: &ClusterNode,
    node: &str,
    command: NodeCommand,
    author: Author,
) -> Result<Done, NotDone> {
    if !pair.other_data_nodes().iter().any(|name| name == node) {
        return Err(Refusal::NoSuchNode { node: node.to_string() }.into());
    }
    let done: Result<Result<Done, NotDone>, _> =
        request_one(pair, node, &PeerRequest::Execute { command, author }).await;
    done.unwrap_or_else(|error| Err(Failure::Unsettled(error.into()).into()))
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
        let what = command.name();
        info!(target: AUDIT, operator, proof, through, what, "audit: an operator begins to change something");
        let done = self.execute(command).await;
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
