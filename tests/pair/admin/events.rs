//! Changes at a node as server-sent events, over a real socket.

use std::any::{Any, TypeId};
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin::gateway::api::API;
use lyncpin_http::{
    AdminServer, AlertSource, ApiError, Backend, CallView, ClusterView, Done, Figures, LinkView, NodeCommand, NodeView,
    NotReady, Refusal, RefusalView, ServiceView, SessionView, TakeoverView,
};
use lyncpin_node::store::{Change, Claims, Command, MemoryStore, Records, Reply};
use serde_json::Value;

use crate::support::http::{TOKEN, admin_settings};
use crate::support::wait::until;

const PATIENCE: Duration = Duration::from_secs(20);

/// A node whose views are set by the test.
struct Set {
    records: Arc<Records>,
    state: Mutex<State>,
    /// The node reads the refusals last of all views.
    was_read: AtomicBool,
}

#[derive(Clone)]
struct State {
    node: NodeView,
    link: LinkView,
    sessions: Vec<SessionView>,
    refusals: Vec<RefusalView>,
}

impl Set {
    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock().unwrap());
    }

    fn state(&self) -> State {
        self.state.lock().unwrap().clone()
    }
}

impl Backend for Set {
    fn node(&self) -> NodeView {
        self.state().node
    }
    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        Box::pin(async { Vec::new() })
    }
    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async { None })
    }
    fn session(&self, id: &str) -> Option<SessionView> {
        self.state().sessions.into_iter().find(|session| session.id == id)
    }
    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(async { vec![self.state().link] })
    }
    fn refusals(&self) -> Vec<RefusalView> {
        let refusals = self.state().refusals;
        self.was_read.store(true, Ordering::Release);
        refusals
    }
    fn set_admin_alerts(&self, _: AlertSource) {}
    fn cluster_name(&self) -> Option<String> {
        None
    }
    fn figures(&self) -> Figures {
        Figures::default()
    }
    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError> {
        if kind == TypeId::of::<Records>() { Ok(self.records.clone()) } else { Err(Refusal::ServesNoUsers.into()) }
    }
    fn execute(&self, command: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>> {
        Box::pin(async move { Ok(Done::new(command.name())) })
    }
}

fn service() -> ServiceView {
    ServiceView { is_ready: true, sessions: 1, flows: 1, links_up: 1, links: 1, ..ServiceView::default() }
}

fn call(state: &str) -> CallView {
    CallView { state: state.into(), with: vec!["5102".into()], names: vec!["Bob".into()], since_ms: Some(7) }
}

fn session(id: &str, calls: &[&str]) -> SessionView {
    SessionView {
        id: id.into(),
        user: format!("sip:{id}@contoso.com"),
        name: String::new(),
        device: "5101".into(),
        line: "tel:5101".into(),
        link: "cm1".into(),
        node: "node1".into(),
        client: "lync".into(),
        since_ms: None,
        is_out_of_service: false,
        problem: None,
        monitors: 1,
        calls: calls.iter().map(|state| call(state)).collect(),
    }
}

fn refusal(at_ms: u64, user: &str) -> RefusalView {
    let (reason, remedy) = ("line_unknown".into(), "give the line to a user".into());
    let (node, line) = ("node1".into(), "tel:+xxxxxxxxx99".into());
    RefusalView {
        at_ms,
        node,
        user: user.into(),
        line,
        reason,
        remedy,
        client: "UCCAPI".into(),
        ..RefusalView::default()
    }
}

struct Rig {
    backend: Arc<Set>,
    server: AdminServer,
    _folder: tempfile::TempDir,
}

impl Rig {
    async fn start() -> Self {
        let records = Arc::new(Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap());
        let service = Some(service());
        let node = NodeView { name: "node1".into(), version: "1".into(), service, ..NodeView::default() };
        let link = LinkView {
            system: None,
            is_silent: false,
            name: "cm1".into(),
            address: "csta://10.0.0.1:1234".into(),
            state: "up".into(),
            generation: 1,
            last_error: None,
            next_try_in_ms: None,
            sessions: 1,
            monitors: 1,
            recovering: 0,
            outstanding: 0,
            heartbeat_rtt_ms: Some(1),
            unreadable: None,
        };
        let refusals = vec![refusal(5, "old")];
        let state = Mutex::new(State { node, link, sessions: Vec::new(), refusals });
        let backend = Arc::new(Set { was_read: AtomicBool::new(false), records, state });
        let folder = tempfile::tempdir().unwrap();
        let config = admin_settings(folder.path());
        let server = AdminServer::start(&API, &config, backend.clone(), None).await.unwrap();
        Self { backend, server, _folder: folder }
    }

    /// Writes the record of a session. Its content does not matter.
    async fn touch(&self, id: &str) {
        let key: Arc<str> = format!("session/{id}").into();
        let expected = self.backend.records.store().read(&key).map_or(0, |record| record.version);
        let change = Change::Put {
            writer: self.backend.records.incarnation(),
            key,
            expected,
            claims: Claims::default(),
            body: vec![1].into(),
        };
        let reply = self.backend.records.store().propose(Command::Batch { changes: vec![change] }).await.unwrap();
        assert!(matches!(reply, Reply::Applied { .. }), "{reply:?}");
    }

    fn follow(&self, last: Option<&str>) -> Follower {
        Follower::of(self.server.addresses()[0], last)
    }
}

/// Reads the event stream, as any client program would.
struct Follower {
    status: u16,
    head: String,
    lines: BufReader<TcpStream>,
}

impl Follower {
    fn of(address: SocketAddr, last: Option<&str>) -> Self {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let last = last.map(|last| format!("Last-Event-ID: {last}\r\n")).unwrap_or_default();
        write!(stream, "GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\n{last}\r\n")
            .unwrap();
        let mut lines = BufReader::new(stream);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            assert!(lines.read_line(&mut head).unwrap() > 0, "{head}");
        }
        let status = head.split(' ').nth(1).unwrap().parse().unwrap();
        Self { status, head: head.to_ascii_lowercase(), lines }
    }

    /// The next event, with its id.
    fn next(&mut self) -> (String, Value) {
        let (mut id, mut event) = (String::new(), String::new());
        loop {
            let mut line = String::new();
            assert!(self.lines.read_line(&mut line).expect("an event in time") > 0, "the stream is over");
            if let Some(value) = line.strip_prefix("id: ") {
                id = value.trim().to_owned();
            } else if let Some(kind) = line.strip_prefix("event: ") {
                event = kind.trim().to_owned();
            } else if let Some(data) = line.strip_prefix("data: ") {
                let data: Value = serde_json::from_str(data).unwrap();
                assert_eq!(data["kind"], event.as_str(), "{data}");
                return (id, data);
            }
        }
    }

    /// The next event of this kind.
    fn of_kind(&mut self, kind: &str) -> (String, Value) {
        loop {
            let (id, data) = self.next();
            if data["kind"] == kind {
                return (id, data);
            }
        }
    }
}

/// Waits until the node has read its state for the first time. That causes no events.
async fn looked(rig: &Rig) {
    until("the node reads its state", || rig.backend.was_read.load(Ordering::Acquire)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_change_is_one_event_of_its_own_kind() {
    let rig = Rig::start().await;
    let mut follower = rig.follow(None);
    assert!(follower.head.contains("content-type: text/event-stream"), "{}", follower.head);
    let (_, hello) = follower.next();
    assert_eq!((hello["kind"].as_str(), hello["node"].as_str()), (Some("hello"), Some("node1")));
    looked(&rig).await;
    let next_event = |follower: &mut Follower| follower.next().1;

    rig.backend.change(|state| (state.link.state, state.link.last_error) = ("down".into(), Some("no answer".into())));
    let event = next_event(&mut follower);
    let words = ["kind", "node"].map(|key| event[key].as_str().unwrap_or_default().to_owned());
    assert_eq!((words, event["link"]["last_error"].as_str()), (["link", "node1"].map(String::from), Some("no answer")));

    rig.backend.change(|state| {
        let service = state.node.service.as_mut().unwrap();
        (service.is_ready, service.not_ready, service.is_draining) = (false, vec!["it is draining".into()], true);
    });
    let event = next_event(&mut follower);
    assert_eq!(
        (&event["kind"], &event["is_draining"], &event["is_ready"]),
        (&"node".into(), &true.into(), &false.into())
    );

    rig.backend
        .change(|state| state.refusals.splice(0..0, [refusal(6, "later"), refusal(5, "same moment")]).for_each(drop));
    let users = [next_event(&mut follower), next_event(&mut follower)].map(|event| event["refusal"]["user"].clone());
    assert_eq!(users, ["same moment", "later"], "the older one first, and none that was there");

    let takeover = TakeoverView {
        at_ms: 9,
        is_planned: false,
        from: Some("node2".into()),
        to: "node1".into(),
        moved: 3,
        stayed: 0,
        gap_ms: 41,
    };
    rig.backend.change(|state| state.node.service.as_mut().unwrap().last_takeover = Some(takeover.clone()));
    let event = next_event(&mut follower);
    assert_eq!((&event["kind"], &event["takeover"]["gap_ms"]), (&"takeover".into(), &41.into()));

    rig.backend.change(|state| state.node.service.as_mut().unwrap().sessions = 2);
    assert_eq!(next_event(&mut follower)["kind"], "load");
    // Values that change all the time cause no event: the next event is about the session.
    rig.backend.change(|state| (state.node.uptime_s, state.link.heartbeat_rtt_ms) = (99, Some(7)));
    tokio::time::sleep(Duration::from_millis(700)).await;

    rig.backend.change(|state| state.sessions = vec![session("alice", &[])]);
    rig.touch("alice").await;
    let event = next_event(&mut follower);
    assert_eq!((&event["kind"], &event["session"]["user"]), (&"session".into(), &"sip:alice@contoso.com".into()));
    rig.touch("alice").await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    rig.backend.change(|state| state.sessions = vec![session("alice", &["alerting"])]);
    rig.touch("alice").await;
    let event = next_event(&mut follower);
    assert_eq!(
        (&event["kind"], &event["calls"][0]["state"]),
        (&"calls".into(), &"alerting".into()),
        "written again is no change"
    );
    rig.backend.change(|state| state.sessions.clear());
    rig.touch("alice").await;
    let event = next_event(&mut follower);
    assert_eq!((&event["kind"], &event["id"]), (&"session_ended".into(), &"alice".into()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reconnecting_reader_resumes_or_gets_a_gap_event() {
    let rig = Rig::start().await;
    let mut follower = rig.follow(None);
    follower.of_kind("hello");
    looked(&rig).await;
    rig.backend.change(|state| state.refusals.insert(0, refusal(6, "first")));
    let (first, _) = follower.of_kind("refusal");
    drop(follower);
    rig.backend.change(|state| state.refusals.insert(0, refusal(7, "missed")));
    tokio::time::sleep(Duration::from_millis(1_200)).await;
    let (_, event) = rig.follow(Some(&first)).next();
    assert_eq!(event["refusal"]["user"], "missed", "{event}");
    let (id, event) = rig.follow(Some("1-1")).next();
    assert_eq!(event["kind"], "gap", "{event}");
    rig.backend.change(|state| state.refusals.insert(0, refusal(8, "last")));
    let (_, event) = rig.follow(Some(&id)).of_kind("refusal");
    assert_eq!(event["refusal"]["user"], "last");
}

#[tokio::test(flavor = "multi_thread")]
async fn many_sessions_at_once_are_one_event() {
    let rig = Rig::start().await;
    let mut follower = rig.follow(None);
    follower.of_kind("hello");
    looked(&rig).await;
    for n in 0..2_000 {
        rig.touch(&n.to_string()).await;
    }
    let mut together = 0;
    let mut ended = 0;
    while together + ended < 2_000 {
        let (_, event) = follower.next();
        together += event["changed"].as_u64().unwrap_or_default();
        ended += u64::from(event["kind"] == "session_ended");
    }
    assert!(together > 1_000 && ended <= 1_000, "{together} together, {ended} alone");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_server_and_its_stop_are_reported_to_readers() {
    let Rig { backend, server, _folder, .. } = Rig::start().await;
    let address = server.addresses()[0];
    let mut followers: Vec<Follower> = (0..32).map(|_| Follower::of(address, None)).collect();
    let refused = Follower::of(address, None);
    assert!(refused.status == 503 && refused.head.contains("retry-after: 5"), "{}", refused.head);
    followers.pop();
    // The server notices a disconnected reader when it sends the next event.
    backend.change(|state| state.refusals.insert(0, refusal(6, "x")));
    followers[0].of_kind("refusal");
    followers.push(Follower::of(address, None));
    assert_eq!(followers[31].status, 200);
    drop(server);
    for follower in &mut followers {
        let mut rest = String::new();
        while follower.lines.read_line(&mut rest).expect("it ends in time") > 0 {}
        assert!(rest.ends_with("0\r\n\r\n"), "a stream that ends as HTTP requires: {rest:?}");
    }
}
