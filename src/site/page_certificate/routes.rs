//! `/api/v1/certificate` and `/api/v1/authority`.

use axum::extract::State;
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use lyncpin_admin::{ApiError, Done};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::PageCertificate;
use crate::setup::feature::Setup;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(install), Role::Administrator, Audit::DetailedChange("installed a certificate for the pages"));
    table.add(routes!(remove), Role::Administrator, Audit::Change("removed the certificate of the pages"));
    table.add(routes!(authority), Role::Viewer, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CertificateRequest {
    /// The certificate and its intermediates, as PEM.
    cert: String,
    /// Its private key, as PEM.
    key: String,
}

impl RequestBody for CertificateRequest {
    const EXAMPLE: &str = r#"{"cert": "-----BEGIN CERTIFICATE-----…", "key": "-----BEGIN PRIVATE KEY-----…"}"#;
}

/// Install a certificate for both pages of the whole pair. No connection is closed.
#[utoipa::path(
    put, path = "/api/v1/certificate", operation_id = "installCertificate", tag = "Act",
    request_body(content = CertificateRequest),
    responses(Executed, Refused, Failed),
)]
async fn install(
    State(state): Shared,
    JsonBody(CertificateRequest { cert, key }): JsonBody<CertificateRequest>,
) -> Result<Done, ApiError> {
    state.backend().feature::<PageCertificate>()?.install(cert, key).await
}

/// Remove the installed certificate, so that the pages use their own ones.
#[utoipa::path(
    delete,
    path = "/api/v1/certificate",
    operation_id = "removeCertificate",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn remove(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().feature::<PageCertificate>()?.remove().await
}

/// The certificate of the pair's own authority, for browsers that are to trust it. It is valid only for the pair's
/// present names and addresses.
#[utoipa::path(
    get, path = "/api/v1/authority", operation_id = "authority", tag = "Look",
    responses(
        (status = 200, body = String, content_type = "text/plain", description = "The certificate, as PEM."),
        Refused, Failed,
    ),
)]
async fn authority(State(state): Shared) -> Result<String, ApiError> {
    state.backend().feature::<Setup>()?.authority_for_browsers()
}
