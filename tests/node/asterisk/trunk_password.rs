//! Calls to a real Asterisk that demands a password from the gateway's trunk (digest authentication).

use std::time::Duration;

use lyncpin::lab::ports::free_address;
use lyncpin::lab::trunk::{Answering, PeerOptions, Phase, TrunkPeer};

use super::gateway::Gateway;
use super::rig::block_on;
use crate::support::asterisk::{lab_command, numbers, shared};
use crate::support::wait::until;

/// The caller for which the lab's `pjsip.conf` demands a password.
const CALLER: &str = "+14255550199";

#[test]
#[ignore = "needs Asterisk and root"]
fn only_the_right_password_reaches_the_phone() {
    let lab = shared();
    block_on(async {
        let phone = numbers(1).start;
        lab_command(lab, &format!("phones {phone} 1"));
        let calls = || lab_command(lab, &format!("{phone} state"))["calls"].as_array().cloned().unwrap_or_default();
        let gateway = free_address().unwrap();
        let options = PeerOptions {
            listen: ([127, 0, 0, 2], 0).into(),
            gateways: vec![gateway],
            is_lync: true,
            answering: Answering::Rings,
        };
        let lync = TrunkPeer::start(options).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("password");
        std::fs::write(&file, "not-the-one").unwrap();
        let tables = format!(
            "[trunk]\nlisten = [\"tcp://{gateway}\"]\nfqdn = \"{}\"\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
             [[trunk.peers]]\nname = \"pbx\"\naddress = \"tcp://{}:5060\"\n\
             user = \"gateway\"\npassword_file = {file:?}\n",
            gateway.ip(),
            lync.address(),
            lab.hosts[0],
        );
        let gateway = Gateway::start(&tables, "");
        until("the gateway serves its trunk", || lync.probes() > 0).await;
        let is = |id: usize, phase: Phase| lync.seen(id).is_some_and(|call| call.phase == phase);
        let troubles = || gateway.ask("/api/v1/node")["troubles"].to_string();

        let mut call = lync.call(CALLER, &phone.to_string()).await;
        until("Lync may try its next gateway", || is(call, Phase::Ended(503))).await;
        assert!(calls().is_empty());
        assert!(troubles().contains("pbx refuses the gateway's calls: it answers 401"), "{}", troubles());

        // The gateway reads the file again by itself. Until then calls fail.
        std::fs::write(&file, "lab").unwrap();
        for _ in 0..60 {
            tokio::time::sleep(Duration::from_millis(500)).await;
            call = lync.call(CALLER, &phone.to_string()).await;
            until("the call fails or rings", || is(call, Phase::Ended(503)) || calls().len() == 1).await;
            if !is(call, Phase::Ended(503)) {
                break;
            }
        }
        assert_eq!(calls().len(), 1, "the phone rings");
        lab_command(lab, &format!("{phone} answer"));
        until("they talk", || is(call, Phase::Talking)).await;
        assert!(!troubles().contains("pbx refuses"), "{}", troubles());
        let answers = || lync.seen(call).unwrap().answers;
        let before = answers().len();
        lync.offer(call, "sendonly").await;
        until("Lync holds the call", || answers().get(before).is_some_and(|(_, status)| *status == 200)).await;
        lync.hang_up(call).await;
        until("the phone's side ends", || calls().is_empty()).await;
    });
}
