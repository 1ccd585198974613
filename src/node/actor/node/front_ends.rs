//! Whether events reach Lync's front ends: the sessions that cannot send theirs, and the answers in a failover test.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::time::Duration;

use lyncpin_proto::machine::effect::NextHop;
use parking_lot::Mutex;
use tokio::time::Instant;

/// After a takeover, a front end usually connects again within this time.
const REPORT_AFTER: Duration = Duration::from_secs(3);
/// Sessions that test one front end. A single one may belong to a client that has gone.
const TESTERS_MAX: usize = 8;

/// This node's observations of the Lync front ends: their requests, and whether events reach them.
#[derive(Default)]
pub struct FrontEnds {
    /// The INFO requests that have arrived over the network. Health checks and the phone page send none there.
    pub requests: AtomicU64,
    /// By host and port: since when events wait. Each session with such an event holds the value.
    unreached: Mutex<BTreeMap<(String, u16), Weak<Instant>>>,
    tests: Mutex<HashMap<NextHop, EventTest>>,
}

/// The progress of a test of whether one front end accepts this node's requests.
#[derive(Clone, Copy, Default)]
pub struct EventTest {
    /// The sessions that have sent a request.
    pub testers: usize,
    /// The lowest final status of their answers.
    pub status: Option<u16>,
}

impl FrontEnds {
    /// An event for this front end cannot be sent. That is reported until the result is dropped.
    pub(crate) fn report_unreached(&self, hop: NextHop) -> Arc<Instant> {
        let mut unreached = self.unreached.lock();
        unreached.retain(|_, since| since.strong_count() > 0);
        let entry = unreached.entry((hop.host, hop.port)).or_default();
        let since = entry.upgrade().unwrap_or_else(|| Arc::new(Instant::now()));
        *entry = Arc::downgrade(&since);
        since
    }

    /// The host and port of each front end whose events wait, and the number of its sessions with such events.
    pub fn unreached(&self) -> Vec<((String, u16), usize)> {
        let unreached = self.unreached.lock();
        let mut lasting = Vec::new();
        for (front_end, since) in unreached.iter() {
            // The upgraded reference is dropped here, so that it does not count as a session.
            let has_lasted = since.upgrade().is_some_and(|since| since.elapsed() > REPORT_AFTER);
            if has_lasted {
                lasting.push((front_end.clone(), since.strong_count()));
            }
        }
        lasting
    }

    /// The next sessions of these front ends that move to this node send a keep-alive at once.
    pub fn begin_tests(&self, hops: Vec<NextHop>) {
        *self.tests.lock() = hops.into_iter().map(|hop| (hop, EventTest::default())).collect();
    }

    /// Whether a session with this next hop must test it.
    pub(crate) fn add_tester(&self, hop: impl FnOnce() -> NextHop) -> bool {
        let mut tests = self.tests.lock();
        if tests.is_empty() {
            return false;
        }
        let Some(test) = tests.get_mut(&hop()) else { return false };
        if test.testers >= TESTERS_MAX {
            return false;
        }
        test.testers += 1;
        true
    }

    pub(crate) fn record_answer(&self, hop: &NextHop, status: u16) {
        if let Some(test) = self.tests.lock().get_mut(hop) {
            test.status = Some(test.status.unwrap_or(status).min(status));
        }
    }

    pub fn tests(&self) -> HashMap<NextHop, EventTest> {
        self.tests.lock().clone()
    }
}
