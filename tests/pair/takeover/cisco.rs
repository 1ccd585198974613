//! A pair in front of Cisco CUCM: each node has the bridge of `deploy/cisco`, and a test double replaces CUCM. The
//! bridge is killed during a call, then a node. The same dialogs continue with the same calls.

use std::cell::RefCell;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use lyncpin::client::{CallView, Phase, RccUser};
use lyncpin::csta::{ConnectionId, Service};
use tempfile::TempDir;

use super::{all_sign_in, identities, talk};
use crate::support::pair::{self, PATIENCE, Pair, until};

const JARS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/target/cisco");

/// Dave shares Alice's number, with a separate phone.
const DAVE: usize = 10_004;

fn number(n: usize) -> usize {
    if n == DAVE { 10_001 } else { n }
}

/// The device of the line in the users file.
fn device(n: usize) -> String {
    format!("{};device={}", number(n), phone(n))
}

fn phone(n: usize) -> String {
    format!("SEP{n:012}")
}

/// The CUCM double, and each node's bridge. A service manager restarts the bridges whenever they end.
struct Cisco {
    cucm: Child,
    bridges: Rc<RefCell<Vec<Child>>>,
    folder: TempDir,
}

impl Drop for Cisco {
    fn drop(&mut self) {
        for child in self.bridges.borrow_mut().iter_mut().chain([&mut self.cucm]) {
            // Err: it has already ended.
            let _ = child.kill();
            let _ = child.wait();
        }
        if std::thread::panicking() {
            for id in 1..=2 {
                let log = fs::read_to_string(self.folder.path().join(format!("cm{id}.log"))).unwrap_or_default();
                eprintln!("--- bridge {id}\n{log}");
            }
        }
    }
}

impl Cisco {
    fn start(numbers: std::ops::Range<usize>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("password"), "secret\n").unwrap();
        let mut cucm = Command::new("java")
            .args(["-cp", &format!("{JARS}/cucm-double.jar"), "lyncpin.cucm.Cucm"])
            .args(numbers.map(|n| format!("{}={}", phone(n), number(n))))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut port = String::new();
        BufReader::new(cucm.stdout.take().unwrap()).read_line(&mut port).unwrap();
        let port = port.trim().to_owned();
        for id in 1..=2 {
            let text = format!(
                "ctimanager = \"localhost\"\nuser = \"lyncpin\"\npassword_file = \"password\"\n\
                 jtapi_jar = \"{JARS}/cucm-double.jar\"\nsocket = \"{}\"\n",
                socket(folder.path(), id).display()
            );
            fs::write(folder.path().join(format!("cm{id}.conf")), text).unwrap();
        }
        let bridges = Rc::new(RefCell::new((1..=2).map(|id| bridge(folder.path(), id, &port)).collect()));
        tokio::task::spawn_local(keep_running(folder.path().to_owned(), port, bridges.clone()));
        Self { cucm, bridges, folder }
    }

    /// `kill -9` to both bridges.
    fn kill_bridges(&self) {
        self.bridges.borrow_mut().iter_mut().for_each(|child| child.kill().unwrap());
    }
}

fn socket(folder: &Path, id: u32) -> PathBuf {
    folder.join(format!("cm{id}.sock"))
}

fn bridge(folder: &Path, id: u32, port: &str) -> Child {
    let log = fs::OpenOptions::new().create(true).append(true).open(folder.join(format!("cm{id}.log")));
    Command::new("java")
        .args(["-XX:TieredStopAtLevel=1", &format!("-Dcucm.port={port}"), "-jar", &format!("{JARS}/lyncpin-cisco.jar")])
        .arg(format!("cm{id}.conf"))
        .current_dir(folder)
        .stderr(log.unwrap())
        .spawn()
        .unwrap()
}

async fn keep_running(folder: PathBuf, port: String, bridges: Rc<RefCell<Vec<Child>>>) {
    while folder.exists() {
        for (id, child) in (1..).zip(bridges.borrow_mut().iter_mut()) {
            if child.try_wait().is_ok_and(|ended| ended.is_some()) {
                *child = bridge(&folder, id, &port);
            }
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Waits until the user's client shows the call in this phase; `None`: not at all.
async fn sees(user: &RccUser, call: &str, phase: Option<Phase>) {
    let is_so = |view: &CallView| (view.phase(call) == phase).then_some(());
    let seen = user.until(PATIENCE, is_so).await;
    assert!(seen.is_some(), "{} sees {call} {:?}, not {phase:?}", user.name(), user.with_view(|view| view.phase(call)));
}

fn at(call: &str, user: &RccUser) -> ConnectionId {
    ConnectionId::new(call, user.line())
}

async fn does(user: &RccUser, service: Service) -> Option<ConnectionId> {
    let reply = user.invoke(service).await.unwrap();
    assert!(reply.is_done(), "{:?}", reply.refusal());
    reply.call().cloned()
}

#[test]
fn a_cisco_call_outlives_the_bridge_and_the_node() {
    if !Path::new(JARS).join("cucm-double.jar").exists() {
        let required = std::env::var_os("LYNCPIN_REQUIRE_PARTS").is_some();
        assert!(!required, "the connection to Cisco CUCM is required and not built: deploy/cisco/build.sh all");
        eprintln!("\n*** NOT TESTED: the connection to Cisco CUCM is not built (deploy/cisco/build.sh all) ***\n");
        return;
    }
    pair::run(async {
        let cisco = Cisco::start(10_001..10_005);
        let folder = cisco.folder.path().to_owned();
        let cti = |id: u32| {
            let socket = socket(&folder, id);
            format!(
                "[[cti]]\nname = \"cm\"\naddress = \"csta+unix://{}\"\nbackoff_min_ms = 50\n\
                 backoff_max_ms = 500\nrequest_timeout_ms = 15000\n",
                socket.display()
            )
        };
        let mut pair = Pair::start_with("wan", 4, false, Some((&cti, &device))).await;
        for id in 1..=2 {
            until("the link is up", || pair.count_logged(id, "link up") > 0).await;
        }
        let users = pair.users(4, 2).await;
        all_sign_in(&users).await;
        let were = identities(&users);
        let [alice, bob, carol, dave] = &users[..] else { panic!("four users") };

        // The shared number rings at both phones. The call then belongs to the phone that answers.
        let placed = bob.make_call(&alice.line()).await.unwrap();
        assert!(placed.is_done(), "{:?}", placed.refusal());
        let shared = placed.call().expect("a call").call.clone();
        sees(alice, &shared, Some(Phase::Alerting)).await;
        sees(dave, &shared, Some(Phase::Alerting)).await;
        assert!(dave.answer(&shared).await.unwrap().is_done());
        sees(alice, &shared, None).await;
        sees(bob, &shared, Some(Phase::Talking)).await;
        assert!(dave.hang_up(&shared).await.unwrap().is_done());
        sees(bob, &shared, None).await;

        let (call, theirs) = talk(alice, bob).await;
        assert_eq!(call, theirs, "CUCM has one id for a call");
        does(alice, Service::HoldCall { call: at(&call, alice) }).await;
        sees(alice, &call, Some(Phase::Held)).await;

        // Both links are lost, but not the call.
        cisco.kill_bridges();
        for id in 1..=2 {
            until("the gateway logs it", || pair.count_logged(id, "link down") > 0).await;
            until("the link is up again", || pair.count_logged(id, "link up") > 1).await;
        }
        sees(alice, &call, Some(Phase::Held)).await;
        does(alice, Service::RetrieveCall { call: at(&call, alice) }).await;
        sees(alice, &call, Some(Phase::Talking)).await;

        // The node that serves Alice is killed, and the other one continues.
        pair.kill(1);
        for user in &users {
            user.refresh().await.expect("the dialog answers");
        }
        let asked = Service::ConsultationCall { existing: at(&call, alice), consulted: carol.line(), correlator: None };
        let second = does(alice, asked).await.expect("a call").call;
        sees(carol, &second, Some(Phase::Alerting)).await;
        assert!(carol.answer(&second).await.unwrap().is_done());
        sees(alice, &second, Some(Phase::Talking)).await;
        does(alice, Service::TransferCall { held: at(&call, alice), active: at(&second, alice) }).await;
        for gone in [&call, &second] {
            sees(alice, gone, None).await;
        }
        sees(bob, &call, Some(Phase::Talking)).await;
        sees(carol, &call, Some(Phase::Talking)).await;
        assert!(bob.hang_up(&call).await.unwrap().is_done());
        sees(carol, &call, None).await;

        assert_eq!(identities(&users), were, "no user has signed in again");
        for user in &users {
            let grave: Vec<_> = user.violations().into_iter().filter(|one| !one.is_explained_by_takeover()).collect();
            assert_eq!(grave, [], "{}", user.name());
        }
        for id in 1..=2 {
            assert_eq!(pair.count_logged(id, "cannot be read"), 0, "node {id} could not read an event");
        }
        pair.stop();
    });
}
