//! A node whose parts panic, and one that handles other dialogs than sessions. Its cluster has one voter, which is a
//! quorum.

mod freeze;

use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::{Gateway, Options};
use crate::actor::failover::takeover::planted::PANICS;
use crate::actor::worker_threads::block_on;
use crate::config::{Lines, check};
use crate::lab::ports::free_address;
use crate::store::{Change, Claims, Command, Reply};
use crate::users::files::DirectoryWatch;

const TIMEOUT: Duration = Duration::from_secs(30);

async fn start() -> (Gateway, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let text = format!(
        "[node]\nid = 1\ndata_dir = \"{}\"\nstop_linger_s = 0\n[[cluster.voter]]\nid = 1\naddress = \"{}\"\n\
         [sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n[[cti]]\nname = \"cm1\"\naddress = \"csta://{}\"\n",
        folder.path().display(),
        free_address().unwrap(),
        free_address().unwrap(),
    );
    let config = check(&text).unwrap();
    let (users_file, _) = DirectoryWatch::open(&config, &Lines::default()).unwrap();
    (Gateway::start(config, Arc::new(users_file), Options::default()).await.unwrap(), folder)
}

/// Adds a node that owns a record, then fences it. True: the gateway has started to take over.
async fn takes_over(gateway: &Gateway) -> bool {
    let node = gateway.node();
    let store = node.records.store();
    let Ok(Reply::Joined { incarnation, .. }) = store.propose(Command::Join { node: "node9".into() }).await else {
        return false;
    };
    let key = format!("session/{incarnation}").into();
    let claims = Claims::default();
    let put = Change::Put { writer: incarnation, key, expected: 0, claims, body: vec![].into() };
    // Refused if the node has already been fenced: the cluster has no such voter.
    drop(store.propose(Command::Batch { changes: vec![put] }).await);
    drop(store.propose(Command::Fence { incarnation, successor: node.records.incarnation() }).await);
    sleep(Duration::from_millis(50)).await;
    node.counters.snapshot().iter().any(|(name, how, _)| (*name, *how) == ("takeover", "begun"))
}

#[test]
fn a_node_whose_takeover_task_has_panicked_still_takes_over() {
    PANICS.set(3);
    block_on(async {
        let (gateway, _folder) = start().await;
        let taking_over = async { while !takes_over(&gateway).await {} };
        timeout(TIMEOUT, taking_over).await.expect("it takes over");
        assert_eq!(PANICS.get(), 0);
        gateway.stop().await;
    });
}

#[test]
fn a_node_whose_takeover_task_panics_repeatedly_ends() {
    PANICS.set(u32::MAX);
    block_on(async {
        let (mut gateway, _folder) = start().await;
        timeout(TIMEOUT, gateway.failed()).await.expect("its service manager is to start it again");
        gateway.stop().await;
    });
}

/// Sends a NOTIFY as a Lync pool does, and returns the first line of the answer.
async fn notify(pool: &mut TcpStream, cseq: u32) -> String {
    let request = format!(
        "NOTIFY sip:gateway@contoso.com SIP/2.0\r\nVia: SIP/2.0/TCP pool01.contoso.com;branch=z9hG4bK{cseq}\r\n\
         From: <sip:anna@contoso.com>;tag=7d1\r\nTo: <sip:anna@contoso.com>;tag=0123456789abcdef\r\nCall-ID: s1\r\n\
         CSeq: {cseq} NOTIFY\r\nEvent: presence\r\nContent-Length: 0\r\n\r\n"
    );
    pool.write_all(request.as_bytes()).await.unwrap();
    let mut answer = vec![0; 4_096];
    let length = timeout(TIMEOUT, pool.read(&mut answer)).await.unwrap().unwrap();
    String::from_utf8_lossy(&answer[..length]).lines().next().unwrap_or_default().to_owned()
}

#[test]
fn a_notification_outside_a_dialog_is_refused_405() {
    block_on(async {
        let (gateway, _folder) = start().await;
        let mut pool = TcpStream::connect(gateway.addresses()[0]).await.unwrap();
        assert_eq!(notify(&mut pool, 1).await, "SIP/2.0 405 Method Not Allowed");
        drop(pool);
        gateway.stop().await;
    });
}
