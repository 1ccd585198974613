//! The site's settings at a running node: their routes, their stored versions, and their rollout.
//!
//! ```text
//! change ─▶ merge and check ─▶ lock_out ─▶ store version n + 1
//!                                                │ on each node, one at a time
//!             rollout: take the turn ─▶ switchover ─▶ replace the gateway ─▶ pass the turn on
//!                                                            │ it does not start
//!                                          the previous gateway, and version n + 2 as a rollback
//! ```
//!
//! A gateway never changes its configuration. Its successor continues from the records, as after a takeover.

mod change;
mod directory_test;
mod lock_out;
mod node_settings;
mod number_trial;
mod peers;
mod rollout;
pub mod routes;
pub mod sign_on_test;
pub(super) mod versions;
pub mod view;

use std::sync::Arc;

use lyncpin_config::Diagnostic;
use lyncpin_config::site::{Merged, SECTIONS, Version};
use lyncpin_core::alert::Alert;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Backend};
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_people::user_list::UserList;

pub use self::node_settings::NodeSettings;
use self::number_trial::NumberTrialView;
use self::view::{
    DirectoryTestView, NodeSettingsView, SettingsChange, SettingsChangedView, SettingsRestorePreview,
    SettingsVersionView, SettingsView,
};
use crate::phone_check::PhoneCheck;
use crate::phone_check::phone_systems::{LinkTestView, QueueNamesView};
use crate::virtual_ip::VirtualIp;

/// The feature behind the settings routes, with the parts of the node that check a change.
pub struct Settings {
    /// `None`: the node has no configuration file.
    pub(crate) process: Option<Arc<NodeSettings>>,
    node: Arc<Node>,
    name: String,
    users: Arc<UserList>,
    phone_check: Arc<PhoneCheck>,
    /// `None`: this is a single node.
    virtual_ip: Option<Arc<VirtualIp>>,
}

/// It has no child: the process follows the versions, because a new one replaces the gateway.
impl Feature for Settings {
    fn alerts(&self) -> Vec<Alert> {
        self.process.iter().flat_map(|settings| settings.alerts(&self.name)).collect()
    }
}

impl Settings {
    pub(crate) fn running(backend: &dyn Backend) -> Result<Arc<Self>, ApiError> {
        backend.feature_or(SettingsRefusal::NoSettings)
    }

    pub fn new(
        context: &Context<'_>,
        process: Option<Arc<NodeSettings>>,
        users: &Arc<UserList>,
        phone_check: &Arc<PhoneCheck>,
        virtual_ip: Option<Arc<VirtualIp>>,
    ) -> Self {
        Self {
            process,
            node: context.node.clone(),
            name: context.node_name(),
            users: users.clone(),
            phone_check: phone_check.clone(),
            virtual_ip,
        }
    }

    fn node_settings(&self) -> Result<&NodeSettings, ApiError> {
        let no_file = || ApiError::refused(SettingsRefusal::NoFile);
        self.process.as_deref().ok_or_else(no_file)
    }

    pub async fn view(&self) -> Result<SettingsView, SettingsError> {
        let settings = self.node_settings()?;
        let in_use = settings.in_use();
        let error = settings.error();
        let mut nodes = vec![NodeSettingsView {
            name: self.name.clone(),
            version: Some(in_use.version.number),
            error,
            sessions_to_move: self.sessions_to_move(),
        }];
        nodes.extend(self.settings_of_peers(settings).await.into_iter().map(peers::node_view));
        nodes.sort_by(|one, other| one.name.cmp(&other.name));
        let newest = versions::all(&self.node.records).pop().unwrap_or_else(|| in_use.version.clone());
        Ok(SettingsView {
            version: newest.number,
            sections: in_use.file.over(newest.sections),
            in_file: in_use.file.overrides(),
            nodes,
            differences: settings.differences.lock().clone(),
        })
    }

    /// Newest first.
    pub(crate) fn versions(&self) -> Vec<SettingsVersionView> {
        let all = versions::all(&self.node.records);
        let none = Version::default();
        let view = |(n, version): (usize, &Version)| SettingsVersionView {
            version: version.number,
            author: version.author.clone(),
            at_ms: version.at_ms,
            comment: version.comment.clone(),
            is_rollback: version.is_rollback,
            changes: version.changes_since(all[..n].last().unwrap_or(&none)),
        };
        all.iter().enumerate().rev().map(view).collect()
    }

    /// The result of a change, without storing it and without a connection to a phone system.
    pub async fn check(&self, change: SettingsChange) -> Result<SettingsChangedView, SettingsError> {
        Ok(self.draft(&change).await?.view())
    }

    /// Returns when the change is stored. The nodes apply it afterwards.
    pub async fn change(&self, change: SettingsChange, author: String) -> Result<SettingsChangedView, SettingsError> {
        self.store_settings(change, author).await
    }

    /// The version with this number, and the newest one.
    async fn earlier_and_newest(&self, number: u64) -> Result<(Version, Version), ApiError> {
        self.node.records.store().catch_up().await.map_err(ApiError::failed)?;
        let mut all = versions::all(&self.node.records);
        let earlier = all.iter().find(|one| one.number == number).cloned();
        earlier.zip(all.pop()).ok_or_else(|| ApiError::refused(SettingsRefusal::NoSuchVersion { number }))
    }

    pub(crate) async fn preview_restore(&self, number: u64) -> Result<SettingsRestorePreview, ApiError> {
        let (earlier, newest) = self.earlier_and_newest(number).await?;
        Ok(SettingsRestorePreview { base: newest.number, changes: earlier.changes_since(&newest) })
    }

    /// Stores the content of an earlier version as a new one. `base`: the newest version that the administrator saw.
    pub(crate) async fn restore_version(
        &self,
        number: u64,
        base: Option<u64>,
        force: bool,
        author: String,
    ) -> Result<SettingsChangedView, SettingsError> {
        let (earlier, newest) = self.earlier_and_newest(number).await?;
        // A repeated request finds its own result, which is no conflict.
        if base.is_some_and(|base| base != newest.number) && !earlier.changes_since(&newest).is_empty() {
            return Err(change::conflicts(vec![String::new()]));
        }
        let section = |name: &str| (name.to_owned(), earlier.sections.get(name).cloned().unwrap_or_default());
        let sections = SECTIONS.into_iter().map(section).collect();
        let comment = format!("restored version {number}");
        let change = SettingsChange { base: newest.number, sections, comment, force, is_adoption: false };
        self.store_settings(change, author).await
    }

    /// Tests a link as it would be after a change.
    pub(crate) async fn try_link(
        &self,
        change: SettingsChange,
        link: String,
        phone: Option<String>,
    ) -> Result<LinkTestView, SettingsError> {
        let draft = self.draft(&change).await?;
        Ok(self.phone_check.link_tests.with_links_of(draft.merged.config()).run(&link, phone).await?)
    }

    /// Lists the queues of a link as it would be after a change.
    async fn list_queues(&self, change: &SettingsChange, link: &str) -> Result<QueueNamesView, SettingsError> {
        let merged = self.trial(change).await?;
        Ok(self.phone_check.link_tests.with_links_of(merged.config()).queues(link).await?)
    }

    /// Translates a number as after a change.
    async fn try_number(&self, change: &SettingsChange, number: String) -> Result<NumberTrialView, SettingsError> {
        let merged = self.trial(change).await?;
        let in_use = self.node.session_config.load_full();
        // It reads the file of the address-book rules.
        let trial = spawn_blocking(move || number_trial::run(merged.config(), &in_use, number.trim()));
        trial.await.map_err(ApiError::failed)?
    }

    /// The configuration that this change would give. Nothing is stored.
    pub(crate) async fn trial(&self, change: &SettingsChange) -> Result<Arc<Merged>, SettingsError> {
        Ok(self.draft(change).await?.merged)
    }

    /// Reads Active Directory as after a change.
    pub(crate) async fn try_directory(&self, change: SettingsChange) -> Result<DirectoryTestView, SettingsError> {
        Ok(directory_test::run(self.trial(&change).await?).await?)
    }
}

/// Why a request for the settings has failed.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// Definite: nothing was stored.
    #[error("the settings have faults")]
    Invalid(Vec<Diagnostic>),
    #[error(transparent)]
    Api(#[from] ApiError),
}

/// Why a request for the settings is refused, whatever it contains.
#[derive(Debug, thiserror::Error)]
enum SettingsRefusal {
    #[error("this machine has no settings of the site; ask a node that serves users")]
    NoSettings,
    #[error("this node runs without a configuration file, so it has no settings")]
    NoFile,
    #[error("there is no version {number} of the settings")]
    NoSuchVersion { number: u64 },
    #[error("{name} serves no users")]
    NotANode { name: String },
}

/// Why a request for the settings has failed. It may work later.
#[derive(Debug, thiserror::Error)]
enum SettingsFailure {
    #[error("nothing was changed: other changes are in progress; try again")]
    Contended,
    #[error("the settings may not be stored; try again: {0}")]
    Unresolved(Box<dyn std::error::Error + Send + Sync>),
    #[error("the test did not run: {0}")]
    TestNotRun(Box<dyn std::error::Error + Send + Sync>),
}
