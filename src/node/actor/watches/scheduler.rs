//! Begins, assigns and ends the watches. Every node assigns and ends its own. The oldest node begins them, or another one
//! if that does not.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_config::{Config, WatchedPhones};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::people::user_profile::{Choice, own_phones};
use lyncpin_core::session::Session;
use lyncpin_core::session::control::Assignment;
use lyncpin_protocol::id::Timestamp;
use serde::Deserialize;
use tokio::time::{MissedTickBehavior, interval};

use super::control::holder_of;
use super::machine::{Phones, Step};
use crate::actor::messages::SessionNotice;
use crate::actor::node::Node;
use crate::actor::{record, user_profile};
use crate::runtime;
use crate::store::changes::Changed;
use crate::store::{Record, job, part_of};

const ROUND: Duration = Duration::from_millis(100);
/// Watches that begin in one round.
const AT_ONCE: usize = 256;
/// A node that is not the oldest waits this long before it begins a watch.
const SECOND_CHOICE_MS: u64 = 2_000;
/// Shortest time between two readings of the users.
const USERS_EVERY_MS: u64 = 1_000;

/// The phones whose calls the settings let a node follow.
#[derive(Clone, Default)]
pub struct Scope {
    /// Empty: no phone is watched.
    systems: Vec<Option<String>>,
    /// Only phones whose calls have a reader are watched.
    needs_reader: bool,
}

impl Scope {
    pub fn from_config(config: &Config) -> Self {
        let watched = config.watched_phones();
        let links = config.cti.iter().filter(|link| watched != WatchedPhones::Nobody && config.calls.may_watch(link));
        Self {
            systems: links.map(|link| config.system_of(link)).collect(),
            needs_reader: watched == WatchedPhones::WithReader,
        }
    }
}

/// The members of a watch's record that show what it serves.
#[derive(Deserialize)]
struct Served {
    appearance: Appearance,
    control: Option<Loan>,
}

#[derive(Deserialize)]
struct Loan {
    lent_until: Option<Timestamp>,
}

fn assignment_in(record: &Record) -> Option<Assignment> {
    let Served { appearance, control } = part_of::<Session, Served>(record).ok()?;
    Some(match control.filter(|_| record.claims.holder(&appearance.station_claim()).is_some()) {
        Some(Loan { lent_until: Some(until) }) => Assignment::Lent(appearance, until),
        Some(Loan { lent_until: None }) => Assignment::SignedIn(appearance),
        None => Assignment::Watched(appearance),
    })
}

/// Receives the alert about phones that are not followed, or its end.
pub type SetAlert = Box<dyn Fn(Option<Alert>) + Send + Sync>;

/// Passes the stored watches and the followed phones to [`Node::watches`], and executes the steps that it returns.
pub struct WatchScheduler {
    node: Arc<Node>,
    set_alert: SetAlert,
    scope: Scope,
    /// The list from which the wanted phones were taken. `None`: all users must be read again.
    users: Option<Arc<UserIndex>>,
    users_read_at: Timestamp,
    /// The readers of calls at that time.
    readers: Option<Arc<BTreeSet<String>>>,
    /// The chosen phones at that time, by the key of the person's record.
    choices: HashMap<String, Choice>,
    /// The keys of the people who have chosen another phone since.
    rechosen: BTreeSet<String>,
}

impl WatchScheduler {
    /// Runs until the store is closed.
    pub async fn run(node: Arc<Node>, set_alert: SetAlert, scope: Scope) {
        let mut changes =
            node.records.follow_keys(|key| key.starts_with(record::WATCHES) || key.starts_with(user_profile::PREFIX));
        let scheduler = Self {
            node,
            set_alert,
            scope,
            users: None,
            users_read_at: Timestamp(0),
            readers: None,
            choices: HashMap::new(),
            rechosen: BTreeSet::new(),
        };
        let mut scheduler = scheduler.run_blocking(Self::read_sessions).await;

        let mut rounds = interval(ROUND);
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                _ = rounds.tick() => {
                    if scheduler.are_users_outdated() {
                        scheduler = scheduler.run_blocking(Self::read_users).await;
                    }
                    if !scheduler.awaits_readers() {
                        scheduler.act().await;
                    }
                    rounds.reset();
                }
                () = scheduler.node.watches_are_due.notified() => rounds.reset_immediately(),
                changed = changes.next() => match changed {
                    Some(Changed::Put(key) | Changed::Deleted(key)) => scheduler.read(&key),
                    Some(Changed::All) => scheduler = scheduler.run_blocking(Self::read_sessions).await,
                    None => return,
                },
            }
        }
    }

    /// Works on another thread, because this one also serves users.
    async fn run_blocking(mut self, work: fn(&mut Self)) -> Self {
        let working = runtime::run_blocking(move || {
            work(&mut self);
            self
        });
        working.await
    }

    /// Whether the settings let no phone be followed. Then the users are not read.
    fn is_idle(&self) -> bool {
        self.scope.systems.is_empty()
    }

    /// Until the phone page has listed the readers, the watches that this node has taken over must not end.
    fn awaits_readers(&self) -> bool {
        !self.is_idle() && self.scope.needs_reader && self.readers.is_none()
    }

    fn read_sessions(&mut self) {
        let stored = self.node.records.store().scan(record::WATCHES).into_iter().map(|record| record.key.to_string());
        let known = self.node.watches.lock().ids();
        let keys: BTreeSet<String> = stored.chain(known.iter().map(record::key)).collect();
        for key in &keys {
            self.read(key);
        }
        self.users = None;
    }

    fn read(&mut self, key: &str) {
        if !self.is_idle()
            && let Some(user) = key.strip_prefix(user_profile::PREFIX)
            && user_profile::choice(&self.node.records, user).as_ref() != self.choices.get(key)
        {
            self.rechosen.insert(key.to_owned());
        }
        if key.starts_with(record::WATCHES)
            && let Some(watch) = record::id_of(key)
        {
            let serves = self.node.records.store().read(key).as_ref().and_then(assignment_in);
            self.node.watches.lock().set_present(&watch, serves, self.node.clock.now());
        }
    }

    fn are_users_outdated(&self) -> bool {
        let is_current =
            self.users.as_ref().is_some_and(|users| Arc::ptr_eq(users, &self.node.session_config.load().user_index));
        let readers = self.node.call_feed.readers.load();
        let has_same_readers = self.readers.as_ref().map(Arc::as_ptr) == readers.as_ref().map(Arc::as_ptr);
        let is_current = is_current && has_same_readers && self.rechosen.is_empty();
        !self.is_idle() && !is_current && self.node.clock.now().ms_from(self.users_read_at) >= USERS_EVERY_MS
    }

    fn read_users(&mut self) {
        let users = self.node.session_config.load().user_index.clone();
        if self.read_changed_users(&users).is_none() {
            self.read_all_users(&users);
        }
        self.users_read_at = self.node.clock.now();
        self.users = Some(users);
    }

    /// `None`: it is not known who has changed, or the limit may leave phones out.
    fn read_changed_users(&mut self, users: &UserIndex) -> Option<()> {
        let former_readers = std::mem::replace(&mut self.readers, self.node.call_feed.readers.load_full());
        let (mut keys, former) = (std::mem::take(&mut self.rechosen), self.users.take()?);
        keys.extend(users.changes_since(&former)?.map(|entry| user_profile::key(entry.sip)));
        match (&former_readers, &self.readers) {
            (Some(before), Some(now)) => keys.extend(before.symmetric_difference(now).cloned()),
            (None, None) => {}
            _ => return None,
        }

        let mut concerned = Vec::new();
        for key in keys {
            let user = &key[user_profile::PREFIX.len()..];
            concerned.extend(own_phones(&former, user, self.choices.remove(&key).as_ref()));
            let chosen = user_profile::choice(&self.node.records, user);
            concerned.extend(own_phones(users, user, chosen.as_ref()));
            self.choices.extend(chosen.map(|chosen| (key, chosen)));
        }
        if self.node.watches.lock().followed_count() + concerned.len() > self.phones_max() {
            return None;
        }
        let sharers =
            concerned.iter().flat_map(|phone| users.entries_of_device(&phone.device, phone.system.as_deref()));
        let (wanted, _) = self.wanted_phones(users, sharers.map(|entry| entry.sip).collect());
        let phones = concerned.iter().map(Appearance::phone_hash).collect();
        self.node.watches.lock().follow_some(&phones, wanted, self.node.clock.now());
        Some(())
    }

    fn read_all_users(&mut self, users: &UserIndex) {
        self.choices = user_profile::choices(&self.node.records).collect();
        let (wanted, left_out) = self.wanted_phones(users, users.iter().map(|entry| entry.sip).collect());
        let alert = (left_out > 0).then(|| {
            let message = format!("only {} of {} phones are watched", wanted.len(), wanted.len() + left_out);
            let remedy = "raise [sip] sessions_max to twice the number of phones";
            Alert::new(AlertKind::PhonesUnwatched, message, remedy)
        });
        (self.set_alert)(alert);
        self.node.watches.lock().follow(wanted, self.node.clock.now());
    }

    /// The phones to follow for these users, and the number of those beyond the limit. The users are in the same order on
    /// every node, so that all want the same one for a shared phone.
    fn wanted_phones(&self, users: &UserIndex, mut names: BTreeSet<&str>) -> (Phones, usize) {
        let has_reader = |user: &str| self.readers.as_ref().is_some_and(|all| all.contains(&user_profile::key(user)));
        names.retain(|user| !self.scope.needs_reader || has_reader(user));
        let phones = names.iter().flat_map(|user| own_phones(users, user, self.choices.get(&user_profile::key(user))));

        let (mut wanted, mut left_out) = (Phones::new(), 0);
        for phone in phones.filter(|phone| self.scope.systems.contains(&phone.system)) {
            if wanted.len() < self.phones_max() || wanted.contains_key(&phone.phone_hash()) {
                wanted.entry(phone.phone_hash()).or_insert(phone);
            } else {
                left_out += 1;
            }
        }
        (wanted, left_out)
    }

    /// Half of `sessions_max` is reserved for clients.
    fn phones_max(&self) -> usize {
        self.node.sessions_max / 2
    }

    async fn act(&mut self) {
        let node = self.node.clone();
        let delay_ms = if job::is_worker(&node.records) { 0 } else { SECOND_CHOICE_MS };
        let since = Timestamp(node.clock.now().0.saturating_sub(delay_ms));
        let room = node.sessions_max.saturating_sub(node.routes.sessions_count()).min(AT_ONCE);
        let room = if node.may_act() && !node.takes_no_more_users() { room } else { 0 };

        let steps = node.watches.lock().steps(room, since, node.clock.now(), |phone| holder_of(&node, phone));
        let mut beginning = Vec::new();
        for step in steps {
            match step {
                Step::Begin(assignment) => beginning.push(super::begin(&node, assignment)),
                Step::Assign(id, assignment) => {
                    if let Some(watch) = node.routes.session(&id) {
                        watch.notify(SessionNotice::Assign(Box::new(assignment)));
                    }
                }
            }
        }
        let new_keys = join_all(beginning).await;
        for key in new_keys.into_iter().flatten() {
            self.read(&key);
        }
    }
}
