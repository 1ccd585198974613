//! `/api/v1/history`: what happened on all nodes, as a list, as a table for spreadsheets, and as figures for graphs.

use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::Backend;
use lyncpin_http::exchange::masking::Search;
use lyncpin_http::exchange::{ErrorBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::view::schema::one_of;
use lyncpin_node::clock::utc;
use lyncpin_node::history::{self, Kind, Point, Span};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_protocol::text::csv_cell;
use serde::{Deserialize, Serialize};
use utoipa::openapi::ObjectBuilder;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use crate::gateway::backend::history::{collect_entries, collect_figures};

const ENTRIES_USUAL: usize = 200;
const ENTRIES_MAX: usize = 10_000;
/// Rows of a table for spreadsheets.
const ROWS_MAX: usize = 100_000;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Viewer, Audit::None);
    table.add(routes!(figures), Role::Viewer, Audit::None);
    table.add(routes!(export), Role::Operator, Audit::Download("downloaded the history, which has call data"));
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Part of a user, an administrator or a phone, or words of a name.
    #[serde(default)]
    #[param(default = "")]
    like: String,
    /// Only these kinds, separated by commas: refusal, session, call, takeover, node, link, change.
    #[serde(default)]
    #[param(default = "", example = "refusal,call")]
    kind: String,
    /// Only entries since then, in milliseconds since 1970.
    #[serde(default)]
    #[param(default = 0)]
    since_ms: u64,
    /// Only entries until then.
    until_ms: Option<u64>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ListLimit {
    #[param(default = json!(ENTRIES_USUAL), maximum = 10_000)]
    max: Option<usize>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ExportLimit {
    #[param(default = json!(ROWS_MAX), maximum = 100_000)]
    max: Option<usize>,
}

#[derive(Debug, thiserror::Error)]
#[error("there is no kind {name:?}; expected some of {}", Kind::ALL.map(Kind::name).join(", "))]
struct UnknownKindError {
    name: String,
}

impl Parameters {
    fn query(self, max: usize) -> Result<history::Query, UnknownKindError> {
        let names = self.kind.split(',').map(str::trim).filter(|name| !name.is_empty());
        let kinds: Result<Vec<Kind>, _> = names
            .map(|name| {
                let found = Kind::ALL.into_iter().find(|kind| kind.name() == name);
                found.ok_or_else(|| UnknownKindError { name: name.to_owned() })
            })
            .collect();
        Ok(history::Query {
            like: self.like.trim().trim_start_matches("sip:").to_lowercase(),
            kinds: kinds?,
            since_ms: self.since_ms,
            until_ms: self.until_ms.unwrap_or(u64::MAX),
            max,
        })
    }
}

/// The history of all nodes for the last 30 days.
#[utoipa::path(
    get, path = "/api/v1/history", operation_id = "history", tag = "Look",
    params(Parameters, ListLimit),
    responses(
        (status = 200, body = HistoryView, description = "Newest first. A node that does not answer is named."),
        (status = 422, body = ErrorBody, description = "A kind that does not exist."),
    ),
)]
async fn list(
    State(state): Shared,
    Extension(by): Extension<Identity>,
    Query(parameters): Query<Parameters>,
    Query(limit): Query<ListLimit>,
) -> Response {
    let max = limit.max.unwrap_or(ENTRIES_USUAL).min(ENTRIES_MAX);
    let search = Search::new(&parameters.like, by.role);
    let history = match parameters.query(search.limit(max).min(ENTRIES_MAX)) {
        Ok(query) => collect_entries(&*state.backend(), query).await,
        Err(error) => return error_response(StatusCode::UNPROCESSABLE_ENTITY, error.to_string()),
    };
    // Many entries must not delay health checks.
    let visible = move |_: &dyn Backend| {
        let known = history.entries.len() + usize::from(history.has_more);
        let (entries, total) = search.visible(
            (history.entries, known),
            &["user", "present_user", "user_name", "by", "device", "name"],
            max,
        );
        Json(HistoryView { entries, has_more: total > max, ..history })
    };
    state.scans.run(state.backend(), visible).await.into_response()
}

/// The history as a table for spreadsheets.
#[utoipa::path(
    get, path = "/api/v1/history.csv", operation_id = "historyTable", tag = "Look",
    params(Parameters, ExportLimit),
    responses(
        (
            status = 200,
            body = String,
            content_type = "text/csv",
            description = "No cell is a formula. The last rows name the nodes whose part is missing.",
        ),
        (status = 422, body = ErrorBody, description = "A kind that does not exist."),
    ),
)]
async fn export(
    State(state): Shared,
    Query(parameters): Query<Parameters>,
    Query(limit): Query<ExportLimit>,
) -> Response {
    let max = limit.max.unwrap_or(ROWS_MAX).min(ROWS_MAX);
    let query = match parameters.query(max) {
        Ok(query) => query,
        Err(error) => return error_response(StatusCode::UNPROCESSABLE_ENTITY, error.to_string()),
    };
    let history = collect_entries(&*state.backend(), query).await;
    // A long table must not delay health checks.
    let Ok(table) = spawn_blocking(move || csv_of(&history)).await else {
        return error_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            "the export failed; please report the panic in the log",
        );
    };
    let attachment = "attachment; filename=\"lyncpin-history.csv\"";
    ([(header::CONTENT_TYPE, "text/csv; charset=utf-8"), (header::CONTENT_DISPOSITION, attachment)], table)
        .into_response()
}

/// Begins with a byte order mark, by which Excel recognizes UTF-8. No text of a user is a formula.
fn csv_of(history: &HistoryView) -> String {
    let mut table =
        "\u{feff}time (UTC),node,kind,user,administrator,phone,number,name,what,reason,remedy,user name\r\n".to_owned();
    for entry in &history.entries {
        let HistoryEntryView { at_ms, node, kind, user, by, device, number, name, message, reason, remedy, .. } = entry;
        let time = utc(*at_ms);
        let cells: [&str; 12] =
            [&time, node, kind.name(), user, by, device, number, name, message, reason, remedy, &entry.user_name];
        table += &cells.map(csv_cell).join(",");
        table += "\r\n";
    }
    for missing in &history.missing {
        table += &csv_cell(&format!("{} is missing: {}", missing.node, missing.why));
        table += "\r\n";
    }
    table
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Graph {
    #[serde(default)]
    #[param(schema_with = span_parameter)]
    span: Span,
}

/// Sessions, calls, refused sign-ins and failovers over time, for graphs.
#[utoipa::path(
    get, path = "/api/v1/history/figures", operation_id = "historyFigures", tag = "Look",
    params(Graph),
    responses((status = 200, body = HistoryFiguresView, description = "The same points in time for each node.")),
)]
async fn figures(State(state): Shared, Query(Graph { span }): Query<Graph>) -> Response {
    Json(collect_figures(&*state.backend(), span).await).into_response()
}

/// `utoipa` would wrap an inline enum with a default in `allOf`.
pub(super) fn span_parameter() -> ObjectBuilder {
    one_of(&["hour", "day", "week", "month"])
        .description(Some("The time until now."))
        .examples(["week"])
        .default(Some(serde_json::Value::from("day")))
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryView {
    /// Newest first.
    pub entries: Vec<HistoryEntryView>,
    /// More entries fit than were requested.
    pub has_more: bool,
    pub missing: Vec<MissingNodeView>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryEntryView {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// The node that has recorded it.
    pub node: String,
    pub kind: Kind,
    pub is_problem: bool,
    /// The SIP address of the user concerned, at that time.
    pub user: String,
    /// The SIP address that this person has now. Empty if the person was replaced or removed.
    #[serde(default)]
    #[schema(required)]
    pub present_user: String,
    /// The person's present name, or else the name at that time, or empty.
    #[serde(default)]
    #[schema(required)]
    pub user_name: String,
    /// The administrator who did it, or empty.
    pub by: String,
    /// The user's phone, or empty.
    pub device: String,
    /// The other party of a call, or the line that a refused sign-in requested. `[history] calls` sets how much of a
    /// number is stored.
    pub number: String,
    /// Whose number it was, by the phone book at that time, or empty. Names of calls are only stored with
    /// `[history] calls = "full"`.
    #[serde(default)]
    #[schema(required)]
    pub name: String,
    /// The event, in plain words.
    #[serde(rename = "says")]
    pub message: String,
    /// A stable name: `line_unknown`, `signed_out`. For a call: its `failure` or else its `result`, as in webhooks. For a
    /// failed command: the code that the client got.
    pub reason: String,
    /// The remedy, or empty.
    pub remedy: String,
}

/// A node whose part is missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissingNodeView {
    pub node: String,
    pub why: String,
}

/// Figures for graphs: the same points in time for each node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HistoryFiguresView {
    #[schema(inline)]
    pub span: Span,
    /// Time between two points.
    #[schema(minimum = 1)]
    pub step_s: u64,
    pub nodes: Vec<NodePointsView>,
    pub missing: Vec<MissingNodeView>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodePointsView {
    pub node: String,
    /// Oldest first.
    pub points: Vec<Point>,
}

#[cfg(test)]
mod tests {
    use super::MissingNodeView;
    use super::*;

    #[test]
    fn no_text_of_a_user_is_a_formula_in_the_table() {
        let entry = HistoryEntryView {
            at_ms: 1_766_299_303_000,
            node: "node1".into(),
            kind: Kind::Refusal,
            user: "=cmd|' /C calc'!A0".into(),
            user_name: "=Al".into(),
            by: "+1".into(),
            number: "@SUM(1)".into(),
            name: "-Bob".into(),
            message: "-1;=2 \"x\"\r\n".into(),
            ..HistoryEntryView::default()
        };
        let missing = vec![MissingNodeView { node: "node2".into(), why: "it does not answer".into() }];
        let table = csv_of(&HistoryView { entries: vec![entry], missing, has_more: false });
        let rows: Vec<&str> = table.lines().skip(1).collect();
        assert_eq!(rows.len(), 2, "a line break in a text begins no row: {table}");
        let row = "\"2025-12-21 06:41:43\",\"node1\",\"refusal\",\"'=cmd|' /C calc'!A0\",\"'+1\",\"\",\"'@SUM(1)\",\"'-Bob\",\"'-1;'=2 \"\"x\"\"  \",\"\",\"\",\"'=Al\"";
        assert_eq!(rows, [row, "\"node2 is missing: it does not answer\""]);
    }

    #[test]
    fn a_kind_that_does_not_exist_is_named_with_those_that_do() {
        let parameters =
            |kind: &str| Parameters { like: " sip:ALICE@x ".into(), kind: kind.into(), since_ms: 0, until_ms: None };
        let query = parameters("call, refusal").query(5).unwrap();
        assert_eq!((query.like.as_str(), query.kinds, query.max), ("alice@x", vec![Kind::Call, Kind::Refusal], 5));
        let message = parameters("cal").query(5).unwrap_err().to_string();
        assert!(message.contains("\"cal\"") && message.contains("refusal, session"), "{message}");
    }
}
