use std::collections::{BTreeMap, BTreeSet};
use std::slice::from_ref;

use proptest::prelude::*;

use super::*;
use crate::people::appearance::Appearance;

fn person(name: &str, department: &str, mail: &str) -> Person {
    Person { name: name.into(), department: department.into(), mail: mail.into(), ..Person::default() }
}

fn user(name: &str, sip: &str, line: &str, device: &str) -> Contact {
    let appearance = Appearance::new(format!("sip:{sip}@contoso.com"), line, device);
    ListedUser { id: String::new(), appearance, person: person(name, "Sales", "") }.into()
}

fn contact(name: &str, mail: &str, numbers: &[&str]) -> Contact {
    let numbers = numbers.iter().map(ToString::to_string).collect();
    Contact { person: person(name, "Office", mail), numbers, ..Contact::default() }
}

fn names(found: &(Vec<Contact>, usize)) -> Vec<&str> {
    found.0.iter().map(|contact| contact.person.name.as_str()).collect()
}

fn book() -> PhoneBook {
    PhoneBook::new([
        user("Hans Beck", "hans", "tel:+498912345102", "5102"),
        user("Jörg Müller", "joerg", "tel:+498912345103;ext=5103", "5103"),
        user("Anna Beck", "anna", "tel:+498912345101;ext=5101", "SEP001122334455"),
        user("", "zed", "tel:+498912345104", "7104"),
    ])
}

#[test]
fn people_with_the_mail_address_of_their_team_stay_apart() {
    let mut anna = user("Anna Beck", "anna", "tel:+498912345101", "5101");
    anna.person.mail = "service@contoso.com".into();
    let others = [("Carl", "tel:+498912345201"), ("Dora", "tel:+498912345202"), ("Beck, Anna", "tel:+491705550101")];
    let book = PhoneBook::new(
        [anna].into_iter().chain(others.map(|(name, number)| contact(name, "service@contoso.com", &[number]))),
    );
    assert_eq!(others.map(|(_, number)| book.name_of(number)), [Some("Carl"), Some("Dora"), Some("Anna Beck")]);
}

const SWITCHBOARD: &str = "tel:+49695550100";

fn behind_switchboard(name: &str, mail: &str, mobile: &str) -> Contact {
    Contact { person: person(name, "", mail), ..contact("", "", &[SWITCHBOARD, mobile]) }
}

#[test]
fn contacts_with_different_names_keep_their_own_numbers() {
    for pair in [
        ["Ute Eins", "Udo Zwei"],
        ["Ute Eins", "U. Eins"],
        ["Eins", "Ute Eins"],
        ["Jan Berg", "Jan Berg jun."],
        ["Martin Thomas", "Thomas Martin"],
        ["Lê Hùng", "Lê Hưng"],
        ["Ute Eins", ""],
    ] {
        for mail in ["", "info@example.com"] {
            let mobiles = ["tel:+491715550101", "tel:+491715550102"];
            let both = [0, 1].map(|at| behind_switchboard(pair[at], mail, mobiles[at]));
            let book = PhoneBook::new(both.clone());
            assert_eq!(mobiles.map(|mobile| book.contact_of(mobile).unwrap()), both);
        }
    }
}

#[test]
fn a_shared_number_shows_the_first_names_and_each_sharer_is_listed_once() {
    let all = ["A", "B", "C", "D", "E", "F"].map(|name| behind_switchboard(name, "info@example.com", "tel:600"));
    assert_eq!(PhoneBook::new(all[..2].to_vec()).name_of(SWITCHBOARD), Some("A / B"));
    let book = PhoneBook::new([all.clone(), all].concat());
    assert_eq!((book.len(), book.name_of(SWITCHBOARD)), (6, Some("A / B / C / …")));
    assert_eq!(book.contact_of(SWITCHBOARD), None);
}

#[test]
fn a_colleague_gets_no_number_of_another_person() {
    for (colleague, others, people) in [
        ("Anna Beck", ["Hans Roth", "Hans Roth"], 2),
        ("Beck", ["Anna Beck", "Hans Beck"], 2),
        ("Bert Adam", ["A. Adam", "A. Adam"], 2),
        ("Joerg Mueller", ["Jörg Müller", "J. Müller"], 1),
    ] {
        let mut entries = vec![user(colleague, "team", SWITCHBOARD, "5100")];
        entries.extend(others.map(|name| behind_switchboard(name, "team@contoso.com", "tel:+491715550101")));
        assert_eq!(PhoneBook::new(entries).len(), people, "{colleague}");
    }
}

#[test]
fn parts_of_names_departments_and_numbers_find_people_in_any_order() {
    let book = book();
    for (search, expected) in [
        ("", vec!["Anna Beck", "Hans Beck", "Jörg Müller", ""]),
        ("an", vec!["Anna Beck", "Hans Beck"]),
        ("BECK sal an", vec!["Anna Beck", "Hans Beck"]),
        ("muller", vec!["Jörg Müller"]),
        ("Mueller jorg", vec!["Jörg Müller"]),
        ("089 1234-5103", vec!["Jörg Müller"]),
        ("7104", vec![""]),
        ("sep0011", vec!["Anna Beck"]),
        ("hans@contoso.com", vec!["Hans Beck"]),
        ("nobody", vec![]),
    ] {
        assert_eq!(names(&book.find(search, 10)), expected, "{search}");
    }
    let (found, total) = book.find("beck", 1);
    assert_eq!((found.len(), total), (1, 2));
    assert_eq!(found[0].numbers, ["tel:+498912345101;ext=5101"]);
    assert_eq!(found[0].sip, "sip:anna@contoso.com");
}

#[test]
fn people_are_listed_in_another_order_and_then_in_that_of_names() {
    let number = |columns: Columns<'_>| std::cmp::Reverse(sort_key(columns.number));
    let by_number = book().find_in_order("", 3, number);
    assert_eq!((names(&by_number), by_number.1), (vec!["", "Jörg Müller", "Hans Beck"], 4));
    let by_department = book().find_in_order("beck", 10, |columns| sort_key(columns.department));
    assert_eq!(names(&by_department), ["Anna Beck", "Hans Beck"]);
    assert_eq!((sort_key("Ägypten (Süd)"), sort_key(" – ")), (Some("agypten sud".to_owned()), None));
}

#[test]
fn entries_of_one_person_become_one_and_the_first_source_counts() {
    let mut second = user("Anna B.", "Anna", "tel:+498912345101;ext=5101", "5101");
    second.person.title = "Head of Sales".into();
    let book = PhoneBook::new([
        contact("Beck, Anna", "", &["+49 89 1234 5101;ext=5101", "+49 170 5550101"]),
        user("Anna Beck", "anna", "tel:+498912345101;ext=5101", "5101"),
        second,
        contact("A. Beck", "ANNA@contoso.com", &["tel:+491705550102"]),
    ]);
    let (found, total) = book.find("", 10);
    assert_eq!(total, 1);
    let anna = &found[0];
    assert_eq!(
        (anna.person.name.as_str(), anna.person.title.as_str(), anna.person.department.as_str()),
        ("Anna Beck", "Head of Sales", "Sales")
    );
    assert_eq!(anna.numbers, ["tel:+498912345101;ext=5101", "+49 170 5550101", "tel:+491705550102"]);
}

#[test]
fn colleagues_who_share_a_phone_stay_two_people() {
    let shared = "tel:+498912345100";
    let book = PhoneBook::new([
        user("Anna Beck", "anna", shared, "5100"),
        user("Tom Maier", "tom", shared, "5100"),
        contact("Reception", "", &[shared]),
        contact("Tom Maier", "", &[shared]),
    ]);
    assert_eq!(names(&book.find("", 10)), ["Anna Beck", "Reception", "Tom Maier"]);
    assert_eq!(book.name_of(shared), None, "the caller is ambiguous");
}

#[test]
fn a_phone_has_a_name_of_its_own_if_it_is_not_one_persons() {
    let phone = |name: &str, number: &str| Contact { phones: vec!["5100".into()], ..contact(name, "", &[number]) };
    let (shared, own) = ("tel:+498912345100", "tel:+498912345101");
    let book = PhoneBook::new([
        user("Anna Beck", "anna", shared, "5100"),
        user("Tom Maier", "tom", shared, "5100"),
        phone("Reception", shared),
        phone("Room 12", own),
        contact("Hans Ager", "hans@contoso.com", &[own]),
        phone("Workshop", "tel:5109"),
    ]);
    let names = [shared, own, "5109"].map(|number| book.name_of(number));
    assert_eq!(names, [Some("Reception"), Some("Hans Ager"), Some("Workshop")]);
    assert_eq!(book.find("workshop", 10).1, 1);
}

#[test]
fn a_caller_has_the_name_of_the_only_person_with_the_number() {
    let book = book();
    for (number, name) in [
        ("tel:+498912345101;ext=5101", Some("Anna Beck")),
        ("+49 (0)89 1234-5102", Some("Hans Beck")),
        ("sip:Joerg@CONTOSO.com", Some("Jörg Müller")),
        ("tel:+498912345104", None),
        ("tel:+498912345101", None),
        ("anonymous", None),
        ("", None),
    ] {
        assert_eq!(book.name_of(number), name, "{number}");
    }
}

#[test]
fn a_number_of_several_contacts_names_their_company_and_an_extension_hides_no_contact() {
    let outside = |name: &str, company: &str, number: &str| Contact {
        person: person(name, company, ""),
        numbers: vec![number.into()],
        ..Contact::default()
    };
    let book = PhoneBook::new([
        outside("Eve Lang", "Acme, Inc., Sales", "tel:+49695550"),
        outside("Tom Kurz", "Acme, Inc., Service", "tel:+49695550"),
        outside("Ida Berg", "Hafen", "tel:+49405550;ext=204"),
        outside("Jan Holz", "Werft", "tel:+49305550"),
        outside("Kai Sand", "Werft", "tel:+49305550;ext=12"),
        outside("Lea Moor", "Werft", "tel:+49215550"),
        outside("Max Tal", "Werften", "tel:+49215550"),
        outside("Gate", "", "tel:+49891230;ext=99"),
        user("Anna Beck", "anna", "tel:+49891230;ext=5101", "5101"),
    ]);
    for (number, name) in [
        ("tel:+49695550", Some("Acme, Inc.")),
        ("tel:+49405550", Some("Ida Berg")),
        ("tel:+49405550;ext=204", Some("Ida Berg")),
        ("tel:+49405550;ext=205", None),
        ("tel:+49305550", Some("Werft")),
        ("tel:+49305550;ext=12", Some("Kai Sand")),
        ("tel:+49215550", Some("Lea Moor / Max Tal")),
        ("tel:+49891230", None),
    ] {
        assert_eq!(book.name_of(number), name, "{number}");
    }
}

#[test]
fn a_contact_is_patched_in_only_together_with_those_that_share_its_number() {
    let (ute, udo) = (contact("Ute", "", &["tel:+4930111"]), contact("Udo", "", &["tel:+4930111"]));
    let with_ute = book().patched(&[], from_ref(&ute)).unwrap();
    assert_eq!(with_ute.name_of("tel:+4930111"), Some("Ute"));
    assert!(with_ute.patched(&[], from_ref(&udo)).is_none());
    let both = [ute.clone(), udo.clone()];
    assert_eq!(with_ute.patched(from_ref(&ute), &both).unwrap().name_of("tel:+4930111"), Some("Office"));
    let without_udo = PhoneBook::new(both.clone()).patched(&both, from_ref(&ute)).unwrap();
    assert_eq!((without_udo.name_of("tel:+4930111"), without_udo.len()), (Some("Ute"), 1));
    assert_eq!(with_ute.patched(&[ute], &[udo]).unwrap().name_of("tel:+4930111"), Some("Udo"));
    assert!(book().patched(&[], &[contact("A. Beck", "anna@contoso.com", &["tel:+4930222"])]).is_none());
}

#[test]
fn a_colleague_behind_the_main_number_is_patched_in() {
    let ida = [user("Ida", "ida", "tel:+4930555;ext=2", "2"), user("Ida", "ida", "tel:+4930555;ext=3", "3")];
    let book = PhoneBook::new([user("Udo", "udo", "tel:+4930555;ext=1", "1")]).patched(&[], &ida).unwrap();
    assert_eq!(["tel:+4930555;ext=3", "tel:+4930555"].map(|number| book.name_of(number)), [Some("Ida"), None]);
    assert_eq!(book.patched(&ida, &[]).unwrap().len(), 1);
}

proptest! {
    /// Each step adds, replaces or removes one of eight people. Half of them are users, with one or two lines. Their numbers
    /// and addresses may collide, and a contact may be a user's other entry. Most steps also bring the sharers.
    #[test]
    fn a_patched_book_answers_as_a_new_one(steps in prop::collection::vec((0..8_u8, 0..24_usize, 0..30_usize), 1..40)) {
        let number = |n: usize| format!("tel:+4930555{}{}", n / 4, ["", ";ext=7", ";ext=8", ";ext=9"][n % 4]);
        let made = |stored: &BTreeMap<u8, Vec<Contact>>| {
            PhoneBook::new([user("D", "d", &number(0), "5101")].into_iter().chain(stored.values().flatten().cloned()))
        };
        let users = |book: &PhoneBook| Vec::from_iter(book.users_around("").concat().iter().map(|one| book.contact_at(*one)));
        let mut stored = BTreeMap::new();
        let mut book = made(&stored);
        for (id, nth, other) in steps {
            let mail = if other < 4 { format!("{other}@example.com") } else { String::new() };
            let named_as = if id < 2 && other % 3 == 0 { id + 4 } else { id };
            let name = format!("{} {named_as}", char::from(b'A' + named_as));
            let line = |nth: usize| user(&name, &format!("u{id}"), &number(nth), &nth.to_string());
            let added = match (id, nth, other) {
                (_, 20.., _) => Vec::new(),
                (..4, ..) => vec![contact(&name, &mail, &[&number(nth)])],
                (.., ..10) => vec![line(nth), line(other)],
                _ => vec![line(nth)],
            };
            let before = stored.clone();
            let removed = stored.insert(id, added.clone()).unwrap_or_default();
            let (ids, entries): (Vec<u8>, Vec<Contact>) =
                stored.iter().flat_map(|(id, entries)| entries.iter().map(|one| (*id, one.clone()))).unzip();
            let sharers = sharers_of(removed.iter().chain(&added), &entries).into_iter().filter(|_| other % 5 > 0);
            let group = BTreeSet::from_iter(sharers.map(|at| ids[at]).chain([id]));
            let [removed, added] =
                [&before, &stored].map(|all| Vec::from_iter(group.iter().filter_map(|id| all.get(id)).flatten().cloned()));
            book = book.patched(&removed, &added).unwrap_or_else(|| made(&stored));

            let new = made(&stored);
            prop_assert_eq!(users(&book), users(&new));
            prop_assert_eq!((book.len(), book.find("", 9)), (new.len(), new.find("", 9)));
            for number in (0..20).map(number) {
                prop_assert_eq!(book.name_of(&number), new.name_of(&number));
                prop_assert_eq!(book.contact_of(&number), new.contact_of(&number));
            }
        }
    }
}
