//! The addresses from which people have used this node's phone page lately.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

const ADDRESSES_MAX: usize = 64;
/// An open page sends no request while it is idle, and settings are often changed at night.
const KEPT: Duration = Duration::from_secs(24 * 3_600);

/// The latest first.
#[derive(Default)]
pub(super) struct Visitors(Mutex<VecDeque<(IpAddr, Instant)>>);

impl Visitors {
    pub fn add(&self, address: IpAddr) {
        let mut all = self.0.lock();
        all.retain(|(known, _)| *known != address);
        all.truncate(ADDRESSES_MAX - 1);
        all.push_front((address, Instant::now()));
    }

    pub fn addresses(&self) -> Vec<IpAddr> {
        self.0.lock().iter().filter(|(_, at)| at.elapsed() < KEPT).map(|(address, _)| *address).collect()
    }
}
