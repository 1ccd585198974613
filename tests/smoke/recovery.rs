//! An administrator's actions after failures that a pair does not survive by itself: restoring a backup, and
//! recovery without a quorum.

use std::fs;

use lyncpin_cluster::{Machine, backup};
use lyncpin_node::store::{Change, Command, Record, Reply};
use serde_json::Value;

use crate::support::pair::{Pair, run, until};
use crate::support::users::{all_go_on, identities, talk};

/// The status of one node, once the pair is redundant again.
async fn when_one_may_be_lost(pair: &Pair, id: u32) -> Value {
    pair.until_status(id, |status| status["cluster"]["spare_failures"] == 1).await
}

fn is_refused((is_done, reply): (bool, Value), why: &str) {
    assert!(!is_done && reply["error"].as_str().is_some_and(|reply| reply.contains(why)), "{why}: {reply:#}");
}

/// A backup with only the first records, as after an interrupted restore.
fn first_of(file: &[u8], count: usize) -> Vec<u8> {
    let mut machine = Machine::restore(backup::read(file).unwrap());
    let rest: Vec<Record> = machine.scan("").skip(count).cloned().collect();
    let delete = |one: Record| Change::Delete { writer: one.owner, key: one.key, expected: one.version };
    let reply = machine.apply(Command::Batch { changes: rest.into_iter().map(delete).collect() });
    assert!(matches!(reply, Reply::Applied { .. }), "{reply:?}");
    backup::write(machine.snapshot())
}

#[test]
fn a_backup_put_into_an_empty_cluster_brings_every_dialog_back() {
    run(async {
        let (pair, users) = Pair::with_users(8, 2).await;
        let were = identities(&users);
        let path = |name: &str| pair.folder().join(name).to_str().unwrap().to_owned();
        let (old, file, half, broken) = (path("old"), path("backup"), path("half"), path("broken"));
        assert!(pair.ctl(1, &["backup", &old]).await.0);
        talk(&users[0], &users[1]).await;
        let (is_done, reply) = pair.ctl(1, &["backup", &file]).await;
        assert!(is_done, "{reply:#}");
        let (is_done, reply) = pair.ctl(2, &["restore", &old]).await;
        assert!(is_done && reply["sessions"] == 0 && reply["skipped"][0]["reason"] == "present", "{reply:#}");
        for id in 1..=3 {
            pair.kill(id);
            pair.wipe(id);
        }
        pair.start_again(&[1, 2, 3]).await;
        let bytes = fs::read(&file).unwrap();
        fs::write(&broken, &bytes[..200]).unwrap();
        is_refused(pair.ctl(2, &["restore", &broken]).await, "not a whole backup");
        // An interrupted restore, and then a second attempt.
        fs::write(&half, first_of(&bytes, 5)).unwrap();
        for (file, count) in [(half, 5), (file, 3)] {
            let (is_done, reply) = pair.ctl(2, &["restore", &file]).await;
            assert!(is_done && reply["sessions"] == count, "{reply:#}");
        }
        // Regression: sessions were served only after a request of their client, so idle users received no calls.
        pair.until_status(2, |status| status["node"]["service"]["sessions"] == 8).await;
        all_go_on(&pair, &users, &were).await;
        pair.stop();
    });
}

#[test]
fn the_survivor_of_two_lost_voters_continues_on_command() {
    run(async {
        let (pair, users) = Pair::with_users(8, 2).await;
        let were = identities(&users);
        talk(&users[0], &users[1]).await;
        pair.kill(2);
        pair.wipe(2);
        let (_, status) = pair.ctl(1, &["status"]).await;
        let applied = status["node"]["voter"]["applied"].as_u64().unwrap();
        let recover = |pair: &Pair, more: &[&str]| pair.command(1, &["ctl", "recover"], more);
        let (is_done, reply) = recover(&pair, &["--accept-data-loss"]);
        assert!(!is_done && reply.contains("stop this node first"), "{reply}");
        pair.kill(1);
        let (is_done, reply) = recover(&pair, &["--accept-data-loss"]);
        assert!(!is_done && reply.contains("node3") && reply.contains("answers"), "{reply}");
        pair.kill(3);
        pair.wipe(3);
        let (is_done, reply) = recover(&pair, &["--json"]);
        let facts: Value = serde_json::from_str(&reply).unwrap();
        assert!(!is_done && facts["error"].as_str().unwrap().contains("nothing was changed"), "{reply}");
        let index = |name: &str| facts[name].as_u64().unwrap();
        // The node has continued to commit until it was killed.
        assert!(applied.max(index("committed")) <= index("last"), "{applied}: {reply}");
        assert_eq!((facts["users"].as_array().unwrap().len(), index("sessions"), index("epoch")), (8, 8, 0));
        assert!(facts["given_up"]["node2"].is_string() && facts["given_up"]["node3"].is_string(), "{reply}");
        let (is_done, reply) = recover(&pair, &[]);
        assert!(!is_done && reply.contains("nothing was changed"), "{reply}");
        assert!(reply.contains(&format!("last entry known to be committed  {}\n", index("committed"))), "{reply}");
        assert!(reply.contains(&format!("last entry in the log             {} ", index("last"))), "{reply}");
        assert!(
            reply.contains("users concerned                   8") && reply.contains("user10001@contoso.com"),
            "{reply}"
        );
        let (is_done, reply) = recover(&pair, &["--accept-data-loss"]);
        assert!(is_done && reply.contains("in epoch 1"), "{reply}");
        pair.start_again(&[1]).await;
        all_go_on(&pair, &users, &were).await;
        // The lost machines are set up again, with empty disks and their old configuration.
        pair.start_again(&[2, 3]).await;
        when_one_may_be_lost(&pair, 1).await;
        pair.kill(1);
        all_go_on(&pair, &users, &were).await;
        pair.stop();
    });
}

/// The steps in docs/operate/recovery.md: an empty disk, the same configuration, start.
#[test]
fn a_dead_node_is_replaced_by_an_empty_one_and_users_never_notice() {
    run(async {
        let (pair, users) = Pair::with_users(8, 2).await;
        let were = identities(&users);
        let (call, _) = talk(&users[0], &users[1]).await;
        pair.kill(1);
        pair.wipe(1);
        all_go_on(&pair, &users, &were).await;
        // A mistyped id must not remove the majority.
        is_refused(pair.ctl(2, &["remove", "2"]).await, "too few voters would be running");
        is_refused(pair.ctl(2, &["remove", "7"]).await, "there is no voter 7");
        pair.restart(1).await;
        let status = when_one_may_be_lost(&pair, 2).await;
        let nodes = status["cluster"]["nodes"].as_array().unwrap();
        let ids: Vec<u64> = nodes.iter().map(|node| node["id"].as_u64().unwrap()).collect();
        assert!(ids.len() == 3 && ids[0] > 65_535 && nodes[0]["name"] == "node1" && ids[1..] == [2, 3], "{status:#}");
        is_refused(pair.ctl(1, &["remove", "2"]).await, "is running: check the id, then drain and stop it first");
        pair.kill(2);
        all_go_on(&pair, &users, &were).await;
        assert!(users[0].hang_up(&call).await.unwrap().is_done());
        pair.nothing_was_dialled_twice().await;
        pair.stop();
    });
}

#[test]
fn a_node_older_than_the_feature_level_of_the_cluster_does_not_start() {
    run(async {
        let pair = Pair::start(2).await;
        // A new cluster has no older version to return to.
        let kept = pair.folder().join("data2/feature-level");
        until("it is written beside the store", || fs::read_to_string(&kept).is_ok_and(|level| level == "5")).await;
        let (is_done, reply) = pair.ctl(1, &["raise-feature-level"]).await;
        assert!(is_done && reply["done"] == "the cluster is at feature level 5 already", "{reply:#}");
        pair.kill(2);
        // As a later release would leave it.
        fs::write(&kept, "6").unwrap();
        let (is_done, reply) = pair.command(2, &["serve", "--config"], &[]);
        assert!(!is_done && reply.contains("the cluster is at feature level 6"), "{reply}");
        assert!(reply.contains("install the version that the other nodes run"), "{reply}");
        pair.stop();
    });
}
