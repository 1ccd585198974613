//! Shows and ends sign-ins and personal tokens.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::api_token::{ApiToken, TokenScope};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::{PhoneAccount, UserProfile};
use lyncpin_http::{ApiError, Done, Role};
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use lyncpin_protocol::text::counted;
use serde::Serialize;
use utoipa::ToSchema;

use super::People;
use super::binding::right_of;
use super::machine::{AddressRecord, RegisteredPerson};
use super::scope::phone_records;
use crate::accounts::account_book::{AccountBook, SignIn};
use crate::accounts::phone_access::PhoneAccess;
use crate::accounts::records::SiteAccounts;
use crate::sign_on::SignOn;

/// People in the list of all. The others have their cards.
const LISTED_MAX: usize = 500;

/// The people who have access to the admin page or the phone page.
#[derive(Serialize, ToSchema)]
pub(super) struct AllAccessView {
    admin_page: Vec<AdminAccessView>,
    /// The first 500.
    phone_page: Vec<PhoneAccessView>,
    phone_page_count: usize,
}

/// One account of the admin page, and the number of its sign-ins.
#[derive(Serialize, ToSchema)]
struct AdminAccessView {
    name: String,
    role: Role,
    /// `password`, `domain` or `provider`.
    proof: &'static str,
    sign_ins: usize,
}

/// One user of the phone page, and the numbers of their sign-ins and tokens.
#[derive(Serialize, ToSchema)]
struct PhoneAccessView {
    /// The SIP address.
    user: String,
    /// From the phone book. Empty: not known.
    name: String,
    sign_ins: usize,
    tokens: usize,
}

/// With what a person can use the phone now.
#[derive(Serialize, ToSchema)]
pub(super) struct AccessView {
    /// The person's id, which is never used again.
    id: String,
    sign_ins: Vec<PersonSignInView>,
    tokens: Vec<PersonTokenView>,
    /// The person has a link that is neither used nor expired.
    is_invited: bool,
    /// An account at the provider of single sign-on is bound to this address, or barred from it.
    is_bound: bool,
}

/// One current sign-in of a person.
#[derive(Serialize, ToSchema)]
struct PersonSignInView {
    /// With what the person has signed in, in words.
    account: String,
    began_ms: u64,
}

/// A personal token, without its secret.
#[derive(Serialize, ToSchema)]
struct PersonTokenView {
    name: String,
    scope: TokenScope,
    created_ms: u64,
}

/// Whether a person whose sign-ins end may come back, and then expects the calls of the time between.
#[derive(Clone, Copy)]
pub(super) enum Comeback {
    /// The phone is still followed whenever the person may sign in.
    Expected,
    /// The sign-ins were those of a leaver, or of another person.
    Excluded,
}

/// Ends all sign-ins of each account that has a matching one, also under a former name. Returns how many have ended.
pub(crate) async fn end_admin_sign_ins(
    accounts: &SiteAccounts,
    is_meant: impl Fn(&SignIn) -> bool,
) -> Result<usize, ApiError> {
    let book = accounts.load()?;
    let all: Vec<&SignIn> = book.sign_ins(now_ms()).map(|(sign_in, _)| sign_in).collect();
    let meant: Vec<&SignIn> = all.iter().copied().filter(|sign_in| is_meant(sign_in)).collect();
    let mut ids = Vec::new();
    for sign_in in all {
        if meant.iter().any(|other| other.has_same_account(sign_in)) {
            ids.push(sign_in.id.clone());
        }
    }

    let ended = ids.len();
    if ended > 0 {
        let end = move |book: &mut AccountBook| ids.iter().try_for_each(|id| book.end_sign_in(id));
        accounts.change(end).await?;
    }
    Ok(ended)
}

impl People {
    pub(crate) fn record_at(&self, address: &Address) -> Result<UserProfile, ApiError> {
        let stored = self.registry.0.load::<UserProfile>(&key(address.as_str())).map_err(ApiError::failed)?;
        Ok(self.registry.own_record(address, stored.map(|stored| stored.value).unwrap_or_default()))
    }

    /// While the phone page is off, its sign-ins and tokens give no access.
    pub(super) async fn all_access(&self, sign_on: Option<Arc<SignOn>>) -> Result<AllAccessView, ApiError> {
        let book = self.accounts.load()?;
        let mut admin_page = BTreeMap::new();
        for (sign_in, role) in book.sign_ins(now_ms()).filter(|(one, role)| self.admits(&book, one, *role).is_ok()) {
            let (name, proof) = (sign_in.name.clone(), sign_in.proof().name());
            let first = AdminAccessView { name: name.clone(), role, proof, sign_ins: 0 };
            admin_page.entry((name, proof, role)).or_insert(first).sign_ins += 1;
        }
        let (registry, list, has_page) = (self.registry.clone(), self.list.clone(), self.page_url.is_some());
        let mut phone_page: Vec<PhoneAccessView> = run_blocking(move || {
            if !has_page {
                return Vec::new();
            }
            let (names, in_use, sign_on) = (list.phone_book(), list.in_use(), sign_on.as_deref());
            let mut views = Vec::new();
            for (address, phone) in phone_records(&registry) {
                let user = address.sip();
                let phone = registry.own_record(&address, phone);
                let person = registry.status(&in_use.user_index, &address);
                let access = PhoneAccess { users: &list, sign_on, person, book: &book, user: &user, phone: &phone };
                let (sign_ins, tokens) = (access.sign_ins(now_ms()).count(), access.tokens().count());
                if sign_ins + tokens > 0 {
                    let name = names.name_of(&user).unwrap_or_default().to_owned();
                    views.push(PhoneAccessView { user, name, sign_ins, tokens });
                }
            }
            views
        })
        .await;
        let phone_page_count = phone_page.len();
        phone_page.sort_by(|one, other| one.name.cmp(&other.name));
        phone_page.truncate(LISTED_MAX);
        Ok(AllAccessView { admin_page: admin_page.into_values().collect(), phone_page, phone_page_count })
    }

    /// Recognises the sign-ins to the admin page of the person at this address.
    fn is_own_sign_in(&self, address: &Address) -> Result<impl Fn(&SignIn) -> bool + Send, ApiError> {
        let book = self.accounts.load()?;
        let RegisteredPerson { marks, subject, binding, .. } = self.registry.address_record(address).person;
        let domains = [marks.domain, self.record_at(address)?.domain_owner().map(str::to_owned)];
        let names = [Some(address.as_str().to_owned()), binding.map(|binding| binding.name)];
        Ok(move |sign_in: &SignIn| {
            if let Some(provided) = &sign_in.provided
                && subject.as_ref() == Some(&provided.subject)
            {
                return true;
            }
            if let Some(id) = sign_in.domain_account() {
                return domains.iter().flatten().any(|own| own == id) || self.list_has(address, id);
            }
            if sign_in.provided.is_some() {
                return names.iter().flatten().any(|name| sign_in.name.to_lowercase() == format!("sso:{name}"));
            }
            let Some(account) = book.account(&sign_in.name) else { return false };
            account.user.as_deref().map(Address::of).as_ref() == Some(address)
        })
    }

    fn list_has(&self, address: &Address, account: &str) -> bool {
        self.list.has_account(account) && self.list.may_be_address_of(address.as_str(), account)
    }

    pub(super) fn access(&self, sign_on: Option<&SignOn>, address: &Address) -> Result<AccessView, ApiError> {
        let AddressRecord { person: registered, barred_subjects, .. } = self.registry.address_record(address);
        let phone = self.record_at(address)?;
        let book = self.accounts.load()?;
        let is_own = self.is_own_sign_in(address)?;

        let user = address.sip();
        let person = self.registry.status(&self.list.in_use().user_index, address);
        let access = PhoneAccess { users: &self.list, sign_on, person, book: &book, user: &user, phone: &phone };
        let access = self.page_url.is_some().then_some(access);

        let mut sign_ins = Vec::new();
        for sign_in in access.iter().flat_map(|access| access.sign_ins(now_ms())) {
            let account = match &sign_in.account {
                PhoneAccount::Local { name, .. } => format!("account {name}"),
                PhoneAccount::Domain(_) => "domain account".to_owned(),
                PhoneAccount::Provider => "single sign-on".to_owned(),
            };
            sign_ins.push(PersonSignInView { account, began_ms: sign_in.began_ms });
        }
        for (sign_in, role) in book.sign_ins(now_ms()) {
            if is_own(sign_in) && self.admits(&book, sign_in, role).is_ok() {
                let account = format!("{} as {role} of the admin page", sign_in.name);
                sign_ins.push(PersonSignInView { account, began_ms: sign_in.began_ms });
            }
        }

        let mut tokens = Vec::new();
        for ApiToken { name, scope, created_ms, .. } in access.iter().flat_map(PhoneAccess::tokens) {
            tokens.push(PersonTokenView { name: name.clone(), scope: *scope, created_ms: *created_ms });
        }
        Ok(AccessView {
            id: registered.id.to_string(),
            sign_ins,
            tokens,
            is_invited: self.invitation_at(address).is_some(),
            is_bound: registered.subject.is_some() || !barred_subjects.is_empty(),
        })
    }

    pub(super) async fn end_access(&self, address: Address) -> Result<Done, ApiError> {
        self.prepare_change().await?;
        self.end_invitation(&address).await?;
        let phone = self.record_at(&address)?;
        let of_admin_page = end_admin_sign_ins(&self.accounts, self.is_own_sign_in(&address)?).await?;
        self.end_sign_ins_and_tokens(&[address], |_| true, Comeback::Expected).await?;
        let sign_ins = counted(phone.sign_ins(now_ms()).count() + of_admin_page, "sign-in");
        Ok(Done::new(format!("{sign_ins} and {} have ended", counted(phone.tokens.all.len(), "token"))))
    }

    /// Forgets the accounts of single sign-on that are bound to this address or barred from it, at all addresses. That
    /// includes an account of the admin page with this name.
    pub(super) async fn unbind(&self, address: Address) -> Result<(), ApiError> {
        self.prepare_change().await?;
        let AddressRecord { person, barred_subjects, .. } = self.registry.address_record(&address);
        self.end_provided_access(&address).await?;
        let book = self.accounts.load()?;
        let of_admin_page = book.bindings.iter().filter(|one| one.name == address.as_str());
        let mut subjects: Vec<String> = of_admin_page.map(|one| one.subject.clone()).collect();
        subjects.extend(person.subject.into_iter().chain(barred_subjects));
        for subject in &subjects {
            self.registry.0.note_removed(&[right_of(subject)], now_ms()).await.map_err(ApiError::failed)?;
            let (tracker, named) = (self.tracker.clone(), subject.clone());
            for address in run_blocking(move || tracker.naming(&named)).await {
                self.change_address_record(&address, |address_record| address_record.forget(subject)).await?;
            }
        }
        let forget = move |book: &mut AccountBook| {
            book.bindings.retain(|one| !subjects.contains(&one.subject));
            Ok(())
        };
        self.accounts.change(forget).await
    }

    /// Ends the sign-ins and tokens that came through the provider of single sign-on.
    pub async fn end_provided_access(&self, address: &Address) -> Result<(), ApiError> {
        let is_provided = |account: &PhoneAccount| *account == PhoneAccount::Provider;
        self.end_sign_ins_and_tokens(std::slice::from_ref(address), is_provided, Comeback::Excluded).await
    }

    pub(super) async fn end_sign_ins_and_tokens(
        &self,
        addresses: &[Address],
        is_meant: fn(&PhoneAccount) -> bool,
        comeback: Comeback,
    ) -> Result<(), ApiError> {
        let ends = |token: &ApiToken| token.owner.as_ref().is_none_or(|owner| is_meant(&owner.account));
        let mut rights = Vec::new();
        for address in addresses {
            rights.extend(self.record_at(address)?.tokens.all.iter().filter(|one| ends(one)).map(ApiToken::right));
        }
        if !rights.is_empty() {
            // A removal is noted before it is made, so that no restore undoes it.
            self.registry.0.note_removed(&rights, now_ms()).await.map_err(ApiError::failed)?;
        }
        self.change_records(addresses, |_, phone| {
            match comeback {
                Comeback::Expected => phone.sign_out(|sign_in| is_meant(&sign_in.account)),
                Comeback::Excluded => phone.end(|sign_in| is_meant(&sign_in.account)),
            }
            phone.tokens.all.retain(|token| !ends(token));
        })
        .await
    }

    /// Creates no record for an address that has none.
    pub(super) async fn change_address_record(
        &self,
        address: &Address,
        change: impl Fn(&mut AddressRecord),
    ) -> Result<(), ApiError> {
        self.prepare_change().await?;
        if self.registry.0.store().read(&super::records::key(address)).is_none() {
            return Ok(());
        }
        let change = |address_record: &mut AddressRecord| {
            change(address_record);
            Ok::<_, !>(())
        };
        self.registry.edit(std::slice::from_ref(address), change).await.map_err(ApiError::failed)
    }
}
