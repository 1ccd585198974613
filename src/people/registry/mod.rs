//! The person registry: which person has each SIP address, and since when.
//!
//! Sessions and journals find a person by address, but an address can pass to another person. So accounts,
//! calls and the records of the phone page name a [`PersonId`](lyncpin_core::people::person_id::PersonId), and the registry decides
//! whether that person still has the address. It has a record only for a person with something to lose.
//!
//! `review` compares the registry with the sources: `tracker` and `scope` choose the addresses, `listing` reads their rows,
//! `yielding` and `following` call the one rule in [`crate::identity`], `moves` changes the records, and `belongings` the
//! data that names their people. `imports`, `conflicts` and `undo` carry out an
//! administrator's requests. `binding` ties accounts of single sign-on to people. `access` shows and ends sign-ins
//! and tokens, and `endings` ends them when their person may no longer have them. `lync_access` applies the list to
//! Lync, and `rights` finds the people whom the settings name. `leavers` and `undo` apply the answers' exceptions.

pub(crate) mod access;
mod belongings;
pub mod binding;
mod columns;
mod conflicts;
mod endings;
mod following;
mod imports;
pub(crate) mod invitations;
mod last_administrator;
mod leavers;
mod listing;
pub mod lync_access;
pub mod machine;
pub(crate) mod moves;
pub mod records;
pub(crate) mod review;
mod rights;
pub mod routes;
pub(crate) mod scope;
#[cfg(test)]
mod tests;
mod tracker;
pub mod undo;
mod yielding;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use futures_util::TryFutureExt;
use lyncpin_cluster::runtime::polls;
use lyncpin_core::alert::Alert;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Refusal};
use lyncpin_node::calls::CallFeed;
use lyncpin_node::clock::Clock;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::supervision::spec::ChildSpec;
use tokio::time::{sleep, timeout_at};
use tracing::{debug, warn};

use self::records::PeopleForHistory;
pub use self::records::PersonRegistry;
use self::review::LastReview;
use self::rights::Rights;
use self::tracker::Tracker;
use crate::accounts::Accounts;
use crate::accounts::account_book::AccountBook;
use crate::accounts::names::Names;
use crate::accounts::provider::registration;
use crate::accounts::records::SiteAccounts;
use crate::files::UsersFileWatch;
use crate::migration::Migration;
use crate::user_list::feature::Users;
use crate::user_list::{InUse, UserList};

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The pause after a review is this many times as long as the review.
const PAUSE_FACTOR: u32 = 10;
/// The factor for the pause after a review if further people have only had their first call, which at a large site
/// happens all day.
const CALLERS_PAUSE_FACTOR: u32 = 200;
const REGISTRY_TIMEOUT: Duration = Duration::from_secs(2);
const REGISTRY_RETRY: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Reviews in a row, while the other node reviews too or a source of the list is being written.
const ATTEMPTS_MAX: usize = 8;
const HOUR_MS: u64 = 3_600_000;

/// Keeps the registry and the accounts consistent with the user list.
pub struct People {
    pub registry: PersonRegistry,
    pub tracker: Arc<Tracker>,
    pub rights: Rights,
    pub migration: Migration,
    names: Arc<Names>,
    pub list: Arc<UserList>,
    file: Arc<UsersFileWatch>,
    accounts: Arc<SiteAccounts>,
    pub calls: Arc<CallFeed>,
    pub clock: Clock,
    /// A node that serves alone only reads the registry.
    serves_alone: bool,
    /// The address of the phone page. `None`: it is off.
    page_url: Option<String>,
    accepts_passwords: bool,
    /// `None`: single sign-on is off.
    registration: Option<String>,
    notices: AtomicU64,
    /// Counts the requests to review all addresses.
    whole_reviews: AtomicU64,
    /// The inputs of the last complete review. Locked during a review.
    pub(crate) reviewed: tokio::sync::Mutex<Inputs>,
    last_review: parking_lot::Mutex<LastReview>,
    /// Locked while an import or an answer is carried out.
    pub answering: tokio::sync::Mutex<()>,
    newest: parking_lot::Mutex<NewestList>,
}

/// The latest user list, and the time limit for waiting for its review.
struct NewestList {
    list: Weak<InUse>,
    /// Until then, requests wait for its review.
    awaited_until: Instant,
}

/// A review is due when one of these has changed.
#[derive(Default)]
pub(crate) struct Inputs {
    list: Weak<InUse>,
    users: Arc<UserIndex>,
    book: Weak<AccountBook>,
    callers: usize,
    notices: u64,
    /// The data of people who have left expires.
    hour: u64,
}

impl Inputs {
    fn is_same(&self, other: &Self) -> bool {
        self.differs_at_most_in_callers(other) && self.callers == other.callers
    }

    fn differs_at_most_in_callers(&self, other: &Self) -> bool {
        self.list.ptr_eq(&other.list)
            && self.book.ptr_eq(&other.book)
            && (self.notices, self.hour) == (other.notices, other.hour)
    }
}

impl Feature for People {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("people", self, Self::follow)]
    }

    fn alerts(&self) -> Vec<Alert> {
        self.questions_alert().into_iter().chain(self.rights.alert()).collect()
    }
}

impl People {
    pub fn new(context: &Context<'_>, Users { list, file, .. }: &Users, accounts: &Accounts) -> Self {
        let Context { config, node, .. } = *context;
        let registry = PersonRegistry(node.records.clone());
        let for_calls = registry.clone();
        node.call_feed
            .person_at
            .get_or_init(|| Box::new(move |address| for_calls.address_record(address).present_person()));
        let tracker = Arc::new(Tracker::new(node.records.clone()));
        let for_history = PeopleForHistory { registry: registry.clone(), tracker: tracker.clone(), list: list.clone() };
        node.history.set_people(Arc::new(for_history));
        let rights = Rights::from_config(config);
        // The first requests wait for the first review, if it has rights to find.
        let settled = if rights.names_people() { Weak::new() } else { Arc::downgrade(&list.in_use()) };
        Self {
            registry,
            tracker,
            rights,
            migration: Migration::new(&node.records, node.serves_alone),
            names: accounts.names.clone(),
            list: list.clone(),
            file: file.clone(),
            accounts: accounts.local.clone(),
            calls: node.call_feed.clone(),
            clock: node.clock,
            serves_alone: node.serves_alone,
            page_url: config.phone_page.url(config.sip.fqdn.as_str()),
            accepts_passwords: accounts.accepts_passwords,
            registration: registration(&config.sign_on),
            notices: AtomicU64::new(0),
            whole_reviews: AtomicU64::new(0),
            reviewed: tokio::sync::Mutex::default(),
            last_review: parking_lot::Mutex::default(),
            answering: tokio::sync::Mutex::default(),
            newest: NewestList { list: settled, awaited_until: Instant::now() }.into(),
        }
    }

    /// Requests a review of all addresses, after a restore or an answer.
    pub fn request_review(&self) {
        self.whole_reviews.fetch_add(1, Ordering::Relaxed);
        self.note_change();
    }

    /// Requests a review of the addresses that are due, because another person may now have something to lose.
    pub fn note_change(&self) {
        self.notices.fetch_add(1, Ordering::Relaxed);
    }

    /// Requests a review, unless the last one has found that this user has access.
    pub fn note_sign_in(&self, user: &str) {
        if !self.last_review.lock().page_users.0.contains(&Address::of(user)) {
            self.note_change();
        }
    }

    /// Carries out a change of the user list. When it returns, the people whom it has removed have lost their access.
    pub async fn around<T>(&self, change: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
        // Otherwise a removal that is not noted yet could be hidden by this change.
        self.review().await?;
        let changed = change.await;
        self.note_change();
        if let Err(error) = self.review().await {
            warn!(reason = %error, "the accounts and records of changed people are updated later");
        }
        changed
    }

    /// Call it before a sign-in, because the address may just have passed to this person.
    pub async fn catch_up(&self) -> Result<(), ApiError> {
        if self.is_current().await { Ok(()) } else { self.review().await }
    }

    /// Call it before a sign-in or token is accepted, because its address may just have passed to another person. Each
    /// new list delays requests at most for [`REGISTRY_TIMEOUT`], so a source that stays incomplete does not stop the page.
    pub async fn wait_for_registry(&self) {
        let list = Arc::downgrade(&self.list.in_use());
        let until = {
            let mut newest = self.newest.lock();
            if !newest.list.ptr_eq(&list) {
                *newest = NewestList { list: list.clone(), awaited_until: Instant::now() + REGISTRY_TIMEOUT };
            }
            newest.awaited_until
        };
        if until <= Instant::now() {
            return;
        }
        let reviewing = async {
            while self.catch_up().await.is_ok() && !self.is_current().await {
                sleep(REGISTRY_RETRY).await;
            }
        };
        // Err: the regular review repeats it.
        let _ = timeout_at(until.into(), reviewing).await;
    }

    /// Waits until this node has all changes of the registry. A node that serves alone refuses to make one.
    async fn prepare_change(&self) -> Result<(), ApiError> {
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        self.registry.0.store().catch_up().await.map_err(ApiError::failed)
    }

    pub async fn is_current(&self) -> bool {
        self.reviewed.lock().await.list.ptr_eq(&Arc::downgrade(&self.list.in_use()))
    }

    fn inputs(&self) -> Result<Inputs, ApiError> {
        let list = self.list.in_use();
        Ok(Inputs {
            list: Arc::downgrade(&list),
            users: list.user_index.clone(),
            book: Arc::downgrade(&self.accounts.load()?),
            callers: self.calls.users_count(),
            notices: self.notices.load(Ordering::Relaxed),
            hour: self.clock.now().0 / HOUR_MS,
        })
    }

    pub async fn review(&self) -> Result<(), ApiError> {
        let mut reviewed = self.reviewed.lock().await;
        let mut decisions = BTreeMap::new();
        for _ in 0..ATTEMPTS_MAX {
            let inputs = self.inputs()?;
            if inputs.is_same(&reviewed) {
                break;
            }
            if !self.serves_alone {
                self.convert_records().await?;
                if !self.compare(&mut decisions).await? {
                    continue;
                }
                if !inputs.differs_at_most_in_callers(&reviewed) {
                    self.end_withdrawn_access(&reviewed, &inputs).await?;
                }
            }
            if inputs.differs_at_most_in_callers(&reviewed) || self.review_rights().await? {
                *reviewed = inputs;
                break;
            }
        }
        Ok(())
    }

    async fn is_urgent(&self) -> bool {
        let reviewed = self.reviewed.lock().await;
        self.inputs().is_ok_and(|inputs| !inputs.differs_at_most_in_callers(&reviewed))
    }

    /// A review in progress reads the changed records itself.
    async fn follow_records(&self) {
        let Ok(_no_review) = self.reviewed.try_lock() else { return };
        let tracker = self.tracker.clone();
        if run_blocking(move || tracker.follow()).await && !self.serves_alone {
            self.note_change();
        }
    }

    pub async fn follow(self: Arc<Self>) -> ! {
        loop {
            self.follow_records().await;
            let started_at = Instant::now();
            let took = match self.review().and_then(|()| self.finish_conflicts()).await {
                Ok(()) => started_at.elapsed(),
                Err(error) => {
                    debug!(reason = %error, "the register of people cannot be updated yet");
                    Duration::ZERO
                }
            };
            self.migration.admit();
            polls::pause((took * PAUSE_FACTOR).clamp(CHECK_INTERVAL, PAUSE_MAX)).await;
            while started_at.elapsed() < (took * CALLERS_PAUSE_FACTOR).min(PAUSE_MAX) && !self.is_urgent().await {
                polls::pause(CHECK_INTERVAL).await;
            }
        }
    }
}
