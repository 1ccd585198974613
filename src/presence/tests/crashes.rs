//! A panic costs one person on one node.

use super::*;
use crate::machine::crash::plant;

#[test]
fn a_person_who_crashes_restarts_and_the_others_notice_nothing() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        site.centre.choose("5102", "Available");
        let node = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        plant("sync", "alice@contoso.com", 2);
        site.lync.choose(ALICE, 9_500);
        site.both_show("5101", ALICE, "Do Not disturb", "9500").await;
        assert_eq!((site.sent(), site.lync.requested.borrow().len()), ((2, 1), 1), "no one has signed in again");
        sleep(Duration::from_secs(60)).await;
        site.lync.crashes.set(true);
        site.centre.choose("5101", "At Lunch");
        // That is the third crash, but the first one in this minute.
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
        assert_eq!(node.state.notices().lines().count(), 0);
    });
}

#[test]
fn after_three_crashes_the_person_is_named_and_another_node_tries_again() {
    play(async |site| {
        site.centre.choose("5101", "Available");
        site.centre.choose("5102", "Available");
        let one = site.start("one", true).await;
        site.both_show("5101", ALICE, "Available", "3500 Available").await;
        plant("sync", "alice@contoso.com", 3);
        site.centre.choose("5101", "At Lunch");
        site.both_show("5101", ALICE, "At Lunch", "0").await;
        site.centre.choose("5102", "At Lunch");
        site.both_show("5102", BOB, "At Lunch", "15500 At Lunch").await;
        let lines: Vec<String> = one.state.notices().lines().map(|(_, text, _)| text).collect();
        assert_eq!(lines, ["presence is stopped after repeated crashes for \"alice@contoso.com\""]);
        let _two = site.start("two", true).await;
        one.is_leaving.set(true);
        site.both_show("5101", ALICE, "At Lunch", "15500 At Lunch").await;
    });
}
