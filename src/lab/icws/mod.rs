//! A contact centre for tests: the simulated PBX, as Genesys PureConnect's web services (ICWS) show it.
//!
//! It is strict: a request without session, token or cookie is refused, and so is one for an unknown interaction, in
//! a wrong state, or for another user's call. A user has one station, and five wrong passwords lock an account.
//! Calls and phones are those of [`pbx`](super::pbx).
//!
//! Each phone has a user and a station, both named after its extension. Any other name is an application.

mod interactions;
mod requests;
mod routes;
mod server;
mod sessions;
mod site;
mod statuses;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_protocol::csta::Outcome;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use self::interactions::Interactions;
use self::sessions::Session;
use self::statuses::UserStatus;
use super::pbx::{LinkOptions, Reply, Request, RequestError, SharedPbx, StatusSeen};

/// Without a request for messages in this time, a session ends.
const IDLE: Duration = Duration::from_secs(90);

/// Clones share one contact centre.
#[derive(Clone)]
pub struct Centre(Arc<Inside>);

/// The data that all request handlers share.
struct Inside {
    pbx: SharedPbx,
    /// User and password of applications; `None`: any. All users have the same password.
    credentials: Option<(String, String)>,
    servers: Vec<Server>,
    state: Mutex<State>,
}

/// One server of the contact centre, which a test can take down.
struct Server {
    name: String,
    host: String,
    /// Whether it is down. Its connections end when this becomes true.
    is_down: watch::Sender<bool>,
}

/// The part of the contact centre that requests change.
#[derive(Default)]
struct State {
    /// The active server.
    active: usize,
    last_id: u64,
    sessions: BTreeMap<String, Session>,
    interactions: Interactions,
    statuses: BTreeMap<String, UserStatus>,
    /// How often applications have set each user's status.
    sets: BTreeMap<String, u64>,
    /// Wrong passwords of each account since its last log-in.
    failures: BTreeMap<String, u32>,
    /// Time between the opening of a session and the answer to its log-in.
    login_delay: Duration,
    /// Time until any other request is answered.
    answer_delay: Duration,
    /// The `state` of subscriptions to these users' queues, if it is not normal.
    queue_faults: BTreeMap<String, u64>,
    /// The status of the next requests whose path has this end, and how many get it.
    refusals: BTreeMap<String, (u16, u32)>,
    /// The server has no stream of messages.
    is_polled: bool,
    /// Time until the list of statuses is sent.
    status_list_delay: Duration,
    /// The texts of statuses that an administrator has changed, by id.
    status_texts: BTreeMap<String, String>,
    /// The kinds of requests that ICWS does not have.
    complaints: BTreeSet<&'static str>,
}

impl Centre {
    pub(crate) fn new(pbx: SharedPbx, servers: &[LinkOptions], credentials: Option<(String, String)>) -> Self {
        let server = |options: &LinkOptions| Server {
            name: options.name.clone(),
            host: options.address.ip().to_string(),
            is_down: watch::Sender::new(false),
        };
        let servers = servers.iter().map(server).collect();
        Self(Arc::new(Inside { pbx, credentials, servers, state: Mutex::default() }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }

    /// Runs an action at a user's phone. No session sees its result before the interactions have their ids.
    pub(crate) fn follow(&self, user: &str, action: impl FnOnce() -> Outcome) -> Outcome {
        let mut state = self.state();
        let outcome = action();
        state.interactions.follow(user, &outcome);
        outcome
    }

    /// Causes or ends a fault of one of its servers. `None`: the request concerns the PBX.
    pub(crate) fn fault(&self, request: &Request) -> Option<Reply> {
        let server = |name: &str| self.0.servers.iter().position(|server| server.name == name);
        match request {
            Request::SwitchOver => {
                let mut state = self.state();
                state.active = (state.active + 1) % self.0.servers.len().max(1);
                state.end_all_sessions();
            }
            // A server that restarts is the backup of the other one.
            Request::Refuse { link, on } => {
                let at = server(link)?;
                self.0.servers[at].is_down.send_replace(*on);
                let mut state = self.state();
                if *on && state.active == at {
                    state.active = (at + 1) % self.0.servers.len();
                    state.end_all_sessions();
                }
            }
            Request::Drop { link } => {
                let is_down = &self.0.servers[server(link)?].is_down;
                let was_down = is_down.send_replace(true);
                is_down.send_replace(was_down);
            }
            Request::Delay { link, ms } => {
                server(link)?;
                self.state().answer_delay = Duration::from_millis(*ms);
            }
            Request::SetStatus { user, status } => {
                let mut state = self.state();
                let (server, person) = (state.active, SocketAddr::from(([127, 0, 0, 1], 0)));
                let is_set = self.set_status(&mut state, server, person, user, status, None).is_some();
                drop(state);
                self.refresh();
                return Some(if is_set { Reply::Done } else { Reply::Error { error: RequestError::NoSuchStatus } });
            }
            Request::LoggedIn { user, on } => {
                let mut state = self.state();
                let status = statuses::of(&self.0.pbx, user, state.statuses.get(user));
                state.statuses.insert(user.clone(), UserStatus { is_logged_in: *on, ..status });
                drop(state);
                self.refresh();
            }
            Request::Statuses { users } => {
                let state = self.state();
                let seen = |user: &String| StatusSeen {
                    status: statuses::of(&self.0.pbx, user, state.statuses.get(user)).id,
                    user: user.clone(),
                    sets: state.sets.get(user).copied().unwrap_or_default(),
                };
                return Some(Reply::Statuses { statuses: users.iter().map(seen).collect() });
            }
            Request::Heal { link: None } => {
                for server in &self.0.servers {
                    server.is_down.send_replace(false);
                }
                return None;
            }
            _ => return None,
        }
        Some(Reply::Done)
    }

    /// Sends the sessions what has changed at the phones.
    pub(crate) async fn report_changes(self, mut is_stopping: watch::Receiver<bool>) {
        let mut changes = self.0.pbx.changes();
        loop {
            tokio::select! {
                _ = is_stopping.wait_for(|stopping| *stopping) => return,
                changed = changes.changed() => if changed.is_err() { return },
            }
            self.refresh();
        }
    }

    fn refresh(&self) {
        let mut state = self.state();
        let stations = state.stations();
        let State { sessions, interactions, statuses, queue_faults, .. } = &mut *state;
        for session in sessions.values_mut() {
            session.refresh_queues(&self.0.pbx, interactions, queue_faults);
            session.refresh_statuses(&self.0.pbx, statuses, &stations);
        }
    }
}
