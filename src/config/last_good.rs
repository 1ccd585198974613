//! Copies of the last valid files, stored beside the node's records. If a file is invalid at a start, its copy
//! is used.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use super::files;
use crate::Config;

/// Below `[node] data_dir`.
const FOLDER: &str = "last-good";
/// This file exists if the node has served users with its files.
const STARTED: &str = "started";

/// The copies of one node: users, certificates and authorities. Secrets (private keys, tokens, passwords) are
/// never copied, so an administrator who removes them removes them completely.
#[derive(Clone, Debug)]
pub struct LastGood {
    folder: PathBuf,
    has_started: bool,
}

impl LastGood {
    pub fn of(config: &Config) -> Self {
        let folder = config.node.data_dir.join(FOLDER);
        let has_started =
            files::attempt(&folder, files::READ_TIMEOUT, |folder| fs::metadata(folder.join(STARTED))).is_ok();
        Self { folder, has_started }
    }

    /// Whether this node has served users before this start. A first start rejects an invalid file; a later one
    /// uses the copy.
    pub fn has_started(&self) -> bool {
        self.has_started
    }

    /// The node serves users: the next start may use the present copies.
    pub fn serves(&self) -> io::Result<()> {
        self.keep(STARTED, b"")
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    pub fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        let path = self.path(name);
        files::attempt(&self.folder, files::READ_TIMEOUT, |_| fs::read(path))
    }

    /// Replaces a copy, unless it is the same already.
    pub fn keep(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.path(name);
        let bytes = bytes.to_vec();
        files::attempt(&self.folder, files::READ_TIMEOUT, move |folder| {
            if fs::read(&path).is_ok_and(|stored| stored == bytes) {
                return Ok(());
            }
            DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
            write_private(&path, &bytes)
        })
    }
}

/// Creates a file that only its owner can read, with any umask, and even if it exists already.
pub fn create_private(path: &Path) -> io::Result<File> {
    let file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?;
    // The mode above has no effect on an existing file.
    file.set_permissions(Permissions::from_mode(0o600))?;
    Ok(file)
}

/// Writes a file that only its owner can read, completely or not at all.
pub fn write_private(path: &Path, bytes: &[u8]) -> io::Result<()> {
    write_private_with(path, |file| file.write_all(bytes))
}

/// Writes a file like [`write_private`], for content that is not in memory as a whole.
pub fn write_private_with(path: &Path, write: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let next = path.with_extension("partial");
    let mut file = create_private(&next)?;
    let written = write(&mut file).and_then(|()| file.sync_all()).and_then(|()| fs::rename(&next, path));
    files::forget(path);
    // On a full disk, the part would take the last free space.
    written.inspect_err(|_| drop(fs::remove_file(&next)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn copies_are_for_the_node_alone_and_a_start_is_remembered() {
        let folder = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        config.node.data_dir = folder.path().join("data");
        let first = LastGood::of(&config);
        assert!(!first.has_started() && first.read("users.csv").is_err());
        first.keep("users.csv", b"one").unwrap();
        first.keep("users.csv", b"two").unwrap();
        assert!(!LastGood::of(&config).has_started(), "it has read its files and not served yet");
        first.serves().unwrap();
        let second = LastGood::of(&config);
        assert_eq!((second.has_started(), second.read("users.csv").unwrap()), (true, b"two".to_vec()));
        assert_eq!((mode(&second.folder), mode(&second.path("users.csv"))), (0o700, 0o600));
        let names = fs::read_dir(&second.folder).unwrap().count();
        assert_eq!(names, 2, "nothing half-written is left");
    }

    #[test]
    fn a_private_file_is_private_even_in_place_of_an_open_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("pair.backup");
        for left_behind in [None, Some(folder.path().join("pair.partial"))] {
            if let Some(path) = left_behind {
                fs::write(&path, "half").unwrap();
                fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
            }
            write_private(&file, b"records").unwrap();
            assert_eq!((mode(&file), fs::read(&file).unwrap()), (0o600, b"records".to_vec()));
        }
    }
}
