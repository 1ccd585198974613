//! Problems that the present state does not show: restarts that repeat, and data that a machine once had.

use super::until_ctl;
use crate::support::pair::{Beside, Pair, account, run, until};
use crate::support::retry::sign_in;

#[test]
fn a_node_that_stands_still_again_and_again_is_a_warning_with_its_cause() {
    run(async {
        let mut pair = Pair::start_at("wan", 1, false).await;
        pair.users(0, 1).await;
        sign_in(&pair.user(account(0))).await;
        let fences = || [1, 3].map(|id| pair.count_logged(id, "a node was fenced")).iter().sum::<usize>();
        for _ in 0..3 {
            until_ctl(&pair, 1, "check", 0, "All is well").await;
            // A node without sessions is fenced much later.
            pair.until_ctl(1, &["switchover"], |done| done.get("error").is_none()).await;
            let before = fences();
            pair.freeze(2);
            until("it is fenced", || fences() > before).await;
            pair.thaw(2);
            until("it exits", || pair.has_ended(2)).await;
            pair.start_again(&[2]).await;
        }
        let warning = "node2: it had 3 unplanned restarts within an hour, because it stood still for ";
        until_ctl(&pair, 1, "check", 1, warning).await;
        assert_eq!(pair.count_logged(2, "this process stood still for "), 3);
    });
}

#[test]
fn a_witness_that_crashes_again_and_again_is_a_warning_but_planned_restarts_are_not() {
    run(async {
        let pair = Pair::start(1).await;
        let history = pair.folder().join("data3/history");
        let starts = || {
            let files = std::fs::read_dir(&history).into_iter().flatten().flatten();
            let texts = files.filter_map(|file| std::fs::read_to_string(file.path()).ok());
            texts.map(|text| text.matches("process_started").count()).sum::<usize>()
        };
        for (start, is_planned) in (1..).zip([true, true, true, false, false, false]) {
            until("the witness has stored its start", || starts() == start).await;
            until_ctl(&pair, 1, "check", 0, "All is well").await;
            if is_planned {
                pair.end(3).await;
            } else {
                pair.kill(3);
            }
            pair.spawn(3);
        }
        let health = until_ctl(&pair, 1, "check", 1, "it had 3 unplanned restarts within an hour").await;
        assert!(health.contains("journalctl -u lyncpin-witness"), "{health}");
    });
}

#[test]
fn a_machine_that_has_lost_its_data_is_named_as_that() {
    run(async {
        let beside =
            Beside { has_no_witness: true, cluster: "without_quorum = \"serve_alone\"".into(), ..Beside::default() };
        let pair = Pair::start_beside("wan", 1, false, None, beside).await;
        pair.kill(2);
        pair.wipe(2);
        pair.spawn(2);
        pair.until_alone(1).await;
        let status = until_ctl(&pair, 1, "status", 0, "node2 has lost its data").await;
        assert!(status.contains("recovery.md#one-node-is-left") && !status.contains("rejoins by itself"), "{status}");
        // One line for each link to it, and more only if the machine was too busy to answer in between.
        assert!(pair.count_logged(1, "does not match this node") < 12);
        assert!(pair.count_logged(2, "a voter was rejected") <= 2);
    });
}
