//! The folder in which `lyncpin up` keeps configuration, logs and stores.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Removed at the end of the run, unless the user named the folder or the run failed. A struct that also
/// contains processes must declare them before this folder: fields are dropped in that order.
pub struct RunFolder {
    path: PathBuf,
    is_temporary: bool,
}

impl RunFolder {
    pub fn create(named: Option<&Path>) -> io::Result<Self> {
        let temporary = || std::env::temp_dir().join(format!("lyncpin-up-{}", std::process::id()));
        let path = named.map_or_else(temporary, Path::to_owned);
        fs::create_dir_all(&path)?;
        Ok(Self { path, is_temporary: named.is_none() })
    }

    /// Keeps the folder, because its logs show the cause of a failure. Returns its path.
    pub fn keep(&mut self) -> &Path {
        self.is_temporary = false;
        &self.path
    }
}

impl Deref for RunFolder {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

impl Drop for RunFolder {
    fn drop(&mut self) {
        if self.is_temporary {
            // Fails if the folder has been removed already.
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}
