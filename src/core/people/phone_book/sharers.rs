//! Decides who a caller is if several people have the number, or have it only with an extension.

use super::merge::{address_key, number_key};
use super::{Contact, hash_of};
use crate::numbers::party::is_uncertain;

/// People under one key. Two are enough to show that it is ambiguous.
pub(super) const SHARERS_MAX: usize = 2;
/// The most names that are shown for one number.
const NAMES_MAX: usize = 3;
/// Stands between company and department in a contact.
const DEPARTMENT_AFTER: &str = ", ";

/// A person under the hash of a number or address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Sharer {
    pub hash: u64,
    pub row: u32,
    /// The person has this number only with an extension, which a caller's number lacks.
    pub is_behind: bool,
}

impl Sharer {
    pub fn all_of(contact: &Contact, row: u32) -> Vec<Self> {
        let mut all = Vec::new();
        if let Some(key) = address_key(&contact.sip) {
            all.push(Self { hash: hash_of(&key), row, is_behind: false });
        }
        let mut keys = Vec::new();
        for number in &contact.numbers {
            let Some(key) = number_key(number) else { continue };
            // Doubtful digits may only lack their plus, and then still name their caller.
            if is_uncertain(number) {
                keys.push(format!("+{key}"));
            }
            keys.push(key);
        }
        for key in keys {
            all.push(Self { hash: hash_of(&key), row, is_behind: false });
            // A number with an extension is also listed without it.
            if let Some(end) = key.find(';')
                && end + 1 < key.len()
            {
                all.push(Self { hash: hash_of(&key[..=end]), row, is_behind: true });
            }
        }
        all
    }

    fn contact(self, people: &[Contact]) -> &Contact {
        &people[self.row as usize]
    }

    fn is_outside(self, people: &[Contact]) -> bool {
        self.contact(people).is_outside()
    }
}

/// The rows among those with one key that name a caller. If several people share a phone, its own name does. The site's
/// main number names none of the colleagues behind it.
pub(super) fn callers(sharers: &[Sharer], people: &[Contact]) -> Vec<Sharer> {
    let mut named: Vec<Sharer> = sharers.iter().copied().filter(|sharer| !sharer.is_behind).collect();
    if named.is_empty() && sharers.iter().all(|sharer| sharer.is_outside(people)) {
        named = sharers.to_vec();
    }
    let (phones, others): (Vec<Sharer>, Vec<Sharer>) = named.iter().partition(|one| one.contact(people).is_phone());
    match (others.len(), phones.len()) {
        (1, _) => others,
        (_, 1) => phones,
        _ => named,
    }
}

/// The names of several possible callers: "Udo Zwei / Ute Eins". A phone that colleagues share has its own name instead.
pub(super) fn names(callers: &[Sharer], people: &[Contact]) -> Option<String> {
    if callers.len() < 2 || callers.iter().filter(|caller| !caller.is_outside(people)).count() > 1 {
        return None;
    }
    let mut names = Vec::from_iter(callers.iter().map(|caller| caller.contact(people).person.name.as_str()));
    names.retain(|name| !name.is_empty());
    names.dedup();
    if names.len() > NAMES_MAX {
        names.truncate(NAMES_MAX);
        names.push("…");
    }
    if names.is_empty() { None } else { Some(names.join(" / ")) }
}

/// The company of several outside contacts with one number: "Acme" for "Acme, Sales" and "Acme, Service".
pub(super) fn company<'p>(sharers: &[Sharer], people: &'p [Contact]) -> Option<&'p str> {
    if sharers.len() < 2 || !sharers.iter().all(|sharer| sharer.is_outside(people)) {
        return None;
    }
    let mut company = sharers[0].contact(people).person.department.as_str();
    for sharer in sharers {
        let department = &sharer.contact(people).person.department;
        while !is_within(department, company) {
            company = company.rsplit_once(DEPARTMENT_AFTER)?.0;
        }
    }
    if company.is_empty() { None } else { Some(company) }
}

/// Whether `department` is this company or a part of it.
fn is_within(department: &str, company: &str) -> bool {
    let Some(rest) = department.strip_prefix(company) else { return false };
    rest.is_empty() || rest.starts_with(DEPARTMENT_AFTER)
}
