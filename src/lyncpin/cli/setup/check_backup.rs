//! `lyncpin check-backup`: reads a backup and its keys as a restore does. It writes no file and opens no connection.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use clap::Args;
use lyncpin_config::site::KeyRing;
use lyncpin_ops::backup::SavedSite;
use lyncpin_protocol::text::counted;

use super::SetupError;
use super::location::Location;
use crate::cli::ctl::{Failed, exit_status};

const GZIP: &[u8] = b"\x1f\x8b";
const KEY_FILE_BYTES_MAX: u64 = 64 * 1024;

/// The arguments of `lyncpin check-backup`.
#[derive(Debug, Args)]
pub(crate) struct CheckBackup {
    /// The backup.
    file: PathBuf,
    /// Its recovery key, or the archive lyncpin-files.tar.gz that contains it; may be repeated.
    #[arg(long, value_name = "FILE")]
    key: Vec<PathBuf>,
}

impl CheckBackup {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "check-backup", false, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let Backup { site, missing_key, .. } = Backup::open(&self.file, &self.key)?;
        let accounts = counted(site.accounts, "account");
        let users = counted(site.manual_users, "entered user");
        let settings = match site.settings.number {
            0 => "no stored settings".to_owned(),
            number => format!("version {number} of the settings"),
        };
        writeln!(out, "The backup is whole. It has {accounts}, {users} and {settings}.")?;
        let location = Location::read(&site.settings.sections);
        if let Some(name) = location.name {
            writeln!(out, "The pair's name is {name}.")?;
        }
        if let Some(address) = location.pair_address {
            writeln!(out, "The virtual IP is {address}.")?;
        }
        if let Some(id) = missing_key {
            return Err(SetupError::KeyDoesNotFit { id }.into());
        }
        if site.key_ids.is_empty() {
            return Ok(writeln!(out, "It has no encrypted passwords, so it needs no recovery key.")?);
        }
        Ok(writeln!(out, "The recovery key fits all its passwords.")?)
    }
}

/// A backup that was read to its end, and the keys that came with it.
pub(super) struct Backup {
    pub site: SavedSite,
    pub keys: KeyRing,
    /// The id of a key that it needs, and that is not among `keys`. An id is a checksum of its key.
    pub missing_key: Option<String>,
}

impl Backup {
    pub fn open(file: &Path, key_files: &[PathBuf]) -> Result<Self, SetupError> {
        let unreadable = |file: &Path, source| SetupError::Unreadable { file: file.to_owned(), source };
        let mut keys = KeyRing::default();
        for file in key_files {
            let text = key_text(file).map_err(|error| unreadable(file, error))?;
            keys.add(KeyRing::parse(&text).ok_or_else(|| SetupError::NoKey(file.clone()))?);
        }
        let site = File::open(file).and_then(SavedSite::read).map_err(|error| unreadable(file, error))?;
        let missing_key = site.key_ids.iter().find(|id| !keys.ids().contains(id)).cloned();
        Ok(Self { site, keys, missing_key })
    }
}

/// An editor on Windows may have added a byte order mark, or saved the key as UTF-16.
fn key_text(file: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(file)?.take(KEY_FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    if bytes.starts_with(GZIP) {
        let arguments = ["-xzOf", "-", "--wildcards", "*settings/keys/*.key"];
        bytes = Command::new("tar").args(arguments).stdin(File::open(file)?).output()?.stdout;
    }
    Ok(bytes.into_iter().filter(|byte| (1..128).contains(byte)).map(char::from).collect())
}
