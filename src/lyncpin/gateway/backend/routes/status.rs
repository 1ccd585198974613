//! The status of the node and the pair: sessions, links and refused sign-ins.

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_proto::machine::sort_order::Order;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::audit::Audit;
use super::state::{AdminState, Shared};
use super::table::RouteTable;
use crate::auth::identity::Identity;
use crate::backend::Backend;
use crate::feature::status::{LOCAL_WAIT, refresh};
use crate::http::masking::Search;
use crate::http::response::{Problem, problem};
use crate::view::role::Role;
use crate::view::{ClusterView, LinkView, NodeView, RefusalView, SessionColumn, SessionView};

/// Sessions in one answer.
const SESSIONS_MAX: usize = 10_000;
const SESSIONS_USUAL: usize = 1_000;

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(node), Role::Viewer, Audit::None);
    table.add(routes!(cluster), Role::Viewer, Audit::None);
    table.add(routes!(sessions), Role::Viewer, Audit::None);
    table.add(routes!(links), Role::Viewer, Audit::None);
    table.add(routes!(refusals), Role::Viewer, Audit::None);
}

/// This node.
#[utoipa::path(
    get, path = "/api/v1/node", operation_id = "node", tag = "Look",
    responses((status = 200, body = NodeView, description = "The node's own status.")),
)]
async fn node(State(state): Shared) -> Response {
    let backend = state.backend();
    refresh(&*backend, LOCAL_WAIT).await;
    Json(backend.node()).into_response()
}

/// The pair and its witness.
#[utoipa::path(
    get, path = "/api/v1/cluster", operation_id = "cluster", tag = "Look",
    responses(
        (status = 200, body = ClusterView, description = "The status of every voter, and the readiness of the pair."),
        (
            status = 404,
            body = Problem,
            description = "This node is alone, or starts and has no contact with the others yet.",
        ),
    ),
)]
async fn cluster(State(state): Shared) -> Response {
    match state.backend().cluster().await {
        Some(cluster) => Json(cluster).into_response(),
        None => {
            problem(StatusCode::NOT_FOUND, "this node has no peer: it is starting, or [[cluster.voter]] names none")
        }
    }
}

/// The filter, order and limit of a request for the list of sessions.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Part of a user, a device or a line.
    #[serde(default)]
    #[param(default = "")]
    like: String,
    /// A column by which the list is sorted; -user: from its last value. Without it, the order is that of addresses.
    #[param(value_type = Option<String>, pattern = "^-?(user|device|calls|node|link)$", example = "-calls")]
    sort: Option<Order<SessionColumn>>,
    #[param(default = json!(SESSIONS_USUAL), maximum = 10_000)]
    max: Option<usize>,
}

/// The sessions that match a search, up to its limit.
#[derive(Serialize, ToSchema)]
struct Sessions {
    /// The number of matches.
    total: usize,
    sessions: Vec<SessionView>,
}

/// Sessions of all nodes.
#[utoipa::path(
    get, path = "/api/v1/sessions", operation_id = "sessions", tag = "Look",
    params(Parameters),
    responses((status = 200, body = Sessions, description = "The first of them.")),
)]
async fn sessions(
    State(state): Shared,
    Extension(by): Extension<Identity>,
    Query(parameters): Query<Parameters>,
) -> Response {
    let max = parameters.max.unwrap_or(SESSIONS_USUAL).min(SESSIONS_MAX);
    let find = move |backend: &dyn Backend| {
        let search = Search::new(&parameters.like, by.role);
        let found = backend.sessions(&parameters.like, parameters.sort, search.limit(max));
        search.visible(found, &["user", "device", "line"], max)
    };
    let found = state.scans.run(state.backend(), find).await;
    match found {
        Ok((sessions, total)) => Json(Sessions { total, sessions }).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}

/// CTI links of this node.
#[utoipa::path(
    get, path = "/api/v1/links", operation_id = "links", tag = "Look",
    responses((status = 200, body = Vec<LinkView>, description = "In configured order.")),
)]
async fn links(State(state): Shared) -> Response {
    Json(state.backend().links().await).into_response()
}

/// The latest refused sign-ins, of every node that answers.
#[utoipa::path(
    get, path = "/api/v1/refusals", operation_id = "refusals", tag = "Look",
    responses(
        (
            status = 200,
            body = Vec<RefusalView>,
            description = "Newest first: at most 256 of this node, and 64 of each other one.",
        ),
    ),
)]
async fn refusals(State(state): Shared) -> Response {
    Json(state.backend().refusals_everywhere().await).into_response()
}
