//! Checks the dates of the voters' certificates so that no wrong clock locks a voter out.
//!
//! A certificate that is not valid yet is accepted: the cluster's authority has signed it, only by another clock. One
//! has expired if both the wall clock and the trusted time have passed its end. Until a process has a trusted time, the
//! beginning of its own certificate stands in for it.

use std::fmt;
use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{AlertDescription, CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use x509_parser::prelude::{FromDer, X509Certificate};

/// When the certificates in use are valid, in seconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dates {
    pub own: Option<RangeInclusive<u64>>,
    pub authorities: Vec<RangeInclusive<u64>>,
}

pub(super) fn validity(certificate: &CertificateDer<'_>) -> Option<RangeInclusive<u64>> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    let dates = [certificate.validity().not_before, certificate.validity().not_after];
    let [from, to] = dates.map(|date| u64::try_from(date.timestamp()).unwrap_or_default());
    Some(from..=to)
}

/// Why the TLS handshake with another voter has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TlsFailure {
    #[error("its certificate has expired")]
    Expired,
    #[error("it rejects this machine's certificate as expired")]
    OwnExpired,
    #[error("{0}")]
    Other(Box<str>),
}

impl TlsFailure {
    /// `None`: the error is not one of TLS.
    pub(super) fn from_io(error: &io::Error) -> Option<Self> {
        Some(match error.get_ref()?.downcast_ref::<Error>()? {
            Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => {
                Self::Expired
            }
            Error::AlertReceived(AlertDescription::CertificateExpired) => Self::OwnExpired,
            other => Self::Other(other.to_string().into()),
        })
    }
}

type ReadTime = Box<dyn Fn() -> Option<Duration> + Send + Sync>;

/// Reads the time since 1970 that the voters share. While it is not set, only the wall clock decides.
#[derive(Clone, Default)]
pub(super) struct TrustedTime(Arc<RwLock<Option<ReadTime>>>);

impl TrustedTime {
    pub fn set(&self, read: ReadTime) {
        *self.0.write() = Some(read);
    }
}

impl fmt::Debug for TrustedTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TrustedTime")
    }
}

/// A verifier that is given the time of this module's rule.
#[derive(Debug)]
pub(super) struct Dated<V: ?Sized> {
    pub verifier: Arc<V>,
    pub trusted: TrustedTime,
    pub own_begins_s: u64,
}

impl<V: ?Sized> Dated<V> {
    fn time(&self, leaf: &CertificateDer<'_>, chain: &[CertificateDer<'_>], wall: UnixTime) -> UnixTime {
        let trusted = self.trusted.0.read();
        let Some(read) = &*trusted else { return wall };
        let trusted_s = read().map_or(self.own_begins_s, |time| time.as_secs());
        let begins = chain.iter().filter_map(validity).chain(validity(leaf)).map(|valid| *valid.start());
        UnixTime::since_unix_epoch(Duration::from_secs(begins.fold(trusted_s.min(wall.as_secs()), u64::max)))
    }
}

/// The methods that both kinds of verifier have, and that do not depend on the time.
macro_rules! signatures_of_verifier {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            self.verifier.verify_tls12_signature(message, certificate, signature)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            self.verifier.verify_tls13_signature(message, certificate, signature)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.verifier.supported_verify_schemes()
        }
    };
}

impl ClientCertVerifier for Dated<dyn ClientCertVerifier> {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.verifier.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        wall: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.verifier.verify_client_cert(leaf, chain, self.time(leaf, chain, wall))
    }

    signatures_of_verifier!();
}

impl ServerCertVerifier for Dated<dyn ServerCertVerifier> {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        wall: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verifier.verify_server_cert(leaf, chain, name, ocsp, self.time(leaf, chain, wall))
    }

    signatures_of_verifier!();
}
