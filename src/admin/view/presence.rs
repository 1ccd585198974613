//! The synchronisation of presence, as a node reports it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
