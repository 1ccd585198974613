//! `POST /api/v1/users/import`: enters the users of a file, or shows what that would change.

mod plan;
mod upload;

use axum::Json;
use axum::extract::{Query, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;

use self::plan::{Plan, Terms};
pub(super) use self::upload::ImportQueue;
use super::backend::{AdminCommand, Backend, NotDone};
use super::problem::problem;
use super::state::Shared;
use crate::directory::import_rows;

#[derive(Deserialize)]
pub(super) struct ImportOptions {
    /// Its end selects the format.
    #[serde(default = "csv")]
    name: String,
    /// Show what would change, and change nothing.
    #[serde(default)]
    dry_run: bool,
    /// Remove entered users that are not in the file.
    #[serde(default)]
    replace: bool,
    /// Do so even if that removes most of them.
    #[serde(default)]
    accept_loss: bool,
}

fn csv() -> String {
    "users.csv".to_owned()
}

pub(super) async fn import(State(state): Shared, Query(how): Query<ImportOptions>, request: Request) -> Response {
    let limits = state.backend().users_config();
    let (bytes, turn) = match state.imports.receive(request, &limits).await {
        Ok(received) => received,
        Err(refused) => return refused.into_response(),
    };
    let ImportOptions { name, dry_run, replace, accept_loss } = how;
    let voters = state.backend().memory_limits().await;
    // The turn goes with the file: if the client leaves, the next import still waits until this memory is free.
    let planning = move |backend: &dyn Backend| {
        let (rows, problems) = import_rows(&name, bytes, limits.file_bytes_max, limits.users_max);
        (Plan::of(backend, rows, problems, Terms { replace, accept_loss, voters: voters.as_deref() }), turn)
    };
    let (plan, _turn) = match state.scans.run(state.backend(), planning).await {
        Ok(planned) => planned,
        Err(unanswered) => return unanswered.into_response(),
    };
    if plan.entered_after > limits.users_max {
        let (all, users_max) = (plan.entered_after, limits.users_max);
        let why = format!("{all} users would be entered, more than [users] users_max = {users_max}");
        return problem(StatusCode::CONFLICT, why);
    }
    if dry_run {
        return Json(plan.view).into_response();
    }
    if let Some(why) = objection(&plan, replace) {
        return problem(StatusCode::CONFLICT, why);
    }
    let Plan { users, mut view, .. } = plan;
    if view.new + view.changed + view.removed > 0 {
        match state.backend().execute(AdminCommand::ImportUsers { users, replaces: replace }).await {
            Ok(_) => {}
            Err(NotDone::Refused(why)) => return problem(StatusCode::CONFLICT, why),
            Err(NotDone::Failed(why)) => return problem(StatusCode::SERVICE_UNAVAILABLE, why),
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
