//! `/api/v1/history`: what happened on all nodes, as a list, as a table for spreadsheets, and as figures for graphs.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde::Deserialize;

use super::problem::problem;
use super::state::{AdminState, Shared};
use super::view::history::{HistoryEntryView, HistoryView};
use crate::clock::utc;
use crate::directory::csv_cell;
use crate::history::{self, Kind, Span};

const ENTRIES_USUAL: usize = 200;
const ENTRIES_MAX: usize = 10_000;
/// Rows of a table for spreadsheets.
const ROWS_MAX: usize = 100_000;

pub(super) fn routes() -> Router<Arc<AdminState>> {
    Router::new()
        .route("/api/v1/history", get(list))
        .route("/api/v1/history.csv", get(table))
        .route("/api/v1/history/figures", get(figures))
}

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    like: String,
    /// Names of kinds, separated by commas. Empty: all.
    #[serde(default)]
    kind: String,
    #[serde(default)]
    since_ms: u64,
    until_ms: Option<u64>,
    max: Option<usize>,
}

impl Parameters {
    /// Err: a kind that does not exist.
    fn query(self, max: usize) -> Result<history::Query, String> {
        let names = self.kind.split(',').map(str::trim).filter(|name| !name.is_empty());
        let kinds: Result<Vec<Kind>, String> = names
            .map(|name| {
                let all = Kind::ALL.map(Kind::name).join(", ");
                let found = Kind::ALL.into_iter().find(|kind| kind.name() == name);
                found.ok_or_else(|| format!("there is no kind {name:?}; expected some of {all}"))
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

async fn list(State(state): Shared, Query(wanted): Query<Parameters>) -> Response {
    let max = wanted.max.unwrap_or(ENTRIES_USUAL).min(ENTRIES_MAX);
    match wanted.query(max) {
        Ok(query) => Json(state.backend().history(query).await).into_response(),
        Err(why) => problem(StatusCode::UNPROCESSABLE_ENTITY, why),
    }
}

async fn table(State(state): Shared, Query(wanted): Query<Parameters>) -> Response {
    let max = wanted.max.unwrap_or(ROWS_MAX).min(ROWS_MAX);
    let query = match wanted.query(max) {
        Ok(query) => query,
        Err(why) => return problem(StatusCode::UNPROCESSABLE_ENTITY, why),
    };
    let history = state.backend().history(query).await;
    // A long table must not delay health checks.
    let Ok(table) = tokio::task::spawn_blocking(move || csv_of(&history)).await else {
        return problem(StatusCode::INTERNAL_SERVER_ERROR, "the export failed; please report the panic in the log");
    };
    let attachment = "attachment; filename=\"lyncpin-history.csv\"";
    ([(header::CONTENT_TYPE, "text/csv; charset=utf-8"), (header::CONTENT_DISPOSITION, attachment)], table)
        .into_response()
}

/// Begins with a byte order mark, by which Excel recognizes UTF-8. No text of a user is a formula.
fn csv_of(history: &HistoryView) -> String {
    let mut table =
        "\u{feff}time (UTC),node,kind,user,administrator,phone,number,name,what,reason,remedy\r\n".to_owned();
    for entry in &history.entries {
        let HistoryEntryView { at_ms, node, kind, user, by, device, number, name, says, reason, remedy, .. } = entry;
        let time = utc(*at_ms);
        let cells: [&str; 11] = [&time, node, kind.name(), user, by, device, number, name, says, reason, remedy];
        table += &cells.map(csv_cell).join(",");
        table += "\r\n";
    }
    for missing in &history.missing {
        table += &csv_cell(&format!("{} is missing: {}", missing.node, missing.why));
        table += "\r\n";
    }
    table
}

#[derive(Deserialize)]
struct Shown {
    #[serde(default)]
    span: Span,
}

async fn figures(State(state): Shared, Query(Shown { span }): Query<Shown>) -> Response {
    Json(state.backend().history_figures(span).await).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admin::MissingNodeView;

    #[test]
    fn no_text_of_a_user_is_a_formula_in_the_table() {
        let entry = HistoryEntryView {
            at_ms: 1_766_299_303_000,
            node: "node1".into(),
            kind: Kind::Refusal,
            user: "=cmd|' /C calc'!A0".into(),
            by: "+1".into(),
            number: "@SUM(1)".into(),
            name: "-Bob".into(),
            says: "-1;=2 \"x\"\r\n".into(),
            ..HistoryEntryView::default()
        };
        let missing = vec![MissingNodeView { node: "node2".into(), why: "it does not answer".into() }];
        let table = csv_of(&HistoryView { entries: vec![entry], missing, has_more: false });
        let rows: Vec<&str> = table.lines().skip(1).collect();
        assert_eq!(rows.len(), 2, "a line break in a text begins no row: {table}");
        let row = "\"2025-12-21 06:41:43\",\"node1\",\"refusal\",\"'=cmd|' /C calc'!A0\",\"'+1\",\"\",\"'@SUM(1)\",\"'-Bob\",\"'-1;'=2 \"\"x\"\"  \",\"\",\"\"";
        assert_eq!(rows, [row, "\"node2 is missing: it does not answer\""]);
    }

    #[test]
    fn a_kind_that_does_not_exist_is_named_with_those_that_do() {
        let wanted = |kind: &str| Parameters {
            like: " sip:ALICE@x ".into(),
            kind: kind.into(),
            since_ms: 0,
            until_ms: None,
            max: None,
        };
        let query = wanted("call, refusal").query(5).unwrap();
        assert_eq!((query.like.as_str(), query.kinds, query.max), ("alice@x", vec![Kind::Call, Kind::Refusal], 5));
        assert!(wanted("cal").query(5).is_err_and(|why| why.contains("\"cal\"") && why.contains("refusal, session")));
    }
}
