//! TLS to one configured server, with its authority in a file. Our own certificate is needed only if the server
//! requests one.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

use arc_swap::ArcSwap;
use lyncpin_cluster::peer::crypto_provider;
use lyncpin_config::{files, pem};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WantsClientCert, WebPkiServerVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::rustls_engine::certificates;
use super::tls::Pending;
use super::{CertificateFacts, FileForm, Reloaded, Secured, Stream, TlsClient, TlsError};

/// The TLS settings for one server. All files are PEM.
#[derive(Clone, Debug)]
pub struct ClientTlsOptions {
    /// The authorities for the server's certificate, or that certificate itself. No others are trusted, not
    /// even the system's.
    pub authorities: PathBuf,
    /// Our certificate with its intermediates, and its key.
    pub own: Option<(PathBuf, PathBuf)>,
    /// The name in the server's certificate. Default: the host that is connected to.
    pub server_name: Option<String>,
    /// OpenSSL instead of rustls, for servers with TLS 1.0 or old cipher suites.
    pub legacy: bool,
}

/// The client side of TLS, for servers we are configured to call.
pub struct ClientTls {
    options: ClientTlsOptions,
    current: ArcSwap<Loaded>,
}

/// The client's settings, as built from one reading of its files.
struct Loaded {
    engine: Engine,
    /// Hash of the files' content.
    fingerprint: u64,
}

/// The TLS library that opens the connections, with its settings.
enum Engine {
    Rustls(Arc<ClientConfig>),
    #[cfg(feature = "legacy-tls")]
    Legacy(super::legacy::LegacyClient),
}

/// The files' content.
pub(super) struct ClientPem {
    pub(super) authorities: Vec<u8>,
    /// Certificate and key.
    pub(super) own: Option<(Vec<u8>, Vec<u8>)>,
}

/// The server's certificate is not accepted.
#[derive(Debug, thiserror::Error)]
enum BadServer {
    #[error("{} does not vouch for the server's certificate", file.display())]
    UnknownIssuer { file: PathBuf },
    #[error("the server's certificate is for {}, not for {wanted}", if names.is_empty() { "no name" } else { names })]
    OtherName { wanted: String, names: String },
    #[error("the server's certificate has expired")]
    Expired,
}

impl ClientTls {
    /// Reads the files. Blocks on the file system.
    pub(crate) fn new(options: ClientTlsOptions) -> Result<Self, TlsError> {
        let loaded = Loaded::read(&options)?;
        Ok(Self { options, current: ArcSwap::from_pointee(loaded) })
    }

    /// Replaces the error by one that names what to check.
    fn explain(&self, error: io::Error, expected_name: &str) -> io::Error {
        let bad = match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
            Some(rustls::Error::InvalidCertificate(bad)) => bad,
            _ => return io::Error::new(error.kind(), format!("TLS: {error}")),
        };
        let bad = match bad {
            CertificateError::UnknownIssuer => BadServer::UnknownIssuer { file: self.options.authorities.clone() },
            CertificateError::NotValidForNameContext { presented, .. } => {
                BadServer::OtherName { wanted: expected_name.to_owned(), names: presented.join(", ") }
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => BadServer::Expired,
            _ => return io::Error::new(error.kind(), format!("TLS: {error}")),
        };
        io::Error::new(io::ErrorKind::InvalidData, bad)
    }
}

impl fmt::Debug for ClientTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientTls").field("options", &self.options).finish_non_exhaustive()
    }
}

impl TlsClient for ClientTls {
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> Pending<'a, io::Result<Secured>> {
        Box::pin(async move {
            let expected_name = self.options.server_name.as_deref().unwrap_or(host);
            let loaded = self.current.load_full();
            let config = match &loaded.engine {
                Engine::Rustls(config) => Arc::clone(config),
                #[cfg(feature = "legacy-tls")]
                Engine::Legacy(client) => return client.connect(expected_name, socket).await,
            };
            let name = ServerName::try_from(expected_name.to_owned())
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
            let tls = TlsConnector::from(config).connect(name, socket).await;
            let tls = tls.map_err(|error| self.explain(error, expected_name))?;
            let certificate = tls.get_ref().1.peer_certificates().and_then(<[_]>::first);
            let names =
                certificate.and_then(|der| CertificateFacts::parse(der)).map_or(Vec::new(), |facts| facts.names);
            Ok(Secured { stream: Stream::tls(tls), names })
        })
    }

    fn reload(&self) -> Result<Reloaded, TlsError> {
        let loaded = Loaded::read(&self.options)?;
        if loaded.fingerprint == self.current.load().fingerprint {
            return Ok(Reloaded::Unchanged);
        }
        self.current.store(Arc::new(loaded));
        Ok(Reloaded::Changed)
    }
}

impl Loaded {
    fn read(options: &ClientTlsOptions) -> Result<Self, TlsError> {
        let identity = match &options.own {
            Some((certificate, key)) => Some((read_pem(certificate)?, read_pem(key)?)),
            None => None,
        };
        let pem = ClientPem { authorities: read_pem(&options.authorities)?, own: identity };
        let mut hasher = DefaultHasher::new();
        (&pem.authorities, &pem.own).hash(&mut hasher);
        let engine = match options.legacy {
            false => Engine::Rustls(Arc::new(client_config(&pem, options)?)),
            #[cfg(feature = "legacy-tls")]
            true => Engine::Legacy(super::legacy::LegacyClient::new(&pem, options)?),
            #[cfg(not(feature = "legacy-tls"))]
            true => return Err(TlsError::VersionNeedsLegacy),
        };
        Ok(Self { engine, fingerprint: hasher.finish() })
    }
}

pub(super) fn read_pem(path: &Path) -> Result<Vec<u8>, TlsError> {
    let bytes = files::read(path).map_err(|source| TlsError::Read { path: path.to_owned(), source })?;
    Ok(pem(bytes))
}

fn client_config(pem: &ClientPem, options: &ClientTlsOptions) -> Result<ClientConfig, TlsError> {
    let authorities = certificates(&pem.authorities, &options.authorities)?;
    let Some(verifier) = ServerVerifier::new(authorities, Vec::new()) else {
        return Err(TlsError::BadCertificate { path: options.authorities.clone() });
    };
    let builder = verifier.into_builder()?;

    let mut config = match (&pem.own, &options.own) {
        (Some((certificate, key)), Some((certificate_path, key_path))) => {
            FileForm::of_key(key).map_err(|form| TlsError::Form { path: key_path.clone(), form })?;
            let key = PrivateKeyDer::from_pem_slice(key)
                .map_err(|source| TlsError::Pem { path: key_path.clone(), source })?;
            match builder.with_client_auth_cert(certificates(certificate, certificate_path)?, key) {
                Ok(config) => config,
                Err(rustls::Error::InconsistentKeys(_)) => return Err(TlsError::KeyMismatch),
                Err(other) => return Err(TlsError::Rustls(other)),
            }
        }
        _ => builder.with_no_client_auth(),
    };
    config.resumption = Resumption::disabled();
    Ok(config)
}

/// The rules of rustls, with two exceptions that phone systems need: many have a self-signed certificate, and
/// many have their name only in the common name. Both apply only if the administrator has named a file.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    /// `None`: every certificate is accepted.
    standard: Option<Arc<WebPkiServerVerifier>>,
    trusted: Vec<CertificateDer<'static>>,
}

impl ServerVerifier {
    /// `trusted`: those that the administrator has named. `None`: one of them is unusable, or there is none at all.
    pub fn new(trusted: Vec<CertificateDer<'static>>, of_machine: Vec<CertificateDer<'static>>) -> Option<Self> {
        let mut roots = RootCertStore::empty();
        for authority in &trusted {
            roots.add(authority.clone()).ok()?;
        }
        roots.add_parsable_certificates(of_machine);
        let standard = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), crypto_provider());
        Some(Self { standard: Some(standard.build().ok()?), trusted })
    }

    pub fn for_any_certificate() -> Self {
        Self { standard: None, trusted: Vec::new() }
    }

    pub fn into_builder(self) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, TlsError> {
        Ok(ClientConfig::builder_with_provider(crypto_provider())
            .with_protocol_versions(&[&rustls::version::TLS13, &rustls::version::TLS12])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(self)))
    }
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    crypto_provider().signature_verification_algorithms
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let Some(standard) = &self.standard else { return Ok(ServerCertVerified::assertion()) };
        let facts = || CertificateFacts::parse(end_entity).ok_or(CertificateError::BadEncoding);
        if self.trusted.iter().any(|trusted| trusted.as_ref() == end_entity.as_ref()) {
            // The administrator has configured this very certificate, so its names do not matter.
            let is_expired = facts()?.not_after_unix_s < i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
            if is_expired {
                return Err(CertificateError::Expired.into());
            }
            return Ok(ServerCertVerified::assertion());
        }

        let judged = standard.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now);
        // rustls checks the name last. So after this error, the chain, the dates and the purpose are valid.
        let is_only_name_wrong = matches!(
            judged,
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }
            ))
        );
        if !is_only_name_wrong || self.trusted.is_empty() {
            return judged;
        }
        // Unlike rustls, these names include the common name of a certificate without a subjectAltName.
        let has_name = facts()?.names.iter().any(|name| name.eq_ignore_ascii_case(&server_name.to_str()));
        if has_name { Ok(ServerCertVerified::assertion()) } else { judged }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signed, &algorithms())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signed, &algorithms())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        algorithms().supported_schemes()
    }
}
