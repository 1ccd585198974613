//! The faults of a run, assembled from the entries of its history.

use super::{EntryKind, FaultChange, History};
use crate::fault::Kind;

impl History {
    /// The faults in the order of their start.
    pub(crate) fn faults(&self) -> Vec<FaultSeen> {
        let mut seen: Vec<FaultSeen> = Vec::new();
        for entry in &self.entries {
            let EntryKind::Fault { fault, name, nodes, change } = &entry.kind else { continue };
            let known = seen.iter_mut().find(|known| known.fault == *fault);
            match (change, known) {
                (FaultChange::Began, None) => seen.push(FaultSeen {
                    fault: *fault,
                    kind: *name,
                    nodes: nodes.clone(),
                    began_us: entry.at_us,
                    proof: None,
                    healed_us: None,
                }),
                (FaultChange::Bit(proof), Some(known)) => known.proof = Some(proof.clone()),
                (FaultChange::Healed, Some(known)) => known.healed_us = Some(entry.at_us),
                _ => {}
            }
        }
        seen
    }
}

/// One fault from start to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultSeen {
    pub fault: u32,
    pub kind: Kind,
    pub nodes: Vec<u32>,
    pub began_us: u64,
    pub proof: Option<String>,
    pub healed_us: Option<u64>,
}

impl FaultSeen {
    /// Whether it ended before its silence was long enough to be noticed.
    pub(crate) fn is_brief(&self) -> bool {
        self.healed_us.is_some_and(|healed| healed - self.began_us < self.kind.silence_ms() * 1000)
    }

    /// Whether the affected node must have lost its sessions.
    pub(crate) fn takes_owner(&self) -> bool {
        self.kind.takes_owner() && !self.is_brief()
    }

    /// The nodes at which the fault must be visible.
    pub(crate) fn shows_at(&self) -> &[u32] {
        if self.kind.loses_links() { &[1, 2] } else { &self.nodes }
    }

    pub(crate) fn contains(&self, at_us: u64, before_us: u64, after_us: u64) -> bool {
        at_us + before_us >= self.began_us && self.healed_us.is_none_or(|healed| at_us <= healed + after_us)
    }
}
