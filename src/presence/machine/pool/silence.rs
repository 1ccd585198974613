//! Detects a server that has stopped answering, long before a request's own time-out.

use lyncpin_cluster::backoff::Backoff;
use lyncpin_proto::id::Timestamp;

/// How long a server may send nothing while a request is open. A slow server needs more with each silence.
const RESPONSE_TIMEOUT: Backoff = Backoff { first_ms: 3_000, ceiling_ms: 32_000 };
/// An answer after this time shows that the server is still slow.
const SLOW_MS: u64 = 1_500;
/// After this time without a silence or a slow answer, the patience is the first one again.
const FORGOTTEN_MS: u64 = 600_000;

#[derive(Debug, Default)]
pub(super) struct Silence {
    open_requests: usize,
    /// The beginning of the present silence. `None`: no request is open.
    since: Option<Timestamp>,
    /// Silences that have ended a connection, and until when they count.
    recent: Option<(u32, Timestamp)>,
}

impl Silence {
    pub fn sent(&mut self, now: Timestamp) {
        self.open_requests += 1;
        self.since.get_or_insert(now);
    }

    /// Any message has been received.
    pub fn received(&mut self, now: Timestamp) {
        let Some(since) = &mut self.since else { return };
        if let Some((_, until)) = &mut self.recent
            && now.ms_from(*since) >= SLOW_MS
        {
            *until = now.after_ms(FORGOTTEN_MS);
        }
        *since = now;
    }

    /// A request has its final answer, or has timed out.
    pub fn answered(&mut self) {
        self.open_requests = self.open_requests.saturating_sub(1);
        if self.open_requests == 0 {
            self.since = None;
        }
    }

    pub fn closed(&mut self) {
        self.open_requests = 0;
        self.since = None;
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.since.map(|since| since.after_ms(RESPONSE_TIMEOUT.delay_ms(self.count(since) + 1)))
    }

    /// Whether the connection must end now.
    pub fn expire(&mut self, now: Timestamp) -> bool {
        let is_over = self.deadline().is_some_and(|deadline| deadline <= now);
        if is_over {
            self.recent = Some((self.count(now).min(30) + 1, now.after_ms(FORGOTTEN_MS)));
        }
        is_over
    }

    fn count(&self, at: Timestamp) -> u32 {
        self.recent.filter(|(_, until)| at < *until).map_or(0, |(count, _)| count)
    }
}
