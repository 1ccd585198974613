//! Domain accounts at both pages: whether a sign-in may continue, and the faults that keep it from being checked.
//!
//! A fact that cannot be read keeps no sign-in alive. If no domain controller answers, sign-ins continue for
//! `sign_in_grace_s`. The start of that time is stored, so a restart or a takeover does not extend it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, Secret};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::access::AccountStatus;
use lyncpin_core::people::user_list::Source;
use lyncpin_http::feature::Alerts;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::refusals::Attempt;
use lyncpin_node::clock::now_ms;
use lyncpin_node::supervision::spec::ChildSpec;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::sleep;
use tracing::warn;

use super::account_book::AccountBook;
use super::domain_groups::{DomainRefusal, FoundAccount};
use super::records::SiteAccounts;
use crate::active_directory::poll::tls;
use crate::active_directory::{Cause, DomainAccountStatus, DomainAccounts, NotSignedIn, Person, Refusal};
use crate::user_list::UserList;

/// Accounts with unreadable attributes that the status remembers.
const UNREADABLE_MAX: usize = 16;
/// After a password was set, a domain controller still accepts the former one: Windows for five minutes, and Samba for
/// this long. So a sign-in from that time proves nothing beyond it.
const FORMER_PASSWORD_MS: u64 = 3_600_000;

pub struct DomainSignIns {
    pub accounts: DomainAccounts,
    book: Arc<SiteAccounts>,
    grace_ms: u64,
    has_phone_page: bool,
    faults: Mutex<Faults>,
}

#[derive(Default)]
struct Faults {
    lost_groups: Vec<Cause>,
    /// By objectGUID, with the account's name. They are looked up until they can be read.
    unreadable: BTreeMap<String, (String, DomainAccountStatus)>,
}

/// A look-up that is repeated. Each has its own time of grace, so one that succeeds does not cover for one that fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    AdminAccounts,
    AdminGroups,
    PhoneAccounts,
}

impl Check {
    /// Its name in the store.
    fn name(self) -> &'static str {
        match self {
            Self::AdminAccounts => "admin_accounts",
            Self::AdminGroups => "admin_groups",
            Self::PhoneAccounts => "phone_accounts",
        }
    }
}

/// The result of one look-up of the accounts that are signed in.
pub struct Review {
    /// By objectGUID. Err: since when no domain controller answers.
    people: Result<BTreeMap<String, Person>, u64>,
    now_ms: u64,
    grace_ms: u64,
}

impl Review {
    /// For a node without Active Directory: no domain account exists.
    pub fn without_domain() -> Self {
        Self { people: Ok(BTreeMap::new()), now_ms: now_ms(), grace_ms: 0 }
    }

    pub fn is_answered(&self) -> bool {
        self.people.is_ok()
    }

    /// `None`: it is deleted, or there was no answer.
    pub fn person(&self, id: &str) -> Option<&Person> {
        self.people.as_ref().ok()?.get(id)
    }

    /// The status of the account for a sign-in with its password, or for a token that such a sign-in has created.
    /// `password_set_ms`: the account's at the sign-in, if it was stored.
    pub fn status(&self, id: &str, began_ms: u64, password_set_ms: Option<u64>) -> AccountStatus {
        let in_grace = |checked_ms: u64| match self.now_ms.saturating_sub(checked_ms) < self.grace_ms {
            true => AccountStatus::Valid,
            false => AccountStatus::Unconfirmed,
        };
        let person = match &self.people {
            Ok(people) => people.get(id),
            Err(since_ms) => return in_grace(began_ms.max(*since_ms)),
        };
        let Some(person) = person else { return AccountStatus::Ended };
        if is_password_replaced(person.password_set_ms, (began_ms, password_set_ms), self.now_ms) {
            return AccountStatus::Ended;
        }
        match person.status {
            DomainAccountStatus::Enabled => AccountStatus::Valid,
            DomainAccountStatus::PartlyKnown => in_grace(began_ms),
            DomainAccountStatus::Hidden(_) => AccountStatus::Unconfirmed,
            DomainAccountStatus::Disabled | DomainAccountStatus::Expired => AccountStatus::Ended,
        }
    }

    /// The same for a sign-in through the provider. That has a time limit of its own, so only a known fact ends it.
    pub fn status_of_provided(&self, id: &str, password_set_ms: Option<u64>) -> AccountStatus {
        self.status(id, self.now_ms, password_set_ms)
    }

    /// Whether a sign-in continues.
    pub fn keeps(&self, id: &str, began_ms: u64, password_set_ms: Option<u64>) -> bool {
        self.status(id, began_ms, password_set_ms) == AccountStatus::Valid
    }

    pub fn keeps_provided(&self, id: &str, password_set_ms: Option<u64>) -> bool {
        self.status_of_provided(id, password_set_ms) == AccountStatus::Valid
    }
}

/// Whether a sign-in may have been made with a password that no longer works. `set_ms`: the account's `pwdLastSet` now,
/// which is 0 if the password must be changed. `then_set_ms`: the same when the sign-in began.
fn is_password_replaced(set_ms: Option<u64>, (began_ms, then_set_ms): (u64, Option<u64>), now_ms: u64) -> bool {
    match set_ms {
        None => false,
        Some(0) => then_set_ms != Some(0),
        Some(set_ms) => {
            let former_ends_ms = set_ms.saturating_add(FORMER_PASSWORD_MS);
            // An earlier time is that of a domain controller which does not have the new password yet.
            set_ms > then_set_ms.unwrap_or(began_ms) || (began_ms < former_ends_ms && former_ends_ms <= now_ms)
        }
    }
}

impl DomainSignIns {
    /// `None`: there is no Active Directory.
    pub fn from_config(config: &Config, book: Arc<SiteAccounts>) -> Option<Arc<Self>> {
        let settings = &config.active_directory;
        settings.is_used().then(|| {
            let accounts = DomainAccounts::new(settings.clone(), tls(config));
            let grace_ms = u64::from(settings.sign_in_grace_s) * 1_000;
            let has_phone_page = config.phone_page.is_on();
            Arc::new(Self { accounts, book, grace_ms, has_phone_page, faults: Default::default() })
        })
    }

    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock()
    }

    /// `None`: there is no such account, and wrong passwords are counted by the name. Err: the domain does not answer.
    pub async fn find(&self, name: &str) -> Result<Option<FoundAccount>, DomainRefusal> {
        let unanswered = |error| DomainRefusal { reason: Refusal::from(error).to_string(), is_down: true };
        let person = self.accounts.find(name).await.map_err(unanswered)?;
        Ok(person.map(|Person { account, password_set_ms, .. }| FoundAccount { id: account.id, password_set_ms }))
    }

    /// See [`DomainAccounts::sign_in_if`]. `on_refusal` gets the reason before it becomes a text.
    pub async fn sign_in_if<T>(
        &self,
        (name, password): (&str, &Secret),
        groups: &[String],
        admit: impl FnOnce(&Person) -> Result<T, Refusal>,
        on_refusal: impl FnOnce(&Refusal),
    ) -> Result<T, DomainRefusal> {
        let checked = self.accounts.sign_in_if(name, password, groups, admit).await;
        let is_down = matches!(checked, Err(Refusal::NotSignedIn(NotSignedIn::Down(_))));
        if let Err(Refusal::Hidden { id, account, attribute }) = &checked {
            self.faults().note(id, account, DomainAccountStatus::Hidden(attribute));
        }
        checked.inspect_err(on_refusal).map_err(|error| DomainRefusal { reason: error.to_string(), is_down })
    }

    /// Looks these accounts up, with their membership in `groups`. `is_anybody_signed_in`: a failure starts the time of
    /// grace.
    pub async fn review(&self, check: Check, ids: &[String], groups: &[String], is_anybody_signed_in: bool) -> Review {
        let stored_ms = self.unchecked_since_ms(check);
        let is_needed = !ids.is_empty() || !groups.is_empty() || stored_ms.is_some();
        let people = if is_needed { self.look_up(ids, groups).await } else { Some(BTreeMap::new()) };
        let now_ms = now_ms();
        let people = people.ok_or(stored_ms.unwrap_or(now_ms));
        let since_ms = people.as_ref().err().copied();
        if since_ms != stored_ms && (is_anybody_signed_in || since_ms.is_none()) {
            let change = move |book: &mut AccountBook| {
                book.unchecked_since_ms.remove(check.name());
                book.unchecked_since_ms.extend(since_ms.map(|since_ms| (check.name().to_owned(), since_ms)));
                Ok(())
            };
            // Err: there is no quorum. The next review tries again.
            let _ = self.book.change(change).await;
        }
        Review { people, now_ms, grace_ms: self.grace_ms }
    }

    /// The accounts by id. Notes their faults. `None`: there is no answer.
    async fn look_up(&self, ids: &[String], groups: &[String]) -> Option<BTreeMap<String, Person>> {
        let answer = self.accounts.look_up(ids, groups).await;
        let answer = answer.inspect_err(|error| warn!(reason = %error, "domain accounts cannot be checked")).ok()?;
        let mut faults = self.faults();
        if !groups.is_empty() {
            faults.lost_groups = answer.lost_groups;
        }
        for id in ids {
            faults.unreadable.remove(id);
        }
        for Person { account, status, .. } in &answer.people {
            faults.note(&account.id, &account.name, *status);
        }
        Some(answer.people.into_iter().map(|person| (person.account.id.clone(), person)).collect())
    }

    fn unchecked_since_ms(&self, check: Check) -> Option<u64> {
        self.book.load().ok()?.unchecked_since_ms.get(check.name()).copied()
    }

    /// Ends the faults of accounts that can be read again. They have no sign-in, so no review has them.
    pub(crate) async fn look_up_unreadable(&self) {
        let ids: Vec<String> = self.faults().unreadable.keys().cloned().collect();
        if !ids.is_empty() {
            self.look_up(&ids, &[]).await;
        }
    }

    /// Another node looks for the groups now.
    pub(crate) fn forget_groups(&self) {
        self.faults().lost_groups.clear();
    }

    pub(crate) fn alerts(&self) -> Vec<Alert> {
        let alert = |message: String, hint: &str| Alert::new(AlertKind::DomainSignIns, message, hint);
        let faults = self.faults();
        let lost = |cause: &Cause| alert(format!("a group gives its members no role: {cause}"), cause.remedy());
        let unreadable = faults.unreadable.values().next().map(|(account, status)| match status {
            DomainAccountStatus::Hidden(attribute) => alert(
                format!("{account} cannot sign in, because the gateway's account may not read its {attribute}"),
                "let the account in [active_directory] user read the account restrictions of all users",
            ),
            _ => alert(
                format!(
                    "sign-ins such as that of {account} end after sign_in_grace_s: a global catalogue has neither \
                     accountExpires nor pwdLastSet"
                ),
                "with one domain, remove the port 3268 or 3269 from servers; else add both attributes to the global \
                 catalogue",
            ),
        });
        let checks = [Check::AdminAccounts, Check::AdminGroups].into_iter();
        let checks = checks.chain(self.has_phone_page.then_some(Check::PhoneAccounts));
        let unchecked = checks.filter_map(|check| self.unchecked_since_ms(check)).min().map(|since_ms| {
            let effect = match (since_ms + self.grace_ms).saturating_sub(now_ms()).div_ceil(60_000) {
                0 => "they have ended".to_owned(),
                minutes => format!("they end in {minutes} min"),
            };
            alert(
                format!("sign-ins with domain accounts cannot be checked, because Active Directory does not answer; {effect}"),
                "check the domain controllers; accounts of the gateway and the token still work",
            )
        });
        faults.lost_groups.iter().map(lost).chain(unreadable).chain(unchecked).collect()
    }
}

impl Faults {
    fn note(&mut self, id: &str, account: &str, status: DomainAccountStatus) {
        let is_unreadable = matches!(status, DomainAccountStatus::Hidden(_) | DomainAccountStatus::PartlyKnown);
        if is_unreadable && self.unreadable.len() < UNREADABLE_MAX {
            self.unreadable.insert(id.to_owned(), (account.to_owned(), status));
        }
    }
}

// Each node tests regularly that people could sign in there with their domain account.

const EVERY_S: u32 = 10;
/// Only the second failure in a row is reported.
const RETRY_AFTER: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(super) struct DomainProbe {
    pub sign_ins: Arc<DomainSignIns>,
    pub node: Arc<Node>,
    pub users: Arc<UserList>,
    pub alerts: Arc<Alerts>,
    /// The setting `poll_s` of `[active_directory]`.
    pub poll_s: u32,
}

impl DomainProbe {
    pub fn child(self) -> ChildSpec {
        ChildSpec::task("domain_probe", self, Self::run)
    }

    async fn run(self) -> ! {
        let period = Duration::from_secs(self.poll_s.min(EVERY_S).into());
        let mut has_failed = false;
        loop {
            // First, so that the node that reads the users can find a wrong password before this one sends it.
            sleep(period).await;
            let mut alert = self.test().await;
            if alert.is_some() {
                sleep(RETRY_AFTER).await;
                alert = self.test().await;
            }
            if has_failed && alert.is_none() {
                self.node.refusals.attempts.clear(&Attempt::PageSignIn);
            }
            has_failed = alert.is_some();
            self.alerts.set(AlertKind::DomainControllers, alert);
        }
    }

    async fn test(&self) -> Option<Alert> {
        let is_read = self.users.head(Source::ActiveDirectory).is_some_and(|head| head.trouble.is_none());
        let error = self.sign_ins.accounts.probe(is_read).await.err()?;
        let message = format!("people cannot sign in with their domain account: {error}");
        Some(Alert::new(AlertKind::DomainControllers, message, error.remedy()))
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_node::store::{MemoryStore, Records};

    use super::*;

    #[test]
    fn a_sign_in_from_the_hour_after_a_new_password_ends_with_that_hour() {
        const MINUTE: u64 = 60_000;
        let set_ms = 1_000 * MINUTE;
        for (began, now, is_ended) in [(1, 59, false), (1, 60, true), (59, 75, true), (60, 9_000, false)] {
            let sign_in = (set_ms + began * MINUTE, Some(set_ms));
            assert_eq!(is_password_replaced(Some(set_ms), sign_in, set_ms + now * MINUTE), is_ended, "{began} {now}");
        }
        assert!(is_password_replaced(Some(set_ms), (set_ms - MINUTE, None), set_ms), "it began before the change");
    }

    #[tokio::test]
    async fn a_check_that_fails_keeps_its_own_time_of_grace() {
        let book = Arc::new(SiteAccounts::new(Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap()));
        // Without a password, every look-up fails before it connects.
        let config = lyncpin_config::examine("[active_directory]\nservers = [\"ldaps://127.0.0.1:1\"]").config;
        let domain = DomainSignIns::from_config(&config, book.clone()).unwrap();
        let began_ms = now_ms() - domain.grace_ms;
        let long_ago = move |book: &mut AccountBook| {
            book.unchecked_since_ms.insert(Check::AdminGroups.name().to_owned(), began_ms);
            Ok(())
        };
        book.change(long_ago).await.unwrap();
        let ids = ["id".to_owned()];
        assert!(domain.review(Check::PhoneAccounts, &[], &[], false).await.is_answered());
        assert!(domain.review(Check::AdminAccounts, &ids, &[], true).await.keeps("id", began_ms, None));
        let groups = domain.review(Check::AdminGroups, &ids, &[], true).await;
        assert!(!groups.keeps("id", began_ms, None) && groups.keeps("id", now_ms(), None));
    }
}
