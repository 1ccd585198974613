//! A user's state and its open requests: sent, repeated, completed.

use std::collections::VecDeque;
use std::sync::Arc;

use lyncpin_protocol::csta::{self, Event, Outcome, Payload, Service};
use lyncpin_protocol::sip::{CSeq, Message};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::call_view::CallView;
use super::dialog::{self, Dialog, Ids};
use super::front_end::{FlowId, Shared};
use super::user::{Reaction, UserState};
use super::{UserOptions, Violation};

/// Limit of open requests for each user.
pub(super) const OPEN_MAX: usize = 16;
/// Limit of events that arrived before the MonitorStart outcome, over another flow. They are stored until it arrives.
pub(super) const EARLY_EVENTS_MAX: usize = 16;
/// Limit of stored completed requests, with which a second answer is recognised.
const COMPLETED_MAX: usize = 8;
/// Limit of stored calls that this user placed.
const PLACED_MAX: usize = 4;

pub(super) struct Core {
    pub options: UserOptions,
    pub dialog: Dialog,
    pub view: CallView,
    pub xref: Option<String>,
    pub flow: Option<FlowId>,
    pub violations: Vec<Violation>,
    pub violations_lost: u64,
    pub is_over: bool,
    pub refreshed_at: Option<Instant>,
    pub events: u64,
    pub keepalives: u64,
    open: Vec<Open>,
    completed: VecDeque<Completed>,
    pub placed: VecDeque<Placed>,
    pub early: Vec<(u32, Event)>,
}

struct Open {
    cseq: u32,
    method: &'static str,
    service: Option<Service>,
    via: Vec<String>,
    branch: String,
    flow: Option<FlowId>,
    was_repeated: bool,
    /// Meanwhile a request of the gateway has come over another connection, such as one that a new owner has opened.
    was_overtaken: bool,
    waiter: oneshot::Sender<Completion>,
}

struct Completed {
    cseq: u32,
    method: &'static str,
    branch: String,
    status: u16,
    /// Digest of the answer. The body itself would keep its flow's buffer in memory.
    digest: u64,
    /// A second answer may come: the request was sent twice, or given up.
    was_repeated: bool,
    /// The requester stopped waiting without an answer. The outcome of a later one is not applied.
    was_lost: bool,
    /// The answer was to try again later.
    is_for_now: bool,
    /// Each copy of a query gets an answer that is true when it is given.
    is_query: bool,
}

/// A call we placed: the number, and the id its outcome gave.
pub(super) struct Placed {
    pub number: String,
    pub call: String,
    pub has_originated: bool,
}

/// The end of an open request.
pub(super) enum Completion {
    Final { message: Box<Message>, outcome: Option<Outcome>, at: Instant },
    FlowLost,
}

/// A request that is ready to be sent.
pub(super) struct Ready {
    pub cseq: u32,
    pub message: Message,
    pub answer: oneshot::Receiver<Completion>,
}

impl Core {
    pub fn new(options: UserOptions, record_route: Arc<[String]>, ids: &Ids) -> Self {
        Self {
            view: CallView::new(options.line.as_str()),
            xref: None,
            flow: None,
            violations: Vec::new(),
            violations_lost: 0,
            is_over: false,
            refreshed_at: None,
            events: 0,
            keepalives: 0,
            open: Vec::new(),
            completed: VecDeque::new(),
            placed: VecDeque::new(),
            early: Vec::new(),
            dialog: Dialog::new(&options, record_route, ids),
            options,
        }
    }

    pub fn has_begun(&self) -> bool {
        self.is_over || self.dialog.remote_tag.is_some() || self.dialog.has_sent()
    }

    /// Starts a new dialog for the same user. The open requests of the old one get no answer.
    pub fn restart(&mut self, dialog: Dialog) {
        self.dialog = dialog;
        self.view = CallView::new(self.options.line.as_str());
        self.xref = None;
        self.is_over = false;
        self.refreshed_at = None;
        self.open.clear();
        self.completed.clear();
        self.placed.clear();
        self.early.clear();
    }

    /// Opens a request with the next CSeq; `None` if `OPEN_MAX` requests are open.
    pub fn open(
        &mut self,
        shared: &Shared,
        method: &'static str,
        service: Option<Service>,
        body: Vec<u8>,
    ) -> Option<Ready> {
        self.open.retain(|o| !o.waiter.is_closed());
        if self.open.len() >= OPEN_MAX {
            return None;
        }
        let branch = shared.branch();
        let path = shared.path(&branch);
        let (cseq, message) = self.dialog.request(&self.options, &path, method, body);
        let via = message.headers.fields("Via").map(str::to_owned).collect();
        let (waiter, answer) = oneshot::channel();
        self.open.push(Open {
            cseq,
            method,
            service,
            via,
            branch,
            flow: None,
            was_repeated: false,
            was_overtaken: false,
            waiter,
        });
        Some(Ready { cseq, message, answer })
    }

    /// Opens the same request again, unchanged, after its flow was lost.
    pub fn reopen(&mut self, cseq: u32, method: &'static str, service: Option<Service>, message: &Message) -> Ready {
        let existing = self.completed.iter().position(|s| s.cseq == cseq && s.method == method);
        let branch = existing.and_then(|at| self.completed.remove(at)).map(|s| s.branch).unwrap_or_default();
        let via = message.headers.fields("Via").map(str::to_owned).collect();
        let (waiter, answer) = oneshot::channel();
        self.open.push(Open {
            cseq,
            method,
            service,
            via,
            branch,
            flow: None,
            was_repeated: true,
            was_overtaken: false,
            waiter,
        });
        Ready { cseq, message: message.clone(), answer }
    }

    pub fn sent_on(&mut self, cseq: u32, flow: FlowId) {
        if let Some(open) = self.open.iter_mut().find(|o| o.cseq == cseq) {
            open.flow = Some(flow);
        }
    }

    /// A request of the gateway has come over this connection.
    pub fn received_on(&mut self, flow: FlowId) {
        for open in &mut self.open {
            open.was_overtaken |= open.flow != Some(flow);
        }
    }

    /// The requester no longer waits; an answer may still arrive.
    pub fn give_up(&mut self, cseq: u32) {
        if let Some(at) = self.open.iter().position(|o| o.cseq == cseq) {
            let open = self.open.swap_remove(at);
            self.remember(&open, 0, 0, true);
        }
    }

    /// Stops using a lost flow. Returns whether requests are open on it.
    pub fn leave_flow(&mut self, flow: FlowId) -> bool {
        self.flow.take_if(|used| *used == flow);
        self.open.iter().any(|open| open.flow == Some(flow))
    }

    /// Ends the requests that were sent on a lost flow: they get no answer there.
    pub fn flow_lost(&mut self, flow: FlowId) {
        if !self.leave_flow(flow) {
            return;
        }
        let (lost, open) = std::mem::take(&mut self.open).into_iter().partition(|o: &Open| o.flow == Some(flow));
        self.open = open;
        let lost: Vec<Open> = lost;
        for open in lost {
            self.remember(&open, 0, 0, true);
            // Fails if the requester has given up.
            let _ = open.waiter.send(Completion::FlowLost);
        }
    }

    /// Whether an event may arrive before an answer that was sent earlier. That is possible over another
    /// connection, or if the answer was lost with its connection and the request is repeated.
    pub fn may_be_overtaken(&self, shared: &Shared) -> bool {
        let is_retried = self.open.iter().any(|open| open.was_repeated);
        is_retried || self.completed.iter().any(|completed| completed.was_lost) || !shared.has_one_flow()
    }

    fn remember(&mut self, open: &Open, status: u16, digest: u64, was_repeated: bool) {
        if self.completed.len() >= COMPLETED_MAX {
            self.completed.pop_front();
        }
        self.completed.push_back(Completed {
            cseq: open.cseq,
            method: open.method,
            branch: open.branch.clone(),
            status,
            digest,
            was_repeated,
            was_lost: status == 0,
            is_for_now: false,
            is_query: open.method == "INFO" && open.service.as_ref().is_some_and(Service::is_query),
        });
    }

    /// Handles a response to one of our requests.
    pub fn response(
        &mut self,
        state: &UserState,
        message: Message,
        status: u16,
        reaction: &mut Reaction,
        violations: &mut Vec<Violation>,
    ) {
        let Ok(number) = message.headers.cseq() else {
            violations.push(Violation::UnaskedResponse { cseq: 0, status });
            return;
        };
        let cseq = number.number;
        let Some(at) = self.open.iter().position(|o| o.cseq == cseq && o.method == number.method) else {
            self.second_response(state, &message, &number, status, reaction, violations);
            return;
        };
        let vias = message.headers.fields("Via");
        if !vias.eq(self.open[at].via.iter().map(String::as_str)) {
            violations.push(Violation::ViaNotEchoed { cseq });
        }
        if status < 200 {
            return;
        }
        let was_confirmed = self.dialog.remote_tag.is_some();
        let open = self.open.swap_remove(at);
        // The refusal of an INVITE without our peer's tag has a tag of its own (RFC 3261 §8.2.6.2). Meanwhile the late
        // answer to an earlier INVITE may have confirmed the dialog.
        if status < 300 || open.method != "INVITE" {
            self.dialog.check_response(&message, violations);
        }
        if status < 300 && matches!(open.method, "INVITE" | "UPDATE") {
            self.refreshed(&message, open.method, cseq, was_confirmed, violations);
        }
        if open.method == "INVITE" {
            self.acknowledge(state, cseq, &open.branch, status, reaction);
        }
        if was_confirmed && matches!(status, 404 | 408 | 410 | 481) && open.method != "BYE" {
            violations.push(Violation::DialogDenied { method: open.method.to_owned(), status });
        }
        // The sign-in has failed, and the dialog has ended (RFC 3261 §12.2.1.2). Another node may still have a copy of
        // this request and grant it. That session's first event is refused, which ends it.
        self.is_over |= status == 481 && matches!(open.service, Some(Service::MonitorStart { .. }));
        let outcome = self.outcome(state, &open, &message, status, violations);
        self.remember(&open, status, dialog::digest(&message), open.was_repeated);
        if let Some(completed) = self.completed.back_mut() {
            completed.is_for_now = dialog::is_for_now(&message);
        }
        let completion = Completion::Final { message: Box::new(message), outcome, at: Instant::now() };
        if open.waiter.send(completion).is_err()
            && let Some(last) = self.completed.back_mut()
        {
            last.was_repeated = true;
        }
    }

    fn acknowledge(&self, state: &UserState, cseq: u32, invite_branch: &str, status: u16, reaction: &mut Reaction) {
        let new_branch = state.front_end.branch();
        let branch = if status < 300 { new_branch.as_str() } else { invite_branch };
        let ack = self.dialog.ack(&self.options, &state.front_end.path(branch), cseq);
        // The ACK of a refusal takes the same hop as its INVITE. The ACK of a 2xx is routed separately.
        if status < 300 { reaction.sends.push(ack) } else { reaction.replies.push(ack) }
    }

    fn second_response(
        &mut self,
        state: &UserState,
        message: &Message,
        number: &CSeq,
        status: u16,
        reaction: &mut Reaction,
        violations: &mut Vec<Violation>,
    ) {
        let cseq = number.number;
        let Some(at) = self.completed.iter().position(|s| s.cseq == cseq && s.method == number.method) else {
            violations.push(Violation::UnaskedResponse { cseq, status });
            return;
        };
        if status < 200 {
            return;
        }
        let digest = dialog::digest(message);
        let completed = &mut self.completed[at];
        let branch = completed.branch.clone();
        if completed.was_repeated && (completed.is_for_now || completed.is_query) {
            // A node that could not serve answered the repetition with "try again later", and this is the real answer.
            // Or two owners of the session have answered one copy of a query each.
        } else if completed.status != 0 && (completed.status != status || completed.digest != digest) {
            violations.push(Violation::AnswersDiffer { cseq });
        } else if number.method == "INVITE" && status < 300 {
            // The gateway repeats a 2xx until its ACK arrives (RFC 3261 §13.3.1.4).
        } else if completed.status != 0 && !completed.was_repeated {
            violations.push(Violation::AnswerRepeated { cseq, status });
        }
        completed.status = status;
        completed.digest = digest;
        completed.is_for_now = dialog::is_for_now(message);
        if number.method == "INVITE" {
            if status < 300 && self.dialog.remote_tag.is_none() {
                self.dialog.check_response(message, violations);
            }
            self.acknowledge(state, cseq, &branch, status, reaction);
        }
    }

    /// Reads remote target, session timer and route set from a 2xx to INVITE or UPDATE.
    fn refreshed(
        &mut self,
        message: &Message,
        method: &str,
        cseq: u32,
        was_confirmed: bool,
        violations: &mut Vec<Violation>,
    ) {
        self.refreshed_at = Some(Instant::now());
        match message.headers.contact() {
            Ok(Some(contact)) => self.dialog.remote_target = Some(contact.uri.text),
            _ => violations.push(Violation::ContactMissing { cseq }),
        }
        match message.headers.session_expires() {
            Ok(Some((seconds, _))) => self.dialog.session_expires_s = Some(seconds),
            _ => violations.push(Violation::SessionTimerMissing { cseq }),
        }
        if method == "INVITE" && !message.headers.has_token("Allow", "UPDATE") {
            violations.push(Violation::UpdateNotAllowed { cseq });
        }
        let sent = match (self.dialog.next_record_route.take(), was_confirmed) {
            (Some(next), _) => {
                self.dialog.record_route = next;
                true
            }
            (None, was_confirmed) => !was_confirmed,
        };
        let copied = message.headers.values("Record-Route");
        if sent && !copied.eq(self.dialog.record_route.iter().map(String::as_str)) {
            violations.push(Violation::RecordRouteNotCopied { cseq });
        }
    }

    /// Reads the CSTA body of an answer. This happens here and not in the requester, because the next message
    /// may be an event that depends on it.
    fn outcome(
        &mut self,
        state: &UserState,
        open: &Open,
        message: &Message,
        status: u16,
        violations: &mut Vec<Violation>,
    ) -> Option<Outcome> {
        let service = open.service.as_ref()?;
        if !(200..300).contains(&status) {
            return None;
        }
        let Ok(csta::Document { payload: Payload::Outcome(outcome), .. }) = csta::decode(&message.body) else {
            violations.push(Violation::UnreadableBody { cseq: open.cseq });
            return None;
        };
        let (requested, answered) = (service.name(), outcome.name());
        if answered.strip_suffix("Response") != Some(requested) && !matches!(outcome, Outcome::Failed(_)) {
            violations.push(Violation::WrongOutcome { service: requested, outcome: answered });
            return None;
        }
        match (&outcome, service) {
            (Outcome::MonitorStart { xref, .. }, _) => {
                self.xref = Some(xref.clone());
                for (cseq, event) in std::mem::take(&mut self.early) {
                    self.event(state, cseq, event, violations);
                }
            }
            (Outcome::MonitorStop, _) => self.xref = None,
            (Outcome::GetDoNotDisturb { on }, _) | (Outcome::SetDoNotDisturb, Service::SetDoNotDisturb { on, .. }) => {
                self.view.do_not_disturb = *on;
            }
            (Outcome::GetForwarding { list }, _) => {
                self.view.forwardings.clear();
                // Of each type, the first active one counts.
                for item in list.iter().rev().filter(|item| item.on) {
                    self.view.set_forwarding(&item.forwarding_type, true, item.to.as_deref());
                }
            }
            (Outcome::SetForwarding, Service::SetForwarding { forwarding_type, activate, to, .. }) => {
                self.view.set_forwarding(forwarding_type, *activate, to.as_deref());
            }
            (Outcome::MakeCall { calling: call }, Service::MakeCall { called: number, .. })
            | (Outcome::ConsultationCall { initiated: call }, Service::ConsultationCall { consulted: number, .. }) => {
                if call.device != self.options.line {
                    violations
                        .push(Violation::WrongDevice { expected: self.options.line.clone(), got: call.device.clone() });
                }
                let is_known = self.view.call(&call.call).is_some() || self.view.has_ended(&call.call);
                if is_known && !open.was_repeated && !open.was_overtaken && !self.may_be_overtaken(&state.front_end) {
                    violations.push(Violation::EventBeforeOutcome { call: call.call.clone() });
                }
                if self.placed.len() >= PLACED_MAX {
                    self.placed.pop_front();
                }
                self.placed.push_back(Placed {
                    number: number.clone(),
                    call: call.call.clone(),
                    has_originated: is_known,
                });
            }
            _ => {}
        }
        Some(outcome)
    }
}
