//! Pseudo-random numbers that depend only on the seed.

use std::ops::Range;

use lyncpin_cluster::runtime;

/// An independent stream: its numbers do not depend on the events of the run.
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub fn within(&mut self, range: Range<u64>) -> u64 {
        range.start + self.next() % (range.end - range.start).max(1)
    }

    pub fn one_in(&mut self, n: u64) -> bool {
        self.next().is_multiple_of(n)
    }

    pub fn pick<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        &from[self.within(0..from.len() as u64) as usize]
    }
}

/// From the run's own stream: equal runs draw equal numbers.
pub fn within(range: Range<u64>) -> u64 {
    range.start + runtime::chance() % (range.end - range.start).max(1)
}

/// True in `permille` of a thousand draws.
pub fn happens(permille: u64) -> bool {
    permille > 0 && runtime::chance() % 1_000 < permille
}
