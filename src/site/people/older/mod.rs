//! Converts the register and the open questions of older versions. The keys decide them, unless they are held back.
//!
//! | version | has stored | conversion |
//! |---|---|---|
//! | 0.5 | a row of the users file, and no description | the row describes the person |
//! | 0.6 | a doubtful row as a new person, who is the former one's candidate | with the same key, the two become one |
//! | 0.7 | a doubtful row outside the list, and a closed page | the row applies, and [`calls`] follow their phone |
//! | 0.7 | the answer "The former has left" | [`leavers`] get an exception without a licence |

pub(crate) mod calls;
pub(super) mod leavers;

use std::collections::BTreeMap;

use lyncpin_admin::NotDone;
use lyncpin_node::store::job;
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_users::identity::{Description, Question};

use super::People;
use super::machine::{AddressRecord, Holder, Marks, State};
use super::moves::{Draft, address_of};

/// The facts that any version has noted about a person.
pub(super) fn describe(holder: &Holder) -> Description {
    if let Some(description) = &holder.description {
        return description.clone();
    }
    let address = holder.former.last().map(|stay| stay.address.clone());
    let mut description = Description { address, ..Description::default() };
    if let Some(row) = &holder.marks.in_file {
        if !row.name.is_empty() {
            description.names.push(row.name.clone());
        }
        description.phones.push(row.device.to_lowercase());
    }
    description
}

/// Whether a holder without a description has the rows with these marks. Version 0.5 has read one column of a name.
pub(super) fn has_rows(holder: &Holder, marks: &Marks) -> bool {
    let (Some(before), Some(now)) = (&holder.marks.in_file, &marks.in_file) else {
        return holder.state != State::Away;
    };
    if before.device != now.device {
        return !before.name.is_empty() && before.name == now.name;
    }
    let words: Vec<&str> = now.name.split_whitespace().collect();
    before.name.split_whitespace().all(|word| words.contains(&word))
}

/// Removes the marks of older questions. A page stays closed while one of these `questions` keeps an imported row.
pub(super) fn convert(draft: &mut Draft, questions: &[Question]) {
    let mut candidates = Vec::new();
    for AddressRecord { address, holder, .. } in draft.records.values_mut() {
        // The week of a missing person did not pass during a question.
        if holder.left_ms.is_some() && (holder.closed_since_ms.is_some() || !holder.candidates.is_empty()) {
            holder.left_ms = Some(draft.now_ms);
        }
        if holder.closed_since_ms.is_some() && !questions.iter().any(|one| !one.is_held_back && one.address == *address)
        {
            holder.closed_since_ms = None;
        }
        // The address had the rows of several people.
        if std::mem::take(&mut holder.is_contested) && describe(holder).has_several_people() {
            holder.disputed.withhold_calls_of(holder.id.clone(), draft.now_ms);
        }
        candidates.extend(holder.candidates.drain(..).map(|candidate| (address.clone(), candidate)));
    }
    join_candidates(draft, candidates);
}

/// Moves each missing person to the candidate with the same key, unless a namesake of either has that key too.
fn join_candidates(draft: &mut Draft, candidates: Vec<(Address, PersonId)>) {
    let mut pairs = Vec::new();
    let mut claims: BTreeMap<Address, usize> = BTreeMap::new();
    for (address, candidate) in candidates {
        let Some(other) = address_of(&draft.records, &candidate) else { continue };
        let (person, candidate) = (&draft.records[&address].holder, &draft.records[&other].holder);
        let is_same = describe(person).shared_key(&describe(candidate)).is_some();
        if is_same && person.state == State::Away && candidate.state == State::Listed {
            *claims.entry(address.clone()).or_default() += 1;
            *claims.entry(other.clone()).or_default() += 1;
            pairs.push((address, other));
        }
    }
    for (address, other) in pairs {
        if claims[&address] == 1 && claims[&other] == 1 {
            draft.holder(&other).state = State::Unchecked;
            draft.move_person(&address, &other);
        }
    }
}

impl People {
    /// Imports the rows that wait although they are not held back. Only one node does so.
    pub(super) async fn import_older_rows(&self) -> Result<(), NotDone> {
        if !self.last_review.lock().has_older_questions || !job::is_worker(&self.register.0) {
            return Ok(());
        }
        let _turn = self.answering.lock().await;
        self.import_waiting_rows(Vec::new()).await
    }
}
