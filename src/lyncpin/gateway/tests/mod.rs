//! A node that handles other dialogs than sessions. Its cluster has one voter, which is a
//! quorum.

mod freeze;
mod metrics;
#[cfg(feature = "mutants")]
mod planted;

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Lines, check};
use lyncpin_lab::process::free_address;
use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_people::files::UsersFileWatch;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::{Gateway, Options};

const TIMEOUT: Duration = Duration::from_secs(30);

async fn start() -> (Gateway, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let text = format!(
        "[node]\nid = 1\ndata_dir = \"{}\"\nstop_linger_s = 0\n[[cluster.voter]]\nid = 1\naddress = \"{}\"\n\
         [sip]\nlisten = [\"tcp://127.0.0.1:0\"]\ntrusted_peers = [\"127.0.0.1\"]\n\
         [[cti]]\nname = \"cm1\"\naddress = \"csta://{}\"\n",
        folder.path().display(),
        free_address().unwrap(),
        free_address().unwrap(),
    );
    let config = check(&text).unwrap();
    let (users_file, _) = UsersFileWatch::open(&config, &Lines::default()).unwrap();
    (Gateway::start(config, Arc::new(users_file), Options::default()).await.unwrap(), folder)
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
