//! A certificate authority.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use lyncpin_node::clock::since_epoch;
use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DnType, ExtendedKeyUsagePurpose as Purpose, GeneralSubtree, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, NameConstraints, PublicKeyData, SerialNumber,
};
use x509_parser::pem::parse_x509_pem;

use super::random_bytes;

pub(crate) const DAY_S: u64 = 86_400;
/// No host has a name in this domain (RFC 6761 §6.4).
const NOWHERE: &str = "invalid";

#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("a certificate cannot be made: {0}")]
    Make(rcgen::Error),
}

/// The library's default is P-384. Its signatures take several times as long, and after a failover thousands of pages wait
/// for one each.
pub fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

impl From<rcgen::Error> for CertificateError {
    fn from(error: rcgen::Error) -> Self {
        Self::Make(error)
    }
}

pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// PEM.
    pub certificate: String,
    /// PEM.
    pub key: String,
}

impl Authority {
    pub fn create(name: &str, days: u32) -> Result<Self, CertificateError> {
        let key = new_key()?;
        let params = authority_params(&format!("Lyncpin {name}"), days)?;
        Self::from_pem(params.self_signed(&key)?.pem(), key.serialize_pem())
    }

    pub fn from_pem(certificate: String, key: String) -> Result<Self, CertificateError> {
        Ok(Self { issuer: Issuer::from_ca_cert_pem(&certificate, KeyPair::from_pem(&key)?)?, certificate, key })
    }

    /// A second certificate in PEM for the same subject and key. A client that trusts it accepts only servers with these
    /// DNS names and addresses. The first name is the subject of their certificates.
    pub fn limited_to(&self, names: &[String]) -> Result<String, CertificateError> {
        let unreadable = || rcgen::Error::CouldNotParseCertificate;
        let (_, pem) = parse_x509_pem(self.certificate.as_bytes()).map_err(|_| unreadable())?;
        let own = pem.parse_x509().map_err(|_| unreadable())?;
        let subject = own.subject().iter_common_name().find_map(|name| name.as_str().ok()).ok_or_else(unreadable)?;
        let mut params = authority_params(subject, 0)?;
        params.not_before = own.validity().not_before.to_datetime();
        params.not_after = own.validity().not_after.to_datetime();
        params.extended_key_usages = vec![Purpose::ServerAuth];
        params.name_constraints = Some(constraints(names));
        Ok(params.self_signed(self.issuer.key())?.pem())
    }

    /// A certificate in PEM for these DNS names and addresses, as a server and as a client.
    pub fn issue(&self, key: &impl PublicKeyData, names: &[String], days: u32) -> Result<String, CertificateError> {
        let mut params = params(names.first().map_or("", String::as_str), names, days)?;
        params.extended_key_usages = vec![Purpose::ServerAuth, Purpose::ClientAuth];
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(key, &self.issuer)?.pem())
    }
}

/// RFC 5280 §4.2.1.10. A type of name without a permitted subtree would be unlimited, so each type gets one.
fn constraints(names: &[String]) -> NameConstraints {
    let mut addresses = Vec::new();
    let mut hosts = Vec::new();
    for name in names {
        match name.parse::<IpAddr>() {
            Ok(address) => addresses.push(address),
            Err(_) => hosts.push(name.to_ascii_lowercase()),
        }
    }
    // A permitted name includes all names below it.
    let below = hosts.iter().map(|host| format!(".{host}"));
    let unused = below.filter(|below| !hosts.iter().any(|host| host.ends_with(below)));
    let excluded_subtrees = unused.map(GeneralSubtree::DnsName).collect();
    if hosts.is_empty() {
        // If a certificate has no DNS name, OpenSSL takes its subject for one.
        let subject = names.first().filter(|name| name.parse::<Ipv4Addr>().is_ok());
        hosts.push(subject.map_or(NOWHERE, String::as_str).to_owned());
    }
    if addresses.is_empty() {
        addresses.push(Ipv4Addr::UNSPECIFIED.into());
    }
    let only = |address: IpAddr| CidrSubnet::from_addr_prefix(address, if address.is_ipv4() { 32 } else { 128 });
    let mut permitted_subtrees = vec![GeneralSubtree::Rfc822Name(NOWHERE.to_owned())];
    permitted_subtrees.extend(hosts.into_iter().map(GeneralSubtree::DnsName));
    permitted_subtrees.extend(addresses.into_iter().map(only).map(GeneralSubtree::IpAddress));
    NameConstraints { permitted_subtrees, excluded_subtrees }
}

fn authority_params(subject: &str, days: u32) -> Result<CertificateParams, CertificateError> {
    let mut params = params(subject, &[], days)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

/// Valid from one hour ago, because clocks may differ.
fn params(subject: &str, names: &[String], days: u32) -> Result<CertificateParams, CertificateError> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, subject);
    // The default depends only on the key, which a renewal keeps. Firefox rejects a repeated number.
    params.serial_number = Some(SerialNumber::from_slice(&random_bytes::<16>()?));
    let now_s = since_epoch().as_secs();
    let epoch = rcgen::date_time_ymd(1970, 1, 1);
    params.not_before = epoch + Duration::from_secs(now_s.saturating_sub(3_600));
    params.not_after = epoch + Duration::from_secs(now_s + u64::from(days) * DAY_S);
    Ok(params)
}
