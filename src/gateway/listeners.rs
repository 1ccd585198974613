//! SIP connections: those that front ends open, and those to front ends.

use std::sync::Arc;

use tokio::sync::watch;

use super::start_error::StartError;
use super::worker_threads::WorkerThreads;
use crate::actor::node::{Connect, Node};
use crate::config::{self, Config};
use crate::transport::{ConnectOptions, Connector, ListenOptions, Listener, TlsEngine};

pub(super) async fn listen(
    config: &Config,
    address: &config::ListenAddress,
    tls: Option<Arc<dyn TlsEngine>>,
) -> Result<Listener, StartError> {
    let failed = |source| StartError::Listen { address: address.to_string(), source };
    let target = format!("{}:{}", address.host, address.port);
    let socket = crate::dns::lookup_with_port(&target).await.map_err(failed)?.into_iter().next();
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

pub(super) fn network(tls: Option<Arc<dyn TlsEngine>>) -> Connect {
    let connector = Connector::new(ConnectOptions::default(), tls);
    Arc::new(move |hop| {
        let connector = connector.clone();
        Box::pin(async move { connector.connect(&hop.host, hop.port, hop.secure).await })
    })
}

/// Accepts connections until `closing` changes. Ends earlier only if the listener has failed.
pub(super) async fn accept(
    mut listener: Listener,
    node: Arc<Node>,
    threads: WorkerThreads,
    mut closing: watch::Receiver<bool>,
) {
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Some(accepted) => threads.serve(node.clone(), accepted),
                None => return,
            },
            // Err: the gateway was dropped without a stop. Its threads continue.
            Ok(()) = closing.changed() => return listener.close().await,
        }
    }
}
