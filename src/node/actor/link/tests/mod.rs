//! The link against a scripted PBX at the other end of an in-memory stream, with paused time.

mod drivers;
mod followed;
mod registered;
mod rig;

use std::time::Duration;

use lyncpin_cti::RequestId;
use lyncpin_protocol::csta::{Event, Outcome, Service};
use tokio::time::{Instant, sleep};

use self::rig::{Rig, fast, in_stopped_time, monitor, snapshot};
use super::*;
use crate::actor::messages::{Lease, Prioritise};
use crate::actor::node::link_status::{DrainLink, StartLink};

fn completed(request_id: u64, result: Result<Outcome, LinkFailed>) -> FromLink {
    FromLink::Completed { request_id: RequestId(request_id), result }
}

fn monitoring(xref: &str) -> Result<Outcome, LinkFailed> {
    Ok(Outcome::MonitorStart { xref: xref.into(), existing_calls: None })
}

fn back_in_service(xref: &str) -> FromLink {
    FromLink::Event(rig::back_in_service(xref))
}

#[test]
fn a_session_receives_link_down_and_then_link_up() {
    in_stopped_time(async {
        let mut rig = Rig::start(fast()).await;
        let mut alice = rig.bind("alice").await;
        assert_eq!(alice.next().await, FromLink::Down);
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        let mut bob = rig.bind("bob").await;
        assert_eq!(bob.next().await, FromLink::Up { generation: 1 });
        let status = rig.status().await;
        assert_eq!((status.state, status.generation, status.sessions), ("up", 1, 2));
        assert_eq!(*rig.state.borrow(), LinkState::Up);
    });
}

#[test]
fn a_monitors_first_event_finds_its_session_even_in_the_same_segment() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        let (invoke, service) = pbx.service().await;
        assert_eq!(service, monitor("5101"));
        let mut bytes = pbx.outcome_bytes(invoke, monitoring("0").unwrap());
        bytes.extend(pbx.event_bytes(rig::back_in_service("0")));
        pbx.write(&bytes).await;
        assert_eq!(alice.next().await, completed(1, monitoring("0")));
        assert_eq!(alice.next().await, back_in_service("0"));
    });
}

#[test]
fn a_pbx_that_sends_byte_by_byte_is_understood() {
    in_stopped_time(async {
        let mut rig = Rig::start(fast()).await;
        let mut pbx = rig.accept().await;
        pbx.one_byte_at_a_time = true;
        pbx.log_in().await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, snapshot("5101"));
        let (invoke, _) = pbx.service().await;
        let outcome = Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None };
        pbx.outcome(invoke, outcome.clone()).await;
        assert_eq!(alice.next().await, completed(1, Ok(outcome)));
    });
}

#[test]
fn a_frozen_pbx_is_found_by_its_heartbeats_alone() {
    in_stopped_time(async {
        let config = Cti { heartbeat_s: 1, request_timeout_ms: 60_000, ..fast() };
        let (mut rig, pbx) = Rig::up(config).await;
        let mut alice = rig.bind_up("alice").await;
        let frozen_at = Instant::now();
        rig.invoke_within("alice", 1, snapshot("5101"), 60_000);
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, FromLink::Down);
        // Virtual time: three heartbeats, then the wait after the last one.
        assert_eq!(frozen_at.elapsed().as_secs(), 4);
        assert!(rig.status().await.last_error.unwrap().contains("heartbeats"));
        // The PBX's kernel still holds the connection open, and accepts new ones.
        drop(pbx);
    });
}

#[test]
fn late_messages_of_a_thawed_pbx_are_dropped() {
    in_stopped_time(async {
        let config = Cti { heartbeat_s: 1, request_timeout_ms: 60_000, ..fast() };
        let (mut rig, mut frozen) = Rig::up(config).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke_within("alice", 1, monitor("5101"), 60_000);
        let (invoke, _) = frozen.service().await;
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, FromLink::Down);
        let mut pbx = rig.accept().await;
        frozen.try_outcome(invoke, monitoring("0").unwrap()).await;
        pbx.log_in().await;
        assert_eq!(pbx.service().await.1, monitor("5101"));
        alice.is_silent().await;
        assert_eq!(rig.status().await.monitors, 0);
    });
}

#[test]
fn an_end_of_file_settles_open_services_before_link_down() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        let mut bob = rig.bind_up("bob").await;
        rig.invoke("alice", 1, snapshot("5101"));
        rig.invoke("alice", 2, monitor("5101"));
        pbx.service().await;
        pbx.service().await;
        drop(pbx);
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, completed(2, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, FromLink::Down);
        assert_eq!(bob.next().await, FromLink::Down);
        rig.invoke("alice", 3, snapshot("5101"));
        assert_eq!(alice.next().await, completed(3, Err(LinkFailed::NotSent)));
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        pbx.let_follow("0").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 2 });
        assert_eq!(bob.next().await, FromLink::Up { generation: 2 });
    });
}

#[test]
fn a_broken_frame_ends_the_generation() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        pbx.write(b"HTTP/1.1 400 Bad Request\r\n\r\n").await;
        assert_eq!(alice.next().await, FromLink::Down);
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 2 });
    });
}

/// Regression class: cross-reference ids restart at "0" with each session of a PBX.
#[test]
fn the_same_cross_reference_id_in_another_generation_is_another_monitor() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        let mut bob = rig.bind_up("bob").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("0").await;
        assert_eq!(alice.next().await, completed(1, monitoring("0")));
        drop(pbx);
        assert_eq!((alice.next().await, bob.next().await), (FromLink::Down, FromLink::Down));

        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        pbx.let_follow("1").await;
        let up = FromLink::Up { generation: 2 };
        assert_eq!((alice.next().await, bob.next().await), (up.clone(), up));
        pbx.event(rig::back_in_service("0")).await;
        alice.is_silent().await;
        assert_eq!(rig.status().await.stray_events, 1);

        rig.invoke("bob", 1, monitor("5102"));
        pbx.answer_monitor("0").await;
        pbx.event(rig::back_in_service("0")).await;
        assert_eq!(bob.next().await, completed(1, monitoring("0")));
        assert_eq!(bob.next().await, back_in_service("0"));
        alice.is_silent().await;
    });
}

#[test]
fn a_waiting_user_does_not_wait_for_the_other_phones_after_a_lost_link() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { recovery_window: 1, ..fast() }).await;
        let mut probes = Vec::new();
        for name in ["alice", "bob", "carol"] {
            let mut probe = rig.bind_up(name).await;
            rig.invoke(name, 1, monitor(name));
            pbx.answer_monitor(name).await;
            assert_eq!(probe.next().await, completed(1, monitoring(name)));
            probes.push(probe);
        }
        drop(pbx);
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        assert_eq!(pbx.service().await.1, monitor("alice"));
        assert_eq!(rig.status().await.recovering, 3);
        rig.link.send(Prioritise { session: SessionId::new("carol") }).await.unwrap();
        assert_eq!([probes[2].next().await, probes[2].next().await], [FromLink::Down, FromLink::Up { generation: 2 }]);
        let command = Service::SetDoNotDisturb { device: "carol".into(), on: true };
        rig.synchronise("carol", 2, monitor("carol"));
        rig.invoke("carol", 3, command.clone());
        assert_eq!([pbx.service().await.1, pbx.service().await.1], [monitor("carol"), command]);
    });
}

#[test]
fn only_a_session_in_a_long_call_takes_a_snapshot() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        let mut bob = rig.bind_up("bob").await;
        rig.has_calls("alice", true);
        rig.has_calls("bob", true);
        rig.has_calls("bob", false);
        pbx.answer_heartbeats_for(Duration::from_secs(60)).await;
        assert_eq!(alice.next().await, FromLink::Missed);
        assert!(!bob.has_mail());
    });
}

#[test]
fn a_full_mailbox_loses_events_with_a_notice_but_no_answer() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        let mut bob = rig.bind_up("bob").await;
        for (session, xref) in [("alice", "0"), ("bob", "1")] {
            rig.invoke(session, 1, monitor(&format!("510{xref}")));
            pbx.answer_monitor(xref).await;
        }
        assert_eq!(alice.next().await, completed(1, monitoring("0")));
        assert_eq!(bob.next().await, completed(1, monitoring("1")));
        rig.invoke("alice", 2, snapshot("5101"));
        let (invoke, _) = pbx.service().await;

        alice.hang().await;
        for _ in 0..40 {
            pbx.event(rig::back_in_service("0")).await;
        }
        let outcome = Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None };
        pbx.outcome(invoke, outcome.clone()).await;
        pbx.event(rig::back_in_service("1")).await;
        assert_eq!(bob.next().await, back_in_service("1"), "one full mailbox delays no other session");
        assert!(rig.status().await.missed_events > 0);

        alice.go_on();
        let mut received = Vec::new();
        while received.last() != Some(&FromLink::Missed) {
            received.push(alice.next().await);
        }
        let answers = received.iter().filter(|message| **message == completed(2, Ok(outcome.clone()))).count();
        assert_eq!(answers, 1);
        assert!(received.len() < 40, "{} messages", received.len());
        alice.is_silent().await;
        pbx.event(rig::back_in_service("0")).await;
        assert_eq!(alice.next().await, back_in_service("0"), "and then events flow again");
    });
}

#[test]
fn no_more_than_outstanding_max_services_reach_the_pbx() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { outstanding_max: 2, ..fast() }).await;
        let mut alice = rig.bind_up("alice").await;
        for request_id in 1..=3 {
            rig.invoke("alice", request_id, snapshot("5101"));
        }
        assert_eq!(alice.next().await, completed(3, Err(LinkFailed::NotSent)));
        let (first, _) = pbx.service().await;
        pbx.service().await;
        pbx.outcome(first, Outcome::MonitorStop).await;
        assert_eq!(alice.next().await, completed(1, Ok(Outcome::MonitorStop)));
        rig.invoke("alice", 4, snapshot("5104"));
        assert_eq!(pbx.service().await.1, snapshot("5104"));
    });
}

/// Regression: the network delivered a command to the PBX after the other node had taken over. The PBX executed
/// it, and no node had a record of it.
#[test]
fn without_a_quorum_a_silent_link_is_cut() {
    in_stopped_time(async {
        let is_over = Arc::new(std::sync::atomic::AtomicBool::new(false));
        let flag = is_over.clone();
        let may_act = Arc::new(move || !flag.load(std::sync::atomic::Ordering::Relaxed));
        let mut rig = Rig::start_while(fast(), may_act).await;
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        let mut alice = rig.bind_up("alice").await;
        let outcome = || Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None };
        rig.invoke("alice", 1, snapshot("5101"));
        let (invoke, _) = pbx.service().await;
        is_over.store(true, std::sync::atomic::Ordering::Relaxed);
        rig.link.do_send(Lease::Over);
        // This PBX is reachable: its monitors stay.
        pbx.outcome(invoke, outcome()).await;
        assert_eq!(alice.next().await, completed(1, Ok(outcome())));
        sleep(Duration::from_millis(100)).await;
        assert_eq!(rig.status().await.state, "up");
        is_over.store(false, std::sync::atomic::Ordering::Relaxed);
        rig.invoke("alice", 2, snapshot("5101"));
        pbx.service().await;
        is_over.store(true, std::sync::atomic::Ordering::Relaxed);
        rig.link.do_send(Lease::Over);
        assert_eq!(alice.next().await, completed(2, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, FromLink::Down);
        assert!(rig.status().await.last_error.unwrap().contains("no quorum"));
        // No back-off, unlike after a failure.
        let found = Instant::now();
        rig.link.do_send(Lease::Found);
        rig.accept().await.log_in().await;
        assert_eq!((alice.next().await, found.elapsed()), (FromLink::Up { generation: 2 }, Duration::ZERO));
    });
}

#[test]
fn a_node_without_a_lease_sends_no_queued_service() {
    in_stopped_time(async {
        let is_fenced = Arc::new(std::sync::atomic::AtomicBool::new(false));
        let flag = is_fenced.clone();
        let may_act = Arc::new(move || !flag.load(std::sync::atomic::Ordering::Relaxed));
        let mut rig = Rig::start_while(fast(), may_act).await;
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        let mut alice = rig.bind_up("alice").await;
        is_fenced.store(true, std::sync::atomic::Ordering::Relaxed);
        rig.invoke("alice", 1, snapshot("5101"));
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::NotSent)));
        is_fenced.store(false, std::sync::atomic::Ordering::Relaxed);
        rig.invoke("alice", 2, snapshot("5102"));
        assert_eq!(pbx.service().await.1, snapshot("5102"));
    });
}

#[test]
fn a_service_without_an_answer_times_out_and_its_late_answer_is_not_another_services() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke_within("alice", 1, snapshot("unknown"), 300);
        let (late, _) = pbx.service().await;
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::TimedOut)));
        rig.invoke("alice", 2, snapshot("5101"));
        let (invoke, _) = pbx.service().await;
        assert_ne!(invoke, late);
        pbx.outcome(late, Outcome::MonitorStop).await;
        pbx.outcome(invoke, Outcome::SetForwarding).await;
        assert_eq!(alice.next().await, completed(2, Ok(Outcome::SetForwarding)));
    });
}

#[test]
fn a_monitor_that_is_granted_after_its_time_out_is_stopped_unless_it_is_in_use() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { request_timeout_ms: 300, ..fast() }).await;
        let mut alice = rig.bind_up("alice").await;
        let mut late = Vec::new();
        for request_id in [1, 2] {
            rig.invoke_within("alice", request_id, monitor("5101"), 300);
            late.push(pbx.service().await.0);
            assert_eq!(alice.next().await, completed(request_id, Err(LinkFailed::TimedOut)));
        }
        rig.invoke("alice", 3, monitor("5101"));
        pbx.answer_monitor("7").await;
        assert_eq!(alice.next().await, completed(3, monitoring("7")));
        pbx.outcome(late[0], monitoring("7").unwrap()).await;
        pbx.outcome(late[1], monitoring("8").unwrap()).await;
        assert_eq!(pbx.service().await.1, Service::MonitorStop { xref: "8".into() });
        assert_eq!(rig.status().await.monitors, 1);
    });
}

#[test]
fn monitors_that_time_out_are_a_fault_until_one_is_granted() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(Cti { request_timeout_ms: 300, ..fast() }).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke_within("alice", 1, monitor("5101"), 300);
        let _unanswered = pbx.service().await;
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::TimedOut)));
        assert_eq!(
            Vec::from_iter(rig.faults.borrow().iter().map(|fault| fault.id.to_string())),
            ["monitors_unanswered"]
        );
        rig.invoke("alice", 2, monitor("5101"));
        pbx.answer_monitor("7").await;
        assert_eq!(alice.next().await, completed(2, monitoring("7")));
        assert!(rig.faults.borrow().is_empty());
    });
}

#[test]
fn a_departed_session_leaves_no_monitor_behind() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("7").await;
        assert_eq!(alice.next().await, completed(1, monitoring("7")));
        rig.invoke("alice", 2, monitor("5102"));
        let (invoke, _) = pbx.service().await;
        rig.unbind("alice");
        let (stop, service) = pbx.service().await;
        assert_eq!(service, Service::MonitorStop { xref: "7".into() });
        pbx.outcome(stop, Outcome::MonitorStop).await;
        // A monitor whose start was still unanswered.
        pbx.outcome(invoke, monitoring("8").unwrap()).await;
        let (stop, service) = pbx.service().await;
        assert_eq!(service, Service::MonitorStop { xref: "8".into() });
        pbx.outcome(stop, Outcome::MonitorStop).await;
        rig.quiet().await;
        assert_eq!(rig.status().await.monitors, 0);
        alice.is_silent().await;
    });
}

/// A PBX reuses a cross-reference id as soon as its monitor has stopped. A second MonitorStop would stop
/// another user's monitor.
#[test]
fn a_monitor_is_stopped_once_also_when_its_session_leaves_at_once() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("0").await;
        assert_eq!(alice.next().await, completed(1, monitoring("0")));
        let stop = Service::MonitorStop { xref: "0".into() };
        rig.invoke("alice", 2, stop.clone());
        rig.unbind("alice");
        let (invoke, service) = pbx.service().await;
        assert_eq!(service, stop);
        let mut bob = rig.bind_up("bob").await;
        rig.invoke("bob", 1, monitor("5102"));
        let (next, service) = pbx.service().await;
        assert_eq!(service, monitor("5102"), "and no second MonitorStop");
        pbx.outcome(invoke, Outcome::MonitorStop).await;
        pbx.outcome(next, monitoring("0").unwrap()).await;
        assert_eq!(bob.next().await, completed(1, monitoring("0")));
        pbx.event(rig::back_in_service("0")).await;
        assert_eq!(bob.next().await, back_in_service("0"));
        assert_eq!(rig.status().await.monitors, 1);
    });
}

#[test]
fn a_session_that_was_restarted_takes_its_monitor_up_again() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut first_run = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("7").await;
        assert_eq!(first_run.next().await, completed(1, monitoring("7")));
        let mut second_run = rig.bind("alice").await;
        assert_eq!(second_run.next().await, FromLink::Up { generation: 1 });
        rig.invoke("alice", 2, monitor("5101"));
        assert_eq!(second_run.next().await, completed(2, monitoring("7")));
        rig.recovered("alice");
        pbx.event(rig::back_in_service("7")).await;
        assert_eq!(second_run.next().await, back_in_service("7"));
        first_run.is_silent().await;
    });
}

#[test]
fn a_monitor_that_is_not_taken_up_again_is_stopped() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut first_run = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("7").await;
        assert_eq!(first_run.next().await, completed(1, monitoring("7")));
        let mut second_run = rig.bind("alice").await;
        assert_eq!(second_run.next().await, FromLink::Up { generation: 1 });
        rig.recovered("alice");
        assert_eq!(pbx.service().await.1, Service::MonitorStop { xref: "7".into() });
    });
}

#[test]
fn each_phone_gets_a_new_monitor_after_a_restart_of_an_avaya_switch() {
    in_stopped_time(async {
        let address = "dmcc://gateway@aes".parse().unwrap();
        let config = Cti { address, switch_name: Some("CM1".into()), ..fast() };
        let mut rig = Rig::start(config).await;
        let mut pbx = rig.accept().await;
        pbx.log_in_dmcc("S1").await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.name_device("5101:CM1").await;
        pbx.answer_monitor("41").await;
        assert_eq!(alice.next().await, completed(1, monitoring("41")));
        // The AES first reports the loss of its switch, and then ends the monitors.
        let lost = b"<SystemStatus><systemStatus>disabled</systemStatus></SystemStatus>";
        let ended = b"<MonitorStop><monitorCrossRefID>41</monitorCrossRefID></MonitorStop>";
        pbx.document(1, lost).await;
        pbx.document(9999, ended).await;
        assert_eq!(alice.next().await, FromLink::Down);

        let mut pbx = rig.accept().await;
        pbx.log_in_dmcc("S2").await;
        pbx.name_device("5101:CM1").await;
        pbx.let_follow("42").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 2 });
        rig.synchronise("alice", 2, monitor("5101"));
        assert_eq!(alice.next().await, completed(2, monitoring("42")));
        pbx.event(rig::back_in_service("42")).await;
        assert_eq!(alice.next().await, back_in_service("42"));
    });
}

#[test]
fn lost_events_make_every_session_take_a_snapshot() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        let mut bob = rig.bind_up("bob").await;
        pbx.report_status("messagesLost").await;
        assert_eq!((alice.next().await, bob.next().await), (FromLink::Missed, FromLink::Missed));
    });
}

#[test]
fn an_event_that_cannot_be_read_is_a_missed_one() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, monitor("5101"));
        pbx.answer_monitor("0").await;
        assert_eq!(alice.next().await, completed(1, monitoring("0")));
        pbx.document(9999, b"<DeliveredEvent><monitorCrossRefID>0</monitorCrossRefID><connection>\xff").await;
        assert_eq!(alice.next().await, FromLink::Missed);
        assert!(rig.status().await.unreadable.is_some_and(|why| why.starts_with("not UTF-8")));
    });
}

#[test]
fn a_drained_link_logs_out_and_a_started_one_comes_back() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.link.send(DrainLink).await.unwrap();
        pbx.answer_logout().await;
        assert_eq!(alice.next().await, FromLink::Down);
        sleep(Duration::from_secs(600)).await;
        let status = rig.status().await;
        assert_eq!((status.state, status.next_try_in_ms), ("down", None));
        rig.link.send(StartLink).await.unwrap();
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 2 });
    });
}

#[test]
fn a_stopped_link_answers_all_open_services() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = Rig::up(fast()).await;
        let mut alice = rig.bind_up("alice").await;
        rig.invoke("alice", 1, snapshot("5101"));
        pbx.service().await;
        rig.stop().await;
        assert_eq!(alice.next().await, completed(1, Err(LinkFailed::Lost)));
        assert_eq!(alice.next().await, FromLink::Down);
        assert!(rig.state.has_changed().is_err(), "the watch is closed");
    });
}

#[test]
fn a_refused_login_is_shown_and_tried_again_later() {
    in_stopped_time(async {
        let mut rig = Rig::start(fast()).await;
        rig.accept().await.refuse_login().await;
        rig.quiet().await;
        let status = rig.status().await;
        assert_eq!((status.state, status.last_error.unwrap().starts_with("login refused")), ("down", true));
        assert!(status.next_try_in_ms.is_some());
        let mut pbx = rig.accept().await;
        pbx.log_in().await;
        rig.bind_up("alice").await;
    });
}

#[test]
fn a_link_works_on_an_arbiter_over_tcp() {
    let system = actix::System::new();
    system.block_on(async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut config = Cti::lab();
        config.address.port = listener.local_addr().unwrap().port();
        let arbiter = Arbiter::new();
        let link = LinkActor::start_in_arbiter(&arbiter.handle(), |_| rig::actor(config, rig::tcp()));
        let (stream, _) = listener.accept().await.unwrap();
        let mut pbx = rig::PbxEnd::new(Box::new(stream));
        pbx.log_in().await;
        let (probe_address, mut probe) = rig::Probe::start_here();
        let bind = crate::actor::messages::Bind {
            session: SessionId::new("alice"),
            inbox: probe_address.recipient(),
            has_calls: false,
        };
        link.send(bind).await.unwrap();
        while probe.next().await != (FromLink::Up { generation: 1 }) {}
        arbiter.stop();
    });
}
