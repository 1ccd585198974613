//! Certificates that can be forged: signed with SHA-1 or MD5, or with a short RSA key.

use std::fmt;

use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::public_key::PublicKey;

use super::Refused;

/// Minimum size of an RSA key in bits. OpenSSL's `x509 -text` shows it as "Public-Key: (1024 bit)".
const RSA_BITS_MIN: usize = 2048;

/// Signature algorithms by object identifier, as `x509 -text` names them.
const WEAK_SIGNATURES: [(&str, &str); 5] = [
    ("1.2.840.113549.1.1.4", "md5WithRSAEncryption"),
    ("1.2.840.113549.1.1.5", "sha1WithRSAEncryption"),
    ("1.3.14.3.2.29", "sha1WithRSA"),
    ("1.2.840.10040.4.3", "dsa-with-SHA1"),
    ("1.2.840.10045.4.1", "ecdsa-with-SHA1"),
];

/// Why a certificate is refused although its authority is trusted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) struct Weak {
    subject: String,
    kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    Signature(&'static str),
    Key { bits: usize },
}

impl fmt::Display for Weak {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { subject, kind } = self;
        match kind {
            Kind::Signature(name) => write!(f, "the certificate of {subject} is signed with {name}")?,
            Kind::Key { bits } => write!(f, "the certificate of {subject} has an RSA key of {bits} bits")?,
        }
        f.write_str("; issue a new one, or see weak_certificates in [sip.tls]")
    }
}

impl Weak {
    pub fn reason(&self) -> Refused {
        match self.kind {
            Kind::Signature(_) => Refused::CertificateWeakSignature,
            Kind::Key { .. } => Refused::CertificateShortKey,
        }
    }

    /// The first weakness in the chain from a peer's certificate to the authorities. The authorities' own
    /// signatures do not count.
    pub fn in_chain<'c>(
        chain: impl Iterator<Item = &'c [u8]>,
        authorities: impl Iterator<Item = &'c [u8]> + Clone,
    ) -> Option<Self> {
        chain.filter_map(parsed).find_map(|certificate| {
            let is_issuer = |authority: &X509Certificate<'_>| authority.subject() == certificate.issuer();
            let issuer = || authorities.clone().filter_map(parsed).filter(is_issuer).find_map(|one| short_key(&one));
            weak_signature(&certificate).or_else(|| short_key(&certificate)).or_else(issuer)
        })
    }

    pub fn key_of(certificate: &[u8]) -> Option<Self> {
        short_key(&parsed(certificate)?)
    }
}

fn parsed(der: &[u8]) -> Option<X509Certificate<'_>> {
    X509Certificate::from_der(der).ok().map(|(_, certificate)| certificate)
}

fn weak_signature(certificate: &X509Certificate<'_>) -> Option<Weak> {
    let used = certificate.signature_algorithm.algorithm.to_id_string();
    let (_, name) = WEAK_SIGNATURES.iter().find(|(id, _)| *id == used)?;
    let is_root = certificate.subject() == certificate.issuer();
    (!is_root).then(|| Weak { subject: certificate.subject().to_string(), kind: Kind::Signature(name) })
}

fn short_key(certificate: &X509Certificate<'_>) -> Option<Weak> {
    let Ok(PublicKey::RSA(key)) = certificate.public_key().parsed() else { return None };
    let bits = key.key_size();
    (bits < RSA_BITS_MIN).then(|| Weak { subject: certificate.subject().to_string(), kind: Kind::Key { bits } })
}
