//! `/api/v1/phone/sign-in`: signing in to the phone page, with a domain account or one of the gateway that names its
//! user.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Instant;

use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_config::Secret;
use lyncpin_core::attempts::Repeats;
use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, PersonStatus, Role, decide};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn, Provided, UserProfile};
use lyncpin_http::Failure;
use lyncpin_http::auth::guesses::{Guesser, Page};
use lyncpin_http::auth::identity::Proof;
use lyncpin_http::auth::password::PasswordCheck;
use lyncpin_http::backend::ApiError;
use lyncpin_http::exchange::{Caller, ErrorBody, JsonBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_http::view::Done;
use lyncpin_node::actor::node::refusals::Attempt;
use lyncpin_node::clock::now_ms;
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::accepts_passwords;
use lyncpin_people::accounts::account_book::Account;
use lyncpin_people::accounts::domain_groups::{DomainRefusal, FoundAccount, check_counted};
use lyncpin_people::accounts::local_password::check_local;
use lyncpin_people::accounts::phone_problem::{
    PageRefusal, PhoneError, PhoneErrorCode, locked_out, phone_error_response,
};
use lyncpin_people::accounts::profile_owners::{begin, is_with_its_person, local_account};
use lyncpin_people::accounts::routes::sign_in::{Credentials, MeView, REFUSED_AFTER, run_detached};
use lyncpin_people::active_directory::{LogOn, NotSignedIn, Person, Refusal};
use lyncpin_people::registry::People;
use tracing::{info, warn};
use utoipa_axum::routes;

use super::guard::{Owner, new_token};
use super::{PhoneState, Shared};
use crate::view::PhoneSignedInView;
use crate::{PhonePage, USER_AGENT};

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(sign_in), Access::SignIn, Audit::None);
    table.add(routes!(sign_out), Role::User, Audit::None);
    table.add(routes!(me), Role::User, Audit::None);
}

/// An authenticated account, and the user whose phone it signs in to.
pub(super) struct Verified {
    pub user: String,
    pub account: PhoneAccount,
    /// The time when the password of a domain account was set.
    pub password_set_ms: Option<u64>,
    /// `None`: it has signed in with a password.
    pub provided: Option<Provided>,
}

/// The result of checking the credentials of a sign-in.
enum Checked {
    Right(Verified),
    /// `reason`: for the log.
    Wrong {
        reason: String,
        is_down: bool,
    },
    LockedOut,
}

impl Checked {
    fn of_local(page: &PhonePage, check: PasswordCheck, account: Option<Account>) -> Self {
        let with_user = account.and_then(|account| Some((account.user.clone()?, local_account(&account))));
        match (check, with_user) {
            (PasswordCheck::Granted, Some((user, account))) => {
                Self::Right(Verified { user, account, password_set_ms: None, provided: None })
            }
            (PasswordCheck::LockedOut, _) => Self::LockedOut,
            (_, account) => {
                match account {
                    Some((user, _)) => page.note_refusal(&user, PageRefusal::WrongPassword),
                    None => page.note_refusal("", PageRefusal::AccountUnknown),
                }
                let reason = "name or password of an account of the gateway is wrong, or it names no user".to_owned();
                Self::Wrong { reason, is_down: false }
            }
        }
    }
}

impl PhonePage {
    /// Checks a domain account. Returns its objectGUID and its user.
    async fn check_domain_account(&self, name: &str, password: Secret) -> Result<(String, String), DomainRefusal> {
        let Some(domain) = &self.domain else {
            return Err(DomainRefusal { reason: "there is no such account".into(), is_down: false });
        };
        let admit = |person: &Person| match self.user_of(person) {
            Some(user) => Ok((person.account.id.clone(), user)),
            None => Err(Refusal::NoPhone { account: person.account.name.clone() }),
        };
        let note = |refusal: &Refusal| {
            let (account, reason) = page_refusal(refusal);
            self.note_refusal(&account.map(|account| format!("sip:{account}")).unwrap_or_default(), reason);
        };
        self.learn_names().await;
        domain.sign_in_if((name, &password), &[], admit, note).await
    }

    async fn find_domain_account(&self, name: &str) -> Result<Option<FoundAccount>, DomainRefusal> {
        let Some(domain) = &self.domain else { return Ok(None) };
        domain.find(name).await.inspect_err(|_| self.note_refusal("", PageRefusal::DomainDown))
    }

    /// Adds to the node's refused sign-ins. `user`: empty if unknown.
    pub(crate) fn note_refusal(&self, user: &str, reason: PageRefusal) {
        let now = self.node.clock.now();
        self.node.refusals.add_of_page(now, user, reason.name(), USER_AGENT);
        // An unknown name may be a typing error of a person who is counted already.
        if !user.is_empty() {
            self.node.refusals.attempts.failed(Attempt::PageSignIn, user, reason.name(), Repeats::Count, now);
        }
    }

    fn note_sign_in(&self, user: &str) {
        self.node.refusals.attempts.succeeded(&Attempt::PageSignIn, user);
        let entry = Entry::new(Kind::Session, "signed in to the phone page");
        self.node.history.record(Entry { user: user.to_owned(), ..entry });
    }
}

/// The log-on name of a refused domain account, if it was found, and the reason.
fn page_refusal(refusal: &Refusal) -> (Option<&str>, PageRefusal) {
    let (account, reason) = match refusal {
        Refusal::NotSignedIn(NotSignedIn::Unknown) => return (None, PageRefusal::AccountUnknown),
        Refusal::NotSignedIn(NotSignedIn::Down(_)) => return (None, PageRefusal::DomainDown),
        Refusal::NotSignedIn(NotSignedIn::LogOn { account, why: reason }) => match reason {
            LogOn::Wrong => (account, PageRefusal::WrongPassword),
            LogOn::Disabled | LogOn::Expired => (account, PageRefusal::AccountDisabled),
            LogOn::Locked => (account, PageRefusal::AccountLocked),
            LogOn::PasswordExpired | LogOn::PasswordMustChange => (account, PageRefusal::PasswordExpired),
            LogOn::Hours | LogOn::Machine => (account, PageRefusal::DomainRefuses),
        },
        Refusal::NoPhone { account } => (account, PageRefusal::NoPhone),
        Refusal::NearLockOut { account } => (account, PageRefusal::AccountLocked),
        Refusal::NotSignedIn(NotSignedIn::NoGroup { account })
        | Refusal::OwnAccount { account }
        | Refusal::Hidden { account, .. } => (account, PageRefusal::DomainRefuses),
    };
    (Some(account.as_str()), reason)
}

impl PhoneState {
    async fn check(self: Arc<Self>, from: IpAddr, typed: String, password: String) -> Result<Checked, PhoneError> {
        let by = Guesser { from, page: Page::Phone };
        let page = self.page()?;
        page.people.catch_up().await?;
        let checked = match check_local(&self.slot, by, (&typed, &password), page.domain.is_some()).await? {
            Some((check, account)) => Checked::of_local(&page, check, account),
            None => self.check_domain(&page, by, &typed, password).await,
        };
        // While the domain is down, every failure gets the same answer. Any other would show that the name is a local one.
        if matches!(checked, Checked::Wrong { is_down: false, .. } | Checked::LockedOut)
            && let Err(DomainRefusal { reason, is_down }) = page.find_domain_account(&typed).await
        {
            return Ok(Checked::Wrong { reason, is_down });
        }
        Ok(checked)
    }

    /// Checks the credentials against Active Directory, unless the lock-out forbids another guess.
    async fn check_domain(&self, page: &PhonePage, by: Guesser, typed: &str, password: String) -> Checked {
        let find = page.find_domain_account(typed);
        let check = page.check_domain_account(typed, Secret::new(password));
        match check_counted(&self.slot.guesses, by, typed, find, check).await {
            Some((found, Ok((id, user)))) => {
                let password_set_ms = found.and_then(|found| found.password_set_ms);
                Checked::Right(Verified { user, account: PhoneAccount::Domain(id), password_set_ms, provided: None })
            }
            Some((_, Err(DomainRefusal { reason, is_down }))) => Checked::Wrong { reason, is_down },
            None => Checked::LockedOut,
        }
    }

    /// The inner Err: this person may not use the phone page.
    async fn begin(&self, verified: Verified) -> Result<Result<PhoneSignedInView, Denial>, PhoneError> {
        let Verified { user, account, password_set_ms, provided } = verified;
        let page = self.page()?;
        let book = page.accounts.load()?;

        let mut status = page.person_status(&user);
        let mut person = None;
        let is_local = matches!(account, PhoneAccount::Local { .. });
        if let PhoneAccount::Local { name, .. } = &account {
            let registered = page.people.registry.address_record(&Address::of(&user)).person;
            let names_other = book.person_of(name).is_some_and(|named| !registered.has_id(named));
            if status == PersonStatus::Active
                && (names_other || !is_with_its_person(&page.users, &user, &page.record(&user), name))
            {
                warn!(
                    user,
                    account = name,
                    "this address has passed to another person; give the account its user again"
                );
                status = PersonStatus::Removed;
            }
            person = page.listed_account(user.clone()).await;
        }
        if let Err(denial) = decide(Credential::PhonePage, AccountStatus::Valid, Some(status), Action::UsePhone) {
            return Ok(Err(denial));
        }

        let (token, id) = new_token(&user).ok_or_else(|| ApiError::failed(Failure::NoRandomness))?;
        let mut sign_in = PhoneSignIn::new(id, account, now_ms());
        sign_in.password_set_ms = password_set_ms;
        let address = user.clone();
        let change = move |profile: &mut UserProfile| {
            if let Some(provided) = &provided {
                profile.confirm_provided(provided.clone());
            }
            begin(profile, &book, &address, sign_in.clone(), person.as_deref());
        };
        self.change(&user, change).await?;

        if !is_local {
            end_local_passwords(&page.people, &user).await;
        }
        page.people.note_sign_in(&user);
        page.note_sign_in(&user);
        Ok(Ok(PhoneSignedInView { token, user }))
    }
}

/// Call it after a sign-in with a company account.
pub(super) async fn end_local_passwords(people: &People, user: &str) {
    if let Err(error) = people.end_local_passwords(&Address::of(user)).await {
        warn!(user, reason = %error, "this person's local password ends only at the next sign-in with the company account");
    }
}

/// Sign in to the phone page, with a domain account or an account that names its user.
#[utoipa::path(
    post, path = "/api/v1/phone/sign-in", operation_id = "phoneSignIn", tag = "Phone",
    request_body(content = Credentials, example = json!({"name": "zoe", "password": "correct horse battery"})),
    responses(
        (
            status = 200,
            body = PhoneSignedInView,
            description = "The token for further requests of the phone page to any node.",
        ),
        (status = 401, body = ErrorBody, description = "Name or password is wrong."),
        (
            status = 403,
            body = ErrorBody,
            description = "The header is missing, or this person has no phone or may not sign in. A domain account \
                without a phone gets 401.",
        ),
        Refused,
        Failed,
    ),
)]
async fn sign_in(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Credentials { name, password }): JsonBody<Credentials>,
) -> Response {
    if !accepts_passwords(&*state.backend()) {
        return PhoneErrorCode::PasswordsOff.refused().into_response();
    }
    let started_at = Instant::now();
    let verified = match run_detached(state.clone().check(from.ip(), name, password)).await {
        Ok(Checked::Right(verified)) => verified,
        Ok(Checked::LockedOut) => return locked_out(),
        Ok(Checked::Wrong { reason, is_down }) => {
            info!(target: AUDIT, reason, peer = %from, "audit: a sign-in to the phone page was refused");
            if is_down {
                return phone_error_response(StatusCode::SERVICE_UNAVAILABLE, PhoneErrorCode::DirectoryDown);
            }
            tokio::time::sleep_until((started_at + REFUSED_AFTER).into()).await;
            return phone_error_response(StatusCode::UNAUTHORIZED, PhoneErrorCode::WrongPassword);
        }
        Err(error) => return error.into_response(),
    };
    admit(&state, verified, from).await
}

pub(super) async fn admit(state: &PhoneState, verified: Verified, from: SocketAddr) -> Response {
    let user = verified.user.clone();
    match state.begin(verified).await {
        Ok(Ok(view)) => {
            info!(target: AUDIT, user, peer = %from, "audit: a person signed in to the phone page");
            Json(view).into_response()
        }
        Ok(Err(Denial::InDoubt)) => PhoneErrorCode::InDoubt.refused().into_response(),
        Ok(Err(denial)) => {
            let (refusal, problem) = match denial {
                Denial::Blocked => (PageRefusal::Blocked, PhoneErrorCode::NoLicence),
                Denial::Ended => (PageRefusal::AddressMoved, PhoneErrorCode::NoPhoneYet),
                _ => (PageRefusal::NoPhone, PhoneErrorCode::NoPhoneYet),
            };
            info!(target: AUDIT, user, reason = refusal.cause(), peer = %from, "audit: a sign-in to the phone page was refused");
            if let Ok(page) = state.page() {
                page.note_refusal(&user, refusal);
            }
            phone_error_response(StatusCode::FORBIDDEN, problem)
        }
        Err(error) => error.into_response(),
    }
}

/// The account with which this person has signed in. The name of a domain account is its SIP address.
#[utoipa::path(
    get, path = "/api/v1/phone/me", operation_id = "phoneMe", tag = "Phone",
    responses((status = 200, body = MeView, description = "The account.")),
)]
async fn me(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Json<MeView>, PhoneError> {
    let (name, proof) = match state.account_of(&owner)? {
        PhoneAccount::Local { name, .. } => (name, Proof::SignIn(owner.sign_in.clone())),
        PhoneAccount::Domain(_) => (owner.user.clone(), Proof::Domain(owner.sign_in.clone())),
        PhoneAccount::Provider => (owner.user.clone(), Proof::Provider(owner.sign_in.clone())),
    };
    Ok(Json(MeView { name, role: Role::User, proof: proof.name().to_owned() }))
}

/// End the sign-in that this request uses.
#[utoipa::path(
    delete, path = "/api/v1/phone/sign-in", operation_id = "phoneSignOut", tag = "Phone",
    responses((status = 200, body = Done, description = "It has ended.")),
)]
async fn sign_out(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Done, PhoneError> {
    state.change(&owner.user, |phone| phone.sign_out(|one| one.id == owner.sign_in)).await?;
    Ok(Done::new("signed out"))
}
