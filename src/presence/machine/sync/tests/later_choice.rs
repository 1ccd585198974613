//! The person returns to a status before the gateway has seen the one in between.

use super::player::play;

const BEING_SET: &str = "centre Available +at 10:15
     -> publish 3500 Available
     done
     lync 9500
     -> set Do Not disturb";

#[test]
fn a_status_that_was_taken_back_is_not_set_again() {
    // The server's clock may also have been set back.
    for time in ["10:16", "09:16", "10:15+"] {
        play(&format!(
            "{BEING_SET}
             centre Available +at {time}
             -> publish 3500 Available
             done
             after 2000
             centre Do Not disturb +at 10:17
             -> publish 9500 Do Not disturb"
        ));
    }
}

#[test]
fn a_status_that_was_taken_back_during_a_long_outage_is_not_set_again() {
    let attempts = "after 2000\n -> set Do Not disturb\n".repeat(4);
    let given_up = format!("{BEING_SET}\n {attempts} after 2000\n -> never set Do Not disturb");
    play(&format!("{given_up}\n centre Available +at 10:16\n -> publish 3500 Available"));
    play(&format!("{given_up}\n centre Available +at 10:15\n -> set Do Not disturb"));
}

#[test]
fn the_same_time_or_an_unknown_one_is_no_change() {
    for (before, now) in [(" +at 10:15+", " +at 10:15"), ("", " +at 10:15"), (" +at 10:15", "")] {
        play(&format!(
            "centre Available{before}
             -> publish 3500 Available
             done
             lync 9500
             -> set Do Not disturb
             centre Available{now}
             after 2000
             -> set Do Not disturb"
        ));
    }
}

#[test]
fn a_status_that_arrives_twice_is_not_the_choice_of_the_person() {
    play(&format!(
        "{BEING_SET}
         after 2000
         -> set Do Not disturb
         centre Do Not disturb +at 10:16
         centre Do Not disturb +at 10:17
         lync 3500
         -> set Available"
    ));
}

#[test]
fn a_status_that_is_chosen_again_outlasts_the_locked_computer() {
    play(
        "centre Available +at 10:15
         -> publish 3500 Available
         done
         lync 15500
         -> set Away from desk
         centre Away from desk +at 10:16
         centre Away from desk +at 10:20
         -> publish 15500 Away from desk",
    );
}
