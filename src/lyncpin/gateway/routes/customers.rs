//! `/api/v1/history/customers`: how many outside callers each group and queue has answered and lost.

use axum::Json;
use axum::extract::{Query, State};
use axum::http::header;
use axum::response::IntoResponse;
use lyncpin_core::people::access::Role;
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Backend};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::utc;
use lyncpin_node::history::{GroupFigures, Row, Span};
use lyncpin_node::runtime::run_blocking;
use lyncpin_protocol::text::csv_cell;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::history::{MissingNodeView, span_parameter};

const OFFSET_MINUTES_MAX: i16 = 24 * 60;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Viewer, Audit::None);
    table.add(routes!(export), Role::Operator, Audit::None);
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    #[serde(default)]
    #[param(schema_with = span_parameter)]
    span: Span,
    /// Instead of `span`: the calls that began since then, in milliseconds since 1970. 0 selects all that are kept.
    since_ms: Option<u64>,
    /// The minutes by which the hours of `lost_by_hour` are ahead of UTC.
    #[serde(default)]
    #[param(default = 0, minimum = -1440, maximum = 1440)]
    utc_offset_min: i16,
}

/// The outside calls of a span, from the histories of all nodes.
#[derive(Serialize, ToSchema)]
struct CustomersView {
    /// The beginning of the span, in milliseconds since 1970.
    since_ms: u64,
    /// Groups and queues without a call are left out.
    groups: Vec<GroupCallsView>,
    /// The reasons why the figures may lack calls of the span, in plain words.
    gaps: Vec<String>,
    missing: Vec<MissingNodeView>,
}

#[derive(Serialize, ToSchema)]
struct GroupCallsView {
    /// The name of the contact with the group's number, or else as `group`.
    name: String,
    #[serde(flatten)]
    #[schema(inline)]
    figures: GroupFigures,
}

/// Outside calls for each group and queue: answered, lost, called back, and the median wait.
#[utoipa::path(
    get, path = "/api/v1/history/customers", operation_id = "customers", tag = "Look",
    params(Parameters),
    responses((status = 200, body = CustomersView, description = "Each call counts once."), Refused, Failed),
)]
async fn list(State(state): Shared, Query(parameters): Query<Parameters>) -> Result<Json<CustomersView>, ApiError> {
    collect(&*state.backend(), parameters).await.map(Json)
}

/// The same as a table for spreadsheets.
#[utoipa::path(
    get, path = "/api/v1/history/customers.csv", operation_id = "customersTable", tag = "Look",
    params(Parameters),
    responses(
        (status = 200, body = String, content_type = "text/csv", description = "No cell is a formula. The last rows name the gaps."),
        Refused,
        Failed,
    ),
)]
async fn export(State(state): Shared, Query(parameters): Query<Parameters>) -> Result<impl IntoResponse, ApiError> {
    let CustomersView { groups, gaps, missing, .. } = collect(&*state.backend(), parameters).await?;
    let hours: String = (0..24).map(|hour| format!(",lost at {hour:02}:00")).collect();
    let mut rows = vec![format!("\u{feff}group,name,calls,answered,lost,called back,median wait (s){hours}")];
    for GroupCallsView { name, figures } in groups {
        let GroupFigures { group, calls, answered, lost, called_back, median_wait_s, lost_by_hour } = figures;
        let name = if group.is_empty() { "Direct calls" } else { &name };
        let wait = median_wait_s.map(|seconds| seconds.to_string()).unwrap_or_default();
        let (group, name, hours) =
            (csv_cell(&group), csv_cell(name), lost_by_hour.map(|lost| lost.to_string()).join(","));
        rows.push(format!("{group},{name},{calls},{answered},{lost},{called_back},{wait},{hours}"));
    }
    let missing = missing.iter().map(|missing| format!("{} is missing: {}", missing.node, missing.why));
    rows.extend(gaps.into_iter().chain(missing).map(|gap| csv_cell(&gap).to_string()));
    let attachment = "attachment; filename=\"lyncpin-outside-calls.csv\"";
    let headers = [(header::CONTENT_TYPE, "text/csv; charset=utf-8"), (header::CONTENT_DISPOSITION, attachment)];
    Ok((headers, rows.join("\r\n") + "\r\n"))
}

async fn collect(backend: &dyn Backend, parameters: Parameters) -> Result<CustomersView, ApiError> {
    let Parameters { span, since_ms, utc_offset_min } = parameters;
    if !(-OFFSET_MINUTES_MAX..=OFFSET_MINUTES_MAX).contains(&utc_offset_min) {
        return Err(ApiError::Refused(format!("utc_offset_min must be within ±{OFFSET_MINUTES_MAX}")));
    }
    let node = backend.feature::<Node>()?;
    let since_ms = since_ms.unwrap_or(node.clock.now().0.saturating_sub(span.length_ms()));
    let (mut customers, mut lacked, mut missing) = (node.history.customers(), Vec::new(), Vec::new());
    if let Some(pair) = &node.pair {
        let request = AdminRequest::Customers { since_ms, digests: customers.digests(since_ms) };
        for (name, answer) in request_all::<Vec<Row>>(pair, &request).await {
            match answer {
                Ok(rows) => lacked.extend(rows),
                Err(error) => missing.push(MissingNodeView { node: name, why: error.to_string() }),
            }
        }
    }
    let counting = move || {
        lacked.into_iter().for_each(|row| customers.add(row));
        (customers.figures(since_ms, i64::from(utc_offset_min) * 60_000), customers.oldest().map(Row::at_ms))
    };
    let (figures, kept_since_ms) = run_blocking(counting).await;
    let gaps = gaps(&node, since_ms, kept_since_ms);
    let named = |figures: GroupFigures| GroupCallsView { name: node.name_of_group(&figures.group), figures };
    Ok(CustomersView { since_ms, groups: figures.into_iter().map(named).collect(), gaps, missing })
}

fn gaps(node: &Node, since_ms: u64, kept_since_ms: Option<u64>) -> Vec<String> {
    let mut gaps = Vec::new();
    if !node.history.has_calls() {
        gaps.push("The history's settings record no calls.".to_owned());
    } else if !node.call_feed.watches_all {
        gaps.push(
            "Only calls at followed phones are counted. To count all, set \"Watch all phones\" to Yes.".to_owned(),
        );
    }
    if let Some(kept_since_ms) = kept_since_ms.filter(|kept_since_ms| *kept_since_ms > since_ms) {
        gaps.push(format!("The history has no outside call before {} UTC.", utc(kept_since_ms)));
    }
    gaps
}
