//! The facts that the user list states about a person, and when they prove who that is.
//!
//! A row proves a person if it has the phone and only adds or lacks facts, or if it has the name with the SIP or mail
//! address. If the other one of these addresses differs, it also needs the phone.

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
    #[serde(skip_serializing_if = "Option::is_none")]
    pub employee_id: Option<String>,
}

impl From<&ListedUser> for Description {
    fn from(user: &ListedUser) -> Self {
        Self::new(&user.appearance, &user.person)
    }
}

impl Description {
    pub fn new(entry: &Appearance, person: &Person) -> Self {
        let phone = match &entry.system {
            Some(system) => format!("{} at {system}", entry.device_in_partition()),
            None => entry.device_in_partition().to_string(),
        };
        Self {
            address: if is_generated(&entry.sip) { None } else { Some(Address::of(&entry.sip)) },
            names: stated(&person.name),
            mails: stated(&person.mail.to_lowercase()),
            phones: stated(&phone.to_lowercase()),
            employee_id: None,
        }
    }

    /// Adds the facts of a further row.
    pub fn add(&mut self, row: &Self) {
        self.address = row.address.clone().or(self.address.take());
        self.employee_id = row.employee_id.clone().or(self.employee_id.take());
        for (facts, more) in
            [(&mut self.names, &row.names), (&mut self.mails, &row.mails), (&mut self.phones, &row.phones)]
        {
            facts.extend_from_slice(more);
            facts.sort_unstable();
            facts.dedup();
            facts.truncate(FACTS_MAX);
        }
    }

    /// Whether `row` agrees with this person, or has the name with the address or the mail address.
    ///
    /// If all other facts differ, it may be a namesake who has got that address.
    pub fn is_proved_by(&self, row: &Self) -> bool {
        if self.agrees_with(row) {
            return true;
        }
        if row.names.is_empty() || !self.has_names_of(row) || self.differs_in_employee_id(row) {
            return false;
        }
        let has_address = row.address.is_some() && row.address == self.address;
        if self.is_mixed() || row.is_mixed() {
            return has_address && row.has_names_of(self) && self.mails == row.mails;
        }
        let differs = self.differs_in_address(row) || self.differs_in_mail(row);
        (has_address || overlap(&self.mails, &row.mails)) && (!differs || self.shares_phone(row))
    }

    /// Whether the rows have several names or mail addresses, and so may be those of several people.
    pub fn is_mixed(&self) -> bool {
        self.mails.len() > 1 || self.names.windows(2).any(|pair| !is_same_name(&pair[0], &pair[1]))
    }

    /// Whether `row` is unchanged.
    pub fn is_repeated_by(&self, row: &Self) -> bool {
        self.missing_facts() == row.missing_facts() && self.has_names_of(row) && self.agrees_with(row)
    }

    /// Whether `row` has the same phone, and only adds or lacks facts.
    pub fn agrees_with(&self, row: &Self) -> bool {
        let has_stranger = row.is_mixed() && !self.has_names_and_mails_of(row);
        let is_linked = self.likeness(row) > 1 || self.is_only_a_phone() || row.is_only_a_phone();
        self.shares_phone(row) && is_linked && !has_stranger && !self.is_contradicted_by(row)
    }

    /// Whether a disabled row is about this person, rather than about a predecessor with the same address.
    pub(crate) fn is_meant_by(&self, row: &Self) -> bool {
        self.may_be_meant_by(row) && !self.differs_in_name(row)
    }

    /// Whether a disabled row has this person's id or address. It may have lost its phone.
    pub(super) fn may_be_meant_by(&self, row: &Self) -> bool {
        if self.shares_employee_id(row) || self.is_proved_by(row) {
            return true;
        }
        if self.differs_in_employee_id(row) {
            return false;
        }
        if row.address.is_some() && row.address == self.address {
            return true;
        }
        self.shares_mail(row) && (self.shares_phone(row) || !self.is_contradicted_by(row))
    }

    fn is_contradicted_by(&self, row: &Self) -> bool {
        self.differs_in_name(row)
            || self.differs_in_address(row)
            || self.differs_in_mail(row)
            || self.differs_in_employee_id(row)
    }

    /// Like the other differences, it needs a value on both sides.
    pub(super) fn differs_in_name(&self, row: &Self) -> bool {
        !self.names.is_empty() && !row.names.is_empty() && !self.shares_name(row)
    }

    pub(super) fn differs_in_address(&self, row: &Self) -> bool {
        !self.lacks_address() && !row.lacks_address() && self.address != row.address
    }

    pub(super) fn differs_in_mail(&self, row: &Self) -> bool {
        !self.mails.is_empty() && !row.mails.is_empty() && !overlap(&self.mails, &row.mails)
    }

    pub(super) fn differs_in_employee_id(&self, row: &Self) -> bool {
        self.employee_id.is_some() && row.employee_id.is_some() && self.employee_id != row.employee_id
    }

    /// Whether the address or the mail address differs after its `@`, and no other fact but the phone does.
    pub(super) fn differs_only_in_domains(&self, row: &Self) -> bool {
        self.is_contradicted_by(row) && !self.in_one_domain().is_contradicted_by(&row.in_one_domain())
    }

    /// A copy whose addresses all have the same placeholder for a domain.
    fn in_one_domain(&self) -> Self {
        let address = match &self.address {
            Some(address) if !is_generated(address.as_str()) => {
                Some(Address::of(&with_placeholder_domain(address.as_str())))
            }
            _ => None,
        };
        let mails = self.mails.iter().map(|mail| with_placeholder_domain(mail)).collect();
        Self { address, mails, ..self.clone() }
    }

    pub(super) fn shares_employee_id(&self, row: &Self) -> bool {
        self.employee_id.is_some() && self.employee_id == row.employee_id && !row.is_mixed()
    }

    /// Whether two names have a word in common, other than a title or an initial.
    pub(super) fn has_similar_name(&self, row: &Self) -> bool {
        let own = comparable(&self.names.join(" "));
        let other = comparable(&row.names.join(" "));
        for word in own.split([' ', '-']) {
            let is_name = !word.is_empty() && !word.ends_with('.') && !is_initial(word);
            if is_name && other.split([' ', '-']).any(|another| another == word) {
                return true;
            }
        }
        false
    }

    /// One source's SIP address may be another one's mail address.
    fn shares_mail(&self, other: &Self) -> bool {
        self.addresses().any(|one| other.addresses().any(|another| one == another))
    }

    /// In how many of name, mail address and phone the two agree. That is a reason to ask, and never proof.
    pub fn likeness(&self, other: &Self) -> usize {
        [self.shares_name(other), self.shares_mail(other), self.shares_phone(other)].into_iter().map(usize::from).sum()
    }

    pub fn has_names_and_mails_of(&self, row: &Self) -> bool {
        self.has_names_of(row) && row.mails.iter().all(|mail| self.mails.contains(mail))
    }

    pub fn shares_name(&self, other: &Self) -> bool {
        other.names.iter().any(|name| self.names.iter().any(|own| is_same_name(own, name)))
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
        // An id may have the same digits as another person's extension.
        let id = self.employee_id.iter().map(|id| !fingerprint(id.as_bytes()));
        names.chain(others.map(|fact| fingerprint(fact.as_bytes()))).chain(id)
    }
}

/// `Anna Berg, anna@contoso.com, phone 5101`
impl fmt::Display for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses: BTreeSet<&str> = self.addresses().filter(|address| !is_generated(address)).collect();
        for fact in self.names.iter().map(String::as_str).chain(addresses) {
            write!(f, "{fact}, ")?;
        }
        if let Some(id) = &self.employee_id {
            write!(f, "id {id}, ")?;
        }
        write!(f, "phone {}", self.phones.join(" and "))
    }
}

/// The facts in one field of a row: none if it is blank, and otherwise one.
fn stated(text: &str) -> Vec<String> {
    let text = text.trim();
    if text.is_empty() { Vec::new() } else { vec![text.to_owned()] }
}

fn with_placeholder_domain(address: &str) -> String {
    format!("{}@domain", address.split('@').next().unwrap_or_default())
}

fn overlap(one: &[String], other: &[String]) -> bool {
    one.iter().any(|fact| other.contains(fact))
}

/// Reduces `BERG,  Anna` and `Anna Berg` to the same text, and likewise `Müller` and `Mueller`. Other accents count.
fn comparable(name: &str) -> String {
    let name = ComposingNormalizerBorrowed::new_nfc().normalize(name).to_lowercase();
    let name: String = name.chars().filter_map(without_typography).collect();
    let (surname, rest) = name.split_once(',').unwrap_or(("", &name));
    Vec::from_iter(rest.split_whitespace().chain(surname.split_whitespace()).map(without_umlauts)).join(" ")
}

fn without_umlauts(word: &str) -> String {
    if word.is_ascii() || is_initial(word) {
        return word.to_owned();
    }
    word.replace('ä', "ae").replace('ö', "oe").replace('ü', "ue").replace('ß', "ss")
}

/// Returns the ASCII form of an apostrophe, a quotation mark or a dash, and `None` for an invisible formatting mark.
fn without_typography(character: char) -> Option<char> {
    match character {
        '\u{2018}' | '\u{2019}' | '\u{2bc}' | '\u{b4}' | '`' => Some('\''),
        '\u{201c}'..='\u{201e}' => Some('"'),
        '\u{2010}'..='\u{2015}' => Some('-'),
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{feff}' => None,
        _ => Some(character),
    }
}

/// Whether two names are equal, or one only adds middle initials: `Anna Berg` and `Berg, Anna M.`
fn is_same_name(one: &str, other: &str) -> bool {
    if one == other {
        return true;
    }
    let [one, other] = [one, other].map(comparable);
    one == other || without_middle_initials(&one) == other || without_middle_initials(&other) == one
}

fn without_middle_initials(name: &str) -> String {
    let words = Vec::from_iter(name.split(' '));
    let [first, middle @ .., last] = words.as_slice() else { return name.to_owned() };
    let mut kept = vec![*first];
    kept.extend(middle.iter().copied().filter(|word| !is_initial(word)));
    kept.push(*last);
    kept.join(" ")
}

/// `m` or `m.`, in lower case.
fn is_initial(word: &str) -> bool {
    word.starts_with(char::is_lowercase) && word.trim_end_matches('.').chars().count() == 1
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
        let mut found = BTreeSet::new();
        for hash in row.hashes() {
            let sharing = self.with_fact(hash);
            if sharing.len() <= SHARING_MAX {
                found.extend(sharing.iter().map(|(_, number)| *number));
            }
        }
        found
    }

    fn with_fact(&self, hash: u64) -> &[(u64, usize)] {
        let start = self.0.partition_point(|(other, _)| *other < hash);
        let end = self.0.partition_point(|(other, _)| *other <= hash);
        &self.0[start..end]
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
    fn a_row_without_a_contradiction_or_an_unchanged_name_with_its_address_is_proof() {
        for (before, after) in [
            ("Anna Berg|a@x||1", "BERG,  Anna|A@x||2"),
            ("Zoë Berg|a@x|m@x|1", "Zoe\u{308} Berg|b@x|M@x|1"),
            ("Anna Berg|||1", "Anna Berg|||1"),
            ("|a@x||1", "|a@x||1"),
            ("|||1", "|||1"),
            ("Jörg Müller-Weiß|||1", "MUELLER-WEISS, Joerg Ö.|||1"),
            ("Sean O'Neil-Berg|||1", "\u{200e}Sean O\u{2019}Neil\u{2011}Berg|||1"),
            ("Müller||petra@x|1", "Müller|||1"),
            ("Anna Miller|a@x||1", "|a@x||1"),
            ("|a@x||1", "|||1"),
            ("|a@x||1", "Anna Berg|a@x|m@x|1"),
            ("Anna Berg|a@x||1", "Berg, Anna M.|a@x||1"),
        ] {
            assert!(row(before).is_proved_by(&row(after)), "{before} and {after}");
        }
    }

    #[test]
    fn a_phone_or_a_similar_name_is_no_proof() {
        for (before, after) in [
            ("Dr. Anna Miller|a@x|m@x|1", "Dr. Adam Miller|a@x|m@x|1"),
            ("Anna K. Berg|a@x||1", "Anna M. Berg|a@x||1"),
            ("Müller|||1", "Muller|||1"),
            ("Room A|||1", "Room|||1"),
            ("Jan Roth|a@x||1", "Jana Roth|a@x||1"),
            ("Müller|||1", "Müller|||2"),
            ("Müller||petra@x|1", "Müller||jonas@x|1"),
            ("Anna Berg|a@x||1", "Anna Berg|b@x||1"),
            ("||anna@x|1", "||carl@x|1"),
            ("||team@x|1", "||team@x|2"),
            ("|a@x||1", "|a@x||2"),
        ] {
            assert!(!row(before).is_proved_by(&row(after)), "{before} and {after}");
        }
    }
}
