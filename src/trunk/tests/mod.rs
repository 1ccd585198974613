//! Calls through two nodes: in both directions, at the wrong node, and while a node is lost or drained.

mod lost_connections;
mod rig;

use lyncpin_lab::trunk::{Answering, Phase};
use lyncpin_node::store::Records;
use rig::{Site, test, until};

use super::machine::{AnsweredInLync, Input};

/// A transfer to this number crashes its call.
const PLANTED: &str = "+14255550666";

pub(super) fn panic_if_planted(input: &Input) {
    let Input::Message { message, .. } = input else { return };
    assert!(!message.headers.get("Refer-To").is_some_and(|target| target.contains(PLANTED)), "planted");
}

#[test]
fn a_crashed_call_continues_from_its_record_and_disturbs_no_other() {
    test(async {
        let site = Site::start("").await;
        let calls = [site.talk().await, site.talk().await];
        site.lync.transfer(calls[0].0, PLANTED).await;
        until("it is restarted", || site.at(0).count("taken_over") > 0).await;
        for (ours, theirs) in calls {
            site.lync.offer(ours, "sendonly").await;
            until("it is held", || site.phones.seen(theirs).unwrap().remote_media.unwrap().1 == "sendonly").await;
            site.phones.hang_up(theirs).await;
            until("it ends", || site.lync.seen(ours).unwrap().phase == Phase::Ended(200)).await;
        }
        assert_eq!(["crashed", "taken_over"].map(|name| site.at(0).count(name)), [1, 1]);
    });
}

#[test]
fn calls_in_both_directions_with_hold_and_hang_up() {
    test(async {
        let site = Site::start("").await;
        let (ours, theirs) = site.talk().await;
        let (lync, phone) = (site.lync.seen(ours).unwrap(), site.phones.seen(theirs).unwrap());
        assert_eq!(lync.remote_media, Some((phone.port, "sendrecv")), "the media flows directly");
        assert_eq!(phone.remote_media, Some((lync.port, "sendrecv")));
        site.lync.offer(ours, "sendonly").await;
        until("it is held", || site.phones.seen(theirs).unwrap().remote_media == Some((lync.port, "sendonly"))).await;
        until("it is held", || site.lync.seen(ours).unwrap().remote_media == Some((phone.port, "recvonly"))).await;
        site.phones.hang_up(theirs).await;
        site.sees(&site.lync, Phase::Ended(200)).await;

        site.lync.set_answering(Answering::AtOnce);
        let ours = site.phones.call("+14255550199", "+14255550101").await;
        site.sees(&site.phones, Phase::Talking).await;
        assert_eq!(site.lync.calls().last().map(|call| call.called.clone()), Some("+14255550101".to_owned()));
        let (peer, called, caller) = ("pbx1".to_owned(), "+14255550101".to_owned(), "+14255550199".to_owned());
        until("it is reported", || !site.at(0).answered_in_lync.lock().is_empty()).await;
        assert_eq!(*site.at(0).answered_in_lync.lock(), [AnsweredInLync { peer, called, caller }]);
        site.phones.hang_up(ours).await;
        site.sees(&site.lync, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

#[test]
fn calls_that_are_refused_or_given_up() {
    test(async {
        let site = Site::start("").await;
        site.phones.set_answering(Answering::Refuses(486));
        site.lync.call("+14255550101", "+14255550199").await;
        site.sees(&site.lync, Phase::Ended(486)).await;
        site.phones.set_answering(Answering::Rings);
        let ours = site.lync.call("+14255550101", "+14255550199").await;
        site.sees(&site.lync, Phase::Ringing).await;
        site.lync.hang_up(ours).await;
        site.sees(&site.lync, Phase::Ended(487)).await;
        site.sees(&site.phones, Phase::Ended(487)).await;
        site.is_clean().await;
        until("all records are removed", || site.at(0).stored() == 0).await;
    });
}

/// RFC 3261 §13.2.2.4: another phone may answer, too, for 32 s. The record stays as long, and another node removes it if
/// the first one is lost.
#[test]
fn the_record_of_an_ended_call_is_removed_later() {
    test(async {
        let mut site = Site::start_with("", 33_000).await;
        let (ours, _) = site.talk().await;
        site.lync.hang_up(ours).await;
        site.sees(&site.phones, Phase::Ended(200)).await;
        site.is_clean().await;
        site.lose(0).await;
        until("its record is removed", || site.at(1).stored() == 0).await;
    });
}

#[test]
fn a_request_at_the_other_node_reaches_its_call() {
    test(async {
        let site = Site::start("").await;
        let (ours, theirs) = site.talk().await;
        site.lync.avoid(0, true);
        site.phones.avoid(0, true);
        site.lync.offer(ours, "sendonly").await;
        until("it is held", || site.phones.seen(theirs).unwrap().remote_media.unwrap().1 == "sendonly").await;
        site.phones.hang_up(theirs).await;
        site.sees(&site.lync, Phase::Ended(200)).await;
        until("both were relayed", || site.at(1).count("relayed") >= 2).await;
        assert_eq!(site.at(1).count("taken_over"), 0, "a healthy node keeps its calls");
        site.is_clean().await;
    });
}

#[test]
fn a_call_outlives_its_node() {
    test(async {
        let mut site = Site::start("").await;
        let (ours, theirs) = site.talk().await;
        site.lose(0).await;
        site.lync.offer(ours, "sendonly").await;
        until("it is held", || site.phones.seen(theirs).unwrap().remote_media.unwrap().1 == "sendonly").await;
        // RFC 3261 §14.1: one INVITE at a time.
        until("the phone has the ACK", || site.phones.faults().is_empty()).await;
        site.phones.offer(theirs, "sendrecv").await;
        until("the phone's offer is answered", || {
            site.phones.seen(theirs).unwrap().answers.contains(&("INVITE".to_owned(), 200))
        })
        .await;
        site.lync.hang_up(ours).await;
        site.sees(&site.phones, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

/// This happens in a pair of which one node has no `[trunk]` yet.
#[test]
fn a_node_that_handles_no_calls_does_not_keep_them() {
    test(async {
        let mut site = Site::start("").await;
        let (ours, theirs) = site.talk().await;
        let old = Records::join(site.store.clone(), "old").await.unwrap();
        let lost = site.nodes[0].take().expect("it runs").records.incarnation();
        old.fence(lost).await.unwrap();
        site.lync.offer(ours, "sendonly").await;
        until("it is held", || site.phones.seen(theirs).unwrap().remote_media.unwrap().1 == "sendonly").await;
        site.phones.hang_up(theirs).await;
        site.sees(&site.lync, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

#[test]
fn a_call_in_set_up_ends_at_both_sides_or_continues_when_its_node_is_lost() {
    test(async {
        let mut site = Site::start("").await;
        site.lync.call("+14255550101", "+14255550199").await;
        let theirs = site.sees(&site.phones, Phase::Ringing).await.id;
        site.lose(0).await;
        site.phones.answer(theirs, 200);
        let is_same = || {
            let phases = [&site.lync, &site.phones].map(|peer| peer.calls().last().unwrap().phase);
            matches!(phases, [Phase::Talking, Phase::Talking] | [Phase::Ended(_), Phase::Ended(_)])
        };
        until("both sides agree", is_same).await;
    });
}

/// RFC 3263 §4.3: the caller has lost its node, and sends its INVITE to the other one, which has the call only later.
#[test]
fn a_caller_that_calls_again_through_the_other_node_rings_the_phone_once() {
    test(async {
        let mut site = Site::start("").await;
        let ours = site.lync.call("+14255550101", "+14255550199").await;
        let theirs = site.sees(&site.phones, Phase::Ringing).await.id;
        let lost = site.nodes[0].take().expect("it runs").records.incarnation();
        site.lync.avoid(0, true);
        site.lync.call_again(ours).await;
        until("the INVITE waits", || site.at(1).count("relayed") > 0).await;
        site.at(1).records.fence(lost).await.unwrap();
        site.phones.answer(theirs, 200);
        site.sees(&site.lync, Phase::Talking).await;
        assert_eq!(site.phones.calls().len(), 1);
        site.lync.hang_up(ours).await;
        site.sees(&site.phones, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

#[test]
fn a_switchover_loses_no_call_in_set_up() {
    test(async {
        let site = Site::start("").await;
        let (ended, _) = site.talk().await;
        site.lync.hang_up(ended).await;
        until("it is over", || site.at(0).calls() == 0).await;
        let (ours, theirs) = site.talk().await;
        let setting_up = site.lync.call("+14255550102", "+14255550198").await;
        let ringing = site.sees(&site.phones, Phase::Ringing).await.id;
        let moved = site.at(0).hand_over("node2").await;
        assert_eq!((moved.moved, moved.stayed, moved.in_set_up.len()), (2, 0, 1), "without the one that has ended");
        // The draining node still has the peers' connections.
        site.phones.answer(ringing, 200);
        until("it is answered", || site.lync.seen(setting_up).unwrap().phase == Phase::Talking).await;
        let new = site.lync.call("+14255550103", "+14255550197").await;
        let ringing = site.sees(&site.phones, Phase::Ringing).await.id;
        site.phones.answer(ringing, 200);
        until("new calls are served, too", || site.lync.seen(new).unwrap().phase == Phase::Talking).await;
        until("all three are counted", || site.at(1).count("taken_over") == 3).await;
        until("the drained node has none", || site.at(0).trunk.state().calls == 0).await;
        site.phones.hang_up(theirs).await;
        until("it ends", || site.lync.seen(ours).unwrap().phase == Phase::Ended(200)).await;
        for call in [setting_up, new] {
            site.lync.hang_up(call).await;
        }
        site.is_clean().await;
    });
}

/// A stopped node does not wait until every phone is answered.
#[test]
fn a_phone_that_rings_longer_than_its_former_node_runs_can_be_answered() {
    test(async {
        let mut site = Site::start("").await;
        let ours = site.lync.call("+14255550101", "+14255550199").await;
        let theirs = site.sees(&site.phones, Phase::Ringing).await.id;
        assert_eq!(site.at(0).hand_over("node2").await.moved, 1);
        site.lose(0).await;
        site.phones.answer(theirs, 200);
        site.sees(&site.lync, Phase::Talking).await;
        site.lync.hang_up(ours).await;
        site.sees(&site.phones, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

/// A node that is being stopped waits for this.
#[test]
fn a_node_is_busy_while_peers_send_messages_for_calls_that_have_moved() {
    test(async {
        let site = Site::start("").await;
        let (ours, theirs) = site.talk().await;
        let is_busy = || site.at(0).trunk.state().is_busy;
        assert_eq!(site.at(0).hand_over("node2").await.moved, 1);
        until("the exchange is over", || !is_busy()).await;
        site.lync.avoid(1, true);
        site.lync.offer(ours, "sendonly").await;
        until("there is another one", is_busy).await;
        until("it is held", || site.phones.seen(theirs).unwrap().remote_media.unwrap().1 == "sendonly").await;
        until("it is over", || !is_busy()).await;
        site.lync.hang_up(ours).await;
        site.sees(&site.phones, Phase::Ended(200)).await;
        site.is_clean().await;
    });
}

#[test]
fn a_node_without_a_quorum_refuses_new_calls() {
    test(async {
        let site = Site::start("").await;
        site.at(0).lose_lease();
        site.lync.call("+14255550101", "+14255550199").await;
        site.sees(&site.lync, Phase::Ended(503)).await;
        site.is_clean().await;
    });
}

#[test]
fn a_peer_that_does_not_answer_options_gets_no_calls() {
    test(async {
        let site = Site::start("options_s = 1").await;
        let is_up =
            || site.at(0).trunk.state().peers.iter().find(|peer| peer.name == "pbx1").is_some_and(|peer| peer.is_up);
        until("it is asked", || site.phones.probes() >= 2).await;
        assert!(is_up());
        site.phones.set_mute(true);
        until("it is down", || !is_up()).await;
        site.phones.set_mute(false);
        until("it is up again", is_up).await;
    });
}
