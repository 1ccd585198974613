//! A leaver's entry, phone or id passes to another person, and a leaver's status disappears.

use super::*;

const HEADER: &str = "sip,line,device,name,mail,employee_id\n";
const ANNA: &str = "anna@x.test,tel:5101,5101,Anna Berg,anna@x.test,7\n";

impl People {
    async fn import_part(&self, table: &str) {
        self.import_table(table, false, &Answers::default()).await;
    }

    /// Edits the entry of a phone as its card does.
    async fn edit(&self, phone: &str, name: &str, next_phone: &str) {
        let mut entry = self.list.entries().find(|entry| entry.user.appearance.device == phone).unwrap();
        (entry.user.person.name, entry.user.appearance.device) = (name.into(), next_phone.into());
        self.list.save(entry.user, entry.revision).await.unwrap();
        self.list.rebuild().await;
        self.review().await.unwrap();
    }

    /// Adds a person by hand.
    async fn enter(&self, name: &str, phone: &str) {
        let (appearance, person) =
            files::import("a.csv", format!("Name,Ext\n{name},{phone}\n").as_bytes(), 1).users.remove(0);
        self.list.save(ListedUser { id: String::new(), appearance, person }, 0).await.unwrap();
        self.list.rebuild().await;
        self.review().await.unwrap();
    }

    /// `name phone` of each entry, sorted.
    fn listed(&self) -> Vec<String> {
        let mut all = Vec::from_iter(
            self.list.entries().map(|one| format!("{} {}", one.user.person.name, one.user.appearance.device)),
        );
        all.sort();
        all
    }
}

async fn with_anna(source: Source, table: &str) -> People {
    let people = People::in_memory().await;
    people.publish(source, table).await;
    people.add_account("anna", "5101").await;
    people
}

#[tokio::test]
async fn another_name_is_another_person_whatever_the_key() {
    for source in [Source::File, Source::Manual] {
        for (row, phone) in [
            ("vera@x.test,tel:5101,5101,Vera Stein,vera@x.test,7", ""),
            ("anna@x.test,tel:5101,5101,Vera Stein,anna@x.test,7", ""),
            ("anna@x.test,tel:5109,5109,Anna Weiss,anna@x.test,", ""),
            ("anna@x.test,tel:5101,5101,Anna Roth,anna@x.test,", "5101"),
            ("roth@x.test,tel:5109,5109,Anna Roth,roth@x.test,7", "5109"),
            ("anna@x.test,tel:5109,5109,Ana Bergk,anna@x.test,", "5109"),
        ] {
            let people = with_anna(source, &format!("{HEADER}{ANNA}")).await;
            for _ in 0..2 {
                people.publish(source, &format!("{HEADER}{row}\n")).await;
                assert_eq!(people.phones_of("anna").concat(), phone, "{source:?} {row}");
                assert_eq!((people.listed().len(), people.asked().await), (1, 0), "{source:?} {row}");
            }
        }
    }
}

#[tokio::test]
async fn the_answer_same_person_keeps_the_account_of_an_entirely_new_name() {
    let people = with_anna(Source::Manual, &format!("{HEADER}{ANNA}")).await;
    let next = format!("{HEADER}{}", ANNA.replace("Anna Berg", "Nan Roth"));
    people.import_table(&next, false, &answers("same", "all")).await;
    people.import_part(&next).await;
    assert_eq!((people.phones_of("anna").concat().as_str(), people.listed()), ("5101", vec!["Nan Roth 5101".into()]));
}

#[tokio::test]
async fn a_successor_who_is_typed_over_an_entry_inherits_nothing() {
    for table in [format!("{HEADER}{ANNA}"), "Name,Extension\nAnna Berg,5101\n".to_owned()] {
        for (name, phone, is_anna) in [
            ("Vera Stein", "5101", false),
            ("Anna Weiss", "5109", false),
            ("Anna Roth", "5101", true),
            ("Anna Berg", "5109", true),
        ] {
            let mut people = with_anna(Source::Manual, &table).await;
            people.edit("5101", name, phone).await;
            let call = people.miss_call(phone);
            assert_eq!(people.listed(), [format!("{name} {phone}")]);
            assert_eq!(
                [people.phones_of("anna") == [phone], people.page_of("anna")(&call)],
                [is_anna; 2],
                "{name} {table}"
            );

            people.edit(phone, "Anna Berg", "5101").await;
            assert_eq!(people.phones_of("anna"), ["5101"], "a mistake can be corrected: {name} {table}");
            assert_eq!(people.page_of("anna")(&call), is_anna, "{name} {table}");
        }
    }
}

#[tokio::test]
async fn a_successor_at_one_of_two_phones_gets_only_that_one() {
    let people =
        with_anna(Source::Manual, "Name,Extension,Mail\nAnna Berg,5101,a@x.test\nAnna Berg,5102,a@x.test\n").await;
    people.edit("5102", "Vera Stein", "5102").await;
    assert_eq!(people.phones_of("anna"), ["5101"]);
}

#[tokio::test]
async fn an_import_states_all_people_of_its_phones() {
    for (rows, phones, count) in [
        ("Vera Stein,5101,v@x.test", "5102", 3),
        ("Vera Stein,5101,v@x.test\nVera Stein,5102,v@x.test", "", 3),
        ("Anna Weiss,5101,w@x.test", "5102", 3),
        ("Anna Berg,TBD,a@x.test\nVera Stein,5101,v@x.test", "5102", 3),
        ("Anna Berg,5101,a@x.test\nAnna Berg,5102,a@x.test\nVera Stein,5101,v@x.test", "51015102", 4),
        ("Vera Stein,5104,v@x.test", "51015102", 4),
    ] {
        let first = "Name,Extension,Mail\nAnna Berg,5101,a@x.test\nAnna Berg,5102,a@x.test\nBert Ulm,5103,b@x.test\n";
        let people = with_anna(Source::Manual, first).await;
        for _ in 0..2 {
            people.import_part(&format!("Name,Extension,Mail\n{rows}\n")).await;
            assert_eq!((people.phones_of("anna").concat().as_str(), people.listed().len()), (phones, count), "{rows}");
        }
    }
}

#[tokio::test]
async fn a_bad_row_of_the_users_file_keeps_no_phone_that_a_newcomer_has() {
    let people = with_anna(Source::File, &format!("{HEADER}{ANNA}")).await;
    people
        .read_file(&format!("{HEADER}{}vera@x.test,tel:5101,5101,Vera Stein,,8\n", ANNA.replace(",5101,", ",-,")))
        .await;
    assert_eq!(people.listed(), ["Vera Stein 5101"]);
}

#[tokio::test]
async fn a_nightly_import_ends_only_the_sharing_that_an_import_has_stated() {
    let nightly = "Name,Extension\nAnna Berg,5101\n";
    let people = with_anna(Source::Manual, nightly).await;
    people.enter("Udo Zahn", "5101").await;
    people.import_part(&format!("{nightly}Carl Kern,5101\n")).await;
    assert_eq!(people.listed(), ["Anna Berg 5101", "Carl Kern 5101"]);
    people.enter("Udo Zahn", "5101").await;
    people.import_part(nightly).await;
    assert_eq!(people.listed(), ["Anna Berg 5101", "Udo Zahn 5101"]);
}

#[tokio::test]
async fn a_row_at_a_listed_phone_can_be_answered_and_a_corrected_spelling_ends_no_account() {
    for (name, answer, count) in [("Nan Roth", "same", 1), ("Vera Ott", "colleague", 2), ("Anna Bergk", "", 2)] {
        let people = with_anna(Source::Manual, "Name,Extension\nAnna Berg,5101\n").await;
        let next = format!("Name,Extension\n{name},5101\n");
        let id = people.preview(&next, false, &Answers::default()).conflicts[0].id();
        people.import_table(&next, false, &answers(answer, &id)).await;
        people.import_part(&next).await;
        assert_eq!((people.phones_of("anna").concat().as_str(), people.listed().len()), ("5101", count), "{name}");
    }
}

#[tokio::test]
async fn the_same_extension_at_another_phone_system_is_another_phone() {
    let people = with_anna(Source::Manual, "Name,Extension\nAnna Berg,5101\n").await;
    people.import_part("Name,Extension,system\nBert Ulm,5101,plant\n").await;
    people.import_part("Name,Extension\nBert Ulm,5101\n").await;
    assert_eq!(people.listed(), ["Anna Berg 5101", "Bert Ulm 5101"]);
}

#[tokio::test]
async fn a_row_without_a_status_gives_no_access_back() {
    let table = |heading: &str, status: &str| {
        format!("Name,Extension,Mail,{heading}\nAnna Berg,5101,a@x.test,{status}\nBert Ulm,5102,b@x.test,Active\n")
    };
    for replace in [false, true] {
        let people = with_anna(Source::Manual, &table("Status", "Active")).await;
        for (table, phone) in [
            (table("Status", "Left 31.12."), ""),
            (table("HR State", "Terminated"), ""),
            (table("Status", ""), ""),
            ("Name,Extension\nAnna Berg,5109\nBert Ulm,5102\n".to_owned(), ""),
            (table("Status", "Active"), "5101"),
            (table("Status", ""), "5101"),
            (table("Status", "T"), ""),
        ] {
            people.import_table(&table, replace, &Answers::default()).await;
            assert_eq!(
                (people.phones_of("anna").concat().as_str(), people.listed().len()),
                (phone, 1 + phone.len().min(1)),
                "{table}"
            );
        }
        people.enter("Anna Berg", "5101").await;
        people.import_table(&table("Status", ""), replace, &Answers::default()).await;
        assert_eq!(people.listed(), ["Anna Berg 5101", "Bert Ulm 5102"]);
    }
}

#[tokio::test]
async fn a_cell_without_a_name_changes_no_person() {
    for source in [Source::File, Source::Manual] {
        let people = with_anna(source, &format!("{HEADER}{ANNA}")).await;
        for (name, phone) in
            [("#N/A", "5101"), ("Anna Berg", "5101"), ("#REF!", "5101"), ("-", "5101"), ("Vera Stein", "")]
        {
            people.publish(source, &format!("{HEADER}{}", ANNA.replace("Anna Berg", name))).await;
            assert_eq!(
                (people.phones_of("anna").concat().as_str(), people.listed().len()),
                (phone, 1),
                "{source:?} {name}"
            );
        }
    }
}

#[tokio::test]
async fn a_block_outlasts_a_missing_row() {
    let (bert, both) = ("Name,Extension\nBert Ulm,5102\n", "Name,Extension\nAnna Berg,5101\nBert Ulm,5102\n");
    let stating = |word: &str| format!("Name,Extension,licensed\nAnna Berg,5101,{word}\nBert Ulm,5102,true\n");
    let people = with_anna(Source::Manual, both).await;
    for (table, blocked) in [
        (stating("false").as_str(), "5101"),
        (bert, ""),
        (bert, ""),
        (both, "5101"),
        (both, "5101"),
        (bert, ""),
        (stating("true").as_str(), ""),
        (bert, ""),
        (both, ""),
    ] {
        people.import_table(table, true, &Answers::default()).await;
        let phones = people.list.entries().map(|entry| entry.user.appearance).filter(|entry| !entry.licensed);
        assert_eq!(String::from_iter(phones.map(|entry| entry.device)), blocked, "{table}");
    }
    assert_eq!(people.phones_of("anna"), ["5101"]);
}

#[tokio::test]
async fn the_successor_of_a_leaver_needs_no_status() {
    let people = with_anna(Source::Manual, &format!("{HEADER}{ANNA}")).await;
    people.import_part("Name,Extension,Mail,Status\nAnna Berg,5101,anna@x.test,Left\n").await;
    people.import_part(&format!("{HEADER}{}", ANNA.replace("Anna Berg", "Vera Stein"))).await;
    assert_eq!((people.listed(), people.phones_of("anna").len()), (vec!["Vera Stein 5101".into()], 0));
}

#[tokio::test]
async fn an_emptied_cell_deletes_a_department_and_a_missing_column_does_not() {
    let people = with_anna(Source::Manual, "Name,Extension,Department\nAnna,5101,Sales\n").await;
    for (table, department) in
        [("Name,Extension\nAnna,5101\n", "Sales"), ("Name,Extension,Department\nAnna,5101,\n", "")]
    {
        people.import_part(table).await;
        assert_eq!(Vec::from_iter(people.list.entries().map(|entry| entry.user.person.department)), [department]);
    }
}
