//! The trunk between Lync and the phone systems, as a node reports it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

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
