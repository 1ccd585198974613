//! `lyncpin init --restore`: the first machine of a pair that replaces a lost one.
//!
//! A site must never run twice. So every check comes before the first file is written, and a restore that fails later
//! stops the service that it has started, and removes the data that it has written.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Seek, Write};
use std::net::{IpAddr, TcpStream, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use clap::Args;
use lyncpin_config::site::{Merged, SettingsFolder};
use lyncpin_http::health_checks::{PAIR_QUERY, pair_answer};
use lyncpin_node::transport::is_own_address;
use lyncpin_ops::backup::SavedSite;
use lyncpin_ops::setup::token::MachineRole;
use lyncpin_ops::setup::{ADMIN_PORT, HTTPS_PORT, page_url};
use lyncpin_ops::virtual_ip::address_agent;
use lyncpin_ops::virtual_ip::protocol::Placement;
use rustix::fs::{MemfdFlags, memfd_create};
use ureq::Agent;

use super::SetupError;
use super::check_backup::Backup;
use super::init::{Init, welcome};
use super::installation::Installation;
use super::location::{Location, check_ports, listeners, texts};
use super::service::Service;
use crate::cli::ctl::{self, Failed, until_newest_is_in_use};
use crate::cli::tls_config;

/// The options with which `lyncpin init` begins from a backup.
#[derive(Debug, Args)]
pub(super) struct RestoreOptions {
    /// After the loss of all machines: begin with the settings, accounts and people of this backup. --name and
    /// --pair-address override it.
    #[arg(long = "restore", value_name = "FILE")]
    pub backup: Option<PathBuf>,
    /// The backup's recovery key, or the archive lyncpin-files.tar.gz that contains it; may be repeated.
    #[arg(long, value_name = "FILE", requires = "backup")]
    key: Vec<PathBuf>,
    /// The recovery key is lost. Restore everything else, and list the passwords to enter again.
    #[arg(long, requires = "backup")]
    without_key: bool,
    /// Leave out the backup's virtual IP, because no address can move in this network.
    #[arg(long, requires = "backup", conflicts_with = "pair_address")]
    without_pair_address: bool,
}

/// A restore that has passed all checks.
struct Restore<'a> {
    init: &'a Init,
    installation: &'a Installation,
    /// Its settings are those for this network.
    backup: Backup,
    stage: Stage,
    /// This machine's address.
    own: IpAddr,
}

pub(super) fn run(init: &Init, file: &Path, out: &mut impl Write) -> Result<(), Failed> {
    let backup = Backup::open(file, &init.restore.key)?;
    if let Some(id) = &backup.missing_key
        && !init.restore.without_key
    {
        return Err(SetupError::KeyMissing { id: id.clone() }.into());
    }
    let installation = Installation::open(&init.machine, MachineRole::Node)?;
    let restore = Restore::check(init, &installation, backup)?;

    let stage = restore.stage;
    let former_data = installation.data_entries().map_err(SetupError::Io)?;
    let mut service = Service::new(&installation);
    let reason = match restore.carry_out(&mut service, out) {
        Err(Failed::Reason(reason)) => reason,
        Err(Failed::Output(error)) => error.to_string(),
        finished => return finished,
    };
    let state = match undo(stage, &mut service, &installation, &former_data) {
        Ok(state) => state.to_owned(),
        Err(error) => format!("The restore cannot be undone: {error}. See docs/operate/recovery.md#empty-a-machine."),
    };
    Err(Failed::Reason(format!("{reason}\n{state}")))
}

/// Takes back only what this command has done. Returns the state of the machine, as a sentence.
fn undo(
    stage: Stage,
    service: &mut Service<'_>,
    installation: &Installation,
    former_data: &[PathBuf],
) -> Result<&'static str, SetupError> {
    match stage {
        Stage::Empty => {
            service.stop()?;
            installation.remove_except(former_data)?;
            Ok("The restore was undone: nothing runs, and this machine is empty again.")
        }
        Stage::Interrupted if service.was_started_here() => {
            service.stop()?;
            Ok("The restore is not complete, so the service was stopped again.")
        }
        _ => Ok("The restore is not complete. The service was not stopped, because people may be using it."),
    }
}

impl<'a> Restore<'a> {
    /// Changes nothing.
    fn check(init: &'a Init, installation: &'a Installation, mut backup: Backup) -> Result<Self, SetupError> {
        let mut former = Location::read(&backup.site.settings.sections);
        let (stage, own, own_cluster) = if installation.earlier_authority()?.is_none() {
            (Stage::Empty, init.own_address(init.pair_address.or(former.pair_address))?, None)
        } else {
            let stage = installation.restore_mark().stage(&backup)?;
            if stage == Stage::Interrupted && installation.credentials.folder.machines()?.len() > 1 {
                return Err(SetupError::NotEmpty);
            }
            installation.check_address(&init.machine)?;
            let present = Merged::load(&installation.config());
            if stage == Stage::LacksKey {
                // The first run may have moved the site.
                former = Location::read(&present.version.sections);
            }
            let own = present.config().own_machine().and_then(|machine| machine.host().parse().ok());
            (stage, own.ok_or(SetupError::NoAddress)?, Some(present.config().cluster.name.clone()))
        };

        if stage != Stage::LacksKey
            && let Some(place) = find_running_site(&backup.site, own, own_cluster.as_deref())
        {
            return Err(SetupError::SiteRuns { place });
        }

        let location = new_location(init, &former, &backup.site, own);
        if let Some(address) = location.pair_address {
            let is_ours = match stage {
                Stage::Empty => false,
                Stage::Interrupted => address != own && is_own_address(address),
                Stage::LacksKey => location.pair_address == former.pair_address,
            };
            if !is_ours {
                address_agent::examine(Placement { address, own, peer: None }).map_err(SetupError::RestoredAddress)?;
            }
        }
        location.apply(&mut backup.site.settings.sections, own);
        if stage == Stage::Empty {
            check_ports(&backup.site.settings.sections, own)?;
        }
        Ok(Self { init, installation, backup, stage, own })
    }

    /// [`Failed::Reported`]: it has finished, and has listed the parts that it had to skip.
    fn carry_out(self, service: &mut Service<'_>, out: &mut impl Write) -> Result<(), Failed> {
        let Self { init, installation, backup, stage, own } = self;
        if stage == Stage::Empty {
            init.write_files(installation, own, Some(&backup))?;
        }
        SettingsFolder::of(&installation.data_dir).add_keys(backup.keys).map_err(SetupError::Io)?;
        installation.repair().map_err(SetupError::Io)?;
        if init.machine.no_start {
            return service.print_how_to_start(out);
        }

        let file = as_file(backup.site).map_err(SetupError::Io)?;
        let call = service.start(out)?;
        let restored = ctl::restore::send(&call, file, false, false, out);
        if !matches!(restored, Ok(()) | Err(Failed::Reported)) {
            return restored;
        }
        until_newest_is_in_use(&call)?;
        service.start(out)?;
        welcome(installation, &call, out)?;
        installation.restore_mark().finish(backup.missing_key.as_deref()).map_err(SetupError::Io)?;
        restored
    }
}

/// The options override the backup. A name that is only the address of the pair, or of its single node, follows it.
fn new_location(init: &Init, former: &Location, site: &SavedSite, own: IpAddr) -> Location {
    let pair_address = if init.restore.without_pair_address { None } else { init.pair_address.or(former.pair_address) };
    let name = match (&init.name, &former.name) {
        (Some(name), _) => Some(name.to_string()),
        (None, Some(name)) if former.pair_address.is_some_and(|address| address.to_string() == *name) => {
            Some(pair_address.unwrap_or(own).to_string())
        }
        (None, Some(name)) if site.nodes.len() == 1 && site.nodes[0].host() == name => {
            Some(init.pair_address.unwrap_or(own).to_string())
        }
        (None, name) => name.clone(),
    };
    Location { name, pair_address }
}

/// The file is in memory, so an interruption leaves no copy of the backup.
fn as_file(site: SavedSite) -> io::Result<File> {
    let mut file = File::from(memfd_create("backup", MemfdFlags::CLOEXEC)?);
    site.write_to(&mut file)?;
    file.rewind()?;
    Ok(file)
}

/// How far the restore has come on this machine.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stage {
    Empty,
    Interrupted,
    /// It has finished without its key, so people may work here.
    LacksKey,
}

/// A file that exists while a restore may be repeated. Its first line is empty, or the id of the missing key. A second
/// line may have the checksum of an interrupted restore's backup.
pub(super) struct RestoreMark(PathBuf);

impl RestoreMark {
    pub fn new(data_dir: &Path) -> Self {
        Self(data_dir.join("restored"))
    }

    pub fn begin(&self, backup: &Backup) -> io::Result<()> {
        fs::write(&self.0, text_while_restoring(backup))
    }

    pub fn finish(&self, missing_key: Option<&str>) -> io::Result<()> {
        match missing_key {
            Some(id) => fs::write(&self.0, id),
            None => self.remove(),
        }
    }

    pub fn remove(&self) -> io::Result<()> {
        match fs::remove_file(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    /// For a machine that is set up. `Err`: this backup does not continue a restore.
    pub fn stage(&self, backup: &Backup) -> Result<Stage, SetupError> {
        match fs::read_to_string(&self.0) {
            Ok(text) if text.is_empty() || text == text_while_restoring(backup) => Ok(Stage::Interrupted),
            Ok(id) if backup.keys.ids().contains(&id) && backup.site.key_ids.contains(&id) => Ok(Stage::LacksKey),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            _ => Err(SetupError::NotEmpty),
        }
    }
}

fn text_while_restoring(backup: &Backup) -> String {
    format!("\n{}", BASE64_STANDARD.encode(&backup.site.checksum))
}

// Looks for the site of a backup. Beside it, a copy would log in to the phone system, and send every event twice.
//
// The site runs if one of its nodes accepts a connection of the cluster, or if Lyncpin answers at one of its pages. A
// balancer that only accepts the connection proves nothing, and a witness may outlive its nodes.

/// All places are asked at once, so a lost site delays its restore only by this time.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A place at which the site answers. An interrupted restore, at `own` and with the name `own_cluster`, does not count.
pub(super) fn find_running_site(site: &SavedSite, own: IpAddr, own_cluster: Option<&str>) -> Option<String> {
    std::thread::scope(|scope| {
        let mut probes = Vec::new();
        for node in &site.nodes {
            probes.push(scope.spawn(move || accepts(&node.address, own).then(|| node.address.clone())));
        }
        for page in pages(site) {
            probes.push(scope.spawn(move || is_of_another_pair(&page, own_cluster).then_some(page)));
        }
        probes.into_iter().find_map(|probe| probe.join().expect("a probe does not panic"))
    })
}

/// Both pages, at the site's name, its address, its balancers and its nodes.
fn pages(site: &SavedSite) -> BTreeSet<String> {
    let sections = &site.settings.sections;
    let location = Location::read(sections);
    let mut hosts = Vec::from_iter(location.name);
    hosts.extend(location.pair_address.map(|address| address.to_string()));
    hosts.extend(site.nodes.iter().map(|node| node.host().to_owned()));
    hosts.extend(texts(sections, "sip.balancers").into_iter().map(str::to_owned));
    let mut ports = vec![ADMIN_PORT, HTTPS_PORT];
    ports.extend(listeners(sections, "phone_page.listen").iter().map(|listener| listener.port));
    let mut pages = BTreeSet::new();
    for host in &hosts {
        pages.extend(ports.iter().map(|port| page_url(host, *port)));
    }
    pages
}

fn accepts(node: &str, own: IpAddr) -> bool {
    let Ok(mut addresses) = node.to_socket_addrs() else { return false };
    addresses.any(|address| address.ip() != own && TcpStream::connect_timeout(&address, TIMEOUT).is_ok())
}

fn is_of_another_pair(page: &str, own_cluster: Option<&str>) -> bool {
    let Ok(answer) = send_request(page) else { return false };
    answer.starts_with(pair_answer("").trim_end()) && own_cluster.is_none_or(|own| answer != pair_answer(own))
}

/// The server is not verified, because a backup has no authority. The request contains nothing secret.
fn send_request(page: &str) -> Result<String, ureq::Error> {
    let tls = tls_config().disable_verification(true).build();
    let config = Agent::config_builder().tls_config(tls).timeout_global(Some(TIMEOUT));
    let agent: Agent = config.max_redirects(0).proxy(None).build().into();
    agent.get(format!("{page}livez?{PAIR_QUERY}")).call()?.body_mut().read_to_string()
}
