//! Health checks, the verdict, metrics, and the status of the node and the pair.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use lyncpin_core::failover::alone::LAST_RESORT;
use lyncpin_core::people::access::Role;
use lyncpin_node::actor::node::Node;
use lyncpin_node::transport::OpenFiles;
use utoipa_axum::routes;

use super::audit::Audit;
use super::state::{AdminState, Shared};
use super::table::{Access, RouteTable};
use crate::exchange::{ErrorBody, error_response};
use crate::feature::status::{LOCAL_WAIT, refresh};
use crate::metrics::Scrape;
use crate::view::health::HealthStatus;
use crate::view::{ClusterView, NodeView};
use crate::{NotReady, health_checks};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(livez), Access::Public, Audit::None);
    table.add(routes!(readyz), Access::Public, Audit::None);
    table.add(routes!(health), Role::Viewer, Audit::None);
    table.add(routes!(metrics), Role::Viewer, Audit::None);
    table.add(routes!(node), Role::Viewer, Audit::None);
    table.add(routes!(cluster), Role::Viewer, Audit::None);
}

/// Whether the process answers.
#[utoipa::path(
    get, path = "/livez", operation_id = "livez", tag = "Health",
    responses((status = 200, body = String, description = "The process runs.")),
)]
async fn livez(State(state): Shared, uri: Uri) -> String {
    health_checks::livez_answer(&*state.backend(), uri.query())
}

/// Whether this node is ready for users. Checks every part that a request passes.
///
/// A node that serves alone is not ready. With the query `?last-resort` it answers 200.
#[utoipa::path(
    get, path = "/readyz", operation_id = "readyz", tag = "Health",
    responses(
        (status = 200, body = String, description = "It is ready."),
        (status = 503, body = String, description = "Not ready, with every reason."),
    ),
)]
async fn readyz(State(state): Shared, uri: Uri) -> Response {
    health_checks::note();
    match state.backend().not_ready().await.as_slice() {
        [] => "ready\n".into_response(),
        [reason @ NotReady::ServesAlone] if uri.query() == Some(LAST_RESORT) => format!("{reason}\n").into_response(),
        reasons => {
            let text = format!("not ready: {}\n", NotReady::texts(reasons).join("; "));
            (StatusCode::SERVICE_UNAVAILABLE, text).into_response()
        }
    }
}

/// Whether users can make calls, and could after a failover.
#[utoipa::path(
    get, path = "/api/v1/health", operation_id = "health", tag = "Health",
    responses((status = 200, body = HealthStatus, description = "The state of the whole pair, with every problem.")),
)]
async fn health(State(state): Shared) -> Response {
    let backend = state.backend();
    Json(HealthStatus::request(&*backend).await).into_response()
}

/// Counters and gauges for Prometheus.
#[utoipa::path(
    get, path = "/metrics", operation_id = "metrics", tag = "Health",
    responses((status = 200, body = String, description = "Text format 0.0.4.")),
)]
async fn metrics(State(state): Shared) -> Response {
    refresh(&*state.backend(), LOCAL_WAIT).await;
    let mut figures = state.backend().figures();
    figures.certificates.extend(state.expiries());
    figures.files = OpenFiles::now();
    let scrape = Scrape {
        node: state.backend().node(),
        cluster: state.backend().cluster().await,
        links: state.backend().links().await,
        counters: state.backend().feature::<Node>().map(|node| node.counters.snapshot()).unwrap_or_default(),
        backend: Some(state.backend()),
        figures,
        is_ready: state.backend().not_ready().await.is_empty(),
    };
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], scrape.text(state.api.metrics())).into_response()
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
            body = ErrorBody,
            description = "This node is alone, or starts and has no contact with the others yet.",
        ),
    ),
)]
async fn cluster(State(state): Shared) -> Response {
    match state.backend().cluster().await {
        Some(cluster) => Json(cluster).into_response(),
        None => error_response(
            StatusCode::NOT_FOUND,
            "this node has no peer: it is starting, or [[cluster.voter]] names none",
        ),
    }
}
