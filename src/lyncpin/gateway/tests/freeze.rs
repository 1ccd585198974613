//! A node continues after a freeze, with messages that it had queued under its lease.

use std::future::pending;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use lyncpin_config::Config;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_http::feature::session_config::session_config;
use lyncpin_node::actor::flow;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::gates::QueuedCommands;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::peer_request::{PeerReply, PeerRequest};
use lyncpin_node::actor::peers::PeerReceiver;
use lyncpin_node::actor::router::{self, relay};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{Incarnation, MemoryStore, PeerHandler, Peers, Records};
use lyncpin_node::transport::Stream;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep};

const ANSWER: &[u8] = b"SIP/2.0 200 OK\r\nVia: SIP/2.0/TCP fe01;branch=z9hG4bK1\r\nFrom: <sip:a@contoso.com>;tag=1\r\n\
    To: <sip:gateway>;tag=2\r\nCall-ID: a\r\nCSeq: 7 INFO\r\nContent-Length: 0\r\n\r\n";
const HEALTH_CHECK: &[u8] =
    b"OPTIONS sip:gateway SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\n\
    To: <sip:gateway>\r\nCall-ID: a\r\nCSeq: 1 OPTIONS\r\nMax-Forwards: 70\r\nContent-Length: 0\r\n\r\n";
const FRONT_END: ([u8; 4], u16) = ([127, 0, 0, 1], 5060);

/// The lease, and a second node that never answers.
#[derive(Default)]
struct Cluster {
    is_expired: AtomicBool,
    sent: AtomicUsize,
}

impl Peers for Cluster {
    fn own_name(&self) -> String {
        "node1".to_owned()
    }

    fn may_act(&self) -> bool {
        !self.is_expired.load(Ordering::Relaxed)
    }

    fn lease_remaining(&self) -> Duration {
        Duration::ZERO
    }

    fn other_data_nodes(&self) -> Vec<String> {
        vec!["node2".to_owned()]
    }

    fn send(&self, _: &str, _: Vec<u8>, _: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        self.sent.fetch_add(1, Ordering::Relaxed);
        Box::pin(pending())
    }

    fn last_contact(&self, _: Incarnation) -> Option<Instant> {
        None
    }
}

struct Pair {
    node: Arc<Node>,
    cluster: Arc<Cluster>,
    other: Records,
}

impl Pair {
    async fn new() -> Self {
        let store = Arc::new(MemoryStore::new());
        let cluster = Arc::<Cluster>::default();
        let records = Records::join(store.clone(), "node1").await.unwrap();
        let config = Arc::new(session_config(&Config::default(), Arc::default(), Default::default(), 5060));
        let links = Links::new([("cm1".to_owned(), None)]).unwrap();
        let alone = Node::new(config, Clock::start(), records, links, Arc::new(|_| Box::pin(pending())));
        let node = Arc::new(Node { peers: Some(cluster.clone()), ..alone });
        Self { node, cluster, other: Records::join(store, "node2").await.unwrap() }
    }

    /// The front end's end of a new connection, and its flow.
    async fn connection(&self) -> (Stream, FlowId) {
        let (near, far) = Stream::memory(4_096);
        let next = FlowId(self.node.flows.open(None, FRONT_END.into(), false).id.0 + 1);
        tokio::spawn(flow::accept(self.node.clone(), near, FRONT_END.into(), false));
        sleep(Duration::from_millis(1)).await;
        (far, next)
    }

    fn expire(&self) {
        self.cluster.is_expired.store(true, Ordering::Relaxed);
    }
}

#[tokio::test(start_paused = true)]
async fn an_answer_that_was_queued_before_the_freeze_is_not_sent_after_it() {
    let pair = Pair::new().await;
    let (mut front_end, flow) = pair.connection().await;
    assert!(pair.node.flows.send(flow, Bytes::from_static(ANSWER)));
    pair.expire();
    sleep(Duration::from_millis(100)).await;
    pair.other.fence(pair.node.records.incarnation()).await.unwrap();
    assert_eq!(front_end.read(&mut [0; 64]).await.unwrap(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_node_without_a_lease_still_answers_health_checks() {
    let pair = Pair::new().await;
    let (mut balancer, _) = pair.connection().await;
    pair.expire();
    balancer.write_all(HEALTH_CHECK).await.unwrap();
    let mut answer = [0; 12];
    balancer.read_exact(&mut answer).await.unwrap();
    assert_eq!(&answer, b"SIP/2.0 503 ");
}

#[tokio::test(start_paused = true)]
async fn a_link_without_a_lease_sends_its_heartbeats_only_if_no_command_may_be_queued() {
    let pair = Pair::new().await;
    let queued = QueuedCommands::default();
    let (near, _pbx) = Stream::memory(64);
    let mut near = near.behind(queued.gate(pair.node.gate()));
    pair.expire();
    near.write_all(b"Ping").await.unwrap();
    queued.set(true);
    assert!(near.write_all(b"Originate").now_or_never().is_none());
    queued.set(false);
    assert!(near.write_all(b"Originate").await.is_err(), "only the lease releases it");
}

#[tokio::test(start_paused = true)]
async fn nothing_is_relayed_without_a_lease() {
    let pair = Pair::new().await;
    let (_front_end, flow) = pair.connection().await;
    pair.expire();
    let relaying = relay::relay_to(&pair.node, "node2", flow, HEALTH_CHECK);
    assert_eq!(tokio::time::timeout(Duration::from_secs(60), relaying).await, Ok(false));
    assert_eq!(pair.cluster.sent.load(Ordering::Relaxed), 0);
}

#[tokio::test(start_paused = true)]
async fn the_messages_of_a_fenced_node_are_rejected() {
    let pair = Pair::new().await;
    let flow = pair.node.flows.open(None, SocketAddr::from(FRONT_END), false).id;
    let outgoing = async || {
        let message = PeerRequest::Outgoing { flow: flow.0 }.encode(ANSWER).unwrap();
        let reply = PeerReceiver(Arc::downgrade(&pair.node)).handle("node2".to_owned(), message).await;
        serde_json::from_slice::<PeerReply>(&reply.unwrap()).unwrap()
    };
    assert_eq!(outgoing().await, PeerReply::Taken);
    pair.node.records.fence(pair.other.incarnation()).await.unwrap();
    assert_eq!(outgoing().await, PeerReply::NotNow);
}

/// Regression: answers waited two seconds for the frozen node, and then reached clients that had long had them.
#[tokio::test(start_paused = true)]
async fn an_answer_without_a_connection_does_not_wait_for_a_fenced_node() {
    let pair = Pair::new().await;
    let hop = NextHop { host: "fe01".into(), port: 5061, secure: false };
    let fencing = async {
        sleep(Duration::from_millis(350)).await;
        pair.node.records.fence(pair.other.incarnation()).await.unwrap();
        router::moved_all(&pair.node);
    };
    let asking = || tokio::time::timeout(Duration::from_secs(60), relay::send_to_hop(&pair.node, &hop, ANSWER));
    assert_eq!(tokio::join!(asking(), fencing).0, Ok(false));
    assert_eq!(asking().await, Ok(false));
    assert_eq!(pair.cluster.sent.load(Ordering::Relaxed), 1, "it is not asked after its fence");
}
