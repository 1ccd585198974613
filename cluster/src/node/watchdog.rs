//! The witness leads only when it alone has the newest log. After a long silence it campaigns, brings a
//! data node up to date, and hands over. If a witness never led, the cluster would deadlock when no data
//! node has the newest log.

use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep};

use super::LocalNode;
use crate::mutant::{Mutant, mutant};
use crate::raft::Role;
use crate::runtime::polls;

/// By then the data nodes have had time for several elections.
const SILENCE_LEASES: u32 = 5;
const TICK_MS: u64 = 50;
/// Shorter while the witness leads: the whole cluster waits for the hand-over.
const HAND_OVER_TICK_MS: u64 = 2;
/// Attempts to lead after a data node was rejected because its log is older. The old leader's
/// lease may still be valid.
const CALLED_TRIES: u32 = 20;
const CALLED_DELAY_MS: u64 = 20;
/// The witness logs a warning if it leads for longer: no node takes over from one that fails meanwhile.
const LEADS_LONG_MS: u64 = 1_000;

/// Runs on a witness until it is dropped. On a data node it returns at once.
pub async fn watch(local: Arc<LocalNode>) {
    if local.replica().role() != Role::Witness {
        return;
    }
    let raft = local.replica().raft().clone();
    let started_at = Instant::now();
    let mut campaigns = false;
    let mut reign: Option<Leadership> = None;
    loop {
        let lease = local.replica().timers().lease();
        let pause = match local.replica().lease().silence() {
            _ if local.replica().is_leader() => sleep(Duration::from_millis(HAND_OVER_TICK_MS)),
            Some(silence) if silence < lease / 2 => polls::pause(lease),
            _ => sleep(Duration::from_millis(TICK_MS)),
        };
        tokio::select! {
            biased;
            () = pause => {}
            () = local.replica().lease().older_log() => be_elected(&local).await,
        }
        if local.replica().is_leader() {
            if std::mem::take(&mut campaigns) {
                raft.runtime_config().elect(false);
            }
            reign.get_or_insert_with(Leadership::begin).look(&local);
            let successor = up_to_date(&local).filter(|_| !mutant(Mutant::WitnessKeepsLeading));
            if let Some(successor) = successor {
                // Err: the voter has stopped.
                let _ = raft.trigger().transfer_leader(successor).await;
            }
            continue;
        }
        if let Some(reign) = reign.take() {
            local.replica().lease().end_leadership();
            tracing::info!(led_ms = reign.since.elapsed().as_millis(), "the witness is no longer the leader");
        }
        let silence = local.replica().lease().silence().unwrap_or_else(|| started_at.elapsed());
        let is_silent = silence > lease * SILENCE_LEASES;
        if is_silent != campaigns {
            campaigns = is_silent;
            raft.runtime_config().elect(is_silent);
        }
        if is_silent {
            let _ = raft.trigger().elect(true).await;
            sleep(lease).await;
        }
    }
}

/// The time for which the witness leads.
struct Leadership {
    since: Instant,
    is_reported: bool,
}

impl Leadership {
    fn begin() -> Self {
        tracing::info!("the witness leads until a data node has all of its log");
        Self { since: Instant::now(), is_reported: false }
    }

    fn look(&mut self, local: &LocalNode) {
        if self.is_reported || self.since.elapsed() < Duration::from_millis(LEADS_LONG_MS) {
            return;
        }
        self.is_reported = true;
        let metrics = local.replica().raft().metrics();
        let metrics = metrics.borrow_watched();
        let last = metrics.last_log_index;
        let of_others = metrics.replication.iter().flatten().filter(|(id, _)| **id != local.replica().id());
        let has: Vec<_> = of_others.map(|(id, upto)| (*id, upto.as_ref().map(|upto| upto.index()))).collect();
        tracing::warn!(?last, ?has, "the witness still leads: no data node has all of its log, or takes over");
    }
}

/// Only this witness has the whole log. It campaigns with pre-votes, which have no effect while
/// the others have a leader.
async fn be_elected(local: &LocalNode) {
    let called = Instant::now();
    for _ in 0..CALLED_TRIES {
        let is_led = local.replica().lease().silence().is_some_and(|silence| silence < called.elapsed());
        if local.replica().is_leader() || is_led {
            return;
        }
        let raft = local.replica().raft();
        let campaigns = raft.metrics().borrow_watched().state == ServerState::Candidate;
        if !campaigns {
            // Err: the voter has stopped.
            let _ = raft.trigger().elect(true).await;
        }
        sleep(Duration::from_millis(CALLED_DELAY_MS)).await;
    }
}

/// A voting data node that has the whole log of this witness. A learner cannot be elected, and once a hand-over has
/// begun, the witness commits no entry that could make it a voter.
fn up_to_date(local: &LocalNode) -> Option<u64> {
    let metrics = local.replica().raft().metrics();
    let metrics = metrics.borrow_watched();
    let matched = metrics.replication.as_ref()?;
    let membership = metrics.membership_config.membership();
    membership
        .voter_ids()
        .filter(|id| *id != local.replica().id())
        .filter(|id| membership.get_node(id).is_some_and(|voter| voter.role == Role::Data))
        .find(|id| matched.get(id).copied().flatten().map(|id| id.index()) == metrics.last_log_index)
}
