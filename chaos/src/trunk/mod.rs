//! A Mediation Server and a phone system that call each other through the pair, live and in the simulation.

mod callers;
pub(crate) mod patience;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use lyncpin_lab::trunk::{Phase, SeenCall, Sides};
use tokio::time::{Instant, sleep};

pub use self::callers::{CALLERS, TrunkCaller};
use crate::history::{EntryKind, TrunkSeen};

/// The last messages of calls that have just ended arrive within this time.
const QUIET_WITHIN: Duration = Duration::from_secs(10);
const LOOK: Duration = Duration::from_millis(50);

/// The history of a run, on the run's clock.
pub trait Observer: Send + Sync {
    fn now_us(&self) -> u64;
    fn add(&self, kind: EntryKind);
}

pub struct TrunkLab {
    pub sides: Sides,
    /// Whether each node serves.
    serving: [AtomicBool; 2],
    /// Numbers that people have called.
    numbers: AtomicUsize,
}

impl TrunkLab {
    pub fn new(sides: Sides) -> Self {
        Self { sides, serving: Default::default(), numbers: AtomicUsize::new(0) }
    }

    /// The health of the nodes, which both sides check like a balancer.
    pub fn follow_health(&self, serving: &[bool]) {
        self.sides.follow_health(serving);
        for (node, serves) in self.serving.iter().zip(serving) {
            node.store(*serves, Ordering::Relaxed);
        }
    }

    /// The node for a new call; each `turn` gives the next one. `None`: none serves.
    pub fn node(&self, turn: usize) -> Option<usize> {
        [turn % 2, (turn + 1) % 2].into_iter().find(|node| self.serving[*node].load(Ordering::Relaxed))
    }

    /// A number that was never called before.
    pub fn number(&self) -> String {
        format!("+4930{:07}", self.numbers.fetch_add(1, Ordering::Relaxed))
    }

    fn calls(&self) -> impl Iterator<Item = (&'static str, SeenCall)> {
        let sides = [("Lync", &self.sides.lync), ("the phone system", &self.sides.phones)];
        sides.into_iter().flat_map(|(name, side)| side.calls().into_iter().map(move |call| (name, call)))
    }

    /// Calls that ring or are up.
    fn left(&self) -> Vec<String> {
        let open = self.calls().filter(|(_, call)| matches!(call.phase, Phase::Ringing | Phase::Talking));
        open.map(|(side, call)| format!("{side} has {} to {}: {:?}", call.caller, call.called, call.phase)).collect()
    }

    /// Records what the calls have come to. All people must have ended theirs.
    pub async fn account(&self, recorder: &dyn Observer) {
        let started_at = Instant::now();
        while !self.left().is_empty() && started_at.elapsed() < QUIET_WITHIN {
            sleep(LOOK).await;
        }
        let mut arrived: BTreeMap<String, u64> = BTreeMap::new();
        for (_, call) in self.calls().filter(|(_, call)| !call.is_ours) {
            *arrived.entry(call.called).or_default() += 1;
        }
        recorder.add(EntryKind::Trunk(TrunkSeen::Counted {
            calls: arrived.values().sum(),
            left: self.left(),
            repeated: arrived.into_iter().filter(|(_, times)| *times > 1).map(|(number, _)| number).collect(),
        }));
    }
}
