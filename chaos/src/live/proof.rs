//! Proof that a fault had an effect. Requesting it proves nothing.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use lyncpin_lab::process::state_of;

use super::observer::{self, Observers};
use super::pbx_history::Seen;
use super::process::{Process, waits_for_disk};
use super::site::Site;

/// Longer than users ever pause between requests to the PBX.
const SILENCE_US: u64 = 300_000;
/// A clock that is wrong by this much was changed on purpose.
const CLOCK_S: i64 = 2;

/// Checked repeatedly during the fault, until there is a proof.
pub enum Proof {
    /// The fault had an immediate effect, or there is no way to observe one.
    NotNeeded,
    /// A counter, and the text for its value.
    Counts(Arc<AtomicU64>, &'static str),
    /// The preloaded libraries append a byte to these files for each effect.
    Tallies(Vec<PathBuf>, &'static str),
    /// The process of this node, which had this pid, has ended.
    Ends(u32, Option<u32>),
    /// The process with this pid is frozen, and whose it is. On a busy machine, the kernel takes its time.
    Frozen(Option<u32>, String),
    /// A thread of this node waits for its disk.
    WaitsForDisk(u32),
    /// The clock of this node is off.
    Clock(u32),
    /// The PBX's history has more of this than before the fault.
    Pbx(fn(&Seen) -> u64, u64, &'static str),
    /// Something is counted more often than before the fault.
    Rises(fn(&Site) -> u64, u64, &'static str),
    /// No services reach the PBX any more: their number, and when it last changed.
    Silence(u64, u64),
}

impl Proof {
    /// The proof, once there is one.
    pub fn sees(&mut self, site: &Site) -> Option<String> {
        let pid_of = |node: &u32| site.nodes.get(node).map(Process::pid);
        match self {
            Self::NotNeeded => None,
            Self::Counts(count, description) => some(count.load(Ordering::Relaxed), description),
            Self::Tallies(files, description) => {
                some(files.iter().filter_map(|file| Some(std::fs::metadata(file).ok()?.len())).sum(), description)
            }
            Self::Ends(node, pid) => (pid_of(node)? != *pid).then(|| format!("the process of node {node} has ended")),
            Self::Frozen(pid, whose) => is_frozen((*pid)?).then(|| format!("{whose} is in state T (stopped)")),
            Self::WaitsForDisk(node) => {
                waits_for_disk(pid_of(node)??).then(|| format!("a thread of node {node} waits for its disk"))
            }
            Self::Clock(node) => {
                let looks = site.observers.as_ref().map(Observers::looks)?;
                let ahead_s = observer::ahead_s(&looks, *node).filter(|ahead_s| ahead_s.abs() >= CLOCK_S)?;
                Some(format!("the clock of node {node} is {ahead_s} s ahead"))
            }
            Self::Pbx(count, before, description) => {
                some(count(&site.pbx_history.seen).saturating_sub(*before), description)
            }
            Self::Rises(count, before, description) => some(count(site).saturating_sub(*before), description),
            Self::Silence(services, since_us) => {
                let (now, now_us) = (site.pbx_history.seen.services, site.recorder.now_us());
                if now != *services {
                    (*services, *since_us) = (now, now_us);
                }
                let ms = (now_us - *since_us) / 1000;
                (ms * 1000 >= SILENCE_US).then(|| format!("the PBX has received nothing for {ms} ms"))
            }
        }
    }
}

fn some(count: u64, description: &str) -> Option<String> {
    (count > 0).then(|| format!("{count} {description}"))
}

fn is_frozen(pid: u32) -> bool {
    state_of(pid) == Some('T')
}

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::thread::sleep;
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_process_is_frozen_from_its_stop_until_it_continues() {
        let mut child = Command::new("sleep").arg("600").spawn().expect("a process");
        let pid = child.id();
        assert!(!is_frozen(pid));
        for (signal, freezes) in [("STOP", true), ("CONT", false)] {
            let sent = Command::new("sh").args(["-c", &format!("kill -{signal} {pid}")]).status();
            assert!(sent.expect("a shell").success());
            while is_frozen(pid) != freezes {
                sleep(Duration::from_millis(5));
            }
        }
        child.kill().expect("it still runs");
        child.wait().expect("it has ended");
    }
}
