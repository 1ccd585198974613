//! Reads and writes of the record store.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreOp {
    /// By this incarnation, replacing this version. Each value is written once.
    Write {
        writer: u64,
        expected: u64,
        value: u64,
    },
    Read,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreResult {
    /// The new version.
    Version(u64),
    /// Version and value, as read; `None`: there was no record.
    Found(Option<(u64, u64)>),
    /// Definitely not done.
    Refused,
    Unknown,
}
