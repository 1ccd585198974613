//! Applies each event to the session's state, and passes it to the client's [`lane`](super::lane), if there is a client.

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, FORWARDING_TYPES, LocalState};
use lyncpin_protocol::sip::Message;

use super::call::{CALLS_MAX, Call};
use super::effect::{Effect, EndReason};
use super::{Context, Session};
use crate::dialog::outbox::Lane;
use crate::dialog::profile::Switches;

impl Session {
    /// Applies a translated event to the session's calls, and queues it for the client.
    pub(super) fn report(&mut self, cx: Context<'_>, mut event: EventBody, effects: &mut Vec<Effect>) {
        let line = self.line.clone();
        self.complete_join(&mut event);
        let ended = ended_by_transfer(&event);
        match &event {
            EventBody::DoNotDisturb { on, .. } => self.is_do_not_disturb = *on,
            EventBody::Forwarding { forwarding_type, on, to, .. } if forwarding_type == FORWARDING_TYPES[0] => {
                self.is_forwarded = *on;
                self.forwarded_to = if *on { to.clone() } else { None };
            }
            EventBody::OutOfService { .. } => self.is_unregistered = true,
            // The phone may have been replaced by another model.
            EventBody::BackInService { .. } if self.pbx.has_features_by_phone => {
                self.is_unregistered = false;
                self.read_settings_soon(cx.now);
            }
            EventBody::BackInService { .. } | EventBody::Delivered { .. } => self.is_unregistered = false,
            _ => {}
        }

        if let Some(control) = &mut self.control {
            control.note_event(&line, &self.calls, &event, cx.now);
        }
        self.calls.apply(&line, &event);
        if event.local().is_none() {
            let state = event.call().map(|call| self.local_state(call).unwrap_or(LocalState::Null));
            event.set_local(state);
        }
        let Self { pbx_call_ids, calls, pbx, .. } = self;
        pbx_call_ids.retain(|ours, _| calls.contains(ours) || ended.contains(ours) || pbx.awaits_call(ours));

        self.enqueue(cx, event, effects);
        if self.switches(cx).extra_clear_after_transfer {
            for call in ended {
                let event = EventBody::ConnectionCleared {
                    connection: ConnectionId::new(call, line.as_str()),
                    releasing: DeviceRef::device(line.as_str()),
                    local: Some(LocalState::Null),
                    cause: "normalClearing".into(),
                };
                self.enqueue(cx, event, effects);
            }
        }
    }

    /// Completes a transfer or conference without localConnectionInfo: the transferring device leaves the call, any
    /// other keeps its state. Afterwards the state could not be looked up, because the call gets another id.
    fn complete_join(&self, event: &mut EventBody) {
        if event.local().is_some() {
            return;
        }
        let (primary, secondary, leaves) = match &*event {
            EventBody::Transferred { primary, secondary, transferring, .. } => {
                (primary, secondary, transferring.as_device() == Some(self.line.as_str()))
            }
            EventBody::Conferenced { primary, secondary, .. } => (primary, secondary, false),
            _ => return,
        };
        if leaves {
            event.set_local(Some(LocalState::Null));
            return;
        }

        let mut state = self.local_state(&primary.call);
        if state.is_none()
            && let Some(secondary) = secondary
        {
            state = self.local_state(&secondary.call);
        }
        event.set_local(Some(state.unwrap_or(LocalState::Connected)));
    }

    /// The state of the phone's own connection in this call.
    fn local_state(&self, call: &str) -> Option<LocalState> {
        Some(self.calls.0.get(call)?.local)
    }

    /// Adds a call that begins with our answer, from which the client has its id.
    pub(super) fn begin_call(&mut self, connection: &ConnectionId) {
        if connection.call.is_empty() || self.calls.0.len() >= CALLS_MAX {
            return;
        }
        self.pbx.on_call_begin(&connection.call);
        let reported = self.client.as_mut().map(|client| &mut client.reported_calls);
        for view in reported.into_iter().chain([&mut self.calls]) {
            view.0.entry(connection.call.clone()).or_insert_with(|| Call::new(LocalState::Initiated));
        }
    }

    pub(super) fn switches(&self, cx: Context<'_>) -> Switches {
        self.client.as_ref().map(|client| cx.config.switches(&client.dialog.user_agent)).unwrap_or_default()
    }

    /// A watch sends no events, because its pages read its record.
    pub(super) fn enqueue(&mut self, cx: Context<'_>, event: EventBody, effects: &mut Vec<Effect>) {
        if let Some(client) = &mut self.client {
            client.enqueue(cx, &self.line, event, effects);
        }
    }

    pub(super) fn flush_events(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if let Some(client) = &mut self.client {
            client.flush(cx, &self.line, &self.calls, effects);
        }
    }

    pub(super) fn on_response(&mut self, cx: Context<'_>, response: &Message, effects: &mut Vec<Effect>) {
        if let (Some(client), Some(status @ 200..), Ok(cseq)) =
            (&mut self.client, response.status(), response.headers.cseq())
        {
            client.on_response(cx, status, cseq.number, response, effects);
            self.flush_events(cx, effects);
        }
    }

    pub(super) fn on_undeliverable(&mut self, cx: Context<'_>, cseq: u32, effects: &mut Vec<Effect>) {
        if !self.is_lync() {
            // The client was part of a node of 0.9.0, and has ended with that node.
            return effects.extend(self.client.as_ref().map(|_| Effect::End(EndReason::Superseded)));
        }
        let Some(client) = &mut self.client else { return };
        client.on_undeliverable(cx, cseq, effects);
        if client.outbox.lane == Lane::Idle {
            self.flush_events(cx, effects);
        }
    }

    pub(super) fn on_reachable(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let Some(client) = &mut self.client else { return };
        client.note_reachable();
        self.flush_events(cx, effects);
    }

    /// The flow of our last requests was lost, and perhaps those without an answer with it.
    pub(super) fn on_flow_lost(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let Some(client) = &mut self.client else { return };
        client.forget_arrived(cx, effects);
        client.outbox.is_flow_lost |= client.has_unanswered();
        self.flush_events(cx, effects);
    }
}

/// The calls that the device leaves if this event is a transfer.
fn ended_by_transfer(event: &EventBody) -> Vec<String> {
    let EventBody::Transferred { primary, secondary, local: Some(LocalState::Null), .. } = event else {
        return Vec::new();
    };
    let mut ended = vec![primary.call.clone()];
    if let Some(secondary) = secondary {
        ended.push(secondary.call.clone());
    }
    ended
}
