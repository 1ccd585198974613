//! A client's snapshot has the calls that began before its session, also if the phone system is slow.

use lyncpin_lab::pbx::Request;
use lyncpin_protocol::csta::Outcome;

use super::rig::{Files, Wanted, is_clean, run};

#[test]
fn a_snapshot_right_after_the_sign_in_has_the_present_call() {
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            rig.pbx_request(Request::Dial { device: "5101".into(), to: "5102".into() }).await;
            rig.pbx_request(Request::Answer { device: Some("5102".into()), call: None }).await;
            rig.pbx_request(Request::Delay { link: rig.pbx_link(0), ms: 200 }).await;
            let [alice] = rig.sign_in().await;
            let outcome = alice.snapshot_device().await.unwrap().outcome;
            let Outcome::SnapshotDevice { calls, .. } = outcome else { panic!("{outcome:?}") };
            assert_eq!(calls.len(), 1, "{calls:?}");
            is_clean(&[&alice]);
        },
    );
}
