//! The sending node's three loops: outbox → queues, queues → receivers, results → store. None waits for another.

use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use lyncpin_config::{WebhookReceiver, Webhooks};
use lyncpin_node::calls::{OUTBOX, QueuedEvent, payload};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::Records;
use lyncpin_node::store::changes::Changed;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde_json::Value;
use tokio::sync::Notify;
use tokio::task::yield_now;
use tokio::time::sleep;
use tracing::{debug, info, warn};

use super::machine::{Attempt, Event, Queue, ReceiverState};
use super::outbox::{self, BATCH_MAX, Completed};
use super::status::{Status, Stored};

/// The precision of back-offs. Results are stored this often, so a takeover repeats the events of this time.
pub(super) const TICK: Duration = Duration::from_millis(500);

/// Posts to receivers. Tests in simulated time replace it.
pub(super) trait Network {
    fn may_act(&self) -> bool;

    /// `receiver`: its position in the settings.
    fn post(&self, receiver: usize, id: String, payload: Value) -> BoxFuture<'_, Attempt>;
}

pub(super) struct Sender<'a> {
    receivers: &'a [WebhookReceiver],
    records: &'a Records,
    clock: Clock,
    network: &'a dyn Network,
    /// In the order of the receivers.
    queues: Vec<RefCell<Queue>>,
    pushed: Notify,
    /// At most one for each event of the outbox and each receiver.
    unsaved: RefCell<VecDeque<Completed<'a>>>,
}

impl<'a> Sender<'a> {
    pub fn new(settings: &'a Webhooks, records: &'a Records, clock: Clock, network: &'a dyn Network) -> Self {
        let receivers = &settings.receivers;
        let queues =
            receivers.iter().map(|one| Queue::new(settings, Status::load(records, one).report).into()).collect();
        Self { receivers, records, clock, network, queues, pushed: Notify::new(), unsaved: RefCell::default() }
    }

    pub async fn run(&self) -> ! {
        info!("this node sends the webhooks");
        let mut changes = self.records.follow(OUTBOX);
        let mut known = BTreeSet::new();
        // Before the first report, which would show empty queues otherwise.
        self.scan(&mut known).await;
        let follow = async {
            while let Some(changed) = changes.next().await {
                self.apply(changed, &mut known).await;
            }
            pending().await
        };
        tokio::select! {
            never = follow => never,
            never = self.send() => never,
            never = self.save() => never,
        }
    }

    /// `known`: the keys of the outbox that were read. Each is read once, although [`Self::save`] writes it again.
    async fn apply(&self, changed: Changed, known: &mut BTreeSet<Arc<str>>) {
        match changed {
            Changed::Put(key) => {
                if known.insert(key.clone())
                    && let Some(queued) = outbox::load(self.records, &key)
                {
                    let (event, receivers) = self.entry(&key, &queued);
                    self.push(&event, &receivers);
                }
            }
            Changed::Deleted(key) => _ = known.remove(&key),
            Changed::All => self.scan(known).await,
        }
    }

    async fn scan(&self, known: &mut BTreeSet<Arc<str>>) {
        let keys = outbox::keys(self.records);
        let mut found = Vec::new();
        for some in keys.chunks(BATCH_MAX) {
            found.extend(some.iter().filter(|key| !known.contains(*key)).filter_map(|key| {
                let queued = outbox::load(self.records, key)?;
                Some((queued.event.place(), self.entry(key, &queued)))
            }));
            yield_now().await;
        }
        *known = keys.into_iter().collect();
        found.sort_by(|(one, _), (other, _)| one.cmp(other));
        for some in found.chunks(BATCH_MAX) {
            some.iter().for_each(|(_, (event, receivers))| self.push(event, receivers));
            yield_now().await;
        }
    }

    /// An event, and the receivers for which it waits.
    fn entry(&self, key: &Arc<str>, queued: &QueuedEvent) -> (Arc<Event>, Vec<usize>) {
        let receivers = (0..self.receivers.len()).filter(|at| outbox::waits_for(queued, &self.receivers[*at]));
        (Arc::new(outbox::summary(key.clone(), queued)), receivers.collect())
    }

    fn push(&self, event: &Arc<Event>, receivers: &[usize]) {
        if receivers.is_empty() {
            self.unsaved.borrow_mut().push_back((event.key.clone(), None));
        }
        receivers.iter().for_each(|at| self.queues[*at].borrow_mut().push(event.clone()));
        self.pushed.notify_one();
    }

    async fn send(&self) -> ! {
        let mut in_flight = FuturesUnordered::new();
        loop {
            for (at, queue) in self.queues.iter().enumerate() {
                if !self.network.may_act() {
                    continue;
                }
                while let Some(event) = queue.borrow_mut().poll(self.clock.now()) {
                    in_flight.push(self.deliver(at, event));
                }
            }
            tokio::select! {
                Some(()) = in_flight.next() => {}
                () = self.pushed.notified() => {}
                () = sleep(TICK) => {}
            }
        }
    }

    async fn deliver(&self, receiver: usize, event: Arc<Event>) {
        let queue = &self.queues[receiver];
        let Some(queued) = outbox::load(self.records, &event.key) else {
            // The previous sender has delivered it.
            return queue.borrow_mut().complete(&event);
        };
        let attempt = self.network.post(receiver, queued.event.id(), payload(&queued.event, &queued.people)).await;
        queue.borrow_mut().finish(&event, &attempt, self.clock.now());
    }

    async fn save(&self) -> ! {
        loop {
            sleep(TICK).await;
            // Reports first: a takeover may count a dropped event twice, but does not hide it.
            if self.network.may_act()
                && let Err(error) = self.save_reports().await.and(self.save_completed().await)
            {
                debug!(reason = %error, "the results of webhooks are not stored yet");
            }
        }
    }

    async fn save_completed(&self) -> Stored {
        while !self.unsaved.borrow().is_empty() {
            let batch: Vec<_> = self.unsaved.borrow().iter().take(BATCH_MAX).cloned().collect();
            outbox::complete(self.records, self.receivers, &batch).await?;
            self.unsaved.borrow_mut().drain(..batch.len());
        }
        Ok(())
    }

    async fn save_reports(&self) -> Stored {
        for (receiver, queue) in self.receivers.iter().zip(&self.queues) {
            let name = receiver.name.as_str();
            let stored = Status::load(self.records, receiver);
            let resumed_for = (stored.tests_passed, fingerprint(receiver.url.as_str().as_bytes()));
            if stored.resumed_for.is_some_and(|last| last != resumed_for) {
                queue.borrow_mut().resume();
            }
            let has_new_url = stored.resumed_for.is_some_and(|(_, url)| url != resumed_for.1);
            let completed = queue.borrow_mut().take_completed();
            let resumed_for = Some(resumed_for);
            self.unsaved.borrow_mut().extend(completed.into_iter().map(|key| (key, Some(name))));
            let report = queue.borrow().report(self.clock.now());
            if (&report, resumed_for) != (&stored.report, stored.resumed_for) {
                let update = |status: &mut Status| {
                    if has_new_url {
                        status.unreached_at = stored.successes();
                    }
                    (status.report, status.resumed_for) = (report.clone(), resumed_for);
                };
                Status::edit(self.records, receiver, &update).await?;
            }
            let reason = report.failures.first().map(|failure| failure.message.as_str());
            match report.state() {
                state if state == stored.report.state() => {}
                ReceiverState::Working => info!("the webhook receiver {name} works again"),
                state => warn!(?state, reason, "the webhook receiver {name} has a problem; ended calls wait for it"),
            }
        }
        Status::retain(self.records, self.receivers).await
    }
}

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
