//! Exchanges the readings of the clocks with the other voters, and reports the dates of their certificates.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use lyncpin_cluster::node::Node;
use lyncpin_cluster::peer::{Dates, Security, TlsFailure};
use lyncpin_cluster::wire::Kind;
use tokio::time::Instant;

use super::{ClusterNode, STATUS_TIMEOUT_MS};
use crate::clock::{Clock, wall_ms};
use crate::store::Records;
use crate::store::pair_clock::{Compared, Date, Differences, PairClock};

/// The whole message.
pub(super) const REQUEST: &[u8] = b"clocks?";

/// The clock of a voter that starts. From now on it decides whether the other voters' certificates have expired.
pub(super) fn start(security: &Security) -> Arc<PairClock> {
    let clock = Arc::new(PairClock::new(Clock::start(), wall_ms));
    let trusted = clock.clone();
    security.set_trusted_time(move || trusted.pair_ms().map(Duration::from_millis));
    clock
}

/// Runs on the voter's threads, until it is aborted.
pub(super) async fn follow(node: Node, clock: Arc<PairClock>, is_witness: bool) {
    loop {
        clock.follow(&read_others(&node, &clock, |_| false).await, is_witness).await;
    }
}

/// The readings of the voters that answer. Returns early after one that `is_enough`.
async fn read_others(node: &Node, clock: &PairClock, is_enough: fn(Compared) -> bool) -> Vec<Compared> {
    let links = node.voters().into_keys().filter(|id| *id != node.id()).filter_map(|id| node.links().to(id));
    let mut asking = FuturesUnordered::new();
    for link in links {
        asking.push(async move {
            let requested_at = Instant::now();
            let answer = link.request(Kind::Relay, REQUEST, Duration::from_millis(STATUS_TIMEOUT_MS)).await.ok()?;
            // An answer that has waited for a frozen process is of unknown age.
            let is_recent = requested_at.elapsed() < Duration::from_millis(2 * STATUS_TIMEOUT_MS);
            let reading = serde_json::from_slice(&answer).ok()?;
            is_recent.then(|| clock.compare(reading, requested_at))
        });
    }
    let mut readings = Vec::new();
    while let Some(answer) = asking.next().await {
        readings.extend(answer);
        if answer.is_some_and(is_enough) {
            break;
        }
    }
    readings
}

impl ClusterNode {
    /// See [`PairClock::join`].
    pub(super) async fn adopt_time(&self, records: &Records) -> i64 {
        let (node, clock) = (self.0.node.clone(), self.0.clock.clone());
        let reading = async move {
            let first = read_others(&node, &clock, Compared::is_decisive).await;
            // A quorum has just answered. So the other voter was busy.
            if first.is_empty() { read_others(&node, &clock, Compared::is_decisive).await } else { first }
        };
        let others = self.0.threads.handle.spawn(reading).await.unwrap_or_default();
        let step_ms = self.0.clock.join(&others, records);
        if step_ms != 0 {
            tracing::info!(step_ms, "this node takes over the pair's time");
        }
        step_ms
    }

    fn is_only_voter(&self) -> bool {
        self.0.node.voters().len() == 1
    }

    pub fn date(&self) -> Date {
        self.0.clock.date(self.is_only_voter())
    }

    pub fn clock_differences(&self) -> Differences {
        self.0.clock.differences(self.is_only_voter())
    }

    /// The dates of the certificates in use. `None`: the voters use no TLS.
    pub fn certificate_dates(&self) -> Option<Dates> {
        self.0.security.dates()
    }

    /// The voters with which the last TLS handshake has failed, by name.
    pub fn tls_failures(&self) -> Vec<(String, TlsFailure)> {
        let others = self.0.node.voters().into_iter().filter(|(id, _)| *id != self.0.node.id());
        others.filter_map(|(id, voter)| Some((voter.name, self.0.node.links().to(id)?.tls_failure()?))).collect()
    }
}
