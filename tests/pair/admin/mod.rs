//! The admin API over real sockets: who has access, what others can see, and how its load is limited.

mod accounts;
mod backups;
mod connections;
mod crm;
mod events;
mod openapi;
pub mod own_phone;
mod page_facts;
mod people;
mod promises;
mod read_tokens;
mod real;
pub mod restore;
pub mod rig;
mod samples;
mod settings;
pub mod single_node;
mod stranger;
mod users;

use std::any::{Any, TypeId};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin::gateway::api::API;
use lyncpin_config::Admin;
use lyncpin_http::{
    AdminServer, AlertSource, ApiError, Backend, ClusterView, Done, Figures, LinkView, NodeCommand, NodeView, NotReady,
    Refusal, RefusalView, SessionView, hash_of,
};
use lyncpin_people::user_list::feature::Users;
use tempfile::TempDir;

use crate::support::http::{TOKEN, admin_settings};
use crate::support::wait::{WAIT_FOR_CTL, accept_if};

/// A node that counts the commands it receives.
#[derive(Default)]
struct Counting {
    executed: AtomicUsize,
    users: Slow,
}

/// A search of all users that takes until the test releases it.
#[derive(Default)]
struct Slow {
    /// `None`: it returns at once.
    let_go: Mutex<Option<Receiver<()>>>,
    begun: AtomicUsize,
    at_once: AtomicUsize,
    at_once_max: AtomicUsize,
}

impl Slow {
    fn look(&self) {
        self.begun.fetch_add(1, Ordering::SeqCst);
        self.at_once_max.fetch_max(self.at_once.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
        let let_go = self.let_go.lock().unwrap().take();
        if let Some(let_go) = let_go {
            // Err: the test has failed.
            let _ = let_go.recv();
        }
        self.at_once.fetch_sub(1, Ordering::SeqCst);
    }
}

impl Backend for Counting {
    fn node(&self) -> NodeView {
        NodeView { name: "node1".into(), version: "9.9.9".into(), ..NodeView::default() }
    }
    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        let is_ready = self.executed.load(Ordering::SeqCst) == 0;
        Box::pin(async move { if is_ready { Vec::new() } else { vec![NotReady::Draining] } })
    }
    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async { None })
    }
    fn session(&self, _: &str) -> Option<SessionView> {
        None
    }
    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(async { Vec::new() })
    }
    fn refusals(&self) -> Vec<RefusalView> {
        Vec::new()
    }
    fn set_admin_alerts(&self, _: AlertSource) {}
    fn cluster_name(&self) -> Option<String> {
        None
    }
    fn figures(&self) -> Figures {
        Figures::default()
    }
    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError> {
        if kind == TypeId::of::<Users>() {
            self.users.look();
        }
        Err(Refusal::ServesNoUsers.into())
    }
    fn execute(&self, command: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>> {
        self.executed.fetch_add(1, Ordering::SeqCst);
        Box::pin(async move { Ok(Done::new(command.name())) })
    }
}

struct AdminRig {
    backend: Arc<Counting>,
    server: AdminServer,
    _folder: TempDir,
}

impl AdminRig {
    async fn open(change: impl FnOnce(&mut Admin, &TempDir)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut config = admin_settings(folder.path());
        change(&mut config, &folder);
        let backend = Arc::new(Counting::default());
        let server = AdminServer::start(&API, &config, backend.clone(), None).await.unwrap();
        Self { backend, server, _folder: folder }
    }

    async fn with_token(token: &str) -> Self {
        Self::open(|config, folder| {
            let file = folder.path().join("token");
            std::fs::write(&file, token).unwrap();
            config.secret_file = Some(file);
        })
        .await
    }

    fn address(&self) -> SocketAddr {
        self.server.addresses()[0]
    }

    fn executed(&self) -> usize {
        self.backend.executed.load(Ordering::SeqCst)
    }

    /// Sends one request with this head. Returns status and body.
    fn request(&self, head: &str) -> (u16, String) {
        self.send(&format!("{head}\r\nConnection: close\r\n\r\n"))
    }

    fn request_with_token(&self, head: &str) -> (u16, String) {
        self.request(&format!("{head}\r\nAuthorization: Bearer {TOKEN}"))
    }

    fn send(&self, request: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(self.address()).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut answer = String::new();
        // Err: the server closed the connection after its response.
        let _ = stream.read_to_string(&mut answer);
        let status = answer.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or_default();
        let body = answer.split_once("\r\n\r\n").map_or("", |(_, body)| body).to_owned();
        (status, body)
    }
}

#[tokio::test]
async fn health_is_public_and_the_rest_needs_the_token() {
    let hash = hash_of("a long enough token").unwrap();
    for secret in ["a long enough token", &hash] {
        let rig = AdminRig::with_token(secret).await;
        assert_eq!(rig.request("GET /livez HTTP/1.1\r\nHost: lb").0, 200);
        assert_eq!(rig.request("GET /readyz HTTP/1.1\r\nHost: lb").0, 200);
        for path in ["/metrics", "/api/v1/node", "/api/v1/sessions", "/api/v1/history.csv"] {
            let asked = |more: &str| rig.request(&format!("GET {path} HTTP/1.1\r\nHost: rccgw.contoso.com{more}")).0;
            assert_eq!(asked(""), 401, "{path}");
            assert_eq!(asked("\r\nAuthorization: Bearer a long enough tokem"), 401, "{path}");
            assert_eq!(asked("\r\nAuthorization: Bearer a long enough token"), 200, "{path}");
            // operator:a long enough token
            let basic = "\r\nAuthorization: Basic b3BlcmF0b3I6YSBsb25nIGVub3VnaCB0b2tlbg==";
            assert_eq!(asked(basic), 200, "{path}");
        }
        // Without the token the response is a refusal. With it, the event stream would not end.
        assert_eq!(rig.request("GET /api/v1/events HTTP/1.1\r\nHost: rccgw.contoso.com").0, 401);
        let drain = "POST /api/v1/drain HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nlyncpin-operator: me";
        assert_eq!((rig.request(drain).0, rig.executed()), (401, 0));
        assert_eq!(rig.request(&format!("{drain}\r\nAuthorization: Bearer a long enough token")).0, 200);
        assert_eq!(rig.executed(), 1);
        let (status, body) = rig.request("GET /readyz HTTP/1.1\r\nHost: lb");
        assert_eq!((status, body.as_str()), (503, "not ready: it is draining\n"));
    }
}

#[tokio::test]
async fn wrong_tokens_lock_the_client_out() {
    let rig = AdminRig::with_token("a long enough token").await;
    let guess =
        |token: &str| rig.request(&format!("GET /api/v1/node HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}")).0;
    let answers: Vec<u16> = (0..12).map(|n| guess(&format!("guess {n}"))).collect();
    assert_eq!((answers[9], answers[10], answers[11]), (401, 429, 429));
    assert_eq!(guess("a long enough token"), 429, "even the right one, for a minute");
    assert_eq!(rig.request("GET /livez HTTP/1.1\r\nHost: x").0, 200);
}

#[tokio::test]
async fn a_foreign_page_in_the_operators_browser_can_do_nothing() {
    let rig = AdminRig::open(|_, _| {}).await;
    // No host name is a credential, because a foreign one may resolve to this address (DNS rebinding).
    for host in ["evil.example:8480", "127.0.0.1", "localhost:8480", "[::1]:8480"] {
        assert_eq!(rig.request(&format!("GET /api/v1/node HTTP/1.1\r\nHost: {host}")).0, 401, "{host}");
    }
    // A request by a foreign form or image lacks the header for which a browser must ask permission first.
    for method in ["POST /api/v1/drain", "DELETE /api/v1/drain", "POST /api/v1/restore", "DELETE /api/v1/voters/2"] {
        let (status, body) =
            rig.request_with_token(&format!("{method} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0"));
        assert!(status == 403 && body.contains("lyncpin-operator"), "{method}: {status} {body}");
    }
    assert_eq!(rig.executed(), 0);
}

#[tokio::test]
async fn invalid_requests_are_explained_and_oversized_ones_are_not_read() {
    let rig = AdminRig::open(|_, _| {}).await;
    let voters = |body: &str| {
        let length = body.len();
        rig.send(&format!(
            "POST /api/v1/voters HTTP/1.1\r\nHost: localhost\r\nlyncpin-operator: me\r\nConnection: close\r\n\
             Authorization: Bearer {TOKEN}\r\nContent-Length: {length}\r\n\r\n{body}"
        ))
    };
    let (status, body) = voters("{\"id\": 4}");
    assert!(status == 400 && body.contains("host:port") && body.contains("address"), "{status} {body}");
    assert_eq!(voters("{\"id\": 4, \"address\": \"10.0.0.4:7400\"}").0, 409, "it is valid, but this is no pair");
    let (status, body) = voters(&"x".repeat(70_000));
    assert!(status == 413 && body.contains(r#"{"error":"the body is too long"#), "{status} {body}");
    let (status, body) = rig.request_with_token("GET /api/v2/node HTTP/1.1\r\nHost: localhost");
    assert!(status == 404 && body.contains("/api/v1"), "{status} {body}");
    assert_eq!(rig.request_with_token("GET /api/v1/cluster HTTP/1.1\r\nHost: localhost").0, 404, "this node is alone");
    assert_eq!(rig.send("no HTTP at all\r\n\r\n").0, 400);
}

/// A self-signed certificate and its key, as PEM.
fn certificate() -> (String, String) {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    (made.cert.pem(), made.signing_key.serialize_pem())
}

impl AdminRig {
    async fn with_tls(certificate: &str, key: &str) -> Self {
        Self::open(|config, folder| {
            let write = |name: &str, text: &str| {
                let path = folder.path().join(name);
                std::fs::write(&path, text).unwrap();
                Some(path)
            };
            config.listen = vec!["tls://127.0.0.1:0".parse().unwrap()];
            config.cert = write("cert.pem", certificate);
            config.key = write("key.pem", key);
            config.secret_file = write("token", "a long enough token");
        })
        .await
    }

    /// Runs `lyncpin ctl status` with this trusted authority. Returns whether it succeeded, and its output.
    async fn status(&self, authority: &str) -> (bool, serde_json::Value) {
        let (ca, token) = (self._folder.path().join("ca.pem"), self._folder.path().join("token"));
        std::fs::write(&ca, authority).unwrap();
        let url = format!("https://localhost:{}", self.address().port());
        let run = tokio::task::spawn_blocking(move || {
            let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_lyncpin"));
            command
                .args(["ctl", "--json", "--admin", &url, "--ca"])
                .arg(ca)
                .arg("--token-file")
                .arg(token)
                .arg("status");
            command.output().unwrap()
        });
        let run = run.await.unwrap();
        (run.status.success(), serde_json::from_slice(&run.stdout).unwrap())
    }
}

#[tokio::test]
async fn beyond_this_machine_the_api_uses_tls() {
    let (certificate, key) = certificate();
    let rig = AdminRig::with_tls(&certificate, &key).await;
    assert_eq!(rig.request("GET /livez HTTP/1.1\r\nHost: x").0, 0, "plain HTTP gets no byte of HTTP back");
    let (is_done, output) = rig.status(&certificate).await;
    assert_eq!((is_done, &output["node"]["version"]), (true, &"9.9.9".into()), "{output:#}");
}

#[tokio::test]
async fn a_certificate_that_was_renewed_is_shown_without_a_restart() {
    let ((old, old_key), (new, new_key)) = (certificate(), certificate());
    let rig = AdminRig::with_tls(&old, &old_key).await;
    assert!(rig.status(&old).await.0);
    for (name, text) in [("cert.pem", &new), ("key.pem", &new_key)] {
        std::fs::write(rig._folder.path().join(name), text).unwrap();
    }
    let is_served = async || accept_if(rig.status(&new).await, |(is_done, _)| *is_done);
    WAIT_FOR_CTL.every_ms(100).until_async("the new certificate is served", is_served).await;
    assert!(!rig.status(&old).await.0, "the old one is gone");
}

#[tokio::test]
async fn the_page_is_public_and_contains_no_data() {
    let rig = AdminRig::with_token("a long enough token").await;
    let mut stream = TcpStream::connect(rig.address()).unwrap();
    stream.write_all(b"GET / HTTP/1.1\r\nHost: rccgw.contoso.com\r\nConnection: close\r\n\r\n").unwrap();
    let mut page = String::new();
    stream.read_to_string(&mut page).unwrap();
    let head = page.split("\r\n\r\n").next().unwrap().to_ascii_lowercase();
    for policy in
        ["default-src 'none'", "script-src 'self'", "frame-ancestors 'none'", "require-trusted-types-for 'script'"]
    {
        assert!(head.contains(policy), "{policy}: {head}");
    }
    assert!(head.contains("x-content-type-options: nosniff") && !head.contains("unsafe"), "{head}");
    assert!(!page.contains("node1") && !page.contains("9.9.9"), "{page}");
    assert_eq!(rig.request("GET /page/main.js HTTP/1.1\r\nHost: x").0, 200);
    for no in ["/page/", "/page/../Cargo.toml", "/page/..%2fapi.rs", "/page/none.js"] {
        assert_eq!(rig.request(&format!("GET {no} HTTP/1.1\r\nHost: x")).0, 404, "{no}");
    }
}

#[tokio::test]
async fn listing_all_users_delays_no_health_check() {
    let rig = AdminRig::open(|_, _| {}).await;
    let (let_go, waits) = channel();
    *rig.backend.users.let_go.lock().unwrap() = Some(waits);
    let address = rig.address();
    let request = move || {
        let mut stream = TcpStream::connect(address).unwrap();
        let head = "GET /api/v1/directory HTTP/1.1\r\nHost: localhost\r\nConnection: close";
        write!(stream, "{head}\r\nAuthorization: Bearer {TOKEN}\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).map(|_| answer).unwrap()
    };
    let first = std::thread::spawn(request);
    while rig.backend.users.begun.load(Ordering::SeqCst) == 0 {
        std::thread::yield_now();
    }
    let others: Vec<_> = (0..8).map(|_| std::thread::spawn(request)).collect();
    // The thread that is not blocked by the slow request answers. Twice, because the other requests arrive meanwhile.
    for _ in 0..2 {
        let (status, body) = rig.request("GET /livez HTTP/1.1\r\nHost: localhost");
        assert_eq!((status, body.as_str()), (200, "ok\n"));
    }
    let_go.send(()).unwrap();
    for asked in others.into_iter().chain([first]) {
        let answer = asked.join().unwrap();
        assert!(answer.starts_with("HTTP/1.1 200 ") && answer.contains("\"total\":0"), "{answer}");
    }
    let looked = &rig.backend.users;
    assert_eq!((looked.begun.load(Ordering::SeqCst), looked.at_once_max.load(Ordering::SeqCst)), (9, 1));
}
