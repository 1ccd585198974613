//! The page around the timeline.

use std::fmt::Write;

use super::{escaped, timeline};
use crate::check::{Breach, Finding};
use crate::history::{Done, Entry, EntryKind, FaultChange, History};
use crate::run_result::{Outcome, RunResult};

/// Entries shown before and after the first breach.
const AROUND: usize = 25;
const BREACHES_SHOWN: usize = 4;

const STYLE: &str = include_str!("page.css");

pub fn page(history: &History, result: &RunResult) -> String {
    let (class, label, explanation) = match result.outcome {
        Outcome::Green => ("good", "Green", "Every promise that this run could test was kept.".to_owned()),
        Outcome::Red => {
            let broken = result.findings.iter().filter(|finding| !finding.breaches.is_empty());
            let broken: Vec<String> = broken.map(|finding| format!("“{}”", escaped(&finding.title))).collect();
            ("bad", "Red", format!("Not kept: {}.", broken.join(", ")))
        }
        Outcome::Invalid => ("unsure", "Invalid", "Too little was done to prove anything.".to_owned()),
    };
    let scenario = escaped(&result.scenario);
    let mut page = format!(
        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
         <title>{label}: {scenario}, seed {}</title><style>{STYLE}</style></head><body><main>\
         <p class=\"kicker\">Lyncpin · chaos run</p>\
         <h1><span class=\"badge {class}\">{label}</span> {scenario} <small>seed {}</small></h1><p class=\"lead\">{explanation}</p><p>{}</p>",
        result.seed,
        result.seed,
        summary(history),
    );
    page += "<section><p>A pair of gateways (node 1, node 2) and a witness, which only votes, let users of Lync control desk phones of a \
             PBX. They were broken on purpose while simulated users went on working. Two witnesses that never trust the gateways wrote \
             down what they saw: the users' own programs and the PBX. The promises below were judged from those notes alone.</p></section>";
    page += &tiles(result);
    if !result.invalid.is_empty() {
        let reason: String = result.invalid.iter().map(|reason| format!("<li>{}</li>", escaped(reason))).collect();
        let title = match result.outcome {
            Outcome::Red => "Why the promises that were kept prove little",
            _ => "Why this run proves nothing",
        };
        page += &format!("<section class=\"box unsure\"><h2>{title}</h2><ul>{reason}</ul></section>");
    }
    page += &format!(
        "<section><h2>What happened</h2><div class=\"picture\">{}</div>{LEGEND}</section>",
        timeline::svg(history, result)
    );
    page += &promises(&result.findings);
    page += &pauses(history, result);
    if let Some((finding, breach)) = first_breach(&result.findings) {
        page += &around(history, finding, breach);
    }
    page += &again(history, result);
    page + "</main></body></html>\n"
}

const LEGEND: &str = "<p class=\"legend\"><i class=\"n1\"></i>node 1 <i class=\"n2\"></i>node 2 <i class=\"ok\"></i>done \
    <i class=\"refused\"></i>refused <i class=\"unknown\"></i>unknown <i class=\"pause\"></i>pause <i class=\"fault\"></i>fault \
    <i class=\"breach\"></i>first breach of a promise</p>";

/// The faults of the run, in one sentence.
fn summary(history: &History) -> String {
    let faults: Vec<String> = history
        .faults()
        .iter()
        .map(|fault| {
            let nodes: Vec<String> = fault.nodes.iter().map(u32::to_string).collect();
            let whom = if nodes.is_empty() { String::new() } else { format!(" (node {})", nodes.join(", ")) };
            format!("{}{whom} at {:.1} s", escaped(fault.kind.text()), fault.began_us as f64 / 1e6)
        })
        .collect();
    if faults.is_empty() { String::new() } else { format!("What was done: {}.", faults.join("; ")) }
}

fn tiles(result: &RunResult) -> String {
    let operations = &result.operations;
    let worst = result.recoveries.iter().map(|recovery| recovery.max_ms).max();
    let broken = result.findings.iter().filter(|finding| !finding.breaches.is_empty()).count();
    let tested = result.findings.iter().filter(|finding| finding.observed > 0).count();
    let tiles = [
        (format!("{}", operations.acknowledged), "requests answered".to_owned()),
        (format!("{}/s", operations.per_s), "while things were broken".to_owned()),
        (format!("{}", operations.failed), "refused, and not done".to_owned()),
        (format!("{}", operations.unknown), "without a known end".to_owned()),
        (worst.map_or("–".to_owned(), |ms| format!("{ms} ms")), "longest pause of a user".to_owned()),
        (format!("{broken} of {tested}"), "tested promises broken".to_owned()),
    ];
    let tiles: String = tiles
        .iter()
        .map(|(value, description)| format!("<div><b>{value}</b><span>{description}</span></div>"))
        .collect();
    format!("<section class=\"tiles\">{tiles}</section>")
}

fn promises(findings: &[Finding]) -> String {
    let mut rows = String::new();
    for finding in findings {
        let (class, label) = match (finding.observed, finding.breaches.len()) {
            (_, 1) => ("bad", "broken once".to_owned()),
            (_, 2..) => ("bad", format!("broken {} times", finding.breaches.len())),
            (0, 0) => ("none", "not tested here".to_owned()),
            (_, 0) => ("good", "kept".to_owned()),
        };
        let breaches: String = finding
            .breaches
            .iter()
            .take(BREACHES_SHOWN)
            .map(|breach| {
                format!("<div class=\"why\">{:.3} s: {}</div>", breach.at_us as f64 / 1e6, escaped(&breach.description))
            })
            .collect();
        // Err: writing to a string does not fail.
        let _ = write!(
            rows,
            "<tr><td>{}</td><td>{}{breaches}</td><td class=\"number\">{}</td><td class=\"{class}\">{label}</td></tr>",
            finding.id,
            escaped(&finding.title),
            finding.observed
        );
    }
    format!(
        "<section><h2>The promises</h2><table><thead><tr><th></th><th>promise</th><th class=\"number\">looked at</th><th>result</th>\
         </tr></thead><tbody>{rows}</tbody></table></section>"
    )
}

fn pauses(history: &History, result: &RunResult) -> String {
    if result.recoveries.is_empty() {
        return String::new();
    }
    let mut rows = String::new();
    for recovery in &result.recoveries {
        let goal = recovery.goal_ms.map_or("none promised".to_owned(), |goal| format!("{goal} ms"));
        let limit = recovery.limit_ms.map_or("–".to_owned(), |limit| format!("{limit} ms"));
        let class = match recovery.limit_ms {
            Some(limit) if recovery.max_ms <= limit => "good",
            Some(_) => "bad",
            None => "none",
        };
        // Err: writing to a string does not fail.
        let _ = write!(
            rows,
            "<tr><td>{}</td><td class=\"number\">{:.1} s</td><td class=\"number\">{}</td><td class=\"number\">{}</td>\
             <td class=\"number\">{}</td><td class=\"number\">{}</td><td class=\"number {class}\">{}</td><td class=\"number\">{limit}</td><td class=\"number\">{goal}</td></tr>",
            escaped(recovery.kind.text()),
            recovery.began_us as f64 / 1e6,
            recovery.users,
            recovery.p50_ms,
            recovery.p90_ms,
            recovery.p99_ms,
            recovery.max_ms
        );
    }
    format!(
        "<section><h2>How long users waited</h2><p>The longest time each of {} users, who ask without a pause, had to wait for an answer \
         while a fault lasted, in milliseconds: p50 is the median, max the longest. The goal is for a machine \
         that has nothing else to do; here users may wait {} times as long, and what this machine makes them wait anyhow.</p><table><thead><tr><th>fault</th><th class=\"number\">began</th>\
         <th class=\"number\">users</th><th class=\"number\">p50</th><th class=\"number\">p90</th><th class=\"number\">p99</th>\
         <th class=\"number\">max</th><th class=\"number\">allowed here</th><th class=\"number\">goal</th></tr></thead><tbody>{rows}</tbody></table></section>",
        history.run.probers.len(),
        history.run.slack
    )
}

fn first_breach(findings: &[Finding]) -> Option<(&Finding, &Breach)> {
    let firsts = findings.iter().filter_map(|finding| Some((finding, finding.breaches.first()?)));
    firsts.min_by_key(|(_, breach)| breach.at_us)
}

/// The entries just before and after the first breach.
fn around(history: &History, finding: &Finding, breach: &Breach) -> String {
    let user = breach
        .description
        .split_once("user ")
        .map(|(_, rest)| rest.chars().take_while(char::is_ascii_digit).collect::<String>());
    let is_about = |entry: &&Entry| match user_of(&entry.kind) {
        Some(about) => user.as_deref().is_none_or(|user| user == about),
        None => matches!(
            entry.kind,
            EntryKind::Phase { .. }
                | EntryKind::Process { .. }
                | EntryKind::Health { .. }
                | EntryKind::Leader { .. }
                | EntryKind::Fault { .. }
                | EntryKind::Notice { .. }
                | EntryKind::Alone(_)
                | EntryKind::HealthStatus(_)
        ),
    };
    let reported: Vec<&Entry> = history.entries.iter().filter(is_about).collect();
    let at = reported.partition_point(|entry| entry.at_us < breach.at_us);
    let mut rows = String::new();
    for entry in &reported[at.saturating_sub(AROUND)..(at + AROUND).min(reported.len())] {
        let (who, kind) = sentence(&entry.kind);
        let class = if entry.at_us == breach.at_us { " class=\"here\"" } else { "" };
        // Err: writing to a string does not fail.
        let _ = write!(
            rows,
            "<tr{class}><td class=\"number\">{:.3} s</td><td>{who}</td><td>{}</td></tr>",
            entry.at_us as f64 / 1e6,
            escaped(&kind)
        );
    }
    let whom =
        user.filter(|user| !user.is_empty()).map_or(String::new(), |user| format!(" (user {user} and the nodes)"));
    format!(
        "<section><h2>Around the first breach: {}</h2><p class=\"why\">{:.3} s: {}</p><p>What was seen just before and after{whom}.</p>\
         <table class=\"log\"><tbody>{rows}</tbody></table></section>",
        finding.id,
        breach.at_us as f64 / 1e6,
        escaped(&breach.description)
    )
}

fn user_of(kind: &EntryKind) -> Option<&str> {
    match kind {
        EntryKind::SignedIn { user, .. } | EntryKind::SignedOut { user } | EntryKind::Event { user, .. } => Some(user),
        EntryKind::Broke { user, .. } | EntryKind::PbxEvent { user, .. } => Some(user),
        EntryKind::Operation(operation) => Some(&operation.user),
        EntryKind::PbxRequest(request) => request.user.as_deref(),
        _ => None,
    }
}

/// The observer, and the observation as text.
fn sentence(kind: &EntryKind) -> (&'static str, String) {
    match kind {
        EntryKind::Phase { phase } => ("conductor", format!("phase: {phase:?}")),
        EntryKind::Process { node, incarnation, change } => {
            ("conductor", format!("process of node {node}, incarnation {incarnation}: {change:?}"))
        }
        EntryKind::Health { node, serves } => {
            ("watcher", format!("node {node} {}", if *serves { "serves" } else { "does not serve" }))
        }
        EntryKind::Fault { name, nodes, change, .. } => match change {
            FaultChange::Bit(proof) => ("conductor", format!("{} took effect: {proof}", name.text())),
            change => ("conductor", format!("{} at nodes {nodes:?}: {change:?}", name.text())),
        },
        EntryKind::Leader { node } => {
            ("watcher", node.map_or("no leader is known".to_owned(), |node| format!("node {node} leads the voters")))
        }
        EntryKind::Notice { node, shown, how, .. } => (
            "watcher",
            format!("node {node}: the fault {}: {how}", if *shown { "shows" } else { "is seen to be over" }),
        ),
        EntryKind::SignedIn { user, .. } => ("client", format!("{user} signed in")),
        EntryKind::SignedOut { user } => ("client", format!("{user} signs out")),
        EntryKind::Operation(operation) => {
            let result = match &operation.result {
                Done::Ok => "ok".to_owned(),
                Done::Failed(_, reason) => format!("refused: {reason}"),
                Done::Unknown(reason) => format!("unknown: {reason}"),
            };
            let number = operation.number.as_deref().unwrap_or_default();
            (
                "client",
                format!("{} asked {} {number} (CSeq {}): {result}", operation.user, operation.op, operation.cseq),
            )
        }
        EntryKind::Event { user, event, call, cseq } => {
            ("client", format!("{user} received {event} of call {call} (CSeq {cseq})"))
        }
        EntryKind::Broke { user, detail, .. } => ("client", format!("{user}: the gateway broke a rule: {detail}")),
        EntryKind::PbxRequest(request) => {
            let done = if request.was_done { "done" } else { "refused" };
            (
                "PBX",
                format!("node {} (incarnation {}) sent {}: {done}", request.node, request.incarnation, request.service),
            )
        }
        EntryKind::PbxEvent { user, event, call, .. } => ("PBX", format!("sent to {user}: {event} of call {call}")),
        EntryKind::HealthStatus(seen) => ("operator", seen.to_string()),
        EntryKind::Alone(seen) => ("observer", seen.to_string()),
        other => ("", format!("{other:?}")),
    }
}

fn again(history: &History, result: &RunResult) -> String {
    let options: String = history
        .run
        .options
        .iter()
        .map(|(name, value)| format!("<tr><td>{}</td><td>{}</td></tr>", escaped(name), escaped(value)))
        .collect();
    format!(
        "<section><h2>Again</h2><p>The same faults at the same times, to the same nodes:</p><pre>{}</pre>\
         <table class=\"log\"><tbody>{options}</tbody></table></section>",
        escaped(&result.replay)
    )
}
