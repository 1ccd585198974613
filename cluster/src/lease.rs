//! The lease within which this node may act, renewed by a quorum or by the leader.
//!
//! A leader counts from the time at which it *sent* what a quorum acknowledged. The other nodes start counting later,
//! so it stops before they elect a leader. No disk takes part: `replica/appends.rs` gives the reason why that is safe.
//!
//! A follower counts from the time at which the leader's message *arrived*. The leader counts the follower's silence
//! from the sending of the last answered one, which is earlier. So if its answers are lost, the follower may act for up
//! to one lease after its fence, because the leader's heartbeats pause only then. It can commit nothing meanwhile.
//! ARCHITECTURE.md lists this gap.
//!
//! The next message of a leader does not renew an expired lease: the node may have been fenced meanwhile. It first
//! applies everything that was committed.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

#[derive(Debug)]
pub struct Lease {
    began: Instant,
    length: Duration,
    /// The last message of a leader. Microseconds after `began`, plus one; 0: never.
    last_from_leader: AtomicU64,
    /// The time of the last confirmation by a quorum, as leader. It is encoded like `last_from_leader`.
    led: AtomicU64,
    /// The time when this node stopped leading. It is encoded like `last_from_leader`.
    deposed: AtomicU64,
    /// Number of renewals after the lease had expired, and up to which of them the node has caught up.
    gaps: AtomicU64,
    closed: AtomicU64,
    /// A candidate has an older log than this node.
    outdated: Notify,
    has_left: AtomicBool,
    /// The lease lengths of the other voters, by id.
    peer_lengths: Mutex<BTreeMap<u64, Duration>>,
}

impl Lease {
    pub(crate) fn new(length: Duration) -> Self {
        Self {
            began: Instant::now(),
            length,
            last_from_leader: AtomicU64::new(0),
            led: AtomicU64::new(0),
            deposed: AtomicU64::new(0),
            gaps: AtomicU64::new(0),
            closed: AtomicU64::new(0),
            outdated: Notify::new(),
            has_left: AtomicBool::new(false),
            peer_lengths: Mutex::default(),
        }
    }

    #[cfg(test)]
    pub(crate) fn renew_from_leader(&self) -> Option<u64> {
        self.renew_from(Instant::now())
    }

    /// Accepts a message of the leader that arrived at this time, and may have waited for the disk since. `Some`: the
    /// lease had expired. It is valid again after [`Lease::close_gap`] with this number, when the node has caught up.
    pub(crate) fn renew_from(&self, arrived: Instant) -> Option<u64> {
        let (arrived, now) = (self.micros(arrived), self.micros(Instant::now()));
        let length = u64::try_from(self.length.as_micros()).unwrap_or(u64::MAX);
        let last = self.last_from_leader.load(Ordering::Acquire);
        if arrived <= last {
            return None;
        }
        let before = last.max(self.led.load(Ordering::Relaxed));
        // The gap is counted first. Otherwise another thread could find the new time without it.
        let is_expired = before == 0 || now.saturating_sub(before) >= length;
        let gap = is_expired.then(|| self.gaps.fetch_add(1, Ordering::AcqRel) + 1);
        self.last_from_leader.fetch_max(arrived, Ordering::AcqRel);
        gap
    }

    /// This node has applied everything that was committed before this renewal.
    pub(crate) fn close_gap(&self, gap: u64) {
        self.closed.fetch_max(gap, Ordering::AcqRel);
    }

    /// This node no longer leads. The next leader has as much time as if it had just sent a message.
    pub(crate) fn end_leadership(&self) {
        self.deposed.fetch_max(self.micros(Instant::now()), Ordering::AcqRel);
    }

    /// Time since the last message of a leader, or since this node led. `None`: there was no leader yet.
    pub(crate) fn silence(&self) -> Option<Duration> {
        let last_from_leader =
            self.last_from_leader.load(Ordering::Acquire).max(self.deposed.load(Ordering::Acquire)).checked_sub(1)?;
        Some(self.began.elapsed().saturating_sub(Duration::from_micros(last_from_leader)))
    }

    /// Another voter has reported the length of its lease.
    pub(crate) fn set_peer_lease(&self, id: u64, length: Duration) {
        self.peer_lengths.lock().insert(id, length);
    }

    /// After this time without contact, that voter has stopped acting. Voters may differ while their
    /// settings are being changed.
    pub(crate) fn peer_lease(&self, id: Option<u64>) -> Duration {
        let peer_lengths = self.peer_lengths.lock();
        id.and_then(|id| peer_lengths.get(&id).copied()).unwrap_or_default().max(self.length)
    }

    /// This node stops: the others need not wait for its lease.
    pub(crate) fn release(&self) {
        self.has_left.store(true, Ordering::Release);
    }

    /// `since_quorum_ack`: of a leader, how long ago it sent what a quorum has acknowledged last.
    pub(crate) fn is_valid(&self, since_quorum_ack: Option<Duration>) -> bool {
        if self.has_left.load(Ordering::Acquire) {
            return false;
        }
        if let Some(age) = since_quorum_ack.filter(|age| *age < self.length) {
            let sent = Instant::now().checked_sub(age).unwrap_or(self.began);
            self.led.fetch_max(self.micros(sent), Ordering::AcqRel);
            return true;
        }
        // The renewal is read before the gaps: a gap is counted before its message is stored.
        let is_recent = !self.remaining().is_zero();
        is_recent && self.closed.load(Ordering::Acquire) == self.gaps.load(Ordering::Acquire)
    }

    /// The time until the lease expires. A leader's acknowledgements count only up to the last [`Lease::is_valid`].
    pub fn remaining(&self) -> Duration {
        // `led` still counts after a hand-over: no other node fences a former leader before its lease has expired.
        let last = self.last_from_leader.load(Ordering::Acquire).max(self.led.load(Ordering::Acquire));
        let Some(last) = last.checked_sub(1) else { return Duration::ZERO };
        self.length.saturating_sub(self.began.elapsed().saturating_sub(Duration::from_micros(last)))
    }

    /// A candidate with an older log has asked for this node's vote: it cannot win without this node's entries.
    pub(crate) fn notify_older_log(&self) {
        self.outdated.notify_one();
    }

    /// Resolves after [`Lease::notify_older_log`].
    pub(crate) async fn older_log(&self) {
        self.outdated.notified().await;
    }

    fn micros(&self, at: Instant) -> u64 {
        let micros = at.saturating_duration_since(self.began).as_micros();
        u64::try_from(micros).unwrap_or(u64::MAX - 1) + 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_node_may_act_for_one_lease_after_the_last_contact_and_no_longer() {
        let length = Duration::from_millis(300);
        let lease = Lease::new(length);
        assert!(!lease.is_valid(None), "no contact yet");
        assert_eq!(lease.renew_from_leader(), Some(1), "the first contact");
        assert!(!lease.is_valid(None), "it has not caught up");
        lease.close_gap(1);
        tokio::time::advance(Duration::from_millis(299)).await;
        assert!(lease.is_valid(None));
        assert_eq!(lease.remaining(), Duration::from_millis(1));
        tokio::time::advance(Duration::from_millis(1)).await;
        assert!(!lease.is_valid(None), "as a follower");
        assert!(!lease.is_valid(Some(length)), "as a leader");
        assert!(lease.is_valid(Some(length - Duration::from_micros(1))));
        lease.release();
        assert!(!lease.is_valid(Some(Duration::ZERO)), "it has sent its stop notice");
    }

    #[tokio::test(start_paused = true)]
    async fn a_lease_that_ran_out_counts_again_when_the_node_has_caught_up() {
        let length = Duration::from_millis(300);
        let lease = Lease::new(length);
        let first = lease.renew_from_leader().expect("a gap");
        lease.close_gap(first);
        tokio::time::advance(Duration::from_millis(299)).await;
        assert_eq!(lease.renew_from_leader(), None);
        // As after a freeze: the new leader's first message arrives before this node has applied its own fence.
        tokio::time::advance(Duration::from_millis(301)).await;
        let second = lease.renew_from_leader().expect("a gap");
        assert!(!lease.is_valid(None));
        lease.close_gap(first);
        assert!(!lease.is_valid(None), "caught up with too little");
        lease.close_gap(second);
        assert!(lease.is_valid(None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_message_that_waited_for_the_disk_counts_from_its_arrival() {
        let lease = Lease::new(Duration::from_millis(300));
        lease.close_gap(lease.renew_from_leader().expect("a gap"));
        tokio::time::advance(Duration::from_millis(50)).await;
        let arrived = Instant::now();
        tokio::time::advance(Duration::from_millis(200)).await;
        assert_eq!(lease.renew_from(arrived), None);
        tokio::time::advance(Duration::from_millis(99)).await;
        assert!(lease.is_valid(None));
        tokio::time::advance(Duration::from_millis(1)).await;
        assert!(!lease.is_valid(None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_former_leader_does_not_count_its_own_term_as_silence() {
        let lease = Lease::new(Duration::from_millis(300));
        assert_eq!(lease.silence(), None);
        lease.renew_from_leader();
        tokio::time::advance(Duration::from_millis(9_000)).await;
        lease.end_leadership();
        tokio::time::advance(Duration::from_millis(10)).await;
        assert_eq!(lease.silence(), Some(Duration::from_millis(10)));
        assert!(!lease.is_valid(None), "no other voter has answered");
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_that_hands_over_may_act_all_along() {
        let length = Duration::from_millis(300);
        let lease = Lease::new(length);
        tokio::time::advance(Duration::from_millis(1_000)).await;
        assert!(lease.is_valid(Some(Duration::from_millis(20))));
        tokio::time::advance(Duration::from_millis(200)).await;
        assert!(lease.is_valid(None), "before the next leader's first message");
        assert_eq!(lease.renew_from_leader(), None, "no longer than a lease after a quorum's reply");
        assert!(lease.is_valid(None));
    }
}
