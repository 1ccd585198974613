//! Why a gateway does not start.

use lyncpin_node::store::CommitRefused;
use lyncpin_node::store::cluster_node::ClusterNodeError;
use lyncpin_node::transport::TlsError;
use lyncpin_proto::config::Diagnostic;

/// Why the gateway did not start. Each text names what to check.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address}: is the port taken, or the address not this machine's?")]
    Listen {
        address: String,
        #[source]
        source: std::io::Error,
    },
    #[error("the certificates cannot be used")]
    Tls(#[from] TlsError),
    #[error("this build has no OpenSSL: build with --features legacy-tls, or set [sip.tls] legacy = false")]
    NoLegacyTls,
    #[error("the dial plan cannot be used: {}", first_of(.0))]
    DialPlan(Vec<Diagnostic>),
    #[error(transparent)]
    ClusterNode(#[from] ClusterNodeError),
    #[error("the record store does not accept this node")]
    Store(#[from] CommitRefused),
    #[error("the thread that copies SIP for [trace] hep cannot be started")]
    Collector(#[source] std::io::Error),
    #[error("no [[cti]] link is configured, or more than eight")]
    Links(#[from] lyncpin_node::actor::node::links::LinkCountRefused),
    #[error("a part of the gateway does not start")]
    Part(#[from] lyncpin_node::supervision::supervisor::SupervisorNotStarted),
}

fn first_of(diagnostics: &[Diagnostic]) -> String {
    diagnostics.first().map(Diagnostic::to_string).unwrap_or_default()
}
