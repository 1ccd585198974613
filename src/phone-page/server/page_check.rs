//! Tests regularly that this node's phone page answers.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin_config::Network;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::transport::KeptEngine;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::routes::PhoneState;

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

// The results of the phone page's self-test.
//
// The test runs on the page's own thread. So if that thread hangs or has ended, the last success becomes too old.

/// Longer than a takeover, during which a page has no node for its commands.
const FAILS_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum PageFault {
    #[error("its certificate cannot be used: {0}")]
    Certificate(Arc<String>),
    #[error("no connection to {0}: {1}")]
    Connection(SocketAddr, std::io::Error),
    #[error("it does not reach the node that carries its commands out")]
    NoCommands,
    #[error("its thread does not run")]
    Thread,
}

impl PageFault {
    fn remedy(&self) -> &'static str {
        match self {
            Self::Certificate(_) => "put a good certificate and its key in place; they are loaded within seconds",
            Self::Connection(..) => "check the firewall of this machine, and that it still has this address",
            Self::NoCommands => "check the network between the nodes",
            Self::Thread => "drain and restart this node, and please report it with the log",
        }
    }
}

pub struct PageHealth {
    /// The last success, and the last failure after it.
    result: Mutex<(Instant, Option<PageFault>)>,
}

impl PageHealth {
    pub fn new() -> Arc<Self> {
        Arc::new(Self { result: Mutex::new((Instant::now(), None)) })
    }

    pub fn record(&self, result: Result<(), PageFault>) {
        match result {
            Ok(()) => *self.result.lock() = (Instant::now(), None),
            Err(fault) => self.result.lock().1 = Some(fault),
        }
    }

    pub fn alert(&self) -> Option<Alert> {
        let (answered_at, fault) = &*self.result.lock();
        let fault = fault.as_ref().unwrap_or(&PageFault::Thread);
        (answered_at.elapsed() > FAILS_AFTER).then(|| {
            Alert::new(AlertKind::PhonePage, format!("the phone page does not answer: {fault}"), fault.remedy())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_fails_only_after_some_time_without_a_success() {
        let message = |ago: Duration, fault| {
            let health = PageHealth { result: Mutex::new((Instant::now() - ago, fault)) };
            health.alert().map(|alert| alert.message)
        };
        assert_eq!(message(Duration::ZERO, Some(PageFault::NoCommands)), None);
        assert_eq!(message(FAILS_AFTER * 2, None).unwrap(), "the phone page does not answer: its thread does not run");
    }
}
