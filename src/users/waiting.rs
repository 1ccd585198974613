//! Keeps the rows of a change that is held back out of the list until their question is answered.
//!
//! The rows of an import exist only in their question. The users file and Active Directory are stored as they were read,
//! so their question masks the new rows, and supplies the person's former ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::transaction::fingerprint;
use lyncpin_proto::machine::user_list::{ListedUser, Source};

use crate::entered::BATCH;
use crate::identity::Question;
use crate::{UserList, UserRefused};

pub const QUESTIONS: &str = RecordType::Question.prefix();
/// Questions in one commit. Each has the rows of several entries.
const QUESTIONS_BATCH: usize = 16;

impl RecordBody for Question {
    const KIND: u8 = RecordType::Question as u8;
}

/// The effect of the open questions on the users file and Active Directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mask {
    hidden: BTreeSet<(Source, Address)>,
    /// Former rows of the users file.
    pub(crate) kept: Vec<ListedUser>,
}

impl Mask {
    pub fn new(questions: &[Question]) -> Self {
        let mut mask = Self::default();
        for question in questions {
            let rows = &question.rows;
            mask.hidden.extend(rows.hidden.iter().cloned());
            mask.kept.extend_from_slice(&rows.kept);
        }
        mask
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.hidden.is_empty() && self.kept.is_empty()
    }

    pub fn hides(&self, source: Source, sip: &str) -> bool {
        !self.hidden.is_empty() && self.hidden.contains(&(source, Address::of(sip)))
    }
}

fn key(question: &Question) -> Arc<str> {
    let folder = if question.is_of_import() { "import" } else { "list" };
    format!("{QUESTIONS}{folder}/{:016x}", fingerprint(question.address.as_str().as_bytes())).into()
}

/// Reads every stored question.
pub fn questions(records: &Records) -> Vec<Question> {
    records.load_all::<Question>(QUESTIONS).flatten().map(|stored| stored.value).collect()
}

/// Stores those of the `next` questions that are not among the `former` ones.
pub async fn add_questions(list: &UserList, former: &[Question], next: &[Question]) -> Result<(), UserRefused> {
    let (former, mut next) = (by_key(former), by_key(next));
    next.retain(|key, question| former.get(key) != Some(&*question));
    let keys: Vec<Arc<str>> = next.keys().cloned().collect();
    list.edit_many(&keys, QUESTIONS_BATCH, |key, _: Option<&Question>| Edit::Put(next[key].clone())).await
}

/// Removes the `former` questions whose people have none among the `next` ones.
pub async fn remove_questions(list: &UserList, former: &[Question], next: &[Question]) -> Result<(), UserRefused> {
    let next = by_key(next);
    let keys: Vec<Arc<str>> = former.iter().map(key).filter(|key| !next.contains_key(key)).collect();
    list.edit_many(&keys, BATCH, |_, _: Option<&Question>| Edit::Remove).await
}

fn by_key(questions: &[Question]) -> BTreeMap<Arc<str>, &Question> {
    questions.iter().map(|question| (key(question), question)).collect()
}
