//! `/api/v1/webhooks`: shows and tests the receivers. They are entered as settings.

use axum::Json;
use axum::extract::{Path, State};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use lyncpin_admin::{ApiError, Backend, Done};
use utoipa_axum::routes;

use super::view::ReceiverView;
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
