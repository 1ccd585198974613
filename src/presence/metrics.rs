//! The metrics of presence.

use lyncpin_admin::metrics::Kind::{Counter, Gauge};
use lyncpin_admin::metrics::list::counted;
use lyncpin_admin::metrics::{Metric, Sample, Scrape};
use lyncpin_admin::{PresencePoolView, PresenceView};

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_presence_people",
        kind: Gauge,
        help: "People whose presence this node synchronises.",
        samples: |scrape| presence_samples(scrape, |presence| vec![Sample::new(presence.people as u64)]),
    },
    Metric {
        name: "lyncpin_presence_pool_up",
        kind: Gauge,
        help: "1 if the Lync `pool` accepts presence. Only the node that synchronises presence reports it.",
        samples: |scrape| {
            let up = |pool: &PresencePoolView| Sample::labelled("pool", &pool.name, pool.is_up.into());
            presence_samples(scrape, |presence| presence.pools.iter().map(up).collect())
        },
    },
    Metric {
        name: "lyncpin_presence_refused_people",
        kind: Gauge,
        help: "People for whom the Lync `pool` accepts no presence.",
        samples: |scrape| {
            let refused = |pool: &PresencePoolView| Sample::labelled("pool", &pool.name, pool.refused as u64);
            presence_samples(scrape, |presence| presence.pools.iter().map(refused).collect())
        },
    },
    Metric {
        name: "lyncpin_presence_changes_total",
        kind: Counter,
        help: "Changes of presence that were sent, by `way`: to_lync or to_centre.",
        samples: |scrape| presence_samples(scrape, |_| counted(scrape, "presence", "way", &["to_lync", "to_centre"])),
    },
];

/// Samples of a node with Lync pools.
fn presence_samples(scrape: &Scrape, samples: impl Fn(&PresenceView) -> Vec<Sample>) -> Vec<Sample> {
    let presence = scrape.node.service.as_ref().and_then(|service| service.presence.as_ref());
    presence.map(samples).unwrap_or_default()
}
