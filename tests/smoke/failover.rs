//! A node is killed or frozen, and its users continue with the same dialogs, monitors and calls.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin_lab::client::{Spread, Unanswered};
use lyncpin_node::trace::{Line, LineKind};

use crate::support::pair::{self, PATIENCE, Pair, until};
use crate::support::retry::insist;
use crate::support::users::{all_go_on, all_sign_in, identities, talk};
use crate::support::wait::until_async;

#[test]
fn a_node_is_killed_and_no_user_signs_in_again() {
    pair::run(async {
        let (pair, users) = Pair::with_users(24, 4).await;
        let were = identities(&users);
        let mut calls = Vec::new();
        for two in users.chunks(2).take(8) {
            calls.push(talk(&two[0], &two[1]).await);
        }
        for (round, victim) in [1_u32, 2, 1].into_iter().enumerate() {
            pair.kill(victim);
            // Phones are used meanwhile: one call ends, a new one rings.
            pair.use_phones(round).await;
            all_go_on(&pair, &users, &were).await;
            let survivor = 3 - victim;
            let duration_s = || pair.metric(survivor, "lyncpin_takeover_last_seconds");
            pair::until("the takeover has ended with its last monitor", || duration_s() > 0.0).await;
            assert_eq!(pair.metric(survivor, "lyncpin_takeovers_total"), 1.0);
            let (call, _) = &calls[round + 1];
            let caller = &users[(round + 1) * 2];
            assert!(caller.hold(call).await.unwrap().is_done());
            assert!(caller.retrieve(call).await.unwrap().is_done());
            pair.restart(victim).await;
            all_go_on(&pair, &users, &were).await;
        }
        let (a, b) = (&users[20], &users[21]);
        let (call, _) = talk(a, b).await;
        assert!(a.hang_up(&call).await.unwrap().is_done());
        pair.views_are_true(&users).await;
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

/// A user is traced at both nodes. The owner's trace must show every message, including those that arrived at the
/// other node, and only it shows the services to the PBX.
fn the_owner_shows_all(one: &[Line], two: &[Line]) {
    let LineKind::Begun { node, served_by, .. } = &one[0].kind else { panic!("{:?}", one[0]) };
    let (owner, other) = if served_by.contains(node) { (one, two) } else { (two, one) };
    let count = |lines: &[Line], wanted: &str| {
        let is_meant = |line: &&Line| match &line.kind {
            LineKind::Sip { summary, .. } => wanted.strip_prefix("sip ") == Some(summary),
            LineKind::Cti { summary, .. } => wanted.strip_prefix("cti ") == Some(summary),
            _ => false,
        };
        lines.iter().filter(is_meant).count()
    };
    let mut brought = 0;
    for service in ["MakeCall", "HoldCall", "RetrieveCall"] {
        let (sip, cti) = (format!("sip INFO {service}"), format!("cti {service}"));
        assert!(count(owner, &sip) > 0, "{service}: {owner:#?}");
        assert_eq!((count(owner, &cti), count(other, &cti)), (1, 0), "{service}: {owner:#?}");
        brought += count(other, &sip);
    }
    assert!(brought > 0, "some came to the other node: {other:#?}");
}

#[test]
fn the_owner_receives_messages_sent_to_the_other_node() {
    const MARKER: &str = "INFO GetDoNotDisturb";
    pair::run(async {
        let mut pair = Pair::start(8).await;
        // One front end, which sends its messages to both nodes in turn.
        let users = pair.users_who(8, 1, Spread::ByMessage).await;
        all_sign_in(&users).await;
        let were = identities(&users);
        let traces = [pair.trace(1, "user10001", MARKER).await, pair.trace(2, "user10001", MARKER).await];
        for two in users.chunks(2) {
            let (call, theirs) = talk(&two[0], &two[1]).await;
            assert!(two[0].hold(&call).await.unwrap().is_done());
            assert!(two[0].retrieve(&call).await.unwrap().is_done());
            assert!(two[1].hang_up(&theirs).await.unwrap().is_done());
        }
        all_go_on(&pair, &users, &were).await;
        let have_marker = async || {
            insist(&users[0], async || users[0].do_not_disturb().await).await;
            traces.iter().all(tokio::task::JoinHandle::is_finished)
        };
        until_async("both traces have the marker", have_marker).await;
        let [one, two] = traces;
        the_owner_shows_all(&one.await.unwrap(), &two.await.unwrap());
        pair.stop();
    });
}

#[test]
fn a_call_being_placed_while_its_node_is_killed_is_placed_once_or_not_at_all() {
    pair::run(async {
        let (pair, users) = Pair::with_users(12, 4).await;
        let were = identities(&users);
        for (round, victim) in [1_u32, 2].into_iter().enumerate() {
            // Slow enough that the node is killed between the service and its response.
            pair.delay(60).await;
            let placing = join_all(users.iter().enumerate().map(|(n, user)| async move {
                let number = format!("tel:+1206555{:04}", round * 100 + n);
                tokio::time::sleep(Duration::from_millis(n as u64 * 3)).await;
                (number.clone(), user.make_call(&number).await)
            }));
            let killing = async {
                tokio::time::sleep(Duration::from_millis(30)).await;
                pair.kill(victim);
                pair.delay(0).await;
            };
            let (placed, ()) = tokio::join!(placing, killing);
            pair.views_are_true(&users).await;
            let dialled = pair.dialled().await;
            for (number, outcome) in placed {
                let times = dialled.iter().filter(|one| number.ends_with(one.trim_start_matches('+'))).count();
                match &outcome {
                    Ok(reply) if reply.is_done() => assert_eq!(times, 1, "{number}: {outcome:?}"),
                    Ok(_) => assert_eq!(times, 0, "{number}: {outcome:?}"),
                    Err(why) if why.is_definite() => assert_eq!(times, 0, "{number}: {outcome:?}"),
                    Err(_) => assert!(times <= 1, "{number}: {outcome:?}"),
                }
            }
            pair.restart(victim).await;
            all_go_on(&pair, &users, &were).await;
        }
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

#[test]
fn a_request_relayed_to_a_killed_node_is_answered_on_the_remaining_connection() {
    pair::run(async {
        let mut pair = Pair::start(16).await;
        // One front end with a connection to each node. Its messages use them in turn.
        let users = pair.users_who(16, 1, Spread::ByMessage).await;
        for user in &users {
            user.sign_in().await.expect("the user signs in");
        }
        let were = identities(&users);
        for (round, victim) in [1_u32, 2].into_iter().enumerate() {
            pair.delay(60).await;
            let placing = join_all(users.iter().enumerate().map(|(n, user)| async move {
                let number = format!("tel:+1206555{:04}", round * 100 + n);
                (number.clone(), user.make_call(&number).await)
            }));
            let killing = async {
                tokio::time::sleep(Duration::from_millis(40)).await;
                pair.kill(victim);
                pair.delay(0).await;
            };
            let (placed, ()) = tokio::join!(placing, killing);
            for (number, reply) in &placed {
                assert!(!matches!(reply, Err(Unanswered::TimedOut | Unanswered::FlowLost)), "{number}: {reply:?}");
            }
            all_go_on(&pair, &users, &were).await;
            for user in &users {
                for call in user.view().calls() {
                    assert!(user.hang_up(&call.id).await.expect("an answer").is_done());
                }
            }
            pair.restart(victim).await;
            all_go_on(&pair, &users, &were).await;
        }
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

#[test]
fn a_frozen_node_is_fenced_and_does_nothing_when_it_thaws() {
    pair::run(async {
        let (pair, users) = Pair::with_users(12, 4).await;
        let were = identities(&users);
        let (call, theirs) = talk(&users[0], &users[1]).await;
        pair.freeze(1);
        pair.leave(1);
        let frozen = Instant::now();
        until("its records move", || pair.count_logged(2, "a node was fenced") > 0).await;
        println!("a node frozen until its records belong to the other: {:?}", frozen.elapsed());
        all_go_on(&pair, &users, &were).await;
        assert!(users[0].hang_up(&call).await.unwrap().is_done());
        users[1].until(PATIENCE, |view| view.phase(&theirs).is_none().then_some(())).await.expect("the call ends");
        pair.thaw(1);
        until("the fenced node exits", || pair.has_ended(1)).await;
        pair.restart(1).await;
        all_go_on(&pair, &users, &were).await;
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}
