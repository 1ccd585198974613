//! The report of one machine to the others.

use lyncpin_http::{NodeView, RefusalView};
use lyncpin_node::memory_limit::MemoryLimit;
use lyncpin_node::store::cluster_node::ClusterNode;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::virtual_ip::port_test::UserPort;

/// The status that the API shows, and what only the other machines need.
#[derive(Serialize, Deserialize)]
pub struct NodeStatus {
    #[serde(flatten, deserialize_with = "through_json")]
    pub node: NodeView,
    pub refusals: Vec<RefusalView>,
    pub memory_limit: Option<MemoryLimit>,
    pub user_ports: Vec<UserPort>,
}

impl NodeStatus {
    /// Of the other machines that answer.
    pub async fn of_others(pair: &ClusterNode) -> Vec<Self> {
        let statuses = pair.peer_statuses().await.into_values().flatten();
        statuses.filter_map(|status| serde_json::from_slice(&status).ok()).collect()
    }
}

/// `flatten` alone cannot read a map whose keys are numbers, as that of the voters is.
fn through_json<'de, D: Deserializer<'de>>(deserializer: D) -> Result<NodeView, D::Error> {
    serde_json::from_value(serde_json::Value::deserialize(deserializer)?).map_err(D::Error::custom)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_status_with_voters_is_read_and_written_as_one_object() {
        let voter = json!({
            "id": 1, "name": "node1", "role": "data", "leader": 1, "term": 3, "may_act": true, "incarnation": 1,
            "applied": 9, "last": 9, "records": 2, "log_bytes": 10, "disk_bytes": 20, "voting": [1], "feature_level": 4,
            "voters": { "1": { "name": "node1", "address": "10.0.0.1:7400", "role": "data" } },
        });
        let sent = json!({
            "name": "node1", "version": "0.9.0", "commit": "3028f06", "feature_level_max": 4, "uptime_s": 5,
            "voter": voter, "service": null,
            "troubles": [], "refusals": [], "memory_limit": { "voter": "node1", "is_witness": false, "bytes": 1024 },
            "user_ports": [{ "purpose": "SIP", "host": "10.0.0.1", "port": 5061 }],
        });
        let status: NodeStatus = serde_json::from_str(&sent.to_string()).unwrap();
        assert_eq!(json!(status), sent);
    }
}
