//! The sessions of all nodes, and the state of each user's phone. Only changed sessions are read again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::session::Session;
use lyncpin_node::actor::record::PREFIX;
use lyncpin_node::store::{Parts, Records, part_of};
use lyncpin_protocol::csta::LocalState;
use parking_lot::{Mutex, MutexGuard, RwLock};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::view::PhoneState;

/// The states of phones that have a session.
#[derive(Default)]
pub struct PhoneStates {
    sessions: Mutex<Parts<SessionSummary>>,
    count: AtomicU64,
    /// By [`user_hash`], and by a serial number, because a user can have several sessions.
    states: RwLock<BTreeMap<(u64, u64), PhoneState>>,
    /// The address of each of these whose phone rings.
    ringing: RwLock<BTreeMap<(u64, u64), String>>,
    /// The destination of each of these whose calls are forwarded.
    forwardings: RwLock<BTreeMap<(u64, u64), String>>,
    /// Whether each of these is forwarded or has do not disturb, if that is known.
    away: RwLock<BTreeMap<(u64, u64), bool>>,
}

/// A session as a list is searched and sorted by it.
pub struct SessionSummary {
    /// See [`user_hash`].
    pub user: u64,
    serial: u64,
    pub sip: Box<str>,
    pub device: Box<str>,
    /// The address, the phone and the line, in lower case.
    pub searched: Box<str>,
    pub link: Box<str>,
    pub calls_count: usize,
}

/// The members of a session that show the state of its phone.
#[derive(Deserialize)]
struct PhoneSummary {
    appearance: UserSummary,
    #[serde(default)]
    line: String,
    #[serde(default)]
    link: Box<str>,
    monitors: Vec<IgnoredAny>,
    is_out_of_service: bool,
    #[serde(default)]
    is_do_not_disturb: bool,
    #[serde(default)]
    is_forwarded: bool,
    forwarded_to: Option<String>,
    #[serde(default)]
    has_unread_settings: bool,
    #[serde(default)]
    is_unregistered: bool,
    monitor_refusal: Option<IgnoredAny>,
    calls: BTreeMap<String, CallSummary>,
}

#[derive(Deserialize)]
struct UserSummary {
    sip: Box<str>,
    #[serde(default)]
    device: Box<str>,
}

#[derive(Deserialize)]
struct CallSummary {
    local: LocalState,
}

impl PhoneSummary {
    /// Also beside another call.
    fn is_ringing(&self) -> bool {
        matches!(self.state(), PhoneState::Ringing | PhoneState::InCall)
            && self.calls.values().any(|call| call.local == LocalState::Alerting)
    }

    fn is_away(&self) -> Option<bool> {
        let is_known = !self.monitors.is_empty() && !self.has_unread_settings && !self.is_out_of_service;
        let is_away = self.is_do_not_disturb || self.is_forwarded;
        (is_away || is_known).then_some(is_away)
    }

    fn state(&self) -> PhoneState {
        // Without a monitor, the phone system reports no calls.
        if self.monitors.is_empty() || self.monitor_refusal.is_some() {
            return PhoneState::Unknown;
        }
        if self.is_out_of_service {
            return PhoneState::NotConnected;
        }
        let of_call = |call: &CallSummary| match call.local {
            LocalState::Alerting => PhoneState::Ringing,
            _ => PhoneState::InCall,
        };
        let without_calls = match self {
            Self { is_do_not_disturb: true, .. } => PhoneState::DoNotDisturb,
            Self { is_forwarded: true, .. } => PhoneState::Forwarded,
            Self { is_unregistered: true, .. } => PhoneState::NotConnected,
            Self { has_unread_settings: true, .. } => PhoneState::Unknown,
            _ => PhoneState::Idle,
        };
        self.calls.values().map(of_call).max().unwrap_or(without_calls)
    }
}

impl PhoneStates {
    /// Call it on a thread that may block.
    pub fn refresh(&self, records: &Records) {
        drop(self.sessions(records));
    }

    /// Refreshes the states, and returns all readable sessions by the keys of their records.
    pub fn sessions(&self, records: &Records) -> MutexGuard<'_, Parts<SessionSummary>> {
        let mut sessions = self.sessions.lock();
        let changed =
            sessions.refresh(records, PREFIX, |record| self.add(part_of::<Session, PhoneSummary>(record).ok()?));
        for SessionSummary { user, serial, .. } in changed.into_iter().filter_map(|(_, former)| former) {
            self.states.write().remove(&(user, serial));
            self.ringing.write().remove(&(user, serial));
            self.forwardings.write().remove(&(user, serial));
            self.away.write().remove(&(user, serial));
        }
        sessions
    }

    fn add(&self, phone: PhoneSummary) -> Option<SessionSummary> {
        let entry @ (user, serial) = (user_hash(&phone.appearance.sip)?, self.count.fetch_add(1, Ordering::Relaxed));
        self.states.write().insert(entry, phone.state());
        self.away.write().extend(phone.is_away().map(|is_away| (entry, is_away)));
        self.ringing.write().extend(phone.is_ringing().then(|| (entry, phone.appearance.sip.to_string())));
        let PhoneSummary { appearance: UserSummary { sip, device }, line, link, forwarded_to, calls, .. } = phone;
        self.forwardings.write().extend(forwarded_to.map(|destination| (entry, destination)));
        let searched = [&*sip, &device, &line].join("\n").to_ascii_lowercase().into();
        Some(SessionSummary { user, serial, sip, device, searched, link, calls_count: calls.len() })
    }

    /// Whether a call rings at a user's phone, also beside another one. `user`: from [`user_hash`].
    pub fn is_ringing(&self, user: u64) -> bool {
        self.ringing.read().range((user, 0)..=(user, u64::MAX)).next().is_some()
    }

    /// The addresses of those of these users whose phones ring. `users`: from [`user_hash`], sorted.
    pub fn ringing_among(&self, users: &[u64]) -> BTreeSet<String> {
        let ringing = self.ringing.read();
        ringing.iter().filter(|((user, _), _)| users.binary_search(user).is_ok()).map(|(_, sip)| sip.clone()).collect()
    }

    /// Where a user's calls are forwarded, according to the session that has changed last. `user`: from [`user_hash`].
    pub fn forwarding_of(&self, user: u64) -> Option<String> {
        let forwardings = self.forwardings.read();
        let (_, destination) = forwardings.range((user, 0)..=(user, u64::MAX)).next_back()?;
        Some(destination.clone())
    }

    /// Whether a user's phone is forwarded or has do not disturb, also during a call. `None`: no session has read that.
    pub fn is_away(&self, user: u64) -> Option<bool> {
        self.away.read().range((user, 0)..=(user, u64::MAX)).map(|(_, is_away)| *is_away).max()
    }

    /// The state at the last refresh. `user`: from [`user_hash`].
    pub fn state_of(&self, user: Option<u64>) -> PhoneState {
        let busiest = |user| self.states.read().range((user, 0)..=(user, u64::MAX)).map(|(_, state)| *state).max();
        user.and_then(busiest).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phone_is_as_busy_as_its_busiest_call() {
        let state = |calls: &[&str], rest: &str| {
            let calls: Vec<String> =
                calls.iter().enumerate().map(|(n, local)| format!("\"{n}\":{{\"local\":\"{local}\"}}")).collect();
            let json = format!("{{\"appearance\":{{\"sip\":\"sip:a@b\"}},\"calls\":{{{}}},{rest}}}", calls.join(","));
            serde_json::from_str::<PhoneSummary>(&json).unwrap().state()
        };
        let well = "\"monitors\":[1],\"is_out_of_service\":false";
        assert_eq!(state(&[], well), PhoneState::Idle);
        assert_eq!(state(&["alerting"], well), PhoneState::Ringing);
        assert_eq!(state(&["alerting", "hold"], well), PhoneState::InCall);
        let undisturbed = format!("{well},\"is_do_not_disturb\":true");
        assert_eq!(
            (state(&[], &undisturbed), state(&["hold"], &undisturbed)),
            (PhoneState::DoNotDisturb, PhoneState::InCall)
        );
        for doubt in ["\"has_unread_settings\":true", "\"monitor_refusal\":{}"] {
            assert_eq!(state(&[], &format!("{well},{doubt}")), PhoneState::Unknown);
        }
        assert_eq!(state(&[], "\"monitors\":[],\"is_out_of_service\":false"), PhoneState::Unknown);
        assert_eq!(state(&["connected"], "\"monitors\":[1],\"is_out_of_service\":true"), PhoneState::NotConnected);
    }
}
