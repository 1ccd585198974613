//! The few fields of a session that a search reads.

use std::collections::BTreeMap;

use lyncpin_node::actor::record;
use lyncpin_node::store::{Loaded, Records};
use lyncpin_proto::machine::session::Session;
use serde::Deserialize;
use serde::de::IgnoredAny;

/// Read for all sessions; the full record is decoded only for those that match.
#[derive(Debug, Deserialize)]
pub(super) struct SessionSummary {
    pub appearance: AppearanceSummary,
    pub line: String,
    pub link: String,
    pub calls: BTreeMap<String, IgnoredAny>,
}

#[derive(Debug, Deserialize)]
pub(super) struct AppearanceSummary {
    pub sip: String,
    pub device: String,
}

impl SessionSummary {
    /// Whether user, device or line contains `like`, which is in lower case.
    pub fn is_like(&self, like: &str) -> bool {
        let texts = [&self.appearance.sip, &self.appearance.device, &self.line];
        texts.iter().any(|text| text.to_ascii_lowercase().contains(like))
    }
}

/// All sessions of all nodes, except unreadable records.
pub(super) fn session_summaries(records: &Records) -> impl Iterator<Item = Loaded<SessionSummary>> {
    records.load_partial::<Session, SessionSummary>(record::PREFIX).filter_map(Result::ok)
}
