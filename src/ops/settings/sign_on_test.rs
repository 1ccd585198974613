//! Contacts the provider of single sign-on, with settings that are not stored yet.

use axum::Json;
use axum::extract::{Query, State};
use lyncpin_http::Trouble;
use lyncpin_http::exchange::JsonBody;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_people::sign_on::trial;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::routes::Invalid;
use super::view::SettingsChange;
use super::{Settings, SettingsError};

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(test), Access::Secrets, Audit::None);
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct TestOptions {
    /// The address of the admin page, which must be registered at the provider as a redirect address.
    #[serde(default)]
    page: String,
    /// The same for the phone page.
    #[serde(default)]
    phone_page: String,
}

#[derive(Serialize, ToSchema)]
struct SignOnTestView {
    /// `None`: the provider answers, and has not refused the client id, its secret or a redirect address.
    #[schema(required)]
    trouble: Option<Trouble>,
}

/// Contact the provider of single sign-on with settings that are not stored yet.
#[utoipa::path(
    post, path = "/api/v1/settings/test-sign-on", operation_id = "testSignOnSettings", tag = "Look",
    params(TestOptions),
    request_body = SettingsChange,
    responses((status = 200, body = SignOnTestView, description = "The result."), Invalid, Refused, Failed),
)]
async fn test(
    State(state): Shared,
    Query(TestOptions { page, phone_page }): Query<TestOptions>,
    JsonBody(change): JsonBody<SettingsChange>,
) -> Result<Json<SignOnTestView>, SettingsError> {
    // The stored files of these settings are open until it is dropped.
    let merged = Settings::running(&*state.backend())?.trial(&change).await?;
    let pages: Vec<&str> = [page.as_str(), phone_page.as_str()].into_iter().filter(|page| !page.is_empty()).collect();
    Ok(Json(SignOnTestView { trouble: trial::run(&merged.config().sign_on, &pages).await? }))
}
