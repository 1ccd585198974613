//! A small process beside each node of a pair. If the node is killed, this process notifies the other voters.
//! They take over at once, instead of waiting until the node's lease expires.
//!
//! When the node has ended, the kernel closes the standard input of this process and gives it another parent.
//! Together they prove that no thread of the node runs any more. A refused connection proves nothing, because
//! firewalls refuse connections, too.

use std::io::{self, BufRead, Write};
use std::os::unix::process::{CommandExt, parent_id};
use std::process::{Child, Command, ExitCode, Stdio};
use std::thread;
use std::time::Duration;

use clap::Args;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::cluster_node::health::ExitNotice;
use tracing::debug;

use super::signals::Signals;

/// Interval of the check that the watching process runs and has the present voters.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How often to check whether the process has ended, after its files were closed.
const GONE_TRIES: u32 = 10_000;
const GONE_PAUSE: Duration = Duration::from_millis(1);

/// Notify the other voters when the parent process has ended.
#[derive(Debug, Args)]
pub struct ExitWatch {
    #[arg(long)]
    pub pid: u32,
}

impl ExitWatch {
    pub fn run(&self) -> io::Result<ExitCode> {
        let mut line = String::new();
        io::stdin().lock().read_line(&mut line)?;
        let notice: ExitNotice = serde_json::from_str(&line)?;
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            // Ignores signals: a service manager that stops the node signals this process as well.
            let _ignored = Signals::listen()?;
            notice.send_after(has_ended(self.pid)).await.map_err(io::Error::other)?;
            Ok(ExitCode::SUCCESS)
        })
    }
}

async fn has_ended(pid: u32) -> bool {
    let reading = spawn_blocking(|| io::copy(&mut io::stdin().lock(), &mut io::sink()));
    // An error also means that the input is closed.
    let _ = reading.await;
    for _ in 0..GONE_TRIES {
        if parent_id() != pid {
            return true;
        }
        tokio::time::sleep(GONE_PAUSE).await;
    }
    false
}

/// Starts the process that watches this one, and restarts it if it ends. Without it, the others wait for the lease.
pub fn start(pair: ClusterNode) {
    let watching = move || {
        loop {
            if let Some(notice) = pair.exit_notice() {
                match Watch::start(&notice) {
                    Ok(mut watch) => {
                        while watch.runs() && pair.exit_notice().as_ref() == Some(&notice) {
                            thread::sleep(POLL_INTERVAL);
                        }
                    }
                    Err(error) => debug!(%error, "this process is not watched"),
                }
            }
            thread::sleep(POLL_INTERVAL);
        }
    };
    if let Err(error) = thread::Builder::new().name("exit-watch".into()).spawn(watching) {
        debug!(%error, "this process is not watched");
    }
}

/// The watching process. It is killed on drop: otherwise it would take the end of its input for the end of
/// this process.
struct Watch(Child);

impl Watch {
    fn start(notice: &ExitNotice) -> io::Result<Self> {
        let mut command = Command::new("/proc/self/exe");
        command.arg0("lyncpin").args(["exit-watch", "--pid", &std::process::id().to_string()]);
        // In a process group of its own, so that Ctrl-C in a terminal does not reach it.
        command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut watch = Self(command.spawn()?);
        let mut line = serde_json::to_vec(notice)?;
        line.push(b'\n');
        watch.0.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?.write_all(&line)?;
        Ok(watch)
    }

    fn runs(&mut self) -> bool {
        matches!(self.0.try_wait(), Ok(None))
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        // Fails if it has ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
