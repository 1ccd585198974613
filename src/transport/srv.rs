//! DNS SRV records (RFC 2782), which the system's resolver cannot look up.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, SimpleDnsError, TYPE, header_buffer};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

const PORT: u16 = 53;
/// Time for each server.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// As in resolv.conf(5).
const SYSTEM_SERVERS_MAX: usize = 3;
/// Without EDNS an answer has at most 512 bytes. Some servers send more.
const DATAGRAM_BYTES_MAX: usize = 4_096;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SrvRecord {
    priority: u16,
    weight: u16,
    /// In lower case, without the last dot. It is not checked, and not authenticated.
    pub host: String,
    pub port: u16,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum SrvError {
    #[error("DNS has no such record")]
    NoRecord,
    #[error("the DNS server {0} answers {1:?}")]
    Refused(SocketAddr, RCODE),
    #[error("the DNS server {0} gives no answer: {1}")]
    Unanswered(SocketAddr, io::Error),
    #[error("the name is not valid in DNS: {0}")]
    Name(#[from] SimpleDnsError),
}

/// The records of a name, in the order in which to try them. `servers` are asked one at a time; none: those of the system.
pub(crate) async fn lookup_srv(name: &str, servers: &[SocketAddr]) -> Result<Vec<SrvRecord>, SrvError> {
    let servers = match servers {
        [] => system_servers(&tokio::fs::read_to_string("/etc/resolv.conf").await.unwrap_or_default()),
        given => given.to_vec(),
    };
    let mut query = Packet::new_query(random() as u16);
    query.set_flags(PacketFlag::RECURSION_DESIRED);
    query.questions.push(Question::new(Name::new(name)?, TYPE::SRV.into(), CLASS::IN.into(), false));
    let (bytes, mut error) = (query.build_bytes_vec()?, SrvError::NoRecord);
    for server in servers {
        let answer = timeout(RESPONSE_TIMEOUT, ask(server, &query, &bytes)).await;
        error = match answer.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
            Ok((RCODE::NoError, records)) if !records.is_empty() => return Ok(in_order(records, random)),
            Ok((RCODE::NoError | RCODE::NameError, _)) => return Err(SrvError::NoRecord),
            Ok((code, _)) => SrvError::Refused(server, code),
            Err(reason) => SrvError::Unanswered(server, reason),
        };
    }
    Err(error)
}

/// Asks over UDP, and over TCP if the answer does not fit (RFC 7766 §5).
async fn ask(server: SocketAddr, query: &Packet<'_>, bytes: &[u8]) -> io::Result<(RCODE, Vec<SrvRecord>)> {
    let any: IpAddr = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(bytes).await?;
    let mut answer = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        let length = socket.recv(&mut answer).await?;
        let datagram = &answer[..length];
        let is_ours = header_buffer::id(datagram).is_ok_and(|id| id == query.id());
        if is_ours && header_buffer::has_flags(datagram, PacketFlag::TRUNCATION).unwrap_or(false) {
            break;
        }
        // Any other datagram may be forged, and must not keep the real answer out (RFC 5452 §9.1).
        if let Some(found) = read(query, datagram) {
            return Ok(found);
        }
    }
    let mut stream = TcpStream::connect(server).await?;
    // A query has one name of at most 255 bytes.
    stream.write_all(&[&(bytes.len() as u16).to_be_bytes(), bytes].concat()).await?;
    answer.resize(stream.read_u16().await?.into(), 0);
    stream.read_exact(&mut answer).await?;
    read(query, &answer).ok_or_else(|| io::ErrorKind::InvalidData.into())
}

/// `None`: this is not the answer to the query. The records may be those of an alias.
fn read(query: &Packet<'_>, bytes: &[u8]) -> Option<(RCODE, Vec<SrvRecord>)> {
    let answer = Packet::parse(bytes).ok().filter(|answer| answer.has_flags(PacketFlag::RESPONSE))?;
    let subject = |packet: &Packet<'_>| {
        packet.questions.first().map(|question| (question.qname.to_string().to_ascii_lowercase(), question.qtype))
    };
    if answer.id() != query.id() || subject(&answer) != subject(query) {
        return None;
    }
    let records = answer.answers.iter().filter_map(|record| {
        let RData::SRV(srv) = &record.rdata else { return None };
        let host = srv.target.to_string().trim_end_matches('.').to_ascii_lowercase();
        // The target "." means that the service does not exist.
        (!host.is_empty()).then_some(SrvRecord { priority: srv.priority, weight: srv.weight, host, port: srv.port })
    });
    Some((answer.rcode(), records.collect()))
}

/// The lowest priority first. Within a priority, a record's chance to be next follows its weight.
fn in_order(mut records: Vec<SrvRecord>, mut random: impl FnMut() -> u64) -> Vec<SrvRecord> {
    records.sort_by_key(|record| (record.priority, record.weight));
    for next in 0..records.len() {
        let (priority, rest) = (records[next].priority, &mut records[next..]);
        let weights = || rest.iter().take_while(|one| one.priority == priority).map(|one| u64::from(one.weight));
        let (drawn, mut sum) = (random() % (weights().sum::<u64>() + 1), 0);
        let chosen = weights().position(|weight| {
            sum += weight;
            sum >= drawn
        });
        rest[..=chosen.unwrap_or(0)].rotate_right(1);
    }
    records
}

fn system_servers(resolv_conf: &str) -> Vec<SocketAddr> {
    let named = resolv_conf.lines().filter_map(|line| line.strip_prefix("nameserver")?.split_whitespace().next());
    let mut addresses: Vec<IpAddr> = named.filter_map(|text| text.parse().ok()).take(SYSTEM_SERVERS_MAX).collect();
    if addresses.is_empty() {
        addresses.push(Ipv4Addr::LOCALHOST.into());
    }
    addresses.into_iter().map(|address| SocketAddr::new(address, PORT)).collect()
}

fn random() -> u64 {
    // Err: the system has no random numbers. The query's port is still a random one.
    getrandom::u64().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn priority_comes_first_and_weight_gives_the_chance() {
        let records = [(20, 100, "backup"), (10, 30, "large"), (10, 10, "small"), (10, 0, "rare")]
            .map(|(priority, weight, host)| SrvRecord { priority, weight, host: host.to_owned(), port: 5061 });
        let orders: Vec<_> = (0..=40).map(|drawn| in_order(records.to_vec(), || drawn)).collect();
        let firsts = |host: &str| orders.iter().filter(|order| order[0].host == host).count();
        assert_eq!([firsts("large"), firsts("small"), firsts("rare")], [30, 10, 1]);
        assert!(orders.iter().all(|order| order[3].host == "backup" && records.iter().all(|one| order.contains(one))));
    }

    #[test]
    fn the_systems_servers_are_those_of_resolv_conf() {
        let text = "# nameserver 192.0.2.9\nsearch contoso.com\nnameserver 192.0.2.1 # dc1\nnameserver\t2001:db8::1\n";
        assert_eq!(system_servers(text), ["192.0.2.1:53".parse().unwrap(), "[2001:db8::1]:53".parse().unwrap()]);
        assert_eq!(system_servers(""), ["127.0.0.1:53".parse().unwrap()]);
    }

    #[tokio::test]
    async fn a_datagram_that_is_not_the_answer_is_ignored() {
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let serving = async {
            let mut query = [0; 512];
            let (length, client) = server.recv_from(&mut query).await.unwrap();
            let answer = |target: u8| {
                let record = [0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 60, 0, 9, 0, 0, 0, 0, 0x13, 0xc5, 1, target, 0];
                let mut answer = [&query[..length], &record].concat();
                (answer[2], answer[7]) = (0x81, 1);
                answer
            };
            // Another id, no response, another name.
            for (at, bit) in [(0, 1), (2, 0x80), (14, 1)] {
                let mut forged = answer(b'x');
                forged[at] ^= bit;
                server.send_to(&forged, client).await.unwrap();
            }
            for datagram in [&query[..1], &query[..3], &answer(b'x')[..length + 15], &answer(b'A')[..]] {
                server.send_to(datagram, client).await.unwrap();
            }
        };
        let servers = [server.local_addr().unwrap()];
        let (found, ()) = tokio::join!(lookup_srv("_sip._tcp.lab.example", &servers), serving);
        assert_eq!(found.unwrap(), [SrvRecord { priority: 0, weight: 0, host: "a".to_owned(), port: 5061 }]);
    }
}
