//! Sets up a pair: its certificate authority, join tokens, certificate renewal and the load balancer's configuration.
//! Both a running node and the commands `lyncpin init` and `lyncpin join` use it.
//!
//! ```text
//!   new machine                                     node, on JOIN_PORT
//!       │── GET /authority, TLS not verified ─────────▶│
//!       │   compares it with the token's fingerprint   │
//!       │── POST /join, TLS verified: token, key ─────▶│ stores that the token is used
//!       │◀─ number, certificate, the other machines ───│ to a node also: authority's key, settings
//!       │── starts with an empty store, on VOTER_PORT ▶│ the leader adds it when it has caught up
//! ```

pub mod admission;
pub mod authority;
pub mod balancer;
pub mod credentials;
pub mod feature;
pub mod renewal;
pub mod routes;
pub mod token;

pub const VOTER_PORT: u16 = 7400;
/// Not the admin port: that may have a certificate of the company, which a token does not pin.
pub const JOIN_PORT: u16 = 7401;
pub const ADMIN_PORT: u16 = 8480;
/// The phone page and its redirect. They need systemd, which opens them for the node.
pub const HTTPS_PORT: u16 = 443;
pub const HTTP_PORT: u16 = 80;
/// Otherwise the phone page has this port.
pub const PHONE_PAGE_PORT: u16 = 8443;
pub const SIP_PORT: u16 = 5065;

/// With brackets around an IPv6 address.
pub(crate) fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The address of a page, as people type it.
pub fn page_url(host: &str, port: u16) -> String {
    format!("https://{}/", host_and_port(host, port).trim_end_matches(&format!(":{HTTPS_PORT}")))
}

pub fn random_bytes<const N: usize>() -> std::io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| std::io::Error::other(error.to_string()))?;
    Ok(bytes)
}
