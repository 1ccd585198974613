//! A standard Lync client, pidgin-sipe, shows what the gateway publishes.

use std::process::Stdio;
use std::time::Duration;

use lyncpin_lab::pool::{PoolLab, PoolOptions};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

use super::client::{ALICE, Client, WAIT_FOR_POOL, presence};
use crate::support::programs::{Program, require};

/// A Debian with the client, which `sipe.py --install` makes.
const ROOT: &str = "/var/tmp/lyncpin-sipe";
/// Only ends a broken test. A client needs some seconds to start.
const PATIENCE: Duration = Duration::from_secs(90);

/// The client of one person, with one contact.
struct Sipe {
    lines: Lines<BufReader<ChildStdout>>,
    _process: Child,
    _folder: tempfile::TempDir,
}

impl Sipe {
    fn start(pool: &PoolLab, user: &str, contact: &str) -> Self {
        require(Program::Sipe);
        let folder = tempfile::tempdir_in(format!("{ROOT}/tmp")).expect("a folder");
        let inside = format!("/tmp/{}", folder.path().file_name().expect("a name").display());
        let mut command = Command::new("chroot");
        command.args([
            ROOT,
            "python3",
            "-c",
            include_str!("../../lync_pool/sipe.py"),
            &pool.addresses()[0].to_string(),
        ]);
        command.args([&inside, user, contact]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut process = command.spawn().expect("python3 runs");
        let lines = BufReader::new(process.stdout.take().expect("its output")).lines();
        Self { lines, _process: process, _folder: folder }
    }

    async fn until_shown(&mut self, status: &str, text: &str) {
        let wanted = json!({ "status": status, "text": text });
        let mut before = Vec::new();
        loop {
            let line = timeout(PATIENCE, self.lines.next_line()).await;
            let Ok(line) = line else { panic!("{wanted} is not shown, only {before:#?}") };
            let line = line.expect("text").expect("the client runs");
            // Others are lines of the libraries' log.
            match serde_json::from_str::<Value>(&line) {
                Ok(shown) if shown == wanted => return,
                _ => before.push(line),
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs pidgin-sipe and root"]
async fn a_colleagues_client_shows_the_published_status() {
    let options = PoolOptions { contacts: vec![ALICE.to_owned()], ..PoolOptions::default() };
    let pool = PoolLab::start(options).await.expect("the pool starts");
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    client.publish(6_500, "On Phone").await;
    client.until_published(6_500).await;
    let mut sipe = Sipe::start(&pool, "bob@contoso.com", ALICE);
    sipe.until_shown("busy", "On Phone").await;
    client.publish(3_500, "Available (In Queue)").await;
    sipe.until_shown("available", "Available (In Queue)").await;
    client.publish(9_500, "").await;
    sipe.until_shown("do-not-disturb", "").await;
    assert_eq!(pool.faults(), Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs pidgin-sipe and root"]
async fn the_persons_own_client_and_the_gateway_publish_side_by_side() {
    let pool = PoolLab::start(PoolOptions::default()).await.expect("the pool starts");
    let mut client = Client::start(&pool);
    client.follow(ALICE).await;
    client.publish(6_500, "On Phone").await;
    client.until_published(6_500).await;
    let _sipe = Sipe::start(&pool, "alice@contoso.com", "sip:bob@contoso.com");
    WAIT_FOR_POOL.until("both are registered", || pool.endpoints(ALICE) == 2).await;
    // If its first publication meets a later one, it publishes that availability again, without the text.
    WAIT_FOR_POOL.until("the client has published", || pool.seen(ALICE) == presence(3_500, "")).await;
    for (availability, text) in [(3_500, "Available"), (6_500, "On Phone"), (15_500, "At Lunch")] {
        client.publish(availability, text).await;
        client.until_published(availability).await;
        assert_eq!(pool.seen(ALICE), presence(availability, text));
    }
    assert_eq!(pool.faults(), Vec::<String>::new());
}
