//! Name lookups for all outgoing connections. One working name server is enough, and none is needed for a name that
//! was found before.
//!
//! The hosts file and `resolv.conf` apply. The system's resolver is not used, because it waits 5 s for a silent server.
//!
//! A lookup runs on a thread of its own and is shared by all callers. A caller that gives up does not cancel it, and the
//! next caller gets its answer.

mod servers;

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hickory_resolver::net::NetError;
use parking_lot::Mutex;
use tokio::net::lookup_host;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio::time::timeout;

pub use self::servers::{SrvRecord, lookup_srv};
use crate::mutant::{Mutant, mutant};

/// How long a caller waits for a name that was never found. It is shorter than the default time-out of a link's
/// connection, so that the link's error names DNS.
const FIRST_TIMEOUT: Duration = Duration::from_secs(4);
/// After this time without an answer, callers get the last good addresses (RFC 8767).
const STALE_AFTER: Duration = Duration::from_secs(1);
/// How long the answer of a finished lookup is given to further callers.
const REUSE: Duration = Duration::from_secs(1);
/// While a name has only its last good addresses, [`stale_names`] repeats its lookup this often.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Beyond this number, the name that was not looked up for the longest time is dropped.
const NAMES_MAX: usize = 1_024;

static NAMES: Mutex<BTreeMap<String, Lookup>> = Mutex::new(BTreeMap::new());

#[derive(Clone, Debug, thiserror::Error)]
pub enum DnsError {
    /// All name servers agree on this.
    #[error("DNS has no such record")]
    NoRecord,
    /// The servers that answer may be public ones, which lack the company's names.
    #[error("DNS has no such record, but the DNS server {0} gives no answer")]
    MaybeNoRecord(SocketAddr),
    #[error("the DNS server {0} gives no answer: {1}")]
    Unanswered(SocketAddr, Box<NetError>),
    #[error("DNS gives no answer in time")]
    TimedOut,
    #[error("the DNS lookup cannot be started: {0}")]
    NotStarted(Arc<io::Error>),
}

/// Addresses with port 0.
type Answer = Result<Vec<SocketAddr>, DnsError>;

/// The addresses of a name or of an IP address, which may be in brackets; at least one.
pub async fn lookup(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    if mutant(Mutant::SystemResolverOnly) {
        return Ok(lookup_host((host, port)).await?.collect());
    }
    let answer = Lookup::current(host).addresses().await;
    let mut addresses = answer.map_err(|error| io::Error::other(format!("no address for {host}: {error}")))?;
    for address in &mut addresses {
        address.set_port(port);
    }
    Ok(addresses)
}

/// [`lookup`] for the form `host:port`.
pub async fn lookup_with_port(text: &str) -> io::Result<Vec<SocketAddr>> {
    let invalid = || io::Error::new(io::ErrorKind::InvalidInput, format!("{text} is not of the form host:port"));
    let (host, port) = text.rsplit_once(':').ok_or_else(invalid)?;
    lookup(host, port.parse().map_err(|_| invalid())?).await
}

/// [`lookup`] for a thread that runs no asynchronous tasks.
pub fn lookup_blocking(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    runtime()?.block_on(lookup(host, port))
}

/// The names for which no name server answers, so that their last good addresses are in use. It looks them up again,
/// because an open connection does not.
pub fn stale_names() -> Vec<String> {
    let names = NAMES.lock();
    let stale = names.iter().filter(|(_, lookup)| lookup.is_stale());
    let stale: Vec<(String, Instant)> = stale.map(|(name, lookup)| (name.clone(), lookup.began)).collect();
    drop(names);
    for (name, began) in &stale {
        if began.elapsed() >= RETRY_AFTER {
            Lookup::current(name);
        }
    }
    stale.into_iter().map(|(name, _)| name).collect()
}

fn runtime() -> io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

/// The latest lookup of one name.
#[derive(Clone)]
struct Lookup {
    began: Instant,
    /// Closed when the answer is too old to be used again.
    answer: watch::Receiver<Option<Answer>>,
    /// The addresses that earlier lookups have found.
    last_good: Vec<SocketAddr>,
    /// The previous lookup got no answer.
    was_stale: bool,
}

impl Lookup {
    /// The running lookup of this name, or else a new one.
    fn current(host: &str) -> Self {
        let mut names = NAMES.lock();
        let last_good = match names.get(host) {
            Some(running) if running.answer.has_changed().is_ok() => return running.clone(),
            Some(ended) => ended.best_so_far().unwrap_or_default(),
            None => Vec::new(),
        };
        let was_stale = names.get(host).is_some_and(Self::is_stale);
        let lookup = Self { began: Instant::now(), answer: start(host.to_owned()), last_good, was_stale };
        names.insert(host.to_owned(), lookup.clone());
        if names.len() > NAMES_MAX
            && let Some(oldest) = names.iter().min_by_key(|(_, lookup)| lookup.began).map(|(name, _)| name.clone())
        {
            names.remove(&oldest);
        }
        lookup
    }

    async fn addresses(mut self) -> Answer {
        let patience = if self.last_good.is_empty() { FIRST_TIMEOUT } else { STALE_AFTER };
        // Err: there is no answer yet.
        let _ = timeout(patience.saturating_sub(self.began.elapsed()), self.answer.wait_for(Option::is_some)).await;
        self.best_so_far()
    }

    fn is_stale(&self) -> bool {
        let is_unanswered = match &*self.answer.borrow() {
            Some(Ok(_) | Err(DnsError::NoRecord)) => false,
            Some(Err(_)) => true,
            None => self.was_stale || self.began.elapsed() >= FIRST_TIMEOUT,
        };
        is_unanswered && !self.last_good.is_empty()
    }

    /// The last good addresses replace a missing answer. They do not replace the answer that the name is gone, because
    /// another machine may have them by now.
    fn best_so_far(&self) -> Answer {
        match self.answer.borrow().clone().unwrap_or(Err(DnsError::TimedOut)) {
            Err(DnsError::NoRecord) => Err(DnsError::NoRecord),
            Err(_) if !self.last_good.is_empty() => Ok(self.last_good.clone()),
            answer => answer,
        }
    }
}

fn start(host: String) -> watch::Receiver<Option<Answer>> {
    let (sender, answer) = watch::channel(None);
    let not_started = |error: io::Error| DnsError::NotStarted(Arc::new(error));
    let thread = std::thread::Builder::new().name("dns".to_owned()).spawn(move || {
        let found =
            runtime().map_err(not_started).and_then(|runtime| runtime.block_on(servers::lookup_addresses(&host)));
        sender.send_replace(Some(found));
        std::thread::sleep(REUSE);
    });
    match thread {
        Ok(_) => answer,
        Err(error) => watch::channel(Some(Err(not_started(error)))).1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addresses(last: u8) -> Vec<SocketAddr> {
        vec![SocketAddr::from(([192, 0, 2, last], 0))]
    }

    fn lookup_with(answer: Option<Answer>) -> Lookup {
        Lookup { began: Instant::now(), answer: watch::channel(answer).1, last_good: addresses(1), was_stale: false }
    }

    #[test]
    fn the_last_good_addresses_serve_unless_all_servers_deny_the_name() {
        let server = SocketAddr::from(([192, 0, 2, 53], 53));
        let unanswered = DnsError::Unanswered(server, Box::new(NetError::Timeout));
        for answer in [None, Some(Err(unanswered)), Some(Err(DnsError::MaybeNoRecord(server)))] {
            assert_eq!(lookup_with(answer).best_so_far().unwrap(), addresses(1));
        }
        assert_eq!(lookup_with(Some(Ok(addresses(2)))).best_so_far().unwrap(), addresses(2));
        assert!(matches!(lookup_with(Some(Err(DnsError::NoRecord))).best_so_far(), Err(DnsError::NoRecord)));
    }

    #[tokio::test]
    async fn an_address_or_a_name_of_the_hosts_file_gets_its_port() {
        assert_eq!(lookup_with_port("[::1]:7000").await.unwrap(), ["[::1]:7000".parse().unwrap()]);
        assert!(lookup_with_port("localhost:7000").await.unwrap().contains(&"127.0.0.1:7000".parse().unwrap()));
        assert_eq!(lookup_with_port("localhost").await.unwrap_err().kind(), io::ErrorKind::InvalidInput);
    }
}
