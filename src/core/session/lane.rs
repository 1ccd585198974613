//! Sends events to the client as INFO requests, and handles the responses.
//!
//! Events leave in order. If the client answers events, only one is in flight, and its response decides the next step:
//!
//! | response | the session |
//! |---|---|
//! | 2xx, or none in time | sends the next event |
//! | 404, 410, 481 | ends, because the dialog is gone |
//! | 430 | sends the event again after the route has been repaired |
//! | 408, 480, 503, 504 | sends the event again after a back-off |
//! | any other final one | notes the status, and sends the next event |

use std::collections::VecDeque;

use lyncpin_protocol::csta::{Event, EventBody, Payload};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

use super::call::Calls;
use super::config::{T1_MS, TIMER_F_MS};
use super::effect::{Effect, EndReason, Note};
use super::pbx::hide_trunk;
use super::reconcile::catch_up;
use super::request::xml;
use super::{Context, LyncClient};
use crate::dialog::outbox::{InFlight, Lane, Outgoing, REST_TOTAL_MAX_MS, UNANSWERED_IN_A_ROW_MAX, WAITING_MAX};

/// The first and the longest delay after a temporary failure.
const REST_MIN_MS: u64 = 1_000;
const REST_MAX_MS: u64 = 16_000;
/// Most requests sent in one step to a client that does not answer: more than can wait.
const SENT_AT_ONCE_MAX: usize = 4 * WAITING_MAX;

impl LyncClient {
    /// One INFO for each of the client's monitors.
    pub(super) fn enqueue(&mut self, cx: Context<'_>, line: &str, mut event: EventBody, effects: &mut Vec<Effect>) {
        let is_hidden = matches!(event, EventBody::ServiceInitiated { .. })
            && !cx.config.switches(&self.dialog.user_agent).service_initiated;
        if is_hidden {
            return;
        }

        event.for_each_device_mut(|device| hide_trunk(line, device));
        let mut fits = true;
        for monitor in &self.monitors {
            let xref = monitor.xref.clone();
            fits &= self.outbox.push(Outgoing::Event { xref, body: Box::new(event.clone()) });
        }
        if !fits {
            effects.push(Effect::Note(Note::OutboxOverflow));
        }
    }

    /// One INFO for one monitor.
    pub(super) fn enqueue_for(&mut self, xref: &str, line: &str, mut event: EventBody, effects: &mut Vec<Effect>) {
        event.for_each_device_mut(|device| hide_trunk(line, device));
        if !self.outbox.push(Outgoing::Event { xref: xref.to_owned(), body: Box::new(event) }) {
            effects.push(Effect::Note(Note::OutboxOverflow));
        }
    }

    /// Drops the events of a stopped monitor, even one that waits for its next attempt.
    pub(super) fn drop_events_of(&mut self, gone: &str) {
        self.outbox.drop_events(|outgoing| matches!(outgoing, Outgoing::Event { xref, .. } if xref == gone));
        if self.outbox.returned.is_none() && !matches!(self.outbox.lane, Lane::Resting { .. }) {
            self.skip_reserved_cseq();
        }
    }

    /// Sends waiting events: the next one to a client that answers events, all of them to any other.
    pub(super) fn flush(&mut self, cx: Context<'_>, line: &str, calls: &Calls, effects: &mut Vec<Effect>) {
        if self.outbox.is_flow_lost && matches!(self.outbox.lane, Lane::Idle | Lane::InFlight(_)) {
            self.repeat_unanswered(cx, line, effects);
        }
        for _ in 0..SENT_AT_ONCE_MAX {
            if self.outbox.lane != Lane::Idle {
                return;
            }
            if self.outbox.is_stale && !self.monitors.is_empty() && !self.outbox.has_call_events() {
                self.catch_up_after_overflow(cx, line, calls, effects);
            }
            let Some(outgoing) = self.outbox.pop() else { return };
            self.send(cx, line, outgoing, effects);
        }
    }

    /// Queues the events that lead from the client's view to the present calls, as many as fit. The rest
    /// follows after these.
    fn catch_up_after_overflow(&mut self, cx: Context<'_>, line: &str, calls: &Calls, effects: &mut Vec<Effect>) {
        let mut events = catch_up(line, &self.reported_calls, calls);
        let room = self.outbox.room() / self.monitors.len();
        self.outbox.is_stale = events.len() > room;
        events.truncate(room);
        effects.push(Effect::Note(Note::Reconciled { events: events.len() }));
        let is_stale = std::mem::take(&mut self.outbox.is_stale);
        for event in events {
            self.enqueue(cx, line, event, effects);
        }
        self.outbox.is_stale |= is_stale;
    }

    /// Skips a CSeq number that was reserved for an event, so that no other request uses it.
    pub(super) fn skip_reserved_cseq(&mut self) {
        if std::mem::take(&mut self.outbox.is_numbered) {
            self.dialog.local_cseq += 1;
        }
    }

    fn send(&mut self, cx: Context<'_>, line: &str, outgoing: Outgoing, effects: &mut Vec<Effect>) {
        match outgoing {
            Outgoing::RepairRoute => self.skip_reserved_cseq(),
            _ => self.outbox.is_numbered = false,
        }
        let wait_ms = match &outgoing {
            Outgoing::RepairRoute => TIMER_F_MS,
            _ if self.outbox.is_in_doubt() => cx.config.event_wait_ms.min(T1_MS),
            _ => cx.config.event_wait_ms,
        };
        let flight = InFlight { cseq: self.next_cseq(&outgoing), outgoing, wait_until: cx.now.after_ms(wait_ms) };
        self.write(cx, line, &flight, effects);
        self.start_keepalive(cx);

        if self.outbox.is_answering || flight.outgoing == Outgoing::RepairRoute {
            self.outbox.lane = Lane::InFlight(flight);
        } else {
            self.forget_arrived(cx, effects);
            self.outbox.leave_unanswered(flight);
        }
    }

    /// Sends a request with its own number, for the first time or again. `local_cseq` never decreases.
    fn write(&mut self, cx: Context<'_>, line: &str, flight: &InFlight, effects: &mut Vec<Effect>) {
        let highest = self.dialog.local_cseq;
        self.dialog.local_cseq = flight.cseq - 1;
        let (message, next_hop) = match &flight.outgoing {
            Outgoing::Event { xref, body } => {
                // The client's view changes once for each event: not for further monitors, and not for a retransmission.
                let is_first = self.monitors.first().is_some_and(|monitor| monitor.xref == *xref);
                if is_first && flight.cseq > highest {
                    self.reported_calls.apply(line, body);
                }
                let xml = self.event_xml(xref, body);
                self.dialog.request("INFO", cx.config, Some(&xml), true)
            }
            Outgoing::KeepAlive => self.dialog.request("INFO", cx.config, None, true),
            Outgoing::RepairRoute => self.dialog.request("UPDATE", cx.config, None, false),
        };
        self.dialog.local_cseq = self.dialog.local_cseq.max(highest);
        effects.push(Effect::Send { message, next_hop });
    }

    /// Drops unanswered events that count as delivered: their flow is still open after a while.
    pub(super) fn forget_arrived(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let is_known = self.outbox.is_answering || self.outbox.unanswered_in_a_row >= UNANSWERED_IN_A_ROW_MAX;
        if self.outbox.forget_arrived(cx.now) && !is_known {
            self.note_unanswered(effects);
        }
    }

    fn note_unanswered(&mut self, effects: &mut Vec<Effect>) {
        effects.push(Effect::Note(Note::EventUnanswered));
        if self.outbox.is_silent_now() {
            effects.push(Effect::Note(Note::AnswersNoEvents));
        }
    }

    fn event_xml(&self, xref: &str, body: &EventBody) -> String {
        let monitor = self.monitors.iter().find(|monitor| monitor.xref == xref).or(self.monitors.first());
        let namespace = monitor.map_or("", |monitor| monitor.namespace.as_str());
        xml(&Payload::Event(Event { xref: xref.to_owned(), body: body.clone() }), namespace)
    }

    /// Sends unanswered requests again after a restart or a lost flow, in order, each with its CSeq, branch and
    /// bytes. The client answers a known one as a retransmission and accepts any other as new. An UPDATE is
    /// replaced by a new one, because it must show the present state of the session.
    fn repeat_unanswered(&mut self, cx: Context<'_>, line: &str, effects: &mut Vec<Effect>) {
        self.outbox.is_flow_lost = false;
        let mut unanswered = VecDeque::new();
        for sent in &self.outbox.unanswered {
            if let Some(again) = self.retransmission(cx, sent) {
                unanswered.push_back(again);
            }
        }
        let in_flight = match &self.outbox.lane {
            Lane::InFlight(flight) => self.retransmission(cx, flight),
            _ => None,
        };

        for sent in &unanswered {
            self.write(cx, line, sent, effects);
        }
        self.outbox.unanswered = unanswered;
        self.outbox.lane = Lane::Idle;
        match in_flight {
            Some(flight) if flight.outgoing == Outgoing::RepairRoute => self.send(cx, line, flight.outgoing, effects),
            Some(flight) => {
                self.write(cx, line, &flight, effects);
                self.outbox.lane = Lane::InFlight(flight);
            }
            None => {}
        }
    }

    /// The same request with a new time-out. `None`: its monitor has stopped, or it is outdated.
    fn retransmission(&self, cx: Context<'_>, sent: &InFlight) -> Option<InFlight> {
        if !self.is_wanted(&sent.outgoing) || self.outbox.is_outdated(sent) {
            return None;
        }
        Some(InFlight { wait_until: cx.now.after_ms(cx.config.event_wait_ms), ..sent.clone() })
    }

    /// Whether any of our requests has no answer yet.
    pub fn has_unanswered(&self) -> bool {
        matches!(self.outbox.lane, Lane::InFlight(_)) || !self.outbox.unanswered.is_empty()
    }

    /// Whether the next event must use the flow of those before it. They have no answers, so only that keeps
    /// the order.
    pub fn is_in_series(&self) -> bool {
        !self.outbox.is_answering && !self.outbox.unanswered.is_empty()
    }

    /// Whether the event in flight has timed out.
    pub fn is_event_overdue(&self, now: Timestamp) -> bool {
        matches!(&self.outbox.lane, Lane::InFlight(flight) if flight.wait_until <= now)
    }

    /// Whether an event waits because the client could not be reached.
    pub fn is_held_back(&self) -> bool {
        matches!(self.outbox.lane, Lane::Held | Lane::Resting { .. })
    }

    /// The client can be reached again: a request of the dialog was received, or a flow is open.
    pub(super) fn note_reachable(&mut self) {
        let has_used_up_retries = matches!(self.outbox.lane, Lane::Held) && self.outbox.rested_ms > 0;
        if has_used_up_retries || matches!(self.outbox.lane, Lane::Resting { .. }) {
            self.outbox.release();
        }
    }

    /// Handles a final response.
    pub(super) fn on_response(
        &mut self,
        cx: Context<'_>,
        status: u16,
        cseq: u32,
        response: &Message,
        effects: &mut Vec<Effect>,
    ) {
        if self.on_refresh_answered(cx, cseq, status, response, effects) {
            return;
        }

        let is_in_flight = matches!(&self.outbox.lane, Lane::InFlight(flight) if flight.cseq == cseq);
        if !is_in_flight {
            self.on_late_answer(cx, status, cseq, response, effects);
            // A request in flight outlasts its monitor, and may have been taken back now.
            let mut returned = std::mem::take(&mut self.outbox.returned_next);
            returned.retain(|outgoing| self.is_wanted(outgoing));
            self.outbox.returned_next = returned;
            return;
        }

        let Lane::InFlight(flight) = std::mem::take(&mut self.outbox.lane) else { return };
        if flight.outgoing != Outgoing::RepairRoute {
            self.on_answer(cx, status, response, flight, effects);
        } else if status >= 300 || self.dialog.refreshed_by(response, cx.config, cx.now).is_err() {
            self.bye(cx, EndReason::RouteLost, effects);
        }
    }

    /// Handles a response to a request that is no longer in flight.
    fn on_late_answer(
        &mut self,
        cx: Context<'_>,
        status: u16,
        cseq: u32,
        response: &Message,
        effects: &mut Vec<Effect>,
    ) {
        match status {
            200..=299 => self.outbox.answered(cseq),
            // The dialog is gone, not only the request.
            404 | 410 | 481 => effects.push(Effect::End(EndReason::Gone)),
            // 408 is not among these: a proxy sends it for a client that does not answer, and the event may
            // have been delivered.
            430 | 480 | 503 | 504 => match self.outbox.take_back(cseq) {
                Some(outgoing) if self.outbox.lane == Lane::Idle => {
                    let flight = InFlight { cseq, outgoing, wait_until: cx.now };
                    self.on_answer(cx, status, response, flight, effects);
                }
                Some(outgoing) => self.outbox.returned_next.push_front(outgoing),
                // The next event would fail in the same way.
                None if status == 430 && self.outbox.lane == Lane::Idle => self.on_flow_failed(cx, response, None),
                None => {}
            },
            _ => {}
        }
    }

    /// Handles the response to an event. `tests/scripts/session/08-answers-to-events.txt` shows each case.
    fn on_answer(
        &mut self,
        cx: Context<'_>,
        status: u16,
        response: &Message,
        flight: InFlight,
        effects: &mut Vec<Effect>,
    ) {
        match status {
            200..=299 => self.outbox.answered(flight.cseq),
            404 | 410 | 481 => effects.push(Effect::End(EndReason::Gone)),
            430 => self.on_flow_failed(cx, response, Some(flight.outgoing)),
            408 | 480 | 503 | 504 => self.rest(cx, flight.outgoing),
            401 | 403 | 407 => effects.push(Effect::Note(Note::NotTrusted { status })),
            _ => effects.push(Effect::Note(Note::EventDisliked { status })),
        }
    }

    /// 430 Flow Failed (MS-SIPRE 3.7.5): the header names the side that repairs the route. `outgoing` was not
    /// delivered and is sent again.
    pub(super) fn on_flow_failed(&mut self, cx: Context<'_>, response: &Message, outgoing: Option<Outgoing>) {
        let action = response.headers.get("P-Dialog-Recovery-Action").unwrap_or_default().to_ascii_lowercase();
        let is_ours = action.contains("dialog-route-set-update") && !action.contains("registration-route-set-update");
        if is_ours && self.outbox.is_repaired {
            // The repair did not help, so the next one is delayed.
            self.outbox.is_repaired = false;
            if let Some(outgoing) = outgoing {
                self.rest(cx, outgoing);
            }
            return;
        }

        if let Some(outgoing) = outgoing
            && self.is_wanted(&outgoing)
        {
            self.outbox.returned = Some(outgoing);
        }
        if is_ours {
            self.outbox.is_repaired = true;
            self.outbox.waiting.push_front(Outgoing::RepairRoute);
        } else {
            self.outbox.lane = Lane::Held;
            self.outbox.rested_ms = 0;
        }
    }

    pub(super) fn on_undeliverable(&mut self, cx: Context<'_>, cseq: u32, effects: &mut Vec<Effect>) {
        match std::mem::take(&mut self.outbox.lane) {
            Lane::InFlight(flight) if flight.cseq == cseq => match flight.outgoing {
                Outgoing::RepairRoute => effects.push(Effect::End(EndReason::RouteLost)),
                outgoing if self.is_wanted(&outgoing) => {
                    self.dialog.local_cseq = cseq - 1;
                    self.outbox.is_numbered = true;
                    self.rest(cx, outgoing);
                }
                _ => {}
            },
            lane => {
                self.outbox.lane = lane;
                if self.outbox.unanswered.iter().any(|sent| sent.cseq == cseq) {
                    // All of them are sent again. A keep-alive after them shows whether they are delivered.
                    self.outbox.is_flow_lost = true;
                    if self.outbox.lane == Lane::Idle {
                        self.rest(cx, Outgoing::KeepAlive);
                    }
                }
            }
        }
    }

    /// Whether the event's monitor still exists.
    pub(super) fn is_wanted(&self, outgoing: &Outgoing) -> bool {
        match outgoing {
            Outgoing::Event { xref, .. } => self.monitors.iter().any(|monitor| monitor.xref == *xref),
            Outgoing::KeepAlive | Outgoing::RepairRoute => true,
        }
    }

    /// Sends the same event again later. After 64 s in all, it is held until the client can be reached.
    fn rest(&mut self, cx: Context<'_>, outgoing: Outgoing) {
        if !self.is_wanted(&outgoing) {
            return;
        }
        let rest_ms = (self.outbox.rested_ms + REST_MIN_MS).min(REST_MAX_MS);
        if self.outbox.rested_ms + rest_ms > REST_TOTAL_MAX_MS {
            self.outbox.returned = Some(outgoing);
            self.outbox.lane = Lane::Held;
            return;
        }
        self.outbox.rested_ms += rest_ms;
        self.outbox.lane = Lane::Resting { until: cx.now.after_ms(rest_ms), outgoing };
    }

    pub(super) fn tick_outbox(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.outbox.deadline().is_none_or(|at| cx.now < at) {
            return;
        }
        match std::mem::take(&mut self.outbox.lane) {
            Lane::InFlight(InFlight { outgoing: Outgoing::RepairRoute, .. }) => {
                self.bye(cx, EndReason::RouteLost, effects);
            }
            // The event was delivered: the transport is reliable, and `Input::FlowLost` reports a lost flow.
            Lane::InFlight(flight) => {
                self.note_unanswered(effects);
                self.outbox.leave_unanswered(flight);
            }
            Lane::Resting { outgoing, .. } => self.outbox.returned = Some(outgoing),
            lane @ (Lane::Idle | Lane::Held) => self.outbox.lane = lane,
        }
    }
}
