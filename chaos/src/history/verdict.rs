//! The verdict that a node shows to its operator.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HealthSeen {
    pub node: u32,
    /// Empty if the node does not answer.
    pub headline: String,
    /// "The pair survives the loss of any one machine."
    pub promises_survival: bool,
}

impl HealthSeen {
    pub(crate) const WELL: &str = "All is well";

    pub(crate) fn is_well(&self) -> bool {
        self.headline == Self::WELL
    }
}

impl std::fmt::Display for HealthSeen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { node, headline, promises_survival } = self;
        let promise = if *promises_survival { ", and promises to survive a loss" } else { "" };
        if headline.is_empty() {
            write!(f, "node {node} shows no verdict")
        } else {
            write!(f, "node {node} shows {headline:?}{promise}")
        }
    }
}
