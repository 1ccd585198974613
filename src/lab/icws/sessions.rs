//! Sessions: who is logged in, at which station, and which messages wait.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::interactions::{Attributes, Interactions};
use super::statuses::{self, UserStatus};
use super::{IDLE, State};
use crate::lab::pbx::SharedPbx;

/// Messages that wait for one session. If there are more, the session ends.
const MESSAGES_MAX: usize = 10_000;

pub struct Session {
    pub server: usize,
    pub user: String,
    pub token: String,
    pub cookie: String,
    /// The station, or the remote number.
    pub station: Option<String>,
    /// The station that another user has.
    pub taken_station: Option<String>,
    pub has_licence: bool,
    pub last_request: Instant,
    /// Connections that receive the messages as they occur.
    pub streams: usize,
    pub queues: BTreeMap<String, Queue>,
    /// Users whose status is watched, and what was last sent of each.
    pub users: BTreeMap<String, Option<UserStatus>>,
    pub messages: VecDeque<Value>,
    pub has_messages: Arc<Notify>,
}

/// A subscription to a user's queue.
pub struct Queue {
    pub user: String,
    pub names: Vec<String>,
    /// `None`: everything is to be sent.
    pub sent: Option<BTreeMap<String, Attributes>>,
}

impl Session {
    pub fn new(server: usize, user: &str, id: u64) -> Self {
        Self {
            server,
            user: user.to_owned(),
            token: format!("token-{id}"),
            cookie: format!("icws_{id}=cookie-{id}|languageId=en-US"),
            station: None,
            taken_station: None,
            has_licence: false,
            last_request: Instant::now(),
            streams: 0,
            queues: BTreeMap::new(),
            users: BTreeMap::new(),
            messages: VecDeque::new(),
            has_messages: Arc::default(),
        }
    }

    pub fn is_idle(&self) -> bool {
        self.streams == 0 && self.last_request.elapsed() > IDLE || self.messages.len() > MESSAGES_MAX
    }

    pub fn send(&mut self, message: Value) {
        self.messages.push_back(message);
        self.has_messages.notify_one();
    }

    /// Sends the differences between what was sent and what is.
    pub fn refresh(&mut self, pbx: &SharedPbx, interactions: &Interactions, chosen: &BTreeMap<String, UserStatus>) {
        let mut news: Vec<Value> =
            self.queues.iter_mut().filter_map(|(id, queue)| queue.news(id, pbx, interactions)).collect();
        let mut changed = Vec::new();
        for (user, sent) in &mut self.users {
            let status = statuses::of(pbx, user, chosen.get(user));
            if sent.as_ref() != Some(&status) {
                changed.push(statuses::written(user, &status));
                *sent = Some(status);
            }
        }
        if !changed.is_empty() {
            news.push(json!({
                "__type": "urn:inin.com:status:userStatusMessage", "isDelta": true, "userStatusList": changed,
            }));
        }
        news.into_iter().for_each(|message| self.send(message));
    }
}

impl Queue {
    fn news(&mut self, id: &str, pbx: &SharedPbx, interactions: &Interactions) -> Option<Value> {
        let is_asked = |name: &String| self.names.iter().any(|asked| asked.eq_ignore_ascii_case(name));
        let now: BTreeMap<String, Attributes> = interactions
            .of(pbx, &self.user)
            .into_iter()
            .map(|one| (one.id, one.attributes.into_iter().filter(|(name, _)| is_asked(name)).collect()))
            .collect();
        let is_first = self.sent.is_none();
        let sent = self.sent.replace(now.clone()).unwrap_or_default();
        if !is_first && sent == now {
            return None;
        }
        let (mut added, mut changed) = (Vec::new(), Vec::new());
        for (id, attributes) in &now {
            match sent.get(id) {
                None => added.push(json!({"interactionId": id, "attributes": attributes})),
                Some(before) => {
                    let differ: Attributes = attributes
                        .iter()
                        .filter(|(name, value)| before.get(*name) != Some(*value))
                        .map(|(name, value)| (name.clone(), value.clone()))
                        .collect();
                    if !differ.is_empty() {
                        changed.push(json!({"interactionId": id, "attributes": differ}));
                    }
                }
            }
        }
        let removed: Vec<&String> = sent.keys().filter(|id| !now.contains_key(*id)).collect();
        Some(json!({
            "__type": "urn:inin.com:queues:queueContentsMessage", "subscriptionId": id, "isDelta": !is_first,
            "interactionsAdded": added, "interactionsChanged": changed, "interactionsRemoved": removed,
        }))
    }
}

impl State {
    /// Ends every session, as a server does that is not active any more.
    pub fn end_all_sessions(&mut self) {
        for session in std::mem::take(&mut self.sessions).into_values() {
            session.has_messages.notify_one();
        }
    }

    pub fn remove_idle(&mut self) {
        self.sessions.retain(|_, session| !session.is_idle());
    }

    /// Another user who is logged on to this station.
    pub fn other_user(&self, station: &str, user: &str) -> bool {
        self.sessions.values().any(|other| other.station.as_deref() == Some(station) && other.user != user)
    }
}
