//! `lyncpin init --restore`: the first machine of a pair that replaces a lost one.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::Command;

use clap::Args;
use lyncpin_proto::config::site::KeyRing;
use lyncpin_site::backup::missing_key;

use super::error::SetupError;

const GZIP: &[u8] = b"\x1f\x8b";
const KEY_FILE_BYTES_MAX: u64 = 64 * 1024;

// No doc comment: it would become the help of `init`.
#[derive(Debug, Args)]
pub(super) struct RestoreOptions {
    /// After the loss of all machines: begin with the settings, accounts and people of this backup.
    #[arg(long = "restore", value_name = "FILE", conflicts_with_all = ["name", "pair_address"])]
    pub backup: Option<PathBuf>,
    /// The backup's recovery key, or the archive lyncpin-files.tar.gz that contains it; may be repeated.
    #[arg(long, value_name = "FILE", requires = "backup")]
    key: Vec<PathBuf>,
    /// The recovery key is lost. Restore everything else, and list the passwords to enter again.
    #[arg(long, requires = "backup")]
    without_key: bool,
}

/// A file that exists while a restore is unfinished. It is empty, or has the id of the key that the restore still lacks.
pub(super) struct RestoreMark(PathBuf);

impl RestoreMark {
    pub fn new(data_dir: &Path) -> Self {
        Self(data_dir.join("restored"))
    }

    pub fn set(&self, missing_key: Option<&str>) -> io::Result<()> {
        fs::write(&self.0, missing_key.unwrap_or_default())
    }

    pub fn remove(&self) -> io::Result<()> {
        match fs::remove_file(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    /// A restore may be repeated after an interruption or with its missing key, but must change no other installation.
    pub fn check(&self, keys: &KeyRing) -> Result<(), SetupError> {
        match fs::read_to_string(&self.0) {
            Ok(id) if id.is_empty() || keys.ids().contains(&id) => Ok(()),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            _ => Err(SetupError::NotEmpty),
        }
    }
}

impl RestoreOptions {
    /// Reads the whole backup and its keys, before the machine is changed. Also returns the id of a missing key.
    pub fn checked_keys(&self) -> Result<(KeyRing, Option<String>), SetupError> {
        let mut keys = KeyRing::default();
        let Some(backup) = &self.backup else { return Ok((keys, None)) };
        let unreadable = |file: &Path, source| SetupError::Unreadable { file: file.to_owned(), source };
        for file in &self.key {
            let text = key_text(file).map_err(|error| unreadable(file, error))?;
            keys.add(KeyRing::parse(&text).ok_or_else(|| SetupError::NoKey(file.clone()))?);
        }
        match File::open(backup).and_then(|file| missing_key(file, &keys)).map_err(|error| unreadable(backup, error))? {
            Some(id) if !self.without_key => Err(SetupError::KeyMissing { id }),
            missing => Ok((keys, missing)),
        }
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
