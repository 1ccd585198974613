//! A call whose route set is too long is refused. An emergency call is not: it keeps all its routes.

use lyncpin_proto::machine::transaction::timeout_at;
use lyncpin_proto::sip::{Message, dialog};

use super::attempt::Stage;
use super::step::Step;

impl Step<'_> {
    /// Gives an attempt up before its response is handled, if that has too many routes. The peer then gets a CANCEL,
    /// or ACK and BYE along all its routes.
    pub fn check_route_set(&mut self, at: usize, response: &Message) {
        let begins_dialog = response.status().is_some_and(|status| (101..300).contains(&status));
        if begins_dialog
            && self.call.attempts[at].is_live()
            && dialog::has_too_many_routes(response)
            && !self.is_emergency()
        {
            let attempt = &mut self.call.attempts[at];
            (attempt.stage, attempt.until) = (Stage::GivenUp { is_cancelled: false }, timeout_at(self.at.now));
            self.refuse(502, None);
        }
    }
}
