//! The places and the owner of the package's files.

use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use lyncpin_config::Config;
use lyncpin_ops::setup::token::MachineRole;

pub const CONFIG_DIR: &str = "/etc/lyncpin";
pub const DATA_DIR: &str = "/var/lib/lyncpin";

pub fn config_name(role: MachineRole) -> &'static str {
    match role {
        MachineRole::Node => "lyncpin.toml",
        MachineRole::Witness => "witness.toml",
    }
}

/// The configuration files of the units: a node's, then a witness's.
pub fn configs() -> [PathBuf; 2] {
    MachineRole::ALL.map(|role| Path::new(CONFIG_DIR).join(config_name(role)))
}

/// The configuration of `lyncpin serve` without a file. Its data folder is the same for all commands of one user, so
/// that `lyncpin ctl` finds the token.
pub fn demo_config() -> Config {
    let mut config = Config::embedded();
    config.node.data_dir = std::env::home_dir().unwrap_or_default().join(".local/state/lyncpin-demo");
    config
}

/// The default of the commands that check a configuration: `lyncpin.toml` in the current folder, else the installed one.
pub fn usual_config() -> PathBuf {
    let here = PathBuf::from(config_name(MachineRole::Node));
    // A file that this user may not look for counts, so that the report names the missing permission.
    [here.clone()].into_iter().chain(configs()).find(|path| path.try_exists().unwrap_or(true)).unwrap_or(here)
}

/// The ids of the user and the group that the package has created.
pub fn package_user() -> Option<(u32, u32)> {
    let id = |option| {
        let output = Command::new("id").args([option, "lyncpin"]).output().ok()?;
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    };
    id("-u").zip(id("-g"))
}

/// Gives all files to the owner of the folder. The node runs as that user and could not open files of root.
pub fn restore_ownership(folder: &Path) -> io::Result<()> {
    let owner = match fs::metadata(folder) {
        Ok(owner) => (owner.uid(), owner.gid()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    let mut folders = vec![folder.to_owned()];
    while let Some(next) = folders.pop() {
        for entry in fs::read_dir(next)? {
            let entry = entry?;
            let found = match entry.metadata() {
                // A running node has just removed it.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                found => found?,
            };
            if (found.uid(), found.gid()) != owner {
                lchown(entry.path(), Some(owner.0), Some(owner.1))?;
            }
            if found.is_dir() {
                folders.push(entry.path());
            }
        }
    }
    Ok(())
}
