use std::sync::Arc;

use lyncpin_config::WebhookEvent::{self, Answered, Ended, Ringing};
use lyncpin_config::{Secret, Webhooks};
use lyncpin_protocol::id::Timestamp;

use super::*;

/// A queue, and a receiver that answers after 200 ms.
struct Rig {
    queue: Queue,
    now: Timestamp,
}

impl Rig {
    fn new() -> Self {
        Self { queue: Queue::new(&Webhooks::default(), Report::default()), now: Timestamp(0) }
    }

    fn push(&mut self, call: impl ToString, kinds: &[WebhookEvent]) {
        let call: Arc<str> = call.to_string().into();
        for &kind in kinds {
            let key = format!("{call} {kind:?}").into();
            self.queue.push(Arc::new(Event { at: self.now, kind, call: call.clone(), key }));
        }
    }

    /// Returns each request with its time.
    fn run(&mut self, ms: u64, answer: impl Fn(&Event) -> Attempt) -> Vec<String> {
        let mut requests = Vec::new();
        for _ in 0..ms / 200 {
            let sent: Vec<_> = std::iter::from_fn(|| self.queue.poll(self.now)).collect();
            requests.extend(sent.iter().map(|event| format!("{} {}", self.now.0, event.key)));
            self.now = self.now.after_ms(200);
            sent.iter().for_each(|event| self.queue.finish(event, &answer(event), self.now));
        }
        requests
    }

    /// The state, and the events that are queued, delivered, late and dropped.
    fn counts(&self) -> (ReceiverState, [u64; 4]) {
        let report = self.queue.report(self.now);
        (report.state(), [report.queued, report.delivered, report.late, report.dropped])
    }
}

fn status(status: u16) -> impl Fn(&Event) -> Attempt {
    move |_| Attempt::answered(status, None)
}

#[test]
fn the_signature_uses_the_decoded_secret() {
    let key = |text: &str| SigningKey::from_secret(&Secret::new(text));
    let good = key("whsec_bHluY3Bpbi10ZXN0LXZlY3Rvci0zMi1ieXRlcy1rZXk=").unwrap();
    let signature = good.sign("msg_1", 1_800_000_000, r#"{"type":"call.ringing"}"#);
    assert_eq!(signature, "v1,Bttmj/tNRCnjGyNgZVtpnLCnYgLGrmjg8Ps3MbsuCi8=");
    assert!(["a password", "whsec_c2hvcnQ=", "whsec_!"].iter().all(|text| key(text).is_err()));
}

#[test]
fn a_refused_or_redirected_event_delays_only_its_own_call() {
    for refusal in [302, 400, 500] {
        let mut rig = Rig::new();
        rig.push("a", &[Ringing, Ended]);
        rig.push("b", &[Ringing, Answered, Ended]);
        let answer = |event: &Event| Attempt::answered(if &*event.key == "a Ringing" { refusal } else { 204 }, None);
        assert_eq!(
            rig.run(60_000, answer).join(", "),
            "0 a Ringing, 0 b Ringing, 200 b Answered, 400 b Ended, \
             1200 a Ringing, 3400 a Ringing, 7600 a Ringing, 15800 a Ringing, 30200 a Ended"
        );
        assert_eq!(rig.counts(), (ReceiverState::Working, [0, 4, 1, 0]));
    }
}

#[test]
fn retry_after_holds_every_request_for_at_most_an_hour_also_on_the_next_node() {
    for (asked_ms, next_ms) in [(None, 1_200), (Some(7_000), 7_200), (Some(u64::MAX), 3_600_200)] {
        let mut rig = Rig::new();
        rig.push("a", &[Ended]);
        rig.run(200, |_| Attempt::answered(429, asked_ms));
        rig.queue = Queue::new(&Webhooks::default(), rig.queue.report(rig.now));
        rig.push("b", &[Ended]);
        assert_eq!(rig.run(next_ms, status(200)), [format!("{next_ms} b Ended")]);
    }
}

#[test]
fn after_410_nothing_is_sent_until_the_queue_is_resumed() {
    let mut rig = Rig::new();
    rig.push("a", &[Ringing, Ended]);
    assert_eq!(rig.run(60_000, status(410)), ["0 a Ringing"]);
    assert_eq!(rig.counts(), (ReceiverState::Gone, [1, 0, 1, 0]));
    rig.queue.resume();
    assert_eq!(rig.run(1_000, status(200)), ["60000 a Ended"]);
}

#[test]
fn the_oldest_ends_are_dropped_by_count_and_by_age() {
    let mut rig = Rig::new();
    rig.queue = Queue::new(&Webhooks { events_max: 2, keep_hours: 1, ..Webhooks::default() }, Report::default());
    (1..=3).for_each(|call| rig.push(call, &[Ended]));
    rig.run(3_600_000, status(500));
    assert_eq!(rig.queue.take_completed(), [Arc::from("1 Ended")]);
    assert_eq!(rig.counts(), (ReceiverState::Failing, [2, 0, 0, 1]));
    rig.run(1_000, status(500));
    assert_eq!(rig.counts(), (ReceiverState::Failing, [0, 0, 0, 3]));
}

/// 25,000 people end about 17 calls a second.
#[test]
fn a_large_site_catches_up_after_an_hour_and_no_ringing_waits_for_the_backlog() {
    let mut rig = Rig::new();
    let mut calls = 0..;
    let mut probes = 0;
    for _ in 0..3_600 {
        calls.by_ref().take(17).for_each(|call| rig.push(call, &[Ended]));
        probes += rig.run(1_000, |_| Attempt::Unanswered { reason: "it is down".into() }).len();
    }
    assert_eq!(rig.counts(), (ReceiverState::Failing, [61_200, 0, 0, 0]));
    assert!(probes < 400, "{probes}");
    rig.run(10_000, status(200));
    assert_eq!(rig.counts().0, ReceiverState::Behind);
    for _ in 0..1_000 {
        calls.by_ref().take(17).for_each(|call| rig.push(call, &[Ringing, Answered, Ended]));
        assert_eq!(rig.run(1_000, status(200)).iter().filter(|sent| sent.ends_with("Answered")).count(), 17);
    }
    assert_eq!(rig.counts(), (ReceiverState::Working, [0, 61_200 + 51_000, 0, 0]));
}
