//! Measures the time from the start of a voter's process until it has its records and a quorum: `cargo bench -p
//! lyncpin-cluster --bench restart`.
//!
//! 100,000 records of 300 bytes (`RECORDS`, `BYTES`; a session of a pair has 2,500). First all three voters are
//! killed with `kill -9` and restarted at once, then one follower, then the leader; each several times (`TIMES`).
//! Time is measured from before the start of the process.

mod voters;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use lyncpin_cluster::node::Node;
use lyncpin_cluster::{Change, Claims, Command, FencedStore, Reply};
use voters::{Cluster, was_voter};

/// Concurrent writers while the store is filled.
const WRITERS: usize = 256;

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().expect("a number"))
}

async fn answer(node: &Node, words: &[&str]) -> String {
    let numbers: Vec<u64> = words[1..].iter().map(|word| word.parse().expect("a number")).collect();
    match (words[0], &numbers[..]) {
        ("fill", [records, bytes]) => fill(node, *records, *bytes).await,
        ("ready", [records]) => {
            let records = usize::try_from(*records).expect("as many as memory holds");
            while !node.replica().may_act() || node.replica().records().machine().records_count() < records {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            let status = node.status();
            format!("{} {} {} {}", status.records, cpu_ms(), status.disk_bytes >> 20, status.log_bytes >> 20)
        }
        _ => panic!("{words:?}"),
    }
}

/// Puts every record, then half of them again, each as an entry of its own. The result is a
/// snapshot and a log after it.
async fn fill(node: &Node, records: u64, bytes: u64) -> String {
    let writer = node.incarnation().expect("joined");
    let body = vec![b'x'; usize::try_from(bytes).expect("a size")];
    let next = Arc::new(AtomicU64::new(0));
    let tasks: Vec<_> = (0..WRITERS)
        .map(|_| {
            let (node, next, body) = (node.clone(), next.clone(), body.clone());
            tokio::spawn(async move {
                loop {
                    let turn = next.fetch_add(1, Ordering::Relaxed);
                    if turn >= records * 3 / 2 {
                        return;
                    }
                    let number = turn % records;
                    let key: Arc<str> = format!("session/{number}").into();
                    let expected = node.replica().read(&key).map_or(0, |record| record.version);
                    let claims = Claims::new([(format!("dialog/{number}"), key.clone())]);
                    let change = Change::Put { writer, key, expected, claims, body: body.clone().into() };
                    let reply = node.replica().propose(Command::Batch { changes: vec![change] }).await;
                    assert!(matches!(reply, Ok(Reply::Applied { .. })), "{reply:?}");
                }
            })
        })
        .collect();
    for task in tasks {
        task.await.expect("a writer");
    }
    // Two rounds of the housekeeping task.
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    "filled".to_owned()
}

/// Processor time of this process so far.
fn cpu_ms() -> u64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
    // In hundredths of a second: utime and stime.
    fields[11..13].iter().map(|field| field.parse::<u64>().unwrap_or(0) * 10).sum()
}

/// Kills these voters and restarts them at once. Returns the time until all were ready, and the highest
/// processor time of one.
fn restart(cluster: &mut Cluster, which: &[usize], records: u64) -> (Duration, u64) {
    which.iter().for_each(|at| cluster.kill(*at));
    // By then the others have a new leader, and the kernel has freed the memory pages.
    std::thread::sleep(Duration::from_millis(1_000));
    let begun = Instant::now();
    which.iter().for_each(|at| cluster.launch(*at));
    which.iter().for_each(|at| cluster.voter(*at).send_line(&format!("ready {records}")));
    let mut cpu_ms = 0;
    for at in which {
        assert_eq!(cluster.voter(*at).read_line(), "started");
        let reply = cluster.voter(*at).read_line();
        let reply: Vec<u64> = reply.split(' ').map(|number| number.parse().expect("a number")).collect();
        assert_eq!(reply[0], records);
        cpu_ms = cpu_ms.max(reply[1]);
    }
    (begun.elapsed(), cpu_ms)
}

fn main() {
    if was_voter(answer) {
        return;
    }
    let (records, bytes, times) = (number("RECORDS", 100_000), number("BYTES", 300), number("TIMES", 5));
    let mut cluster = Cluster::start();
    let leader = cluster.leader();
    assert_eq!(cluster.voter(leader).request(&format!("fill {records} {bytes}")), "filled");
    let reply = cluster.voter(leader).request(&format!("ready {records}"));
    println!("{records} records of {bytes} bytes");
    println!("records, ms of processor, MB on the disk, MB of log: {reply}");
    println!("| restarted  | until the last has its records and a quorum, ms | processor of one voter, ms |");
    println!("|------------|-------------------------------------------------|---------------------------:|");
    for description in ["all three", "a follower", "the leader"] {
        let mut took = Vec::new();
        for _ in 0..times {
            let leader = cluster.leader();
            let which = match description {
                "all three" => vec![0, 1, 2],
                "a follower" => vec![1 - leader],
                _ => vec![leader],
            };
            took.push(restart(&mut cluster, &which, records));
        }
        took.sort_unstable();
        let all: Vec<u128> = took.iter().map(|(took, _)| took.as_millis()).collect();
        let cpu_ms = took.iter().map(|(_, cpu_ms)| *cpu_ms).max().unwrap_or_default();
        println!("| {description:<10} | {} of {all:?} | {cpu_ms} |", all[all.len() / 2]);
    }
}
