//! Tests regularly that this node's phone page answers.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::transport::KeptEngine;
use lyncpin_proto::config::Network;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::page_health::{PageFault, PageHealth};
use crate::phone_page::routes::PhoneState;

const EVERY: Duration = Duration::from_secs(3);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct PageCheck {
    pub state: Arc<PhoneState>,
    pub certificate: Option<Arc<KeptEngine>>,
    pub listeners: Vec<SocketAddr>,
    pub trusted_peers: Vec<Network>,
}

impl PageCheck {
    pub async fn run(self, health: Arc<PageHealth>) -> ! {
        loop {
            sleep(EVERY).await;
            health.record(self.test().await);
        }
    }

    async fn test(&self) -> Result<(), PageFault> {
        if let Some(engine) = self.certificate.as_ref().filter(|engine| engine.facts().is_none()) {
            return Err(PageFault::Certificate(engine.failure().unwrap_or_default()));
        }
        for address in self.listeners.iter().copied().map(on_this_machine) {
            // A listener logs each connection of an address that it does not trust.
            if self.trusted_peers.iter().any(|network| network.contains(address.ip())) {
                let connecting = async { timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await? };
                connecting.await.map_err(|error| PageFault::Connection(address, error))?;
            }
        }
        if self.state.time().is_none() && self.has_quorum() { Err(PageFault::NoCommands) } else { Ok(()) }
    }

    /// Without one, the status already has the cause.
    fn has_quorum(&self) -> bool {
        let node = self.state.backend().node();
        node.service.is_some_and(|service| !service.is_starting) && node.voter.is_none_or(|voter| voter.may_act)
    }
}

fn on_this_machine(listener: SocketAddr) -> SocketAddr {
    match listener.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => (Ipv4Addr::LOCALHOST, listener.port()).into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) if has_ipv6_loopback() => (Ipv6Addr::LOCALHOST, listener.port()).into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => (Ipv4Addr::LOCALHOST, listener.port()).into(),
        _ => listener,
    }
}

/// If IPv6 is switched off, a listener on `[::]` still accepts IPv4.
fn has_ipv6_loopback() -> bool {
    std::net::UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_ok()
}
