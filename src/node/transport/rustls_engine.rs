//! TLS 1.2 and 1.3 by rustls.

use std::sync::Arc;
use std::{fmt, io};

use lyncpin_cluster::peer::crypto_provider;
use rustls::client::Resumption;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::{
    CertificateError, ClientConfig, InconsistentKeys, OtherError, RootCertStore, ServerConfig, SupportedProtocolVersion,
};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::certificate::Weak;
use super::tls::{Material, Pem, Pending, Reloading};
use super::verifier::{ClientVerifier, ServerVerifier};
use super::{
    CertificateFacts, ClientCertificates, FileForm, PreferredCertificate, Refused, Reloaded, Secured, Stream,
    TlsClient, TlsEngine, TlsError, TlsOptions, TlsRefused, TlsVersion,
};

/// The default engine: TLS 1.2 and 1.3, with forward secrecy only.
///
/// Sessions are never resumed. A resumed session would rely on an earlier check of the certificate, perhaps
/// against authorities that have been removed since. Flows here stay open for days.
pub struct RustlsEngine {
    files: Reloading<Configs>,
    preferred: PreferredCertificate,
}

struct Configs {
    server: Arc<ServerConfig>,
    client: Arc<ClientConfig>,
    certificate: CertificateDer<'static>,
}

impl RustlsEngine {
    pub fn new(options: TlsOptions) -> Result<Self, TlsError> {
        Self::preferring(options, PreferredCertificate::default())
    }

    pub fn preferring(options: TlsOptions, preferred: PreferredCertificate) -> Result<Self, TlsError> {
        Ok(Self { files: Reloading::new(options)?, preferred })
    }
}

impl fmt::Debug for RustlsEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RustlsEngine").field("options", &self.files.options).finish_non_exhaustive()
    }
}

impl TlsClient for RustlsEngine {
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> Pending<'a, io::Result<Secured>> {
        Box::pin(async move {
            let name = ServerName::try_from(host.to_owned())
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
            let connector = TlsConnector::from(Arc::clone(&self.files.current().client));
            let tls = connector.connect(name, socket).await.map_err(with_plain_message)?;
            let names = names_of(tls.get_ref().1.peer_certificates());
            Ok(Secured { stream: Stream::tls(tls), names })
        })
    }

    fn reload(&self) -> Result<Reloaded, TlsError> {
        self.files.reload()
    }
}

impl TlsEngine for RustlsEngine {
    fn accept(&self, socket: TcpStream) -> Pending<'_, Result<Secured, TlsRefused>> {
        Box::pin(async move {
            let acceptor = TlsAcceptor::from(self.preferred.applied_to(&self.files.current().server));
            let tls = acceptor
                .accept(socket)
                .await
                .map_err(|error| TlsRefused { reason: reason_of(&error), detail: Some(with_plain_message(error)) })?;
            let names = names_of(tls.get_ref().1.peer_certificates());
            Ok(Secured { stream: Stream::tls(tls), names })
        })
    }

    fn certificate(&self) -> CertificateFacts {
        self.files.certificate()
    }
}

fn names_of(chain: Option<&[CertificateDer<'_>]>) -> Vec<String> {
    chain.and_then(<[_]>::first).and_then(|der| CertificateFacts::parse(der)).map_or(Vec::new(), |facts| facts.names)
}

/// The weakness of a certificate, if it caused the error.
fn weak(error: &io::Error) -> Option<&Weak> {
    match error.get_ref()?.downcast_ref::<rustls::Error>()? {
        rustls::Error::InvalidCertificate(CertificateError::Other(OtherError(other))) => other.downcast_ref(),
        _ => None,
    }
}

/// rustls embeds our text about a certificate in its own. An administrator needs only ours.
fn with_plain_message(error: io::Error) -> io::Error {
    weak(&error).cloned().map_or(error, |weak| io::Error::new(io::ErrorKind::InvalidData, weak))
}

fn reason_of(error: &io::Error) -> Refused {
    use CertificateError as Bad;
    if matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset) {
        return Refused::ClosedEarly;
    }
    if let Some(weak) = weak(error) {
        return weak.reason();
    }
    match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
        Some(rustls::Error::NoCertificatesPresented) => Refused::CertificateMissing,
        Some(rustls::Error::InvalidCertificate(bad)) => match bad {
            Bad::Expired | Bad::ExpiredContext { .. } => Refused::CertificateExpired,
            Bad::NotValidYet | Bad::NotValidYetContext { .. } => Refused::CertificateNotYetValid,
            Bad::UnknownIssuer => Refused::CertificateUnknownIssuer,
            Bad::InvalidPurpose | Bad::InvalidPurposeContext { .. } => Refused::CertificateWrongPurpose,
            Bad::Other(OtherError(other)) => {
                other.downcast_ref::<Refused>().copied().unwrap_or(Refused::CertificateInvalid)
            }
            _ => Refused::CertificateInvalid,
        },
        _ => Refused::HandshakeFailed,
    }
}

impl Material for Configs {
    fn build(pem: &Pem, options: &TlsOptions) -> Result<Self, TlsError> {
        let provider = crypto_provider();
        let versions: &[&SupportedProtocolVersion] = match options.version_min {
            TlsVersion::Tls10 | TlsVersion::Tls11 => return Err(TlsError::VersionNeedsLegacy),
            TlsVersion::Tls12 => &[&rustls::version::TLS13, &rustls::version::TLS12],
            TlsVersion::Tls13 => &[&rustls::version::TLS13],
        };
        let chain = certificates(&pem.certificate, &options.files.certificate)?;
        let certificate = chain[0].clone();
        let authorities = certificates(&pem.authorities, &options.files.authorities)?;
        let mut roots = RootCertStore::empty();
        for authority in &authorities {
            let added = roots.add(authority.clone());
            added.map_err(|_| TlsError::BadCertificate { path: options.files.authorities.clone() })?;
        }
        let (roots, authorities) = (Arc::new(roots), Arc::<[_]>::from(authorities));
        let key = || {
            let path = || options.files.key.clone();
            FileForm::of_key(&pem.key).map_err(|form| TlsError::Form { path: path(), form })?;
            PrivateKeyDer::from_pem_slice(&pem.key).map_err(|source| TlsError::Pem { path: path(), source })
        };

        let verifier: Arc<dyn ClientCertVerifier> = match options.clients {
            ClientCertificates::NotRequested => WebPkiClientVerifier::no_client_auth(),
            ClientCertificates::Optional | ClientCertificates::Required => Arc::new(ClientVerifier {
                hints: roots.subjects(),
                roots: Arc::clone(&roots),
                authorities: Arc::clone(&authorities),
                algorithms: provider.signature_verification_algorithms,
                purpose: options.client_purpose,
                names_allowed: options.client_names_allowed.clone(),
                is_mandatory: options.clients == ClientCertificates::Required,
            }),
        };
        let mut server = ServerConfig::builder_with_provider(Arc::<CryptoProvider>::clone(&provider))
            .with_protocol_versions(versions)?
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain.clone(), key()?)
            .map_err(key_error)?;
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;

        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(versions)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(ServerVerifier::new(roots, provider, authorities)?))
            .with_client_auth_cert(chain, key()?)
            .map_err(key_error)?;
        client.resumption = Resumption::disabled();
        Ok(Self { server: Arc::new(server), client: Arc::new(client), certificate })
    }

    fn certificate(&self) -> &[u8] {
        &self.certificate
    }
}

pub(super) fn key_error(error: rustls::Error) -> TlsError {
    match error {
        rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => TlsError::KeyMismatch,
        rustls::Error::General(_) => TlsError::UnsupportedKey,
        other => TlsError::Rustls(other),
    }
}

/// Returns at least one certificate.
pub(super) fn certificates(bytes: &[u8], path: &std::path::Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    FileForm::of_certificates(bytes).map_err(|form| TlsError::Form { path: path.to_owned(), form })?;
    let all: Vec<_> = CertificateDer::pem_slice_iter(bytes)
        .collect::<Result<_, pem::Error>>()
        .map_err(|source| TlsError::Pem { path: path.to_owned(), source })?;
    if all.is_empty() { Err(TlsError::NoCertificate { path: path.to_owned() }) } else { Ok(all) }
}
