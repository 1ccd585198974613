//! Finds a pool without an address as Lync's clients do: by the DNS SRV records of its SIP domain.

use std::io;
use std::net::SocketAddr;

use lyncpin_cluster::dns::DnsError;
use lyncpin_node::transport::{Connector, Stream, lookup_srv};
use lyncpin_proto::config::PresencePool;
use parking_lot::{Mutex, MutexGuard};

use super::trust::Trust;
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
