//! Publications: versions, conflicts with the person's own client, and what counts as ours.

use super::rig::{ALICE, Rig, categories, chosen, device, our_device, presence, shown};
use crate::document::{Category, FAULT_TYPE, Fault, WRONG_VERSION, WrongVersion};
use crate::machine::pool::{Input, PoolRequest};
use crate::machine::{EndpointStates, LyncPresence};

const NOTHING: [&str; 0] = [];

/// Refuses the open publication: these positions have these versions.
pub fn conflict(rig: &mut Rig, versions: &[(u32, u32)]) -> Vec<String> {
    let versions = versions.iter().map(|(index, current)| WrongVersion { index: *index, sent: 0, current: *current });
    let fault = Fault { code: WRONG_VERSION.to_owned(), versions: versions.collect() };
    rig.answer_with(409, |answer, _| {
        answer.headers.push("Content-Type", FAULT_TYPE);
        answer.body = fault.write().into();
    })
}

#[test]
fn a_status_is_published_for_colleagues_and_work_group_with_a_device() {
    let mut rig = Rig::signed_in(&[chosen(2, 7, 3_500, ""), chosen(3, 8, 3_500, "")]);
    let sent = "SERVICE alice 2:user@7=6500 On Phone 3:user@8=6500 On Phone 2:device@0=3500 3:device@0=3500";
    assert_eq!(rig.publish(6_500, "On Phone"), [sent]);
    assert_eq!(rig.answer(200), ["published alice 6500 On Phone"]);
    assert_eq!(rig.memory.published, Some(presence(6_500, "On Phone")));
    // An empty 200 counts every version up by one.
    let sent = "SERVICE alice 2:user@8=9500 3:user@9=6900 urgent-interruptions-only 2:dnd@0=9500";
    assert_eq!(rig.publish(9_500, ""), [sent]);
}

#[test]
fn the_answer_names_the_new_versions() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "");
    let body = categories(&[chosen(2, 41, 6_500, ""), chosen(3, 42, 6_500, "")]);
    rig.answer_with(200, |answer, _| answer.body = body.into());
    assert_eq!(rig.publish(15_500, ""), ["SERVICE alice 2:user@41=15500 3:user@42=15500"]);
}

#[test]
fn an_unchanged_presence_is_not_sent() {
    let mut rig = Rig::signed_in(&[chosen(2, 7, 6_500, ""), chosen(3, 7, 6_500, ""), device(3_500)]);
    assert_eq!(rig.publish(6_500, ""), ["published alice 6500"]);
}

#[test]
fn a_text_is_cut_to_what_clients_show() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    let long = "ä".repeat(70);
    let cut = "ä".repeat(64);
    assert_eq!(rig.publish(6_500, &long), [format!("SERVICE alice 2:user@0=6500 {cut} 3:user@0=6500 {cut}")]);
    assert_eq!(rig.answer(200), [format!("published alice 6500 {long}")]);
    let reported = rig.notify("BENOTIFY", &categories(&[shown(6_500, &cut), device(3_500)]));
    assert_eq!(reported, [format!("presence alice 6500 {cut}, ours")]);
}

#[test]
fn after_a_conflict_the_whole_publication_is_sent_with_the_present_versions() {
    for (versions, sent) in [
        (&[(1, 9)][..], "SERVICE alice 2:user@9=6500 3:user@0=6500"),
        (&[(2, 3)], "SERVICE alice 2:user@0=6500 3:user@3=6500"),
        (&[(1, 5), (2, 6)], "SERVICE alice 2:user@5=6500 3:user@6=6500"),
        (&[(9, 5), (0, 1), (2, 6)], "SERVICE alice 2:user@0=6500 3:user@6=6500"),
    ] {
        let mut rig = Rig::signed_in(&[device(3_500)]);
        rig.publish(6_500, "");
        assert_eq!(conflict(&mut rig, versions), [sent]);
        assert_eq!(rig.answer(200), ["published alice 6500"]);
    }
}

#[test]
fn a_newer_status_wins_over_the_one_in_conflict() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "");
    assert_eq!(rig.publish(12_500, ""), NOTHING);
    assert_eq!(rig.publish(15_500, ""), NOTHING, "only the newest waits");
    assert_eq!(conflict(&mut rig, &[(1, 4)]), ["SERVICE alice 2:user@4=15500 3:user@0=15500"]);
    assert_eq!(rig.answer(200), ["published alice 15500"]);
}

#[test]
fn after_three_conflicts_the_table_is_read_again() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "");
    conflict(&mut rig, &[(1, 4)]);
    conflict(&mut rig, &[(1, 5)]);
    assert_eq!(conflict(&mut rig, &[(1, 6)]), ["SUBSCRIBE alice"]);
    let table = [chosen(2, 70, 3_500, ""), device(3_500)];
    assert_eq!(rig.table(&table), ["SERVICE alice 2:user@70=6500 3:user@0=6500"]);
}

#[test]
fn another_fault_is_for_an_administrator_and_is_not_repeated() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "");
    let fault = Fault { code: "Client.BadCall.TooMany".to_owned(), versions: Vec::new() };
    let output = rig.answer_with(409, |answer, _| answer.body = fault.write().into());
    assert_eq!(output, ["refused alice: the pool does not accept the publication: Client.BadCall.TooMany"]);
    rig.publish(6_500, "");
    assert_eq!(rig.answer(403), ["refused alice: the pool answers 403 Forbidden"]);
    assert_eq!(rig.pass(60_000), NOTHING);
}

#[test]
fn an_unconfirmed_publication_is_sent_again_after_a_lost_connection() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "On Phone");
    assert_eq!(rig.step(Input::Lost { why: "closed".to_owned() }), ["down: closed"]);
    rig.open.clear();
    rig.pass(500);
    rig.connect();
    rig.answer(200);
    let sent = "SERVICE alice 2:user@0=6500 On Phone 3:user@0=6500 On Phone";
    assert_eq!(rig.table(&[device(3_500)]), [sent]);
}

#[test]
fn a_shown_presence_is_ours_if_it_means_the_same() {
    for (published, text, now_shown, shown_text, reported) in [
        (6_500, "On Phone", 6_500, "On Phone", "presence alice 6500 On Phone, ours"),
        (6_500, "On Phone", 7_500, "", "presence alice 7500, ours"),
        (9_500, "", 9_500, "", "presence alice 9500, ours"),
        (6_500, "On Phone", 6_500, "Lunch", "presence alice 6500 Lunch"),
        (3_500, "", 15_500, "", "presence alice 15500"),
    ] {
        let mut rig = Rig::signed_in(&[device(3_500)]);
        rig.publish(published, text);
        rig.answer(200);
        rig.pass(2_000);
        let change = categories(&[shown(now_shown, shown_text), device(3_500)]);
        assert_eq!(rig.notify("BENOTIFY", &change), [reported]);
    }
}

#[test]
fn the_former_presence_is_not_taken_for_a_choice_of_the_person() {
    let mut rig = Rig::signed_in(&[shown(3_500, ""), device(3_500)]);
    rig.publish(6_500, "");
    let late = categories(&[shown(3_500, "late"), device(3_500)]);
    assert_eq!(rig.notify("BENOTIFY", &late), NOTHING, "the publication is open");
    rig.answer(200);
    rig.pass(1_000);
    assert_eq!(rig.notify("BENOTIFY", &late), NOTHING, "the server has not computed the new one");
    let new = categories(&[shown(6_500, ""), device(3_500)]);
    assert_eq!(rig.notify("BENOTIFY", &new), ["presence alice 6500, ours"]);
    // The person chooses another one at once. It is reported as soon as it is certain.
    assert_eq!(rig.notify("BENOTIFY", &categories(&[shown(12_500, ""), device(3_500)])), NOTHING);
    assert_eq!(rig.until_next(), (1_000, vec!["presence alice 12500".to_owned()]));
}

#[test]
fn the_new_owner_recognises_our_publications_after_a_takeover() {
    let mut rig = Rig::connected();
    rig.memory.published = Some(presence(6_500, "On Phone"));
    rig.follow(ALICE);
    rig.answer(200);
    assert_eq!(rig.table(&[shown(6_500, "On Phone"), device(3_500)]), ["presence alice 6500 On Phone, ours"]);
}

#[test]
fn our_device_makes_way_for_the_persons_own() {
    let mut rig = Rig::signed_in(&[]);
    rig.publish(3_500, "");
    rig.answer(200);
    let chosen = [2, 3].map(|container| chosen(container, 1, 3_500, ""));
    let signed_in = [&chosen[..], &[device(3_500), our_device(2), our_device(3)]].concat();
    let gone = "SERVICE alice 2:device@1 gone 3:device@1 gone";
    assert_eq!(rig.notify("BENOTIFY", &categories(&signed_in)), [gone]);
    rig.answer(200);
    let signed_out = categories(&chosen);
    assert_eq!(rig.notify("BENOTIFY", &signed_out), ["SERVICE alice 2:device@0=3500 3:device@0=3500"]);
}

#[test]
fn a_choice_of_ours_is_taken_back_and_one_of_the_person_stays() {
    for (now_chosen, output) in [(6_500, "SERVICE alice 2:user@1 gone 3:user@1 gone"), (12_500, "published alice 0")] {
        let mut rig = Rig::signed_in(&[device(3_500)]);
        rig.publish(6_500, "");
        rig.answer(200);
        let change = [2, 3].map(|container| chosen(container, 1, now_chosen, ""));
        rig.notify("BENOTIFY", &categories(&[&change[..], &[device(3_500)]].concat()));
        assert_eq!(rig.publish(0, ""), [output]);
    }
}

#[test]
fn an_absent_person_has_no_device() {
    let mut rig = Rig::signed_in(&[]);
    assert_eq!(rig.publish(18_500, "Gone Home"), ["SERVICE alice 2:user@0=18500 Gone Home 3:user@0=18500 Gone Home"]);
}

#[test]
fn people_who_leave_keep_only_their_own_choices() {
    let forget = || Input::Request(PoolRequest::Forget { sip: ALICE.into() });
    for (now_chosen, output) in
        [(6_500, &["SERVICE alice 2:user@1 gone 3:user@1 gone"][..]), (12_500, &["REGISTER alice"])]
    {
        let mut rig = Rig::signed_in(&[device(3_500)]);
        rig.publish(6_500, "");
        rig.answer(200);
        rig.pass(2_000);
        let change = [2, 3].map(|container| chosen(container, 1, now_chosen, ""));
        rig.notify("BENOTIFY", &categories(&[&change[..], &[device(3_500)]].concat()));
        assert_eq!(rig.step(forget()), output);
        while rig.open[0].method() != Some("REGISTER") {
            rig.answer(200);
        }
        assert_eq!(rig.open[0].headers.get("Expires"), Some("0"));
        assert_eq!(rig.answer(200), NOTHING);
        assert_eq!(rig.publish(3_500, ""), NOTHING, "the person is gone");
        assert_eq!(rig.follow(ALICE), ["REGISTER alice"]);
    }
}

fn call() -> LyncPresence {
    LyncPresence { token: "on-the-phone".to_owned(), ..presence(6_500, "") }
}

fn endpoint(rig: &mut Rig, call: Option<LyncPresence>, is_present: bool) -> Vec<String> {
    rig.step(Input::Request(PoolRequest::Endpoint { sip: ALICE.into(), states: EndpointStates { call, is_present } }))
}

#[test]
fn a_call_is_published_again_with_a_new_choice_and_deleted_at_its_end() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    let phone = |version| format!("2:phone@{version}=6500 on-the-phone 3:phone@{version}=6500 on-the-phone");
    assert_eq!(endpoint(&mut rig, Some(call()), true), [format!("SERVICE alice {}", phone(0))]);
    assert_eq!(rig.answer(200), NOTHING);
    assert_eq!(rig.publish(3_500, ""), [format!("SERVICE alice 2:user@0=3500 3:user@0=3500 {}", phone(1))]);
    rig.answer(200);
    assert_eq!(endpoint(&mut rig, None, true), ["SERVICE alice 2:phone@2 gone 3:phone@2 gone"]);
}

#[test]
fn our_device_ends_when_the_person_logs_out() {
    let mut rig = Rig::signed_in(&[]);
    rig.publish(3_500, "");
    rig.answer(200);
    assert_eq!(endpoint(&mut rig, None, false), ["SERVICE alice 2:device@1 gone 3:device@1 gone"]);
}

/// A single node of that release has no record of it.
#[test]
fn a_call_that_an_earlier_release_published_as_a_choice_is_deleted() {
    let mut table = [2, 3].map(|container| chosen(container, 4, 0, ""));
    table.iter_mut().flat_map(|category| &mut category.state).for_each(|state| state.presence = call());
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    rig.answer(200);
    assert_eq!(rig.table(&[&table[..], &[device(3_500)]].concat()), ["SERVICE alice 2:user@4 gone 3:user@4 gone"]);
}

#[test]
fn a_status_deletes_the_choice_for_a_day() {
    let timed = Category { instance: Some(0x2400_0000), ..chosen(2, 1, 9_500, "") };
    let mut rig =
        Rig::signed_in(&[shown(9_500, ""), chosen(2, 7, 3_500, ""), chosen(3, 7, 3_500, ""), timed, device(3_500)]);
    assert_eq!(rig.publish(3_500, ""), ["SERVICE alice 2:user@7=3500 3:user@7=3500 2:timed@1 gone"]);
}

#[test]
fn the_blocking_of_calls_ends_if_a_client_only_replaces_our_choice() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(9_500, "");
    rig.answer(200);
    let replaced = categories(&[chosen(2, 2, 3_500, ""), chosen(3, 2, 3_500, ""), device(3_500)]);
    assert_eq!(rig.notify("BENOTIFY", &replaced), ["SERVICE alice 2:dnd@1=0"]);
}

#[test]
fn a_panic_costs_one_person_who_can_sign_in_again() {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    assert_eq!(rig.follow("sip:bob@lab.example"), ["REGISTER bob"]);
    crate::machine::crash::plant("pool", ALICE, 1);
    assert_eq!(rig.publish(6_500, ""), ["alice has crashed"]);
    assert_eq!(rig.answer(200), ["SUBSCRIBE bob"]);
    assert_eq!(rig.follow(ALICE), ["REGISTER alice"]);
}
