//! Asks the name servers directly, in their order, without waiting for a silent one.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt};
use hickory_resolver::Resolver;
use hickory_resolver::config::{LookupIpStrategy, NameServerConfig, ResolverConfig};
use hickory_resolver::net::NetError;
use hickory_resolver::net::runtime::{RuntimeProvider, TokioRuntimeProvider};
use hickory_resolver::proto::rr::RData;
use hickory_resolver::system_conf::parse_resolv_conf;
use tokio::net::UdpSocket;
use tokio::time::{sleep, timeout};

use super::{Answer, DnsError, HEAD_START};

const PORT: u16 = 53;
/// Time for each server, with all search domains.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
/// The most name servers that are used from the system's list, as in resolv.conf(5).
const SYSTEM_SERVERS_MAX: usize = 3;

/// RFC 2782.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SrvRecord {
    pub priority: u16,
    pub weight: u16,
    /// In lower case, without the last dot. It is not checked, and not authenticated.
    pub host: String,
    pub port: u16,
}

/// The SRV records of an absolute name; at least one. Without `servers`, those of the system are asked.
pub async fn lookup_srv(name: &str, servers: &[SocketAddr]) -> Result<Vec<SrvRecord>, DnsError> {
    let name = format!("{}.", name.trim_end_matches('.'));
    let name = name.as_str();
    let found = first_answer(servers, |resolver| async move { resolver.srv_lookup(name).await }).await?;
    let mut records = Vec::new();
    for record in found.answers() {
        // The target "." means that the service does not exist.
        if let RData::SRV(srv) = &record.data
            && !srv.target.is_root()
        {
            let host = srv.target.to_ascii().trim_end_matches('.').to_ascii_lowercase();
            records.push(SrvRecord { priority: srv.priority, weight: srv.weight, host, port: srv.port });
        }
    }
    if records.is_empty() { Err(DnsError::NoRecord) } else { Ok(records) }
}

/// The hosts file and the search domains apply.
pub(super) async fn lookup_addresses(host: &str) -> Answer {
    let found = first_answer(&[], |resolver| async move { resolver.lookup_ip(host).await }).await?;
    let addresses: Vec<SocketAddr> = found.iter().map(|address| SocketAddr::new(address, 0)).collect();
    if addresses.is_empty() { Err(DnsError::NoRecord) } else { Ok(addresses) }
}

/// The first positive answer. Earlier servers have a head start, because a later one may be a public one that has
/// other records.
async fn first_answer<T, F>(given: &[SocketAddr], ask: impl Fn(Resolver<OneServer>) -> F) -> Result<T, DnsError>
where
    F: Future<Output = Result<T, NetError>>,
{
    // Err: resolv.conf(5) has defaults for a missing file.
    let resolv_conf = String::from_utf8_lossy(&std::fs::read("/etc/resolv.conf").unwrap_or_default()).into_owned();
    let servers = if given.is_empty() { system_servers(&resolv_conf) } else { given.to_vec() };
    let (ask, resolv_conf) = (&ask, resolv_conf.as_str());
    let mut questions = FuturesUnordered::new();
    for (place, server) in (0..).zip(servers) {
        questions.push(async move {
            sleep(HEAD_START * place).await;
            let answer = timeout(RESPONSE_TIMEOUT, async { ask(resolver(server, resolv_conf)?).await }).await;
            (server, answer.unwrap_or(Err(NetError::Timeout)))
        });
    }
    let mut is_denied = false;
    let mut failure = None;
    while let Some((server, answer)) = questions.next().await {
        match answer {
            Ok(found) => return Ok(found),
            Err(error) if error.is_no_records_found() => is_denied = true,
            Err(error) => failure = Some((server, error)),
        }
    }
    Err(match failure {
        None => DnsError::NoRecord,
        Some((server, _)) if is_denied => DnsError::MaybeNoRecord(server),
        Some((server, error)) => DnsError::Unanswered(server, Box::new(error)),
    })
}

/// A resolver without a cache that asks only this server, with the system's search domains.
fn resolver(server: SocketAddr, resolv_conf: &str) -> Result<Resolver<OneServer>, NetError> {
    let (system, mut options) = parse_resolv_conf(resolv_conf).unwrap_or_default();
    let (domain, search, _) = system.into_parts();
    // The domain of the host's name is searched only if the file names none.
    let domain = if search.is_empty() { domain } else { None };
    let mut name_server = NameServerConfig::udp_and_tcp(server.ip());
    for connection in &mut name_server.connections {
        connection.port = server.port();
    }
    options.cache_size = 0;
    options.os_port_selection = true;
    // Some firewalls drop questions for IPv6 addresses.
    options.ip_strategy = LookupIpStrategy::Ipv4thenIpv6;
    let config = ResolverConfig::from_parts(domain, search, vec![name_server]);
    let sockets = OneServer { server, runtime: TokioRuntimeProvider::default() };
    Resolver::builder_with_config(config, sockets).with_options(options).build()
}

/// The library drops the interface of `fe80::53%eth0` when it reads this file.
fn system_servers(resolv_conf: &str) -> Vec<SocketAddr> {
    let named = resolv_conf.lines().filter_map(|line| line.strip_prefix("nameserver")?.split_whitespace().next());
    let numeric = named.filter(|text| text.split('%').next().is_some_and(|address| address.parse::<IpAddr>().is_ok()));
    let addresses = numeric.filter_map(|text| (text, PORT).to_socket_addrs().ok()?.next());
    let mut servers: Vec<SocketAddr> = addresses.take(SYSTEM_SERVERS_MAX).collect();
    if servers.is_empty() {
        servers.push((Ipv4Addr::LOCALHOST, PORT).into());
    }
    servers
}

/// Sockets that are connected to one server. So a link-local address keeps its interface, and a closed port is noticed
/// at once.
#[derive(Clone)]
struct OneServer {
    server: SocketAddr,
    runtime: TokioRuntimeProvider,
}

impl RuntimeProvider for OneServer {
    type Handle = <TokioRuntimeProvider as RuntimeProvider>::Handle;
    type Timer = <TokioRuntimeProvider as RuntimeProvider>::Timer;
    type Udp = UdpSocket;
    type Tcp = <TokioRuntimeProvider as RuntimeProvider>::Tcp;

    fn create_handle(&self) -> Self::Handle {
        self.runtime.create_handle()
    }

    fn connect_tcp(
        &self,
        _: SocketAddr,
        local: Option<SocketAddr>,
        timeout: Option<Duration>,
    ) -> BoxFuture<'static, io::Result<Self::Tcp>> {
        self.runtime.connect_tcp(self.server, local, timeout)
    }

    fn bind_udp(&self, local: SocketAddr, _: SocketAddr) -> BoxFuture<'static, io::Result<UdpSocket>> {
        let server = self.server;
        Box::pin(async move {
            let socket = UdpSocket::bind(local).await?;
            socket.connect(server).await?;
            Ok(socket)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_systems_servers_are_those_of_resolv_conf() {
        let text = "# nameserver 192.0.2.9\nsearch contoso.com\nnameserver 192.0.2.1 # dc1\nnameserver dc2\n\
                    nameserver\t2001:db8::1\nnameserver fe80::53%lo\nnameserver 192.0.2.4\n";
        let expected = ["192.0.2.1:53", "[2001:db8::1]:53", "[fe80::53%1]:53"].map(|text| text.parse().unwrap());
        assert_eq!(system_servers(text), expected);
        assert_eq!(system_servers(""), ["127.0.0.1:53".parse().unwrap()]);
    }

    /// Answers each question with one SRV record whose target is this letter, or else with NXDOMAIN.
    async fn name_server(target: Option<u8>) -> SocketAddr {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = socket.local_addr().unwrap();
        tokio::spawn(async move {
            let mut query = [0; 512];
            while let Ok((_, client)) = socket.recv_from(&mut query).await {
                let name_end = 12 + query[12..].iter().position(|byte| *byte == 0).unwrap();
                let mut answer = query[..name_end + 5].to_vec();
                answer[2..12].copy_from_slice(&[0x81, 0x83, 0, 1, 0, 0, 0, 0, 0, 0]);
                if let Some(target) = target {
                    answer[3] = 0x80;
                    answer[7] = 1;
                    answer.extend([0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 60, 0, 9, 0, 0, 0, 0, 0x13, 0xc5, 1, target, 0]);
                }
                socket.send_to(&answer, client).await.unwrap();
            }
        });
        address
    }

    #[tokio::test]
    async fn a_silent_server_and_one_without_the_name_do_not_hide_the_third() {
        let silent = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let servers = [silent.local_addr().unwrap(), name_server(None).await, name_server(Some(b'A')).await];
        let found = lookup_srv("_sip._tcp.lab.example", &servers).await.unwrap();
        assert_eq!(found, [SrvRecord { priority: 0, weight: 0, host: "a".to_owned(), port: 5061 }]);
    }

    #[tokio::test]
    async fn a_name_is_gone_only_if_all_servers_say_so() {
        let silent = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let servers = [name_server(None).await, name_server(None).await, silent.local_addr().unwrap()];
        assert!(matches!(lookup_srv("_sip._tcp.lab.example", &servers[..2]).await, Err(DnsError::NoRecord)));
        assert!(matches!(lookup_srv("_sip._tcp.lab.example", &servers).await, Err(DnsError::MaybeNoRecord(_))));
    }
}
