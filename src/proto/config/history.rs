//! Settings of the history on the admin page.

use super::reader::settings;
use super::value::choice;

choice! {
    /// The detail in which phone calls are stored.
    pub enum CallRecords {
        Off = "off",
        Masked = "masked",
        Full = "full",
    }
}

settings! {
    /// The history on the admin page, below `[node] data_dir`.
    pub struct History {
        /// Entries are deleted after this number of days; 0: nothing is recorded.
        days_max: u32 = 30, 0 to 366;
        /// Most space on the disk. If it is used up, the oldest entries are deleted first.
        bytes_max: usize = 268_435_456, 1048576 to 2147483647;
        /// The detail in which each phone call and each failed command is stored. off: nothing; masked: time, result, length and
        /// the last two digits of the other number, but not its name; full: also the name and the unmasked number, which accounts with the role viewer see masked.
        calls: CallRecords = CallRecords::Masked;
    }
}
