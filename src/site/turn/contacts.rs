//! Tests whether the other machines reach each other now. The status shows a cut between them only after some seconds.

use lyncpin_admin::feature::peers::{AdminRequest, request_all};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_proto::alert::{Alert, AlertKind};

/// Lets each other node ask all machines. `None`: every request was answered.
pub async fn find_cut(pair: &ClusterNode) -> Option<Alert> {
    for (node, answer) in request_all::<Vec<String>>(pair, &AdminRequest::SilentMachines).await {
        let message = match answer {
            Ok(silent) if silent.is_empty() => continue,
            Ok(silent) => format!("there is no connection from {node} to {}", silent.join(" and ")),
            Err(_) => format!("{node} does not answer"),
        };
        let remedy = "check the network between the machines".to_owned();
        return Some(Alert::new(AlertKind::VotersApart, message, remedy));
    }
    None
}

/// Asks all other machines, and returns those that do not answer, as texts name them.
pub async fn silent_machines(pair: &ClusterNode) -> Vec<String> {
    let statuses = pair.peer_statuses().await;
    let mut silent = Vec::new();
    for (id, voter) in pair.status().voters {
        if statuses.get(&id).is_some_and(Option::is_none) {
            silent.push(if voter.role.to_string() == "witness" { "the witness".to_owned() } else { voter.name });
        }
    }
    silent
}
