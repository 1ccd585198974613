//! Call flows as transcripts: the inputs of a session, and its outputs. Each file under `tests/scripts/session/` is
//! one transcript, or several that each begin with `> new`.
//!
//! Lines that begin with `> ` are inputs. Lines that begin with `< ` are the expected outputs, in this
//! order. `#` comments and empty lines are for the reader. `session_flows/notation.rs` describes how
//! bodies are written. Inputs:
//!
//! ```text
//! > new | rule name=value | client Header: value | ...   a new session; headers that its client always sends
//! > signed in       INVITE, ACK, MonitorStart, link up, no calls: in one line
//! > watch           a session without a client
//! > page            one whose user is signed in to the phone page, with link up, no calls and no settings
//! > assign signed-in USER | lent USER MS | watched USER | unwanted   what the watch is needed for
//! > command ID MS BODY   a command of the page, with this time until its deadline   > sender USER   of the next ones
//! > control         whom the watch serves      > shown   the calls that a page draws from the record
//! > invite [Header: value | ... ||] [body]   the sign-in, and later the re-INVITE; `none` for no body
//! > info BODY       an INFO with the next CSeq     > again info   the last one again, byte for byte; @2: on flow 2
//! > update [headers]   > ack   > bye   > options   > cancel   > method NAME   > cseq N   the CSeq of the next request
//! > answer 200[/cseq] [headers]   the client's response to our last request, or to the one with this CSeq
//! > pbx BODY        the PBX's response to the oldest open service
//! > pbx monitor | calls 4711=alerting ... | call 5202=connected ... calling=5202 called=5101 [correlator=hex]
//!                   `?T7#1=connected` is a party that has only a connection
//! > event NAME call/device caller>called state cause   or in full   an event of the PBX's current monitor
//! > later | late BODY   the oldest open service moves to the end | the one that failed last gets its response
//! > times N LINE    N times, with {n} from 0
//! > stopped         the PBX stops its monitor
//! > lost | silent | unsent   the oldest open service: lost with its link | without a response in time | never sent
//! > link ahead      the link is up, but this session has not been notified yet
//! > link silent     the link is up, but its heartbeats are not answered
//! > link up [few] | link down | missed | undeliverable | retire closed | retire superseded
//! > flow lost       the connection that carried our last requests has ended
//! > wait MS         time passes; every deadline on the way fires
//! > resume          another node takes over: the state is read from the record
//! > restart         the actor restarts on its node, which also routes the requests of open questions again
//! > views           whether the client's view matches the phone system
//! > recorded        whether the last step must be written to the record
//! > batches MS      until `resume`, steps share commits that take this long   > commit   no further input arrives
//! > failures        from now on, the transcript shows each failed command as the history gets it
//! > profile         the product that the session takes its client for
//! ```
//!
//! After every step the session's invariants must hold, and the record must be unchanged by a conversion to JSON and
//! back. One of our CSeq numbers must never be used for two different messages.
//! `LYNCPIN_BLESS=1 cargo test --test protocol session_flows` writes the `< ` lines again: read the difference before
//! you keep it.

mod invariants;
mod newer;
mod notation;
mod property;
mod rig;

use std::fmt::Write;
use std::path::{Path, PathBuf};

use lyncpin_core::dialog::profile::Profile;

use rig::Rig;

fn play(script: &str) -> String {
    let mut rig = Rig::new();
    let mut out = String::new();
    for line in script.lines() {
        if line.starts_with("< ") {
            continue;
        }
        writeln!(out, "{line}").expect("a string takes it");
        match line.strip_prefix("> ") {
            Some("new") => rig = Rig::new(),
            Some(input) => {
                rig.run(input);
                out.push_str(&std::mem::take(&mut rig.transcript));
            }
            None => {}
        }
    }
    out
}

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts/session");
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .expect("the scripts are there")
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|ext| ext == "txt"))
        .collect();
    files.sort();
    files
}

#[test]
fn every_transcript_plays_as_written() {
    let bless = std::env::var_os("LYNCPIN_BLESS").is_some();
    let mut differ = Vec::new();
    let files = scripts();
    assert!(!files.is_empty());
    for path in &files {
        let script = std::fs::read_to_string(path).expect("readable");
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        println!("{name}");
        let Ok(played) = std::panic::catch_unwind(|| play(&script)) else {
            differ.push(format!("{name}: does not play; see above"));
            continue;
        };
        if played == script {
            continue;
        }
        if bless {
            std::fs::write(path, played).expect("writable");
            continue;
        }
        let at = script.lines().zip(played.lines()).position(|(a, b)| a != b).unwrap_or(0);
        differ.push(format!(
            "{name} line {}:\n  written: {}\n  played:  {}",
            at + 1,
            script.lines().nth(at).unwrap_or("(end)"),
            played.lines().nth(at).unwrap_or("(end)")
        ));
    }
    assert!(differ.is_empty(), "{}", differ.join("\n"));
}

#[test]
fn every_product_has_its_transcript() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts/session/17-products.txt");
    let script = std::fs::read_to_string(file).expect("readable");
    for profile in Profile::ALL {
        let line = format!("< profile {}", profile.name());
        assert!(script.lines().any(|transcript| transcript == line), "no transcript of {}", profile.name());
    }
}
