//! The PBX's side of a session: its monitor, its snapshot, its events.
//!
//! ```text
//!   Unknown ──LinkUp──▶ Up ◀─────────────────────────────┐
//!      │                │ monitor wanted                 │ snapshot known: reconcile, Recovered
//!      │ LinkDown       ▼                                │
//!      ▼           Syncing: MonitorStart ▶ SnapshotDevice ▶ SnapshotCall × n: what it listed, else our last calls
//!     Down ◀─LinkDown── (from anywhere); LinkUp ▶ Syncing
//! ```
//!
//! None of this is in the record: it belongs to one link generation, and is requested again after a takeover.

mod connections;
mod events;
mod origins;
mod settings;
mod snapshot;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::csta::{
    CallInSnapshot, DeviceRef, EventBody, Failure, Features, MonitorObject, Outcome, Service,
};
use lyncpin_protocol::id::Timestamp;

pub(crate) use self::connections::Parties;
pub(super) use self::connections::hide_trunk;
use self::events::{AnsweredElsewhere, Early, Since};
pub(crate) use self::origins::Names;
use self::settings::Reading;
pub use self::settings::outdate_message_lamp;
pub(crate) use self::snapshot::keep_names;
use super::call::Calls;
use super::effect::{Effect, LinkFailed, Note, RequestId};
use super::reconcile::{catch_up, reconcile};
use super::{Context, MONITORS_MAX, Session};
use crate::people::appearance::Appearance;

/// Most events kept while a snapshot is pending, or while a MakeCall has no answer yet.
pub const EARLY_MAX: usize = 64;
/// A refused monitor or snapshot is tried again after this time.
pub const SNAPSHOT_RETRY_MS: u64 = 30_000;
/// Retry times if the PBX is only busy, as it may be after a takeover. A phone rings unseen until the next attempt.
const BUSY_RETRY: Backoff = Backoff { first_ms: 1_000, ceiling_ms: SNAPSHOT_RETRY_MS };
/// After more attempts at a busy or silent PBX, the client is notified that its phone has no monitor.
const QUIET_REFUSALS_MAX: u8 = 2;
/// Retry time if the PBX did not answer. Until it does, the client's view may be wrong, and open commands are
/// unresolved.
pub const SILENCE_RETRY_MS: u64 = 2_000;

/// When a link has come up again, its sessions recover a few at a time. A session that still waits this long
/// after the loss reports it to its client.
const TURN_TIMEOUT_MS: u64 = 20_000;

/// A session's state at its link: the monitor, the synchronisation in the diagram above, and the events that wait.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Pbx {
    view: View,
    /// The link is up again, although `view` is still `Down`.
    is_link_back: bool,
    /// If the link is down, the session is about to move to one that works.
    is_move_expected: bool,
    /// The PBX's cross-reference id, of this generation.
    xref: Option<String>,
    features: Option<Arc<Features>>,
    pub(super) has_features_by_phone: bool,
    /// Events of calls whose MakeCall has no answer yet.
    early: VecDeque<Early>,
    /// Events received since the pending snapshot was requested.
    since: VecDeque<Since>,
    /// A call in the last snapshot is hidden from the client, because an unanswered MakeCall may have begun it.
    has_hidden: bool,
    /// The last synchronisation has ended with a complete snapshot.
    has_snapshot: bool,
    /// Calls that began while a snapshot was pending.
    begun: Vec<String>,
    /// The last call that the session has begun, with the digits that it has dialled.
    pub(super) placed: Option<(String, String)>,
    /// The pending MonitorStop.
    stopping: Option<RequestId>,
    /// Request another snapshot after the pending one.
    pub(super) again: bool,
    retry_at: Option<Timestamp>,
    /// Refusals of a busy PBX, and unanswered monitors, since the last snapshot that showed all calls.
    busy_refusals: u8,
    /// The present synchronisation has granted the client's first monitor.
    is_first_sync: bool,
    /// Open commands that were sent over the present link and have timed out.
    pub(super) timed_out: Vec<RequestId>,
    /// The last call that the PBX has answered with an uncertain failure.
    pub(super) failed_without_reason: Option<RequestId>,
    /// The commands that were open when the session left a link. If that server only hangs, it may still carry them out.
    pub(super) at_former_link: Vec<RequestId>,
    /// The open commands that another server could carry out, as the client has requested them.
    pub(super) repeatable: Vec<(RequestId, Service)>,
    /// The PBX answers no heartbeats either. So its silence shows nothing about a call.
    pub(super) is_link_silent: bool,
    /// The calls in the record that this session has resumed, until its first synchronisation ends.
    pub(super) inherited: Vec<String>,
    /// The last calls whose end the session has reported without an event of the PBX.
    ended: VecDeque<String>,
    answered_elsewhere: AnsweredElsewhere,
    reading: Reading,
    /// When the last reading began.
    read_at: Timestamp,
    /// Another reading must follow the present one.
    is_reading_wanted: bool,
    /// Readings of the settings that have failed since the monitor began.
    failed_readings: u8,
    /// The client has had a monitor while the PBX had none, so it may have missed a change of a setting.
    may_lack_settings: bool,
    /// See [`outdate_message_lamp`].
    has_outdated_lamp: bool,
    /// The session was resumed from its record, and has had no monitor since.
    pub(super) is_resumed: bool,
    last_request_id: u64,
}

/// The state of the link, as far as this session has been informed.
#[derive(Clone, Debug, Default, PartialEq)]
enum View {
    /// Bound to the link, whose state is not known yet.
    #[default]
    Unknown,
    Down {
        since: Timestamp,
    },
    Up,
    Syncing(Sync),
}

/// The answers that a synchronisation awaits: to MonitorStart, then SnapshotDevice, then each SnapshotCall.
#[derive(Clone, Debug, PartialEq)]
enum Sync {
    Monitor(RequestId),
    Snapshot(RequestId),
    Calls { open: Vec<(RequestId, CallInSnapshot)>, snapshot: Snapshot },
}

/// The calls of a snapshot, as far as received.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Snapshot {
    pub calls: Calls,
    /// There is, or may be, an unknown call that belongs to no known command. A MakeCall without an answer may
    /// have begun it.
    pub has_strangers: bool,
    /// The PBX does not list the calls of a device, so it was asked for each known call.
    pub is_from_memory: bool,
    /// Calls without a usable answer. They stay as they were, and no command on them can be resolved.
    pub unverified: BTreeSet<String>,
    /// The PBX did not answer for one of these. The request is repeated.
    pub is_silent: bool,
}

/// The lowest id of the services that are sent without a record. Commands of the client have lower ids.
const UNRECORDED_IDS_START: u64 = 1 << 63;

impl Pbx {
    /// Id of a service that does not change the record, so that it needs no write: one of the session's own, or a
    /// query of the client. The id contains the time: a late answer from before a restart does not match.
    pub(super) fn next_request_id(&mut self, now: Timestamp) -> RequestId {
        self.last_request_id = (self.last_request_id + 1).max(UNRECORDED_IDS_START | (now.0 << 8));
        RequestId(self.last_request_id)
    }

    pub(super) fn is_down(&self) -> bool {
        matches!(self.view, View::Down { .. })
    }

    /// Whether a service is refused at once. If this link or another one is about to serve, it waits for `LinkUp`.
    pub(super) fn is_unreachable(&self) -> bool {
        self.is_down() && !self.is_link_back && !self.is_move_expected
    }

    pub(super) fn is_down_longer_than(&self, ms: u64, now: Timestamp) -> bool {
        matches!(self.view, View::Down { since } if since.after_ms(ms) <= now)
    }

    /// Whether services can be sent to the PBX. A pending snapshot does not delay them: it may never arrive,
    /// and the PBX has its calls.
    pub(super) fn is_ready(&self) -> bool {
        matches!(self.view, View::Up | View::Syncing(_))
    }

    pub(super) fn is_monitored(&self) -> bool {
        self.xref.is_some()
    }

    /// Whether the calls and the settings have been read, or have failed to.
    pub(super) fn has_read_phone(&self) -> bool {
        self.view == View::Up && self.is_monitored() && (self.reading == Reading::Idle || self.failed_readings > 0)
    }

    pub(super) fn features(&self) -> Option<&Features> {
        self.features.as_deref()
    }

    fn offers(&self, service_leaf: &str) -> bool {
        self.features().is_none_or(|features| features.offers(service_leaf))
    }

    fn is_reading(&self, request_id: RequestId) -> bool {
        matches!(self.reading, Reading::DoNotDisturb(open) | Reading::Forwarding(open) | Reading::MessageLamp(open) | Reading::Features(open) if open == request_id)
    }

    /// Whether the session has sent this service for itself, and not for its client.
    pub(super) fn is_ours(&self, request_id: RequestId) -> bool {
        if self.stopping == Some(request_id) || self.is_reading(request_id) {
            return true;
        }
        match &self.view {
            View::Syncing(Sync::Monitor(existing) | Sync::Snapshot(existing)) => *existing == request_id,
            View::Syncing(Sync::Calls { open, .. }) => open.iter().any(|(existing, _)| *existing == request_id),
            _ => false,
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self.reading {
            Reading::Due(due) => Some(due.min(self.retry_at.unwrap_or(due))),
            _ => self.retry_at,
        }
    }

    /// When to repeat a monitor or a snapshot that has failed. `None`: the PBX did not answer.
    fn retry_after(&mut self, answer: Option<&Outcome>, now: Timestamp) -> Timestamp {
        match answer {
            Some(Outcome::Failed(failure)) if failure.means_busy() => {
                self.busy_refusals = self.busy_refusals.saturating_add(1);
                now.after_ms(BUSY_RETRY.delay_ms(self.busy_refusals.into()))
            }
            Some(_) => now.after_ms(SNAPSHOT_RETRY_MS),
            None => now.after_ms(SILENCE_RETRY_MS),
        }
    }

    /// Requests the next snapshot at this time at the latest.
    pub(super) fn request_snapshot_by(&mut self, at: Timestamp) {
        self.retry_at = Some(at.min(self.retry_at.unwrap_or(at)));
    }
}

impl Session {
    /// While this is set, commands wait for a link until their deadline.
    pub fn set_move_expected(&mut self, is_expected: bool) {
        self.pbx.is_move_expected = is_expected;
    }

    /// The features that the PBX has reported earlier. The client may request them before this session receives
    /// `LinkUp`.
    pub fn is_offered(&mut self, features: Option<Arc<Features>>) {
        self.pbx.features = features;
    }

    /// The link is up again, and this session still waits for its recovery. Its client is not notified of a loss
    /// that is over: reports to thousands of clients would delay the other sessions. Its commands wait for `LinkUp`.
    pub fn awaits_its_turn(&mut self, cx: Context<'_>) {
        self.pbx.is_link_back = self.pbx.is_down();
        if let View::Down { since } = self.pbx.view
            && since.after_ms(TURN_TIMEOUT_MS) > cx.now
            && self.pbx.retry_at.is_some()
        {
            self.pbx.retry_at = Some(cx.now.after_ms(cx.config.out_of_service_after_ms));
        }
    }

    pub(super) fn on_link_up(&mut self, cx: Context<'_>, features: Option<Arc<Features>>, effects: &mut Vec<Effect>) {
        self.pbx.features = features;
        self.pbx.xref = None;
        self.pbx.stopping = None;
        self.pbx.forget_events();
        self.pbx.again = false;
        self.pbx.view = View::Up;
        self.fail_pending(cx, effects);

        let awaits_monitor = self.waiting.iter().any(|waiting| matches!(waiting.service, Service::MonitorStart { .. }));
        if !self.wants_monitor() && !awaits_monitor {
            self.pbx.retry_at = None;
            self.resolve_without_snapshot(cx, effects);
            effects.push(Effect::Recovered);
            self.back_in_service(cx, effects);
            self.serve_waiting(cx, effects);
        } else {
            self.start_sync(cx, effects);
        }
        self.flush_events(cx, effects);
    }

    /// Calls are kept, not cleared, because they continue at the PBX.
    pub(super) fn on_link_down(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if !self.pbx.is_down() {
            self.pbx.view = View::Down { since: cx.now };
        }
        self.pbx.is_link_back = false;
        self.pbx.may_lack_settings = true;
        self.pbx.reading = Reading::Idle;
        self.pbx.xref = None;
        self.pbx.forget_events();
        self.fail_pending(cx, effects);

        // If the link is still down at this time, the client is sent OutOfService.
        let report_at = cx.now.after_ms(cx.config.out_of_service_after_ms);
        self.pbx.retry_at = if self.is_out_of_service { None } else { Some(report_at) };
        self.serve_waiting(cx, effects);
        self.flush_events(cx, effects);
    }

    /// Events were lost, or a command has no answer: requests a snapshot.
    pub(super) fn on_missed(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        match &self.pbx.view {
            View::Up if self.pbx.is_monitored() => self.request_snapshot(cx, effects),
            View::Up => {
                // The link may be silent, and the command never sent. The next attempt or the next node resolves it.
                let is_retry_soon = self.pbx.retry_at.is_some_and(|at| at <= cx.now.after_ms(SILENCE_RETRY_MS));
                if !is_retry_soon {
                    self.resolve_without_snapshot(cx, effects);
                }
                effects.push(Effect::Recovered);
            }
            View::Syncing(_) => self.pbx.again = true,
            View::Unknown | View::Down { .. } => {}
        }
    }

    pub(super) fn sync_if_needed(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.pbx.view == View::Up && !self.pbx.is_monitored() {
            self.start_sync(cx, effects);
        }
    }

    fn start_sync(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if mutant(Mutant::MonitorNotRemade) && self.wants_monitor() {
            return self.sync_done(cx, effects);
        }
        self.pbx.retry_at = None;
        // The phone may have come back unseen. If it has not, the new monitor reports that.
        let was_unregistered = std::mem::take(&mut self.is_unregistered);
        self.is_out_of_service |= was_unregistered && self.wants_monitor();

        let object = MonitorObject::Device(cx.config.device_id(&self.appearance));
        let request_id = self.invoke(cx, Service::MonitorStart { object, line: None }, effects);
        self.pbx.view = View::Syncing(Sync::Monitor(request_id));
        self.pbx.has_snapshot = false;
    }

    fn request_snapshot(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let request_id =
            self.invoke(cx, Service::SnapshotDevice { device: cx.config.device_id(&self.appearance) }, effects);
        self.pbx.view = View::Syncing(Sync::Snapshot(request_id));
        self.pbx.has_snapshot = false;
        self.pbx.begun.clear();
        self.pbx.since.clear();
        self.pbx.retry_at = None;
    }

    fn invoke(&mut self, cx: Context<'_>, service: Service, effects: &mut Vec<Effect>) -> RequestId {
        let request_id = self.pbx.next_request_id(cx.now);
        effects.push(Effect::Invoke { request_id, service, deadline: cx.now.after_ms(cx.config.request_timeout_ms) });
        request_id
    }

    pub(super) fn stop_pbx_monitor(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        // Also without a link: the client gets its calls from this monitor only.
        self.calls = Calls::default();
        if let Some(client) = &mut self.client {
            client.reported_calls = Calls::default();
        }
        self.pbx_call_ids.clear();
        self.pbx.forget_events();
        self.is_out_of_service = false;

        let Some(xref) = self.pbx.xref.take() else { return };
        let request_id = self.invoke(cx, Service::MonitorStop { xref }, effects);
        self.pbx.stopping = Some(request_id);
        if matches!(self.pbx.view, View::Syncing(_)) {
            self.resolve_without_snapshot(cx, effects);
            self.sync_done(cx, effects);
        }
    }

    /// Handles the result of one of the session's own services.
    pub(super) fn on_internal_completed(
        &mut self,
        cx: Context<'_>,
        request_id: RequestId,
        result: Result<Outcome, LinkFailed>,
        effects: &mut Vec<Effect>,
    ) {
        if self.pbx.stopping == Some(request_id) {
            self.pbx.stopping = None;
            return;
        }
        if self.pbx.is_reading(request_id) {
            return self.on_setting_read(cx, result.ok(), effects);
        }

        match (std::mem::take(&mut self.pbx.view), result) {
            // `LinkDown` follows.
            (view, Err(LinkFailed::Lost)) => self.pbx.view = view,
            (View::Syncing(Sync::Monitor(_)), Ok(Outcome::MonitorStart { xref, .. })) => {
                self.on_monitor_started(cx, xref, effects);
            }
            (View::Syncing(Sync::Monitor(_)), failed) => self.on_monitor_failed(cx, failed.ok(), effects),
            (View::Syncing(Sync::Snapshot(_)), Ok(Outcome::SnapshotDevice { calls, service_xref: None })) => {
                self.request_calls(cx, calls, effects);
            }
            (View::Syncing(Sync::Snapshot(_)), failed) => self.on_snapshot_failed(cx, failed.ok(), effects),
            (View::Syncing(Sync::Calls { mut open, mut snapshot }), result) => {
                if let Some(at) = open.iter().position(|(existing, _)| *existing == request_id) {
                    let (_, call) = open.remove(at);
                    if result.is_err() {
                        self.pbx.retry_at = Some(cx.now.after_ms(SILENCE_RETRY_MS));
                    }
                    self.take_snapshot(cx, &call, result.ok(), &mut snapshot);
                }
                if open.is_empty() {
                    self.on_snapshot_complete(cx, snapshot, effects);
                } else {
                    self.pbx.view = View::Syncing(Sync::Calls { open, snapshot });
                }
            }
            (view, _) => self.pbx.view = view,
        }
    }

    fn on_monitor_started(&mut self, cx: Context<'_>, xref: String, effects: &mut Vec<Effect>) {
        self.pbx.xref = Some(xref);
        self.monitor_refusal = None;
        self.plan_reading(cx.now);
        self.grant_waiting_monitors(cx, effects);
        self.request_snapshot(cx, effects);
        if !self.wants_monitor() {
            // The client's request has timed out, or the client has stopped its monitor in the meantime.
            self.stop_pbx_monitor(cx, effects);
        }
        self.serve_waiting(cx, effects);
    }

    /// Handles a MonitorStart that the PBX has refused or has not answered.
    fn on_monitor_failed(&mut self, cx: Context<'_>, answer: Option<Outcome>, effects: &mut Vec<Effect>) {
        let is_silent = answer.is_none();
        let failure = match &answer {
            Some(Outcome::Failed(failure)) => {
                self.monitor_refusal = Some(Box::new(failure.clone()));
                failure.clone()
            }
            _ => Failure::resource_out_of_service(),
        };

        // A client would not ask again when its phone is plugged in.
        if failure == Failure::device_out_of_service() {
            self.grant_waiting_monitors(cx, effects);
        }
        self.refuse_waiting_monitors(cx, &failure, effects);
        effects.push(Effect::Note(Note::MonitorFailed));

        // The session retries for as long as its client has a monitor.
        if self.wants_monitor() {
            self.pbx.retry_at = Some(self.pbx.retry_after(answer.as_ref(), cx.now));
            if is_silent {
                self.pbx.busy_refusals = self.pbx.busy_refusals.saturating_add(1);
            } else if self.is_signing_in() && !failure.means_busy() {
                // An administrator may be adding the phone just now.
                self.pbx.busy_refusals = self.pbx.busy_refusals.saturating_add(1);
                self.pbx.request_snapshot_by(cx.now.after_ms(BUSY_RETRY.delay_ms(self.pbx.busy_refusals.into())));
            }
            let is_temporary = is_silent || failure.means_busy();
            if !is_temporary || self.pbx.busy_refusals > QUIET_REFUSALS_MAX {
                self.out_of_service(cx, effects);
            }
        }

        // A silent PBX is asked again soon, so open commands can wait for that snapshot.
        let is_retry_soon = is_silent && self.wants_monitor();
        if !is_retry_soon {
            self.resolve_without_snapshot(cx, effects);
        }
        self.sync_done(cx, effects);
    }

    /// Handles a SnapshotDevice that has not listed the phone's calls.
    fn on_snapshot_failed(&mut self, cx: Context<'_>, answer: Option<Outcome>, effects: &mut Vec<Effect>) {
        // An unplugged phone may refuse its snapshots for weeks.
        if !self.is_unregistered {
            effects.push(Effect::Note(Note::SnapshotFailed));
        }

        match answer {
            // Unresolved commands stay open until the next snapshot or their own time-out. Events do not wait for them.
            None => {
                self.pbx.retry_at = Some(cx.now.after_ms(SILENCE_RETRY_MS));
                self.resolve_in_silence(cx, effects);
            }
            // A repetition does not help if the PBX lacks the service or would answer in parts.
            Some(Outcome::SnapshotDevice { .. }) => return self.request_known_calls(cx, effects),
            Some(Outcome::Failed(failure)) if failure == Failure::service_not_supported() => {
                return self.request_known_calls(cx, effects);
            }
            // The next snapshot is requested when the phone is back.
            Some(Outcome::Failed(failure)) if self.is_unregistered && !failure.means_busy() => {
                self.resolve_without_snapshot(cx, effects);
            }
            Some(refusal) => {
                self.pbx.retry_at = Some(self.pbx.retry_after(Some(&refusal), cx.now));
                self.resolve_without_snapshot(cx, effects);
            }
        }
        self.sync_done(cx, effects);
    }

    fn sync_done(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        self.pbx.view = View::Up;
        self.pbx.again = false;
        self.pbx.inherited = Vec::new();
        self.replay_synced(cx, effects);
        effects.push(Effect::Recovered);
        if self.pbx.is_monitored() {
            self.back_in_service(cx, effects);
        }
        self.serve_waiting(cx, effects);
    }

    fn grant_waiting_monitors(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        self.pbx.is_first_sync = !self.wants_monitor();
        for waiting in self.take_waiting_monitors() {
            if self.monitors_count() < MONITORS_MAX {
                self.grant_monitor(cx, &waiting.reply_to, waiting.namespace, effects);
            } else {
                let failure = Outcome::Failed(Failure::object_monitor_limit_exceeded());
                self.answer_service(cx, &waiting.reply_to, &waiting.namespace, failure, effects);
            }
        }
    }

    fn refuse_waiting_monitors(&mut self, cx: Context<'_>, failure: &Failure, effects: &mut Vec<Effect>) {
        for waiting in self.take_waiting_monitors() {
            self.answer_service(cx, &waiting.reply_to, &waiting.namespace, Outcome::Failed(failure.clone()), effects);
        }
    }

    fn take_waiting_monitors(&mut self) -> Vec<super::Waiting> {
        self.waiting.extract_if(.., |waiting| matches!(waiting.service, Service::MonitorStart { .. })).collect()
    }

    /// Queues the first events of a new monitor. They follow the answer with its cross-reference id.
    pub(super) fn monitor_granted(&mut self, cx: Context<'_>, xref: &str, effects: &mut Vec<Effect>) {
        let (catches_up, outage) = (self.switches(cx).catch_up_events, self.out_of_service_event());
        let Some(client) = &mut self.client else { return };
        if catches_up {
            for event in catch_up(&self.line, &Calls::default(), &self.calls) {
                client.enqueue_for(xref, &self.line, event, effects);
            }
        } else if client.monitors.len() == 1 {
            client.reported_calls = self.calls.clone();
        }
        if self.pbx.is_down() && self.is_out_of_service {
            client.enqueue_for(xref, &self.line, outage, effects);
        } else if self.pbx.is_down() {
            self.out_of_service(cx, effects);
        }
    }

    pub(super) fn tick_pbx(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        self.tick_reading(cx, effects);
        if self.pbx.retry_at.is_none_or(|at| cx.now < at) {
            return;
        }
        self.pbx.retry_at = None;
        match self.pbx.view {
            View::Down { since } if self.pbx.is_move_expected && cx.now < since.after_ms(TURN_TIMEOUT_MS) => {
                self.pbx.retry_at = Some(cx.now.after_ms(cx.config.out_of_service_after_ms));
            }
            View::Down { .. } => self.out_of_service(cx, effects),
            View::Up if self.pbx.is_monitored() => self.request_snapshot(cx, effects),
            View::Up if self.wants_monitor() => self.start_sync(cx, effects),
            _ => {}
        }
    }
}

// The user has chosen another phone. The dialog stays, and the client sees the calls of the new phone.

impl Session {
    /// `link`: that of the new phone's system.
    pub(super) fn on_chosen(
        &mut self,
        cx: Context<'_>,
        appearance: Appearance,
        link: String,
        effects: &mut Vec<Effect>,
    ) {
        if appearance == self.appearance && link == self.link {
            return;
        }
        // No snapshot of the new phone shows whether the former one has carried out its open commands.
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.resolve_without_snapshot(cx, effects);

        for event in reconcile(&self.line, &self.calls, &Calls::default()) {
            self.report(cx, event, effects);
        }

        self.calls = Calls::default();
        self.pbx_call_ids.clear();
        self.pbx.forget_events();
        self.pbx.begun.clear();
        self.pbx.again = false;
        self.pbx.may_lack_settings = true;
        self.monitor_refusal = None;
        if let Some(xref) = self.pbx.xref.take() {
            let request_id = self.invoke(cx, Service::MonitorStop { xref }, effects);
            self.pbx.stopping = Some(request_id);
        }

        let previous = Box::new(std::mem::replace(&mut self.appearance, appearance));
        let former_link = std::mem::replace(&mut self.link, link);
        let is_same_link = former_link == self.link;
        effects.push(Effect::PhoneChanged { former: previous, former_link });
        if !is_same_link {
            // The new link reports whether it is up.
            self.pbx.view = View::Unknown;
        } else if self.pbx.is_ready() && self.wants_monitor() {
            self.start_sync(cx, effects);
        }
        self.flush_events(cx, effects);
    }
}

/// How far the session's calls cover those of the phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Coverage {
    /// A snapshot has ended, and no event was lost since. If the PBX cannot list calls, no more can be learned.
    Complete,
    /// A call may be missing, until the link, a snapshot or the answer to a MakeCall arrives.
    Pending,
    /// A call may be missing, because the link, the monitor or the snapshot has failed.
    Failed,
}

impl Session {
    pub(super) fn coverage(&self) -> Coverage {
        match self.pbx.view {
            View::Down { .. } if self.is_out_of_service && self.pbx.is_unreachable() => Coverage::Failed,
            View::Unknown | View::Down { .. } | View::Syncing(_) => Coverage::Pending,
            View::Up if !self.pbx.has_snapshot => Coverage::Failed,
            View::Up if self.pbx.has_hidden || self.pbx.has_early() => Coverage::Pending,
            View::Up => Coverage::Complete,
        }
    }
}

// Reports to the client that its phone is out of service, and that it is back.

impl Session {
    fn out_of_service_event(&self) -> EventBody {
        EventBody::OutOfService { device: DeviceRef::device(self.line.as_str()), cause: Some("maintenance".into()) }
    }

    fn out_of_service(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.is_out_of_service || !self.wants_monitor() {
            return;
        }
        self.is_out_of_service = true;
        self.enqueue(cx, self.out_of_service_event(), effects);
        self.serve_waiting(cx, effects);
    }

    /// A phone that is itself out of service stays so, until the PBX reports that it is back.
    fn back_in_service(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if std::mem::take(&mut self.is_out_of_service) && !self.is_unregistered {
            let device = DeviceRef::device(self.line.as_str());
            self.enqueue(cx, EventBody::BackInService { device, cause: Some("normal".into()) }, effects);
        }
    }
}
