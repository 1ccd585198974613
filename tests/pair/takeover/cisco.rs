//! A pair in front of Cisco CUCM: each node has the bridge of `deploy/cisco`, and a test double replaces CUCM.
//! `tests/systems` has the usual calls and failovers. These tests add a shared line, a killed bridge, a transfer after
//! a failover, and the choice among the phones that CUCM lists.

use std::cell::RefCell;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use lyncpin_lab::client::{Phase, RccUser};
use lyncpin_lab::process::free_address;
use lyncpin_protocol::csta::{ConnectionId, Service};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{all_sign_in, identities, talk};
use crate::admin::rig::PASSWORD;
use crate::support::http::send_request;
use crate::support::pair::{self, Beside, PATIENCE, Pair, until};
use crate::support::programs::{Program, require};
use crate::support::users::{have_their_dialogs, sees};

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
    port: String,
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
    /// Each phone is its name, `=` and its lines.
    fn start(phones: impl IntoIterator<Item = String>) -> Self {
        require(Program::CiscoBridge);
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("password"), "secret\n").unwrap();
        let mut cucm = Command::new("java")
            .args(["-cp", &format!("{JARS}/cucm-double.jar"), "lyncpin.cucm.Cucm"])
            .args(phones)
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
        tokio::task::spawn_local(keep_running(folder.path().to_owned(), port.clone(), bridges.clone()));
        Self { cucm, port, bridges, folder }
    }

    /// A pair with four users, when both links are up.
    async fn pair(&self, device: &dyn Fn(usize) -> String, beside: Beside) -> Pair {
        let cti = |id: u32| {
            format!(
                "[[cti]]\nname = \"cm\"\naddress = \"csta+unix://{}\"\nbackoff_min_ms = 50\n\
                 backoff_max_ms = 500\nrequest_timeout_ms = 15000\n",
                socket(self.folder.path(), id).display()
            )
        };
        let pair = Pair::start_beside("wan", 4, false, Some((&cti, device)), beside).await;
        for id in 1..=2 {
            until("the link is up", || pair.count_logged(id, "link up") > 0).await;
        }
        pair
    }

    /// Sends a command to the CUCM double, and returns its answer.
    fn does(&self, command: &[&str]) -> String {
        let mut desk = TcpStream::connect(format!("127.0.0.1:{}", self.port)).unwrap();
        writeln!(desk, "0\t{}", command.join("\t")).unwrap();
        let answer = BufReader::new(desk).lines().next().unwrap().unwrap();
        answer.strip_prefix("0\tok\t").unwrap_or_else(|| panic!("{command:?}: {answer}")).to_owned()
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

fn at(call: &str, user: &RccUser) -> ConnectionId {
    ConnectionId::new(call, user.line())
}

async fn does(user: &RccUser, service: Service) -> Option<ConnectionId> {
    let reply = user.invoke(service).await.unwrap();
    assert!(reply.is_done(), "{:?}", reply.refusal());
    reply.call().cloned()
}

#[test]
#[ignore = "needs Java and the built Cisco bridge"]
fn a_cisco_call_outlives_the_bridge_and_the_node() {
    pair::run(async {
        let phones = (10_001..10_005).map(|n| format!("{}={}", phone(n), number(n)));
        let cisco = Cisco::start(phones);
        let mut pair = cisco.pair(&device, Beside::default()).await;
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

        // So it is when CTIManager fails, although the library ends the call.
        cisco.does(&["stop-ctimanager"]);
        let cleared = alice.until(PATIENCE, |view| view.phase(&call).is_none().then_some(()));
        let is_back = until("the links are up again", || (1..=2).all(|id| pair.count_logged(id, "link up") > 2));
        tokio::select! {
            biased;
            _ = cleared => panic!("the client has lost the call"),
            () = is_back => {}
        }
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

        have_their_dialogs(&users, &were);
        for id in 1..=2 {
            assert_eq!(pair.count_logged(id, "cannot be read"), 0, "node {id} could not read an event");
        }
        pair.stop();
    });
}

/// The phone page of one person, at one node.
struct Page {
    at: SocketAddr,
    token: String,
}

impl Page {
    /// The offered phones; the one in use has a star.
    async fn phones(&self) -> Vec<String> {
        let (status, all) = send_request(self.at, &self.token, "GET", "/api/v1/phone/appearances", Value::Null).await;
        assert_eq!(status, 200, "{all}");
        let name = |one: &Value| {
            let star = if one["is_chosen"] == true { "*" } else { "" };
            format!("{star}{}", one["choice"]["device"].as_str().unwrap())
        };
        all.as_array().unwrap().iter().map(name).collect()
    }

    async fn choose(&self, user: &RccUser, device: &str) -> (u16, Value) {
        let choice = json!({ "line": user.line(), "device": device });
        send_request(self.at, &self.token, "PUT", "/api/v1/phone/appearance", choice).await
    }
}

/// An outside call is answered at this phone of the number 10001. Returns when the client shows it as its own.
async fn talks_at(cisco: &Cisco, user: &RccUser, phone: &str) -> String {
    let call = cisco.does(&["call-from-outside", "96155550100", "+16155550100", "10001"]);
    cisco.does(&["answer", &call, "10001;", phone]);
    sees(user, &format!("1-{call}"), Some(Phase::Talking)).await;
    format!("1-{call}")
}

async fn hangs_up(user: &RccUser, call: &str) {
    let reply = user.hang_up(call).await.unwrap();
    assert!(reply.is_done(), "{:?}", reply.refusal());
    sees(user, call, None).await;
}

#[test]
#[ignore = "needs Java and the built Cisco bridge"]
fn a_cisco_user_chooses_a_phone_of_their_number_and_keeps_it_through_a_takeover_and_a_swap() {
    pair::run(async {
        // Dave's phone has Alice's number on its second button.
        let phones = ["CSFALICE=10001", "SEPDESK=10001", "SEPDAVE=10004,10001", "SEPBOB=10002"];
        let cisco = Cisco::start(phones.map(str::to_owned));
        let pages = [1, 2].map(|id| (id, free_address().unwrap()));
        let links = pages.map(|(id, at)| (id, format!("[phone_page]\nlisten = [\"tcp://{at}\"]\n"))).into();
        let device = |n: usize| if n == DAVE { "10001;device=SEPDAVE".to_owned() } else { n.to_string() };
        let mut pair = cisco.pair(&device, Beside { links, ..Beside::default() }).await;
        let users = pair.users(4, 1).await;
        all_sign_in(&users).await;
        let were = identities(&users);
        let alice = &users[0];
        let account = json!({ "name": "alice", "role": "user", "password": PASSWORD, "user": pair::account(0).user });
        assert_eq!(send_request(pair.admin_address(1), "", "POST", "/api/v1/accounts", account).await.0, 200);
        let credentials = json!({ "name": "alice", "password": PASSWORD });
        let (_, signed_in) = send_request(pages[0].1, "", "POST", "/api/v1/phone/sign-in", credentials).await;
        let mut page = Page { at: pages[0].1, token: signed_in["token"].as_str().unwrap().to_owned() };

        // The number is enough, and means the desk phone.
        assert_eq!(page.phones().await, ["*10001;phone=SEPDESK", "10001;phone=SEPDAVE", "10001;phone=CSFALICE"]);
        hangs_up(alice, &talks_at(&cisco, alice, "SEPDESK").await).await;

        for (device, reason) in [
            ("10001;phone=SEPBOB", "not one of yours"),
            ("10002;phone=SEPBOB", "not one of yours"),
            ("10001;device=SEPBOB", "not one of yours"),
            ("10001;phone=SEPDAVE", "another person is signed in"),
        ] {
            let (status, reply) = page.choose(alice, device).await;
            assert!(status != 200 && reply.to_string().contains(reason), "{device}: {status} {reply}");
        }
        assert_eq!(page.choose(alice, "10001;phone=CSFALICE").await.0, 200);
        let call = talks_at(&cisco, alice, "CSFALICE").await;

        pair.kill(1);
        page.at = pages[1].1;
        alice.refresh().await.expect("the dialog answers");
        hangs_up(alice, &call).await;
        assert_eq!(page.phones().await, ["10001;phone=SEPDESK", "10001;phone=SEPDAVE", "*10001;phone=CSFALICE"]);

        // The chosen phone is deleted, and the desk phone is swapped.
        cisco.does(&["add-line", "SEPNEW", "10001;"]);
        cisco.does(&["remove-phone", "SEPDESK"]);
        cisco.does(&["remove-phone", "CSFALICE"]);
        hangs_up(alice, &talks_at(&cisco, alice, "SEPNEW").await).await;
        assert_eq!(page.phones().await, ["*10001;phone=SEPNEW", "10001;phone=SEPDAVE"]);

        assert_eq!(identities(&users), were, "no user has signed in again");
        pair.stop();
    });
}
