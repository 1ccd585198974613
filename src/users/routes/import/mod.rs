//! `POST /api/v1/users/import`: enters the users of a file, or shows what that would change.

mod phones;
mod plan;
mod upload;

use std::sync::Arc;

use axum::Extension;
use axum::Json;
use axum::extract::{Query, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use lyncpin_admin::backend::{AdminCommand, Backend, NotDone};
use lyncpin_admin::http::response::{Problem, problem};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::UtoipaMethodRouterExt;
use utoipa_axum::routes;

use self::plan::{Plan, Terms};
use self::upload::Upload;
use super::import_queue::ImportQueue;
use super::list::dial_plan;
use crate::files::{ColumnChoice, ImportRules, import_rows};
use crate::view::{ImportColumnView, ImportView};

const EXAMPLE_FILE: &str =
    "sip,line,device,name\nsip:erin@contoso.com,tel:+14255550105;ext=5105,5105,Erin Ager\nsip:bob,tel:5102,5102,Bob\n";

#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
struct File(());

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(
        routes!(import).layer(Extension(Arc::new(ImportQueue::default()))),
        Role::Operator,
        Audit::Change("imported users"),
    );
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ImportOptions {
    /// The file's name. Its extension selects the format: .csv, .txt, .tsv or .toml. A workbook may have any name.
    #[serde(default = "csv")]
    #[param(default = "users.csv", example = "users.csv")]
    name: String,
    /// Only show what would change.
    #[serde(default)]
    #[param(default = false, example = false)]
    dry_run: bool,
    /// Remove entered users that are not in the file. Refused if the file has faulty rows.
    #[serde(default)]
    #[param(default = false)]
    replace: bool,
    /// Import the file even if that removes more than half of the entered users.
    #[serde(default)]
    #[param(default = false)]
    accept_loss: bool,
    /// Corrects the guessed columns, by name or by number from 1: `device=Extension,name=2,mail=`.
    #[serde(default)]
    #[param(value_type = Option<String>)]
    columns: ColumnChoice,
    /// The sheet of a workbook. Without it, the first visible one with users is read.
    sheet: Option<String>,
}

fn csv() -> String {
    "users.csv".to_owned()
}

/// Enter the users of a file, or show what that would change.
///
/// The file has all lines of its users; other users stay. Faulty rows are left out and listed, and then no line is
/// removed. Rows that Active Directory or the users file has too are skipped, and count as unchanged.
#[utoipa::path(
    post, path = "/api/v1/users/import", operation_id = "importUsers", tag = "Act",
    params(ImportOptions),
    request_body(
        content = inline(File),
        content_type = "application/octet-stream",
        description = "A workbook, a table of any spreadsheet, an export of Get-CsUser, or [[user]] tables.",
        example = json!(EXAMPLE_FILE),
    ),
    responses(
        (status = 200, body = ImportView, description = "The changes that were made, or would be."),
        (status = 408, body = Problem, description = "The file was cut off, or came too slowly."),
        Refused,
        (
            status = 413,
            body = Problem,
            description = "The file is longer than [users] file_bytes_max, or the node has too little memory left \
                to read it.",
        ),
        Failed,
    ),
)]
async fn import(
    State(state): Shared,
    Extension(imports): Extension<Arc<ImportQueue>>,
    Query(how): Query<ImportOptions>,
    request: Request,
) -> Response {
    let limits = state.backend().users_config();
    let (bytes, turn) = match imports.receive(request, &limits).await {
        Ok(received) => received,
        Err(refused) => return refused.into_response(),
    };
    let ImportOptions { name, dry_run, replace, accept_loss, columns, sheet } = how;
    let Upload { name, bytes, sheets, notes, is_ambiguous } = match Upload::from_file(name, bytes, sheet, &limits).await
    {
        Ok(upload) => upload,
        Err(error) => return error.into_response(),
    };
    if replace && is_ambiguous {
        let reason = "several sheets have users, and those of the others would be removed; choose a sheet, or copy \
                      all users into one";
        return problem(StatusCode::CONFLICT, reason);
    }
    let voters = state.backend().memory_limits().await;
    // The turn goes with the file: if the client leaves, the next import still waits until this memory is free.
    let planning = move |backend: &dyn Backend| {
        let bytes_max = limits.file_bytes_max;
        let users_max = limits.users_max;
        let rules = ImportRules { bytes_max, users_max, columns: &columns, plan: &dial_plan(backend) };
        let (rows, problems, columns) = import_rows(&name, bytes, &rules);
        let mut plan = Plan::new(backend, rows, problems, Terms { replace, accept_loss, voters: voters.as_deref() });
        plan.view.columns = columns.into_iter().map(ImportColumnView::from_column).collect();
        plan.view.sheets = sheets;
        plan.view.workbook = notes;
        (plan, turn)
    };
    let (plan, _turn) = match state.scans.run(state.backend(), planning).await {
        Ok(planned) => planned,
        Err(unanswered) => return unanswered.into_response(),
    };
    if plan.entered_after > limits.users_max {
        let all = plan.entered_after;
        let users_max = limits.users_max;
        let reason = format!("{all} users would be entered, more than [users] users_max = {users_max}");
        return problem(StatusCode::CONFLICT, reason);
    }
    if dry_run {
        return Json(plan.view).into_response();
    }
    if let Some(reason) = objection(&plan, replace) {
        return problem(StatusCode::CONFLICT, reason);
    }
    let Plan { users, mut view, .. } = plan;
    if view.new + view.changed + view.removed > 0 {
        match state.backend().execute(AdminCommand::ImportUsers { users, replaces: replace }).await {
            Ok(_) => {}
            Err(NotDone::Refused(reason)) => return problem(StatusCode::CONFLICT, reason),
            Err(NotDone::Failed(reason)) => return problem(StatusCode::SERVICE_UNAVAILABLE, reason),
        }
    }
    view.is_entered = true;
    Json(view).into_response()
}

/// Why the users of this file are not entered.
fn objection(Plan { view, obstacle, .. }: &Plan, replace: bool) -> Option<String> {
    if view.users == 0 {
        let first = view.problems.first().map(|first| format!(": {}; {}", first.says, first.remedy));
        return Some(format!("the file has no valid user{}", first.unwrap_or_default()));
    }
    if replace && view.faults > 0 {
        return Some(format!(
            "{} rows are faulty, and their users would be removed; correct the rows, or import without replacing",
            view.faults
        ));
    }
    obstacle.as_ref().map(|obstacle| format!("{}; {}", obstacle.allowed, obstacle.remedy))
}
