//! `lyncpin ctl trace` against a real node: which user's messages it shows, what it hides, and whether other
//! tools can read its capture.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use lyncpin::gateway::api::API;
use lyncpin_http::AdminServer;
use lyncpin_lab::client::Phase;
use lyncpin_node::trace::{Capture, Direction, Line, LineKind};

use crate::support::gateway::{Lab, Plan};
use crate::support::http::{TOKEN, admin_settings};
use crate::support::programs::{Program, require};
use crate::support::wait::until;

const WITHIN: Duration = Duration::from_secs(20);

/// `lyncpin ctl trace`, read line by line on a separate thread.
struct Follower {
    child: Child,
    out: Option<BufReader<ChildStdout>>,
}

impl Drop for Follower {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Follower {
    fn start(api: SocketAddr, arguments: &[&str]) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
        command.args(["ctl", "--admin", &format!("http://{api}"), "trace"]).args(arguments).env("LYNCPIN_TOKEN", TOKEN);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let out = Some(BufReader::new(child.stdout.take().unwrap()));
        Self { child, out }
    }

    /// Reads lines up to the one for which `is_last` is true, and returns them all.
    async fn until(&mut self, is_last: impl Fn(&str) -> bool + Send + 'static) -> Vec<String> {
        let mut out = self.out.take().unwrap();
        let reading = tokio::task::spawn_blocking(move || {
            let mut lines = Vec::new();
            loop {
                let mut line = String::new();
                if out.read_line(&mut line).unwrap() == 0 {
                    return (out, lines, false);
                }
                let is_over = is_last(&line);
                lines.push(line);
                if is_over {
                    return (out, lines, true);
                }
            }
        });
        let (out, lines, is_found) = tokio::time::timeout(WITHIN, reading).await.expect("it comes in time").unwrap();
        self.out = Some(out);
        assert!(is_found, "the trace ended before: {lines:#?}");
        lines
    }
}

fn tool(program: &str, arguments: &[&str]) -> String {
    let run = Command::new(program).args(arguments).output().unwrap();
    assert!(run.status.success(), "{program}: {}", String::from_utf8_lossy(&run.stderr));
    String::from_utf8(run.stdout).unwrap()
}

/// tshark's view of a capture: method, status and Call-ID of each SIP message, and its warnings.
fn decoded(file: &Path) -> (Vec<[String; 3]>, Vec<String>) {
    require(Program::Tshark);
    let file = file.to_str().unwrap();
    let fields = ["-e", "sip.Method", "-e", "sip.Status-Code", "-e", "sip.Call-ID"];
    let checks = ["-o", "tcp.check_checksum:TRUE", "-o", "ip.check_checksum:TRUE"];
    let messages = tool("tshark", &[&["-n", "-r", file, "-Y", "sip", "-T", "fields"], &fields[..]].concat());
    let row = |line: &str| {
        let mut cells = line.split('\t').map(str::to_owned);
        [(); 3].map(|()| cells.next().unwrap_or_default())
    };
    let wrong = "tcp.analysis.flags || tcp.checksum.status == 0 || ip.checksum.status == 0 || _ws.malformed || (tcp.len > 0 && !sip && !tcp.reassembled_in)";
    let against = tool("tshark", &[&["-n", "-2", "-r", file], &checks[..], &["-Y", wrong]].concat());
    (messages.lines().map(row).collect(), against.lines().map(str::to_owned).collect())
}

/// The capture of one user's call.
struct Traced {
    pcap: Vec<u8>,
    sip_messages: usize,
    call_id: String,
}

/// Two tests use one run of the node.
static TRACED: OnceLock<Traced> = OnceLock::new();

#[test]
fn one_users_sip_and_csta_are_followed_and_no_others() {
    TRACED.get_or_init(checked_trace);
}

#[test]
#[ignore = "needs tshark and sngrep"]
fn tshark_and_sngrep_read_the_capture_of_a_call() {
    require(Program::Sngrep);
    let (traced, file) = (TRACED.get_or_init(checked_trace), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(&file, &traced.pcap).unwrap();
    let (messages, against) = decoded(file.path());
    assert_eq!(against, [""; 0], "tshark finds nothing wrong");
    assert_eq!(messages.len(), traced.sip_messages, "each message is decoded as SIP: {messages:#?}");
    assert!(messages.iter().any(|[method, _, _]| method == "BYE"), "{messages:#?}");
    assert!(messages.iter().all(|[.., call_id]| *call_id == traced.call_id), "{messages:#?}");
    let dialogs = tool("sngrep", &["-N", "-I", file.path().to_str().unwrap()]);
    assert!(dialogs.contains("Dialog count: 1"), "{dialogs}");
}

/// Traces one of two users who call, and checks the lines.
fn checked_trace() -> Traced {
    lyncpin::gateway::block_on(async {
        let lab = Lab::start(Plan { users: 3, links: 1, arbiters: 1, sip: "keepalive_s = 0", cti: "" }).await;
        let folder = tempfile::tempdir().unwrap();
        let admin = admin_settings(folder.path());
        let api = AdminServer::start(&API, &admin, lab.gateway.backend(), None).await.unwrap();
        let address = api.addresses()[0];
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("alice.pcap");
        let (alice, other) = (&lab.users[0], &lab.users[1]);

        let mut follower = Follower::start(address, &["user10001", "--json", "--pcap", file.to_str().unwrap()]);
        let first = follower.until(|line| line.contains("begun")).await;
        let LineKind::Begun { users, devices, served_by, shows_numbers, .. } = read(&first[0]).kind else {
            panic!("first")
        };
        assert_eq!((users, devices), (vec!["user10001@contoso.com".to_owned()], vec!["10001".to_owned()]));
        assert_eq!((served_by, shows_numbers), (vec!["node1".to_owned()], false));
        let mut ladder = Follower::start(address, &["10001", "--show-numbers", "--full"]);
        ladder.until(|line| line.contains("  phone system")).await;

        for user in [other, alice] {
            let call = user.make_call("+12065550100").await.unwrap().call().unwrap().call.clone();
            user.until(WITHIN, |view| (view.phase(&call)? == Phase::Talking).then_some(())).await.expect("they talk");
            assert!(user.hang_up(&call).await.unwrap().is_done());
        }
        alice.sign_out().await.unwrap();
        let is_bye = |line: &str| line.contains("200 OK to BYE");
        let lines: Vec<Line> = follower.until(is_bye).await.iter().map(|line| read(line)).collect();
        let mut seen = Vec::new();
        for line in &lines {
            let (direction, summary, text) = match &line.kind {
                LineKind::Sip { direction, summary, text, peer, local, .. } => {
                    assert!(text.contains("user10001@contoso.com"), "hers alone: {text}");
                    assert_eq!(local.unwrap(), lab.gateway.addresses()[0]);
                    assert!(peer.ip().is_loopback() && peer.port() != local.unwrap().port());
                    (direction, format!("sip {summary}"), text)
                }
                LineKind::Cti { direction, link, summary, text } => {
                    assert_eq!(link, "cm0");
                    (direction, format!("cti {summary}"), text)
                }
                other => panic!("{other:?}"),
            };
            assert!(!text.contains("2065550100") && !text.contains("4255551"), "numbers are masked: {text}");
            seen.push(format!("{} {summary}", if *direction == Direction::In { '<' } else { '>' }));
        }
        // The far end may answer the call before the gateway has responded to MakeCall, so these are two sequences.
        let sequences = [
            [
                "< sip INFO MakeCall",
                "> cti MakeCall",
                "< cti MakeCallResponse",
                "> sip 200 OK to INFO MakeCallResponse",
                "> sip INFO EstablishedEvent",
            ],
            [
                "< cti EstablishedEvent",
                "> sip INFO EstablishedEvent",
                "< sip INFO ClearConnection",
                "< sip BYE",
                "> sip 200 OK to BYE",
            ],
        ];
        for sequence in sequences {
            let mut rest = seen.iter();
            assert!(sequence.iter().all(|wanted| rest.any(|line| line == wanted)), "{sequence:?} in {seen:#?}");
        }

        let shown = ladder.until(|line| line.contains("200 OK to BYE")).await.concat();
        assert!(shown.contains("|-- INFO MakeCall --") && shown.contains("|-- MakeCall --"), "{shown}");
        assert!(shown.contains("12065550100"), "asked for, numbers are whole: {shown}");

        // The trace ends with its reader, and no messages are collected any more.
        drop((follower, ladder));
        let node = lab.gateway.node().clone();
        until("no trace runs", || node.tap.traces() == 0 && !node.tap.is_open()).await;

        let sip_messages = lines.iter().filter(|line| matches!(line.kind, LineKind::Sip { .. })).count();
        let traced = Traced { pcap: std::fs::read(file).unwrap(), sip_messages, call_id: alice.call_id().to_string() };
        drop(api);
        lab.gateway.stop().await;
        lab.pbx.stop().await;
        traced
    })
}

/// `[trace] hep`, with a real socket as the collector.
#[test]
fn sip_is_copied_to_the_collector_that_the_configuration_names() {
    lyncpin::gateway::block_on(async {
        let collector = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        collector.set_read_timeout(Some(WITHIN)).unwrap();
        let sip = format!("[trace]\nhep = \"udp://{}\"\n", collector.local_addr().unwrap()).leak();
        let lab = Lab::start(Plan { users: 1, links: 1, arbiters: 1, sip, cti: "" }).await;
        let mut copy = [0; 65_536];
        for begins in ["INVITE sip:", "SIP/2.0 200 OK\r\n", "ACK sip:"] {
            loop {
                let length = collector.recv(&mut copy).unwrap_or_else(|why| panic!("no copy of {begins}: {why}"));
                assert_eq!((&copy[..4], u16::from_be_bytes([copy[4], copy[5]])), (&b"HEP3"[..], length as u16));
                let text = String::from_utf8_lossy(&copy[..length]);
                assert!(!text.contains("142555510001"), "numbers are masked: {text}");
                if text.contains(begins) {
                    break;
                }
            }
        }
        lab.gateway.stop().await;
        lab.pbx.stop().await;
    });
}

fn read(line: &str) -> Line {
    serde_json::from_str(line).unwrap_or_else(|why| panic!("{why}: {line}"))
}

/// If `traces_max` is reached, the next trace is refused with advice.
#[test]
fn traces_are_bounded_and_an_unknown_name_is_reported() {
    lyncpin::gateway::block_on(async {
        let sip = "[trace]\ntraces_max = 1\n";
        let lab = Lab::start(Plan { users: 1, links: 1, arbiters: 1, sip, cti: "" }).await;
        let folder = tempfile::tempdir().unwrap();
        let admin = admin_settings(folder.path());
        let api = AdminServer::start(&API, &admin, lab.gateway.backend(), None).await.unwrap();
        let address = api.addresses()[0];
        let refused = async |arguments: &'static [&'static str]| {
            let run = tokio::task::spawn_blocking(move || {
                let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
                command
                    .args(["ctl", "--admin", &format!("http://{address}"), "trace"])
                    .args(arguments)
                    .env("LYNCPIN_TOKEN", TOKEN)
                    .output()
                    .unwrap()
            });
            let run = tokio::time::timeout(WITHIN, run).await.expect("it ends").unwrap();
            assert!(!run.status.success());
            String::from_utf8(run.stderr).unwrap()
        };
        let output = refused(&["mallory"]).await;
        assert!(output.contains("no user is known as mallory") && output.contains("SIP address"), "{output}");
        let output = refused(&["user10001", "--for", "5h"]).await;
        assert!(output.contains("at most 4 hours"), "{output}");
        let mut follower = Follower::start(address, &["nobody@contoso.com", "--for", "1h"]);
        follower.until(|line| line.contains("  phone system")).await;
        let output = refused(&["user10001"]).await;
        assert!(output.contains("1 traces run already") && output.contains("traces_max"), "{output}");
        // A trace that has ended makes room for another one.
        drop(follower);
        let node = lab.gateway.node().clone();
        until("no trace runs", || node.tap.traces() == 0).await;
        let mut short = Follower::start(address, &["user10001", "--for", "1s"]);
        short.until(|line| line.contains("the trace has ended: its time is over")).await;
        drop(api);
        lab.gateway.stop().await;
        lab.pbx.stop().await;
    });
}

/// Also on the port of SIP over TLS, over IPv6, and with a message that is too large for an IP packet.
#[test]
#[ignore = "needs tshark"]
fn tshark_reads_every_capture_as_sip() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("made.pcap");
    let mut capture = Capture::begin(std::fs::File::create(&file).unwrap()).unwrap();
    let ends = [
        ("192.0.2.31:5061", "192.0.2.10:49152"),
        ("192.0.2.31:5060", "192.0.2.10:49153"),
        ("[2001:db8::31]:5061", "[2001:db8::10]:49154"),
        ("127.0.0.1:35011", "127.0.0.1:49155"),
    ];
    for (flow, (local, peer)) in (1..).zip(ends) {
        for (direction, body_bytes) in [(Direction::In, 10), (Direction::Out, 70_000), (Direction::In, 1)] {
            let start =
                if direction == Direction::In { "INFO sip:rccgw@contoso.com SIP/2.0" } else { "SIP/2.0 200 OK" };
            let text = format!(
                "{start}\r\nVia: SIP/2.0/TLS 192.0.2.10;branch=z9hG4bK1\r\nFrom: <sip:a@contoso.com>;tag=1\r\n\
                 To: <sip:b@contoso.com>;tag=2\r\nCall-ID: {flow}\r\nCSeq: 1 INFO\r\nContent-Type: text/plain\r\n\
                 Content-Length: {body_bytes}\r\n\r\n{}",
                "x".repeat(body_bytes)
            );
            let (local, peer) = (Some(local.parse().unwrap()), peer.parse().unwrap());
            let kind = LineKind::Sip { direction, flow, local, peer, is_secure: true, summary: String::new(), text };
            capture.take(&Line { at_us: 1_700_000_000_000_000 + flow, kind }).unwrap();
        }
    }
    drop(capture);
    let (messages, against) = decoded(&file);
    let expected: Vec<[String; 3]> = (1..=4)
        .flat_map(|flow: u32| {
            [["INFO", ""], ["", "200"], ["INFO", ""]]
                .map(|[method, status]| [method.to_owned(), status.to_owned(), flow.to_string()])
        })
        .collect();
    assert_eq!(messages, expected);
    assert_eq!(against, [""; 0], "tshark finds nothing wrong");
}
