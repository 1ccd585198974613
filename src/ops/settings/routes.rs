//! `/api/v1/settings`: reads, tests and changes the site's settings.

use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_config::site::{self, Field};
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::exchange::{AuditDetail, JsonBody, RequestBody, Unchanged, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused, Responses, json_response};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use serde::Deserialize;
use utoipa::{IntoResponses, ToSchema};
use utoipa_axum::router::UtoipaMethodRouterExt;
use utoipa_axum::routes;

use super::number_trial::{self, CountryView, NumberTrialView};
use super::view::{
    DirectoryTestView, SettingsChange, SettingsChangedView, SettingsRefusedView, SettingsRestorePreview,
    SettingsVersionView, SettingsView,
};
use super::{Settings, SettingsError};
use crate::phone_check::phone_systems::{LinkTestView, QueueNamesView};
use crate::phone_check::routes::link_test::{NO_PHONE, may_name_phone};

/// More than a version may have, so that its own limit is reported.
const BODY_BYTES_MAX: usize = 1024 * 1024;
/// Keys that the history names for one change.
const AUDITED_KEYS_MAX: usize = 8;
const INVALID: &str = "The settings have faults. Nothing was stored.";

pub fn declare(table: &mut RouteTable<AdminState>) {
    for (route, audit) in [
        (routes!(show), Audit::None),
        (routes!(schema), Audit::None),
        (routes!(versions), Audit::None),
        (routes!(preview_restore), Audit::None),
        (routes!(countries), Audit::None),
        (routes!(check), Audit::None),
        (routes!(try_number), Audit::None),
        (routes!(change), Audit::DetailedChange("changed the settings")),
        (routes!(restore), Audit::DetailedChange("restored the settings of version")),
    ] {
        table.add(route.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)), Role::Administrator, audit);
    }
    // These send a stored password to a server that the request names.
    for (route, audit) in [
        (routes!(test_link), Audit::DetailedChange("tested a phone system")),
        (routes!(list_queues), Audit::DetailedChange("listed the queues of a phone system")),
        (routes!(test_directory), Audit::Change("tested Active Directory")),
    ] {
        table.add(route.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)), Access::Secrets, audit);
    }
}

/// 422: the backend has returned [`SettingsError::Invalid`].
pub(crate) struct Invalid;

impl IntoResponses for Invalid {
    fn responses() -> Responses {
        Responses::from([("422".into(), json_response(INVALID, "SettingsRefusedView").into())])
    }
}

impl IntoResponse for SettingsError {
    fn into_response(self) -> Response {
        let problems = match self {
            Self::Api(error) => return error.into_response(),
            Self::Invalid(problems) => problems,
        };
        let faults = problems.iter().filter(|problem| problem.is_fault());
        let error = faults.fold("nothing was changed".to_owned(), |text, fault| format!("{text}\n\n{fault}"));
        let view = SettingsRefusedView { error, problems: problems.into_iter().map(Into::into).collect() };
        (StatusCode::UNPROCESSABLE_ENTITY, Json(view)).into_response()
    }
}

impl RequestBody for SettingsChange {
    const EXAMPLE: &str = r#"{"base": 1, "sections": {"dial_plan": {"country_code": "49"}}}"#;
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SettingsRestore {
    /// The newest version that was shown. If there is a later one, the restore is refused as a conflict.
    #[serde(default)]
    base: Option<u64>,
    /// Restore it although it would stop all links or lock everyone out.
    #[serde(default)]
    force: bool,
}

impl RequestBody for SettingsRestore {
    const EXAMPLE: &str = r#"{"force": false}"#;
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SettingsLinkTest {
    change: SettingsChange,
    link: String,
    /// Empty: only the login is tested.
    #[serde(default)]
    phone: String,
}

impl RequestBody for SettingsLinkTest {
    const EXAMPLE: &str = r#"{"change": {"base": 1, "sections": {}}, "link": "pbx1", "phone": "5101"}"#;
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SettingsLink {
    change: SettingsChange,
    link: String,
}

impl RequestBody for SettingsLink {
    const EXAMPLE: &str = r#"{"change": {"base": 1, "sections": {}}, "link": "pbx1"}"#;
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SettingsNumberTrial {
    change: SettingsChange,
    /// Empty: an example of the dial plan's country.
    #[serde(default)]
    number: String,
}

impl RequestBody for SettingsNumberTrial {
    const EXAMPLE: &str = r#"{"change": {"base": 1, "sections": {}}, "number": "+4930123456"}"#;
}

fn audited(changed: SettingsChangedView) -> Response {
    if changed.changes.is_empty() {
        return (Extension(Unchanged), Json(changed)).into_response();
    }
    let mut words = vec![format!("version {}", changed.version)];
    words.extend(changed.changes.iter().take(AUDITED_KEYS_MAX).map(|change| change.key.clone()));
    words.extend((changed.changes.len() > AUDITED_KEYS_MAX).then(|| "...".to_owned()));
    (Extension(AuditDetail(words.join(", "))), Json(changed)).into_response()
}

/// The site's settings, and the version that each node uses.
#[utoipa::path(
    get, path = "/api/v1/settings", operation_id = "settings", tag = "Look",
    responses((status = 200, body = SettingsView, description = "Without passwords and files."), Refused, Failed),
)]
async fn show(State(state): Shared) -> Result<Json<SettingsView>, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.view().await?))
}

/// Every key that can be stored.
#[utoipa::path(
    get, path = "/api/v1/settings/schema", operation_id = "settingsSchema", tag = "Look",
    responses((status = 200, body = Vec<Field>, description = "One field for each section.")),
)]
async fn schema() -> Json<Vec<Field>> {
    fn storable(fields: &[Field]) -> Vec<Field> {
        let fields = fields.iter().filter(|field| !field.name.ends_with("_env"));
        fields.map(|field| Field { fields: storable(&field.fields), ..field.clone() }).collect()
    }
    Json(storable(site::schema()))
}

/// The versions that can be restored.
#[utoipa::path(
    get, path = "/api/v1/settings/versions", operation_id = "settingsVersions", tag = "Look",
    responses((status = 200, body = Vec<SettingsVersionView>, description = "Newest first."), Refused, Failed),
)]
async fn versions(State(state): Shared) -> Result<Json<Vec<SettingsVersionView>>, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.versions()))
}

/// The changes that a restore of this version would make.
#[utoipa::path(
    get, path = "/api/v1/settings/versions/{id}", operation_id = "previewSettingsRestore", tag = "Look",
    params(("id" = u64, Path, description = "The number of the version.")),
    responses((status = 200, body = SettingsRestorePreview, description = "Nothing is stored."), Refused, Failed),
)]
async fn preview_restore(
    State(state): Shared,
    Path(number): Path<u64>,
) -> Result<Json<SettingsRestorePreview>, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.preview_restore(number).await?))
}

/// The countries whose numbers the dial plan can translate.
#[utoipa::path(
    get, path = "/api/v1/settings/countries", operation_id = "countries", tag = "Look",
    responses((status = 200, body = Vec<CountryView>, description = "Each with its country code.")),
)]
async fn countries() -> Json<Vec<CountryView>> {
    Json(number_trial::countries())
}

/// Translate a number with a dial plan that is not stored yet. No call is made.
#[utoipa::path(
    post, path = "/api/v1/settings/try-number", operation_id = "tryNumber", tag = "Look",
    request_body = SettingsNumberTrial,
    responses((status = 200, body = NumberTrialView, description = "The result."), Invalid, Refused, Failed),
)]
async fn try_number(
    State(state): Shared,
    JsonBody(SettingsNumberTrial { change, number }): JsonBody<SettingsNumberTrial>,
) -> Result<Json<NumberTrialView>, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.try_number(&change, number).await?))
}

/// Check a change without storing it.
#[utoipa::path(
    post, path = "/api/v1/settings/check", operation_id = "checkSettings", tag = "Look", request_body = SettingsChange,
    responses(
        (status = 200, body = SettingsChangedView, description = "The keys that would change."),
        (status = 422, body = SettingsRefusedView, description = INVALID),
        Refused,
        Failed,
    ),
)]
async fn check(State(state): Shared, JsonBody(change): JsonBody<SettingsChange>) -> Result<Response, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.check(change).await?).into_response())
}

/// Store a new version. The nodes then apply it, one at a time. After a 503, send the same request again.
#[utoipa::path(
    post, path = "/api/v1/settings", operation_id = "changeSettings", tag = "Act", request_body = SettingsChange,
    responses((status = 200, body = SettingsChangedView, description = "It is stored."), Invalid, Refused, Failed),
)]
async fn change(
    State(state): Shared,
    Extension(by): Extension<Identity>,
    JsonBody(change): JsonBody<SettingsChange>,
) -> Result<Response, SettingsError> {
    Ok(audited(Settings::running(&*state.backend())?.change(change, by.name).await?))
}

/// Store the content of an earlier version as a new one.
#[utoipa::path(
    post, path = "/api/v1/settings/versions/{id}/restore", operation_id = "restoreSettings", tag = "Act",
    params(("id" = u64, Path, description = "The number of the version.")), request_body = SettingsRestore,
    responses((status = 200, body = SettingsChangedView, description = "It is stored."), Invalid, Refused, Failed),
)]
async fn restore(
    State(state): Shared,
    Path(number): Path<u64>,
    Extension(by): Extension<Identity>,
    JsonBody(SettingsRestore { base, force }): JsonBody<SettingsRestore>,
) -> Result<Response, SettingsError> {
    Ok(audited(Settings::running(&*state.backend())?.restore_version(number, base, force, by.name).await?))
}

/// Log in to a phone system with settings that are not stored yet. No phone rings.
#[utoipa::path(
    post, path = "/api/v1/settings/test-link", operation_id = "testLinkSettings", tag = "Look",
    request_body = SettingsLinkTest,
    responses((status = 200, body = LinkTestView, description = "The result."), Invalid, Refused, Failed),
)]
async fn test_link(
    State(state): Shared,
    JsonBody(test): JsonBody<SettingsLinkTest>,
) -> Result<Response, SettingsError> {
    if !may_name_phone(test.phone.trim()) {
        return Ok(error_response(StatusCode::BAD_REQUEST, NO_PHONE));
    }
    let phone = Some(test.phone.trim().to_owned()).filter(|phone| !phone.is_empty());
    let result = Settings::running(&*state.backend())?.try_link(test.change, test.link, phone).await?;
    Ok((Extension(AuditDetail(result.address.clone())), Json(result)).into_response())
}

/// Log in to an Asterisk with settings that are not stored yet, and list its queues.
#[utoipa::path(
    post, path = "/api/v1/settings/list-queues", operation_id = "listQueues", tag = "Look", request_body = SettingsLink,
    responses((status = 200, body = QueueNamesView, description = "Sorted by number."), Invalid, Refused, Failed),
)]
async fn list_queues(
    State(state): Shared,
    JsonBody(SettingsLink { change, link }): JsonBody<SettingsLink>,
) -> Result<Response, SettingsError> {
    let listed = Settings::running(&*state.backend())?.list_queues(&change, &link).await?;
    Ok((Extension(AuditDetail(listed.address.clone())), Json(listed)).into_response())
}

/// Read Active Directory with settings that are not stored yet.
#[utoipa::path(
    post, path = "/api/v1/settings/test-directory", operation_id = "testDirectorySettings", tag = "Look",
    request_body = SettingsChange,
    responses((status = 200, body = DirectoryTestView, description = "The result."), Invalid, Refused, Failed),
)]
async fn test_directory(
    State(state): Shared,
    JsonBody(change): JsonBody<SettingsChange>,
) -> Result<Json<DirectoryTestView>, SettingsError> {
    Ok(Json(Settings::running(&*state.backend())?.try_directory(change).await?))
}
