//! The folders of this machine, and the files that a set-up writes there.
//!
//! A set-up never overwrites a store, or a configuration that an administrator has written.

use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt, chown, fchown};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::Args;
use lyncpin_config::{Cluster, Machine, PairFile, PairFolder, load, write_private_with};
use lyncpin_node::transport::source_address;
use lyncpin_ops::setup::admission::SharedKeys;
use lyncpin_ops::setup::credentials::{Credentials, page_names};
use lyncpin_ops::setup::token::MachineRole;
use lyncpin_ops::setup::{ADMIN_PORT, JOIN_PORT, PHONE_PAGE_PORT, SIP_PORT, VOTER_PORT, random_bytes};
use rustix::fs::{Access, access};
use rustix::process::geteuid;
use toml::Value;

use super::SetupError;
use super::restore::RestoreMark;
use crate::cli::installed::{CONFIG_DIR, DATA_DIR, config_name, package_user, restore_ownership};

/// One of these is in the data folder of a voter or a single node that has run.
const STORES: [&str; 2] = ["identity.json", "site"];

/// The options of a set-up that describe this machine.
#[derive(Debug, Args)]
pub(super) struct MachineOptions {
    /// The fixed address at which the other machines reach this one [default: by the routing table].
    #[arg(long, value_name = "IP")]
    address: Option<IpAddr>,
    /// Keep all files in this folder, and run without systemd. Needs neither the package nor root.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Only write the files. Start the service in your own way, then repeat the command without this option.
    #[arg(long)]
    pub no_start: bool,
}

impl MachineOptions {
    /// This machine's address on the route to `peer`. Fails if a port of the role is taken there.
    pub fn free_address(&self, role: MachineRole, peer: IpAddr) -> Result<IpAddr, SetupError> {
        let address = match self.address {
            Some(address) => address,
            None => source_address(peer).map_err(|_| SetupError::NoAddress)?,
        };
        if address.is_unspecified() {
            return Err(SetupError::NoAddress);
        }

        let ports: &[u16] = match role {
            MachineRole::Node => &[VOTER_PORT, ADMIN_PORT, JOIN_PORT, PHONE_PAGE_PORT, SIP_PORT],
            MachineRole::Witness => &[VOTER_PORT, ADMIN_PORT],
        };
        for address in ports.iter().map(|port| SocketAddr::new(address, *port)).chain([ctl_address(address)]) {
            TcpListener::bind(address).map_err(|source| SetupError::Listen { address, source })?;
        }
        Ok(address)
    }
}

/// The role of this machine, and the places of its configuration, data and credentials.
pub(super) struct Installation {
    pub role: MachineRole,
    pub config_dir: PathBuf,
    pub data_dir: PathBuf,
    pub is_package: bool,
    pub credentials: Credentials,
}

impl Installation {
    pub fn open(options: &MachineOptions, role: MachineRole) -> Result<Self, SetupError> {
        Self::open_at(options.dir.as_deref(), role)
    }

    /// The complete set-up of this machine, whatever its role.
    pub fn find(dir: Option<&Path>) -> Result<Self, SetupError> {
        let config_dir = dir.unwrap_or(Path::new(CONFIG_DIR));
        // A folder that this user may not read counts, so that the error names the missing permission.
        let has_config = |role: &MachineRole| config_dir.join(config_name(*role)).try_exists().unwrap_or(true);
        let role = MachineRole::ALL.into_iter().find(has_config).ok_or(SetupError::NotSetUp)?;
        let installation = Self::open_at(dir, role)?;
        match installation.earlier_authority() {
            Ok(Some(_)) => Ok(installation),
            _ => Err(SetupError::NotSetUp),
        }
    }

    fn open_at(dir: Option<&Path>, role: MachineRole) -> Result<Self, SetupError> {
        let not_writable = |folder: &Path, source| SetupError::NotWritable { folder: folder.to_owned(), source };
        let (config_dir, data_dir) = match dir {
            None => (PathBuf::from(CONFIG_DIR), PathBuf::from(DATA_DIR)),
            Some(dir) => {
                let created = DirBuilder::new().recursive(true).mode(0o700).create(dir.join("data"));
                let dir = created.and_then(|()| dir.canonicalize()).map_err(|error| not_writable(dir, error))?;
                (dir.clone(), dir.join("data"))
            }
        };
        for folder in [&config_dir, &data_dir] {
            access(folder, Access::WRITE_OK).map_err(|error| not_writable(folder, error.into()))?;
        }
        let credentials = Credentials { folder: PairFolder::below(&data_dir) };
        Ok(Self { role, config_dir, data_dir, is_package: dir.is_none(), credentials })
    }

    pub fn config(&self) -> PathBuf {
        self.config_dir.join(config_name(self.role))
    }

    pub fn restore_mark(&self) -> RestoreMark {
        RestoreMark::new(&self.data_dir)
    }

    /// The authority of an earlier set-up for this role. `None`: a set-up may begin, because it would destroy nothing.
    pub fn earlier_authority(&self) -> Result<Option<String>, SetupError> {
        let authority = self.credentials.folder.read(PairFile::Authority).ok();
        for config in self.present_configs() {
            let is_generated = PairFolder::of(&load(&config).config).is_some();
            match (is_generated, &authority) {
                // Its data folder was lost or emptied.
                (true, None) => {}
                (true, Some(_)) if config == self.config() => return Ok(authority),
                _ => return Err(SetupError::IsSetUp(config)),
            }
        }
        for name in STORES {
            let path = self.data_dir.join(name);
            if path.exists() {
                return Err(SetupError::IsSetUp(path));
            }
        }
        Ok(None)
    }

    /// The first step: keeps a former configuration as `.old`, and stores the authority. A witness has no `key`.
    pub fn begin(&self, authority: &str, key: Option<&str>) -> io::Result<()> {
        for config in self.present_configs() {
            fs::rename(&config, config.with_extension("toml.old"))?;
        }
        self.restore_mark().remove()?;
        self.credentials.folder.write(PairFile::Authority, authority)?;
        if let Some(key) = key {
            self.credentials.folder.write(PairFile::AuthorityKey, key)?;
        }
        Ok(())
    }

    /// The last step: after it and [`Self::repair`], the service can start.
    pub fn complete(&self, file: &MachineFile) -> Result<(), SetupError> {
        let draft = self.config().with_extension("new");
        self.write_token()?;
        self.write_for_service(&draft, &file.text(&self.data_dir))?;
        if self.role == MachineRole::Node {
            self.credentials.renew_page(&page_names(&load(&draft).config, &file.address.to_string()))?;
        }
        Ok(fs::rename(draft, self.config())?)
    }

    /// The files and folders at the top of the data folder.
    pub fn data_entries(&self) -> io::Result<Vec<PathBuf>> {
        fs::read_dir(&self.data_dir)?.map(|entry| Ok(entry?.path())).collect()
    }

    /// Takes back the set-up of an empty machine. `former_data` was there before, and may contain backups.
    pub fn remove_except(&self, former_data: &[PathBuf]) -> io::Result<()> {
        // The configuration is first, because the service cannot start without it.
        let mut written = vec![self.config(), self.config_dir.join(ADMIN_TOKEN)];
        written.extend(self.data_entries()?.into_iter().filter(|path| !former_data.contains(path)));
        for path in written {
            if path.is_dir() {
                fs::remove_dir_all(path)?;
            } else if path.exists() {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }

    /// Refuses a repeated set-up at another address: its files would stay as they are, and may be a copy.
    pub fn check_address(&self, options: &MachineOptions) -> Result<(), SetupError> {
        let Some(own) = load(&self.config()).config.own_machine() else { return Ok(()) };
        let Ok(former) = own.host().parse::<IpAddr>() else { return Ok(()) };
        let has_former = TcpListener::bind(SocketAddr::new(former, 0)).is_ok();
        if has_former && options.address.is_none_or(|new| new == former) {
            return Ok(());
        }
        let new = options.address.map_or_else(|| "IP".to_owned(), |new| new.to_string());
        Err(SetupError::OtherAddress { name: Cluster::voter_name(own.number), former, new })
    }

    /// Lets the service use its folder and its files, and replaces a missing token. A new disk belongs to root.
    pub fn repair(&self) -> io::Result<()> {
        let token = self.config_dir.join(ADMIN_TOKEN);
        if !token.exists() {
            self.write_token()?;
        }
        if self.is_package && geteuid().is_root() {
            if let (0, Some((user, group))) = (fs::metadata(&self.data_dir)?.uid(), package_user()) {
                chown(&self.data_dir, Some(user), Some(group))?;
            }
            fs::set_permissions(&self.data_dir, Permissions::from_mode(0o700))?;
            for (path, mode) in [(&self.config_dir, 0o750), (&self.config(), 0o640), (&token, 0o640)] {
                chown(path, None, Some(fs::metadata(&self.data_dir)?.gid()))?;
                fs::set_permissions(path, Permissions::from_mode(fs::metadata(path)?.mode() | mode))?;
            }
        }
        restore_ownership(&self.data_dir)
    }

    fn write_token(&self) -> io::Result<()> {
        self.write_for_service(&self.config_dir.join(ADMIN_TOKEN), &URL_SAFE_NO_PAD.encode(random_bytes::<32>()?))
    }

    /// Replaces the list of the machines and the configuration. A node's pages get a certificate for `names`.
    pub fn change(&self, machines: &[Machine], names: &[String], config: &str) -> Result<(), SetupError> {
        self.credentials.folder.keep_machines(machines)?;
        if self.role == MachineRole::Node {
            self.credentials.renew_page(names)?;
        }
        let list = self.credentials.folder.path(PairFile::Machines);
        restore_ownership(list.parent().expect("the file is in the pair's folder"))?;
        Ok(self.write_for_service(&self.config(), config)?)
    }

    fn present_configs(&self) -> impl Iterator<Item = PathBuf> {
        MachineRole::ALL.into_iter().map(|role| self.config_dir.join(config_name(role))).filter(|path| path.exists())
    }

    /// The package's service can read the file, but cannot change it.
    fn write_for_service(&self, path: &Path, text: &str) -> io::Result<()> {
        write_private_with(path, |file| {
            if self.is_package {
                fchown(&*file, None, Some(fs::metadata(&self.data_dir)?.gid()))?;
                file.set_permissions(Permissions::from_mode(0o640))?;
            }
            file.write_all(text.as_bytes())
        })
    }
}

// The configuration file of one machine. The site's settings are in the store.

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
