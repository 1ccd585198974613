//! The view of an outside observer: which nodes serve, what the processes use, and whether faults are visible.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use super::observer::{self, Look, Observers};
use super::process::{is_there, uses};
use super::site::Site;
use crate::fault::Kind;
use crate::history::{By, EntryKind, HealthSeen};

/// Interval for reading what the processes use.
const SAMPLE_EVERY_US: u64 = 500_000;
/// Texts in the log by which a node reports a damaged or failed store.
const BAD_STORE: [&str; 5] = ["damaged", "cannot be written", "set aside", "does not fit", "its checksum"];

/// A fault that must become visible. It is watched until its end is visible, too.
struct Expected {
    fault: u32,
    kind: Kind,
    node: u32,
    by: By,
    log_from: u64,
    /// How often a link of the node had come up or gone down when the fault started.
    link_changes: u64,
    is_shown: bool,
    is_healed: bool,
    is_cleared: bool,
}

#[derive(Default)]
pub struct Watch {
    serves: BTreeMap<u32, bool>,
    expected: Vec<Expected>,
    sampled_us: u64,
    /// Nodes that were down since the last fault was registered for them.
    was_away: BTreeSet<u32>,
    leader: Option<u32>,
    health_statuses: BTreeMap<u32, HealthSeen>,
}

impl Watch {
    pub fn serves(&self, node: u32) -> bool {
        self.serves.get(&node).copied().unwrap_or(false)
    }

    pub fn is_survival_promised(&self) -> bool {
        self.health_statuses.values().any(|health| health.promises_survival)
    }

    pub fn expect(&mut self, site: &Site, fault: u32, kind: Kind, nodes: &[u32]) {
        let has_operator = site.observers.is_some();
        let by = |by: &By| match by {
            By::Service => kind.must_show(),
            By::Metrics | By::Api => has_operator && kind.must_show_to_operator(),
        };
        let looks = site.observers.as_ref().map(Observers::looks).unwrap_or_default();
        let nodes = if kind.loses_links() { &[1, 2] } else { nodes };
        // If an earlier fault was never visible, it must not be confused with the next one.
        self.expected.retain(|one| one.is_shown || !one.is_healed || !nodes.contains(&one.node));
        for node in nodes.iter().copied() {
            let link_changes = observer::link_changes(&looks, node).unwrap_or(0);
            self.was_away.remove(&node);
            let log_from = fs::metadata(site.log(node)).map_or(0, |log| log.len());
            for by in [By::Service, By::Metrics, By::Api].into_iter().filter(by) {
                let (is_shown, is_healed, is_cleared) = (false, false, false);
                let expected =
                    Expected { fault, kind, node, by, log_from, link_changes, is_shown, is_healed, is_cleared };
                self.expected.push(expected);
            }
        }
    }

    pub fn healed(&mut self, fault: u32) {
        self.expected.iter_mut().filter(|one| one.fault == fault).for_each(|one| one.is_healed = true);
    }

    /// Records which faults are visible now, and which have visibly ended.
    fn notice(&mut self, site: &Site) {
        if self.expected.iter().all(|one| one.is_cleared) {
            return;
        }
        let looks = site.observers.as_ref().map(Observers::looks).unwrap_or_default();
        let signs = Signs { serves: &self.serves, was_away: &self.was_away, looks };
        for one in &mut self.expected {
            let (fault, node, by) = (one.fault, one.node, one.by);
            if !one.is_shown
                && let Some(how) = one.sign(site, &signs)
            {
                one.is_shown = true;
                site.recorder.add(EntryKind::Notice { fault, node, shown: true, how, by });
            }
            if one.is_shown && one.is_healed && !one.is_cleared && one.is_healthy(site, &signs) {
                one.is_cleared = true;
                site.recorder.add(EntryKind::Notice {
                    fault,
                    node,
                    shown: false,
                    how: "it is healthy again".to_owned(),
                    by,
                });
            }
        }
    }

    fn record_health(&mut self, site: &Site, looks: &BTreeMap<u32, Look>) {
        for node in [1, 2] {
            let shown = looks.get(&node).and_then(|look| look.health.as_ref());
            let seen = shown.map_or(HealthSeen { node, ..HealthSeen::default() }, |shown| shown.seen(node));
            if self.health_statuses.insert(node, seen.clone()).as_ref() != Some(&seen) {
                site.recorder.add(EntryKind::HealthStatus(seen));
            }
        }
    }

    /// Reads the state of all nodes once.
    pub fn look(&mut self, site: &Site) {
        for (node, serves) in (1..).zip(site.doctor.health()) {
            if self.serves.insert(node, serves) != Some(serves) {
                site.recorder.add(EntryKind::Health { node, serves });
            }
            if !serves {
                self.was_away.insert(node);
            }
        }
        for (node, process) in &site.nodes {
            // A witness serves no clients. Only its service manager notices that it is down.
            if !self.serves.contains_key(node) && !is_there(process) {
                self.was_away.insert(*node);
            }
        }
        self.notice(site);
        if let Some(observers) = &site.observers {
            let looks = observers.looks();
            self.record_health(site, &looks);
            let leader = observer::leader(&looks);
            if leader != self.leader {
                self.leader = leader;
                site.recorder.add(EntryKind::Leader { node: leader });
            }
        }
        let now_us = site.recorder.now_us();
        if now_us - self.sampled_us >= SAMPLE_EVERY_US {
            self.sampled_us = now_us;
            for (node, process) in &site.nodes {
                let Some((rss_bytes, files, threads)) = process.pid().and_then(uses) else { continue };
                let log_bytes = fs::metadata(site.log(*node)).map_or(0, |log| log.len());
                site.recorder.add(EntryKind::Sample { node: *node, rss_bytes, files, threads, log_bytes });
            }
        }
    }
}

impl Expected {
    /// How the fault is visible now.
    fn sign(&self, site: &Site, watch: &Signs<'_>) -> Option<String> {
        match self.by {
            By::Metrics => observer::in_metrics(&watch.looks, self.node).or_else(|| {
                // Links may be up again before the next reading.
                let changes = observer::link_changes(&watch.looks, self.node)?;
                (self.kind == Kind::PbxRestart && changes > self.link_changes)
                    .then(|| format!("lyncpin_link_changes_total rose to {changes}"))
            }),
            By::Api => observer::in_api(&watch.looks, self.node),
            By::Service if self.kind.damages_store() => bad_store(site, self.node, self.log_from),
            By::Service if !watch.was_away.contains(&self.node) => None,
            By::Service if watch.serves.contains_key(&self.node) => Some("OPTIONS is not answered with 200".to_owned()),
            By::Service => Some("its process is gone".to_owned()),
        }
    }

    fn is_healthy(&self, site: &Site, watch: &Signs<'_>) -> bool {
        match self.by {
            By::Metrics => observer::in_metrics(&watch.looks, self.node).is_none(),
            By::Api => observer::in_api(&watch.looks, self.node).is_none(),
            By::Service => watch.serves.get(&self.node).copied().unwrap_or_else(|| {
                // A witness serves no clients.
                site.nodes.get(&self.node).is_some_and(is_there)
            }),
        }
    }
}

/// The observations with which faults are detected.
struct Signs<'a> {
    serves: &'a BTreeMap<u32, bool>,
    was_away: &'a BTreeSet<u32>,
    looks: BTreeMap<u32, Look>,
}

/// The log line by which a node reports a damaged store, since the start of the fault.
fn bad_store(site: &Site, node: u32, log_from: u64) -> Option<String> {
    let log = fs::read(site.log(node)).ok()?;
    let text = String::from_utf8_lossy(log.get(log_from as usize..)?);
    text.lines().find(|line| BAD_STORE.iter().any(|word| line.contains(word))).map(|line| format!("its log: {line}"))
}
