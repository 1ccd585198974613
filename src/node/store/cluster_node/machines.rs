//! The members of the cluster, by their node numbers.

use std::collections::BTreeMap;
use std::net::IpAddr;

use lyncpin_cluster::membership::node_number;
use lyncpin_cluster::raft::Role;
use lyncpin_proto::config::Machine;

use super::ClusterNode;

impl ClusterNode {
    /// In the order of their numbers. A machine that replaces another one is listed from when it votes.
    pub fn machines(&self) -> Vec<Machine> {
        let node = &self.0.node;
        let present = node.voters().into_iter().filter(|(id, voter)| node.named(&voter.name) == Some(*id));
        let by_number: BTreeMap<_, _> = present.map(|(id, voter)| (number_of(id), voter)).collect();
        by_number
            .into_iter()
            .map(|(number, voter)| Machine { number, address: voter.address, is_witness: voter.role == Role::Witness })
            .collect()
    }

    /// Includes this node's.
    pub async fn answering_numbers(&self) -> Vec<u32> {
        let others = self.peer_statuses().await.into_iter().filter_map(|(id, status)| status.map(|_| id));
        others.chain([self.0.node.id()]).map(number_of).collect()
    }

    /// False while a new machine catches up: the membership that it has may be an old one.
    pub fn is_listed(&self) -> bool {
        self.0.node.voters().contains_key(&self.0.node.id())
    }

    pub fn own_address(&self) -> IpAddr {
        self.0.node.address().ip()
    }
}

fn number_of(id: u64) -> u32 {
    u32::try_from(node_number(id)).unwrap_or_default()
}
