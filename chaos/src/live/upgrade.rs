//! Replaces the program of one voter by the steps of docs/operate/upgrade.md: drain, stop, replace, start. The next
//! voter follows only when the pair is ready.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use lyncpin_lab::pair::token_file;

use super::config::{VOTERS, WITNESS};
use super::observer::{self, Observers};
use super::process::Version;
use super::site::Site;
use super::{LiveError, network};

/// Duration of a package installation. It is long enough for observers to see that the voter is down.
const INSTALLS: Duration = Duration::from_millis(1_500);
/// Balancers and the peers of a trunk have noticed by then that a node is drained.
const LEAVE_WITHIN: Duration = Duration::from_millis(500);
/// By then a drain has started, but is not finished.
const INTERRUPTED_AFTER: Duration = Duration::from_millis(30);
/// Pause before a refused drain is requested again.
const TRY_AGAIN: Duration = Duration::from_millis(500);
/// Time limit without slack. An administrator who waits longer would look for the reason.
const READY_WITHIN: Duration = Duration::from_secs(30);
/// The admin API of each voter, on its own loopback.
const ADMIN_API: &str = "http://127.0.0.1:8480";

/// The order of an upgrade: the witness, the data node that does not lead, the other one.
fn order(leader: Option<u32>) -> Vec<u32> {
    let mut order: Vec<u32> = (1..=VOTERS).collect();
    order.sort_by_key(|node| (*node != WITNESS, Some(*node) == leader));
    order
}

/// The next voter to get this version; `None`: all have it.
pub fn next(site: &Site, to: Version) -> Option<u32> {
    let leader = site.observers.as_ref().and_then(|observers| observer::leader(&observers.looks()));
    order(leader).into_iter().find(|node| site.voters.get(node).is_some_and(|voter| voter.version != to))
}

/// A command of `lyncpin ctl` for one voter, with the program that runs there.
pub fn ctl(site: &Site, node: u32, arguments: &[&str]) -> Result<Command, LiveError> {
    let voter = site.voters.get(&node).ok_or(LiveError::Unavailable("a voter that does not exist"))?;
    let mut command = Command::new("nsenter");
    command.arg(format!("--net=/run/netns/{}", network::namespace(node))).arg(&voter.product.program);
    command.args(&voter.product.arguments).args(["ctl", "--admin", ADMIN_API]);
    command.arg("--token-file").arg(token_file(&site.folder)).args(arguments);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Ok(command)
}

#[derive(Debug)]
enum Step {
    Draining(Child, Instant),
    /// The drain was refused. It is requested again.
    Refused(Instant),
    Drained(Instant),
    Stopping,
    Installing(Instant),
    Starting(Instant),
    Ready,
}

/// The replacement of one voter's program, in progress. With the same program it is a planned restart.
#[derive(Debug)]
pub struct Replacement {
    node: u32,
    to: Version,
    /// The voter is killed during its drain.
    is_interrupted: bool,
    step: Step,
    gives_up: Instant,
    refused: Option<String>,
}

impl Replacement {
    pub fn begin(site: &mut Site, node: u32, to: Version, is_interrupted: bool) -> Result<Self, LiveError> {
        if site.observers.is_none() {
            return Err(LiveError::Unavailable("an upgrade: it needs root, /dev/net/tun and ip"));
        }
        site.products.of(to)?;
        let gives_up = Instant::now() + READY_WITHIN * u32::try_from(site.slack).unwrap_or(1);
        let mut replacement = Self { node, to, is_interrupted, step: Step::Stopping, gives_up, refused: None };
        match node {
            // It serves no clients.
            WITNESS => replacement.stop(site)?,
            _ => replacement.drain(site)?,
        }
        Ok(replacement)
    }

    fn drain(&mut self, site: &Site) -> Result<(), LiveError> {
        self.step = Step::Draining(ctl(site, self.node, &["drain"])?.spawn()?, Instant::now());
        Ok(())
    }

    fn stop(&mut self, site: &mut Site) -> Result<(), LiveError> {
        let process = site.node(self.node)?;
        // The process must not be restarted before the new program is installed.
        process.is_held_down = true;
        process.signal("TERM")?;
        self.step = Step::Stopping;
        Ok(())
    }

    /// Called often. Returns the proof that the new program runs, once it does.
    pub fn go_on(&mut self, site: &mut Site) -> Result<Option<String>, LiveError> {
        match &mut self.step {
            Step::Draining(_, since) if self.is_interrupted && since.elapsed() >= INTERRUPTED_AFTER => {
                site.kill_node(self.node)?;
                self.step = Step::Installing(Instant::now());
            }
            Step::Draining(child, _) => match child.try_wait()? {
                None => {}
                Some(status) if status.success() => self.step = Step::Drained(Instant::now()),
                Some(_) => {
                    let mut reason = String::new();
                    if let Some(mut stderr) = child.stderr.take() {
                        std::io::Read::read_to_string(&mut stderr, &mut reason)?;
                    }
                    self.refused = Some(reason.trim().to_owned());
                    self.step = Step::Refused(Instant::now());
                }
            },
            Step::Refused(since) if since.elapsed() >= TRY_AGAIN => self.drain(site)?,
            Step::Drained(since) if since.elapsed() >= LEAVE_WITHIN => self.stop(site)?,
            Step::Stopping if site.node(self.node)?.pid().is_none() => self.step = Step::Installing(Instant::now()),
            Step::Installing(since) if since.elapsed() >= INSTALLS => {
                site.upgrade_node(self.node, self.to)?;
                self.step = Step::Starting(Instant::now());
                let program = &site.products.of(self.to)?.program;
                return Ok(Some(format!("node {} runs {}", self.node, program.display())));
            }
            Step::Starting(since) if is_ready(site, *since) => self.step = Step::Ready,
            _ => {}
        }
        Ok(None)
    }

    pub fn is_ready(&self) -> bool {
        matches!(self.step, Step::Ready)
    }

    /// Whether the pair is ready, or the time limit has expired.
    pub fn is_over(&self) -> bool {
        self.is_ready() || Instant::now() >= self.gives_up
    }

    /// Why the pair is not ready.
    pub fn why_not_ready(&self, site: &Site) -> String {
        let looks = site.observers.as_ref().map(Observers::looks).unwrap_or_default();
        let reasons: Vec<String> = looks
            .iter()
            .map(|(node, look)| match &look.cluster {
                Some(cluster) => format!("node {node} reports {:?}", cluster.not_ready),
                None => format!("node {node} has no readable status"),
            })
            .collect();
        let refused = self.refused.iter().map(|reason| format!("the drain was refused: {reason}"));
        refused.chain(reasons).collect::<Vec<_>>().join("; ")
    }
}

/// Whether both data nodes have reported since then that the pair is ready for the next step.
fn is_ready(site: &Site, since: Instant) -> bool {
    let looks = site.observers.as_ref().map(|observers| observers.looks_since(since)).unwrap_or_default();
    let ready = looks.values().filter_map(|look| look.cluster.as_ref()).filter(|cluster| cluster.not_ready.is_empty());
    ready.count() == (VOTERS - 1) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_witness_is_first_and_the_leader_last() {
        assert_eq!(order(Some(1)), [WITNESS, 2, 1]);
        assert_eq!([order(Some(2)), order(Some(WITNESS)), order(None)], [[WITNESS, 1, 2]; 3]);
    }
}
