//! Nodes on one store, in simulated time.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use lyncpin_config::{WebhookEvent, WebhookReceiver};
use lyncpin_core::call_records::call_journal::PartyChange;
use lyncpin_node::calls::{CallEvent, OUTBOX, PhoneCall, QueuedEvent, Stage};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{Claims, FencedStore, MemoryStore, Records};
use lyncpin_protocol::id::Timestamp;
use tokio::time::{sleep, timeout};

use super::*;

/// Two receivers. Until `is_up`, requests to the first one time out.
struct Site {
    store: Arc<MemoryStore>,
    clock: Clock,
    is_up: Cell<bool>,
    accepted: RefCell<[Vec<String>; 2]>,
}

impl Network for Site {
    fn may_act(&self) -> bool {
        true
    }

    fn post(&self, receiver: usize, id: String, _: Value) -> BoxFuture<'_, Attempt> {
        let is_up = receiver == 1 || self.is_up.get();
        self.accepted.borrow_mut()[receiver].extend(is_up.then_some(id));
        Box::pin(async move {
            sleep(Duration::from_millis(if is_up { 200 } else { 15_000 })).await;
            if is_up { Attempt::Accepted } else { Attempt::Unanswered { reason: "no answer".into() } }
        })
    }
}

fn receiver(name: &str) -> WebhookReceiver {
    let events = vec![WebhookEvent::Ringing, WebhookEvent::Answered, WebhookEvent::Changed, WebhookEvent::Ended];
    WebhookReceiver { name: name.into(), events, ..WebhookReceiver::default() }
}

impl Site {
    fn new() -> Self {
        let clock = Clock::starting_at(Timestamp(1_800_000_000_000));
        Self { store: Arc::default(), clock, is_up: Cell::new(false), accepted: RefCell::default() }
    }

    async fn join(&self, node: &str) -> Records {
        Records::join(self.store.clone(), node).await.unwrap()
    }

    async fn serve(&self, node: &Records, receivers: &[&str], seconds: u64) {
        let settings = lyncpin_config::Webhooks {
            receivers: receivers.iter().copied().map(receiver).collect(),
            ..Default::default()
        };
        timeout(Duration::from_secs(seconds), super::sender::run_job(&settings, node, self.clock, self))
            .await
            .unwrap_err();
    }

    /// A missed call each minute. Returns the ids of the events.
    async fn call(&self, node: &Records, calls: usize) -> Vec<String> {
        let mut ids = Vec::new();
        for _ in 0..calls {
            let now = self.clock.now().0;
            let call = PhoneCall { id: now.to_string(), started_ms: now, ended_ms: Some(now), ..PhoneCall::default() };
            for stage in [Stage::Ringing, Stage::Ended] {
                let queued = QueuedEvent::new(CallEvent { stage, call: call.clone() });
                node.commit(&format!("{OUTBOX}{}", queued.event.id()), 0, Claims::default(), &queued).await.unwrap();
                ids.push(queued.event.id());
            }
            sleep(Duration::from_secs(60)).await;
        }
        ids
    }
}

#[tokio::test(start_paused = true)]
async fn every_end_arrives_after_an_hour_and_a_takeover_and_the_other_receiver_never_waits() {
    let site = Site::new();
    let one = site.join("node1").await;
    let two = site.join("node2").await;
    // As after node2 has served alone.
    super::sender::ROSTER.enter(&one, "node2").await.unwrap();
    let first = async {
        site.serve(&one, &["crm", "wall"], 1_795).await;
        sleep(Duration::from_secs(10)).await;
        two.fence(one.incarnation()).await.unwrap();
    };
    let outage = async {
        sleep(Duration::from_secs(1)).await;
        let ids = site.call(&two, 60).await;
        assert_eq!(*site.accepted.borrow(), [Vec::new(), ids.clone()]);
        site.is_up.set(true);
        ids
    };
    let ((), (), ids) = tokio::join!(first, site.serve(&two, &["crm", "wall"], 4_000), outage);
    let [mut ends, _] = site.accepted.take();
    ends.sort();
    assert_eq!(ends, Vec::from_iter(ids.into_iter().skip(1).step_by(2)));
    let report = Status::load(&two, &receiver("crm")).report;
    assert_eq!([report.queued, report.delivered, report.late, report.dropped], [0, 60, 60, 0]);
    assert_eq!(site.store.scan(OUTBOX), []);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_begins_to_send_keeps_the_order_of_a_call_whose_party_has_changed() {
    let site = Site::new();
    let node = site.join("node1").await;
    let now = site.clock.now().0;
    let mut ids = Vec::new();
    let stages = [Stage::Ringing, Stage::Changed, Stage::Answered, Stage::Changed, Stage::Ended];
    for (stage, count) in stages.into_iter().zip([0, 1, 1, 2, 2]) {
        let change = Some(PartyChange { count, at_ms: now });
        let call = PhoneCall { id: "call".into(), started_ms: now, change, ..PhoneCall::default() };
        let queued = QueuedEvent::new(CallEvent { stage, call });
        node.commit(&queued.key(), 0, Claims::default(), &queued).await.unwrap();
        ids.push(queued.event.id());
    }
    site.is_up.set(true);
    site.serve(&node, &["crm"], 20).await;
    assert_eq!(site.accepted.borrow()[0], ids);
}

#[tokio::test(start_paused = true)]
async fn the_outbox_is_emptied_when_no_node_has_its_receiver_any_more() {
    for (remaining, records) in [(&["wall"][..], 2), (&[], 0)] {
        let site = Site::new();
        let one = site.join("node1").await;
        let two = site.join("node2").await;
        tokio::join!(site.call(&one, 1), site.serve(&one, &["crm", "wall"], 60));
        two.fence(one.incarnation()).await.unwrap();
        site.serve(&two, &[], 20).await;
        assert_eq!(site.store.scan(OUTBOX).len(), 1, "node1 may return with its receivers");
        site.serve(&site.join("node1").await, remaining, 20).await;
        assert_eq!((site.store.scan(OUTBOX).len(), site.store.scan("site/calls/").len()), (0, records));
    }
}

#[tokio::test(start_paused = true)]
async fn the_end_of_a_call_outlasts_an_outage_of_four_weeks() {
    let site = Site::new();
    let node = site.join("node1").await;
    let ids = site.call(&node, 1).await;
    sleep(Duration::from_hours(28 * 24)).await;
    site.is_up.set(true);
    site.serve(&node, &["crm"], 5).await;
    assert_eq!(site.accepted.borrow()[0], ids[1..]);
}

#[tokio::test(start_paused = true)]
async fn a_dropped_end_is_an_alert_for_an_hour() {
    let site = Site::new();
    let node = site.join("node1").await;
    site.call(&node, 1).await;
    sleep(Duration::from_hours(30 * 24)).await;
    site.serve(&node, &["crm"], 5).await;
    let alerts = |ms| Status::load(&node, &receiver("crm")).alerts("crm", site.clock.now().after_ms(ms));
    assert_eq!(alerts(0)[0].message, "the webhook receiver crm has lost 1 ended call");
    assert_eq!((alerts(3_600_000).len(), site.store.scan(OUTBOX).len()), (0, 0));
}
