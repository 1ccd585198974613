//! Where an Avaya AES differs from the standard: refusals, parties without a number, device ids, the switch's state.

use lyncpin_http::Backend;
use lyncpin_lab::client::{Phase, RccUser};
use lyncpin_lab::pbx::Request;
use lyncpin_protocol::csta::{DeviceRef, Failure};

use super::links::{credentials, dmcc, with_password};
use super::rig::{PATIENCE, Rig, one_call, run};
use crate::support::wait::{until, until_async};

/// Runs the test with Alice and Bob signed in.
fn at_an_aes(test: impl AsyncFnOnce(&Rig, &RccUser, &RccUser)) {
    run(dmcc(), credentials, with_password(), async |rig| {
        let [alice, bob] = rig.sign_in().await;
        test(rig, &alice, &bob).await;
    });
}

/// The id of a call from outside that rings at Alice's phone.
async fn rings(rig: &Rig, alice: &RccUser, from: Option<&str>) -> String {
    rig.pbx_request(Request::Ring { device: "5101".into(), from: from.map(str::to_owned) }).await;
    alice.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings")
}

#[test]
fn an_exception_is_the_refusal_that_it_contains() {
    at_an_aes(async |rig, alice, _| {
        let call = rings(rig, alice, Some("+12065550199")).await;
        let held = alice.hold(&call).await.unwrap();
        assert_eq!(rig.asked("HoldCall").await, 1);
        assert!(matches!(held.refusal(), Some(Failure::StateIncompatibility(_))), "{held:?}");
    });
}

#[test]
fn the_id_of_a_trunk_is_not_shown_as_the_caller() {
    at_an_aes(async |rig, alice, _| {
        let call = rings(rig, alice, None).await;
        assert_eq!(alice.with_view(|view| view.call(&call).unwrap().calling.clone()), DeviceRef::NotKnown);
        assert!(alice.answer(&call).await.unwrap().is_done());
    });
}

#[test]
fn only_the_ids_of_monitored_phones_stay_at_the_aes() {
    at_an_aes(async |rig, alice, bob| {
        for round in 0..2 {
            let placed = alice.make_call("tel:+12065550199").await.unwrap().call().unwrap().call.clone();
            if round == 0 {
                bob.sign_out().await.unwrap();
                until("the ids are released", || rig.pbx.device_ids() == ["5101:CM1::0"]).await;
            }
            assert!(alice.hang_up(&placed).await.unwrap().is_done());
            alice.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("the call ends");
        }
        bob.sign_in().await.unwrap();
        one_call(alice, bob).await;
    });
}

#[test]
fn a_link_waits_while_the_aes_has_no_link_to_its_switch() {
    at_an_aes(async |rig, _, _| {
        let link = rig.gateway.node().links.iter().next().unwrap().clone();
        rig.pbx_request(Request::Status { link: rig.pbx_link(0), status: "disabled".into() }).await;
        // The link connects again, and the AES answers `normal` with `tlinkDown`.
        let has_answer = async || {
            let view = rig.gateway.backend().links().await.remove(0);
            (view.generation > 1 && view.heartbeat_rtt_ms.is_some()).then_some(view.state)
        };
        let state = until_async("the status is requested", has_answer).await;
        assert_eq!((state.as_str(), link.reconnects()), ("syncing", 0));
    });
}
