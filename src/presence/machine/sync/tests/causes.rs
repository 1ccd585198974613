//! No presence and no status outlasts its cause.

use super::play;

const AVAILABLE: &str = "centre Available\n -> publish 3500 Available\n done";

#[test]
fn a_call_is_a_state_of_its_own_and_changes_no_choice() {
    play(
        "phone off\n lync 6500 auto\n phone on\n -> call 6500\n lync 6500 on-the-phone call\n phone off\n -> call ends",
    );
    play(&format!(
        "{AVAILABLE}
         centre Available +phone
         -> call 6500
         lync 6500 on-the-phone call
         centre Do Not disturb +phone
         -> publish 9500 Do Not disturb
         done
         centre Do Not disturb
         -> call ends"
    ));
}

#[test]
fn a_status_from_lync_is_not_published_by_a_call() {
    play(&format!(
        "in client
         {AVAILABLE}
         lync 6500 on-the-phone auto
         -> set In a Meeting
         -> absent
         centre In a Meeting +phone
         -> present
         -> call 6500
         lync 6500 on-the-phone call
         centre In a Meeting
         -> absent
         -> call ends
         lync 3500 own auto
         -> set Available
         -> present"
    ));
}

#[test]
fn a_status_returns_after_several_causes() {
    play(
        "centre Back Office
         lync 3500 auto
         lync 6500 auto
         -> set In a Meeting
         -> absent
         centre In a Meeting
         lync 15500 auto
         -> set Away from desk
         centre Away from desk
         resume
         lync 3500 auto
         -> set Back Office
         -> present
         centre Back Office",
    );
}

#[test]
fn a_new_choice_on_either_side_is_no_return() {
    let busy = "centre Back Office
         lync 3500 auto
         lync 6500 auto
         -> set In a Meeting
         -> absent
         centre In a Meeting";
    play(&format!("{busy}\n lync 3500 chosen\n -> set Available\n -> present"));
    play(&format!("{busy}\n centre Gone Home\n -> present\n lync 3500 auto"));
}

#[test]
fn a_choice_that_a_locked_computer_hides_is_withdrawn_at_the_log_out() {
    play(&format!(
        "{AVAILABLE}
         lync 15500 auto
         -> set Away from desk
         -> absent
         centre Away from desk
         in nowhere
         -> publish nothing
         published
         lync 18500 closed
         lync 3500 auto
         in rcc
         -> set Available
         -> present
         centre Available
         -> publish 3500 Available"
    ));
}

#[test]
fn a_status_without_a_rule_withdraws_the_former_one_and_stays() {
    play(
        "centre At Lunch
         -> publish 15500 At Lunch
         done
         centre Vacation
         -> publish nothing
         published
         lync 6500 auto
         centre Gone Home
         lync 3500 auto",
    );
}

/// The record is as the last release wrote it during a call.
#[test]
fn a_call_that_was_published_as_a_choice_is_replaced_after_an_upgrade() {
    let record = |status: &str, chosen_in: &str| {
        let call = r#"{"availability":6500,"text":"","token":"on-the-phone"}"#;
        let before = r#"{"availability":6500,"text":"","token":""}"#;
        let centre =
            format!(r#"{{"id":"{status}","text":"","is_in_queue":false,"is_logged_in":true,"is_on_phone":true}}"#);
        let told = format!(r#"{{"presence":{call},"is_published":true,"is_shown":true,"over":{before}}}"#);
        format!(
            r#"record {{"centre":{centre},"lync":{call},"told":{told},"being_set":[],"insists":null,"before_call":{before},"must_see_lync":false,"is_behind":false,"chosen_in":"{chosen_in}"}}"#
        )
    };
    let ends = "-> call 6500\n published\n lync 6500 on-the-phone call";
    play(&format!("{}\n resume\n -> publish nothing\n {ends}\n phone off\n -> call ends", record("", "Lync")));
    play(&format!(
        "{}\n resume\n -> publish 3500 Available\n {ends}\n centre Available\n -> call ends\n lync 3500 own auto",
        record("Available", "Centre")
    ));
}
