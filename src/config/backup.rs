//! `[backup]`: the backups that a node writes every night.

use std::path::PathBuf;

use crate::reader::settings;

settings! {
    /// A node writes a backup every night. docs/operate/backup.md describes how to restore one.
    pub struct Backup {
        /// Folder for the files. Default: `backups` below `[node] data_dir`. Both nodes may use the same one.
        folder: Option<PathBuf> = None;
        /// Backups that this node keeps; 0: it writes none.
        files_max: usize = 7, 0 to 366;
        /// The hour at which it writes one, in UTC.
        hour_utc: u32 = 2, 0 to 23;
    }
}
