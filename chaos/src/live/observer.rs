//! The view of an operator's tools: `/metrics` and `/api/v1/cluster` of each data node, read ten times a second,
//! and its verdict.
//! The admin API listens on loopback, so a process in the node's namespace reads it. On request it also reads the
//! calls of `/api/v1/sessions`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use clap::Args;
use lyncpin_http::{ClusterView, SeenNode, SessionView};
use lyncpin_lab::views::PhoneCalls;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::network;
use super::shown_verdict::ShownHealth;
use crate::history::Difference;

const ADMIN_ADDRESS: &str = "127.0.0.1:8480";
const EVERY: Duration = Duration::from_millis(100);
/// The observer's time-out, which is as short as that of an impatient scraper.
const PATIENCE: Duration = Duration::from_millis(700);
const BYTES_MAX: u64 = 4 * 1024 * 1024;
/// Older results are ignored.
const FRESH: Duration = Duration::from_secs(3);

/// Reads one admin API, and prints each result as a line.
#[derive(Args, Clone, Debug)]
pub struct ObserverPart {
    #[arg(long, default_value = ADMIN_ADDRESS)]
    address: SocketAddr,
    #[arg(long)]
    token_file: PathBuf,
    /// Print the body of this page once instead.
    #[arg(long)]
    page: Option<String>,
}

/// One reading of an admin API. `None`: there was no response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    pub metrics: Option<Metrics>,
    pub cluster: Option<Cluster>,
    /// The node's clock minus the observer's.
    pub ahead_s: Option<i64>,
    #[serde(rename = "verdict")]
    pub health: Option<ShownHealth>,
}

/// The state of the pair in one node's API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    /// Nodes that do not answer this one, are not ready, or have a link that is down.
    pub unwell: BTreeSet<String>,
    pub leader: Option<String>,
    /// Why no voter may be upgraded now.
    #[serde(default)]
    pub not_ready: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metrics {
    pub is_ready: bool,
    pub voters: u64,
    pub voters_connected: u64,
    pub links_down: u64,
    /// Since the node started.
    pub link_changes: u64,
    /// Whether the node has contact with a quorum.
    pub may_act: bool,
}

impl ObserverPart {
    /// Runs until standard output is closed.
    pub(crate) fn run(&self) -> io::Result<()> {
        let api = Api { address: self.address, token: std::fs::read_to_string(&self.token_file)? };
        if let Some(page) = &self.page {
            return io::stdout().write_all(fetch(&api, page, PATIENCE)?.body.as_bytes());
        }
        let followed = api.clone();
        let health = ShownHealth::follow(move |patience| Ok(fetch(&followed, "/api/v1/health", patience)?.body))?;
        loop {
            let metrics = fetch(&api, "/metrics", PATIENCE).ok();
            let look = Look {
                ahead_s: metrics.as_ref().and_then(|page| Some(page.date_s? - now_s())),
                metrics: metrics.map(|page| Metrics::of(&page.body)),
                cluster: fetch(&api, "/api/v1/cluster", PATIENCE).ok().and_then(|page| Cluster::of(&page.body)),
                health: health.lock().clone(),
            };
            let mut out = io::stdout().lock();
            writeln!(out, "{}", serde_json::to_string(&look)?)?;
            out.flush()?;
            drop(out);
            std::thread::sleep(EVERY);
        }
    }
}

fn now_s() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs() as i64)
}

/// A response with status 200: its `Date`, in seconds since 1970, and its body.
struct Page {
    date_s: Option<i64>,
    body: String,
}

#[derive(Clone)]
struct Api {
    address: SocketAddr,
    token: String,
}

fn fetch(Api { address, token }: &Api, path: &str, patience: Duration) -> io::Result<Page> {
    let mut stream = TcpStream::connect_timeout(address, patience)?;
    stream.set_read_timeout(Some(patience))?;
    // With HTTP/1.0 the body ends with the connection.
    write!(stream, "GET {path} HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n")?;
    let mut text = String::new();
    stream.take(BYTES_MAX).read_to_string(&mut text)?;
    let (head, body) = text.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    match head.split(' ').nth(1) {
        Some("200") => {
            let date = head
                .lines()
                .find_map(|line| line.split_once(": ").filter(|(name, _)| name.eq_ignore_ascii_case("date")));
            Ok(Page { date_s: date.and_then(|(_, date)| seconds(date)), body: body.to_owned() })
        }
        _ => Err(io::Error::other(head.lines().next().unwrap_or_default().to_owned())),
    }
}

/// `Thu, 17 Dec 2026 14:54:11 GMT` (RFC 9110 §5.6.7) in seconds since 1970.
fn seconds(date: &str) -> Option<i64> {
    const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let mut words = date.split([' ', ':']).skip(1);
    let day: i64 = words.next()?.parse().ok()?;
    let name = words.next()?;
    let month = MONTHS.iter().position(|month| *month == name)? as i64;
    let mut number = || words.next()?.parse::<i64>().ok();
    let (year, hour, minute, second) = (number()?, number()?, number()?, number()?);
    // Count years from March, so that a leap day is the last day of its year.
    let (year, month) = if month < 2 { (year - 1, month + 10) } else { (year, month - 2) };
    let days = year * 365 + year / 4 - year / 100 + year / 400 + (month * 153 + 2) / 5 + day - 719_469;
    Some(((days * 24 + hour) * 60 + minute) * 60 + second)
}

impl Metrics {
    fn of(text: &str) -> Self {
        let samples = || text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.rsplit_once(' '));
        let one = |name: &str| samples().find(|(own, _)| *own == name).and_then(|(_, value)| value.parse().ok());
        let is_down = |(name, value): &(&str, &str)| name.starts_with("lyncpin_link_up{") && *value == "0";
        Self {
            is_ready: one("lyncpin_ready") == Some(1),
            voters: one("lyncpin_cluster_voters").unwrap_or_default(),
            voters_connected: one("lyncpin_cluster_voters_connected").unwrap_or_default(),
            links_down: samples().filter(is_down).count() as u64,
            link_changes: samples()
                .filter(|(name, _)| name.starts_with("lyncpin_link_changes_total"))
                .filter_map(|(_, value)| value.parse::<u64>().ok())
                .sum(),
            may_act: one("lyncpin_cluster_may_act") == Some(1),
        }
    }
}

impl Cluster {
    fn of(text: &str) -> Option<Self> {
        let view: ClusterView = serde_json::from_str(text).ok()?;
        let is_healthy = |node: &SeenNode| {
            let service = node.status.as_ref().map(|status| status.service.as_ref());
            // A witness serves no clients.
            service.is_some_and(|service| service.is_none_or(|own| own.is_ready && own.links_down.is_empty()))
        };
        let leader = view.nodes.iter().find(|node| Some(node.id) == view.leader).map(|node| node.name.clone());
        let unwell = view.nodes.iter().filter(|node| !is_healthy(node)).map(|node| node.name.clone()).collect();
        Some(Self { unwell, leader, not_ready: view.ready_for_upgrade.reasons })
    }
}

/// `node2` is node 2.
fn number_of(name: &str) -> Option<u32> {
    name.strip_prefix("node")?.parse().ok()
}

type Looks = BTreeMap<u32, (Instant, Look)>;

/// Observers of the data nodes. Dropping this ends their processes.
pub struct Observers {
    token_file: PathBuf,
    nodes: Vec<u32>,
    children: Vec<Child>,
    looks: Arc<Mutex<Looks>>,
}

impl Drop for Observers {
    fn drop(&mut self) {
        for child in &mut self.children {
            // Err: it has already ended.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

impl Observers {
    /// Starts one in the namespace of each of these nodes.
    pub fn start(nodes: &[u32], token_file: PathBuf) -> io::Result<Self> {
        let mut observers = Self { token_file, nodes: nodes.to_vec(), children: Vec::new(), looks: Arc::default() };
        let own = std::env::current_exe()?;
        for node in nodes.iter().copied() {
            let mut command = Command::new("nsenter");
            command.arg(format!("--net=/run/netns/{}", network::namespace(node))).arg(&own).arg("part-observer");
            command.arg("--token-file").arg(&observers.token_file);
            let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
            let printed = child.stdout.take().map(BufReader::new);
            observers.children.push(child);
            let looks = observers.looks.clone();
            std::thread::Builder::new().name(format!("operator{node}")).spawn(move || {
                for line in printed.into_iter().flat_map(BufRead::lines).map_while(Result::ok) {
                    if let Ok(look) = serde_json::from_str(&line) {
                        looks.lock().insert(node, (Instant::now(), look));
                    }
                }
            })?;
        }
        Ok(observers)
    }

    /// The last reading of each node, without outdated ones.
    pub fn looks(&self) -> BTreeMap<u32, Look> {
        let looks = self.looks.lock();
        looks
            .iter()
            .filter(|(_, (at, _))| at.elapsed() < FRESH)
            .map(|(node, (_, look))| (*node, look.clone()))
            .collect()
    }

    /// The last reading of each node, if it is newer than `since`.
    pub fn looks_since(&self, since: Instant) -> BTreeMap<u32, Look> {
        let looks = self.looks.lock();
        looks.iter().filter(|(_, (at, _))| *at > since).map(|(node, (_, look))| (*node, look.clone())).collect()
    }

    /// The states of each device's calls in the admin API; `None`: no node answers.
    pub async fn calls(&self) -> Option<BTreeMap<String, Vec<String>>> {
        let own = std::env::current_exe().ok()?;
        for node in &self.nodes {
            let mut command = tokio::process::Command::new("nsenter");
            command.arg(format!("--net=/run/netns/{}", network::namespace(*node))).arg(&own);
            command
                .args(["part-observer", "--page", "/api/v1/sessions?max=10000", "--token-file"])
                .arg(&self.token_file);
            let Ok(output) = command.output().await else { continue };
            if let Ok(page) = serde_json::from_slice::<Sessions>(&output.stdout) {
                let calls = page.sessions.into_iter().map(|session| {
                    let states = session.calls.into_iter().map(|call| call.state).collect();
                    (session.device, sorted(states))
                });
                return Some(calls.collect());
            }
        }
        None
    }
}

#[derive(Deserialize)]
struct Sessions {
    sessions: Vec<SessionView>,
}

fn sorted(mut states: Vec<String>) -> Vec<String> {
    states.sort();
    states
}

/// Users for whom the admin API shows other calls than the PBX has.
pub fn differences(
    shown: Option<&BTreeMap<String, Vec<String>>>,
    pbx_calls: &BTreeMap<String, PhoneCalls>,
) -> Vec<Difference> {
    let differ = |(user, calls): (&String, &Vec<String>)| {
        let real = pbx_calls.get(user).into_iter().flat_map(BTreeMap::values);
        let real = sorted(real.map(|state| state.as_str().to_owned()).collect());
        (*calls != real).then(|| Difference {
            user: user.clone(),
            client: real.clone(),
            pbx: real,
            operator: Some(calls.clone()),
        })
    };
    shown.into_iter().flatten().filter_map(differ).collect()
}

/// How often a link of this node has come up or gone down.
pub fn link_changes(looks: &BTreeMap<u32, Look>, node: u32) -> Option<u64> {
    Some(looks.get(&node)?.metrics.as_ref()?.link_changes)
}

/// The clock of this node minus the observer's, in seconds.
pub fn ahead_s(looks: &BTreeMap<u32, Look>, node: u32) -> Option<i64> {
    looks.get(&node)?.ahead_s
}

/// The leader, as reported by a node that has contact with a quorum.
pub fn leader(looks: &BTreeMap<u32, Look>) -> Option<u32> {
    let received = looks.values().filter(|look| look.metrics.as_ref().is_some_and(|metrics| metrics.may_act));
    received.filter_map(|look| number_of(look.cluster.as_ref()?.leader.as_deref()?)).next()
}

/// Why this node looks faulty in `/metrics`; `None`: it looks healthy, or there is no observer.
pub fn in_metrics(looks: &BTreeMap<u32, Look>, node: u32) -> Option<String> {
    if let Some(own) = looks.get(&node) {
        match &own.metrics {
            None => return Some("its /metrics do not answer".to_owned()),
            Some(metrics) if !metrics.is_ready => return Some("lyncpin_ready 0".to_owned()),
            Some(metrics) if metrics.links_down > 0 => return Some("lyncpin_link_up 0".to_owned()),
            Some(_) => {}
        }
    }
    if !looks.is_empty() && looks.values().all(|look| look.metrics.is_none()) {
        return Some("no node's /metrics answer".to_owned());
    }
    looks.iter().find_map(|(other, look)| {
        let Metrics { voters, voters_connected, .. } = look.metrics.as_ref()?;
        (voters_connected < voters)
            .then(|| format!("lyncpin_cluster_voters_connected {voters_connected} of {voters} at node {other}"))
    })
}

/// Why this node looks faulty in the API of any node.
pub fn in_api(looks: &BTreeMap<u32, Look>, node: u32) -> Option<String> {
    let name = format!("node{node}");
    let others = looks.iter().filter(|(other, _)| **other != node);
    let mut reports = others.filter_map(|(other, look)| Some((other, &look.cluster.as_ref()?.unwell)));
    if let Some((other, _)) = reports.find(|(_, unwell)| unwell.contains(&name)) {
        return Some(format!("node {other} reports it as silent or not ready"));
    }
    if !looks.is_empty() && looks.values().all(|look| look.cluster.is_none()) {
        return Some("no node's API answers".to_owned());
    }
    match looks.get(&node).map(|own| &own.cluster) {
        Some(None) => Some("its API does not answer".to_owned()),
        Some(Some(Cluster { unwell, .. })) if !unwell.is_empty() => {
            Some(format!("it reports {unwell:?} as silent or not ready"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::LocalState;

    use super::*;

    const TEXT: &str = "# HELP lyncpin_ready 1: users may come here.\nlyncpin_ready 1\nlyncpin_cluster_voters 3\n\
        lyncpin_cluster_voters_connected 2\nlyncpin_link_up{link=\"cm1\"} 1\nlyncpin_link_up{link=\"cm2\"} 0\n\
        lyncpin_link_changes_total{to=\"up\"} 3\nlyncpin_link_changes_total{to=\"down\"} 1\nlyncpin_cluster_may_act 1\n";

    #[test]
    fn a_page_of_metrics_is_read() {
        let (voters, voters_connected, links_down, link_changes) = (3, 2, 1, 4);
        let wanted = Metrics { is_ready: true, voters, voters_connected, links_down, link_changes, may_act: true };
        assert_eq!(Metrics::of(TEXT), wanted);
    }

    #[test]
    fn the_date_of_an_answer_is_a_time() {
        assert_eq!(seconds("Thu, 01 Jan 1970 00:00:00 GMT"), Some(0));
        assert_eq!(seconds("Sun, 06 Nov 1994 08:49:37 GMT"), Some(784_111_777));
        assert_eq!(seconds("Thu, 29 Feb 2024 23:59:59 GMT"), Some(1_709_251_199));
        assert_eq!(seconds("soon"), None);
    }

    fn look(metrics: Option<Metrics>, unwell: Option<&[&str]>) -> Look {
        let cluster = |names: &[&str]| Cluster {
            unwell: names.iter().map(|name| (*name).to_owned()).collect(),
            leader: Some("node3".to_owned()),
            not_ready: Vec::new(),
        };
        Look { metrics, cluster: unwell.map(cluster), ahead_s: Some(0), health: None }
    }

    fn well() -> Metrics {
        Metrics { is_ready: true, voters: 3, voters_connected: 3, links_down: 0, link_changes: 2, may_act: true }
    }

    #[test]
    fn a_node_that_is_gone_shows_on_itself_and_on_the_other_one() {
        let both = BTreeMap::from([(1, look(Some(well()), Some(&[]))), (2, look(Some(well()), Some(&[])))]);
        assert_eq!((in_metrics(&both, 1), in_api(&both, 1)), (None, None));
        let gone = Metrics { voters_connected: 2, ..well() };
        let one = BTreeMap::from([(1, Look::default()), (2, look(Some(gone), Some(&["node1"])))]);
        assert!(in_metrics(&one, 1).is_some_and(|why| why.contains("do not answer")));
        assert!(
            in_metrics(&one, 3).is_some_and(|why| why.contains("2 of 3 at node 2")),
            "the witness has no admin API here"
        );
        let none = BTreeMap::from([(1, Look::default()), (2, Look::default())]);
        assert!(in_metrics(&none, 3).is_some() && in_api(&none, 3).is_some(), "no node is left to report it");
        assert!(in_api(&one, 1).is_some_and(|why| why.contains("node 2 reports")));
    }

    #[test]
    fn only_nodes_with_a_quorum_report_the_leader() {
        let cut_off = Metrics { may_act: false, ..well() };
        assert_eq!(leader(&BTreeMap::from([(1, look(Some(cut_off.clone()), Some(&[])))])), None);
        let both = BTreeMap::from([(1, look(Some(cut_off), Some(&[]))), (2, look(Some(well()), Some(&[])))]);
        assert_eq!(leader(&both), Some(3));
    }

    #[test]
    fn a_call_that_the_operator_alone_is_shown_is_a_difference() {
        let calls = |states: &[&str]| states.iter().map(|state| (*state).to_owned()).collect::<Vec<_>>();
        let shown = BTreeMap::from([("10001".to_owned(), calls(&["connected", "hold"]))]);
        let real = |states: &[LocalState]| {
            let calls = states.iter().map(|state| (format!("call {}", state.as_str()), *state));
            BTreeMap::from([("10001".to_owned(), calls.collect())])
        };
        assert_eq!(differences(Some(&shown), &real(&[LocalState::Hold, LocalState::Connected])), []);
        assert_eq!(
            differences(Some(&shown), &real(&[LocalState::Hold]))[0].operator,
            Some(calls(&["connected", "hold"]))
        );
    }
}
