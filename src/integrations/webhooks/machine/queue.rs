//! The events that wait for one receiver.
//!
//! ```text
//! push ─▶ behind an earlier event of its call ─▶ ready ─▶ in flight ─▶ settled: delivered
//!                                                  ▲          │ failed
//!                                                  └─ back-off ┘
//! too old, or too many, and not in flight ───────────────────────────▶ settled: late or dropped
//! ```
//!
//! The events stay in the outbox until they are settled. So another node rebuilds the queue from there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_config::{WebhookEvent, Webhooks};
use lyncpin_protocol::id::Timestamp;

use super::{Attempt, Report};

/// In each [`Lane`]: 80 events a second, if the receiver answers in 200 ms.
const IN_FLIGHT_MAX: usize = 16;
/// After this time, "ringing" and "answered" would mislead.
const LIVE_MS: u64 = 30_000;
const BEHIND_MS: u64 = 300_000;
/// Between the attempts for one event.
const RETRY: Backoff = Backoff { first_ms: 1_000, ceiling_ms: 300_000 };
/// Between all requests to a receiver that is busy or does not answer.
const PROBE: Backoff = Backoff { first_ms: 1_000, ceiling_ms: 10_000 };
const RETRY_AFTER_MAX_MS: u64 = 3_600_000;

/// An entry of the outbox, without its content. Ordered by age.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Event {
    pub at: Timestamp,
    pub kind: WebhookEvent,
    pub call: Arc<str>,
    pub key: Arc<str>,
}

/// Each has its own requests in flight. So a backlog delays no ringing, and refused events delay no others.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lane {
    Live,
    Ends,
    Retries,
}

#[derive(Default)]
struct Call {
    /// Never empty. Only the first one is sent.
    events: Vec<Arc<Event>>,
    /// The number of failed attempts to deliver the first event.
    failures: u32,
    retry_at: Timestamp,
}

#[derive(Default)]
pub(crate) struct Queue {
    events_max: usize,
    keep_ms: u64,
    calls: BTreeMap<Arc<str>, Call>,
    /// All events of calls in progress.
    live: BTreeSet<Arc<Event>>,
    /// All other events.
    ends: BTreeSet<Arc<Event>>,
    /// By lane. The event with the fewest failures is next.
    ready: [BTreeSet<(u32, Arc<Event>)>; 3],
    /// By lane.
    in_flight: [BTreeSet<Arc<Event>>; 3],
    backing_off: BTreeSet<(Timestamp, Arc<Event>)>,
    /// While the receiver is busy or does not answer: the number of the next request, and its time.
    probe: Option<(u32, Timestamp)>,
    /// A failed retry pauses the others. Otherwise a receiver that refuses everything would be flooded.
    retries_from: Timestamp,
    completed: Vec<Arc<str>>,
    report: Report,
}

impl Lane {
    fn for_event(event: &Event, failures: u32) -> Self {
        match (failures, event.kind) {
            (1.., _) => Self::Retries,
            (0, kind) if kind.is_end() => Self::Ends,
            (0, _) => Self::Live,
        }
    }
}

impl Queue {
    /// `report`: the last one of the previous queue.
    pub fn new(settings: &Webhooks, report: Report) -> Self {
        Self { events_max: settings.events_max, keep_ms: settings.keep_ms(), report, ..Self::default() }
    }

    /// The events of a call are sent in the order in which they are pushed.
    pub fn push(&mut self, event: Arc<Event>) {
        let all = if event.kind.is_end() { &mut self.ends } else { &mut self.live };
        if all.insert(event.clone()) {
            let call = self.calls.entry(event.call.clone()).or_default();
            call.events.push(event.clone());
            if call.events.len() == 1 {
                self.make_ready(event);
            }
        }
    }

    /// The next event to send. The caller passes it to [`Self::finish`] or [`Self::complete`].
    pub fn poll(&mut self, now: Timestamp) -> Option<Arc<Event>> {
        self.expire(now);
        self.end_back_offs(now);
        if self.report.is_gone || now < self.report.held_until || self.probe.is_some_and(|(_, at)| now < at) {
            return None;
        }
        let lanes = [Lane::Live, Lane::Ends].into_iter().chain((now >= self.retries_from).then_some(Lane::Retries));
        let mut with_room = lanes.map(|lane| lane as usize).filter(|lane| self.in_flight[*lane].len() < IN_FLIGHT_MAX);
        let (lane, (_, event)) = with_room.find_map(|lane| Some((lane, self.ready[lane].pop_first()?)))?;
        self.in_flight[lane].insert(event.clone());
        self.probe = self.probe.map(|(nth, _)| probe(nth.saturating_add(1), now));
        Some(event)
    }

    pub fn finish(&mut self, event: &Arc<Event>, attempt: &Attempt, now: Timestamp) {
        let is_unavailable = matches!(attempt, Attempt::Busy { .. } | Attempt::Unanswered { .. });
        self.probe = is_unavailable.then_some(self.probe.unwrap_or(probe(1, now)));
        match attempt {
            Attempt::Accepted => {
                self.report.delivered += 1;
                self.report.failures_in_a_row = 0;
                return self.complete(event);
            }
            Attempt::Busy { retry_after_ms, .. } => {
                let until = now.after_ms(retry_after_ms.unwrap_or(PROBE.first_ms).min(RETRY_AFTER_MAX_MS));
                self.report.held_until = self.report.held_until.max(until);
            }
            Attempt::Gone => self.report.is_gone = true,
            Attempt::Refused { .. } | Attempt::Unanswered { .. } => {}
        }
        self.report.note_failure(&attempt.to_string(), now);
        self.back_off(event, now);
    }

    /// Removes an event, wherever it is. The next one of its call becomes ready.
    pub fn complete(&mut self, event: &Arc<Event>) {
        if !(self.live.remove(event) || self.ends.remove(event)) {
            return;
        }
        self.completed.push(event.key.clone());
        let Some(call) = self.calls.get_mut(&event.call) else { return };
        let was_first = call.events.first() == Some(event);
        call.events.retain(|other| other != event);
        if was_first {
            let lane = Lane::for_event(event, call.failures) as usize;
            self.ready[lane].remove(&(call.failures, event.clone()));
            self.in_flight[lane].remove(event);
            self.backing_off.remove(&(call.retry_at, event.clone()));
            call.failures = 0;
            match call.events.first().cloned() {
                Some(next) => self.make_ready(next),
                None => drop(self.calls.remove(&event.call)),
            }
        }
    }

    /// Ends all waiting: the receiver has passed a test, or has a new URL.
    pub fn resume(&mut self) {
        self.report.is_gone = false;
        self.report.failures_in_a_row = 0;
        self.report.held_until = Timestamp(0);
        self.probe = None;
        self.end_back_offs(Timestamp(u64::MAX));
    }

    /// The keys of the events that this receiver no longer needs, in the order in which they were settled.
    pub fn take_completed(&mut self) -> Vec<Arc<str>> {
        std::mem::take(&mut self.completed)
    }

    pub fn report(&self, now: Timestamp) -> Report {
        let is_behind = self.ends.first().is_some_and(|oldest| oldest.at.after_ms(BEHIND_MS) < now);
        Report { queued: (self.live.len() + self.ends.len()) as u64, is_behind, ..self.report.clone() }
    }

    fn make_ready(&mut self, event: Arc<Event>) {
        let failures = self.calls.get(&event.call).map_or(0, |call| call.failures);
        self.ready[Lane::for_event(&event, failures) as usize].insert((failures, event));
    }

    fn back_off(&mut self, event: &Arc<Event>, now: Timestamp) {
        let Some(call) = self.calls.get_mut(&event.call) else { return };
        let lane = Lane::for_event(event, call.failures);
        if lane == Lane::Retries {
            self.retries_from = now.after_ms(RETRY.first_ms);
        }
        self.in_flight[lane as usize].remove(event);
        call.failures += 1;
        call.retry_at = now.after_ms(RETRY.delay_ms(call.failures));
        self.backing_off.insert((call.retry_at, event.clone()));
    }

    fn end_back_offs(&mut self, until: Timestamp) {
        while self.backing_off.first().is_some_and(|(at, _)| *at <= until)
            && let Some((_, event)) = self.backing_off.pop_first()
        {
            self.make_ready(event);
        }
    }

    fn expire(&mut self, now: Timestamp) {
        while let Some(event) = self.expired(&self.live, LIVE_MS, now) {
            self.report.late += 1;
            self.complete(&event);
        }
        while let Some(event) = self.expired(&self.ends, self.keep_ms, now) {
            self.report.dropped += 1;
            self.report.dropped_at = Some(now);
            self.complete(&event);
        }
    }

    fn expired(&self, events: &BTreeSet<Arc<Event>>, keep_ms: u64, now: Timestamp) -> Option<Arc<Event>> {
        let is_full = events.len() > self.events_max;
        let mut expired = events.iter().take_while(|event| is_full || event.at.after_ms(keep_ms) < now);
        expired.find(|event| !self.in_flight.iter().any(|lane| lane.contains(*event))).cloned()
    }
}

fn probe(nth: u32, now: Timestamp) -> (u32, Timestamp) {
    (nth, now.after_ms(PROBE.delay_ms(nth)))
}
