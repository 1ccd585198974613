//! The wall clocks of the simulated machines, and their exchange of readings.
//!
//! A reading takes no time and draws no random number. So a seed runs alike with right and wrong clocks, unless a wrong
//! clock changes a decision.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use lyncpin_node::clock::Clock;
use lyncpin_node::store::Records;
use lyncpin_node::store::pair_clock::{Compared, PairClock};
use lyncpin_protocol::id::Timestamp;
use tokio::time::Instant;

use super::net::Net;
use super::random::Random;

/// The wall-clock time at which every run begins.
const BEGINS_AT: Timestamp = Timestamp(1_700_000_000_000);
/// Two minutes, two hours and a year.
const ERRORS_MS: [i64; 3] = [120_000, 7_200_000, 31_536_000_000];

pub struct Clocks {
    pub right: Clock,
    net: Net,
    /// One machine, and by how much its wall clock is ahead at each of its starts.
    pub wrong: Option<(u64, i64)>,
    /// The clocks of the running processes.
    running: RefCell<BTreeMap<u64, Rc<PairClock>>>,
}

impl Clocks {
    /// In three of four runs, one machine has a wrong clock.
    pub(crate) fn new(seed: u64, net: Net) -> Self {
        let mut random = Random::new(seed ^ 0xc1_0c45);
        let error_ms = *random.pick(&ERRORS_MS) * random.pick(&[1, -1]);
        let wrong = random.pick(&[None, Some(1), Some(2), Some(3)]).map(|machine| (machine, error_ms));
        Self { right: Clock::starting_at(BEGINS_AT), net, wrong, running: RefCell::default() }
    }

    /// The machine's process starts.
    pub(crate) fn start(&self, machine: u64) {
        let right = self.right;
        let error_ms = self.wrong.filter(|(wrong, _)| *wrong == machine).map_or(0, |(_, ms)| ms);
        let wall_ms = move || right.now().0.saturating_add_signed(error_ms);
        let clock = PairClock::new(Clock::starting_at(Timestamp(wall_ms())), wall_ms);
        self.running.borrow_mut().insert(machine, Rc::new(clock));
    }

    pub(crate) fn stop(&self, machine: u64) {
        self.running.borrow_mut().remove(&machine);
    }

    /// Only for the tasks of that machine.
    pub(crate) fn at(&self, machine: u64) -> Rc<PairClock> {
        self.running.borrow().get(&machine).expect("a machine's tasks run only while it does").clone()
    }

    fn read_others(&self, machine: u64) -> Vec<Compared> {
        let is_reached = |other: u64| !self.net.is_cut(machine, other) && !self.net.is_cut(other, machine);
        let running = self.running.borrow();
        let others = running.iter().filter(|(other, _)| **other != machine && is_reached(**other));
        others.map(|(_, other)| self.at(machine).compare(other.reading(), Instant::now())).collect()
    }

    /// The node has joined. Returns the step of its time.
    pub(crate) fn join(&self, machine: u64, records: &Records) -> i64 {
        self.at(machine).join(&self.read_others(machine), records)
    }

    pub(crate) async fn follow(self: Rc<Self>, machine: u64, is_witness: bool) {
        loop {
            self.at(machine).follow(&self.read_others(machine), is_witness).await;
        }
    }
}
