//! Finds a pool without an address as Lync's clients do: by the DNS SRV records of its SIP domain.

use std::io;
use std::net::{IpAddr, SocketAddr};

use lyncpin_cluster::dns::DnsError;
use lyncpin_config::{Host, PresencePool};
use lyncpin_node::transport::{Connector, NamePattern, Stream, lookup_srv};
use parking_lot::{Mutex, MutexGuard};

use crate::machine::pool::Server;

/// More records are not used.
const SERVERS_MAX: usize = 16;

#[derive(Debug, thiserror::Error)]
enum NotFound {
    #[error("{0}: {1}. Add the SRV record, or give the pool an address")]
    Lookup(String, DnsError),
    #[error("{0} names {1}, which is not trusted. If it is a Lync pool, add it to server_names_allowed")]
    NotTrusted(String, Server),
    #[error("{0}: {1}")]
    Unreachable(Server, io::Error),
}

pub(super) struct Discovery {
    name: String,
    dns_servers: Vec<SocketAddr>,
    trust: Trust,
    memory: Mutex<Memory>,
}

#[derive(Default)]
struct Memory {
    /// The servers of the last answer. They are used while DNS does not answer.
    found: Vec<Server>,
    /// The servers that were tried since the pool last served, the latest last. Some accept connections and do not serve.
    tried: Vec<Server>,
}

impl Discovery {
    pub fn new(pool: &PresencePool) -> Self {
        let name = format!("_sipinternaltls._tcp.{}", pool.domain);
        let dns_servers = pool.dns_servers.clone();
        Self { name, dns_servers, trust: Trust::from_config(pool), memory: Mutex::default() }
    }

    /// The next attempt begins with the best server again.
    pub fn served(&self) {
        self.memory().tried.clear();
    }

    /// Connects to the first server that has a certificate with the name in its record.
    pub async fn connect(&self, connector: &Connector, turn: usize) -> io::Result<Stream> {
        let mut servers = self.servers().await.map_err(io::Error::other)?;
        servers.sort_by_cached_key(|server| self.memory().tried.iter().position(|tried| tried == server));
        self.memory().tried.retain(|tried| servers.contains(tried));
        let mut errors = Vec::new();
        for server in servers {
            self.memory().tried.retain(|tried| *tried != server);
            self.memory().tried.push(server.clone());
            match connector.connect_in_turn(&server.host, server.port, true, turn).await {
                Ok(stream) => return Ok(stream),
                Err(error) => errors.push(NotFound::Unreachable(server, error).to_string()),
            }
        }
        // The same fault has the same text at each attempt, and is logged once.
        errors.sort();
        Err(io::Error::other(errors.join("; ")))
    }

    /// At least one.
    async fn servers(&self) -> Result<Vec<Server>, NotFound> {
        let records = match lookup_srv(&self.name, &self.dns_servers).await {
            Ok(records) => records,
            Err(error) => {
                let last = Some(self.memory().found.clone());
                let last = last.filter(|last| !last.is_empty() && !matches!(error, DnsError::NoRecord));
                return last.ok_or_else(|| NotFound::Lookup(self.name.clone(), error));
            }
        };
        let servers = records.into_iter().map(|record| Server { host: record.host, port: record.port });
        let (mut trusted, others): (Vec<_>, Vec<_>) = servers.partition(|server| self.trust.admits(&server.host));
        trusted.truncate(SERVERS_MAX);
        self.memory().found.clone_from(&trusted);
        if trusted.is_empty()
            && let Some(other) = others.into_iter().min()
        {
            return Err(NotFound::NotTrusted(self.name.clone(), other));
        }
        Ok(trusted)
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock()
    }
}

/// The servers that a redirect or a DNS record may lead to.
///
/// A certificate proves only that a server has the name that was given. Many machines have one from the same authority,
/// so the name itself must be one of the company's Lync domains.
#[derive(Clone, Debug)]
pub(super) struct Trust {
    /// The SIP domain, and the DNS domain of the pool's name.
    domains: Vec<String>,
    names: Vec<NamePattern>,
    /// The pool is a trial on this machine.
    is_local: bool,
}

impl Trust {
    pub fn from_config(pool: &PresencePool) -> Self {
        let name = Some(pool.address.host.as_str()).filter(|host| host.parse::<IpAddr>().is_err());
        // The parent of "contoso.com" is no company's domain.
        let parent = name.and_then(|name| name.split_once('.')).map(|(_, rest)| rest).filter(|rest| rest.contains('.'));
        Self {
            domains: parent.into_iter().chain([pool.domain.as_str()]).map(str::to_owned).collect(),
            names: pool.server_names_allowed.iter().filter_map(|name| name.as_str().parse().ok()).collect(),
            is_local: pool.address.is_loopback(),
        }
    }

    /// `host`: in lower case.
    pub fn admits(&self, host: &str) -> bool {
        if let Ok(address) = host.parse::<IpAddr>() {
            return self.is_local && address.is_loopback();
        }
        let is_in = |domain: &String| {
            host.strip_suffix(domain.as_str()).is_some_and(|start| start.is_empty() || start.ends_with('.'))
        };
        let is_listed = self.domains.iter().any(is_in) || self.names.iter().any(|name| name.admits(host));
        host.parse::<Host>().is_ok() && (is_listed || (self.is_local && host == "localhost"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_trusted_in_the_pools_domains_or_by_its_name() {
        for (address, host, is_trusted) in [
            ("pool01.corp.example", "fe02.corp.example", true),
            ("pool01.corp.example", "fe02.emea.corp.example", true),
            ("pool01.corp.example", "fe02.sip.example", true),
            ("pool01.corp.example", "fe02.branch.example", true),
            ("pool01.corp.example", "fe02.west.branch.example", false),
            ("pool01.corp.example", "evilcorp.example", false),
            ("pool01.corp.example", "corp.example.evil.example", false),
            ("pool01.corp.example", "evil.example/.corp.example", false),
            ("pool01.corp.example", "", false),
            ("pool01.corp.example", "localhost", false),
            ("pool01.corp.example", "127.0.0.1", false),
            ("corp.example", "evil.example", false),
            ("192.0.2.1", "192.0.2.2", false),
            ("192.0.2.1", "fe.0.2.1", false),
            ("127.0.0.1", "127.0.0.2", true),
            ("127.0.0.1", "localhost", true),
            ("127.0.0.1", "192.0.2.2", false),
        ] {
            let pool = PresencePool {
                address: format!("tls://{address}").parse().unwrap(),
                domain: "sip.example".parse().unwrap(),
                server_names_allowed: vec!["*.branch.example".parse().unwrap()],
                ..PresencePool::default()
            };
            assert_eq!(Trust::from_config(&pool).admits(host), is_trusted, "{address} to {host}");
        }
    }
}
