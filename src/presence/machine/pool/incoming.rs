//! Requests that the pool sends to us.

use super::Pool;
use super::connection::Owner;
use super::io::Effect;
use crate::sip::{Message, reason_of};

const ALLOW: &str = "OPTIONS, NOTIFY, BENOTIFY";

impl Pool {
    pub(super) fn on_request(&mut self, request: &Message) {
        let status = match request.method().unwrap_or_default() {
            "ACK" => return,
            // MS-SIP: this kind of notification is never answered.
            "BENOTIFY" => {
                self.take_notification(request);
                return;
            }
            "NOTIFY" => match self.take_notification(request) {
                true => 200,
                false => 481,
            },
            "OPTIONS" => 200,
            // MS-SIPCOMP: the connection continues without compression.
            "NEGOTIATE" => 488,
            // Not 6xx: that would end the call on the person's other devices, too (RFC 3261 §21.6).
            "INVITE" | "MESSAGE" => 480,
            _ => 405,
        };
        let mut answer = Message::reply_to(request, status, reason_of(status));
        answer.headers.tag_to(self.connection.tag());
        if matches!(status, 200 | 405) {
            answer.headers.push("Allow", ALLOW);
        }
        self.connection.effects.push(Effect::Send(answer));
    }

    /// False: it belongs to no subscription of ours.
    fn take_notification(&mut self, request: &Message) -> bool {
        let event = request.headers.get("Event").unwrap_or_default();
        if event.eq_ignore_ascii_case("registration-notify") {
            let person = request.headers.to().ok().map(|to| super::key_of(&to.uri.text));
            let Some(person) = person.and_then(|key| self.people.get_mut(&key)) else { return false };
            person.unregistered(request, &mut self.connection);
            return true;
        }
        match self.connection.owner_of(request) {
            Some(Owner::Person(key)) => {
                let Some(person) = self.people.get_mut(&key) else { return false };
                person.notified(request, &mut self.connection);
            }
            Some(Owner::Batch(_)) => {
                self.watch.notified(request, &mut self.connection);
                self.proceed_watching();
            }
            None => return false,
        }
        true
    }
}
