//! What has failed for users at this node lately: sign-ins, monitors and calls. They show an administrator why a user
//! cannot sign in.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, OnceLock, Weak};

use futures_util::future::BoxFuture;
use lyncpin_core::attempts::{AllFailed, Attempts, Repeats};
use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_protocol::csta::{Failure, Payload, Service, decode};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use parking_lot::Mutex;
use tracing::warn;

use super::Node;
use crate::actor::record::WATCHES;
use crate::trace::masked;

const RETAINED_MAX: usize = 256;
/// Limit for a text that a client has sent.
const TEXT_BYTES_MAX: usize = 256;

const REPEATED_AFTER_MS: u64 = 600_000;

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

impl Node {
    /// The cause of a refusal, if this user has the phone.
    pub(crate) fn phone_user(&self, holder: &str, is_at_page: bool) -> String {
        let (name, address) = ((self.name_of)(holder), holder.trim_start_matches("sip:"));
        let who = if name.is_empty() { address.to_owned() } else { format!("{name} ({address})") };
        format!("the phone is used by {who} {}", if is_at_page { "on the phone page" } else { "in Lync" })
    }

    /// Lists, counts and logs a refusal because another user has the phone.
    pub(crate) fn record_phone_in_use(&self, phone: &Appearance, line: &str, agent: &str, cause: String) {
        let (user, reason) = (&phone.sip, Refusal::StationInUseByAnotherUser.name());
        self.counters.count("sign_in_refused", reason);
        self.record_refusal_as(&format!("the sign-in was refused: {cause}"), user, reason, line);
        warn!(%user, device = masked(&phone.device), reason, cause, "sign-in refused");
        let at = self.clock.now();
        self.refusals.push(RefusedSignIn { at, user: cut(user), line: cut(line), reason, cause, agent: cut(agent) });
    }

    /// The same for a page or a program. A page asks again each second, so an unchanged refusal is seldom repeated.
    pub fn record_taken_phone(&self, phone: &Appearance, agent: &str) {
        let claim = phone.station_claim();
        let Some(claimant) = self.records.store().claimants(&claim).into_iter().next() else { return };
        let Some(holder) = claimant.claims.holder(&claim) else { return };
        let (user, cause) = (cut(&phone.sip), self.phone_user(holder, claimant.key.starts_with(WATCHES)));
        let now = self.clock.now();
        let is_listed =
            |one: &RefusedSignIn| one.user == user && one.cause == cause && now.ms_from(one.at) < REPEATED_AFTER_MS;
        if !self.refusals.retained.lock().iter().any(is_listed) {
            self.record_phone_in_use(phone, &phone.line, agent, cause);
        }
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

/// Each kind is judged alone, so that one that works does not hide one that fails.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Attempt {
    Call { link: String },
    Event { front_end: String },
    LyncSignIn,
    PageSignIn,
}

/// This node's recent failures, for each kind of attempt.
#[derive(Default)]
pub struct RecentAttempts(Mutex<BTreeMap<Attempt, Attempts>>);

impl RecentAttempts {
    pub fn succeeded(&self, kind: &Attempt, person: &str) {
        if let Some(attempts) = self.0.lock().get_mut(kind) {
            attempts.succeeded(&person.to_lowercase());
        }
    }

    pub fn failed(&self, kind: Attempt, person: &str, cause: &str, repeats: Repeats, now: Timestamp) {
        self.0.lock().entry(kind).or_default().failed(&person.to_lowercase(), cause, repeats, now);
    }

    pub(crate) fn has_refused_events(&self) -> bool {
        self.0.lock().keys().any(|kind| matches!(kind, Attempt::Event { .. }))
    }

    /// The cause of the failures has ended.
    pub fn clear(&self, kind: &Attempt) {
        self.0.lock().remove(kind);
    }

    pub fn all_failed(&self, now: Timestamp) -> Vec<(Attempt, AllFailed)> {
        let all = self.0.lock();
        all.iter().filter_map(|(kind, attempts)| Some((kind.clone(), attempts.all_failed(now)?))).collect()
    }
}

/// A user who is signed in and cannot telephone.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RefusedPhone {
    pub user: String,
    pub device: String,
    pub link: String,
    /// Without the phone's number: "does not exist at pbx1".
    pub cause: String,
}

impl RefusedPhone {
    pub fn of(session: &Session) -> Option<Self> {
        let (failure, link) = (session.monitor_refusal.as_ref()?, session.link.clone());
        // An unplugged phone is normal, and its client shows it.
        if **failure == Failure::device_out_of_service() {
            return None;
        }
        let cause = match failure.means_no_such_device() {
            true => format!("does not exist at {link}"),
            false => format!("is refused by {link} ({})", failure.value().unwrap_or(failure.group())),
        };
        Some(Self { user: session.appearance.sip.clone(), device: session.appearance.device.clone(), link, cause })
    }

    /// "phone 5107 does not exist at pbx1"
    pub fn problem(&self) -> String {
        format!("phone {} {}", self.device, self.cause)
    }
}

/// An entry lasts as long as its session's actor holds it. So the number of sessions bounds the list.
#[derive(Debug, Default)]
pub struct RefusedPhones(Mutex<Vec<Weak<RefusedPhone>>>);

impl RefusedPhones {
    #[must_use = "dropping it removes the entry"]
    pub(crate) fn add(&self, phone: RefusedPhone) -> Arc<RefusedPhone> {
        let (phone, mut all) = (Arc::new(phone), self.0.lock());
        if all.len() == all.capacity() {
            all.retain(|entry| entry.strong_count() > 0);
        }
        all.push(Arc::downgrade(&phone));
        phone
    }

    pub fn all(&self) -> BTreeSet<Arc<RefusedPhone>> {
        self.0.lock().iter().filter_map(Weak::upgrade).collect()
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
