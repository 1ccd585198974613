//! `POST /api/v1/users/import`: enters the users of a file, or shows what that would change.

use axum::Json;
use axum::body::to_bytes;
use axum::extract::{Query, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;

use super::backend::{AdminCommand, Backend, NotDone};
use super::problem::problem;
use super::state::Shared;
use super::users::entry_of;
use super::view::users::{ImportChangeView, ImportView, RowProblemView};
use crate::config::Problem;
use crate::directory;
use crate::machine::user_import::UserImport;
use crate::machine::user_list::{ListedUser, Source};

/// Changes and problems in one answer.
const SHOWN_MAX: usize = 200;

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
}

fn csv() -> String {
    "users.csv".to_owned()
}

pub(super) async fn import(State(state): Shared, Query(how): Query<ImportOptions>, request: Request) -> Response {
    let bytes_max = state.backend().users_config().file_bytes_max;
    let Ok(bytes) = to_bytes(request.into_body(), bytes_max).await else {
        let why = format!("the file has more than [users] file_bytes_max = {bytes_max} bytes, or was cut off");
        return problem(StatusCode::PAYLOAD_TOO_LARGE, why);
    };
    let ImportOptions { name, dry_run, replace } = how;
    let compared = state.scans.run(state.backend(), move |backend| compare(backend, &name, &bytes, replace));
    let (users, mut view) = match compared.await {
        Ok(Ok(compared)) => compared,
        Ok(Err(why)) => return problem(StatusCode::CONFLICT, why),
        Err(unanswered) => return unanswered.into_response(),
    };
    if dry_run {
        return Json(view).into_response();
    }
    if let Some(why) = objection(&view, replace) {
        return problem(StatusCode::CONFLICT, why);
    }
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
fn objection(view: &ImportView, replace: bool) -> Option<String> {
    if view.users == 0 {
        let first = view.problems.first().map(|first| format!(": {}; {}", first.says, first.remedy));
        return Some(format!("the file has no valid user{}", first.unwrap_or_default()));
    }
    let is_risky = replace && view.faults > 0;
    is_risky.then(|| {
        format!(
            "{} rows are faulty, and their users would be removed; correct the rows, or import without replacing",
            view.faults
        )
    })
}

/// The users to send, and what they change. Err: the list would be longer than configured.
fn compare(
    backend: &dyn Backend,
    name: &str,
    bytes: &[u8],
    replace: bool,
) -> Result<(Vec<ListedUser>, ImportView), String> {
    let users_max = backend.users_config().users_max;
    let read = directory::import(name, bytes, users_max);
    let (entered, _) = backend.users("", Some(Source::Entered), None, usize::MAX);
    let entered: Vec<ListedUser> = entered.into_iter().map(entry_of).collect();
    let mut import = UserImport::compare(&entered, read.users);
    let mut kept = Vec::new();
    if read.problems.iter().any(Problem::is_fault) {
        // A faulty row may be one of these lines.
        kept = std::mem::take(&mut import.surplus);
    }
    let all = import.users.len() + kept.len() + if replace { 0 } else { import.others.len() };
    if all > users_max {
        return Err(format!("{all} users would be entered, more than [users] users_max = {users_max}"));
    }
    let view = view_of(&entered, &import, &read.problems, replace);
    let kept = kept.into_iter().map(|at| entered[at].clone());
    Ok((import.users.into_iter().chain(kept).collect(), view))
}

fn view_of(entered: &[ListedUser], import: &UserImport, problems: &[Problem], replace: bool) -> ImportView {
    let change = |change: &str, user: &ListedUser, details| ImportChangeView {
        change: change.to_owned(),
        user: user.appearance.sip.clone(),
        details,
    };
    let place = |user: &ListedUser| vec![format!("{} at {}", user.appearance.line, user.appearance.device)];
    let others: &[usize] = if replace { &import.others } else { &[] };
    let removed = || import.surplus.iter().chain(others);
    // Losses are listed first.
    let changes = removed().map(|at| change("removed", &entered[*at], place(&entered[*at])));
    let changes = changes.chain(
        import
            .changed
            .iter()
            .map(|(n, at)| change("changed", &import.users[*n], differences(&entered[*at], &import.users[*n]))),
    );
    let changes = changes.chain(import.new.iter().map(|n| change("new", &import.users[*n], place(&import.users[*n]))));
    let (faults, warnings): (Vec<&Problem>, Vec<&Problem>) = problems.iter().partition(|problem| problem.is_fault());
    ImportView {
        is_entered: false,
        users: import.users.len(),
        new: import.new.len(),
        changed: import.changed.len(),
        unchanged: import.users.len() - import.new.len() - import.changed.len(),
        removed: removed().count(),
        changes: changes.take(SHOWN_MAX).collect(),
        faults: faults.len(),
        problems: faults.iter().chain(&warnings).take(SHOWN_MAX).map(|problem| row_problem(problem)).collect(),
    }
}

fn row_problem(problem: &Problem) -> RowProblemView {
    RowProblemView {
        is_warning: !problem.is_fault(),
        line: problem.line,
        field: problem.key.clone(),
        value: problem.value.clone(),
        says: problem.allowed.clone(),
        remedy: problem.remedy.clone(),
    }
}

/// "device: 5101 → 5102"
fn differences(before: &ListedUser, after: &ListedUser) -> Vec<String> {
    let fields = |user: &ListedUser| {
        let or_none = |text: &Option<String>| text.clone().unwrap_or_default();
        let (appearance, person) = (&user.appearance, &user.person);
        [
            ("address", appearance.sip.clone()),
            ("line", appearance.line.clone()),
            ("device", appearance.device.clone()),
            ("partition", or_none(&appearance.partition)),
            ("phone system", or_none(&appearance.system)),
            ("licence", if appearance.licensed { "yes" } else { "no" }.to_owned()),
            ("name", person.name.clone()),
            ("department", person.department.clone()),
            ("title", person.title.clone()),
            ("mail", person.mail.clone()),
        ]
    };
    let pairs = fields(before).into_iter().zip(fields(after)).filter(|((_, before), (_, after))| before != after);
    let or_none = |text: String| if text.is_empty() { "none".to_owned() } else { text };
    pairs.map(|((name, before), (_, after))| format!("{name}: {} → {}", or_none(before), or_none(after))).collect()
}
