//! The site's settings: the sections that all nodes share. They are numbered versions in the record store.
//!
//! A node's configuration is its file merged with one version. The result passes the same reader and the same checks as
//! a file alone, so the rest of the program does not depend on where a key was set.

mod folder;
mod key_ring;
mod merged;
mod sections;
#[cfg(test)]
mod tests;
mod three_way;
mod version;

pub use self::folder::{SealedSecret, SettingsBundle, SettingsFolder};
pub use self::key_ring::{KeyRing, Sealed};
pub use self::merged::{ConfigFile, Merged};
pub use self::sections::{
    KeyChange, MACHINE_KEYS, SECTIONS, Sections, Values, all_fields, changes, schema, set, value_at, visit,
};
pub use self::three_way::three_way;
pub use self::version::{STORED, Version};
pub use crate::cross::is_within;
pub use crate::reader::{Field, Kind};
