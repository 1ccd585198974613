//! `[cluster]`: the voters of a pair and how they reach each other.

use std::path::PathBuf;

use super::reader::settings;
use super::value::choice;

choice! {
    /// The role of a voter.
    pub enum VoterRole {
        Data = "data",
        Witness = "witness",
    }
}

choice! {
    /// How soon a silent node counts as failed.
    pub enum Pace {
        Default = "default",
        Lan = "lan",
        Wan = "wan",
    }
}

choice! {
    /// What a node does while it reaches no majority of the voters.
    pub enum WithoutQuorum {
        Stop = "stop",
        ServeAlone = "serve_alone",
    }
}

settings! {
    /// The pair and its witness. Without any [[cluster.voter]], this is a single node, which keeps its records
    /// in memory.
    pub struct Cluster {
        /// Name of the cluster: the same on every voter, and different from that of any other pair.
        name: String = "lyncpin".to_owned();
        /// default: a heartbeat every 50 ms, an election after 150 to 300 ms without one; lan: 30 ms, 90 to 150 ms;
        /// wan: 150 ms, 500 to 1000 ms, for distant voters or busy machines.
        pace: Pace = Pace::Default;
        /// serve_alone: after 5 s, a node without a quorum serves from its own copy of users and accounts, and clients
        /// sign in again; the load balancer must use it as the last resort. stop: it serves no users, and its trunk
        /// refuses even emergency calls.
        without_quorum: WithoutQuorum = WithoutQuorum::ServeAlone;
        /// For two data nodes without a witness, and without_quorum = "stop": if one of them or the network between
        /// them fails, no node serves until an administrator acts.
        accept_manual_failover: bool = false;
        /// All voters, including this node. The entries are the same on each.
        voter: Vec<Voter> = Vec::new();
        /// Certificates of the voters. They are only optional if all voters run on this machine.
        tls: ClusterTls = ClusterTls::default();
    }
}

settings! {
    /// One voter.
    pub struct Voter {
        /// Its [node] id.
        id: u32;
        /// host:port on which it listens for the other voters.
        address: String;
        /// data: serves users; witness: only votes.
        role: VoterRole = VoterRole::Data;
    }
}

settings! {
    /// Certificates between voters, from an authority that only this cluster uses. Each contains the DNS name
    /// node-ID.lyncpin.internal.
    pub struct ClusterTls {
        /// Our certificate and its chain, PEM.
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// The cluster's own authority, PEM.
        ca: Option<PathBuf> = None;
    }
}

impl Cluster {
    /// The voter's name in the records.
    pub fn voter_name(id: u32) -> String {
        format!("node{id}")
    }
}
