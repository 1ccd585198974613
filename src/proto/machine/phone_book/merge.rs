//! Merges the entries of several sources about one person.

use std::collections::HashMap;

use super::fold::{Spelling, fold};
use super::{Contact, hash_of};
use crate::machine::appearance::address_of_record;
use crate::machine::tel::Tel;
use crate::machine::user_list::Person;

/// Numbers of one person.
const NUMBERS_MAX: usize = 8;
/// People who are compared because they have the same number.
const SHARERS_MAX: usize = 4;

#[derive(Default)]
struct Merging {
    people: Vec<Contact>,
    /// By the hash of SIP address and mail address. The texts would take as much memory as the people.
    by_address: HashMap<u64, usize>,
    by_number: HashMap<u64, Vec<usize>>,
}

/// If two sources have different names for a person, the first one counts.
///
/// Entries are of one person if they have the same SIP address, or the same mail address and either name or number in
/// common. The same number is enough only if one of them has no address and the names do not contradict each other,
/// because colleagues may share a phone.
pub(super) fn merge(contacts: impl IntoIterator<Item = Contact>) -> Vec<Contact> {
    let mut merging = Merging::default();
    // An entry without a SIP address joins that of a Lync user, so the Lync users come first.
    let mut others = Vec::new();
    for contact in contacts {
        match address_hash(&contact.sip) {
            Some(address) => {
                let existing = merging.by_address.get(&address).copied();
                let at = merging.add(existing, contact);
                merging.by_address.insert(address, at);
            }
            None => others.push(Contact { sip: String::new(), ..contact }),
        }
    }
    for at in 0..merging.people.len() {
        if let Some(mail) = address_hash(&merging.people[at].person.mail) {
            merging.by_address.entry(mail).or_insert(at);
        }
    }
    for contact in others {
        let mail = address_hash(&contact.person.mail);
        let existing = mail.as_ref().and_then(|mail| merging.by_address.get(mail).copied());
        let existing = existing.filter(|at| !are_two_people(&merging.people[*at], &contact));
        let existing = existing.or_else(|| merging.with_number_of(&contact));
        let at = merging.add(existing, contact);
        if let Some(mail) = mail {
            merging.by_address.entry(mail).or_insert(at);
        }
    }
    merging.people
}

/// Several people may have the mail address of their team.
fn are_two_people(one: &Contact, other: &Contact) -> bool {
    let has_number = |number: &String| other.numbers.iter().any(|its| number_key(its) == number_key(number));
    !is_one_name(&one.person.name, &other.person.name) && !one.numbers.iter().any(has_number)
}

fn address_hash(address: &str) -> Option<u64> {
    address_key(address).map(|key| hash_of(&key))
}

impl Merging {
    /// Adds to a known person, or adds a new one.
    fn add(&mut self, existing: Option<usize>, contact: Contact) -> usize {
        let at = existing.unwrap_or(self.people.len());
        for number in contact.numbers.iter().filter_map(|number| number_key(number)) {
            let sharers = self.by_number.entry(hash_of(&number)).or_default();
            if !sharers.contains(&at) && sharers.len() < SHARERS_MAX {
                sharers.push(at);
            }
        }
        match self.people.get_mut(at) {
            Some(person) => person.absorb(contact),
            None => self.people.push(contact),
        }
        at
    }

    fn with_number_of(&self, contact: &Contact) -> Option<usize> {
        let is_same = |at: &usize| {
            let (one, other) = (&self.people[*at].person, &contact.person);
            (one.mail.is_empty() || other.mail.is_empty()) && is_one_name(&one.name, &other.name)
        };
        let mut numbers =
            contact.numbers.iter().filter_map(|number| self.by_number.get(&hash_of(&number_key(number)?)));
        numbers.find_map(|sharers| sharers.iter().copied().find(is_same))
    }
}

impl Contact {
    fn absorb(&mut self, other: Self) {
        let Person { name, department, title, mail } = other.person;
        let current = &mut self.person;
        for (current, other) in [
            (&mut current.name, name),
            (&mut current.department, department),
            (&mut current.title, title),
            (&mut current.mail, mail),
        ] {
            if current.is_empty() {
                *current = other;
            }
        }
        for number in other.numbers {
            let is_new = self.numbers.iter().all(|current| number_key(current) != number_key(&number));
            if is_new && self.numbers.len() < NUMBERS_MAX {
                self.numbers.push(number);
            }
        }
        for phone in other.phones {
            if !self.phones.contains(&phone) && self.phones.len() < NUMBERS_MAX {
                self.phones.push(phone);
            }
        }
    }
}

/// "Beck, Anna", "A. Beck" and "Anna Beck (Sales)", or no name at all.
fn is_one_name(one: &str, other: &str) -> bool {
    let (one, other) = (fold(one, Spelling::Plain), fold(other, Spelling::Plain));
    let stands_for = |short: &str, word: &str| short == word || (short.len() == 1 && word.starts_with(short));
    let is_within = |short: &str, long: &str| {
        short.split_whitespace().all(|part| long.split_whitespace().any(|word| stands_for(part, word)))
    };
    is_within(&one, &other) || is_within(&other, &one)
}

/// An address as it is compared. `None`: it is none.
pub(super) fn address_key(address: &str) -> Option<String> {
    address_of_record(address).map(|(user, host)| format!("{user}@{host}").to_lowercase())
}

/// Number and extension. `None`: it is no number.
pub(super) fn number_key(number: &str) -> Option<String> {
    let tel = Tel::parse(number).ok()?;
    Some(format!("{};{}", tel.number, tel.ext.unwrap_or_default()))
}
