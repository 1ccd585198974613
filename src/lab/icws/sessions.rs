//! Sessions: who is logged in, at which station, and which messages wait.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::interactions::{Attributes, Interactions};
use super::statuses::{self, UserStatus};
use super::{IDLE, State};
use crate::pbx::SharedPbx;

/// Messages that wait for one session. If there are more, the session ends.
const MESSAGES_MAX: usize = 10_000;
/// `state` of a subscription.
const FAULTED: u64 = 3;

/// One user's login at one server.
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
    /// The server has ended it. Only its last messages can still be requested, once.
    pub is_ended: bool,
    pub last_request: Instant,
    /// Connections that receive the messages as they occur.
    pub streams: usize,
    pub queues: BTreeMap<String, Queue>,
    /// Users whose status is watched, and what was last sent of each.
    pub users: BTreeMap<String, Option<UserStatus>>,
    pub follows_status_list: bool,
    pub messages: VecDeque<Value>,
    pub has_messages: Arc<Notify>,
}

/// A subscription to a user's queue.
pub struct Queue {
    pub user: String,
    pub names: Vec<String>,
    /// `None`: everything is to be sent.
    pub sent: Option<BTreeMap<String, Listed>>,
    /// The last `state` that was sent, if it was not normal.
    pub fault: Option<u64>,
}

/// An interaction's `conferenceParentId`, and its attributes.
type Listed = (Option<String>, Attributes);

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
            is_ended: false,
            last_request: Instant::now(),
            streams: 0,
            queues: BTreeMap::new(),
            users: BTreeMap::new(),
            follows_status_list: false,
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

    /// Ends the session for a reason that a new one would not remove.
    pub fn end(&mut self, reason: &str) {
        (self.is_ended, self.station) = (true, None);
        self.send(json!({
            "__type": "urn:inin.com:connection:connectionStateChangeMessage", "isDelta": false,
            "previousConnectionState": 1, "newConnectionState": 2, "reason": reason, "shouldReconnect": false,
        }));
    }

    /// Sends the differences between what was sent of each queue and what is.
    pub fn refresh_queues(&mut self, pbx: &SharedPbx, interactions: &Interactions, faults: &BTreeMap<String, u64>) {
        let mut news = Vec::new();
        for (id, queue) in &mut self.queues {
            news.extend(queue.state_news(id, faults.get(&queue.user).copied()));
            if queue.fault.is_none() {
                news.extend(queue.news(id, pbx, interactions));
            }
        }
        for message in news {
            self.send(message);
        }
    }

    /// Sends the statuses that differ from those that were sent. `stations`: by user.
    pub fn refresh_statuses(
        &mut self,
        pbx: &SharedPbx,
        chosen: &BTreeMap<String, UserStatus>,
        stations: &BTreeMap<String, String>,
    ) {
        let mut changed = Vec::new();
        for (user, sent) in &mut self.users {
            let status =
                UserStatus { station: stations.get(user).cloned(), ..statuses::of(pbx, user, chosen.get(user)) };
            if sent.as_ref() != Some(&status) {
                changed.push(statuses::delta(user, sent.as_ref(), &status));
                *sent = Some(status);
            }
        }
        if !changed.is_empty() {
            self.send(json!({
                "__type": "urn:inin.com:status:userStatusMessage", "isDelta": true, "userStatusList": changed,
            }));
        }
    }
}

impl Queue {
    /// A suspended subscription continues by itself, without what it has missed. A faulted one does not.
    fn state_news(&mut self, id: &str, fault: Option<u64>) -> Option<Value> {
        if self.fault == fault || self.fault == Some(FAULTED) {
            return None;
        }
        self.fault = fault;
        let mut message = json!({
            "__type": "urn:inin.com:queues:queueSubscriptionStateMessage", "isDelta": false, "subscriptionId": id,
            "state": fault.unwrap_or(1),
        });
        if fault.is_some() {
            message["error"] = json!({"errorId": "error.access.denied", "message": "The queue cannot be watched."});
        }
        Some(message)
    }

    fn news(&mut self, id: &str, pbx: &SharedPbx, interactions: &Interactions) -> Option<Value> {
        let is_requested = |name: &String| self.names.iter().any(|requested| requested.eq_ignore_ascii_case(name));
        let now: BTreeMap<String, Listed> = interactions
            .at_device(pbx, &self.user)
            .into_iter()
            .map(|one| {
                (one.id, (one.parent, one.attributes.into_iter().filter(|(name, _)| is_requested(name)).collect()))
            })
            .collect();
        let is_first = self.sent.is_none();
        let sent = self.sent.replace(now.clone()).unwrap_or_default();
        if !is_first && sent == now {
            return None;
        }
        let (mut added, mut changed) = (Vec::new(), Vec::new());
        for (id, (parent, attributes)) in &now {
            // Only an added interaction can name its parent.
            match sent.get(id).filter(|(before, _)| before == parent) {
                None => {
                    let mut one = json!({"interactionId": id, "attributes": attributes});
                    if let Some(parent) = parent {
                        one["conferenceParentId"] = parent.as_str().into();
                    }
                    added.push(one);
                }
                Some((_, before)) => {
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
        for id in &removed {
            if interactions.is_disconnected(pbx, id) {
                changed.push(json!({"interactionId": id, "attributes": {"Eic_State": "E"}}));
            }
        }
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

    /// The station of each user who is logged on to one.
    pub fn stations(&self) -> BTreeMap<String, String> {
        self.sessions.values().filter_map(|one| Some((one.user.clone(), one.station.clone()?))).collect()
    }

    /// A user has one station: the later log-on ends the sessions at any other.
    pub fn take_station(&mut self, id: &str, station: &str) {
        let Some(session) = self.sessions.get_mut(id) else { return };
        session.station = Some(station.to_owned());
        let user = session.user.clone();
        for other in self.sessions.values_mut().filter(|other| other.user == user) {
            if other.station.as_deref().is_some_and(|other| other != station) {
                other.end("You have logged on to another station.");
            }
        }
    }

    /// Another user who is logged on to this station.
    pub fn other_user(&self, station: &str, user: &str) -> bool {
        self.sessions.values().any(|other| other.station.as_deref() == Some(station) && other.user != user)
    }
}
