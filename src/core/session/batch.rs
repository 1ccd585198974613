//! Steps that share one commit, or need none.
//!
//! No effect of these steps is carried out before the record of the last one is committed. So a failure before that
//! commit is the same as a failure before their inputs arrived, and the record is one that every version can resume.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::Failure;
use lyncpin_protocol::id::Timestamp;

use super::call::Calls;
use super::control::Control;
use super::effect::Effect;
use super::input::Input;
use super::pbx::Parties;
use super::{Context, Session};
use crate::dialog::outbox::Lane;

/// Most steps of one commit.
const STEPS_MAX: usize = 32;
/// The client's answer to an event waits this long for the session's next change. If the node fails meanwhile, the
/// event is sent again as a retransmission.
const ACKNOWLEDGEMENT_DELAY_MS: u64 = 100;
/// An input that just misses a commit waits for all of it. So a slow commit starts later, by this part of its duration.
const LINGER_DIVISOR: u64 = 16;
const LINGER_MAX_MS: u64 = 5;

/// The steps of a session since its last commit.
#[derive(Debug, Default)]
pub struct Batch {
    pub effects: Vec<Effect>,
    steps: usize,
    due: Option<Timestamp>,
    is_closed: bool,
}

impl Batch {
    /// Whether this input may follow steps whose effects still wait. The others assume that those were carried out.
    pub fn accepts(input: &Input) -> bool {
        matches!(
            input,
            Input::Request { .. }
                | Input::Response { .. }
                | Input::Command(_)
                | Input::Completed { .. }
                | Input::PbxEvent { .. }
        )
    }

    /// Adds a step. `commit_ms`: the duration of the session's last commit.
    pub fn step(&mut self, session: &mut Session, cx: Context<'_>, input: Input, commit_ms: u64) {
        let has_earlier = self.steps > 0;

        // A request is the last step: if the commit fails, only one must be routed again. Events without answers stay in
        // order by their flow, which is chosen after each step.
        let is_last = !Self::accepts(&input)
            || matches!(input, Input::Request { .. })
            || session.client.as_ref().is_some_and(|client| !client.outbox.is_answering);
        let is_acknowledgement = is_acknowledgement(&input);
        let effects = session.step(cx, input);

        // A step without a record closes its batch, so the earlier ones need theirs.
        session.is_to_be_recorded |= has_earlier;
        self.steps += 1;
        self.is_closed =
            is_last || !session.is_to_be_recorded || self.steps >= STEPS_MAX || effects.iter().any(closes_batch);

        let delay_ms = if is_acknowledgement && effects.is_empty() {
            ACKNOWLEDGEMENT_DELAY_MS
        } else {
            (commit_ms / LINGER_DIVISOR).min(LINGER_MAX_MS)
        };
        let due = cx.now.after_ms(delay_ms);
        self.due = Some(due.min(self.due.unwrap_or(due)));
        self.effects.extend(effects);
    }

    /// Whether it must be committed now, before any further step.
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// When to commit if no further input waits. `None`: it has no step.
    pub fn due(&self) -> Option<Timestamp> {
        self.due
    }
}

fn closes_batch(effect: &Effect) -> bool {
    matches!(effect, Effect::Invoke { .. } | Effect::Recovered | Effect::End(_))
}

/// Whether the input is the client's 2xx to an INFO.
fn is_acknowledgement(input: &Input) -> bool {
    let Input::Response { message } = input else { return false };
    matches!(message.status(), Some(200..=299)) && message.headers.cseq().is_ok_and(|cseq| cseq.method == "INFO")
}

// If a link fails and returns, or another node takes over, the records of most sessions stay as they are. That is found
// here by a look at the calls, because writing thousands of records would delay the start of their monitors.

/// The fields that the phone system can change in a quiet session. The others change only with a message to the client
/// or from it.
#[derive(PartialEq)]
pub(super) struct Phone {
    calls: Calls,
    parties: Parties,
    reported_calls: Option<Calls>,
    control: Option<Box<Control>>,
    pbx_call_ids: BTreeMap<String, String>,
    is_out_of_service: bool,
    is_do_not_disturb: bool,
    is_forwarded: bool,
    forwarded_to: Option<String>,
    has_unread_settings: bool,
    is_unregistered: bool,
    monitor_refusal: Option<Box<Failure>>,
}

impl Session {
    /// This session was just read from its record.
    pub fn begin_as_recorded(&mut self) {
        self.is_written = true;
    }

    /// A quiet session needs no write when it resumes. Only its keep-alive time and its CSeq number change, and a later
    /// owner computes both again. The first request beyond the skipped numbers is recorded in any case.
    pub(super) fn require_record_unless_quiet(&mut self) {
        self.is_written &= self.is_quiet();
    }

    /// The session moves to another link of its phone system. The next step that is about this link is recorded.
    pub fn move_to(&mut self, link: String) {
        self.link = link;
        self.pbx.at_former_link = self.pending_commands.iter().map(|pending| pending.request_id).collect();
        self.is_written = false;
    }

    /// The phone's state before a step. `None`: that step must be recorded in any case.
    pub(super) fn phone_if_record_may_stay(&self, input: &Input) -> Option<Phone> {
        let is_about_link = match input {
            Input::LinkUp { .. } | Input::LinkDown | Input::Missed | Input::Completed { .. } | Input::ReadSettings => {
                true
            }
            Input::Tick => self.is_watch() || self.is_reading_due(),
            _ => false,
        };
        if !is_about_link || !self.is_written || !self.is_quiet() {
            return None;
        }
        Some(self.phone())
    }

    /// Saves the write after such a step, if it has changed nothing that the record holds.
    pub(super) fn skip_record_if_unchanged(&mut self, before: &Phone, effects: &[Effect]) {
        let is_for_link =
            |effect: &Effect| matches!(effect, Effect::Invoke { .. } | Effect::Recovered | Effect::Note(_));
        if self.is_quiet() && effects.iter().all(is_for_link) && self.phone() == *before {
            self.is_to_be_recorded = false;
            self.is_to_be_confirmed = effects.iter().any(|effect| matches!(effect, Effect::Invoke { .. }));
        }
    }

    /// No request of the client is open, and nothing waits to be sent to it.
    pub(super) fn is_quiet(&self) -> bool {
        self.pending_commands.is_empty()
            && self.waiting.is_empty()
            && self.client.as_ref().is_none_or(|client| client.outbox.is_quiet() && client.outbox.lane == Lane::Idle)
    }

    fn phone(&self) -> Phone {
        Phone {
            calls: self.calls.clone(),
            parties: self.parties.clone(),
            reported_calls: self.client.as_ref().map(|client| client.reported_calls.clone()),
            control: self.control.clone(),
            pbx_call_ids: self.pbx_call_ids.clone(),
            is_out_of_service: self.is_out_of_service,
            is_do_not_disturb: self.is_do_not_disturb,
            is_forwarded: self.is_forwarded,
            forwarded_to: self.forwarded_to.clone(),
            has_unread_settings: self.has_unread_settings,
            is_unregistered: self.is_unregistered,
            monitor_refusal: self.monitor_refusal.clone(),
        }
    }
}
