//! Which node sends, and what a node without receivers does.

use std::time::Duration;

use lyncpin_node::clock::Clock;
use lyncpin_node::store::Records;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_proto::config::Webhooks;
use tokio::time::sleep;
use tracing::debug;

use super::outbox::{self, BATCH_MAX};
use super::sender::{Network, Sender};
use super::status::{Status, Stored};

/// A seat for each node that has receivers.
pub(super) const ROSTER: Roster<{ RecordType::WebhookSeat as u8 }> =
    Roster { prefix: RecordType::WebhookSeat.prefix() };
const SWEEP_INTERVAL: Duration = Duration::from_secs(5);
/// A restored event waits this long for the restored settings, which have its receivers.
const RESTORED_KEPT_MS: u64 = 600_000;

pub(super) async fn run_job(settings: &Webhooks, records: &Records, clock: Clock, network: &dyn Network) -> ! {
    let seat = records.node_of(records.incarnation()).unwrap_or_default();
    if settings.receivers.is_empty() {
        loop {
            sleep(SWEEP_INTERVAL).await;
            if network.may_act()
                && let Err(error) = sweep(records, &seat, clock.now().0, settings.keep_ms()).await
            {
                debug!(reason = %error, "the events of former webhook receivers are not removed yet");
            }
        }
    }
    let send = async || match Sender::new(settings, records, clock, network).run().await {};
    ROSTER.while_chosen(records, || true, send).await
}

/// Empties the outbox once no node has receivers. While a node with receivers is down, only expired events are removed.
async fn sweep(records: &Records, seat: &str, now_ms: u64, keep_ms: u64) -> Stored {
    if records.store().read(&format!("{}{seat}", ROSTER.prefix)).is_some() {
        // An earlier incarnation holds it.
        ROSTER.enter(records, seat).await?;
        ROSTER.leave(records, seat).await?;
    }
    let is_abandoned = || records.store().scan(ROSTER.prefix).is_empty();
    if is_abandoned() {
        Status::retain(records, &[]).await?;
    } else if ROSTER.worker(records).is_some() {
        return Ok(());
    }
    for keys in outbox::keys(records).chunks(BATCH_MAX) {
        let before_ms = if is_abandoned() { u64::MAX } else { now_ms.saturating_sub(keep_ms) };
        let is_due = |key: &str| {
            let Some(queued) = outbox::load(records, key) else { return false };
            queued.waiting_since_ms() < before_ms
                && queued.restored_ms.is_none_or(|at_ms| at_ms + RESTORED_KEPT_MS < now_ms)
        };
        let batch: Vec<_> = keys.iter().filter(|key| is_due(key)).map(|key| (key.clone(), None)).collect();
        if batch.is_empty() {
            break;
        }
        outbox::complete(records, &[], &batch).await?;
    }
    Ok(())
}
