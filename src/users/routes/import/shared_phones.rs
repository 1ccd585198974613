//! Predicts the questions that the guard of the phones asks after an import, so that a preview or a script can answer.
//!
//! An answer applies only if the guard then asks about that person. An import that would leave many of these questions
//! open is refused.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::{ListedUser, Source};

use super::plan::{Plan, PresentList, key};
use crate::identity::{Description, Extent, Kind, Question, Stake};

/// The most newcomers that one question shows.
const NEWCOMERS_MAX: usize = 16;

/// The hashes of an entry's phone and user.
fn place(entry: &ListedUser) -> (u64, u64) {
    (entry.appearance.phone_hash(), key(entry))
}

/// One question for each person with access who keeps a phone that gains a person.
pub(super) fn questions(list: &PresentList<'_>, plan: &Plan) -> Vec<Question> {
    let Some(register) = list.register else { return Vec::new() };
    let imported: BTreeSet<u64> = plan.users.iter().map(key).collect();
    let places: BTreeSet<(u64, u64)> = plan.users.iter().filter(|user| user.appearance.licensed).map(place).collect();
    let is_untouched = |source: Source, entry: &ListedUser| {
        !imported.contains(&key(entry)) && (source != Source::Entered || !plan.replaces)
    };
    let mut arrivals = places.clone();
    let mut keepers = Vec::new();
    (list.visit)(&mut |source, mut entry| {
        let former = Address::of(&entry.appearance.sip);
        match plan.identities.move_of(source, &entry) {
            Some(Some(sip)) => entry.appearance.sip.clone_from(sip),
            Some(None) => return,
            None => {}
        }
        let (phone, user) = place(&entry);
        if entry.appearance.licensed
            && (arrivals.remove(&(phone, user)) || is_untouched(source, &entry))
            && places.range((phone, 0)..=(phone, u64::MAX)).any(|(_, other)| *other != user)
            && register.stake(&former) == Stake::Access
            && plan.questions.iter().all(|question| question.address != former)
        {
            keepers.push((phone, user));
        }
    });
    let mut newcomers: BTreeMap<u64, BTreeSet<u64>> = BTreeMap::new();
    for (phone, keeper) in keepers {
        for (_, newcomer) in arrivals.range((phone, 0)..=(phone, u64::MAX)).take(NEWCOMERS_MAX) {
            newcomers.entry(keeper).or_default().insert(*newcomer);
        }
    }
    if newcomers.is_empty() {
        return Vec::new();
    }

    let concerned = newcomers.keys().chain(newcomers.values().flatten());
    let mut people: BTreeMap<u64, (Address, Description)> = concerned.map(|user| (*user, Default::default())).collect();
    let mut describe = |entry: &ListedUser| {
        if let Some((address, description)) = people.get_mut(&key(entry)) {
            *address = Address::of(&entry.appearance.sip);
            description.add(&Description::from(entry));
        }
    };
    (list.visit)(&mut |source, entry| {
        if is_untouched(source, &entry) {
            describe(&entry);
        }
    });
    for entry in &plan.users {
        describe(entry);
    }
    let mut questions = Vec::new();
    for (keeper, others) in newcomers {
        let (address, before) = people[&keeper].clone();
        let candidates = others.iter().map(|other| people[other].clone()).collect();
        questions.push(Question { is_listed: true, ..Question::new(address, before, candidates, Kind::SharedPhone) });
    }
    questions
}

/// Marks the plan's unanswered questions about shared phones as held back, if they are many.
pub(super) fn mark_if_many(list: &PresentList<'_>, plan: &mut Plan) {
    let answered: BTreeSet<String> = plan.answered.iter().map(|(question, _)| question.id()).collect();
    let mut open = Vec::new();
    for question in &mut plan.questions {
        if question.kind == Kind::SharedPhone && !answered.contains(&question.id()) {
            open.push(question);
        }
    }
    if open.is_empty() {
        return;
    }
    let mut phones = BTreeSet::new();
    (list.visit)(&mut |_, entry| {
        phones.insert(entry.appearance.phone_hash());
    });
    let is_held_back = Extent { people_count: phones.len(), changed_count: open.len() }.holds_back(open.len());
    for question in open {
        question.is_held_back = is_held_back;
    }
}
