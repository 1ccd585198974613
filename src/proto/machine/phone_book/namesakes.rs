//! Two entries are one contact if they have the same name and a key in common, such as a number, and their mail
//! addresses do not differ. The reader of a file, the import and the phone book all decide by this rule.
//!
//! Different names are never one contact, because a whole company may share a switchboard and a mail address.

use std::collections::{BTreeMap, BTreeSet};

use icu_normalizer::DecomposingNormalizerBorrowed;

use super::hash_of;
use crate::machine::user_list::Person;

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
