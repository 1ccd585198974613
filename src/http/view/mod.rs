//! The data that administrators see, with the same names in the API, in `lyncpin ctl --json` and on the page.

pub mod features;
pub mod health;
pub mod schema;

use std::collections::BTreeMap;
use std::fmt;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::user_list::Source;
pub use lyncpin_node::store::cluster_node::Status as VoterView;
use lyncpin_node::transport::OpenFiles;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::features::{BackupView, PresenceView, TrunkView};
use self::health::RefusedPhonesView;

/// One node, as reported by itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeView {
    pub name: String,
    /// The host name of its machine. `None`: it cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub host: Option<String>,
    pub version: String,
    /// The commit from which the program was built.
    #[serde(default)]
    #[schema(required)]
    pub commit: String,
    /// The highest feature level that this version supports. Used once every node supports it.
    pub feature_level_max: u32,
    pub uptime_s: u64,
    /// Its voter. `None`: the node runs alone.
    #[schema(value_type = Option<lyncpin_node::store::cluster_node::Status>, required)]
    pub voter: Option<VoterView>,
    /// Its service for users. `None`: it is a witness.
    #[schema(required)]
    pub service: Option<ServiceView>,
    /// Problems that an administrator must fix, although the node runs.
    #[serde(rename = "troubles", default)]
    #[schema(required)]
    pub alerts: Vec<Alert>,
}

impl NodeView {
    pub fn has_alert(&self, kind: AlertKind) -> bool {
        self.alerts.iter().any(|alert| alert.is(kind))
    }
}

/// The service of a data node for its users.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ServiceView {
    pub is_ready: bool,
    /// Every reason why not, in plain words.
    pub not_ready: Vec<String>,
    pub is_draining: bool,
    /// Its process is being stopped and hands its users over.
    #[serde(default)]
    #[schema(required)]
    pub is_stopping: bool,
    /// Set if its last drain ended by itself, because no other node served. Cleared by the next command of an
    /// administrator.
    #[serde(default)]
    #[schema(required)]
    pub drain_ended: Option<DrainEndedView>,
    /// It waits for other voters and has no users yet.
    #[serde(default)]
    #[schema(required)]
    pub is_starting: bool,
    /// The voters that a starting node cannot reach, in plain words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub waits_for: Option<String>,
    /// It has no quorum and serves from its own copy of the records. It is not ready, except as the last resort.
    #[serde(default)]
    #[schema(required)]
    pub serves_alone: bool,
    /// It is configured to serve alone without a quorum.
    #[serde(default)]
    #[schema(required)]
    pub may_serve_alone: bool,
    /// The port of its admin page for each scheme that it serves: `http`, `https`.
    #[serde(default)]
    #[schema(required)]
    pub admin_ports: BTreeMap<String, u16>,
    /// Sessions it serves.
    pub sessions: usize,
    /// Calls in those sessions. A call between two users of this node counts once.
    pub calls: usize,
    /// Calls at all nodes, each once. `None`: the node is starting, or the site records no calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub site_calls: Option<usize>,
    /// SIP connections.
    pub flows: usize,
    pub links_up: usize,
    pub links: usize,
    /// Names of the links that are not up.
    #[serde(default)]
    #[schema(required)]
    pub links_down: Vec<String>,
    /// All its links, about a second ago. `None`: the node is starting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub link_states: Option<Vec<LinkView>>,
    /// Phone systems that have users, and no link at this node.
    #[serde(default)]
    #[schema(required)]
    pub unlinked_systems: Vec<String>,
    #[serde(default)]
    #[schema(required)]
    pub refused_phones: RefusedPhonesView,
    /// The last time that sessions moved: to this node after a failure, or from this node as planned.
    #[serde(default)]
    #[schema(required)]
    pub last_takeover: Option<TakeoverView>,
    /// `None`: the node is starting.
    #[serde(default)]
    #[schema(required)]
    pub users: Option<UsersView>,
    /// `None`: no Lync pool is configured for presence.
    #[serde(default)]
    #[schema(required)]
    pub presence: Option<PresenceView>,
    /// `None`: no trunk is configured.
    #[serde(default)]
    #[schema(required)]
    pub trunk: Option<TrunkView>,
    /// `None`: the node writes no nightly backups.
    #[serde(default)]
    #[schema(required)]
    pub backup: Option<BackupView>,
    /// `None`: the pair has no address of its own, and this node has not reached the pair by its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub way_in: Option<WayInView>,
    /// People whose calls are not shown in Teams, because Entra ID has no account with their address. At most 100.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_teams_account: Vec<String>,
    /// Where this node opens a page to test the virtual IP and the pair's name. The witness tests them, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tested_urls: Vec<String>,
}

/// How users are led to a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WayInView {
    /// The virtual IP. `None`: the pair has a balancer.
    #[schema(required)]
    pub address: Option<String>,
    /// `None`: this node does not have that address now.
    #[schema(required)]
    pub held_for_ms: Option<u64>,
    /// The time since the last request for `/readyz`, or since the start.
    pub unchecked_for_ms: u64,
    /// The time between the last two of these requests.
    #[schema(required)]
    pub check_interval_ms: Option<u64>,
    /// One of the `ways` is not proven.
    #[serde(default)]
    #[schema(required)]
    pub is_untested: bool,
    /// The configured ways between clients and nodes. Empty with fewer than three machines.
    #[serde(default)]
    #[schema(required)]
    pub ways: Vec<WayView>,
}

/// A way between clients and nodes. It is proven when it has worked with real clients at both nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WayView {
    /// Such as "the phone page".
    pub name: String,
    /// The nodes at which it has not worked yet.
    pub untested_at: Vec<String>,
}

impl WayView {
    pub fn is_proven(&self) -> bool {
        self.untested_at.is_empty()
    }

    /// Its name, with the node if only one is untested. `None`: it is proven.
    pub fn untested_text(&self) -> Option<String> {
        match self.untested_at.as_slice() {
            [] => None,
            [node] => Some(format!("{} at {node}", self.name)),
            _ => Some(self.name.clone()),
        }
    }
}

/// A node's user list, for comparison with another node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UsersView {
    pub count: usize,
    /// Identical for the same users, lines and devices in any order.
    pub digest: String,
    /// The list has just changed. The other node may not have read it yet.
    pub is_new: bool,
    /// `None`: the node's version has no shared list, and uses its own file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub file: Option<UsersFileView>,
}

/// The users of a node's own file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UsersFileView {
    pub count: usize,
    pub digest: String,
    pub is_new: bool,
    /// All nodes use the users of this file. Of two that differ, the one that was changed last counts.
    pub counts: bool,
}

/// A drain that ended by itself, because no other node served.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DrainEndedView {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// "node1 does not answer"
    pub why: String,
}

/// Which machine can be stopped, and which one must keep running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DrainedView {
    /// It has no sessions and accepts none.
    pub can_be_stopped: String,
    /// It serves the users of both.
    pub served_by: String,
}

impl fmt::Display for DrainedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} can be stopped now; {} serves its users", self.can_be_stopped, self.served_by)
    }
}

/// Sessions moved to another node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TakeoverView {
    /// When it ended, in milliseconds since 1970.
    pub at_ms: u64,
    /// True: a switchover or a drain. False: `from` failed.
    pub is_planned: bool,
    /// `None`: its name is no longer known.
    #[schema(required)]
    pub from: Option<String>,
    pub to: String,
    /// Sessions that moved. `stayed`: those that should have moved and did not.
    pub moved: usize,
    pub stayed: usize,
    /// The longest time that a session may have been without service. As planned: from its stop here to its
    /// start there. After a failure: from the last contact with the failed node to the start of the last
    /// session.
    pub gap_ms: u64,
}

/// The whole pair, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterView {
    pub name: String,
    /// Increases when the cluster is recovered by force.
    pub epoch: u64,
    pub feature_level: u32,
    #[schema(required)]
    pub leader: Option<u64>,
    pub nodes: Vec<SeenNode>,
    /// How many more voters may fail before no node can serve.
    pub spare_failures: usize,
    pub ready_for_switchover: Readiness,
    pub ready_for_upgrade: Readiness,
    /// `None`: no node is empty after a drain, or that node must not be stopped.
    #[serde(default)]
    #[schema(required)]
    pub drained: Option<DrainedView>,
    /// Problems that no node can detect alone.
    #[serde(rename = "troubles", default)]
    #[schema(required)]
    pub alerts: Vec<Alert>,
}

/// One voter, as another one sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SeenNode {
    pub id: u64,
    pub name: String,
    #[schema(schema_with = schema::voter_role)]
    pub role: String,
    pub address: String,
    /// Entries that it has not applied yet. `None`: it did not answer.
    #[schema(required)]
    pub lag: Option<u64>,
    #[schema(required)]
    #[serde(rename = "says")]
    pub status: Option<NodeView>,
}

impl SeenNode {
    pub fn is_witness(&self) -> bool {
        self.role == "witness"
    }

    /// Its name in texts.
    pub fn label(&self) -> &str {
        if self.is_witness() { "the witness" } else { &self.name }
    }
}

/// Yes, or no with every reason.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Judgement)]
pub struct Readiness {
    pub is_so: bool,
    pub reasons: Vec<String>,
}

impl Readiness {
    pub fn of(reasons: Vec<String>) -> Self {
        Self { is_so: reasons.is_empty(), reasons }
    }
}

/// One user's session, whichever node serves it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
pub struct SessionView {
    pub id: String,
    pub user: String,
    /// The user's name in the phone book. Empty: it is unknown.
    #[serde(default)]
    #[schema(required)]
    pub name: String,
    pub device: String,
    pub line: String,
    pub link: String,
    /// The node that serves it.
    pub node: String,
    pub client: String,
    /// When the user signed in, in milliseconds since 1970. `None`: the session's record has no time.
    #[serde(default)]
    #[schema(required)]
    pub since_ms: Option<u64>,
    /// The client was notified that the phone is out of service.
    pub is_out_of_service: bool,
    /// Why the user cannot telephone: "phone 5107 does not exist at pbx1".
    #[serde(default)]
    #[schema(required)]
    pub problem: Option<String>,
    pub monitors: usize,
    pub calls: Vec<CallView>,
}

/// One call, as the user's phone sees it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
pub struct CallView {
    /// connected, alerting, hold, initiated, queued or fail.
    pub state: String,
    /// The other parties, numbers masked.
    pub with: Vec<String>,
    /// Their names in the phone book, in the same order. Empty: it is unknown.
    #[serde(default)]
    #[schema(required)]
    pub names: Vec<String>,
    /// When it began, in milliseconds since 1970. `None`: it began under a version that did not store the time.
    #[schema(required)]
    pub since_ms: Option<u64>,
}

/// One CTI link of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkView {
    pub name: String,
    /// Its phone system. `None`: the default one.
    #[serde(default)]
    #[schema(required)]
    pub system: Option<String>,
    pub address: String,
    /// up, down, connecting, authenticating, syncing, draining, or no answer.
    pub state: String,
    /// It is up, but a heartbeat has no answer.
    #[serde(default)]
    #[schema(required)]
    pub is_silent: bool,
    /// How often it has connected.
    pub generation: u64,
    #[schema(required)]
    pub last_error: Option<String>,
    #[schema(required)]
    pub next_try_in_ms: Option<u64>,
    pub sessions: usize,
    pub monitors: usize,
    pub recovering: usize,
    pub outstanding: usize,
    #[schema(required)]
    pub heartbeat_rtt_ms: Option<u64>,
    /// The last decoding error of a message from the phone system.
    #[serde(default)]
    #[schema(required)]
    pub unreadable: Option<String>,
}

/// A sign-in that was refused.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusalView {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// The node that refused it.
    #[serde(default)]
    #[schema(required)]
    pub node: String,
    pub user: String,
    /// The requested line. Empty: the client requested none.
    #[serde(default)]
    #[schema(required)]
    pub line: String,
    /// `no_client_license`, `line_unknown` ...
    pub reason: String,
    /// How to fix it.
    pub remedy: String,
    /// The client's User-Agent.
    pub client: String,
    /// The entry of the list that was probably meant. `None`: nothing is similar, or it was not looked for yet.
    #[serde(default)]
    #[schema(required)]
    pub nearest: Option<NearestView>,
    /// The reason in words, if there is more to it: "the account is disabled in Active Directory". Else empty.
    #[serde(default)]
    #[schema(required)]
    pub cause: String,
    /// The user list would now accept this sign-in, or the person has signed in to the phone page since.
    #[serde(default)]
    #[schema(required)]
    pub is_fixed: bool,
}

/// An entry of the user list that resembles a refused sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NearestView {
    pub user: String,
    /// Empty: it is unknown.
    pub name: String,
    pub line: String,
    pub device: String,
    pub source: Source,
}

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Done {
    pub done: String,
    /// Sessions that moved to another node.
    #[serde(default)]
    #[schema(required)]
    pub moved: usize,
    /// Sessions that should have moved and stayed.
    #[serde(default)]
    #[schema(required)]
    pub stayed: usize,
    /// The longest time that one of them was without service.
    #[serde(default)]
    #[schema(required)]
    pub pause_max_ms: Option<u64>,
    /// Set after a drain that left no session behind, if the node may stop.
    #[serde(default)]
    #[schema(required)]
    pub drained: Option<DrainedView>,
    /// The phone system's id of the call that a program has dialled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub pbx_id: Option<String>,
}

impl Done {
    pub fn new(done: impl Into<String>) -> Self {
        Self { done: done.into(), ..Self::default() }
    }
}

/// Why something does not work, and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Trouble {
    pub cause: String,
    pub remedy: String,
    /// The alert that the status would show for it. Only the node that has run the test has this.
    #[serde(skip)]
    pub alert: Option<AlertKind>,
}

impl Trouble {
    pub fn new(cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { cause: cause.into(), remedy: remedy.into(), alert: None }
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {}", self.cause, self.remedy)
    }
}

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
