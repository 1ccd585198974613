//! Outgoing connections: a name, a port, and one deadline for all of its addresses.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::dns::{self, DnsError, SrvRecord};
use socket2::SockRef;
use tokio::net::{TcpStream, UnixStream};
use tokio::time::{Instant, timeout};

use super::stream::tune;
use super::{Gate, Stream, TlsClient, TlsEngine};

/// The time limits and socket options of outgoing connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConnectOptions {
    /// Time-out for all connection attempts and the TLS handshake together, after the name lookup. Default: 5 s.
    pub timeout_ms: u64,
    /// Silence after which the kernel checks whether the peer is still there. Default: 60 s.
    pub keepalive_s: u64,
    /// When the connection is dropped, or its process ends, bytes that the peer has not received are discarded.
    /// Otherwise the kernel still delivers them, for minutes after a kill -9. Default: no.
    pub discards_unsent: bool,
}

impl Default for ConnectOptions {
    fn default() -> Self {
        Self { timeout_ms: 5000, keepalive_s: 60, discards_unsent: false }
    }
}

/// Opens flows. Has no state of its own, and is cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Connector {
    options: ConnectOptions,
    tls: Option<Arc<dyn TlsClient>>,
    gate: Option<Gate>,
}

impl Connector {
    pub fn new(options: ConnectOptions, tls: Option<Arc<dyn TlsEngine>>) -> Self {
        Self { options, tls: tls.map(|engine| engine as Arc<dyn TlsClient>), gate: None }
    }

    /// A connector for one server with its own TLS settings.
    pub(crate) fn to_server(options: ConnectOptions, tls: Option<Arc<dyn TlsClient>>) -> Self {
        Self { options, tls, gate: None }
    }

    /// Puts every stream that it opens behind this gate.
    pub fn behind(self, gate: Gate) -> Self {
        Self { gate: Some(gate), ..self }
    }

    /// Puts a stream behind this connector's gate, if it has one.
    pub(crate) fn guarded(&self, stream: Stream) -> Stream {
        match &self.gate {
            Some(gate) => stream.behind(gate.clone()),
            None => stream,
        }
    }

    /// Tries each address of the name in the resolver's order, including the TLS handshake. Returns the first
    /// flow that succeeds. `host` is a DNS name or an IP address (IPv6 with or without brackets). With
    /// `secure`, the server's certificate must contain it. An error is definite: no byte of the application was
    /// sent. `TimedOut` means our own deadline. Any other error is that of the last address.
    pub async fn connect(&self, host: &str, port: u16, secure: bool) -> io::Result<Stream> {
        self.connect_in_turn(host, port, secure, 0).await
    }

    /// [`Self::connect`], beginning with another address of the name at each turn. For servers that accept connections
    /// and then do not serve.
    pub async fn connect_in_turn(&self, host: &str, port: u16, secure: bool, turn: usize) -> io::Result<Stream> {
        self.connect_among(host, port, secure, |addresses| in_turn(addresses, turn)).await
    }

    /// [`Self::connect`], to those addresses of the name that `choose` returns. `NotFound`: it has returned none.
    pub async fn connect_among(
        &self,
        host: &str,
        port: u16,
        secure: bool,
        choose: impl FnOnce(Vec<SocketAddr>) -> Vec<SocketAddr>,
    ) -> io::Result<Stream> {
        let host = host.strip_circumfix('[', ']').unwrap_or(host);
        let engine = match (secure, &self.tls) {
            (false, _) => None,
            (true, Some(engine)) => Some(engine.as_ref()),
            (true, None) => return Err(io::Error::new(io::ErrorKind::Unsupported, "no TLS is configured")),
        };
        let addresses = dns::lookup(host, port).await?;
        let deadline = Instant::now() + Duration::from_millis(self.options.timeout_ms);
        let stream = self.first_of(host, &choose(addresses), engine, deadline).await?;
        Ok(self.guarded(stream))
    }

    /// Connects to the Unix socket of a program on this machine. The error names the usual cause.
    pub(crate) async fn connect_local(&self, socket: &Path) -> io::Result<UnixStream> {
        let connecting = timeout(Duration::from_millis(self.options.timeout_ms), UnixStream::connect(socket));
        let error = match connecting.await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => error,
            Err(_) => timed_out(),
        };
        let reason = match error.kind() {
            io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => "no program listens at",
            io::ErrorKind::PermissionDenied => "this process may not use the socket",
            _ => "cannot use the socket",
        };
        Err(io::Error::new(error.kind(), format!("{reason} {}: {error}", socket.display())))
    }

    async fn first_of(
        &self,
        host: &str,
        addresses: &[SocketAddr],
        engine: Option<&dyn TlsClient>,
        deadline: Instant,
    ) -> io::Result<Stream> {
        let mut outcome = Err(io::Error::new(io::ErrorKind::NotFound, "the name has no address"));
        for (address, share) in shares(addresses, deadline) {
            outcome = timeout(share, self.one(host, address, engine)).await.unwrap_or_else(|_| Err(timed_out()));
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    async fn one(&self, host: &str, address: SocketAddr, engine: Option<&dyn TlsClient>) -> io::Result<Stream> {
        let socket = TcpStream::connect(address).await?;
        tune(&socket, self.options.keepalive_s)?;
        if self.options.discards_unsent {
            SockRef::from(&socket).set_linger(Some(Duration::ZERO))?;
        }
        match engine {
            Some(engine) => Ok(engine.connect(host, socket).await?.stream),
            None => Ok(Stream::tcp(socket)),
        }
    }
}

/// Each address with an equal share of the time that remains at its turn. So an address that never answers leaves time for
/// the others.
pub fn shares(addresses: &[SocketAddr], deadline: Instant) -> impl Iterator<Item = (SocketAddr, Duration)> + use<> {
    let counts = (1..=addresses.len()).rev().map(|left| u32::try_from(left).unwrap_or(u32::MAX));
    let turns: Vec<(SocketAddr, u32)> = addresses.iter().copied().zip(counts).collect();
    turns.into_iter().map(move |(address, left)| (address, deadline.saturating_duration_since(Instant::now()) / left))
}

/// Rotates the addresses, so that another one comes first at each turn.
fn in_turn(mut addresses: Vec<SocketAddr>, turn: usize) -> Vec<SocketAddr> {
    let first = turn % addresses.len().max(1);
    addresses.rotate_left(first);
    addresses
}

fn timed_out() -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "not connected before the deadline")
}

/// The port of the discard service (RFC 863).
pub const DISCARD_PORT: u16 = 9;

/// This machine's address on the route to `peer`. Sends no packet: connecting a UDP socket only selects a route.
pub fn source_address(peer: IpAddr) -> io::Result<IpAddr> {
    let socket = UdpSocket::bind((any_address(peer), 0))?;
    socket.connect((peer, DISCARD_PORT))?;
    Ok(socket.local_addr()?.ip())
}

/// A test by `bind` would fail on a machine that permits binding any address.
pub fn is_own_address(address: IpAddr) -> bool {
    source_address(address).is_ok_and(|source| source == address)
}

/// `0.0.0.0` or `::`.
pub fn any_address(family: IpAddr) -> IpAddr {
    if family.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}

// The order in which the servers of DNS SRV records are tried (RFC 2782).

/// The records of a name, in the order in which to try them. Without `servers`, those of the system are asked.
pub async fn lookup_srv(name: &str, servers: &[SocketAddr]) -> Result<Vec<SrvRecord>, DnsError> {
    // Err: the system has no random numbers. Then the weights are ignored.
    Ok(in_order(dns::lookup_srv(name, servers).await?, || getrandom::u64().unwrap_or_default()))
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

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    async fn closed_port() -> SocketAddr {
        TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap()
    }

    #[tokio::test]
    async fn a_dead_address_does_not_keep_from_the_next_one() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let alive = listener.local_addr().unwrap();
        let connector = Connector::default();
        let deadline = Instant::now() + Duration::from_secs(5);
        let stream = connector.first_of("fe", &[closed_port().await, alive], None, deadline).await.unwrap();
        assert_eq!(stream.remote_address(), Some(alive));
    }

    #[tokio::test(start_paused = true)]
    async fn an_address_leaves_its_unused_time_to_the_others() {
        let all: Vec<SocketAddr> = (1..4).map(|port| SocketAddr::from(([127, 0, 0, 1], port))).collect();
        let mut shares = shares(&all, Instant::now() + Duration::from_secs(12)).map(|(_, share)| share.as_secs());
        assert_eq!([shares.next(), shares.next()], [Some(4), Some(6)]);
        tokio::time::advance(Duration::from_secs(6)).await;
        assert_eq!([shares.next(), shares.next()], [Some(6), None]);
    }

    #[test]
    fn each_turn_begins_with_the_next_address() {
        let all: Vec<SocketAddr> = (1..4).map(|port| SocketAddr::from(([127, 0, 0, 1], port))).collect();
        let ports = |turn| in_turn(all.clone(), turn).iter().map(SocketAddr::port).collect::<Vec<_>>();
        assert_eq!([ports(0), ports(1), ports(3)], [[1, 2, 3], [2, 3, 1], [1, 2, 3]]);
        assert!(in_turn(Vec::new(), 7).is_empty());
    }

    #[tokio::test]
    async fn an_address_in_brackets_or_a_name_will_do() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        for host in ["127.0.0.1", "[127.0.0.1]", "localhost"] {
            assert!(Connector::default().connect(host, port, false).await.is_ok(), "{host}");
        }
    }

    #[tokio::test]
    async fn a_local_socket_carries_bytes_and_is_named_when_no_program_listens() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("cm1.sock");
        let connector = Connector::default();
        let error = connector.connect_local(&path).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
        assert!(error.to_string().starts_with(&format!("no program listens at {}: ", path.display())), "{error}");
        let server = tokio::net::UnixListener::bind(&path).unwrap();
        let mut ours = connector.connect_local(&path).await.unwrap();
        let (mut theirs, _) = server.accept().await.unwrap();
        ours.write_all(b"hello").await.unwrap();
        let mut received = [0; 5];
        theirs.read_exact(&mut received).await.unwrap();
        assert_eq!(&received, b"hello");
        drop(server);
        let error = connector.connect_local(&path).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }

    #[tokio::test]
    async fn secure_without_tls_configured_is_refused_before_any_byte() {
        let error = Connector::default().connect("127.0.0.1", 1, true).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::Unsupported);
    }

    #[tokio::test]
    async fn if_every_address_fails_the_last_error_is_reported() {
        let port = closed_port().await.port();
        let error = Connector::default().connect("127.0.0.1", port, false).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }

    #[tokio::test]
    async fn a_name_without_an_address_is_named() {
        // A label has at most 63 characters, so no DNS server is queried for this one.
        let host = format!("{}.invalid", "a".repeat(64));
        let error = Connector::default().connect(&host, 1, false).await.unwrap_err().to_string();
        assert!(error.starts_with(&format!("no address for {host}: ")), "{error}");
    }

    #[tokio::test]
    async fn undelivered_data_is_lost_with_the_connection() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options = ConnectOptions { discards_unsent: true, ..ConnectOptions::default() };
        let connector = Connector::new(options, None);
        let mut ours = connector.connect("127.0.0.1", server.local_addr().unwrap().port(), false).await.unwrap();
        let (mut theirs, _) = server.accept().await.unwrap();
        // The server reads nothing until the buffers of both kernels are full.
        let (piece, mut written) = (vec![7; 64 * 1024], 0);
        while let Ok(Ok(some)) = timeout(Duration::from_millis(200), ours.write(&piece)).await {
            written += some;
        }
        drop(ours);
        let mut received = Vec::new();
        let ended = theirs.read_to_end(&mut received).await;
        assert_eq!(ended.map_err(|error| error.kind()), Err(io::ErrorKind::ConnectionReset));
        assert!(received.len() < written, "{} of {written} bytes", received.len());
    }

    #[test]
    fn priority_comes_first_and_weight_gives_the_chance() {
        let records = [(20, 100, "backup"), (10, 30, "large"), (10, 10, "small"), (10, 0, "rare")]
            .map(|(priority, weight, host)| SrvRecord { priority, weight, host: host.to_owned(), port: 5061 });
        let orders: Vec<_> = (0..=40).map(|drawn| in_order(records.to_vec(), || drawn)).collect();
        let firsts = |host: &str| orders.iter().filter(|order| order[0].host == host).count();
        assert_eq!([firsts("large"), firsts("small"), firsts("rare")], [30, 10, 1]);
        assert!(orders.iter().all(|order| order[3].host == "backup" && records.iter().all(|one| order.contains(one))));
    }
}
