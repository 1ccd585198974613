//! `lyncpin init --restore`: the first machine of a pair that replaces a lost one.
//!
//! A site must never run twice. So every check comes before the first file is written, and a restore that fails later
//! stops the service that it has started, and removes the data that it has written.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use clap::Args;
use lyncpin_node::transport::is_own_address;
use lyncpin_proto::config::site::{Merged, SettingsFolder};
use lyncpin_site::backup::SavedSite;
use lyncpin_site::pair_address::address_agent;
use lyncpin_site::pair_address::protocol::Placement;
use lyncpin_site::setup::token::MachineRole;
use rustix::fs::{MemfdFlags, memfd_create};

use super::check_backup::Backup;
use super::error::SetupError;
use super::init::{Init, welcome};
use super::installation::Installation;
use super::location::{Location, check_ports};
use super::restore_mark::Stage;
use super::running_site;
use super::service::Service;
use crate::cli::ctl::{self, Failed, until_newest_is_in_use};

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
            && let Some(place) = running_site::find_running_site(&backup.site, own, own_cluster.as_deref())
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
