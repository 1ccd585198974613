//! SIP connections: those that front ends open, and those to front ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_http::feature::StartError;
use lyncpin_node::actor::node::flows::FlowOptions;
use lyncpin_node::actor::node::{Connect, Node};
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::trace::Collector;
use lyncpin_node::transport::{ConnectOptions, Connector, Listener, TlsEngine};
use lyncpin_protocol::sip::stream::Limits;
use tokio::sync::watch;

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

/// Converts the configuration to options of flows and traces, and to the ports in the status.
pub(super) fn flow_options(config: &Config) -> FlowOptions {
    let limits = &config.sip.limits;
    FlowOptions {
        limits: Limits {
            head_bytes_max: limits.head_bytes_max,
            headers_max: limits.headers_max,
            body_bytes_max: limits.body_bytes_max,
        },
        head_timeout_ms: u64::from(limits.head_timeout_s) * 1000,
    }
}

/// The first port of the admin page for each scheme of a URL.
pub(super) fn admin_ports(config: &Config) -> BTreeMap<String, u16> {
    let mut ports = BTreeMap::new();
    for address in &config.admin.listen {
        let scheme = if address.security.is_secure() { "https" } else { "http" };
        ports.entry(scheme.to_owned()).or_insert(address.port);
    }
    ports
}

/// `None`: no collector is configured.
pub(super) fn collector(config: &Config) -> Result<Option<Collector>, StartError> {
    let start = |hep: &lyncpin_config::HepAddress| {
        let target = (hep.host.clone(), hep.port);
        Collector::start(target, config.node.id, config.trace.hep_shows_numbers).map_err(StartError::Collector)
    };
    config.trace.hep.as_ref().map(start).transpose()
}
