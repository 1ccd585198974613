//! Domain accounts at both pages: whether a sign-in may continue, and the troubles that keep it from being checked.
//!
//! A fact that cannot be read keeps no sign-in alive. If no domain controller answers, sign-ins continue for
//! `sign_in_grace_s`. The start of that time is stored, so a restart or a takeover does not extend it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tracing::warn;

use super::SiteAccounts;
use super::active_directory::tls;
use crate::admin::{AccountBook, AccountStore, DomainRefusal, FoundAccount, TroubleView};
use crate::config::{Config, Secret};
use crate::directory::active_directory::{Cause, DomainAccounts, NotSignedIn, Person, Refusal, Standing};
use crate::history::now_ms;

/// The name of these troubles in metrics and alerts.
const TROUBLE: &str = "domain_sign_ins";
/// Accounts with unreadable attributes that the status remembers.
const UNREADABLE_MAX: usize = 16;

pub(super) struct DomainSignIns {
    accounts: DomainAccounts,
    book: Arc<SiteAccounts>,
    grace_ms: u64,
    is_down: AtomicBool,
    faults: Mutex<Faults>,
}

#[derive(Default)]
struct Faults {
    lost_groups: Vec<Cause>,
    /// By objectGUID, with the account's name. They are looked up until they can be read.
    unreadable: BTreeMap<String, (String, Standing)>,
}

/// The result of one look-up of the accounts that are signed in.
pub(super) struct Review {
    /// By objectGUID. Err: since when no domain controller answers.
    people: Result<BTreeMap<String, Person>, u64>,
    now_ms: u64,
    grace_ms: u64,
}

impl Review {
    /// For a node without Active Directory: no domain account exists.
    pub fn of_no_domain() -> Self {
        Self { people: Ok(BTreeMap::new()), now_ms: now_ms(), grace_ms: 0 }
    }

    pub fn is_answered(&self) -> bool {
        self.people.is_ok()
    }

    /// `None`: it is deleted, or there was no answer.
    pub fn person(&self, id: &str) -> Option<&Person> {
        self.people.as_ref().ok()?.get(id)
    }

    /// Whether a sign-in continues. `password_set_ms`: the account's at the sign-in; older versions did not store it.
    pub fn keeps(&self, id: &str, began_ms: u64, password_set_ms: Option<u64>) -> bool {
        let is_in_grace = |checked_ms: u64| self.now_ms.saturating_sub(checked_ms) < self.grace_ms;
        let person = match &self.people {
            Ok(people) => people.get(id),
            Err(since_ms) => return is_in_grace(began_ms.max(*since_ms)),
        };
        let Some(person) = person else { return false };
        // An earlier time is that of a domain controller which does not have the new password yet.
        let is_new_password = match (person.password_set_ms, password_set_ms) {
            (Some(0), then) => then != Some(0),
            (Some(set_ms), then) => set_ms > then.unwrap_or(began_ms),
            (None, _) => false,
        };
        match person.standing {
            Standing::Enabled => !is_new_password,
            Standing::PartlyKnown => !is_new_password && is_in_grace(began_ms),
            Standing::Disabled | Standing::Expired | Standing::Hidden(_) => false,
        }
    }
}

impl DomainSignIns {
    /// `None`: there is no Active Directory.
    pub fn of(config: &Config, book: Arc<SiteAccounts>) -> Option<Arc<Self>> {
        let settings = &config.active_directory;
        settings.is_used().then(|| {
            let accounts = DomainAccounts::new(settings.clone(), tls(config));
            let grace_ms = u64::from(settings.sign_in_grace_s) * 1_000;
            Arc::new(Self { accounts, book, grace_ms, is_down: AtomicBool::new(false), faults: Mutex::default() })
        })
    }

    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the last question had no answer.
    pub fn is_down(&self) -> bool {
        self.is_down.load(Ordering::Relaxed)
    }

    /// `None`: there is no such account, or no answer.
    pub async fn find(&self, name: &str) -> Option<FoundAccount> {
        let Person { account, password_set_ms, .. } = self.accounts.find(name).await.ok()??;
        Some(FoundAccount { id: account.id, password_set_ms })
    }

    /// See [`DomainAccounts::sign_in_if`].
    pub async fn sign_in_if<T>(
        &self,
        (name, password): (&str, &Secret),
        groups: &[String],
        admit: impl FnOnce(&Person) -> Result<T, Refusal>,
    ) -> Result<T, DomainRefusal> {
        let checked = self.accounts.sign_in_if(name, password, groups, admit).await;
        let is_down = matches!(checked, Err(Refusal::NotSignedIn(NotSignedIn::Down(_))));
        self.is_down.store(is_down, Ordering::Relaxed);
        if let Err(Refusal::Hidden { id, account, attribute }) = &checked {
            self.faults().note(id, account, Standing::Hidden(attribute));
        }
        checked.map_err(|why| DomainRefusal { reason: why.to_string(), is_down })
    }

    /// Looks these accounts up, with their membership in `groups`. `is_anybody_signed_in`: a failure starts the time of
    /// grace.
    pub async fn review(&self, ids: &[String], groups: &[String], is_anybody_signed_in: bool) -> Review {
        let answer = self.accounts.look_up(ids, groups).await;
        self.is_down.store(answer.is_err(), Ordering::Relaxed);
        let (now_ms, stored_ms) = (now_ms(), self.unchecked_since_ms());
        let people = match answer {
            Ok(answer) => {
                let mut faults = self.faults();
                if !groups.is_empty() {
                    faults.lost_groups = answer.lost_groups;
                }
                for id in ids {
                    faults.unreadable.remove(id);
                }
                for Person { account, standing, .. } in &answer.people {
                    faults.note(&account.id, &account.name, *standing);
                }
                Ok(answer.people.into_iter().map(|person| (person.account.id.clone(), person)).collect())
            }
            Err(why) => {
                warn!(reason = %why, "domain accounts that are signed in cannot be checked");
                Err(stored_ms.unwrap_or(now_ms))
            }
        };
        let since_ms = people.as_ref().err().copied();
        if since_ms != stored_ms && (is_anybody_signed_in || since_ms.is_none()) {
            let change = move |book: &mut AccountBook| {
                book.unchecked_since_ms = since_ms;
                Ok(())
            };
            // Err: there is no quorum. The next review tries again.
            let _ = self.book.change(Box::new(change)).await;
        }
        Review { people, now_ms, grace_ms: self.grace_ms }
    }

    /// Since when sign-ins cannot be checked.
    pub fn unchecked_since_ms(&self) -> Option<u64> {
        self.book.load().ok()?.unchecked_since_ms
    }

    /// Ends the troubles of accounts that can be read again. They have no sign-in, so no other review has them.
    pub async fn review_unreadable(&self) {
        let ids: Vec<String> = self.faults().unreadable.keys().cloned().collect();
        if !ids.is_empty() {
            self.review(&ids, &[], false).await;
        }
    }

    /// Another node looks for the groups now.
    pub fn forget_groups(&self) {
        self.faults().lost_groups.clear();
    }

    pub fn troubles(&self) -> Vec<TroubleView> {
        let trouble = |says: String, remedy: &str| TroubleView { what: TROUBLE.into(), says, remedy: remedy.into() };
        let faults = self.faults();
        let lost = |cause: &Cause| trouble(format!("a group gives its members no role: {cause}"), cause.remedy());
        let unreadable = faults.unreadable.values().next().map(|(account, standing)| match standing {
            Standing::Hidden(attribute) => trouble(
                format!("{account} cannot sign in, because the gateway's account may not read its {attribute}"),
                "let the account in [active_directory] user read the account restrictions of all users",
            ),
            _ => trouble(
                format!(
                    "sign-ins such as that of {account} end after sign_in_grace_s: a global catalogue has neither \
                     accountExpires nor pwdLastSet"
                ),
                "with one domain, remove the port 3268 or 3269 from servers; else add both attributes to the global \
                 catalogue",
            ),
        });
        let unchecked = self.unchecked_since_ms().map(|since_ms| {
            let effect = match (since_ms + self.grace_ms).saturating_sub(now_ms()).div_ceil(60_000) {
                0 => "they have ended".to_owned(),
                minutes => format!("they end in {minutes} min"),
            };
            trouble(
                format!("sign-ins with domain accounts cannot be checked, because Active Directory does not answer; {effect}"),
                "check the domain controllers; accounts of the gateway and the token still work",
            )
        });
        faults.lost_groups.iter().map(lost).chain(unreadable).chain(unchecked).collect()
    }
}

impl Faults {
    fn note(&mut self, id: &str, account: &str, standing: Standing) {
        let is_unreadable = matches!(standing, Standing::Hidden(_) | Standing::PartlyKnown);
        if is_unreadable && self.unreadable.len() < UNREADABLE_MAX {
            self.unreadable.insert(id.to_owned(), (account.to_owned(), standing));
        }
    }
}
