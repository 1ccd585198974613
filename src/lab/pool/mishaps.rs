//! The ways in which a test makes the pool slow, silent or unwilling.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_proto::lync_presence::document::{Fault, Publication, WRONG_VERSION, WrongVersion};

use super::PoolLab;

#[derive(Default)]
pub(super) struct Mishaps {
    /// The status of the next requests, and how many get it, by method and person.
    refusals: BTreeMap<(String, String), (u16, u32)>,
    /// People whose publications are always too late.
    contested: BTreeSet<String>,
    /// Each request waits this long.
    pub delay: Duration,
    /// Connections up to this number carry nothing, and stay open.
    pub silent_flows: u64,
    pub accepts_any_instance: bool,
}

impl Mishaps {
    pub fn refusal(&mut self, method: &str, person: &str) -> Option<u16> {
        let (status, left) = self.refusals.get_mut(&(method.to_owned(), person.to_owned()))?;
        *left = left.checked_sub(1)?;
        Some(*status)
    }

    /// The fault of a contested person's publications: each has a newer version already.
    pub fn conflict(&self, person: &str, all: &[Publication]) -> Option<Fault> {
        let newer = |(publication, index): (&Publication, u32)| WrongVersion {
            index,
            sent: publication.version,
            current: publication.version.saturating_add(1),
        };
        let fault = || Fault { code: WRONG_VERSION.to_owned(), versions: all.iter().zip(1..).map(newer).collect() };
        self.contested.contains(person).then(fault)
    }
}

impl PoolLab {
    /// The person's next `count` requests with this method get this status.
    pub fn refuse(&self, method: &str, person: &str, status: u16, count: u32) {
        self.inside().mishaps.refusals.insert((method.to_owned(), person.to_ascii_lowercase()), (status, count));
    }

    /// Whether each publication of the person gets 409 with a newer version.
    pub fn set_contested(&self, person: &str, is_contested: bool) {
        let (person, contested) = (person.to_ascii_lowercase(), &mut self.inside().mishaps.contested);
        match is_contested {
            true => contested.insert(person),
            false => contested.remove(&person),
        };
    }

    /// Each request takes this long. A connection's requests are served one at a time.
    pub fn set_delay(&self, delay: Duration) {
        self.inside().mishaps.delay = delay;
    }

    /// The present connections stay open and carry nothing more, as behind a firewall that has lost its state. New ones
    /// work.
    pub fn silence_connections(&self) {
        self.inside().mishaps.silent_flows = self.shared.0.opened.load(Ordering::Relaxed);
    }

    /// Skips the check of `+sip.instance`.
    pub fn accept_any_instance(&self) {
        self.inside().mishaps.accepts_any_instance = true;
    }
}
