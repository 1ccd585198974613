//! The nodes exchange their keys, and compare the settings that they use.

use std::net::IpAddr;
use std::time::Duration;

use lyncpin_config::files;
use lyncpin_config::site::{KeyChange, KeyRing, Values, changes, is_within};
use lyncpin_http::ApiError;
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_node::actor::peer_request::RequestError;
use lyncpin_node::runtime::{run_blocking, spawn_blocking};
use lyncpin_node::stall_timer::StallTimer;
use lyncpin_node::store::Peers;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::warn;

use super::node_settings::NodeSettings;
use super::view::{DifferenceView, NodeSettingsView};
use super::{Settings, SettingsRefusal};

const COMPARE_EVERY: Duration = Duration::from_secs(2);
/// Nodes may use different versions for this long after the last session has moved.
const ROLLOUT_MAX: Duration = Duration::from_secs(120);
const FRONT_ENDS_MAX: usize = 64;

/// The answer to [`AdminRequest::Settings`].
#[derive(Serialize, Deserialize)]
pub struct Report {
    version: u64,
    error: Option<String>,
    sessions_to_move: Option<usize>,
    values: Values,
    /// The keys that the other node lacks.
    keys: KeyRing,
    /// The sections and keys that its file sets.
    pub in_file: Vec<String>,
    /// The addresses that have a SIP connection to it.
    pub front_ends: Vec<IpAddr>,
    /// The addresses from which people use its phone page.
    pub page_visitors: Vec<IpAddr>,
    pub links_up: Vec<String>,
}

/// A node's name and its answer.
pub(super) type Answer = (String, Result<Report, RequestError>);

pub(super) fn node_view((name, answer): Answer) -> NodeSettingsView {
    match answer {
        Ok(Report { version, error, sessions_to_move, .. }) => {
            NodeSettingsView { name, version: Some(version), error, sessions_to_move }
        }
        Err(_) => NodeSettingsView { name, version: None, error: None, sessions_to_move: None },
    }
}

impl Settings {
    /// Answers another node. A witness gets no keys.
    pub async fn exchange_settings(&self, from: &str, keys: KeyRing) -> Result<Report, ApiError> {
        if !self.node.pair.iter().flat_map(|pair| pair.other_data_nodes()).any(|name| name == from) {
            return Err(ApiError::refused(SettingsRefusal::NotANode { name: from.to_owned() }));
        }
        let settings = self.node_settings()?;
        let missing = own_keys(settings).await.without(&keys.ids());
        add_keys(settings, keys).await;
        Ok(Report { keys: missing, ..self.settings_report(settings).await })
    }

    pub(super) async fn settings_report(&self, settings: &NodeSettings) -> Report {
        let in_use = settings.in_use();
        let version = in_use.version.number;
        let in_file = in_use.file.overrides();
        let values = spawn_blocking(move || in_use.shared_values()).await.unwrap_or_default();
        Report {
            version,
            error: settings.error(),
            sessions_to_move: self.sessions_to_move(),
            values,
            keys: KeyRing::default(),
            in_file,
            front_ends: self.node.flows.accepted_from().into_iter().take(FRONT_ENDS_MAX).collect(),
            page_visitors: lyncpin_http::server::open_pages::visitors(),
            links_up: self.node.links.iter().filter(|link| link.is_up()).map(|link| link.name.clone()).collect(),
        }
    }

    pub(super) fn sessions_to_move(&self) -> Option<usize> {
        self.node.is_draining().then(|| self.node.routes.sessions_count())
    }

    /// Afterwards, this node and each one that has answered have the same keys.
    pub(super) async fn settings_of_peers(&self, settings: &NodeSettings) -> Vec<Answer> {
        let Some(pair) = &self.node.pair else { return Vec::new() };
        let answers: Vec<Answer> = request_all(pair, &AdminRequest::Settings { keys: own_keys(settings).await }).await;
        for (_, answer) in &answers {
            if let Ok(report) = answer {
                add_keys(settings, report.keys.clone()).await;
            }
        }
        answers
    }

    /// Keeps the differences from the other nodes up to date.
    pub(super) async fn compare_settings(&self, settings: &NodeSettings) -> ! {
        let mut rollout = StallTimer::begin();
        loop {
            let mut differences = Vec::new();
            for (node, answer) in self.settings_of_peers(settings).await {
                let local = self.settings_report(settings).await;
                let Ok(report) = answer else {
                    rollout = StallTimer::begin();
                    continue;
                };
                rollout.observe(report.sessions_to_move.unwrap_or(0));
                if report.version == local.version {
                    rollout = StallTimer::begin();
                } else if rollout.stalled_for() < ROLLOUT_MAX {
                    // The nodes differ on purpose while a rollout makes progress.
                    continue;
                }
                for KeyChange { key, from, to } in changes(&local.values, &report.values) {
                    differences.push(DifferenceView { node: node.clone(), key, here: from, there: to });
                }
            }
            let intended = settings.in_use().config().node.may_differ.clone();
            differences.retain(|difference| !intended.iter().any(|key| is_within(&difference.key, key)));
            *settings.differences.lock() = differences;
            sleep(COMPARE_EVERY).await;
        }
    }
}

/// If their folder hangs, there are none to send. The next comparison sends them.
async fn own_keys(settings: &NodeSettings) -> KeyRing {
    let folder = settings.folder.clone();
    let read = move || files::attempt(&folder.keys_path(), files::WRITE_TIMEOUT, move |_| Ok(folder.keys()));
    run_blocking(read).await.unwrap_or_default()
}

async fn add_keys(settings: &NodeSettings, keys: KeyRing) {
    let folder = settings.folder.clone();
    let add = move || files::attempt(&folder.keys_path(), files::WRITE_TIMEOUT, move |_| folder.add_keys(keys));
    if let Ok(Err(error)) = spawn_blocking(add).await {
        warn!(reason = %error, "the key of the settings cannot be written to [node] data_dir; this is tried again");
    }
}
