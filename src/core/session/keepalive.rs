//! Keep-alives and session refreshes, which show both sides that the dialog exists. It is the only request of ours for
//! which no record is written: for ten thousand idle sessions, each node would write more than two gigabytes a minute.
//! After a restart, the session skips the CSeq numbers that may have been used since, which RFC 3261 §12.2.2 allows.
//!
//! A restart writes no record either. The time since the record shows how many of the skipped numbers earlier owners can have
//! used, so keep-alives continue with the next of them. Every other request is recorded, and relies on no clock.

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

use super::config::SessionConfig;
use super::effect::{Effect, EndReason, NextHop};
use super::input::Input;
use super::{Context, LyncClient, Session};
use crate::dialog::Refresh;
use crate::dialog::outbox::{InFlight, Lane, Outgoing};
use crate::dialog::session_timer::{Agreed, Refresher};
use crate::dialog::transaction::timeout_at;

/// After this many keep-alives without a record, the next one is recorded. Session refreshes write the record
/// every few minutes anyway.
pub const UNRECORDED_MAX: u32 = 100;
/// The former owner's time may have been ahead by this much.
const SKEW_MS: u64 = 1_000;

impl Session {
    /// Whether the record must be written before the effects of the last step are carried out.
    pub fn is_to_be_recorded(&self) -> bool {
        self.is_to_be_recorded
    }

    /// Whether this node must first confirm that it owns the session, also if no record is written. Otherwise a node
    /// that has not noticed that it was fenced would answer from an old state.
    pub fn is_to_be_confirmed(&self) -> bool {
        self.is_to_be_confirmed
    }

    /// Whether the node's lease is enough to carry out the effects of the last step.
    pub fn needs_lease_only(&self) -> bool {
        !self.is_to_be_recorded && !self.is_to_be_confirmed
    }

    /// Decides before a step whether it must be recorded. A keep-alive of an idle session, or its answer,
    /// changes nothing that a restarted session needs.
    pub(super) fn decide_whether_to_record(&mut self, now: Timestamp, input: &Input) {
        let is_only_timer = matches!(input, Input::Tick) && now < self.deadline_of_others();
        self.is_to_be_recorded = true;
        self.is_to_be_confirmed = false;
        if let Some(client) = &mut self.client
            && client.is_idle_keepalive(input, is_only_timer)
        {
            self.is_to_be_recorded = false;
            client.unrecorded += u32::from(is_only_timer);
        }
    }
}

impl LyncClient {
    /// The BYE of a node that has only a copy of the record. Its CSeq lies above every number that the owner may have
    /// used, also after a takeover that the copy has missed.
    pub fn bye_from_copy(&mut self, config: &SessionConfig) -> (Message, NextHop) {
        self.dialog.local_cseq = self.dialog.local_cseq.saturating_add(100 * UNRECORDED_MAX);
        self.dialog.request("BYE", config, None, true)
    }

    pub(super) fn start_keepalive(&mut self, cx: Context<'_>) {
        self.keepalive_at = interval_ms(cx.config).map(|interval| cx.now.after_ms(interval));
        self.keepalive_s = cx.config.keepalive_s;
    }

    /// Makes the next keep-alive due at once. It is recorded, because no later owner could infer it from the time.
    pub fn hasten_keepalive(&mut self, now: Timestamp) {
        self.keepalive_at = Some(now);
        self.unrecorded = UNRECORDED_MAX;
    }

    /// The number of a new request. Only a keep-alive may use one of those that a restart has skipped.
    pub(super) fn next_cseq(&mut self, outgoing: &Outgoing) -> u32 {
        let unused = self.unused_cseq.filter(|_| *outgoing == Outgoing::KeepAlive);
        self.unused_cseq = unused.map(|cseq| cseq + 1);
        unused.unwrap_or(self.dialog.local_cseq + 1)
    }

    pub(super) fn tick_keepalive(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.keepalive_at.is_none_or(|at| cx.now < at) {
            return;
        }
        self.start_keepalive(cx);
        self.forget_arrived(cx, effects);
        if !self.outbox.waiting.contains(&Outgoing::KeepAlive) {
            self.outbox.push(Outgoing::KeepAlive);
        }
    }

    /// Whether the input only sends a keep-alive of an idle session, or answers one. `is_only_timer`: no other deadline has passed.
    fn is_idle_keepalive(&self, input: &Input, is_only_timer: bool) -> bool {
        if !self.outbox.is_quiet() {
            return false;
        }
        match (input, &self.outbox.lane) {
            (Input::Tick, Lane::Idle) => self.unrecorded < UNRECORDED_MAX && is_only_timer,
            (Input::Response { message }, Lane::InFlight(InFlight { cseq, outgoing: Outgoing::KeepAlive, .. })) => {
                let Ok(answered) = message.headers.cseq() else { return false };
                let is_accepted = answered.number == *cseq && matches!(message.status(), Some(200..=299));
                // The first answer is recorded: it shows that this client answers.
                is_accepted && self.outbox.is_answering
            }
            _ => false,
        }
    }

    /// After a restart or a takeover: continues after the numbers that keep-alives may have used, at the same
    /// interval.
    pub(super) fn resume_keepalive(&mut self, cx: Context<'_>) {
        let Some(at) = self.keepalive_at else { return };
        if matches!(&self.outbox.lane, Lane::InFlight(InFlight { outgoing: Outgoing::KeepAlive, .. })) {
            self.outbox.lane = Lane::Idle;
        }
        let recorded_cseq = self.dialog.local_cseq;
        let may_have_sent = self.outbox.lane == Lane::Idle && !self.outbox.is_numbered;
        if may_have_sent {
            self.dialog.local_cseq = recorded_cseq.saturating_add(UNRECORDED_MAX);
        }
        self.unrecorded = UNRECORDED_MAX;
        self.keepalive_at = None;
        let Some(interval) = interval_ms(cx.config) else { return };

        let passed = cx.now.after_ms(SKEW_MS).ms_from(at).div_ceil(interval);
        self.keepalive_at = Some(at.after_ms(passed * interval));
        let has_same_pace = std::mem::replace(&mut self.keepalive_s, cx.config.keepalive_s) == cx.config.keepalive_s;
        if may_have_sent
            && has_same_pace
            && let Ok(passed @ ..UNRECORDED_MAX) = u32::try_from(passed)
        {
            self.unrecorded = passed;
            self.unused_cseq = recorded_cseq.checked_add(passed + 1);
        }
    }
}

/// `None`: switched off.
fn interval_ms(config: &SessionConfig) -> Option<u64> {
    if config.keepalive_s == 0 {
        return None;
    }
    Some(u64::from(config.keepalive_s) * 1000)
}

// Session refresh, if the gateway is the refresher (RFC 4028 §10): an UPDATE after half of the interval.

impl LyncClient {
    /// When to refresh. `None` while an event is being sent: if it has to be repeated under its number, that
    /// number must still be our latest one.
    pub(super) fn refresh_deadline(&self) -> Option<Timestamp> {
        if self.outbox.lane != Lane::Idle || self.outbox.is_numbered {
            return None;
        }
        self.dialog.refresh.map(|refresh| refresh.at)
    }

    pub(super) fn tick_refresh(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.refresh_deadline().is_none_or(|at| cx.now < at) {
            return;
        }
        let (message, next_hop) = self.dialog.request("UPDATE", cx.config, None, true);
        // Repeated without an answer, until the session ends.
        self.dialog.refresh = Some(Refresh { at: timeout_at(cx.now), open_cseq: Some(self.dialog.local_cseq) });
        effects.push(Effect::Send { message, next_hop });
    }

    /// False when this is no answer to a refresh.
    pub(super) fn on_refresh_answered(
        &mut self,
        cx: Context<'_>,
        cseq: u32,
        status: u16,
        response: &Message,
        effects: &mut Vec<Effect>,
    ) -> bool {
        let Some(refresh) = &mut self.dialog.refresh else { return false };
        if refresh.open_cseq != Some(cseq) {
            return false;
        }
        refresh.open_cseq = None;

        match status {
            // Err: its Contact or route set cannot be read, and the old ones stay.
            200..=299 => drop(self.dialog.refreshed_by(response, cx.config, cx.now)),
            404 | 410 | 481 => effects.push(Effect::End(EndReason::Gone)),
            // The client has the dialog but does not support UPDATE: the session continues without a timer.
            405 | 501 => self.dialog.expire_as(None, cx.config, cx.now),
            422 => self.on_interval_too_small(cx, response),
            430 => self.on_flow_failed(cx, response, None),
            _ => {}
        }
        true
    }

    /// Repeats the refresh at once with the client's Min-SE, if that is longer than the agreed interval.
    fn on_interval_too_small(&mut self, cx: Context<'_>, response: &Message) {
        let Ok(Some(interval_s)) = response.headers.min_se() else { return };
        let Some(agreed_s) = self.dialog.session_expires_s else { return };
        if interval_s <= agreed_s {
            return;
        }

        let expires_at = self.dialog.expires_at;
        let agreed = Agreed { interval_s, refresher: Refresher::Uas };
        self.dialog.expire_as(Some(agreed), cx.config, cx.now);
        // The session is not refreshed before the client has confirmed it.
        self.dialog.expires_at = expires_at;
        self.dialog.refresh = Some(Refresh { at: cx.now, open_cseq: None });
    }
}
