//! Values that only the metrics contain.

use lyncpin_node::transport::OpenFiles;

/// Values that only the metrics contain.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Figures {
    /// Services that the PBX was asked to execute for users: service, outcome, count.
    pub services: Vec<(&'static str, &'static str, u64)>,
    /// Events of the PBX that sessions received.
    pub events: u64,
    /// Duration of the last failover. 0: there was none.
    pub takeover_last_ms: u64,
    /// Traces that are running.
    pub traces: u64,
    /// Trace lines and collector copies that were dropped.
    pub trace_lost: u64,
    /// How often each link came up again after the first time.
    pub link_reconnects: Vec<(String, u64)>,
    /// Entries of the user list that are in use, by source.
    pub listed_users: Vec<(&'static str, u64)>,
    /// Entries that are not, because another one counts or they are faulty. `None`: this node has no users.
    pub unused_entries: Option<u64>,
    /// Certificates in use: purpose, and seconds until they expire. Negative: expired.
    pub certificates: Vec<(&'static str, i64)>,
    /// The open files of this process.
    pub files: OpenFiles,
}
