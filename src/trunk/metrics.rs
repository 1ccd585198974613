//! Metrics of the trunk between Lync and the phone systems.

use lyncpin_admin::metrics::Kind::{Counter, Gauge};
use lyncpin_admin::metrics::list::counted;
use lyncpin_admin::metrics::{Metric, Sample, Scrape};
use lyncpin_admin::{TrunkPeerView, TrunkView};

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_trunk_calls",
        kind: Gauge,
        help: "Calls between Lync and the phone systems that this node handles.",
        samples: |scrape| trunk_samples(scrape, |trunk| vec![Sample::new(trunk.calls as u64)]),
    },
    Metric {
        name: "lyncpin_trunk_peer_up",
        kind: Gauge,
        help: "1 if this node sends calls to the `peer`, a Mediation Server or phone system.",
        samples: |scrape| {
            let up = |peer: &TrunkPeerView| Sample::labelled("peer", &peer.name, peer.is_up.into());
            trunk_samples(scrape, |trunk| trunk.peers.iter().map(up).collect())
        },
    },
    Metric {
        name: "lyncpin_trunk_peer_calls",
        kind: Gauge,
        help: "Calls with the `peer`.",
        samples: |scrape| {
            let calls = |peer: &TrunkPeerView| Sample::labelled("peer", &peer.name, peer.calls as u64);
            trunk_samples(scrape, |trunk| trunk.peers.iter().map(calls).collect())
        },
    },
    Metric {
        name: "lyncpin_trunk_events_total",
        kind: Counter,
        help: "Events of the trunk's calls, by `event`, such as begun, refused and taken_over.",
        samples: |scrape| {
            trunk_samples(scrape, |_| counted(scrape, "trunk", "event", &["begun", "refused", "taken_over"]))
        },
    },
];

/// Samples of a node with a trunk.
fn trunk_samples(scrape: &Scrape, samples: impl Fn(&TrunkView) -> Vec<Sample>) -> Vec<Sample> {
    let trunk = scrape.node.service.as_ref().and_then(|service| service.trunk.as_ref());
    trunk.map(samples).unwrap_or_default()
}
