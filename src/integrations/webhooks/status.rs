//! The record of a receiver, and the metrics. The sending node writes the record, and every node shows it.

use lyncpin_config::WebhookReceiver;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::metrics::Kind::{Counter, Gauge};
use lyncpin_http::metrics::{Metric, Sample, Scrape};
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::text::counted;
use serde::{Deserialize, Serialize};

use super::machine::{ReceiverState, Report};
use super::routes::ReceiverView;

const PREFIX: &str = RecordType::WebhookReceiver.prefix();
/// A dropped call is an alert for this long.
const DROP_ALERT_MS: u64 = 3_600_000;

pub(super) type Stored = Result<(), EditError<!>>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Status {
    pub report: Report,
    /// Counted by the node that has sent the test.
    pub tests_passed: u64,
    /// `tests_passed` and the URL's fingerprint at the time of the report. A change of either resumes the queue.
    pub resumed_for: Option<(u64, u64)>,
    /// [`Self::successes`] when the URL was changed, or a test failed. The receiver has been reached if there are more.
    pub unreached_at: u64,
}

impl RecordBody for Status {
    const KIND: u8 = RecordType::WebhookReceiver as u8;
}

fn key_of(receiver: &WebhookReceiver) -> String {
    format!("{PREFIX}{}", receiver.name)
}

impl Status {
    pub fn load(records: &Records, receiver: &WebhookReceiver) -> Self {
        records.load(&key_of(receiver)).ok().flatten().map(|loaded| loaded.value).unwrap_or_default()
    }

    pub async fn edit(records: &Records, receiver: &WebhookReceiver, change: &(dyn Fn(&mut Self) + Sync)) -> Stored {
        let changed = |stored: Option<&Self>| {
            let mut status = stored.cloned().unwrap_or_default();
            change(&mut status);
            Ok(Edit::Put(status))
        };
        records.edit(&key_of(receiver), changed).await
    }

    /// Removes the records of all other receivers.
    pub async fn retain(records: &Records, receivers: &[WebhookReceiver]) -> Stored {
        for record in records.store().scan(PREFIX) {
            if !receivers.iter().any(|receiver| key_of(receiver) == *record.key) {
                records.edit(&record.key, |_: Option<&Self>| Ok::<_, !>(Edit::Remove)).await?;
            }
        }
        Ok(())
    }

    /// The events and tests that the receiver has accepted.
    pub fn successes(&self) -> u64 {
        self.report.delivered + self.tests_passed
    }

    pub fn view(self, receiver: &WebhookReceiver) -> ReceiverView {
        let name = receiver.name.clone();
        let address = receiver.url.origin().to_owned();
        let state = match self.report.state() {
            ReceiverState::Working if self.successes() <= self.unreached_at => ReceiverState::NotReached,
            state => state,
        };
        let Report { queued, delivered, late, dropped, failures, .. } = self.report;
        ReceiverView { name, address, state, queued, delivered, late, dropped, failures }
    }

    pub fn alerts(&self, name: &str, now: Timestamp) -> Vec<Alert> {
        let report = &self.report;
        let reason = report.failures.first().map_or("", |failure| &failure.message);
        let problem = match report.state() {
            ReceiverState::Working | ReceiverState::NotReached => None,
            ReceiverState::Behind => Some("is more than five minutes behind".to_owned()),
            ReceiverState::Failing => Some(format!("fails: {reason}")),
            ReceiverState::Gone => Some("is turned off, because it answered 410 Gone".to_owned()),
        };
        let problem = problem.map(|problem| {
            let message = format!("the webhook receiver {name} {problem}");
            let remedy = "check the receiver, then test it under Webhooks on the admin page; ended calls wait for it";
            Alert::new(AlertKind::Webhook, message, remedy)
        });
        let loss = report.dropped_at.filter(|at| now < at.after_ms(DROP_ALERT_MS)).map(|_| {
            let message = format!("the webhook receiver {name} has lost {}", counted(report.dropped, "ended call"));
            let remedy = "fix the receiver, or raise events_max and keep_hours in [webhooks]";
            Alert::new(AlertKind::WebhookDropped, message, remedy)
        });
        problem.into_iter().chain(loss).collect()
    }
}

// Metrics of webhooks. Both nodes report the figures of the whole pair.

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
