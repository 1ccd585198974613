//! Reads from the sessions of all nodes who is signed in to Remote Call Control, and whose phone is in a call.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::session::Session;
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Records, part_of};
use lyncpin_protocol::csta::LocalState;
use lyncpin_protocol::id::WATCH_PREFIX;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::person::address_of;

/// Prefix of the keys of session records.
pub(super) const SESSIONS: &str = RecordType::Session.prefix();

/// Whether this is the key of a session, and not of a watch.
fn has_client(key: &str) -> bool {
    key.strip_prefix(SESSIONS).is_some_and(|id| !id.starts_with(WATCH_PREFIX))
}

/// The members of a session that show the state of its phone.
#[derive(Deserialize)]
struct SessionCalls {
    appearance: Appearance,
    monitors: Vec<IgnoredAny>,
    is_out_of_service: bool,
    calls: BTreeMap<String, Call>,
}

#[derive(Deserialize)]
struct Appearance {
    sip: String,
    #[serde(default)]
    system: Option<Arc<str>>,
}

#[derive(Deserialize)]
struct Call {
    local: LocalState,
}

/// One session, as far as presence is concerned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedIn {
    pub sip: Arc<str>,
    /// The phone system of the phone.
    pub system: Option<Arc<str>>,
    /// `None`: the phone system reports no calls at present.
    pub is_on_phone: Option<bool>,
}

impl SessionCalls {
    fn signed_in(self) -> SignedIn {
        let is_monitored = !self.is_out_of_service && !self.monitors.is_empty();
        let is_call = |call: &Call| !matches!(call.local, LocalState::Alerting | LocalState::Null);
        let is_on_phone = is_monitored.then(|| self.calls.values().any(is_call));
        SignedIn { sip: self.appearance.sip.into(), system: self.appearance.system, is_on_phone }
    }
}

/// The sessions of all nodes.
#[derive(Default)]
pub struct Calls {
    /// By the key of the record.
    sessions: BTreeMap<Arc<str>, SignedIn>,
    /// Keys of the sessions of each person.
    people: BTreeMap<Arc<str>, Vec<Arc<str>>>,
}

impl Calls {
    /// Reads every session. Returns all people who have one, or had one before.
    pub fn read_all(&mut self, records: &Records) -> Vec<Arc<str>> {
        let mut changed: Vec<Arc<str>> = std::mem::take(&mut self.people).into_keys().collect();
        self.sessions.clear();
        for record in records.store().scan(SESSIONS).into_iter().filter(|record| has_client(&record.key)) {
            if let Ok(outline) = part_of::<Session, SessionCalls>(&record) {
                changed.extend(self.set(&record.key, Some(outline.signed_in())));
            }
        }
        changed.sort();
        changed.dedup();
        changed
    }

    /// Reads what a change in the store concerns. Returns the people whose calls or sessions have changed.
    pub(super) fn noticed(&mut self, changed: &Changed, records: &Records) -> Vec<Arc<str>> {
        match changed {
            Changed::Put(key) if has_client(key) => {
                let outline = records.store().read(key).map(|record| part_of::<Session, SessionCalls>(&record));
                match outline {
                    Some(Ok(outline)) => self.set(key, Some(outline.signed_in())),
                    Some(Err(_)) => Vec::new(),
                    None => self.set(key, None),
                }
            }
            Changed::Put(_) => Vec::new(),
            Changed::Deleted(key) => self.set(key, None),
            Changed::All => self.read_all(records),
        }
    }

    fn set(&mut self, key: &Arc<str>, session: Option<SignedIn>) -> Vec<Arc<str>> {
        let before = match &session {
            Some(session) => self.sessions.insert(key.clone(), session.clone()),
            None => self.sessions.remove(key),
        };
        if before == session {
            return Vec::new();
        }
        let address = |session: Option<&SignedIn>| session.and_then(|session| address_of(&session.sip));
        let was = address(before.as_ref());
        let is = address(session.as_ref());
        if was != is {
            if let Some(was) = &was
                && let Some(keys) = self.people.get_mut(was)
            {
                keys.retain(|existing| existing != key);
                if keys.is_empty() {
                    self.people.remove(was);
                }
            }
            if let Some(is) = &is {
                self.people.entry(is.clone()).or_default().push(key.clone());
            }
        }
        was.into_iter().chain(is).collect()
    }

    /// A person's sessions.
    pub fn sessions_of(&self, address: &str) -> impl Iterator<Item = &SignedIn> {
        self.people.get(address).into_iter().flatten().filter_map(|key| self.sessions.get(key))
    }
}
