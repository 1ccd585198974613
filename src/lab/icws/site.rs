//! The actions of agents and administrators at the contact centre, and what a test can see of its state.

use std::time::Duration;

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

    /// A log-in that succeeds takes this long.
    pub fn set_login_delay(&self, delay: Duration) {
        self.state().login_delay = delay;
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
