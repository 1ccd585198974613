//! TLS with OpenSSL, for front ends that have no cipher suite in common with rustls.
//!
//! Windows Server 2012 R2 with an RSA certificate offers only CBC, static RSA and DHE suites. The oldest front
//! ends support only TLS 1.0. This engine is used only if an administrator configures it. A release has it; other
//! builds need the feature `legacy-tls`.

use std::net::IpAddr;
use std::path::Path;
use std::pin::Pin;
use std::{fmt, io};

pub use openssl::error::ErrorStack;
use openssl::pkey::PKey;
use openssl::ssl::{
    self, ErrorCode, Ssl, SslContext, SslContextBuilder, SslMethod, SslMode, SslOptions, SslRef, SslSessionCacheMode,
    SslVerifyMode, SslVersion,
};
use openssl::x509::store::X509StoreBuilder;
use openssl::x509::verify::{X509CheckFlags, X509VerifyFlags};
use openssl::x509::{X509, X509PurposeId, X509VerifyResult};
use tokio::net::TcpStream;
use tokio_openssl::SslStream;

use super::certificate::{Weak, judge_client};
use super::client_tls::{ClientPem, ClientTlsOptions};
use super::rustls_engine::certificates;
use super::tls::{Material, Pem, Pending, Reloading};
use super::{
    CertificateFacts, ClientCertificates, FileForm, Refused, Reloaded, Secured, Stream, TlsClient, TlsEngine, TlsError,
    TlsOptions, TlsRefused, TlsVersion,
};

/// The type inside [`Stream`].
pub type LegacyStream = SslStream<TcpStream>;

/// The engine for old front ends. Sessions are never resumed, as with [`RustlsEngine`](super::RustlsEngine).
pub struct LegacyEngine(Reloading<Contexts>);

/// OpenSSL's settings for accepted and for opened connections, and the certificate that they present.
struct Contexts {
    server: SslContext,
    client: SslContext,
    certificate: Vec<u8>,
}

impl LegacyEngine {
    pub fn new(options: TlsOptions) -> Result<Self, TlsError> {
        Ok(Self(Reloading::new(options)?))
    }

    /// Checks the client's certificate after OpenSSL has verified its chain and dates.
    fn judge(&self, ssl: &SslRef) -> Result<Vec<String>, Refused> {
        let options = &self.0.options;
        if options.clients == ClientCertificates::NotRequested {
            return Ok(Vec::new());
        }
        let Some(certificate) = ssl.peer_certificate() else {
            // If a certificate is required, OpenSSL has already refused the client.
            return Ok(Vec::new());
        };
        let der = certificate.to_der().map_err(|_| Refused::CertificateInvalid)?;
        let names = judge_client(&der, options.client_purpose, &options.client_names_allowed)?;
        let chain = ssl.verified_chain().ok_or(Refused::CertificateInvalid)?;
        let between = chain.len().saturating_sub(2);
        for intermediate in chain.iter().skip(1).take(between) {
            let der = intermediate.to_der().map_err(|_| Refused::CertificateInvalid)?;
            let purposes = CertificateFacts::parse(&der).ok_or(Refused::CertificateInvalid)?.purposes;
            if purposes.is_present && !purposes.allow_client(options.client_purpose) {
                return Err(Refused::CertificateWrongPurpose);
            }
        }
        Ok(names)
    }
}

impl fmt::Debug for LegacyEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LegacyEngine").field("options", &self.0.options).finish_non_exhaustive()
    }
}

impl TlsClient for LegacyEngine {
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> Pending<'a, io::Result<Secured>> {
        Box::pin(async move { shake_hands(&self.0.current().client, host, socket).await })
    }

    fn reload(&self) -> Result<Reloaded, TlsError> {
        self.0.reload()
    }
}

impl TlsEngine for LegacyEngine {
    fn accept(&self, socket: TcpStream) -> Pending<'_, Result<Secured, TlsRefused>> {
        Box::pin(async move {
            let broken =
                |error: ErrorStack| TlsRefused { reason: Refused::HandshakeFailed, detail: Some(error.into()) };
            let ssl = Ssl::new(&self.0.current().server).map_err(broken)?;
            let mut tls = SslStream::new(ssl, socket).map_err(broken)?;
            if let Err(error) = Pin::new(&mut tls).accept().await {
                let reason = reason_of(&error, tls.ssl().verify_result());
                let weak = weak(tls.ssl()).filter(|weak| weak.reason() == reason);
                let detail =
                    weak.map_or_else(|| into_io(error), |weak| io::Error::new(io::ErrorKind::InvalidData, weak));
                return Err(TlsRefused { reason, detail: Some(detail) });
            }
            let names = self.judge(tls.ssl())?;
            Ok(Secured { stream: Stream::legacy(tls), names })
        })
    }

    fn certificate(&self) -> CertificateFacts {
        self.0.certificate()
    }
}

/// Does the handshake as the client. The server's certificate must contain `host`.
async fn shake_hands(context: &SslContext, host: &str, socket: TcpStream) -> io::Result<Secured> {
    let mut ssl = Ssl::new(context)?;
    let rule = ssl.param_mut();
    rule.set_hostflags(X509CheckFlags::NO_PARTIAL_WILDCARDS);
    match host.parse::<IpAddr>() {
        Ok(address) => rule.set_ip(address)?,
        Err(_) if host.is_empty() => return Err(io::ErrorKind::InvalidInput.into()),
        Err(_) => {
            rule.set_host(host)?;
            ssl.set_hostname(host)?;
        }
    }
    let mut tls = SslStream::new(ssl, socket)?;
    if let Err(error) = Pin::new(&mut tls).connect().await {
        let verified = tls.ssl().verify_result();
        if verified == X509VerifyResult::OK {
            return Err(into_io(error));
        }
        if let Some(weak) = weak(tls.ssl())
            && is_weak(verified)
        {
            return Err(io::Error::new(io::ErrorKind::InvalidData, weak));
        }
        return Err(io::Error::new(io::ErrorKind::InvalidData, verified));
    }
    let der = tls.ssl().peer_certificate().and_then(|certificate| certificate.to_der().ok());
    let names = der.and_then(|der| CertificateFacts::parse(&der)).map_or(Vec::new(), |facts| facts.names);
    Ok(Secured { stream: Stream::legacy(tls), names })
}

/// The client side only, for one server. OpenSSL accepts a certificate that is itself in the store, and checks
/// the common name if there is no other name.
pub(super) struct LegacyClient(SslContext);

impl LegacyClient {
    pub(super) fn new(pem: &ClientPem, options: &ClientTlsOptions) -> Result<Self, TlsError> {
        let mut context = SslContext::builder(SslMethod::tls())?;
        // TLS 1.0 and 1.1 sign with SHA-1, which OpenSSL 3 accepts only at level 0.
        context.set_security_level(0);
        let mut store = X509StoreBuilder::new()?;
        for authority in parsed(&certificates(&pem.authorities, &options.authorities)?, &options.authorities)? {
            store.add_cert(authority)?;
        }
        store.set_flags(X509VerifyFlags::PARTIAL_CHAIN)?;
        context.set_cert_store(store.build());
        if let (Some((certificate, key)), Some((certificate_path, key_path))) = (&pem.own, &options.own) {
            let chain = parsed(&certificates(certificate, certificate_path)?, certificate_path)?;
            let key = PKey::private_key_from_pem_callback(key, |_| Ok(0))
                .map_err(|_| TlsError::NoKey { path: key_path.clone() })?;
            context.set_certificate(&chain[0])?;
            for intermediate in &chain[1..] {
                context.add_extra_chain_cert(intermediate.clone())?;
            }
            context
                .set_private_key(&key)
                .and_then(|()| context.check_private_key())
                .map_err(|_| TlsError::KeyMismatch)?;
        }
        context.set_min_proto_version(Some(SslVersion::TLS1))?;
        context.set_session_cache_mode(SslSessionCacheMode::OFF);
        context.set_verify(SslVerifyMode::PEER);
        Ok(Self(context.build()))
    }

    pub(super) async fn connect(&self, host: &str, socket: TcpStream) -> io::Result<Secured> {
        shake_hands(&self.0, host, socket).await
    }
}

fn into_io(error: ssl::Error) -> io::Error {
    error.into_io_error().unwrap_or_else(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// The first weakness in the certificates that the peer has sent.
fn weak(ssl: &SslRef) -> Option<Weak> {
    // The chain of a client does not contain its own certificate.
    let peer_leaf = ssl.peer_certificate().and_then(|certificate| certificate.to_der().ok());
    let chain = ssl.peer_cert_chain().into_iter().flatten().filter_map(|certificate| certificate.to_der().ok());
    let chain: Vec<Vec<u8>> = peer_leaf.into_iter().chain(chain).collect();
    Weak::in_chain(chain.iter().map(Vec::as_slice), std::iter::empty())
}

/// Whether a key of the peer or of an authority is too short, or a signature too weak, for the security level.
fn is_weak(verified: X509VerifyResult) -> bool {
    matches!(verified.as_raw(), 66..=68)
}

/// `X509_V_ERR_*` and `SSL_R_*` by number; the crate has no names for them.
fn reason_of(error: &ssl::Error, verified: X509VerifyResult) -> Refused {
    const NO_CERTIFICATE: i32 = 199;
    const UNEXPECTED_EOF: i32 = 294;
    match verified.as_raw() {
        0 => {}
        9 => return Refused::CertificateNotYetValid,
        10 => return Refused::CertificateExpired,
        // No issuer, self-signed, or not signed by the issuer of that name (7: another key under a known name).
        2 | 7 | 18..=21 => return Refused::CertificateUnknownIssuer,
        26 => return Refused::CertificateWrongPurpose,
        66 | 67 => return Refused::CertificateShortKey,
        68 => return Refused::CertificateWeakSignature,
        _ => return Refused::CertificateInvalid,
    }
    let has_reason =
        |code| error.ssl_error().is_some_and(|stack| stack.errors().iter().any(|one| one.reason_code() == code));
    if has_reason(NO_CERTIFICATE) {
        Refused::CertificateMissing
    } else if error.code() == ErrorCode::SYSCALL || error.io_error().is_some() || has_reason(UNEXPECTED_EOF) {
        Refused::ClosedEarly
    } else {
        Refused::HandshakeFailed
    }
}

impl Material for Contexts {
    fn build(pem: &Pem, options: &TlsOptions) -> Result<Self, TlsError> {
        let chain = certificates(&pem.certificate, &options.files.certificate)?;
        let certificate = chain[0].to_vec();
        let chain = parsed(&chain, &options.files.certificate)?;
        let authorities = certificates(&pem.authorities, &options.files.authorities)?;
        let authorities = parsed(&authorities, &options.files.authorities)?;
        FileForm::of_key(&pem.key).map_err(|form| TlsError::Form { path: options.files.key.clone(), form })?;
        // The callback prevents OpenSSL from asking for a passphrase on the terminal.
        let key = PKey::private_key_from_pem_callback(&pem.key, |_| Ok(0))
            .map_err(|_| TlsError::NoKey { path: options.files.key.clone() })?;

        let context = || -> Result<SslContextBuilder, TlsError> {
            let mut context = SslContext::builder(SslMethod::tls())?;
            // Without a list of our own, the machine's openssl.cnf could leave out suites that old front ends need.
            context.set_cipher_list(options.legacy_ciphers.as_deref().unwrap_or("DEFAULT"))?;
            if options.version_min < TlsVersion::Tls12 || options.weak_certificates {
                // TLS 1.0, TLS 1.1 and old certificates use SHA-1, which OpenSSL 3 accepts at level 0 only.
                context.set_security_level(0);
            }
            // After the level, because an old pool's authority has signed our certificate too.
            context.set_certificate(&chain[0])?;
            for intermediate in &chain[1..] {
                context.add_extra_chain_cert(intermediate.clone())?;
            }
            context
                .set_private_key(&key)
                .and_then(|()| context.check_private_key())
                .map_err(|_| TlsError::KeyMismatch)?;
            let mut store = X509StoreBuilder::new()?;
            for authority in &authorities {
                store.add_cert(authority.clone())?;
            }
            context.set_cert_store(store.build());
            context.set_min_proto_version(Some(match options.version_min {
                TlsVersion::Tls10 => SslVersion::TLS1,
                TlsVersion::Tls11 => SslVersion::TLS1_1,
                TlsVersion::Tls12 => SslVersion::TLS1_2,
                TlsVersion::Tls13 => SslVersion::TLS1_3,
            }))?;
            context.set_session_cache_mode(SslSessionCacheMode::OFF);
            context.set_options(SslOptions::NO_TICKET | SslOptions::NO_RENEGOTIATION);
            context.set_num_tickets(0)?;
            // Frees the record buffers of idle flows.
            context.set_mode(SslMode::RELEASE_BUFFERS);
            Ok(context)
        };

        let mut server = context()?;
        for authority in &authorities {
            server.add_client_ca(authority)?;
        }
        server.set_verify(match options.clients {
            ClientCertificates::NotRequested => SslVerifyMode::NONE,
            ClientCertificates::Optional => SslVerifyMode::PEER,
            ClientCertificates::Required => SslVerifyMode::PEER | SslVerifyMode::FAIL_IF_NO_PEER_CERT,
        });
        // `LegacyEngine::judge` checks the purposes: OpenSSL's own check refuses clients with serverAuth only.
        server.verify_param_mut().set_purpose(X509PurposeId::ANY)?;
        let mut client = context()?;
        client.set_verify(SslVerifyMode::PEER);
        Ok(Self { server: server.build(), client: client.build(), certificate })
    }

    fn certificate(&self) -> &[u8] {
        &self.certificate
    }
}

fn parsed(chain: &[impl AsRef<[u8]>], path: &Path) -> Result<Vec<X509>, TlsError> {
    let bad = |_| TlsError::BadCertificate { path: path.to_owned() };
    chain.iter().map(|der| X509::from_der(der.as_ref()).map_err(bad)).collect()
}
