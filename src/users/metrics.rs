//! The metrics of the user list.

use lyncpin_admin::metrics::Kind::Gauge;
use lyncpin_admin::metrics::list::service_sample;
use lyncpin_admin::metrics::{Metric, Sample};
use lyncpin_admin::view::ClusterView;
use lyncpin_proto::alert::AlertKind;

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_users",
        kind: Gauge,
        help: "Users that may sign in here.",
        samples: |scrape| {
            service_sample(scrape, |service| service.users.as_ref().map_or(0, |users| users.count as u64))
        },
    },
    Metric {
        name: "lyncpin_listed_users",
        kind: Gauge,
        help: "Entries of the list of users, by `source`.",
        samples: |scrape| {
            let listed = scrape.figures.listed_users.iter();
            listed.map(|(source, count)| Sample::labelled("source", source, *count)).collect()
        },
    },
    Metric {
        name: "lyncpin_listed_users_unused",
        kind: Gauge,
        help: "Entries that are faulty, or overruled by another source.",
        samples: |scrape| scrape.figures.unused_entries.map(Sample::new).into_iter().collect(),
    },
    Metric {
        name: "lyncpin_users_differ",
        kind: Gauge,
        help: "1 if the two nodes have different users files, or different users.",
        samples: |scrape| {
            let differ = |cluster: &ClusterView| cluster.alerts.iter().any(|alert| alert.is(AlertKind::UsersDiffer));
            scrape.cluster.iter().map(|cluster| Sample::new(differ(cluster).into())).collect()
        },
    },
];
