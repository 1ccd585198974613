//! Publishes the history of a [`Company`] at two sites, and checks each [`Rule`] against its true people.
//!
//! One administrator answers at once, in the preview if there is one. The other one answers late. All phones miss a call
//! after each export and each answer. `SEED=7` repeats one history, and `LYNCPIN_LONG=1` runs 200.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::call_journal::PhoneCall;
use lyncpin_users::identity::{Kind, Question};

use super::company::Company;
use super::history::{self, Event, History};
use super::*;

/// An answer can raise a further question, such as who keeps a phone.
const ANSWER_ROUNDS_MAX: usize = 4;

/// The invariants.
#[derive(Clone, Copy, Debug)]
enum Rule {
    NoPersonSeesAnothersCall,
    NoMissedCallIsLost,
    ColumnClosesNoPage,
    LateAnswerEqualsEarlyAnswer,
    AnswersGiveEachPersonTheirPhones,
    DisabledPersonHasNoAccess,
    TruthfulAnswersSettleAllQuestions,
}

/// A broken rule, with the details.
struct Violation(Rule, String);

fn require(is_true: bool, rule: Rule, details: impl FnOnce() -> String) -> Result<(), Violation> {
    if is_true { Ok(()) } else { Err(Violation(rule, details())) }
}

/// A call as the site has stored it, with the true person.
struct MissedCall {
    meant_for: usize,
    stored: PhoneCall,
    /// The former list was still in use, so its person at this phone may see the call.
    is_during_held_change: bool,
}

/// The product, and its administrator.
struct Site {
    people: People,
    answers_late: bool,
    calls: Vec<MissedCall>,
    /// The people who have got an account, each with the exported phones when the last question was answered.
    settled_phones: BTreeMap<usize, Vec<String>>,
    /// The address of each account when it was added.
    first_addresses: BTreeMap<usize, Address>,
    source: Option<Source>,
    transcript: String,
}

impl Site {
    async fn new(answers_late: bool) -> Self {
        Self {
            people: People::in_memory().await,
            answers_late,
            calls: Vec::new(),
            settled_phones: BTreeMap::new(),
            first_addresses: BTreeMap::new(),
            source: None,
            transcript: String::new(),
        }
    }

    /// `settles`: false if the next export comes before a late answer.
    async fn step(&mut self, event: Event, company: &Company, settles: bool) -> Result<(), Violation> {
        self.transcript += &format!("\n{event:?} {:?}\n{}", company.layout, company.table());
        let former = self.source.replace(company.layout.source);
        if former != self.source && event != Event::SecondSource {
            self.remove_source(former).await;
        }
        self.publish(company).await;
        self.note_open_questions().await;
        if event == Event::Column {
            self.check_pages_are_open()?;
        }
        if self.answers_late {
            self.ring(company).await?;
            if !settles {
                return Ok(());
            }
            if event == Event::ColumnAndSuccessor {
                self.answer(Answers { same: "all".into(), ..Answers::default() }).await?;
                self.ring(company).await?;
            }
        }
        self.answer_truthfully(company).await?;
        self.add_accounts(company).await;
        self.ring(company).await?;
        self.check_settled(company)?;
        if !self.answers_late {
            return Ok(());
        }
        self.publish(company).await;
        let asked = self.note_open_questions().await;
        require(asked == 0, Rule::TruthfulAnswersSettleAllQuestions, || "an unchanged list asks again".into())
    }

    async fn remove_source(&self, source: Option<Source>) {
        match source {
            None => {}
            Some(Source::Entered) => self.people.remove_entered_users().await,
            Some(Source::File) => self.people.read_file("").await,
            Some(Source::ActiveDirectory) => self.people.read_domain("").await,
        }
    }

    async fn publish(&mut self, company: &Company) {
        let (table, replaces) = (company.table(), company.layout.replaces);
        match company.layout.source {
            Source::File => self.people.read_file(&table).await,
            Source::ActiveDirectory => self.people.read_domain(&table).await,
            Source::Entered => {
                let mut answers = Answers::default();
                if !self.answers_late {
                    let questions = self.people.preview(&table, replaces, &answers).questions;
                    answers = self.truthful_answers(company, &questions);
                    self.note(&questions);
                }
                self.people.import_table(&table, replaces, &answers).await;
            }
        }
    }

    fn account_at(&self, address: &Address) -> Option<usize> {
        let mut ids = self.settled_phones.keys().copied();
        ids.find(|id| self.people.address_of_account(&id.to_string()).as_ref() == Some(address))
    }

    fn truthful_answers(&self, company: &Company, questions: &[Question]) -> Answers {
        let mut answers = Answers::default();
        for question in questions {
            let Some(person) = self.account_at(&question.address) else { continue };
            let phones = company.phones(person);
            let (ids, id) = match question.candidates.iter().position(|(_, row)| row.phones == phones) {
                // No two people share a phone here, so another answer must end this question.
                _ if question.kind == Kind::SharedPhone && !company.staff[person].has_left => continue,
                Some(own) => (&mut answers.same, question.candidate_ids().remove(own)),
                None if company.staff[person].has_left => (&mut answers.successor, question.id()),
                None => (&mut answers.colleague, question.id()),
            };
            *ids += &format!("{id},");
        }
        answers
    }

    async fn answer(&mut self, answers: Answers) -> Result<(), Violation> {
        self.transcript += &format!("  {answers:?}\n");
        if let Err(error) = self.people.answer(&answers).await {
            return Err(Violation(Rule::TruthfulAnswersSettleAllQuestions, error.to_string()));
        }
        self.note_open_questions().await;
        Ok(())
    }

    async fn answer_truthfully(&mut self, company: &Company) -> Result<(), Violation> {
        for _ in 0..ANSWER_ROUNDS_MAX {
            let questions = self.people.open_questions().await.unwrap();
            if questions.is_empty() {
                return Ok(());
            }
            let answers = self.truthful_answers(company, &questions);
            self.answer(answers).await?;
        }
        Err(Violation(Rule::TruthfulAnswersSettleAllQuestions, "questions stay open".into()))
    }

    async fn add_accounts(&mut self, company: &Company) {
        for id in 0..company.staff.len() {
            let phones = company.phones(id);
            if !self.settled_phones.contains_key(&id) {
                let Some(phone) = phones.first() else { continue };
                if self.people.users_at(phone).len() == 1 {
                    self.people.add_account(&id.to_string(), phone).await;
                    self.first_addresses.insert(id, self.people.user_at(phone));
                }
            }
            self.settled_phones.insert(id, phones);
        }
    }

    /// Each exported phone misses a call. Afterwards no account may show a call of another person.
    async fn ring(&mut self, company: &Company) -> Result<(), Violation> {
        let mut held = self.people.open_questions().await.unwrap();
        held.retain(|question| question.is_held_back);
        for id in company.present() {
            for phone in company.phones(id) {
                let had_phone = self.settled_phones.get(&id).is_some_and(|phones| phones.contains(&phone));
                let is_during_held_change = !held.is_empty() && !had_phone;
                let users = self.people.users_at(&phone);
                // A held import does not apply its certain rows either, so their calls go to the former people.
                if is_during_held_change
                    && !users.is_empty()
                    && held.iter().all(|question| !users.contains(&question.address))
                {
                    continue;
                }
                let Some(stored) = self.people.miss_call(&phone) else {
                    // If the list lacks an exported phone, its row waits.
                    require(!had_phone && !users.is_empty(), Rule::NoMissedCallIsLost, || {
                        format!("the phone {phone} of {id} is not watched")
                    })?;
                    continue;
                };
                self.calls.push(MissedCall { meant_for: id, stored, is_during_held_change });
            }
        }
        for id in self.settled_phones.keys() {
            let shows = self.people.page_of(&id.to_string());
            for MissedCall { meant_for, stored, is_during_held_change } in &self.calls {
                if meant_for == id || *is_during_held_change {
                    continue;
                }
                let details = || format!("{id} sees the call {} of {meant_for}", stored.id);
                require(!shows(stored), Rule::NoPersonSeesAnothersCall, details)?;
            }
        }
        Ok(())
    }

    fn check_pages_are_open(&self) -> Result<(), Violation> {
        for (id, phones) in &self.settled_phones {
            let is_open = !self.people.phones_of(&id.to_string()).is_empty();
            require(is_open || phones.is_empty(), Rule::ColumnClosesNoPage, || format!("that of {id} is closed"))?;
        }
        Ok(())
    }

    /// The rules for a site without open questions.
    fn check_settled(&self, company: &Company) -> Result<(), Violation> {
        for (id, expected) in &self.settled_phones {
            let phones = self.people.phones_of(&id.to_string());
            let details = || format!("{id} has {phones:?} instead of {expected:?}");
            require(phones.is_empty() || !company.is_disabled(*id), Rule::DisabledPersonHasNoAccess, details)?;
            if expected.is_empty() {
                continue;
            }
            require(phones == *expected, Rule::AnswersGiveEachPersonTheirPhones, details)?;
            let shows = self.people.page_of(&id.to_string());
            for MissedCall { stored, .. } in self.calls.iter().filter(|call| call.meant_for == *id) {
                require(shows(stored), Rule::NoMissedCallIsLost, || format!("{id} lacks the call {}", stored.id))?;
            }
        }
        Ok(())
    }

    /// Each entry of the user list, with its account.
    fn state(&self) -> BTreeSet<String> {
        let mut state = BTreeSet::new();
        for entry in self.people.list.entries() {
            let ListedUser { appearance, person, .. } = &entry.user;
            let address = Address::of(&appearance.sip);
            let account = self.account_at(&address);
            // A newcomer's generated address is arbitrary, but it must then stay.
            let is_first = account.is_some_and(|id| self.first_addresses[&id] == address);
            let sip = if is_first && files::is_generated(&appearance.sip) { "as generated" } else { address.as_str() };
            let facts = [sip, appearance.device.as_str(), person.name.as_str(), person.mail.as_str()];
            state.insert(format!("{:?} {facts:?} {account:?}", entry.source));
        }
        state
    }

    /// Adds the list and these questions to the transcript.
    fn note(&mut self, questions: &[Question]) {
        for entry in self.state() {
            self.transcript += &format!("  listed: {entry}\n");
        }
        for question in questions {
            let Question { before, candidates, kind, is_held_back, .. } = question;
            let rows = Vec::from_iter(candidates.iter().map(|(_, rows)| rows.to_string()));
            self.transcript +=
                &format!("  asked: {} {kind:?}, held {is_held_back}: {before} {rows:?}\n", question.id());
        }
    }

    /// Returns their number.
    async fn note_open_questions(&mut self) -> usize {
        let questions = self.people.open_questions().await.unwrap();
        self.note(&questions);
        questions.len()
    }

    fn report(&self, event: Event, Violation(rule, details): Violation) -> String {
        let timing = if self.answers_late { "late" } else { "early" };
        format!("{}broken: {rule:?} after {event:?}, with {timing} answers: {details}", self.transcript)
    }
}

/// Returns the report of the first violation.
pub(super) async fn find_violation(history: &History) -> Option<String> {
    let (mut late, mut early) = (Site::new(true).await, Site::new(false).await);
    for (at, (event, company)) in history.iter().enumerate() {
        let settles = history.get(at + 1).is_none_or(|(next, _)| *next != Event::HireBeforeAnswer);
        for site in [&mut late, &mut early] {
            if let Err(violation) = site.step(*event, company, settles).await {
                return Some(site.report(*event, violation));
            }
        }
        if settles && late.state() != early.state() {
            let details = format!("early answers give {:?}", Vec::from_iter(early.state().difference(&late.state())));
            return Some(late.report(*event, Violation(Rule::LateAnswerEqualsEarlyAnswer, details)));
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
            println!("{report}\nSEED={seed} cargo test -p lyncpin-site people::tests::model");
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds break a rule: {failed:?}");
}
