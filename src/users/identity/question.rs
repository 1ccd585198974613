//! The question "same person, or successor?", and an administrator's answers.
//!
//! A request may name a question, its group, its kind, or `all`. The narrowest of these that it names answers the
//! question. A request is refused as a whole if it gives a question two answers, or would make two people one.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::transaction::fingerprint;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{Description, Kind};
use crate::files::ImportedRow;

/// Stands for all questions that have no other answer.
const ALL: &str = "all";

/// A person whose key no row has, with the new rows that resemble the person.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Question {
    pub address: Address,
    pub before: Description,
    pub candidates: Vec<(Address, Description)>,
    /// The person has entries that stay if the candidates are colleagues.
    pub is_listed: bool,
    pub kind: Kind,
    /// The rows wait for the answer, and the person keeps the former ones. Otherwise only a preview asks.
    pub is_held_back: bool,
    /// Only version 0.7 uses it, and cannot read a question without it.
    pub since_ms: u64,
    pub rows: WaitingRows,
}

/// The rows that wait for the answer to a question. See [`crate::waiting`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WaitingRows {
    pub imported: Vec<ImportedRow>,
    /// The addresses whose rows in the users file or Active Directory do not apply.
    pub hidden: Vec<(Source, Address)>,
    /// The former rows in the users file, which apply instead.
    pub kept: Vec<ListedUser>,
}

/// An administrator's decision about one person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The candidate at this address is the same person.
    Same(Address),
    /// The person has left.
    Successor,
    /// The candidates are other people, and the person has not left.
    Colleague,
}

impl Question {
    pub fn new(address: Address, before: Description, candidates: Vec<(Address, Description)>, kind: Kind) -> Self {
        let rows = WaitingRows::default();
        Self { address, before, candidates, is_listed: false, kind, is_held_back: false, since_ms: 0, rows }
    }

    pub fn is_of_import(&self) -> bool {
        !self.rows.imported.is_empty()
    }

    /// Whether the person stays in the list, and the new rows only share the phone.
    pub(crate) fn is_about_sharer(&self) -> bool {
        self.is_listed && self.kind == Kind::Phone
    }

    /// Whether this answer can be carried out. Two listed people cannot have one address.
    fn allows(&self, answer: &Answer) -> bool {
        match answer {
            Answer::Same(_) => self.kind != Kind::SharedPhone,
            Answer::Successor => true,
            Answer::Colleague => !self.is_listed || self.rows.hidden.iter().all(|(_, other)| *other != self.address),
        }
    }

    /// It changes with the facts, so an answer never applies to rows that the administrator has not seen.
    pub fn id(&self) -> String {
        let facts = self.candidates.iter().map(|(address, row)| format!("\n{} {row}", address.as_str()));
        let facts = format!("{} {}{}", self.address.as_str(), self.before, String::from_iter(facts));
        short_hash(&facts)
    }

    /// The id of each candidate. An only one has the id of its question.
    pub fn candidate_ids(&self) -> Vec<String> {
        match (self.id(), self.candidates.len()) {
            (id, 1) => vec![id],
            (id, count) => (1..=count).map(|number| format!("{id}-{number}")).collect(),
        }
    }
}

fn short_hash(text: &str) -> String {
    format!("{:012x}", fingerprint(text.as_bytes()) >> 16)
}

/// The questions of one kind, by their positions.
pub(super) struct Group {
    pub id: String,
    pub kind: Kind,
    pub members: Vec<usize>,
}

/// The likeliest successors come first.
pub(super) fn groups(questions: &[Question]) -> Vec<Group> {
    let mut by_kind: BTreeMap<Kind, Vec<usize>> = BTreeMap::new();
    for (at, question) in questions.iter().enumerate() {
        by_kind.entry(question.kind).or_default().push(at);
    }
    let mut groups = Vec::new();
    for (kind, members) in by_kind {
        let ids: BTreeSet<String> = members.iter().map(|at| questions[*at].id()).collect();
        groups.push(Group { id: short_hash(&String::from_iter(ids)), kind, members });
    }
    groups
}

/// For each question, the candidate that fits its person better than any other one does, and than it fits any other.
pub(super) fn clear_candidates(questions: &[Question]) -> Vec<Option<&Address>> {
    let mut likenesses: BTreeMap<&Address, Vec<usize>> = BTreeMap::new();
    for question in questions {
        for (address, rows) in &question.candidates {
            likenesses.entry(address).or_default().push(question.before.likeness(rows));
        }
    }
    let mut clear = Vec::new();
    for Question { before, candidates, .. } in questions {
        let Some(((first, rows), others)) = candidates.split_first() else {
            clear.push(None);
            continue;
        };
        let best = before.likeness(rows);
        let is_best_row = others.iter().all(|(_, other)| before.likeness(other) < best);
        let is_best_person = likenesses[first].iter().filter(|likeness| **likeness >= best).count() == 1;
        clear.push((is_best_row && is_best_person).then_some(first));
    }
    clear
}

/// Each answer has a list with commas: ids of questions, ids of groups, kinds of groups, or `all`. The narrowest counts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
#[schema(as = QuestionAnswers)]
pub struct Answers {
    /// The candidates or groups that are the same people, with commas between them. A group skips ambiguous questions,
    /// and `all` also skips rows that share only the phone.
    pub same: String,
    /// The questions or groups whose person has left, or `all`. The entry, account, tokens and recent calls end.
    pub successor: String,
    /// The questions or groups whose person stays, and is none of the candidates, or `all`.
    pub colleague: String,
    /// The id of earlier answers, whose questions open again. An import ignores it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub undo: String,
}

impl RequestBody for Answers {
    const EXAMPLE: &str = r#"{"successor": "5f0c27d1a3b9", "same": "all"}"#;
}

/// Why the answers of a request are refused.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum AnswerError {
    #[error("{id:?} is not open for this answer; the list may have changed, so read the questions again")]
    Unknown { id: String },
    #[error("{id} has two answers; give only one")]
    Contradictory { id: String },
    #[error("two people would become one; answer \"same person\" for only one of them")]
    Shared,
    #[error("the rows of {id} have one address; if they are several people, give each of them an address of their own")]
    OneAddress { id: String },
}

impl Answers {
    /// The questions that have an answer, each with it.
    pub fn assign(&self, questions: &[Question]) -> Result<Vec<(Question, Answer)>, AnswerError> {
        let lists = AnswerLists::new(self);
        let mut unused = lists.clone();
        let groups = groups(questions);
        let is_only_group = groups.len() == 1;
        let clear = clear_candidates(questions);

        let mut answers = vec![None; questions.len()];
        for group in &groups {
            let of_group = lists.for_group(group, is_only_group);
            for &at in &group.members {
                let question = &questions[at];
                let mut given = take_own_answers(question, &mut unused)?;
                if given.is_empty() {
                    given = of_group.for_question(question, clear[at]);
                }
                if given.len() > 1 {
                    return Err(AnswerError::Contradictory { id: question.id() });
                }
                answers[at] = given.pop();
            }
        }
        check_people_stay_apart(&answers)?;
        if let Some(id) = unused.last_unknown(&groups) {
            return Err(AnswerError::Unknown { id });
        }

        let mut answered = Vec::new();
        for (question, answer) in questions.iter().zip(answers) {
            if let Some(answer) = answer {
                answered.push((question.clone(), answer));
            }
        }
        Ok(answered)
    }
}

/// The names in each list of [`Answers`].
#[derive(Clone)]
struct AnswerLists<'a> {
    same: BTreeSet<&'a str>,
    successor: BTreeSet<&'a str>,
    colleague: BTreeSet<&'a str>,
}

impl<'a> AnswerLists<'a> {
    fn new(answers: &'a Answers) -> Self {
        Self {
            same: names_in(&answers.same),
            successor: names_in(&answers.successor),
            colleague: names_in(&answers.colleague),
        }
    }

    fn naming(&self, name: &str) -> GroupAnswers {
        GroupAnswers {
            same: self.same.contains(name),
            successor: self.successor.contains(name),
            colleague: self.colleague.contains(name),
        }
    }

    /// The answers for those questions of a group that have none of their own.
    fn for_group(&self, group: &Group, is_only_group: bool) -> GroupAnswers {
        let by_id = self.naming(&group.id);
        if !by_id.is_empty() {
            return by_id;
        }

        let kind = group.kind;
        let by_kind = self.naming(&kind.word());
        if !by_kind.is_empty() {
            return GroupAnswers { same: by_kind.same && kind != Kind::Phone, ..by_kind };
        }

        let all = self.naming(ALL);
        // A successor looks the same as these kinds do.
        let is_risky = kind == Kind::Phone || (kind == Kind::SimilarName && !is_only_group);
        GroupAnswers { same: all.same && !is_risky, successor: all.successor && kind != Kind::SharedPhone, ..all }
    }

    /// The last name that is neither `all`, nor a kind, nor the id of one of these groups.
    fn last_unknown(&self, groups: &[Group]) -> Option<String> {
        let mut unknown = None;
        for &name in self.same.iter().chain(&self.successor).chain(&self.colleague) {
            if name != ALL && Kind::from_word(name).is_none() && groups.iter().all(|group| group.id != name) {
                unknown = Some(name.to_owned());
            }
        }
        unknown
    }
}

fn names_in(list: &str) -> BTreeSet<&str> {
    list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect()
}

/// The answers that a request gives to a whole group.
#[derive(Clone, Copy)]
struct GroupAnswers {
    same: bool,
    successor: bool,
    colleague: bool,
}

impl GroupAnswers {
    fn is_empty(self) -> bool {
        !(self.same || self.successor || self.colleague)
    }

    /// Those that one question of the group allows. "Same person" needs a clear candidate.
    fn for_question(self, question: &Question, clear_candidate: Option<&Address>) -> Vec<Answer> {
        let mut given = Vec::new();
        if self.same
            && let Some(address) = clear_candidate
        {
            given.push(Answer::Same(address.clone()));
        }
        if self.successor {
            given.push(Answer::Successor);
        }
        if self.colleague {
            given.push(Answer::Colleague);
        }
        given.retain(|answer| question.allows(answer));
        given
    }
}

/// The answers that name this question or one of its candidates. Their ids are removed from the lists.
fn take_own_answers(question: &Question, lists: &mut AnswerLists<'_>) -> Result<Vec<Answer>, AnswerError> {
    let AnswerLists { same, successor, colleague } = lists;
    let id = question.id();
    let mut given = Vec::new();
    for (id, (address, _)) in question.candidate_ids().iter().zip(&question.candidates) {
        if same.remove(id.as_str()) {
            given.push(Answer::Same(address.clone()));
        }
    }
    if successor.remove(id.as_str()) {
        given.push(Answer::Successor);
    }
    if colleague.remove(id.as_str()) {
        given.push(Answer::Colleague);
    }

    match given.iter().find(|answer| !question.allows(answer)) {
        Some(Answer::Same(_)) => Err(AnswerError::Unknown { id }),
        Some(_) => Err(AnswerError::OneAddress { id }),
        None => Ok(given),
    }
}

fn check_people_stay_apart(answers: &[Option<Answer>]) -> Result<(), AnswerError> {
    let mut chosen = BTreeSet::new();
    for answer in answers {
        if let Some(Answer::Same(address)) = answer
            && !chosen.insert(address)
        {
            return Err(AnswerError::Shared);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_answer_makes_two_people_one_or_applies_to_another_question() {
        let question = |(person, candidate)| {
            let candidates = vec![(Address::of(candidate), Description::default())];
            Question::new(Address::of(person), Description::default(), candidates, Kind::Name)
        };
        let questions = [("a@x", "new@x"), ("b@x", "new@x"), ("c@x", "other@x")].map(question);
        let [a, b, _] = questions.each_ref().map(Question::id);
        let assign = |same: &str, successor: &str| {
            Answers { same: same.into(), successor: successor.into(), ..Answers::default() }.assign(&questions)
        };
        let same = (questions[2].clone(), Answer::Same(Address::of("other@x")));
        assert_eq!(assign("all", &a), Ok(vec![(questions[0].clone(), Answer::Successor), same.clone()]));
        assert_eq!(assign("name, mail_domain", "all"), Ok(vec![same]));
        assert_eq!(assign(&format!("{a}, {b}"), ""), Err(AnswerError::Shared));
        assert_eq!(assign(&a, &a), Err(AnswerError::Contradictory { id: a }));
        assert_eq!(assign("all", "x"), Err(AnswerError::Unknown { id: "x".into() }));
    }
}
