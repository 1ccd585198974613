//! Lists the people whose calls are read through the phone page, so that their phones are watched while they are away.
//!
//! | who reads | whose calls |
//! |---|---|
//! | a site token for events | those of all users |
//! | a person who has used the page within the time of the lists, and may still sign in | the person's own |

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_config::{CallRecords, Config, WatchedPhones};
use lyncpin_core::people::access::PersonStatus;
use lyncpin_core::people::api_token::TokenScope;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn, UserProfile};
use lyncpin_node::actor::user_profile::{PREFIX, key};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_people::accounts::account_book::AccountBook;
use lyncpin_people::accounts::domain_sign_ins::Review;
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::active_directory::DomainAccountStatus;
use tokio::time::Instant;

use crate::PhonePage;
use crate::signed_in::changed_people;

const CHECK_EVERY: Duration = Duration::from_millis(500);
const DAY_MS: u64 = 24 * 3_600_000;

/// For how long a person counts as a reader.
#[derive(Clone, Copy)]
pub(super) struct ReaderRule {
    /// From the last use of the page. `None`: the site keeps neither lists nor call-backs.
    absence_max_ms: Option<u64>,
}

impl ReaderRule {
    /// `None`: the settings alone decide which phones are watched.
    pub fn from_config(config: &Config) -> Option<Self> {
        let has_lists = config.calls.list != Some(CallRecords::Off);
        let absence_max_ms = has_lists.then_some(u64::from(config.calls.days_max) * DAY_MS);
        (config.watched_phones() == WatchedPhones::WithReader).then_some(Self { absence_max_ms })
    }
}

/// The facts beside a person's own record on which the list depends.
#[derive(Clone)]
struct Basis {
    users: Arc<UserIndex>,
    book: Arc<AccountBook>,
    has_site_token: bool,
}

impl Basis {
    /// The keys of the people whom the change since an earlier basis concerns. `None`: all.
    fn changes_since(&self, former: &Self) -> Option<BTreeSet<String>> {
        changed_people([&former.users, &self.users], [&former.book, &self.book])
            .filter(|_| self.has_site_token == former.has_site_token)
    }
}

impl PhonePage {
    /// Keeps the call feed's list current. Every node does, because each writes calls and may have to begin watches.
    /// `period`: the longest time between two readings of all records.
    pub(super) async fn follow_readers(&self, period: Duration) {
        let Some(rule) = self.reader_rule else { return };
        self.people.migration.wait().await;
        let published = &self.node.call_feed.readers;
        let mut changes = self.node.records.follow(PREFIX);
        let mut last_reading: Option<(Basis, Instant)> = None;
        loop {
            let mut changed = BTreeSet::new();
            while let Some(change) = changes.try_next() {
                match change {
                    Changed::Put(key) | Changed::Deleted(key) => _ = changed.insert(key.to_string()),
                    Changed::All => last_reading = None,
                }
            }
            let basis = self.basis();
            let recent = last_reading.take().filter(|(_, at)| at.elapsed() < period);
            let concerned = recent.and_then(|(former, at)| Some((basis.changes_since(&former)?, at)));
            let is_current = concerned.is_some();
            let (concerned, read_at) = concerned.unwrap_or_else(|| (BTreeSet::new(), Instant::now()));
            changed.extend(concerned);
            last_reading = Some((basis.clone(), read_at));
            if !is_current || !changed.is_empty() {
                let Some(page) = self.itself.upgrade() else { return };
                let changed = is_current.then_some(changed);
                if let Some(readers) = run_blocking(move || page.changed_readers(rule, &basis, changed)).await {
                    published.store(Some(Arc::new(readers)));
                }
            }
            polls::pause(CHECK_EVERY).await;
        }
    }

    fn basis(&self) -> Basis {
        let tokens = self.site_tokens().unwrap_or_default();
        Basis {
            users: self.node.session_config.load().user_index.clone(),
            book: self.accounts.load().unwrap_or_default(),
            has_site_token: tokens.all.iter().any(|token| token.scope == TokenScope::Events),
        }
    }

    /// Returns the list if it differs from the published one. `changed`: the keys to check again; `None`: all.
    fn changed_readers(
        &self,
        rule: ReaderRule,
        basis: &Basis,
        changed: Option<BTreeSet<String>>,
    ) -> Option<BTreeSet<String>> {
        let published = self.node.call_feed.readers.load_full();
        let has_reader = |key: &str| {
            let user = format!("sip:{}", key.trim_start_matches(PREFIX));
            let is_listed = || basis.users.appearances_of(&user).next().is_some();
            if basis.has_site_token { is_listed() } else { self.reads_own_calls(rule, &basis.book, &user) }
        };
        if let (Some(mut changed), Some(published)) = (changed, &published) {
            changed.retain(|key| has_reader(key) != published.contains(key));
            return (!changed.is_empty()).then(|| &**published ^ &changed);
        }
        let mut readers: BTreeSet<String> = basis.users.iter().map(|entry| key(entry.sip)).collect();
        readers.retain(|key| has_reader(key));
        (published.as_deref() != Some(&readers)).then_some(readers)
    }

    fn reads_own_calls(&self, rule: ReaderRule, book: &AccountBook, user: &str) -> bool {
        let Some(absence_max_ms) = rule.absence_max_ms else { return false };
        self.has_access(book, user, &self.record(user), now_ms().saturating_sub(absence_max_ms))
            && self.person_status(user) == PersonStatus::Active
            && self.own_phone(user).is_ok()
    }

    /// Whether an account that has been used since this time still leads to this phone, with whichever password. Its
    /// sign-in need not be valid any more.
    pub(super) fn has_access(&self, book: &AccountBook, user: &str, record: &UserProfile, since_ms: u64) -> bool {
        record.accounts_used_since(since_ms).any(|account| match account {
            PhoneAccount::Domain(id) => self.domain.is_some() && self.users.may_be_address_of(user, id),
            PhoneAccount::Local { name, .. } => {
                book.account(name).and_then(|account| book.phone_user(account)).is_some_and(|own| key(own) == key(user))
            }
            PhoneAccount::Provider => self.sign_on.is_some(),
        })
    }

    /// Forgets the uses of the page by a domain account that is disabled. An outage of the domain changes nothing.
    pub(super) async fn forget_disabled_reader(
        &self,
        user: &str,
        profile: &UserProfile,
        review: &Review,
    ) -> Result<(), PhoneError> {
        let Some(id) = profile.domain_owner() else { return Ok(()) };
        let is_disabled = review.person(id).is_some_and(|person| {
            matches!(person.status, DomainAccountStatus::Disabled | DomainAccountStatus::Expired)
        });
        let is_its = |account: &PhoneAccount| account.domain() == Some(id) || *account == PhoneAccount::Provider;
        if !is_disabled || !profile.accounts_used_since(0).any(is_its) {
            return Ok(());
        }
        // A sign-in since the review shows that the account is enabled again.
        let known = |sign_in: &PhoneSignIn| profile.sign_in(&sign_in.id, now_ms()).is_some();
        let forget = |stored: &mut UserProfile| {
            if stored.sign_ins(now_ms()).all(known) {
                stored.end(|sign_in| is_its(&sign_in.account));
            }
        };
        self.change_record(user, forget).await
    }
}
