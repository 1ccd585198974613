//! `lyncpin up` as a user runs it: its output, the files it leaves, and its exit status.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, ExitStatus, Stdio};

use lyncpin_lab::lines::ControlClient;
use lyncpin_lab::load_generator::{self, LoadGeneratorOptions};
use lyncpin_lab::pbx::{self, PbxLab, PbxOptions};
use lyncpin_lab::process::free_address;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::sync::SemaphorePermit;

use crate::support::http::Request;
use crate::support::load::Load;
use crate::support::pair::Pair;
use crate::support::voters::{FIRST, Phones, device, run};
use crate::support::wait::{WAIT, Wait, accept_if};
use crate::support::{asterisk, signal, size};

const WAIT_FOR_PARTS: Wait = WAIT.every_ms(20).at_most_s(180);
/// Slower than the rate limit of the API.
const WAIT_FOR_PAGE: Wait = WAIT_FOR_PARTS.every_ms(200);
const PHONE: &str = "/api/v1/phone";
const COMMAND: &str = "/api/v1/phone/command";

/// `lyncpin up` with a separate temporary folder.
struct Up {
    child: Child,
    temp: TempDir,
    /// Its output, with the table of parts.
    output: Box<dyn BufRead>,
    /// The output so far.
    text: String,
    _share: SemaphorePermit<'static>,
}

impl Drop for Up {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            eprintln!("{}", self.text);
        }
    }
}

impl Up {
    /// With `--pace wan`, because the voters of a busy machine need longer times.
    fn start(arguments: &str) -> Self {
        let _share = if arguments.contains("--drill") { Load::Alone } else { Load::Demonstration }.reserve();
        let temp = tempfile::tempdir().unwrap();
        let mut child = Command::new(env!("CARGO_BIN_EXE_lyncpin"))
            .args(["up", "--pace", "wan", "--front-ends", "2"])
            .args(arguments.split(' '))
            .env("TMPDIR", temp.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let output: Box<dyn BufRead> = match arguments.contains("--json") {
            true => Box::new(BufReader::new(child.stderr.take().unwrap())),
            false => Box::new(BufReader::new(child.stdout.take().unwrap())),
        };
        Self { child, temp, output, text: String::new(), _share }
    }

    fn type_line(&mut self, line: &str) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    /// Types each command, and waits for the words that it leads to.
    fn converse(&mut self, lines: &[(&str, &str)]) {
        for (typed, happens) in lines {
            self.type_line(typed);
            self.until(happens);
        }
    }

    /// Reads lines until one contains these words, and returns it.
    fn until(&mut self, words: &str) -> String {
        loop {
            let mut line = String::new();
            assert_ne!(self.output.read_line(&mut line).unwrap(), 0, "it ended before it printed {words:?}");
            self.text += &line;
            if line.contains(words) {
                return line;
            }
        }
    }

    fn row(&self, name: &str) -> Vec<&str> {
        let row = self.text.lines().find(|line| line.trim_start().starts_with(name));
        row.expect("a row of the table").split_whitespace().collect()
    }

    /// The process ids in the table.
    fn parts(&self) -> Vec<u32> {
        let parts = ["node1", "node2", "witness", "balancer", "users", "pbx"];
        parts.map(|name| self.row(name)[1].parse().expect("a process id")).to_vec()
    }

    /// The response of a part's control port to one line; `None`: it does not listen.
    fn request(&self, part: &str, line: &str) -> Option<Value> {
        let address = self.row(part).last()?.strip_prefix("tcp://")?;
        let mut port = TcpStream::connect(address).ok()?;
        port.write_all(format!("{line}\n").as_bytes()).ok()?;
        let mut answer = String::new();
        BufReader::new(port).read_line(&mut answer).ok()?;
        serde_json::from_str(&answer).ok()
    }

    fn ended(&mut self) -> ExitStatus {
        let status = WAIT_FOR_PARTS.block_until("it ends", || self.child.try_wait().unwrap());
        // Err: invalid UTF-8, which `lyncpin up` never writes.
        let _ = self.output.read_to_string(&mut self.text);
        status
    }

    /// A test's machine can stand still for seconds, so the warnings of a running pair do not count.
    fn warnings_about_settings(&self) -> Vec<String> {
        let folder = std::fs::read_dir(self.temp.path()).unwrap().next().unwrap().unwrap().path();
        let log = std::fs::read_to_string(folder.join("node1.log")).unwrap();
        let (start, _) = log.split_once("listening for operators").unwrap();
        start.lines().filter(|line| line.contains("WARN")).map(str::to_owned).collect()
    }

    fn left_behind(&self) -> usize {
        std::fs::read_dir(self.temp.path()).unwrap().count()
    }
}

/// A page whose address and sign-in `up` has printed.
struct Page {
    address: SocketAddr,
    token: String,
}

impl Page {
    /// The server of the first address in this text, without a sign-in.
    fn at(text: &str) -> Self {
        Self { address: text.split('/').nth(2).unwrap().parse().unwrap(), token: String::new() }
    }

    /// `line`: "Admin page  URL  name: NAME  password: PASSWORD". `path`: of its sign-in.
    fn sign_in(line: &str, path: &str) -> Self {
        let [_, "page", url, "name:", name, "password:", password] = line.split_whitespace().collect::<Vec<_>>()[..]
        else {
            panic!("{line}")
        };
        let page = Self::at(url);
        page.until_text("/", "<!doctype html>");
        let signed_in = page.until_accepted(path, &json!({ "name": name, "password": password }));
        Self { token: signed_in["token"].as_str().unwrap().to_owned(), ..page }
    }

    /// `Err`: the node is down, or has refused the request.
    fn send(&self, request: Request) -> anyhow::Result<Value> {
        let (status, body) = request.token(&self.token).operator("test").send()?.status_and_json();
        anyhow::ensure!(status == 200, "{status} {body}");
        Ok(body)
    }

    fn post(&self, path: &str, body: &Value) -> anyhow::Result<Value> {
        self.send(Request::new(self.address, "POST", path).json(body))
    }

    fn until_accepted(&self, path: &str, body: &Value) -> Value {
        WAIT_FOR_PAGE.block_until(path, || self.post(path, body))
    }

    fn until_text(&self, path: &str, text: &str) {
        self.until(path, text, |html| html.as_str().unwrap().contains(text));
    }

    /// Polls until the response is as expected, and returns it.
    fn until(&self, path: &str, description: &str, is_expected: impl Fn(&Value) -> bool) -> Value {
        WAIT_FOR_PAGE.block_until(description, || {
            let body = self.send(Request::get(self.address, path))?;
            anyhow::ensure!(is_expected(&body), "{body}");
            anyhow::Ok(body)
        })
    }
}

/// Whether the process runs. One that has ended, but was not waited for, has no command line.
fn runs(pid: &u32) -> bool {
    std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| !line.is_empty())
}

#[test]
fn the_printed_pages_work_and_a_call_survives_the_printed_failures() {
    let mut up = Up::start("--users 4 --calls 1");
    let (admin, phone) = (up.until("Admin page"), up.until("Phone page"));
    assert_eq!(up.text, format!("{admin}{phone}"), "they are the first lines");
    let [crm, webhooks, teams] = ["CRM", "Webhooks", "Teams"].map(|name| Page::at(&up.until(name)));
    let admin = Page::sign_in(&admin, "/api/v1/sign-in");
    let me = admin.until("/api/v1/me", "the account is named", |me| me["name"] == "admin");
    assert_eq!((&me["role"], &me["proof"]), (&json!("administrator"), &json!("password")));
    let pid: u32 = up.until("kill -9 ").split_whitespace().last().unwrap().parse().unwrap();
    up.until("Ctrl-C stops");
    assert_eq!(pid, up.parts()[0]);
    assert_eq!(up.warnings_about_settings(), [""; 0]);

    // The last of Alice's first calls. Her page is still closed.
    webhooks.until_text("/", "+12065550111");
    let phone = Page::sign_in(&phone, "/api/v1/phone/sign-in");
    explore(&phone, &crm);
    pick_up(&phone, &crm);
    use_front_desk(&up, &phone);
    let found = phone.until("/api/v1/phone/directory?search=Carol", "Carol is found", |found| found["total"] == 1);
    phone.until_accepted(COMMAND, &json!({ "do": "call", "number": found["entries"][0]["numbers"][0] }));
    let is_in =
        |state: &'static str| move |phone: &Value| phone["status"] == "ready" && phone["calls"][0]["state"] == state;
    let before = phone.until(PHONE, "Carol answers", is_in("talking"));
    let has_alice = |people: &Value| people.as_array().unwrap().contains(&json!("sip:alice@contoso.com"));
    teams.until("/in-call", "Teams shows Alice in a call", has_alice);

    signal(pid, "KILL");
    up.until("Started node1 again");
    admin.until("/api/v1/sessions?like=alice", "the admin page shows the call", |found| {
        found["sessions"][0]["calls"][0]["names"][0] == "Carol Clark"
    });
    let after = phone.until(PHONE, "the call is still there", is_in("talking"));
    let call = &after["calls"][0]["id"];
    assert_eq!(call, &before["calls"][0]["id"]);
    // The result of a command is unknown while the phone's session moves, so its effect counts.
    phone.until(PHONE, "the call is held", |view| {
        let is_held = is_in("held")(view);
        if !is_held {
            let _ = phone.post(COMMAND, &json!({ "do": "hold", "call": call }));
        }
        is_held
    });

    // The phone is followed at either server, so one of these stops moves its session.
    for (button, action, state) in [("stop-1", "retrieve", "talking"), ("stop-2", "hold", "held")] {
        crm.post("/simulate/start-servers", &Value::Null).unwrap();
        crm.post(&format!("/simulate/{button}"), &Value::Null).unwrap();
        let links = up.request("pbx", r#"{"op":"links"}"#).expect("an answer");
        assert_ne!(links["links"][0]["faults"]["refuses"], links["links"][1]["faults"]["refuses"]);
        up.request("pbx", &json!({ "op": action, "device": "100005" }).to_string()).expect("an answer");
        assert_eq!(&phone.until(PHONE, state, is_in(state))["calls"][0]["id"], call);
    }
    up.request("pbx", r#"{"op":"hangup","device":"100005"}"#).expect("an answer");
    teams.until("/in-call", "her status is cleared", |people| !has_alice(people));
}

/// Alice takes a customer's call from Carol. Leaves no call behind.
fn pick_up(phone: &Page, crm: &Page) {
    crm.post("/simulate/ring-carol", &Value::Null).unwrap();
    let called = |people: &Value| {
        let is_carol = |one: &&Value| one["name"] == "Carol Clark" && one["caller"]["name"] == "Frank Förster";
        people["colleagues"].as_array().unwrap().iter().find(is_carol).cloned()
    };
    let people = phone.until("/api/v1/phone/people", "Carol's phone rings", |people| called(people).is_some());
    phone.until_accepted(COMMAND, &json!({ "do": "pick_up", "number": called(&people).unwrap()["number"] }));
    let is_taken = |view: &Value| view["calls"][0]["state"] == "talking" && view["calls"][0]["name"] == "Frank Förster";
    let view = phone.until(PHONE, "she talks to the customer", is_taken);
    phone.until_accepted(COMMAND, &json!({ "do": "end", "call": view["calls"][0]["id"] }));
    phone.until(PHONE, "she has no call", |view| view["calls"] == json!([]));
}

/// Alice parks a caller, takes that call back, and sends it to her own queue. Leaves no call behind.
fn use_front_desk(up: &Up, phone: &Page) {
    let call_in =
        |state: &str| phone.until(PHONE, state, |view| view["calls"][0]["state"] == state)["calls"][0].clone();
    let is_idle = || drop(phone.until(PHONE, "she has no call", |view| view["calls"] == json!([])));
    let desk_has = |pointer: &str| {
        let has = |people: &Value| people["front_desk"].pointer(pointer).is_some_and(|value| value != false);
        phone.until("/api/v1/phone/people", pointer, has)["front_desk"].pointer(pointer).unwrap().clone()
    };
    let dial = |number: Value| drop(phone.until_accepted(COMMAND, &json!({ "do": "call", "number": number })));
    let transfer = |number: &str| {
        phone.until_accepted(COMMAND, &json!({ "do": "transfer", "call": call_in("talking")["id"], "number": number }));
        is_idle();
    };
    phone.until_accepted(COMMAND, &json!({ "do": "forward", "number": null }));
    dial(desk_has("/queues/0/log_in_number"));
    desk_has("/queues/0/is_logged_in");
    is_idle();
    dial(desk_has("/queues/0/pause_number"));
    desk_has("/queues/0/is_paused");
    is_idle();
    up.request("pbx", r#"{"op":"ring","device":"100005","from":"+12065550111"}"#).expect("an answer");
    phone.until_accepted(COMMAND, &json!({ "do": "answer", "call": call_in("incoming")["id"] }));
    transfer("70");
    assert_eq!(desk_has("/parked/0/caller/name"), "Erin Ellis");
    dial(desk_has("/parked/0/space"));
    transfer("600");
    assert_eq!(desk_has("/queues/0/callers/0/name"), "Erin Ellis");
    dial(desk_has("/queues/0/pause_number"));
    phone.until_accepted(COMMAND, &json!({ "do": "end", "call": call_in("incoming")["id"] }));
    is_idle();
}

/// Looks at Alice's recent calls and colleagues, and uses the CRM. Leaves no call behind.
fn explore(phone: &Page, crm: &Page) {
    let view =
        phone.until(PHONE, "three calls are listed", |view| view["status"] == "ready" && view["recent"][2].is_object());
    let recent = [0, 1, 2].map(|n| [&view["recent"][n]["name"], &view["recent"][n]["result"]]);
    assert_eq!(recent, [["Erin Ellis", "missed"], ["Frank Förster", "answered"], ["Yuki Tanaka", "answered"]]);
    phone.until("/api/v1/phone/people", "colleagues are free and busy", |people| {
        let has = |state: &str| people["colleagues"].as_array().unwrap().iter().any(|person| person["state"] == state);
        has("idle") && has("in_call") && has("do_not_disturb")
    });

    for button in ["voicemail", "ring", "forward"] {
        crm.post(&format!("/simulate/{button}"), &Value::Null).unwrap();
    }
    let view = phone.until(PHONE, "all three are shown", |view| {
        view["has_voicemail"] == true
            && view["calls"][0]["name"] == "Erin Ellis"
            && view.to_string().contains("5550199")
    });
    let link = view["calls"][0]["crm_url"].as_str().unwrap();
    let record = link.strip_prefix(&format!("http://{}", crm.address)).unwrap();
    crm.until_text(record, "<h1>Erin Ellis</h1>");
    crm.until_text(record, &format!("http://{}/#dial=%2B12065550111", phone.address));
    phone.until_accepted(COMMAND, &json!({ "do": "end", "call": view["calls"][0]["id"] }));
    phone.until(PHONE, "the call is declined", |view| view["calls"] == json!([]));
}

#[test]
fn a_drill_keeps_every_promise_and_reports_it_as_json() {
    let mut up = Up::start("--users 30 --calls 2 --drill --json");
    let mut json = String::new();
    up.until("Drill:");
    up.child.stdout.take().unwrap().read_to_string(&mut json).unwrap();
    let status = up.ended();
    let report: Value = serde_json::from_str(&json).unwrap();
    assert!(status.success(), "{json}");
    let expected = json!({
        "users": 30, "users_kept": 30, "sign_ins": 0, "re_invites": 0, "denials": 0, "calls": 2, "calls_kept": 2, "ghosts": 0,
        "unanswered": 0, "breaches": [],
    });
    for (key, value) in expected.as_object().unwrap() {
        assert_eq!(&report[key], value, "{key} {json}");
    }
    assert!(report["users_hit"].as_u64() > Some(0), "{json}");
    let commands = &report["commands"];
    assert!(commands["done"].as_u64() > Some(0), "{json}");
    assert_eq!(
        (&commands["doubled"], &commands["lost"], &commands["done_though_refused"]),
        (&0.into(), &0.into(), &0.into())
    );
    assert!(report["node_back_ms"].is_u64() && report["longest_pause"]["max_ms"].is_u64(), "{json}");
    assert!(report["blind_time"]["p99_ms"].is_u64(), "{json}");
    assert_eq!(up.left_behind(), 0, "{}", up.text);
}

#[test]
fn a_contact_centre_keeps_the_same_promises() {
    let mut up = Up::start("--users 8 --calls 2 --drill --icws");
    assert!(up.ended().success(), "{}", up.text);
    assert_eq!(up.left_behind(), 0, "{}", up.text);
}

#[test]
fn a_drill_keeps_every_promise_without_one_server_of_the_phone_system() {
    let mut up = Up::start("--users 30 --calls 2 --drill --stop-server");
    up.until("one of the phone system's two servers stops");
    assert!(up.ended().success(), "{}", up.text);
}

#[test]
fn lync_shows_who_is_in_a_call() {
    let mut up = Up::start("--users 8 --calls 2 --presence");
    up.until("Lync shows: 4 in a call, 4 available");
    let answer = up.request("pbx", "{\"op\":\"hangup\",\"device\":\"100001\"}").expect("an answer");
    assert_eq!(answer["ok"], true, "{answer}");
    up.until("Lync shows: 2 in a call, 6 available");
}

#[test]
fn calls_between_lync_and_the_phone_system_outlive_a_killed_node() {
    let mut up = Up::start("--users 4 --calls 1 --trunk");
    up.until("Trunk: 6 calls, 0 lost");
    signal(up.parts()[0], "KILL");
    let folder = std::fs::read_dir(up.temp.path()).unwrap().next().expect("its folder").unwrap().path();
    WAIT_FOR_PARTS.block_until("the other node has its calls", || {
        std::fs::read_to_string(folder.join("node2.log")).unwrap().contains("calls of the trunk taken over")
    });
    // Each call that ends or begins changes the line.
    for _ in 0..8 {
        let line = up.until("Trunk: ");
        assert!(line.contains(", 0 lost"), "{line}");
    }
}

#[test]
fn a_drill_that_loses_a_call_fails_and_keeps_the_logs() {
    let mut up = Up::start("--users 8 --calls 1 --drill");
    up.until("Drill:");
    // A user hangs up at the phone meanwhile.
    let answer = up.request("pbx", "{\"op\":\"hangup\",\"device\":\"100001\"}").expect("an answer");
    assert_eq!(answer["ok"], true, "{answer}");
    let status = up.ended();
    assert_eq!(status.code(), Some(1), "{}", up.text);
    let broken: Vec<&str> = up.text.lines().filter(|line| line.trim_start().starts_with("BROKEN")).collect();
    assert!(broken.len() == 1 && broken[0].ends_with("0 of 1"), "{broken:?}");
    assert_eq!(up.left_behind(), 1, "{}", up.text);
}

#[test]
fn a_killed_process_is_started_again() {
    let mut up = Up::start("--users 8 --calls 2");
    up.until("Ctrl-C stops");
    for pid in up.parts() {
        signal(pid, "KILL");
    }
    // Sign-ins need all parts.
    let is_open = |standing: Value| standing["Ok"]["is_open"] == true && standing["Ok"]["signed_in"] == 8;
    WAIT_FOR_PARTS
        .block_until("the users are back", || up.request("users", "{\"op\":\"status\"}").is_some_and(is_open));
    let wrong = up.request("users", "{\"op\":\"wrong_views\",\"within_ms\":30000}").expect("an answer");
    assert_eq!(wrong["Ok"], json!([]));
    assert!(up.parts().iter().all(|pid| !runs(pid)), "they are new ones");
}

#[test]
fn simulated_users_repeat_a_failed_sign_in_and_a_failed_call() {
    run(async {
        let phones = Phones::start(1).await;
        let links = |_| phones.links();
        let pair = Pair::start_with("wan", 2, false, Some((&links, &|number| number.to_string()))).await;
        let control = ControlClient::at(free_address().unwrap());
        tokio::task::spawn_local(load_generator::run(LoadGeneratorOptions {
            gateway: pair.sip[&1],
            nodes: Vec::new(),
            pbx: phones.pbx.control_address().unwrap(),
            control: control.address(),
            users: 2,
            first_extension: FIRST,
            front_ends: 1,
            calls: 1,
        }));
        let until_status = async |words: &str| {
            let status = async || control.request::<Value>(&json!({ "op": "status" })).await.unwrap_or_default();
            let has_words = async || accept_if(status().await, |status| status.to_string().contains(words));
            WAIT_FOR_PARTS.until_async(words, has_words).await
        };
        until_status("cannot sign in").await;
        phones.request(pbx::Request::AddDevices { first: device(1), count: 1 }).await;
        // The caller waits a minute for this phone to ring.
        for _ in 0..size(0, 1) {
            phones.request(pbx::Request::Dnd { device: device(1), on: true }).await;
            until_status("a demo call").await;
            phones.request(pbx::Request::Dnd { device: device(1), on: false }).await;
        }
        assert_eq!(until_status(r#""is_open":true"#).await["Ok"]["signed_in"], 2);
    });
}

#[test]
fn a_node_that_cannot_run_ends_the_start() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("data1"), "a file in the place of its folder").unwrap();
    let mut up = Up::start(&format!("--users 2 --dir {}", folder.path().display()));
    assert_eq!(up.ended().code(), Some(1));
    let error = std::io::read_to_string(up.child.stderr.take().unwrap()).unwrap();
    assert!(error.contains("node1 has exited") && error.contains("see the logs"), "{error}");
}

#[test]
fn every_way_of_ending_it_stops_all_its_processes() {
    // While it serves, in the middle of its start, and killed without a chance to clean up.
    for (name, when, leaves) in [("INT", "Ctrl-C stops", 0), ("TERM", "pbx ", 0), ("KILL", "pbx ", 1)] {
        let mut up = Up::start("--users 4 --calls 1");
        up.until(when);
        let parts = up.parts();
        assert!(parts.iter().any(runs), "{}", up.text);
        signal(up.child.id(), name);
        let status = up.ended();
        assert_eq!(status.success(), name != "KILL", "{name} {status}");
        WAIT_FOR_PARTS.block_until("its processes end", || !parts.iter().any(runs));
        assert_eq!(up.left_behind(), leaves, "{name}");
    }
}

/// A phone system that `up` did not start, as in a trial without Lync.
#[test]
fn a_persons_own_phones_are_controlled_from_the_terminal() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let pbx = runtime.block_on(PbxLab::start(PbxOptions::default())).unwrap();
    let address = pbx.addresses()[0];
    let mut up = Up::start(&format!("--cti csta://{address} --phone 5101 --phone 5102"));
    up.until("Ready:");
    up.until("help, quit");
    up.converse(&[
        ("5101 call 5102", "5102  RINGS: 5101 calls"),
        ("5102 answer", "5101  talks with 5102"),
        ("5101 hold", "5101  holds 5102"),
        ("5101 answer", "5101  not done: there is no such call"),
        ("5101 resume", "5101  talks with 5102"),
        ("5102 end", "5102  free"),
        ("5103 call 5101", "begin with a phone: 5101, 5102"),
    ]);
    up.type_line("quit");
    assert!(up.ended().success());
    assert_eq!(up.left_behind(), 0, "{}", up.text);
}

#[test]
#[ignore = "needs Asterisk and root"]
fn phones_of_a_real_asterisk_are_controlled_from_the_terminal() {
    let asterisk = asterisk::lab(&[]);
    asterisk::lab_command(&asterisk, "phones 5101 2");
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(secret.path(), "lab\n").unwrap();
    let (host, secret) = (&asterisk.hosts[0], secret.path().display());
    let mut up = Up::start(&format!("--cti ami://lyncpin@{host} --password-file {secret} --phone 5101 --phone 5102"));
    up.until("help, quit");
    up.converse(&[
        ("5101 call 5102", "5102  RINGS: 5101 calls"),
        ("5102 answer", "5101  talks with 5102"),
        ("5101 hold", "5101  holds 5102"),
        ("5101 resume", "5101  talks with 5102"),
        ("5102 end", "5102  free"),
    ]);
    up.type_line("quit");
    assert!(up.ended().success());
}

#[test]
fn a_phone_that_the_phone_system_does_not_have_is_named_before_anything_starts() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let pbx = runtime.block_on(PbxLab::start(PbxOptions::default())).unwrap();
    let mut up = Up::start(&format!("--cti csta://{} --phone 5999", pbx.addresses()[0]));
    up.until("it has no phone 5999");
    assert_eq!(up.ended().code(), Some(1));
    assert_eq!(up.left_behind(), 0, "{}", up.text);
}
