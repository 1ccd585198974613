//! The latest refused sign-ins. They show an administrator why a user cannot sign in.

use std::collections::VecDeque;
use std::panic::AssertUnwindSafe;
use std::sync::OnceLock;

use futures_util::future::BoxFuture;
use lyncpin_proto::csta::{Payload, Service, decode};
use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::sip::Message;
use parking_lot::Mutex;

use super::recent_attempts::RecentAttempts;

const RETAINED_MAX: usize = 256;
/// Limit for a text that a client has sent.
const TEXT_BYTES_MAX: usize = 256;

/// Frees the phone of this entry if only closed phone pages have it. False: it stays taken.
type FreePhone = Box<dyn Fn(Appearance) -> BoxFuture<'static, bool> + Send + Sync>;

/// One refused sign-in, from Lync or at the phone page: its user, the requested line, and the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefusedSignIn {
    pub at: Timestamp,
    pub user: String,
    /// The line as the client sent it. Empty: the client sent none.
    pub line: String,
    /// A stable name, e.g. `line_unknown`.
    pub reason: &'static str,
    /// The cause in words. It may be empty.
    pub cause: String,
    /// The client's `User-Agent`.
    pub agent: String,
}

/// A node's latest refused sign-ins, and its recent attempts.
#[derive(Default)]
pub struct Refusals {
    retained: Mutex<VecDeque<RefusedSignIn>>,
    /// Called before Lync is refused a phone that a phone page has. Not set: the phone page is off.
    pub free_phone: OnceLock<AssertUnwindSafe<FreePhone>>,
    pub attempts: RecentAttempts,
}

impl Refusals {
    /// `invite`: the refused request.
    pub(crate) fn add(&self, at: Timestamp, user: &str, reason: &'static str, invite: &Message, cause: String) {
        let agent = cut(invite.headers.get("User-Agent").unwrap_or_default());
        self.push(RefusedSignIn { at, user: cut(user), line: cut(&line_of(invite)), reason, cause, agent });
    }

    /// A refusal at the phone page. It replaces an equal one, so that guessed passwords displace no other user.
    pub fn add_of_page(&self, at: Timestamp, user: &str, reason: &'static str, agent: &str) {
        let user = cut(user);
        self.retained.lock().retain(|refused| refused.user != user || refused.reason != reason);
        self.push(RefusedSignIn {
            at,
            user,
            line: String::new(),
            reason,
            cause: String::new(),
            agent: agent.to_owned(),
        });
    }

    fn push(&self, refused: RefusedSignIn) {
        let mut retained = self.retained.lock();
        retained.truncate(RETAINED_MAX - 1);
        retained.push_front(refused);
    }

    /// Newest first.
    pub fn latest(&self) -> Vec<RefusedSignIn> {
        self.retained.lock().iter().cloned().collect()
    }
}

pub(crate) fn cut(text: &str) -> String {
    text.chars().take(TEXT_BYTES_MAX / 4).collect()
}

/// The line that a client requests. Empty: none.
pub(crate) fn line_of(invite: &Message) -> String {
    match decode(&invite.body).map(|document| document.payload) {
        Ok(Payload::Service(Service::RequestSystemStatus { line: Some(line) })) => line,
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_come_first_and_the_oldest_are_forgotten() {
        let refusals = Refusals::default();
        let body = "<RequestSystemStatus xmlns=\"http://www.ecma-international.org/standards/ecma-323/csta/ed3\"><extensions>\
                    <privateData><private><lcs:line xmlns:lcs=\"http://schemas.microsoft.com/Lcs/2005/04/RCCExtension\">\
                    tel:+14255550199;ext=199</lcs:line></private></privateData></extensions></RequestSystemStatus>";
        let invite = format!("INVITE sip:rccgw@localhost SIP/2.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        let invite = Message::parse(&invite.into()).unwrap();
        for n in 0..1_000_u64 {
            refusals.add(Timestamp(n), &"x".repeat(10_000), "line_unknown", &invite, String::new());
        }
        let latest = refusals.latest();
        assert_eq!((latest.len(), latest[0].at), (RETAINED_MAX, Timestamp(999)));
        assert!(latest[0].user.len() <= TEXT_BYTES_MAX);
        assert_eq!(latest[0].line, "tel:+14255550199;ext=199");
    }
}
