//! The files of a run: a configuration for each voter, the users, and the voters' certificates.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::{Path, PathBuf};

use lyncpin_lab::accounts::{row, users_csv};
pub use lyncpin_lab::pair::WITNESS;
use lyncpin_lab::pair::{self, Settings, csta_links};
use lyncpin_lab::workload::Mix;
use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, date_time_ymd};

use super::network::PAIR;
use super::{LiveError, name_servers, page, presence, virtual_ip, watched};

/// The first user's extension and device.
pub const FIRST: usize = 10_001;
pub const VOTERS: u32 = 3;
/// The cluster's name.
pub const CLUSTER: &str = "chaos";

/// Calls of the branch office that must survive every fault.
pub const BRANCH_CALLS: usize = 20;
/// Users of the branch office that dial out.
pub const BRANCH_CALLERS: usize = 4;
/// Its extensions: two for each call, and the callers'.
pub const BRANCH_PHONES: Range<usize> = 5_000..5_000 + 2 * BRANCH_CALLS + BRANCH_CALLERS;
/// The name of its phone system in the nodes' files.
const BRANCH_SYSTEM: &str = "branch";
/// The invariants find a session's owner by the requests at the PBX, where those of a standby would look the same.
const NO_STANDBY: &str = "standby_monitors = false\n";

/// The tasks of this many users.
pub fn mix_of(users: usize) -> Mix {
    Mix {
        asking: (users / 5).clamp(1, 16),
        callers: (users / 5).max(1),
        called: users / 5,
        talkers: (users / 10) & !1,
        churners: users / 20,
        switchers: users / 15,
    }
}

/// The addresses of all processes in a run.
#[derive(Clone, Debug)]
pub struct Addresses {
    pub pair: pair::Addresses,
    pub trusted: Vec<String>,
    /// The PBX links of each data node.
    pub links: Vec<Vec<SocketAddr>>,
    pub has_default_heartbeat: bool,
    pub has_names: bool,
    /// The Asterisk of the branch office.
    pub asterisk: Option<String>,
    /// The sections of both nodes for a contact centre and a Lync pool.
    pub presence: Option<String>,
    /// The section of each data node for the trunk.
    pub trunk: Vec<String>,
    pub has_page: bool,
    /// The sections of both nodes for watched phones, the webhook receiver and Teams.
    pub watched: Option<String>,
    /// The pair has an address of its own.
    pub has_address: bool,
    pub needs_tls: bool,
    pub has_witness: bool,
    pub serves_alone: bool,
    /// The load balancer that sends a PROXY header.
    pub proxy: Option<IpAddr>,
    /// Time limit of the nodes for the rest of a message.
    pub head_timeout_s: u64,
}

pub fn data_dir(folder: &Path, node: u32) -> PathBuf {
    folder.join(format!("data{node}"))
}

pub fn write(folder: &Path, users: usize, addresses: &Addresses) -> Result<(), LiveError> {
    fs::write(folder.join("users.csv"), all_users(users, addresses))?;
    if addresses.needs_tls {
        certificates(folder, "voters", VOTERS)?;
        // Another authority, for intruders with a certificate.
        certificates(folder, "strangers", 1)?;
    }
    if addresses.asterisk.is_some() {
        fs::write(folder.join("asterisk-secret"), "lab\n")?;
    }
    let sections = |node: u32| {
        let mut text = String::new();
        if addresses.needs_tls {
            text += &cluster_tls(node);
        }
        if let Some(links) = addresses.links.get(node as usize - 1) {
            text += &match addresses.has_default_heartbeat {
                // With the default back-off, a link would not be back before the next fault.
                true => csta_links(links, NO_STANDBY).replace("heartbeat_s = 1", "backoff_max_ms = 1000"),
                false => csta_links(links, NO_STANDBY),
            };
            text += &addresses.asterisk.as_deref().map(branch_link).unwrap_or_default();
            text += addresses.presence.as_deref().unwrap_or_default();
            text += addresses.watched.as_deref().unwrap_or_default();
            text += if addresses.has_page { page::SECTION } else { "" };
            text += addresses.trunk.get(node as usize - 1).map_or("", String::as_str);
            if addresses.has_address {
                text = text.replace(&format!("://{PAIR}:"), "://0.0.0.0:");
            }
        }
        if addresses.has_names { name_servers::with_names(text) } else { text }
    };
    let without_quorum = if addresses.serves_alone { "without_quorum = \"serve_alone\"" } else { "" };
    let balancers = addresses.proxy.map(|proxy| format!("balancers = [\"{proxy}\"]\n")).unwrap_or_default();
    let settings = Settings {
        store: "/store",
        cluster: format!("name = \"{CLUSTER}\"\n{without_quorum}"),
        has_witness: addresses.has_witness,
        front_ends: addresses.trusted.clone(),
        sip: format!("{balancers}[sip.limits]\nhead_timeout_s = {}", addresses.head_timeout_s),
        sections: Box::new(sections),
        ..Settings::default()
    };
    let mut listeners = addresses.pair;
    if addresses.has_address {
        listeners.sip.iter_mut().for_each(|sip| sip.set_ip(Ipv4Addr::UNSPECIFIED.into()));
    }
    pair::configure(folder, &listeners, &settings)?;
    if addresses.has_address {
        virtual_ip::configure(folder)?;
    }
    Ok((1..=VOTERS).try_for_each(|node| fs::create_dir_all(data_dir(folder, node)))?)
}

fn branch_link(host: &str) -> String {
    format!(
        "[[cti]]\nname = \"asterisk\"\nsystem = \"{BRANCH_SYSTEM}\"\naddress = \"ami://lyncpin@{host}\"\n\
         password_file = \"asterisk-secret\"\nheartbeat_s = 1\n"
    )
}

/// The users file. With further phone systems it includes their users, and names each user's phone system.
fn all_users(users: usize, addresses: &Addresses) -> String {
    let main = FIRST..FIRST + users;
    if addresses.has_page {
        let people = if addresses.watched.is_some() { watched::PHONES } else { page::PHONES };
        return people.fold(users_csv(main), |csv, extension| csv + &row(extension, &extension.to_string()));
    }
    if addresses.asterisk.is_none() && addresses.presence.is_none() {
        return users_csv(main);
    }
    let in_system = |system: &'static str| move |extension: usize| row(extension, &format!("{extension},{system}"));
    let branch = addresses.asterisk.iter().flat_map(|_| BRANCH_PHONES.map(in_system(BRANCH_SYSTEM)));
    let agents = addresses.presence.iter().flat_map(|_| presence::users());
    let all = main.map(in_system("")).chain(branch).chain(agents);
    all.fold("sip,line,device,system\n".to_owned(), |csv, row| csv + &row)
}

/// The section for the certificates named `voters`.
pub fn cluster_tls(node: u32) -> String {
    format!("[cluster.tls]\ncert = \"voters-{node}.pem\"\nkey = \"voters-{node}.key\"\nca = \"voters-ca.pem\"\n")
}

/// Of the kind that the product creates.
pub(super) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// Creates `NAME-ca.pem`, and `NAME-1.pem` with its key for each node.
pub fn certificates(folder: &Path, name: &str, count: u32) -> Result<(), LiveError> {
    let ca_key = new_key()?;
    fs::write(folder.join(format!("{name}-ca.pem")), authority().self_signed(&ca_key)?.pem())?;
    fs::write(folder.join(format!("{name}-ca.key")), ca_key.serialize_pem())?;
    let issuer = Issuer::new(authority(), ca_key);
    (1..=count).try_for_each(|node| leaf(folder, name, node, &issuer, Validity::Good))
}

fn authority() -> CertificateParams {
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca
}

/// Whether a certificate is valid now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    Good,
    /// It has expired.
    Over,
}

/// Creates a new certificate for a voter, with a new key, from the same authority.
pub fn certify(folder: &Path, node: u32, validity: Validity) -> Result<(), LiveError> {
    let ca_key = fs::read_to_string(folder.join("voters-ca.key"))?;
    let issuer = Issuer::new(authority(), KeyPair::from_pem(&ca_key)?);
    leaf(folder, "voters", node, &issuer, validity)
}

fn leaf(
    folder: &Path,
    name: &str,
    node: u32,
    issuer: &Issuer<'_, KeyPair>,
    validity: Validity,
) -> Result<(), LiveError> {
    let key = new_key()?;
    let mut params = CertificateParams::new(vec![format!("node-{node}.lyncpin.internal")])?;
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    if validity == Validity::Over {
        (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2021, 1, 1));
    }
    fs::write(folder.join(format!("{name}-{node}.pem")), params.signed_by(&key, issuer)?.pem())?;
    Ok(fs::write(folder.join(format!("{name}-{node}.key")), key.serialize_pem())?)
}
