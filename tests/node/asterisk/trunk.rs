//! Calls between a Mediation Server and phones of a real Asterisk, through the gateway's trunk.

use lyncpin::lab::ports::free_address;
use lyncpin::lab::trunk::{Answering, PeerOptions, Phase, TrunkPeer};

use super::gateway::Gateway;
use super::rig::{Wanted, block_on, link};
use crate::support::asterisk::{lab_command, numbers, shared};
use crate::support::wait::until;

#[test]
#[ignore = "needs Asterisk and root"]
fn lync_users_and_phones_call_each_other() {
    let lab = shared();
    block_on(async {
        let (phone, gateway) = (numbers(1).start, free_address().unwrap());
        lab_command(lab, &format!("phones {phone} 1"));
        lab_command(lab, &format!("cli dialplan set global LYNC {gateway}"));
        let options = PeerOptions {
            listen: ([127, 0, 0, 2], 0).into(),
            gateways: vec![gateway],
            is_lync: true,
            answering: Answering::Rings,
        };
        let lync = TrunkPeer::start(options).await.unwrap();
        let tables = format!(
            "{}[trunk]\nlisten = [\"tcp://{gateway}\"]\nfqdn = \"{}\"\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
             [[trunk.peers]]\nname = \"pbx\"\naddress = \"tcp://{}:5060\"\nlink = \"pbx\"\n",
            link("pbx", lab, Wanted::default()),
            // Asterisk sends BYE to this name. It has no name server here, and no file of hosts.
            gateway.ip(),
            lync.address(),
            lab.hosts[0],
        );
        let _gateway = Gateway::start(&tables, "lab");
        let states = || {
            let state = lab_command(lab, &format!("{phone} state"));
            let calls = state["calls"].as_array().cloned().unwrap_or_default();
            calls.iter().map(|call| call["state"].as_str().unwrap_or_default().to_owned()).collect::<Vec<_>>()
        };
        let at_phone = |what: &str| lab_command(lab, &format!("{phone} {what}"));
        let is = |id: usize, phase: Phase| lync.seen(id).is_some_and(|call| call.phase == phase);
        let answers = |id: usize| lync.seen(id).unwrap().answers.len();

        let call = lync.call("+14255550101", &phone.to_string()).await;
        until("the phone rings", || states() == ["ringing"]).await;
        at_phone("answer");
        until("they talk", || is(call, Phase::Talking) && states() == ["up"]).await;
        for direction in ["sendonly", "sendrecv"] {
            let before = answers(call);
            lync.offer(call, direction).await;
            until("Lync holds or resumes the call", || answers(call) > before).await;
        }
        at_phone("hangup");
        until("Lync's side ends", || is(call, Phase::Ended(200))).await;

        at_phone("dial **+14255550101");
        until("Lync rings", || lync.calls().last().is_some_and(|call| call.phase == Phase::Ringing)).await;
        let call = lync.calls().last().unwrap().id;
        lync.answer(call, 200);
        until("they talk", || is(call, Phase::Talking) && states() == ["up"]).await;
        lync.hang_up(call).await;
        until("the phone's side ends", || states().is_empty()).await;
        until("each request has its answer", || lync.faults().is_empty()).await;
    });
}
