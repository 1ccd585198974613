//! Resolves commands whose answer was lost: the PBX's state shows whether they were carried out. They are never
//! sent again.
//!
//! | the snapshot | the client's INFO gets |
//! |---|---|
//! | shows the command's result | the positive outcome |
//! | does not show it, but the command may still be on its way | no response until another snapshot |
//! | does not show it after that time | a CSTA failure |
//! | does not show it, and is from another server | 504, because a server that hangs may still carry it out |
//! | looks the same either way, or is not available | 504, because the result is not known |
//!
//! For a command of the phone page, [`CommandResult::Unknown`] takes the place of 504.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::csta::{ConnectionId, DeviceRef, Failure, LocalState, Outcome, Service};

use super::call::Call;
use super::command::CommandResult;
use super::effect::{CommandError, Effect, Note, RequestId};
use super::pbx::Snapshot;
use super::reconcile::cleared;
use super::service::{is_about_no_call, note_failure, refusal};
use super::{Context, PendingCommand, ReplyTo, Session};
use crate::numbers::dial_plan::Origin;

/// How long a command may still be on its way to the PBX, or unread in its socket, after the link was lost.
const IN_FLIGHT_MS: u64 = 1_000;

/// The result of a command, as the PBX's state shows it.
#[derive(Clone, Debug, PartialEq)]
enum Resolution {
    Done(Outcome),
    NotExecuted,
    /// The state looks the same either way.
    Undecided,
}

impl Resolution {
    fn done_if(is_done: bool, outcome: Outcome) -> Self {
        if is_done { Self::Done(outcome) } else { Self::NotExecuted }
    }

    fn label(&self) -> &'static str {
        match self {
            Self::Done(_) => "done",
            Self::NotExecuted => "not done",
            Self::Undecided => "cannot tell",
        }
    }
}

/// Whether the service is about a call that exists.
fn names_call(service: &Service) -> bool {
    let mut names_call = false;
    service.clone().for_each_connection_mut(|_| names_call = true);
    names_call
}

impl PendingCommand {
    /// The number that the service dials, if it begins a call.
    pub(super) fn number(&self) -> Option<&str> {
        match &self.service {
            Service::MakeCall { called: number, .. } | Service::ConsultationCall { consulted: number, .. } => {
                Some(number)
            }
            _ => None,
        }
    }

    /// The correlator data of the call that the service begins.
    fn correlator(&self) -> Option<&str> {
        match &self.service {
            Service::MakeCall { correlator, .. } | Service::ConsultationCall { correlator, .. } => {
                correlator.as_deref()
            }
            _ => None,
        }
    }
}

impl Session {
    /// Before a step: whether the link is up, but its heartbeats are not answered.
    pub fn set_link_silent(&mut self, is_silent: bool) {
        self.pbx.is_link_silent = is_silent;
    }

    /// Whether a MakeCall or ConsultationCall has no answer yet. The client does not have the id of its call then.
    pub(super) fn is_placing_call(&self) -> bool {
        self.pending_commands.iter().any(|pending| pending.number().is_some())
    }

    /// Finds the MakeCall or ConsultationCall that has begun a call of the snapshot: by correlator data, or by
    /// calling device and dialled number. This includes commands whose answer is still expected, because the
    /// client must receive that answer before any event of the call.
    pub(super) fn resolve_by_intent(
        &mut self,
        cx: Context<'_>,
        correlator: Option<&str>,
        call: &Call,
        connection: &ConnectionId,
    ) -> bool {
        // A call that the client has already can only match by correlator data.
        let is_new = !self.calls.contains(&self.name_of(&connection.call));
        for at in 0..self.pending_commands.len() {
            let pending = &self.pending_commands[at];
            let may_match = correlator.is_some() || (is_new && pending.found.is_none());
            if may_match && self.is_call_of(cx, pending, correlator, (&call.calling, &call.called)) {
                self.pending_commands[at].found = Some(connection.clone());
                return true;
            }
        }
        false
    }

    /// Whether this service has begun the call: by correlator data, or, if the PBX does not report them, by
    /// calling and called device.
    pub(super) fn is_call_of(
        &self,
        cx: Context<'_>,
        pending: &PendingCommand,
        correlator: Option<&str>,
        (calling, called): (&DeviceRef, &DeviceRef),
    ) -> bool {
        if mutant(Mutant::IntentIgnored) {
            return false;
        }
        if let Some(correlator) = correlator {
            return pending.correlator().is_some_and(|expected| expected.eq_ignore_ascii_case(correlator));
        }
        if calling.as_device() != Some(self.line.as_str()) {
            return false;
        }
        let Some(number) = pending.number() else { return false };
        let dialled = self.names(cx, &[]).text(number, Origin::Dialled);
        called.as_device() == Some(dialled.as_str())
    }

    /// Answers a MakeCall that the PBX leaves unanswered, as soon as the PBX has reported its call.
    pub(super) fn resolve_by_events(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        while let Some((at, call)) = self.first_placed_call(cx) {
            let pending = self.pending_commands.remove(at);
            let begun = ConnectionId::new(self.native_call(&call), cx.config.device_id(&self.appearance));
            let outcome = match pending.service {
                Service::ConsultationCall { .. } => Outcome::ConsultationCall { initiated: begun },
                _ => Outcome::MakeCall { calling: begun },
            };
            effects.push(Effect::Note(Note::Resolved { service: pending.service.name(), resolution: "done" }));
            self.answer_pending(cx, &pending, outcome, effects);
        }
    }

    /// The index of the first unresolved command whose call the PBX has reported, and the id of that call.
    fn first_placed_call(&self, cx: Context<'_>) -> Option<(usize, String)> {
        for (at, pending) in self.pending_commands.iter().enumerate() {
            if pending.is_unresolved
                && let Some(call) = self.reported_call(cx, pending)
            {
                return Some((at, call));
            }
        }
        None
    }

    /// Answers every unresolved command from the snapshot.
    pub(super) fn resolve(&mut self, cx: Context<'_>, snapshot: &mut Snapshot, effects: &mut Vec<Effect>) {
        let is_due = |pending: &mut PendingCommand| pending.is_unresolved || pending.found.is_some();
        let unresolved: Vec<PendingCommand> = self.pending_commands.extract_if(.., is_due).collect();
        for mut pending in unresolved {
            if pending.found.is_none() && self.is_unverified(&pending, snapshot) {
                self.resolve_unverified(cx, pending, snapshot, effects);
                continue;
            }
            let mut resolution = self.resolution_of(&pending, snapshot);
            if resolution == Resolution::NotExecuted && self.may_be_in_flight(cx, &mut pending) {
                self.pending_commands.push(pending);
                continue;
            }
            if resolution == Resolution::NotExecuted && self.pbx.at_former_link.contains(&pending.request_id) {
                resolution = Resolution::Undecided;
            }

            effects
                .push(Effect::Note(Note::Resolved { service: pending.service.name(), resolution: resolution.label() }));
            match resolution {
                Resolution::Done(outcome) => self.answer_pending(cx, &pending, outcome, effects),
                Resolution::NotExecuted => {
                    let was_answered = self.pbx.failed_without_reason == Some(pending.request_id);
                    let failure = if was_answered { Failure::generic() } else { Failure::resource_out_of_service() };
                    let failure = refusal(&pending.service, failure, effects);
                    self.answer_service(cx, &pending.reply_to, &pending.namespace, failure, effects);
                }
                Resolution::Undecided => self.answer_unknown(cx, &pending, effects),
            }
        }
    }

    /// The PBX has received this command, unless the whole link is silent, and has not answered it.
    pub(super) fn note_timed_out(&mut self, request_id: RequestId) {
        self.pbx.timed_out.retain(|earlier| self.pending_commands.iter().any(|pending| pending.request_id == *earlier));
        self.pbx.timed_out.push(request_id);
    }

    /// Resolves a command on a PBX that cannot list calls and reports nothing about this one.
    ///
    /// Some systems ignore every request for a call that has ended, and the client could never remove it. So a call counts
    /// as cleared if the PBX has ignored the command, but has answered the SnapshotDevice that followed on the same link.
    fn resolve_unverified(
        &mut self,
        cx: Context<'_>,
        mut pending: PendingCommand,
        snapshot: &mut Snapshot,
        effects: &mut Vec<Effect>,
    ) {
        let is_ignored = self.pbx.timed_out.contains(&pending.request_id);
        let cleared = if is_ignored { self.cleared_unseen(&pending) } else { None };
        match cleared {
            // The pending snapshot may be older than the command. Another one follows.
            Some(_) if pending.missed_at.is_none() && (snapshot.is_silent || self.pbx.again) => {
                pending.missed_at = Some(cx.now);
                self.pending_commands.push(pending);
            }
            Some(call) => {
                snapshot.calls.0.remove(&call);
                self.end_call(cx, &pending, &call, effects);
            }
            None if snapshot.is_silent => self.pending_commands.push(pending),
            None => self.answer_unknown(cx, &pending, effects),
        }
    }

    /// The call that this command was to clear, if the client still has it. `None` while the whole link is silent: the
    /// command may not have reached the PBX.
    fn cleared_unseen(&self, pending: &PendingCommand) -> Option<String> {
        let (Service::ClearConnection { connection, .. } | Service::ClearCall { call: connection }) = &pending.service
        else {
            return None;
        };
        let call = self.name_of(&connection.call);
        if self.pbx.is_link_silent || !self.wants_monitor() || !self.calls.contains(&call) {
            return None;
        }
        Some(call)
    }

    /// Answers that the call is cleared, then reports its end.
    fn end_call(&mut self, cx: Context<'_>, pending: &PendingCommand, call: &str, effects: &mut Vec<Effect>) {
        let outcome = match pending.service {
            Service::ClearCall { .. } => Outcome::ClearCall,
            _ => Outcome::ClearConnection,
        };
        effects.push(Effect::Note(Note::Resolved { service: pending.service.name(), resolution: "done" }));
        self.answer_service(cx, &pending.reply_to, &pending.namespace, outcome, effects);
        self.pbx.on_call_end(call);
        let event = cleared(call, &self.line, &self.line, LocalState::Null);
        self.report(cx, event, effects);
    }

    /// The PBX has answered that it has no such call.
    pub(super) fn on_no_such_call(
        &mut self,
        cx: Context<'_>,
        pending: &PendingCommand,
        failure: Failure,
        effects: &mut Vec<Effect>,
    ) {
        match self.cleared_unseen(pending) {
            Some(call) => self.end_call(cx, pending, &call, effects),
            None => self.answer_pending(cx, pending, Outcome::Failed(failure), effects),
        }
        if names_call(&pending.service) {
            // The PBX may have lost other calls too.
            self.on_missed(cx, effects);
        }
    }

    /// A PBX carries out the commands it has received, even if their sender has failed. If the first snapshot
    /// does not show the result, another one is requested.
    fn may_be_in_flight(&mut self, cx: Context<'_>, pending: &mut PendingCommand) -> bool {
        let missed_at = *pending.missed_at.get_or_insert(cx.now);
        let again_at = missed_at.after_ms(IN_FLIGHT_MS);
        let is_soon = pending.service.changes_world() && cx.now < again_at;
        if is_soon {
            self.pbx.request_snapshot_by(again_at);
        }
        is_soon
    }

    /// The link was lost or replaced, so open services get no answer. Commands wait for a snapshot. Queries
    /// that concern no call are sent to the new link; all others fail.
    pub(super) fn fail_pending(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.pbx.timed_out = Vec::new();
        let queries: Vec<PendingCommand> =
            self.pending_commands.extract_if(.., |pending| !pending.service.changes_world()).collect();
        for mut pending in queries {
            if self.pbx.is_ready() && is_about_no_call(&pending.service) {
                pending.request_id = self.next_request_id(cx, &pending.reply_to);
                pending.is_unresolved = false;
                let deadline = cx.now.after_ms(cx.config.request_timeout_ms);
                effects.push(Effect::Invoke {
                    request_id: pending.request_id,
                    service: pending.service.clone(),
                    deadline,
                });
                self.pending_commands.push(pending);
            } else {
                let failure = Outcome::Failed(Failure::resource_out_of_service());
                self.answer_pending(cx, &pending, failure, effects);
            }
        }
    }

    /// No snapshot is available: the response reports the result of the command as unknown.
    pub(super) fn resolve_without_snapshot(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let unresolved: Vec<PendingCommand> =
            self.pending_commands.extract_if(.., |pending| pending.is_unresolved).collect();
        for pending in unresolved {
            self.answer_unknown(cx, &pending, effects);
        }
    }

    /// The PBX did not answer a snapshot, which will be requested again. A MakeCall that holds back events no longer
    /// waits for it.
    pub(super) fn resolve_in_silence(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if !self.pbx.has_early() {
            return;
        }
        let is_placing = |pending: &mut PendingCommand| pending.is_unresolved && pending.number().is_some();
        for pending in self.pending_commands.extract_if(.., is_placing).collect::<Vec<_>>() {
            self.answer_unknown(cx, &pending, effects);
        }
    }

    /// Answers that the result is not known. A CSTA failure would mean that the command was not carried out.
    fn answer_unknown(&mut self, cx: Context<'_>, pending: &PendingCommand, effects: &mut Vec<Effect>) {
        note_failure(&pending.service, CommandError::Unanswered, effects);
        match (&pending.reply_to, &mut self.client) {
            (ReplyTo::Request(open), Some(client)) => client.respond_with(cx, open, 504, effects),
            (ReplyTo::Request(_), None) => {}
            (ReplyTo::Command(id), _) => self.answer_command(*id, CommandResult::Unknown, effects),
        }
    }

    pub(super) fn tick_pending(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let due: Vec<PendingCommand> =
            self.pending_commands.extract_if(.., |pending| cx.now >= pending.answer_by).collect();
        for pending in &due {
            self.answer_unknown(cx, pending, effects);
        }
        if !due.is_empty() {
            self.replay_early(cx, effects);
        }
    }

    /// Whether the command concerns a call that the snapshot could not verify.
    fn is_unverified(&self, pending: &PendingCommand, snapshot: &Snapshot) -> bool {
        let mut is_unverified = false;
        pending.service.clone().for_each_connection_mut(|connection| {
            is_unverified |= snapshot.unverified.iter().any(|call| self.native_call(call) == connection.call);
        });
        is_unverified
    }

    /// Compares the snapshot with the state that the command would have left.
    fn resolution_of(&self, pending: &PendingCommand, snapshot: &Snapshot) -> Resolution {
        use LocalState::{Connected, Hold};

        // `None`: the phone no longer has the call.
        let state = |connection: &ConnectionId| Some(snapshot.calls.0.get(&self.name_of(&connection.call))?.local);
        match &pending.service {
            Service::MakeCall { .. } => match &pending.found {
                Some(calling) => Resolution::Done(Outcome::MakeCall { calling: calling.clone() }),
                None if snapshot.has_strangers => Resolution::Undecided,
                None => Resolution::NotExecuted,
            },
            Service::ConsultationCall { .. } => match &pending.found {
                Some(initiated) => Resolution::Done(Outcome::ConsultationCall { initiated: initiated.clone() }),
                None if snapshot.has_strangers => Resolution::Undecided,
                None => Resolution::NotExecuted,
            },
            Service::AnswerCall { call } => Resolution::done_if(state(call) == Some(Connected), Outcome::AnswerCall),
            Service::ClearConnection { connection, .. } => {
                Resolution::done_if(state(connection).is_none(), Outcome::ClearConnection)
            }
            Service::ClearCall { call } => Resolution::done_if(state(call).is_none(), Outcome::ClearCall),
            Service::HoldCall { call } => Resolution::done_if(state(call) == Some(Hold), Outcome::HoldCall),
            Service::RetrieveCall { call } => {
                Resolution::done_if(state(call) == Some(Connected), Outcome::RetrieveCall)
            }
            Service::AlternateCall { held, .. } => {
                Resolution::done_if(state(held) == Some(Connected), Outcome::AlternateCall)
            }
            Service::ReconnectCall { active, held } => {
                Resolution::done_if(state(active).is_none() && state(held) == Some(Connected), Outcome::ReconnectCall)
            }
            Service::DeflectCall { call, .. } => Resolution::done_if(state(call).is_none(), Outcome::DeflectCall),
            Service::TransferCall { held, active } => {
                let outcome = Outcome::TransferCall { transferred: active.clone(), connections: Vec::new() };
                Resolution::done_if(state(held).is_none() && state(active).is_none(), outcome)
            }
            Service::SingleStepTransferCall { active, .. } => {
                let outcome = Outcome::SingleStepTransferCall { transferred: active.clone(), connections: Vec::new() };
                Resolution::done_if(state(active).is_none(), outcome)
            }
            Service::ConferenceCall { held, active } => match (state(held), state(active)) {
                (Some(_), Some(_)) => Resolution::NotExecuted,
                _ => Resolution::Undecided,
            },
            // A query changed nothing; the client may ask again.
            service if !service.changes_world() => Resolution::NotExecuted,
            _ => Resolution::Undecided,
        }
    }
}
