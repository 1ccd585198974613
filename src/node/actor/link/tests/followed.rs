//! Phones that are followed before their session runs here.

use std::time::Duration;

use lyncpin_config::Cti;
use lyncpin_core::alert::AlertKind;
use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, Event, EventBody, Failure, LocalState, Outcome, Service,
};
use lyncpin_protocol::id::SessionId;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::rig::{self, PbxEnd, Probe, Rig, fast, in_stopped_time, monitor, snapshot};
use super::{back_in_service, completed, monitoring};
use crate::actor::link::phones::{REFUSED_MS, RETENTION_MS, SWITCHOVER_RETENTION_MS};
use crate::actor::messages::{Follow, FromLink, Phone, Prepare, Purpose, Release};

/// Alice's monitor is prepared, and has the cross-reference id 7.
async fn prepared() -> (Rig, PbxEnd) {
    let (rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
    let (pending, mut answered) = mpsc::channel(1);
    rig.link.send(Prepare { session: SessionId::new("alice"), device: "5101".into(), pending }).await.unwrap();
    assert!(!answered.is_closed(), "the phone system has not answered yet");
    pbx.let_follow("7").await;
    assert_eq!(answered.recv().await, None);
    (rig, pbx)
}

/// Each session's device has the name of the session. Only Carol's record has a call, with the id 1.
async fn follow(rig: &Rig, purpose: Purpose, sessions: &[&str]) {
    let phone = |name: &str| Phone {
        session: SessionId::new(name),
        link: 0,
        hash: 0,
        device: name.into(),
        call: (name == "carol").then(|| "1".into()),
        is_declined: false,
    };
    let phones = sessions.iter().copied().map(phone).collect();
    rig.link.send(Follow { purpose, phones, pending: None }).await.unwrap();
}

fn call_event(xref: &str) -> Event {
    Event {
        xref: xref.into(),
        body: EventBody::ServiceInitiated {
            connection: ConnectionId::new("1", "5101"),
            device: DeviceRef::device("5101"),
            local: None,
            cause: "normal".into(),
        },
    }
}

async fn is_stopped(pbx: &mut PbxEnd) {
    let (invoke, service) = pbx.service().await;
    assert_eq!(service, Service::MonitorStop { xref: "7".into() });
    pbx.outcome(invoke, Outcome::MonitorStop).await;
}

async fn starts_her_own(rig: &mut Rig, pbx: &mut PbxEnd) {
    let mut alice = rig.bind_up("alice").await;
    rig.invoke("alice", 1, monitor("5101"));
    pbx.answer_monitor("8").await;
    assert_eq!(alice.next().await, completed(1, monitoring("8")));
}

fn no_calls() -> Outcome {
    Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None }
}

/// A takeover has begun. The phones of Alice and Bob have their monitors, and this answer to their snapshots.
async fn taken_over(answer: Outcome) -> (Rig, PbxEnd) {
    let (rig, mut pbx) = Rig::up(Cti { recovery_window: 1, heartbeat_s: 600, ..fast() }).await;
    follow(&rig, Purpose::Takeover, &["alice", "bob"]).await;
    for name in ["alice", "bob"] {
        pbx.answer_monitor(name).await;
        let (invoke, service) = pbx.service().await;
        assert_eq!(service, snapshot(name), "one service at a time");
        pbx.outcome(invoke, answer.clone()).await;
    }
    rig.quiet().await;
    (rig, pbx)
}

/// Alice's session starts, and gets the running monitor.
async fn start_alice(rig: &mut Rig, has_calls: bool) -> Probe {
    let mut alice = rig.bind_with("alice", has_calls).await;
    assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
    rig.synchronise("alice", 1, monitor("alice"));
    assert_eq!(alice.next().await, completed(1, monitoring("alice")));
    alice
}

/// Whether Alice's next snapshot is sent to the phone system.
async fn is_snapshot_sent(rig: &Rig, pbx: &mut PbxEnd) -> bool {
    rig.quiet().await;
    rig.synchronise("alice", 9, snapshot("alice"));
    rig.quiet().await;
    !pbx.has_nothing_to_read().await
}

#[test]
fn an_idle_phone_needs_one_snapshot_for_the_table_and_its_session() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = taken_over(no_calls()).await;
        let mut alice = start_alice(&mut rig, false).await;
        rig.invoke("alice", 2, Service::GetDoNotDisturb { device: "alice".into() });
        let _query = pbx.service().await;
        assert!(!is_snapshot_sent(&rig, &mut pbx).await);
        assert_eq!(alice.next().await, completed(9, Ok(no_calls())));
        assert!(is_snapshot_sent(&rig, &mut pbx).await, "it is handed over only once");
    });
}

#[test]
fn a_session_takes_its_own_snapshot_if_a_call_may_have_begun_since_that_of_the_table() {
    #[derive(Clone, Copy, Debug)]
    enum Doubt {
        Call,
        BackInService,
        UnreadableEvent,
        LostEvents,
        RecordedCommand,
        CallAfterStart,
        CommandAfterStart,
    }
    use Doubt::*;
    for doubt in [Call, BackInService, UnreadableEvent, LostEvents, RecordedCommand, CallAfterStart, CommandAfterStart]
    {
        in_stopped_time(async {
            let (mut rig, mut pbx) = taken_over(no_calls()).await;
            match doubt {
                Call => pbx.event(call_event("alice")).await,
                BackInService => {
                    let body = EventBody::OutOfService { device: DeviceRef::device("alice"), cause: None };
                    pbx.event(Event { xref: "alice".into(), body }).await;
                    pbx.event(rig::back_in_service("alice")).await;
                }
                UnreadableEvent => pbx.document(9999, b"<DeliveredEvent><connection>").await,
                LostEvents => pbx.report_status("messageLost").await,
                RecordedCommand | CallAfterStart | CommandAfterStart => {}
            }
            rig.quiet().await;
            let _alice = start_alice(&mut rig, matches!(doubt, RecordedCommand)).await;
            match doubt {
                CallAfterStart => pbx.event(call_event("alice")).await,
                CommandAfterStart => {
                    rig.invoke("alice", 2, Service::SetDoNotDisturb { device: "alice".into(), on: true });
                    let _command = pbx.service().await;
                }
                _ => {}
            }
            assert!(is_snapshot_sent(&rig, &mut pbx).await, "{doubt:?}");
        });
    }
}

#[test]
fn a_refused_or_partial_snapshot_is_not_handed_over() {
    let in_parts = Outcome::SnapshotDevice { calls: Vec::new(), service_xref: Some("1".into()) };
    for answer in [Outcome::Failed(Failure::resource_busy()), in_parts] {
        in_stopped_time(async {
            let (mut rig, mut pbx) = taken_over(answer.clone()).await;
            let _alice = start_alice(&mut rig, false).await;
            assert!(is_snapshot_sent(&rig, &mut pbx).await, "{answer:?}");
        });
    }
}

#[test]
fn a_session_continues_with_the_monitor_that_was_prepared_for_it() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = prepared().await;
        let mut alice = rig.bind("alice").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        rig.invoke("alice", 1, monitor("5101"));
        assert_eq!(alice.next().await, completed(1, monitoring("7")), "without asking the PBX again");
        rig.recovered("alice");
        tokio::time::sleep(Duration::from_millis(2 * SWITCHOVER_RETENTION_MS)).await;
        pbx.event(rig::back_in_service("7")).await;
        assert_eq!(alice.next().await, back_in_service("7"));
    });
}

#[test]
fn a_monitor_whose_session_does_not_come_is_stopped() {
    in_stopped_time(async {
        let started_at = Instant::now();
        let (mut rig, mut pbx) = prepared().await;
        is_stopped(&mut pbx).await;
        assert!(Instant::now() >= started_at + Duration::from_millis(SWITCHOVER_RETENTION_MS), "in stopped time");
        starts_her_own(&mut rig, &mut pbx).await;
    });
}

#[test]
fn a_session_that_does_not_come_holds_no_monitor_that_the_other_node_needs() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = prepared().await;
        let mut bob = rig.bind_up("bob").await;
        rig.invoke("bob", 1, monitor("5101"));
        assert!(matches!(bob.next().await, FromLink::Completed { result: Ok(_), .. }));

        let released_at = Instant::now();
        let sessions = rig.link.send(Release { device: "5101".into() }).await.unwrap();
        assert_eq!(sessions, [SessionId::new("bob")]);
        rig.unbind("bob");
        is_stopped(&mut pbx).await;
        assert!(released_at.elapsed() < Duration::from_millis(RETENTION_MS), "in stopped time");
    });
}

#[test]
fn a_session_receives_the_last_state_of_its_phone_and_its_new_call() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = prepared().await;
        let quiet =
            |on| Event { xref: "7".into(), body: EventBody::DoNotDisturb { device: DeviceRef::device("5101"), on } };
        for event in [quiet(true), rig::back_in_service("7"), call_event("7"), quiet(false)] {
            pbx.event(event).await;
        }
        rig.quiet().await;
        let mut alice = rig.bind("alice").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        rig.invoke("alice", 1, monitor("5101"));
        assert_eq!(alice.next().await, completed(1, monitoring("7")));
        assert_eq!([alice.next().await, alice.next().await], [back_in_service("7"), FromLink::Event(quiet(false))]);
        assert_eq!(alice.next().await, FromLink::Event(call_event("7")));
        alice.is_silent().await;
    });
}

#[test]
fn a_standby_repeats_no_state_that_the_other_node_has_reported() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { recovery_window: 1, heartbeat_s: 600, ..fast() }).await;
        follow(&rig, Purpose::Standby, &["alice"]).await;
        pbx.let_follow("alice").await;
        let of_alice = |body| Event { xref: "alice".into(), body };
        let device = DeviceRef::device("alice");
        let unplugged = of_alice(EventBody::OutOfService { device: device.clone(), cause: None });
        pbx.event(of_alice(EventBody::MessageWaiting { device: device.clone(), on: true })).await;
        pbx.event(unplugged.clone()).await;
        rig.quiet().await;

        follow(&rig, Purpose::Takeover, &["alice", "bob"]).await;
        let _monitor_of_bob = pbx.service().await;
        let quiet = of_alice(EventBody::DoNotDisturb { device, on: true });
        pbx.event(quiet.clone()).await;
        rig.quiet().await;
        let mut alice = start_alice(&mut rig, false).await;
        assert_eq!([alice.next().await, alice.next().await], [unplugged, quiet].map(FromLink::Event));
        alice.is_silent().await;
    });
}

#[test]
fn a_monitor_of_a_lost_connection_is_forgotten() {
    in_stopped_time(async {
        let (mut rig, pbx) = prepared().await;
        drop(pbx);
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        starts_her_own(&mut rig, &mut pbx).await;
    });
}

#[test]
fn a_session_that_comes_before_the_answer_starts_no_second_monitor() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
        follow(&rig, Purpose::Standby, &["alice"]).await;
        let (invoke, _) = pbx.service().await;
        let mut alice = rig.bind("alice").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        rig.synchronise("alice", 1, monitor("alice"));
        rig.quiet().await;
        pbx.outcome(invoke, monitoring("7").unwrap()).await;
        assert_eq!(alice.next().await, completed(1, monitoring("7")));
        assert!(pbx.has_nothing_to_read().await);
    });
}

#[test]
fn a_call_wakes_a_session_that_waits_for_its_turn() {
    in_stopped_time(async {
        let (rig, mut pbx) = taken_over(no_calls()).await;
        pbx.event(call_event("bob")).await;
        rig.quiet().await;
        assert_eq!(*rig.woken.borrow(), [SessionId::new("bob")]);
    });
}

#[test]
fn a_session_with_a_call_moves_ahead_only_if_the_snapshot_differs_from_its_record() {
    use LocalState::{Alerting, Connected, Hold};
    let call =
        |id, state| CallInSnapshot { connection: ConnectionId::new(id, "carol"), states: vec![state, Connected] };
    for (calls, differs) in [
        (vec![call("1", Connected)], false),
        (vec![], true),
        (vec![call("1", Hold)], true),
        (vec![call("2", Connected)], true),
        (vec![call("1", Connected), call("2", Alerting)], true),
    ] {
        in_stopped_time(async {
            let (rig, mut pbx) = Rig::up(Cti { recovery_window: 1, heartbeat_s: 600, ..fast() }).await;
            follow(&rig, Purpose::Takeover, &["carol", "bob"]).await;
            pbx.answer_monitor("carol").await;
            let (invoke, _) = pbx.service().await;
            pbx.outcome(invoke, Outcome::SnapshotDevice { calls: calls.clone(), service_xref: None }).await;
            rig.quiet().await;
            assert_eq!(rig.woken.borrow().len(), usize::from(differs), "{calls:?}");
        });
    }
}

#[test]
fn a_standby_keeps_its_monitors_and_repeats_a_refused_one_rarely() {
    in_stopped_time(async {
        let (rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
        follow(&rig, Purpose::Standby, &["alice", "bob"]).await;
        pbx.answer_monitor("7").await;
        let (invoke, _) = pbx.service().await;
        pbx.outcome(invoke, Outcome::Failed(Failure::generic())).await;
        for _snapshot_or_setting in 0..3 {
            let (invoke, _) = pbx.service().await;
            pbx.outcome(invoke, Outcome::Failed(Failure::service_not_supported())).await;
        }
        let renewing = async {
            loop {
                tokio::time::sleep(Duration::from_millis(RETENTION_MS / 2)).await;
                follow(&rig, Purpose::Standby, &["alice", "bob"]).await;
            }
        };
        let listening = async {
            tokio::time::sleep(Duration::from_millis(REFUSED_MS - RETENTION_MS)).await;
            assert!(pbx.has_nothing_to_read().await, "the refused monitor is not requested again yet");
            pbx.service().await.1
        };
        let service = tokio::select! {
            service = listening => service,
            () = renewing => unreachable!(),
        };
        assert_eq!(service, monitor("bob"));
    });
}

#[test]
fn a_missing_standby_monitor_is_a_fault_until_it_is_granted() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
        follow(&rig, Purpose::Standby, &["alice"]).await;
        let _unanswered = pbx.service().await;
        let faults = rig.faults.wait_for(|faults| !faults.is_empty()).await.unwrap().clone();
        assert!(faults[0].is(AlertKind::StandbyMonitors) && faults[0].message.contains("not answered"), "{faults:?}");

        let mut faults = rig.faults.clone();
        let renewing = async {
            loop {
                tokio::time::sleep(Duration::from_millis(RETENTION_MS / 2)).await;
                follow(&rig, Purpose::Standby, &["alice"]).await;
            }
        };
        let granting = async {
            tokio::time::sleep(Duration::from_millis(REFUSED_MS)).await;
            pbx.answer_monitor("7").await;
            assert!(!faults.has_changed().unwrap(), "the fault has no gap before the next attempt");
            faults.wait_for(Vec::is_empty).await.unwrap();
        };
        tokio::select! {
            () = granting => {}
            () = renewing => unreachable!(),
        }
    });
}

#[test]
fn a_session_that_is_bound_while_the_link_is_down_counts_as_unmonitored() {
    in_stopped_time(async {
        let mut rig = Rig::start(Cti { heartbeat_s: 600, ..fast() }).await;
        let (mut alice, _bob) = (rig.bind("alice").await, rig.bind("bob").await);
        assert_eq!(alice.next().await, FromLink::Down);
        assert_eq!(rig.unmonitored().await, 2);
        rig.unbind("bob");
        assert_eq!(rig.unmonitored().await, 1);

        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        assert_eq!(rig.unmonitored().await, 1);
        rig.synchronise("alice", 1, monitor("alice"));
        assert_eq!(rig.unmonitored().await, 1);
    });
}

#[test]
fn a_session_that_has_not_named_its_phone_counts_as_unmonitored_when_the_link_is_lost() {
    in_stopped_time(async {
        let mut rig = Rig::start(Cti { heartbeat_s: 600, ..fast() }).await;
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        let mut alice = rig.bind_up("alice").await;

        drop(pbx);
        assert_eq!(alice.next().await, FromLink::Down);
        assert_eq!(rig.unmonitored().await, 1);
    });
}

#[test]
fn a_resumed_session_counts_as_unmonitored_before_it_asks_for_its_monitor() {
    in_stopped_time(async {
        let mut rig = Rig::start(Cti { heartbeat_s: 600, ..fast() }).await;
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        let _signed_in = rig.bind_up("bob").await;
        let _resumed = rig.bind("alice").await;
        assert_eq!(rig.unmonitored().await, 0);

        rig.announce("alice", "alice");
        assert_eq!(rig.unmonitored().await, 1);
        rig.recovered("alice");
        assert_eq!(rig.unmonitored().await, 0);
    });
}

#[test]
fn a_refused_snapshot_is_a_fault_unless_the_phone_is_unplugged() {
    for (is_reported, failure, faults) in [
        (false, Failure::device_out_of_service(), 0),
        (true, Failure::invalid_device_id(), 0),
        (false, Failure::invalid_device_id(), 1),
    ] {
        in_stopped_time(async {
            let (mut rig, mut pbx) = taken_over(no_calls()).await;
            let _alice = start_alice(&mut rig, false).await;
            if is_reported {
                let body = EventBody::OutOfService { device: DeviceRef::device("alice"), cause: None };
                pbx.event(Event { xref: "alice".into(), body }).await;
            }
            rig.invoke("alice", 2, snapshot("alice"));
            let (invoke, _) = pbx.service().await;
            pbx.outcome(invoke, Outcome::Failed(failure.clone())).await;
            rig.quiet().await;
            assert_eq!(rig.faults.borrow().len(), faults, "{failure}");
        });
    }
}

#[test]
fn an_unplugged_phone_needs_no_standby_monitor() {
    in_stopped_time(async {
        let (rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
        follow(&rig, Purpose::Standby, &["alice"]).await;
        let (invoke, _) = pbx.service().await;
        pbx.outcome(invoke, Outcome::Failed(Failure::device_out_of_service())).await;
        rig.quiet().await;
        assert!(rig.faults.borrow().is_empty());
    });
}
