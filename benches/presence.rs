//! Presence in Lync: 1,000 agents who change their status twice a minute. Measures how long it takes until a colleague's
//! subscription shows a change, and the processor time of the gateway's side. The simulated pool is a process of its own,
//! and the colleague has a thread of its own, so neither counts.

use std::collections::HashMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use lyncpin::config::PresencePool;
use lyncpin::machine::presence::LyncPresence;
use lyncpin::presence::pool::{PoolEvent, PoolMemory, PoolRequest, connect};
use lyncpin::transport::{ConnectOptions, Connector};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval};

/// Changes that are under way: the text that a colleague will see, and when it was published.
type Open = Arc<Mutex<HashMap<String, Instant>>>;

struct Pool {
    process: Child,
    address: String,
    /// Stays open: the pool ends if its output leads nowhere.
    _output: BufReader<ChildStdout>,
}

impl Drop for Pool {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = (self.process.kill(), self.process.wait());
    }
}

fn start_pool() -> Pool {
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    command.args(["lab", "pool", "--listen", "127.0.0.1:0"]).stdout(Stdio::piped());
    let mut process = command.spawn().expect("the pool starts");
    let mut line = String::new();
    let mut output = BufReader::new(process.stdout.take().expect("its output"));
    output.read_line(&mut line).expect("its address");
    let address = line.split_whitespace().last().expect("its address").to_owned();
    Pool { process, address, _output: output }
}

fn sip(agent: usize) -> Arc<str> {
    format!("sip:agent{agent}@contoso.com").into()
}

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().expect("a runtime")
}

/// Starts a connection on the present runtime.
fn open(address: &str, name: &str) -> (mpsc::Sender<PoolRequest>, mpsc::Receiver<PoolEvent>) {
    let pool = PresencePool {
        name: name.to_owned(),
        address: address.parse().expect("an address"),
        watcher: Some("sip:colleague@contoso.com".to_owned()),
        ..PresencePool::default()
    };
    let (requests, receiver) = mpsc::channel(64);
    let (sender, events) = mpsc::channel(64);
    let connector = Connector::new(ConnectOptions::default(), None);
    tokio::spawn(async move { connect(&pool, connector, receiver, sender).await });
    (requests, events)
}

/// Watches all people, and measures each change.
async fn colleague(address: &str, agents: usize, changes: &Open, delays: &Mutex<Vec<Duration>>) {
    let (requests, mut events) = open(address, "colleague");
    tokio::spawn(async move {
        for agent in 0..agents {
            requests.send(PoolRequest::Watch { sip: sip(agent) }).await.expect("it runs");
        }
        std::future::pending::<()>().await;
    });
    while let Some(event) = events.recv().await {
        if let PoolEvent::Presence { presence, .. } = event
            && let Some(began) = changes.lock().unwrap_or_else(PoisonError::into_inner).remove(&presence.text)
        {
            delays.lock().unwrap_or_else(PoisonError::into_inner).push(began.elapsed());
        }
    }
}

/// Processor time of this thread in clock ticks of 10 ms.
fn ticks() -> u64 {
    let stat = fs::read_to_string("/proc/thread-self/stat").expect("it runs on Linux");
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    fields.skip(11).take(2).map(|ticks| ticks.parse::<u64>().expect("a number")).sum()
}

/// The gateway's side. Returns the share of one processor that it needs.
async fn gateway(address: &str, agents: usize, run: Duration, changes: &Open) -> f64 {
    let (requests, mut events) = open(address, "gateway");
    let published = Arc::new(Mutex::new(0));
    let count = published.clone();
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            *count.lock().unwrap_or_else(PoisonError::into_inner) +=
                usize::from(matches!(event, PoolEvent::Published { .. }));
        }
    });
    let publish = async |agent: usize, text: String| {
        let presence = LyncPresence { availability: 6_500, text, token: String::new() };
        requests.send(PoolRequest::Publish { sip: sip(agent), presence }).await.expect("it runs");
    };
    let began = Instant::now();
    for agent in 0..agents {
        requests.send(PoolRequest::Follow { sip: sip(agent), memory: PoolMemory::default() }).await.expect("it runs");
        publish(agent, "signed in".to_owned()).await;
    }
    while *published.lock().unwrap_or_else(PoisonError::into_inner) < agents {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    println!("{agents} agents registered and published after {:.1} s", began.elapsed().as_secs_f64());
    let (began, busy) = (Instant::now(), ticks());
    // Twice a minute each.
    let mut turns = interval(Duration::from_secs(30) / u32::try_from(agents).expect("not that many"));
    turns.set_missed_tick_behavior(MissedTickBehavior::Burst);
    for turn in 0.. {
        turns.tick().await;
        if began.elapsed() >= run {
            break;
        }
        let text = format!("Call {turn}");
        changes.lock().unwrap_or_else(PoisonError::into_inner).insert(text.clone(), Instant::now());
        publish(turn % agents, text).await;
    }
    (ticks() - busy) as f64 / 100.0 / began.elapsed().as_secs_f64()
}

fn main() {
    // `cargo test --benches` only checks that it runs.
    let is_test = std::env::args().any(|arg| arg == "--test");
    let (agents, run) = if is_test { (20, Duration::from_secs(2)) } else { (1_000, Duration::from_secs(60)) };
    let pool = start_pool();
    let (changes, delays) = (Open::default(), Arc::new(Mutex::new(Vec::new())));
    let (address, seen, measured) = (pool.address.clone(), changes.clone(), delays.clone());
    std::thread::spawn(move || runtime().block_on(colleague(&address, agents, &seen, &measured)));
    let busy = runtime().block_on(gateway(&pool.address, agents, run, &changes));
    let mut delays = std::mem::take(&mut *delays.lock().unwrap_or_else(PoisonError::into_inner));
    delays.sort_unstable();
    let at = |per_mille: usize| delays[(delays.len() - 1) * per_mille / 1000].as_secs_f64() * 1_000.0;
    println!("{} changes in {} s", delays.len(), run.as_secs());
    println!("shown to a colleague after: p50 {:.1} ms, p99 {:.1} ms, longest {:.1} ms", at(500), at(990), at(1_000));
    println!("processor time of the gateway's side: {:.1} % of one core", busy * 100.0);
}
