//! The journals as one node reads them: who is in a call, recent calls, and the events between two versions.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use lyncpin_config::{CallRecords, Calls, Config};
use lyncpin_core::call_records::call_journal::{Journal, OpenCall, RECENT_MAX, WEEK_CALLS_MAX};
use lyncpin_core::call_records::monitored_call::MonitoredCall;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::sync::broadcast;

use super::budget::Budget;
use super::call_backs::FrontDeskScope;
use super::links::Links;
use super::monitored::MonitoredCalls;
use super::payload::EventPerson;
use super::privacy::Privacy;
use super::writer::{Queue, journal_key};
use super::{CallEvent, JOURNALS, PhoneCall};
use crate::clock::Clock;
use crate::runtime;
use crate::store::changes::Changed;
use crate::store::{Record, Records, part_of};

/// Events that a subscriber may be behind.
const UNREAD_MAX: usize = 4_096;

/// Returns the person who has an address now.
pub(crate) type PersonAt = Box<dyn Fn(&Address) -> Option<PersonId> + Send + Sync>;

/// Returns the facts of the user with this address, for a call at this line.
type Describe = Box<dyn Fn(&str, &str) -> EventPerson + Send + Sync>;

/// A node's access to the calls of all phones.
pub struct CallFeed {
    pub(super) records: Records,
    pub(super) clock: Clock,
    pub(super) budget: Budget,
    pub(super) privacy: Privacy,
    pub(super) front_desk: FrontDeskScope,
    pub(super) has_outbox: bool,
    pub mails_missed_calls: bool,
    pub(super) queue: Arc<Queue>,
    pub(super) links: Links,
    pub(super) monitored: MonitoredCalls,
    pub(crate) settings: Calls,
    pub watches_all: bool,
    /// The people whose calls are read through the phone page, by the keys of their records. `None`: the page has not
    /// listed them, or the site does not watch phones for them.
    pub readers: ArcSwapOption<BTreeSet<String>>,
    /// The phone page is on.
    pub(crate) has_page: bool,
    /// Set by the person registry, before the first call is written.
    pub person_at: OnceLock<PersonAt>,
    /// Set by the gateway, which has the phone book.
    pub describe: OnceLock<Describe>,
    index: Mutex<Index>,
    events: broadcast::Sender<Arc<CallEvent>>,
    details: broadcast::Sender<Arc<PhoneCall>>,
}

/// The summaries of all journals in memory, so that a user's open calls are found without reading the store.
#[derive(Default)]
struct Index {
    /// By the key of the journal.
    phones: BTreeMap<Arc<str>, JournalSummary>,
    /// The journals that name a user, by [`user_hash`].
    users: HashMap<u64, Vec<Arc<str>>>,
    /// The users who were added since [`CallFeed::take_new_users`]. Bounded by the users who have had calls.
    new_users: BTreeSet<String>,
}

/// A journal without its recent calls.
#[derive(Clone, Default, Deserialize)]
struct JournalSummary {
    #[serde(skip)]
    version: u64,
    users: Vec<String>,
    ended: u64,
    open: Vec<OpenCall>,
    #[serde(default)]
    finished: Vec<OpenCall>,
    /// The index does not keep it.
    #[serde(default)]
    monitored: Option<Box<MonitoredCall>>,
}

impl JournalSummary {
    fn user_hashes(&self) -> BTreeSet<u64> {
        self.named_users().filter_map(|user| user_hash(user)).collect()
    }

    /// The users of the open calls, and those that the journal names itself.
    fn named_users(&self) -> impl Iterator<Item = &String> {
        self.open.iter().flat_map(|open| &open.call.users).chain(&self.users)
    }

    fn talking<'a>(&'a self, links: &'a Links) -> impl Iterator<Item = &'a String> {
        let answered = self.open.iter().filter(|open| open.call.answered_ms.is_some());
        answered.filter(move |open| !links.is_out_of_reach(open)).flat_map(|open| &open.call.users)
    }

    fn call(&self, id: &str) -> Option<&PhoneCall> {
        self.open.iter().map(|open| &open.call).find(|call| call.id == id)
    }
}

impl Index {
    /// Returns the previous outline. `None`: the journal is deleted.
    fn replace(&mut self, key: &Arc<str>, outline: Option<JournalSummary>) -> JournalSummary {
        for user in outline.iter().flat_map(JournalSummary::named_users) {
            if self.keys_of(user_hash(user)).is_empty() {
                self.new_users.insert(user.clone());
            }
        }
        let previous = self.phones.remove(key).unwrap_or_default();
        for user in previous.user_hashes() {
            let mut keys = self.users.remove(&user).unwrap_or_default();
            keys.retain(|other| other != key);
            if !keys.is_empty() {
                self.users.insert(user, keys);
            }
        }
        if let Some(outline) = outline {
            for user in outline.user_hashes() {
                self.users.entry(user).or_default().push(key.clone());
            }
            self.phones.insert(key.clone(), outline);
        }
        previous
    }

    fn keys_of(&self, user: Option<u64>) -> &[Arc<str>] {
        let Some(user) = user else { return &[] };
        self.users.get(&user).map_or(&[], Vec::as_slice)
    }

    fn open_calls_of(&self, user: Option<u64>) -> Vec<&PhoneCall> {
        let mut calls = Vec::new();
        for key in self.keys_of(user) {
            let Some(phone) = self.phones.get(key) else { continue };
            for OpenCall { call, .. } in &phone.open {
                if is_call_of(call, user) {
                    calls.push(call);
                }
            }
        }
        calls
    }
}

/// `user`: the [`user_hash`].
fn is_call_of(call: &PhoneCall, user: Option<u64>) -> bool {
    call.users.iter().any(|other| user_hash(other) == user)
}

impl CallFeed {
    /// A feed that has read no journal yet.
    pub fn new(records: Records, clock: Clock, config: &Config) -> Arc<Self> {
        let privacy = Privacy::from_config(config);
        let has_outbox = config.has_webhooks();
        let events = broadcast::Sender::new(UNREAD_MAX);
        let links = Links::new(config);
        Arc::new(Self {
            records,
            clock,
            budget: Budget::new(config),
            privacy,
            front_desk: FrontDeskScope::from_config(config),
            has_outbox,
            mails_missed_calls: config.mails_missed_calls(),
            queue: Arc::default(),
            links,
            monitored: MonitoredCalls::default(),
            settings: config.calls.clone(),
            watches_all: config.watches_all_phones(),
            readers: ArcSwapOption::empty(),
            has_page: config.phone_page.is_on(),
            person_at: OnceLock::new(),
            describe: OnceLock::new(),
            index: Mutex::default(),
            events,
            details: broadcast::Sender::new(UNREAD_MAX),
        })
    }

    /// The events of all phones, from now on.
    pub fn subscribe(&self) -> broadcast::Receiver<Arc<CallEvent>> {
        self.events.subscribe()
    }

    /// The running calls whose entries change without an event, as when a name or a group becomes known.
    pub fn subscribe_to_details(&self) -> broadcast::Receiver<Arc<PhoneCall>> {
        self.details.subscribe()
    }

    /// The users of a call, as other programs know them.
    pub fn people_of(&self, call: &PhoneCall) -> Vec<EventPerson> {
        let Some(describe) = self.describe.get() else { return Vec::new() };
        super::payload::users_of(call).iter().map(|user| describe(user, &call.line)).collect()
    }

    /// Whether this user has an answered call, except at a server that no node reaches.
    pub fn is_in_call(&self, user: &str) -> bool {
        let user = user_hash(user);
        let index = self.index.lock();
        let phones = index.keys_of(user).iter().filter_map(|key| index.phones.get(key));
        phones.flat_map(|phone| phone.talking(&self.links)).any(|other| user_hash(other) == user)
    }

    pub fn users_in_call(&self) -> Vec<String> {
        let users: BTreeSet<String> =
            self.index.lock().phones.values().flat_map(|phone| phone.talking(&self.links)).cloned().collect();
        users.into_iter().collect()
    }

    /// The users whom any journal names.
    pub fn users(&self) -> Vec<String> {
        let index = self.index.lock();
        let of_open = index.phones.values().flat_map(|phone| &phone.open).flat_map(|open| &open.call.users);
        of_open.chain(index.phones.values().flat_map(|phone| &phone.users)).cloned().collect()
    }

    pub fn has_user(&self, user: &str) -> bool {
        !self.index.lock().keys_of(user_hash(user)).is_empty()
    }

    /// Returns those of [`Self::users`] who were added since the last call.
    pub fn take_new_users(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.index.lock().new_users)
    }

    pub fn users_count(&self) -> usize {
        self.index.lock().users.len()
    }

    /// The calls in progress at all nodes, each once. `None`: the site records no calls.
    pub fn calls_count(&self) -> Option<usize> {
        let index = self.index.lock();
        let open = index.phones.values().flat_map(|phone| &phone.open);
        let keys: BTreeSet<&str> = open.map(|open| open.call.key.as_str()).collect();
        self.is_recording().then_some(keys.len())
    }

    /// The calls that a user's phones have now.
    pub fn open_of(&self, user: &str) -> Vec<PhoneCall> {
        self.index.lock().open_calls_of(user_hash(user)).into_iter().cloned().collect()
    }

    /// A user's last ended calls, newest first.
    pub fn recent(&self, user: &str) -> Vec<PhoneCall> {
        let keys = self.index.lock().keys_of(user_hash(user)).to_vec();
        self.last_of(user, keys.iter().flat_map(|key| self.ended_calls(key)).collect(), RECENT_MAX)
    }

    /// A user's recent calls and the archived ones of the last week. `phones`: the hashes of the user's phones, whose
    /// journals may now have only a colleague's calls.
    pub fn of_last_week(&self, user: &str, phones: &[u64]) -> Vec<PhoneCall> {
        let mut keys = BTreeSet::from_iter(phones.iter().copied().map(journal_key));
        keys.extend(self.index.lock().keys_of(user_hash(user)).iter().cloned());
        let mut calls = Vec::new();
        for key in &keys {
            calls.extend(self.ended_calls(key));
            calls.extend(self.earlier_calls(key));
        }
        self.last_of(user, calls, WEEK_CALLS_MAX)
    }

    fn ended_calls(&self, key: &str) -> Vec<PhoneCall> {
        let journal = self.records.store().read(key).and_then(|record| part_of::<Journal, Journal>(&record).ok());
        journal.unwrap_or_default().recent
    }

    fn last_of(&self, user: &str, mut calls: Vec<PhoneCall>, max: usize) -> Vec<PhoneCall> {
        let user = user_hash(user);
        let now = self.clock.now();
        calls.retain(|call| is_call_of(call, user));
        calls.retain_mut(|call| self.privacy.keep(call, now));
        calls.sort_by(|one, other| (other.started_ms, &other.id).cmp(&(one.started_ms, &one.id)));
        calls.dedup_by(|one, other| one.id == other.id);
        calls.truncate(max);
        calls
    }

    /// The detail of [`Self::recent`].
    pub fn list(&self) -> CallRecords {
        self.privacy.list
    }

    /// The open calls of all phones, each with the key of its journal.
    pub(super) fn open_calls(&self) -> Vec<(Arc<str>, OpenCall)> {
        let index = self.index.lock();
        let mut calls = Vec::new();
        for (key, phone) in &index.phones {
            for open in &phone.open {
                calls.push((key.clone(), open.clone()));
            }
        }
        calls
    }

    /// The keys of the journals with finished calls that are no longer needed.
    pub(super) fn outdated(&self, now: Timestamp) -> Vec<Arc<str>> {
        let index = self.index.lock();
        let mut keys = Vec::new();
        for (key, phone) in &index.phones {
            if phone.finished.iter().any(|call| call.is_outdated(now)) {
                keys.push(key.clone());
            }
        }
        keys
    }

    /// Reads the journals that have changed.
    pub async fn read_all(self: &Arc<Self>) {
        let feed = self.clone();
        let reading = runtime::run_blocking(move || {
            let mut keys: BTreeSet<Arc<str>> = feed.index.lock().phones.keys().cloned().collect();
            keys.extend(feed.records.store().scan(JOURNALS).into_iter().map(|record| record.key));
            for key in &keys {
                feed.read(key);
            }
        });
        reading.await;
    }

    /// Follows the journals until the store is closed.
    pub async fn follow(self: &Arc<Self>) {
        let mut changes = self.records.follow(JOURNALS);
        self.read_all().await;
        while let Some(changed) = changes.next().await {
            match changed {
                Changed::Put(key) | Changed::Deleted(key) => self.read(&key),
                Changed::All => self.read_all().await,
            }
        }
    }

    /// Updates the index from one journal, and publishes the changes since the version that was read before.
    fn read(&self, key: &Arc<str>) {
        let record = self.records.store().read(key);
        let stored_version = record.as_ref().map(|record| record.version);
        let indexed_version = self.index.lock().phones.get(key).map(|known| known.version);
        if stored_version == indexed_version {
            return;
        }

        let mut outline = None;
        let mut monitored = None;
        if let Some(record) = &record
            && let Ok(mut summary) = part_of::<Journal, JournalSummary>(record)
        {
            summary.version = record.version;
            monitored = summary.monitored.take();
            outline = Some(summary);
        }

        self.monitored.note(key, monitored.as_deref());
        let before = self.index.lock().replace(key, outline.clone());
        if self.events.receiver_count() > 0 {
            self.publish_changes(&before, outline.unwrap_or_default(), record.as_ref());
        }
    }

    /// Sends the differences between two versions of a journal to the subscribers. `record`: that of `now`.
    fn publish_changes(&self, before: &JournalSummary, now: JournalSummary, record: Option<&Record>) {
        // The recent calls are decoded only if one was added.
        let count = now.ended.saturating_sub(before.ended) as usize;
        let mut ended = Vec::new();
        if count > 0
            && let Some(record) = record
            && let Ok(mut journal) = part_of::<Journal, Journal>(record)
        {
            let first_new = journal.recent.len().saturating_sub(count);
            ended = journal.recent.split_off(first_new);
        }

        for event in events_between(before, &now, ended, self.clock.now().0) {
            // Err: the last subscriber has just left.
            let _ = self.events.send(Arc::new(event));
        }
        for OpenCall { call, .. } in now.open {
            let Some(known) = before.call(&call.id) else { continue };
            if *known != call && call.events_since(Some(known)).is_empty() {
                let _ = self.details.send(Arc::new(call));
            }
        }
    }
}

/// `ended`: the calls that were added to the list in between. The site's privacy may have masked or deleted them.
fn events_between(
    before: &JournalSummary,
    now: &JournalSummary,
    mut ended: Vec<PhoneCall>,
    now_ms: u64,
) -> Vec<CallEvent> {
    for OpenCall { call: gone, .. } in &before.open {
        if now.call(&gone.id).is_some() {
            continue;
        }
        match ended.iter_mut().find(|call| call.id == gone.id) {
            Some(call) => {
                call.number = gone.number.clone();
                call.name = gone.name.clone();
            }
            None => ended.push(PhoneCall { ended_ms: Some(now_ms), ..gone.clone() }),
        }
    }

    for OpenCall { call, .. } in &now.finished {
        if before.finished.iter().any(|known| known.call.id == call.id) {
            continue;
        }
        ended.retain(|other| other.id != call.id);
        ended.push(call.clone());
    }

    let calls = ended.iter().chain(now.open.iter().map(|open| &open.call));
    calls.flat_map(|call| call.events_since(before.call(&call.id))).collect()
}
