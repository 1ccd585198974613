//! Formats the answers of the admin API as tables.

use std::collections::BTreeSet;
use std::io::{self, Write};

use lyncpin_http::{
    AlertView, CallView, ClusterView, HealthStatus, LinkView, NearestView, NodeView, Readiness, RefusalView, SeenNode,
    ServiceView, SessionView, TakeoverView,
};
use lyncpin_node::clock::now_ms;
use lyncpin_protocol::text::counted;

/// Writes rows below a header. Each column is as wide as its longest cell.
pub fn table(out: &mut impl Write, head: &[&str], rows: &[Vec<String>]) -> io::Result<()> {
    let mut widths: Vec<usize> = head.iter().map(|name| name.len()).collect();
    for row in rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.chars().count().max(*width);
        }
    }
    write_row(out, head.iter().copied(), &widths)?;
    for row in rows {
        write_row(out, row.iter().map(String::as_str), &widths)?;
    }
    Ok(())
}

fn write_row<'c>(out: &mut impl Write, cells: impl Iterator<Item = &'c str>, widths: &[usize]) -> io::Result<()> {
    let padded: Vec<String> = cells.zip(widths).map(|(cell, width)| format!("{cell:width$}")).collect();
    writeln!(out, "  {}", printable(&padded.join("  ")).trim_end())
}

/// Replaces control characters, so that no text of a user controls the terminal.
pub fn printable(text: &str) -> String {
    text.replace(char::is_control, "\u{fffd}")
}

/// `0.9.0+3028f06`, as `--version` prints it.
fn version(node: &NodeView) -> String {
    format!("{}+{}", node.version, node.commit)
}

pub fn status(out: &mut impl Write, node: &NodeView, cluster: Option<&ClusterView>) -> io::Result<()> {
    let health = HealthStatus::new(node, cluster);
    writeln!(out, "{}: {}\n{}\n", health.level.label(), printable(&health.headline), health.message)?;
    let Some(cluster) = cluster else {
        let is = if node.service.as_ref().is_some_and(|service| service.is_starting) { "starts" } else { "is alone" };
        let host = node.host.as_deref().map(|host| format!(" on {}", printable(host))).unwrap_or_default();
        writeln!(out, "{} {is}{host} (version {}, up {})\n", node.name, version(node), duration(node.uptime_s))?;
        table(out, HEAD_ALONE, &[alone(node)])?;
        presence(out, node)?;
        teams(out, node)?;
        trunk(out, node)?;
        backup(out, node)?;
        return problems(out, &node.name, &health.problems);
    };

    writeln!(
        out,
        "Pair {}, epoch {}, feature level {}; seen from {}\n",
        cluster.name, cluster.epoch, cluster.feature_level, node.name
    )?;
    let rows: Vec<Vec<String>> = cluster.nodes.iter().map(|seen| machine_row(cluster, seen)).collect();
    let head =
        ["NODE", "ROLE", "STATE", "LEADS", "LEASE", "SESSIONS", "CALLS", "LINKS", "LAG", "DISK", "VERSION", "UP"];
    table(out, &head, &rows)?;
    writeln!(out)?;
    machines(out, &cluster.nodes)?;
    writeln!(out)?;

    let services = cluster.nodes.iter().filter_map(|node| node.status.as_ref()?.service.as_ref());
    if let Some(last) = services.filter_map(|service| service.last_takeover.as_ref()).max_by_key(|last| last.at_ms) {
        writeln!(out, "{}", takeover(last))?;
    }
    let answering: Vec<&NodeView> = cluster.nodes.iter().flat_map(|node| &node.status).collect();
    for node in &answering {
        let count = node.service.as_ref().map_or(0, |service| service.refused_phones.unmonitored);
        if count > 0 {
            writeln!(out, "Not monitored at {}: {}.", node.name, counted(count, "phone"))?;
        }
    }
    for node in &answering {
        presence(out, node)?;
    }
    for node in &answering {
        teams(out, node)?;
    }
    for node in &answering {
        trunk(out, node)?;
    }
    for node in &answering {
        backup(out, node)?;
    }
    for node in &answering {
        let Some(ServiceView { drain_ended: Some(ended), .. }) = &node.service else { continue };
        let ago = duration(seconds_since(ended.at_ms));
        let reason = &ended.why;
        writeln!(out, "{} takes users again: its drain ended by itself {ago} ago, because {reason}.", node.name)?;
    }

    if let Some(name) = &health.node_to_upgrade {
        writeln!(out, "{name} is drained: upgrade or restart it now.")?;
    } else {
        readiness(out, "a switchover", &cluster.ready_for_switchover)?;
        readiness(out, "an upgrade", &cluster.ready_for_upgrade)?;
    }
    problems(out, "the pair", &health.problems)
}

/// One machine in the first table of the status.
fn machine_row(cluster: &ClusterView, seen: &SeenNode) -> Vec<String> {
    let view = seen.status.as_ref();
    let voter = view.and_then(|view| view.voter.as_ref());
    let service = view.and_then(|view| view.service.as_ref());
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    vec![
        name(seen),
        seen.role.clone(),
        state(seen),
        if cluster.leader == Some(seen.id) { "leader" } else { "" }.to_owned(),
        or_dash(voter.map(|voter| if voter.may_act { "yes" } else { "NO" }.to_owned())),
        or_dash(service.map(|service| service.sessions.to_string())),
        or_dash(service.map(|service| service.calls.to_string())),
        or_dash(service.map(|service| format!("{}/{}", service.links_up, service.links))),
        or_dash(seen.lag.map(|lag| lag.to_string())),
        or_dash(voter.map(|voter| bytes(voter.disk_bytes))),
        or_dash(view.map(version)),
        or_dash(view.map(|view| duration(view.uptime_s))),
    ]
}

fn state(node: &SeenNode) -> String {
    let Some(view) = &node.status else { return "no answer".to_owned() };
    let Some(service) = &view.service else { return "votes".to_owned() };
    match service {
        ServiceView { is_stopping: true, .. } => "stopping".to_owned(),
        ServiceView { is_draining: true, sessions: 0, .. } => "drained".to_owned(),
        ServiceView { is_draining: true, .. } => "draining".to_owned(),
        ServiceView { is_ready: true, .. } => "serves".to_owned(),
        _ => service.not_ready.join(", "),
    }
}

fn name(node: &SeenNode) -> String {
    if node.is_witness() { node.role.clone() } else { node.name.clone() }
}

/// Commands name a machine by its id.
fn machines(out: &mut impl Write, nodes: &[SeenNode]) -> io::Result<()> {
    let row = |node: &SeenNode| {
        let host = node.status.as_ref().and_then(|message| message.host.as_deref()).unwrap_or("-");
        vec![name(node), host.to_owned(), node.address.clone(), node.id.to_string()]
    };
    table(out, &["NODE", "HOST", "ADDRESS", "ID"], &Vec::from_iter(nodes.iter().map(row)))
}

fn up_or_down(name: &str, is_up: bool) -> String {
    format!("{name} ({})", if is_up { "up" } else { "DOWN" })
}

/// "node1 synchronises the presence of 40 people with pool01 (up)." Nothing, if another node does that.
fn presence(out: &mut impl Write, node: &NodeView) -> io::Result<()> {
    let Some(ServiceView { presence: Some(presence), .. }) = &node.service else { return Ok(()) };
    if !presence.works_here {
        return Ok(());
    }
    let pools: Vec<String> = presence.pools.iter().map(|pool| up_or_down(&pool.name, pool.is_up)).collect();
    let count = presence.people;
    let people = if count == 1 { "person" } else { "people" };
    writeln!(out, "{} synchronises the presence of {count} {people} with {}.", node.name, pools.join(", "))
}

fn teams(out: &mut impl Write, node: &NodeView) -> io::Result<()> {
    let people = node.service.as_ref().map(|service| service.without_teams_account.join(", ")).unwrap_or_default();
    if people.is_empty() {
        return Ok(());
    }
    writeln!(
        out,
        "Entra ID has no account for these people, so Teams does not show their calls: {}",
        printable(&people)
    )
}

/// "node1 handles 12 calls between Lync and the phone systems: med01 (up), pbx1 (DOWN)."
fn trunk(out: &mut impl Write, node: &NodeView) -> io::Result<()> {
    let Some(ServiceView { trunk: Some(trunk), .. }) = &node.service else { return Ok(()) };
    let peers: Vec<String> = trunk.peers.iter().map(|peer| up_or_down(&peer.name, peer.is_up)).collect();
    writeln!(
        out,
        "{} handles {} between Lync and the phone systems: {}.",
        node.name,
        counted(trunk.calls, "call"),
        peers.join(", ")
    )
}

fn backup(out: &mut impl Write, node: &NodeView) -> io::Result<()> {
    let Some(ServiceView { backup: Some(backups), .. }) = &node.service else { return Ok(()) };
    let (name, folder) = (&node.name, &backups.folder);
    match backups.newest_at_ms.map(|at_ms| duration(seconds_since(at_ms))) {
        Some(age) => writeln!(out, "The newest backup of {name} is {age} old, in {folder}."),
        None => writeln!(out, "{name} has no backup yet; it writes one each night to {folder}."),
    }
}

/// Lists the problems that an administrator must fix, with their remedies.
fn problems(out: &mut impl Write, site: &str, problems: &[AlertView]) -> io::Result<()> {
    for AlertView { node, message, remedy, runbook, .. } in problems {
        let whose = node.as_deref().unwrap_or(site);
        writeln!(out, "\nTO FIX at {whose}: {}\n  -> {}", printable(message), printable(remedy))?;
        if let Some(entry) = runbook {
            writeln!(out, "     More steps: {entry}")?;
        }
    }
    Ok(())
}

/// Describes the last takeover or switchover of all nodes.
fn takeover(last: &TakeoverView) -> String {
    let from = last.from.as_deref().unwrap_or("A node");
    let ago = duration(seconds_since(last.at_ms));
    let TakeoverView { to, moved, gap_ms, .. } = last;
    let moved = counted(moved, "session");
    if last.is_planned {
        format!("{from} gave {moved} to {to} {ago} ago; the longest pause was {gap_ms} ms.")
    } else {
        format!("{from} was lost {ago} ago; {to} took over {moved} within {gap_ms} ms.")
    }
}

fn readiness(out: &mut impl Write, description: &str, readiness: &Readiness) -> io::Result<()> {
    if readiness.is_so {
        return writeln!(out, "Ready for {description}.");
    }
    writeln!(out, "NOT ready for {description}:")?;
    for reason in &readiness.reasons {
        writeln!(out, "  - {reason}")?;
    }
    Ok(())
}

const HEAD_ALONE: &[&str] = &["STATE", "SESSIONS", "CALLS", "LINKS", "CONNECTIONS"];

fn alone(node: &NodeView) -> Vec<String> {
    let Some(service) = &node.service else { return Vec::new() };
    let state = if service.is_ready { "serves".to_owned() } else { service.not_ready.join(", ") };
    let links = format!("{}/{}", service.links_up, service.links);
    vec![state, service.sessions.to_string(), service.calls.to_string(), links, service.flows.to_string()]
}

/// "connected with 5102 for 4 min"
fn call(call: &CallView) -> String {
    let mut parties = Vec::new();
    for (at, party) in call.with.iter().enumerate() {
        let number = party.split(";phone-context=").next().unwrap_or_default();
        parties.push(match call.names.get(at) {
            Some(name) if !name.is_empty() => format!("{name} ({number})"),
            _ => number.to_owned(),
        });
    }
    let with = if parties.is_empty() { String::new() } else { format!(" with {}", parties.join(" and ")) };
    let length = call.since_ms.map(|at_ms| format!(" for {}", duration(seconds_since(at_ms)))).unwrap_or_default();
    format!("{}{with}{length}", call.state)
}

fn seconds_since(at_ms: u64) -> u64 {
    now_ms().saturating_sub(at_ms) / 1_000
}

fn session_row(session: &SessionView) -> Vec<String> {
    vec![
        session.user.clone(),
        session.device.clone(),
        session.line.clone(),
        session.node.clone(),
        session.link.clone(),
        session.client.clone(),
        match &session.problem {
            Some(problem) => problem.clone(),
            None if session.is_out_of_service => "out of service".to_owned(),
            None => "in service".to_owned(),
        },
        if session.calls.is_empty() {
            "-".to_owned()
        } else {
            session.calls.iter().map(call).collect::<Vec<_>>().join(", ")
        },
    ]
}

pub fn sessions(out: &mut impl Write, sessions: &[SessionView], total: usize) -> io::Result<()> {
    let rows: Vec<Vec<String>> = sessions.iter().map(session_row).collect();
    table(out, &["USER", "PHONE", "LINE", "NODE", "LINK", "CLIENT", "STATE", "CALLS"], &rows)?;
    writeln!(out, "\n{} of {}", sessions.len(), counted(total, "session"))
}

fn link_row(link: &LinkView) -> Vec<String> {
    vec![
        link.name.clone(),
        link.address.clone(),
        if link.is_silent { "silent".to_owned() } else { link.state.clone() },
        link.sessions.to_string(),
        link.monitors.to_string(),
        link.recovering.to_string(),
        link.outstanding.to_string(),
        link.heartbeat_rtt_ms.map_or_else(|| "-".to_owned(), |ms| format!("{ms} ms")),
        link.generation.to_string(),
        match &link.last_error {
            Some(error) if link.state != "up" => error.clone(),
            _ => link.unreadable.clone().unwrap_or_default(),
        },
    ]
}

pub fn links(out: &mut impl Write, links: &[LinkView]) -> io::Result<()> {
    let rows: Vec<Vec<String>> = links.iter().map(link_row).collect();
    let head =
        ["LINK", "ADDRESS", "STATE", "SESSIONS", "MONITORS", "RECOVERING", "OPEN", "HEARTBEAT", "TRIES", "ERROR"];
    table(out, &head, &rows)
}

/// One row for each user, with the newest refusal.
pub fn refusals(out: &mut impl Write, refusals: &[RefusalView]) -> io::Result<()> {
    if refusals.is_empty() {
        return writeln!(out, "No sign-in was refused since these nodes started.");
    }
    let mut users = BTreeSet::new();
    let mut rows = Vec::new();
    for refusal in refusals {
        if users.insert(refusal.user.to_lowercase()) {
            rows.push(refusal_row(refusal));
        }
    }
    table(out, &["WHEN", "NODE", "USER", "LINE", "REASON", "CLOSEST MATCH", "WHAT TO DO"], &rows)
}

fn refusal_row(refusal: &RefusalView) -> Vec<String> {
    let or_dash = |text: &str| if text.is_empty() { "-" } else { text }.to_owned();
    let RefusalView { reason, cause, .. } = refusal;
    vec![
        format!("{} ago", duration(seconds_since(refusal.at_ms))),
        refusal.node.clone(),
        or_dash(&refusal.user),
        or_dash(&refusal.line),
        if cause.is_empty() { reason.clone() } else { format!("{reason}: {cause}") },
        refusal.nearest.as_ref().map_or_else(|| "-".to_owned(), nearest),
        if refusal.is_fixed { "fixed; the user can sign in again".to_owned() } else { refusal.remedy.clone() },
    ]
}

/// "tel:+14255550110 at 5110, Anna Beck, in the users file"
fn nearest(entry: &NearestView) -> String {
    let NearestView { user, name, line, device, source } = entry;
    let who = if name.is_empty() { user } else { name };
    format!("{line} at {device}, {who}, in {}", source.name())
}

fn duration(seconds: u64) -> String {
    match seconds {
        0..60 => format!("{seconds} s"),
        60..3_600 => format!("{} min", seconds / 60),
        3_600..86_400 => format!("{} h {} min", seconds / 3_600, seconds % 3_600 / 60),
        _ => format!("{} d {} h", seconds / 86_400, seconds % 86_400 / 3_600),
    }
}

fn bytes(bytes: u64) -> String {
    match bytes {
        0..1_048_576 => format!("{} KiB", bytes / 1_024),
        _ => format!("{} MiB", bytes / 1_048_576),
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::alert::Alert;
    use lyncpin_http::{DrainEndedView, DrainedView};

    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let mut out = Vec::new();
        let rows = [vec!["a".to_owned(), "jürgen".to_owned()], vec!["long cell".to_owned(), String::new()]];
        table(&mut out, &["ONE", "TWO"], &rows).unwrap();
        assert_eq!(String::from_utf8(out).unwrap(), "  ONE        TWO\n  a          jürgen\n  long cell\n");
    }

    #[test]
    fn a_takeover_is_described_in_a_sentence() {
        let now = now_ms();
        let mut last = TakeoverView {
            at_ms: now - 130_000,
            is_planned: false,
            from: Some("node2".to_owned()),
            to: "node1".to_owned(),
            moved: 20,
            stayed: 0,
            gap_ms: 63,
        };
        assert_eq!(takeover(&last), "node2 was lost 2 min ago; node1 took over 20 sessions within 63 ms.");
        last.is_planned = true;
        assert_eq!(takeover(&last), "node2 gave 20 sessions to node1 2 min ago; the longest pause was 63 ms.");
    }

    #[test]
    fn status_names_the_machine_that_may_be_stopped_and_the_faults() {
        let drained = ServiceView { is_draining: true, ..ServiceView::default() };
        let alert = |description: &str| Alert::new(description.to_owned(), format!("{description} broken"), "fix it");
        let ended = DrainEndedView { at_ms: 0, why: "node1 does not answer".into() };
        let back = ServiceView { is_ready: true, drain_ended: Some(ended), ..ServiceView::default() };
        let seen = |id: u64, service: ServiceView, alerts: Vec<Alert>| SeenNode {
            id,
            name: format!("node{id}"),
            role: "data".into(),
            address: String::new(),
            lag: Some(0),
            status: Some(NodeView { name: format!("node{id}"), service: Some(service), alerts, ..NodeView::default() }),
        };
        let cluster = ClusterView {
            nodes: vec![seen(1, drained, vec![alert("users file")]), seen(2, back, Vec::new())],
            drained: Some(DrainedView { can_be_stopped: "node1".into(), served_by: "node2".into() }),
            alerts: vec![alert("pair")],
            spare_failures: 1,
            ..ClusterView::default()
        };
        let mut out = Vec::new();
        status(&mut out, &NodeView::default(), Some(&cluster)).unwrap();
        let text = String::from_utf8(out).unwrap();
        for reported in [
            "node1  data  drained",
            "node1 can be stopped now; node2 serves its users\n",
            "\nnode1 is drained: upgrade or restart it now.\n",
            "\nnode2 takes users again: its drain ended by itself",
            "because node1 does not answer.\n",
            "\nTO FIX at the pair: pair broken\n  -> fix it\n",
            "\nTO FIX at node1: users file broken\n  -> fix it\n",
        ] {
            assert!(text.contains(reported), "{reported}\n{text}");
        }
    }

    #[test]
    fn a_local_number_is_shown_without_its_context() {
        let with = vec!["xxxxx34;phone-context=dialstring".to_owned(), "+1425;ext=5102".to_owned()];
        let view = CallView { state: "connected".into(), with, names: Vec::new(), since_ms: None };
        assert_eq!(call(&view), "connected with xxxxx34 and +1425;ext=5102");
    }

    #[test]
    fn times_and_sizes_read_well() {
        assert_eq!([59, 61, 7_300, 90_000].map(duration), ["59 s", "1 min", "2 h 1 min", "1 d 1 h"]);
        assert_eq!([2_048, 5 << 20].map(bytes), ["2 KiB", "5 MiB"]);
    }
}
