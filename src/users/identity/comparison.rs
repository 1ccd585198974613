//! Compares the present people with the new rows of a source. The first case that fits a person applies.
//!
//! | the new rows | result |
//! |---|---|
//! | have the person's domain account or edited entry, or the answer "same person" | `Same` |
//! | have the person's employee id, unless it has slipped into another person's row | `Same` |
//! | have the person's phone, and only add or lack facts | `Same` |
//! | have the person's name with the address or the mail address, and fit no namesake | `Same` |
//! | mark the person as disabled | `Disabled` |
//! | are disabled, and have the person's address with another name | `Doubtful` |
//! | have another domain account, or another employee id and name | `Absent` |
//! | resemble a person who has something to inherit | `Doubtful` |
//! | have the address, or most facts, of a person who has nothing to inherit | `Replaced`; `Same` if only the mail domain or the phone is new |
//! | anything else | `Absent` |
//!
//! The *address* is the SIP address. *Likeness* counts how many of name, mail address and phone agree.
//!
//! Rows that fit two people equally well prove neither. If many people are doubtful, the change is held back.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::Address;

use super::{Answer, Description, Kind, Question, Resemblances};

/// Rows that a question offers.
const CANDIDATES_MAX: usize = 8;
/// A change with this many questions is held back.
const MASS_CHANGE_MIN: usize = 10;
/// A change of most people is held back if they are at least this many.
const COLUMN_CHANGE_MIN: usize = 3;

/// The data that a successor would inherit from a person.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stake {
    #[default]
    Nothing,
    /// Recent calls, which the person would find after a first sign-in to the phone page.
    Calls,
    /// An account, a sign-in, a token, an invitation, or a right that the settings give by name.
    Access,
}

/// The effect on a person if none of the rows is theirs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WithoutRow {
    #[default]
    Leaves,
    /// The rows are only a part of the list.
    Stays,
    /// The person has left the list earlier.
    RemainsMissing,
}

/// A person before the change.
#[derive(Clone, Debug, Default)]
pub struct Person {
    pub address: Address,
    pub description: Description,
    pub has_domain_account: bool,
    /// The address that now has the person's domain account or edited entry.
    pub identified_at: Option<Address>,
    pub stake: Stake,
    pub without_row: WithoutRow,
    /// The addresses of people who are known to be others.
    pub colleagues: Vec<Address>,
    pub answer: Option<Answer>,
    /// An earlier change has raised a question, which does not count towards this change.
    pub is_asked: bool,
}

impl Person {
    /// Whether an administrator has answered that these rows are the same person.
    fn is_confirmed_as(&self, rows: &Rows) -> bool {
        matches!(&self.answer, Some(Answer::Same(address)) if *address == rows.address)
    }

    /// Whether an administrator has answered that none of the candidates is this person.
    fn has_rejected_candidates(&self) -> bool {
        matches!(self.answer, Some(Answer::Successor | Answer::Colleague))
    }
}

/// All new rows of one address.
#[derive(Clone, Debug, Default)]
pub struct Rows {
    pub address: Address,
    pub description: Description,
    pub has_domain_account: bool,
    /// The address is provisional, because the rows state none. A person may have several such groups of rows.
    pub lack_address: bool,
    /// The address was in use before the change, by none of the compared people.
    pub are_established: bool,
    pub are_disabled: bool,
}

/// The result for one person. The numbers are positions among the rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MatchResult {
    Same(Vec<usize>),
    Disabled,
    /// These candidates wait for an answer. The closest one is first.
    Doubtful(Vec<usize>),
    /// The rows take the place of the person's entries, and inherit no account or call.
    Replaced(usize),
    Absent,
}

/// The size of the whole list and of its change, including the people whom the caller has left out.
#[derive(Clone, Copy, Debug, Default)]
pub struct Extent {
    pub people_count: usize,
    /// 0: only the compared people have changed.
    pub changed_count: usize,
}

impl Extent {
    /// Whether this change is held back if it raises this many new questions.
    pub fn holds_back(self, questions_count: usize) -> bool {
        let is_column_change = self.changed_count >= COLUMN_CHANGE_MIN && self.changed_count * 2 > self.people_count;
        questions_count >= MASS_CHANGE_MIN || (is_column_change && questions_count > 0)
    }
}

/// The results of [`compare`].
pub struct Comparison {
    /// In the order of the people.
    pub results: Vec<MatchResult>,
    /// The question about each doubtful person, by the person's position.
    pub questions: BTreeMap<usize, Question>,
    pub is_held_back: bool,
}

/// Applies the table above. The caller may leave out people whose rows are unchanged, together with those rows.
pub fn compare(people: &[Person], rows: &[Rows], extent: Extent) -> Comparison {
    let mut matching = Matching::new(people, rows);
    matching.prove(Person::is_confirmed_as);
    matching.prove(|person, rows| person.identified_at.as_ref() == Some(&rows.address));
    matching.prove(|person, rows| person.description.shares_employee_id(&rows.description));
    matching.prove(|person, rows| person.description.is_repeated_by(&rows.description));
    matching.prove(|person, rows| person.description.agrees_with(&rows.description));
    matching.prove_unless_contested(|person, rows| person.description.is_proved_by(&rows.description), is_namesake);

    matching.find_disabled();
    let mut questions = matching.ask();
    matching.replace();
    matching.ask_about_disabled(&mut questions);

    let is_held_back = matching.hold_back_mass_change(&mut questions, extent);
    Comparison { results: matching.results, questions, is_held_back }
}

/// Whether rows have the name and a further fact of a listed person. If so, that person contests a proof by name.
fn is_namesake(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    person.without_row != WithoutRow::RemainsMissing && before.shares_name(now) && before.likeness(now) > 1
}

fn suggests_successor(Question { before, candidates, kind, .. }: &Question) -> bool {
    *kind == Kind::Phone
        || candidates.iter().all(|(_, now)| before.differs_in_name(now) && !before.has_similar_name(now))
}

/// A condition under which rows fit a person.
type Test = fn(&Person, &Rows) -> bool;

/// A comparison in progress.
struct Matching<'m> {
    people: &'m [Person],
    rows: &'m [Rows],
    /// For each person, the rows that may be theirs. The closest ones are first.
    similar: Vec<Vec<usize>>,
    /// For some people, the rows that their id cannot prove, but that a question must offer.
    disputed: BTreeMap<usize, usize>,
    results: Vec<MatchResult>,
    is_taken: Vec<bool>,
    /// The people who would have been asked about if they had something to inherit.
    unasked_count: usize,
}

impl<'m> Matching<'m> {
    fn new(people: &'m [Person], rows: &'m [Rows]) -> Self {
        let resemblances = Resemblances::new(rows.iter().map(|rows| rows.description.clone()).enumerate());
        let enabled = rows.iter().enumerate().filter(|(_, rows)| !rows.are_disabled);
        let by_address: BTreeMap<&Address, usize> = enabled.map(|(at, rows)| (&rows.address, at)).collect();
        let mut resembling = Vec::from_iter(people.iter().map(|person| resemblances.find(&person.description)));
        let disputed = remove_misplaced_ids(people, rows, &mut resembling);

        let mut similar = Vec::new();
        for (person, mut found) in people.iter().zip(resembling) {
            found.extend(by_address.get(&person.address));
            found.retain(|at| !is_another_person(person, &rows[*at]));
            // An identified or confirmed address counts, whatever its rows state.
            if let Some(address) = &person.identified_at {
                found.extend(by_address.get(address));
            }
            if let Some(Answer::Same(address)) = &person.answer {
                found.extend(by_address.get(address));
            }
            let mut found = Vec::from_iter(found);
            found.sort_by_cached_key(|at| {
                let Rows { address, description, .. } = &rows[*at];
                (Reverse(person.description.likeness(description)), *address != person.address, address)
            });
            similar.push(found);
        }

        let results = vec![MatchResult::Absent; people.len()];
        Self { people, rows, similar, disputed, results, is_taken: vec![false; rows.len()], unasked_count: 0 }
    }

    fn unmatched_people(&self) -> Vec<usize> {
        (0..self.people.len()).filter(|at| self.results[*at] == MatchResult::Absent).collect()
    }

    /// The enabled rows that have no person yet, and pass this test.
    fn free_rows(&self, person: usize, test: Test) -> Vec<usize> {
        let mut rows = Vec::new();
        for &at in &self.similar[person] {
            let is_free = !self.is_taken[at] && !self.rows[at].are_disabled;
            if is_free && test(&self.people[person], &self.rows[at]) {
                rows.push(at);
            }
        }
        rows
    }

    fn prove(&mut self, is_proof: Test) {
        self.prove_unless_contested(is_proof, |_, _| false);
    }

    /// Gives each person the rows that prove them, unless those prove another person too, or one `contests` them.
    fn prove_unless_contested(&mut self, is_proof: Test, contests: Test) {
        let mut claims = vec![0_usize; self.rows.len()];
        let mut proved = Vec::new();
        for person in self.unmatched_people() {
            if self.people[person].has_rejected_candidates() {
                continue;
            }
            let rows = self.free_rows(person, is_proof);
            let contested = self.free_rows(person, contests);
            for at in contested.iter().filter(|at| !rows.contains(at)).chain(&rows) {
                claims[*at] += 1;
            }
            proved.push((person, rows));
        }

        for (person, mut rows) in proved {
            rows.retain(|at| claims[*at] == 1);
            // A person has one address, so several groups of rows can be theirs only if none of them states one.
            let is_ambiguous = rows.len() > 1 && rows.iter().any(|at| !self.rows[*at].lack_address);
            if is_ambiguous {
                rows.retain(|at| self.rows[*at].address == self.people[person].address);
            }
            if rows.is_empty() {
                continue;
            }
            for at in &rows {
                self.is_taken[*at] = true;
            }
            self.results[person] = MatchResult::Same(rows);
        }
    }

    /// Returns whether the new questions hold the change back, and marks those that are a part of it.
    fn hold_back_mass_change(&self, questions: &mut BTreeMap<usize, Question>, extent: Extent) -> bool {
        let mut new = Vec::new();
        let mut kinds = BTreeSet::new();
        let mut successors_count = 0;
        for (at, question) in questions {
            if self.people[*at].is_asked {
                continue;
            }
            kinds.insert(question.kind);
            successors_count += usize::from(suggests_successor(question));
            new.push(question);
        }
        let changed_count = extent.changed_count.max(new.len() + self.unasked_count + self.count_proved_with(&kinds));
        let is_held_back = Extent { changed_count, ..extent }.holds_back(new.len());

        // The few successors within a large change are no part of it.
        let are_successors_few = successors_count * 2 < changed_count;
        for question in new {
            question.is_held_back = is_held_back && !(suggests_successor(question) && are_successors_few);
        }
        is_held_back
    }

    /// The proved people in whose rows one column has changed, as it has for a question of one of these kinds.
    fn count_proved_with(&self, kinds: &BTreeSet<Kind>) -> usize {
        let mut count = 0;
        for (person, result) in self.people.iter().zip(&self.results) {
            let MatchResult::Same(rows) = result else { continue };
            let kind = Kind::of_change(&person.description, &self.rows[rows[0]].description);
            let is_one_column = matches!(kind, Kind::NewPhone | Kind::Name | Kind::Address | Kind::Mail);
            count += usize::from(person.answer.is_none() && is_one_column && kinds.contains(&kind));
        }
        count
    }

    fn find_disabled(&mut self) {
        for at in self.unmatched_people() {
            if self.similar[at].iter().any(|rows| is_disabled_by(&self.people[at], &self.rows[*rows])) {
                self.results[at] = MatchResult::Disabled;
            }
        }
    }

    /// A disabled row with another name may be a renamed leaver's, or that of the person's predecessor.
    fn ask_about_disabled(&mut self, questions: &mut BTreeMap<usize, Question>) {
        for at in self.unmatched_people() {
            let Person { address, description, without_row: WithoutRow::Stays, answer: None, .. } = &self.people[at]
            else {
                continue;
            };
            for &candidate in &self.similar[at] {
                let rows = &self.rows[candidate];
                if rows.are_disabled && description.may_be_meant_by(&rows.description) {
                    let offered = vec![(rows.address.clone(), rows.description.clone())];
                    let question = Question::new(address.clone(), description.clone(), offered, Kind::Disabled);
                    questions.insert(at, Question { is_listed: true, ..question });
                    self.results[at] = MatchResult::Doubtful(vec![candidate]);
                    break;
                }
            }
        }
    }

    /// Raises a question about each unmatched person who has candidates, and something that they would inherit.
    fn ask(&mut self) -> BTreeMap<usize, Question> {
        let mut questions = BTreeMap::new();
        let mut waiting = Vec::new();
        for at in self.unmatched_people() {
            let person = &self.people[at];
            let mut candidates = self.free_rows(at, is_candidate);
            if let Some(disputed) = self.disputed.get(&at)
                && !self.is_taken[*disputed]
                && !candidates.contains(disputed)
            {
                candidates.push(*disputed);
            }
            candidates.truncate(CANDIDATES_MAX);
            let Some(closest) = candidates.first() else { continue };

            let kind = Kind::of_change(&person.description, &self.rows[*closest].description);
            let matters = person.stake == Stake::Access || (person.stake == Stake::Calls && kind != Kind::Phone);
            self.unasked_count += usize::from(!matters && person.without_row != WithoutRow::RemainsMissing);
            if !matters || person.has_rejected_candidates() {
                continue;
            }

            let offered = candidates.iter().map(|at| &self.rows[*at]);
            let offered = offered.map(|rows| (rows.address.clone(), rows.description.clone())).collect();
            let mut question = Question::new(person.address.clone(), person.description.clone(), offered, kind);
            question.is_listed = person.without_row == WithoutRow::Stays;
            questions.insert(at, question);
            waiting.extend_from_slice(&candidates);
            self.results[at] = MatchResult::Doubtful(candidates);
        }

        // The rows are taken only now, because several questions may offer the same ones.
        for at in waiting {
            self.is_taken[at] = true;
        }
        questions
    }

    /// Pairs the remaining people with rows, so that a corrected name does not list a person twice.
    fn replace(&mut self) {
        let tests: [Test; 2] = [|person, rows| person.address == rows.address, is_correction];
        for test in tests {
            for at in self.unmatched_people() {
                let person = &self.people[at];
                let [rows] = self.free_rows(at, test)[..] else { continue };
                if person.answer == Some(Answer::Colleague) || person.without_row == WithoutRow::RemainsMissing {
                    continue;
                }
                self.is_taken[rows] = true;
                self.results[at] = match Kind::of_change(&person.description, &self.rows[rows].description) {
                    Kind::MailDomain | Kind::NewPhone if person.answer.is_none() => MatchResult::Same(vec![rows]),
                    _ => MatchResult::Replaced(rows),
                };
            }
        }
    }
}

/// Removes from each person's `resembling` rows those that have the person's employee id by mistake.
///
/// If ids are row numbers, or their column is sorted alone, they would give each account a colleague's phone. The sign
/// of this is that the person, or the row, has a closer match with another id, or that the row is a colleague's.
/// Returns the removed rows that may still be the person's, because nothing shows whose else they are.
fn remove_misplaced_ids(
    people: &[Person],
    rows: &[Rows],
    resembling: &mut [BTreeSet<usize>],
) -> BTreeMap<usize, usize> {
    let mut closest_to_person = vec![0; people.len()];
    let mut closest_to_rows = vec![0; rows.len()];
    for (position, person) in people.iter().enumerate() {
        for at in resembling[position].iter().filter(|at| has_new_id(person, &rows[**at])) {
            let likeness = person.description.likeness(&rows[*at].description);
            closest_to_person[position] = likeness.max(closest_to_person[position]);
            closest_to_rows[*at] = likeness.max(closest_to_rows[*at]);
        }
    }

    let mut disputed = BTreeMap::new();
    for (position, person) in people.iter().enumerate() {
        for at in resembling[position].clone() {
            let (before, now) = (&person.description, &rows[at].description);
            if !before.shares_employee_id(now) || before.shares_name(now) {
                continue;
            }
            let likeness = before.likeness(now);
            let fits_another = (rows[at].are_established && likeness == 0) || likeness < closest_to_rows[at];
            if !fits_another && likeness >= closest_to_person[position] {
                continue;
            }
            resembling[position].remove(&at);
            if !fits_another && !before.differs_in_name(now) && !rows[at].are_disabled {
                disputed.insert(position, at);
            }
        }
    }
    disputed
}

/// Whether rows look like those of a listed person, but have another employee id.
fn has_new_id(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    let are_present = person.without_row != WithoutRow::RemainsMissing && !rows.are_disabled;
    are_present && before.differs_in_employee_id(now) && !before.differs_in_name(now) && before.likeness(now) > 1
}

fn is_disabled_by(person: &Person, rows: &Rows) -> bool {
    if !rows.are_disabled {
        return false;
    }
    let (before, now) = (&person.description, &rows.description);
    if person.is_confirmed_as(rows) || before.is_meant_by(now) {
        return true;
    }
    let needs_no_name =
        before.shares_employee_id(now) || (person.stake == Stake::Nothing && person.address == rows.address);
    needs_no_name && before.may_be_meant_by(now)
}

fn is_another_person(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    // Mixed rows may include the person's own account.
    (person.has_domain_account && rows.has_domain_account && !now.is_mixed())
        || (before.differs_in_employee_id(now) && before.differs_in_name(now))
        || (person.colleagues.contains(&rows.address) && !before.is_repeated_by(now))
}

/// Whether rows resemble a person enough for a question.
fn is_candidate(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    if person.address == rows.address {
        return true;
    }
    match person.without_row {
        WithoutRow::RemainsMissing => {
            let is_successor = Kind::of_change(before, now) == Kind::Phone && before.differs_in_name(now);
            !rows.are_established && !is_successor
        }
        WithoutRow::Leaves => !rows.are_established || before.likeness(now) > 1,
        WithoutRow::Stays if rows.are_established => !before.differs_in_address(now) && before.likeness(now) > 1,
        // Without names, nothing shows that the rows are a further person.
        WithoutRow::Stays if !before.shares_name(now) && !before.differs_in_name(now) => true,
        // A new surname often comes with new addresses, and the guard's question has no answer "same person".
        WithoutRow::Stays if before.shares_phone(now) && before.has_similar_name(now) => true,
        // Colleagues with their own addresses may share a name, a mailbox or a phone.
        WithoutRow::Stays if before.differs_in_address(now) => before.likeness(now) > 1,
        WithoutRow::Stays => before.has_similar_name(now) || before.shares_name(now) || before.shares_phone(now),
    }
}

/// Whether rows are likelier a corrected entry than a further person.
fn is_correction(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    let has_name = before.shares_name(now) || before.has_similar_name(now);
    let is_close = before.likeness(now) > 1 || (before.shares_phone(now) && !before.differs_in_mail(now));
    person.answer.is_none() && !rows.are_established && !before.differs_in_address(now) && has_name && is_close
}
