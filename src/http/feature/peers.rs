//! Requests to the other node. They use the authenticated link between the voters, and the gateway there answers them.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_config::site::KeyRing;
use lyncpin_node::actor::peer_request::{PeerRequest, RequestError, call};
use lyncpin_node::history::{Digests, Query, Span};
use lyncpin_node::stall_timer::StallTimer;
use lyncpin_node::store::Peers;
use lyncpin_node::store::cluster_node::ClusterNode;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use serde_json::value::to_raw_value;

use crate::{Author, NodeCommand, NodeView};

/// Time-out for a part of the history. The page waits a little longer.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Time-out for a command. It begins again whenever the node has handed further users over.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(120);
/// The link between the nodes needs a limit for each request.
const COMMAND_TIME_MAX: Duration = Duration::from_secs(24 * 3_600);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// A query or command that one node's admin API sends to the other node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdminRequest {
    /// Answered with a list of [`lyncpin_node::history::Entry`].
    History(Query),
    /// Answered with a list of the [`lyncpin_node::history::Row`]s that the sender may lack.
    Customers { since_ms: u64, digests: Digests },
    /// Renews the sender's certificate. Answered with a `Result` of its PEM text or `ApiError`.
    Certify { public_key: String },
    /// Answered with a list of [`lyncpin_node::history::Point`].
    Points { span: Span, now_ms: u64 },
    /// The sender's keys. Answered with a report on the settings in use.
    Settings { keys: KeyRing },
    /// Answered with a `Result<Done, ApiError>`.
    Execute { command: NodeCommand, author: Author },
    /// Answered with a `Result`. Only nodes of one version rehearse.
    #[serde(rename = "rehearsal")]
    FailoverTest(FailoverTestStep),
    /// Answered with the results of the services at each link.
    Services,
    /// Answered with a `Result<(), ApiError>`.
    #[serde(rename = "turn")]
    RestartLock(RestartLockRequest),
    /// Answered with a list of the machines that do not answer the receiver now.
    SilentMachines,
}

/// A change of the restart lock. `process` identifies the process that is to stop.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestartLockRequest {
    /// The lock ends after `hold_s`, and the drain after `drain_s` if that is given.
    Take {
        process: u64,
        hold_s: u64,
        drain_s: Option<u64>,
    },
    End {
        process: u64,
    },
}

/// A part of a failover test that a node performs on request.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailoverTestStep {
    ReachFrontEnds,
    ListClients,
    MoveUsers { is_return: bool },
}

/// Sends a request to one node. After an error, a command may have been executed all the same.
pub async fn request_one<T: DeserializeOwned>(
    pair: &ClusterNode,
    to: &str,
    request: &AdminRequest,
) -> Result<T, RequestError> {
    let is_command = matches!(
        request,
        AdminRequest::Execute { .. }
            | AdminRequest::FailoverTest(FailoverTestStep::ReachFrontEnds | FailoverTestStep::MoveUsers { .. })
    );
    let time_max = if is_command { COMMAND_TIME_MAX } else { READ_TIMEOUT };
    let request = PeerRequest::Admin(to_raw_value(&json!(request))?);
    tokio::select! {
        answer = call(pair, to, &request, &[], time_max) => answer,
        () = until_stalled(pair, to) => Err(RequestError::Failed(format!("{to} has not answered in time").into())),
    }
}

/// Sends a request to every other node that serves users. Returns each name with its answer.
pub async fn request_all<T: DeserializeOwned>(
    pair: &ClusterNode,
    request: &AdminRequest,
) -> Vec<(String, Result<T, RequestError>)> {
    let pending = pair.other_data_nodes().into_iter().map(|name| async move {
        let answer = request_one(pair, &name, request).await;
        (name, answer)
    });
    join_all(pending).await
}

/// Returns when the sessions of this node have not become fewer for [`COMMAND_TIMEOUT`].
async fn until_stalled(pair: &ClusterNode, node: &str) {
    let mut stall_timer = StallTimer::begin();
    while stall_timer.stalled_for() < COMMAND_TIMEOUT {
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        for status in pair.peer_statuses().await.into_values().flatten() {
            if let Ok(NodeView { name, service: Some(service), .. }) = serde_json::from_slice(&status)
                && name == node
            {
                stall_timer.observe(service.sessions);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The forms of 0.9.0, which runs beside this version during an upgrade.
    #[test]
    fn each_request_keeps_its_bytes_in_both_directions() {
        for released in [
            r#"{"history":{"kinds":["call"],"like":"anna","max":3,"since_ms":1,"until_ms":2}}"#,
            r#"{"certify":{"public_key":"PEM"}}"#,
            r#"{"points":{"now_ms":1,"span":"day"}}"#,
            r#"{"settings":{"keys":[]}}"#,
            r#"{"execute":{"author":{"name":"anna","proof":"token"},"command":"switchover"}}"#,
            r#"{"rehearsal":"reach_front_ends"}"#,
            r#"{"rehearsal":"list_clients"}"#,
            r#"{"rehearsal":{"move_users":{"is_return":true}}}"#,
            r#""services""#,
            r#"{"turn":{"take":{"drain_s":null,"hold_s":2,"process":1}}}"#,
            r#"{"turn":{"end":{"process":1}}}"#,
            r#""silent_machines""#,
        ] {
            let request: AdminRequest = serde_json::from_str(released).unwrap();
            assert_eq!(json!(request).to_string(), released);
        }
    }
}
