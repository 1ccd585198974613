//! Verification of peers' certificates for rustls: webpki's path building with our rules for purpose, name and weak
//! signatures.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, OtherError, RootCertStore, SignatureScheme};
use webpki::{EndEntityCert, ExtendedKeyUsageValidator, KeyPurposeId, KeyPurposeIdIter};

use super::certificate::{Weak, judge_client};
use super::{ClientPurpose, NamePattern, TlsError};

/// Path building by webpki, with our own checks of purpose and name.
///
/// rustls' own verifier requires clientAuth if there is an extended key usage, which most certificates of Lync
/// front ends do not have. It also accepts a certificate without any purpose.
#[derive(Debug)]
pub(super) struct ClientVerifier {
    pub roots: Arc<RootCertStore>,
    /// The certificates of the roots, because [`RootCertStore`] does not keep all of their data.
    pub authorities: Arc<[CertificateDer<'static>]>,
    pub hints: Vec<DistinguishedName>,
    pub algorithms: WebPkiSupportedAlgorithms,
    pub purpose: ClientPurpose,
    pub names_allowed: Vec<NamePattern>,
    pub is_mandatory: bool,
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        EndEntityCert::try_from(end_entity)
            .and_then(|certificate| {
                certificate
                    .verify_for_usage(
                        self.algorithms.all,
                        &self.roots.roots,
                        intermediates,
                        now,
                        PathPurpose(self.purpose),
                        None,
                        None,
                    )
                    .map(drop)
            })
            .map_err(|error| {
                let is_of_signature = is_of_signature(&error);
                explained(certificate_error(error), is_of_signature, end_entity, intermediates, &self.authorities)
            })?;
        // The path is valid, but the handshake would fail: it checks a signature by this key.
        if let Some(weak) = Weak::key_of(end_entity) {
            return Err(weak_error(weak));
        }
        match judge_client(end_entity, self.purpose, &self.names_allowed) {
            Ok(_) => Ok(ClientCertVerified::assertion()),
            Err(reason) => Err(CertificateError::Other(OtherError(Arc::new(reason))).into()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// rustls' own verifier for servers. If a certificate is refused because it is weak, the error names the weakness.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    inner: Arc<WebPkiServerVerifier>,
    authorities: Arc<[CertificateDer<'static>]>,
}

impl ServerVerifier {
    pub fn new(
        roots: Arc<RootCertStore>,
        provider: Arc<CryptoProvider>,
        authorities: Arc<[CertificateDer<'static>]>,
    ) -> Result<Self, TlsError> {
        let inner = WebPkiServerVerifier::builder_with_provider(roots, provider).build();
        let inner = inner.map_err(|error| TlsError::Rustls(rustls::Error::General(error.to_string())))?;
        Ok(Self { inner, authorities })
    }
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
        let verified = self.inner.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now);
        let verified = verified.map_err(|error| {
            use CertificateError::{BadSignature, UnsupportedSignatureAlgorithmContext as Unsupported};
            let is_of_signature = matches!(error, rustls::Error::InvalidCertificate(BadSignature | Unsupported { .. }));
            explained(error, is_of_signature, end_entity, intermediates, &self.authorities)
        })?;
        Weak::key_of(end_entity).map_or(Ok(verified), |weak| Err(weak_error(weak)))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.inner.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.inner.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}

/// Replaces a signature error by the weakness that caused it. Other errors stay as they are.
fn explained(
    error: rustls::Error,
    is_of_signature: bool,
    end_entity: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    authorities: &[CertificateDer<'_>],
) -> rustls::Error {
    let chain = std::iter::once(end_entity).chain(intermediates).map(AsRef::as_ref);
    let authorities = authorities.iter().map(AsRef::as_ref);
    let weak = if is_of_signature { Weak::in_chain(chain, authorities) } else { None };
    weak.map_or(error, weak_error)
}

fn weak_error(weak: Weak) -> rustls::Error {
    CertificateError::Other(OtherError(Arc::new(weak))).into()
}

fn is_of_signature(error: &webpki::Error) -> bool {
    use webpki::Error::{
        InvalidSignatureForPublicKey, UnsupportedSignatureAlgorithmContext,
        UnsupportedSignatureAlgorithmForPublicKeyContext,
    };
    matches!(
        error,
        InvalidSignatureForPublicKey
            | UnsupportedSignatureAlgorithmContext(_)
            | UnsupportedSignatureAlgorithmForPublicKeyContext(_)
    )
}

/// Checks the purposes along the path: an intermediate certificate that names purposes restricts those below
/// it. A certificate without purposes passes here. [`judge_client`] checks the client's own certificate.
struct PathPurpose(ClientPurpose);

const SERVER_AUTH: KeyPurposeId<'static> = KeyPurposeId::new(&[0x2b, 6, 1, 5, 5, 7, 3, 1]);
const CLIENT_AUTH: KeyPurposeId<'static> = KeyPurposeId::new(&[0x2b, 6, 1, 5, 5, 7, 3, 2]);
const ANY: KeyPurposeId<'static> = KeyPurposeId::new(&[0x55, 0x1d, 0x25, 0]);

impl ExtendedKeyUsageValidator for PathPurpose {
    fn validate(&self, purposes: KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        let mut present = Vec::new();
        for purpose in purposes {
            let purpose = purpose?;
            let server_will_do = self.0 == ClientPurpose::ClientOrServerAuth && purpose == SERVER_AUTH;
            if purpose == CLIENT_AUTH || purpose == ANY || server_will_do {
                return Ok(());
            }
            present.push(purpose.to_decoded_oid());
        }
        if present.is_empty() {
            return Ok(());
        }
        let required = webpki::KeyUsage::client_auth();
        Err(webpki::Error::RequiredEkuNotFoundContext(webpki::RequiredEkuNotFoundContext { required, present }))
    }
}

/// Keeps the distinctions that the counters and the TLS alert need.
fn certificate_error(error: webpki::Error) -> rustls::Error {
    use webpki::Error as Bad;
    rustls::Error::InvalidCertificate(match error {
        Bad::CertExpired { time, not_after } => CertificateError::ExpiredContext { time, not_after },
        Bad::InvalidCertValidity => CertificateError::Expired,
        Bad::CertNotValidYet { time, not_before } => CertificateError::NotValidYetContext { time, not_before },
        // An authority with a known name but another key is not the known authority.
        Bad::UnknownIssuer | Bad::InvalidSignatureForPublicKey => CertificateError::UnknownIssuer,
        Bad::RequiredEkuNotFoundContext(_) => CertificateError::InvalidPurpose,
        Bad::BadDer | Bad::BadDerTime | Bad::TrailingData(_) => CertificateError::BadEncoding,
        other => CertificateError::Other(OtherError(Arc::new(other))),
    })
}
