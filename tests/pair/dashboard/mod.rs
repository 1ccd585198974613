//! The admin page in a real browser: with a node whose status the test sets, and with a real pair during failures.

mod appearance;
mod browser;
mod directory;
pub mod fake_node;
mod guide;
mod history;
mod phone;
mod phone_faults;
pub mod phone_site;
mod real;
mod setting_forms;
mod sign_in;
pub mod stranger;
mod token_prompt;
mod users;
mod views;

use browser::Browser;

use crate::support::pair;

/// Declares a test for each scenario. They reuse browsers, because a start takes longer than a scenario.
macro_rules! tests_with_a_fake_node {
    ($($module:ident::$scenario:ident,)*) => {$(
        #[test]
        #[ignore = "needs Chromium"]
        fn $scenario() {
            pair::run(Browser::lend($module::$scenario));
        }
    )*};
}

tests_with_a_fake_node! {
    appearance::a_node_that_serves_alone_is_named,
    appearance::a_pair_without_a_pbx_is_shown_as_one_problem,
    appearance::a_phone_shows_all_without_going_sideways,
    appearance::a_starting_node_shows_the_missing_voters,
    appearance::a_witness_shows_the_pair_and_no_users,
    appearance::all_text_has_enough_contrast_in_light_and_dark_mode,
    appearance::problems_are_shown_first,
    appearance::texts_of_the_node_stay_text,
    appearance::the_machine_that_may_be_stopped_is_named,
    directory::a_refused_sign_in_has_the_entry_that_was_meant,
    directory::people_are_found_as_one_types,
    directory::texts_of_people_stay_text,
    history::a_missing_part_is_named_and_texts_stay_text,
    history::a_phone_is_tested_and_the_other_node_gets_commands,
    history::the_history_is_searched_and_its_graphs_are_read_with_the_keyboard,
    sign_in::a_viewer_is_offered_nothing_that_is_refused,
    sign_in::an_administrator_adds_changes_and_removes_accounts,
    token_prompt::a_lost_node_is_shown_and_found_again,
    token_prompt::a_silent_node_is_shown_as_lost,
    token_prompt::the_token_is_asked_for_and_kept_in_the_tab,
    users::a_change_by_another_administrator_is_shown_and_not_overwritten,
    users::a_long_list_has_a_bounded_number_of_rows,
    users::a_refused_user_has_one_row_and_is_added_from_it,
    users::a_user_is_added_with_the_keyboard_alone,
    users::a_user_is_found_and_the_card_has_all_details,
    users::an_account_of_active_directory_that_is_no_user_is_found_with_the_reason,
    users::an_import_shows_its_faulty_rows_before_it_changes_anything,
    users::lists_are_sorted_with_the_keyboard,
    users::texts_of_users_and_sources_stay_text,
    users::the_columns_of_an_import_are_chosen,
    setting_forms::a_draft_is_rebased_on_the_changes_of_others,
    setting_forms::the_kinds_of_phone_systems_match_the_drivers,
    setting_forms::the_status_names_the_fields_of_active_directory_by_their_labels,
    views::a_narrow_screen_has_a_menu,
    views::help_shows_every_guide_and_route,
    views::settings_show_certificates_before_they_expire,
    views::the_address_selects_the_view,
}

#[test]
#[ignore = "needs Chromium"]
fn the_page_follows_a_real_pair() {
    pair::run(real::the_page_follows_a_pair_through_faults());
}

#[test]
#[ignore = "needs Chromium"]
fn a_node_is_drained_with_the_keyboard_alone() {
    pair::run(real::a_node_is_drained_with_the_keyboard_alone());
}

#[test]
#[ignore = "needs Chromium"]
fn a_person_chooses_a_phone_and_uses_it_while_its_node_is_killed() {
    pair::run(phone::a_person_chooses_a_phone_and_uses_it_while_its_node_is_killed());
}

#[test]
#[ignore = "needs Chromium"]
fn a_person_changes_the_own_password_on_the_phone_page() {
    pair::run(phone::a_person_changes_the_own_password());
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
#[ignore = "needs Chromium"]
fn the_page_leaves_a_frozen_node_and_its_command_is_carried_out_once() {
    pair::run(phone_faults::the_page_leaves_a_frozen_node_and_its_command_is_carried_out_once());
}

#[test]
#[ignore = "needs Chromium"]
fn a_command_without_an_answer_is_reported_and_not_carried_out_by_a_node_that_wakes() {
    pair::run(phone_faults::a_command_without_an_answer_is_reported_and_not_carried_out_by_a_node_that_wakes());
}

#[test]
#[ignore = "needs Chromium"]
fn the_guide_leads_from_no_phone_system_to_a_first_call() {
    pair::run(Browser::lend(guide::the_guide_leads_from_no_phone_system_to_a_first_call));
}

#[test]
#[ignore = "needs Chromium, Asterisk and root"]
fn the_guide_prepares_an_office_at_freepbx_for_outside_calls() {
    pair::run(Browser::lend(guide::the_guide_prepares_an_office_at_freepbx_for_outside_calls));
}

#[test]
#[ignore = "needs Chromium"]
fn forms_keep_their_input_until_it_is_in_use() {
    pair::run(Browser::lend(setting_forms::forms_keep_their_input_until_it_is_in_use));
}
