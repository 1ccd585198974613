//! Asks the name servers in their order, without waiting for a silent one.
//!
//! Each server gets a resolver of its own. The library's pool of servers takes the fastest answer instead of the first
//! server's, gives up at one server's refusal, and cannot show whether all servers deny a name.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use hickory_resolver::config::{LookupIpStrategy, NameServerConfig, ResolveHosts, ResolverConfig, ResolverOpts};
use hickory_resolver::net::NetError;
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::op::Query;
use hickory_resolver::proto::rr::{Name, RData, RecordType};
use hickory_resolver::system_conf::read_system_conf;
use hickory_resolver::{Hosts, TokioResolver};
use tokio::time::{sleep, timeout};

use super::{Answer, DnsError};

const PORT: u16 = 53;
/// Each server has this much time before the next one is asked, too.
const HEAD_START: Duration = Duration::from_millis(200);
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

/// The hosts file comes first. Otherwise the search domains apply.
pub(super) async fn lookup_addresses(host: &str) -> Answer {
    // Err: there is no such file.
    let listed = in_hosts_file(&std::fs::read("/etc/hosts").unwrap_or_default(), host);
    if !listed.is_empty() {
        return Ok(listed);
    }
    let found = first_answer(&[], |resolver| async move { resolver.lookup_ip(host).await }).await?;
    let addresses: Vec<SocketAddr> = found.iter().map(|address| SocketAddr::new(address, 0)).collect();
    if addresses.is_empty() { Err(DnsError::NoRecord) } else { Ok(addresses) }
}

/// The name's addresses in a hosts file, with IPv4 first.
///
/// A resolver would ignore a file with a remark in a code page, and would prefer DNS's IPv4 address to the file's IPv6.
fn in_hosts_file(file: &[u8], host: &str) -> Vec<SocketAddr> {
    let Ok(name) = Name::from_utf8(host) else { return Vec::new() };
    let mut hosts = Hosts::default();
    hosts.read_hosts_conf(String::from_utf8_lossy(file).as_bytes()).expect("valid text in memory can be read");
    let of_type = |kind| hosts.lookup_static_host(&Query::query(name.clone(), kind));
    let found = [RecordType::A, RecordType::AAAA].map(of_type);
    let records = found.iter().flatten().flat_map(|lookup| lookup.answers());
    records.filter_map(|record| Some(SocketAddr::new(record.data.ip_addr()?, 0))).collect()
}

/// The first positive answer. Earlier servers have a head start, because a later one may be a public one that has
/// other records.
async fn first_answer<T, F>(given: &[SocketAddr], query: impl Fn(TokioResolver) -> F) -> Result<T, DnsError>
where
    F: Future<Output = Result<T, NetError>>,
{
    // Err: the file is missing or names no server.
    let (system, options) = read_system_conf().unwrap_or_else(|_| {
        (
            ResolverConfig::from_parts(None, vec![], vec![NameServerConfig::udp_and_tcp(Ipv4Addr::LOCALHOST.into())]),
            ResolverOpts::default(),
        )
    });
    let of_system =
        system.name_servers().iter().take(SYSTEM_SERVERS_MAX).map(|server| SocketAddr::new(server.ip, PORT));
    let servers = if given.is_empty() { of_system.collect() } else { given.to_vec() };
    let (query, system, options) = (&query, &system, &options);
    let mut queries = FuturesUnordered::new();
    for (place, server) in (0..).zip(servers) {
        queries.push(async move {
            sleep(HEAD_START * place).await;
            let answer =
                timeout(RESPONSE_TIMEOUT, async { query(resolver(server, system, options.clone())?).await }).await;
            (server, answer.unwrap_or(Err(NetError::Timeout)))
        });
    }
    let mut is_denied = false;
    let mut failure = None;
    while let Some((server, answer)) = queries.next().await {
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
fn resolver(server: SocketAddr, system: &ResolverConfig, mut options: ResolverOpts) -> Result<TokioResolver, NetError> {
    let (domain, search, _) = system.clone().into_parts();
    // The domain of the host's name is searched only if the file names none.
    let domain = if search.is_empty() { domain } else { None };
    let mut name_server = NameServerConfig::udp_and_tcp(server.ip());
    for connection in &mut name_server.connections {
        connection.port = server.port();
    }
    options.cache_size = 0;
    options.use_hosts_file = ResolveHosts::Never;
    options.os_port_selection = true;
    // Some firewalls drop questions for IPv6 addresses.
    options.ip_strategy = LookupIpStrategy::Ipv4thenIpv6;
    let config = ResolverConfig::from_parts(domain, search, vec![name_server]);
    TokioResolver::builder_with_config(config, TokioRuntimeProvider::default()).with_options(options).build()
}

#[cfg(test)]
mod tests {
    use tokio::net::UdpSocket;

    use super::*;

    #[test]
    fn the_hosts_file_gives_both_kinds_of_address_despite_a_remark_in_a_code_page() {
        let file = b"# B\xfcro\n2001:db8::1 pbx.contoso.com six\n192.0.2.1 PBX.contoso.com # S\xfcd\n";
        let found = |host| Vec::from_iter(in_hosts_file(file, host).iter().map(|address| address.ip().to_string()));
        assert_eq!(found("pbx.Contoso.com"), ["192.0.2.1", "2001:db8::1"]);
        assert_eq!(found("six"), ["2001:db8::1"]);
        assert!(found("contoso.com").is_empty());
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
