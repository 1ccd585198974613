//! Authentication of voters: a certificate of the cluster's own authority that names the node.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use super::dates::{Dated, Dates, TrustedTime, validity};
use crate::membership::node_number;

/// The cryptography of every connection that rustls secures.
///
/// rustls recommends AWS-LC for its post-quantum key exchange. That would be a second library of C beside *ring*, which
/// signs and encrypts everything else here.
#[expect(deprecated, reason = "rustls deprecates only the lack of post-quantum algorithms")]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// The DNS name that a voter's certificate must contain. It depends on the node number only.
pub fn node_name(id: u64) -> String {
    format!("node-{}.lyncpin.internal", node_number(id))
}

/// A stream to another voter.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

/// Clones share the certificates: a reload applies to all of them.
#[derive(Clone)]
pub enum Security {
    /// No TLS. Only if every voter is on this machine.
    Loopback,
    Mutual(Arc<Mutual>),
}

/// Reads a file and returns its content as PEM.
pub type ReadPem = fn(&Path) -> io::Result<Vec<u8>>;

/// Certificates, and the files they came from.
pub struct Mutual {
    certificate: PathBuf,
    key: PathBuf,
    authority: PathBuf,
    read: ReadPem,
    in_use: RwLock<Material>,
}

#[derive(Clone)]
struct Material {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
    /// DNS names in this node's own certificate.
    names: Vec<String>,
    dates: Dates,
    trusted: TrustedTime,
}

impl Mutual {
    fn in_use(&self) -> Material {
        self.in_use.read().clone()
    }
}

impl Material {
    fn load(certificate: &Path, key: &Path, authority: &Path, read: ReadPem, trusted: TrustedTime) -> io::Result<Self> {
        let read = |path: &Path| read(path).map_err(|error| unreadable(path, &error.to_string()));
        let chain = |path: &Path| -> io::Result<Vec<CertificateDer<'static>>> {
            let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read(path)?).collect();
            let chain = chain.map_err(|error| unreadable(path, &error.to_string()))?;
            if chain.is_empty() { Err(unreadable(path, "there is no certificate in it")) } else { Ok(chain) }
        };
        let mut roots = RootCertStore::empty();
        let mut dates = Dates::default();
        for root in chain(authority)? {
            dates.authorities.extend(validity(&root));
            roots.add(root).map_err(|error| unreadable(authority, &error.to_string()))?;
        }
        let roots = Arc::new(roots);
        let local_chain = chain(certificate)?;
        let names = local_chain.first().and_then(names_of).unwrap_or_default();
        dates.own = local_chain.first().and_then(validity);
        let own_begins_s = dates.own.as_ref().map_or(0, |own| *own.start());
        let key = PrivateKeyDer::from_pem_slice(&read(key)?).map_err(|error| unreadable(key, &error.to_string()))?;
        let provider = crypto_provider();
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
        let verifier = verifier.build().map_err(io::Error::other)?;
        #[cfg(feature = "mutants")]
        let verifier = super::planted_bugs::verifier(verifier);
        let verifier = Arc::new(Dated { verifier, trusted: trusted.clone(), own_begins_s });
        let of_servers = WebPkiServerVerifier::builder_with_provider(roots, provider.clone()).build();
        let of_servers: Arc<dyn ServerCertVerifier> = of_servers.map_err(io::Error::other)?;
        let of_servers = Arc::new(Dated { verifier: of_servers, trusted: trusted.clone(), own_begins_s });
        let tls13: &[_] = &[&rustls::version::TLS13];
        let server = ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(tls13);
        let server = server.map_err(io::Error::other)?.with_client_cert_verifier(verifier);
        let server = server.with_single_cert(local_chain.clone(), key.clone_key()).map_err(io::Error::other)?;
        let client = ClientConfig::builder_with_provider(provider).with_protocol_versions(tls13);
        let client = client.map_err(io::Error::other)?.dangerous().with_custom_certificate_verifier(of_servers);
        let client = client.with_client_auth_cert(local_chain, key).map_err(io::Error::other)?;
        Ok(Self { connector: Arc::new(client).into(), acceptor: Arc::new(server).into(), names, dates, trusted })
    }
}

impl Security {
    /// From PEM files: the certificate and its chain, its key, and the cluster's authority.
    pub fn from_files(certificate: &Path, key: &Path, authority: &Path) -> io::Result<Self> {
        Self::load(certificate, key, authority, |path| std::fs::read(path))
    }

    /// Loads the PEM files like [`Security::from_files`], with a function that reads them.
    pub fn load(certificate: &Path, key: &Path, authority: &Path, read: ReadPem) -> io::Result<Self> {
        let in_use = Material::load(certificate, key, authority, read, TrustedTime::default())?;
        Ok(Self::of([certificate, key, authority], read, in_use))
    }

    /// For `files` that cannot be used: begins with copies of the certificate and the authority, and with the present
    /// key. A reload reads the files themselves.
    pub fn load_copies(files: [&Path; 3], copies: [&Path; 2], read: ReadPem) -> io::Result<Self> {
        let in_use = Material::load(copies[0], files[1], copies[1], read, TrustedTime::default())?;
        Ok(Self::of(files, read, in_use))
    }

    fn of(files: [&Path; 3], read: ReadPem, in_use: Material) -> Self {
        let [certificate, key, authority] = files.map(Path::to_owned);
        Self::Mutual(Arc::new(Mutual { certificate, key, authority, read, in_use: RwLock::new(in_use) }))
    }

    /// From now on, no wrong wall clock makes this voter reject a certificate. `read` returns the time since 1970 that
    /// the voters share, or `None` while this one does not have it.
    pub fn set_trusted_time(&self, read: impl Fn() -> Option<Duration> + Send + Sync + 'static) {
        if let Self::Mutual(mutual) = self {
            mutual.in_use().trusted.set(Box::new(read));
        }
    }

    /// `None`: there is no TLS.
    pub fn dates(&self) -> Option<Dates> {
        match self {
            Self::Loopback => None,
            Self::Mutual(mutual) => Some(mutual.in_use().dates),
        }
    }

    /// Whether the other voters accept this certificate for voter `id`.
    pub fn is_for(&self, id: u64) -> bool {
        match self {
            Self::Loopback => true,
            Self::Mutual(mutual) => mutual.in_use().names.contains(&node_name(id)),
        }
    }

    /// Reads the files again. New connections use their content. `Err`: the former certificates stay in use.
    pub fn reload(&self) -> io::Result<()> {
        let Self::Mutual(mutual) = self else { return Ok(()) };
        let next =
            Material::load(&mutual.certificate, &mutual.key, &mutual.authority, mutual.read, mutual.in_use().trusted)?;
        // With another voter's certificate, every peer would reject new connections.
        let missing = mutual.in_use().names.into_iter().find(|name| !next.names.contains(name));
        if let Some(missing) = missing {
            return Err(unreadable(&mutual.certificate, &format!("it is not for {missing}, as the one in use is")));
        }
        *mutual.in_use.write() = next;
        Ok(())
    }

    /// Whether these voters may communicate this way: plain TCP is allowed only on one machine.
    pub fn is_enough_for(&self, voters: &[SocketAddr]) -> bool {
        match self {
            Self::Mutual(_) => true,
            Self::Loopback => voters.iter().all(|address| is_loopback(address.ip())),
        }
    }

    /// Connects to voter `id`. Its certificate must name it.
    pub(super) async fn connect(&self, id: u64, socket: TcpStream) -> io::Result<Box<dyn Stream>> {
        match self {
            Self::Loopback => Ok(Box::new(socket)),
            Self::Mutual(mutual) => {
                let name = ServerName::try_from(node_name(id)).map_err(io::Error::other)?;
                let connecting = mutual.in_use().connector.connect(name, socket);
                Ok(Box::new(connecting.await?))
            }
        }
    }

    /// The stream, and the names in the peer's certificate; `None`: without TLS there are none.
    pub(super) async fn accept(&self, socket: TcpStream) -> io::Result<(Box<dyn Stream>, Option<Vec<String>>)> {
        match self {
            Self::Loopback if !is_loopback(socket.peer_addr()?.ip()) => {
                Err(io::Error::new(io::ErrorKind::PermissionDenied, "without TLS only from this machine"))
            }
            Self::Loopback => Ok((Box::new(socket), None)),
            Self::Mutual(mutual) => {
                let accepting = mutual.in_use().acceptor.accept(socket);
                let stream = accepting.await?;
                let names = stream.get_ref().1.peer_certificates().and_then(|chain| names_of(chain.first()?));
                Ok((Box::new(stream), Some(names.unwrap_or_default())))
            }
        }
    }
}

fn is_loopback(ip: IpAddr) -> bool {
    ip.is_loopback()
}

fn names_of(certificate: &CertificateDer<'_>) -> Option<Vec<String>> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    let names = certificate.subject_alternative_name().ok()??;
    let name = |name: &GeneralName<'_>| match name {
        GeneralName::DNSName(name) => Some(name.to_ascii_lowercase()),
        _ => None,
    };
    Some(names.value.general_names.iter().filter_map(name).collect())
}

fn unreadable(path: &Path, reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, format!("{}: {reason}", path.display()))
}
