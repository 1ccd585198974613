//! Imports and exports. Each import must have the same result as one that reads all contacts.

use lyncpin_config::Config;
use lyncpin_node::store::{MemoryStore, Records};
use serde_json::{Value, json};

use super::import::ImportTerms;
use super::*;
use crate::files::FileUsers;
use crate::user_list::FileRead;
use crate::user_list::view::ImportView;

/// The dial plan and the stored contacts of a site.
struct Site {
    plan: Arc<DialPlan>,
    stored: Vec<ListedContact>,
}

impl Site {
    fn new(country: Option<&str>, area: Option<&str>) -> Self {
        let (country_code, area_code) = (country.map(Into::into), area.map(Into::into));
        let settings = lyncpin_config::DialPlan { country_code, area_code, ..lyncpin_config::DialPlan::default() };
        Self { plan: Arc::new(DialPlan::new(settings, Vec::new(), Vec::new())), stored: Vec::new() }
    }

    fn in_frankfurt() -> Self {
        Self::new(Some("49"), Some("69"))
    }

    fn changes(&self) -> ContactChanges {
        ContactChanges::new((self.stored.clone(), Others::default()), self.plan.clone())
    }

    /// As a node reads them for this file.
    fn changes_for(&self, file: &str, terms: &ImportTerms) -> ContactChanges {
        let reading = async {
            let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
            for listed in &self.stored {
                let bucket = ContactBucket { contacts: vec![listed.clone()] };
                let key = format!("{MANUAL_CONTACTS}{}", listed.id);
                records.commit(&key, 0, Default::default(), &bucket).await.unwrap();
            }
            let (config, file_users) = (Config::default(), FileUsers::default());
            let list =
                UserList::open(records, &config, "node1".into(), false, file_users, FileRead::WhileRunning).await;
            Scope::of_import(file.as_bytes(), terms, &self.plan).read(&list)
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        ContactChanges::new(runtime.block_on(reading), self.plan.clone())
    }

    fn import(&mut self, file: &str) -> ImportView {
        self.import_with(file, json!({}))
    }

    fn import_with(&mut self, file: &str, terms: Value) -> ImportView {
        let terms = serde_json::from_value(terms).unwrap();
        let (mut changes, mut of_all) = (self.changes_for(file, &terms), self.changes());
        let view = changes.import(file.into(), &terms, &Config::default()).unwrap();
        assert_eq!(of_all.import(file.into(), &terms, &Config::default()).unwrap(), view);
        assert_eq!(of_all.changed, changes.changed);
        self.stored.retain(|listed| !changes.changed.contains_key(&listed.id));
        self.stored.extend(changes.changed.into_values().flatten());
        view
    }

    /// `name: numbers` of each contact.
    fn listed(&self) -> Vec<String> {
        let line = |one: &ListedContact| format!("{}: {}", one.contact.person.name, one.contact.numbers.join(", "));
        let mut lines = Vec::from_iter(self.stored.iter().map(line));
        lines.sort();
        lines
    }
}

fn card(uid: &str, name: &str, number: &str) -> String {
    format!("BEGIN:VCARD\nUID:{uid}\nFN:{name}\nTEL:{number}\nEND:VCARD\n")
}

#[test]
fn rows_are_one_contact_by_name_number_and_mail_address() {
    for (second, contacts) in [
        ("Udo Zwei;069 5550100;0171 5550102;info@example.com", 2),
        ("Ute Eins;069 5550100;0171 5550102;ute@example.com", 2),
        ("EINS, Ute;+49 171 5550101;;", 1),
    ] {
        let mut site = Site::in_frankfurt();
        let file = format!("name;phone;mobile;mail\n{second}\nUte Eins;069 5550100;0171 5550101;info@example.com");
        assert_eq!((site.import(&file).new, site.import(&file).unchanged), (contacts, contacts), "{second}");
        assert!(site.stored.iter().all(|listed| listed.contact.numbers.len() == 2), "{second}");
    }
}

#[test]
fn a_new_mail_address_changes_a_contact_unless_the_old_one_is_in_the_file_too() {
    let mut site = Site::in_frankfurt();
    site.import("name,phone,mail\nUte,069 5550100,a@example.com");
    assert_eq!(site.import("name,phone,mail\nUte,069 5550100,b@example.com").changed, 1);
    let view = site.import("name,phone,mail\nUte,069 5550100,c@example.com\nUte,069 5550100,b@example.com");
    assert_eq!((view.new, view.unchanged), (1, 1));
}

#[test]
fn a_doubtful_number_is_a_warning_and_removes_nothing() {
    for number in ["1711234567", "491711234567", "1.711.234.567", "3 012 345", "69.555012", "69,555012", "4,9E+11"] {
        let mut site = Site::in_frankfurt();
        site.import("name;phone\nEve;0171 1234567");
        let view = site.import_with(&format!("name;phone\nTom;030 5550\nEve;{number}"), json!({"replace": true}));
        let warning = &view.problems[0];
        assert_eq!((view.faults, warning.line, warning.message.contains("Eve")), (0, Some(3), true), "{number}");
        assert_eq!(site.listed(), ["Eve: 0171 1234567", "Tom: 030 5550"], "{number}");
    }
}

#[test]
fn numbers_without_a_zero_are_read_from_cards_and_where_they_are_usual() {
    assert!(Site::in_frankfurt().import(&card("", "Ute", "5550102")).problems.is_empty());
    for (country, number) in [("39", "3471234567"), ("1", "2065550123"), ("34", "612345678"), ("45", "32123456")] {
        assert!(Site::new(Some(country), None).import(&card("", "Ute", number)).problems.is_empty());
        let view = Site::new(Some(country), None).import(&format!("name,phone\nUte,{number}\nUdo,+49305550"));
        assert_eq!(view.new, 2, "{number}");
    }
}

#[test]
fn the_columns_of_3cx_are_found_and_others_are_chosen() {
    let mut site = Site::in_frankfurt();
    site.import("FirstName,LastName,Mobile,Home,Business,BusinessFax\nUte,Eins,0171 5551,069 5552,069 5553,069 5554");
    let finnish = "Asiakkaat\nNimi,Puhelin\nEva,+358 9 5550101";
    let preview = site.import_with(finnish, json!({"dry_run": true}));
    assert_eq!((preview.faults, preview.columns.len()), (1, 2));
    assert_eq!(site.import_with(finnish, json!({"columns": "name=Nimi,mobile=2"})).columns[1].fields, ["mobile"]);
    assert_eq!(site.listed(), ["Eva: +358 9 5550101", "Ute Eins: 069 5553, 0171 5551, 069 5552"]);
}

#[test]
fn a_card_is_recognized_by_its_uid() {
    let uid = "4fbe8971-0bc3-424c-9c26-36c3e1eff6b1";
    let mut site = Site::in_frankfurt();
    site.import("name,phone\nUte Eins,069 5551");
    site.import(&(card(uid, "Ute Eins", "069 5551") + &card("1", "Udo", "069 5552")));
    site.import(&(card(&format!("urn:uuid:{uid}"), "Ute Roth", "069 5553") + &card("1", "Udo", "069 5554")));
    assert_eq!(site.listed(), ["Udo: 069 5554, 069 5552", "Ute Roth: 069 5553, 069 5551"]);
    let others = [card("1", "Eve", "069 5555"), card(uid, "Ida", "069 5556"), card(uid, "Jan", "069 5557")];
    assert_eq!(site.import(&others.concat()).new, 3, "a counter and a repeated UID prove nothing");
}

#[test]
fn an_export_has_no_number_that_a_spreadsheet_changes() {
    for (country, number, exported) in [
        (Some("49"), "069.5550120", "'+49695550120"),
        (Some("49"), "040 55501 x12", "'+494055501 x12"),
        (Some("49"), "+49 40 555012", "'+49 40 555012"),
        (Some("49"), "600", "600"),
        (None, "069.5550120", "tel:069.5550120"),
        (None, "10-12", "tel:10-12"),
    ] {
        let mut site = Site::new(country, None);
        site.import(&card("", "Ute", number));
        let table = ContactsView::of(site.stored.clone()).csv(&site.plan);
        assert!(table.contains(&format!("\"{exported}\"")), "{table}");
        assert_eq!(site.import_with(&table, json!({"replace": true})).unchanged, 1, "{number}");
    }
}

#[test]
fn names_survive_an_export_that_is_saved_without_quotes() {
    let mut site = Site::in_frankfurt();
    site.import("name,phone\n\"#1 Pizza\",069 5551\n007,069 5552\n\"Ute\nEins\",069 5553");
    let table = ContactsView::of(site.stored.clone()).csv(&site.plan).replace('"', "");
    assert!(table.contains("'007,"), "{table}");
    assert_eq!(site.import_with(&table, json!({"replace": true})).unchanged, 3);
}

#[test]
fn an_edit_cannot_repeat_another_contact() {
    let mut site = Site::in_frankfurt();
    site.import("name,phone\nUte,069 5551\nUdo,069 5552\n");
    let [one, other] = &site.stored[..] else { panic!("{:?}", site.listed()) };
    let edit = |next: Contact| site.changes().replace(one.id.clone(), None, Some(next));
    assert!(matches!(edit(other.contact.clone()), Err(ContactRefused::Exists)));
    assert!(
        edit(Contact { numbers: other.contact.numbers.clone(), ..one.contact.clone() }).is_ok(),
        "they may share it"
    );
}

#[test]
fn a_short_file_reads_only_similar_contacts_and_takes_the_id_of_no_other() {
    let mut site = Site::in_frankfurt();
    let file = "name,phone\nUte,069 5550100";
    site.import(&format!("{file}\nUdo,069 5550101"));
    assert_eq!(site.changes_for(file, &ImportTerms::default()).stored.len(), 1);

    let renamed = site.stored.iter_mut().find(|listed| listed.contact.person.name == "Ute").unwrap();
    (renamed.contact.person.name, renamed.contact.numbers) = ("Eva".into(), vec!["069 5550102".into()]);
    site.import(file);
    assert_eq!(site.listed(), ["Eva: 069 5550102", "Udo: 069 5550101", "Ute: 069 5550100"]);
}
