//! One run of `lyncpin up --drill`: its report, and what its processes have used.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::Value;
use tokio::process::Command;

use super::place::Build;
use crate::usage::{disk_bytes, memory_bytes, processor_s};

/// The processes, as `lyncpin up` lists them.
const PARTS: [&str; 6] = ["node1", "node2", "witness", "users", "pbx", "balancer"];
const SAMPLE_INTERVAL: Duration = Duration::from_millis(200);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// The highest values of one process.
#[derive(Clone, Copy, Default)]
struct Used {
    processor_s: f64,
    memory_bytes: u64,
    disk_bytes: u64,
}

#[derive(Default)]
pub struct Drill {
    /// Null if this build has broken a promise: then it meets no goal.
    report: Value,
    /// The lines about takeovers in the logs of the standby and the witness.
    takeovers: String,
    /// The position in [`PARTS`] of the node that serves, and has the fault. On a busy machine the balancer chooses node 2.
    serving: usize,
    signed_in_s: Option<f64>,
    took_s: Option<f64>,
    until_fault: [Used; 6],
    used: [Used; 6],
}

impl Drill {
    /// `lab` is the program that runs the drill and the simulated parts. After an `Err`, the figures so far remain.
    pub async fn run(&mut self, lab: &Path, build: &Build, fault: &str, users: u32, timeout: Duration) -> Result<()> {
        let Build { program, pace, folder, .. } = build;
        fs::create_dir_all(folder)?;
        let (report, log) = (folder.join("report.json"), folder.join("up.log"));
        let mut command = Command::new(lab);
        command.args(["up", "--drill", "--json", "--fault", fault, "--pace", pace, "--users", &users.to_string()]);
        if program != lab {
            command.arg("--voter-program").arg(program);
        }
        command.arg("--dir").arg(folder).stdout(File::create(&report)?).stderr(File::create(&log)?);
        // Its processes end with it.
        let mut child = command.stdin(Stdio::null()).kill_on_drop(true).spawn()?;
        let (began, mut progress_at) = (Instant::now(), PROGRESS_INTERVAL);
        let status = loop {
            if let Ok(status) = tokio::time::timeout(SAMPLE_INTERVAL, child.wait()).await {
                break status?;
            }
            let output = fs::read_to_string(&log)?;
            self.sample(&output, folder, began);
            ensure!(began.elapsed() < timeout, "time-out after {} s", timeout.as_secs());
            if began.elapsed() > progress_at {
                eprintln!("    {} s: {}", progress_at.as_secs(), output.lines().last().unwrap_or_default());
                progress_at += PROGRESS_INTERVAL;
            }
        };
        let standby = fs::read_to_string(folder.join(format!("{}.log", PARTS[1 - self.serving])))?;
        // The leader logs the fence, and the witness may lead.
        self.takeovers = takeovers(&(standby + &fs::read_to_string(folder.join("witness.log"))?));
        let has_moved_all = self.logged("moved=") >= f64::from(users);
        ensure!(has_moved_all || !status.success(), "not all users were taken over");
        if (status.success() || build.is_reference)
            && let Ok(report) = serde_json::from_slice(&fs::read(report)?)
        {
            (self.report, self.took_s) = (report, Some(began.elapsed().as_secs_f64()));
        }
        ensure!(status.success(), "after {} s: {}", began.elapsed().as_secs(), reason(&fs::read_to_string(&log)?));
        ensure!(self.report.is_object(), "its report cannot be read");
        Ok(())
    }

    fn sample(&mut self, output: &str, folder: &Path, began: Instant) {
        for (at, (name, used)) in PARTS.iter().zip(&mut self.used).enumerate() {
            let Some(pid) = pid_in(output, name) else { continue };
            // The id of a process that has exited may be used again.
            if at == self.serving && self.signed_in_s.is_some() {
                continue;
            }
            used.processor_s = used.processor_s.max(processor_s(pid).unwrap_or_default());
            used.memory_bytes = used.memory_bytes.max(memory_bytes(pid, "VmHWM:").unwrap_or_default());
            used.disk_bytes = used.disk_bytes.max(disk_bytes(&folder.join(format!("data{}", at + 1))));
        }
        if self.signed_in_s.is_none() {
            self.until_fault = self.used;
            if let Some(serving) = serving_in(output) {
                (self.serving, self.signed_in_s) = (serving, Some(began.elapsed().as_secs_f64()));
            }
        }
    }

    /// A number of the report, by its JSON pointer.
    pub fn figure(&self, pointer: &str) -> f64 {
        self.report.pointer(pointer).and_then(Value::as_f64).unwrap_or(f64::NAN)
    }

    /// The highest value of a field, such as `moved=`, that was logged about a takeover.
    pub fn logged(&self, field: &str) -> f64 {
        let values = self.takeovers.split_whitespace().filter_map(|word| word.strip_prefix(field)?.parse().ok());
        values.fold(f64::NAN, f64::max)
    }

    pub fn took_s(&self) -> f64 {
        self.took_s.unwrap_or(f64::NAN)
    }

    pub fn signed_in_s(&self) -> f64 {
        self.signed_in_s.unwrap_or(f64::NAN)
    }

    /// A table of what each process has used.
    pub fn usage(&self, title: &str) -> String {
        let mut text = format!("| {title} | processor time, s | peak memory, MB | peak disk, MB |\n|---|---|---|---|");
        let [_, _, witness, users, pbx, balancer] = self.used;
        let standby = 1 - self.serving;
        for (name, used) in [
            ("serving node, until the fault", self.used[self.serving]),
            ("standby, until the fault", self.until_fault[standby]),
            ("standby, with its takeover", self.used[standby]),
            ("witness", witness),
            ("simulated users", users),
            ("simulated phone system", pbx),
            ("simulated balancer", balancer),
        ] {
            let [memory, disk] = [used.memory_bytes, used.disk_bytes].map(|bytes| bytes.div_ceil(1_000_000));
            text += &format!("\n| {name} | {:.1} | {memory} | {disk} |", used.processor_s);
        }
        text + &format!("\n| all | {:.1} | | |", self.used.iter().map(|used| used.processor_s).sum::<f64>())
    }
}

fn takeovers(log: &str) -> String {
    log.split_inclusive('\n').filter(|line| line.contains("taken over") || line.contains("was fenced")).collect()
}

/// `None`: the drill has not begun.
fn serving_in(output: &str) -> Option<usize> {
    let line = output.split_inclusive('\n').find(|line| line.starts_with("Drill:") && line.ends_with('\n'))?;
    Some(usize::from(line.contains(" node 2 ")))
}

fn pid_in(output: &str, name: &str) -> Option<u32> {
    output.lines().find_map(|line| line.trim_start().strip_prefix(name)?.split_whitespace().next()?.parse().ok())
}

/// The broken promises, and the last line.
fn reason(output: &str) -> String {
    let lines = output.lines().filter(|line| line.contains("BROKEN")).chain(output.lines().last());
    lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processes_and_broken_promises_are_read_from_the_output() {
        let output = "  node2    71   tcp://127.0.0.1:5\n  users    74   200 over 8 front ends\n  \
                      ok      calls kept   25 of 25\n  BROKEN  users kept   199 of 200\nA promise did NOT hold.\n";
        assert_eq!(PARTS.map(|name| pid_in(output, name)), [None, Some(71), None, Some(74), None, None]);
        assert_eq!(reason(output), "BROKEN users kept 199 of 200; A promise did NOT hold.");
    }

    #[test]
    fn either_node_can_be_the_one_that_serves() {
        let outputs =
            ["Drill: kill -9 of", "Drill: kill -9 of node 1 (pid 2),\n", "Drill: SIGSTOP of node 2 (pid 1),\n"];
        assert_eq!(outputs.map(serving_in), [None, Some(0), Some(1)]);
    }
}
