//! Listens for SIP, and reloads the certificates of listeners and links.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::{ListenOptions, Listener, TlsClient, TlsEngine, TlsError};
use lyncpin_proto::config::{self, Config};
use tracing::{error, info};

use super::start_error::StartError;

pub async fn listen(
    config: &Config,
    address: &config::ListenAddress,
    tls: Option<Arc<dyn TlsEngine>>,
) -> Result<Listener, StartError> {
    let failed = |source| StartError::Listen { address: address.to_string(), source };
    let target = format!("{}:{}", address.host, address.port);
    let socket = lyncpin_cluster::dns::lookup_with_port(&target).await.map_err(failed)?.into_iter().next();
    let socket = socket.ok_or_else(|| failed(std::io::Error::from(std::io::ErrorKind::AddrNotAvailable)))?;
    let limits = &config.sip.limits;
    let options = ListenOptions {
        peers_allowed: config.sip.trusted_peers.clone(),
        balancers: config.sip.balancers.clone(),
        handshake_timeout_ms: u64::from(limits.handshake_timeout_s) * 1000,
        handshakes_pending_max: limits.handshakes_max,
        connections_per_peer_max: limits.flows_per_peer_max,
        connections_max: limits.flows_max,
        ..ListenOptions::new(socket)
    };
    Listener::bind(options, tls).await.map_err(failed)
}

/// A child that loads the certificates of `engine` again whenever their files change.
pub fn certificates_child(id: &'static str, config: &Config, engine: Arc<dyn TlsClient>) -> ChildSpec {
    let period = Duration::from_secs(config.sip.tls.reload_s.into());
    ChildSpec::task(id, engine, move |engine| async move {
        if period.is_zero() {
            return std::future::pending().await;
        }
        let report = |outcome: Result<(), TlsError>| match outcome {
            Ok(()) => info!("certificates reloaded; connections from now on use them"),
            Err(problem) => error!("the new certificates are rejected, the old ones stay in use: {problem}"),
        };
        lyncpin_node::transport::watch(engine, period, report).await;
    })
}
