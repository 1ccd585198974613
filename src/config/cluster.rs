//! `[cluster]`: the voters of a pair and how they reach each other.

use std::path::PathBuf;

use crate::diagnostic::Diagnostic;
use crate::pair_folder::PairFolder;
use crate::reader::settings;
use crate::section::Config;
use crate::value::choice;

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

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let Cluster { voter, tls, accept_manual_failover, without_quorum, .. } = &config.cluster;
    if voter.is_empty() {
        return;
    }
    for (n, one) in voter.iter().enumerate() {
        let key = |name: &str| format!("cluster.voter[{n}].{name}");
        if !(1..=255).contains(&one.id) {
            found.push(
                Diagnostic::fault("range", key("id"))
                    .value(one.id.to_string())
                    .allowed("1 to 255")
                    .remedy("choose another number"),
            );
        }
        if voter[..n].iter().any(|other| other.id == one.id) {
            found.push(
                Diagnostic::fault("voter_twice", key("id"))
                    .value(one.id.to_string())
                    .allowed("another voter has this id already")
                    .remedy("give each voter a number of its own, never one that a node had before"),
            );
        }
        let port = one.address.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)));
        if port.is_none_or(|(host, port)| host.is_empty() || port == 0) {
            found.push(
                Diagnostic::fault("form", key("address"))
                    .value(format!("{:?}", one.address))
                    .allowed("host:port, for instance \"10.0.0.1:7400\"")
                    .remedy("name the address of this voter's cluster listener"),
            );
        }
        if voter[..n].iter().any(|other| other.address == one.address) {
            found.push(
                Diagnostic::fault("voter_address_twice", key("address"))
                    .value(format!("{:?}", one.address))
                    .allowed("another voter listens there already")
                    .remedy("give each voter an address of its own"),
            );
        }
    }
    if !voter.iter().any(|one| one.id == config.node.id) {
        found.push(
            Diagnostic::fault("not_a_voter", "node.id")
                .value(config.node.id.to_string())
                .allowed("one of the ids under [[cluster.voter]]")
                .remedy("add a [[cluster.voter]] for this node, or correct its id"),
        );
    }
    let data = voter.iter().filter(|one| one.role == VoterRole::Data).count();
    // The file of `lyncpin join` lists only its own machine.
    if data == 0 && PairFolder::of(config).is_none() {
        found.push(
            Diagnostic::fault("no_data_node", "cluster.voter")
                .allowed("at least one voter has the role \"data\"; a witness serves no users")
                .remedy("give a voter role = \"data\""),
        );
    }
    if voter.len() == 2 && *without_quorum == WithoutQuorum::Stop {
        let message = "neither of two voters can continue alone: if one fails, or their connection, the service stops \
                    until an administrator acts";
        match accept_manual_failover {
            false => found
                .push(Diagnostic::fault("no_witness", "cluster.voter").value("2 voters").allowed(message).remedy(
                "set without_quorum = \"serve_alone\" in [cluster], add a third voter with role = \"witness\", or set \
                 accept_manual_failover = true",
            )),
            true => found.push(
                Diagnostic::warning("manual_failover", "cluster.accept_manual_failover")
                    .value("true")
                    .allowed(message)
                    .remedy(
                        "without_quorum = \"serve_alone\" or a witness avoids this; otherwise start the failed node \
                         again, or see docs/operate/recovery.md#a-lost-quorum",
                    ),
            ),
        }
    }
    let files = [("cert", &tls.cert), ("key", &tls.key), ("ca", &tls.ca)];
    let is_local = voter.iter().all(|one| is_loopback(&one.address));
    if !is_local || files.iter().any(|(_, file)| file.is_some()) {
        for (name, _) in files.iter().filter(|(_, file)| file.is_none()) {
            found.push(
                Diagnostic::fault("voters_without_tls", format!("cluster.tls.{name}"))
                    .allowed("between machines voters use mutual TLS, with certificates of the cluster's own authority")
                    .remedy("name the file under [cluster.tls]"),
            );
        }
    }
}

fn is_loopback(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
