//! Questions as the admin API shows them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::conflict::{clear_candidates, groups};
use super::{Answer, IdentityConflict, Kind};

/// Questions of one group in one response.
const QUESTIONS_SHOWN_MAX: usize = 200;
/// People whom the history names for each answer of one request. The log names all.
const NAMED_MAX: usize = 3;

/// The open questions about who a person is, grouped by what has changed.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct QuestionsView {
    /// The first 200 of each group.
    pub questions: Vec<QuestionView>,
    pub questions_count: usize,
    /// The questions that stay open after this request.
    #[serde(default)]
    #[schema(required)]
    pub unanswered_count: usize,
    #[serde(default)]
    #[schema(required)]
    pub groups: Vec<GroupView>,
    /// Why a change of many people is held back.
    #[serde(default)]
    pub held_back: Option<String>,
    /// The answers that can be undone, the latest first.
    #[serde(default)]
    #[schema(required)]
    pub answered: Vec<AnsweredView>,
}

/// The questions about one kind of change.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = QuestionGroupView)]
pub struct GroupView {
    /// It changes with the group's questions.
    pub id: String,
    /// A constant word for scripts, such as `mail_domain`.
    pub kind: String,
    pub title: String,
    pub count: usize,
    /// The possible ones of `same`, `successor` and `colleague`.
    pub answers: Vec<String>,
}

/// Is one of the candidates the same person, or is it a successor?
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct QuestionView {
    pub id: String,
    /// The person's name, addresses and phones so far.
    pub before: String,
    pub candidates: Vec<CandidateView>,
    /// No candidate fits clearly best, so `same` for a group skips this question.
    pub is_ambiguous: bool,
    /// The id of its group.
    #[serde(default)]
    #[schema(required)]
    pub group: String,
    /// Without an answer, this person has no access after the change.
    #[serde(default)]
    #[schema(required)]
    pub is_closed: bool,
}

/// New rows that may belong to the person in question.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CandidateView {
    pub id: String,
    /// The name, addresses and phones in the new rows.
    pub now: String,
}

/// The answers of one request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AnsweredView {
    pub id: String,
    #[serde(rename = "says")]
    pub message: String,
    pub at_ms: u64,
}

/// The sentence about the change that these questions hold back, if they do.
pub fn held_back(conflicts: &[IdentityConflict]) -> Option<String> {
    let mut counts: BTreeMap<Kind, usize> = BTreeMap::new();
    for conflict in conflicts.iter().filter(|conflict| conflict.is_held_back) {
        *counts.entry(conflict.kind).or_default() += 1;
    }
    let titles = Vec::from_iter(counts.into_iter().map(|(kind, count)| kind.title(count)));
    let first = conflicts.iter().find(|conflict| conflict.is_held_back)?;
    let change = if first.is_of_import() { "a part of the import" } else { "a change of the user list" };
    Some(format!("{change} is held back, because {}", titles.join(", and ")))
}

/// `successor: Zoe Winter; same person: Anna Berg, Bert Ulm, Carl Roth, 247 more`
pub fn summary(answered: &[(IdentityConflict, Answer)]) -> String {
    let mut people = [("successor", Vec::new()), ("colleague", Vec::new()), ("same person", Vec::new())];
    for (IdentityConflict { address, before, .. }, answer) in answered {
        let (_, names) = match answer {
            Answer::Successor => &mut people[0],
            Answer::Colleague => &mut people[1],
            Answer::Same(_) => &mut people[2],
        };
        names.push(before.names.first().map_or(address.as_str(), String::as_str).to_owned());
    }
    let given = people.into_iter().filter(|(_, names)| !names.is_empty());
    let parts = given.map(|(word, names)| format!("{word}: {}", first_names(names, NAMED_MAX).join(", ")));
    Vec::from_iter(parts).join("; ")
}

/// Replaces the names after the first `max` with their number: `247 more`.
pub(crate) fn first_names(mut names: Vec<String>, max: usize) -> Vec<String> {
    if names.len() > max {
        let more = names.split_off(max).len();
        names.push(format!("{more} more"));
    }
    names
}

impl QuestionsView {
    /// `unanswered`: those of the questions that stay open.
    pub fn new(conflicts: &[IdentityConflict], unanswered: &[IdentityConflict]) -> Self {
        let mut view = Self {
            questions_count: conflicts.len(),
            unanswered_count: unanswered.len(),
            held_back: held_back(unanswered),
            ..Self::default()
        };
        let clear = clear_candidates(conflicts);
        for group in groups(conflicts) {
            for at in group.members.iter().take(QUESTIONS_SHOWN_MAX) {
                let conflict = &conflicts[*at];
                let candidates = conflict.candidate_ids().into_iter().zip(&conflict.candidates);
                view.questions.push(QuestionView {
                    id: conflict.id(),
                    before: conflict.before.to_string(),
                    candidates: candidates.map(|(id, (_, row))| CandidateView { id, now: row.to_string() }).collect(),
                    is_ambiguous: clear[*at].is_none(),
                    group: group.id.clone(),
                    is_closed: !conflict.is_held_back && !conflict.is_listed,
                });
            }
            view.groups.push(GroupView {
                id: group.id,
                kind: group.kind.word(),
                title: group.kind.title(group.members.len()),
                count: group.members.len(),
                answers: ["same", "successor", "colleague"].map(str::to_owned).into(),
            });
        }
        view
    }
}
