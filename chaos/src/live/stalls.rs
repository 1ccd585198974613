//! Detects stalls of this machine. A thread requests short sleeps and measures how late it wakes. Delays that other
//! processes cause are not the pair's fault.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::recorder::Recorder;
use crate::history::EntryKind;

const SLEEP: Duration = Duration::from_millis(5);
/// Shorter delays are normal scheduling.
const STALL_MIN: Duration = Duration::from_millis(20);

/// Runs until it is dropped.
pub struct Stalls {
    stops: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Stalls {
    pub fn watch(recorder: Arc<Recorder>) -> std::io::Result<Self> {
        let stops = Arc::new(AtomicBool::new(false));
        let reported = stops.clone();
        let thread = thread::Builder::new().name("stalls".into()).spawn(move || {
            while !reported.load(Ordering::Relaxed) {
                let started_at = Instant::now();
                thread::sleep(SLEEP);
                let late = started_at.elapsed().saturating_sub(SLEEP);
                if late >= STALL_MIN {
                    recorder.add(EntryKind::Stall { us: u64::try_from(late.as_micros()).unwrap_or(u64::MAX) });
                }
            }
        })?;
        Ok(Self { stops, thread: Some(thread) })
    }
}

impl Drop for Stalls {
    fn drop(&mut self) {
        self.stops.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // Err: it panicked, and has reported that.
            let _ = thread.join();
        }
    }
}
