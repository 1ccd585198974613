//! A pool that has lost what was published. Alice had chosen "Do not disturb" in her own client.

use super::publish::conflict;
use super::rig::{ALICE, Rig, categories, chosen, device, presence, shown};
use crate::document::{Category, ExpireType};
use crate::machine::pool::Input;

const NOTHING: [&str; 0] = [];
const RESTORED: &str = "SERVICE alice 2:user@0=9500 3:user@0=6900";

/// The pool's copy of her choice, with these versions.
fn do_not_disturb(version: u32) -> Vec<Category> {
    vec![shown(9_500, ""), chosen(2, version, 9_500, ""), chosen(3, version, 6_900, ""), device(3_500)]
}

/// Nothing but her own client, which has signed in again.
fn nothing() -> Vec<Category> {
    vec![shown(3_500, ""), device(3_500)]
}

/// At this time of day.
fn at(time: &str, mut category: Category) -> Category {
    category.published_at = format!("2026-11-20T{time}");
    category
}

fn disconnect(rig: &mut Rig) {
    rig.step(Input::Lost { why: "closed".to_owned() });
    rig.open.clear();
}

/// The next connection finds this table.
fn connect(rig: &mut Rig, table: &[Category]) -> Vec<String> {
    rig.pass(500);
    rig.connect();
    rig.answer(200);
    rig.table(table)
}

fn reconnect(rig: &mut Rig, table: &[Category]) -> Vec<String> {
    disconnect(rig);
    connect(rig, table)
}

#[test]
fn a_lost_choice_is_published_again_and_is_not_a_change() {
    let mut rig = Rig::signed_in(&do_not_disturb(7));
    assert_eq!(reconnect(&mut rig, &nothing()), [RESTORED]);
    assert_eq!(rig.notify("BENOTIFY", &categories(&nothing())), NOTHING, "it is being published");
    assert_eq!(rig.answer(200), NOTHING);
    assert_eq!(rig.notify("BENOTIFY", &categories(&do_not_disturb(1))), NOTHING);
    assert_eq!(rig.pass(60_000), NOTHING);
    assert_eq!(reconnect(&mut rig, &nothing()), [RESTORED], "it can be lost again");
}

/// "Available" is what the gateway had published before she chose something. It must not count as shown.
#[test]
fn the_new_owner_restores_a_choice_lost_during_a_takeover() {
    let mut before = Rig::signed_in(&[device(3_500)]);
    before.publish(3_500, "");
    before.answer(200);
    before.pass(2_000);
    assert_eq!(before.notify("BENOTIFY", &categories(&do_not_disturb(2))), ["presence alice 9500"]);
    let mut rig = Rig::connected();
    rig.memory = before.memory;
    rig.follow(ALICE);
    rig.answer(200);
    assert_eq!(rig.table(&nothing()), [RESTORED]);
    assert_eq!(rig.answer(200), NOTHING);
    assert_eq!(rig.notify("BENOTIFY", &categories(&do_not_disturb(1))), NOTHING);
    assert_eq!(rig.pass(2_000), ["presence alice 9500"]);
}

#[test]
fn a_status_of_ours_is_published_again_or_replaced_by_a_newer_one() {
    let published = || {
        let mut rig = Rig::signed_in(&[device(3_500)]);
        rig.publish(15_500, "At Lunch");
        rig.answer(200);
        rig
    };
    let again = "SERVICE alice 2:user@0=15500 At Lunch 3:user@0=15500 At Lunch";
    assert_eq!(reconnect(&mut published(), &nothing()), [again]);

    let mut rig = published();
    disconnect(&mut rig);
    rig.publish(6_500, "");
    assert_eq!(connect(&mut rig, &nothing()), ["SERVICE alice 2:user@0=6500 3:user@0=6500"]);

    // She is to have no choice of ours any more.
    let mut rig = published();
    disconnect(&mut rig);
    rig.publish(0, "");
    assert_eq!(connect(&mut rig, &nothing()), [again]);
    assert_eq!(rig.answer(200), ["SERVICE alice 2:user@1 gone 3:user@1 gone"]);
    assert_eq!(rig.answer(200), ["published alice 0"]);
}

#[test]
fn only_the_container_that_lost_the_choice_gets_it_again() {
    let mut rig = Rig::signed_in(&do_not_disturb(7));
    let table = [shown(3_500, ""), chosen(3, 7, 6_900, ""), device(3_500)];
    assert_eq!(reconnect(&mut rig, &table), ["SERVICE alice 2:user@0=9500"]);
}

#[test]
fn a_choice_that_she_makes_at_the_same_time_counts() {
    let available = [shown(3_500, ""), chosen(2, 1, 3_500, ""), chosen(3, 1, 3_500, ""), device(3_500)];
    let mut rig = Rig::signed_in(&do_not_disturb(7));
    assert_eq!(reconnect(&mut rig, &available), ["presence alice 3500"], "before the table is read");

    let mut rig = Rig::signed_in(&do_not_disturb(7));
    assert_eq!(reconnect(&mut rig, &nothing()), [RESTORED]);
    assert_eq!(conflict(&mut rig, &[(1, 1), (2, 1)]), ["SUBSCRIBE alice"], "while the lost one is published");
    assert_eq!(rig.table(&available), ["presence alice 3500"]);

    let mut rig = Rig::signed_in(&do_not_disturb(7));
    assert_eq!(reconnect(&mut rig, &nothing()), [RESTORED]);
    assert_eq!(rig.notify("BENOTIFY", &categories(&available)), NOTHING, "the answer is still open");
    assert_eq!(conflict(&mut rig, &[(1, 1), (2, 1)]), NOTHING);
    assert_eq!(rig.pass(0), ["presence alice 3500"]);
}

/// If the pool still has something older, it has lost nothing.
#[test]
fn a_choice_that_she_has_taken_back_does_not_return() {
    let card = |time| {
        let expire_type = Some(ExpireType::Static);
        let name = "contactCard".to_owned();
        let instance = Some(0);
        let container = Some(200);
        at(time, Category { name, instance, container, version: 1, expire_type, ..Category::default() })
    };
    for (published_at, output) in [("08:00:00.000", "presence alice 3500"), ("10:00:00.000", RESTORED)] {
        let choice: Vec<_> = do_not_disturb(7).into_iter().map(|category| at("09:00:00.000", category)).collect();
        let mut rig = Rig::signed_in(&choice);
        assert_eq!(reconnect(&mut rig, &[&nothing()[..], &[card(published_at)]].concat()), [output], "{published_at}");
    }
}

#[test]
fn a_refused_publication_is_not_repeated_endlessly() {
    let refused = "refused alice: the pool answers 403 Forbidden";
    let mut rig = Rig::signed_in(&do_not_disturb(7));
    assert_eq!(reconnect(&mut rig, &nothing()), [RESTORED]);
    assert_eq!(rig.answer(403), [refused, "presence alice 3500"]);
    assert_eq!(rig.pass(60_000), NOTHING);
    // The same for our device.
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(3_500, "");
    rig.answer(200);
    let signed_out = categories(&[chosen(2, 1, 3_500, ""), chosen(3, 1, 3_500, "")]);
    assert_eq!(rig.notify("BENOTIFY", &signed_out), ["SERVICE alice 2:device@0=3500 3:device@0=3500"]);
    assert_eq!(rig.answer(403), [refused]);
    assert_eq!(rig.notify("BENOTIFY", &signed_out), NOTHING);
}

/// An earlier release published the text without a range, so Lync shows it beside "away".
#[test]
fn a_text_without_its_range_is_published_again_once() {
    let text = "Available (In Queue)";
    let locked = [shown(15_500, text), chosen(2, 4, 3_500, text), chosen(3, 4, 3_500, text), device(15_500)];
    let mut rig = Rig::connected();
    rig.memory.published = Some(presence(3_500, text));
    rig.follow(ALICE);
    rig.answer(200);
    assert_eq!(rig.table(&locked), [format!("SERVICE alice 2:user@4=3500 {text} 3:user@4=3500 {text}")]);
    assert_eq!(rig.answer(200), NOTHING);
    assert_eq!(rig.pass(60_000), [format!("presence alice 15500 {text}")]);
}
