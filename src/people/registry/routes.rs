//! `/api/v1/access`, `/api/v1/people/{user}/access`, `/api/v1/invitations`, `/api/v1/questions` and `/api/v1/front-desk`.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::person_id::Address;
use lyncpin_http::exchange::{AuditDetail, JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done, Role};
use lyncpin_protocol::text::{counted, csv_cell};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::People;
use super::access::{AccessView, AllAccessView, end_admin_sign_ins};
use super::invitations::InvitationView;
use super::rights::FrontDeskMemberView;
use crate::accounts::account_book::AccountRefusal;
use crate::accounts::names::to_sip;
use crate::accounts::records::SiteAccounts;
use crate::identity::{Answers, QuestionsView};
use crate::sign_on::SignOn;
use crate::user_list::feature::Users;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(all_access), Role::Administrator, Audit::None);
    table.add(routes!(sign_out), Role::Administrator, Audit::Change("signed out"));
    table.add(routes!(access), Role::Administrator, Audit::None);
    table.add(routes!(end_access), Role::Administrator, Audit::Change("ended the sign-ins and tokens of"));
    table.add(routes!(unbind), Role::Administrator, Audit::Change("removed the single sign-on account of"));
    table.add(routes!(invite), Role::Administrator, Audit::DetailedChange("invited people"));
    table.add(routes!(questions), Role::Operator, Audit::None);
    table.add(routes!(answer_questions), Role::Operator, Audit::DetailedChange("answered who people are"));
    table.add(routes!(front_desk), Role::Administrator, Audit::None);
}

/// `None`: it is off.
fn sign_on(state: &AdminState) -> Option<Arc<SignOn>> {
    state.backend().feature::<SignOn>().ok()
}

/// The people whom `callers_shown_to` names.
#[utoipa::path(
    get, path = "/api/v1/front-desk", operation_id = "frontDesk", tag = "Look",
    responses((status = 200, body = Vec<FrontDeskMemberView>, description = "Without the entries that fit no person."), Refused, Failed),
)]
async fn front_desk(State(state): Shared) -> Result<Json<Vec<FrontDeskMemberView>>, ApiError> {
    Ok(Json(state.backend().feature::<People>()?.rights.members()))
}

/// The people whose new rows wait for an answer, grouped by what has changed.
#[utoipa::path(
    get, path = "/api/v1/questions", operation_id = "questions", tag = "Look",
    responses((status = 200, body = QuestionsView, description = "The open questions."), Refused, Failed),
)]
async fn questions(State(state): Shared) -> Result<Json<QuestionsView>, ApiError> {
    state.backend().feature::<People>()?.questions_view().await.map(Json)
}

/// Answer "same person, or successor?" for one or many people, or undo earlier answers.
#[utoipa::path(
    post, path = "/api/v1/questions", operation_id = "answerQuestions", tag = "Act",
    request_body = Answers,
    responses(Executed, Refused, Failed),
)]
async fn answer_questions(State(state): Shared, JsonBody(answers): JsonBody<Answers>) -> Result<Done, ApiError> {
    let node = state.backend();
    let done = node.feature::<People>()?.answer(&answers).await?;
    node.feature::<Users>()?.use_list();
    Ok(done)
}

/// Who is signed in to either page, or has a personal token.
#[utoipa::path(
    get, path = "/api/v1/access", operation_id = "allAccess", tag = "Account",
    responses((status = 200, body = AllAccessView, description = "Sorted by name."), Refused, Failed),
)]
async fn all_access(State(state): Shared) -> Result<Json<AllAccessView>, ApiError> {
    state.backend().feature::<People>()?.all_access(sign_on(&state)).await.map(Json)
}

/// End all sign-ins of an account to the admin page, whatever their kind.
#[utoipa::path(
    delete, path = "/api/v1/access/{name}", operation_id = "signAccountOut", tag = "Account",
    params(("name" = String, Path, description = "As in the list. The prefix `sso:` may be left out.")),
    responses(Executed, Refused, Failed),
)]
async fn sign_out(State(state): Shared, Path(name): Path<String>) -> Result<Done, ApiError> {
    let names = [name.to_lowercase(), format!("sso:{name}").to_lowercase()];
    let accounts = SiteAccounts::of(&*state.backend())?;
    match end_admin_sign_ins(&accounts, |one| names.contains(&one.name.to_lowercase())).await? {
        0 => Err(ApiError::refused(AccountRefusal::NotSignedIn { name: name.clone() })),
        ended => Ok(Done::new(format!("{} of {name} ended", counted(ended, "sign-in")))),
    }
}

/// A person's sign-ins to the phone page, and personal tokens.
#[utoipa::path(
    get, path = "/api/v1/people/{user}/access", operation_id = "personAccess", tag = "Account",
    params(("user" = String, Path, description = "The mail address or SIP address.")),
    responses((status = 200, body = AccessView, description = "Those that give access now."), Refused, Failed),
)]
async fn access(State(state): Shared, Path(user): Path<String>) -> Result<Json<AccessView>, ApiError> {
    let user = to_sip(&*state.backend(), &user).await;
    state.backend().feature::<People>()?.access(sign_on(&state).as_deref(), &Address::of(&user)).map(Json)
}

/// End all sign-ins of a person to both pages, and revoke the person's tokens and invitation.
#[utoipa::path(
    delete, path = "/api/v1/people/{user}/access", operation_id = "endPersonAccess", tag = "Account",
    params(("user" = String, Path, description = "The mail address or SIP address.")),
    responses(Executed, Refused, Failed),
)]
async fn end_access(State(state): Shared, Path(user): Path<String>) -> Result<Done, ApiError> {
    let user = to_sip(&*state.backend(), &user).await;
    state.backend().feature::<People>()?.end_access(Address::of(&user)).await
}

/// Forget a person's account at the provider of single sign-on, and end its access. The next one that fits is bound.
#[utoipa::path(
    delete, path = "/api/v1/people/{user}/binding", operation_id = "unbindPerson", tag = "Account",
    params(("user" = String, Path, description = "The mail address or SIP address.")),
    responses(Executed, Refused, Failed),
)]
async fn unbind(State(state): Shared, Path(user): Path<String>) -> Result<Done, ApiError> {
    let user = to_sip(&*state.backend(), &user).await;
    state.backend().feature::<People>()?.unbind(Address::of(&user)).await?;
    Ok(Done::new("the next account that signs in as this person is bound instead"))
}

/// Names the people to invite.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct InvitationRequest {
    /// A mail or SIP address. Without one, all people who have no account here or in Active Directory are invited.
    user: Option<String>,
}

impl RequestBody for InvitationRequest {
    const EXAMPLE: &str = r#"{"user": "alice@contoso.com"}, or {} for all people without an account"#;
}

/// The links that one request has created.
#[derive(Serialize, ToSchema)]
struct InvitationsView {
    invitations: Vec<InvitationView>,
    /// The same as a table for a spreadsheet or a mail merge.
    csv: String,
}

/// Create links with which people choose a password for the phone page. Each works once, within seven days.
#[utoipa::path(
    post, path = "/api/v1/invitations", operation_id = "invite", tag = "Account",
    request_body = InvitationRequest,
    responses((status = 200, body = InvitationsView, description = "The links, which are shown only once."), Refused, Failed),
)]
async fn invite(
    State(state): Shared,
    JsonBody(InvitationRequest { user }): JsonBody<InvitationRequest>,
) -> Result<Response, ApiError> {
    let user = match user {
        Some(user) => Some(to_sip(&*state.backend(), &user).await),
        None => None,
    };
    let invitations = state.backend().feature::<People>()?.invite(user).await?;
    let mut csv = "\u{feff}name,mail,phone,link\r\n".to_owned();
    for InvitationView { name, mail, device, link, .. } in &invitations {
        csv.push_str(&[name, mail, device, link].map(|text| csv_cell(text)).join(","));
        csv.push_str("\r\n");
    }
    let detail = match invitations.as_slice() {
        [one] => one.user.clone(),
        all => counted(all.len(), "link"),
    };
    Ok((Extension(AuditDetail(detail)), Json(InvitationsView { invitations, csv })).into_response())
}
