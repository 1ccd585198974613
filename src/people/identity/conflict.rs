//! The question "same person, or successor?", and an administrator's answers.
//!
//! A request may name a question, its group, its kind, or `all`. The narrowest of these that it names answers the
//! question. A request is refused as a whole if it gives a question two answers, or would make two people one.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_http::exchange::RequestBody;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::Description;
use crate::files::ImportedRow;

/// Stands for all questions that have no other answer.
const ALL: &str = "all";

/// A person whose key no row has, with the new rows that resemble the person.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IdentityConflict {
    pub address: Address,
    pub before: Description,
    pub candidates: Vec<(Address, Description)>,
    /// The person has entries that stay if the candidates are colleagues.
    pub is_listed: bool,
    pub kind: Kind,
    /// The rows wait for the answer, and the person keeps the former ones. Otherwise only a preview asks.
    pub is_held_back: bool,
    /// Version 0.9.0 cannot read a question without this member.
    #[serde(default)]
    pub since_ms: u64,
    pub rows: WaitingRows,
}

/// The rows that wait for the answer to a question. See [`crate::user_list::held_back`].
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

impl IdentityConflict {
    pub(crate) fn new(
        address: Address,
        before: Description,
        candidates: Vec<(Address, Description)>,
        kind: Kind,
    ) -> Self {
        let rows = WaitingRows::default();
        Self { address, before, candidates, is_listed: false, kind, is_held_back: false, since_ms: 0, rows }
    }

    pub fn is_of_import(&self) -> bool {
        !self.rows.imported.is_empty()
    }

    /// Two listed people cannot have one address.
    fn allows_colleague(&self) -> bool {
        !self.is_listed || self.rows.hidden.iter().all(|(_, other)| *other != self.address)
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
pub(super) fn groups(conflicts: &[IdentityConflict]) -> Vec<Group> {
    let mut by_kind: BTreeMap<Kind, Vec<usize>> = BTreeMap::new();
    for (at, conflict) in conflicts.iter().enumerate() {
        by_kind.entry(conflict.kind).or_default().push(at);
    }
    let mut groups = Vec::new();
    for (kind, members) in by_kind {
        let ids: BTreeSet<String> = members.iter().map(|at| conflicts[*at].id()).collect();
        groups.push(Group { id: short_hash(&String::from_iter(ids)), kind, members });
    }
    groups
}

/// For each question, the candidate that fits its person better than any other one does, and than it fits any other.
pub(super) fn clear_candidates(conflicts: &[IdentityConflict]) -> Vec<Option<&Address>> {
    let mut likenesses: BTreeMap<&Address, Vec<usize>> = BTreeMap::new();
    for conflict in conflicts {
        for (address, rows) in &conflict.candidates {
            likenesses.entry(address).or_default().push(conflict.before.likeness(rows));
        }
    }
    let mut clear = Vec::new();
    for IdentityConflict { before, candidates, .. } in conflicts {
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

/// One of the lists of [`Answers`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Choice {
    Same,
    Successor,
    Colleague,
}

/// Each name in a request, with the lists that have it.
type Choices<'a> = BTreeMap<&'a str, BTreeSet<Choice>>;

impl Answers {
    /// The questions that have an answer, each with it.
    pub fn assign(&self, conflicts: &[IdentityConflict]) -> Result<Vec<(IdentityConflict, Answer)>, AnswerError> {
        let mut choices = self.choices();
        let groups = groups(conflicts);
        let mut of_groups = BTreeMap::new();
        for group in &groups {
            of_groups.insert(group.kind, take_for_group(&mut choices, group, groups.len() == 1));
        }

        let mut answered = Vec::new();
        let mut chosen = BTreeSet::new();
        for (conflict, clear_candidate) in conflicts.iter().zip(clear_candidates(conflicts)) {
            let mut given = take_own_answers(&mut choices, conflict)?;
            if given.is_empty() {
                for choice in &of_groups[&conflict.kind] {
                    given.extend(choice.answer(conflict, clear_candidate));
                }
            }
            let Some(answer) = given.pop() else { continue };
            if !given.is_empty() {
                return Err(AnswerError::Contradictory { id: conflict.id() });
            }
            if let Answer::Same(address) = &answer
                && !chosen.insert(address.clone())
            {
                return Err(AnswerError::Shared);
            }
            answered.push((conflict.clone(), answer));
        }

        match choices.into_keys().rfind(|name| *name != ALL && Kind::from_word(name).is_none()) {
            Some(id) => Err(AnswerError::Unknown { id: id.to_owned() }),
            None => Ok(answered),
        }
    }

    fn choices(&self) -> Choices<'_> {
        let lists =
            [(Choice::Same, &self.same), (Choice::Successor, &self.successor), (Choice::Colleague, &self.colleague)];
        let mut choices = Choices::new();
        for (choice, list) in lists {
            for name in list.split(',').map(str::trim).filter(|name| !name.is_empty()) {
                choices.entry(name).or_default().insert(choice);
            }
        }
        choices
    }
}

impl Choice {
    /// `None`: the question does not allow it. "Same person" needs a candidate.
    fn answer(self, conflict: &IdentityConflict, candidate: Option<&Address>) -> Option<Answer> {
        match self {
            Self::Same => candidate.cloned().map(Answer::Same),
            Self::Successor => Some(Answer::Successor),
            Self::Colleague => conflict.allows_colleague().then_some(Answer::Colleague),
        }
    }
}

/// The choices for those questions of a group that have none of their own. The group's id is removed.
fn take_for_group(choices: &mut Choices<'_>, group: &Group, is_only_group: bool) -> BTreeSet<Choice> {
    if let Some(by_id) = choices.remove(group.id.as_str()) {
        return by_id;
    }
    let by_kind = choices.get(group.kind.word().as_str());
    let mut given = by_kind.or(choices.get(ALL)).cloned().unwrap_or_default();
    // A successor looks the same as these kinds do.
    if group.kind == Kind::Phone || (group.kind == Kind::SimilarName && by_kind.is_none() && !is_only_group) {
        given.remove(&Choice::Same);
    }
    given
}

/// The answers that name this question or one of its candidates. Their ids are removed.
fn take_own_answers(choices: &mut Choices<'_>, conflict: &IdentityConflict) -> Result<Vec<Answer>, AnswerError> {
    let own_id = conflict.id();
    let candidates = conflict.candidates.iter().map(|(address, _)| Some(address));
    let mut named = Vec::from_iter(conflict.candidate_ids().into_iter().zip(candidates));
    named.push((own_id.clone(), None));

    let mut given = Vec::new();
    for (id, candidate) in named {
        for choice in choices.remove(id.as_str()).unwrap_or_default() {
            match choice.answer(conflict, candidate) {
                Some(answer) if choice == Choice::Same || id == own_id => given.push(answer),
                None if choice == Choice::Colleague => return Err(AnswerError::OneAddress { id }),
                _ => return Err(AnswerError::Unknown { id }),
            }
        }
    }
    Ok(given)
}

// The kinds of changes by which questions are grouped.
//
// A new mail domain and rows that share only the phone are recognised first. Any other change is named
// after the one fact that differs. An entirely new name counts as several changes.

/// The difference between a person and the closest candidate. [`Kind::title`] describes each.
///
/// No new question has the kind `SharedPhone`, `Disabled`, `MixedRows` or `OtherPhone`, but stores and scripts name them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Phone,
    SharedPhone,
    Disabled,
    SimilarName,
    Several,
    MixedRows,
    OtherPhone,
    NewPhone,
    Name,
    EmployeeId,
    Address,
    Mail,
    MailDomain,
}

impl Kind {
    pub(crate) fn of_change(before: &Description, now: &Description) -> Self {
        if before.shares_phone(now) && before.differs_only_in_domains(now) {
            return Self::MailDomain;
        }
        if before.shares_phone(now) && before.likeness(now) == 1 {
            return if before.has_similar_name(now) { Self::SimilarName } else { Self::Phone };
        }
        let differences = [
            (before.differs_in_name(now), Self::Name),
            (before.differs_in_address(now), Self::Address),
            (before.differs_in_mail(now), Self::Mail),
            (before.differs_in_employee_id(now), Self::EmployeeId),
            (!before.shares_phone(now), Self::NewPhone),
        ];
        match Vec::from_iter(differences.into_iter().filter(|(differs, _)| *differs))[..] {
            [(_, Self::Name)] if !before.has_similar_name(now) => Self::Several,
            [(_, only)] => only,
            _ => Self::Several,
        }
    }

    /// The name for scripts, such as `mail_domain`.
    pub(crate) fn word(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    pub(super) fn from_word(word: &str) -> Option<Self> {
        serde_json::from_value(word.into()).ok()
    }

    /// `250 people have a new mail domain`
    pub(crate) fn title(self, count: usize) -> String {
        let change = match self {
            Self::Phone => "only the phone in common with a new row",
            Self::SharedPhone => "a further person at the phone",
            Self::Disabled => "an address in common with a disabled row of another name",
            Self::SimilarName => "only the phone and a part of the name in common with a new row",
            Self::Several => "an entirely new name, or several changes",
            Self::MixedRows => "rows that differ in name or mail address",
            Self::OtherPhone => "another phone in the users file or Active Directory",
            Self::NewPhone => "a new phone",
            Self::Name => "a changed name",
            Self::EmployeeId => "a new employee id",
            Self::Address => "a new SIP address",
            Self::Mail => "a new mail address",
            Self::MailDomain => "a new mail domain",
        };
        if count == 1 { format!("1 person has {change}") } else { format!("{count} people have {change}") }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_answer_makes_two_people_one_or_applies_to_another_question() {
        let conflict = |(person, candidate)| {
            let candidates = vec![(Address::of(candidate), Description::default())];
            IdentityConflict::new(Address::of(person), Description::default(), candidates, Kind::Name)
        };
        let conflicts = [("a@x", "new@x"), ("b@x", "new@x"), ("c@x", "other@x")].map(conflict);
        let [a, b, _] = conflicts.each_ref().map(IdentityConflict::id);
        let assign = |same: &str, successor: &str| {
            Answers { same: same.into(), successor: successor.into(), ..Answers::default() }.assign(&conflicts)
        };
        let same = (conflicts[2].clone(), Answer::Same(Address::of("other@x")));
        assert_eq!(assign("all", &a), Ok(vec![(conflicts[0].clone(), Answer::Successor), same.clone()]));
        assert_eq!(assign("name, mail_domain", "all"), Ok(vec![same]));
        assert_eq!(assign(&format!("{a}, {b}"), ""), Err(AnswerError::Shared));
        assert_eq!(assign(&a, &a), Err(AnswerError::Contradictory { id: a }));
        assert_eq!(assign("all", "x"), Err(AnswerError::Unknown { id: "x".into() }));
    }
}
