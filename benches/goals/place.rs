//! Pairs of one build with their users, and what their processes use.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin::client::{FrontEnd, FrontEndOptions, RccUser};
use tokio::time::sleep;

use crate::support::pair::{Beside, Pair, account};

/// Limit of concurrent sign-ins.
const AT_A_TIME: usize = 32;
/// Length of a clock tick in `/proc/PID/stat`.
const TICK_US: f64 = 10_000.0;

/// A pair for this number of users, whose node 1 leads.
pub async fn start(program: &Path, users: usize, has_tls: bool) -> Pair {
    let beside = Beside { program: Some(program.to_owned()), has_tls, ..Beside::default() };
    let pair = Pair::start_beside("default", users, false, None, beside).await;
    until_ready(&pair).await;
    switch_over(&pair, 2).await;
    pair
}

pub async fn until_ready(pair: &Pair) {
    while pair.ctl(1, &["status"]).await.1["cluster"]["ready_for_switchover"]["is_so"] != true {
        sleep(Duration::from_millis(20)).await;
    }
}

/// Moves the leadership and all sessions of this node to the other one.
pub async fn switch_over(pair: &Pair, from: u32) {
    while !pair.ctl(from, &["switchover"]).await.0 {
        sleep(Duration::from_millis(20)).await;
    }
}

pub async fn sign_in(users: &[RccUser]) {
    for some in users.chunks(AT_A_TIME) {
        for signed_in in join_all(some.iter().map(RccUser::sign_in)).await {
            signed_in.expect("the user signs in");
        }
    }
}

pub async fn front_end_at(address: SocketAddr) -> FrontEnd {
    let front_end = FrontEnd::new(FrontEndOptions::front_end("fe01.contoso.com"));
    front_end.connect(address).await.expect("the node listens");
    front_end
}

/// Users who are signed in at this address, and their front end.
pub async fn users_at(address: SocketAddr, count: usize) -> (Vec<RccUser>, FrontEnd) {
    let front_end = front_end_at(address).await;
    let users: Vec<RccUser> = (0..count).map(|n| front_end.user(account(n))).collect();
    sign_in(&users).await;
    (users, front_end)
}

/// Processor time of a process since its start.
pub fn processor_us(pid: u32) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("it runs on Linux");
    // The program's name may contain any character. After it, utime and stime are the 12th and 13th fields.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(2);
    fields.map(|field| field.parse::<f64>().expect("a number")).sum::<f64>() * TICK_US
}

/// The part of [`processor_us`] that the threads of consensus have used.
pub fn consensus_us(pid: u32) -> f64 {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).expect("it runs on Linux").flatten();
    let used = |thread: std::fs::DirEntry| {
        let read = |name| std::fs::read_to_string(thread.path().join(name)).ok();
        let ns: f64 = read("schedstat")?.split(' ').next()?.parse().ok()?;
        (read("comm")? == "cluster\n").then_some(ns / 1_000.0)
    };
    threads.filter_map(used).sum()
}
