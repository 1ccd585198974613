//! One row of the table. Its next request follows from its state alone, and it has one open at a time.

use std::sync::Arc;

use lyncpin_core::failover::server_choice::Presence;
use lyncpin_core::session::SNAPSHOT_RETRY_MS;
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{Event, EventBody, Failure, LocalState, Outcome};
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::cache::{Part, PhoneCache, Validity};
use super::queue::Priority;
use super::subscriptions::{Stage, Subscriber};
use super::{Abilities, Notice, REFUSED_MS, RETENTION_MS, RETRY_MS, retention_ms};
use crate::actor::messages::{FromLink, Purpose};

/// If the phone system ends this many monitors in quick succession, the phone counts as refused.
const QUICK_ENDS_MAX: u8 = 3;
/// A sign-in is refused if the phone system is still at its limit of monitors after this many further requests.
pub const ROOM_RETRIES_MAX: u8 = 5;

/// A request of the table for one phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Start,
    Read(Part),
    Stop,
    /// The two requests that probe a silent monitor.
    Probe,
    StopReplaced,
}

/// Whether a monitor is believed to run. A phone system can end one without a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    #[default]
    Trusted,
    /// The monitor is renewed at this time, unless an event arrives. A snapshot can be ahead of the events.
    Suspected(Timestamp),
    Renewing,
}

/// A phone with its monitor, its cache and its subscribers.
#[derive(Debug, Default)]
pub struct Phone {
    pub device: Arc<str>,
    /// The phone system's id of the monitor.
    pub xref: Option<Arc<str>>,
    pub monitored_since: Timestamp,
    pub trust: Trust,
    /// A snapshot checks the monitor when the phone system has time.
    pub needs_check: bool,
    /// The time of the monitor's start, last event or last turn in the audit.
    pub silent_since: Timestamp,
    /// The audit's next request is due: the stop of `replaced`, or else a second monitor.
    pub needs_probe: bool,
    /// The monitor that a probe has replaced, until it is stopped.
    pub replaced: Option<Arc<str>>,
    pub cache: PhoneCache,
    /// The table's sequence number at the monitor's start, and at its last event.
    pub started_seq: u64,
    pub event_seq: u64,
    pub subscribers: Vec<Subscriber>,
    /// Its place in the queue. Places of other priorities are obsolete.
    pub queued: Option<Priority>,
    pub has_open_request: bool,
    /// A command waits for its monitor.
    pub is_hurried: bool,
    /// The driver has seen a call of the phone, which stays hidden until the phone is followed.
    pub has_hidden_call: bool,
    /// The other node gets no monitor until this one has stopped.
    pub is_released: bool,
    /// After a failure, only a session's own request starts a monitor before this time.
    pub retry_at: Option<Timestamp>,
    /// How often a sign-in has met a limit of monitors. Unless this is 0, the sign-in waits for `retry_at` too.
    pub room_retries: u8,
    /// The meaning of the last failed MonitorStart.
    pub without_monitor: Presence,
    /// When the phone system last ended the monitor, and how often it has done so in quick succession.
    pub ended_at: Timestamp,
    pub quick_ends: u8,
    /// The values that the table has last published.
    pub is_counted: bool,
    pub is_served: Option<bool>,
    pub reported_presence: Presence,
}

impl Phone {
    pub fn subscriber(&mut self, session: &SessionId) -> Option<&mut Subscriber> {
        self.subscribers.iter_mut().find(|subscriber| subscriber.session == *session)
    }

    pub fn subscribe(&mut self, session: &SessionId) -> &mut Subscriber {
        let known = self.subscribers.iter().position(|subscriber| subscriber.session == *session);
        let at = known.unwrap_or(self.subscribers.len());
        if known.is_none() {
            self.subscribers.reserve_exact(1);
            self.subscribers.push(Subscriber::new(session.clone()));
        }
        &mut self.subscribers[at]
    }

    /// A session of this node on whose behalf the phone's requests are sent, preferably one that asks.
    pub fn requester(&self) -> Option<SessionId> {
        let mut first = None;
        for subscriber in &self.subscribers {
            if matches!(subscriber.stage, Stage::Requesting(_)) {
                return Some(subscriber.session.clone());
            }
            if first.is_none() && subscriber.purpose().is_none() {
                first = Some(&subscriber.session);
            }
        }
        first.cloned()
    }

    pub fn is_followed(&self) -> bool {
        self.xref.is_some() && self.cache.validity(Part::Calls) != Validity::Unread
    }

    pub fn presence(&self, abilities: &Abilities) -> Presence {
        if self.xref.is_none() {
            self.without_monitor
        } else if abilities.has_own_calls && !self.cache.calls.is_empty() {
            Presence::InCall
        } else if self.cache.out_of_service.is_some() {
            Presence::Absent
        } else if self.is_followed() {
            Presence::Served
        } else {
            Presence::Unknown
        }
    }

    pub fn is_unmonitored(&self, abilities: &Abilities) -> bool {
        let is_in_doubt = self.trust != Trust::Trusted && !abilities.has_monitors_in_driver;
        (!self.is_followed() || is_in_doubt) && self.subscribers.iter().any(Subscriber::relies_on_this_node)
    }

    /// The request that the phone needs now. The first rule that applies decides:
    ///
    /// 1. A replaced monitor is stopped, and so is one without subscribers.
    /// 2. A missing monitor is started, and a distrusted one is renewed.
    /// 3. The calls are read if they are unknown or must be checked.
    /// 4. A silent monitor is probed.
    /// 5. A standby reads the settings in advance.
    pub fn next_step(&self, abilities: &Abilities) -> Option<(Priority, Step)> {
        let is_asked = self.subscribers.iter().any(|subscriber| matches!(subscriber.stage, Stage::Requesting(_)));
        if self.has_open_request || (self.retry_at.is_some() && (!is_asked || self.room_retries > 0)) {
            return None;
        }

        if self.needs_probe && self.replaced.is_some() {
            // This is urgent, because the replaced monitor uses a licence.
            return Some((Priority::Calls, Step::StopReplaced));
        }
        if self.subscribers.is_empty() {
            let priority = if self.is_released { Priority::Command } else { Priority::Stop };
            return self.xref.is_some().then_some((priority, Step::Stop));
        }

        let mut priority = self.subscribers.iter().filter_map(Subscriber::priority).min();
        if self.is_hurried && is_asked {
            priority = Some(Priority::Command);
        } else if self.has_hidden_call {
            priority = priority.and(Some(Priority::Calls));
        }
        if self.xref.is_none() {
            return Some((priority?, Step::Start));
        }
        if self.trust == Trust::Renewing {
            // A phone system may allow only one monitor. A driver's own must not lapse, or it would log the user off.
            let step = if abilities.has_monitors_in_driver { Step::Start } else { Step::Stop };
            return Some((priority.unwrap_or(Priority::Calls).min(Priority::SignIn), step));
        }

        if !self.is_followed() {
            return Some((priority?, Step::Read(Part::Calls)));
        }
        if self.needs_check {
            return Some((Priority::Settings, Step::Read(Part::Calls)));
        }
        if self.needs_probe && self.trust == Trust::Trusted && self.cache.calls.is_empty() {
            return Some((Priority::Audit, Step::Probe));
        }

        if priority != Some(Priority::Standby) {
            return None;
        }
        let unread = abilities.settings.iter().find(|part| self.cache.validity(**part) == Validity::Unread)?;
        Some((Priority::StandbySettings, Step::Read(*unread)))
    }

    /// Only an idle phone is probed. If the cache has calls, a snapshot first shows whether they still exist.
    pub fn plan_probe(&mut self, now: Timestamp) {
        self.silent_since = now;
        self.needs_probe = true;
        self.needs_check |= !self.cache.calls.is_empty();
    }

    /// Events were lost before the present monitor began, so the calls and settings must be read again.
    pub fn synchronise_again(&mut self, notices: &mut Vec<Notice>) {
        if self.cache.out_of_service.is_some() {
            // Only the first event of a monitor shows whether that is still true.
            self.trust = Trust::Renewing;
        } else {
            self.xref = self.end_monitor(notices);
        }
    }

    /// Advances each subscriber as far as the phone's state allows.
    pub fn serve(&mut self, now: Timestamp, notices: &mut Vec<Notice>) {
        let Some(xref) = &self.xref else { return };
        if self.trust == Trust::Renewing {
            return;
        }

        let is_followed = self.is_followed();
        self.is_hurried = false;
        self.has_hidden_call &= !is_followed;
        for subscriber in &mut self.subscribers {
            let session = &subscriber.session;
            match &mut subscriber.stage {
                Stage::Requesting(request_id) => {
                    let result = Ok(Outcome::MonitorStart { xref: xref.to_string(), existing_calls: None });
                    notices.push(Notice::Deliver(
                        session.clone(),
                        FromLink::Completed { request_id: *request_id, result },
                    ));
                    let out_of_service = self.cache.out_of_service.as_deref().cloned();
                    for body in out_of_service.into_iter().chain(std::mem::take(&mut subscriber.undelivered)) {
                        notices.push(event_for(session, xref, body));
                    }
                    subscriber.stage = Stage::Served { xref: xref.clone() };
                    if is_followed {
                        subscriber.is_new = false;
                    }
                }
                // A session with calls takes its own snapshot in any case.
                Stage::Interrupted if is_followed || subscriber.has_calls || !self.cache.calls.is_empty() => {
                    notices.push(Notice::Resume(session.clone()));
                    subscriber.stage = Stage::Notified;
                }
                Stage::Expected(expected) if is_followed && !expected.pending.is_empty() => {
                    expected.pending = Vec::new();
                    expected.until = now.after_ms(retention_ms(expected.purpose));
                }
                _ => {}
            }
        }

        let is_served = self.subscribers.iter().any(|subscriber| subscriber.purpose().is_none());
        if self.is_served.replace(is_served) != Some(is_served) {
            notices.push(Notice::Served { xref: xref.clone(), is_served });
        }
    }

    /// A session has missed the calls that began during its switchover: all but `known_calls`. It gets their events
    /// with its monitor, because a short call could end before a snapshot is answered.
    pub fn replay_calls(&mut self, session: &SessionId, known_calls: &[String]) {
        for subscriber in &mut self.subscribers {
            if subscriber.session == *session
                && let Stage::Expected(expected) = &mut subscriber.stage
            {
                expected.forget_ended_calls(&self.cache.calls);
                for call in known_calls {
                    expected.call_events.retain(|event| event.call() != Some(call.as_str()));
                }
                subscriber.undelivered.append(&mut expected.call_events);
            }
        }
    }

    /// Applies an event of the monitor, and passes it on.
    pub fn report(&mut self, event: &EventBody, now: Timestamp, notices: &mut Vec<Notice>) {
        self.silent_since = now;
        // The event proves that the monitor runs. Only a replaced one must still be stopped.
        if self.replaced.is_none() {
            self.needs_probe = false;
        }
        if matches!(self.trust, Trust::Suspected(_)) {
            self.trust = Trust::Trusted;
        }
        // A renewed monitor repeats that the phone is out of service.
        if self.cache.out_of_service.as_deref() == Some(event) {
            return;
        }

        self.cache.apply(&self.device, event);
        for subscriber in &mut self.subscribers {
            match &mut subscriber.stage {
                Stage::Served { xref } => notices.push(event_for(&subscriber.session, xref, event.clone())),
                _ if event.call().is_none() => subscriber.keep(event),
                Stage::Expected(expected) => {
                    expected.keep_call_event(event, &self.cache.calls);
                    notices.push(Notice::Wake(subscriber.session.clone()));
                }
                _ => {}
            }
        }
    }

    /// Whether this answer shows the beginning or the end of a call that the monitor should have reported.
    pub fn is_contradicted_by(&self, result: &Result<Outcome, LinkFailed>) -> bool {
        let Ok(Outcome::SnapshotDevice { calls, service_xref: None }) = result else { return false };
        if self.cache.validity(Part::Calls) == Validity::Unread {
            return false;
        }
        if calls.is_empty() {
            return !self.cache.calls.is_empty() && self.subscribers.iter().any(|subscriber| subscriber.has_calls);
        }
        let mut running = calls.iter().filter(|call| call.states.first() != Some(&LocalState::Null));
        running.any(|call| !self.cache.calls.contains(&call.connection.call))
    }

    /// Whether the request is repeated after a limit of monitors. A client whose first monitor is refused does not ask again.
    pub fn waits_for_room(&mut self) -> bool {
        let has_sign_in = self.subscribers.iter().any(|one| one.is_new && matches!(one.stage, Stage::Requesting(_)));
        let waits = has_sign_in && self.room_retries < ROOM_RETRIES_MAX;
        self.room_retries += u8::from(waits);
        waits
    }

    /// Passes on the failure of a MonitorStart. Returns when the table may try again by itself.
    pub fn refuse(
        &mut self,
        result: &Result<Outcome, LinkFailed>,
        now: Timestamp,
        notices: &mut Vec<Notice>,
    ) -> Timestamp {
        let is_lasting = is_lasting(result);
        let is_for_standby = self.subscribers.iter().all(|subscriber| subscriber.purpose() == Some(Purpose::Standby));
        self.trust = Trust::Trusted;
        self.is_hurried = false;
        self.room_retries = 0;
        self.without_monitor = match result {
            Ok(Outcome::Failed(failure)) if *failure != Failure::device_out_of_service() => Presence::Refused,
            Ok(_) | Err(LinkFailed::TimedOut) => Presence::Absent,
            Err(_) => self.without_monitor,
        };
        for subscriber in &mut self.subscribers {
            let session = subscriber.session.clone();
            match &mut subscriber.stage {
                Stage::Requesting(request_id) => {
                    notices.push(Notice::Deliver(
                        session,
                        FromLink::Completed { request_id: *request_id, result: result.clone() },
                    ));
                    subscriber.stage = if is_lasting || subscriber.is_new {
                        Stage::Notified
                    } else {
                        Stage::Retrying { until: now.after_ms(SNAPSHOT_RETRY_MS + RETENTION_MS) }
                    };
                }
                Stage::Interrupted => {
                    notices.push(Notice::Resume(session));
                    subscriber.stage = Stage::Notified;
                }
                Stage::Expected(expected) if is_lasting || expected.purpose == Purpose::Takeover => {
                    expected.pending = Vec::new();
                }
                _ => {}
            }
        }

        let is_given_up = is_lasting || (is_for_standby && *result == Err(LinkFailed::TimedOut));
        if is_given_up && is_for_standby && !self.subscribers.is_empty() {
            notices.push(Notice::StandbyRefused(result.clone()));
        }
        // A server that is at fault itself may recover soon, and a session may wait for that at another one.
        let mut purposes = self.subscribers.iter().filter_map(Subscriber::purpose).peekable();
        if purposes.peek().is_some() && purposes.all(|purpose| purpose == Purpose::Trial) {
            return now.after_ms(if is_about_the_phone(result) { REFUSED_MS } else { RETENTION_MS });
        }
        now.after_ms(if is_given_up { REFUSED_MS } else { RETRY_MS })
    }

    /// The phone system has ended the monitor by itself.
    pub fn count_end(&mut self, now: Timestamp) {
        if now.ms_from(self.ended_at) >= RETENTION_MS {
            self.quick_ends = 0;
        }
        self.quick_ends = self.quick_ends.saturating_add(1);
        self.ended_at = now;
    }

    pub fn is_flapping(&self, now: Timestamp) -> bool {
        self.xref.is_none() && self.quick_ends >= QUICK_ENDS_MAX && now < self.ended_at.after_ms(RETRY_MS)
    }

    /// The monitor has ended. Each session that has used it asks for a new one. Returns its id.
    pub fn end_monitor(&mut self, notices: &mut Vec<Notice>) -> Option<Arc<str>> {
        for subscriber in &mut self.subscribers {
            subscriber.forget_events();
            if let Stage::Served { xref } = &subscriber.stage {
                notices.push(event_for(&subscriber.session, xref, EventBody::MonitorStopped));
                subscriber.stage = Stage::Notified;
            }
        }
        self.cache = PhoneCache::default();
        self.trust = Trust::Trusted;
        self.xref.take()
    }

    /// The link is lost. Only the subscribers remain.
    pub fn interrupt(&mut self, notices: &mut Vec<Notice>) {
        let mut subscribers = std::mem::take(&mut self.subscribers);
        for subscriber in &mut subscribers {
            subscriber.forget_events();
            subscriber.is_new = false;
            if let Stage::Requesting(request_id) = subscriber.stage {
                let lost = FromLink::Completed { request_id, result: Err(LinkFailed::Lost) };
                notices.push(Notice::Deliver(subscriber.session.clone(), lost));
            }
            match &mut subscriber.stage {
                Stage::Expected(expected) => expected.pending = Vec::new(),
                stage => *stage = Stage::Interrupted,
            }
        }
        let Self { is_counted, reported_presence, .. } = *self;
        *self = Self { device: self.device.clone(), subscribers, is_counted, reported_presence, ..Self::default() };
    }
}

/// Whether the phone system would refuse the monitor again, as long as the other monitors run.
fn is_lasting(result: &Result<Outcome, LinkFailed>) -> bool {
    let Ok(Outcome::Failed(failure)) = result else { return result.is_ok() };
    !failure.means_busy() || failure.means_monitor_limit()
}

/// Whether a monitor was refused because the phone does not exist or is unplugged.
fn is_about_the_phone(result: &Result<Outcome, LinkFailed>) -> bool {
    let Ok(Outcome::Failed(failure)) = result else { return false };
    failure.means_no_such_device() || *failure == Failure::device_out_of_service()
}

fn event_for(session: &SessionId, xref: &str, body: EventBody) -> Notice {
    Notice::Deliver(session.clone(), FromLink::Event(Event { xref: xref.to_owned(), body }))
}

// Decides when a silent monitor is probed, because a phone system can end one without a message.
//
// CSTA has no service that reads a monitor. So the probe is a second MonitorStart, and the first monitor runs meanwhile:
//
// ```text
//   MonitorStart ──refused──▶ the first monitor stays, as at a phone system that allows only one
//        └──granted──▶ MonitorStop of the first ──refused──▶ it was lost, and others may be: a fast round begins
// ```

/// A monitor is probed after this time without an event.
pub const SILENCE_MS: u64 = 300_000;
/// The same in a fast round.
pub const FAST_SILENCE_MS: u64 = 60_000;
/// The interval between two searches for silent monitors while there are none.
pub const SEARCH_MS: u64 = 30_000;
/// The interval between two probes, in a usual round and in a fast one.
const INTERVAL_MS: u64 = 1_000;
const FAST_INTERVAL_MS: u64 = 100;
/// The shortest time between two fast rounds. If a second monitor displaces the first, each probe looks like a loss.
const FAST_ROUND_PAUSE_MS: u64 = 1_800_000;

/// The rounds over the silent monitors of one connection.
#[derive(Debug, Default)]
pub struct Audit {
    /// The rest of this round, with the beginning of each phone's silence. The longest silence is last.
    round: Vec<(Timestamp, Arc<str>)>,
    is_fast: bool,
    has_found_loss: bool,
    fast_allowed_at: Timestamp,
    next_at: Option<Timestamp>,
}

impl Audit {
    /// When to call [`Audit::take_due`].
    pub fn deadline(&self) -> Option<Timestamp> {
        self.next_at
    }

    pub fn monitor_started(&mut self, now: Timestamp) {
        self.next_at.get_or_insert(now.after_ms(SILENCE_MS + INTERVAL_MS));
    }

    pub fn monitor_lost(&mut self, now: Timestamp) {
        if now >= self.fast_allowed_at {
            self.fast_allowed_at = now.after_ms(FAST_ROUND_PAUSE_MS);
            self.has_found_loss = true;
            self.round.clear();
            self.next_at = Some(now.after_ms(FAST_INTERVAL_MS));
        }
    }

    /// The device whose turn has come. It needs no probe if its silence no longer dates from the returned time.
    pub fn take_due<'a>(
        &mut self,
        phones: impl Iterator<Item = &'a Phone>,
        now: Timestamp,
    ) -> Option<(Timestamp, Arc<str>)> {
        if now < self.next_at? {
            return None;
        }
        if self.round.is_empty() {
            self.begin_round(phones, now);
        }
        let due = self.round.pop();
        let interval_ms = match due {
            None => SEARCH_MS,
            Some(_) if self.is_fast => FAST_INTERVAL_MS,
            Some(_) => INTERVAL_MS,
        };
        self.next_at = Some(now.after_ms(interval_ms));
        due
    }

    fn begin_round<'a>(&mut self, phones: impl Iterator<Item = &'a Phone>, now: Timestamp) {
        self.is_fast = std::mem::take(&mut self.has_found_loss);
        let silence_ms = if self.is_fast { FAST_SILENCE_MS } else { SILENCE_MS };
        for phone in phones {
            if phone.xref.is_some() && now.ms_from(phone.silent_since) >= silence_ms {
                self.round.push((phone.silent_since, phone.device.clone()));
            }
        }
        self.round.sort_unstable();
        self.round.reverse();
    }
}
