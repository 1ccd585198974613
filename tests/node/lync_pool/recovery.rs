//! A node at a pool that refuses, is slow or is silent. The unit tests of the pool's machine have the exact pauses.

use std::time::Duration;

use super::site::{Plan, front_ends, person, run};

#[test]
fn endless_conflicts_are_reported_and_end_with_their_cause() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        site.until_all_are_available().await;
        site.pool.set_contested(&person(0), true);
        site.set_status(0, "At Lunch").await;
        site.until("the log names the person", || {
            // With pauses, this number takes minutes.
            assert!(site.pool.answers("SERVICE", 409) < 100);
            site.node.has_logged("is delayed")
        })
        .await;
        site.until_status_has("the presence of 1 person is delayed").await;
        site.pool.set_contested(&person(0), false);
        site.until_shown(0, "At Lunch").await;
        site.until_nothing_to_fix().await;
    });
}

#[test]
fn a_publication_that_fails_once_is_repeated_without_a_second_subscription() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        site.until_all_are_available().await;
        for (n, status, chosen) in [(0, 503, "At Lunch"), (1, 481, "At Lunch"), (2, 488, "In a Meeting")] {
            site.pool.refuse("SERVICE", &person(n), status, 1);
            site.change(n, chosen).await;
            assert_eq!((site.pool.answers("SERVICE", status), site.pool.faults()), (1, Vec::new()));
        }
    });
}

#[test]
fn a_silent_connection_is_replaced_and_a_slow_pool_is_served() {
    run(async {
        let site = Plan::new(front_ends(1)).await.start().await;
        site.until_all_are_available().await;
        site.pool.silence_connections();
        site.change(0, "At Lunch").await;
        assert!(site.node.has_logged("stopped answering"));
        site.pool.set_delay(Duration::from_millis(3_500));
        site.change(0, "In a Meeting").await;
    });
}

#[test]
fn the_status_has_the_next_attempt_and_a_reload_ends_each_pause() {
    run(async {
        let plan = Plan::new(front_ends(1)).await;
        plan.pool.require_passwords(true);
        plan.pool.refuse("REGISTER", &person(0), 404, u32::MAX);
        let site = plan.start().await;
        site.until_status_has("asks for a password").await;
        site.until_status_has("the next attempt is in").await;
        site.pool.require_passwords(false);
        assert!(site.node.ctl(&["reload"]).0);
        site.until_status_has("no presence for 1 person,").await;
        site.until_shown(1, "Available (In Queue)").await;
        // This pause is an hour.
        site.pool.refuse("REGISTER", &person(0), 404, 0);
        assert!(site.node.ctl(&["reload"]).0);
        site.until_all_are_available().await;
    });
}

#[test]
fn a_sip_domain_without_a_pool_is_named() {
    run(async {
        let mut plan = Plan::new(front_ends(1)).await;
        plan.pool_keys += "[[user]]\nsip = \"sip:eve@Fabrikam.com\"\nline = \"tel:+14255550199\"\ndevice = \"5199\"\n";
        let site = plan.start().await;
        let named = "no pool has their SIP domain: fabrikam.com";
        let (is_good, report) = site.node.run(&["check-config", "node.toml"]);
        assert!(is_good && report.contains(named), "{report}");
        site.until("the log names it", || site.node.has_logged(named)).await;
    });
}
