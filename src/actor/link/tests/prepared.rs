//! Monitors that are started before their session comes from the other node.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::Instant;

use super::rig::{self, PbxEnd, Rig, fast, in_stopped_time, monitor};
use super::{back_in_service, monitoring, settled};
use crate::actor::link::prepared::RETENTION_MS;
use crate::actor::messages::{FromLink, Prepare};
use crate::config::Cti;
use crate::csta::{Outcome, Service};
use crate::id::SessionId;

/// Alice's monitor is prepared, and has the cross-reference id 7.
async fn prepared() -> (Rig, PbxEnd) {
    let (rig, mut pbx) = Rig::up(Cti { heartbeat_s: 600, ..fast() }).await;
    let (pending, mut answered) = mpsc::channel(1);
    rig.link.send(Prepare { session: SessionId::new("alice"), device: "5101".into(), pending }).await.unwrap();
    assert!(!answered.is_closed(), "the phone system has not answered yet");
    pbx.answer_monitor("7").await;
    assert_eq!(answered.recv().await, None);
    (rig, pbx)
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
    assert_eq!(alice.next().await, settled(1, monitoring("8")));
}

#[test]
fn a_session_continues_with_the_monitor_that_was_prepared_for_it() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = prepared().await;
        let mut alice = rig.bind("alice").await;
        assert_eq!(alice.next().await, FromLink::Up { generation: 1 });
        rig.invoke("alice", 1, monitor("5101"));
        assert_eq!(alice.next().await, settled(1, monitoring("7")), "without asking the PBX again");
        rig.recovered("alice");
        tokio::time::sleep(Duration::from_millis(2 * RETENTION_MS)).await;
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
        assert!(Instant::now() >= started_at + Duration::from_millis(RETENTION_MS), "in stopped time");
        starts_her_own(&mut rig, &mut pbx).await;
    });
}

#[test]
fn a_monitor_that_has_reported_the_state_of_its_phone_is_not_passed_on() {
    in_stopped_time(async {
        let (mut rig, mut pbx) = prepared().await;
        let started_at = Instant::now();
        pbx.event(rig::back_in_service("7")).await;
        is_stopped(&mut pbx).await;
        assert!(Instant::now() < started_at + Duration::from_millis(RETENTION_MS / 2), "in stopped time");
        starts_her_own(&mut rig, &mut pbx).await;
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
