//! `/api/v1/people/{user}/access` and `/api/v1/invitations`.

use std::convert::Infallible;

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::http::response::{AuditDetail, answer};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::{AccountStore, Done, NotDone, Refusal, Role};
use lyncpin_node::actor::personal_phone::key;
use lyncpin_node::clock::now_ms;
use lyncpin_proto::machine::api_token::{ApiToken, TokenScope};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::{PersonalPhone, PhoneAccount, PhoneSignIn};
use lyncpin_proto::text::csv_cell::csv_cell;
use lyncpin_proto::text::plural::counted;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::People;
use super::invitations::InvitationView;
use super::machine::AddressRecord;
use crate::accounts::phone_holders::has_ended;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(access), Role::Administrator, Audit::None);
    table.add(routes!(end_access), Role::Administrator, Audit::Change("ended the sign-ins and tokens of"));
    table.add(routes!(unbind), Role::Administrator, Audit::Change("removed the single sign-on account of"));
    table.add(routes!(invite), Role::Administrator, Audit::DetailedChange("invited people"));
}

/// With what a person can use the phone now.
#[derive(Serialize, ToSchema)]
struct AccessView {
    /// The person's id, which is never used again.
    id: String,
    sign_ins: Vec<PersonSignInView>,
    tokens: Vec<PersonTokenView>,
    /// The person has a link that is neither used nor expired.
    is_invited: bool,
    /// An account at the provider of single sign-on is bound to this address, or barred from it.
    is_bound: bool,
}

#[derive(Serialize, ToSchema)]
struct PersonSignInView {
    /// With what the person has signed in, in words.
    account: String,
    began_ms: u64,
}

#[derive(Serialize, ToSchema)]
struct PersonTokenView {
    name: String,
    scope: TokenScope,
    created_ms: u64,
}

impl People {
    fn record_at(&self, address: &Address) -> Result<PersonalPhone, NotDone> {
        let stored = self.register.0.load::<PersonalPhone>(&key(address.as_str())).map_err(NotDone::failed)?;
        Ok(self.register.own_record(address, stored.map(|stored| stored.value).unwrap_or_default()))
    }

    fn access(&self, address: &Address) -> Result<AccessView, NotDone> {
        let AddressRecord { holder, barred_subjects, .. } = self.register.address_record(address);
        let phone = self.record_at(address)?;
        let book = self.accounts.load()?;
        let sign_in = |sign_in: &PhoneSignIn| {
            let account = match &sign_in.account {
                PhoneAccount::Local { name, .. } => format!("account {name}"),
                PhoneAccount::Domain(_) => "domain account".to_owned(),
                PhoneAccount::Provider => "single sign-on".to_owned(),
            };
            PersonSignInView { account, began_ms: sign_in.began_ms }
        };
        let token = |token: &ApiToken| PersonTokenView {
            name: token.name.clone(),
            scope: token.scope,
            created_ms: token.created_ms,
        };
        Ok(AccessView {
            id: holder.id.to_string(),
            sign_ins: phone.sign_ins(now_ms()).map(sign_in).collect(),
            tokens: phone.tokens.all.iter().filter(|one| !has_ended(&book, address.as_str(), one)).map(token).collect(),
            is_invited: self.invitation_at(address).is_some(),
            is_bound: holder.subject.is_some() || !barred_subjects.is_empty(),
        })
    }

    pub(super) async fn end_access(&self, address: Address) -> Result<Done, NotDone> {
        self.change_address_record(&address, |address_record| address_record.holder.invitation = None).await?;
        let phone = self.record_at(&address)?;
        self.end_sign_ins_and_tokens(&[address]).await?;
        let sign_ins = counted(phone.sign_ins(now_ms()).count(), "sign-in");
        Ok(Done::new(format!("{sign_ins} and {} have ended", counted(phone.tokens.all.len(), "token"))))
    }

    pub(super) async fn end_sign_ins_and_tokens(&self, addresses: &[Address]) -> Result<(), NotDone> {
        let mut rights = Vec::new();
        for address in addresses {
            rights.extend(self.record_at(address)?.tokens.all.iter().map(ApiToken::right));
        }
        if !rights.is_empty() {
            // A removal is noted before it is made, so that no restore undoes it.
            self.register.0.note_removed(&rights, now_ms()).await.map_err(NotDone::failed)?;
        }
        self.change_records(addresses, |_, phone| {
            phone.end(|_| true);
            phone.tokens.all.clear();
        })
        .await
    }

    /// Creates no record for an address that has none.
    async fn change_address_record(&self, address: &Address, change: fn(&mut AddressRecord)) -> Result<(), NotDone> {
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        self.register.0.store().catch_up().await.map_err(NotDone::failed)?;
        if self.register.0.store().read(&super::register::key(address)).is_none() {
            return Ok(());
        }
        let change = |address_record: &mut AddressRecord| {
            change(address_record);
            Ok::<_, Infallible>(())
        };
        self.register.edit(std::slice::from_ref(address), change).await.map_err(NotDone::failed)
    }
}

/// A person's sign-ins to the phone page, and personal tokens.
#[utoipa::path(
    get, path = "/api/v1/people/{user}/access", operation_id = "personAccess", tag = "Account",
    params(("user" = String, Path, description = "The SIP address.")),
    responses((status = 200, body = AccessView, description = "Those that are stored now."), Refused, Failed),
)]
async fn access(State(state): Shared, Path(user): Path<String>) -> Response {
    match state.backend().feature::<People>().and_then(|people| people.access(&Address::of(&user))) {
        Ok(view) => Json(view).into_response(),
        Err(error) => answer(Err(error)),
    }
}

/// End all sign-ins of a person to the phone page, and revoke the person's tokens and invitation.
#[utoipa::path(
    delete, path = "/api/v1/people/{user}/access", operation_id = "endPersonAccess", tag = "Account",
    params(("user" = String, Path, description = "The SIP address.")),
    responses(Executed, Refused, Failed),
)]
async fn end_access(State(state): Shared, Path(user): Path<String>) -> Response {
    answer(async { state.backend().feature::<People>()?.end_access(Address::of(&user)).await }.await)
}

/// Forget a person's account at the provider of single sign-on. The next one with this address is bound instead.
#[utoipa::path(
    delete, path = "/api/v1/people/{user}/binding", operation_id = "unbindPerson", tag = "Account",
    params(("user" = String, Path, description = "The SIP address.")),
    responses(Executed, Refused, Failed),
)]
async fn unbind(State(state): Shared, Path(user): Path<String>) -> Response {
    let forget = |address_record: &mut AddressRecord| {
        address_record.holder.subject = None;
        address_record.barred_subjects.clear();
    };
    let unbound =
        async { state.backend().feature::<People>()?.change_address_record(&Address::of(&user), forget).await };
    answer(unbound.await.map(|()| Done::new("the next account that signs in with this address is bound to it")))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct InvitationRequest {
    /// A SIP address. Without one, all people who have no account here or in Active Directory are invited.
    user: Option<String>,
}

impl RequestBody for InvitationRequest {
    const EXAMPLE: &str = r#"{"user": "alice@contoso.com"}, or {} for all people without an account"#;
}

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
async fn invite(State(state): Shared, JsonBody(InvitationRequest { user }): JsonBody<InvitationRequest>) -> Response {
    let invitations = match async { state.backend().feature::<People>()?.invite(user).await }.await {
        Ok(invitations) => invitations,
        Err(error) => return answer(Err(error)),
    };
    let row = |one: &InvitationView| {
        [&one.name, &one.mail, &one.device, &one.link].map(|text| csv_cell(text)).join(",") + "\r\n"
    };
    let csv = "\u{feff}name,mail,phone,link\r\n".to_owned() + &invitations.iter().map(row).collect::<String>();
    let detail = match invitations.as_slice() {
        [one] => one.user.clone(),
        all => counted(all.len(), "link"),
    };
    (Extension(AuditDetail(detail)), Json(InvitationsView { invitations, csv })).into_response()
}
