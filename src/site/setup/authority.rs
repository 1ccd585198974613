//! A certificate authority.

use std::io;
use std::time::Duration;

use lyncpin_node::clock::since_epoch;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose as Purpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PublicKeyData, SerialNumber,
};

use super::random_bytes;

pub(crate) const DAY_S: u64 = 86_400;

#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("a certificate cannot be made: {0}")]
    Make(rcgen::Error),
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
        let key = KeyPair::generate()?;
        let mut params = params(&format!("Lyncpin {name}"), &[], days)?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        Self::from_pem(params.self_signed(&key)?.pem(), key.serialize_pem())
    }

    pub fn from_pem(certificate: String, key: String) -> Result<Self, CertificateError> {
        Ok(Self { issuer: Issuer::from_ca_cert_pem(&certificate, KeyPair::from_pem(&key)?)?, certificate, key })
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
