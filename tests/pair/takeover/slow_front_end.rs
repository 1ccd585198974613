//! A front end that reads slowly, at the node that does not have its sessions.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_protocol::csta::Service;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpSocket;

use super::all_sign_in;
use crate::support::pair::{self, Pair, account, until};
use crate::support::wait::WAIT;

const USERS: usize = 48;
/// Each answer repeats this much of its request: 5 MB in all, more than the kernel buffers.
const VIA_BYTES: usize = 4 * 1024;
/// The most that a client has open.
const AT_ONCE: usize = 16;
/// Between two reads. Even a node on a busy machine writes faster than that.
const READ_PAUSE: Duration = Duration::from_secs(4);
const SLOWED: &str = "reads slowly; its requests are read more slowly";

#[test]
fn a_front_end_that_reads_slowly_gets_every_relayed_answer() {
    pair::run(async {
        let mut pair = Pair::start(USERS + 1).await;
        let bystander = pair.users(1, 1).await.remove(0);
        let via = Some(format!("127.0.0.10:58201;padding={}", "a".repeat(VIA_BYTES)));
        let front_end = FrontEnd::new(FrontEndOptions { via, ..FrontEndOptions::front_end("fe09.contoso.com") });
        let first = front_end.connect(pair.sip[&1]).await.unwrap();
        // The reader is slow until the node is ahead of it. On a busy machine that takes longer than a client waits.
        let patient = |n| UserOptions { answer_timeout: Duration::from_secs(180), ..account(n) };
        let users: Vec<RccUser> = (1..=USERS).map(|n| front_end.user(patient(n))).collect();
        for some in users.chunks(8) {
            all_sign_in(some).await;
        }
        front_end.close(first);
        until("it has closed", || front_end.flows().is_empty()).await;

        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(128 * 1024).unwrap();
        let (mut from_node, mut to_node) = socket.connect(pair.sip[&2]).await.unwrap().into_split();
        let (near, far) = tokio::io::duplex(64 * 1024);
        let (mut from_users, mut to_users) = tokio::io::split(far);
        front_end.attach(near).unwrap();
        tokio::task::spawn_local(async move { tokio::io::copy(&mut from_users, &mut to_node).await });
        let slow_reader = async {
            let (mut bytes, mut is_behind) = (vec![0; 64 * 1024], false);
            while let Ok(length @ 1..) = from_node.read(&mut bytes).await {
                to_users.write_all(&bytes[..length]).await.unwrap();
                let paused = Instant::now();
                while !is_behind && paused.elapsed() < READ_PAUSE {
                    tokio::time::sleep(Duration::from_millis(200)).await;
                    is_behind = pair.count_logged(2, SLOWED) > 0;
                    if is_behind {
                        bystander.sign_in().await.expect("other connections are served meanwhile");
                    }
                }
            }
        };
        let questions =
            users.iter().flat_map(|user| (0..AT_ONCE).map(|_| user.invoke(Service::GetCstaFeatures { line: None })));
        tokio::select! {
            () = slow_reader => panic!("the node has closed the connection"),
            replies = join_all(questions) => {
                // "Try again later" is an answer too: a request may wait only 2 s for its turn to be relayed.
                let lost = replies.iter().filter(|reply| reply.as_ref().is_err_and(|why| !why.is_for_now()));
                assert_eq!(lost.collect::<Vec<_>>(), Vec::<&Result<_, _>>::new());
            }
        }
        assert!(pair.metric(2, "lyncpin_relayed_messages_total{way=\"sent\"}") >= USERS as f64);
        assert_eq!(pair.count_logged(2, SLOWED), 1);
        pair.stop();
    });
}

#[test]
fn a_front_end_that_reads_nothing_is_closed_and_the_log_says_why() {
    pair::run(async {
        let pair = Pair::start(1).await;
        let mut deaf = tokio::net::TcpStream::connect(pair.sip[&1]).await.unwrap();
        let request = format!(
            "INFO sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK{}\r\nMax-Forwards: 70\r\n\
             From: <sip:a@localhost>;tag=a\r\nTo: <sip:rccgw@localhost>;tag=g\r\nCall-ID: a\r\nCSeq: 1 INFO\r\n\
             Content-Length: 0\r\n\r\n",
            "a".repeat(VIA_BYTES)
        );
        // More than the kernels buffer. Its keep-alives show that it is not lost.
        deaf.write_all(request.repeat(200).as_bytes()).await.unwrap();
        let is_closed = async || deaf.write_all(b"\r\n\r\n").await.is_err();
        WAIT.every_ms(100).at_most_s(60).until_async("the node closes the connection", is_closed).await;
        // The node's own time-out, not the kernel's shorter one.
        until("it is logged", || pair.count_logged(1, "its peer has read nothing for 20 s") == 1).await;
        pair.stop();
    });
}
