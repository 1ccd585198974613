//! The actions of agents and administrators at the contact centre, and what a test can see of its state.

use std::time::Duration;

use serde_json::json;

use super::Centre;
use super::sessions::Session;

impl Centre {
    /// The user logs on to a station in the contact centre's own client.
    pub fn log_on_in_client(&self, user: &str, station: &str) {
        let mut state = self.state();
        state.last_id += 1;
        let id = state.last_id;
        // The client has a stream of messages, so its session is never idle.
        let session = Session { streams: 1, ..Session::new(state.active, user, id) };
        state.sessions.insert(id.to_string(), session);
        state.take_station(&id.to_string(), station);
        drop(state);
        self.refresh();
    }

    /// Logs the user off at their station, as an administrator or the user does.
    pub fn log_off(&self, user: &str) {
        let mut state = self.state();
        let at_station = state.sessions.values_mut().filter(|one| one.user == user && one.station.is_some());
        at_station.for_each(|session| session.end("You have been logged off."));
        drop(state);
        self.refresh();
    }

    pub fn station_of(&self, user: &str) -> Option<String> {
        self.state().stations().remove(user)
    }

    /// Sets the state of all subscriptions to the user's queue: 1 normal, 2 suspended, 3 faulted.
    pub fn set_queue_state(&self, user: &str, state: u64) {
        match state {
            1 => self.state().queue_faults.remove(user),
            fault => self.state().queue_faults.insert(user.to_owned(), fault),
        };
        self.refresh();
    }

    /// From the next log-in on, the server has no stream of messages, as an older one.
    pub fn require_polling(&self) {
        self.state().is_polled = true;
    }

    /// A log-in that succeeds takes this long.
    pub fn set_login_delay(&self, delay: Duration) {
        self.state().login_delay = delay;
    }

    /// The next `count` requests in a session whose path has this end get this status.
    pub fn refuse(&self, path_end: &str, status: u16, count: u32) {
        self.state().refusals.insert(path_end.to_owned(), (status, count));
    }

    /// The answer with the list of statuses takes this long.
    pub fn set_status_list_delay(&self, delay: Duration) {
        self.state().status_list_delay = delay;
    }

    /// Whether a session has subscribed to the list of statuses.
    pub fn is_status_list_followed(&self) -> bool {
        self.state().sessions.values().any(|session| session.follows_status_list)
    }

    /// An administrator changes the text of a status.
    pub fn set_status_text(&self, id: &str, text: &str) {
        let mut state = self.state();
        state.status_texts.insert(id.to_owned(), text.to_owned());
        let message = json!({
            "__type": "urn:inin.com:status:statusMessagesMessage", "isDelta": true,
            "statusMessagesChanged": [{"statusId": id, "messageText": text}],
        });
        state.sessions.values_mut().filter(|one| one.follows_status_list).for_each(|one| one.send(message.clone()));
    }

    /// The number of the account's open sessions, and of all log-ins that have succeeded.
    pub fn sessions_of(&self, user: &str) -> (usize, u64) {
        let state = self.state();
        (state.sessions.values().filter(|session| session.user == user).count(), state.last_id)
    }

    /// Wrong passwords since the account's last log-in.
    pub fn failures_of(&self, user: &str) -> u32 {
        self.state().failures.get(user).copied().unwrap_or_default()
    }

    /// The kinds of requests that ICWS, or the usual proxy in front of it, does not accept.
    pub fn complaints(&self) -> Vec<&'static str> {
        self.state().complaints.iter().copied().collect()
    }
}
