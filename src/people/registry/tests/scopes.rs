//! A review of the surroundings of a change decides as a review of all addresses does.

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::Person;
use lyncpin_core::people::user_profile::UserProfile;
use proptest::prelude::*;

use super::*;
use crate::registry::scope::phone_records;
use crate::user_list::{api_error, source_rows};

const NAMES: [&str; 6] = ["Anna Berg", "Anna Roth", "Bert Ott", "Carl Uhl", "Dora Eck", ""];
const ADDRESSES: usize = 6;

/// An action, and the numbers of the id, the address, the name and the phone that it uses.
type Step = (u8, usize, usize, usize, usize);

fn address(n: usize) -> Address {
    Address::of(&format!("u{n}@x.test"))
}

/// The action chooses the columns.
fn table_of_one_row(action: u8, id: usize, ListedUser { appearance, person, .. }: &ListedUser) -> String {
    let (Appearance { sip, line, device, .. }, name) = (appearance, &person.name);
    match action {
        8 => format!("sip,line,device,name\n{sip},{line},{device},{name}"),
        9 => format!("sip,line,device,name,partition\n{sip},{line},{device},{name},P{id}"),
        _ => format!("line,device,name,employee id\n{line},{device},{name},{id}"),
    }
}

impl People {
    async fn take_step(&self, (action, id, at, name, phone): Step) {
        let appearance = Appearance::new(address(at).sip(), format!("tel:510{phone}"), format!("510{phone}"));
        let person = Person { name: NAMES[name].to_owned(), ..Person::default() };
        let user = ListedUser { id: format!("id{id}"), appearance, person };
        let stored = source_rows::manual_rows(&self.list).nth(id);
        let merged = async |outcome: Result<(), _>| {
            self.list.rebuild().await;
            outcome.map_err(api_error)
        };
        // Err: both sites refuse it.
        let _ = match (action, stored) {
            (0, Some(row)) => {
                let removal = async { merged(self.list.remove(&row.user.id, row.revision).await).await };
                self.around_removal(&row.user.id, removal).await
            }
            (1 | 2, Some(row)) => {
                let user = ListedUser { id: row.user.id, ..user };
                self.around(async { merged(self.list.save(user, row.revision).await).await }).await
            }
            (..=3, _) => {
                self.around(async { merged(self.list.save(ListedUser { id: String::new(), ..user }, 0).await).await })
                    .await
            }
            (4 | 5, _) => {
                let mut accounts =
                    Vec::from_iter(source_rows::read_from(&self.list, Source::ActiveDirectory).map(|row| row.user));
                accounts.retain(|account| account.id != user.id);
                accounts.extend((action == 4).then_some(user));
                merged(self.list.replace(Source::ActiveDirectory, accounts, Vec::new()).await.map(drop)).await
            }
            (8.., _) => {
                self.import_table(&table_of_one_row(action, id, &user), false, &Answers::default()).await;
                Ok(())
            }
            (6, _) => {
                let (name, user) = (format!("a{id}"), Some(address(at).sip()));
                let account = Account { name, role: Role::User, password: "x".into(), user };
                self.accounts.change(move |book| book.add(account.clone())).await
            }
            _ => {
                let add = |own: &Address, profile: &mut UserProfile| {
                    profile.add_favourite(&address(phone).sip());
                    profile.name_people(own, |address| Some(self.registry.person_at(address)));
                };
                self.change_records(&[address(at)], add).await
            }
        };
        self.note_change();
        self.review().await.unwrap();
    }

    /// All that a review decides, without times and the ids that are made of them.
    fn outcome(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.list.entries().map(|entry| format!("{:?}", entry.user)));
        for person in (0..ADDRESSES).map(|n| self.registry.address_record(&address(n)).person) {
            all.push(format!("{:?}", (person.id.first_address, person.state, person.marks, person.description)));
        }
        let is_listed = |sip: &&String| !sip.contains("waiting.");
        for Account { name, user, .. } in self.accounts.load().unwrap().accounts() {
            all.push(format!("{name} {:?}", user.as_ref().filter(is_listed)));
        }
        for (own, profile) in phone_records(&self.registry).filter(|(own, _)| is_listed(&&own.sip())) {
            all.push(format!("{own:?} {:?}", Vec::from_iter(profile.favourites.iter().filter(is_listed))));
        }
        all
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases / 4, ..ProptestConfig::default() })]

    #[test]
    fn single_changes_have_the_results_of_whole_reviews(
        steps in prop::collection::vec((0..11_u8, 0..4_usize, 0..ADDRESSES, 0..NAMES.len(), 0..ADDRESSES), 10..30),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
        let (narrow, whole) = runtime.block_on(async { (People::in_memory().await, People::in_memory().await) });
        whole.tracker.keep_all_due();
        for step in steps {
            runtime.block_on(async { (narrow.take_step(step).await, whole.take_step(step).await) });
            prop_assert_eq!(narrow.outcome(), whole.outcome(), "after {:?}", step);
        }
    }
}

#[tokio::test]
async fn a_single_change_compares_only_its_surroundings() {
    let people = People::in_memory().await;
    let rows = (0..50).map(|n| format!("u{n}@x.test,tel:5{n:03},5{n:03},Person {n}\n"));
    people.publish(Source::Manual, &format!("sip,line,device,name\n{}", String::from_iter(rows))).await;
    people.add_account("anna", "5001").await;

    let appearance = Appearance::new("sip:new@x.test", "tel:5001", "5001");
    people.list.save(ListedUser { id: String::new(), appearance, person: Person::default() }, 0).await.unwrap();
    assert!(people.compare(&mut BTreeMap::new()).await.unwrap());
    assert_eq!(people.last_review.lock().compared, Some([Address::of("new@x.test"), address(1)].into()));

    people.import_table("sip,line,device,name\nu7@x.test,tel:5007,5007,Anna Berg", false, &Answers::default()).await;
    assert_eq!(people.whole_reviews.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_later_mark_as_a_leaver_ends_access_without_a_whole_review() {
    let people = People::in_memory().await;
    let row = |n| format!("u{n}@x.test,tel:5{n:03},5{n:03},Person {n}");
    let table = |first| format!("sip,line,device,name\n{}", Vec::from_iter((first..50).map(row)).join("\n"));
    people.read_file(&format!("{}\n", table(0))).await;
    people.invite(Some(address(0).sip())).await.unwrap();
    people.review().await.unwrap();
    people.read_file(&format!("{}\n", table(1))).await;
    let has_invitation = || people.registry.address_record(&address(0)).person.invitation.is_some();
    assert!(has_invitation(), "a table may lack a row by mistake");

    people.import_table(&format!("sip,line,device,name,enabled\n{},false", row(0)), false, &Answers::default()).await;
    assert!(!has_invitation());
    assert_eq!(people.whole_reviews.load(Ordering::Relaxed), 0);
}
