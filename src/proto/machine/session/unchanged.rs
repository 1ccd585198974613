//! If a link fails and returns, or another node takes over, the records of most sessions stay as they are. That is found
//! here by a look at the calls, because writing thousands of records would delay the start of their monitors.

use std::collections::BTreeMap;

use super::Session;
use super::pbx::Parties;
use crate::csta::Failure;
use crate::machine::call::Calls;
use crate::machine::effect::Effect;
use crate::machine::input::Input;
use crate::machine::outbox::Lane;

/// The fields that the phone system can change in a quiet session. The others change only with a message to the client
/// or from it.
#[derive(PartialEq)]
pub(super) struct Phone {
    calls: Calls,
    parties: Parties,
    reported_calls: Calls,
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
    /// owner computes both again. The first request that uses one of the new numbers is recorded in any case.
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
            Input::LinkUp { .. } | Input::LinkDown | Input::Missed | Input::Completed { .. } => true,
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
            && self.outbox.is_quiet()
            && self.outbox.lane == Lane::Idle
    }

    fn phone(&self) -> Phone {
        Phone {
            calls: self.calls.clone(),
            parties: self.parties.clone(),
            reported_calls: self.reported_calls.clone(),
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
