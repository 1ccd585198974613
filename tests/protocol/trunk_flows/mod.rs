//! Calls between Lync and phone systems as transcripts. Each file under `tests/scripts/trunk/` has one or several,
//! which begin with `> new`. Two phone systems, `pbx1` and `pbx2`, and a Mediation Server, `lync`, follow RFC 3261 by
//! themselves where no decision is needed: see `trunk_flows/phone.rs`.
//!
//! Lines that begin with `> ` are inputs, lines that begin with `< ` the expected outputs, in this order:
//!
//! ```text
//! > new [setting = value]            a new gateway, with a setting of [trunk]
//! > lync calls NUMBER [Header: value | ... || body]      an INVITE that begins a call
//! > pbx1 180 [as TAG] [to METHOD] [headers || body]      answers the newest request; several tags: several phones
//! > lync ack | cancel [headers || body]                  for the own INVITE
//! > lync bye | invite | update | prack | info | refer | options [in N] [headers || body]   in the newest dialog, or in dialog N;
//!                                                      `{N}` in a Refer-To names dialog N
//! > pbx1 silent | pbx1 gone          answers nothing by itself | our last request to it cannot be delivered
//! > lync tls    > plan key = value | ...    > show Header ...    the peer has TLS | another [dial_plan] | more headers
//! > pbx1 password USER PASSWORD      the gateway's account at this peer
//! > wait MS    > resume    > end     time | takeover with the loss of all messages on their way | an administrator
//! ```
//!
//! An output line has the start line, the CSeq, and the headers that matter. The gateway's tags are numbered in the
//! order in which they appear in responses: each dialog with a caller has its own. In a body, `\n` ends a line.
//!
//! `LYNCPIN_BLESS=1 cargo test --test protocol trunk_flows` writes the `< ` lines again: read the difference before you keep it.

mod claims;
mod passwords;
mod phone;
mod property;
mod rig;
mod rules;
mod sdp;
mod standard;
mod takeover;

use std::fmt::Write;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use lyncpin_protocol::sip::Message;
use lyncpin_trunk::machine::Input;

use rig::Rig;

fn play(script: &str) -> String {
    let mut rig = Rig::new("");
    let mut out = String::new();
    for line in script.lines() {
        if line.starts_with("< ") {
            continue;
        }
        writeln!(out, "{line}").expect("a string takes it");
        match line.strip_prefix("> ") {
            Some(new) if new.starts_with("new") => rig = Rig::new(&new[3..]),
            Some(input) => {
                run(&mut rig, &input.replace("\\n", "\r\n"));
                out.push_str(&std::mem::take(&mut rig.transcript));
            }
            None => {}
        }
    }
    out
}

fn run(rig: &mut Rig, input: &str) {
    let (who, description) = input.split_once(' ').unwrap_or((input, ""));
    match who {
        "wait" => return rig.wait(description.parse().expect("milliseconds")),
        "show" => return rig.shown.extend(description.split(' ').map(str::to_owned)),
        "plan" => return rig.set_dial_plan(&description.replace('|', "\n")),
        _ if description == "tls" => return rig.use_tls(who),
        _ if description.starts_with("password ") => return rig.set_account(who, &description["password ".len()..]),
        "resume" => {
            rig.resume();
            return rig.settle();
        }
        "end" => {
            let ids: Vec<String> = rig.calls.keys().cloned().collect();
            ids.iter().for_each(|id| rig.step(id, Input::End, None));
            return rig.settle();
        }
        _ => {}
    }
    let (word, mut rest) = description.split_once(' ').unwrap_or((description, ""));
    let mut option = |name: &str| {
        let (value, after) = rest.strip_prefix(name)?.split_once(' ').unwrap_or((&rest[name.len()..], ""));
        rest = after;
        Some(value.to_owned())
    };
    let (tag, method, dialog) = (option("as "), option("to "), option("in "));
    let phone = rig.phone(who);
    let newest = phone.dialogs.iter().rposition(|dialog| dialog.state != phone::State::Over);
    let at = dialog.map(|at| at.parse().expect("a dialog's number")).or(newest).unwrap_or_default();
    let text = match word {
        "calls" => {
            let (number, rest) = rest.split_once(' ').unwrap_or((rest, ""));
            Some(phone.calls(number, rest))
        }
        "ack" | "cancel" => phone.follows(&word.to_uppercase(), rest),
        "silent" => {
            phone.is_silent = true;
            None
        }
        "gone" => {
            let last = phone.open.pop().expect("a request of ours");
            let head = last
                .headers
                .iter()
                .fold(last.start.clone(), |head, (name, value)| format!("{head}\r\n{name}: {value}"));
            let text = Bytes::from(format!("{head}\r\n\r\n{}", last.body));
            let message = Box::new(Message::parse(&text).expect("as it was sent"));
            let id = rig.calls.keys().next_back().expect("a call").clone();
            rig.step(&id, Input::Undeliverable { message }, None);
            return rig.settle();
        }
        word => match word.parse::<u16>() {
            Ok(status) => {
                let newest = phone.open.last().map(|open| open.method().to_owned());
                let method = method.or(newest).expect("something to answer");
                phone.answers(&method, status, tag.as_deref().unwrap_or("t"), rest)
            }
            Err(_) => {
                let rest = phone.with_dialogs(rest);
                Some(phone.asks(at, &word.to_uppercase(), &rest))
            }
        },
    };
    if let Some(text) = text {
        rig.receive(who, &text);
        rig.settle();
    }
}

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts/trunk");
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .expect("the scripts are there")
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|ext| ext == "txt"))
        .collect();
    files.sort();
    files
}

#[test]
fn transcripts_are_as_written() {
    let is_blessing = std::env::var_os("LYNCPIN_BLESS").is_some();
    let mut wrong = String::new();
    for path in scripts() {
        let script = std::fs::read_to_string(&path).expect("readable");
        let played = play(&script);
        if is_blessing {
            std::fs::write(&path, &played).expect("written");
        } else if let Some((n, (is, expected))) =
            (1..).zip(played.lines().zip(script.lines())).find(|(_, (a, b))| a != b)
        {
            writeln!(wrong, "{}:{n}\n  expected {expected}\n  but got  {is}", path.display()).expect("written");
        } else if played.lines().count() != script.lines().count() {
            writeln!(wrong, "{} has another length", path.display()).expect("written");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}
