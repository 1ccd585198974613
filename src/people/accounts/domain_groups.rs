//! Domain accounts that sign in to the admin page and API: their groups give them a role.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, Secret};
use lyncpin_http::auth::guesses::{Guesser, Guesses};
use lyncpin_http::{ApiError, Role};
use lyncpin_node::clock::now_ms;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::{info, warn};

use super::account_book::AccountBook;
use super::domain_sign_ins::{Check, DomainSignIns, Review};
use super::records::SiteAccounts;
use crate::active_directory::{DomainAccount, NotSignedIn, Person};
use crate::user_list::UserList;

pub struct DomainGroups {
    pub sign_ins: Arc<DomainSignIns>,
    /// Each group with its role.
    roles: Vec<(String, Role)>,
    groups: Vec<String>,
}

impl DomainGroups {
    /// `None`: there is no Active Directory.
    pub(crate) fn from_config(config: &Config, accounts: Arc<SiteAccounts>) -> Option<Arc<Self>> {
        let settings = &config.active_directory;
        let groups = [
            (&settings.viewer_group, Role::Viewer),
            (&settings.operator_group, Role::Operator),
            (&settings.administrator_group, Role::Administrator),
        ];
        let roles: Vec<_> = groups.into_iter().filter_map(|(group, role)| Some((group.clone()?, role))).collect();
        let groups = roles.iter().map(|(group, _)| group.clone()).collect();
        Some(Arc::new(Self { sign_ins: DomainSignIns::from_config(config, accounts)?, roles, groups }))
    }

    /// Whether any group has a role.
    pub fn is_used(&self) -> bool {
        !self.roles.is_empty()
    }

    /// The highest of its groups' roles.
    fn role(&self, account: &DomainAccount) -> Option<Role> {
        self.roles.iter().filter(|(group, _)| account.groups.contains(group)).map(|(_, role)| *role).max()
    }

    pub(super) async fn check(&self, name: &str, password: Secret) -> Result<DomainSignIn, DomainRefusal> {
        let admit = |Person { account, .. }: &Person| {
            let role = self.role(account).ok_or_else(|| NotSignedIn::NoGroup { account: account.name.clone() })?;
            Ok(DomainSignIn { name: account.name.clone(), domain: DomainRole { account: account.id.clone(), role } })
        };
        self.sign_ins.sign_in_if((name, &password), &self.groups, admit, |_| {}).await
    }
}

/// Ends the sign-ins of people who have left their group, and changes the role of those in another one. The node that
/// reads Active Directory does so for all.
pub(super) async fn follow_groups(
    domain: Option<&DomainGroups>,
    list: &UserList,
    accounts: &SiteAccounts,
    period: Duration,
) -> ! {
    loop {
        if !list.reads_active_directory() {
            domain.iter().for_each(|domain| domain.sign_ins.forget_groups());
        } else if let Err(error) = check_again(domain, accounts).await {
            warn!(reason = %error, "sign-ins with domain accounts cannot be updated yet");
        }
        if let Some(domain) = domain {
            domain.sign_ins.look_up_unreadable().await;
        }
        sleep(period).await;
    }
}

async fn check_again(domain: Option<&DomainGroups>, accounts: &SiteAccounts) -> Result<(), ApiError> {
    let book = accounts.load()?;
    let ids: Vec<String> = book.domain_accounts(now_ms()).into_iter().map(str::to_owned).collect();
    // Apart from each other: a disabled account is signed out even if the search for its groups fails.
    let review = async |check, groups: &[String]| match domain {
        Some(domain) => domain.sign_ins.review(check, &ids, groups, !ids.is_empty()).await,
        None => Review::without_domain(),
    };
    let of_accounts = review(Check::AdminAccounts, &[]).await;
    let of_groups = review(Check::AdminGroups, domain.map_or(&[], |domain| &domain.groups)).await;
    // By the id of the sign-in, so that one that begins meanwhile is checked the next time. `None`: it ends.
    let mut changes = BTreeMap::new();
    for (sign_in, previous) in book.sign_ins(now_ms()) {
        let Some(account) = sign_in.domain_account() else { continue };
        let keeps = |review: &Review| review.keeps(account, sign_in.began_ms, sign_in.password_set_ms);
        let role = match of_groups.person(account) {
            _ if sign_in.provided.is_some() => {
                of_accounts.keeps_provided(account, sign_in.password_set_ms).then_some(previous)
            }
            _ if !keeps(&of_accounts) || !keeps(&of_groups) => None,
            Some(person) => domain.and_then(|domain| domain.role(&person.account)),
            None => Some(previous),
        };
        if role != Some(previous) {
            info!(operator = sign_in.name, role = role.map_or("none", Role::name), "the role of a sign-in changes");
            changes.insert(sign_in.id.clone(), role);
        }
    }
    if changes.is_empty() {
        return Ok(());
    }
    let change = move |book: &mut AccountBook| {
        book.change_domain_sign_ins(&changes);
        Ok(())
    };
    accounts.change(change).await
}

// Checks a domain account's password within the limit of wrong guesses, for both pages.

/// A domain account with the role that its groups give it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainRole {
    /// The account's objectGUID, which stays the same when it is renamed.
    pub account: String,
    pub role: Role,
}

/// A domain account whose password was right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainSignIn {
    /// `grace@contoso.com`.
    pub name: String,
    pub domain: DomainRole,
}

/// Why a domain account does not sign in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainRefusal {
    /// The reason for the log. The person who tries to sign in does not see it.
    pub reason: String,
    /// No domain controller answers, so the password was not checked.
    pub is_down: bool,
}

/// The domain account that a typed name means, before its password is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAccount {
    /// Its objectGUID.
    pub id: String,
    /// When its password was set, in milliseconds since 1970.
    pub password_set_ms: Option<u64>,
}

/// `find` looks the typed `name` up, and then `check` tries the password. Also returns the result of `find`. `None`: the
/// client is locked out.
pub async fn check_counted<T>(
    guesses: &Guesses,
    by: Guesser,
    name: &str,
    find: impl Future<Output = Result<Option<FoundAccount>, DomainRefusal>>,
    check: impl Future<Output = Result<T, DomainRefusal>>,
) -> Option<(Option<FoundAccount>, Result<T, DomainRefusal>)> {
    if guesses.is_locked_out(by) {
        return None;
    }
    let found = match find.await {
        Ok(found) => found,
        Err(unanswered) => return Some((None, Err(unanswered))),
    };
    let account = found.as_ref().map_or(name, |found| &found.id);
    // Counted before the answer: guesses sent together count one by one.
    if !guesses.count(by, account) {
        return None;
    }
    let checked = check.await;
    if !checked.as_ref().is_err_and(|refusal| !refusal.is_down) {
        guesses.refund(by, account);
    }
    Some((found, checked))
}
