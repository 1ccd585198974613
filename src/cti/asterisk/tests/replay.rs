//! Events recorded from an Asterisk 22 with four phones and an outside line, in `tests/samples/asterisk/`.
//!
//! ```text
//! <<< 276      events from Asterisk, 276 ms after the beginning (lines end with CR LF on the wire)
//! ask 4 …      a monitor or a snapshot, with its invoke id
//! told …       an answer or an event, as its session got it
//! again 208    a new connection
//! ```
//!
//! The driver must report exactly the recorded outputs. After an intended change, `LYNCPIN_RECORD=1` writes the new
//! ones into the files; review the difference.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use super::site::Site;
use super::*;

const BEGAN: Timestamp = Timestamp(1_700_000_000_000);

fn describe(output: &Output) -> String {
    let mut text = match output {
        Output::Received(Received::Event(event)) => format!("told [{}] {:?}", event.xref, event.body),
        Output::Received(Received::Answer { invoke_id, outcome }) => format!("told #{} {outcome:?}", invoke_id.0),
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

/// Returns the recorded events with the driver's present output.
fn replayed(recorded: &str) -> String {
    let mut site = Site::new(BEGAN);
    let mut text = String::new();
    let mut lines = recorded.lines().peekable();
    let tell = |text: &mut String, outputs: Vec<Output>| {
        outputs.iter().for_each(|output| writeln!(text, "{}", describe(output)).unwrap());
    };
    while let Some(line) = lines.next() {
        let (kind, rest) = line.split_once(' ').unwrap_or((line, ""));
        if matches!(kind, "<<<" | "again") {
            tell(&mut text, site.wait_until(BEGAN.after_ms(rest.parse().unwrap())));
        }
        if kind != "told" {
            writeln!(text, "{line}").unwrap();
        }
        let outputs = match kind {
            "<<<" => {
                let events: String =
                    std::iter::from_fn(|| lines.next_if(|line| !is_head(line))).flat_map(|line| [line, "\n"]).collect();
                text.push_str(&events);
                site.receive(&events)
            }
            "ask" => {
                let (invoke_id, service) = rest.split_once(' ').unwrap();
                site.request(invoke_id.parse().unwrap(), &serde_json::from_str(service).unwrap())
            }
            "again" => site.log_in(),
            _ => Vec::new(),
        };
        tell(&mut text, outputs);
    }
    tell(&mut text, site.wait_until(site.now.after_ms(3_000)));
    text
}

fn is_head(line: &str) -> bool {
    ["<<< ", "ask ", "told ", "again ", "# "].iter().any(|head| line.starts_with(head))
}

#[test]
fn recorded_events_give_the_recorded_reports() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/samples/asterisk");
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
