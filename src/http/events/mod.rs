//! The events that clients follow: what they are, who detects them, and where they are kept.

pub(super) mod journal;
pub(super) mod reporter;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::view::{CallView, LinkView, Readiness, RefusalView, SessionView, TakeoverView, schema};

// Events for clients that follow the node. Each reports one change, with the names of the API.

/// One change. A reader ignores unknown kinds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Event {
    /// The first event of a new stream: read the rest of the API, then follow the events.
    Hello {
        node: String,
        version: String,
    },
    /// Events between the one in `Last-Event-ID` and this one are lost: read everything again.
    Gap {
        why: String,
    },
    /// A node has started or stopped answering, being ready, draining, or having a quorum.
    Node(NodeEvent),
    /// The leader. `None`: this node follows none.
    Leader {
        #[schema(required)]
        leader: Option<String>,
        term: u64,
    },
    /// How many failures the pair can survive, and which operations it is ready for.
    Pair {
        spare_failures: usize,
        ready_for_switchover: Readiness,
        ready_for_upgrade: Readiness,
    },
    /// The load of a node, at most once a second for each node.
    Load {
        node: String,
        sessions: usize,
        calls: usize,
        flows: usize,
    },
    /// A CTI link of this node changed its state, or the reason why it is not up.
    Link {
        node: String,
        link: LinkView,
    },
    /// A session began, or something other than its calls changed: its node, its monitors, its service.
    Session {
        session: SessionView,
    },
    /// Only the calls of a session changed.
    Calls {
        id: String,
        user: String,
        calls: Vec<CallView>,
    },
    SessionEnded {
        id: String,
    },
    /// Too many sessions changed at once to report each one: read the list again.
    Sessions {
        changed: u64,
    },
    Refusal {
        refusal: RefusalView,
    },
    /// Sessions moved to another node.
    Takeover {
        takeover: TakeoverView,
    },
}

/// A node answers or does not any more, became ready or not, drains, gained or lost its quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeEvent {
    pub node: String,
    #[schema(schema_with = schema::voter_role)]
    pub role: String,
    pub is_answering: bool,
    #[schema(required)]
    pub version: Option<String>,
    /// Whether it has a quorum. `None`: it does not answer.
    #[schema(required)]
    pub may_act: Option<bool>,
    /// `None`: it serves no users, or does not answer.
    #[schema(required)]
    pub is_ready: Option<bool>,
    pub not_ready: Vec<String>,
    pub is_draining: bool,
}

impl Event {
    /// The kind, as in the stream's `event:` line and in the field `kind`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Hello { .. } => "hello",
            Self::Gap { .. } => "gap",
            Self::Node(_) => "node",
            Self::Leader { .. } => "leader",
            Self::Pair { .. } => "pair",
            Self::Load { .. } => "load",
            Self::Link { .. } => "link",
            Self::Session { .. } => "session",
            Self::Calls { .. } => "calls",
            Self::SessionEnded { .. } => "session_ended",
            Self::Sessions { .. } => "sessions",
            Self::Refusal { .. } => "refusal",
            Self::Takeover { .. } => "takeover",
        }
    }
}
