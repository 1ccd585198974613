//! The phone page of both nodes, behind HAProxy with `deploy/haproxy/phone.cfg`.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::peer::crypto_provider;
use lyncpin_lab::accounts::account;
use lyncpin_lab::process::{Launch, Process};
use lyncpin_lab::workload::Shift;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::crypto::ring::{cipher_suite, kx_group};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    self, ClientConfig, ConfigBuilder, DigitallySignedStruct, RootCertStore, SignatureScheme, WantsVerifier,
};

use super::config::new_key;
use super::recorder::Recorder;
use super::{LiveError, network};
use crate::history::{EntryKind, PageSeen};

/// The extensions of the people who use the page.
pub const PEOPLE: Range<usize> = 20_001..20_007;
/// The extension of the person who uses a real browser.
pub const IN_BROWSER: usize = PEOPLE.end;
pub const PHONES: Range<usize> = PEOPLE.start..IN_BROWSER + 1;
pub const PASSWORD: &str = "correct horse battery staple";
/// The section of each data node.
pub const SECTION: &str =
    "[phone_page]\nlisten = [\"tls://0.0.0.0:8443\"]\ncert = \"phone.pem\"\nkey = \"phone.key\"\n";
const EXAMPLE: &str = include_str!("../../../deploy/haproxy/phone.cfg");
const NAME: &str = "phone.contoso.com";
pub const PORT: u16 = 8443;
/// Interval between two readings of the sessions, and the time-out of each.
const COUNT_EVERY: Duration = Duration::from_millis(600);

pub struct PageLab {
    pub way: PageWay,
    _balancer: Option<Process>,
}

/// The way to the page: through the balancer, or to the pair's own address.
#[derive(Clone)]
pub struct PageWay(TlsConnector, Ipv4Addr);

/// The status of a response, and its body, which ends with the connection.
pub type Answer = (u16, BufReader<TlsStream<TcpStream>>);

impl PageLab {
    /// Writes the page's certificate, and starts the balancer if the pair needs one.
    pub fn start(folder: &Path, has_network: bool, has_address: bool) -> Result<Self, LiveError> {
        if !has_network || !super::shell::has("haproxy") {
            return Err(LiveError::Unavailable("the phone page: it needs HAProxy, root, /dev/net/tun and ip"));
        }
        let way = PageWay::with_certificate(folder, if has_address { network::PAIR } else { network::BALANCER })?;
        let file = |name: &str| folder.join(name).display().to_string();
        let text = [
            ("192.0.2.20", network::BALANCER.to_string()),
            ("192.0.2.31", network::node(1).to_string()),
            ("192.0.2.32", network::node(2).to_string()),
            ("/etc/haproxy/phone-ca.pem", file("phone-ca.pem")),
            ("log /dev/log", "log stdout format raw".to_owned()),
            // The nodes list the balancer only if it also passes SIP on.
            ("send-proxy-v2 ", String::new()),
            ("maxconn 10000", "maxconn 400".to_owned()),
        ];
        let text = text.iter().fold(EXAMPLE.to_owned(), |text, (example, own)| text.replace(example, own));
        std::fs::write(file("phone.cfg"), text)?;
        let (arguments, log) = (vec!["-db".into(), "-f".into(), file("phone.cfg")], folder.join("phone-balancer.log"));
        let launch = Launch { program: "haproxy".into(), arguments, log, ..Launch::default() };
        let mut balancer = (!has_address).then(|| Process::new(launch));
        balancer.iter_mut().try_for_each(Process::start)?;
        Ok(Self { way, _balancer: balancer })
    }
}

/// Of the algorithms of *ring*, browsers offer these first. rustls would offer P-384, which costs twenty times as much.
fn like_a_browser() -> io::Result<ConfigBuilder<ClientConfig, WantsVerifier>> {
    let (kx_groups, cipher_suites) = (vec![kx_group::X25519], vec![cipher_suite::TLS13_AES_128_GCM_SHA256]);
    let provider = CryptoProvider { kx_groups, cipher_suites, ..(*crypto_provider()).clone() };
    let config = ClientConfig::builder_with_provider(Arc::new(provider));
    config.with_safe_default_protocol_versions().map_err(io::Error::other)
}

impl PageWay {
    /// Writes a new certificate as `phone.pem`, `phone.key` and `phone-ca.pem`. Returns a way that trusts it.
    pub fn with_certificate(folder: &Path, host: Ipv4Addr) -> Result<Self, LiveError> {
        let (mut authority, ca_key, key) = (CertificateParams::default(), new_key()?, new_key()?);
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        authority.distinguished_name.push(DnType::CommonName, "Contoso");
        let ca = authority.self_signed(&ca_key)?;
        let leaf = CertificateParams::new([NAME, "localhost", &network::CLIENTS.to_string()].map(str::to_owned))?
            .signed_by(&key, &Issuer::new(authority, ca_key))?;
        for (name, text) in [("phone-ca.pem", ca.pem()), ("phone.pem", leaf.pem()), ("phone.key", key.serialize_pem())]
        {
            std::fs::write(folder.join(name), text)?;
        }
        let mut roots = RootCertStore::empty();
        roots.add(ca.der().clone()).map_err(io::Error::other)?;
        let config = like_a_browser()?.with_root_certificates(roots).with_no_client_auth();
        Ok(Self(Arc::new(config).into(), host))
    }

    /// A way that checks no signature. They are half of a client's work for a connection, and real browsers do that work
    /// on machines of their own.
    pub fn unchecked(host: Ipv4Addr) -> io::Result<Self> {
        let mut config =
            like_a_browser()?.dangerous().with_custom_certificate_verifier(Arc::new(Unchecked)).with_no_client_auth();
        // The other node does not know the tickets of a lost one.
        config.resumption = Resumption::disabled();
        Ok(Self(Arc::new(config).into(), host))
    }

    pub fn to(&self, host: Ipv4Addr) -> Self {
        Self(self.0.clone(), host)
    }

    /// Adds TLS to a connection to a listener with this certificate.
    pub async fn secure(&self, socket: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        self.0.connect(ServerName::try_from(NAME).map_err(io::Error::other)?, socket).await
    }

    /// Signs in with an account of [`add_account`]. Returns the header with the token.
    pub async fn sign_in(&self, extension: usize) -> Option<String> {
        let credentials = json!({ "name": format!("u{extension}"), "password": PASSWORD }).to_string();
        let answer = self.json("POST /api/v1/phone/sign-in", "lyncpin-operator: chaos\r\n", &credentials).await?;
        Some(format!("Authorization: Bearer {}\r\n", answer["token"].as_str()?))
    }

    /// Sends one request. `line`: method and path. `headers`: complete lines.
    pub async fn send(&self, line: &str, headers: &str, body: &str) -> io::Result<Answer> {
        let socket = TcpStream::connect(SocketAddr::from((self.1, PORT))).await?;
        socket.set_nodelay(true)?;
        let mut stream = self.secure(socket).await?;
        let request = format!("{line} HTTP/1.0\r\n{headers}Content-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes()).await?;
        stream.flush().await?;
        let (mut stream, mut head) = (BufReader::new(stream), String::new());
        while !head.ends_with("\r\n\r\n") && stream.read_line(&mut head).await? > 0 {}
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
        Ok((status.ok_or(io::ErrorKind::UnexpectedEof)?, stream))
    }

    /// Sends one request with [`PageWay::send`]. Returns the body of a response with status 200.
    pub async fn json(&self, line: &str, headers: &str, body: &str) -> Option<Value> {
        let Ok((200, body)) = self.send(line, headers, body).await else { return None };
        serde_json::from_str(&body.lines().next_line().await.ok()??).ok()
    }
}

/// Accepts any server that signs as the page's certificate does.
#[derive(Debug)]
struct Unchecked;

impl ServerCertVerifier for Unchecked {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ECDSA_NISTP256_SHA256]
    }
}

/// Adds a person's account, whose name is the extension. `ctl`: `lyncpin ctl` without a command.
pub fn add_account(mut ctl: Command, extension: usize) -> Result<(), LiveError> {
    ctl.args(["account", "add", &format!("u{extension}"), "--role", "user", "--user", &account(extension).user]);
    let mut child = ctl.stdin(Stdio::piped()).spawn()?;
    child.stdin.take().map(|mut input| writeln!(input, "{PASSWORD}")).transpose()?;
    let output = child.wait_with_output()?;
    let output_text = String::from_utf8_lossy(&output.stderr).into_owned();
    output.status.success().then_some(()).ok_or(LiveError::Command { command: "ctl account add".into(), output_text })
}

/// Records each person's number of sessions, until the shift ends. `lists`: for each node, a command that prints the
/// sessions as JSON.
pub async fn count_sessions(lists: Vec<Command>, recorder: Arc<Recorder>, shift: Shift) {
    let mut lists: Vec<tokio::process::Command> = lists.into_iter().map(Into::into).collect();
    for turn in (0..lists.len()).cycle().take_while(|_| shift.goes_on()) {
        sleep(COUNT_EVERY).await;
        let Ok(Ok(output)) = timeout(COUNT_EVERY, lists[turn].kill_on_drop(true).output()).await else { continue };
        let Ok(listed) = serde_json::from_slice::<Value>(&output.stdout) else { continue };
        // During an upgrade, a node of 0.9.0 has a session of its own beside the phone's watch.
        let mut counts: BTreeMap<&str, [usize; 2]> = BTreeMap::new();
        let sessions = listed.get("sessions").unwrap_or(&listed).as_array().into_iter().flatten();
        for session in sessions.filter(|session| session["client"] == "phone_page") {
            let is_watch = session["id"].as_str().is_some_and(|id| id.starts_with("watch-"));
            counts.entry(session["device"].as_str().unwrap_or_default()).or_default()[usize::from(is_watch)] += 1;
        }
        for (user, [former, watches]) in counts {
            recorder.add(EntryKind::Page(PageSeen::Sessions { user: user.to_owned(), count: former.max(watches) }));
        }
    }
}
