//! `lyncpin ctl prepare-stop`: exits with 0 only if this machine may stop, and no other one will.
//!
//! ```text
//! check ─▶ take the lock ─▶ check ─▶ drain ─▶ check ─▶ keep it until a restart ──▶ check
//!   ▲                                                                                │
//!   └────────────────────── after any obstacle, until --timeout ─────────────────────┘
//! ```
//!
//! Until the last step, the lock is a short lease that this process renews. So however the command is ended, the lock and
//! the drain end soon after it.

use std::io::{self, Write};
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use clap::Args;
use lyncpin_cluster::wire::{OUTDATED_REMEDY, is_outdated};
use lyncpin_config::load;
use lyncpin_http::health::stop::{self, Stop};
use lyncpin_http::{ClusterView, Done, NodeView, SeenNode};
use lyncpin_ops::restart_lock::{BALANCER_DELAY, HOLD_MAX, RestartLockError};
use serde_json::json;

use super::{Call, Failed, Method, NodeOptions, print_json, printable, read};
use crate::cli::duration;

const TURN: &str = "/api/v1/turn";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const LEASE: Duration = Duration::from_secs(10);
const RENEWAL_INTERVAL: Duration = Duration::from_secs(2);

/// Before a reboot or an upgrade: wait until this machine may stop, make the other machines wait, and drain.
#[derive(Debug, Args)]
#[command(after_help = "Example, also on all machines at once:\n  lyncpin ctl prepare-stop && reboot")]
pub(crate) struct PrepareStop {
    /// Fail if the machine may still not stop after this time.
    #[arg(long, value_name = "TIME", value_parser = duration::parse, default_value = "1h")]
    timeout: Duration,
    /// If the machine has not restarted after this time, its drain ends, and new settings apply again. It keeps the turn. At most 24h.
    #[arg(long, value_name = "TIME", value_parser = duration::parse, default_value = "30m")]
    hold: Duration,
    /// End the turn of this machine, or of one that does not answer.
    #[arg(long, conflicts_with_all = ["timeout", "hold"])]
    cancel: bool,
}

impl PrepareStop {
    pub(super) fn execute(&self, node: &NodeOptions, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        if self.hold > HOLD_MAX {
            return Err(Failed::Reason(RestartLockError::Length.to_string()));
        }
        let call = Call::new(node)?;
        let done = if self.cancel { read(call.send(Method::Delete, TURN, &[])?)? } else { self.wait(call)? };
        if as_json {
            return print_json(out, &json!(done));
        }
        Ok(writeln!(out, "{}", printable(&done.done))?)
    }

    fn wait(&self, call: Call) -> Result<Done, Failed> {
        if let Some(fault) = call.config_file.as_deref().and_then(start_fault) {
            return Err(Failed::Reason(format!("this machine would not start again: {fault}")));
        }
        // A wrong address or token fails here. Later errors may pass, as when the node applies new settings.
        let NodeView { name, .. } = read(call.get("/api/v1/node")?)?;
        let machine = Machine { call, name };
        let started_at = Instant::now();
        let mut shown = String::new();
        loop {
            let obstacle = match machine.prepare(self.hold) {
                Err(Failed::Reason(obstacle)) => printable(&obstacle),
                ended => return ended,
            };
            if started_at.elapsed() >= self.timeout {
                let waited_s = started_at.elapsed().as_secs();
                return Err(Failed::Reason(format!(
                    "gave up after {waited_s} s; do not stop this machine: {obstacle}"
                )));
            }
            if obstacle != shown {
                writeln!(io::stderr(), "waiting: {obstacle}")?;
                shown = obstacle;
            }
            sleep(POLL_INTERVAL);
        }
    }
}

/// The machine that is to stop. Each step returns its obstacle as [`Failed::Reason`].
struct Machine {
    call: Call,
    name: String,
}

impl Machine {
    fn prepare(&self, hold: Duration) -> Result<Done, Failed> {
        if self.check()?.is_none() {
            let name = &self.name;
            return Ok(Done::new(format!("{name} is the only machine: its users have no service while it is stopped")));
        }
        let drained = self.with_lease(|| self.drain())?;
        self.keep_lock(hold)?;
        self.confirm(drained)
    }

    /// Returns the pair if this machine may stop. `None`: it is the only machine.
    fn check(&self) -> Result<Option<ClusterView>, Failed> {
        let name = &self.name;
        let cluster = self.call.get_if_any("/api/v1/cluster")?;
        let node: NodeView = read(self.call.get("/api/v1/node")?)?;
        if node.name != *name {
            return Err(Failed::Reason(format!("{} answers in place of {name}; use its own address", node.name)));
        }
        let Some(cluster) = cluster else {
            return match node.service {
                Some(service) if service.serves_alone => Err(Failed::Reason(format!("{name} serves alone"))),
                Some(service) if !service.is_starting && node.voter.is_none() => Ok(None),
                _ => Err(Failed::Reason(format!("{name} is starting"))),
            };
        };
        let cluster: ClusterView = read(cluster)?;
        if let Some(obstacle) = outdated_peer(&cluster, name) {
            return Err(Failed::Reason(obstacle));
        }
        match stop::judge(&cluster, name) {
            Stop::Harmless => Ok(Some(cluster)),
            Stop::OfOnlyMachine => Ok(None),
            Stop::Harmful(obstacles) => Err(Failed::Reason(obstacles.join("; "))),
        }
    }

    fn take_lock(&self, hold: Duration) -> Result<(), Failed> {
        self.call.send(Method::Post, TURN, json!({ "hold_s": hold.as_secs() }).to_string().as_bytes()).map(drop)
    }

    /// Keeps the lock until the restart.
    fn keep_lock(&self, hold: Duration) -> Result<(), Failed> {
        let turn = json!({ "hold_s": hold.as_secs(), "until_restart": true });
        self.call.send(Method::Post, TURN, turn.to_string().as_bytes()).map(drop)
    }

    /// Takes the lock, and renews it during this work.
    fn with_lease(&self, work: impl FnOnce() -> Result<Done, Failed>) -> Result<Done, Failed> {
        self.take_lock(LEASE)?;
        thread::scope(|scope| {
            let (_working, ended) = mpsc::sync_channel::<()>(0);
            scope.spawn(move || {
                while ended.recv_timeout(RENEWAL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    // Err: if the lease expires, the drain ends, which the last check finds.
                    let _ = self.take_lock(LEASE);
                }
            });
            work()
        })
    }

    fn drain(&self) -> Result<Done, Failed> {
        // The other node may have become ready just now.
        sleep(BALANCER_DELAY);
        if !self.has_users(&self.check()?.unwrap_or_default()) {
            return self.confirm(Done::default());
        }
        let done: Done = read(self.call.move_users("/api/v1/drain")?)?;
        if done.stayed > 0 {
            return Err(Failed::Reason(done.done));
        }
        self.confirm(done)
    }

    /// Checks that the machine still may stop and is still drained, and words the result.
    fn confirm(&self, done: Done) -> Result<Done, Failed> {
        let cluster = self.check()?.unwrap_or_default();
        if !self.has_users(&cluster) {
            let label = self.among(&cluster).map_or(self.name.as_str(), SeenNode::label);
            return Ok(Done::new(format!("{label} can be stopped now")));
        }
        match stop::stoppable_node(&cluster) {
            Some(drained) => Ok(Done { done: drained.to_string(), drained: Some(drained), ..done }),
            None => Err(Failed::Reason(format!("{} has users again", self.name))),
        }
    }

    /// The witness needs no drain, and neither does a node that has no phone system yet.
    fn has_users(&self, cluster: &ClusterView) -> bool {
        let Some(machine) = self.among(cluster) else { return false };
        let Some(NodeView { service: Some(service), .. }) = &machine.status else { return false };
        service.links > 0 || service.trunk.is_some()
    }

    fn among<'a>(&self, cluster: &'a ClusterView) -> Option<&'a SeenNode> {
        cluster.nodes.iter().find(|machine| machine.name == self.name)
    }
}

/// Why this program would not start with this configuration. The running process cannot judge that, because an upgrade
/// starts another version. Files that have a last good copy prevent no start.
fn start_fault(config_file: &Path) -> Option<String> {
    let checked = load(config_file);
    if let Some(fault) = checked.diagnostics.iter().find(|problem| problem.is_fault()) {
        return Some(format!("{}: {}; run `lyncpin check-config`", fault.key, fault.allowed));
    }
    checked.config.unlisted_voters().err().map(|error| error.to_string())
}

/// Describes another machine that this program would reject after the restart of the machine `name`.
fn outdated_peer(cluster: &ClusterView, name: &str) -> Option<String> {
    cluster.nodes.iter().filter(|machine| machine.name != name).find_map(|machine| {
        let version = &machine.status.as_ref().filter(|report| is_outdated(&report.version))?.version;
        let own = env!("CARGO_PKG_VERSION");
        Some(format!("{} runs {version}, which is too old for {own}; {OUTDATED_REMEDY}", machine.label()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_does_not_restart_beside_an_outdated_one() {
        let obstacle = |versions: [&str; 3]| {
            let mut cluster = ClusterView::default();
            for (id, version) in (1..).zip(versions) {
                let role = if id == 3 { "witness" } else { "data" }.to_owned();
                let message = Some(NodeView { version: version.into(), ..NodeView::default() });
                cluster.nodes.push(SeenNode {
                    id,
                    name: format!("node{id}"),
                    role,
                    address: String::new(),
                    lag: None,
                    status: message,
                });
            }
            outdated_peer(&cluster, "node1")
        };
        let named = obstacle(["0.9.0", "0.9.0", "0.8.0"]).unwrap();
        assert!(named.starts_with("the witness runs 0.8.0") && named.ends_with(OUTDATED_REMEDY), "{named}");
        assert_eq!(obstacle(["0.8.0", "0.9.0", "0.10.0"]), None, "the restart replaces its own version");
    }
}
