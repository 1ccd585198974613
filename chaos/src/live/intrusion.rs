//! Connection attempts without permission, on every port. The application must not answer any of them.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_cluster::peer::crypto_provider;
use lyncpin_cluster::peer::node_name;
use lyncpin_cluster::wire::{self, Hello, Kind};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::config::{self, WITNESS};
use super::recorder::Recorder;
use crate::history::EntryKind;
use crate::random::Rng;

/// How long an intruder waits for a response.
const LISTENS: Duration = Duration::from_millis(400);
const AT_ONCE: usize = 8;

const INVITE: &str = "INVITE sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 10.77.0.66;branch=z9hG4bKintruder\r\n\
    Max-Forwards: 70\r\nFrom: <sip:user10001@contoso.com>;tag=1;epid=00\r\nTo: <sip:rccgw@localhost>\r\nCall-ID: intruder\r\n\
    CSeq: 1 INVITE\r\nContact: <sip:user10001@contoso.com>\r\nContent-Length: 0\r\n\r\n";
const OPTIONS: &str = "OPTIONS sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 10.77.0.66;branch=z9hG4bKintruder\r\n\
    Max-Forwards: 70\r\nFrom: <sip:x@localhost>;tag=1\r\nTo: <sip:rccgw@localhost>\r\nCall-ID: intruder\r\nCSeq: 1 OPTIONS\r\n\
    Content-Length: 0\r\n\r\n";

/// The kinds of attempts.
#[derive(Clone, Copy, Debug)]
enum AttemptKind {
    SipInvite,
    SipOptions,
    SipNoise,
    VoterPlain,
    VoterNoise,
    VoterTlsWithoutCertificate,
    VoterTlsOfStrangers,
    /// A voter's own certificate with another voter's id.
    VoterUnderAnotherId,
}

const MANNERS: [AttemptKind; 8] = [
    AttemptKind::SipInvite,
    AttemptKind::SipOptions,
    AttemptKind::SipNoise,
    AttemptKind::VoterPlain,
    AttemptKind::VoterNoise,
    AttemptKind::VoterTlsWithoutCertificate,
    AttemptKind::VoterTlsOfStrangers,
    AttemptKind::VoterUnderAnotherId,
];

/// The data that an intruder received, and whether it was accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Response {
    bytes: u64,
    /// The node accepted it as a client or as a voter.
    got_in: bool,
}

pub struct Intruders {
    pub sip: Vec<SocketAddr>,
    pub voters: Vec<SocketAddr>,
    pub comes_from: IpAddr,
    bare: Arc<ClientConfig>,
    strangers: Arc<ClientConfig>,
    witness: Arc<ClientConfig>,
}

impl Intruders {
    pub fn new(
        folder: &Path,
        sip: Vec<SocketAddr>,
        voters: Vec<SocketAddr>,
        comes_from: IpAddr,
    ) -> std::io::Result<Self> {
        let other = std::io::Error::other::<Box<dyn std::error::Error + Send + Sync>>;
        let mut roots = RootCertStore::empty();
        // The intruders trust the voters' authority. It is the voters who must not trust them.
        for certificate in CertificateDer::pem_file_iter(folder.join("voters-ca.pem")).map_err(|e| other(e.into()))? {
            roots.add(certificate.map_err(|e| other(e.into()))?).map_err(|e| other(e.into()))?;
        }
        let builder = ClientConfig::builder_with_provider(crypto_provider()).with_safe_default_protocol_versions();
        let builder = builder.map_err(|e| other(e.into()))?.with_root_certificates(roots);
        let bare = builder.clone().with_no_client_auth();
        let with = |name: &str| {
            let chain =
                CertificateDer::pem_file_iter(folder.join(format!("{name}.pem"))).map_err(|e| other(e.into()))?;
            let chain: Vec<_> = chain.collect::<Result<_, _>>().map_err(|e| other(e.into()))?;
            let key = PrivateKeyDer::from_pem_file(folder.join(format!("{name}.key"))).map_err(|e| other(e.into()))?;
            let config = builder.clone().with_client_auth_cert(chain, key);
            config.map(Arc::new).map_err(|e| other(e.into()))
        };
        let (strangers, witness) = (with("strangers-1")?, with(&format!("voters-{WITNESS}"))?);
        Ok(Self { sip, voters, comes_from, bare: Arc::new(bare), strangers, witness })
    }

    /// Makes this many attempts, over all ports and manners, and counts them.
    pub async fn try_all(self: Arc<Self>, attempts: usize, seed: u64, recorder: Arc<Recorder>, tried: Arc<AtomicU64>) {
        let mut tasks = tokio::task::JoinSet::new();
        for attempt in 0..attempts {
            while tasks.len() >= AT_ONCE {
                tasks.join_next().await;
            }
            let (intruders, recorder, tried) = (self.clone(), recorder.clone(), tried.clone());
            let mut rng = Rng::new(seed ^ attempt as u64);
            tasks.spawn(async move {
                let manner = MANNERS[attempt % MANNERS.len()];
                let place = attempt / MANNERS.len();
                let (name, response) = intruders.attempt(manner, place, &mut rng).await;
                recorder.add(EntryKind::Intruder { manner: name, bytes_back: response.bytes, got_in: response.got_in });
                tried.fetch_add(1, Ordering::Relaxed);
            });
        }
        while tasks.join_next().await.is_some() {}
    }

    async fn attempt(&self, manner: AttemptKind, place: usize, rng: &mut Rng) -> (String, Response) {
        let is_sip = matches!(manner, AttemptKind::SipInvite | AttemptKind::SipOptions | AttemptKind::SipNoise);
        let addresses = if is_sip { &self.sip } else { &self.voters };
        let place = place % addresses.len();
        let (address, node) = (addresses[place], place as u32 + 1);
        let name = format!("{manner:?} at {address}");
        let Some(stream) = self.connect(address).await else { return (name, Response::default()) };
        let noise: Vec<u8> = (0..512).map(|_| rng.draw() as u8).collect();
        let response = match manner {
            AttemptKind::SipInvite => of_sip(&send(stream, INVITE.as_bytes()).await),
            AttemptKind::SipOptions => of_sip(&send(stream, OPTIONS.as_bytes()).await),
            AttemptKind::SipNoise => of_sip(&without_alert(send(stream, &noise).await)),
            AttemptKind::VoterNoise => of_voter(&without_alert(send(stream, &noise).await)).await,
            AttemptKind::VoterPlain => of_voter(&without_alert(send(stream, &greeting(node)).await)).await,
            AttemptKind::VoterTlsWithoutCertificate => of_voter(&tls(stream, &self.bare, node).await).await,
            AttemptKind::VoterTlsOfStrangers => of_voter(&tls(stream, &self.strangers, node).await).await,
            // A voter with a valid certificate receives the reason for its rejection.
            AttemptKind::VoterUnderAnotherId => {
                Response { bytes: 0, ..of_voter(&tls(stream, &self.witness, node).await).await }
            }
        };
        (name, response)
    }

    async fn connect(&self, address: SocketAddr) -> Option<TcpStream> {
        let socket = TcpSocket::new_v4().ok()?;
        socket.bind(SocketAddr::new(self.comes_from, 0)).ok()?;
        timeout(LISTENS, socket.connect(address)).await.ok()?.ok()
    }
}

/// Sends some bytes, and returns the response.
async fn send<S: AsyncReadExt + AsyncWriteExt + Unpin>(mut stream: S, bytes: &[u8]) -> Vec<u8> {
    let mut back = Vec::new();
    let talk = async {
        stream.write_all(bytes).await?;
        stream.read_to_end(&mut back).await
    };
    // Err: the connection was closed, which is the best result, or there was no response.
    let _ = timeout(LISTENS, talk).await;
    back
}

/// Removes a TLS alert: it comes from the TLS library, not from the application.
fn without_alert(back: Vec<u8>) -> Vec<u8> {
    if back.first() == Some(&0x15) && back.len() <= 64 { Vec::new() } else { back }
}

/// With TLS 1.3 a rejected handshake may look successful at first. Only application data after it counts.
async fn tls(stream: TcpStream, config: &Arc<ClientConfig>, node: u32) -> Vec<u8> {
    let Ok(name) = ServerName::try_from(node_name(node.into())) else { return Vec::new() };
    match timeout(LISTENS, TlsConnector::from(config.clone()).connect(name, stream)).await {
        Ok(Ok(stream)) => send(stream, &greeting(node)).await,
        _ => Vec::new(),
    }
}

/// A data node's `Hello` to this voter, and a request after it.
fn greeting(node: u32) -> Vec<u8> {
    let hello = Hello {
        protocol: wire::PROTOCOL,
        cluster_id: config::CLUSTER.to_owned(),
        epoch: 0,
        from: if node == 1 { 2 } else { 1 },
        to: node.into(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        feature_level: 0,
        understands: 0,
        any: false,
        boot_nonce: 0,
        has_state: true,
        answers: false,
        lease_ms: 0,
        refusal: None,
    };
    [wire::frame(Kind::Hello, 0, &wire::encode(&hello)), wire::frame(Kind::Status, 1, &[])].concat()
}

/// Any 2xx means that the intruder got in.
fn of_sip(back: &[u8]) -> Response {
    Response { bytes: back.len() as u64, got_in: back.starts_with(b"SIP/2.0 2") }
}

/// The intruder got in if the voter does not refuse its `Hello`, or answers its request.
async fn of_voter(mut back: &[u8]) -> Response {
    let mut response = Response { bytes: back.len() as u64, got_in: false };
    while let Ok(Some(frame)) = wire::read(&mut back, wire::FRAME_BYTES_MAX).await {
        response.got_in |= match Kind::of(frame.kind) {
            Some(Kind::Hello) => wire::decode::<Hello>(&frame.body).is_ok_and(|hello| hello.refusal.is_none()),
            kind => kind == Some(Kind::Answer),
        };
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_an_answered_client_counts_as_admitted() {
        let first =
            wire::read(&mut greeting(2).as_slice(), wire::FRAME_BYTES_MAX).await.expect("whole").expect("there");
        let own: Hello = wire::decode(&first.body).expect("ours");
        let hello = |refusal: Option<&str>| {
            let hello = Hello { refusal: refusal.map(str::to_owned), ..own.clone() };
            wire::frame(Kind::Hello, 0, &wire::encode(&hello))
        };
        assert!(!of_voter(&hello(Some("no"))).await.got_in);
        assert!(of_voter(&hello(None)).await.got_in);
        assert!(of_voter(&wire::frame(Kind::Answer, 1, b"{}")).await.got_in);
        assert_eq!(of_voter(&[]).await, Response::default());
        assert!(of_sip(b"SIP/2.0 200 OK\r\n").got_in && !of_sip(b"SIP/2.0 403 No\r\n").got_in);
    }
}
