//! `/api/v1/webhooks`: shows and tests the receivers. They are entered as settings.

use axum::Json;
use axum::extract::{Path, State};
use lyncpin_core::people::access::Role;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Backend, Done};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::machine::{ReceiverState, WebhookFailure};
use super::{TestError, Webhooks};

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(receivers), Role::Viewer, Audit::None);
    table.add(routes!(test_receiver), Role::Operator, Audit::Change("tested the webhook receiver"));
}

/// The receivers of webhooks, with their queues and last failures.
#[utoipa::path(
    get, path = "/api/v1/webhooks", operation_id = "webhooks", tag = "Look",
    responses((status = 200, body = Vec<ReceiverView>, description = "Empty at a witness, and while a node starts.")),
)]
async fn receivers(State(state): Shared) -> Json<Vec<ReceiverView>> {
    Json(receivers_of(&*state.backend()))
}

/// Send a test event from this node. If the receiver accepts it, its waiting events follow at once.
#[utoipa::path(
    post, path = "/api/v1/webhooks/{name}/test", operation_id = "testWebhook", tag = "Act",
    params(("name" = String, Path, description = "The receiver.")), responses(Executed, Refused, Failed),
)]
async fn test_receiver(State(state): Shared, Path(name): Path<String>) -> Result<Done, ApiError> {
    let webhooks = state.backend().feature::<Webhooks>().map_err(|_| ApiError::refused(TestError::NotRunning))?;
    webhooks.test(name).await
}

/// Empty at a witness, and while a node starts.
pub(super) fn receivers_of(backend: &dyn Backend) -> Vec<ReceiverView> {
    backend.feature::<Webhooks>().map(|webhooks| webhooks.receivers()).unwrap_or_default()
}

/// The counts are those of the whole pair, since the receiver was added.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReceiverView {
    pub name: String,
    /// Its URL without path and query, which may hold a secret.
    pub address: String,
    pub state: ReceiverState,
    pub queued: u64,
    pub delivered: u64,
    /// Ringing and answered events that were not delivered within 30 seconds.
    pub late: u64,
    /// Ends of calls that were not delivered within the queue's limits.
    pub dropped: u64,
    /// The last five reasons, newest first.
    pub failures: Vec<WebhookFailure>,
}
