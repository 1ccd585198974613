//! Queries of the client, such as GetDoNotDisturb or OPTIONS. They change nothing and can be asked again. So no record is
//! written for them, and none contains them: neither the request, nor its answer, nor its CSeq number.
//!
//! If a query has no answer yet when its session stops, its request is repeated:
//!
//! | event | the request is repeated by |
//! |---|---|
//! | the session's actor exits, or the session moves to another node | this node, from [`OpenQueries`] |
//! | the node fails, and the client's connection with it | the client, over another connection |
//! | the node fails, and the client is connected to another one | that node: see [`crate::routing`] |
//!
//! To the new owner it is a new request: its CSeq is higher than those in the record, or in a gap between them (RFC 3261
//! §12.2.2). Where its number could not be accepted, a query is recorded like a command: with `cseq_tolerant = false`,
//! and if the client restarts its CSeq while the query is open.

use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, Failure, LocalState, Outcome, PartyInSnapshot, Service,
};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;

use super::call::Call;
use super::effect::{Effect, LinkFailed};
use super::input::FlowId;
use super::pbx::{Coverage, hide_trunk};
use super::{Context, LyncClient, PendingCommand, Session, Waiting};
use crate::dialog::transaction::{AnsweredRing, CSeqOrder, OpenRequest, RemoteCSeq};

/// The queries so far. Not part of the record.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Queries {
    /// Their CSeq numbers.
    numbers: RemoteCSeq,
    /// Their responses, for retransmissions.
    pub answered: AnsweredRing,
}

impl Queries {
    /// The client has restarted its CSeq.
    pub fn become_past(&mut self) {
        self.numbers = RemoteCSeq::default();
        self.answered.become_past();
    }
}

impl LyncClient {
    /// Compares a CSeq number with those of all earlier requests, queries included.
    pub(super) fn order_of(&self, cseq: u32) -> CSeqOrder {
        match self.dialog.remote_cseq.order(cseq) {
            _ if self.queries.numbers.has_seen(cseq) => CSeqOrder::Seen,
            CSeqOrder::Next if cseq < self.queries.numbers.highest => CSeqOrder::Late,
            order => order,
        }
    }

    pub(super) fn highest_cseq(&self) -> u32 {
        self.dialog.remote_cseq.highest.max(self.queries.numbers.highest)
    }
}

impl Session {
    /// The last request was a query. `recorded`: the CSeq numbers before it. `has_changed`: the request has changed
    /// the record all the same, because any request shows that the client can be reached.
    pub(super) fn query_handled(&mut self, cseq: u32, recorded: RemoteCSeq, has_changed: bool, effects: &[Effect]) {
        let Some(client) = &mut self.client else { return };
        client.dialog.remote_cseq = recorded;
        client.queries.numbers.see(cseq);
        self.is_to_be_recorded = has_changed;
        // It is answered from this session's state, or the phone system is asked.
        self.is_to_be_confirmed = !effects.is_empty();
    }

    /// Answers a query with the result from the phone system. No event and no command waits for it. The node has
    /// confirmed that it owns the session after the client had asked, so the answer is not an old one.
    pub(super) fn on_query_completed(
        &mut self,
        cx: Context<'_>,
        pending: &PendingCommand,
        result: Result<Outcome, LinkFailed>,
        effects: &mut Vec<Effect>,
    ) {
        let before = self.changeable_by_answer();
        let outcome = result.unwrap_or_else(|_| Outcome::Failed(Failure::resource_out_of_service()));
        self.answer_pending(cx, pending, outcome, effects);
        self.is_to_be_recorded = self.changeable_by_answer() != before;
    }

    /// The parts of the record that the answer to a query can change.
    fn changeable_by_answer(&self) -> impl PartialEq + use<> {
        let settings = (self.is_do_not_disturb, self.is_forwarded, self.forwarded_to.clone());
        (settings, self.calls.len(), self.pbx_call_ids.clone())
    }

    /// The queries without an answer.
    fn open_queries(&self) -> impl Iterator<Item = &OpenRequest> {
        self.open_requests().filter(|open| open.is_query)
    }
}

/// The requests of a session's open queries. The session's actor keeps them and routes them again if it exits,
/// because over TCP the client does not repeat them.
#[derive(Debug, Default)]
pub struct OpenQueries(Vec<Request>);

/// An open query as it was received, with the flow for its response.
#[derive(Debug)]
struct Request {
    /// No two open queries have the same number.
    cseq: u32,
    flow: FlowId,
    message: Box<Message>,
}

impl OpenQueries {
    /// To be called after each step. `request`: the one that was handled.
    pub fn update(&mut self, session: &Session, request: Option<(FlowId, Box<Message>)>) {
        self.0.retain(|existing| session.open_queries().any(|open| open.cseq == existing.cseq));
        if session.open_queries().next().is_none() {
            // Frees its memory.
            self.0 = Vec::new();
            return;
        }

        let Some((flow, message)) = request else { return };
        let Ok(cseq) = message.headers.cseq() else { return };
        // A refused request can have the number of an open query, and must not replace it.
        let is_open = session.open_queries().any(|open| {
            open.cseq == cseq.number && open.method == cseq.method && open.fingerprint == fingerprint(&message.body)
        });
        if !is_open {
            return;
        }

        let request = Request { cseq: cseq.number, flow, message };
        match self.0.iter_mut().find(|existing| existing.cseq == request.cseq) {
            // A copy whose connection has closed changes nothing.
            Some(_) if flow == FlowId::GONE => {}
            Some(existing) => *existing = request,
            None => self.0.push(request),
        }
    }

    /// The requests to be routed again, in order of arrival.
    pub fn take(&mut self) -> impl Iterator<Item = (FlowId, Box<Message>)> + use<> {
        std::mem::take(&mut self.0).into_iter().map(|request| (request.flow, request.message))
    }
}

// Answers from the session's own view: the client's snapshots, and refusals of commands for a call that does not exist.

impl Session {
    /// Whether this is a snapshot that is not sent to the PBX. No command waits behind it.
    pub(super) fn is_answered_from_view(&self, service: &Service) -> bool {
        matches!(service, Service::SnapshotDevice { .. } | Service::SnapshotCall { .. }) && self.wants_monitor()
    }

    pub(super) fn serve_snapshot(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        let mut outcome = match self.coverage() {
            Coverage::Complete => self.snapshot(cx, &request.service),
            Coverage::Pending => return self.wait(cx, request, effects),
            Coverage::Failed => Outcome::Failed(Failure::resource_out_of_service()),
        };
        outcome.for_each_device_mut(|device| hide_trunk(&self.line, device));
        self.answer_service(cx, &request.reply_to, &request.namespace, outcome, effects);
    }

    /// The coverage that a command depends on. A client can have a call's id from an earlier session.
    pub(super) fn coverage_for(&self, service: &Service) -> Coverage {
        let mut has_unknown_call = false;
        service
            .clone()
            .for_each_connection_mut(|connection| has_unknown_call |= !self.calls.contains(&connection.call));
        if has_unknown_call && self.wants_monitor() { self.coverage() } else { Coverage::Complete }
    }

    /// Answers from the session's own view, which matches the events sent to the client. A PBX may promise a
    /// list and never send it.
    fn snapshot(&self, cx: Context<'_>, query: &Service) -> Outcome {
        match query {
            Service::SnapshotDevice { device } if !self.is_own(cx, device) => {
                Outcome::Failed(Failure::invalid_device_id())
            }
            Service::SnapshotCall { call } => match self.calls.0.get(&call.call) {
                Some(existing) => self.snapshot_of_call(&call.call, existing),
                None => Outcome::Failed(no_such_call(query)),
            },
            _ => self.snapshot_of_device(),
        }
    }

    /// Lists the phone's own connection first.
    fn snapshot_of_call(&self, id: &str, call: &Call) -> Outcome {
        let mut parties = vec![party_in_snapshot(id, &self.line, call.local)];
        for (device, state) in &call.parties {
            parties.push(party_in_snapshot(id, device, *state));
        }
        Outcome::SnapshotCall {
            parties,
            calling: Some(call.calling.clone()),
            called: Some(call.called.clone()),
            correlator: None,
        }
    }

    fn snapshot_of_device(&self) -> Outcome {
        let mut calls = Vec::new();
        for (id, call) in &self.calls.0 {
            let mut states = vec![call.local];
            states.extend(call.parties.values().copied());
            calls.push(CallInSnapshot { connection: ConnectionId::new(id.as_str(), self.line.as_str()), states });
        }
        Outcome::SnapshotDevice { calls, service_xref: None }
    }
}

fn party_in_snapshot(call: &str, device: &str, state: LocalState) -> PartyInSnapshot {
    PartyInSnapshot {
        device: DeviceRef::device(device),
        connection: ConnectionId::new(call, device),
        state: Some(state),
    }
}

/// The refusal when a service names a call this line does not have.
pub(super) fn no_such_call(service: &Service) -> Failure {
    match service {
        Service::AnswerCall { .. } | Service::DeflectCall { .. } => Failure::no_call_to_answer(),
        Service::ClearConnection { .. } => Failure::no_connection_to_clear(),
        Service::ClearCall { .. } => Failure::no_call_to_clear(),
        Service::RetrieveCall { .. } => Failure::no_held_call(),
        _ => Failure::invalid_connection_id(),
    }
}
