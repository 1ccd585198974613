//! The facts that the user list states about a person, and when they prove who that is.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt;

use icu_normalizer::ComposingNormalizerBorrowed;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::transaction::fingerprint;
use lyncpin_proto::machine::user_list::{ListedUser, Person};
use serde::{Deserialize, Serialize};

use crate::files::is_generated;

/// Names, mail addresses or phones in one description.
const FACTS_MAX: usize = 32;
/// A fact that more people share, such as a team's mail address, leads to none of them.
const SHARING_MAX: usize = 64;
/// Rows that a question offers.
const CANDIDATES_MAX: usize = 8;

/// The facts of one row, or of all rows of a person. Each list is sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Description {
    /// `None`: the row has none. A generated address is only a label.
    pub address: Option<Address>,
    pub names: Vec<String>,
    /// In lower case, as the phones are.
    pub mails: Vec<String>,
    pub phones: Vec<String>,
}

impl From<&ListedUser> for Description {
    fn from(user: &ListedUser) -> Self {
        Self::new(&user.appearance, &user.person)
    }
}

impl Description {
    pub fn new(entry: &Appearance, person: &Person) -> Self {
        let stated = |text: &str| Vec::from_iter(Some(text.trim().to_owned()).filter(|text| !text.is_empty()));
        let phone = match &entry.system {
            Some(system) => format!("{} at {system}", entry.device_in_partition()),
            None => entry.device_in_partition().to_string(),
        };
        Self {
            address: (!is_generated(&entry.sip)).then(|| Address::of(&entry.sip)),
            names: stated(&person.name),
            mails: stated(&person.mail.to_lowercase()),
            phones: stated(&phone.to_lowercase()),
        }
    }

    /// Adds the facts of a further row.
    pub fn add(&mut self, row: &Self) {
        self.address = row.address.clone().or(self.address.take());
        for (facts, more) in
            [(&mut self.names, &row.names), (&mut self.mails, &row.mails), (&mut self.phones, &row.phones)]
        {
            facts.extend_from_slice(more);
            facts.sort_unstable();
            facts.dedup();
            facts.truncate(FACTS_MAX);
        }
    }

    /// Whether `row` is certainly this person: it is unchanged, or its name and its address or mail address are.
    ///
    /// If all other facts differ, it may be a namesake who has got that address.
    pub fn is_proved_by(&self, row: &Self) -> bool {
        if self.is_mixed() || row.is_mixed() {
            return self.has_names_of(row)
                && row.has_names_of(self)
                && (&self.address, &self.mails) == (&row.address, &row.mails);
        }
        let has_name = !row.names.is_empty() && self.has_names_of(row);
        let has_address = row.address.is_some() && row.address == self.address;
        let has_mail = overlap(&self.mails, &row.mails);
        let both_state = |lacks: fn(&Self) -> bool| !lacks(self) && !lacks(row);
        let differs =
            (!has_address && both_state(Self::lacks_address)) || (!has_mail && both_state(|one| one.mails.is_empty()));
        (has_name && (has_address || has_mail) && (!differs || self.shares_phone(row))) || self.is_repeated_by(row)
    }

    /// Whether the rows have several names or mail addresses, and so may be those of several people.
    pub fn is_mixed(&self) -> bool {
        self.mails.len() > 1 || self.names.windows(2).any(|pair| comparable(&pair[0]) != comparable(&pair[1]))
    }

    /// Whether `row` is unchanged.
    pub fn is_repeated_by(&self, row: &Self) -> bool {
        self.agrees_with(row) && self.missing_facts() == row.missing_facts()
    }

    /// Whether `row` is unchanged, apart from facts that it lacks. Those may be all that differs for a successor.
    pub fn agrees_with(&self, row: &Self) -> bool {
        overlap(&self.phones, &row.phones)
            && (row.address.is_none() || row.address == self.address)
            && self.has_names_and_mails_of(row)
            && (self.is_only_a_phone() || !row.is_only_a_phone())
    }

    /// In how many of name, mail address and phone the two agree. That is a reason to ask, and never proof.
    pub fn likeness(&self, other: &Self) -> usize {
        let shares_mail = self.addresses().any(|one| other.addresses().any(|another| one == another));
        [self.shares_name(other), shares_mail, self.shares_phone(other)].into_iter().map(usize::from).sum()
    }

    pub fn has_names_and_mails_of(&self, row: &Self) -> bool {
        self.has_names_of(row) && row.mails.iter().all(|mail| self.mails.contains(mail))
    }

    pub fn shares_name(&self, other: &Self) -> bool {
        other.names.iter().any(|name| self.has_name(name))
    }

    pub fn shares_phone(&self, other: &Self) -> bool {
        overlap(&self.phones, &other.phones)
    }

    /// A hash that is equal for rows of one file if they are one person, although they have no address.
    pub(crate) fn person_key(&self) -> u64 {
        let names: Vec<String> = self.names.iter().map(|name| comparable(name)).collect();
        let phones = (names.is_empty() || self.mails.is_empty()).then_some(&self.phones);
        fingerprint(format!("{names:?}{:?}{phones:?}", self.mails).as_bytes())
    }

    fn has_name(&self, name: &str) -> bool {
        self.names.iter().any(|own| own == name || comparable(own) == comparable(name))
    }

    fn has_names_of(&self, row: &Self) -> bool {
        row.names.iter().all(|name| self.has_name(name))
    }

    fn is_only_a_phone(&self) -> bool {
        self.missing_facts() == [true; 3]
    }

    fn missing_facts(&self) -> [bool; 3] {
        [self.lacks_address(), self.names.is_empty(), self.mails.is_empty()]
    }

    fn lacks_address(&self) -> bool {
        self.address.as_ref().is_none_or(|address| is_generated(address.as_str()))
    }

    fn addresses(&self) -> impl Iterator<Item = &str> {
        self.address.iter().map(Address::as_str).chain(self.mails.iter().map(String::as_str))
    }

    fn hashes(&self) -> impl Iterator<Item = u64> {
        let names = self.names.iter().map(|name| fingerprint(comparable(name).as_bytes()));
        let others = self.addresses().chain(self.phones.iter().map(String::as_str));
        names.chain(others.map(|fact| fingerprint(fact.as_bytes())))
    }
}

/// `Anna Berg, anna@contoso.com, phone 5101`
impl fmt::Display for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses: BTreeSet<&str> = self.addresses().filter(|address| !is_generated(address)).collect();
        for fact in self.names.iter().map(String::as_str).chain(addresses) {
            write!(f, "{fact}, ")?;
        }
        write!(f, "phone {}", self.phones.join(" and "))
    }
}

fn overlap(one: &[String], other: &[String]) -> bool {
    one.iter().any(|fact| other.contains(fact))
}

/// Reduces `BERG,  Anna` and `Anna Berg` to the same text. Every letter and accent counts.
fn comparable(name: &str) -> String {
    let name = ComposingNormalizerBorrowed::new_nfc().normalize(name).to_lowercase();
    let (surname, rest) = name.split_once(',').unwrap_or(("", &name));
    Vec::from_iter(rest.split_whitespace().chain(surname.split_whitespace())).join(" ")
}

/// Finds the descriptions that share a fact with a row. It takes 16 bytes for each fact.
pub struct Resemblances(Vec<(u64, usize)>);

impl Resemblances {
    /// Each description has the number by which it is found.
    pub fn new(descriptions: impl Iterator<Item = (usize, Description)>) -> Self {
        let mut facts = Vec::new();
        for (number, description) in descriptions {
            facts.extend(description.hashes().map(|hash| (hash, number)));
        }
        facts.sort_unstable();
        Self(facts)
    }

    pub fn find(&self, row: &Description) -> BTreeSet<usize> {
        let sharing = |hash: u64| {
            let from = &self.0[self.0.partition_point(|(other, _)| *other < hash)..];
            &from[..from.partition_point(|(other, _)| *other == hash)]
        };
        row.hashes().map(sharing).filter(|all| all.len() <= SHARING_MAX).flatten().map(|(_, number)| *number).collect()
    }
}

/// The addresses whose rows resemble a person most.
#[derive(Default)]
pub struct Closest(Vec<(Reverse<usize>, Address)>);

impl Closest {
    pub fn offer(&mut self, address: &Address, likeness: usize) {
        match self.0.iter_mut().find(|(_, other)| other == address) {
            Some((Reverse(best), _)) => *best = likeness.max(*best),
            None => self.0.push((Reverse(likeness), address.clone())),
        }
        self.0.sort();
        self.0.truncate(CANDIDATES_MAX);
    }

    /// The closest one first.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.0.iter().map(|(_, address)| address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name|address|mail|phone`
    fn row(text: &str) -> Description {
        let [name, address, mail, phone] = Vec::from_iter(text.split('|'))[..] else { panic!("{text}") };
        let address = if address.is_empty() { "x@lyncpin.invalid" } else { address };
        let person = Person { name: name.into(), mail: mail.into(), ..Person::default() };
        Description::new(&Appearance::new(address, "", phone), &person)
    }

    #[test]
    fn an_unchanged_row_or_an_unchanged_name_with_its_address_is_proof() {
        for (before, after) in [
            ("Anna Berg|a@x||1", "BERG,  Anna|A@x||2"),
            ("Zoë Berg|a@x|m@x|1", "Zoe\u{308} Berg|b@x|M@x|1"),
            ("Anna Berg|||1", "Anna Berg|||1"),
            ("|a@x||1", "|a@x||1"),
            ("|||1", "|||1"),
        ] {
            assert!(row(before).is_proved_by(&row(after)), "{before} and {after}");
        }
    }

    #[test]
    fn a_phone_a_similar_name_or_a_missing_name_is_no_proof() {
        for (before, after) in [
            ("Dr. Anna Miller|a@x|m@x|1", "Dr. Adam Miller|a@x|m@x|1"),
            ("Jan Roth|a@x||1", "Jana Roth|a@x||1"),
            ("Müller||petra@x|1", "Müller|||1"),
            ("Anna Miller|a@x||1", "|a@x||1"),
            ("Müller|||1", "Müller|||2"),
            ("Müller||petra@x|1", "Müller||jonas@x|1"),
            ("Anna Berg|a@x||1", "Anna Berg|b@x||1"),
            ("||anna@x|1", "||carl@x|1"),
            ("||team@x|1", "||team@x|2"),
            ("|a@x||1", "|a@x||2"),
            ("|a@x||1", "|||1"),
        ] {
            assert!(!row(before).is_proved_by(&row(after)), "{before} and {after}");
        }
    }
}
