//! The results of users' recent calls and sign-ins at this node, for the verdict.

use std::collections::BTreeMap;

use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::attempts::{AllFailed, Attempts, Repeats};
use parking_lot::Mutex;

/// The beginning of the `User-Agent` of the phone page's own sessions.
pub const PAGE_AGENT: &str = "Lyncpin-phone-page/";
/// The `User-Agent` of the acceptance test.
pub const TEST_AGENT: &str = "Lyncpin-acceptance-test";

/// Whether the client is part of a node. Its sign-ins show nothing about those from Lync.
///
/// An outside client cannot pass for one, because its connection rewrites such a `User-Agent`.
pub fn is_own_client(user_agent: &str) -> bool {
    user_agent.starts_with(PAGE_AGENT) || user_agent == TEST_AGENT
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
