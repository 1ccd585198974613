//! The admin page in a real browser: with a node whose status the test sets, and with a real pair during failures.

mod appearance;
mod browser;
mod directory;
pub mod fake_node;
mod history;
mod phone;
mod phone_faults;
pub mod phone_site;
mod real;
mod sign_in;
pub mod stranger;
mod token_prompt;
mod users;
mod views;

use browser::Browser;

use crate::support::pair;

/// One browser for all tests of a kind, because its start takes longer than the tests.
#[test]
fn the_page_shows_the_state_of_a_fake_node() {
    if !browser::is_here() {
        return;
    }
    pair::run(async {
        let browser = Browser::start().await;
        appearance::texts_of_the_node_stay_text(&browser).await;
        appearance::all_text_has_enough_contrast_in_light_and_dark_mode(&browser).await;
        appearance::a_phone_shows_all_without_going_sideways(&browser).await;
        appearance::a_starting_node_shows_the_missing_voters(&browser).await;
        appearance::a_pair_without_a_pbx_is_shown_as_one_problem(&browser).await;
        appearance::a_node_that_serves_alone_is_named(&browser).await;
        appearance::problems_are_shown_first(&browser).await;
        appearance::the_machine_that_may_be_stopped_is_named(&browser).await;
        appearance::a_witness_shows_the_pair_and_no_users(&browser).await;
        views::the_address_selects_the_view(&browser).await;
        views::settings_show_certificates_before_they_expire(&browser).await;
        users::a_user_is_found_and_the_card_has_all_details(&browser).await;
        users::an_account_of_active_directory_that_is_no_user_is_found_with_the_reason(&browser).await;
        users::a_user_is_added_with_the_keyboard_alone(&browser).await;
        users::a_change_by_another_administrator_is_shown_and_not_overwritten(&browser).await;
        users::an_import_shows_its_faulty_rows_before_it_changes_anything(&browser).await;
        users::a_long_list_has_a_bounded_number_of_rows(&browser).await;
        users::lists_are_sorted_with_the_keyboard(&browser).await;
        users::texts_of_users_and_sources_stay_text(&browser).await;
        directory::people_are_found_as_one_types(&browser).await;
        directory::texts_of_people_stay_text(&browser).await;
        history::the_history_is_searched_and_its_graphs_are_read_with_the_keyboard(&browser).await;
        history::a_missing_part_is_named_and_texts_stay_text(&browser).await;
        history::a_phone_is_tested_and_the_other_node_gets_commands(&browser).await;
        directory::a_refused_sign_in_has_the_entry_that_was_meant(&browser).await;
        token_prompt::the_token_is_asked_for_and_kept_in_the_tab(&browser).await;
        sign_in::a_viewer_is_offered_nothing_that_is_refused(&browser).await;
        sign_in::an_administrator_adds_changes_and_removes_accounts(&browser).await;
        token_prompt::a_lost_node_is_shown_and_found_again(&browser).await;
        token_prompt::a_silent_node_is_shown_as_lost(&browser).await;
    });
}

#[test]
fn the_page_follows_a_real_pair() {
    if browser::is_here() {
        pair::run(real::the_page_follows_a_pair_through_faults());
    }
}

#[test]
fn a_node_is_drained_with_the_keyboard_alone() {
    if browser::is_here() {
        pair::run(real::a_node_is_drained_with_the_keyboard_alone());
    }
}

#[test]
fn a_person_chooses_a_phone_and_uses_it_while_its_node_is_killed() {
    if browser::is_here() {
        pair::run(phone::a_person_chooses_a_phone_and_uses_it_while_its_node_is_killed());
    }
}

#[test]
fn a_person_changes_the_own_password_on_the_phone_page() {
    if browser::is_here() {
        pair::run(phone::a_person_changes_the_own_password());
    }
}

#[test]
fn calls_are_held_transferred_and_forwarded() {
    pair::run(phone::calls_are_held_transferred_and_forwarded());
}

#[test]
fn no_user_controls_the_phone_of_another_person() {
    pair::run(phone::no_user_controls_the_phone_of_another_person());
}

#[test]
fn a_person_has_one_session_at_both_nodes_and_after_a_takeover() {
    pair::run(phone_faults::a_person_has_one_session_at_both_nodes_and_after_a_takeover());
}

#[test]
fn copies_of_a_command_dial_once_at_either_node_and_after_a_takeover() {
    pair::run(phone_faults::copies_of_a_command_dial_once_at_either_node_and_after_a_takeover());
}

#[test]
fn the_page_leaves_a_frozen_node_and_its_command_is_carried_out_once() {
    if browser::is_here() {
        pair::run(phone_faults::the_page_leaves_a_frozen_node_and_its_command_is_carried_out_once());
    }
}

#[test]
fn a_command_without_an_answer_is_reported_and_not_carried_out_by_a_node_that_wakes() {
    if browser::is_here() {
        pair::run(phone_faults::a_command_without_an_answer_is_reported_and_not_carried_out_by_a_node_that_wakes());
    }
}
