//! The configuration file of one machine. The site's settings are in the store.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;

use lyncpin_proto::config::{PairFile, PairFolder};
use lyncpin_site::setup::admission::SharedKeys;
use lyncpin_site::setup::token::MachineRole;
use lyncpin_site::setup::{ADMIN_PORT, VOTER_PORT};
use toml::Value;

/// Beside the configuration.
pub(super) const ADMIN_TOKEN: &str = "admin-token";

pub(super) struct MachineFile {
    pub role: MachineRole,
    pub number: u32,
    pub address: IpAddr,
    pub shared: SharedKeys,
}

/// The listener for `lyncpin ctl`. Machines of a trial on one computer differ only in their loopback address.
pub(super) fn ctl_address(address: IpAddr) -> SocketAddr {
    match address.is_loopback() {
        true => SocketAddr::new(address, ADMIN_PORT + 1),
        false => SocketAddr::from((Ipv4Addr::LOCALHOST, ADMIN_PORT)),
    }
}

impl MachineFile {
    pub fn text(&self, data_dir: &Path) -> String {
        let Self { number, address, shared, .. } = self;
        let (role, page) = match self.role {
            MachineRole::Node => ("data", PairFile::PageCertificate),
            MachineRole::Witness => ("witness", PairFile::VoterCertificate),
        };
        let quoted = |path: &Path| Value::from(path.display().to_string());
        let [cert, key, ca, page] = [PairFile::VoterCertificate, PairFile::MachineKey, PairFile::Authority, page]
            .map(|file| quoted(&PairFolder::below(data_dir).path(file)));
        let [cluster, pace, without_quorum] =
            [&shared.cluster, &shared.pace, &shared.without_quorum].map(|text| Value::from(text.as_str()));
        let [voter, admin] = [VOTER_PORT, ADMIN_PORT].map(|port| SocketAddr::new(*address, port));
        let (data_dir, ctl) = (quoted(data_dir), ctl_address(*address));
        let trusted_peers = Value::from(shared.trusted_peers.clone());
        format!(
            r#"# This machine only. Change the site's settings on the admin page, or with `lyncpin ctl config`.

[node]
id = {number}
data_dir = {data_dir}
stored_settings = true

[cluster]
name = {cluster}
pace = {pace}
without_quorum = {without_quorum}

# The other machines are in the pair's data.
[[cluster.voter]]
id = {number}
address = "{voter}"
role = "{role}"

# The service renews the certificates at these paths.
[cluster.tls]
cert = {cert}
key = {key}
ca = {ca}

[admin]
# The first one is for `lyncpin ctl`.
listen = ["tcp://{ctl}", "tls://{admin}"]
trusted_peers = {trusted_peers}
secret_file = "{ADMIN_TOKEN}"
cert = {page}
key = {key}

[log]
format = "json"
"#
        )
    }
}
