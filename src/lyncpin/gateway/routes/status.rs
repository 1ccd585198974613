//! Sessions, links and refused sign-ins.

use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_core::sort_order::SortOrder;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::Backend;
use lyncpin_http::exchange::masking::Search;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::view::{LinkView, RefusalView, SessionView};
use lyncpin_node::store::cluster_node::ClusterNode;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use crate::gateway::backend::{NodeBackend, cluster_status};

/// Sessions in one answer.
const SESSIONS_MAX: usize = 10_000;
const SESSIONS_USUAL: usize = 1_000;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(sessions), Role::Viewer, Audit::None);
    table.add(routes!(links), Role::Viewer, Audit::None);
    table.add(routes!(refusals), Role::Viewer, Audit::None);
}

/// The columns by which sessions can be sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SessionColumn {
    /// The name, or the address of a person without one.
    User,
    Device,
    /// The number of calls.
    Calls,
    Node,
    Link,
}

/// The filter, order and limit of a request for the list of sessions.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Part of a user, a name, a device or a line.
    #[serde(default)]
    #[param(default = "")]
    like: String,
    /// A column by which the list is sorted; -user: from its last value. Without it, the order is that of addresses.
    #[param(value_type = Option<String>, pattern = "^-?(user|device|calls|node|link)$", example = "-calls")]
    sort: Option<SortOrder<SessionColumn>>,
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
        let found = NodeBackend::of(backend)
            .map(|own| own.listed_sessions(&parameters.like, parameters.sort, search.limit(max)));
        search.visible(found.unwrap_or_default(), &["user", "name", "device", "line"], max)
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
    let backend = state.backend();
    let mut all = backend.refusals();
    if let Ok(pair) = backend.feature::<ClusterNode>() {
        all = cluster_status::refusals(&pair, backend.node(), all).await;
    }
    if let Some(own) = NodeBackend::of(&*backend) {
        all = own.with_nearest(all).await;
    }
    Json(all).into_response()
}
