//! The history of all nodes, as the API returns it.

use lyncpin_node::history::{Kind, Point, Span};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryView {
    /// Newest first.
    pub entries: Vec<HistoryEntryView>,
    /// More entries fit than were requested.
    pub has_more: bool,
    pub missing: Vec<MissingNodeView>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryEntryView {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// The node that has recorded it.
    pub node: String,
    pub kind: Kind,
    pub is_problem: bool,
    /// The SIP address of the user concerned, at that time.
    pub user: String,
    /// The SIP address that this person has now. Empty if the person was replaced or removed.
    #[serde(default)]
    #[schema(required)]
    pub present_user: String,
    /// The person's present name, or else the name at that time, or empty.
    #[serde(default)]
    #[schema(required)]
    pub user_name: String,
    /// The administrator who did it, or empty.
    pub by: String,
    /// The user's phone, or empty.
    pub device: String,
    /// The other party of a call, or the line that a refused sign-in requested. `[history] calls` sets how much of a
    /// number is stored.
    pub number: String,
    /// Whose number it was, by the phone book at that time, or empty. Names of calls are only stored with
    /// `[history] calls = "full"`.
    #[serde(default)]
    #[schema(required)]
    pub name: String,
    /// The event, in plain words.
    #[serde(rename = "says")]
    pub message: String,
    /// A stable name: `line_unknown`, `signed_out`. For a call: its `failure` or else its `result`, as in webhooks. For a
    /// failed command: the code that the client got.
    pub reason: String,
    /// The remedy, or empty.
    pub remedy: String,
}

/// A node whose part is missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissingNodeView {
    pub node: String,
    pub why: String,
}

/// Figures for graphs: the same points in time for each node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryFiguresView {
    #[schema(inline)]
    pub span: Span,
    /// Time between two points.
    #[schema(minimum = 1)]
    pub step_s: u64,
    pub nodes: Vec<NodePointsView>,
    pub missing: Vec<MissingNodeView>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodePointsView {
    pub node: String,
    /// Oldest first.
    pub points: Vec<Point>,
}
