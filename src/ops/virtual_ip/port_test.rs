//! Tests regularly that the other node's ports accept connections from another machine, as they must after a takeover.
//!
//! A node's own test passes also behind a closed firewall. This one only connects, because the other node tests the rest
//! itself, and need not trust this one.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_config::{Config, ListenAddress, PairFolder, TrunkPeer};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::transport::{ConnectOptions, Connector, expect_port_tests_from};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::other_node;
use crate::node_status::NodeStatus;
use crate::setup::host_and_port;

const INTERVAL: Duration = Duration::from_secs(2);
const TIMEOUT_MS: u64 = 2_000;
/// A node that applies new settings closes its ports for a moment.
const FAILURES_MIN: u32 = 3;
const TRUNK: &str = "the trunk";

/// Where users connect to one node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UserPort {
    /// "the phone page", "the admin page", "SIP" or "the trunk".
    purpose: String,
    host: String,
    port: u16,
}

pub(crate) struct PortTest {
    /// This node's ports that the other one must test.
    pub own_ports: Vec<UserPort>,
    /// The other node would take a connection from this machine for one of a trunk's peer, and send calls over it.
    is_trunk_peer: bool,
    pair: ClusterNode,
    number: u32,
    alerts: Mutex<Vec<Alert>>,
}

impl PortTest {
    /// `None`: the ports are not tested.
    pub fn new(config: &Config, pair: ClusterNode) -> Option<Self> {
        let is_default = config.pair_address.ip.is_some() || PairFolder::of(config).is_some();
        let own = config.own_machine().filter(|_| config.pair_address.test_ports.unwrap_or(is_default))?;
        let redirect = config.phone_page.secure_listener().zip(config.phone_page.redirect_port);
        let redirect = redirect.map(|(listener, port)| ListenAddress { port, ..listener.clone() });
        let of_admin = config.admin.listen.iter().filter(|listener| listener.security.is_secure());
        let of_page = config.phone_page.listen.iter().chain(&redirect).map(|listener| ("the phone page", listener));
        let of_sip = config.sip.listen.iter().filter(|_| has_front_ends(config)).map(|listener| ("SIP", listener));
        let port = |(purpose, listener): (&str, &ListenAddress)| {
            let host = host_for_others(listener, own.host(), config.pair_address.ip)?.to_owned();
            Some(UserPort { purpose: purpose.to_owned(), host, port: listener.port })
        };
        let of_admin = of_admin.map(|listener| ("the admin page", listener));
        let of_trunk = config.trunk.listen.iter().filter(|_| config.trunk.is_on()).map(|listener| (TRUNK, listener));
        let mut peers = config.trunk.peers.iter().flat_map(TrunkPeer::sources);
        let is_trunk_peer = own.host().parse().is_ok_and(|own| peers.any(|network| network.contains(own)));
        let own_ports = of_page.chain(of_sip).chain(of_trunk).chain(of_admin).filter_map(port).collect();
        Some(Self { own_ports, is_trunk_peer, pair, number: config.node.id, alerts: Mutex::default() })
    }

    pub fn alerts(&self) -> Vec<Alert> {
        self.alerts.lock().clone()
    }

    pub async fn run(self: Arc<Self>) -> ! {
        let mut failures: u32 = 0;
        loop {
            expect_port_tests_from(other_node(&self.pair, self.number).and_then(|other| other.host().parse().ok()));
            let closed = self.closed_ports().await;
            failures = if closed.is_empty() { 0 } else { failures.saturating_add(1) };
            *self.alerts.lock() = if failures >= FAILURES_MIN { closed } else { Vec::new() };
            sleep(INTERVAL).await;
        }
    }

    pub async fn closed_ports(&self) -> Vec<Alert> {
        let mut closed = Vec::new();
        for NodeStatus { node, user_ports, .. } in NodeStatus::of_others(&self.pair).await {
            if node.service.is_some_and(|service| !service.is_stopping) {
                let ports = user_ports.iter().filter(|port| !self.is_trunk_peer || port.purpose != TRUNK);
                let tests = ports.map(|port| test(&node.name, port));
                closed.extend(join_all(tests).await.into_iter().flatten());
            }
        }
        closed
    }
}

pub(crate) fn has_front_ends(config: &Config) -> bool {
    !config.sip.trusted_peers.is_empty()
}

/// The host at which the other node finds this listener. `None`: it is not meant to find it.
fn host_for_others<'a>(listener: &'a ListenAddress, own: &'a str, pair_address: Option<IpAddr>) -> Option<&'a str> {
    let own_address = own.parse::<IpAddr>().ok();
    match listener.host.parse::<IpAddr>() {
        _ if listener.port == 0 => None,
        Ok(any) if any.is_unspecified() => {
            (any.is_ipv6() || own_address.is_none_or(|own| own.is_ipv4())).then_some(own)
        }
        Ok(address) if Some(address) == pair_address => None,
        // The machines of a trial share one computer.
        _ if listener.is_loopback() && listener.host != own => None,
        _ => Some(&listener.host),
    }
}

async fn test(node: &str, UserPort { purpose, host, port }: &UserPort) -> Option<Alert> {
    let connector = Connector::new(ConnectOptions { timeout_ms: TIMEOUT_MS, ..ConnectOptions::default() }, None);
    let error = connector.connect(host, *port, false).await.err()?;
    let message = format!("it cannot connect to {purpose} of {node} at {}: {error}", host_and_port(host, *port));
    let remedy = format!(
        "open port {port} in the firewall of {node}, for users and for the other node. If the nodes must not reach \
         each other there, set test_ports = false in [pair_address]"
    );
    // A listener that does not trust this node accepts the connection, and then resets it.
    (error.kind() != io::ErrorKind::ConnectionReset).then(|| Alert::new(AlertKind::PortClosed, message, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listeners_that_the_other_node_can_reach_are_tested() {
        for (listener, own, expected) in [
            ("tls://0.0.0.0:443", "10.0.0.1", Some("10.0.0.1")),
            ("tls://[::]:443", "fd00::1", Some("fd00::1")),
            ("tls://10.0.1.1:443", "10.0.0.1", Some("10.0.1.1")),
            ("tls://127.0.0.2:443", "127.0.0.2", Some("127.0.0.2")),
            ("tls://0.0.0.0:443", "fd00::1", None),
            ("tls://10.0.0.20:443", "10.0.0.1", None),
            ("tcp://127.0.0.1:8080", "10.0.0.1", None),
        ] {
            let listener: ListenAddress = listener.parse().unwrap();
            assert_eq!(host_for_others(&listener, own, Some([10, 0, 0, 20].into())), expected, "{listener}");
        }
    }
}
