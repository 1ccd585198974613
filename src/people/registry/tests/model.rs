//! Publishes the history of a [`Company`] at two sites, and checks each [`Rule`] against its true people.
//!
//! One administrator reads the preview of an import, and the other one answers only if a change is held back. All phones
//! miss a call after each export. `SEED=7` repeats one history, and `LYNCPIN_LONG=1` runs 200.

use std::collections::BTreeSet;

use super::company::Company;
use super::history::{self, Event, History, LARGE_COMPANY};
use super::*;
use crate::identity::IdentityConflict;

/// The invariants.
#[derive(Clone, Copy, Debug)]
enum Rule {
    PersonWithKeyWorksUnasked,
    PersonWithoutRowIsClosed,
    RowWithoutPersonWorks,
    OnlyLargeChangeIsHeldBack,
    ColumnClosesNoPage,
    AnswersGiveEachPersonTheirPhones,
    EachAccountHasExactlyItsCalls,
}

/// A broken rule, with the details.
struct Violation(Rule, String);

fn require(is_true: bool, rule: Rule, details: impl FnOnce() -> String) -> Result<(), Violation> {
    if is_true { Ok(()) } else { Err(Violation(rule, details())) }
}

/// An account for the phone page. Its position is its name. A person who loses the key gets a further one.
struct Page {
    person: usize,
    /// The last export in which it has worked.
    export: Company,
    calls: Vec<PhoneCall>,
}

/// The product, and its administrator.
struct Site {
    people: People,
    reads_previews: bool,
    pages: Vec<Page>,
    /// The pages that must work after the present export.
    open: BTreeSet<usize>,
    transcript: String,
}

impl Site {
    async fn step(&mut self, event: Event, company: &Company) -> Result<(), Violation> {
        self.transcript += &format!("\n{event:?} {:?}\n{}", company.layout, company.table());
        let before = std::mem::take(&mut self.open);
        for (at, Page { person, export, .. }) in self.pages.iter().enumerate() {
            if !company.rows(*person).is_empty() && company.has_key(*person, export, *person) {
                self.open.insert(at);
            }
        }
        let closing_count = before.difference(&self.open).count();
        self.publish(company).await?;
        self.check_open_pages(company, Rule::PersonWithKeyWorksUnasked)?;

        let held = self.people.open_conflicts().await.unwrap();
        if !held.is_empty() {
            let is_large = closing_count > 5 && closing_count * 5 > before.len();
            require(is_large, Rule::OnlyLargeChangeIsHeldBack, || format!("{closing_count} would be closed"))?;
            let answers = self.truthful_answers(company, &held)?;
            self.people.answer(&answers).await.unwrap();
            self.check_open_pages(company, Rule::AnswersGiveEachPersonTheirPhones)?;
        }
        let has_keys = company.layout.has_address || company.layout.has_mail;
        if event == Event::Column && before.len() >= LARGE_COMPANY && has_keys {
            require(self.open == before, Rule::ColumnClosesNoPage, || format!("only {:?} are open", self.open))?;
        }
        self.check_closed_pages(company, company.layout.replaces && event != Event::SecondSource).await?;
        self.invite_new_people(company).await?;
        self.ring(company)
    }

    async fn publish(&mut self, company: &Company) -> Result<(), Violation> {
        let (table, layout) = (company.table(), company.layout);
        if layout.source != Source::Manual {
            self.people.publish(layout.source, &table).await;
            return Ok(());
        }
        let mut answers = Answers::default();
        if self.reads_previews {
            let conflicts = self.people.plan(&table, layout.replaces, &answers).conflicts;
            answers = self.truthful_answers(company, &conflicts)?;
        }
        self.people.update().await.unwrap();
        let plan = self.people.plan(&table, layout.replaces, &answers);
        let has_mistake = company.staff.iter().any(|one| one.mistake.is_some());
        assert!(plan.obstacle.is_none() && (has_mistake || plan.view.faults == 0), "{:?}", plan.view.problems);
        self.people.import(plan).await.unwrap();
        Ok(())
    }

    fn address_of(&self, page: usize) -> Option<Address> {
        self.people.address_of_account(&page.to_string())
    }

    fn truthful_answers(&mut self, company: &Company, conflicts: &[IdentityConflict]) -> Result<Answers, Violation> {
        let mut answers = Answers::default();
        for conflict in conflicts {
            self.transcript += &format!("  asked: {:?} {}\n", conflict.kind, conflict.before);
            let page =
                (0..self.pages.len()).find(|at| self.address_of(*at).as_ref() == Some(&conflict.address)).unwrap();
            require(!self.open.contains(&page), Rule::PersonWithKeyWorksUnasked, || conflict.before.to_string())?;
            let person = self.pages[page].person;
            match conflict.candidates.iter().position(|(_, row)| row.phones == company.phones(person)) {
                Some(own) => {
                    answers.same += &format!("{},", conflict.candidate_ids()[own]);
                    self.open.insert(page);
                }
                None if company.staff[person].is_omitted => answers.colleague += &format!("{},", conflict.id()),
                None => answers.successor += &format!("{},", conflict.id()),
            }
        }
        Ok(answers)
    }

    fn check_open_pages(&self, company: &Company, rule: Rule) -> Result<(), Violation> {
        for page in &self.open {
            let (phones, expected) =
                (self.people.phones_of(&page.to_string()), company.phones(self.pages[*page].person));
            require(phones == expected, rule, || format!("page {page} has {phones:?} instead of {expected:?}"))?;
        }
        Ok(())
    }

    /// If the export does not replace the list, the administrator removes the entries that it has left behind.
    async fn check_closed_pages(&self, company: &Company, is_whole_list: bool) -> Result<(), Violation> {
        for page in (0..self.pages.len()).filter(|page| !self.open.contains(page)) {
            let is_disabled = company.layout.source == Source::Manual && company.is_disabled(self.pages[page].person);
            if !is_whole_list && !is_disabled {
                self.people.remove_entries(self.address_of(page).into_iter().collect(), Vec::new()).await.unwrap();
                self.people.review().await.unwrap();
            }
            let phones = self.people.phones_of(&page.to_string());
            require(phones.is_empty(), Rule::PersonWithoutRowIsClosed, || format!("page {page} has {phones:?}"))?;
        }
        Ok(())
    }

    async fn invite_new_people(&mut self, company: &Company) -> Result<(), Violation> {
        for person in company.present() {
            let Some(phone) = company.phones(person).pop() else { continue };
            let users = self.people.users_at(&phone);
            require(users.len() == 1, Rule::RowWithoutPersonWorks, || format!("{phone} has {users:?}"))?;
            if self.open.iter().all(|page| self.pages[*page].person != person) {
                self.transcript += &format!("  page {} is at {phone}\n", self.pages.len());
                self.people.add_account(&self.pages.len().to_string(), &phone).await;
                self.open.insert(self.pages.len());
                self.pages.push(Page { person, export: company.clone(), calls: Vec::new() });
            }
        }
        self.check_open_pages(company, Rule::RowWithoutPersonWorks)
    }

    /// Each exported phone misses a call.
    fn ring(&mut self, company: &Company) -> Result<(), Violation> {
        for at in &self.open {
            let page = &mut self.pages[*at];
            page.export = company.clone();
            page.calls.extend(company.phones(page.person).iter().map(|phone| self.people.miss_call(phone)));
        }
        for at in &self.open {
            let shows = self.people.page_of(&at.to_string());
            for (owner, page) in self.pages.iter().enumerate() {
                let is_right = page.calls.iter().all(|call| shows(call) == (owner == *at));
                require(is_right, Rule::EachAccountHasExactlyItsCalls, || format!("page {at}, calls of {owner}"))?;
            }
        }
        Ok(())
    }
}

/// Returns the report of the first violation.
pub(super) async fn find_violation(history: &History) -> Option<String> {
    for reads_previews in [false, true] {
        if reads_previews && history[0].1.layout.source != Source::Manual {
            break;
        }
        let people = People::in_memory().await;
        let mut site =
            Site { people, reads_previews, pages: Vec::new(), open: BTreeSet::new(), transcript: String::new() };
        for (event, company) in history {
            if let Err(Violation(rule, details)) = site.step(*event, company).await {
                return Some(format!(
                    "{}broken: {rule:?} after {event:?}, previews {reads_previews}: {details}",
                    site.transcript
                ));
            }
        }
    }
    None
}

#[tokio::test]
async fn random_histories_break_no_rule() {
    let only = std::env::var("SEED").ok().map(|text| text.parse::<u64>().unwrap());
    let usual = if std::env::var_os("LYNCPIN_FULL").is_some() { 16 } else { 4 };
    let count = if std::env::var_os("LYNCPIN_LONG").is_some() { 200 } else { usual };
    let mut failed = Vec::new();
    for seed in only.map_or(0..count, |seed| seed..seed + 1) {
        if let Some(report) = find_violation(&history::draw(seed)).await {
            println!("{report}\nSEED={seed} cargo test -p lyncpin-people registry::tests::model");
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds break a rule: {failed:?}");
}
