//! The users and devices of a trace.

use std::collections::HashSet;

use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::directory::address_of_record;
use lyncpin_proto::sip::Message;
use parking_lot::Mutex;

/// Sessions of one trace. For further ones, messages on the link are not traced.
const SESSIONS_MAX: usize = 1_024;

/// Users by address, devices by name, and the sessions that belong to them.
#[derive(Debug, Default)]
pub struct Filter {
    /// `alice@contoso.com`, in lower case.
    pub users: Vec<String>,
    pub devices: Vec<String>,
    sessions: Mutex<HashSet<SessionId>>,
}

impl Filter {
    /// `users`: SIP addresses, with or without a scheme. Anything else is ignored.
    pub fn new(users: impl IntoIterator<Item = String>, devices: impl IntoIterator<Item = String>) -> Self {
        let mut users: Vec<String> = users.into_iter().filter_map(|user| address(&user)).collect();
        let mut devices: Vec<String> = devices.into_iter().collect();
        for list in [&mut users, &mut devices] {
            list.sort();
            list.dedup();
        }
        Self { users, devices, sessions: Mutex::default() }
    }

    /// Whether a session of this user on this device belongs to the trace.
    pub fn has(&self, user: &str, device: &str) -> bool {
        address(user).is_some_and(|user| self.users.contains(&user))
            || self.devices.iter().any(|candidate| candidate.eq_ignore_ascii_case(device))
    }

    /// Adds a session for which [`Self::has`] returned true.
    pub fn meet(&self, session: SessionId) {
        let mut sessions = self.sessions.lock();
        if sessions.len() < SESSIONS_MAX {
            sessions.insert(session);
        }
    }

    pub(super) fn has_session(&self, session: &SessionId) -> bool {
        self.sessions.lock().contains(session)
    }

    /// Whether a message is from or to one of the users. Both addresses stay the same throughout a dialog.
    pub(super) fn is_in(&self, message: &Message) -> bool {
        let headers = &message.headers;
        [headers.from(), headers.to()]
            .into_iter()
            .flatten()
            .any(|name| self.users.contains(&name.uri.address_of_record().to_ascii_lowercase()))
    }
}

fn address(user: &str) -> Option<String> {
    let (user, host) = address_of_record(user)?;
    Some(format!("{user}@{host}").to_ascii_lowercase())
}
