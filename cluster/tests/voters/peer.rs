//! Authentication of voters, and the handling of connections that fail it.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_cluster::Incarnation;
use lyncpin_cluster::log::disk::MemoryDisk;
use lyncpin_cluster::log::{Log, Mode};
use lyncpin_cluster::node::{Node, NodeOptions, StartError};
use lyncpin_cluster::peer::{
    Acceptor, Inbound, Link, LinkOptions, Links, Relay, RequestError, Security, Service, node_name,
};
use lyncpin_cluster::raft::{Role, Timers, Voter};
use lyncpin_cluster::replica::{Parts, Replica};
use lyncpin_cluster::wire::{self, Hello, Kind, OUTDATED_REMEDY, PROTOCOL, StopNotice};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};

const PATIENCE: Duration = Duration::from_secs(20);

/// Answers messages, and counts them.
struct Counting(Arc<AtomicUsize>);

impl Relay for Counting {
    fn handle(&self, from: u64, body: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            match &body[..] {
                b"fail" => Err("no".into()),
                b"hang" => std::future::pending().await,
                _ => Ok([vec![from as u8], body].concat()),
            }
        })
    }
    fn status(&self) -> BoxFuture<'static, Vec<u8>> {
        Box::pin(async { Vec::new() })
    }
}

struct Authority(Issuer<'static, KeyPair>, String);

impl Authority {
    fn new() -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "voters");
        let pem = params.self_signed(&key).unwrap().pem();
        Self(Issuer::new(params, key), pem)
    }

    /// Certificate files of a voter: its certificate names `name`, and it trusts the authority `trusted`.
    fn voter(&self, name: &str, trusted: &Self, years: (i32, i32)) -> (TempDir, Security) {
        let folder = tempfile::tempdir().unwrap();
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec![name.to_owned()]).unwrap();
        params.not_before = rcgen::date_time_ymd(years.0, 1, 1);
        params.not_after = rcgen::date_time_ymd(years.1, 1, 1);
        let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
        write("cert.pem", &params.signed_by(&key, &self.0).unwrap().pem());
        write("key.pem", &key.serialize_pem());
        write("ca.pem", &trusted.1);
        let path = |name: &str| folder.path().join(name);
        let security = Security::from_files(&path("cert.pem"), &path("key.pem"), &path("ca.pem")).unwrap();
        (folder, security)
    }
}

fn hello(from: u64, to: u64) -> Hello {
    Hello {
        protocol: PROTOCOL,
        cluster_id: "contoso".into(),
        epoch: 3,
        from,
        to,
        version: "0.9.0".into(),
        feature_level: 1,
        understands: 1,
        any: false,
        boot_nonce: 0,
        has_state: true,
        answers: false,
        lease_ms: 0,
        refusal: None,
    }
}

struct Shared {
    address: SocketAddr,
    received: Arc<AtomicUsize>,
    acceptor: Acceptor,
    stop_notices: mpsc::Receiver<(u64, StopNotice)>,
    service: watch::Sender<Option<Arc<Service>>>,
}

impl Shared {
    async fn open(security: Security) -> Self {
        Self::open_as(security, hello(1, 0)).await
    }

    async fn open_as(security: Security, local: Hello) -> Self {
        let (stop_notice_sender, stop_notices) = mpsc::channel(1);
        let links = Links::new(security.clone(), local.clone(), stop_notice_sender);
        let log = Log::open(Arc::new(MemoryDisk::default()), None, Mode::Inline).unwrap();
        let parts = Parts {
            id: 1,
            role: Role::Data,
            timers: Timers::DEFAULT,
            log: log.clone(),
            network: links.clone(),
            snapshots: Arc::new(log.snapshots()),
            peers: Arc::new(links.clone()),
            runtime: tokio::runtime::Handle::current(),
        };
        let replica = Replica::build(parts).await.unwrap();
        replica.run();
        let received = Arc::new(AtomicUsize::new(0));
        let relay = Arc::new(Counting(received.clone()));
        let service = Service { replica, relay, links, begun_with: None };
        let (sender, service) = watch::channel(Some(Arc::new(service)));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let acceptor = Acceptor::start(listener, security, local, service).unwrap();
        Self { address: acceptor.address(), received, acceptor, stop_notices, service: sender }
    }

    fn link(&self, security: Security, hello: Hello) -> Link {
        let (address, inbound) = (self.address.to_string(), Inbound::default());
        Link::new(LinkOptions { to: 1, address, security, hello, inbound, epochs: None })
    }

    fn service(&self) -> Arc<Service> {
        self.service.borrow().clone().unwrap()
    }

    /// The links of voter 2, which has connected to this one.
    async fn links_of_peer(&self) -> Links {
        let links = Links::with(Security::Loopback, hello(2, 0), mpsc::channel(1).0, BTreeMap::new());
        links.inbound().answer_with(&self.service());
        links.add_peer(1, &self.address.to_string());
        request(&links.to(1).unwrap(), b"x").await.unwrap();
        links
    }

    fn peer_hello(&self) -> usize {
        self.received.load(Ordering::Relaxed)
    }
}

async fn request(link: &Link, payload: &[u8]) -> Result<Vec<u8>, RequestError> {
    link.request(Kind::Relay, payload, PATIENCE).await
}

#[tokio::test]
async fn voters_of_one_authority_connect_and_replies_match_their_requests() {
    let authority = Authority::new();
    let (_a, one) = authority.voter(&node_name(1), &authority, (2020, 2090));
    let (_b, two) = authority.voter(&node_name(2), &authority, (2020, 2090));
    let listening = Shared::open(one).await;
    let link = listening.link(two, hello(2, 1));
    let many = futures_util::future::join_all((0..500_u16).map(|n| {
        let link = link.clone();
        async move { (n, request(&link, &n.to_be_bytes()).await.unwrap()) }
    }));
    for (n, answer) in many.await {
        assert_eq!(answer, [&[2][..], &n.to_be_bytes()].concat());
    }
    assert!(matches!(request(&link, b"fail").await, Err(RequestError::Refused { why, .. }) if why == "no"));
    let unknown = link.request(Kind::Answer, b"", PATIENCE).await;
    assert!(matches!(unknown, Err(RequestError::Refused { .. })), "an unknown kind gets this reply: {unknown:?}");
    assert_eq!(link.peer_hello().unwrap().from, 1);
    listening.acceptor.stop().await;
}

#[tokio::test]
async fn an_outdated_voter_is_rejected_with_the_remedy_whichever_side_connects() {
    for (version, shown) in [("0.8.0", "0.8.0"), ("", "an unknown version")] {
        let outdated = |hello| Hello { version: version.into(), ..hello };
        for (local, remote, old, new) in
            [(hello(1, 0), outdated(hello(2, 1)), 2, 1), (outdated(hello(1, 0)), hello(2, 1), 1, 2)]
        {
            let listening = Shared::open_as(Security::Loopback, local).await;
            let link = listening.link(Security::Loopback, remote);
            let Err(RequestError::NotSent { why, .. }) = request(&link, b"x").await else {
                panic!("{shown} is accepted")
            };
            assert_eq!(
                why,
                format!("node {old} runs {shown}, which is too old for 0.9.0 on node {new}; {OUTDATED_REMEDY}")
            );
            assert_eq!(link.outdated_version().as_deref(), (old == 1).then_some(version));
            assert_eq!(listening.peer_hello(), 0);
        }
    }
}

#[tokio::test]
async fn no_request_of_two_hundred_intruders_is_handled() {
    let (authority, stranger) = (Authority::new(), Authority::new());
    let (_a, one) = authority.voter(&node_name(1), &authority, (2020, 2090));
    let listening = Shared::open(one).await;
    let always = (2020, 2090);
    let others = [
        ("another authority's", stranger.voter(&node_name(2), &authority, always), hello(2, 1)),
        ("another node's", authority.voter(&node_name(3), &authority, always), hello(2, 1)),
        ("no node's", authority.voter("fe01.contoso.com", &authority, always), hello(2, 1)),
        ("run out", authority.voter(&node_name(2), &authority, (2020, 2021)), hello(2, 1)),
        (
            "of another cluster",
            authority.voter(&node_name(2), &authority, always),
            Hello { cluster_id: "fabrikam".into(), ..hello(2, 1) },
        ),
        (
            "of an epoch that was given up",
            authority.voter(&node_name(2), &authority, always),
            Hello { epoch: 2, ..hello(2, 1) },
        ),
        ("for another node", authority.voter(&node_name(2), &authority, always), hello(2, 7)),
        (
            "of another protocol",
            authority.voter(&node_name(2), &authority, always),
            Hello { protocol: 99, ..hello(2, 1) },
        ),
        ("without TLS", (tempfile::tempdir().unwrap(), Security::Loopback), hello(2, 1)),
    ];
    for _ in 0..23 {
        for (who, (_, security), hello) in &others {
            let reply = request(&listening.link(security.clone(), hello.clone()), b"let me in").await;
            assert!(matches!(reply, Err(RequestError::NotSent { .. })), "{who}: {reply:?}");
        }
    }
    assert_eq!(listening.peer_hello(), 0);
    let (_b, two) = authority.voter(&node_name(2), &authority, always);
    assert!(
        request(&listening.link(two, hello(2, 1)), b"x").await.is_ok(),
        "the good one is handled after all of them"
    );
    assert_eq!(listening.peer_hello(), 1);
}

#[tokio::test]
async fn invalid_frames_close_only_their_connection() {
    let listening = Shared::open(Security::Loopback).await;
    let good = listening.link(Security::Loopback, hello(2, 1));
    request(&good, b"before").await.unwrap();
    let greeting = wire::frame(Kind::Hello, 0, &wire::encode(&hello(2, 1)));
    let long = |kind: Kind| wire::frame(kind, 1, &[0xff; 64]);
    let wrong: Vec<(&str, Vec<u8>)> = vec![
        ("no length", vec![0; 4]),
        ("four gigabytes", vec![0xff; 4]),
        ("HTTP", b"GET / HTTP/1.1\r\n\r\n".to_vec()),
        ("no greeting", long(Kind::Relay)),
        ("a greeting that is none", long(Kind::Hello)),
        ("four gigabytes after the greeting", [&greeting[..], &[0xff; 4]].concat()),
        ("a length of three", [&greeting[..], &[0, 0, 0, 3, 1, 2, 3]].concat()),
    ];
    for (description, bytes) in &wrong {
        let mut stream = TcpStream::connect(listening.address).await.unwrap();
        // Err: the connection was closed at the first bytes.
        let _ = stream.write_all(bytes).await;
        let mut rest = Vec::new();
        let ended = tokio::time::timeout(PATIENCE, stream.read_to_end(&mut rest)).await;
        assert!(ended.is_ok(), "{description}: the connection ends");
    }
    // Malformed bodies get a response, and the connection stays open.
    for kind in [Kind::Append, Kind::Vote, Kind::PreVote, Kind::TransferLeader, Kind::Propose, Kind::SnapshotBegin] {
        let refused = good.request(kind, &[0xc1; 100], PATIENCE).await;
        assert!(matches!(refused, Err(RequestError::Refused { .. })), "{kind:?}: {refused:?}");
    }
    for kind in [Kind::SnapshotChunk, Kind::SnapshotEnd] {
        assert!(good.request(kind, &[], PATIENCE).await.is_err(), "{kind:?} before a snapshot began");
    }
    request(&good, b"after").await.unwrap();
    assert_eq!(listening.peer_hello(), 2);
}

#[tokio::test]
async fn unauthenticated_connections_are_bounded_and_time_out() {
    let listening = Shared::open(Security::Loopback).await;
    // These connections send nothing: 64 may wait, the others are closed at once.
    let mut crowd = Vec::new();
    for _ in 0..200 {
        crowd.push(TcpStream::connect(listening.address).await.unwrap());
    }
    let mut turned_away = 0;
    for stream in &mut crowd {
        let mut byte = [0];
        let read = tokio::time::timeout(PATIENCE, stream.read(&mut byte)).await.expect("no request waits permanently");
        turned_away += usize::from(matches!(read, Ok(0) | Err(_)));
    }
    assert_eq!(turned_away, 200, "the patient ones after their time");
    assert!(request(&listening.link(Security::Loopback, hello(2, 1)), b"x").await.is_ok());
}

#[tokio::test]
async fn a_stop_notice_names_its_incarnation_and_is_attributed_to_its_connection() {
    let mut listening = Shared::open(Security::Loopback).await;
    let stop_notice = StopNotice { incarnation: Some(Incarnation(7)) };
    listening
        .link(Security::Loopback, hello(2, 1))
        .request(Kind::StopNotice, &wire::encode(&stop_notice), PATIENCE)
        .await
        .unwrap();
    assert_eq!(listening.stop_notices.recv().await, Some((2, stop_notice)));
}

/// A stopped voter that still answers counts as running, so the leader would not admit its successor.
#[tokio::test]
async fn closed_links_answer_nothing_even_if_a_request_was_in_progress() {
    let listening = Shared::open(Security::Loopback).await;
    let links = listening.links_of_peer().await;
    let way_back = listening.service().links.inbound().from(2).unwrap();
    let deadline = tokio::time::Instant::now() + PATIENCE;
    let closing = async {
        way_back.request(2, Kind::Status, &[], deadline).await.unwrap();
        links.close();
        assert!(way_back.request(2, Kind::Status, &[], deadline).await.is_err());
    };
    let (in_progress, ()) = tokio::join!(biased; way_back.request(2, Kind::Relay, b"hang", deadline), closing);
    assert!(matches!(in_progress, Err(RequestError::Lost(2))));
}

#[tokio::test]
async fn closed_links_do_not_connect_again() {
    let listening = Shared::open(Security::Loopback).await;
    let links = listening.links_of_peer().await;
    links.close();
    let answer = request(&links.to(1).unwrap(), b"x").await;
    assert!(matches!(answer, Err(RequestError::NotSent { .. })), "{answer:?}");
}

#[test]
fn plain_tcp_is_for_one_machine() {
    let local: Vec<SocketAddr> = vec!["127.0.0.1:1".parse().unwrap(), "[::1]:2".parse().unwrap()];
    assert!(Security::Loopback.is_enough_for(&local));
    assert!(!Security::Loopback.is_enough_for(&["10.0.0.1:1".parse().unwrap()]));
    assert!(Security::from_files(Path::new("absent"), Path::new("absent"), Path::new("absent")).is_err());
}

/// Starts a voter that is alone at first. `more`: further voters in the configuration.
async fn start(folder: &Path, security: &Security, more: &[(u64, &str)]) -> Result<Node, StartError> {
    let listen: SocketAddr = "127.0.0.1:0".parse().unwrap();
    let voter = |id: u64, address: &str| Voter { name: node_name(id), address: address.to_owned(), role: Role::Data };
    let others = more.iter().map(|(id, address)| (*id, voter(*id, address)));
    let voters: BTreeMap<u64, Voter> = others.chain([(1, voter(1, "127.0.0.1:1"))]).collect();
    Node::start(NodeOptions {
        cluster_id: "contoso".into(),
        id: 1,
        name: node_name(1),
        role: Role::Data,
        listen,
        voters,
        unlisted: BTreeMap::new(),
        folder: folder.to_owned(),
        security: security.clone(),
        timers: Timers::DEFAULT,
        runtime: tokio::runtime::Handle::current(),
        relay: Arc::new(Counting(Arc::default())),
    })
    .await
}

/// In Kubernetes, the name of a pod that is down does not resolve.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_starts_while_a_peers_name_does_not_resolve() {
    let authority = Authority::new();
    let (_files, security) = authority.voter("node-1", &authority, (2020, 2100));
    let folder = tempfile::tempdir().unwrap();
    start(folder.path(), &security, &[]).await.unwrap().halt().await;
    let away = [(2, "node2.invalid:6001")];
    start(folder.path(), &security, &away).await.expect("its store is whole").halt().await;
    let plain = start(folder.path(), &Security::Loopback, &away).await.map(|node| node.id());
    assert!(
        matches!(plain, Err(StartError::PlainBeyondLoopback { .. })),
        "a name may resolve to any machine: {plain:?}"
    );
}
