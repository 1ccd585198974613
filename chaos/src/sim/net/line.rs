//! One direction of a line between two sites, with its delay and its bandwidth.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// A connection has this much in the router's queue. Other connections wait only for that.
const QUEUED_BYTES_MAX: usize = 16 * 1024;
/// Of IP, TCP, TLS and the frame. A message without entries has little more.
const HEAD_BYTES: usize = 200;

#[derive(Clone, Copy, Debug)]
pub struct LineSpeed {
    pub round_trip_ms: u64,
    pub kbit_per_s: u64,
}

/// Clones are the same line.
#[derive(Clone)]
pub(super) struct Line {
    speed: LineSpeed,
    free_at: Arc<Mutex<Instant>>,
}

impl Line {
    pub fn new(speed: LineSpeed) -> Self {
        Self { speed, free_at: Arc::new(Mutex::new(Instant::now())) }
    }

    /// Returns when the last byte has arrived.
    pub async fn carry(&self, bytes: usize) {
        let mut left = bytes + HEAD_BYTES;
        while left > QUEUED_BYTES_MAX {
            sleep_until(self.enqueue(QUEUED_BYTES_MAX)).await;
            left -= QUEUED_BYTES_MAX;
        }
        sleep_until(self.enqueue(left) + Duration::from_millis(self.speed.round_trip_ms) / 2).await;
    }

    /// Returns when these bytes will have left.
    fn enqueue(&self, bytes: usize) -> Instant {
        let mut free_at = self.free_at.lock();
        *free_at = free_at.max(Instant::now()) + Duration::from_micros(bytes as u64 * 8_000 / self.speed.kbit_per_s);
        *free_at
    }
}
