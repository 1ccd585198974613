//! The parts of a node's status that presence, the trunk and the backups fill in.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// One node of a pair does the work for all people. The other one has no figures.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PresenceView {
    /// false: the other node does the work, and has the figures.
    pub works_here: bool,
    /// People who are synchronised.
    pub people: usize,
    pub pools: Vec<PresencePoolView>,
}

/// The connection to one Lync pool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PresencePoolView {
    pub name: String,
    pub is_up: bool,
    /// Why it is down.
    #[schema(required)]
    pub why: Option<String>,
    pub people: usize,
    /// People for whom the pool accepts no presence.
    pub refused: usize,
}

/// Calls between Lync's Mediation Servers and the phone systems.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrunkView {
    /// Calls that this node handles.
    pub calls: usize,
    pub peers: Vec<TrunkPeerView>,
}

/// A Mediation Server, or a trunk of a phone system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrunkPeerView {
    pub name: String,
    /// `lync` or `phones`.
    #[schema(schema_with = schema::trunk_side)]
    pub side: String,
    /// Whether this node sends calls to it.
    pub is_up: bool,
    /// Why it did not answer the last time.
    #[schema(required)]
    pub why: Option<String>,
    pub calls: usize,
}

/// The backups that a node writes every night.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupView {
    pub folder: String,
    pub files: usize,
    /// When the newest was written, in milliseconds since 1970. `None`: there is none yet.
    #[schema(required)]
    pub newest_at_ms: Option<u64>,
}
