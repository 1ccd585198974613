//! The health status: whether users can make calls, and could after a takeover.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How grave a state is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = HealthLevel)]
pub enum Level {
    Ok,
    /// Single users are affected, or the next failure would affect many.
    Warn,
    /// Many users cannot telephone, or there is no quorum.
    Bad,
}

impl Level {
    /// The level's name in monitoring systems.
    pub fn label(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warn => "WARNING",
            Self::Bad => "CRITICAL",
        }
    }
}

/// The state of the whole pair, as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Verdict)]
pub struct HealthStatus {
    pub level: Level,
    /// "All is well", or the gravest problem.
    pub headline: String,
    /// Which nodes serve, and what the next failure would do.
    #[serde(rename = "says")]
    pub message: String,
    /// The gravest first.
    pub problems: Vec<AlertView>,
    /// The sum of all nodes that answer.
    pub sessions: usize,
    /// The calls in progress.
    pub calls: usize,
    /// The drained node, if nothing else stands against its upgrade.
    #[schema(required)]
    pub node_to_upgrade: Option<String>,
}

/// One problem of the health status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = HealthProblem)]
pub struct AlertView {
    /// Its kind and subject, such as `link_down/pbx1`. It does not change while the problem lasts. Related problems
    /// share one.
    pub id: String,
    pub level: Level,
    /// The node that reports it about itself. `None`: `says` names the nodes.
    #[schema(required)]
    pub node: Option<String>,
    #[serde(rename = "says")]
    pub message: String,
    pub remedy: String,
    /// The place in the manual that has further steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runbook: Option<String>,
}

impl fmt::Display for AlertView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.node {
            Some(node) => write!(f, "{node}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// The signed-in users of a node whose phone system refuses to monitor their phone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedPhonesView {
    pub count: usize,
    /// The first few, by address.
    pub named: Vec<RefusedPhoneView>,
    /// Further phones, which are not refused but wait for their monitor. Their calls are not shown meanwhile.
    #[serde(default)]
    pub unmonitored: usize,
    /// The other node's phones that no other server of the phone system serves by a standby monitor. Null without
    /// standby monitors at several servers, and while a server is lost or has only just returned.
    #[serde(default)]
    pub without_standby: Option<usize>,
    /// Where the phones of both nodes' users are, if a phone system has several Asterisks.
    #[serde(default)]
    pub by_server: Vec<ServerPhonesView>,
}

/// The phones that one of several Asterisks serves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ServerPhonesView {
    /// Null: these phones are registered at no server that runs.
    #[schema(required)]
    pub link: Option<String>,
    pub phones: usize,
}

/// One of these users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedPhoneView {
    /// The SIP address, or the name of a person without Lync.
    pub user: String,
    pub link: String,
    /// "phone 5107 does not exist at pbx1"
    pub problem: String,
}
