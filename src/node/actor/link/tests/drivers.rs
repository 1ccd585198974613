//! A link with a driver that is no CSTA codec: several exchanges per service, answers of its own, and a timer.

use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_core::link::{Received, SystemStatus};
use lyncpin_cti::{Driver, EncodeError, IsAmbiguous, LinkBroken, Output};

use super::*;

/// Time that a phone system of this kind needs to settle after its last answer.
const SETTLES_MS: u64 = 300;

/// A line protocol: a service consists of two commands, and is done some time after the second answer. If no service is
/// open, each answer causes a request that belongs to no session.
#[derive(Default)]
struct Lines {
    open: Option<InvokeId>,
    answers: u32,
    done_at: Option<Timestamp>,
}

impl Driver for Lines {
    fn connected(&mut self) {
        *self = Self::default();
    }

    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        assert_eq!(bytes, b"ok\n");
        let Some(invoke_id) = self.open else { return Ok(vec![Output::WriteToAct(b"status\n".to_vec())]) };
        self.answers += 1;
        if self.answers == 1 {
            return Ok(vec![Output::WriteFor { invoke_id, bytes: b"second\n".to_vec() }]);
        }
        self.done_at = Some(now.after_ms(SETTLES_MS));
        Ok(Vec::new())
    }

    fn send_own(&mut self, request: LinkRequest, _: Timestamp) -> Result<Vec<Output>, EncodeError> {
        Ok(match request {
            LinkRequest::Login => vec![Output::Received(Received::Granted { duration_ms: 0, resumed: false })],
            LinkRequest::QueryStatus => vec![Output::Received(Received::Status(SystemStatus::Usable))],
            _ => Vec::new(),
        })
    }

    fn send(&mut self, invoke_id: InvokeId, service: &Service, _: Timestamp) -> Result<Vec<Output>, EncodeError> {
        if matches!(service, Service::GetDoNotDisturb { .. }) {
            let outcome = Outcome::GetDoNotDisturb { on: false };
            return Ok(vec![Output::Received(Received::Answer { invoke_id, outcome })]);
        }
        self.open = Some(invoke_id);
        Ok(vec![Output::WriteFor { invoke_id, bytes: b"first\n".to_vec() }])
    }

    fn abandon(&mut self, _: InvokeId, _: Timestamp) {
        self.open = None;
    }

    fn mark_parties(&mut self, _: IsAmbiguous) {}

    fn deadline(&self) -> Option<Timestamp> {
        self.done_at
    }

    fn tick(&mut self, _: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        self.done_at = None;
        let answer = |invoke_id| Output::Received(Received::Answer { invoke_id, outcome: Outcome::AnswerCall });
        Ok(self.open.take().map(answer).into_iter().collect())
    }
}

fn answer_call() -> Service {
    Service::AnswerCall { call: lyncpin_protocol::csta::ConnectionId::new("1", "5101") }
}

#[test]
fn a_service_may_take_several_exchanges_and_end_by_a_timer() {
    in_stopped_time(async {
        let mut rig = Rig::start_driver(fast(), Box::new(Lines::default()), Arc::new(|| true)).await;
        let mut pbx = rig.accept().await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, answer_call());
        assert_eq!(pbx.raw().await, b"first\n");
        pbx.write(b"ok\n").await;
        assert_eq!(pbx.raw().await, b"second\n");
        pbx.write(b"ok\n").await;
        let sent_at = Instant::now();
        assert_eq!(alice.next().await, completed(1, Ok(Outcome::AnswerCall)));
        assert!(sent_at.elapsed() >= Duration::from_millis(SETTLES_MS), "{:?}", sent_at.elapsed());
        // A service that the driver can answer by itself.
        rig.invoke("alice", 2, Service::GetDoNotDisturb { device: "5101".into() });
        assert_eq!(alice.next().await, completed(2, Ok(Outcome::GetDoNotDisturb { on: false })));
    });
}

#[test]
fn a_node_without_a_lease_does_not_finish_an_open_service() {
    in_stopped_time(async {
        let may_act = Arc::new(AtomicBool::new(true));
        let flag = may_act.clone();
        let may = Arc::new(move || flag.load(Ordering::Relaxed));
        let mut rig = Rig::start_driver(fast(), Box::new(Lines::default()), may).await;
        let mut pbx = rig.accept().await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, answer_call());
        assert_eq!(pbx.raw().await, b"first\n");
        may_act.store(false, Ordering::Relaxed);
        pbx.write(b"ok\n").await;
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::TimedOut)), "what became of it is unknown");
        assert!(pbx.has_nothing_to_read().await);
    });
}

#[test]
fn a_request_without_a_session_also_needs_a_node_that_may_act() {
    in_stopped_time(async {
        let may_act = Arc::new(AtomicBool::new(true));
        let flag = may_act.clone();
        let may = Arc::new(move || flag.load(Ordering::Relaxed));
        let mut rig = Rig::start_driver(fast(), Box::new(Lines::default()), may).await;
        let mut pbx = rig.accept().await;
        let _alice = rig.bind_up("alice").await;
        pbx.write(b"ok\n").await;
        assert_eq!(pbx.raw().await, b"status\n");
        may_act.store(false, Ordering::Relaxed);
        pbx.write(b"ok\n").await;
        assert!(pbx.has_nothing_to_read().await);
    });
}
