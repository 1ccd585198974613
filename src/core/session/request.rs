//! Requests of the dialog, and the response to each.
//!
//! A request is checked in this order, and the first row that applies decides:
//!
//! | the request | the response |
//! |---|---|
//! | is an ACK | none |
//! | has another method in its CSeq | 400 |
//! | is an INVITE that gives up this dialog | that of a new session, because this one ends |
//! | is a CANCEL | 200 or 481, without any effect |
//! | is the first INVITE by another path | 482 |
//! | is a retransmission | that of its first copy |
//! | has a CSeq out of order that `cseq_tolerant` does not allow | 500 |
//! | requires an unknown extension | 420 |
//! | is any other one | that of its method |

use lyncpin_protocol::csta::{Failure, Outcome, Payload, Service, XmlError, decode, encode};
use lyncpin_protocol::sip::transaction::branch;
use lyncpin_protocol::sip::{Message, reason_of};

use super::effect::{Effect, EndReason, Note};
use super::input::FlowId;
use super::service::features_body;
use super::{Context, LyncClient, Pbx, ReplyTo, Session, Waiting, deadline};
use crate::dialog::refusal::TryLater;
use crate::dialog::session_timer::RequestedTimer;
use crate::dialog::transaction::{AnswerBody, Answered, CSeqOrder, OpenRequest, RemoteCSeq, ReplyPath, Retransmission};
use crate::dialog::{ALLOW, CSTA_TYPE, SUPPORTED, UNDERSTOOD, media};
use crate::people::appearance::Appearance;

impl Session {
    pub(super) fn on_request(&mut self, cx: Context<'_>, flow: FlowId, request: &Message, effects: &mut Vec<Effect>) {
        let Self { client: Some(client), pending_commands, waiting, appearance, pbx, .. } = self else { return };
        let is_at_rest = client.unconfirmed.is_none() && client.outbox.is_at_rest();
        let recorded = client.dialog.remote_cseq;
        let pending = pending_commands.iter_mut().map(|pending| &mut pending.reply_to);
        let earlier = pending.chain(waiting.iter_mut().map(|waiting| &mut waiting.reply_to));
        let mut earlier = Vec::from_iter(earlier.filter_map(ReplyTo::request_mut));
        let Some(mut open) = client.admit(cx, flow, request, &mut earlier, effects) else { return };

        let service = client.serve_method(cx, &mut open, request, (appearance, pbx), effects);
        let (cseq, is_query) = (open.cseq, open.is_query);
        if let Some((namespace, service)) = service {
            let latest = cx.now.after_ms(cx.config.info_timeout_ms);
            let until = deadline::of(request, cx.now).map_or(latest, |deadline| deadline.min(latest));
            self.serve(cx, Waiting { reply_to: ReplyTo::Request(open), namespace, service, until }, effects);
        }
        self.flush_events(cx, effects);
        if is_query {
            self.query_handled(cseq, recorded, !is_at_rest, effects);
        }
    }
}

impl LyncClient {
    /// Applies the rows of the table up to the CSeq. `earlier`: the requests without a response. `None`: it is not new.
    fn admit(
        &mut self,
        cx: Context<'_>,
        flow: FlowId,
        request: &Message,
        earlier: &mut [&mut OpenRequest],
        effects: &mut Vec<Effect>,
    ) -> Option<OpenRequest> {
        // Any request of the dialog shows that the 200 was received, because an INFO may overtake the ACK. A
        // CANCEL does not show it.
        let is_invite = request.method() == Some("INVITE");
        if !is_invite && request.method() != Some("CANCEL") {
            self.unconfirmed = None;
        }
        if request.method() == Some("ACK") {
            return None;
        }

        let open = OpenRequest::of(flow, request).ok()?;
        if request.method() != Some(open.method.as_str()) {
            // RFC 3261 §8.1.1.5: the method in CSeq is the request's.
            let response = self.dialog.answer(&open, 400, reason_of(400), cx.config, None);
            effects.push(reply(&open, response));
            return None;
        }
        if self.dialog.is_given_up_by(request) {
            // The session actor then routes this INVITE again: it begins another dialog.
            effects.push(Effect::End(EndReason::Superseded));
            return None;
        }
        if open.method == "CANCEL" {
            self.on_cancel(cx, &open, request, effects);
            return None;
        }
        if self.is_merged(&open, request) {
            let response = self.dialog.answer(&open, 482, reason_of(482), cx.config, None);
            effects.push(reply(&open, response));
            return None;
        }
        if self.answer_repeated(cx, &open, request, earlier, effects) {
            return None;
        }

        if !self.take_cseq(cx, &open, earlier, effects) {
            return None;
        }
        if is_invite {
            self.dialog.invite_branch = branch(request);
        }
        self.note_reachable();
        Some(open)
    }

    /// Serves a new request, and marks it if it is a query. Returns its CSTA service with the namespace, if it has one.
    fn serve_method(
        &mut self,
        cx: Context<'_>,
        open: &mut OpenRequest,
        request: &Message,
        phone: (&Appearance, &Pbx),
        effects: &mut Vec<Effect>,
    ) -> Option<(String, Service)> {
        let refused = unknown_extension(request);
        match open.method.as_str() {
            _ if !refused.is_empty() => {
                let mut response = self.dialog.answer(open, 420, reason_of(420), cx.config, None);
                response.headers.push("Unsupported", refused.join(", "));
                self.respond(open, response, effects);
            }
            "INFO" => return self.on_info(cx, open, request, effects),
            "INVITE" | "UPDATE" => self.on_refresh(cx, open, request, phone, effects),
            "BYE" => {
                self.respond_with(cx, open, 200, effects);
                effects.push(Effect::End(EndReason::SignedOut));
            }
            "OPTIONS" => {
                open.is_query = cx.config.cseq_tolerant;
                let mut response = self.dialog.answer(open, 200, reason_of(200), cx.config, None);
                response.headers.push("Accept", CSTA_TYPE);
                response.headers.push("Allow", ALLOW);
                response.headers.push("Supported", SUPPORTED);
                self.respond(open, response, effects);
            }
            // Never answered, by their definition.
            "BENOTIFY" => {}
            _ => {
                let mut response = self.dialog.answer(open, 405, reason_of(405), cx.config, None);
                response.headers.push("Allow", ALLOW);
                self.respond(open, response, effects);
            }
        }
        None
    }

    /// Handles a retransmission; true if `request` is one. If the first copy was answered, the same response is
    /// sent again. If it is still open, the response will go to every flow on which a copy was received. A copy
    /// whose flow is closed changes nothing.
    fn answer_repeated(
        &mut self,
        cx: Context<'_>,
        open: &OpenRequest,
        request: &Message,
        earlier: &mut [&mut OpenRequest],
        effects: &mut Vec<Effect>,
    ) -> bool {
        let is_gone = open.flow == FlowId::GONE;
        if let Some(earlier) = earlier.iter_mut().find(|earlier| earlier.is_repeated_by(open)) {
            if !is_gone {
                earlier.on_retransmission(open);
            }
            return true;
        }

        let answer = self.answered.find(open).or_else(|| self.queries.answered.find(open));
        let Some(answer) = answer.cloned() else { return false };
        // pidgin-sipe starts again at CSeq 1 with every re-INVITE: same number, same body, another transaction.
        if open.method == "INVITE" && self.dialog.invite_branch != branch(request) {
            return false;
        }
        if is_gone {
            return true;
        }
        if open.method == "INVITE"
            && let Some(unconfirmed) = &mut self.unconfirmed
        {
            unconfirmed.open.flow = open.flow;
            unconfirmed.open.vias.clone_from(&open.vias);
        }

        let body = match &answer.body {
            AnswerBody::None => None,
            AnswerBody::Xml(xml) => Some(xml.clone()),
            AnswerBody::Features { namespace, lacking } => Some(features_body(cx, namespace, lacking)),
        };
        let response = match open.method.as_str() {
            "INVITE" | "UPDATE" if answer.status == 200 => {
                self.dialog.accept(open, &record_routes(request), cx.config, body.as_deref())
            }
            // No other response with this status is kept.
            _ if answer.status == TryLater::TooManyOpen.status().0 => TryLater::TooManyOpen.response(cx.config, open),
            _ => self.dialog.answer(open, answer.status, reason_of(answer.status), cx.config, body.as_deref()),
        };
        effects.push(reply(open, response));
        true
    }

    /// Checks the CSeq number. RFC 3261 §12.2.2 requires 500 for a lower one. Dialogs over several flows and
    /// pidgin-sipe send lower ones, which `cseq_tolerant` accepts.
    fn take_cseq(
        &mut self,
        cx: Context<'_>,
        open: &OpenRequest,
        earlier: &mut [&mut OpenRequest],
        effects: &mut Vec<Effect>,
    ) -> bool {
        let seen = self.highest_cseq();
        let order = self.order_of(open.cseq);
        let accepted = match order {
            CSeqOrder::Next => true,
            CSeqOrder::Late => cx.config.cseq_tolerant,
            CSeqOrder::Seen => cx.config.cseq_tolerant && open.method == "INVITE",
        };
        if !accepted {
            let response = self.dialog.answer(open, 500, "CSeq Out of Order", cx.config, None);
            effects.push(reply(open, response));
            return false;
        }

        match order {
            CSeqOrder::Next => self.dialog.remote_cseq.see(open.cseq),
            CSeqOrder::Late => {
                self.dialog.remote_cseq.see(open.cseq);
                effects.push(Effect::Note(Note::LateCSeq { seen, got: open.cseq }));
            }
            CSeqOrder::Seen => {
                // The client restarts its CSeq: a later INFO with a number used before is not a retransmission.
                self.dialog.remote_cseq = RemoteCSeq::starting_at(open.cseq);
                self.answered.become_past();
                self.queries.become_past();
                for earlier in earlier {
                    earlier.is_past = true;
                    // If a query were repeated now, its number would be taken for that of a new request.
                    earlier.is_query = false;
                }
                effects.push(Effect::Note(Note::LateCSeq { seen, got: open.cseq }));
            }
        }
        true
    }

    /// Whether this is the dialog's first INVITE by another path (RFC 3261 §8.2.2.2): no To tag, but another branch.
    fn is_merged(&self, open: &OpenRequest, request: &Message) -> bool {
        open.method == "INVITE"
            && request.headers.to().is_ok_and(|to| to.tag().is_none())
            && self.dialog.invite_branch != branch(request)
    }

    /// The INVITE was answered at once, so a CANCEL has no effect (RFC 3261 §9.2). It has the INVITE's CSeq.
    fn on_cancel(&mut self, cx: Context<'_>, open: &OpenRequest, request: &Message, effects: &mut Vec<Effect>) {
        let status = if self.dialog.invite_branch == branch(request) { 200 } else { 481 };
        let message = self.dialog.answer(open, status, reason_of(status), cx.config, None);
        effects.push(reply(open, message));
    }

    /// Session refresh (RFC 4028) and route repair (MS-SIPRE 3.7.5): 200 with the session timer, and with the
    /// system status if requested.
    fn on_refresh(
        &mut self,
        cx: Context<'_>,
        open: &OpenRequest,
        request: &Message,
        (appearance, pbx): (&Appearance, &Pbx),
        effects: &mut Vec<Effect>,
    ) {
        if let Some(response) = interval_too_short(cx, open, request) {
            self.respond(open, response, effects);
            return;
        }
        let status = if media::is_ignored(request) {
            None
        } else {
            match self.read_status_request(cx, open, request) {
                Ok(namespace) => Some(namespace),
                Err(response) => {
                    self.respond(open, *response, effects);
                    return;
                }
            }
        };
        if let Err(refusal) = cx.config.user_index.may_keep(appearance) {
            let mut response = self.dialog.answer(open, refusal.status(), reason_of(refusal.status()), cx.config, None);
            response.headers.push("Warning", warning(cx, refusal.name()));
            self.respond(open, response, effects);
            self.bye(cx, EndReason::Closed, effects);
            return;
        }
        if let Err(problem) = self.dialog.refresh(request, cx.config, cx.now) {
            let mut response = self.dialog.answer(open, 400, reason_of(400), cx.config, None);
            response.headers.push("Warning", warning(cx, &problem.to_string()));
            self.respond(open, response, effects);
            return;
        }

        let body = status.map(|namespace| pbx.status_body(cx, &namespace));
        let response = self.dialog.accept(open, &record_routes(request), cx.config, body.as_deref());
        self.remember(open, 200, body.map_or(AnswerBody::None, AnswerBody::Xml));
        effects.push(reply(open, response));
        self.outbox.release();
    }

    /// The body of an INVITE or UPDATE must be RequestSystemStatus. Returns its namespace, or the error response.
    fn read_status_request(
        &self,
        cx: Context<'_>,
        open: &OpenRequest,
        request: &Message,
    ) -> Result<String, Box<Message>> {
        if let Some(accepted) = media::unreadable(request) {
            return Err(Box::new(self.unsupported_media(cx, open, accepted)));
        }
        match decode(&request.body) {
            Ok(document) => match document.payload {
                Payload::Service(Service::RequestSystemStatus { .. }) => Ok(document.namespace.to_string()),
                _ => Err(Box::new(self.bad_body(cx, open, "RequestSystemStatus expected"))),
            },
            Err(error) => Err(Box::new(self.bad_body(cx, open, &error.to_string()))),
        }
    }

    /// Returns the service in an INFO with its namespace, or else answers it.
    fn on_info(
        &mut self,
        cx: Context<'_>,
        open: &mut OpenRequest,
        request: &Message,
        effects: &mut Vec<Effect>,
    ) -> Option<(String, Service)> {
        if media::is_ignored(request) {
            self.respond_with(cx, open, 200, effects);
            return None;
        }
        if let Some(accepted) = media::unreadable(request) {
            let response = self.unsupported_media(cx, open, accepted);
            self.respond(open, response, effects);
            return None;
        }

        match decode(&request.body).map(|document| (document.namespace.to_string(), document.payload)) {
            Ok((namespace, Payload::Service(service))) => {
                open.is_query = cx.config.cseq_tolerant && service.is_query();
                return Some((namespace, service));
            }
            // A client's answer to one of our services only needs the 200.
            Ok((_, Payload::Outcome(_))) => self.respond_with(cx, open, 200, effects),
            Ok((namespace, Payload::Event(_) | Payload::Unknown { .. })) => {
                self.answer_service(cx, open, &namespace, Outcome::Failed(Failure::service_not_supported()), effects);
            }
            Err(XmlError::Missing { namespace, .. } | XmlError::Invalid { namespace, .. }) => {
                self.answer_service(cx, open, &namespace, Outcome::Failed(Failure::invalid_parameter_value()), effects);
            }
            Err(error) => {
                effects.push(Effect::Note(Note::BadBody));
                let response = self.bad_body(cx, open, &error.to_string());
                self.respond(open, response, effects);
            }
        }
        None
    }

    /// Sends 200 with the outcome as body. CSTA outcomes, failures included, are part of the final response.
    pub(super) fn answer_service(
        &mut self,
        cx: Context<'_>,
        open: &OpenRequest,
        namespace: &str,
        outcome: Outcome,
        effects: &mut Vec<Effect>,
    ) {
        let xml = xml(&Payload::Outcome(outcome), namespace);
        let response = self.dialog.answer(open, 200, reason_of(200), cx.config, Some(&xml));
        self.remember(open, 200, AnswerBody::Xml(xml));
        effects.push(reply(open, response));
    }

    pub(super) fn respond_with(&mut self, cx: Context<'_>, open: &OpenRequest, status: u16, effects: &mut Vec<Effect>) {
        let response = self.dialog.answer(open, status, reason_of(status), cx.config, None);
        self.respond(open, response, effects);
    }

    /// Sends a final response, and keeps it without its body.
    pub(super) fn respond(&mut self, open: &OpenRequest, response: Message, effects: &mut Vec<Effect>) {
        let status = response.status().unwrap_or_default();
        self.remember(open, status, AnswerBody::None);
        effects.push(reply(open, response));
    }

    pub(crate) fn remember(&mut self, open: &OpenRequest, status: u16, mut body: AnswerBody) {
        if let AnswerBody::Xml(xml) = &mut body {
            // The encoder allocates a kilobyte.
            xml.shrink_to_fit();
        }
        let answered = if open.is_query { &mut self.queries.answered } else { &mut self.answered };
        answered.remember(Answered {
            cseq: open.cseq,
            method: open.method.clone(),
            fingerprint: open.fingerprint,
            status,
            body,
            branch: open.branch,
            is_past: open.is_past,
        });
    }

    fn unsupported_media(&self, cx: Context<'_>, open: &OpenRequest, (name, value): (&str, &str)) -> Message {
        let mut response = self.dialog.answer(open, 415, reason_of(415), cx.config, None);
        response.headers.push(name, value);
        response
    }

    fn bad_body(&self, cx: Context<'_>, open: &OpenRequest, reason: &str) -> Message {
        let mut response = self.dialog.answer(open, 400, reason_of(400), cx.config, None);
        response.headers.push("Warning", warning(cx, reason));
        response
    }

    pub(super) fn tick_unconfirmed(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let Some(mut unconfirmed) = self.unconfirmed.take() else { return };
        if cx.now >= unconfirmed.give_up_at {
            self.bye(cx, EndReason::NeverConfirmed, effects);
            return;
        }
        if cx.now >= unconfirmed.repeat_at {
            let open = &unconfirmed.open;
            let message = self.dialog.accept(open, &unconfirmed.record_routes, cx.config, Some(&unconfirmed.body));
            effects.push(reply(open, message));
            let next = Retransmission::next(200, unconfirmed.interval_ms, cx.now);
            unconfirmed.repeat_at = next.at;
            unconfirmed.interval_ms = next.interval_ms;
        }
        self.unconfirmed = Some(unconfirmed);
    }
}

/// Sends the response on every flow on which the request was received.
pub(super) fn reply(open: &OpenRequest, message: Message) -> Effect {
    let mut others = Vec::new();
    for ReplyPath { flow, vias, .. } in &open.ways {
        let mut copy = message.clone();
        copy.headers.remove("Via");
        for via in vias.iter().rev() {
            copy.headers.insert_first("Via", via);
        }
        others.push((*flow, copy));
    }
    Effect::Respond { flow: open.flow, message, others }
}

/// 422 if the client requests a session interval below our Min-SE (RFC 4028 §9).
pub(crate) fn interval_too_short(cx: Context<'_>, open: &OpenRequest, request: &Message) -> Option<Message> {
    if !RequestedTimer::by(request).is_too_short(cx.config) {
        return None;
    }
    let mut response = open.response(422, reason_of(422), None);
    response.headers.push("Server", &cx.config.product);
    response.headers.push("Min-SE", cx.config.min_se_s.to_string());
    Some(response)
}

/// Option tags in Require that we do not understand (RFC 3261 §8.2.2.3).
pub(crate) fn unknown_extension(request: &Message) -> Vec<String> {
    let mut unknown = Vec::new();
    for tag in request.headers.values("Require") {
        if !UNDERSTOOD.iter().any(|known| known.eq_ignore_ascii_case(tag)) {
            unknown.push(tag.to_owned());
        }
    }
    unknown
}

pub(crate) fn record_routes(request: &Message) -> Vec<String> {
    request.headers.fields("Record-Route").map(str::to_owned).collect()
}

/// RFC 3261 §20.43: 399 is the code for a miscellaneous warning meant for people.
pub(crate) fn warning(cx: Context<'_>, text: &str) -> String {
    let host = cx.config.sent_by.split(':').next().unwrap_or("gateway");
    let text: String = text.chars().map(|c| if c == '"' || c == '\\' || c.is_control() { '\'' } else { c }).collect();
    format!("399 {host} \"{text}\"")
}

pub(crate) fn xml(payload: &Payload, namespace: &str) -> String {
    String::from_utf8(encode(payload, namespace)).expect("the encoder writes UTF-8")
}
