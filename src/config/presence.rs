//! `[presence]`: a person's status in the contact centre, or a call on their phone, and their presence in Lync.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;

use crate::Config;
use crate::address::{Host, Invalid, PeerName, host_and_port, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::reader::settings;

/// Most Lync pools.
const POOLS_MAX: usize = 16;

settings! {
    /// Presence: Lync shows the status that people have in the contact centre and the calls on their phones, and the
    /// contact centre gets the presence that they choose in Lync. docs/features/presence.md describes the set-up.
    pub struct Presence {
        /// The XML file with the rules. Default: built-in rules, as in examples/presence.xml.
        rules: Option<PathBuf> = None;
        /// How often the file is checked for changes; 0: never.
        reload_s: u32 = 5, 0 to 86400;
        pools: Vec<PresencePool> = Vec::new();
    }
}

settings! {
    /// A Lync pool that has this gateway as a trusted application.
    pub struct PresencePool {
        /// Name of the pool in logs, metrics and commands.
        name: String;
        /// The pool's front ends: "tls://pool01.contoso.com:5061". Default: the targets of the DNS SRV records
        /// `_sipinternaltls._tcp.` and `domain`.
        address: PoolAddress = PoolAddress::default();
        /// The SIP domain of its users: "contoso.com". Several pools can have the same one: the first of them reports a
        /// person's home pool.
        domain: Host;
        /// SIP address of the application itself, from New-CsTrustedApplicationEndpoint: "sip:lyncpin@contoso.com". It
        /// subscribes to the presence of people for whom the rules never publish one. Default: they are registered like
        /// all others.
        watcher: Option<String> = None;
        /// Our certificate with the name of the trusted application pool, PEM. Default: that of [sip.tls].
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// Authorities that sign the pool's certificates, PEM. Default: those of [sip.tls].
        ca: Option<PathBuf> = None;
        /// Further names that a redirect or an SRV record may lead to: ["*.contoso.local"]. Names in the SIP domain and
        /// in the DNS domain of `address` are always allowed. A server's certificate must have its name.
        server_names_allowed: Vec<PeerName> = Vec::new();
        /// The DNS servers for the SRV records: ["10.1.0.53:53"]. Default: those in /etc/resolv.conf.
        dns_servers: Vec<SocketAddr> = Vec::new();
    }
}

impl PresencePool {
    pub fn has_address(&self) -> bool {
        !self.address.host.is_empty()
    }

    /// A pool that is found in DNS always uses TLS.
    pub fn is_secure(&self) -> bool {
        self.address.secure || !self.has_address()
    }

    /// The pool in messages.
    pub fn subject(&self) -> String {
        if self.has_address() { self.address.to_string() } else { format!("the pool of {}", self.domain) }
    }
}

impl Presence {
    /// Whether a pool gets the certificate of `[sip.tls]` as that of a client.
    pub fn uses_sip_certificate(&self) -> bool {
        self.pools.iter().any(|pool| pool.cert.is_none())
    }

    /// Whether this node synchronises presence.
    pub fn is_used(&self) -> bool {
        !self.pools.is_empty()
    }

    pub(super) fn paths(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        let of_pools = self.pools.iter_mut().flat_map(|pool| [&mut pool.cert, &mut pool.key, &mut pool.ca]);
        std::iter::once(&mut self.rules).chain(of_pools).flatten()
    }
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let presence = &config.presence;
    if let Some(rules) = presence.rules.as_ref().filter(|_| !presence.is_used()) {
        found.push(
            Diagnostic::warning("no_pool", "presence.rules")
                .value(format!("{:?}", rules.display().to_string()))
                .allowed("without a Lync pool, no presence is synchronised")
                .remedy("add a [[presence.pools]] table"),
        );
    }
    let mut first_at = BTreeMap::new();
    for (n, pool) in presence.pools.iter().enumerate() {
        let key = |name: &str| format!("presence.pools[{n}].{name}");
        if n == POOLS_MAX {
            let diagnostic = Diagnostic::fault("too_many_pools", key("name")).value(format!("{:?}", pool.name));
            found.push(diagnostic.allowed(format!("at most {POOLS_MAX} pools are used")).remedy("remove some"));
        }
        let first = *first_at.entry(&pool.name).or_insert(n);
        if first < n && !pool.name.is_empty() {
            found.push(
                Diagnostic::fault("pool_twice", key("name"))
                    .value(format!("{:?}", pool.name))
                    .allowed(format!("presence.pools[{first}] has this name already"))
                    .remedy("give each pool a name of its own"),
            );
        }
        if let Some(watcher) = pool.watcher.as_ref().filter(|watcher| !is_sip_address(watcher)) {
            found.push(
                Diagnostic::fault("form", key("watcher"))
                    .value(format!("{watcher:?}"))
                    .allowed("allowed is a SIP address")
                    .remedy("write it as in the topology: \"sip:lyncpin@contoso.com\""),
            );
        }
        certificates(config, n, found);
    }
}

fn is_sip_address(text: &str) -> bool {
    let parts = text.strip_prefix("sip:").and_then(|address| address.split_once('@'));
    parts.is_some_and(|(user, host)| !user.is_empty() && host.parse::<Host>().is_ok())
}

fn certificates(config: &Config, n: usize, found: &mut Vec<Diagnostic>) {
    let (pool, tls) = (&config.presence.pools[n], &config.sip.tls);
    let key = |name: &str| format!("presence.pools[{n}].{name}");
    if !pool.is_secure() {
        if !pool.address.is_loopback() {
            found.push(
                Diagnostic::warning("pool_without_tls", key("address"))
                    .value(format!("{:?}", pool.address.to_string()))
                    .allowed("a Lync pool trusts an application by its certificate, so it refuses this connection")
                    .remedy("use TLS: address = \"tls://pool01.contoso.com:5061\""),
            );
        }
        return;
    }
    let files = [("cert", &pool.cert, &tls.cert), ("key", &pool.key, &tls.key), ("ca", &pool.ca, &tls.ca)];
    for (name, specific, general) in files {
        // A certificate and its key belong together.
        let is_half = name != "ca" && pool.cert.is_some() != pool.key.is_some();
        if specific.is_none() && (general.is_none() || is_half) {
            found.push(
                Diagnostic::fault("no_certificate", key(name))
                    .allowed(format!("{} needs certificates of both sides", pool.subject()))
                    .remedy(format!("name the PEM file: {name} = \"{name}.pem\"")),
            );
        }
    }
}

/// Where a Lync pool listens for trusted applications.
const PORT: u16 = 5061;

/// `tls://pool01.contoso.com:5061`. TLS always means certificates of both sides. The default one is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PoolAddress {
    pub secure: bool,
    /// An IP address without brackets, or a host name.
    pub host: String,
    pub port: u16,
}

impl PoolAddress {
    pub(super) const FORMS: &'static str =
        "\"tls://host:port\", or \"tcp://host:port\" without encryption; UDP is not supported";

    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }
}

impl FromStr for PoolAddress {
    type Err = Invalid;

    /// Without a port, it is 5061.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let secure = match scheme {
            "tls" => true,
            "tcp" => false,
            _ => return Err(Invalid),
        };
        let (host, port) = host_and_port(rest).or_else(|_| host_and_port(&format!("{rest}:{PORT}")))?;
        if port == 0 { Err(Invalid) } else { Ok(Self { secure, host, port }) }
    }
}

impl fmt::Display for PoolAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.secure { "tls" } else { "tcp" };
        match self.host.contains(':') {
            false if self.host.is_empty() => Ok(()),
            true => write!(f, "{scheme}://[{}]:{}", self.host, self.port),
            false => write!(f, "{scheme}://{}:{}", self.host, self.port),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_scheme_and_a_host() {
        for (text, shown) in [
            ("tls://pool01.contoso.com:5061", "tls://pool01.contoso.com:5061"),
            ("tls://Pool01.contoso.com", "tls://pool01.contoso.com:5061"),
            ("tcp://[::1]:5060", "tcp://[::1]:5060"),
        ] {
            assert_eq!(text.parse::<PoolAddress>().map(|address| address.to_string()), Ok(shown.to_owned()));
        }
        for text in ["pool01.contoso.com", "mtls://pool01", "tls://", "tls://a:0", "tls://a/b"] {
            assert_eq!(text.parse::<PoolAddress>(), Err(Invalid), "{text}");
        }
    }
}
