//! The facts that the user list states about a person, and the key by which a row is that person.

use std::collections::BTreeSet;
use std::fmt;

use icu_normalizer::ComposingNormalizerBorrowed;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::{ListedUser, Person};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::are_readings_of_one_name;
use super::name_words::{are_incomparable, has_lost_letters_of, name_words, share_a_word};
use crate::files::is_no_name;

/// Names, mail addresses or phones in one description.
const FACTS_MAX: usize = 32;
/// A fact that more people share, such as a team's mail address, leads to none of them.
pub(crate) const SHARING_MAX: usize = 64;
/// A shorter name with one other letter is another name, such as Tim and Tom.
const MISSPELT_LETTERS_MIN: usize = 4;

/// The fact by which a row is a known person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    EmployeeId,
    Address,
    Mail,
    Name,
    /// One side states nothing else.
    Phone,
}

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
    pub(crate) fn new(entry: &Appearance, person: &Person) -> Self {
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

    /// These facts, with the earlier names if they state none. So a successor's name is still another one.
    #[must_use]
    pub fn or_names_of(mut self, earlier: &Self) -> Self {
        if self.names.is_empty() {
            self.names.clone_from(&earlier.names);
        }
        self
    }

    /// The key by which `row` is this person. The first one that both state decides. `None`: it is another person.
    pub fn shared_key(&self, row: &Self) -> Option<Key> {
        if self.is_another_person_by_name(row) {
            return None;
        }
        if self.employee_id.is_some() && row.employee_id.is_some() {
            return (self.employee_id == row.employee_id).then_some(Key::EmployeeId);
        }
        if self.address.is_some() && self.address == row.address {
            return Some(Key::Address);
        }
        if self.differs_in_address(row) {
            // Colleagues may share a mailbox, so it outweighs their SIP addresses only together with the name.
            return (overlap(&self.mails, &row.mails) && self.shares_name(row)).then_some(Key::Mail);
        }
        if self.differs_in_mail(row) {
            return None;
        }
        if self.shares_mail(row) {
            return Some(Key::Mail);
        }
        if self.shares_name(row) {
            return Some(Key::Name);
        }
        let is_only_a_phone =
            (self.lacks_addresses() && self.is_nameless()) || (row.lacks_addresses() && row.names.is_empty());
        (is_only_a_phone && self.shares_phone(row)).then_some(Key::Phone)
    }

    /// Whether the name of `row` outweighs every key. An entirely other name does. Without ids, so does a new name at a
    /// new phone, because a leaver's address often passes to a person with the same first name or surname.
    pub(crate) fn is_another_person_by_name(&self, row: &Self) -> bool {
        if !self.differs_in_name(row) {
            return false;
        }
        let has_ids = self.employee_id.is_some() && row.employee_id.is_some();
        let has_moved = !self.phones.is_empty() && !row.phones.is_empty() && !self.shares_phone(row);
        !self.has_similar_name(row) || (has_moved && !has_ids && !self.has_respelt_name(row))
    }

    /// Whether `row` has this person's name, perhaps in a corrected spelling, and no other id.
    pub(crate) fn may_be_corrected_by(&self, row: &Self) -> bool {
        (self.shares_name(row) || self.has_respelt_name(row)) && !self.differs_in_employee_id(row)
    }

    /// Whether `row` is this person, with no other name, at the same phone.
    pub fn is_repeated_by(&self, row: &Self) -> bool {
        self.shares_phone(row) && !self.differs_in_name(row) && self.shared_key(row).is_some()
    }

    pub fn has_entirely_other_name(&self, row: &Self) -> bool {
        self.differs_in_name(row) && !self.has_similar_name(row)
    }

    /// Whether the rows have entirely different names.
    pub fn has_several_people(&self) -> bool {
        self.names.array_windows().any(|[one, next]| !is_similar_name(one, next))
    }

    pub(super) fn is_contradicted_by(&self, row: &Self) -> bool {
        self.differs_in_name(row)
            || self.differs_in_address(row)
            || self.differs_in_mail(row)
            || self.differs_in_employee_id(row)
    }

    /// Like the other differences, it needs a value on both sides.
    pub(crate) fn differs_in_name(&self, row: &Self) -> bool {
        !self.is_nameless() && !row.names.is_empty() && !self.shares_name(row)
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

    pub(super) fn has_similar_name(&self, row: &Self) -> bool {
        row.names.iter().any(|name| self.names.iter().any(|own| is_similar_name(own, name)))
            || self.differs_only_in_script(row)
    }

    /// Whether the names cannot be compared, and the id, the addresses and the phone all stay.
    fn differs_only_in_script(&self, row: &Self) -> bool {
        let has_same_id = self.employee_id.is_some() && self.employee_id == row.employee_id;
        has_same_id
            && self.shares_phone(row)
            && !self.differs_in_mail(row)
            && !self.differs_in_address(row)
            && row.names.iter().any(|name| self.names.iter().any(|own| are_incomparable(own, name)))
    }

    pub(super) fn has_respelt_name(&self, row: &Self) -> bool {
        row.names.iter().any(|name| self.names.iter().any(|own| is_respelt(own, name)))
    }

    /// One source's SIP address may be another one's mail address.
    pub(crate) fn shares_mail(&self, other: &Self) -> bool {
        self.addresses().any(|one| other.addresses().any(|another| one == another))
    }

    /// In how many of name, mail address and phone the two agree.
    pub fn likeness(&self, other: &Self) -> usize {
        [self.shares_name(other), self.shares_mail(other), self.shares_phone(other)].into_iter().map(usize::from).sum()
    }

    pub fn shares_name(&self, other: &Self) -> bool {
        other.names.iter().any(|name| self.names.iter().any(|own| is_same_name(own, name)))
    }

    pub(crate) fn shares_phone(&self, other: &Self) -> bool {
        overlap(&self.phones, &other.phones)
    }

    /// A hash that is equal for rows of one file if they are one person, although they have no address.
    pub(crate) fn person_key(&self) -> u64 {
        let names: Vec<String> = self.names.iter().map(|name| comparable(name)).collect();
        let phones = (names.is_empty() || self.mails.is_empty()).then_some(&self.phones);
        fingerprint(format!("{names:?}{:?}{phones:?}", self.mails).as_bytes())
    }

    /// The hash of the name that is equal for `Anna Berg` and `BERG, Anna M.` `None`: there is no name.
    pub(crate) fn name_hash(&self) -> Option<u64> {
        self.names.first().map(|name| name_hash(name))
    }

    /// The hashes of the id and the addresses.
    pub(crate) fn key_hashes(&self) -> impl Iterator<Item = u64> {
        // An id may have the same digits as another person's extension.
        let id = self.employee_id.iter().map(|id| !fingerprint(id.as_bytes()));
        self.addresses().map(|address| fingerprint(address.as_bytes())).chain(id)
    }

    pub(crate) fn phone_hashes(&self) -> impl Iterator<Item = u64> {
        self.phones.iter().map(|phone| fingerprint(phone.as_bytes()))
    }

    /// `Phone 5101` is no name: the admin page enters it for an extension that has none. Nor is a stored `#N/A`.
    fn is_nameless(&self) -> bool {
        let is_label = |name: &str| name.strip_prefix("Phone ").is_some_and(|number| number.parse::<u64>().is_ok());
        self.names.iter().all(|name| is_label(name) || is_no_name(name))
    }

    fn lacks_addresses(&self) -> bool {
        self.lacks_address() && self.mails.is_empty()
    }

    fn lacks_address(&self) -> bool {
        self.address.as_ref().is_none_or(|address| is_generated(address.as_str()))
    }

    fn addresses(&self) -> impl Iterator<Item = &str> {
        self.address.iter().map(Address::as_str).chain(self.mails.iter().map(String::as_str))
    }

    pub(crate) fn hashes(&self) -> impl Iterator<Item = u64> {
        self.names.iter().map(|name| name_hash(name)).chain(self.key_hashes()).chain(self.phone_hashes())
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
pub(super) fn comparable(name: &str) -> String {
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

/// Whether two names are equal, one only adds middle initials (`Anna Berg` and `Berg, Anna M.`), or one was misread.
fn is_same_name(one: &str, other: &str) -> bool {
    if one == other {
        return true;
    }
    let [first, second] = [one, other].map(comparable);
    first == second
        || without_middle_initials(&first) == second
        || without_middle_initials(&second) == first
        || are_readings_of_one_name(one, other)
}

fn name_hash(name: &str) -> u64 {
    fingerprint(without_middle_initials(&comparable(name)).as_bytes())
}

/// Whether two names have a word in common, or differ only in their spelling.
fn is_similar_name(one: &str, other: &str) -> bool {
    let [first, second] = [one, other].map(name_words);
    share_a_word(one, other) || differs_in_one_letter(&first.concat(), &second.concat()) || is_respelt(one, other)
}

/// Whether each word of one name is in the other, with at most one other letter. A first name alone is in many names.
fn is_respelt(one: &str, other: &str) -> bool {
    if has_lost_letters_of(one, other) || has_lost_letters_of(other, one) {
        return true;
    }
    let mut names = [one, other].map(name_words);
    names.sort_by_key(Vec::len);
    let [short, long] = names;
    let is_spelling = |word: &str, other: &str| {
        word == other || (!word.contains(char::is_numeric) && differs_in_one_letter(word, other))
    };
    !short.is_empty()
        && short.len() >= long.len().min(2)
        && short.iter().all(|word| long.iter().any(|other| is_spelling(word, other)))
}

fn differs_in_one_letter(one: &str, other: &str) -> bool {
    one.chars().count().max(other.chars().count()) >= MISSPELT_LETTERS_MIN && strsim::osa_distance(one, other) <= 1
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
pub(super) fn is_initial(word: &str) -> bool {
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
    fn a_row_with_the_same_key_is_the_same_person() {
        for (before, after) in [
            ("Finn Berg|a@x||1", "Fynn Berg|a@x||1"),
            ("Finn|a@x||1", "Fynn|a@x||1"),
            ("Jose Garcia|a@x||1", "José García|a@x||1"),
            ("Anna Berg|a@x|berg@x|1", "Anna Roth|a@x|roth@x|1"),
            ("Anna Berg||m@x|1", "Anna Roth||m@x|1"),
            ("Anna Berg||a@x|1", "Anna Roth|a@x||1"),
            ("Jon Smyth|a@x||1", "John Smith|a@x||2"),
            ("Anna Berg|a@x||1", "Dr. Anna Berg-Roth|a@x||2"),
            ("J?rg M?ller|a@x||1", "Jörg Müller|a@x||2"),
            ("???? ??????|a@x||1", "Анна Орлова|a@x||1"),
            ("Phone 1|||1", "Anna Berg||m@x|1"),
            ("Müller|||1", "Müller|||2"),
            ("|a@x||1", "|a@x||2"),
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
            assert!(row(before).shared_key(&row(after)).is_some(), "{before} and {after}");
        }
    }

    /// Whether a new name is the same person, if the id and the phone stay.
    fn stays(before: &str, after: &str, mail: &str) -> bool {
        let with_id = |text: String| Description { employee_id: Some("7".into()), ..row(&text) };
        with_id(format!("{before}||m@x|1")).shared_key(&with_id(format!("{after}||{mail}|1"))).is_some()
    }

    #[test]
    fn particles_forms_of_address_and_remarks_are_no_shared_name() {
        for (before, after) in [
            ("Maria de la Cruz", "Pedro de la Vega"),
            ("Anna van Berg", "Vera van Stein"),
            ("Berg, Anna von", "Stein, Vera von"),
            ("Herr von Berg", "Herr von Stein"),
            ("Mrs Anna Berg", "Mrs Vera Stein"),
            ("John Berg Jr", "Paul Stein Jr"),
            ("Anna Berg, PhD", "Vera Stein, PhD"),
            ("Omar al-Hassan", "Karim al-Masri"),
            ("Nguyen Van An", "Tran Van Binh"),
            ("Anna Berg - Key Account Sales", "Vera Stein - Key Account Sales"),
            ("Anna Berg – Sales", "Vera Stein – Sales"),
            ("Anna Berg [Sales]", "Vera Stein [Sales]"),
            ("Sales - Anna Berg", "Sales - Vera Stein"),
            ("山田さん", "佐藤さん"),
        ] {
            assert!(!stays(before, after, "m@x"), "{before} and {after}");
        }
        for (before, after) in [
            ("Anna van Berg", "Anna de Vries"),
            ("Ben Berg", "Ben Roth"),
            ("Anna Herr", "Annie Herr"),
            ("Frau Berg", "Anna Berg"),
            ("Anna Berg - Sales", "Anna Roth - Support"),
            ("Sales - Anna Berg", "Support - Anna Berg"),
            ("Bob Miller", "Robert Miller"),
        ] {
            assert!(stays(before, after, "new@x"), "{before} and {after}");
        }
    }

    #[test]
    fn names_are_compared_without_spaces_and_in_another_script() {
        for (one, other, is_same) in [
            ("山田花子", "佐藤花子", true),
            ("山田 花子", "佐藤花子", true),
            ("佐々木花子", "佐藤花子", true),
            ("山田恵美子", "佐藤恵美子", true),
            ("Анна Орлова", "Anna Orlova", true),
            ("Юлия Щербакова", "Julia Schtscherbakowa", true),
            ("Νίκος Παπαδόπουλος", "Nikos Papadopoulos", true),
            ("山田花子", "Hanako Yamada", true),
            ("JSmith", "John Smith", true),
            ("smith.john", "John Smith", true),
            ("山田花子", "佐藤洋子", false),
            ("山田花子", "山田太郎", false),
            ("山田恵美子", "佐藤久美子", false),
            ("Анна Орлова", "Vera Stein", false),
            ("Анна Орлова", "Vera Sokolova", false),
            ("JSmith", "Tom Smith", false),
            ("JSmith", "John Stein", false),
        ] {
            assert_eq!([stays(one, other, "m@x"), stays(other, one, "m@x")], [is_same; 2], "{one} and {other}");
        }
        assert!(!stays("山田花子", "Vera Stein", "vera@x"));
        assert!(stays("#N/A", "Anna Berg", "m@x"));
    }

    #[test]
    fn a_row_with_another_key_or_an_entirely_different_name_is_another_person() {
        for (before, after) in [
            ("Dr. Anna M. Berg (Sales)|a@x|m@x|1", "Dr. Bert M. Ulm (Sales)|a@x|m@x|1"),
            ("Tim||m@x|1", "Tom||m@x|1"),
            ("Anna Berg|a@x|m@x|1", "Anna Weiss|a@x|m@x|2"),
            ("Tim Berg||m@x|1", "Tom Berg||m@x|2"),
            ("???? ??????|a@x||1", "Vera Steins|a@x||1"),
            ("Anna Berg|||1", "Phone 1|||1"),
            ("Anna Berg|a@x|team@x|1", "Vera Berg|v@x|team@x|1"),
            ("Müller|||1", "Muller|||1"),
            ("Room A|||1", "Room|||1"),
            ("Müller||petra@x|1", "Müller||jonas@x|1"),
            ("Anna Berg|a@x||1", "Anna Berg|b@x||1"),
            ("||anna@x|1", "||carl@x|1"),
            ("|||1", "|||2"),
        ] {
            assert_eq!(row(before).shared_key(&row(after)), None, "{before} and {after}");
        }
    }
}
