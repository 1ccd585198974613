//! The question "same person, or successor?", and an administrator's answers.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::Description;

/// Questions in one response.
const QUESTIONS_SHOWN_MAX: usize = 200;
/// Stands for all questions that have no other answer.
const ALL: &str = "all";

/// A person whom the list no longer proves, with the rows that resemble the person.
#[derive(Clone, Debug)]
pub struct Question {
    pub address: Address,
    pub before: Description,
    /// Empty: the rows at the person's own address differ, and the question is whether they are one person.
    pub candidates: Vec<(Address, Description)>,
    /// The person's earlier entries are still in the list.
    pub is_listed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The candidate at this address is the same person.
    Same(Address),
    /// The person has left.
    Successor,
    /// The candidates are other people, and the person has not left.
    Colleague,
}

impl Question {
    /// It changes with the facts, so an answer never applies to rows that the administrator has not seen.
    pub fn id(&self) -> String {
        let facts = self.candidates.iter().map(|(address, row)| format!("\n{} {row}", address.as_str()));
        let facts = format!("{} {}{}", self.address.as_str(), self.before, String::from_iter(facts));
        format!("{:012x}", fingerprint(facts.as_bytes()) >> 16)
    }

    /// The id of each candidate. An only one has the id of its question.
    pub fn candidate_ids(&self) -> Vec<String> {
        match (self.id(), self.candidates.len()) {
            (id, 1) => vec![id],
            (id, count) => (1..=count).map(|number| format!("{id}-{number}")).collect(),
        }
    }
}

/// For each question, its only candidate, unless another question has that one too.
fn only_candidates(questions: &[Question]) -> Vec<Option<&Address>> {
    let mut counts: BTreeMap<&Address, usize> = BTreeMap::new();
    for (address, _) in questions.iter().flat_map(|question| &question.candidates) {
        *counts.entry(address).or_default() += 1;
    }
    let only = questions.iter().map(|question| match question.candidates.as_slice() {
        [(address, _)] if counts[address] == 1 => Some(address),
        _ => None,
    });
    only.collect()
}

/// Each member has ids with commas between them. `all` means all questions that have no other answer.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
#[schema(as = QuestionAnswers)]
pub struct Answers {
    /// The ids of candidates who are the same person, with commas between them. `all` skips ambiguous questions.
    pub same: String,
    /// The ids of questions whose person has left, or `all`. The entry, account, tokens and recent calls end.
    pub successor: String,
    /// The ids of questions whose person stays, and is none of the candidates, or `all`.
    pub colleague: String,
}

impl RequestBody for Answers {
    const EXAMPLE: &str = r#"{"successor": "5f0c27d1a3b9", "same": "all"}"#;
}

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
    /// The answer to each question, in their order.
    pub fn assign(&self, questions: &[Question]) -> Result<Vec<Option<Answer>>, AnswerError> {
        let mut lists = [&self.same, &self.successor, &self.colleague]
            .map(|ids| ids.split(',').map(str::trim).filter(|id| !id.is_empty()).collect::<BTreeSet<&str>>());
        let is_for_all = lists.each_mut().map(|ids| ids.remove(ALL));
        let [same, successor, colleague] = &mut lists;
        let mut answers = Vec::new();
        let mut chosen = BTreeSet::new();
        for (question, only) in questions.iter().zip(only_candidates(questions)) {
            let id = question.id();
            if question.candidates.is_empty() {
                if successor.contains(id.as_str()) || colleague.contains(id.as_str()) {
                    return Err(AnswerError::OneAddress { id });
                }
                let is_one = same.remove(id.as_str()) || is_for_all[0];
                answers.push(is_one.then(|| Answer::Same(question.address.clone())));
                continue;
            }
            let candidates = question.candidate_ids().into_iter().zip(&question.candidates);
            let named = candidates.filter(|(id, _)| same.remove(id.as_str()));
            let mut given: Vec<Answer> = named.map(|(_, (address, _))| Answer::Same(address.clone())).collect();
            given.extend(successor.remove(id.as_str()).then_some(Answer::Successor));
            given.extend(colleague.remove(id.as_str()).then_some(Answer::Colleague));
            if given.is_empty() {
                let general = [only.cloned().map(Answer::Same), Some(Answer::Successor), Some(Answer::Colleague)];
                given
                    .extend(general.into_iter().zip(is_for_all).filter_map(|(one, is_given)| one.filter(|_| is_given)));
            }
            match given.as_slice() {
                [_, _, ..] => return Err(AnswerError::Contradictory { id }),
                [Answer::Same(address)] if !chosen.insert(address.clone()) => return Err(AnswerError::Shared),
                _ => answers.push(given.pop()),
            }
        }
        // Rows that differ may include those of a second person in doubt.
        for (question, _) in questions.iter().zip(&answers).filter(|(_, answer)| answer.is_none()) {
            if question.candidates.iter().any(|(address, rows)| rows.is_mixed() && chosen.contains(address)) {
                return Err(AnswerError::OneAddress { id: question.id() });
            }
        }
        match lists.iter().flatten().next() {
            Some(id) => Err(AnswerError::Unknown { id: (*id).to_owned() }),
            None => Ok(answers),
        }
    }
}

#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct QuestionsView {
    /// The first 200.
    pub questions: Vec<QuestionView>,
    pub questions_count: usize,
}

/// Is one of the candidates the same person, or is it a successor?
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct QuestionView {
    pub id: String,
    /// The person's name, addresses and phones so far.
    pub before: String,
    /// Empty: the rows of one address differ. The only answer is `same`, with the id of the question.
    pub candidates: Vec<CandidateView>,
    /// It has several candidates, or shares one with another question.
    pub is_ambiguous: bool,
}

#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CandidateView {
    pub id: String,
    /// The name, addresses and phones in the new rows.
    pub now: String,
}

impl QuestionsView {
    pub fn new(questions: &[Question]) -> Self {
        let view = |(question, only): (&Question, Option<&Address>)| {
            let candidates = question.candidate_ids().into_iter().zip(&question.candidates);
            QuestionView {
                id: question.id(),
                before: question.before.to_string(),
                candidates: candidates.map(|(id, (_, row))| CandidateView { id, now: row.to_string() }).collect(),
                is_ambiguous: only.is_none() && !question.candidates.is_empty(),
            }
        };
        let shown = questions.iter().zip(only_candidates(questions)).take(QUESTIONS_SHOWN_MAX);
        Self { questions: shown.map(view).collect(), questions_count: questions.len() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_answer_makes_two_people_one_or_applies_to_another_question() {
        let question = |(person, candidate)| Question {
            address: Address::of(person),
            before: Description::default(),
            candidates: vec![(Address::of(candidate), Description::default())],
            is_listed: false,
        };
        let questions = [("a@x", "new@x"), ("b@x", "new@x"), ("c@x", "other@x")].map(question);
        let [a, b, _] = questions.each_ref().map(Question::id);
        let assign = |same: &str, successor: &str| {
            Answers { same: same.into(), successor: successor.into(), ..Answers::default() }.assign(&questions)
        };
        let same = Some(Answer::Same(Address::of("other@x")));
        assert_eq!(assign("all", &a), Ok(vec![Some(Answer::Successor), None, same]));
        assert_eq!(assign(&format!("{a}, {b}"), ""), Err(AnswerError::Shared));
        assert_eq!(assign(&a, &a), Err(AnswerError::Contradictory { id: a }));
        assert_eq!(assign("all", "x"), Err(AnswerError::Unknown { id: "x".into() }));
    }
}
