//! A node's copy of the version that it uses, and the keys. With them it starts before it has a quorum.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use rustix::fs::{MemfdFlags, memfd_create};
use serde::{Deserialize, Serialize};

use super::key_ring::{Key, KeyRing, Sealed};
use super::sections::Sections;
use super::version::Version;
use crate::write_private;

const CURRENT: &str = "current.json";

#[derive(Clone, Debug)]
pub struct SettingsFolder(PathBuf);

/// The content of the folder, for a node that joins. A witness must not receive it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SettingsBundle {
    version: Version,
    keys: KeyRing,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedSecret {
    name: String,
    sealed: Sealed,
}

impl SettingsFolder {
    pub fn of(data_dir: &Path) -> Self {
        Self(data_dir.join("settings"))
    }

    /// Version 0 if there is no copy, or if it belongs to another user.
    pub(crate) fn current(&self) -> io::Result<Version> {
        use ErrorKind::{NotADirectory, NotFound, PermissionDenied};
        match fs::read(self.0.join(CURRENT)) {
            Err(error) if matches!(error.kind(), NotFound | NotADirectory | PermissionDenied) => Ok(Version::default()),
            read => Ok(serde_json::from_slice(&read?)?),
        }
    }

    pub fn set_current(&self, version: &Version) -> io::Result<()> {
        write(&self.0, CURRENT, &serde_json::to_vec_pretty(version)?)
    }

    /// Writes the first version of a new site. The node stores it at its start.
    pub fn seed(&self, sections: Sections, author: &str, at_ms: u64) -> io::Result<()> {
        self.sealing_key()?;
        self.set_current(&Version { number: 1, author: author.to_owned(), at_ms, sections, ..Version::default() })
    }

    pub fn export(&self) -> io::Result<SettingsBundle> {
        Ok(SettingsBundle { version: self.current()?, keys: self.keys() })
    }

    pub fn import(&self, bundle: SettingsBundle) -> io::Result<()> {
        self.add_keys(bundle.keys)?;
        self.set_current(&bundle.version)
    }

    pub fn keys_path(&self) -> PathBuf {
        self.0.join("keys")
    }

    /// Read each time, so that keys from a backup need no restart. An unreadable key counts as missing.
    pub fn keys(&self) -> KeyRing {
        let paths = fs::read_dir(self.keys_path()).into_iter().flatten().flatten().map(|entry| entry.path());
        let read = |path: PathBuf| {
            let key = Key(fs::read_to_string(&path).ok()?.trim().to_owned());
            // The name is a checksum: a damaged key must not encrypt anything.
            path.ends_with(file_name(&key)).then_some(key)
        };
        KeyRing(paths.filter_map(read).collect())
    }

    /// Returns the keys like [`SettingsFolder::keys`], but creates one if there is none.
    pub fn keys_or_new(&self) -> io::Result<KeyRing> {
        self.sealing_key()?;
        Ok(self.keys())
    }

    /// The name and content of each key's file.
    pub fn key_files(&self) -> Vec<(String, String)> {
        self.keys().0.iter().map(|key| (file_name(key), format!("{}\n", key.0))).collect()
    }

    pub fn add_keys(&self, keys: KeyRing) -> io::Result<()> {
        let present = self.keys();
        let mut missing = keys.0.difference(&present.0);
        missing.try_for_each(|key| write(&self.keys_path(), &file_name(key), format!("{}\n", key.0).as_bytes()))
    }

    /// Encrypts a secret that is stored outside the settings.
    pub fn seal(&self, content: Vec<u8>) -> io::Result<SealedSecret> {
        let (name, sealed) = self.sealing_key()?.seal(content)?;
        Ok(SealedSecret { name, sealed })
    }

    /// `None`: this node does not have its key.
    pub fn open(&self, secret: &SealedSecret) -> Option<Vec<u8>> {
        self.keys().open(&secret.name, &secret.sealed)
    }

    /// Creates a key if there is none.
    pub(super) fn sealing_key(&self) -> io::Result<Key> {
        let key = self.keys().0.pop_first().map_or_else(Key::generate, Ok)?;
        self.add_keys(KeyRing([key.clone()].into()))?;
        Ok(key)
    }
}

fn file_name(key: &Key) -> String {
    format!("{}.key", key.id())
}

fn write(folder: &Path, name: &str, bytes: &[u8]) -> io::Result<()> {
    // Two tasks may receive the same key at once.
    static WRITING: Mutex<()> = Mutex::new(());
    let _only_one = WRITING.lock();
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    write_private(&folder.join(name), bytes)?;
    File::open(folder)?.sync_all()
}

/// Its path is valid in this process, until it is dropped.
pub(super) struct MemoryFile {
    file: File,
    content: Vec<u8>,
}

impl MemoryFile {
    /// The same content has the same path, so two configurations can be compared.
    pub fn of(content: Vec<u8>) -> io::Result<Arc<Self>> {
        static OPEN: Mutex<Vec<Weak<MemoryFile>>> = Mutex::new(Vec::new());
        let mut open = OPEN.lock();
        open.retain(|file| file.strong_count() > 0);
        if let Some(same) = open.iter().filter_map(Weak::upgrade).find(|file| file.content == content) {
            return Ok(same);
        }
        let mut file = File::from(memfd_create("setting", MemfdFlags::CLOEXEC)?);
        file.write_all(&content)?;
        let file = Arc::new(Self { file, content });
        open.push(Arc::downgrade(&file));
        Ok(file)
    }

    pub fn path(&self) -> String {
        format!("/proc/self/fd/{}", self.file.as_raw_fd())
    }
}
