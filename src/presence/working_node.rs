//! Which node synchronises presence: one of all, until it is lost or drained.

use std::time::Duration;

use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Notice, Records, Watched};

/// It has one seat, without a name.
const ROSTER: Roster<{ RecordType::PresenceSeat as u8 }> = Roster { prefix: RecordType::PresenceSeat.prefix() };
/// A node that was not chosen looks again after this time, beside every change in the cluster.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Resolves when this node is chosen. `may_work`: whether it wants to be.
pub async fn until_chosen(records: &Records, may_work: impl Fn() -> bool) {
    let mut notices = records.store().watch().only(|notice| notice.concerns(ROSTER.prefix));
    loop {
        if may_work() {
            if ROSTER.worker(records).is_none()
                && let Err(error) = ROSTER.enter(records, "").await
            {
                tracing::debug!(reason = %error, "this node cannot synchronise presence yet");
            }
            if ROSTER.is_chosen(records) {
                return;
            }
        }
        tokio::select! {
            () = changes(&mut notices) => {}
            () = tokio::time::sleep(POLL_INTERVAL) => {}
        }
    }
}

/// Resolves when another node may have to be chosen.
async fn changes(notices: &mut lyncpin_node::store::Watch) {
    loop {
        match notices.next().await {
            Some(Watched::Notice(Notice::Deleted { key, .. })) if *key == *ROSTER.prefix => return,
            Some(Watched::Notice(Notice::Fenced { .. } | Notice::Replaced) | Watched::Missed(_)) => return,
            Some(Watched::Notice(_)) => {}
            None => return std::future::pending().await,
        }
    }
}

/// Lets another node work.
pub async fn release(records: &Records) {
    if let Err(error) = ROSTER.leave(records, "").await {
        tracing::warn!(reason = %error, "presence stays at this node until it has stopped");
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use lyncpin_node::store::MemoryStore;
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn one_node_works_until_it_is_lost_or_leaves() {
        let store = Arc::new(MemoryStore::new());
        let one = Records::join(store.clone(), "one").await.unwrap();
        let two = Records::join(store.clone(), "two").await.unwrap();
        let is_chosen =
            async |records: &Records| timeout(5 * POLL_INTERVAL, until_chosen(records, || true)).await.is_ok();
        assert!(is_chosen(&one).await);
        assert!(!is_chosen(&two).await);
        assert!(timeout(POLL_INTERVAL, until_chosen(&one, || false)).await.is_err(), "it does not want to");
        two.fence(one.incarnation()).await.unwrap();
        assert!(is_chosen(&two).await);
        let again = Records::join(store, "one").await.unwrap();
        assert!(!is_chosen(&again).await);
        release(&again).await;
        assert!(is_chosen(&two).await, "only the working node can leave");
        release(&two).await;
        assert!(is_chosen(&again).await);
    }
}
