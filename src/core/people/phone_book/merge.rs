//! Merges the entries of several sources about one person. Names that contradict each other are never merged.
//!
//! Entries with the same SIP address are one person, and so are [`Namesakes`] with a number or a mail address in common.
//! Only a colleague may also have a shortened name, because a phone system labels Anna Beck's phone "A. Beck".

use std::collections::{BTreeMap, BTreeSet, HashMap};

use icu_normalizer::DecomposingNormalizerBorrowed;

use super::search::{Spelling, fold};
use super::{Contact, hash_of};
use crate::numbers::tel::Tel;
use crate::people::appearance::address_of_record;
use crate::people::user_list::Person;

/// Numbers of one person.
const NUMBERS_MAX: usize = 8;
/// The most people with one number or mail address among whom a shortened name is looked up.
const SHARERS_MAX: usize = 4;

/// The people so far, with indexes of hashes. The texts would take as much memory as the people.
#[derive(Default)]
struct Merging {
    people: Vec<Contact>,
    namesakes: Namesakes,
    /// The first people with each number or address. A list that exceeds [`SHARERS_MAX`] may be incomplete.
    sharers: HashMap<u64, Vec<usize>>,
    /// The longest name of each person with several entries. Once "Beck" is Anna Beck, it cannot be Hans Beck too.
    full_names: HashMap<usize, String>,
}

/// If two sources have different texts for a person, the first one counts.
pub(super) fn merge(contacts: impl IntoIterator<Item = Contact>) -> Vec<Contact> {
    let mut merging = Merging::default();
    // An entry without a SIP address joins that of a user, so the users come first.
    let mut users = HashMap::new();
    let mut others = Vec::new();
    for contact in contacts {
        let Some(address) = address_key(&contact.sip) else {
            others.push(Contact { sip: String::new(), ..contact });
            continue;
        };
        let at = *users.entry(hash_of(&address)).or_insert(merging.people.len());
        merging.add(at, &keys_of(&contact), contact);
    }
    for contact in others {
        let keys = keys_of(&contact);
        let known = merging.namesakes.find(&contact.person, &keys).or_else(|| merging.colleague(&contact, &keys));
        merging.add(known.unwrap_or(merging.people.len()), &keys, contact);
    }
    merging.people
}

/// The addresses and numbers of an entry, as they are compared.
fn keys_of(contact: &Contact) -> Vec<String> {
    let mut keys = Vec::from_iter(address_key(&contact.sip));
    keys.extend(address_key(&contact.person.mail));
    keys.extend(contact.numbers.iter().filter_map(|number| number_key(number)));
    keys
}

impl Merging {
    /// Adds an entry to the person at this position, or as a new person at the end.
    fn add(&mut self, at: usize, keys: &[String], contact: Contact) {
        self.namesakes.insert(at, &contact.person, keys);
        for key in keys {
            let sharers = self.sharers.entry(hash_of(key)).or_default();
            if !sharers.contains(&at) && sharers.len() <= SHARERS_MAX {
                sharers.push(at);
            }
        }
        if at == self.people.len() {
            self.people.push(contact);
            return;
        }
        if contact.person.name.len() > self.full_name(at).len() {
            self.full_names.insert(at, contact.person.name.clone());
        }
        self.people[at].absorb(contact);
    }

    fn full_name(&self, at: usize) -> &str {
        self.full_names.get(&at).unwrap_or(&self.people[at].person.name)
    }

    /// The only person with one of these keys who may be the same colleague as this entry.
    fn colleague(&self, entry: &Contact, keys: &[String]) -> Option<usize> {
        for key in keys {
            let Some(people) = self.sharers.get(&hash_of(key)) else { continue };
            let fitting = Vec::from_iter(people.iter().filter(|at| self.may_be_colleague(**at, entry)));
            if fitting.len() == 1 && people.len() <= SHARERS_MAX {
                return Some(*fitting[0]);
            }
        }
        None
    }

    fn may_be_colleague(&self, at: usize, entry: &Contact) -> bool {
        let known = &self.people[at];
        if known.is_outside() && entry.is_outside() {
            return false;
        }
        if let (Some(mail), Some(known_mail)) = (address_key(&entry.person.mail), address_key(&known.person.mail))
            && mail != known_mail
            && Some(mail) != address_key(&known.sip)
        {
            return false;
        }

        for spelling in [Spelling::Plain, Spelling::Long] {
            let one = fold(self.full_name(at), spelling);
            let other = fold(&entry.person.name, spelling);
            if is_short_for(&one, &other) || is_short_for(&other, &one) {
                return true;
            }
        }
        false
    }
}

impl Contact {
    fn absorb(&mut self, other: Self) {
        let Person { name, department, title, mail, .. } = other.person;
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

/// Whether each word or initial of a folded name stands for another word of `long`: "a beck" for "beck anna sales".
fn is_short_for(short: &str, long: &str) -> bool {
    let mut words = Vec::from_iter(long.split_whitespace());
    let mut parts = Vec::from_iter(short.split_whitespace());
    // An initial must not use up a word that is written out.
    parts.sort_by_key(|part| part.len() == 1);
    for part in parts {
        let found = words.iter().position(|word| *word == part || (part.len() == 1 && word.starts_with(part)));
        let Some(at) = found else { return false };
        words.swap_remove(at);
    }
    true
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

// Two entries are one contact if they have the same name and a key in common, such as a number, and their mail
// addresses do not differ. The reader of a file, the import and the phone book all decide by this rule.
//
// Different names are never one contact, because a whole company may share a switchboard and a mail address.

/// An index of contacts by name and key. It holds hashes, and positions in a list that the caller keeps.
#[derive(Default)]
pub struct Namesakes {
    /// By name and key.
    by_key: BTreeSet<(u64, usize)>,
    /// By name, key and mail address, which may be empty.
    by_mail: BTreeMap<u64, usize>,
    with_mail: BTreeSet<usize>,
}

impl Namesakes {
    /// Notes an entry of the contact at this position.
    pub fn insert(&mut self, at: usize, person: &Person, keys: &[String]) {
        let name = name_key(&person.name);
        let mail = person.mail.to_lowercase();
        for key in keys {
            self.by_key.insert((hash_of(&(&name, key)), at));
            self.by_mail.entry(hash_of(&(&name, key, &mail))).or_insert(at);
        }
        if !mail.is_empty() {
            self.with_mail.insert(at);
        }
    }

    /// The position of the contact that this entry belongs to.
    pub fn find(&self, person: &Person, keys: &[String]) -> Option<usize> {
        let name = name_key(&person.name);
        let mail = person.mail.to_lowercase();
        for key in keys {
            if let Some(at) = self.by_mail.get(&hash_of(&(&name, key, &mail))) {
                return Some(*at);
            }
        }

        // If one side has no mail address, name and key are enough, provided that only one contact has both.
        for key in keys {
            let hash = hash_of(&(&name, key));
            let mut found = self.by_key.range((hash, 0)..=(hash, usize::MAX));
            if let (Some((_, only)), None) = (found.next(), found.next())
                && (mail.is_empty() || !self.with_mail.contains(only))
            {
                return Some(*only);
            }
        }
        None
    }
}

/// A name as contacts are compared: "BECK, Anna" is "Anna Beck". Accents count, because Hùng and Hưng are two names.
pub fn name_key(name: &str) -> String {
    let name = DecomposingNormalizerBorrowed::new_nfkd().normalize(name).to_lowercase();
    let (last, first) = name.split_once(',').unwrap_or((&name, ""));
    Vec::from_iter(first.split_whitespace().chain(last.split_whitespace())).join(" ")
}
