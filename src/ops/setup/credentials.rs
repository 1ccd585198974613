//! Creates and renews the key and the certificates of one machine.

use std::net::IpAddr;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_config::{Config, PairFile, PairFolder};
use lyncpin_node::clock::seconds_until;
use lyncpin_node::store::cluster_node::certificates::node_name;
use rcgen::{KeyPair, SubjectPublicKeyInfo};
use x509_parser::extensions::GeneralName;
use x509_parser::pem::parse_x509_pem;

use super::authority::{Authority, CertificateError, DAY_S, new_key};

const VALID_DAYS: u32 = 365;
/// A certificate with less time left is renewed. So a witness may be switched off for this long.
const RENEW_DAYS: u64 = 180;

#[derive(Clone)]
pub struct Credentials {
    pub folder: PairFolder,
}

impl Credentials {
    /// `None`: the administrator provides the certificates.
    pub fn from_config(config: &Config) -> Option<Self> {
        PairFolder::of(config).map(|folder| Self { folder })
    }

    pub fn key(&self) -> Result<KeyPair, CertificateError> {
        Ok(KeyPair::from_pem(&self.folder.read(PairFile::MachineKey)?)?)
    }

    /// Keeps the key of an interrupted set-up.
    pub fn create_key(&self) -> Result<KeyPair, CertificateError> {
        if !self.folder.path(PairFile::MachineKey).exists() {
            self.folder.write(PairFile::MachineKey, &new_key()?.serialize_pem())?;
        }
        self.key()
    }

    /// Fails on a witness.
    pub fn authority(&self) -> Result<Authority, CertificateError> {
        Authority::from_pem(self.folder.read(PairFile::Authority)?, self.folder.read(PairFile::AuthorityKey)?)
    }

    /// The certificate of a voter, for its public key in PEM.
    pub fn certify_voter(&self, number: u32, public_key: &str) -> Result<String, CertificateError> {
        self.authority()?.issue(&SubjectPublicKeyInfo::from_pem(public_key)?, &[node_name(number.into())], VALID_DAYS)
    }

    pub(crate) fn is_voter_due(&self) -> bool {
        self.days_left(PairFile::VoterCertificate, &[]) < RENEW_DAYS
    }

    /// Issues the certificate of the pages if it is missing, is due, or has other names.
    pub fn renew_page(&self, names: &[String]) -> Result<(), CertificateError> {
        if self.days_left(PairFile::PageCertificate, names) < RENEW_DAYS {
            let certificate = self.authority()?.issue(&self.key()?, names, VALID_DAYS)?;
            self.folder.write(PairFile::PageCertificate, &certificate)?;
        }
        Ok(())
    }

    /// Whether a certificate begins later than this machine's clock shows.
    pub(crate) fn is_early(&self, file: PairFile) -> bool {
        let begins_in_s = |pem: String| {
            let (_, pem) = parse_x509_pem(pem.as_bytes()).ok()?;
            Some(seconds_until(pem.parse_x509().ok()?.validity().not_before.timestamp()))
        };
        self.folder.read(file).ok().and_then(begins_in_s).is_some_and(|seconds| seconds > 0)
    }

    /// 0: the certificate cannot be read, is not valid now, or has other names than these, if any are given.
    pub(crate) fn days_left(&self, file: PairFile, names: &[String]) -> u64 {
        if self.is_early(file) && !mutant(Mutant::EarlyCertificateKept) {
            return 0;
        }
        self.folder.read(file).ok().and_then(|pem| seconds_left(&pem, names)).unwrap_or_default() / DAY_S
    }
}

/// The names under which browsers reach the node at `host`: also the pair's name and address, and those in `[phone_page] nodes`.
pub fn page_names(config: &Config, host: &str) -> Vec<String> {
    let nodes = config.phone_page.nodes.iter().filter_map(|origin| origin.strip_prefix("https://")?.split(':').next());
    let mut names: Vec<String> = [config.sip.fqdn.as_str(), host].into_iter().chain(nodes).map(str::to_owned).collect();
    names.extend(config.pair_address.ip.map(|address| address.to_string()));
    names.dedup();
    names
}

fn seconds_left(pem: &str, names: &[String]) -> Option<u64> {
    let (_, pem) = parse_x509_pem(pem.as_bytes()).ok()?;
    let certificate = pem.parse_x509().ok()?;
    let present = &certificate.subject_alternative_name().ok()??.value.general_names;
    let is_covered = |name: &String| match name.parse() {
        Ok(IpAddr::V4(address)) => present.contains(&GeneralName::IPAddress(&address.octets())),
        Ok(IpAddr::V6(address)) => present.contains(&GeneralName::IPAddress(&address.octets())),
        Err(_) => present.contains(&GeneralName::DNSName(name)),
    };
    let left_s = u64::try_from(seconds_until(certificate.validity().not_after.timestamp())).ok()?;
    // Browsers reject a certificate with a former name, because the authority that they trust is limited to the present ones.
    let has_no_other = names.is_empty() || present.len() <= names.len();
    (has_no_other && names.iter().all(is_covered)).then_some(left_s)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_certificate_of_the_pages_changes_only_with_its_names() {
        let data = tempfile::tempdir().unwrap();
        let credentials = Credentials { folder: PairFolder::below(data.path()) };
        let authority = Authority::create("test", 1).unwrap();
        credentials.folder.write(PairFile::Authority, &authority.certificate).unwrap();
        credentials.folder.write(PairFile::AuthorityKey, &authority.key).unwrap();
        credentials.create_key().unwrap();
        let renewed = |name: &str| {
            credentials.renew_page(&[name, "10.0.0.1", "fd00::1"].map(str::to_owned)).unwrap();
            credentials.folder.read(PairFile::PageCertificate).unwrap()
        };
        let first = renewed("one.contoso.com");
        assert_eq!(renewed("one.contoso.com"), first);
        let second = renewed("two.contoso.com");
        assert_ne!(second, first);
        credentials.renew_page(&["two.contoso.com".to_owned()]).unwrap();
        assert_ne!(credentials.folder.read(PairFile::PageCertificate).unwrap(), second);
    }
}
