//! Processor time of the voters for a question, a command and a call. That of clients and phone system does not count.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin::client::{FrontEnd, RccUser};
use lyncpin::lab::ports::free_address;
use lyncpin::lab::process::{Launch, Process};
use lyncpin::lab::workload::talk;

use crate::place::{self, consensus_us, processor_us, users_at};
use crate::support::pair::{PATIENCE, Pair, answers};
use crate::table::{Goal, Table, median};

const RUN: Duration = Duration::from_secs(2);
const ROUNDS: usize = 3;
const CALLERS: usize = 64;

#[derive(Clone, Copy)]
enum Work {
    /// GetDoNotDisturb.
    Question,
    /// SetDoNotDisturb, and its event.
    Command,
    /// Dial, ring, answer and hang up, between two users.
    Call,
}

/// Users at one node, and all processes that share their work.
struct Place<'p> {
    /// `None`: a node without a cluster.
    pair: Option<&'p Pair>,
    processes: Vec<u32>,
    users: Vec<RccUser>,
    _front_end: FrontEnd,
}

/// For one operation.
#[derive(Clone, Copy)]
struct Cost {
    processor_us: f64,
    /// Its part that keeps the pair together: the other voters, and consensus at the users' node.
    standing_by_us: f64,
    entries: f64,
    per_second: f64,
}

impl<'p> Place<'p> {
    async fn at_leader(pair: &'p Pair) -> Self {
        let (users, _front_end) = users_at(pair.sip_address(1), CALLERS).await;
        Self { pair: Some(pair), processes: [1, 2, 3].map(|id| pair.pid(id)).to_vec(), users, _front_end }
    }

    /// Processor time, log entries, and time for standing by, so far.
    fn used(&self) -> (f64, f64, f64) {
        let entries = self.pair.map_or(0.0, |pair| pair.metric(1, "lyncpin_cluster_applied_index"));
        let (serving, others) = (self.processes[0], self.processes[1..].iter().copied().map(processor_us).sum::<f64>());
        (processor_us(serving) + others, entries, consensus_us(serving) + others)
    }

    async fn round(&self, work: Work) -> Cost {
        let (before, began) = (self.used(), Instant::now());
        let parties = self.users.chunks(if matches!(work, Work::Call) { 2 } else { 1 });
        let count: f64 = join_all(parties.map(|users| repeat(work, users, began + RUN))).await.iter().sum();
        let (per_second, after) = (count / began.elapsed().as_secs_f64(), self.used());
        Cost {
            processor_us: (after.0 - before.0) / count,
            standing_by_us: (after.2 - before.2) / count,
            entries: (after.1 - before.1) / count,
            per_second,
        }
    }
}

/// Returns how often the work was done.
async fn repeat(work: Work, users: &[RccUser], until: Instant) -> f64 {
    let mut count = 0_u32;
    // An even number, so that the next round's first command changes the phone, too.
    while Instant::now() < until || !count.is_multiple_of(2) {
        let reply = match work {
            Work::Question => users[0].do_not_disturb().await,
            Work::Command => users[0].set_do_not_disturb(count.is_multiple_of(2)).await,
            Work::Call => users[0].hang_up(&talk(&users[0], &users[1], PATIENCE).await.expect("connected").0).await,
        };
        assert!(reply.expect("answered").is_done());
        for user in users.iter().filter(|_| matches!(work, Work::Call)) {
            user.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("the call ends");
        }
        count += 1;
    }
    count.into()
}

/// The median round of each place.
async fn costs(places: &[Place<'_>], work: Work) -> Vec<Cost> {
    let mut rounds = vec![Vec::new(); places.len()];
    for _ in 0..ROUNDS {
        for (place, rounds) in places.iter().zip(&mut rounds) {
            rounds.push(place.round(work).await);
        }
    }
    let middle = |rounds: Vec<Cost>| Cost {
        processor_us: median(rounds.iter().map(|cost| cost.processor_us)),
        standing_by_us: median(rounds.iter().map(|cost| cost.standing_by_us)),
        entries: median(rounds.iter().map(|cost| cost.entries)),
        per_second: median(rounds.iter().map(|cost| cost.per_second)),
    };
    rounds.into_iter().map(middle).collect()
}

/// A node without a cluster, with the users and the phone system of the pair.
async fn start_alone(program: &Path, pair: &Pair) -> (Process, SocketAddr) {
    let [sip, admin] = [(); 2].map(|()| free_address().expect("a free port"));
    let text = format!(
        "[node]\ndata_dir = \"alone\"\n[admin]\nlisten = [\"tcp://{admin}\"]\n[sip]\nlisten = [\"tcp://{sip}\"]\n\
         keepalive_s = 0\n[users]\nfile = \"users.csv\"\n{}",
        pair.phones.links()
    );
    let config = pair.folder().join("alone.toml");
    std::fs::write(&config, text).expect("written");
    let config = config.display().to_string();
    let arguments = ["serve", "--config", &config, "--until-input-ends"].map(str::to_owned).into();
    let (program, log) = (program.to_owned(), pair.folder().join("alone.log"));
    let mut process = Process::new(Launch { program, arguments, log, ..Launch::default() });
    process.start().expect("it starts");
    while !answers(sip).await {
        assert!(process.exit_status().is_none(), "the node has ended: see alone.log");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    (process, sip)
}

pub async fn measure(builds: &[PathBuf], table: &mut Table) {
    let mut pairs = Vec::new();
    for has_tls in [false, true] {
        for build in builds {
            pairs.push(place::start(build, CALLERS, has_tls).await);
        }
    }
    let (mut places, mut lone_nodes) = (Vec::new(), Vec::new());
    for pair in &pairs {
        places.push(Place::at_leader(pair).await);
    }

    let commands = costs(&places, Work::Command).await;
    let (of_plain, of_tls) = commands.split_at(builds.len());
    let time = |cost: &Cost| cost.processor_us;
    table.add(
        "command with its event: processor time of all voters, us",
        Goal::TimesBeside(0.6),
        of_plain.iter().map(time),
    );
    table.add("the same with TLS between the voters, us", Goal::None, of_tls.iter().map(time));
    table.add("commands a second", Goal::None, of_plain.iter().map(|cost| cost.per_second));

    places.truncate(builds.len());
    let calls = costs(&places, Work::Call).await;
    table.add("call between two users: processor time of all voters, us", Goal::None, calls.iter().map(time));
    table.add("calls a second", Goal::None, calls.iter().map(|cost| cost.per_second));

    // Only now: their users would receive the events of the same phones.
    for (build, pair) in builds.iter().zip(&pairs) {
        let (process, address) = start_alone(build, pair).await;
        let (users, _front_end) = users_at(address, CALLERS).await;
        places.push(Place { pair: None, processes: vec![process.pid().expect("it runs")], users, _front_end });
        lone_nodes.push(process);
    }
    let questions = costs(&places, Work::Question).await;
    let (of_pairs, alone) = questions.split_at(builds.len());
    let times_alone = of_pairs.iter().zip(alone).map(|(pair, alone)| pair.processor_us / alone.processor_us);
    table.add("question: processor time of all voters, times one node alone", Goal::AtMost(1.1), times_alone);
    let serving =
        of_pairs.iter().zip(alone).map(|(pair, alone)| (pair.processor_us - pair.standing_by_us) / alone.processor_us);
    table.add("the same without standby, witness and the serving node's consensus", Goal::None, serving);
    table.add("question: log entries", Goal::AtMost(0.0), of_pairs.iter().map(|cost| cost.entries));
    table.add("questions a second", Goal::None, of_pairs.iter().map(|cost| cost.per_second));
}
