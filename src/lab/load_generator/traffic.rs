//! Counts messages on the users' connections that show a lost dialog.

use std::sync::atomic::{AtomicUsize, Ordering};

use lyncpin_node::client::{Direction, FlowId, Tap};
use lyncpin_proto::sip::Message;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default)]
pub struct TrafficCounter {
    sign_ins: AtomicUsize,
    re_invites: AtomicUsize,
    denials: AtomicUsize,
}

/// The counters so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counted {
    /// INVITEs that ask for a new dialog.
    pub sign_ins: usize,
    pub re_invites: usize,
    /// Responses with status 481, in either direction.
    pub denials: usize,
}

impl TrafficCounter {
    pub fn counts(&self) -> Counted {
        let read = |count: &AtomicUsize| count.load(Ordering::Relaxed);
        Counted { sign_ins: read(&self.sign_ins), re_invites: read(&self.re_invites), denials: read(&self.denials) }
    }
}

impl Tap for TrafficCounter {
    fn saw(&self, _: Direction, _: FlowId, message: &Message) {
        let is_in_dialog = || message.headers.get("To").is_some_and(|to| to.contains(";tag="));
        let count = match (message.method(), message.status()) {
            (Some("INVITE"), _) if is_in_dialog() => &self.re_invites,
            (Some("INVITE"), _) => &self.sign_ins,
            (_, Some(481)) => &self.denials,
            _ => return,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invites_and_denials_are_distinguished() {
        let wire = TrafficCounter::default();
        let request = |method: &str, to: &str| {
            let mut message = Message::request(method, "sip:rccgw@localhost");
            message.headers.push("To", to);
            message
        };
        for message in [
            request("INVITE", "<sip:rccgw@localhost>"),
            request("INVITE", "<sip:rccgw@localhost>;tag=1"),
            request("INFO", "<sip:rccgw@localhost>;tag=1"),
            Message::response(481, "Call/Transaction Does Not Exist"),
            Message::response(200, "OK"),
        ] {
            wire.saw(Direction::Out, FlowId(1), &message);
        }
        assert_eq!(wire.counts(), Counted { sign_ins: 1, re_invites: 1, denials: 1 });
    }
}
