//! Planned moves of users to the other node: a switchover, a drain before an upgrade, a restart of both nodes one
//! at a time. Clients see no error.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_lab::pbx::{Entry, Occurrence, Request};
use lyncpin_protocol::csta::Service;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

use super::questions::{fall_silent, is_answered_truly, is_asked};
use super::{all_go_on, all_sign_in, identities, talk};
use crate::support::lines::Line;
use crate::support::load::Load;
use crate::support::pair::{PATIENCE, Pair, account, device, run, until};
use crate::support::retry::sign_in;
use crate::support::users::{is_ready_for_switchover, served_by};
use crate::support::voters::run_as;
use crate::support::wait::{WAIT, WAIT_FOR_CTL, accept_if};

/// Requests of each user after the sessions have moved.
const ASKED_AFTER: usize = 10;

/// Sends one request after the other. Returns the errors.
async fn request_during(user: &RccUser, is_over: &Cell<bool>) -> Vec<String> {
    let (mut after, mut wrong) = (0, Vec::new());
    while after < ASKED_AFTER {
        after += usize::from(is_over.get());
        match user.invoke(Service::GetCstaFeatures { line: Some(user.line()) }).await {
            Ok(reply) if reply.is_done() => {}
            Ok(reply) => wrong.push(format!("{}: {:?}", user.name(), reply.refusal())),
            Err(why) => wrong.push(format!("{}: {why}", user.name())),
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    wrong
}

/// The users send requests while their sessions move, and for some time after that. None may fail.
async fn all_ask<T>(users: &[RccUser], moving: impl Future<Output = T>) -> T {
    let is_over = Cell::new(false);
    let moving = async {
        let moved = moving.await;
        is_over.set(true);
        moved
    };
    let asking = join_all(users.iter().map(|user| request_during(user, &is_over)));
    let (moved, wrong) = tokio::join!(moving, asking);
    assert_eq!(wrong.concat(), Vec::<String>::new());
    moved
}

#[test]
fn a_switchover_prepares_the_monitors_and_takes_many_records_with_one_entry() {
    const USERS: usize = 64;
    run(async {
        let mut pair = Pair::without_standby(USERS).await;
        let users = pair.users(USERS, 4).await;
        super::all_sign_in(&users).await;
        is_ready_for_switchover(&pair).await;
        assert!(pair.ctl(2, &["switchover"]).await.0);
        is_ready_for_switchover(&pair).await;
        let entries = || pair.metric(2, "lyncpin_cluster_applied_index");
        let (entries_before, seen) = (entries(), pair.history(0).await.len());
        let (is_done, reply) = pair.ctl(1, &["switchover"]).await;
        assert!(is_done && reply["moved"] == USERS, "{reply:#}");
        assert!(entries() - entries_before < USERS as f64 / 2.0, "{} entries", entries() - entries_before);
        for user in &users {
            assert!(user.do_not_disturb().await.unwrap().is_done());
        }
        let is_start = |entry: Entry| match entry.kind {
            Occurrence::Service { service: Service::MonitorStart { .. }, .. } => Some(true),
            Occurrence::Service { service: Service::MonitorStop { .. }, .. } => Some(false),
            _ => None,
        };
        let (mut starts, mut stops) = (0, 0);
        for is_start in pair.history(0).await.into_iter().skip(seen).filter_map(is_start) {
            *(if is_start { &mut starts } else { &mut stops }) += 1;
            assert!(stops <= starts, "a phone was without a monitor");
        }
        assert_eq!(starts, USERS, "each session uses the monitor that was prepared");
        pair.stop();
    });
}

#[test]
fn a_switchover_moves_every_session_and_no_request_fails() {
    run(async {
        let (pair, users) = Pair::with_users(24, 4).await;
        let were = identities(&users);
        for two in users[..8].chunks(2) {
            talk(&two[0], &two[1]).await;
        }
        for (round, from) in [1_u32, 2, 1].into_iter().enumerate() {
            is_ready_for_switchover(&pair).await;
            // One service is on its way to the PBX meanwhile.
            pair.delay(150).await;
            let number = format!("tel:+12065550{round:03}");
            let placing = users[20].make_call(&number);
            let moving = async {
                tokio::time::sleep(Duration::from_millis(50)).await;
                let moved = pair.ctl(from, &["switchover"]).await;
                pair.delay(0).await;
                moved
            };
            let (placed, (is_done, reply)) = tokio::join!(placing, all_ask(&users[..16], moving));
            assert!(placed.expect("an answer").is_done(), "the call is placed");
            assert!(is_done, "{reply:#}");
            assert_eq!(reply["stayed"], 0, "{reply:#}");
            let to = if from == 1 { "node2" } else { "node1" };
            assert!(served_by(&pair, 1).await.iter().all(|node| node == to), "all are served by {to}");
            all_go_on(&pair, &users, &were).await;
            let call = users[20].with_view(|view| view.calls()[0].id.clone());
            assert!(users[20].hang_up(&call).await.unwrap().is_done());
        }
        let dialled = pair.dialled().await;
        for round in 0..3 {
            let times = dialled.iter().filter(|one| one.ends_with(&format!("2065550{round:03}"))).count();
            assert_eq!(times, 1, "round {round}: {dialled:?}");
        }
        pair.stop();
    });
}

#[test]
fn each_node_is_restarted_and_no_user_notices() {
    run(async {
        let mut pair = Pair::start(26).await;
        let users = pair.users(26, 4).await;
        let (late, users) = users.split_at(2);
        all_sign_in(users).await;
        let were = identities(users);
        for two in users[..8].chunks(2) {
            talk(&two[0], &two[1]).await;
        }
        for (round, id) in [1_u32, 2].into_iter().enumerate() {
            is_ready_for_switchover(&pair).await;
            let ending = async {
                tokio::time::sleep(Duration::from_millis(100)).await;
                // Before its connections end: a user who signs in while the node hands over its sessions is
                // served by the other one.
                let signing_in = async {
                    tokio::time::sleep(Duration::from_millis(40)).await;
                    late[round].sign_in().await
                };
                let (signed_in, ()) = tokio::join!(signing_in, pair.end(id));
                signed_in.expect("the late user signs in");
            };
            all_ask(&users[..16], ending).await;
            pair.restart(id).await;
        }
        // Only the dialogs of the late users are checked, not their views: their phones are the first two.
        for refreshed in join_all(users.iter().chain(late).map(RccUser::refresh)).await {
            refreshed.expect("the dialog answers");
        }
        assert_eq!(identities(users), were);
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

/// Regression: a starting node did not report itself, and was taken for one that is down. Found by `chaos live
/// --scenario switchover`.
#[test]
fn a_node_that_is_stopped_waits_for_the_other_one_that_has_just_been_started() {
    run_as(Load::Alone, async {
        let (pair, users) = Pair::with_users(8, 2).await;
        let were = identities(&users);
        let is_handed_over = async || {
            pair.end(2).await;
            let time_outs = pair.count_logged(1, "has not become ready in time");
            pair.spawn(2);
            pair.end(1).await;
            let is_handed_over = pair.count_logged(1, "users handed over") == 1;
            if !is_handed_over {
                // On a busy machine a start may take longer than a node waits.
                assert!(pair.count_logged(1, "has not become ready in time") > time_outs, "node 1 has not waited");
                pair.restart(1).await;
                is_ready_for_switchover(&pair).await;
            }
            is_handed_over
        };
        WAIT.at_most_s(120).until_async("node 1 hands its users over", is_handed_over).await;
        all_go_on(&pair, &users, &were).await;
        pair.stop();
    });
}

/// Regression: after a drain, the message named the node that had taken the users. Operators who then stopped that
/// node had no service: the drained node took the sessions over, but stayed drained.
#[test]
fn a_drain_ends_by_itself_when_the_wrong_machine_is_stopped_or_lost() {
    run(async {
        let mut pair = Pair::start(6).await;
        let users = pair.users(6, 2).await;
        let (late, users) = users.split_at(2);
        all_sign_in(users).await;
        let were = identities(users);
        for (drained, other, round) in [(2, 1, 0), (1, 2, 1)] {
            is_ready_for_switchover(&pair).await;
            let (is_done, reply) = pair.ctl(drained, &["drain"]).await;
            assert!(is_done, "{reply:#}");
            assert_eq!(reply["done"], format!("node{drained} can be stopped now; node{other} serves its users"));
            let named =
                serde_json::json!({ "can_be_stopped": format!("node{drained}"), "served_by": format!("node{other}") });
            assert_eq!(reply["drained"], named);
            assert_eq!(pair.ctl(other, &["status"]).await.1["cluster"]["drained"], named);
            match round {
                // If the other node is stopped in order, its users move before it ends.
                0 => pair.end(other).await,
                _ => pair.kill(other),
            }
            until("it takes users again", || pair.count_logged(drained, "takes users again") == 1).await;
            late[round].sign_in().await.expect("a node accepts new users");
            all_go_on(&pair, users, &were).await;
            let (_, status) = pair.ctl(drained, &["status"]).await;
            let service = &status["node"]["service"];
            assert_eq!((&service["is_draining"], &service["is_ready"]), (&false.into(), &true.into()), "{status:#}");
            let why = service["drain_ended"]["why"].as_str().unwrap_or_default();
            assert!(why.starts_with(&format!("node{other} ")), "{status:#}");
            pair.restart(other).await;
        }
        assert_eq!(pair.count_logged(1, "users are not handed over"), 0, "node2 took them when node1 was stopped");
        pair.stop();
    });
}

/// Regression: the undrain waited until the drain was over.
#[test]
fn a_drain_that_is_taken_back_ends_and_the_node_keeps_its_users() {
    run(async {
        let (pair, users) = Pair::with_users(24, 4).await;
        let were = identities(&users);
        for _ in 0..10 {
            is_ready_for_switchover(&pair).await;
            assert!(pair.ctl(2, &["drain"]).await.0 && pair.ctl(2, &["undrain"]).await.0);
            // A session with an open service is not handed over at once.
            pair.delay(1_500).await;
            let asking =
                join_all(users.iter().map(|user| user.invoke(Service::GetDoNotDisturb { device: user.line() })));
            let undraining = async {
                pair.until_status(1, |status| status["node"]["service"]["is_draining"] == true).await;
                pair.ctl(1, &["undrain"]).await
            };
            let draining = async {
                tokio::time::sleep(Duration::from_millis(100)).await;
                tokio::join!(pair.ctl(1, &["drain"]), undraining)
            };
            let (_, ((is_drained, reply), (is_undrained, _))) = tokio::join!(asking, draining);
            pair.delay(0).await;
            assert!(is_undrained);
            if is_drained {
                // All sessions had moved before the undrain, as may happen on a busy machine.
                continue;
            }
            assert!(reply["error"].as_str().is_some_and(|why| why.contains("cancelled")), "{reply:#}");
            assert!(served_by(&pair, 1).await.iter().any(|node| node == "node1"));
            is_ready_for_switchover(&pair).await;
            return all_go_on(&pair, &users, &were).await;
        }
        panic!("no drain was cancelled");
    });
}

/// The phone system does not answer, so the session is handed over with the open question after a while.
#[test]
fn a_question_that_is_open_at_a_switchover_is_asked_again_by_the_other_node() {
    run_as(Load::Alone, async {
        let (pair, users) = Pair::with_users(1, 1).await;
        is_ready_for_switchover(&pair).await;
        let from = if served_by(&pair, 1).await == ["node1"] { 1 } else { 2 };
        fall_silent(&pair).await;
        let user = users[0].clone();
        let asking = tokio::task::spawn_local(async move { user.do_not_disturb().await });
        is_asked(&pair, 0).await;
        for request in [Request::Dnd { device: device(0), on: true }, Request::Heal { link: None }] {
            assert!(pair.pbx_request(request).await.is_ok());
        }
        let (is_done, reply) = pair.ctl(from, &["switchover"]).await;
        assert!(is_done, "{reply:#}");
        is_answered_truly(asking).await;
        all_go_on(&pair, &users, &identities(&users)).await;
        pair.stop();
    });
}

#[test]
fn a_sign_in_at_the_other_node_ends_the_older_session_of_its_endpoint() {
    run(async {
        let pair = Pair::start(2).await;
        // One computer signs in over each node: the second time, its front end used the other one.
        let one = |n: u32| {
            let front_end = FrontEnd::new(FrontEndOptions::front_end(&format!("fe{n:02}.contoso.com")));
            let mut options =
                UserOptions::new("sip:user10001@contoso.com", "tel:+142555510001;ext=10001", "sip:rccgw@localhost");
            options.epid = "0123456789".to_owned();
            (front_end.clone(), front_end.user(options))
        };
        let ((first_end, first), (second_end, second)) = (one(1), one(2));
        let _kept = (
            first_end.connect(pair.sip_address(1)).await.unwrap(),
            second_end.connect(pair.sip_address(2)).await.unwrap(),
        );
        first.sign_in().await.expect("signs in");
        assert_eq!(served_by(&pair, 2).await, ["node1"]);
        second.sign_in().await.expect("signs in again");
        let is_one = async || accept_if(served_by(&pair, 1).await, |served| served.len() == 1);
        assert_eq!(WAIT_FOR_CTL.until_async("one session is left", is_one).await, ["node2"]);
        second.refresh().await.expect("the newer one goes on");
        pair.stop();
    });
}

/// A client repeats a request when its connection ends, and the copy on the new connection may arrive first.
/// Regression: the response was sent on the closed connection of the other copy. Found by `chaos live
/// --scenario switchover`.
#[test]
fn a_late_retransmission_over_a_closed_connection_does_not_lose_the_answer() {
    run(async {
        let pair = Pair::start(1).await;
        let line = Line::new("fe01.contoso.com", account(0), Rc::new(Cell::new(2)));
        line.connect(pair.sip.clone());
        until("it is connected", || !line.front_end.flows().is_empty()).await;
        sign_in(&line.user).await;
        assert_eq!(served_by(&pair, 1).await, ["node2"]);
        pair.delay(1_000).await;
        let (user, seen) = (line.user.clone(), line.seen_count());
        let device = user.line();
        let asking = tokio::task::spawn_local(async move { user.invoke(Service::GetDoNotDisturb { device }).await });
        until("it asks", || line.asked_since(seen, "INFO").is_some()).await;
        let (request, _) = line.asked_since(seen, "INFO").unwrap();
        let brought = pair.metric(2, "lyncpin_relayed_messages_total{way=\"taken\"}");
        let mut former = TcpStream::connect(pair.sip_address(1)).await.unwrap();
        former.write_all(&request.to_bytes()).await.unwrap();
        until("the copy is received", || pair.metric(2, "lyncpin_relayed_messages_total{way=\"taken\"}") > brought)
            .await;
        drop(former);
        let answered = tokio::time::timeout(PATIENCE, asking).await.expect("an answer").unwrap();
        assert!(answered.expect("an answer").is_done());
        pair.stop();
    });
}
