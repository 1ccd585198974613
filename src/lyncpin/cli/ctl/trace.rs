//! `lyncpin ctl trace`: shows one user's SIP and CSTA live, as a ladder diagram or JSON, and writes a capture file.

use std::io::{BufRead, BufWriter, Read, Write};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use lyncpin_config::create_private;
use lyncpin_node::trace::{Capture, Direction, Line, LineKind};
use lyncpin_protocol::text::counted;

use super::Failed;
use super::call::Call;
use crate::cli::duration;
use crate::gateway::routes::trace::{TRACE_S_MAX, TraceRequest};

/// Longest line: a message with the longest body, escaped.
const LINE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Width of a column with an arrow, in characters.
const WIDE: usize = 40;

/// Follow one user's SIP and CSTA live, numbers masked.
#[derive(Debug, Args)]
pub struct Trace {
    /// The user's mail address, SIP address or its part before the @, a Line URI, a number or a phone.
    #[arg(value_name = "USER|LINE")]
    pub who: String,
    /// Show unmasked numbers instead of their last two digits.
    #[arg(long)]
    pub show_numbers: bool,
    /// Show whole messages under their arrows.
    #[arg(long)]
    pub full: bool,
    /// Duration of the trace, e.g. 90s, 10m, 2h; at most 4h.
    #[arg(long = "for", value_name = "TIME", default_value = "10m", value_parser = duration::parse)]
    pub length: Duration,
    /// Also write the SIP messages to this file, for tshark, Wireshark or sngrep.
    #[arg(long, value_name = "FILE")]
    pub pcap: Option<PathBuf>,
}

impl Trace {
    pub(super) fn run(&self, call: &Call, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        let for_s = self.length.as_secs();
        if for_s > TRACE_S_MAX {
            return Err(Failed::Reason(format!("expected --for of at most {} hours", TRACE_S_MAX / 3_600)));
        }
        let mut capture = None;
        if let Some(path) = &self.pcap {
            let unwritable = |error: std::io::Error| Failed::Reason(format!("{}: {error}", path.display()));
            let file = create_private(path).map_err(unwritable)?;
            capture = Some(Capture::begin(BufWriter::new(file)).map_err(unwritable)?);
        }

        let request = TraceRequest { who: self.who.clone(), shows_numbers: self.show_numbers, for_s };
        // Cannot fail: every field can be serialized.
        let request = serde_json::to_vec(&request).unwrap_or_default();
        let mut lines = call.stream("/api/v1/trace", &request)?;
        let mut text = String::new();
        loop {
            text.clear();
            let read =
                lines.by_ref().take(LINE_BYTES_MAX).read_line(&mut text).map_err(|error| stream_ended(&error))?;
            if read == 0 {
                return Err(Failed::Reason("the node has ended the trace; check that it is running".to_owned()));
            }
            // An empty line is only a keep-alive of the node.
            if text.trim().is_empty() {
                continue;
            }
            let line: Line = super::read(serde_json::from_str(&text).unwrap_or_default())?;
            if let Some(capture) = &mut capture {
                capture.take(&line)?;
            }
            if as_json {
                out.write_all(text.as_bytes())?;
            } else {
                self.show(&line, out)?;
            }
            out.flush()?;
            if matches!(line.kind, LineKind::Ended { .. }) {
                return Ok(());
            }
        }
    }

    fn show(&self, line: &Line, out: &mut impl Write) -> Result<(), Failed> {
        let at = time(line.at_us);
        match &line.kind {
            LineKind::Begun { node, users, devices, served_by, shows_numbers, ends_in_s } => {
                let list = |items: &[String]| if items.is_empty() { "-".to_owned() } else { items.join(", ") };
                writeln!(out, "Following {} (phone {}) at {node}", list(users), list(devices))?;
                writeln!(out, "  served by  {}", list(served_by))?;
                if let Some(other) = served_by.iter().find(|server| *server != node) {
                    writeln!(
                        out,
                        "             {node} shows the SIP that passes through it. The messages between {other} and the phone system are shown at {other}: run"
                    )?;
                    writeln!(
                        out,
                        "             `lyncpin ctl trace {}` there, or name its address with --admin",
                        self.who
                    )?;
                }
                writeln!(out, "  numbers    {}", if *shows_numbers { "shown" } else { "masked; --show-numbers" })?;
                writeln!(out, "  ends in    {ends_in_s} s, or with Ctrl-C\n")?;
                writeln!(out, "{:12}  {:WIDE$}  {:WIDE$}", "UTC", "Lync", "Lyncpin")?;
                writeln!(out, "{:12}  {:WIDE$}  {:WIDE$}  phone system", "", "|", "|")?;
            }
            LineKind::Sip { direction, peer, summary, text, .. } => {
                writeln!(out, "{at}  {}|  {peer}", arrow(*direction, true, summary))?;
                self.body(text, out)?;
            }
            LineKind::Cti { direction, link, summary, text } => {
                writeln!(out, "{at}  {:WIDE$}  {}|  {link}", "|", arrow(*direction, false, summary))?;
                self.body(text, out)?;
            }
            LineKind::Lost { count } => {
                writeln!(out, "{at}  ... {} lost: they arrived too fast", counted(count, "line"))?
            }
            LineKind::Ended { why: reason } => writeln!(out, "{at}  the trace has ended: {reason}")?,
        }
        Ok(())
    }

    fn body(&self, text: &str, out: &mut impl Write) -> Result<(), Failed> {
        if self.full && !text.is_empty() {
            for line in text.lines() {
                writeln!(out, "              {line}")?;
            }
            writeln!(out)?;
        }
        Ok(())
    }
}

fn stream_ended(error: &std::io::Error) -> Failed {
    Failed::Reason(format!("the trace was interrupted: {error}"))
}

/// `|-- INFO MakeCall ------------>`, as wide as a column. Towards the phone system, `Out` points right; towards Lync
/// it points left.
fn arrow(direction: Direction, is_towards_lync: bool, summary: &str) -> String {
    let is_to_the_right = (direction == Direction::In) == is_towards_lync;
    let room = WIDE - 5;
    let summary = match summary.char_indices().nth(room) {
        None => summary.to_owned(),
        Some(_) => summary.chars().take(room - 1).chain(['…']).collect(),
    };
    let dashes = "-".repeat(room - summary.chars().count());
    if is_to_the_right { format!("|-- {summary} {dashes}->") } else { format!("|<- {summary} {dashes}--") }
}

/// Time of day in UTC.
fn time(at_us: u64) -> String {
    let ms = at_us / 1_000 % 86_400_000;
    let (h, m, s) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60);
    format!("{h:02}:{m:02}:{s:02}.{:03}", ms % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(kind: LineKind) -> String {
        let trace = Trace { who: "alice".into(), show_numbers: false, full: false, length: Duration::ZERO, pcap: None };
        let mut out = Vec::new();
        // 1970-01-02, 10:11:06.123
        trace.show(&Line { at_us: (86_400 + 36_666) * 1_000_000 + 123_999, kind }, &mut out).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn arrows_point_where_the_message_goes() {
        let sip = |direction, summary: &str| {
            let peer = "192.0.2.10:49152".parse().unwrap();
            let (summary, text) = (summary.to_owned(), String::new());
            shown(LineKind::Sip { direction, flow: 1, local: None, peer, is_secure: true, summary, text })
        };
        let cti = |direction| {
            shown(LineKind::Cti { direction, link: "cm1".into(), summary: "MakeCall".into(), text: String::new() })
        };
        let long = "200 OK to INVITE RequestSystemStatusResponse";
        let towards_lync =
            [sip(Direction::In, "INFO MakeCall"), sip(Direction::Out, "200 OK to INFO"), sip(Direction::Out, long)];
        let lines = [towards_lync.concat(), cti(Direction::Out), cti(Direction::In)].concat();
        let expected = "\
10:11:06.123  |-- INFO MakeCall ----------------------->|  192.0.2.10:49152
10:11:06.123  |<- 200 OK to INFO -----------------------|  192.0.2.10:49152
10:11:06.123  |<- 200 OK to INVITE RequestSystemStat… --|  192.0.2.10:49152
10:11:06.123  |                                         |-- MakeCall ---------------------------->|  cm1
10:11:06.123  |                                         |<- MakeCall -----------------------------|  cm1
";
        assert_eq!(lines, expected, "\n{lines}");
    }
}
