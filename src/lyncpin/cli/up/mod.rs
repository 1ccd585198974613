//! `lyncpin up`: runs a whole pair on one machine, to explore it and to test failures.

mod commands;
mod crm;
mod demo;
mod drill;
mod kills;
mod own_phones;
mod report;
mod screen;
mod site;
mod terminal;
mod trunk;

use std::fs;
use std::io::{self, IsTerminal, Write};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use clap::builder::ArgPredicate;
use futures_util::future::select_all;
use lyncpin_lab::pair::{Pair, name_of};
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};

use self::own_phones::{OwnPhones, OwnSite};
use self::screen::Screen;
use self::site::Site;

/// After a fault, the users' views must be correct within this time.
const VIEWS_TIMEOUT: Duration = Duration::from_secs(5);

/// Start a demonstration: a high-availability pair on this machine, with a simulated PBX and simulated users.
#[derive(Debug, Args)]
#[command(after_help = MORE)]
pub struct Up {
    /// Folder for configurations, data and logs [default: a folder that is removed at the end].
    #[arg(long, value_name = "FOLDER")]
    pub dir: Option<PathBuf>,
    /// Number of users.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u32).range(2..=100_000))]
    pub users: u32,
    /// Number of front ends; each has one connection for its users.
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=64))]
    pub front_ends: u32,
    /// Number of calls between users at the start [default: one per eight users].
    #[arg(long, value_name = "N")]
    pub calls: Option<u32>,
    /// Timing of elections: default, lan or wan, which also suits a busy machine. --drill and --kills use `default`.
    #[arg(long, default_value = "wan", default_value_if("drill", "true", "default"))]
    #[arg(default_value_if("kills", ArgPredicate::IsPresent, "default"))]
    pub pace: String,
    /// Cause a fault on the node that serves the users while they work, report its effect, restart the node,
    /// and exit.
    #[arg(long, group = "trial")]
    pub drill: bool,
    /// The fault of the drill: kill -9, SIGSTOP, a restart of both nodes, a planned switchover, or a restart
    /// of the phone system.
    #[arg(long, value_enum, default_value_t = Fault::Kill, requires = "drill")]
    pub fault: Fault,
    /// The drill stops one of the phone system's two servers instead.
    #[arg(long, requires = "drill", conflicts_with = "fault")]
    stop_server: bool,
    /// Kill the nodes alternately this many times while every other user calls; report commands that were
    /// lost or done twice, and exit.
    #[arg(long, value_name = "KILLS", group = "trial", value_parser = clap::value_parser!(u32).range(1..10_000))]
    pub kills: Option<u32>,
    /// Connect the nodes to a simulated contact centre (Genesys PureConnect, ICWS) with two servers, instead of to the
    /// simulated CSTA phone system.
    #[arg(long)]
    pub icws: bool,
    /// Connect the nodes to a simulated Lync pool, too, and show how many users are in a call there.
    #[arg(long)]
    pub presence: bool,
    /// Connect a simulated Mediation Server and phone system, too. People call each other between them through the pair.
    #[arg(long)]
    pub trunk: bool,
    /// Print the result of --drill or --kills as one JSON object; all other output goes to standard error.
    #[arg(long, requires = "trial")]
    pub json: bool,
    /// Port of node 1's admin page on this machine; node 2's is the next one [default: free ones].
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..65_535))]
    pub page_port: Option<u16>,
    /// The build that the voters run. `chaos goals` uses it to give two versions the same drill.
    #[arg(long, value_name = "FILE", requires = "drill", hide = true)]
    voter_program: Option<PathBuf>,
    #[command(flatten)]
    pub own: OwnPhones,
}

const MORE: &str = "\
It prints the addresses of the admin page and the phone page, each with a sign-in, and those of a simulated CRM, webhook \
receiver and Teams. Two nodes, a witness, the phone system, a load balancer and the users are separate processes. \
If you kill one, it is started again. Ctrl-C stops all of them.

With your own PBX, it signs in a simulated Lync user for each phone. You then make, answer, hold and end calls from \
this terminal:
  lyncpin up --cti ami://lyncpin@pbx.contoso.com --phone 5101 --phone 5102

Exit status of --drill and --kills: 0 if every check has passed; 1 if one has failed, or if the run was stopped.";

/// The fault that a drill causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    Kill,
    // The kernel still accepts connections for the frozen node, but they get no answer.
    Freeze,
    RestartBoth,
    Switchover,
    /// Calls continue, but the phone system loses its links and monitors.
    Links,
    /// Chosen by `--stop-server`.
    #[value(skip)]
    StopServer,
}

impl Up {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let real_phones = match &self.own.cti {
            Some(address) => match self.own.prepare(address, self, out, err) {
                Ok(Ok(site)) => Some(site),
                Ok(Err(status)) => return Ok(status),
                Err(error) => {
                    writeln!(err, "lyncpin: {error}")?;
                    return Ok(ExitCode::FAILURE);
                }
            },
            None => None,
        };
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        runtime.block_on(async {
            // Listen for signals before any process is started. However this function ends, the site is
            // dropped, which ends all its processes.
            let mut ends = Vec::new();
            for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
                ends.push(signal(kind)?);
            }
            let stop_signal = select_all(ends.iter_mut().map(|end| Box::pin(end.recv())));
            let ended = tokio::select! {
                ended = self.run_site(real_phones, out, err) => ended,
                _ = stop_signal => {
                    // Fails if the terminal is closed.
                    let _ = writeln!(err, "\nStopped all processes.");
                    return Ok(if self.is_trial() { ExitCode::FAILURE } else { ExitCode::SUCCESS });
                }
            };
            match ended {
                Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                    writeln!(err, "lyncpin: {error}")?;
                    Ok(ExitCode::FAILURE)
                }
                ended => ended,
            }
        })
    }

    fn is_trial(&self) -> bool {
        self.drill || self.kills.is_some()
    }

    async fn run_site(&self, own: Option<OwnSite>, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let mut screen = if self.json {
            Screen::new(err, io::stderr().is_terminal())
        } else {
            Screen::new(out, io::stdout().is_terminal())
        };
        let screen = &mut screen;
        if let Some(own) = own {
            return own.run(screen).await;
        }
        let mut site = Site::start(self, screen).await?;
        let (holds, found) = if self.drill {
            let fault = if self.stop_server { Fault::StopServer } else { self.fault };
            let report = drill::run(&mut site, fault, screen).await?;
            writeln!(screen, "{report}")?;
            (report.holds(), serde_json::to_string_pretty(&report)?)
        } else if let Some(kills) = self.kills {
            let totals = kills::run(&mut site, kills, screen).await?;
            (totals.hold(), serde_json::to_string_pretty(&totals)?)
        } else {
            return watch(&mut site, screen).await;
        };
        if !holds {
            writeln!(screen, "The logs are kept in {}", site.keep().display())?;
        }
        if self.json {
            writeln!(out, "{found}")?;
        }
        Ok(if holds { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

/// Restarts processes that end, and shows the state, until a signal arrives.
async fn watch(site: &mut Site, out: &mut Screen<'_>) -> io::Result<ExitCode> {
    writeln!(
        out,
        "The line below is live. A ghost is a call that Lync shows wrongly.
Ctrl-C stops everything.
"
    )?;
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    let mut previous = site.pair.parts();
    loop {
        ticks.tick().await;
        site.pair.restart_the_ended()?;
        for ((name, pid), (_, previous_pid)) in site.pair.parts().into_iter().zip(&mut previous) {
            if pid != *previous_pid
                && let Some(pid) = pid
            {
                out.clear()?;
                writeln!(out, "Started {name} again. To kill it: kill -9 {pid}")?;
                *previous_pid = Some(pid);
            }
        }
        let calls = site.pbx_control.calls().await.ok();
        site.answer_calls(calls.as_deref().unwrap_or_default()).await;
        out.show(site.line(calls.map(|calls| calls.len())).await)?;
    }
}

/// Removed at the end of the run, unless the user named the folder or the run failed. A struct that also
/// contains processes must declare them before this folder: fields are dropped in that order.
pub struct RunFolder {
    path: PathBuf,
    is_temporary: bool,
}

impl RunFolder {
    pub fn create(named: Option<&Path>) -> io::Result<Self> {
        let temporary = || std::env::temp_dir().join(format!("lyncpin-up-{}", std::process::id()));
        let path = named.map_or_else(temporary, Path::to_owned);
        fs::create_dir_all(&path)?;
        Ok(Self { path, is_temporary: named.is_none() })
    }

    /// Keeps the folder, because its logs show the cause of a failure. Returns its path.
    pub fn keep(&mut self) -> &Path {
        self.is_temporary = false;
        &self.path
    }
}

impl Deref for RunFolder {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

impl Drop for RunFolder {
    fn drop(&mut self) {
        if self.is_temporary {
            // Fails if the folder has been removed already.
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

// Waits for the pair of `lyncpin up`. A busy machine may need any time, so only a node that cannot run ends the wait.

/// A node of a busy machine may be fenced a few times. One that exits this often has a lasting cause.
const STARTS_MAX: u32 = 30;
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Returns when both nodes serve.
pub async fn until_started(pair: &Pair) -> io::Result<()> {
    while pair.until_both_serve(CHECK_INTERVAL).await.is_err() {
        pair.restart_the_ended()?;
        for id in [1, 2] {
            if pair.voter(id, |node| node.starts) > STARTS_MAX {
                return Err(io::Error::other(format!("{} has exited {STARTS_MAX} times", name_of(id))));
            }
        }
    }
    Ok(())
}
