//! Backup and restore of a node that serves users: their routes, and the nightly backup.
//!
//! A backup has all records, and the history's changes. A restore adds by meaning, and replaces only settings:
//!
//! | in the backup | restored |
//! |---|---|
//! | accounts, entered users and contacts | if they are missing, and were not removed after the backup |
//! | chosen phones, favourites | if the person has none here |
//! | call-backs, past calls, the history's changes | if they are missing |
//! | undelivered webhooks | once, into a site that has lost its store |
//! | tokens of people and of the site | if they are missing, and were not revoked after the backup |
//! | sessions of Lync clients, calls of the trunk | once, into a pair that has lost its store |
//! | the site's settings | as a version; into the one in use, each section that was not changed here |
//! | the certificate of the pages | if there is none, and the saved one has not expired |
//! | the person registry | except where a person was removed or renamed here |
//! | open questions of imports | together with their people |
//! | sign-ins at the pages | never |
//! | users and contacts of files and Active Directory, presence | never: their sources are read again |

mod accounts;
mod call_backs;
mod choices;
mod contents;
mod history;
pub(crate) mod nightly;
mod people;
mod recovery_key;
mod report;
mod restore;
mod sessions;
mod settings;
mod store_mark;
pub mod view;
mod webhooks;

use std::error::Error;
use std::io;
use std::sync::Arc;

use axum::body::{Body, HttpBody};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use futures_util::{StreamExt, TryStreamExt};
use lyncpin_config::{Config, Diagnostic};
use lyncpin_core::alert::Alert;
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{AuditDetail, ErrorBody, error_response};
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_http::{ApiError, Refusal, ServiceView};
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::backup::{self, Snapshot};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_people::accounts::Accounts;
use lyncpin_people::accounts::records::SiteAccounts;
use lyncpin_people::identity::RegistryAccess;
use lyncpin_people::registry::People;
use lyncpin_people::user_list::feature::Users;
use utoipa_axum::routes;

pub use self::contents::SavedSite;
use self::nightly::NightlyBackups;
use self::view::{RestoreTerms, RestoredView};
use crate::page_certificate::PageCertificate;
use crate::settings::{NodeSettings, Settings};

/// The feature behind the backup routes. It holds the parts of the node that a restore changes.
pub struct Backups {
    node: Arc<Node>,
    config: Config,
    users: Arc<Users>,
    accounts: Arc<SiteAccounts>,
    people: Arc<People>,
    certificate: Arc<PageCertificate>,
    /// `None`: the node has no configuration file.
    settings: Option<Arc<NodeSettings>>,
    /// `None`: the node writes no nightly backups.
    nightly: Option<Arc<NightlyBackups>>,
    /// Locked during a restore, which holds the records of a backup in memory.
    restoring: tokio::sync::Mutex<()>,
}

impl Feature for Backups {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        let Some(nightly) = self.nightly.clone() else { return Vec::new() };
        let parts = (nightly, self.node.clone());
        vec![ChildSpec::task("backup", parts, |(nightly, node)| async move { nightly.run(&node).await })]
    }

    fn alerts(&self) -> Vec<Alert> {
        self.nightly.iter().filter_map(|nightly| nightly.alert()).collect()
    }

    fn describe(&self, service: &mut ServiceView) {
        service.backup = self.nightly.as_ref().map(|nightly| nightly.view());
    }
}

/// The content of a backup, and its approximate size.
async fn snapshot(node: &Arc<Node>) -> (Snapshot, usize) {
    // Err: there is no quorum. An earlier backup has usually marked the store.
    let _ = store_mark::set(node).await;
    node.records.snapshot(history::records(node).await)
}

/// Why a restore was not carried out, or only in part.
#[derive(Debug, thiserror::Error)]
enum RestoreRefusal {
    #[error("nothing was restored: this node serves alone; wait for a quorum")]
    ServesAlone,
    #[error("nothing was restored: another restore runs at this node")]
    Busy,
    #[error("nothing was restored: {}; raise the memory limit of each node and of the witness", .0.allowed)]
    TooLarge(Box<Diagnostic>),
    #[error("nothing was restored: {0}")]
    Unreadable(Box<dyn Error + Send + Sync>),
    #[error("nothing was restored: the site was changed after the preview; check a new one")]
    PreviewOutdated,
    #[error("the restore is not complete; run it again: {0}")]
    Interrupted(Box<dyn Error + Send + Sync>),
    #[error("the settings were not restored, because another administrator was changing them; run the restore again")]
    SettingsChanged,
}

fn unreadable(error: impl Error + Send + Sync + 'static) -> ApiError {
    ApiError::refused(RestoreRefusal::Unreadable(Box::new(error)))
}

/// A restore has stopped half-way.
fn interrupted(error: impl Error + Send + Sync + 'static) -> ApiError {
    ApiError::failed(RestoreRefusal::Interrupted(Box::new(error)))
}

impl Backups {
    pub fn new(
        context: &Context<'_>,
        users: &Arc<Users>,
        accounts: &Accounts,
        people: &Arc<People>,
        settings: &Settings,
        certificate: Arc<PageCertificate>,
    ) -> Self {
        Self {
            node: context.node.clone(),
            config: context.config.clone(),
            users: users.clone(),
            accounts: accounts.local.clone(),
            people: people.clone(),
            certificate,
            settings: settings.process.clone(),
            nightly: NightlyBackups::from_config(context.config, context.data_dir().is_some()),
            restoring: tokio::sync::Mutex::default(),
        }
    }

    pub async fn backup_file(&self) -> Result<Vec<u8>, ApiError> {
        let records = &self.node.records;
        records.store().catch_up().await.map_err(ApiError::failed)?;
        // Err: the registry may lack a person who has just got an account, which is no reason to have no backup.
        let _ = self.people.update().await;
        let (snapshot, _) = snapshot(&self.node).await;
        spawn_blocking(|| backup::write(snapshot)).await.map_err(ApiError::failed)
    }
}

/// Limit for a file that is read in parts.
const FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(
        routes!(download),
        Access::Secrets,
        Audit::Download("downloaded a backup, which has the hashes of passwords"),
    );
    recovery_key::declare(table);
    table.add(routes!(restore), Role::Administrator, Audit::DetailedChange("restored a backup"));
}

/// All records, as they are at one moment, and the changes in the history.
#[utoipa::path(
    get, path = "/api/v1/backup", operation_id = "backup", tag = "Look",
    responses(
        (
            status = 200,
            body = serde_json::Value,
            content_type = "application/octet-stream",
            description = "A file for restore.",
        ),
        Refused,
        Failed,
    ),
)]
async fn download(State(state): Shared) -> Result<Response, ApiError> {
    let backend = state.backend();
    let bytes = match backend.feature::<Backups>() {
        Ok(backups) => backups.backup_file().await?,
        // A witness has the records, too.
        Err(_) => backend.feature::<ClusterNode>()?.backup().await.map_err(ApiError::failed)?,
    };
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], bytes).into_response())
}

/// Add all data of a backup that is missing here, except sign-ins, and use its settings where they were not changed here.
#[utoipa::path(
    post, path = "/api/v1/restore", operation_id = "restore", tag = "Act",
    params(RestoreTerms),
    request_body(content = serde_json::Value, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = RestoredView, description = "It was done."),
        Refused,
        (status = 413, body = ErrorBody, description = "The file is too long."),
        Failed,
    ),
)]
async fn restore(State(state): Shared, Query(terms): Query<RestoreTerms>, body: Body) -> Result<Response, ApiError> {
    if body.size_hint().lower() > FILE_BYTES_MAX {
        let reason = format!("nothing was restored: a backup has at most {} MiB; check the file", FILE_BYTES_MAX >> 20);
        return Ok(error_response(StatusCode::PAYLOAD_TOO_LARGE, reason));
    }
    let limited = Body::new(http_body_util::Limited::new(body, FILE_BYTES_MAX as usize));
    let parts = limited.into_data_stream().map_err(io::Error::other).boxed();
    let restored = state.backend().feature_or::<Backups>(Refusal::TakesNoBackup)?.restore_file(parts, terms).await?;
    Ok((Extension(AuditDetail(restored.done.done.clone())), Json(restored)).into_response())
}
