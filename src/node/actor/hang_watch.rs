//! Notices a thread of sessions or links that hangs. Consensus has its own threads, and would keep the node's lease.
//!
//! A busy thread does not hang. Its probe overtakes the queue of its actors, and the kernel shows it as runnable.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use std::{fs, io};

use actix_rt::ArbiterHandle;
use lyncpin_cluster::runtime::spawn_on;
use parking_lot::Mutex;
use tokio::runtime::Handle;

/// Looks are counted instead of time, so that a frozen process blames no thread.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// A thread hangs if it waits for something else than its actors at this many looks in a row.
const BLOCKED_LOOKS_MAX: u32 = 6;
/// Or if one step of an actor lasts for a minute, as in an endless loop.
const SILENT_LOOKS_MAX: u32 = 120;

/// Watches until it is dropped.
pub struct HangWatch {
    _stop: mpsc::SyncSender<!>,
}

struct Watched {
    runtime: Handle,
    /// Its file of `proc_pid_stat(5)`.
    stat: Option<PathBuf>,
    silent_looks: Arc<AtomicU32>,
    blocked_looks: u32,
}

impl HangWatch {
    /// `on_hang` runs on the watch's own thread.
    pub fn start(
        threads: impl IntoIterator<Item = ArbiterHandle>,
        on_hang: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let all = Arc::new(Mutex::new(Vec::new()));
        for thread in threads {
            let all = all.clone();
            thread.spawn_fn(move || all.lock().push(Watched::this_thread()));
        }
        let (stop, stopped) = mpsc::sync_channel(0);
        std::thread::Builder::new().name("hang-watch".into()).spawn(move || {
            while stopped.recv_timeout(LOOK_EVERY) == Err(RecvTimeoutError::Timeout) {
                if all.lock().iter_mut().any(Watched::hangs) {
                    return on_hang();
                }
            }
        })?;
        Ok(Self { _stop: stop })
    }
}

impl Watched {
    fn this_thread() -> Self {
        let stat = fs::read_link("/proc/thread-self").ok().map(|own| Path::new("/proc").join(own).join("stat"));
        Self { runtime: Handle::current(), stat, silent_looks: Arc::default(), blocked_looks: 0 }
    }

    /// One look.
    fn hangs(&mut self) -> bool {
        let silent_looks = self.silent_looks.fetch_add(1, Ordering::Relaxed);
        if silent_looks == 0 {
            let counted = self.silent_looks.clone();
            spawn_on(&self.runtime, async move { counted.store(0, Ordering::Relaxed) });
        }
        self.blocked_looks = if silent_looks > 0 && self.is_blocked() { self.blocked_looks + 1 } else { 0 };
        self.blocked_looks >= BLOCKED_LOOKS_MAX || silent_looks >= SILENT_LOOKS_MAX
    }

    fn is_blocked(&self) -> bool {
        let stat = self.stat.as_ref().and_then(|file| fs::read_to_string(file).ok()).unwrap_or_default();
        stat.rsplit_once(") ").is_some_and(|(_, state)| !state.starts_with('R'))
    }
}

#[cfg(test)]
mod tests {
    use actix_rt::Arbiter;

    use super::*;

    #[actix_rt::test]
    async fn a_blocked_thread_hangs_and_neither_an_idle_nor_a_busy_one_does() {
        let (report, reported) = mpsc::channel();
        let watch = |name: &'static str| {
            let (thread, report) = (Arbiter::new(), report.clone());
            (HangWatch::start([thread.handle()], move || report.send(name).unwrap()).unwrap(), thread)
        };
        let (_idle, busy, is_wanted) = (watch("idle"), watch("busy"), Arc::new(()));
        let wanted = Arc::downgrade(&is_wanted);
        busy.1.spawn_fn(move || {
            while wanted.strong_count() > 0 {
                std::thread::yield_now();
            }
        });
        // The other two would be reported first.
        std::thread::sleep(LOOK_EVERY * 2);
        let (blocked, (_release, released)) = (watch("blocked"), mpsc::channel::<()>());
        blocked.1.spawn_fn(move || released.recv().unwrap_or_default());
        assert_eq!(reported.recv(), Ok("blocked"));
    }
}
