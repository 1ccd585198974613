//! Which side follows the other, as transcripts in the notation of [`player`].

mod causes;
mod changed_rules;
mod later_choice;
mod player;

use self::player::play;

#[test]
fn a_status_is_published_once() {
    play(
        "lync 3500
         centre Available
         -> publish 3500 Available
         done
         centre Available
         centre At Lunch
         -> publish 15500 At Lunch
         done
         lync 15700
         centre At Lunch
         lync 15500 own",
    );
}

#[test]
fn a_presence_that_the_person_chooses_sets_the_status_and_is_not_published_again() {
    play(
        "centre Available
         -> publish 3500 Available
         lync 15500
         done
         lync 9500
         -> set Do Not disturb
         centre Do Not disturb
         lync 9500 do-not-disturb
         lync 3500
         -> set Available
         centre Available
         after 60000",
    );
}

#[test]
fn the_text_follows_whether_calls_are_delivered() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         centre Available +queue
         -> publish 3500 Available (In Queue)
         done
         lync 9500
         -> set Do Not disturb
         centre Do Not disturb
         lync 3500
         -> set Available
         centre Available +queue
         centre Available",
    );
}

#[test]
fn the_contact_centre_wins_at_the_start_if_a_rule_is_set() {
    play("lync 9500\n centre Available\n -> publish 3500 Available");
    play("centre Gone Home\n lync 9500\n -> set Do Not disturb");
    play("lync 9500\n centre Gone Home\n -> set Do Not disturb");
}

/// Lync shows "away" while the computer is not used.
#[test]
fn a_computer_that_is_not_used_does_not_change_the_status_back() {
    play(
        "lync 15500
         centre Available
         -> publish 3500 Available
         published
         lync 15500
         lync 3500 own
         lync 15500
         -> set Away from desk
         centre Away from desk
         lync 3500 own
         -> set Available",
    );
}

#[test]
fn of_two_changes_at_the_same_time_that_of_the_contact_centre_counts() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         centre At Lunch
         -> publish 15500 At Lunch
         lync 9500
         done
         centre At Lunch",
    );
}

#[test]
fn a_status_that_is_chosen_while_another_one_is_being_set_stays() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         centre At Lunch
         -> publish 15500 At Lunch
         centre Do Not disturb
         -> set At Lunch
         done
         centre At Lunch
         after 60000",
    );
}

#[test]
fn a_status_that_was_overtaken_is_not_set_again() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         centre At Lunch
         -> publish 15500 At Lunch
         after 2000
         after 60000",
    );
}

#[test]
fn several_changes_in_lync_end_with_the_last_one() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         lync 15500
         -> set Away from desk
         centre Do Not disturb
         centre Away from desk
         lync 9500
         -> set Do Not disturb
         lync 3500
         -> set Available
         centre Available
         after 60000",
    );
}

#[test]
fn a_status_is_set_until_the_contact_centre_shows_it() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         after 1999
         after 1
         -> set Do Not disturb
         resume
         -> set Do Not disturb
         after 2000
         -> set Do Not disturb
         after 2000
         -> set Do Not disturb
         after 2000
         -> never set Do Not disturb
         after 2000
         centre Available
         -> set Do Not disturb
         centre Do Not disturb
         lync 15500
         -> set Away from desk
         after 2000
         -> set Away from desk
         after 2000
         -> set Away from desk
         after 2000
         -> set Away from desk
         after 2000
         -> set Away from desk
         after 2000
         -> never set Away from desk
         centre At Lunch
         -> publish 15500 At Lunch
         centre At Lunch",
    );
    play(
        "centre Available\n -> publish 3500 Available\n done\n lync 9500\n -> set Do Not disturb\n refused do not disturb\n after 9999",
    );
}

#[test]
fn another_node_sends_a_pending_publication() {
    play(
        "centre Available
         -> publish 3500 Available
         resume
         -> publish 3500 Available
         done
         resume
         lync 3500 own
         centre Available
         centre At Lunch
         -> publish 15500 At Lunch
         unpublished
         resume",
    );
}

/// The connection gives a pool back what it has lost, see `pool/tests/lost.rs`. A new owner then sees it for the first time.
#[test]
fn a_choice_restored_after_a_takeover_is_not_a_change() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         lync 9500
         -> set Do Not disturb
         centre Do Not disturb
         resume
         lync 9500
         centre At Lunch
         -> publish 15500 At Lunch
         done
         resume
         lync 15500 own",
    );
}

#[test]
fn a_new_text_does_not_replace_what_the_person_has_chosen_during_a_takeover() {
    play(
        "centre Available
         -> publish 3500 Available
         done
         resume
         centre Available +queue
         lync 9500
         -> set Do Not disturb",
    );
    play(
        "centre Available
         -> publish 3500 Available
         done
         resume
         centre Available +queue
         lync 3500 own
         -> publish 3500 Available (In Queue)",
    );
    // The computer is idle.
    play(
        "centre Available
         -> publish 3500 Available
         done
         resume
         centre Available +queue
         lync 5000
         -> publish 3500 Available (In Queue)",
    );
    // The call hides what the person has chosen.
    play(
        "centre Available
         -> publish 3500 Available
         done
         resume
         centre Available +queue
         lync 6500 on-the-phone
         lync 9500
         -> set Do Not disturb",
    );
}

/// Lync shows the calls of the phone that it controls by itself, earlier or later than we do.
#[test]
fn lyncs_own_view_of_the_call_is_not_a_choice() {
    play(
        "centre At Lunch
         -> publish 15500 At Lunch
         done
         lync 6500 on-the-phone
         centre At Lunch +phone
         -> call 6500
         centre At Lunch
         -> call ends
         lync 6500 on-the-phone
         lync 15500 own",
    );
}
