//! Decides when each waiting mail is sent. Every mail has its own connection and its own pause, so it delays no other one.
//!
//! ```text
//!  new ──▶ running ──accepted or given up──▶ removed by the caller
//!           ▲   │ failed
//!           │   ▼
//!          postponed, until its pause ends or the server accepts any mail
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tracing::warn;

use super::error::MailError;
use super::letter::Letter;
use super::mailer::{Mailer, Outcome, REJECTED_PAUSE};

/// Mails go one at a time, because servers limit a client's connections. After this time, the next one no longer waits.
const HEAD_START: Duration = Duration::from_secs(1);
const RUNNING_MAX: usize = 100;
/// The pause of a mail that was deferred with a 4xx reply, or not confirmed.
const DEFERRED: Backoff = Backoff { first_ms: 5_000, ceiling_ms: 900_000 };
/// The copies of a mail that may be delivered without a confirmation. Their pauses last about ten minutes together.
const UNCONFIRMED_MAX: u32 = 8;

/// `K` identifies a mail. Dropping it closes the connections.
pub(super) struct Outbox<K> {
    mailer: Arc<Mailer>,
    tasks: JoinSet<(K, Outcome)>,
    /// With the time of each one's start.
    running: BTreeMap<K, Instant>,
    postponed: BTreeMap<K, Pause>,
}

struct Pause {
    failures: u32,
    /// The failures after which the mail may have been delivered.
    unconfirmed: u32,
    since: Instant,
    length: Duration,
}

impl<K: Clone + Ord + Send + 'static> Outbox<K> {
    pub fn new(mailer: Arc<Mailer>) -> Self {
        Self { mailer, tasks: JoinSet::new(), running: BTreeMap::new(), postponed: BTreeMap::new() }
    }

    /// The position of the mail to start now: the first among those that have failed least often.
    pub fn due(&mut self, waiting: &[K]) -> Option<usize> {
        let keys: BTreeSet<&K> = waiting.iter().collect();
        self.postponed.retain(|key, _| keys.contains(key));
        let is_busy =
            self.running.len() >= RUNNING_MAX || self.running.values().any(|start| start.elapsed() < HEAD_START);
        if is_busy || !self.mailer.may_send() {
            return None;
        }
        let failures_if_due = |key: &K| match self.postponed.get(key) {
            _ if self.running.contains_key(key) => None,
            None => Some(0),
            Some(Pause { failures, since, length, .. }) => {
                (since.elapsed() >= *length || self.mailer.has_accepted_since(*since)).then_some(*failures)
            }
        };
        waiting.iter().enumerate().filter_map(|(at, key)| Some((failures_if_due(key)?, at))).min().map(|(_, at)| at)
    }

    pub fn start(&mut self, key: K, to: Vec<String>, letter: Letter) {
        self.running.insert(key.clone(), Instant::now());
        let mailer = self.mailer.clone();
        self.tasks.spawn(async move { (key, mailer.send(&to, &letter).await) });
    }

    /// The result of the next attempt that ends. `None`: one of the waiting mails is due. No result is lost if the future is
    /// dropped.
    pub async fn next(&mut self, waiting: &[K]) -> Option<(K, Outcome)> {
        loop {
            tokio::select! {
                biased;
                Some(joined) = self.tasks.join_next() => match joined {
                    Ok((key, outcome)) => {
                        let outcome = self.end(&key, outcome);
                        return Some((key, outcome));
                    }
                    Err(error) if error.is_panic() => resume_unwind(error.into_panic()),
                    // The runtime stops.
                    Err(_) => {}
                },
                () = sleep(HEAD_START / 2), if !waiting.is_empty() => {
                    if self.due(waiting).is_some() {
                        return None;
                    }
                }
                else => std::future::pending::<()>().await,
            }
        }
    }

    /// Postpones a mail that has failed, or gives it up.
    fn end(&mut self, key: &K, outcome: Outcome) -> Outcome {
        self.running.remove(key);
        let may_be_delivered = matches!(&outcome, Outcome::Failed(error) if error.may_be_delivered());
        let unconfirmed = self.postponed.get(key).map_or(0, |pause| pause.unconfirmed) + u32::from(may_be_delivered);
        // Each further copy would get the same unreadable reply.
        if unconfirmed >= UNCONFIRMED_MAX || matches!(outcome, Outcome::Failed(MailError::UnreadableReply)) {
            warn!("the mail server has not confirmed a mail that it may have delivered; it is not sent again");
            self.postponed.remove(key);
            return Outcome::GivenUp;
        }
        let is_permanent = match &outcome {
            Outcome::NotTried | Outcome::GivenUp => return outcome,
            Outcome::Answered(refused) if refused.is_empty() => return outcome,
            Outcome::Answered(refused) => refused.iter().all(|(_, error)| error.is_permanent()),
            Outcome::Failed(error) => error.is_permanent(),
        };
        let failures = self.postponed.get(key).map_or(1, |pause| pause.failures.saturating_add(1));
        let length = if is_permanent { REJECTED_PAUSE } else { DEFERRED.delay(failures) };
        self.postponed.insert(key.clone(), Pause { failures, unconfirmed, since: Instant::now(), length });
        outcome
    }
}
