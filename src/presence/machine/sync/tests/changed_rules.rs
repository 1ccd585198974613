//! New rules apply to what people have chosen before.

use super::play;

#[test]
fn the_present_status_is_published_by_the_new_rules() {
    play(
        "centre At Lunch
         -> publish 15500 At Lunch
         done
         rules 9500 9600
         rules 15500 12500
         -> publish 12500 At Lunch
         done
         after 60000",
    );
}

#[test]
fn a_status_that_had_no_rule_is_published() {
    play(
        "lync 3500
         centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         centre Do Not disturb
         centre Gone Home
         -> publish nothing
         published
         rules 3500 3600
         rules None OneWayToLync
         -> publish 18500 Gone Home",
    );
}

#[test]
fn a_choice_in_lync_stays_and_sets_the_status_of_the_new_rules() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         centre Do Not disturb
         rules 9500 9600
         rules disturb call
         -> set Do Not call
         centre Do Not call
         after 60000",
    );
}

#[test]
fn after_a_takeover_new_rules_wait_for_the_first_notification() {
    let before = "centre At Lunch
         -> publish 15500 At Lunch
         done
         resume
         rules 15500 12500";
    play(&format!("{before}\n lync 15500 own\n -> publish 12500 At Lunch"));
    play(&format!("{before}\n lync 9500\n -> set Do Not disturb"));
}
