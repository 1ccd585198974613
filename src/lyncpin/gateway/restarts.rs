//! Unplanned restarts of this machine, and their cause. Only its history outlasts them, so they are counted there.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::Alerts;
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::wall_ms;
use lyncpin_node::history::{Entry, History, Kind, Query};
use lyncpin_node::runtime::{polls, spawn_blocking};
use tokio::time::{Instant, sleep};

const WINDOW_MS: u64 = 3_600_000;
/// With this many in the window, the verdict warns.
const RESTARTS_MIN: usize = 3;
const REPORT_INTERVAL: Duration = Duration::from_secs(60);
/// The reasons of entries in the history.
const PROCESS_STARTED: &str = "process_started";
const STOOD_STILL: &str = "stood_still";
const TICK: Duration = Duration::from_millis(100);
/// A shorter pause costs no lease at the default pace.
const STALL_MIN: Duration = Duration::from_millis(250);
/// A node that has stood still learns of its fence within this time.
const EXITS_WITHIN: Duration = Duration::from_secs(5);

/// A process also starts a gateway for new settings, and to serve alone. Only its first start can be a restart.
pub(super) fn start_entry() -> Entry {
    static IS_FIRST: AtomicBool = AtomicBool::new(true);
    let reason = if IS_FIRST.swap(false, Ordering::Relaxed) { PROCESS_STARTED } else { "" };
    let message = format!("started, version {}", env!("CARGO_PKG_VERSION"));
    Entry { reason: reason.to_owned(), ..Entry::new(Kind::Node, message) }
}

pub(super) async fn report((node, alerts): (Arc<Node>, Arc<Alerts>)) -> ! {
    report_from(move || recent_entries(&node.history), "lyncpin", &alerts).await
}

pub(super) async fn report_of_witness(history: Arc<History>, alerts: &Alerts) -> ! {
    report_from(move || recent_entries(&history), "lyncpin-witness", alerts).await
}

fn recent_entries(history: &History) -> Vec<Entry> {
    let query = Query { kinds: vec![Kind::Node], since_ms: wall_ms().saturating_sub(WINDOW_MS), ..Query::default() };
    // Err: the history cannot be read, which a node's status reports.
    history.select(&query).unwrap_or_default()
}

async fn report_from(read: impl FnOnce() -> Vec<Entry> + Send + 'static, unit: &str, alerts: &Alerts) -> ! {
    let entries = spawn_blocking(read).await.unwrap_or_default();
    loop {
        alerts.set(AlertKind::Restarts, alert(&entries, unit, wall_ms()));
        sleep(REPORT_INTERVAL).await;
    }
}

/// `entries`: the newest first. `unit`: the machine's service in systemd.
fn alert(entries: &[Entry], unit: &str, now_ms: u64) -> Option<Alert> {
    let (mut count, mut was_running, mut stall, mut cause) = (0, false, None, None);
    for entry in entries.iter().rev().filter(|entry| now_ms.abs_diff(entry.at_ms) < WINDOW_MS) {
        if entry.reason == PROCESS_STARTED && (was_running || stall.is_some()) {
            count += 1;
            cause = stall.take().or(cause);
        } else if entry.reason == STOOD_STILL {
            stall = Some(&entry.message);
        }
        // Only a node that runs records anything.
        was_running = !entry.is_stop();
    }
    let (cause, remedy) = match cause {
        Some(cause) => (
            format!(", because it {cause}"),
            "look on its host for swapping, snapshots or a lack of processor time. If its pauses cannot be avoided, \
             set pace = \"wan\" in [cluster] of all machines"
                .to_owned(),
        ),
        None => (
            String::new(),
            format!("read the last lines before each start in `journalctl -u {unit}`, and the kernel's log"),
        ),
    };
    (count >= RESTARTS_MIN).then(|| {
        Alert::new(AlertKind::Restarts, format!("it had {count} unplanned restarts within an hour{cause}"), remedy)
    })
}

/// Notices when this process gets no processor time.
pub(super) struct Stalls {
    ticked_at: Instant,
    /// The end and the length of the last stall.
    last: Option<(Instant, Duration)>,
}

impl Stalls {
    pub fn new() -> Self {
        Self { ticked_at: Instant::now(), last: None }
    }

    pub async fn watch(&mut self) -> ! {
        loop {
            polls::pause(TICK).await;
            self.tick();
        }
    }

    fn tick(&mut self) {
        let late = self.ticked_at.elapsed().saturating_sub(TICK);
        self.ticked_at = Instant::now();
        if late >= STALL_MIN {
            self.last = Some((self.ticked_at, late));
        }
    }

    /// If the node has just stood still, adds that to the reason of its exit, and writes it to the history.
    pub async fn explain_exit(mut self, reason: String, node: &Arc<Node>) -> String {
        self.tick();
        let Some((_, length)) = self.last.filter(|(ended_at, _)| ended_at.elapsed() < EXITS_WITHIN) else {
            return reason;
        };
        let message = format!("stood still for {} ms", length.as_millis());
        node.history.record(Entry { reason: STOOD_STILL.to_owned(), ..Entry::problem(Kind::Node, &message) });
        let node = node.clone();
        // Err: it panicked. The next start then lacks the cause.
        let _ = spawn_blocking(move || node.history.close()).await;
        format!("{reason}; this process {message}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The oldest first: P is the start of a process, g that of a further gateway, s a stop, and f a stall.
    fn says(events: &str, now_ms: u64) -> Option<String> {
        let entry = |event| {
            let (reason, message) = match event {
                'P' => (PROCESS_STARTED, "started"),
                'g' => ("", "started"),
                's' => ("", "stopped"),
                _ => (STOOD_STILL, "stood still for 900 ms"),
            };
            Entry { reason: reason.to_owned(), ..Entry::new(Kind::Node, message) }
        };
        alert(&Vec::from_iter(events.chars().rev().map(entry)), "lyncpin", now_ms).map(|alert| alert.message)
    }

    #[test]
    fn only_three_unplanned_restarts_within_an_hour_are_reported() {
        for planned in ["PsPsPsPsP", "Pgggg", "PPP"] {
            assert_eq!(says(planned, 0), None, "{planned}");
        }
        assert_eq!(says("PPPP", 0).unwrap(), "it had 3 unplanned restarts within an hour");
        assert!(says("fsPfsPP", 0).unwrap().ends_with("an hour, because it stood still for 900 ms"));
        assert_eq!(says("PPPP", WINDOW_MS), None);
    }
}
