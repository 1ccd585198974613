//! `/api/v1/recovery-key`: the keys without which a backup's secrets cannot be read. No backup contains them.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::Response;
use lyncpin_admin::http::response::json_or_problem;
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::{Access, RouteTable};
use lyncpin_admin::{NotDone, Role};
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

impl Backups {
    fn key_files(&self) -> Vec<KeyFileView> {
        let files = self.settings.iter().flat_map(|settings| settings.in_use().file.settings_folder().key_files());
        files.map(|(name, content)| KeyFileView { name, content }).collect()
    }

    fn is_key_due(&self) -> Result<bool, NotDone> {
        let saved = self.node.records.load::<SavedKeys>(KEY).map_err(NotDone::failed)?;
        let saved = saved.map(|saved| saved.value.names).unwrap_or_default();
        Ok(self.key_files().iter().any(|file| !saved.contains(&file.name)))
    }
}

/// Whether the recovery key must still be saved.
#[utoipa::path(
    get, path = "/api/v1/recovery-key", operation_id = "recoveryKey", tag = "Look",
    responses((status = 200, body = RecoveryKeyView, description = "Its state."), Refused, Failed),
)]
async fn state(State(state): Shared) -> Response {
    // A witness has no key.
    let is_due = state.backend().feature::<Backups>().map_or(Ok(false), |backups| backups.is_key_due());
    json_or_problem(is_due.map(|is_due| RecoveryKeyView { is_due }))
}

/// Download the recovery key, and note that it is saved.
#[utoipa::path(
    post, path = "/api/v1/recovery-key", operation_id = "downloadRecoveryKey", tag = "Act",
    responses((status = 200, body = Vec<KeyFileView>, description = "Usually one file."), Refused, Failed),
)]
async fn download(State(state): Shared) -> Response {
    let downloaded = async {
        let backups = state.backend().feature::<Backups>()?;
        let files = backups.key_files();
        let note = |saved: Option<&SavedKeys>| {
            let mut saved = saved.cloned().unwrap_or_default();
            saved.names.extend(files.iter().map(|file| file.name.clone()));
            Ok::<_, !>(Edit::Put(saved))
        };
        // Err: there is no quorum, when the key is needed most. The reminder then stays.
        let _ = backups.node.records.edit(KEY, note).await;
        Ok::<_, NotDone>(files)
    };
    json_or_problem(downloaded.await)
}
