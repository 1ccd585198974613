//! `lyncpin ctl history`: what happened on all nodes.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use lyncpin_node::clock::utc;
use lyncpin_node::history::{Kind, now_ms};

use super::{Call, Failed, escaped, print_json, read, table};
use crate::cli::duration;
use crate::gateway::routes::history::{HistoryEntryView, HistoryView};

/// List what happened on all nodes: refused sign-ins, sessions, calls, failovers, changes by administrators.
#[derive(Debug, Args)]
pub struct History {
    /// Only entries whose user, administrator or phone contains this text, or that show this name.
    like: Option<String>,
    /// Only these kinds, separated by commas.
    #[arg(long, value_name = "KINDS", value_parser = kinds)]
    kind: Option<String>,
    /// Only entries since this time, e.g. 24h.
    #[arg(long, value_name = "TIME", value_parser = duration::parse)]
    since: Option<Duration>,
    /// Maximum number of entries to list.
    #[arg(long, default_value_t = 50)]
    max: usize,
    /// Print a table for a spreadsheet, with up to 100,000 entries.
    #[arg(long, conflicts_with = "max")]
    csv: bool,
}

/// `--kind` names a kind of entry that does not exist.
#[derive(Debug, thiserror::Error)]
#[error("there is no kind {name}; expected some of {}", Kind::ALL.map(Kind::name).join(","))]
struct KindError {
    name: String,
}

fn kinds(text: &str) -> Result<String, KindError> {
    let all = Kind::ALL.map(Kind::name);
    match text.split(',').find(|name| !all.contains(name)) {
        Some(name) => Err(KindError { name: name.to_owned() }),
        None => Ok(text.to_owned()),
    }
}

impl History {
    pub(super) fn run(&self, call: &Call, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        let since_ms = self.since.map_or(0, |since| now_ms().saturating_sub(since.as_millis() as u64));
        let like = escaped(self.like.as_deref().unwrap_or_default());
        let kind = self.kind.as_deref().unwrap_or_default();
        let query = format!("like={like}&kind={kind}&since_ms={since_ms}");
        if self.csv {
            return Ok(out.write_all(&call.bytes(&format!("/api/v1/history.csv?{query}"))?)?);
        }
        let found = call.get(&format!("/api/v1/history?{query}&max={}", self.max))?;
        if as_json {
            return print_json(out, &found);
        }
        let HistoryView { entries, has_more, missing } = read(found)?;
        table(out, &["TIME (UTC)", "NODE", "KIND", "WHO", "WHAT"], &entries.iter().map(row).collect::<Vec<_>>())?;
        if has_more {
            writeln!(out, "\nThere is more: --max, or --csv for a spreadsheet")?;
        }
        for missing in missing {
            writeln!(out, "\n{} is missing: {}", missing.node, missing.why)?;
        }
        Ok(())
    }
}

fn row(entry: &HistoryEntryView) -> Vec<String> {
    let address = entry.user.trim_start_matches("sip:");
    let who = match (entry.by.as_str(), entry.user_name.as_str()) {
        ("", "") => address.to_owned(),
        ("", name) => format!("{name} ({address})"),
        (by, _) => by.to_owned(),
    };
    // The text of a call or of a session's end already has its reason.
    let reason = if matches!(entry.kind, Kind::Call | Kind::Session) { "" } else { &entry.reason };
    let parts = [&entry.message, reason, &entry.name, &entry.number];
    let parts: Vec<&str> = parts.into_iter().filter(|text| !text.is_empty()).collect();
    vec![utc(entry.at_ms), entry.node.clone(), entry.kind.name().to_owned(), who, parts.join(", ")]
}
