//! `/api/v1/recovery-key`: the keys without which a backup's secrets cannot be read. No backup contains them.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::{Path, State};
use lyncpin_config::files;
use lyncpin_config::site::KeyRing;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_http::{ApiError, Done, Role};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::Backups;

pub(super) const KEY: &str = RecordType::SavedKeys.prefix();

/// The names of the key files that an administrator has downloaded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct SavedKeys {
    names: BTreeSet<String>,
}

impl RecordBody for SavedKeys {
    const KIND: u8 = RecordType::SavedKeys as u8;
}

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(state), Role::Administrator, Audit::None);
    table.add(routes!(download), Access::Secrets, Audit::Change("downloaded the recovery key"));
    table.add(routes!(add), Role::Administrator, Audit::Change("added the recovery key"));
}

#[derive(Serialize, ToSchema)]
struct RecoveryKeyView {
    /// The site has a key that no administrator has downloaded yet.
    is_due: bool,
}

#[derive(Serialize, ToSchema)]
struct KeyFileView {
    /// A restore needs it under this name, in `settings/keys` of the data folder.
    name: String,
    content: String,
}

/// A saved recovery key.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct KeyRequest {
    /// The text of one or more key files.
    content: String,
}

impl RequestBody for KeyRequest {
    const EXAMPLE: &str = r#"{"content": "the text of the key's file"}"#;
}

/// Why a recovery key was not added.
#[derive(Debug, thiserror::Error)]
enum KeyRefusal {
    #[error("this is not the recovery key of the backup, whose file is named {id}.key")]
    Other { id: String },
    #[error("this node stores no settings, so it needs no recovery key")]
    NoSettings,
}

impl Backups {
    /// Those of these keys that this node lacks.
    pub(super) fn missing_keys(&self, ids: BTreeSet<String>) -> Vec<String> {
        let Some(settings) = &self.settings else { return Vec::new() };
        let present = settings.in_use().file.settings_folder().keys().ids();
        ids.into_iter().filter(|id| !present.contains(id)).collect()
    }

    /// Adds no other key of the text, because any key of this node may encrypt the next password.
    async fn add_key(&self, id: String, text: &str) -> Result<Done, ApiError> {
        let settings = self.settings.as_ref().ok_or_else(|| ApiError::refused(KeyRefusal::NoSettings))?;
        let found = text.split_whitespace().filter_map(KeyRing::parse).find(|key| key.ids().contains(&id));
        let Some(key) = found else { return Err(ApiError::refused(KeyRefusal::Other { id })) };
        let folder = settings.in_use().file.settings_folder();
        let add = move || files::attempt(&folder.keys_path(), files::WRITE_TIMEOUT, move |_| folder.add_keys(key));
        run_blocking(add).await.map_err(ApiError::failed)?;
        Ok(Done::new("the recovery key is added"))
    }

    fn key_files(&self) -> Vec<KeyFileView> {
        let files = self.settings.iter().flat_map(|settings| settings.in_use().file.settings_folder().key_files());
        files.map(|(name, content)| KeyFileView { name, content }).collect()
    }

    fn is_key_due(&self) -> Result<bool, ApiError> {
        let saved = self.node.records.load::<SavedKeys>(KEY).map_err(ApiError::failed)?;
        let saved = saved.map(|saved| saved.value.names).unwrap_or_default();
        Ok(self.key_files().iter().any(|file| !saved.contains(&file.name)))
    }
}

/// Whether the recovery key must still be saved.
#[utoipa::path(
    get, path = "/api/v1/recovery-key", operation_id = "recoveryKey", tag = "Look",
    responses((status = 200, body = RecoveryKeyView, description = "Its state."), Refused, Failed),
)]
async fn state(State(state): Shared) -> Result<Json<RecoveryKeyView>, ApiError> {
    // A witness has no key.
    let is_due = state.backend().feature::<Backups>().map_or(Ok(false), |backups| backups.is_key_due())?;
    Ok(Json(RecoveryKeyView { is_due }))
}

/// Download the recovery key, and note that it is saved.
#[utoipa::path(
    post, path = "/api/v1/recovery-key", operation_id = "downloadRecoveryKey", tag = "Act",
    responses((status = 200, body = Vec<KeyFileView>, description = "Usually one file."), Refused, Failed),
)]
async fn download(State(state): Shared) -> Result<Json<Vec<KeyFileView>>, ApiError> {
    let backups = state.backend().feature::<Backups>()?;
    let files = backups.key_files();
    let note = |saved: Option<&SavedKeys>| {
        let mut saved = saved.cloned().unwrap_or_default();
        saved.names.extend(files.iter().map(|file| file.name.clone()));
        Ok::<_, !>(Edit::Put(saved))
    };
    // Err: there is no quorum, when the key is needed most. The reminder then stays.
    let _ = backups.node.records.edit(KEY, note).await;
    Ok(Json(files))
}

/// Add the recovery key of a backup, so that a restore can read its passwords.
#[utoipa::path(
    put, path = "/api/v1/recovery-key/{id}", operation_id = "addRecoveryKey", tag = "Act",
    params(("id" = String, Path, description = "One of the `missing_keys` of a restore.")),
    request_body = KeyRequest,
    responses(Executed, Refused, Failed),
)]
async fn add(
    State(state): Shared,
    Path(id): Path<String>,
    JsonBody(request): JsonBody<KeyRequest>,
) -> Result<Done, ApiError> {
    state.backend().feature::<Backups>()?.add_key(id, &request.content).await
}
