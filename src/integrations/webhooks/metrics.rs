//! Metrics of webhooks. Both nodes report the figures of the whole pair.

use lyncpin_admin::metrics::Kind::{Counter, Gauge};
use lyncpin_admin::metrics::{Metric, Sample, Scrape};

use super::machine::ReceiverState;
use super::view::ReceiverView;

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_webhook_up",
        kind: Gauge,
        help: "1 if the `receiver` accepts events, and is not behind.",
        samples: |scrape| {
            each(scrape, |receiver| matches!(receiver.state, ReceiverState::Working | ReceiverState::NotReached).into())
        },
    },
    Metric {
        name: "lyncpin_webhook_queued",
        kind: Gauge,
        help: "Events that wait for the `receiver`.",
        samples: |scrape| each(scrape, |receiver| receiver.queued),
    },
    Metric {
        name: "lyncpin_webhook_events_total",
        kind: Counter,
        help: "Events that have left the queue of a `receiver`, by `outcome`: delivered, late or dropped.",
        samples: |scrape| {
            let outcomes = |one: &ReceiverView| {
                [("delivered", one.delivered), ("late", one.late), ("dropped", one.dropped)]
                    .map(|(outcome, count)| Sample::labelled("receiver", &one.name, count).and("outcome", outcome))
            };
            receivers(scrape).iter().flat_map(outcomes).collect()
        },
    },
];

fn each(scrape: &Scrape, value: fn(&ReceiverView) -> u64) -> Vec<Sample> {
    receivers(scrape).iter().map(|receiver| Sample::labelled("receiver", &receiver.name, value(receiver))).collect()
}

fn receivers(scrape: &Scrape) -> Vec<ReceiverView> {
    scrape.backend.as_deref().map(super::routes::receivers_of).unwrap_or_default()
}
