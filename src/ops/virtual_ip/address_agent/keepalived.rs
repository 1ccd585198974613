//! One keepalived process, with its configuration and the file from which it reads the node's rank.

use std::fs::{self, File};
use std::io::Read;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use lyncpin_node::transport::is_own_address;
use rustix::fs::{CWD, FileType, Mode, OFlags, mknodat};
use rustix::process::{Pid, Signal, kill_process};

use super::network::{AddressError, bits, program};
use crate::virtual_ip::protocol::{Placement, Rank};

pub(super) const PROGRAM: &str = "keepalived";
const CONFIG_FILE: &str = "keepalived.conf";
/// For `ip -batch`: removes the address that a killed keepalived has left. The unit runs it too, after the agent's end.
const RELEASE_FILE: &str = "release";
const RANK_FILE: &str = "rank";
/// With this number in that file, keepalived enters its fault state.
const FAULT_BONUS: i32 = -254;
/// A FIFO, to which keepalived writes a line for each new state.
const STATES_FILE: &str = "states";
const FAULT_LASTS_AFTER: Duration = Duration::from_secs(1);
/// After this time, the lower rank has moved the address anyway.
const RESIGN_TIMEOUT: Duration = Duration::from_millis(600);
const RESIGN_CHECK_EVERY: Duration = Duration::from_millis(2);
const VRRP_PID_FILE: &str = "vrrp.pid";
const PID_FILES: [(&str, &str); 2] = [("--pid", "keepalived.pid"), ("--vrrp_pid", VRRP_PID_FILE)];
/// Three seconds. Steps are counted instead of time, so that a machine that stood still does not blame keepalived.
const FROZEN_AFTER_STEPS: u64 = 120;
/// Before this time, a signal would end keepalived instead of reloading it.
const STARTED_AFTER: Duration = Duration::from_secs(1);
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The parameters of the VRRP instance that keepalived runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Instance {
    pub placement: Placement,
    pub interface: String,
    /// If the nodes cannot reach each other, both have the address. Clients then follow the one that announces it.
    pub is_announcing: bool,
}

/// Dropping it stops keepalived, which releases the address.
pub(super) struct Keepalived {
    child: Child,
    folder: PathBuf,
    instance: Instance,
    rank: Rank,
    loaded_at: Instant,
    states: File,
    /// Since when it is in its fault state, or when that was last returned.
    fault_at: Option<Instant>,
    steps: u64,
    /// How often its VRRP process had woken at the last check.
    wake_ups: Option<u64>,
}

impl Keepalived {
    pub fn start(folder: &Path, instance: Instance, rank: Rank) -> Result<Self, AddressError> {
        write_rank(folder, rank)?;
        fs::write(folder.join(CONFIG_FILE), instance.config(folder))?;
        let address = instance.placement.address;
        let release = format!("address delete {address}/{} dev {}\n", bits(address).1, instance.interface);
        fs::write(folder.join(RELEASE_FILE), release)?;
        let states = create_fifo(&folder.join(STATES_FILE))?;
        let mut command = program(PROGRAM);
        command
            .args(["--dont-fork", "--log-console", "--no-syslog", "--vrrp", "--use-file"])
            .arg(folder.join(CONFIG_FILE));
        // Otherwise 2.3.2 and later need a file in /run, which the unit forbids. A build without BFD lacks the option.
        let help = program(PROGRAM).arg("--help").output()?;
        if String::from_utf8_lossy(&help.stderr).contains("--no_bfd") {
            command.arg("--no_bfd");
        }
        for (option, name) in PID_FILES {
            // keepalived refuses to start if another process has the number in a file that was left.
            fs::remove_file(folder.join(name)).ok();
            command.arg(option).arg(folder.join(name));
        }
        let child = command.env("TMPDIR", folder).stdout(Stdio::null()).spawn()?;
        let folder = folder.to_owned();
        let loaded_at = Instant::now();
        Ok(Self { child, folder, instance, rank, loaded_at, states, fault_at: None, steps: 0, wake_ups: None })
    }

    pub fn instance(&self) -> &Instance {
        &self.instance
    }

    /// A changed instance is reloaded, so the address stays where it is. Call it at each step. `Err`: also if keepalived
    /// has ended, or was killed because it was frozen.
    pub fn update(&mut self, instance: Instance, rank: Rank) -> Result<(), AddressError> {
        if let Some(status) = self.child.try_wait()? {
            return Err(AddressError::Ended(status));
        }
        if self.is_frozen() {
            self.signal_both(Signal::KILL);
            return Err(AddressError::Frozen);
        }
        if rank != self.rank {
            write_rank(&self.folder, rank)?;
            self.rank = rank;
        }
        if instance != self.instance && self.loaded_at.elapsed() > STARTED_AFTER {
            fs::write(self.folder.join(CONFIG_FILE), instance.config(&self.folder))?;
            self.signal(Signal::HUP)?;
            self.instance = instance;
            self.loaded_at = Instant::now();
        }
        Ok(())
    }

    /// Releases the address with an advertisement of priority 0 (RFC 5798 §6.4.3). If the other node does not take it,
    /// this one does so again.
    pub fn resign_for(&mut self, time: Duration) -> std::io::Result<()> {
        write_bonus(&self.folder, FAULT_BONUS)?;
        // On a busy machine, keepalived would otherwise read the file only after the rank is back in it.
        let deadline = Instant::now() + RESIGN_TIMEOUT;
        while !self.is_in_fault() && Instant::now() < deadline {
            std::thread::sleep(RESIGN_CHECK_EVERY);
        }
        std::thread::sleep(time);
        write_rank(&self.folder, self.rank)
    }

    fn is_in_fault(&mut self) -> bool {
        let mut lines = Vec::new();
        // Err: there are no more lines now.
        let _ = self.states.read_to_end(&mut lines);
        if let Some(last) = String::from_utf8_lossy(&lines).lines().next_back() {
            self.fault_at = last.contains(" FAULT").then(Instant::now);
        }
        self.fault_at.is_some()
    }

    /// True once in each [`FAULT_LASTS_AFTER`] of its fault state, in which it never takes the address.
    pub fn has_lasting_fault(&mut self) -> bool {
        let is_lasting = self.is_in_fault() && self.fault_at.is_some_and(|at| at.elapsed() > FAULT_LASTS_AFTER);
        if is_lasting {
            self.fault_at = Some(Instant::now());
        }
        is_lasting
    }

    /// Outside its fault state, the VRRP process sends or receives five messages a second.
    fn is_frozen(&mut self) -> bool {
        self.steps += 1;
        if !self.steps.is_multiple_of(FROZEN_AFTER_STEPS) {
            return false;
        }
        let before = std::mem::replace(&mut self.wake_ups, process(&self.folder, VRRP_PID_FILE).and_then(wake_ups));
        self.fault_at.is_none() && before.is_some() && before == self.wake_ups
    }

    fn signal(&self, signal: Signal) -> std::io::Result<()> {
        Ok(kill_process(Pid::from_child(&self.child), signal)?)
    }

    /// To the parent process and to the VRRP process.
    fn signal_both(&self, signal: Signal) {
        for pid in PID_FILES.iter().filter_map(|(_, name)| process(&self.folder, name)) {
            // Err: it is gone.
            let _ = kill_process(pid, signal);
        }
    }
}

impl Drop for Keepalived {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) && self.signal(Signal::TERM).is_ok() {
            // A stopped process would never end.
            self.signal_both(Signal::CONT);
            // Err: it is gone.
            let _ = self.child.wait();
        }
        if !is_own_address(self.instance.placement.address) {
            clear_release_file(&self.folder);
        }
    }
}

/// If an earlier agent was killed, its keepalived may still run and hold the address. This stops that process.
pub(super) fn stop_orphan(folder: &Path) {
    for (_, name) in PID_FILES {
        let Some(pid) = process(folder, name) else { continue };
        let deadline = Instant::now() + STOP_TIMEOUT;
        // Err: it is gone.
        let _ = kill_process(pid, Signal::TERM);
        while uses_config(pid, folder) && Instant::now() < deadline {
            std::thread::sleep(super::STEP_INTERVAL);
        }
    }
}

/// If keepalived was killed together with an earlier agent, both nodes would keep the address. This removes it here.
pub(super) fn release_left_address(folder: &Path) {
    // It fails if no address was left.
    let _ = program("ip").arg("-batch").arg(folder.join(RELEASE_FILE)).output();
    clear_release_file(folder);
}

fn clear_release_file(folder: &Path) {
    // Err: `ip` later reports that there is no such address.
    let _ = fs::write(folder.join(RELEASE_FILE), "");
}

/// The process that this file names. `None`: also if another process has its number by now.
fn process(folder: &Path, pid_file: &str) -> Option<Pid> {
    let pid = Pid::from_raw(fs::read_to_string(folder.join(pid_file)).ok()?.trim().parse().ok()?)?;
    uses_config(pid, folder).then_some(pid)
}

fn uses_config(pid: Pid, folder: &Path) -> bool {
    let config = folder.join(CONFIG_FILE);
    let arguments = fs::read(format!("/proc/{}/cmdline", pid.as_raw_nonzero())).unwrap_or_default();
    arguments.split(|byte| *byte == 0).any(|argument| argument == config.as_os_str().as_encoded_bytes())
}

/// `None`: this kernel does not count them.
fn wake_ups(pid: Pid) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", pid.as_raw_nonzero())).ok()?;
    let count = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"))?;
    count.trim().parse().ok().filter(|count| *count > 0)
}

/// Reading it never blocks.
fn create_fifo(path: &Path) -> std::io::Result<File> {
    // Err: no earlier process has left one.
    fs::remove_file(path).ok();
    mknodat(CWD, path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0)?;
    Ok(rustix::fs::open(path, OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty())?.into())
}

fn write_rank(folder: &Path, rank: Rank) -> std::io::Result<()> {
    let bonus = match rank {
        Rank::Absent => 0,
        Rank::NotReady => 10,
        Rank::Alone => 20,
        Rank::AloneAndFirst => 30,
        Rank::Ready => 40,
    };
    write_bonus(folder, bonus)
}

/// keepalived adds the number to its priority.
fn write_bonus(folder: &Path, bonus: i32) -> std::io::Result<()> {
    let draft = folder.join(RANK_FILE).with_extension("new");
    fs::write(&draft, format!("{bonus}\n"))?;
    fs::rename(draft, folder.join(RANK_FILE))
}

impl Instance {
    /// The messages go only to the other node, so they cannot disturb a router with the same id. Until that node has
    /// joined, they go to the groups for experiments (RFC 4727).
    fn config(&self, folder: &Path) -> String {
        let Self { placement: Placement { address, own, peer }, interface, is_announcing } = self;
        // With the longest prefix, the machine never chooses it as the source of a connection.
        let (prefix, last_byte) = match address {
            IpAddr::V4(address) => (32, address.octets()[3]),
            IpAddr::V6(address) => (128, address.octets()[15]),
        };
        let peer = peer.filter(|peer| peer.is_ipv4() == own.is_ipv4());
        let unicast =
            peer.map(|peer| format!("    unicast_src_ip {own}\n    unicast_peer {{\n        {peer}\n    }}\n"));
        format!(
            r#"global_defs {{
    # Without it, keepalived looks up the host's name at each start and reload, and waits for a silent DNS.
    router_id lyncpin
    vrrp_version 3
    vrrp_mcast_group4 224.0.0.254
    vrrp_mcast_group6 ff02::114
    max_auto_priority -1
    vrrp_notify_fifo "{states_file}"
}}

track_file rank {{
    file "{rank_file}"
}}

vrrp_instance lyncpin {{
    state BACKUP
    interface {interface}
    virtual_router_id {router_id}
    priority 200
    advert_int 0.2
    higher_prio_send_advert true
    garp_master_delay 1
    garp_master_refresh {refresh_s}
{unicast}    virtual_ipaddress {{
        {address}/{prefix}
    }}
    track_file {{
        rank weight 1
    }}
}}
"#,
            rank_file = folder.join(RANK_FILE).display(),
            states_file = folder.join(STATES_FILE).display(),
            router_id = last_byte.max(1),
            refresh_s = if *is_announcing { 2 } else { 60 },
            unicast = unicast.unwrap_or_default(),
        )
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::Command;

    use super::*;

    #[test]
    fn an_orphan_is_stopped_but_no_other_process_with_its_number() {
        let folder = tempfile::tempdir().unwrap();
        for (config, expected) in [(CONFIG_FILE, Signal::TERM), ("other.conf", Signal::KILL)] {
            let config = folder.path().join(config);
            fs::write(&config, "x").unwrap();
            let mut process = Command::new("tail").arg("-f").arg(config).stdout(Stdio::piped()).spawn().unwrap();
            // Its arguments are visible only once it runs.
            process.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
            fs::write(folder.path().join(PID_FILES[0].1), format!("{}\n", process.id())).unwrap();
            stop_orphan(folder.path());
            process.kill().unwrap();
            assert_eq!(process.wait().unwrap().signal(), Some(expected.as_raw()));
        }
    }
}
