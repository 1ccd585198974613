//! Begins and ends the watches of phones. Every node ends its own. The oldest node begins them, or another one if that
//! does not. A watch claims its phone in the store, so no phone gets two.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_config::{Config, WatchedPhones};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::dialog::profile::is_phone_page;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::people::user_profile::{Choice, own_phones};
use lyncpin_core::session::Session;
use lyncpin_core::session::input::Retire;
use lyncpin_http::feature::Alerts;
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::node::{Node, phone_links};
use lyncpin_node::actor::record::{self, Expected, is_committed};
use lyncpin_node::actor::{router, user_profile};
use lyncpin_node::runtime;
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::{Record, job, part_of};
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::time::{MissedTickBehavior, interval};

use super::machine::{Phones, Step, Watches};

const ROUND: Duration = Duration::from_millis(100);
/// Watches that begin in one round.
const AT_ONCE: usize = 256;
/// A node that is not the oldest waits this long before it begins a watch.
const SECOND_CHOICE_MS: u64 = 2_000;
/// Shortest time between two readings of all users.
const USERS_EVERY_MS: u64 = 1_000;

/// The phones that the settings let a node watch.
#[derive(Clone)]
pub(super) struct Scope {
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

/// The members of a session's record that are read.
#[derive(Deserialize)]
struct WatchedSession {
    appearance: Appearance,
    monitors: Vec<IgnoredAny>,
    dialog: Client,
}

/// The part of a session's dialog that shows whether its client is the phone page.
#[derive(Deserialize)]
struct Client {
    user_agent: String,
}

/// Passes the stored sessions and the wanted phones to [`Watches`], and executes the steps that it returns.
pub(super) struct WatchScheduler {
    node: Arc<Node>,
    alerts: Arc<Alerts>,
    scope: Scope,
    watches: Watches,
    /// The sessions that were read, and whether each is one of the phone page. Only those are read again.
    is_page: HashMap<SessionId, bool>,
    /// The list from which the wanted phones were taken. `None`: a choice has changed since.
    users: Option<Arc<UserIndex>>,
    users_read_at: Timestamp,
    /// The readers of calls at that time.
    readers: Option<Arc<BTreeSet<String>>>,
    /// The chosen phones at that time, by the key of the person's record.
    choices: HashMap<String, Choice>,
}

impl WatchScheduler {
    /// Runs until the store is closed.
    pub async fn run(node: Arc<Node>, alerts: Arc<Alerts>, scope: Scope) {
        // Both sessions and the phones that people choose.
        let mut changes = node.records.follow("");
        let scheduler = Self {
            node,
            alerts,
            scope,
            watches: Watches::default(),
            is_page: HashMap::new(),
            users: None,
            users_read_at: Timestamp(0),
            readers: None,
            choices: HashMap::new(),
        };
        let mut scheduler = scheduler.run_blocking(Self::read_sessions).await;

        let mut rounds = interval(ROUND);
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                changed = changes.next() => match changed {
                    Some(Changed::Put(key) | Changed::Deleted(key)) => scheduler.read(&key),
                    Some(Changed::All) => scheduler = scheduler.run_blocking(Self::read_sessions).await,
                    None => return,
                },
                _ = rounds.tick() => {
                    if scheduler.are_users_outdated() {
                        scheduler = scheduler.run_blocking(Self::read_users).await;
                    }
                    if !scheduler.awaits_readers() {
                        scheduler.act().await;
                    }
                    rounds.reset();
                }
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

    /// Whether no phone needs a watch. Then the sessions of clients are not read.
    fn is_idle(&self) -> bool {
        self.scope.systems.is_empty()
    }

    /// Until the phone page has listed the readers, the watches that this node has taken over must not end.
    fn awaits_readers(&self) -> bool {
        !self.is_idle() && self.scope.needs_reader && self.readers.is_none()
    }

    fn read_sessions(&mut self) {
        let prefix = if self.is_idle() { record::WATCHES } else { record::PREFIX };
        let stored = self.node.records.store().scan(prefix).into_iter().map(|record| record.key.to_string());
        let keys: BTreeSet<String> = stored.chain(self.is_page.keys().map(record::key)).collect();
        for key in &keys {
            self.read(key);
        }
        self.users = None;
    }

    fn read(&mut self, key: &str) {
        if self.is_idle() && !key.starts_with(record::WATCHES) {
            return;
        }
        if let Some(user) = key.strip_prefix(user_profile::PREFIX)
            && user_profile::choice(&self.node.records, user).as_ref() != self.choices.get(key)
        {
            self.users = None;
        }

        let Some(id) = key.strip_prefix(record::PREFIX).map(SessionId::new) else { return };
        let phone = match self.node.records.store().read(key) {
            Some(_) if self.is_page.get(&id) == Some(&false) => return,
            Some(record) => self.read_session(&id, &record),
            None => {
                self.is_page.remove(&id);
                None
            }
        };
        self.watches.set_monitor(&id, phone, self.node.clock.now());
    }

    /// Notes the kind of a session. Returns its phone if it is a watch, or a phone page that has a monitor.
    fn read_session(&mut self, id: &SessionId, record: &Record) -> Option<Appearance> {
        let session = part_of::<Session, WatchedSession>(record).ok()?;
        let is_page = is_phone_page(&session.dialog.user_agent);
        self.is_page.insert(id.clone(), is_page);
        let keeps_monitor = id.is_watch() || (is_page && !session.monitors.is_empty());
        if keeps_monitor { Some(session.appearance) } else { None }
    }

    fn are_users_outdated(&self) -> bool {
        let is_current =
            self.users.as_ref().is_some_and(|users| Arc::ptr_eq(users, &self.node.session_config.load().user_index));
        let readers = self.node.call_feed.readers.load();
        let is_current = is_current && self.readers.as_ref().map(Arc::as_ptr) == readers.as_ref().map(Arc::as_ptr);
        !self.is_idle() && !is_current && self.node.clock.now().ms_from(self.users_read_at) >= USERS_EVERY_MS
    }

    fn read_users(&mut self) {
        let users = self.node.session_config.load().user_index.clone();
        self.choices = user_profile::choices(&self.node.records).collect();
        self.readers = self.node.call_feed.readers.load_full();
        let has_reader = |user: &str| self.readers.as_ref().is_some_and(|all| all.contains(&user_profile::key(user)));
        // In the same order on every node, so that all want the same user for a shared phone.
        let mut names: BTreeSet<&str> = users.iter().map(|entry| entry.sip).collect();
        names.retain(|user| !self.scope.needs_reader || has_reader(user));
        let phones = names.iter().flat_map(|user| own_phones(&users, user, self.choices.get(&user_profile::key(user))));

        let mut wanted = Phones::new();
        // Half of `sessions_max` is reserved for clients.
        let max = self.node.sessions_max / 2;
        let mut left_out = 0;
        for phone in phones.filter(|phone| self.scope.systems.contains(&phone.system)) {
            if wanted.len() < max || wanted.contains_key(&phone.phone_hash()) {
                wanted.entry(phone.phone_hash()).or_insert(phone);
            } else {
                left_out += 1;
            }
        }

        let alert = (left_out > 0).then(|| {
            let message = format!("only {max} of {} phones are watched", max + left_out);
            let remedy = "raise [sip] sessions_max to twice the number of phones";
            Alert::new(AlertKind::PhonesUnwatched, message, remedy)
        });
        self.alerts.set(AlertKind::PhonesUnwatched, alert);
        self.users_read_at = self.node.clock.now();
        self.watches.want(wanted, self.users_read_at);
        self.users = Some(users);
    }

    async fn act(&mut self) {
        let node = self.node.clone();
        let delay_ms = if job::is_worker(&node.records) { 0 } else { SECOND_CHOICE_MS };
        let since = Timestamp(node.clock.now().0.saturating_sub(delay_ms));
        let room = node.sessions_max.saturating_sub(node.routes.sessions_count()).min(AT_ONCE);
        let room = if node.may_act() && !node.takes_no_more_users() { room } else { 0 };

        let mut beginning = Vec::new();
        for step in self.watches.steps(room, since, node.clock.now()) {
            match step {
                Step::Begin(phone) => beginning.push(begin(&node, phone)),
                Step::End(id) => {
                    if let Some(watch) = node.routes.session(&id) {
                        watch.notify(SessionNotice::End(Retire::Superseded));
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

/// Returns the key of the new record. `None`: the next round tries again, unless another node was faster.
async fn begin(node: &Arc<Node>, phone: Appearance) -> Option<String> {
    let link = phone_links::link_of(node, &phone)?.name.clone();
    let watch = Session::watch(runtime::random()?, phone, link, node.clock.now());
    let key = record::key(&watch.id);
    let version = match node.records.commit(&key, 0, record::claims(&watch), &watch).await {
        Ok(version) => version,
        Err(error) if error.is_definite() => return None,
        Err(_) => is_committed(node.clone(), watch.id.clone(), Expected::written(&watch)).await?,
    };
    // A drain may have begun meanwhile.
    if node.is_draining() && node.records.remove(&key, version).await.is_ok() {
        return None;
    }
    router::start(node, &watch.id);
    Some(key)
}
