//! Hostile peers that are allowed to connect: endless requests, torture messages, and a flood.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::recorder::Recorder;
use crate::history::EntryKind;
use crate::random::Rng;

const SLOW_CONNECTIONS: usize = 60;
/// This many of them send as fast as they can, and stop at this size.
const FAST_CONNECTIONS: usize = 4;
const FAST_BYTES_MAX: u64 = 64 * 1024 * 1024;
const FLOOD_CONNECTIONS: usize = 4;
/// A node accepts only a limited number of connections from one address.
const CROWD_MAX: usize = 100;

const HEAD: &str = "Via: SIP/2.0/TCP 10.77.0.254;branch=z9hG4bKhostile\r\nMax-Forwards: 70\r\nFrom: <sip:h@localhost>;tag=h\r\n\
    To: <sip:rccgw@localhost>\r\nCall-ID: hostile\r\n";

/// Opens connections with endless requests. Most send a byte now and then, some send as fast as they can. Records
/// how long a node read each of them.
pub async fn slowloris(nodes: Vec<SocketAddr>, recorder: Arc<Recorder>, taken: Arc<AtomicU64>) {
    let mut tasks = JoinSet::new();
    for n in 0..SLOW_CONNECTIONS {
        let (node, recorder, taken) = (nodes[n % nodes.len()], recorder.clone(), taken.clone());
        let is_fast = n < FAST_CONNECTIONS;
        tasks.spawn(async move {
            loop {
                if let Ok(stream) = TcpStream::connect(node).await {
                    let mut endless = Endless { recorder: recorder.clone(), began_us: recorder.now_us(), bytes: 0 };
                    endless.send(stream, is_fast, &taken).await;
                }
                sleep(Duration::from_millis(200)).await;
            }
        });
    }
    while tasks.join_next().await.is_some() {}
}

/// One endless request. It is recorded when it ends, whichever side ended it.
struct Endless {
    recorder: Arc<Recorder>,
    began_us: u64,
    bytes: u64,
}

impl Drop for Endless {
    fn drop(&mut self) {
        let ms = (self.recorder.now_us() - self.began_us) / 1000;
        self.recorder.add(EntryKind::Endless { ms, bytes: self.bytes });
    }
}

impl Endless {
    async fn send(&mut self, stream: TcpStream, is_fast: bool, taken: &AtomicU64) {
        let (mut read, mut write) = stream.into_split();
        let mut bytes = format!("INFO sip:rccgw@localhost SIP/2.0\r\n{HEAD}X-Never: ").into_bytes();
        let talks = async {
            while self.bytes < FAST_BYTES_MAX && write.write_all(&bytes).await.is_ok() {
                self.bytes += bytes.len() as u64;
                taken.fetch_add(bytes.len() as u64, Ordering::Relaxed);
                bytes = vec![b'a'; if is_fast { 64 * 1024 } else { 1 }];
                if !is_fast {
                    sleep(Duration::from_millis(25)).await;
                }
            }
        };
        let receives = async {
            // Reads the last response of a node that gives up, until the connection ends.
            let mut answer = [0; 1024];
            while read.read(&mut answer).await.is_ok_and(|read| read > 0) {}
        };
        tokio::select! { () = talks => {}, () = receives => {} }
    }
}

/// Opens connections one after the other and keeps them open. Counts those that the node closes at once.
pub async fn crowd(node: SocketAddr, turned_away: Arc<AtomicU64>) {
    let mut kept = Vec::new();
    while kept.len() < CROWD_MAX {
        let Ok(mut stream) = TcpStream::connect(node).await else {
            sleep(Duration::from_millis(20)).await;
            continue;
        };
        match timeout(Duration::from_millis(20), stream.read(&mut [0])).await {
            Ok(_) => drop(turned_away.fetch_add(1, Ordering::Relaxed)),
            Err(_) => kept.push(stream),
        }
    }
    std::future::pending().await
}

/// One message that no legitimate client sends.
fn torture(rng: &mut Rng) -> Vec<u8> {
    let request = |cseq: &str, rest: &str| format!("INFO sip:rccgw@localhost SIP/2.0\r\n{HEAD}CSeq: {cseq}\r\n{rest}");
    let text = match rng.between(0, 13) {
        0 => request("1 INFO", "Content-Length: -1\r\n\r\n"),
        1 => request("1 INFO", "Content-Length: 4294967299\r\n\r\nabc"),
        2 => request("1 INFO", "Content-Length: 5,5\r\n\r\nabcde"),
        3 => request("1 INFO", "Content-Length: 3\r\nContent-Length: 4\r\n\r\nabcd"),
        4 => request("4294967296 INFO", "Content-Length: 0\r\n\r\n"),
        5 => request("1 INVITE", "Content-Length: 0\r\n\r\n"),
        6 => format!(
            "INFO sip:rccgw@localhost SIP/2.0\r\n{}CSeq: 1 INFO\r\nContent-Length: 0\r\n\r\n",
            "Via: SIP/2.0/TCP a\r\n".repeat(70)
        ),
        7 => format!(
            "INFO sip:{}@localhost SIP/2.0\r\n{HEAD}CSeq: 1 INFO\r\nContent-Length: 0\r\n\r\n",
            "a".repeat(40_000)
        ),
        8 => request("1 INFO", &format!("X: {}\r\nContent-Length: 0\r\n\r\n", "\"".repeat(9_000))),
        9 => "\r\n".repeat(2_000),
        10 => {
            let body = format!("<?xml version=\"1.0\"?><!DOCTYPE a [<!ENTITY b \"{}\">]><a>&b;</a>", "c".repeat(900));
            request(
                "1 INFO",
                &format!("Content-Type: application/csta+xml\r\nContent-Length: {}\r\n\r\n{body}", body.len()),
            )
        }
        11 => {
            let body = "<a>".repeat(20_000);
            request(
                "1 INFO",
                &format!("Content-Type: application/csta+xml\r\nContent-Length: {}\r\n\r\n{body}", body.len()),
            )
        }
        12 => format!("SIP/2.0 99999 No\r\n{HEAD}CSeq: 1 INFO\r\nContent-Length: 0\r\n\r\n"),
        _ => return (0..rng.between(1, 2_000)).map(|_| rng.draw() as u8).collect(),
    };
    let mut bytes = text.into_bytes();
    if rng.percent(30) {
        // Any byte may become any other.
        let at = rng.between(0, bytes.len() as u64 - 1) as usize;
        bytes[at] = rng.draw() as u8;
    }
    bytes
}

/// Sends torture messages one after the other, and counts them.
pub async fn torture_all(nodes: Vec<SocketAddr>, seed: u64, sent_count: Arc<AtomicU64>) {
    let mut rng = Rng::new(seed);
    loop {
        let node = nodes[rng.between(0, nodes.len() as u64 - 1) as usize];
        let Ok(mut stream) = TcpStream::connect(node).await else {
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        if stream.write_all(&torture(&mut rng)).await.is_ok() {
            sent_count.fetch_add(1, Ordering::Relaxed);
        }
        let mut answer = [0; 1024];
        let _ = timeout(Duration::from_millis(5), stream.read(&mut answer)).await;
    }
}

/// Sends OPTIONS as fast as the connections accept them, and counts them.
pub async fn flood(nodes: Vec<SocketAddr>, sent_count: Arc<AtomicU64>) {
    let mut tasks = JoinSet::new();
    for n in 0..FLOOD_CONNECTIONS {
        let (node, sent_count) = (nodes[n % nodes.len()], sent_count.clone());
        tasks.spawn(async move {
            let one =
                format!("OPTIONS sip:rccgw@localhost SIP/2.0\r\n{HEAD}CSeq: 1 OPTIONS\r\nContent-Length: 0\r\n\r\n");
            let many = one.repeat(16);
            loop {
                let Ok(stream) = TcpStream::connect(node).await else {
                    sleep(Duration::from_millis(100)).await;
                    continue;
                };
                let (mut read, mut write) = stream.into_split();
                let reads = async {
                    let mut answer = [0; 16_384];
                    while read.read(&mut answer).await.is_ok_and(|read| read > 0) {}
                };
                let writes = async {
                    while write.write_all(many.as_bytes()).await.is_ok() {
                        sent_count.fetch_add(16, Ordering::Relaxed);
                    }
                };
                tokio::select! { () = reads => {}, () = writes => {} }
            }
        });
    }
    while tasks.join_next().await.is_some() {}
}
