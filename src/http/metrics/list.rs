//! The metrics of the core. Names end in their unit, counters in `_total`.

use lyncpin_core::alert::{AlertKind, Tag};
use lyncpin_core::dialog::profile::Profile;
use lyncpin_core::dialog::refusal::Refusal;
use lyncpin_core::session::effect::EndReason;

use super::Kind::{Counter, Gauge};
use super::{Metric, Sample, Scrape};
use crate::view::health::HealthStatus;
use crate::view::{ClusterView, ServiceView, VoterView};

pub(crate) const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_build_info",
        kind: Gauge,
        help: "Always 1. The label `version` is the installed version.",
        samples: |scrape| vec![Sample::labelled("version", &scrape.node.version, 1)],
    },
    Metric {
        name: "lyncpin_up_seconds",
        kind: Gauge,
        help: "Time since this process started.",
        samples: |scrape| vec![Sample::new(scrape.node.uptime_s)],
    },
    Metric {
        name: "lyncpin_verdict_level",
        kind: Gauge,
        help: "The health status of the whole pair, as this machine sees it: 0 is OK, 1 a warning, 2 critical.",
        samples: |scrape| vec![Sample::new(HealthStatus::new(&scrape.node, scrape.cluster.as_ref()).level as u64)],
    },
    Metric {
        name: "lyncpin_ready",
        kind: Gauge,
        help: "1 if this node accepts users. A witness does not report it.",
        samples: |scrape| service_sample(scrape, |_| u64::from(scrape.is_ready)),
    },
    Metric {
        name: "lyncpin_serves_alone",
        kind: Gauge,
        help: "1 if this node has no quorum and serves alone. It is not ready then.",
        samples: |scrape| service_sample(scrape, |service| u64::from(service.serves_alone)),
    },
    Metric {
        name: "lyncpin_sessions",
        kind: Gauge,
        help: "Sessions that this node serves: Lync clients, people at the phone page, and watched phones.",
        samples: |scrape| service_sample(scrape, |service| service.sessions as u64),
    },
    Metric {
        name: "lyncpin_calls",
        kind: Gauge,
        help: "Calls in this node's sessions. A call between two of them counts once.",
        samples: |scrape| service_sample(scrape, |service| service.calls as u64),
    },
    Metric {
        name: "lyncpin_phones_unmonitored",
        kind: Gauge,
        help: "Phones of this node's sessions that wait for their monitor. Their calls are not shown meanwhile.",
        samples: |scrape| service_sample(scrape, |service| service.refused_phones.unmonitored as u64),
    },
    Metric {
        name: "lyncpin_flows",
        kind: Gauge,
        help: "SIP connections.",
        samples: |scrape| service_sample(scrape, |service| service.flows as u64),
    },
    Metric {
        name: "lyncpin_draining",
        kind: Gauge,
        help: "1 while this node is drained.",
        samples: |scrape| service_sample(scrape, |service| u64::from(service.is_draining)),
    },
    Metric {
        name: "lyncpin_input_broken",
        kind: Gauge,
        help: "Files, directories and steps of a user's way that do not work, by `input`.",
        samples: |scrape| {
            let broken = |input: AlertKind| scrape.node.alerts.iter().filter(|alert| alert.is(input)).count();
            let inputs = AlertKind::ALL.iter().filter(|kind| kind.tags().contains(&Tag::Input));
            inputs.map(|input| Sample::labelled("input", input.code(), broken(*input) as u64)).collect()
        },
    },
    Metric {
        name: "lyncpin_open_files",
        kind: Gauge,
        help: "File descriptors in use; each connection takes one.",
        samples: |scrape| vec![Sample::new(scrape.figures.files.open)],
    },
    Metric {
        name: "lyncpin_open_files_max",
        kind: Gauge,
        help: "Limit of file descriptors.",
        samples: |scrape| vec![Sample::new(scrape.figures.files.open_max)],
    },
    Metric {
        name: "lyncpin_sign_ins_total",
        kind: Counter,
        help: "Sign-ins, by the product of the `client`.",
        samples: |scrape| counted(scrape, "sign_in", "client", &Profile::ALL.map(Profile::name)),
    },
    Metric {
        name: "lyncpin_sign_in_refusals_total",
        kind: Counter,
        help: "Refused sign-ins, by `reason`.",
        samples: |scrape| {
            let mut reasons = Refusal::ALL.map(Refusal::name).to_vec();
            reasons.extend(["bad_request", "draining", "full"]);
            counted(scrape, "sign_in_refused", "reason", &reasons)
        },
    },
    Metric {
        name: "lyncpin_services_total",
        kind: Counter,
        help: "Requests of users, by `service` and `outcome`. With refused_here, the phone system was not asked.",
        samples: |scrape| {
            let services = scrape.figures.services.iter();
            services
                .map(|(service, outcome, count)| Sample::labelled("service", service, *count).and("outcome", outcome))
                .collect()
        },
    },
    Metric {
        name: "lyncpin_events_total",
        kind: Counter,
        help: "Events of the phone system that were delivered to sessions.",
        samples: |scrape| service_sample(scrape, |_| scrape.figures.events),
    },
    Metric {
        name: "lyncpin_session_restarts_total",
        kind: Counter,
        help: "Sessions that crashed and were restarted from their records.",
        samples: |scrape| service_sample(scrape, |_| value(scrape, "session", "died")),
    },
    Metric {
        name: "lyncpin_sessions_parked_total",
        kind: Counter,
        help: "Inputs that crashed a session three times and are refused since.",
        samples: |scrape| service_sample(scrape, |_| value(scrape, "session", "parked")),
    },
    Metric {
        name: "lyncpin_session_happenings_total",
        kind: Counter,
        help: "Other events of sessions, by `kind`, such as taken_over, given_up, not_committed and monitor_failed.",
        samples: |scrape| {
            let all = counted(scrape, "session", "kind", &["taken_over", "given_up", "not_committed"]);
            let has_its_own =
                |sample: &Sample| sample.labels.iter().any(|(_, kind)| kind == "died" || kind == "parked");
            all.into_iter().filter(|sample| !has_its_own(sample)).collect()
        },
    },
    Metric {
        name: "lyncpin_session_ends_total",
        kind: Counter,
        help: "Sessions that ended, by `reason`.",
        samples: |scrape| counted(scrape, "session_end", "reason", &EndReason::ALL.map(EndReason::name)),
    },
    Metric {
        name: "lyncpin_handovers_total",
        kind: Counter,
        help: "Sessions moved by a drain, a switchover or a lost phone system, by `way`: given, taken or kept.",
        samples: |scrape| counted(scrape, "handover", "way", &["given", "taken", "kept"]),
    },
    Metric {
        name: "lyncpin_takeovers_total",
        kind: Counter,
        help: "Failovers in which this node took over a failed node's sessions.",
        samples: |scrape| service_sample(scrape, |_| value(scrape, "takeover", "begun")),
    },
    Metric {
        name: "lyncpin_takeover_last_seconds",
        kind: Gauge,
        help: "Duration of the last failover, until every session had begun here. 0 if this process has had none.",
        samples: |scrape| {
            let mut samples = service_sample(scrape, |_| scrape.figures.takeover_last_ms);
            for sample in &mut samples {
                sample.value /= 1_000.0;
            }
            samples
        },
    },
    Metric {
        name: "lyncpin_flow_ends_total",
        kind: Counter,
        help: "SIP connections that ended, by `reason`.",
        samples: |scrape| counted(scrape, "flow_end", "reason", FLOW_ENDS),
    },
    Metric {
        name: "lyncpin_connects_total",
        kind: Counter,
        help: "Attempts to connect to a front end, with the `outcome` failed.",
        samples: |scrape| counted(scrape, "connect", "outcome", &["failed"]),
    },
    Metric {
        name: "lyncpin_sip_messages_total",
        kind: Counter,
        help: "Received SIP requests and responses, and refusals without a quorum, by `kind`.",
        samples: |scrape| counted(scrape, "sip", "kind", &["requests", "responses", "no_quorum"]),
    },
    Metric {
        name: "lyncpin_sip_sent_total",
        kind: Counter,
        help: "Sent SIP messages, with the `kind` requests.",
        samples: |scrape| counted(scrape, "sip_sent", "kind", &["requests"]),
    },
    Metric {
        name: "lyncpin_relayed_messages_total",
        kind: Counter,
        help: "Messages relayed between the nodes, by `way`.",
        samples: |scrape| counted(scrape, "relay", "way", &["sent", "taken", "again", "sign_in"]),
    },
    Metric {
        name: "lyncpin_link_up",
        kind: Gauge,
        help: "1 if the `link` to a phone system works.",
        samples: |scrape| {
            let up = |state: &str| u64::from(state == "up");
            scrape.links.iter().map(|link| Sample::labelled("link", &link.name, up(&link.state))).collect()
        },
    },
    Metric {
        name: "lyncpin_link_reconnects_total",
        kind: Counter,
        help: "Times that the `link` came up again.",
        samples: |scrape| {
            let reconnects = scrape.figures.link_reconnects.iter();
            reconnects.map(|(link, count)| Sample::labelled("link", link, *count)).collect()
        },
    },
    Metric {
        name: "lyncpin_link_changes_total",
        kind: Counter,
        help: "Changes of CTI links. The label `to` is up or down.",
        samples: |scrape| counted(scrape, "link", "to", &["up", "down"]),
    },
    Metric {
        name: "lyncpin_link_unreadable_total",
        kind: Counter,
        help: "Messages of phone systems that could not be read.",
        samples: |scrape| service_sample(scrape, |_| value(scrape, "cti", "unreadable")),
    },
    Metric {
        name: "lyncpin_link_outstanding",
        kind: Gauge,
        help: "Requests on the `link` that the phone system has not answered yet.",
        samples: |scrape| {
            let links = scrape.links.iter();
            links.map(|link| Sample::labelled("link", &link.name, link.outstanding as u64)).collect()
        },
    },
    Metric {
        name: "lyncpin_traces",
        kind: Gauge,
        help: "Traces that are running.",
        samples: |scrape| service_sample(scrape, |_| scrape.figures.traces),
    },
    Metric {
        name: "lyncpin_trace_lost_total",
        kind: Counter,
        help: "Lines of traces, and copies for a HEP collector, that were dropped because they came too fast.",
        samples: |scrape| service_sample(scrape, |_| scrape.figures.trace_lost),
    },
    Metric {
        name: "lyncpin_quorum_changes_total",
        kind: Counter,
        help: "Changes of the quorum. The label `to` is lost or found.",
        samples: |scrape| counted(scrape, "quorum", "to", &["lost", "found"]),
    },
    Metric {
        name: "lyncpin_cluster_leader",
        kind: Gauge,
        help: "1 if this machine is the leader.",
        samples: |scrape| voter_samples(scrape, |voter| u64::from(voter.leader == Some(voter.id))),
    },
    Metric {
        name: "lyncpin_cluster_may_act",
        kind: Gauge,
        help: "1 if this machine has a quorum.",
        samples: |scrape| voter_samples(scrape, |voter| u64::from(voter.may_act)),
    },
    Metric {
        name: "lyncpin_cluster_applied_index",
        kind: Gauge,
        help: "The last entry of the log that was applied.",
        samples: |scrape| voter_samples(scrape, |voter| voter.applied.unwrap_or_default()),
    },
    Metric {
        name: "lyncpin_store_bytes",
        kind: Gauge,
        help: "Size of the store on disk.",
        samples: |scrape| voter_samples(scrape, |voter| voter.disk_bytes),
    },
    Metric {
        name: "lyncpin_store_log_bytes",
        kind: Gauge,
        help: "Size of the Raft log in the store.",
        samples: |scrape| voter_samples(scrape, |voter| voter.log_bytes),
    },
    Metric {
        name: "lyncpin_store_records",
        kind: Gauge,
        help: "Records in the store.",
        samples: |scrape| voter_samples(scrape, |voter| voter.records as u64),
    },
    Metric {
        name: "lyncpin_cluster_voters",
        kind: Gauge,
        help: "Voters in the cluster.",
        samples: |scrape| scrape.cluster.iter().map(|cluster| Sample::new(cluster.nodes.len() as u64)).collect(),
    },
    Metric {
        name: "lyncpin_cluster_voters_connected",
        kind: Gauge,
        help: "Reachable voters, including this one.",
        samples: |scrape| {
            let answering =
                |cluster: &ClusterView| cluster.nodes.iter().filter(|node| node.status.is_some()).count() as u64;
            scrape.cluster.iter().map(|cluster| Sample::new(answering(cluster))).collect()
        },
    },
    Metric {
        name: "lyncpin_cluster_spare_failures",
        kind: Gauge,
        help: "Voters that may fail without loss of the quorum.",
        samples: |scrape| scrape.cluster.iter().map(|cluster| Sample::new(cluster.spare_failures as u64)).collect(),
    },
    Metric {
        name: "lyncpin_cluster_lag_entries",
        kind: Gauge,
        help: "Log entries that the `voter` has not applied yet.",
        samples: |scrape| {
            let nodes = scrape.cluster.iter().flat_map(|cluster| &cluster.nodes);
            nodes.filter_map(|node| Some(Sample::labelled("voter", &node.name, node.lag?))).collect()
        },
    },
    Metric {
        name: "lyncpin_certificate_expiry_seconds",
        kind: Gauge,
        help: "Time until a certificate expires, by `use`: sip, cluster, admin, phone_page or teams. Then negative.",
        samples: |scrape| {
            let left = |(purpose, seconds): &(&str, i64)| Sample {
                labels: vec![("use", (*purpose).to_owned())],
                value: *seconds as f64,
            };
            scrape.figures.certificates.iter().map(left).collect()
        },
    },
];

const FLOW_ENDS: &[&str] =
    &["closed_by_peer", "closed_by_us", "malformed", "head_timeout", "write_timeout", "too_slow", "broken"];

/// One sample of a node that serves users.
pub fn service_sample(scrape: &Scrape, value: impl Fn(&ServiceView) -> u64) -> Vec<Sample> {
    scrape.node.service.iter().map(|service| Sample::new(value(service))).collect()
}

fn voter_samples(scrape: &Scrape, value: impl Fn(&VoterView) -> u64) -> Vec<Sample> {
    scrape.node.voter.iter().map(|voter| Sample::new(value(voter))).collect()
}

/// The counters of a group. The `predefined` ones are reported as 0 before they first count.
pub fn counted(scrape: &Scrape, group: &str, label: &'static str, predefined: &[&'static str]) -> Vec<Sample> {
    if scrape.node.service.is_none() {
        return Vec::new();
    }
    let mut names = predefined.to_vec();
    for (of_group, name, _) in &scrape.counters {
        if *of_group == group && !predefined.contains(name) {
            names.push(*name);
        }
    }
    names.into_iter().map(|name| Sample::labelled(label, name, value(scrape, group, name))).collect()
}

/// The value of one counter. 0 before it first counts.
fn value(scrape: &Scrape, group: &str, name: &str) -> u64 {
    let found = scrape.counters.iter().find(|(of, found, _)| *of == group && *found == name);
    found.map_or(0, |(_, _, value)| *value)
}
