//! Byte streams: listening, connecting, TLS, and the check of peers. Only `flow`, the loop that runs a connection,
//! contains SIP.
//!
//! The way of an incoming connection: `listen` accepts it → its address is checked against the allow-list →
//! behind a load balancer, `proxy` reads the client's address → `tls` does the handshake and checks the
//! certificate → an [`Accepted`] is returned. All steps before the last have one common deadline and need a
//! bounded number of tasks. A connection that fails is counted under a [`Refused`] name, and none of its bytes
//! reach the application.
//!
//! There are two TLS engines behind one trait: rustls, and OpenSSL (feature `legacy-tls`), because front ends
//! on Windows Server 2012 R2 offer no cipher suite that rustls supports.

mod certificate;
mod cipher_suites;
mod client_tls;
mod connect;
mod file_form;
pub mod flow;
mod gate;
mod http;
mod inherited;
mod kept;
#[cfg(feature = "legacy-tls")]
mod legacy;
mod listen;
mod peer;
mod proxy;
mod refused;
mod rustls_engine;
mod slot;
mod slow_peer;
mod stream;
#[cfg(test)]
mod tests;
mod tls;
mod trust;
mod verifier;

pub use lyncpin_config::Network;

pub use certificate::{CertificateFacts, ClientPurpose};
pub use cipher_suites::{OLD_CIPHER_SUITES, has_hung_up, has_no_common_suite};
pub use client_tls::{ClientTls, ClientTlsOptions};
pub use connect::{
    ConnectOptions, Connector, DISCARD_PORT, any_address, is_own_address, lookup_srv, shares, source_address,
};
pub use file_form::FileForm;
pub use gate::Gate;
pub(crate) use gate::{LeaseState, Withheld};
pub use http::{HttpClient, HttpError, HttpResponse, is_about_certificate};
pub use inherited::take_inherited_sockets;
pub use kept::{Copies, KeptEngine, chain};
#[cfg(feature = "legacy-tls")]
pub use legacy::LegacyEngine;
pub use listen::{Accepted, Balancers, ListenOptions, Listener, expect_port_tests_from};
pub use peer::{BadName, NamePattern, Peer};
pub use proxy::{Announced, read_header as read_proxy_header};
pub use refused::{Counters, Refused};
pub use rustls_engine::RustlsEngine;
pub use slot::{OpenFiles, RESERVE_MAX, are_short, raise_limit};
pub(crate) use slow_peer::SlowPeerStream;
pub use stream::{Stream, poll_read_with, read_with};
pub(crate) use tls::SigningKey;
pub use tls::{
    ClientCertificates, PreferredCertificate, Reloaded, Secured, ServerCertificate, TlsClient, TlsEngine, TlsError,
    TlsFiles, TlsOptions, TlsRefused, TlsVersion, watch,
};
pub use trust::{Trust, library_tls};
