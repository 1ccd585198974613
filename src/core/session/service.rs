//! Services of the user: answered by the session, or sent to the PBX, whose outcome is translated.
//!
//! Services for the PBX wait in order until the link is ready, and are refused after their deadline. If the answer to a
//! command is lost, the command is not sent again: its INFO stays open while `resolve` derives the result.

use lyncpin_protocol::csta::{
    ConnectionId, FORWARDING_TYPES, Failure, Features, MonitorObject, Outcome, Payload, Service,
};
use lyncpin_protocol::id::WATCH_PREFIX;
use lyncpin_protocol::sip::reason_of;

use super::call::{CALLS_MAX, Calls};
use super::command::CommandResult;
use super::effect::{CommandError, Effect, LinkFailed, Note, RequestId};
use super::pbx::{Coverage, hide_trunk};
use super::query::no_such_call;
use super::request::{reply, xml};
use super::{Context, MONITORS_MAX, Monitor, Pbx, PendingCommand, ReplyTo, Session, Waiting};
use crate::dialog::refusal::TryLater;
use crate::dialog::transaction::AnswerBody;
use crate::numbers::dial_plan::Origin;
use crate::numbers::tel::Tel;

/// Most replacement ids, for calls whose PBX id no client accepts. Those of ended calls are removed first.
pub const PBX_CALL_IDS_MAX: usize = 4 * CALLS_MAX;

impl Session {
    /// Handles one CSTA service of the user. It is answered now, or when the PBX has answered.
    pub(super) fn serve(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        let Waiting { reply_to, namespace, service, .. } = &request;
        match service {
            Service::RequestSystemStatus { .. } => {
                self.answer_service(cx, reply_to, namespace, self.pbx.status(cx), effects);
            }
            Service::GetCstaFeatures { .. } => self.serve_features(cx, request, effects),
            Service::SystemStatus { .. } => {
                self.answer_service(cx, reply_to, namespace, Outcome::SystemStatus, effects)
            }
            Service::SystemRegister => {
                let outcome = Outcome::SystemRegister { register_id: self.id.to_string() };
                self.answer_service(cx, reply_to, namespace, outcome, effects);
            }
            Service::MonitorStart { .. } => self.monitor_start(cx, request, effects),
            Service::MonitorStop { xref } => self.monitor_stop(cx, reply_to, namespace, xref, effects),
            _ if self.is_answered_from_view(service) => self.serve_snapshot(cx, request, effects),
            _ => self.put_to_pbx(cx, request, effects),
        }
    }

    pub(super) fn answer_service(
        &mut self,
        cx: Context<'_>,
        reply_to: &ReplyTo,
        namespace: &str,
        outcome: Outcome,
        effects: &mut Vec<Effect>,
    ) {
        match (reply_to, &mut self.client) {
            (ReplyTo::Request(open), Some(client)) => client.answer_service(cx, open, namespace, outcome, effects),
            (ReplyTo::Request(_), None) => {}
            (ReplyTo::Command(id), _) => self.answer_command(*id, outcome.into(), effects),
        }
    }

    /// Refuses a service that has not reached the PBX by its deadline.
    pub(super) fn refuse_as_late(&mut self, cx: Context<'_>, request: &Waiting, effects: &mut Vec<Effect>) {
        match request.reply_to {
            ReplyTo::Request(_) => self.refuse_here(cx, request, Failure::resource_out_of_service(), effects),
            ReplyTo::Command(id) => {
                effects.push(refused_here(&request.service));
                self.answer_command(id, CommandResult::Late, effects);
            }
        }
    }

    fn refuse_here(&mut self, cx: Context<'_>, request: &Waiting, failure: Failure, effects: &mut Vec<Effect>) {
        effects.push(refused_here(&request.service));
        let failure = refusal(&request.service, failure, effects);
        self.answer_service(cx, &request.reply_to, &request.namespace, failure, effects);
    }

    fn refuse_as_too_many(&mut self, cx: Context<'_>, request: &Waiting, effects: &mut Vec<Effect>) {
        effects.push(refused_here(&request.service));
        note_failure(&request.service, CommandError::TooManyOpen, effects);
        match (&request.reply_to, &mut self.client) {
            (ReplyTo::Request(open), Some(client)) => {
                client.respond(open, TryLater::TooManyOpen.response(cx.config, open), effects);
            }
            (ReplyTo::Request(_), None) => {}
            (ReplyTo::Command(id), _) => self.answer_command(*id, CommandResult::Busy, effects),
        }
    }

    /// The number of the client's monitors. A watch counts as one.
    pub fn monitors_count(&self) -> usize {
        self.client.as_ref().map_or(1, |client| client.monitors.len())
    }

    fn monitor_start(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        let Waiting { reply_to, namespace, service, until } = request;
        let Service::MonitorStart { object: MonitorObject::Device(device), .. } = service else {
            let failure = Outcome::Failed(Failure::invalid_monitor_object());
            return self.answer_service(cx, &reply_to, &namespace, failure, effects);
        };
        if !self.is_own(cx, &device) {
            let failure = Outcome::Failed(Failure::invalid_device_id());
            return self.answer_service(cx, &reply_to, &namespace, failure, effects);
        }
        if self.monitors_count() >= MONITORS_MAX {
            let failure = Outcome::Failed(Failure::object_monitor_limit_exceeded());
            return self.answer_service(cx, &reply_to, &namespace, failure, effects);
        }

        // The client compares strings, so its events use its own spelling of the line.
        if !self.wants_monitor() && self.calls.is_empty() {
            self.line.clone_from(&device);
        }
        if self.pbx.is_down() || self.pbx.is_monitored() {
            self.grant_monitor(cx, &reply_to, namespace, effects);
        } else {
            let service = Service::MonitorStart { object: MonitorObject::Device(device), line: None };
            self.wait(cx, Waiting { reply_to, namespace, service, until }, effects);
            self.sync_if_needed(cx, effects);
        }
    }

    /// Grants a monitor. Its cross-reference id is unique over nodes and restarts, because the session id is.
    pub(super) fn grant_monitor(
        &mut self,
        cx: Context<'_>,
        reply_to: &ReplyTo,
        namespace: String,
        effects: &mut Vec<Effect>,
    ) {
        let Some(client) = &mut self.client else { return };
        let xref = format!("{}{:02x}", self.id, client.next_xref);
        client.next_xref += 1;
        if client.monitors.is_empty() {
            client.reported_calls = Calls::default();
            client.start_keepalive(cx);
        }
        client.monitors.push(Monitor { xref: xref.clone(), namespace: namespace.clone() });
        self.answer_service(
            cx,
            reply_to,
            &namespace,
            Outcome::MonitorStart { xref: xref.clone(), existing_calls: Some(false) },
            effects,
        );
        self.monitor_granted(cx, &xref, effects);
    }

    fn monitor_stop(
        &mut self,
        cx: Context<'_>,
        reply_to: &ReplyTo,
        namespace: &str,
        xref: &str,
        effects: &mut Vec<Effect>,
    ) {
        let Some(client) = &mut self.client else { return };
        let Some(at) = client.monitors.iter().position(|monitor| monitor.xref == xref) else {
            let failure = Outcome::Failed(Failure::invalid_monitor_cross_ref_id());
            return self.answer_service(cx, reply_to, namespace, failure, effects);
        };
        client.monitors.remove(at);
        client.drop_events_of(xref);
        self.answer_service(cx, reply_to, namespace, Outcome::MonitorStop, effects);
        if !self.wants_monitor() {
            self.stop_pbx_monitor(cx, effects);
        }
    }

    /// Sends all other services to the PBX.
    pub(super) fn put_to_pbx(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        let coverage = self.coverage_for(&request.service);
        // Services keep their order, but none waits behind a snapshot that the session answers itself.
        let is_next = self.waiting.iter().all(|waiting| self.is_answered_from_view(&waiting.service));
        let is_ready = is_next && self.pbx.is_ready() && coverage != Coverage::Pending;
        if !is_ready && !self.pbx.is_unreachable() {
            return self.wait(cx, request, effects);
        }

        if cx.now >= request.until {
            return self.refuse_as_late(cx, &request, effects);
        }
        if self.pbx.is_down() || coverage == Coverage::Failed {
            return self.refuse_here(cx, &request, Failure::resource_out_of_service(), effects);
        }
        if self.pending_commands.len() >= cx.config.open_max {
            return self.refuse_as_too_many(cx, &request, effects);
        }

        let request_id = self.next_request_id(cx, &request.reply_to);
        let service = match self.with_pbx_ids(cx, request.service.clone(), request_id) {
            Ok(translated) => translated,
            Err(failure) => return self.refuse_here(cx, &request, failure, effects),
        };
        let Waiting { reply_to, namespace, service: requested, until } = request;
        self.note_repeatable(request_id, requested);
        let deadline = cx.now.after_ms(cx.config.request_timeout_ms).min(until);
        effects.push(Effect::Invoke { request_id, service: service.clone(), deadline });
        self.pending_commands.push(PendingCommand {
            request_id,
            reply_to,
            namespace,
            service,
            answer_by: until,
            is_unresolved: false,
            found: None,
            missed_at: None,
        });
    }

    /// A command that names no call needs no particular server.
    fn note_repeatable(&mut self, request_id: RequestId, service: Service) {
        if matches!(service, Service::MakeCall { .. } | Service::SetForwarding { .. } | Service::SetDoNotDisturb { .. })
        {
            self.pbx
                .repeatable
                .retain(|(earlier, _)| self.pending_commands.iter().any(|pending| pending.request_id == *earlier));
            self.pbx.repeatable.push((request_id, service));
        }
    }

    /// The server has definitely not carried out this command, and the session is about to move to another one. The
    /// command then waits for the new link. Returns false if it cannot be repeated, or if other services are open.
    pub fn repeat_at_next_link(&mut self, request_id: RequestId) -> bool {
        let is_only_one = matches!(&self.pending_commands[..], [pending] if pending.request_id == request_id && !pending.is_unresolved);
        if is_only_one
            && let Some(at) = self.pbx.repeatable.iter().position(|(open, _)| *open == request_id)
            && let Some(PendingCommand { reply_to, namespace, answer_by: until, .. }) = self.pending_commands.pop()
        {
            let (_, service) = self.pbx.repeatable.remove(at);
            self.waiting.insert(0, Waiting { reply_to, namespace, service, until });
            return true;
        }
        false
    }

    /// Queues a request until the link is ready. Its deadline stays the same, however often it is queued.
    pub(super) fn wait(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        if self.waiting.len() >= cx.config.open_max {
            return self.refuse_as_too_many(cx, &request, effects);
        }
        self.waiting.push(request);
    }

    /// The link's state changed: serve what waited, in order.
    pub(super) fn serve_waiting(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        for waiting in std::mem::take(&mut self.waiting) {
            self.serve(cx, waiting, effects);
        }
    }

    pub(super) fn tick_waiting(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let due: Vec<Waiting> = self.waiting.extract_if(.., |waiting| cx.now >= waiting.until).collect();
        for waiting in due {
            self.refuse_as_late(cx, &waiting, effects);
        }
    }

    /// Translates a service for the PBX. A connection is found by its call id alone, because clients shorten or
    /// swap device ids.
    fn with_pbx_ids(&self, cx: Context<'_>, mut service: Service, request_id: RequestId) -> Result<Service, Failure> {
        if let Some(leaf) = Features::of_service(&service) {
            let is_offered =
                self.pbx.features().is_none_or(|offered| offered.offers(leaf)) && cx.config.features.offers(leaf);
            if !is_offered {
                return Err(Failure::service_not_supported());
            }
        }

        let mut has_unknown_call = false;
        service.for_each_connection_mut(|connection| {
            has_unknown_call |= !self.calls.contains(&connection.call);
            *connection = ConnectionId::new(self.native_call(&connection.call), cx.config.device_id(&self.appearance));
        });
        if has_unknown_call {
            return Err(no_such_call(&service));
        }

        match &mut service {
            Service::MakeCall { calling, called, correlator, .. } => {
                *calling = self.pbx_device(cx, calling).ok_or_else(Failure::invalid_calling_device_id)?;
                *called = self.digits_for(cx, called).ok_or_else(Failure::invalid_called_device_id)?;
                *correlator = Some(self.correlator_for(request_id));
            }
            Service::ConsultationCall { consulted, correlator, .. } => {
                *consulted = self.digits_for(cx, consulted).ok_or_else(Failure::invalid_called_device_id)?;
                *correlator = Some(self.correlator_for(request_id));
            }
            Service::SingleStepTransferCall { to, .. } | Service::DeflectCall { to, .. } => {
                *to = self.digits_for(cx, to).ok_or_else(Failure::invalid_destination)?;
            }
            Service::SingleStepConferenceCall { join, .. } => {
                *join = self.digits_for(cx, join).ok_or_else(Failure::invalid_destination)?;
            }
            Service::SetForwarding { device, to, .. } => {
                *device = self.pbx_device(cx, device).ok_or_else(Failure::invalid_device_id)?;
                if let Some(to) = to {
                    *to = self.digits_for(cx, to).ok_or_else(Failure::invalid_forwarding_destination)?;
                }
            }
            Service::GetForwarding { device }
            | Service::SetDoNotDisturb { device, .. }
            | Service::GetDoNotDisturb { device }
            | Service::SnapshotDevice { device }
            | Service::SetMessageWaitingIndicator { device, .. }
            | Service::GetMessageWaitingIndicator { device } => {
                *device = self.pbx_device(cx, device).ok_or_else(Failure::invalid_device_id)?;
            }
            _ => {}
        }
        Ok(service)
    }

    /// The PBX's id for a device in a request. `None`: it is not this session's phone.
    fn pbx_device(&self, cx: Context<'_>, device: &str) -> Option<String> {
        if !self.is_own(cx, device) {
            return None;
        }
        Some(cx.config.device_id(&self.appearance))
    }

    /// The digits that the PBX dials for a number in a request. `None`: the dial plan rejects it.
    fn digits_for(&self, cx: Context<'_>, number: &str) -> Option<String> {
        cx.config.numbers(&self.link).dialled(number).ok()
    }

    /// Marks the call that this service begins, so that a snapshot finds it if the answer is lost. Asterisk makes the call's id of
    /// it. With the prefix of a watch, that id would soon be too long, and the page and the journal would name the call differently.
    fn correlator_for(&self, request_id: RequestId) -> String {
        hex(&format!("{}-{}", self.id.as_str().trim_start_matches(WATCH_PREFIX), request_id.0))
    }

    fn awaits_result(&self, request_id: RequestId) -> bool {
        self.pending_commands.iter().any(|pending| pending.request_id == request_id)
    }

    /// Handles the result of a service: one of the session's own (monitor, snapshot), or one of the client's.
    pub(super) fn on_completed(
        &mut self,
        cx: Context<'_>,
        request_id: RequestId,
        result: Result<Outcome, LinkFailed>,
        effects: &mut Vec<Effect>,
    ) {
        if self.pbx.is_ours(request_id) {
            self.on_internal_completed(cx, request_id, result, effects);
            return self.flush_events(cx, effects);
        }
        self.pbx.repeatable.retain(|(open, _)| *open != request_id);
        self.pbx.repeatable.shrink_to_fit();
        let Some(at) = self.pending_commands.iter().position(|pending| pending.request_id == request_id) else {
            return;
        };
        if self.pending_commands[at].reply_to.is_query() {
            let pending = self.pending_commands.remove(at);
            return self.on_query_completed(cx, &pending, result, effects);
        }

        match result {
            Ok(Outcome::Failed(failure)) if failure.means_no_such_call() => {
                let pending = self.pending_commands.remove(at);
                self.on_no_such_call(cx, &pending, failure, effects);
            }
            // The call may have been placed all the same. Its events or a snapshot show that.
            Ok(Outcome::Failed(failure))
                if failure.is_uncertain()
                    && self.pending_commands[at].number().is_some()
                    && self.pbx.is_monitored() =>
            {
                self.pending_commands[at].is_unresolved = true;
                self.pbx.failed_without_reason = Some(request_id);
                self.resolve_by_events(cx, effects);
                if self.awaits_result(request_id) {
                    self.on_missed(cx, effects);
                }
            }
            // A late answer counts too: for an unresolved command, it is the most reliable information.
            Ok(outcome) => {
                let pending = self.pending_commands.remove(at);
                self.answer_pending(cx, &pending, outcome, effects);
            }
            Err(_) if self.pending_commands[at].is_unresolved => {}
            // It may have been carried out. Only the PBX's state can show it, and until then the INFO stays open.
            Err(LinkFailed::Lost | LinkFailed::TimedOut) if self.pending_commands[at].service.changes_world() => {
                self.pending_commands[at].is_unresolved = true;
                if result == Err(LinkFailed::TimedOut) {
                    self.note_timed_out(request_id);
                }
                self.resolve_by_events(cx, effects);
                if result == Err(LinkFailed::TimedOut) && self.awaits_result(request_id) {
                    self.on_missed(cx, effects);
                }
            }
            // Nothing has changed at the PBX.
            Err(LinkFailed::NotSent | LinkFailed::Lost | LinkFailed::TimedOut) => {
                let pending = self.pending_commands.remove(at);
                let failure = refusal(&pending.service, Failure::resource_out_of_service(), effects);
                self.answer_service(cx, &pending.reply_to, &pending.namespace, failure, effects);
            }
        }
        self.replay_early(cx, effects);
        self.flush_events(cx, effects);
    }

    /// Sends the client a translated outcome. A new call is added to the session's calls first, so that its
    /// events and commands are accepted.
    pub(super) fn answer_pending(
        &mut self,
        cx: Context<'_>,
        pending: &PendingCommand,
        outcome: Outcome,
        effects: &mut Vec<Effect>,
    ) {
        if let Service::GetCstaFeatures { .. } = pending.service {
            let of_phone = if let Outcome::GetCstaFeatures { features } = &outcome { Some(features) } else { None };
            return self.answer_features(cx, &pending.reply_to, &pending.namespace, of_phone, effects);
        }
        let outcome = match outcome {
            // The PBX sends the list later or never, and not to this client.
            Outcome::SnapshotDevice { service_xref: Some(_), .. } => Outcome::Failed(Failure::service_not_supported()),
            Outcome::Failed(failure) => refusal(&pending.service, failure, effects),
            outcome => self.with_client_ids(cx, outcome),
        };

        if let Outcome::MakeCall { calling: connection } | Outcome::ConsultationCall { initiated: connection } =
            &outcome
        {
            self.pbx.placed = pending.number().map(|digits| (connection.call.clone(), digits.to_owned()));
            self.begin_call(connection);
        }
        if let (Outcome::SetDoNotDisturb, Service::SetDoNotDisturb { on, .. }) = (&outcome, &pending.service) {
            self.is_do_not_disturb = *on;
        }
        // Not every phone system confirms a forwarding with an event.
        if let (Outcome::SetForwarding, Service::SetForwarding { forwarding_type, activate, to, .. }) =
            (&outcome, &pending.service)
        {
            let to = to.as_deref().map(|to| self.names(cx, &[]).text(to, Origin::Dialled));
            if let Some(control) = &mut self.control {
                control.set_forwarding(forwarding_type, *activate, to);
            }
        }
        self.note_setting(&outcome);
        self.answer_service(cx, &pending.reply_to, &pending.namespace, outcome, effects);
    }

    pub(super) fn note_setting(&mut self, answer: &Outcome) {
        match answer {
            Outcome::GetDoNotDisturb { on } => self.is_do_not_disturb = *on,
            Outcome::GetForwarding { list } => {
                let active = list.iter().find(|item| item.on && item.forwarding_type == FORWARDING_TYPES[0]);
                self.is_forwarded = active.is_some();
                self.forwarded_to = active.and_then(|item| item.to.clone());
                if let Some(control) = &mut self.control {
                    control.forwardings.clear();
                    for item in list.iter().filter(|item| item.on) {
                        control.set_forwarding(&item.forwarding_type, true, item.to.clone());
                    }
                }
            }
            _ => {}
        }
    }

    pub(super) fn with_client_ids(&mut self, cx: Context<'_>, mut outcome: Outcome) -> Outcome {
        let mut calls = Vec::new();
        outcome.for_each_connection_mut(|connection| {
            connection.call = self.client_call(&connection.call);
            calls.push(connection.call.clone());
        });

        let mut names = self.names(cx, &calls);
        if let Outcome::SnapshotCall { calling, called, .. } = &outcome {
            names.introduce_snapshot(calling.as_ref(), called.as_ref());
        }
        outcome.for_each_device_mut(|device| *device = names.device(std::mem::take(device), Origin::Unknown));
        outcome
            .for_each_connection_mut(|connection| connection.device = names.text(&connection.device, Origin::Unknown));
        outcome.for_each_device_text_mut(|forwarded_to| *forwarded_to = names.text(forwarded_to, Origin::Dialled));
        outcome.for_each_device_mut(|device| hide_trunk(&self.line, device));
        outcome
    }

    /// Whether a device text in a request means this session's line: the same string, or another spelling of it.
    pub(super) fn is_own(&self, cx: Context<'_>, device: &str) -> bool {
        let entry = &self.appearance;
        if device == self.line || device == entry.device {
            return true;
        }
        if let Ok(tel) = Tel::parse(device) {
            for line in [self.line.as_str(), entry.line.as_str()] {
                if Tel::parse(line).is_ok_and(|line| tel.is_same_line(&line)) {
                    return true;
                }
            }
        }
        let Ok(found) = cx.config.user_index.appearance(&entry.sip, Some(device)) else { return false };
        found.device == entry.device && found.partition == entry.partition
    }

    /// The client's id for a call, given the PBX's id.
    pub(super) fn name_of(&self, native: &str) -> String {
        for (ours, theirs) in &self.pbx_call_ids {
            if theirs == native {
                return ours.clone();
            }
        }
        native.to_owned()
    }

    pub(super) fn native_call(&self, call: &str) -> String {
        self.pbx_call_ids.get(call).cloned().unwrap_or_else(|| call.to_owned())
    }

    /// The client's id for a call of the PBX. A replacement is remembered.
    pub(super) fn client_call(&mut self, native: &str) -> String {
        if let Some((ours, _)) = self.pbx_call_ids.iter().find(|(_, theirs)| *theirs == native) {
            return ours.clone();
        }
        let Some(ours) = super::call::replaced_id(native) else { return native.to_owned() };
        if self.pbx_call_ids.len() >= PBX_CALL_IDS_MAX {
            self.pbx_call_ids.retain(|ours, _| self.calls.contains(ours));
        }
        self.pbx_call_ids.insert(ours.clone(), native.to_owned());
        ours
    }
}

impl Pbx {
    fn status(&self, cx: Context<'_>) -> Outcome {
        let is_disabled = self.is_down_longer_than(cx.config.status_grace_ms, cx.now);
        Outcome::RequestSystemStatus { system_status: if is_disabled { "partiallyDisabled" } else { "normal" }.into() }
    }

    pub(crate) fn status_body(&self, cx: Context<'_>, namespace: &str) -> String {
        xml(&Payload::Outcome(self.status(cx)), namespace)
    }
}

pub(super) fn is_about_no_call(query: &Service) -> bool {
    matches!(
        query,
        Service::GetForwarding { .. } | Service::GetDoNotDisturb { .. } | Service::GetMessageWaitingIndicator { .. }
    )
}

fn refused_here(service: &Service) -> Effect {
    Effect::Note(Note::RefusedHere { service: service.name() })
}

/// The outcome that refuses this service, which is noted if it is a command.
pub(super) fn refusal(service: &Service, failure: Failure, effects: &mut Vec<Effect>) -> Outcome {
    note_failure(service, CommandError::Refused(failure.clone()), effects);
    Outcome::Failed(failure)
}

pub(super) fn note_failure(service: &Service, error: CommandError, effects: &mut Vec<Effect>) {
    if service.changes_world() {
        effects.push(Effect::Note(Note::CommandFailed { service: Box::new(service.clone()), error }));
    }
}

/// correlatorData is hexBinary.
fn hex(text: &str) -> String {
    text.bytes().map(|byte| format!("{byte:02x}")).collect()
}

// GetCSTAFeatures: the features of the gateway, without those that the PBX or the user's phone lacks.

impl Session {
    /// `by_phone`: the PBX reports the features of a single phone.
    pub fn set_features_by_phone(&mut self, by_phone: bool) {
        self.pbx.has_features_by_phone = by_phone;
    }

    pub(super) fn serve_features(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        if self.pbx.has_features_by_phone && !self.pbx.is_down() && cx.now < request.until {
            let service = Service::GetCstaFeatures { line: Some(cx.config.device_id(&self.appearance)) };
            self.put_to_pbx(cx, Waiting { service, ..request }, effects);
        } else {
            self.answer_features(cx, &request.reply_to, &request.namespace, None, effects);
        }
    }

    /// Without the features of the phone, those of its link apply. A refusal would end the client's sign-in.
    pub(super) fn answer_features(
        &mut self,
        cx: Context<'_>,
        reply_to: &ReplyTo,
        namespace: &str,
        of_phone: Option<&Features>,
        effects: &mut Vec<Effect>,
    ) {
        let offered = of_phone.or(self.pbx.features());
        let lacking = offered.map(|offered| cx.config.features.lacking(offered)).unwrap_or_default();
        let body = features_body(cx, namespace, &lacking);
        let (Some(client), Some(request)) = (&mut self.client, reply_to.request()) else { return };
        let response = client.dialog.answer(request, 200, reason_of(200), cx.config, Some(&body));
        client.remember(request, 200, AnswerBody::Features { namespace: namespace.to_owned(), lacking });
        effects.push(reply(request, response));
    }
}

/// `lacking`: features of the gateway that the PBX does not offer.
pub(super) fn features_body(cx: Context<'_>, namespace: &str, lacking: &str) -> String {
    let features = cx.config.features.without(lacking);
    xml(&Payload::Outcome(Outcome::GetCstaFeatures { features }), namespace)
}
