//! Connections between voters: mutual TLS, with requests in both directions.

mod acceptor;
mod dates;
mod inbound;
mod link;
mod network;
#[cfg(feature = "mutants")]
mod planted_bugs;
mod security;
mod service;

pub use self::acceptor::Acceptor;
pub use self::dates::{Dates, TlsFailure};
pub use self::inbound::Inbound;
pub use self::link::{Link, LinkOptions, RequestError};
pub use self::network::{Links, Network};
pub use self::security::{ReadPem, Security, crypto_provider, node_name};
pub use self::service::{Relay, Service};
