//! The relations between a session's fields that hold after every step. The simulator and the tests check them.

use std::collections::BTreeSet;

use super::call::CALLS_MAX;
use super::command::COMMANDS_MAX;
use super::effect::Effect;
use super::service::PBX_CALL_IDS_MAX;
use super::{CALLS_ENDED_MAX, LyncClient, MONITORS_MAX, ReplyTo, Session};
use crate::dialog::outbox::{InFlight, Lane, Outgoing, UNANSWERED_MAX, WAITING_MAX};
use crate::dialog::transaction::{CSeqOrder, OpenRequest};

/// An invariant of [`Session`] that does not hold. The text states the invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SessionViolation {
    #[error("`{0}` stays within its limit")]
    OverLimit(&'static str),
    #[error("each open request has its own CSeq, and no response yet")]
    RequestTwice,
    #[error("the record has each open command, its CSeq, and a `next_request_id` above its id")]
    CommandNotRecorded,
    #[error("a command that is sent to the PBX is open, and has not been sent before")]
    CommandNotOpen,
    #[error("each service at the PBX has its own id")]
    IdTwice,
    #[error("if the link is not ready, every open service is unresolved")]
    AnswerAwaitedWithoutLink,
    #[error("the PBX has a monitor only while the link is ready and the client has a monitor")]
    StrayMonitor,
    #[error("events are held back only while a command that places a call is open")]
    EventsHeldWithoutCommand,
    #[error("each call has a start time, and each start time a call")]
    CallTimesDiffer,
    #[error("our unanswered requests have rising CSeqs, none above `local_cseq`")]
    CSeqOutOfOrder,
    #[error("if the lane is idle, no request waits to be sent")]
    OutboxStalled,
    #[error("a returned event waits only for the client or for a route repair")]
    ReturnedEventOvertaken,
    #[error("each queued event is for a monitor that the client still has")]
    EventWithoutMonitor,
    #[error("a watch has no client, and only a watch is controlled")]
    WatchHasClient,
    #[error("the commands without a result are those that wait or are pending, each once")]
    CommandIdsDiffer,
}

impl Session {
    /// Checks the state after `step` or `resume`, with the effects that they have returned. Returns the first violation.
    pub fn check_invariants(&self, effects: &[Effect]) -> Result<(), SessionViolation> {
        use SessionViolation as V;

        // The state of an ended session is not used again.
        if effects.iter().any(|effect| matches!(effect, Effect::End(_))) {
            return Ok(());
        }
        let pbx = &self.pbx;
        let invariants = [
            (self.calls.len() <= CALLS_MAX, V::OverLimit("calls")),
            (self.calls_ended.len() <= CALLS_ENDED_MAX, V::OverLimit("calls_ended")),
            (self.pbx_call_ids.len() <= PBX_CALL_IDS_MAX, V::OverLimit("pbx_call_ids")),
            (self.control.as_ref().is_none_or(|one| one.commands.len() <= COMMANDS_MAX), V::OverLimit("commands")),
            (self.are_requests_open_once(), V::RequestTwice),
            (self.are_commands_recorded(), V::CommandNotRecorded),
            (effects.iter().all(|effect| self.is_open_if_command(effect)), V::CommandNotOpen),
            (self.are_service_ids_unique(), V::IdTwice),
            (
                pbx.is_ready() || self.pending_commands.iter().all(|pending| pending.is_unresolved),
                V::AnswerAwaitedWithoutLink,
            ),
            (!pbx.is_monitored() || (pbx.is_ready() && self.wants_monitor()), V::StrayMonitor),
            (!pbx.has_early() || self.is_placing_call(), V::EventsHeldWithoutCommand),
            (self.calls_began.keys().eq(self.calls.0.keys()), V::CallTimesDiffer),
            (self.is_watch() == self.id.is_watch() && (self.is_watch() || self.control.is_none()), V::WatchHasClient),
            (self.are_command_ids_open_once(), V::CommandIdsDiffer),
        ];
        first_violation(invariants)?;
        self.client.as_deref().map_or(Ok(()), LyncClient::check_invariants)
    }

    fn are_requests_open_once(&self) -> bool {
        let Some(client) = &self.client else { return self.open_requests().next().is_none() };
        let has_response =
            |open: &OpenRequest| client.answered.find(open).or(client.queries.answered.find(open)).is_some();
        let mut numbers = BTreeSet::new();
        // After a client has restarted its CSeq, the numbers of its earlier requests may be used again.
        self.open_requests().filter(|open| !open.is_past).all(|open| numbers.insert(open.cseq) && !has_response(open))
    }

    fn are_command_ids_open_once(&self) -> bool {
        let pending = self.pending_commands.iter().map(|pending| &pending.reply_to);
        let open = pending.chain(self.waiting.iter().map(|waiting| &waiting.reply_to));
        let mut open =
            Vec::from_iter(open.filter_map(|one| if let ReplyTo::Command(id) = one { Some(id.0) } else { None }));
        let known = self.control.iter().flat_map(|control| &control.commands);
        let mut unanswered = Vec::from_iter(known.filter(|known| known.result.is_none()).map(|known| known.id.0));
        open.sort_unstable();
        unanswered.sort_unstable();
        open == unanswered
    }

    fn are_commands_recorded(&self) -> bool {
        let has_cseq = |open: &OpenRequest| {
            open.is_past
                || self.client.iter().any(|client| client.dialog.remote_cseq.order(open.cseq) == CSeqOrder::Seen)
        };
        self.pending_commands.iter().filter(|pending| pending.service.changes_world()).all(|command| {
            command.reply_to.request().is_none_or(|open| !open.is_query && has_cseq(open))
                && command.request_id.0 < self.next_request_id
        })
    }

    fn is_open_if_command(&self, effect: &Effect) -> bool {
        match effect {
            Effect::Invoke { request_id, service, .. } if service.changes_world() => {
                self.is_to_be_recorded
                    && self
                        .pending_commands
                        .iter()
                        .any(|pending| pending.request_id == *request_id && !pending.is_unresolved)
            }
            _ => true,
        }
    }

    fn are_service_ids_unique(&self) -> bool {
        let mut ids = BTreeSet::new();
        self.pending_commands
            .iter()
            .all(|pending| ids.insert(pending.request_id.0) && !self.pbx.is_ours(pending.request_id))
    }
}

fn first_violation<const N: usize>(invariants: [(bool, SessionViolation); N]) -> Result<(), SessionViolation> {
    invariants.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, violation)| Err(violation))
}

impl LyncClient {
    fn check_invariants(&self) -> Result<(), SessionViolation> {
        use SessionViolation as V;

        let outbox = &self.outbox;
        first_violation([
            (self.monitors.len() <= MONITORS_MAX, V::OverLimit("monitors")),
            // A route repair is queued even if the queue is full.
            (outbox.waiting.len() <= WAITING_MAX + 1, V::OverLimit("outbox.waiting")),
            (outbox.unanswered.len() <= UNANSWERED_MAX, V::OverLimit("outbox.unanswered")),
            (self.are_cseqs_in_order(), V::CSeqOutOfOrder),
            (outbox.lane != Lane::Idle || self.queued().next().is_none(), V::OutboxStalled),
            (outbox.returned.is_none() || self.is_route_blocked(), V::ReturnedEventOvertaken),
            (self.queued().all(|outgoing| self.is_wanted(outgoing)), V::EventWithoutMonitor),
        ])
    }

    fn are_cseqs_in_order(&self) -> bool {
        let mut numbers: Vec<u32> = self.outbox.unanswered.iter().map(|sent| sent.cseq).collect();
        if let Lane::InFlight(flight) = &self.outbox.lane {
            numbers.push(flight.cseq);
        }
        numbers.is_sorted_by(|earlier, later| earlier < later)
            && numbers.iter().all(|cseq| (1..=self.dialog.local_cseq).contains(cseq))
    }

    fn is_route_blocked(&self) -> bool {
        matches!(self.outbox.lane, Lane::Held | Lane::InFlight(InFlight { outgoing: Outgoing::RepairRoute, .. }))
    }

    /// The requests that are still to be sent, for the first time or again.
    fn queued(&self) -> impl Iterator<Item = &Outgoing> {
        let resting = match &self.outbox.lane {
            Lane::Resting { outgoing, .. } => Some(outgoing),
            _ => None,
        };
        resting.into_iter().chain(&self.outbox.returned).chain(&self.outbox.returned_next).chain(&self.outbox.waiting)
    }
}
