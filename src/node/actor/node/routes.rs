//! The sessions that run here, and the messages that wait for one. [`routing`] decides.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::routing::{self, Sequence, SignIns};
use lyncpin_core::session::Session;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::session_handle::{LastFlows, SessionHandle, SessionMail};
use crate::actor::messages::SessionNotice;
use crate::actor::user_profile;

/// Maps each message to its session, for all connections of this node.
#[derive(Default)]
pub struct Routes {
    table: RwLock<Table>,
    sequence: AtomicU64,
    /// A task retries the waiting messages.
    pub(in crate::actor) is_ticking: AtomicBool,
    /// Notified when a session starts, stops or changes its owner.
    pub(in crate::actor) moved: Notify,
    /// Held during a switchover. Two at a time would offer a session twice.
    pub(in crate::actor) switchover: tokio::sync::Mutex<()>,
}

/// The router and the indexes of the running sessions, which share one lock.
#[derive(Default)]
pub(in crate::actor) struct Table {
    pub router: routing::Router<SessionHandle>,
    /// (user, epid, device) → session. A new sign-in at the same endpoint replaces the older session.
    endpoints: HashMap<Arc<str>, Endpoint>,
    /// The phone system of each running session, unless it is the default one.
    systems: HashMap<SessionId, Box<str>>,
    /// The sessions with a client, each after the fingerprint of its user's [key](user_profile::key).
    by_user: BTreeSet<(u64, SessionId)>,
}

/// The current session of one client endpoint, and the time of its sign-in.
struct Endpoint {
    session: SessionId,
    began: Timestamp,
    /// The user signed in at this process, so `began` is from its clock.
    has_begun_here: bool,
}

impl Endpoint {
    /// The commit of a sign-in can end after that of the client's next one, so the order of starts proves nothing. But a
    /// sign-in always replaces a resumed session, whose time may be from a clock that is ahead.
    fn is_later_than(&self, claimant: &Self) -> bool {
        self.began > claimant.began && (self.has_begun_here || !claimant.has_begun_here)
    }
}

/// The result of [`Routes::enter`].
pub struct Entered {
    pub last_flows: LastFlows,
    /// The session that must end, because a newer one uses the same endpoint. It can be the new session itself.
    pub superseded: Option<SessionHandle>,
}

impl Routes {
    /// Returns the sequence number of a message that has just arrived.
    pub fn next_sequence(&self) -> Sequence {
        Sequence(self.sequence.fetch_add(1, Ordering::Relaxed))
    }

    /// Registers a session, or its new address after a restart. `is_new`: the user has just signed in. If two
    /// sessions have the same endpoint, the one that began later stays.
    pub(crate) fn enter(&self, session: &Session, recipients: SessionMail, is_new: bool) -> Entered {
        let mut table = self.write();
        let previous = table.former(&session.id);
        let last_flows = previous.as_ref().map(|handle| handle.last_flows.clone()).unwrap_or_default();
        let handle = SessionHandle::new(Arc::new(recipients), last_flows.clone());
        if let Some(dialog) = dialog(session) {
            if let Some(flow) = table.router.started(&session.id, dialog, handle.clone()) {
                last_flows.set(flow);
            }
            table.by_user.insert(with_user(session));
        } else {
            table.router.started_without_dialog(&session.id, handle.clone());
        }
        table.set_system(session);
        let superseded = table.take_endpoint(session, handle, is_new);
        drop(table);
        self.moved.notify_waiters();
        Entered { last_flows, superseded }
    }

    /// Registers a call, or its new address after a restart.
    pub fn enter_call(&self, call: &SessionId, recipients: SessionMail) {
        let mut table = self.write();
        let _former = table.former(call);
        table.router.started_without_dialog(call, SessionHandle::new(Arc::new(recipients), LastFlows::default()));
        drop(table);
    }

    /// A response of a call is being sent. If its request was relayed, that is not repeated.
    pub fn answered(&self, call: &SessionId, now: Timestamp, flow: FlowId, response: &Message) {
        self.write().router.answered(call, now, flow, response);
    }

    pub fn has_relayed(&self) -> bool {
        self.read().router.has_relayed()
    }

    /// Sends a notice to every actor, in the order of their ids.
    pub fn notify_all(&self, notice: &SessionNotice) {
        let mut ids = self.ids();
        ids.sort_unstable();
        for id in &ids {
            if let Some(actor) = self.session(id) {
                actor.notify(notice.clone());
            }
        }
    }

    pub(crate) fn leave(&self, session: &Session) {
        let mut table = self.write();
        let _former = table.former(&session.id);
        table.router.stopped(&session.id, dialog(session).unwrap_or_default());
        table.systems.remove(&session.id);
        table.by_user.remove(&with_user(session));
        if let Some(endpoint) = endpoint_key(session)
            && table.endpoints.get(endpoint.as_str()).is_some_and(|held| held.session == session.id)
        {
            table.endpoints.remove(endpoint.as_str());
        }
        drop(table);
        self.moved.notify_waiters();
    }

    /// Removes a session like [`Routes::leave`], if it may start here again. Its last flow is kept for the answer to
    /// its pending request.
    pub(crate) fn rest(&self, session: &Session, flow: FlowId) {
        self.leave(session);
        if !session.is_watch() {
            self.write().router.keep_flow(&session.id, flow);
        }
    }

    /// For a session that has stopped here and now belongs to another node.
    pub(crate) fn forget_flow(&self, session: &SessionId) {
        self.write().router.forget_flow(session);
    }

    /// Removes a call, or a session whose record cannot be read.
    pub fn remove(&self, session: &SessionId) {
        let mut table = self.write();
        let _former = table.former(session);
        table.router.remove(session);
        table.systems.remove(session);
        drop(table);
    }

    pub fn sign_ins<T>(&self, with: impl FnOnce(&mut SignIns) -> T) -> T {
        with(&mut self.write().router.sign_ins)
    }

    pub fn session(&self, session: &SessionId) -> Option<SessionHandle> {
        self.read().router.running().get(session).cloned()
    }

    /// The session that a message belongs to. It may run here or not.
    pub(crate) fn session_of(&self, message: &Message) -> Option<SessionId> {
        self.read().router.session_of(message)
    }

    pub(crate) fn switches_over(&self, session: &SessionId, is_under_way: bool) {
        self.write().router.switches_over(session, is_under_way);
    }

    /// Whether the session runs here or is being switched over to another node.
    pub fn is_served(&self, session: &SessionId) -> bool {
        let table = self.read();
        table.router.running().contains_key(session) || table.router.is_switching_over(session)
    }

    /// The link has a new actor: its sessions bind again.
    pub(crate) fn bind_again(&self, link: &str) {
        for session in self.read().router.running().values() {
            session.notify(SessionNotice::BindAgain { link: link.into() });
        }
    }

    /// `key`: of the record of a phone page's user. `None`: any user may have chosen another phone.
    pub(crate) fn phone_chosen(&self, key: Option<&str>) {
        let users = key.map(|key| fingerprint(key.as_bytes())).map_or(0..=u64::MAX, |user| user..=user);
        let table = self.read();
        let first = (*users.start(), SessionId::new(""));
        for (_, id) in table.by_user.range(first..).take_while(|(user, _)| users.contains(user)) {
            if let Some(session) = table.router.running().get(id) {
                session.notify(SessionNotice::PhoneChosen);
            }
        }
    }

    /// The session controls another phone. A later sign-in at its endpoint must still replace it.
    pub(crate) fn phone_changed(&self, session: &Session, previous: &Appearance) {
        self.write().set_system(session);
        let Some(before) = endpoint_of(session, &previous.device) else { return };
        let Some(now) = endpoint_key(session) else { return };
        let mut table = self.write();
        if table.endpoints.get(before.as_str()).is_some_and(|held| held.session == session.id)
            && let Some(endpoint) = table.endpoints.remove(before.as_str())
        {
            table.endpoints.insert(now.into(), endpoint);
        }
    }

    /// Sessions that sent their last answer or last request to the client over this flow. Sorted by id, so that the
    /// simulator can repeat a run.
    pub(crate) fn sent_over(&self, flow: FlowId) -> Vec<SessionHandle> {
        let table = self.read();
        let running = table.router.running().iter();
        let mut sessions: Vec<_> = running.filter(|(_, session)| session.last_flows.have_sent_over(flow)).collect();
        sessions.sort_unstable_by_key(|(id, _)| *id);
        sessions.into_iter().map(|(_, session)| session.clone()).collect()
    }

    /// All sessions that run here, in no particular order.
    pub fn ids(&self) -> Vec<SessionId> {
        self.read().router.running().keys().cloned().collect()
    }

    /// The sessions of one phone system that run here, in no particular order.
    pub(crate) fn ids_of(&self, system: Option<&str>) -> Vec<SessionId> {
        let table = self.read();
        let is_meant = |id: &&SessionId| table.systems.get(*id).map(AsRef::as_ref) == system;
        table.router.running().keys().filter(is_meant).cloned().collect()
    }

    /// The session at this endpoint that `by` replaces. It began at the same time or earlier.
    pub(crate) fn older_at_endpoint(
        &self,
        endpoint: &str,
        by: &SessionId,
        started_at: Timestamp,
    ) -> Option<SessionHandle> {
        let table = self.read();
        let held = table.endpoints.get(endpoint)?;
        if held.session == *by || held.began > started_at {
            return None;
        }
        table.router.running().get(&held.session).cloned()
    }

    pub fn sessions_count(&self) -> usize {
        self.read().router.running().len()
    }

    /// Whether any messages are queued for their sessions.
    pub fn has_queued(&self) -> bool {
        self.read().router.has_queued()
    }

    /// Whether this is the first answer to its request on this connection. A relayed request can be answered
    /// more than once.
    pub(crate) fn may_answer(&self, now: Timestamp, flow: FlowId, response: &Message) -> bool {
        !self.has_relayed() || self.write().router.may_answer(now, flow, response)
    }

    /// Whether another node may have carried out this service.
    pub(crate) fn is_unresolved(&self, flow: FlowId, request: &Message) -> bool {
        self.has_relayed() && self.write().router.is_unresolved(flow, request)
    }

    /// Waits until `is_so` returns true, and checks it whenever a session has moved. False: not `within` this
    /// time.
    pub async fn until(&self, within: Duration, is_so: impl Fn() -> bool) -> bool {
        let started_at = Instant::now();
        loop {
            let moved = self.moved.notified();
            if is_so() {
                return true;
            }
            if tokio::time::timeout(within.saturating_sub(started_at.elapsed()), moved).await.is_err() {
                return is_so();
            }
        }
    }

    pub(in crate::actor) fn read(&self) -> RwLockReadGuard<'_, Table> {
        self.table.read()
    }

    pub(in crate::actor) fn write(&self) -> RwLockWriteGuard<'_, Table> {
        self.table.write()
    }
}

impl Table {
    /// Keep this until the table is unlocked. The last handle of an actor that has exited may drop messages, and each
    /// of them is routed again.
    fn former(&self, session: &SessionId) -> Option<SessionHandle> {
        self.router.running().get(session).cloned()
    }

    fn set_system(&mut self, session: &Session) {
        match session.appearance.system.as_deref() {
            Some(system) => self.systems.insert(session.id.clone(), system.into()),
            None => self.systems.remove(&session.id),
        };
    }

    /// Assigns the endpoint to the session. Returns the session that must end for it, which can be the new one.
    fn take_endpoint(&mut self, session: &Session, handle: SessionHandle, is_new: bool) -> Option<SessionHandle> {
        let endpoint = endpoint_key(session)?;
        let claimant = Endpoint { session: session.id.clone(), began: session.began, has_begun_here: is_new };
        let mut older = None;
        if let Some(held) = self.endpoints.get(endpoint.as_str())
            && held.session != session.id
            && let Some(holder) = self.router.running().get(&held.session)
        {
            if held.is_later_than(&claimant) {
                return Some(handle);
            }
            older = Some(holder.clone());
        }
        self.endpoints.insert(endpoint.into(), claimant);
        older
    }
}

fn with_user(session: &Session) -> (u64, SessionId) {
    (fingerprint(user_profile::key(&session.appearance.sip).as_bytes()), session.id.clone())
}

fn dialog(session: &Session) -> Option<(&str, &str)> {
    let dialog = &session.client.as_ref()?.dialog;
    Some((&dialog.call_id, &dialog.remote_tag))
}

/// `None` without an epid: a second computer of the user cannot be distinguished from an old endpoint.
pub(crate) fn endpoint_key(session: &Session) -> Option<String> {
    endpoint_of(session, &session.appearance.device)
}

fn endpoint_of(session: &Session, device: &str) -> Option<String> {
    let epid = session.client.as_ref()?.dialog.epid.as_deref()?;
    Some(format!("{}\n{epid}\n{device}", session.appearance.sip.to_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(began_ms: u64, has_begun_here: bool) -> Endpoint {
        Endpoint { session: SessionId::new(began_ms.to_string()), began: Timestamp(began_ms), has_begun_here }
    }

    #[test]
    fn a_sign_in_that_is_committed_late_does_not_replace_the_next_one() {
        let held = endpoint(5, true);
        assert_eq!([4, 5, 6].map(|began_ms| held.is_later_than(&endpoint(began_ms, true))), [true, false, false]);
    }

    #[test]
    fn only_a_sign_in_replaces_a_resumed_session_whose_clock_was_ahead() {
        let held = endpoint(9, false);
        assert_eq!([true, false].map(|is_new| held.is_later_than(&endpoint(5, is_new))), [false, true]);
    }
}
