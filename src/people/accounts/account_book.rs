//! The accounts of a site and their sign-ins. Each change passes through one record, so a rule about all of them also
//! holds when two administrators change them on different nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::{USERS_MAX, user_hash};
use lyncpin_http::auth::identity::Proof;
use lyncpin_http::{ApiError, Role};
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use serde::{Deserialize, Serialize};

use super::domain_groups::DomainRole;
use super::records::further_key;

/// The most accounts that may use the admin page. Accounts with the role `user` have the limit of the user list.
const ACCOUNTS_MAX: usize = 200;
/// If there are more, the one that was unused for the longest time ends.
const SIGN_INS_MAX: usize = 400;
const SIGN_INS_OF_ACCOUNT_MAX: usize = 20;
const NAME_BYTES_MAX: usize = 64;

/// A sign-in ends after this time without a request.
const IDLE_MAX_MS: u64 = 2 * 3_600_000;
/// It ends after this time in any case.
const SIGN_IN_MAX_MS: u64 = 24 * 3_600_000;
/// The time of the last request is stored this often at most: each time is a commit.
const USE_STORED_EVERY_MS: u64 = 10 * 60_000;

/// Times are in milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountBook {
    #[serde(default)]
    accounts: Vec<Account>,
    #[serde(default)]
    sign_ins: Vec<SignIn>,
    /// The checks of signed-in domain accounts that fail, for either page, and since when.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unchecked_since_ms: BTreeMap<String, u64>,
    /// The person whom each account names, by the account's name. Without an entry, it is the holder of its address.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    people: BTreeMap<String, PersonId>,
    /// The accounts of the admin page whose person uses the phone page with a company account.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    admin_page_only: BTreeSet<String>,
    /// Rises with each change of the further records.
    #[serde(default)]
    pub revision: u64,
    /// The one that has signed in last is last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bindings: Vec<AdminBinding>,
    /// The accounts of the phone page that do not fit into this record, with their people. Each part is a record, by its
    /// [`further_key`]. A changed book shares the other parts with the former one.
    #[serde(skip)]
    further: BTreeMap<Arc<str>, Arc<Self>>,
    #[serde(skip)]
    users: UserHashes,
}

/// The [`user_hash`] of each account of one part, computed when it is first needed.
#[derive(Clone, Debug, Default, Eq)]
struct UserHashes(OnceLock<Box<[Option<u64>]>>);

impl PartialEq for UserHashes {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// The domain account behind an account of single sign-on that has used the admin page. Without it, an account whose
/// domain account was deleted would look like one that only the provider has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdminBinding {
    /// See [`ProvidedAccount::subject`].
    pub subject: String,
    /// The name at the provider, in lower case.
    pub name: String,
    /// The objectGUID.
    pub domain: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The account's name, as [`account_name`] returns it.
    pub name: String,
    pub role: Role,
    /// The Argon2 hash of the password.
    pub password: String,
    /// The SIP address of the person whose phone the account controls on the phone page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignIn {
    /// The hash of its token.
    pub id: String,
    /// The name of the account, which has the role unless it is a domain account.
    pub name: String,
    pub began_ms: u64,
    used_ms: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<DomainRole>,
    /// When the password of its domain account was set. A later one ends the sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_set_ms: Option<u64>,
    /// The role that the provider of single sign-on has given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) provided_role: Option<Role>,
    /// `None` beside a `provided_role`: an older version has made this sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provided: Option<ProvidedAccount>,
}

/// The account of a sign-in through the provider of single sign-on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProvidedAccount {
    /// Identifies the settings that have given the role.
    pub terms: String,
    /// The hash of the account's id at the provider.
    pub subject: String,
    /// The objectGUID of the same account in Active Directory.
    pub domain: Option<String>,
}

impl SignIn {
    pub fn new(id: String, name: String, now_ms: u64) -> Self {
        Self {
            id,
            name,
            began_ms: now_ms,
            used_ms: now_ms,
            domain: None,
            password_set_ms: None,
            provided_role: None,
            provided: None,
        }
    }

    pub fn of_domain(id: String, name: String, domain: DomainRole, now_ms: u64) -> Self {
        Self { domain: Some(domain), ..Self::new(id, name, now_ms) }
    }

    /// No account can have the resulting name.
    pub fn of_provider(id: String, name: &str, role: Role, now_ms: u64) -> Self {
        Self { provided_role: Some(role), ..Self::new(id, format!("sso:{name}"), now_ms) }
    }

    /// The objectGUID, whether the account has signed in with its password or through the provider.
    pub fn domain_account(&self) -> Option<&str> {
        let provided = || self.provided.as_ref()?.domain.as_deref();
        self.domain.as_ref().map(|domain| domain.account.as_str()).or_else(provided)
    }

    /// The hash of the account's id at the provider of single sign-on.
    pub fn subject(&self) -> Option<&str> {
        Some(self.provided.as_ref()?.subject.as_str()).filter(|subject| !subject.is_empty())
    }

    pub fn has_same_account(&self, other: &Self) -> bool {
        let is_same = |id: fn(&Self) -> Option<&str>| id(self).is_some() && id(self) == id(other);
        self.id == other.id || is_same(Self::subject) || is_same(Self::domain_account)
    }

    pub fn proof(&self) -> Proof {
        match (&self.domain, self.provided_role) {
            (Some(_), _) => Proof::Domain(self.id.clone()),
            (None, Some(_)) => Proof::Provider(self.id.clone()),
            (None, None) => Proof::SignIn(self.id.clone()),
        }
    }

    fn binding(&self) -> Option<AdminBinding> {
        Some(AdminBinding {
            subject: self.subject()?.to_owned(),
            name: self.name.strip_prefix("sso:")?.to_lowercase(),
            domain: self.domain_account()?.to_owned(),
        })
    }

    fn is_of(&self, account: &str) -> bool {
        self.domain.is_none() && self.name == account
    }

    fn is_valid(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.used_ms) < IDLE_MAX_MS && now_ms.saturating_sub(self.began_ms) < SIGN_IN_MAX_MS
    }

    /// Whether the time of a request now must be stored.
    pub fn is_use_due(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.used_ms) >= USE_STORED_EVERY_MS
    }
}

/// The name as it is stored: in lower case, so that `Grace` and `grace` are one account. Err: why it cannot be one.
pub fn account_name(text: &str) -> Result<String, ApiError> {
    let name = text.trim().to_lowercase();
    let is_allowed = |c: char| c.is_alphanumeric() || ".-_@".contains(c);
    if name.is_empty() || name.len() > NAME_BYTES_MAX || !name.chars().all(is_allowed) {
        return Err(ApiError::refused(AccountRefusal::BadName));
    }
    Ok(name)
}

/// Why an account is not added or changed.
#[derive(Debug, thiserror::Error)]
pub enum AccountRefusal {
    #[error("an account's name has 1 to {NAME_BYTES_MAX} letters, digits or the characters . - _ @")]
    BadName,
    #[error("{text:?} is not a SIP address; write e.g. sip:alice@contoso.com")]
    BadAddress { text: String },
    #[error("an account with the role user needs the SIP address of its user: \"user\": \"sip:alice@contoso.com\"")]
    NoAddress,
    #[error("there is an account {name} already; change that one")]
    Exists { name: String },
    #[error("{name} is not signed in to the admin page; the list of sign-ins has the names")]
    NotSignedIn { name: String },
    #[error("there is no account {name}")]
    Unknown { name: String },
    #[error("there are {ACCOUNTS_MAX} accounts for the admin page already; remove an unused one")]
    TooMany,
    #[error("there are {USERS_MAX} accounts already; remove an unused one")]
    TooManyUsers,
    #[error("passwords are turned off; use single sign-on, or the token of this node")]
    PasswordsOff,
    #[error(
        "{name} is the last administrator, and would lose the admin page; make another account administrator first"
    )]
    LastAdministrator { name: String },
    #[error("the account has just been changed; sign in again")]
    ChangedMeanwhile,
    #[error("accounts cannot be changed while this node serves alone")]
    ServesAlone,
    #[error("the accounts cannot be changed now: {0}")]
    NotStored(Box<dyn std::error::Error + Send + Sync>),
    #[error("the account may be missing, so add the same person again: {0}")]
    Incomplete(ApiError),
}

impl AccountBook {
    /// Those of the admin page are among the first.
    pub fn accounts(&self) -> impl Iterator<Item = &Account> {
        self.parts().flat_map(|part| &part.accounts)
    }

    pub fn sorted_accounts(&self) -> Vec<&Account> {
        let mut accounts = Vec::from_iter(self.accounts());
        accounts.sort_by_key(|account| &account.name);
        accounts
    }

    pub fn account(&self, name: &str) -> Option<&Account> {
        self.part_with(name).map(|(part, at)| &part.accounts[at])
    }

    /// The accounts that name this address, sorted by name.
    pub fn accounts_of(&self, address: &str) -> Vec<&Account> {
        let Some(user) = user_hash(address) else { return Vec::new() };
        let mut found = Vec::new();
        for Self { accounts, users, .. } in self.parts() {
            let users = users.0.get_or_init(|| accounts.iter().map(|one| user_hash(one.user.as_ref()?)).collect());
            found.extend(accounts.iter().zip(users).filter(|(_, own)| **own == Some(user)).map(|(account, _)| account));
        }
        found.sort_by_key(|account| &account.name);
        found
    }

    /// The former and the present form of each account that differs from an earlier book, also by its person.
    pub fn changes_since<'b>(&'b self, former: &'b Self) -> Vec<&'b Account> {
        let mut changed = Vec::new();
        for (one, other) in [(former, self), (self, former)] {
            let further = one.further.iter().filter(|(key, part)| other.further.get(*key) != Some(part));
            let accounts = one.accounts.iter().chain(further.flat_map(|(_, part)| &part.accounts));
            let facts =
                |book: &'b Self, name| (book.account(name), book.person_of(name), book.admin_page_only.get(name));
            changed.extend(accounts.filter(|account| facts(one, &account.name) != facts(other, &account.name)));
        }
        changed
    }

    fn parts(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.further.values().map(Arc::as_ref))
    }

    /// The part that has this account, and its place there.
    fn part_with(&self, name: &str) -> Option<(&Self, usize)> {
        if let Ok(at) = self.place_of(name) {
            return Some((self, at));
        }
        let part = self.further.get(&further_key(name))?;
        Some((part, part.place_of(name).ok()?))
    }

    /// The first part, or the further one for this name. Every change of an account passes through here.
    fn part_mut(&mut self, name: &str, is_first: bool) -> &mut Self {
        let part = if is_first { self } else { Arc::make_mut(self.further.entry(further_key(name)).or_default()) };
        part.users = UserHashes::default();
        part
    }

    fn part_with_mut(&mut self, name: &str) -> Result<(&mut Self, usize), ApiError> {
        let (_, at) = self.part_with(name).ok_or_else(|| unknown(name))?;
        Ok((self.part_mut(name, self.place_of(name).is_ok()), at))
    }

    fn account_mut(&mut self, name: &str) -> Result<&mut Account, ApiError> {
        self.part_with_mut(name).map(|(part, at)| &mut part.accounts[at])
    }

    /// Takes an account out of its part, with its person.
    fn take(&mut self, name: &str) -> Result<(Account, Option<PersonId>), ApiError> {
        let (part, at) = self.part_with_mut(name)?;
        let taken = (part.accounts.remove(at), part.people.remove(name));
        self.further.retain(|_, part| !part.accounts.is_empty());
        Ok(taken)
    }

    fn put(&mut self, account: Account, person: Option<PersonId>) {
        let part = self.part_mut(&account.name, account.role != Role::User || self.accounts.len() < ACCOUNTS_MAX);
        part.people.extend(person.map(|person| (account.name.clone(), person)));
        part.accounts.insert(part.place_of(&account.name).unwrap_or_else(|at| at), account);
    }

    /// `None`: the sign-in has its role from the domain or the provider.
    pub fn account_of(&self, sign_in: &SignIn) -> Option<&Account> {
        self.account(&sign_in.name).filter(|account| sign_in.is_of(&account.name))
    }

    fn place_of(&self, name: &str) -> Result<usize, usize> {
        self.accounts.binary_search_by(|account| account.name.as_str().cmp(name))
    }

    pub fn person_of(&self, name: &str) -> Option<&PersonId> {
        self.part_with(name)?.0.people.get(name)
    }

    pub fn name_person(&mut self, name: &str, person: PersonId) {
        if let Ok((part, _)) = self.part_with_mut(name) {
            part.people.entry(name.to_owned()).or_insert(person);
        }
    }

    /// The person of an account has another address, or none after a removal. The account then ends, whatever its role.
    pub fn follow_person(&mut self, name: &str, person: &PersonId, address: Option<&Address>) {
        if self.person_of(name) != Some(person) {
            return;
        }
        // Err: never, an account with a person exists.
        let _ = match address {
            Some(address) => self.account_mut(name).map(|account| account.user = Some(address.sip())),
            None => self.remove(name),
        };
    }

    /// The SIP address at which this account's password opens the phone page.
    pub fn phone_user<'a>(&self, account: &'a Account) -> Option<&'a str> {
        account.user.as_deref().filter(|_| !self.admin_page_only.contains(&account.name))
    }

    /// Ends this account's password for the phone page. An account of the admin page keeps that page, and its person.
    pub fn close_phone_page(&mut self, account: &Account) {
        match account.role {
            _ if self.account(&account.name) != Some(account) => {}
            Role::User => _ = self.remove(&account.name),
            _ => self.admin_page_only.extend([account.name.clone()]),
        }
    }

    /// Takes the further parts out of this book, which then fits into one record.
    pub(super) fn split(&mut self) -> BTreeMap<Arc<str>, Arc<Self>> {
        std::mem::take(&mut self.further)
    }

    /// Undoes [`Self::split`].
    pub(super) fn join(mut self, mut further: BTreeMap<Arc<str>, Arc<Self>>) -> Self {
        // A stored name may be in the first record and in a further one.
        for Account { name, .. } in &self.accounts {
            if let Some(part) = further.get_mut(&further_key(name)).filter(|part| part.place_of(name).is_ok())
                && let Ok((_, Some(person))) = Arc::make_mut(part).take(name)
            {
                self.people.insert(name.clone(), person);
            }
        }
        Self { further, ..self }
    }

    fn check_room(&self, role: Role) -> Result<(), ApiError> {
        let of_admin_page = || self.accounts.iter().filter(|account| account.role != Role::User).count();
        match role {
            Role::User if self.parts().map(|part| part.accounts.len()).sum::<usize>() >= USERS_MAX + ACCOUNTS_MAX => {
                Err(ApiError::refused(AccountRefusal::TooManyUsers))
            }
            Role::User => Ok(()),
            _ if of_admin_page() >= ACCOUNTS_MAX => Err(ApiError::refused(AccountRefusal::TooMany)),
            _ => Ok(()),
        }
    }

    /// How many sign-ins of this account are valid now.
    pub fn sign_ins_of(&self, name: &str, now_ms: u64) -> usize {
        self.sign_ins.iter().filter(|sign_in| sign_in.is_of(name) && sign_in.is_valid(now_ms)).count()
    }

    pub fn add(&mut self, account: Account) -> Result<(), ApiError> {
        if self.account(&account.name).is_some() {
            return Err(ApiError::refused(AccountRefusal::Exists { name: account.name }));
        }
        self.check_room(account.role)?;
        self.put(account, None);
        Ok(())
    }

    /// Changes role or password. A new password ends the account's sign-ins.
    pub fn change(&mut self, name: &str, role: Option<Role>, password: Option<String>) -> Result<(), ApiError> {
        let former = self.account(name).ok_or_else(|| unknown(name))?.role;
        match role {
            Some(role) if former == Role::User && role != Role::User => {
                self.check_room(role)?;
                let (account, person) = self.take(name)?;
                self.put(Account { role, ..account }, person);
            }
            _ => self.account_mut(name)?.role = role.unwrap_or(former),
        }
        if let Some(password) = password {
            self.account_mut(name)?.password = password;
            self.admin_page_only.remove(name);
            self.sign_ins.retain(|sign_in| !sign_in.is_of(name));
        }
        Ok(())
    }

    /// `None`: the account controls no phone.
    pub fn change_user(&mut self, name: &str, user: Option<String>) -> Result<(), ApiError> {
        let (part, at) = self.part_with_mut(name)?;
        part.accounts[at].user = user;
        part.people.remove(name);
        self.admin_page_only.remove(name);
        Ok(())
    }

    /// Sets the password that its owner has chosen. `checked`: the account whose former password was right. All other
    /// sign-ins of the account end.
    pub fn change_own_password(&mut self, sign_in: &str, checked: &Account, password: String) -> Result<(), ApiError> {
        if self.account(&checked.name) != Some(checked) {
            return Err(changed_meanwhile());
        }
        self.account_mut(&checked.name)?.password = password;
        self.sign_ins.retain(|other| other.id == sign_in || !other.is_of(&checked.name));
        Ok(())
    }

    /// Removes an account, and ends its sign-ins.
    pub fn remove(&mut self, name: &str) -> Result<(), ApiError> {
        self.take(name)?;
        self.admin_page_only.remove(name);
        self.sign_ins.retain(|sign_in| !sign_in.is_of(name));
        Ok(())
    }

    /// The sign-in with this id and its present role, if it is still valid.
    pub fn sign_in(&self, id: &str, now_ms: u64) -> Option<(&SignIn, Role)> {
        let sign_in = self.sign_ins.iter().find(|sign_in| sign_in.id == id && sign_in.is_valid(now_ms))?;
        let role = match &sign_in.domain {
            Some(domain) => domain.role,
            None => sign_in.provided_role.or_else(|| Some(self.account(&sign_in.name)?.role))?,
        };
        Some((sign_in, role))
    }

    /// The valid sign-ins, each with its present role.
    pub fn sign_ins(&self, now_ms: u64) -> impl Iterator<Item = (&SignIn, Role)> {
        self.sign_ins.iter().filter_map(move |sign_in| self.sign_in(&sign_in.id, now_ms))
    }

    /// Ends the sign-ins through the provider that other settings have given. `terms`: `None` if single sign-on is off.
    /// The sign-ins of an older version adopt the present settings. Returns whether the book has changed.
    pub fn follow_terms(&mut self, terms: Option<&str>) -> bool {
        let before = self.sign_ins.clone();
        self.sign_ins.retain_mut(|sign_in| match (sign_in.provided_role, terms) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(_), Some(terms)) => {
                let adopted = || ProvidedAccount { terms: terms.to_owned(), ..ProvidedAccount::default() };
                sign_in.provided.get_or_insert_with(adopted).terms == terms
            }
        });
        self.sign_ins != before
    }

    /// The domain accounts that are signed in, each once.
    pub fn domain_accounts(&self, now_ms: u64) -> BTreeSet<&str> {
        self.sign_ins(now_ms).filter_map(|(sign_in, _)| sign_in.domain_account()).collect()
    }

    /// Gives domain accounts their present role, and ends the sign-ins of those without one. Only these `accounts` have
    /// been looked up.
    #[cfg(test)]
    pub(crate) fn update_domain_roles(&mut self, accounts: &[String], roles: &BTreeMap<String, Role>) {
        let change = |sign_in: &SignIn| {
            let domain = sign_in.domain.as_ref().filter(|domain| accounts.contains(&domain.account))?;
            Some((sign_in.id.clone(), roles.get(&domain.account).copied()))
        };
        self.change_domain_sign_ins(&self.sign_ins.iter().filter_map(change).collect());
    }

    /// Replaces the account's former binding. Of too many, the oldest is forgotten.
    pub fn bind(&mut self, binding: AdminBinding) {
        self.bindings.retain(|other| other.subject != binding.subject);
        self.bindings.push(binding);
        self.bindings.drain(..self.bindings.len().saturating_sub(ACCOUNTS_MAX));
    }

    /// `roles`: by the id of a sign-in. `None` ends it.
    pub fn change_domain_sign_ins(&mut self, roles: &BTreeMap<String, Option<Role>>) {
        // The sign-in of an older version has no binding yet.
        let changed = self.sign_ins.iter().filter(|sign_in| roles.contains_key(&sign_in.id));
        for binding in changed.filter_map(SignIn::binding).collect::<Vec<_>>() {
            self.bind(binding);
        }
        self.sign_ins.retain_mut(|sign_in| {
            let Some(role) = roles.get(&sign_in.id) else { return true };
            sign_in.domain.iter_mut().for_each(|domain| domain.role = role.unwrap_or(domain.role));
            role.is_some()
        });
    }

    /// Adds a sign-in, and removes those that have ended. `checked`: the account whose password was right. Refused
    /// if it has changed since.
    pub fn begin_sign_in(&mut self, sign_in: SignIn, checked: &Account) -> Result<(), ApiError> {
        if self.account(&sign_in.name) != Some(checked) {
            return Err(changed_meanwhile());
        }
        self.begin_domain_sign_in(sign_in);
        Ok(())
    }

    /// Adds a sign-in like [`Self::begin_sign_in`], for an account that Active Directory or the provider has checked.
    pub fn begin_domain_sign_in(&mut self, sign_in: SignIn) {
        let now_ms = sign_in.began_ms;
        // The provider has just stated the account's present role.
        let is_outdated = |other: &SignIn| {
            other.subject().is_some()
                && other.subject() == sign_in.subject()
                && other.provided_role != sign_in.provided_role
        };
        self.sign_ins.retain(|other| other.is_valid(now_ms) && !is_outdated(other));
        // A domain account stays the same when it is renamed.
        let account = |sign_in: &SignIn| sign_in.domain.as_ref().map_or(&sign_in.name, |own| &own.account).clone();
        let its_account = account(&sign_in);
        while self.sign_ins.iter().filter(|other| account(other) == its_account).count() >= SIGN_INS_OF_ACCOUNT_MAX {
            self.end_longest_unused(|other| account(other) == its_account);
        }
        while self.sign_ins.len() >= SIGN_INS_MAX {
            self.end_longest_unused(|_| true);
        }
        if let Some(binding) = sign_in.binding() {
            self.bind(binding);
        }
        self.sign_ins.push(sign_in);
    }

    fn end_longest_unused(&mut self, is_meant: impl Fn(&SignIn) -> bool) {
        let meant = self.sign_ins.iter().enumerate().filter(|(_, sign_in)| is_meant(sign_in));
        if let Some((at, _)) = meant.min_by_key(|(_, sign_in)| sign_in.used_ms) {
            self.sign_ins.remove(at);
        }
    }

    pub fn end_sign_in(&mut self, id: &str) -> Result<(), ApiError> {
        self.sign_ins.retain(|sign_in| sign_in.id != id);
        Ok(())
    }

    /// Stores the time of a request.
    pub fn use_sign_in(&mut self, id: &str, now_ms: u64) -> Result<(), ApiError> {
        if let Some(sign_in) = self.sign_ins.iter_mut().find(|sign_in| sign_in.id == id && sign_in.is_use_due(now_ms)) {
            sign_in.used_ms = now_ms;
        }
        Ok(())
    }
}

fn changed_meanwhile() -> ApiError {
    ApiError::refused(AccountRefusal::ChangedMeanwhile)
}

fn unknown(name: &str) -> ApiError {
    ApiError::refused(AccountRefusal::Unknown { name: name.to_owned() })
}

impl RecordBody for AccountBook {
    const KIND: u8 = RecordType::Accounts as u8;
    const KEYS: &'static [&'static str] = &["/id", "/name"];
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;

    fn account(name: &str, role: Role) -> Account {
        Account { name: name.to_owned(), role, password: "hash".to_owned(), user: None }
    }

    fn book(accounts: &[(&str, Role)]) -> AccountBook {
        let mut book = AccountBook::default();
        accounts.iter().for_each(|(name, role)| book.add(account(name, *role)).unwrap());
        book
    }

    fn begin(book: &mut AccountBook, id: &str, name: &str, now_ms: u64) {
        let checked = book.account(name).unwrap().clone();
        book.begin_sign_in(SignIn::new(id.to_owned(), name.to_owned(), now_ms), &checked).unwrap();
    }

    #[test]
    fn a_name_is_stored_in_one_spelling() {
        let name = |text: &str| account_name(text).ok();
        assert_eq!(name(" Grace.Hopper ").as_deref(), Some("grace.hopper"));
        assert_eq!(name("JÜRGEN@contoso.com").as_deref(), Some("jürgen@contoso.com"));
        for wrong in ["", "  ", "a b", "a/b", "<b>", "a\nb", &"x".repeat(65)] {
            assert_eq!(name(wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn a_sign_in_ends_when_it_is_not_used_and_after_a_day_in_any_case() {
        let mut book = book(&[("grace", Role::Viewer)]);
        begin(&mut book, "1", "grace", HOUR);
        assert!(book.sign_in("1", 3 * HOUR - 1).is_some() && book.sign_in("2", HOUR).is_none());
        assert!(book.sign_in("1", 3 * HOUR).is_none(), "two hours without a request");
        for hour in 1..25 {
            book.use_sign_in("1", hour * HOUR).unwrap();
            assert!(book.sign_in("1", hour * HOUR).is_some(), "{hour}");
        }
        assert!(book.sign_in("1", 25 * HOUR).is_none(), "a day");
        let stored = book.clone();
        book.use_sign_in("1", 24 * HOUR + USE_STORED_EVERY_MS - 1).unwrap();
        assert_eq!(book, stored, "not each request is a commit");
    }

    #[test]
    fn sign_ins_are_bounded_and_the_longest_unused_ends_first() {
        let mut book = book(&[("grace", Role::Viewer), ("linus", Role::Viewer)]);
        begin(&mut book, "linus", "linus", 0);
        for n in 0..=SIGN_INS_OF_ACCOUNT_MAX {
            begin(&mut book, &n.to_string(), "grace", 1 + n as u64);
        }
        assert_eq!(book.sign_ins_of("grace", 100), SIGN_INS_OF_ACCOUNT_MAX);
        assert!(book.sign_in("0", 100).is_none() && book.sign_in("1", 100).is_some());
        assert!(book.sign_in("linus", 100).is_some(), "one account cannot end the sign-ins of another");
        for n in 0..2 * SIGN_INS_MAX {
            let name = format!("user{}", n % 100);
            // Err: it is there already.
            let _ = book.add(account(&name, Role::Viewer));
            begin(&mut book, &format!("x{n}"), &name, 200);
        }
        assert_eq!(book.sign_ins.len(), SIGN_INS_MAX);
        begin(&mut book, "new", "grace", 200 + IDLE_MAX_MS);
        assert_eq!(book.sign_ins.len(), 1, "those that have ended are removed");
    }

    #[test]
    fn a_new_password_ends_the_sign_ins_and_a_new_role_applies_to_them() {
        let mut book = book(&[("grace", Role::Viewer), ("linus", Role::Viewer)]);
        for name in ["grace", "linus"] {
            begin(&mut book, name, name, 0);
        }
        let checked = book.account("grace").unwrap().clone();
        book.change("grace", None, Some("new".to_owned())).unwrap();
        assert_eq!((book.sign_ins_of("grace", 1), book.sign_ins_of("linus", 1)), (0, 1));
        assert_eq!(book.account("grace").unwrap(), &Account { password: "new".into(), ..checked.clone() });
        let late = SignIn::new("late".into(), "grace".into(), 1);
        assert!(book.begin_sign_in(late, &checked).is_err(), "the former password was checked");
        book.change("linus", Some(Role::Operator), None).unwrap();
        assert_eq!(book.sign_in("linus", 1).unwrap().1, Role::Operator);
        book.remove("linus").unwrap();
        book.add(account("linus", Role::Administrator)).unwrap();
        assert!(book.sign_in("linus", 1).is_none(), "another person may have the name now");
        assert!(book.change("nobody", None, None).is_err() && book.remove("nobody").is_err());
    }

    #[test]
    fn a_password_change_keeps_only_the_current_sign_in() {
        let mut book = book(&[("grace", Role::Viewer)]);
        for id in ["here", "there"] {
            begin(&mut book, id, "grace", 0);
        }
        let checked = book.account("grace").unwrap().clone();
        book.change_own_password("here", &checked, "new".to_owned()).unwrap();
        assert!(book.sign_in("here", 1).is_some() && book.sign_in("there", 1).is_none());
        assert!(book.change_own_password("here", &checked, "newer".to_owned()).is_err(), "the old one was checked");
        assert_eq!(book.account("grace").unwrap().password, "new");
    }

    #[test]
    fn a_domain_account_has_the_role_of_its_groups_and_is_no_local_account_of_that_name() {
        let mut book = book(&[("grace", Role::Administrator)]);
        let domain = |account: &str, role| DomainRole { account: account.to_owned(), role };
        let begin = |book: &mut AccountBook, id: &str, account: &str| {
            let domain = domain(account, Role::Operator);
            book.begin_domain_sign_in(SignIn::of_domain(id.to_owned(), "grace".to_owned(), domain, 0));
        };
        begin(&mut book, "1", "a");
        begin(&mut book, "2", "b");
        assert_eq!(book.sign_in("1", 1).unwrap().1, Role::Operator);
        assert_eq!((book.sign_ins_of("grace", 1), book.domain_accounts(1).len()), (0, 2));
        book.change("grace", None, Some("new".to_owned())).unwrap();
        assert!(book.sign_in("1", 1).is_some());
        begin(&mut book, "3", "c");
        let looked_up = ["a", "b"].map(str::to_owned);
        book.update_domain_roles(&looked_up, &BTreeMap::from([("a".to_owned(), Role::Viewer)]));
        assert_eq!(book.sign_in("1", 1).unwrap().1, Role::Viewer);
        assert!(book.sign_in("2", 1).is_none(), "it has left the group");
        assert!(book.sign_in("3", 1).is_some(), "it signed in meanwhile");
    }

    #[test]
    fn an_account_of_any_role_ends_with_its_person() {
        let address = Address::of("grace@contoso.com");
        let person = PersonId { first_address: address.clone(), generation: 0 };
        for role in Role::ALL {
            let mut book = AccountBook::default();
            book.add(Account { user: Some(address.sip()), ..account("grace", role) }).unwrap();
            book.name_person("grace", person.clone());
            begin(&mut book, "1", "grace", 0);
            book.follow_person("grace", &person, None);
            assert_eq!(book, AccountBook::default(), "{role}");
        }
    }

    #[test]
    fn a_company_account_replaces_a_password_only_at_the_phone_page() {
        let linked = |role: Role| Account { user: Some("sip:grace@contoso.com".into()), ..account(role.name(), role) };
        let (user, operator) = (linked(Role::User), linked(Role::Operator));
        let mut book = AccountBook::default();
        for account in [&user, &operator] {
            book.add(account.clone()).unwrap();
            book.close_phone_page(account);
        }
        assert_eq!((book.sorted_accounts(), book.phone_user(&operator)), (vec![&operator], None));
        book.change("operator", None, Some("new".to_owned())).unwrap();
        assert_eq!(book.phone_user(&operator), Some("sip:grace@contoso.com"), "an administrator has set a password");
    }

    #[test]
    fn accounts_are_bounded_and_each_name_is_there_once() {
        let mut book = AccountBook::default();
        for n in 0..ACCOUNTS_MAX {
            book.add(account(&format!("user{n}"), Role::Viewer)).unwrap();
        }
        assert!(book.add(account("user1", Role::Viewer)).is_err_and(|error| error.to_string().contains("already")));
        assert!(book.add(account("one-more", Role::Viewer)).is_err());
        assert!(book.accounts().is_sorted_by_key(|account| &account.name));
    }
}
