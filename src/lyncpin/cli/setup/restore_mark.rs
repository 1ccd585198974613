//! A restore may be repeated after an interruption or with its missing key, but must change no other installation.

use std::path::{Path, PathBuf};
use std::{fs, io};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::check_backup::Backup;
use super::error::SetupError;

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
