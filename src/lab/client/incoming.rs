//! Handles the gateway's requests, most of which are events.

use lyncpin_protocol::csta::{self, Event, EventBody, Outcome, Payload, Service};
use lyncpin_protocol::sip::{Message, StartLine, reason_of};
use tokio::time::Instant;

use super::call_view::UnexpectedEvent;
use super::core::{Core, EARLY_EVENTS_MAX};
use super::dialog::{self, CONTENT_TYPE, CSeqOrder};
use super::front_end::FlowId;
use super::history::EntryKind;
use super::user::{Reaction, UserState};
use super::{EventAnswer, Violation};

impl Core {
    /// Checks, answers and applies a request of this dialog.
    pub fn request(
        &mut self,
        state: &UserState,
        message: Message,
        flow: FlowId,
        reaction: &mut Reaction,
        violations: &mut Vec<Violation>,
    ) {
        let StartLine::Request { method, uri } = &message.start else { return };
        if method == "ACK" {
            return;
        }
        let agent = self.options.user_agent().to_owned();
        let reply = |status, reason: &str| dialog::answer(&message, status, reason, &agent);
        if self.flow.is_none() {
            self.flow = Some(flow);
        }
        self.received_on(flow);
        if self.is_over || !self.dialog.owns(&message.headers, violations) {
            reaction.replies.push(reply(481, "Call Leg/Transaction Does Not Exist"));
            return;
        }
        let Ok(number) = message.headers.cseq() else {
            reaction.replies.push(reply(400, "Bad CSeq"));
            return;
        };
        let cseq = number.number;
        if let EventAnswer::Refused { status, recovery_action } = &self.options.answers_events
            && method == "INFO"
        {
            if *status == 430 && !message.headers.has_token("Supported", "ms-dialog-route-set-update") {
                reaction.replies.push(reply(481, "Call Leg/Transaction Does Not Exist"));
                return;
            }
            let mut refusal = reply(*status, reason_of(*status));
            if let Some(action) = recovery_action {
                refusal.headers.push("P-Dialog-Recovery-Action", action.clone());
            }
            refusal.headers.push("ms-diagnostics", "1004;reason=\"Route set is no longer valid\"");
            reaction.replies.push(refusal);
            return;
        }
        let order = self.dialog.order(cseq, &message, violations);
        if order == CSeqOrder::Refused {
            reaction.replies.push(reply(500, "CSeq out of order"));
            return;
        }
        self.dialog.check_way(uri, cseq, &message.headers, violations);
        match method.as_str() {
            "INFO" => {
                let mut answer = reply(200, "OK");
                if order == CSeqOrder::Next {
                    self.info(state, &message, cseq, &mut answer, violations);
                }
                if self.options.answers_events != EventAnswer::Silent {
                    reaction.replies.push(answer);
                }
            }
            "OPTIONS" => reaction.replies.push(reply(200, "OK")),
            "UPDATE" => {
                let mut answer = reply(200, "OK");
                answer.headers.push("Contact", self.dialog.contact.clone());
                answer.headers.push("Supported", "timer");
                if let Some(expires) = message.headers.get("Session-Expires") {
                    answer.headers.push("Session-Expires", expires);
                }
                reaction.replies.push(answer);
            }
            "BYE" => {
                if order == CSeqOrder::Next {
                    violations.push(Violation::ByeReceived);
                }
                self.is_over = true;
                self.xref = None;
                self.view.is_monitored = false;
                reaction.replies.push(reply(200, "OK"));
            }
            _ => reaction.replies.push(reply(405, "Method Not Allowed")),
        }
    }

    fn info(
        &mut self,
        state: &UserState,
        message: &Message,
        cseq: u32,
        answer: &mut Message,
        violations: &mut Vec<Violation>,
    ) {
        // A keep-alive. A Cisco gateway sends an INFO with a content type and no content.
        if message.body.is_empty() {
            self.keepalives += 1;
            return;
        }
        let is_csta = message.headers.is_content_type(CONTENT_TYPE);
        match csta::decode(&message.body).map(|d| d.payload) {
            Ok(Payload::Event(event)) if is_csta => self.event(state, cseq, event, violations),
            Ok(Payload::Service(Service::MonitorStop { xref })) if is_csta => {
                self.event(state, cseq, Event { xref, body: EventBody::MonitorStopped }, violations);
                answer.headers.push("Content-Type", CONTENT_TYPE);
                answer.body = csta::encode(&Payload::Outcome(Outcome::MonitorStop), csta::ED3).into();
            }
            _ => violations.push(Violation::UnreadableBody { cseq }),
        }
    }

    pub fn event(&mut self, state: &UserState, cseq: u32, event: Event, violations: &mut Vec<Violation>) {
        if self.xref.is_none() && self.may_be_overtaken(&state.front_end) && self.early.len() < EARLY_EVENTS_MAX {
            self.early.push((cseq, event));
            return;
        }
        state.front_end.note(&state.name, || EntryKind::Event {
            at_us: state.front_end.origin.at_us(Instant::now()),
            cseq,
            event: event.body.name(),
            call: event.call().unwrap_or_default().to_owned(),
            xref: event.xref.clone(),
        });
        if self.xref.as_deref() != Some(event.xref.as_str()) {
            violations.push(Violation::WrongXref { expected: self.xref.clone(), got: event.xref });
            return;
        }
        self.events += 1;
        self.check_event(&event.body, violations);
        let mut unexpected = self.view.apply(&event);
        if matches!(event.body, EventBody::ConnectionCleared { .. } | EventBody::CallCleared { .. }) {
            // If both nodes are lost after the answer to MakeCall, the end of the call may be its first event.
            let is_placed = |id: &str| self.placed.iter().any(|placed| placed.call == id);
            unexpected.retain(|one| !matches!(one, UnexpectedEvent::UnknownCall { call, .. } if is_placed(call)));
        }
        violations.extend(unexpected.into_iter().map(Violation::Call));
        if event.body == EventBody::MonitorStopped {
            self.xref = None;
        }
    }

    fn check_event(&mut self, body: &EventBody, violations: &mut Vec<Violation>) {
        let Some(connection) = body.connection() else { return };
        let (line, device) = (&self.options.line, &connection.device);
        let is_cut = line.strip_prefix(device.as_str()).is_some_and(|rest| rest.starts_with(';'));
        if device != line && !device.is_empty() && (is_cut || device.eq_ignore_ascii_case(line)) {
            violations.push(Violation::LineRespelled { expected: line.clone(), got: device.clone() });
        }
        let EventBody::Originated { calling, called, .. } = body else { return };
        if calling.as_device() != Some(line) {
            return;
        }
        let number = called.as_device();
        if let Some(ours) = self.placed.iter_mut().find(|p| p.call == connection.call) {
            ours.has_originated = true;
        } else if let Some(latest) = self.placed.iter().rev().find(|p| Some(p.number.as_str()) == number)
            && !latest.has_originated
        {
            violations.push(Violation::WrongCallId { expected: latest.call.clone(), got: connection.call.clone() });
        }
    }
}
