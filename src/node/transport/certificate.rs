//! The content of a certificate, and the check of a client's certificate.

use std::fmt;
use std::path::Path;

use lyncpin_config::{files, pem};
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::public_key::PublicKey;

use super::rustls_engine::certificates;
use super::{NamePattern, Refused, TlsError};

/// The content of a certificate. The verifier decides whether to trust it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CertificateFacts {
    /// DNS names of the subjectAltName, lower case. The subject's CN counts only in a certificate without any
    /// subjectAltName (RFC 6125 §6.4.4). In a company CA, users may choose their display name, which becomes
    /// the CN of their own certificate. They must not become a front end by choosing its name.
    pub names: Vec<String>,
    /// Seconds since 1970, UTC.
    pub not_after_unix_s: i64,
    pub purposes: Purposes,
}

/// The extended key usage (RFC 5280 §4.2.1.12).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Purposes {
    pub is_present: bool,
    pub any: bool,
    pub client_auth: bool,
    pub server_auth: bool,
}

/// The purpose that a client certificate must allow in its extended key usage.
///
/// Lync's own certificate request contains serverAuth only, and front ends use that certificate as clients,
/// too. `ClientOrServerAuth` accepts it. The chain, the dates and the name are still checked. Only the check
/// that the certificate is meant for clients is omitted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientPurpose {
    /// The certificate must contain clientAuth or anyExtendedKeyUsage. One without purposes is refused.
    #[default]
    ClientAuth,
    /// serverAuth is accepted, too, and so is a certificate without purposes.
    ClientOrServerAuth,
}

impl CertificateFacts {
    /// Reads the first certificate of a PEM file.
    pub fn of_file(path: &Path) -> Result<Self, TlsError> {
        let bytes = files::read(path).map_err(|source| TlsError::Read { path: path.to_owned(), source })?;
        let chain = certificates(&pem(bytes), path)?;
        let facts = chain.first().and_then(|der| Self::parse(der));
        facts.ok_or_else(|| TlsError::BadCertificate { path: path.to_owned() })
    }

    /// `None`: not a certificate, or one with an extension that cannot be decoded.
    pub(crate) fn parse(der: &[u8]) -> Option<Self> {
        let (rest, certificate) = X509Certificate::from_der(der).ok()?;
        if !rest.is_empty() {
            return None;
        }
        for extension in certificate.extensions() {
            if matches!(extension.parsed_extension(), ParsedExtension::ParseError { .. }) {
                return None;
            }
        }

        let purposes = match certificate.extended_key_usage().ok()? {
            Some(extension) => {
                let usage = extension.value;
                Purposes {
                    is_present: true,
                    any: usage.any,
                    client_auth: usage.client_auth,
                    server_auth: usage.server_auth,
                }
            }
            None => Purposes::default(),
        };
        let names = names_in(&certificate)?;
        Some(Self { names, not_after_unix_s: certificate.validity().not_after.timestamp(), purposes })
    }
}

/// See [`CertificateFacts::names`]. `None`: the subjectAltName is invalid.
fn names_in(certificate: &X509Certificate<'_>) -> Option<Vec<String>> {
    let mut names = Vec::new();
    if let Some(alternative) = certificate.subject_alternative_name().ok()? {
        for name in &alternative.value.general_names {
            if let GeneralName::DNSName(name) = name {
                names.push(name.to_ascii_lowercase());
            }
        }
    } else if let Some(common_name) = certificate.subject().iter_common_name().last()
        && let Ok(name) = common_name.as_str()
    {
        names.push(name.to_ascii_lowercase());
    }
    names.retain(|name| is_name(name));
    names.dedup();
    Some(names)
}

fn is_name(text: &str) -> bool {
    !text.is_empty()
        && text.len() <= 253
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.' | b'*'))
}

impl Purposes {
    /// Whether a client may use a certificate with these purposes.
    pub fn allow_client(self, purpose: ClientPurpose) -> bool {
        match purpose {
            ClientPurpose::ClientAuth => self.client_auth || self.any,
            ClientPurpose::ClientOrServerAuth => self.client_auth || self.any || self.server_auth || !self.is_present,
        }
    }
}

/// Checks a client's own certificate after its chain has been verified. Returns the peer's names.
pub(super) fn judge_client(
    der: &[u8],
    purpose: ClientPurpose,
    names_allowed: &[NamePattern],
) -> Result<Vec<String>, Refused> {
    let facts = CertificateFacts::parse(der).ok_or(Refused::CertificateInvalid)?;
    if !facts.purposes.allow_client(purpose) {
        return Err(Refused::CertificateWrongPurpose);
    }
    let admitted = |name: &String| names_allowed.iter().any(|pattern| pattern.admits(name));
    if names_allowed.contains(&NamePattern::Any) || facts.names.iter().any(admitted) {
        Ok(facts.names)
    } else {
        Err(Refused::CertificateNameNotAllowed)
    }
}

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

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, SanType};

    use super::*;

    fn facts(change: impl FnOnce(&mut CertificateParams)) -> CertificateFacts {
        let mut params = CertificateParams::default();
        change(&mut params);
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        CertificateFacts::parse(certificate.der()).unwrap()
    }

    #[test]
    fn the_common_name_counts_only_without_a_subject_alternative_name() {
        let alone = facts(|params| params.distinguished_name.push(DnType::CommonName, "FE01.contoso.com"));
        assert_eq!(alone.names, ["fe01.contoso.com"]);
        let beside_dns = facts(|params| {
            params.distinguished_name.push(DnType::CommonName, "pool.contoso.com");
            params.subject_alt_names.push(SanType::DnsName("FE02.contoso.com".try_into().unwrap()));
        });
        assert_eq!(beside_dns.names, ["fe02.contoso.com"]);
        // A person's certificate: a display name of their choice, and their mail address beside it.
        let person = facts(|params| {
            params.distinguished_name.push(DnType::CommonName, "fe01.contoso.com");
            params.subject_alt_names.push(SanType::Rfc822Name("mallory@contoso.com".try_into().unwrap()));
        });
        assert_eq!(person.names, Vec::<String>::new());
    }

    #[test]
    fn a_common_name_that_is_no_dns_name_is_no_name() {
        let person = facts(|params| params.distinguished_name.push(DnType::CommonName, "Alice Example"));
        assert_eq!(person.names, Vec::<String>::new());
    }

    #[test]
    fn the_client_purpose_is_required_if_so_configured() {
        use ClientPurpose::{ClientAuth, ClientOrServerAuth};
        let cases = [
            (vec![], false, true),
            (vec![ExtendedKeyUsagePurpose::ClientAuth], true, true),
            (vec![ExtendedKeyUsagePurpose::Any], true, true),
            (vec![ExtendedKeyUsagePurpose::ServerAuth], false, true),
            (vec![ExtendedKeyUsagePurpose::CodeSigning], false, false),
        ];
        for (usages, strict, relaxed) in cases {
            let purposes = facts(|params| params.extended_key_usages = usages.clone()).purposes;
            assert_eq!(purposes.allow_client(ClientAuth), strict, "{usages:?}");
            assert_eq!(purposes.allow_client(ClientOrServerAuth), relaxed, "{usages:?}");
        }
    }

    #[test]
    fn an_invalid_certificate_has_no_facts() {
        assert_eq!(CertificateFacts::parse(b""), None);
        assert_eq!(CertificateFacts::parse(b"0\x82\x01\x00garbage"), None);
    }
}
