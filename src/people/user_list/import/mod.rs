//! `POST /api/v1/users/import`: enters the users of a file, or shows what that would change.

mod identities;
mod plan;
mod present_list;
pub mod progress;
pub(crate) mod queue;
pub(crate) mod upload;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Query, Request, State};
use axum::http::StatusCode;
use axum::response::{ErrorResponse, IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_config::{Diagnostic, Encoding};
use lyncpin_core::people::access::Role;
use lyncpin_core::people::user_list::Source;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::Backend;
use lyncpin_http::exchange::{AuditDetail, ErrorBody, error_response};
use lyncpin_http::feature::status::memory_limits;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_protocol::text::counted;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::UtoipaMethodRouterExt;
use utoipa_axum::routes;

pub use self::identities::Identities;
use self::plan::key;
pub use self::plan::{Plan, Terms, is_same_line};
pub use self::present_list::PresentList;
use self::queue::ImportQueue;
use self::upload::Upload;
use super::feature::Users;
use super::leavers::still_out;
use super::records::BLOCKED;
use super::view::ImportView;
use super::{Leavers, UserList, source_rows};
use crate::files::{ColumnChoice, ImportRules, ImportedRow};
use crate::identity::{Answers, Description, Key, QuestionsView, Resemblances, summary};

const EXAMPLE_FILE: &str =
    "sip,line,device,name\nsip:erin@contoso.com,tel:+14255550105;ext=5105,5105,Erin Ager\nsip:bob,tel:5102,5102,Bob\n";

const OUTDATED: &str = "the user list has changed since the preview; read a new preview";

/// The bytes of an uploaded file.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(crate) struct File(());

pub(super) fn declare(table: &mut RouteTable<AdminState>, imports: Arc<ImportQueue>) {
    table.add(routes!(import).layer(Extension(imports)), Role::Operator, Audit::DetailedChange("imported users"));
    progress::declare(table);
}

/// The query parameters that control how a file is read and applied.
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
    /// Remove entered users that are not in the file. Refused if the file ends within a faulty row.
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
    /// The encoding of a text file, such as `windows-1250`, unless it is UTF-8 or has a byte-order mark.
    #[param(value_type = Option<String>)]
    encoding: Option<Encoding>,
    /// The `version` of the preview. If the user list has changed since, nothing is imported, and the status is 409.
    version: Option<String>,
}

/// The result of an import, or its preview. It also lists the questions that the request has answered.
#[derive(Serialize, ToSchema)]
struct ImportResult {
    #[serde(flatten)]
    view: ImportView,
    #[serde(flatten)]
    questions: QuestionsView,
}

fn csv() -> String {
    "users.csv".to_owned()
}

/// Enter the users of a file, or show what that would change.
///
/// The file has all lines of its users, and all users of its phones; other users stay. Faulty rows are left out and
/// listed, and their people stay unchanged.
/// Rows that Active Directory or the users file has too are skipped, and count as unchanged. If many
/// people would lose their keys, their rows wait at `/api/v1/questions`, the other rows apply, and the status is 409.
#[utoipa::path(
    post, path = "/api/v1/users/import", operation_id = "importUsers", tag = "Act",
    params(ImportOptions, Answers),
    request_body(
        content = inline(File),
        content_type = "application/octet-stream",
        description = "A workbook, a table of any spreadsheet, an export of Get-CsUser, or [[user]] tables.",
        example = json!(EXAMPLE_FILE),
    ),
    responses(
        (status = 200, body = ImportResult, description = "The changes that were made, or would be."),
        (status = 408, body = ErrorBody, description = "The file was cut off, or came too slowly."),
        Refused,
        (
            status = 413,
            body = ErrorBody,
            description = "The file is longer than [users] file_bytes_max, or the node has too little memory left \
                to read it.",
        ),
        Failed,
    ),
)]
async fn import(
    State(state): Shared,
    Extension(imports): Extension<Arc<ImportQueue>>,
    Extension(sender): Extension<Identity>,
    Query(how): Query<ImportOptions>,
    Query(answers): Query<Answers>,
    request: Request,
) -> Result<Response, ErrorResponse> {
    let ImportOptions { name, dry_run, replace, accept_loss, columns, sheet, encoding, version } = how;
    let users = Users::for_change(&*state.backend())?;
    let limits = &users.config.users;
    let (bytes, permit) = imports.receive(request, limits).await?;
    let running = users.list.progress.begin();
    let Upload { name, bytes, sheets, notes, is_ambiguous } = Upload::from_file(name, bytes, sheet, limits).await?;
    let encoding = encoding.filter(|_| sheets.is_empty());
    if replace && is_ambiguous {
        let reason = "several sheets have users, and those of the others would be removed; choose a sheet, or copy \
                      all users into one";
        return Ok(error_response(StatusCode::CONFLICT, reason));
    }

    let voters = memory_limits(users.node.pair.as_ref()).await;
    if let Err(error) = users.register().update().await
        && !dry_run
    {
        return Err(error.into());
    }

    let (bytes_max, users_max) = (limits.file_bytes_max, limits.users_max);
    // The turn goes with the file: if the client leaves, the next import still waits until this memory is free.
    let feature = users.clone();
    let planning = move |_: &dyn Backend| {
        let rules = ImportRules { bytes_max, users_max, encoding, columns: &columns, plan: &feature.dial_plan() };
        let terms = Terms { replace, accept_loss, users: Some(&feature), voters: voters.as_deref() };
        // The version is read before a preview and after the plan of an import, so a change meanwhile is a conflict too.
        let shown = if dry_run { PresentList::version(&feature.list) } else { String::new() };
        let plan = Plan::new(feature.register().present_list(), (&name, bytes), &rules, &answers, terms);
        let is_outdated = version.is_some_and(|version| version != PresentList::version(&feature.list));
        ((!is_outdated).then_some(plan), shown, permit)
    };
    let (mut plan, shown, _permit) = match state.scans.run(state.backend(), planning).await {
        Ok((Some(Ok(plan)), shown, permit)) => (plan, shown, permit),
        Ok((None, ..)) => return Ok(error_response(StatusCode::CONFLICT, OUTDATED)),
        Ok((Some(Err(error)), ..)) => return Ok(error_response(StatusCode::CONFLICT, error.to_string())),
        Err(unanswered) => return Ok(unanswered.into_response()),
    };

    // It must end before the next import begins.
    let _running = running;
    plan.view.version = shown;
    plan.view.sheets = sheets;
    plan.view.workbook = notes;
    if plan.manual_after > users_max {
        let all = plan.manual_after;
        let reason = format!("{all} users would be entered, more than [users] users_max = {users_max}");
        return Ok(error_response(StatusCode::CONFLICT, reason));
    }

    let conflicts = QuestionsView::new(&plan.conflicts, &plan.identities.waiting);
    if dry_run {
        return Ok(Json(ImportResult { view: plan.view, questions: conflicts }).into_response());
    }
    if let Some(reason) = objection(&plan, replace) {
        return Ok(error_response(StatusCode::CONFLICT, reason));
    }

    users.register().check_administrators(&sender, &|address| plan.shuts_out(address))?;

    let detail = (!plan.answered.is_empty()).then(|| Extension(AuditDetail(summary(&plan.answered))));
    let view = ImportView { is_entered: true, ..std::mem::take(&mut plan.view) };
    users.register().import(plan).await?;
    users.use_list();
    if let Some(reason) = &conflicts.held_back {
        let advice = "the other rows were imported; answer under Users, or run `lyncpin users questions`";
        return Ok(error_response(StatusCode::CONFLICT, format!("{reason}; {advice}")));
    }
    Ok((detail, Json(ImportResult { view, questions: conflicts })).into_response())
}

/// Why the users of this file are not entered.
fn objection(Plan { view, obstacle, .. }: &Plan, replace: bool) -> Option<String> {
    // A file may have only disabled people.
    if view.users == 0 && (replace || view.removed == 0) {
        let first = view.problems.first().map(|first| format!(": {}; {}", first.message, first.remedy));
        return Some(format!("the file has no valid user{}", first.unwrap_or_default()));
    }
    obstacle.as_ref().map(|obstacle| format!("{}; {}", obstacle.allowed, obstacle.remedy))
}

// Keeps the block of a person whom an import removes, so that a later row without `licensed` does not lift it.
//
// The people are stored as hashes, like the [`Leavers`]. Once a person is listed again, the entry has the block.

/// Blocks the rows that do not state `licensed`, and whose people were blocked when an import removed them.
fn keep_blocked(list: &PresentList, rows: &mut [ImportedRow]) -> Option<Diagnostic> {
    let list = &list.stored;
    let blocked = without_listed(list, list.marks_under(BLOCKED));
    if blocked.is_empty() {
        return None;
    }
    let is_blocked = |row: &&mut ImportedRow| row.absent.licensed && !row.is_disabled && blocked.has(&row.describe());
    let mut found = Vec::from_iter(rows.iter_mut().filter(is_blocked));
    for row in &mut found {
        row.user.appearance.licensed = false;
        row.absent.licensed = false;
    }
    let first = found.first()?;
    let warning = Diagnostic::warning("still_blocked", "licensed")
        .at(first.line)
        .value(counted(found.len(), "row"))
        .allowed(format!("people who were blocked when they were removed stay so; the first is {}", first.describe()))
        .remedy("to end that, tick \"May sign in\" under Users, or write `true` in a column `licensed`");
    Some(warning)
}

/// The blocked people after an import, if they change. `removed`: the hashes of the addresses that it removes.
fn blocked_after(list: &PresentList, removed: &BTreeSet<u64>) -> Option<Leavers> {
    let former = list.stored.marks_under(BLOCKED);
    let mut next = without_listed(&list.stored, former.clone());
    if !removed.is_empty() {
        let entries =
            || list.entries().filter(|entry| entry.source == Source::Manual && removed.contains(&key(&entry.user)));
        next.update(
            entries().filter(|entry| !entry.user.appearance.licensed).map(|entry| entry.description()),
            entries().filter(|entry| entry.user.appearance.licensed).map(|entry| entry.description()),
        );
    }
    (next != former).then_some(next)
}

fn without_listed(list: &UserList, mut blocked: Leavers) -> Leavers {
    blocked.update(std::iter::empty(), source_rows::manual_rows(list).map(|entry| entry.description()));
    blocked
}

/// Disables the rows that state no status, and whose people were marked as having left by an import or the users
/// file. Returns the leavers of the imports after this one, if they change.
fn keep_out(
    list: &PresentList,
    rows: &mut [ImportedRow],
    terms: Terms<'_>,
    diagnostics: &mut Vec<Diagnostic>,
) -> Option<Leavers> {
    let stored = &list.stored;
    let former = stored.leavers();
    let has_left = |row: &Description| former.has(row) || terms.users.is_some_and(|users| users.file.has_leaver(row));
    let out = rows_of_leavers(list, rows, has_left);
    if let Some((first, person)) = out.first_key_value() {
        diagnostics.push(still_out(out.len(), person).at(rows[*first].line));
    }
    for at in out.into_keys() {
        rows[at].is_disabled = true;
    }

    let mut next = if terms.replace { Leavers::default() } else { former.clone() };
    next.update(
        rows.iter().filter(|row| row.is_disabled).map(ImportedRow::describe),
        rows.iter().filter(|row| !row.is_disabled && !row.is_skipped()).map(ImportedRow::describe),
    );
    (next != former).then_some(next)
}

/// By their positions. A person whom an administrator has added again is no leaver.
fn rows_of_leavers(
    list: &PresentList,
    rows: &[ImportedRow],
    has_left: impl Fn(&Description) -> bool,
) -> BTreeMap<usize, Description> {
    let unstated = rows.iter().enumerate().filter(|(_, row)| row.absent.status && !row.is_disabled);
    let mut found =
        BTreeMap::from_iter(unstated.map(|(at, row)| (at, row.describe())).filter(|(_, row)| has_left(row)));
    if found.is_empty() {
        return found;
    }
    let similar = Resemblances::new(found.clone().into_iter());
    for listed in list.entries().map(|entry| entry.description()) {
        for at in similar.find(&listed) {
            // A leaver may have a listed namesake, so a name needs the phone beside it.
            let is_listed = found.get(&at).is_some_and(|row| {
                listed.shared_key(row).is_some_and(|key| key != Key::Name || listed.shares_phone(row))
            });
            if is_listed {
                found.remove(&at);
            }
        }
    }
    found
}
