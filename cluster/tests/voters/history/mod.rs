//! Checks whether the history of one record, as its clients saw it, is linearizable: each operation takes
//! effect at one moment between its call and its response. The search follows Wing & Gong, with Lowe's memory
//! of states already tried.

mod cell;
mod golden;

use std::collections::HashSet;
use std::fmt;

pub use cell::{Action, Cell, Outcome, Seen};

/// One operation on the record. Its times come from one clock that ticks with every call and every response.
#[derive(Clone, Debug)]
pub struct Operation {
    pub client: usize,
    /// The voter that received it.
    pub node: u64,
    pub action: Action,
    pub outcome: Outcome,
    pub called: u64,
    /// An operation of unknown outcome may happen at any time after its call, or never.
    pub answered: u64,
}

/// No order explains the history. Printed with the operations around the point where the longest explanation ends.
pub struct Unexplained {
    explained: usize,
    cell: Cell,
    history: Vec<Operation>,
    stuck_at: u64,
}

/// Number of operations printed on either side of that point.
const SHOWN: usize = 40;

impl fmt::Debug for Unexplained {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} of {} operations can be put in an order,", self.explained, self.history.len())?;
        writeln!(f, "which leaves the record as {:?}; then nothing follows:", self.cell)?;
        let middle = self.history.partition_point(|operation| operation.called < self.stuck_at);
        for operation in &self.history[middle.saturating_sub(SHOWN)..self.history.len().min(middle + SHOWN)] {
            let Operation { client, node, action, outcome, called, answered } = operation;
            let mark = if (*called..=*answered).contains(&self.stuck_at) { '>' } else { ' ' };
            let until = if *outcome == Outcome::Unknown { "...".to_owned() } else { answered.to_string() };
            writeln!(f, "{mark} {called:>8}..{until:<8} client {client:>2} at {node}: {action:?} -> {outcome:?}")?;
        }
        Ok(())
    }
}

/// A state of the search: the operations done so far, and the record after them.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Reached {
    /// All operations that were answered before this one are done.
    first: usize,
    /// The operations after `first` that are also done.
    ahead: Vec<usize>,
    /// Operations with an unknown outcome that took effect.
    happened: Vec<usize>,
    cell: Cell,
}

/// `Err`: the history is not linearizable.
pub fn check(mut history: Vec<Operation>) -> Result<(), Unexplained> {
    history.sort_by_key(|operation| operation.called);
    let (unknown, known): (Vec<_>, Vec<_>) =
        history.iter().cloned().partition(|operation| operation.outcome == Outcome::Unknown);
    let mut tried = HashSet::new();
    let mut open = vec![Reached { first: 0, ahead: vec![], happened: vec![], cell: Cell::default() }];
    let mut best: Option<(usize, Reached)> = None;
    while let Some(reached) = open.pop() {
        if reached.first == known.len() {
            return Ok(());
        }
        if !tried.insert(reached.clone()) {
            continue;
        }
        let explained = reached.first + reached.ahead.len() + reached.happened.len();
        if best.as_ref().is_none_or(|(most, _)| *most < explained) {
            best = Some((explained, reached.clone()));
        }
        // These must be done before any operation that was called after their response.
        let mut until = u64::MAX;
        let mut next = Vec::new();
        for (index, operation) in known.iter().enumerate().skip(reached.first) {
            if operation.called > until {
                break;
            }
            if reached.ahead.binary_search(&index).is_err() {
                until = until.min(operation.answered);
                next.push(index);
            }
        }
        // An operation that changes nothing can be done at once.
        let idle = next.iter().find(|index| {
            let Operation { action, outcome, .. } = &known[**index];
            reached.cell.after(action, outcome).contains(&reached.cell)
        });
        if let Some(index) = idle {
            open.push(reached.with(*index, reached.cell.clone()));
            continue;
        }
        for (index, operation) in unknown.iter().enumerate() {
            if operation.called < until
                && let Err(place) = reached.happened.binary_search(&index)
            {
                for cell in reached.cell.after_unknown(&operation.action) {
                    let mut happened = reached.happened.clone();
                    happened.insert(place, index);
                    open.push(Reached { happened, cell, ..reached.clone() });
                }
            }
        }
        // The last one pushed is tried first: the operation that was called first.
        for index in next.into_iter().rev() {
            let operation = &known[index];
            for cell in reached.cell.after(&operation.action, &operation.outcome).into_iter().rev() {
                open.push(reached.with(index, cell));
            }
        }
    }
    let (explained, reached) = best.expect("the beginning is always reached");
    let stuck_at = known[reached.first].called;
    Err(Unexplained { explained, cell: reached.cell, history, stuck_at })
}

impl Reached {
    fn with(&self, index: usize, cell: Cell) -> Self {
        let (mut first, mut ahead) = (self.first, self.ahead.clone());
        let place = ahead.binary_search(&index).expect_err("an operation is done once");
        ahead.insert(place, index);
        let whole = ahead.iter().enumerate().take_while(|(n, index)| **index == first + n).count();
        ahead.drain(..whole);
        first += whole;
        Self { first, ahead, happened: self.happened.clone(), cell }
    }
}
