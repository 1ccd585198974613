//! Conversations recorded from an Asterisk 22 with four phones and an outside line, in `tests/samples/asterisk/`.
//!
//! ```text
//! <<< 276      bytes from Asterisk, 276 ms after the beginning (lines end with CR LF on the wire)
//! >>> 276      what the driver wrote
//! ask 4 …      a service, with its ticket
//! told …       an answer or an event, as its session got it
//! ping 208     the link asks for the status; "again" is a new connection
//! ```
//!
//! The test replays the services and Asterisk's lines. The driver must write exactly the recorded bytes and
//! outputs. After an intended change, `LYNCPIN_RECORD=1` writes the new output into the files; review the
//! difference.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use super::*;
use crate::config::AstDb;

const BEGAN: Moment = Moment(1_700_000_000_000);

fn shown(output: &Output) -> String {
    let mut text = match output {
        Output::Received(Received::Event(event)) => format!("told [{}] {:?}", event.xref, event.body),
        Output::Received(Received::Answer { ticket, outcome }) => format!("told #{} {outcome:?}", ticket.0),
        other => format!("told {other:?}"),
    };
    for (long, short) in [
        ("ConnectionId { call: ", "{"),
        ("ConnectionListItem { new: Some(", "("),
        (", device: \"", " at \""),
        ("Device(\"", "(\""),
        ("last_redirection: NotRequired, ", ""),
        ("secondary: None, ", ""),
        (", old: None", ""),
    ] {
        text = text.replace(long, short);
    }
    text
}

/// The same conversation with the driver's present output.
fn replayed(recorded: &str) -> String {
    let link = Cti { address: "ami://lyncpin@pbx".parse().unwrap(), astdb: AstDb::freepbx(), ..Cti::default() };
    let mut driver = AsteriskDriver::new(&link, &Secret::new("lab"));
    driver.connected();
    let (mut text, mut now) = (String::new(), BEGAN);
    let request = |text: &mut String, outputs: Vec<Output>, now: Moment| {
        for output in outputs {
            match output {
                Output::Write(bytes) | Output::WriteFor { bytes, .. } => {
                    let bytes = String::from_utf8(bytes).unwrap().replace("\r\n", "\n");
                    write!(text, ">>> {}\n{bytes}", now.ms_from(BEGAN)).unwrap();
                }
                other => writeln!(text, "{}", shown(&other)).unwrap(),
            }
        }
    };
    let outputs = driver.send_own(LinkRequest::Login, now).unwrap();
    request(&mut text, outputs, now);
    let mut lines = recorded.lines().peekable();
    while let Some(line) = lines.next() {
        let (kind, rest) = line.split_once(' ').unwrap_or((line, ""));
        let until = match kind {
            "<<<" | "at" | "ping" | "again" => BEGAN.after_ms(rest.parse().unwrap()),
            _ => now,
        };
        while let Some(at) = driver.deadline().filter(|at| *at <= until) {
            now = at.max(now);
            let outputs = driver.tick(now).unwrap();
            request(&mut text, outputs, now);
        }
        now = until;
        let outputs = match kind {
            "<<<" => {
                let mut bytes = String::new();
                while let Some(line) = lines.next_if(|line| !is_head(line)) {
                    bytes.push_str(line);
                    bytes.push_str("\r\n");
                }
                write!(text, "{line}\n{}", bytes.replace("\r\n", "\n")).unwrap();
                driver.received(bytes.as_bytes(), now).unwrap()
            }
            "ask" => {
                let (ticket, service) = rest.split_once(' ').unwrap();
                writeln!(text, "{line}").unwrap();
                let service: Service = serde_json::from_str(service).unwrap();
                driver.send(Ticket(ticket.parse().unwrap()), &service, now).unwrap()
            }
            "ping" | "again" => {
                writeln!(text, "{line}").unwrap();
                if kind == "again" {
                    driver.connected();
                }
                driver.send_own(if kind == "again" { LinkRequest::Login } else { LinkRequest::AskStatus }, now).unwrap()
            }
            "at" | "#" => {
                writeln!(text, "{line}").unwrap();
                Vec::new()
            }
            _ => Vec::new(),
        };
        request(&mut text, outputs, now);
    }
    // Services and events end within seconds. The survey of the phones goes on.
    while let Some(at) = driver.deadline().filter(|at| *at < now.after_ms(9_000)) {
        let outputs = driver.tick(at).unwrap();
        request(&mut text, outputs, at);
    }
    text
}

fn is_head(line: &str) -> bool {
    ["<<< ", ">>> ", "ask ", "told ", "at ", "ping ", "again ", "# "].iter().any(|head| line.starts_with(head))
}

#[test]
fn recorded_conversations_are_understood_as_they_were() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples/asterisk");
    let mut files: Vec<_> = fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()).collect();
    files.sort();
    assert!(!files.is_empty());
    for file in files {
        let recorded = fs::read_to_string(&file).unwrap();
        let now = replayed(&recorded);
        if std::env::var_os("LYNCPIN_RECORD").is_some() {
            fs::write(&file, now).unwrap();
            continue;
        }
        let first = recorded.lines().zip(now.lines()).position(|(one, other)| one != other);
        let at = first.unwrap_or(recorded.lines().count().min(now.lines().count()));
        let line = |text: &str| text.lines().nth(at).unwrap_or("(the end)").to_owned();
        let name = file.file_name().unwrap().to_string_lossy().into_owned();
        assert!(recorded == now, "{name}:{}\nrecorded {}\n     now {}", at + 1, line(&recorded), line(&now));
    }
}
