//! The TLS interface for listener and connector, and certificates that are reloaded while the gateway runs.

use std::future::Future;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use arc_swap::{ArcSwap, ArcSwapOption};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use lyncpin_cluster::peer::crypto_provider;
use lyncpin_config::pem;
use parking_lot::Mutex;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
use rustls::sign::{CertifiedKey, Signer};
use rustls::{ServerConfig, SignatureScheme};
use tokio::net::TcpStream;

use super::client_tls::read_pem;
use super::rustls_engine::{certificates, key_error};
use super::{CertificateFacts, ClientPurpose, FileForm, NamePattern, Refused, RustlsEngine, Stream};
use crate::clock::seconds_until;
use crate::runtime::spawn_blocking;

/// The TLS settings of a listener and of outgoing connections.
#[derive(Clone, Debug)]
pub struct TlsOptions {
    pub files: TlsFiles,
    /// Whether clients must send a certificate. Default: required.
    pub clients: ClientCertificates,
    /// The purpose that a client's certificate must have. Default: clientAuth.
    pub client_purpose: ClientPurpose,
    /// Allowed names in client certificates. Default: none. A single `*` allows every certificate of a trusted
    /// authority.
    pub client_names_allowed: Vec<NamePattern>,
    /// Default: TLS 1.2. Anything older needs the legacy engine.
    pub version_min: TlsVersion,
    /// OpenSSL cipher list up to TLS 1.2, for the legacy engine only. Default: OpenSSL's own.
    pub legacy_ciphers: Option<String>,
    /// Accept certificates with SHA-1 signatures or short RSA keys. Legacy engine only. Default: no.
    pub weak_certificates: bool,
}

/// PEM files. The certificate file holds our certificate first, then its intermediates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
    /// The authorities for clients, and for the servers we connect to. No others are trusted, not even the
    /// system's.
    pub authorities: PathBuf,
}

impl TlsFiles {
    /// Whether a listener could use them.
    pub fn check(&self) -> Result<(), TlsError> {
        RustlsEngine::new(TlsOptions::new(self.clone())).map(drop)
    }
}

/// Whether a listener requests a certificate from its clients (mutual TLS).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientCertificates {
    /// Not requested. Only the address allow-list decides.
    NotRequested,
    /// Requested, but not required. A client that sends one must send a valid one.
    Optional,
    #[default]
    Required,
}

/// A version of the TLS protocol. Older versions compare as less.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum TlsVersion {
    Tls10,
    Tls11,
    #[default]
    Tls12,
    Tls13,
}

impl TlsOptions {
    pub fn new(files: TlsFiles) -> Self {
        Self {
            files,
            clients: ClientCertificates::default(),
            client_purpose: ClientPurpose::default(),
            client_names_allowed: Vec::new(),
            version_min: TlsVersion::default(),
            legacy_ciphers: None,
            weak_certificates: false,
        }
    }
}

/// Our certificate, key or authorities cannot be used. At a start, the listener does not start. At a reload,
/// the former files stay in use, and an administrator must check the new ones.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("{} cannot be read", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("{} {form}", path.display())]
    Form { path: PathBuf, form: FileForm },
    #[error("{} is not PEM", path.display())]
    Pem { path: PathBuf, source: rustls::pki_types::pem::Error },
    #[error("{} holds no certificate", path.display())]
    NoCertificate { path: PathBuf },
    #[error("{} holds a certificate that cannot be read", path.display())]
    BadCertificate { path: PathBuf },
    #[error("{} holds no key, or one under a passphrase", path.display())]
    NoKey { path: PathBuf },
    #[error("this machine trusts no authority; install the package ca-certificates")]
    NoAuthorities,
    #[error("the key does not belong to the certificate, which must come first in its file")]
    KeyMismatch,
    #[error("the key must be RSA with 2,048 to 4,096 bits, ECDSA with the curve P-256 or P-384, or Ed25519")]
    UnsupportedKey,
    #[error("the new certificate has already expired; the one in use stays")]
    Expired { not_after_unix_s: i64 },
    #[error("TLS 1.0 and 1.1 need the legacy engine")]
    VersionNeedsLegacy,
    #[error("rustls rejects the configuration")]
    Rustls(#[from] rustls::Error),
    #[cfg(feature = "legacy-tls")]
    #[error("OpenSSL rejects the configuration")]
    OpenSsl(#[from] super::legacy::ErrorStack),
}

impl TlsError {
    /// The file that caused the error, if it is a single one.
    pub fn path(&self) -> Option<&Path> {
        match self {
            Self::Read { path, .. }
            | Self::Form { path, .. }
            | Self::Pem { path, .. }
            | Self::NoCertificate { path }
            | Self::BadCertificate { path }
            | Self::NoKey { path } => Some(path),
            _ => None,
        }
    }

    /// How an administrator can fix it.
    pub fn remedy(&self, files: &TlsFiles) -> String {
        let (certificate, key) = (files.certificate.display(), files.key.display());
        match self {
            Self::Read { .. } => "check the path and its permissions".to_owned(),
            Self::Form { path, form } => form.remedy(path),
            Self::KeyMismatch => format!(
                "these must print the same: openssl x509 -noout -pubkey -in {certificate}; openssl pkey -pubout -in {key}"
            ),
            Self::Expired { .. } => "renew the certificate".to_owned(),
            Self::VersionNeedsLegacy => "set legacy = true in [sip.tls], or min_version = \"1.2\"".to_owned(),
            Self::Pem { path, .. }
            | Self::NoCertificate { path }
            | Self::BadCertificate { path }
            | Self::NoKey { path } => {
                format!("PEM begins with -----BEGIN; `file {}` shows its format", path.display())
            }
            _ => format!(
                "look at both: openssl x509 -noout -text -in {certificate}; openssl pkey -noout -text -in {key}"
            ),
        }
    }
}

/// The result of reading the certificate files again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reloaded {
    Unchanged,
    /// New connections use the new files. Open connections keep the old ones.
    Changed,
}

/// A successful handshake.
#[derive(Debug)]
pub struct Secured {
    pub stream: Stream,
    /// See [`Peer::names`](super::Peer::names).
    pub names: Vec<String>,
}

/// A failed handshake. The socket is closed.
#[derive(Debug)]
pub struct TlsRefused {
    pub reason: Refused,
    /// The error of the TLS library, for the log.
    pub detail: Option<io::Error>,
}

pub(super) type Pending<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// TLS to servers. The caller must set a deadline.
pub trait TlsClient: fmt::Debug + Send + Sync {
    /// Does the handshake as the client. The server's certificate must contain `host`. Ours is sent if the
    /// server requests it.
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> Pending<'a, io::Result<Secured>>;

    /// Reloads the files. After an error the old ones stay in use. Blocks on the file system.
    fn reload(&self) -> Result<Reloaded, TlsError>;
}

/// TLS in both directions, with any TLS library.
pub trait TlsEngine: TlsClient {
    /// Does the handshake as the server, and checks the client's certificate.
    fn accept(&self, socket: TcpStream) -> Pending<'_, Result<Secured, TlsRefused>>;

    /// Our own certificate that is in use.
    fn certificate(&self) -> CertificateFacts;
}

/// Reloads the files every `period` if their content has changed. Runs until dropped. `report` is called once
/// for each change and for each new error. If the next reload fails with the same error, that is not reported.
pub async fn watch(engine: Arc<dyn TlsClient>, period: Duration, mut report: impl FnMut(Result<(), TlsError>)) {
    let mut last_error = None;
    loop {
        tokio::time::sleep(period).await;
        let looking = Arc::clone(&engine);
        match spawn_blocking(move || looking.reload()).await {
            Ok(Ok(Reloaded::Changed)) => {
                last_error = None;
                report(Ok(()));
            }
            Ok(Ok(Reloaded::Unchanged)) => last_error = None,
            Ok(Err(error)) => {
                let text = error.to_string();
                if last_error.as_ref() != Some(&text) {
                    last_error = Some(text);
                    report(Err(error));
                }
            }
            // The runtime is shutting down, or the reload panicked. The panic hook has reported that.
            Err(_) => {}
        }
    }
}

/// The files' content, read together.
pub(super) struct Pem {
    pub(super) certificate: Vec<u8>,
    pub(super) key: Vec<u8>,
    pub(super) authorities: Vec<u8>,
}

impl Pem {
    fn read(files: &TlsFiles) -> Result<Self, TlsError> {
        Ok(Self {
            certificate: read_pem(&files.certificate)?,
            key: read_pem(&files.key)?,
            authorities: read_pem(&files.authorities)?,
        })
    }

    /// Detects a change without keeping a second copy of the key.
    fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        (&self.certificate, &self.key, &self.authorities).hash(&mut hasher);
        hasher.finish()
    }
}

/// The data that an engine builds from the files.
pub(super) trait Material: Sized + Send + Sync {
    fn build(pem: &Pem, options: &TlsOptions) -> Result<Self, TlsError>;

    /// Our certificate, DER.
    fn certificate(&self) -> &[u8];
}

/// Material that can be replaced while connections use it. Each accept loads it once.
pub(super) struct Reloading<M> {
    pub(super) options: TlsOptions,
    current: ArcSwap<M>,
    fingerprint: Mutex<u64>,
}

impl<M: Material> Reloading<M> {
    pub(super) fn new(options: TlsOptions) -> Result<Self, TlsError> {
        let pem = Pem::read(&options.files)?;
        let material = M::build(&pem, &options)?;
        if CertificateFacts::parse(material.certificate()).is_none() {
            return Err(TlsError::BadCertificate { path: options.files.certificate });
        }
        Ok(Self { options, current: ArcSwap::from_pointee(material), fingerprint: Mutex::new(pem.fingerprint()) })
    }

    pub(super) fn current(&self) -> Arc<M> {
        self.current.load_full()
    }

    pub(super) fn certificate(&self) -> CertificateFacts {
        CertificateFacts::parse(self.current().certificate()).expect("it was parsed before it was put in use")
    }

    pub(super) fn reload(&self) -> Result<Reloaded, TlsError> {
        let mut fingerprint = self.fingerprint.lock();
        let pem = Pem::read(&self.options.files)?;
        if pem.fingerprint() == *fingerprint {
            return Ok(Reloaded::Unchanged);
        }
        let material = M::build(&pem, &self.options)?;
        let facts = CertificateFacts::parse(material.certificate())
            .ok_or_else(|| TlsError::BadCertificate { path: self.options.files.certificate.clone() })?;
        if seconds_until(facts.not_after_unix_s) < 0 {
            return Err(TlsError::Expired { not_after_unix_s: facts.not_after_unix_s });
        }
        self.current.store(Arc::new(material));
        *fingerprint = pem.fingerprint();
        Ok(Reloaded::Changed)
    }
}

// A certificate that a listener shows for the names that it covers. All other clients get the listener's own one.

/// A chain with its key.
#[derive(Debug)]
pub struct ServerCertificate {
    certified: Arc<CertifiedKey>,
    pub facts: CertificateFacts,
}

impl ServerCertificate {
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let [chain_file, key_file] = ["the certificate's file", "the key's file"].map(Path::new);
        let chain = certificates(&pem(chain.to_vec()), chain_file)?;
        let facts = CertificateFacts::parse(&chain[0]).ok_or(TlsError::BadCertificate { path: chain_file.into() })?;
        FileForm::of_key(key).map_err(|form| TlsError::Form { path: key_file.into(), form })?;
        let key =
            PrivateKeyDer::from_pem_slice(key).map_err(|source| TlsError::Pem { path: key_file.into(), source })?;
        let certified = CertifiedKey::from_der(chain, key, &crypto_provider()).map_err(key_error)?;
        Ok(Self { certified: Arc::new(certified), facts })
    }

    /// Only the certificates, whatever else their file had.
    pub fn chain_pem(&self) -> String {
        let block =
            |der| format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64_STANDARD.encode(der));
        self.certified.cert.iter().map(block).collect()
    }

    /// Whether a browser accepts it for this name.
    pub fn covers(&self, name: &str) -> bool {
        let certificate = self.certified.end_entity_cert().and_then(ParsedCertificate::try_from);
        match (certificate, ServerName::try_from(name)) {
            (Ok(certificate), Ok(name)) => verify_server_name(&certificate, &name).is_ok(),
            _ => false,
        }
    }
}

/// Shared by the listeners. A change applies to new connections, and closes none.
#[derive(Clone, Debug, Default)]
pub struct PreferredCertificate(Arc<ArcSwapOption<ServerCertificate>>);

impl PreferredCertificate {
    pub fn set(&self, certificate: Option<ServerCertificate>) {
        self.0.store(certificate.map(Arc::new));
    }

    pub fn current(&self) -> Option<Arc<ServerCertificate>> {
        self.0.load_full()
    }

    /// The settings for one handshake.
    pub(super) fn applied_to(&self, own: &Arc<ServerConfig>) -> Arc<ServerConfig> {
        let Some(preferred) = self.current() else { return own.clone() };
        let mut config = ServerConfig::clone(own);
        config.cert_resolver = Arc::new(ByName { preferred, own: own.cert_resolver.clone() });
        Arc::new(config)
    }
}

#[derive(Debug)]
struct ByName {
    preferred: Arc<ServerCertificate>,
    own: Arc<dyn ResolvesServerCert>,
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        if hello.server_name().is_some_and(|name| self.preferred.covers(name)) {
            Some(self.preferred.certified.clone())
        } else {
            self.own.resolve(hello)
        }
    }
}

/// A certificate with its RSA key, for signatures outside TLS.
pub struct SigningKey {
    /// The certificate, as DER.
    pub certificate: Vec<u8>,
    signer: Box<dyn Signer>,
}

impl SigningKey {
    /// Reads two PEM files. `None`: the key is not RSA.
    pub(crate) fn read(certificate: &Path, key: &Path) -> Result<Option<Self>, TlsError> {
        let (chain, pem) = (certificates(&read_pem(certificate)?, certificate)?, read_pem(key)?);
        FileForm::of_key(&pem).map_err(|form| TlsError::Form { path: key.to_owned(), form })?;
        let der =
            PrivateKeyDer::from_pem_slice(&pem).map_err(|source| TlsError::Pem { path: key.to_owned(), source })?;
        let pair = CertifiedKey::from_der(chain, der, &crypto_provider()).map_err(key_error)?;
        let certificate = pair.end_entity_cert()?.to_vec();
        Ok(pair.key.choose_scheme(&[SignatureScheme::RSA_PSS_SHA256]).map(|signer| Self { certificate, signer }))
    }

    /// PS256 (RFC 7518 §3.5).
    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, TlsError> {
        Ok(self.signer.sign(message)?)
    }
}
