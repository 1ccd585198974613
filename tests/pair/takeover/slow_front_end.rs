//! A front end that reads slowly, at the node that does not have its sessions.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin::client::{FrontEnd, FrontEndOptions, RccUser};
use lyncpin::csta::Service;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpSocket;

use super::all_sign_in;
use crate::support::pair::{self, Pair, account, until};

const USERS: usize = 48;
/// Each answer repeats this much of its request: 12 MB in all, more than the kernel buffers.
const VIA_BYTES: usize = 16 * 1024;
/// The most that a client has open.
const AT_ONCE: usize = 16;

#[test]
fn a_front_end_that_pauses_and_reads_slowly_gets_every_relayed_answer() {
    pair::run(async {
        let mut pair = Pair::start(USERS + 1).await;
        let bystander = pair.users(1, 1).await.remove(0);
        let via = Some(format!("127.0.0.10:58201;padding={}", "a".repeat(VIA_BYTES)));
        let front_end = FrontEnd::new(FrontEndOptions { via, ..FrontEndOptions::front_end("fe09.contoso.com") });
        let first = front_end.connect(pair.sip[&1]).await.unwrap();
        let users: Vec<RccUser> = (1..=USERS).map(|n| front_end.user(account(n))).collect();
        all_sign_in(&users).await;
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
            // It reads nothing for a while. Other connections are served meanwhile.
            tokio::time::sleep(Duration::from_secs(3)).await;
            bystander.sign_in().await.unwrap();
            let mut bytes = vec![0; 64 * 1024];
            while let Ok(length @ 1..) = from_node.read(&mut bytes).await {
                to_users.write_all(&bytes[..length]).await.unwrap();
                tokio::time::sleep(Duration::from_millis(5)).await;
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
        assert_eq!(pair.count_logged(2, "reads slowly; its requests are read more slowly"), 1);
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
        let mut sent_bytes = 0;
        while deaf.write_all(request.as_bytes()).await.is_ok() {
            sent_bytes += request.len();
            assert!(sent_bytes < 100 << 20, "the node reads without a limit");
        }
        // The node's own time-out, not the kernel's shorter one.
        until("it is logged", || pair.count_logged(1, "its peer has read nothing for 20 s") == 1).await;
        pair.stop();
    });
}
