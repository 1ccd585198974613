//! If the link of an idle session fails and returns, its record stays as it is. That is found here by a look at a few
//! fields. To write the record and compare it took half of the time in which thousands of monitors were started again.

use super::Session;
use crate::machine::effect::Effect;
use crate::machine::input::Input;
use crate::machine::outbox::Lane;

impl Session {
    /// The session moves to another link of its phone system. The next step that is about this link is recorded.
    pub fn move_to(&mut self, link: String) {
        self.link = link;
        self.is_written = false;
    }

    /// Before a step: whether it may leave the record as it is.
    pub(super) fn is_idle_before(&self, input: &Input) -> bool {
        let is_about_link =
            matches!(input, Input::LinkUp { .. } | Input::LinkDown | Input::Missed | Input::Settled { .. });
        is_about_link && self.is_written && self.is_idle()
    }

    /// After such a step: whether it has left the record as it is.
    pub(super) fn judge_idle(&mut self, effects: &[Effect]) {
        let is_message = |effect: &Effect| matches!(effect, Effect::Respond { .. } | Effect::Send { .. });
        if self.is_idle() && !effects.iter().any(is_message) {
            self.is_to_be_recorded = false;
            self.is_to_be_confirmed = effects.iter().any(|effect| matches!(effect, Effect::Invoke { .. }));
        }
    }

    /// Whether every field that the phone system can change is empty. The other fields change only with a message to
    /// the client or from it.
    fn is_idle(&self) -> bool {
        let has_calls = !(self.calls.is_empty() && self.reported_calls.is_empty() && self.pbx_call_ids.is_empty());
        let has_requests = !(self.asked.is_empty() && self.waiting.is_empty());
        let has_news = !self.outbox.is_quiet() || self.outbox.lane != Lane::Idle;
        !has_calls && !has_requests && !has_news && !self.is_out_of_service && !self.is_do_not_disturb
    }
}
