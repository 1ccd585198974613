//! Passes the register's people and the rows of all sources through [`compare`], and applies the results to the register.
//!
//! | result | the person |
//! |---|---|
//! | `Same` | gets the rows, and moves to their address |
//! | `Doubtful` | keeps the address and the former rows, while the question masks the new ones |
//! | `Replaced` | ends |
//! | `Absent` | is missing, and ends after a week |

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::machine::user_list::Source;
use lyncpin_users::UserList;
use lyncpin_users::identity::{
    Answer, Description, Extent, MatchResult, Person, Question, Resemblances, Rows, Stake, WithoutRow, compare,
};
use lyncpin_users::waiting::Mask;

use super::listing::Listing;
use super::machine::{AWAY_MS_MAX, AddressRecord, State};
use super::moves::{Decision, Draft};
use super::older;
use super::questions::candidate_addresses;
use super::review::Context;

/// Updates the draft, and returns the open questions and the rows that were read.
pub(super) fn follow(
    list: &UserList,
    mask: &Mask,
    context: &Context,
    decisions: &BTreeMap<PersonId, Decision>,
    draft: &mut Draft,
) -> (Vec<Question>, Listing) {
    let mut listing = Listing::read(list, mask, &draft.records);
    let Changes { people, settled } = find_changes(&listing, context, decisions, draft);
    if !people.is_empty() {
        let similar = Resemblances::new(people.iter().map(|person| person.description.clone()).enumerate());
        listing = listing.with_similar_rows(list, mask, &draft.records, &similar);
    }
    let rows = unsettled_rows(&listing, &people, &settled, context);
    let listed_count = draft.records.values().filter(|record| record.holder.state == State::Listed).count();
    let extent = Extent { people_count: listed_count.max(context.file.people_count), ..context.file };
    let mut comparison = compare(&people, &rows, extent);

    let mut moves = Vec::new();
    for (at, (Person { address, .. }, result)) in people.iter().zip(&comparison.results).enumerate() {
        let is_taken = listing.rows.contains_key(address);
        if let Some(question) = comparison.questions.get_mut(&at) {
            let_rows_wait(question, &listing, draft);
            continue;
        }
        match result {
            MatchResult::Same(own) if rows[own[0]].address == *address => {}
            MatchResult::Same(own) => moves.push((draft.mark_missing(address, is_taken), &rows[own[0]].address)),
            MatchResult::Replaced(_) => draft.end(address),
            MatchResult::Absent | MatchResult::Disabled | MatchResult::Doubtful(_) => {
                // A restored person's source may not be set up yet.
                let awaits_source = draft.holder(address).state == State::Restored && !is_taken;
                if !awaits_source {
                    draft.mark_missing(address, is_taken);
                }
            }
        }
    }
    for (from, to) in moves {
        draft.move_person(&from, to);
    }

    let questions = Vec::from_iter(comparison.questions.into_values());
    note_listed_rows(&listing, &questions, draft);
    older::drop_lapsed_candidates(&mut draft.records);
    (questions, listing)
}

/// The sources' side of the comparison.
fn unsettled_rows(listing: &Listing, people: &[Person], settled: &BTreeSet<Address>, context: &Context) -> Vec<Rows> {
    let addresses: BTreeSet<&Address> = people.iter().map(|person| &person.address).collect();
    // After a start there is no earlier list. Every row then counts as new if a listed person without an open question
    // has changed.
    let has_changed = people.iter().any(|person| person.without_row == WithoutRow::Leaves && !person.is_asked);
    let mut rows = Vec::new();
    for (address, listed) in &listing.rows {
        if settled.contains(address) {
            continue;
        }
        let is_new = addresses.contains(address) || context.is_new(address).unwrap_or(has_changed);
        rows.push(Rows {
            address: address.clone(),
            description: listed.description.clone(),
            has_domain_account: listed.marks.domain.is_some(),
            are_established: !is_new,
            ..Rows::default()
        });
    }
    rows
}

/// Stores the rows at each address of the register with its holder, unless they wait for an answer.
fn note_listed_rows(listing: &Listing, questions: &[Question], draft: &mut Draft) {
    let waiting: BTreeSet<&Address> = candidate_addresses(questions).collect();
    let masked: BTreeSet<&Address> =
        questions.iter().flat_map(|one| &one.rows.hidden).map(|(_, address)| address).collect();
    for (address, listed) in &listing.rows {
        if !waiting.contains(address) && draft.records.contains_key(address) {
            draft.note_rows(address, listed);
        }
        // The calls of rows that are in use while they wait need an id.
        let is_in_use = !listed.marks.entries.is_empty() || !masked.contains(address);
        if waiting.contains(address) && is_in_use && draft.holder(address).state == State::Vacant {
            let holder = draft.holder(address);
            holder.state = State::Unchecked;
            holder.description = Some(listed.description.clone());
            holder.is_contested = listed.may_be_several_people();
        }
    }
}

/// The register's side of the comparison.
#[derive(Default)]
struct Changes {
    people: Vec<Person>,
    /// The addresses of the people who need no comparison, because their rows or their ids are unchanged.
    settled: BTreeSet<Address>,
}

/// Finds the people whose rows have changed. Also ends those who have certainly left.
fn find_changes(
    listing: &Listing,
    context: &Context,
    decisions: &BTreeMap<PersonId, Decision>,
    draft: &mut Draft,
) -> Changes {
    let mut changes = Changes::default();
    let mut ended = Vec::new();
    let mut confirmed = Vec::new();
    for record in draft.records.values().filter(|record| record.holder.state != State::Vacant) {
        let AddressRecord { address, holder, .. } = record;
        let here = listing.rows.get(address);
        let is_asked = context.asked.contains_key(address);
        let has_expired = holder.left_ms.is_some_and(|left_ms| draft.now_ms.saturating_sub(left_ms) > AWAY_MS_MAX);
        if (has_expired && !is_asked && holder.candidates.is_empty()) || listing.shows_end_of(record) {
            ended.push(address.clone());
            continue;
        }

        let mut identified_at = listing.identify(record, &draft.records).cloned();
        let mut answer = None;
        match decisions.get(&holder.id) {
            Some(Decision::IsAt(other)) => {
                identified_at = Some(other.clone());
                confirmed.push(address.clone());
            }
            Some(Decision::IsNoneOf(_)) => answer = Some(Answer::Colleague),
            _ => {}
        }

        let stays = match (here, &identified_at, &holder.description) {
            (None, ..) => false,
            (Some(_), Some(other), _) => other == address,
            (Some(here), None, Some(before)) => *before == here.description || holder.state == State::Unchecked,
            (Some(here), None, None) => older::has_rows(holder, &here.marks),
        };
        if stays {
            // A person from another address may turn out to have the rows of an unchecked holder.
            if holder.state != State::Unchecked {
                changes.settled.insert(address.clone());
            }
            continue;
        }

        let was_listed = holder.state != State::Away || is_asked;
        changes.people.push(Person {
            address: address.clone(),
            description: older::describe(holder),
            has_domain_account: holder.marks.domain.is_some(),
            identified_at,
            // An undo or a restore brings a person back before the account.
            stake: if is_asked || holder.is_guarded() { Stake::Access } else { context.stakes.get(record) },
            without_row: if was_listed { WithoutRow::Leaves } else { WithoutRow::RemainsMissing },
            colleagues: draft.colleagues_of(holder),
            answer,
            is_asked,
        });
    }
    for address in ended {
        draft.end(&address);
    }
    for address in confirmed {
        draft.holder(&address).is_contested = false;
    }
    changes
}

/// Masks the candidates' rows, and keeps the person listed. If the person has no row left, or another person has the
/// address, the person is marked as missing instead.
fn let_rows_wait(question: &mut Question, listing: &Listing, draft: &mut Draft) {
    let address = question.address.clone();
    let holder = draft.holder(&address);
    for (other, _) in &question.candidates {
        let marks = &listing.rows[other].marks;
        if marks.in_file.is_some() {
            question.rows.hidden.push((Source::File, other.clone()));
        }
        if marks.domain.is_some() && marks.domain != holder.marks.domain {
            question.rows.hidden.push((Source::ActiveDirectory, other.clone()));
        }
    }

    let here = listing.rows.get(&address);
    let is_displaced = here.is_some() && question.candidates.iter().all(|(other, _)| *other != address);
    // An entered row cannot be masked, and an account that is added for it must not become this person's.
    let has_entered_stranger =
        here.is_some_and(|here| here.marks.entries.iter().any(|id| !holder.marks.entries.contains(id)));
    // An older version leaves these rows in place when it changes the holder.
    let mut kept = holder.file_rows.clone();
    kept.retain(|row| {
        Address::of(&row.appearance.sip) == address && question.before.agrees_with(&Description::from(row))
    });
    let has_rows = !kept.is_empty() || here.is_some_and(|here| here.has_id_of(holder));
    if holder.state != State::Away && has_rows && !is_displaced && !has_entered_stranger {
        question.rows.kept = kept;
    } else {
        // Without any row, the phone would not be watched, and its missed calls would be lost.
        question.rows.hidden.clear();
        question.address = draft.mark_missing(&address, here.is_some());
    }
}
