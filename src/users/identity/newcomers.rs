//! Finds the people who keep a phone that gains a person, before the rows of any source apply.
//!
//! If they are many, the change is held back. Otherwise the rows apply, and the guard of the phones asks.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::{ListedUser, Source};

use super::{Description, Extent, Kind, Question};

/// A phone that a person shares with this many others is a team's phone, and raises no question.
pub const SHARERS_MAX: usize = 16;

/// The people whom the new list has at the guarded phones. Phones and users are hashes.
#[derive(Default)]
pub struct Newcomers {
    /// The people with access to the phone page, at their phones before the change.
    guarded: BTreeSet<(u64, Address)>,
    people: BTreeMap<u64, BTreeMap<Address, Description>>,
    /// The source that counts for each user.
    sources: BTreeMap<Option<u64>, Source>,
    phones: BTreeSet<u64>,
}

impl Newcomers {
    pub fn new(guarded: BTreeSet<(u64, Address)>) -> Self {
        let people = guarded.iter().map(|(phone, _)| (*phone, BTreeMap::new())).collect();
        Self { guarded, people, ..Self::default() }
    }

    /// Adds an entry of the new list. The sources must come in the order in which they count.
    pub fn add(&mut self, source: Source, entry: &ListedUser) {
        let appearance = &entry.appearance;
        let counting_source = *self.sources.entry(user_hash(&appearance.sip)).or_insert(source);
        if counting_source != source || !appearance.licensed {
            return;
        }
        let phone = appearance.phone_hash();
        self.phones.insert(phone);
        if let Some(people) = self.people.get_mut(&phone) {
            people.entry(Address::of(&appearance.sip)).or_default().add(&entry.into());
        }
    }

    pub fn source_of(&self, address: &Address) -> Option<Source> {
        self.sources.get(&user_hash(address.as_str())).copied()
    }

    /// One question for each guarded person with newcomers. `is_new` receives the phone, that person and another one.
    pub fn questions(&self, is_new: impl Fn(u64, &Address, &Address) -> bool) -> Vec<Question> {
        let mut questions = BTreeMap::new();
        for (phone, keeper) in &self.guarded {
            let people = &self.people[phone];
            let Some(own) = people.get(keeper) else { continue };
            let others = people.keys().filter(|other| *other != keeper);
            let former_sharers = others.clone().filter(|other| !is_new(*phone, keeper, other));
            let is_team_phone = former_sharers.take(SHARERS_MAX).count() == SHARERS_MAX;
            if is_team_phone {
                continue;
            }
            for other in others.filter(|other| is_new(*phone, keeper, other)).take(SHARERS_MAX) {
                let first = Question::new(keeper.clone(), Description::default(), Vec::new(), Kind::SharedPhone);
                let question = questions.entry(keeper).or_insert(Question { is_listed: true, ..first });
                question.before.add(own);
                question.candidates.push((other.clone(), people[other].clone()));
            }
        }
        questions.into_values().collect()
    }

    /// Whether this many questions hold the change back. The phones stand for the people without the newcomers.
    pub fn holds_back(&self, count: usize) -> bool {
        Extent { people_count: self.phones.len(), changed_count: count }.holds_back(count)
    }
}
