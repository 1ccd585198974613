//! Appends to one voter. If it is far away, the next one does not wait for the answer to the previous one.
//!
//! Raft tolerates any order of arrival. An append that overtakes the previous one is rejected. That is no conflict of
//! the logs, so it is not reported to openraft.
//!
//! A witness serves no user. So it gets the commit index only with entries and heartbeats. And while the data nodes
//! commit without it, its entries are collected for [`WITNESS_PAUSE`]. To Raft that is a slower network.
//!
//! An append that exceeds the budget of its [`Contact`] is shortened, and ends its pipeline.
//!
//! When a pipeline ends, openraft starts the next one after the last acknowledged entry.

use std::collections::VecDeque;
use std::future::pending;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::{BoxStream, Fuse, FuturesOrdered};
use openraft::EntryPayload;
use openraft::errors::{NetworkError, RPCError};
use openraft::network::{NetStreamAppend, RPCOption};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::contact::Contact;
use super::{Distance, Gate};
use crate::log::LogProgress;
use crate::raft::{APPEND_TIMEOUT, Entry, LogId, Role, Types};

/// If a data node or its disk stalls, a commit waits this much longer for the witness.
const WITNESS_PAUSE: Duration = Duration::from_millis(5);
/// An entry cannot be divided. Its bytes beyond the budget get the time that they need at 1 Mbit/s.
const BYTE_US: u64 = 8;
/// For the id of an entry, and the names of its members.
const ENTRY_HEAD_BYTES: usize = 150;

pub(super) type Request = AppendEntriesRequest<Types>;
pub(super) type Outcome = Result<AppendResult<Types>, RPCError<Types>>;

/// The facts that decide when a voter gets its next append.
pub(super) struct Route {
    pub role: Role,
    pub distance: Arc<Distance>,
    /// When a data node last stored entries within [`WITNESS_PAUSE`]. All routes share it.
    pub prompt_at: Arc<Mutex<Option<Instant>>>,
    /// The leader's own log. `None`: each append waits for the previous answer.
    pub log: Option<LogProgress>,
    pub gate: Gate,
    pub contact: Arc<Contact>,
}

pub(super) struct Pipeline<'a, C> {
    route: &'a Route,
    option: RPCOption,
    requests: Fuse<BoxStream<'static, Request>>,
    idle_lanes: Vec<&'a mut C>,
    /// In the order of `answers`.
    unanswered: VecDeque<Sent>,
    answers: FuturesOrdered<BoxFuture<'a, (&'a mut C, Option<Outcome>)>>,
    /// Whether the last request had an entry that was committed without this voter. `None`: there was no request.
    was_bypassed: Option<bool>,
    has_ended: bool,
}

struct Sent {
    at: Instant,
    entries: usize,
    bytes: usize,
    /// Its own bytes, and those that were unanswered when it was sent.
    queued_bytes: usize,
    is_shortened: bool,
    last: Option<LogId>,
    may_overtake: bool,
}

#[allow(clippy::result_large_err, reason = "the error is openraft's")]
pub(super) fn timed_out() -> Outcome {
    Err(NetworkError::new(&io::Error::from(io::ErrorKind::TimedOut)).into())
}

/// Keeps the entries up to the one that reaches the budget. Returns their size.
fn shorten(entries: &mut Vec<Entry>, budget_bytes: usize) -> usize {
    let mut bytes = 0;
    let last = entries.iter().position(|entry| {
        bytes +=
            ENTRY_HEAD_BYTES + if let EntryPayload::Normal(command) = &entry.payload { command.bytes() } else { 0 };
        bytes >= budget_bytes
    });
    entries.truncate(last.map_or(usize::MAX, |last| last + 1));
    bytes
}

impl<'a, C: NetStreamAppend<Types>> Pipeline<'a, C> {
    pub fn new(lanes: &'a mut [C], route: &'a Route, requests: BoxStream<'static, Request>, option: RPCOption) -> Self {
        Self {
            route,
            option,
            requests: requests.fuse(),
            idle_lanes: lanes.iter_mut().collect(),
            unanswered: VecDeque::new(),
            answers: FuturesOrdered::new(),
            was_bypassed: None,
            has_ended: false,
        }
    }

    /// The next outcome for openraft. `None`: this pipeline has ended.
    pub async fn next(&mut self) -> Option<Outcome> {
        while !self.has_ended {
            let Some(newest) = self.unanswered.back().map(|sent| sent.last) else {
                let request = self.next_when_idle().await?;
                self.send(request);
                continue;
            };
            let log = self.route.log.as_ref().filter(|_| self.has_room());
            let requests = &mut self.requests;
            let further = async move {
                // Asked earlier, openraft would return a request without entries for each commit.
                match log {
                    Some(log) => log.synced_beyond(newest.map(|id| id.index())).await,
                    None => pending().await,
                }
                requests.next().await
            };
            tokio::select! {
                biased;
                answer = self.answers.next() => {
                    let (lane, outcome) = answer?;
                    self.idle_lanes.push(lane);
                    if let Some(outcome) = self.complete(outcome?) {
                        return Some(outcome);
                    }
                }
                Some(request) = further => self.send(request),
            }
        }
        None
    }

    /// The next request, when all earlier ones are answered.
    async fn next_when_idle(&mut self) -> Option<Request> {
        // Probes are the first request of their pipeline.
        let may_wait =
            self.route.role == Role::Witness && self.was_bypassed.is_some() && self.route.distance.window() == 1;
        let has_prompt_node = self.route.prompt_at.lock().is_some_and(|at| at.elapsed() < WITNESS_PAUSE);
        if may_wait && (has_prompt_node || self.was_bypassed == Some(true)) {
            sleep(WITNESS_PAUSE).await;
        }
        loop {
            let request = self.requests.next().await?;
            // openraft counts the lease from the first request that an answer covers, so it stays true.
            if !may_wait || !request.entries.is_empty() {
                return Some(request);
            }
        }
    }

    fn has_room(&self) -> bool {
        let entries: usize = self.unanswered.iter().map(|sent| sent.entries.max(1)).sum();
        !self.idle_lanes.is_empty()
            && entries < self.route.distance.window()
            && self.unanswered_bytes() < self.route.contact.budget_bytes()
            && self.unanswered.back().is_none_or(|sent| !sent.is_shortened)
    }

    fn unanswered_bytes(&self) -> usize {
        self.unanswered.iter().map(|sent| sent.bytes).sum()
    }

    fn send(&mut self, mut request: Request) {
        let Route { gate, contact, .. } = self.route;
        let offered = request.entries.len();
        let bytes = shorten(&mut request.entries, contact.budget_bytes());
        let queued_bytes = self.unanswered_bytes() + bytes;
        let lane = self.idle_lanes.pop().expect("a request is taken only while a lane is idle");
        self.was_bypassed = Some(request.leader_commit > request.prev_log_id);
        self.unanswered.push_back(Sent {
            at: Instant::now(),
            entries: request.entries.len(),
            bytes,
            queued_bytes,
            is_shortened: request.entries.len() < offered,
            last: request.last_log_id(),
            may_overtake: !self.unanswered.is_empty(),
        });
        let extra_time = Duration::from_micros(queued_bytes.saturating_sub(contact.budget_bytes()) as u64 * BYTE_US);
        self.answers.push_back(Box::pin(async move {
            let outcome = tokio::select! {
                biased;
                outcome = gate.exchange(lane, request, RPCOption::new(APPEND_TIMEOUT + extra_time)) => outcome,
                () = contact.append_is_lost(extra_time) => Some(timed_out()),
            };
            (lane, outcome)
        }));
    }

    /// Takes the outcome of the oldest request. `None`: it is not reported.
    fn complete(&mut self, outcome: Outcome) -> Option<Outcome> {
        let sent = self.unanswered.pop_front()?;
        if outcome.is_ok() {
            self.route.distance.record_answer(sent.at);
            self.route.contact.record_append(sent.queued_bytes, sent.at.elapsed(), self.option.hard_ttl());
        } else {
            self.route.contact.record_failure();
        }
        self.has_ended = sent.is_shortened || !matches!(outcome, Ok(Ok(durable)) if durable == sent.last);
        if self.route.role == Role::Data && !self.has_ended && sent.entries > 0 && sent.at.elapsed() < WITNESS_PAUSE {
            *self.route.prompt_at.lock() = Some(Instant::now());
        }
        let has_overtaken = sent.may_overtake && matches!(outcome, Ok(Err(AppendError::Conflict { .. })));
        (!has_overtaken).then_some(outcome)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use futures_util::stream;
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::raft::Vote;
    use crate::wire::AppendAnswer::{self, Conflict, PartialSuccess, Success};

    /// Answers after this many milliseconds.
    #[derive(Clone)]
    struct Lane(fn(&Request) -> (u64, AppendAnswer));

    impl NetStreamAppend<Types> for Lane {
        fn stream_append<'s, S: stream::Stream<Item = Request> + Send + Unpin + 'static>(
            &'s mut self,
            mut requests: S,
            _: RPCOption,
        ) -> BoxFuture<'s, Result<BoxStream<'s, Outcome>, RPCError<Types>>> {
            Box::pin(async move {
                let request = requests.next().await.unwrap();
                let (ms, response) = self.0(&request);
                sleep(Duration::from_millis(ms)).await;
                Ok(stream::iter([Ok(response.into_result(request.prev_log_id, request.last_log_id()))]).boxed())
            })
        }
    }

    fn id(index: u64) -> LogId {
        LogId::new(Vote::new(1, 1).leader_id, index)
    }

    /// When each outcome of these appends is reported, and the entry that it acknowledges.
    async fn reported(round_trip_ms: u64, appends: [Range<u64>; 3], lane: Lane) -> Vec<(u128, Option<u64>)> {
        let (distance, prompt_at, gate, contact) = Default::default();
        let route =
            Route { role: Role::Data, distance, prompt_at, log: Some(LogProgress::new(Some(1_000))), gate, contact };
        for _ in 0..2 {
            sleep(Duration::from_secs(1)).await;
            route.distance.record_answer(Instant::now() - Duration::from_millis(round_trip_ms));
        }
        let requests = appends.map(|indexes| Request {
            vote: Vote::new(1, 1),
            prev_log_id: Some(id(indexes.start - 1)),
            entries: indexes.map(|index| Entry::new_blank(id(index))).collect(),
            leader_commit: None,
        });
        let (mut lanes, option) = (vec![lane; 3], RPCOption::new(Duration::from_secs(1)));
        let mut pipeline = Pipeline::new(&mut lanes, &route, stream::iter(requests).boxed(), option);
        let (began, mut outcomes) = (Instant::now(), Vec::new());
        while let Some(outcome) = pipeline.next().await {
            outcomes.push((began.elapsed().as_millis(), outcome.unwrap().ok().flatten().map(|id| id.index())));
        }
        outcomes
    }

    #[tokio::test(start_paused = true)]
    async fn only_small_appends_to_a_distant_voter_overlap() {
        let lane = || Lane(|_| (80, Success));
        assert_eq!(reported(80, [1..2, 2..3, 3..4], lane()).await, [(80, Some(1)), (80, Some(2)), (80, Some(3))]);
        assert_eq!(reported(1, [1..2, 2..3, 3..4], lane()).await, [(80, Some(1)), (160, Some(2)), (240, Some(3))]);
        assert_eq!(reported(80, [1..2, 2..50, 50..51], lane()).await, [(80, Some(1)), (80, Some(49)), (160, Some(50))]);
    }

    #[tokio::test(start_paused = true)]
    async fn an_append_that_has_overtaken_is_no_conflict() {
        let lane = || Lane(|request| if request.prev_log_id == Some(id(1)) { (70, Conflict) } else { (80, Success) });
        assert_eq!(reported(80, [1..2, 2..3, 3..4], lane()).await, [(80, Some(1))]);
        assert_eq!(reported(80, [2..3, 3..4, 4..5], lane()).await, [(70, None)], "the first one overtakes none");
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_append_is_shortened_and_no_other_follows_it() {
        assert_eq!(reported(80, [1..500, 500..501, 501..502], Lane(|_| (80, Success))).await, [(80, Some(219))]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_partial_answer_ends_the_pipeline() {
        let lane = Lane(|_| (80, PartialSuccess(Some(id(1)))));
        assert_eq!(reported(80, [1..3, 3..4, 4..5], lane).await, [(80, Some(1))]);
    }
}
