//! Users as their sources have them, and their merge into one list.

use std::cmp::Ordering;
use std::hash::{DefaultHasher, Hash, Hasher};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::appearance::{Appearance, Fault, address_of_record};
use super::text_rows::TextRows;
use super::user_index::{USERS_MAX, user_hash};
use crate::numbers::tel::Tel;

/// Where an entry comes from. If several sources have the same user, the first one of this list counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = UserSource)]
pub enum Source {
    /// An administrator entered it on the page, through the API or by an import.
    #[serde(rename = "entered")]
    Manual,
    /// `[[user]]` and `[users] file`.
    File,
    ActiveDirectory,
}

/// One user's right to one line on one device, and the person behind it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ListedUser {
    /// Identifies the entry in its source: the objectGUID in Active Directory. It does not change when the user
    /// gets another name or number.
    pub id: String,
    pub appearance: Appearance,
    #[serde(default)]
    pub person: Person,
}

impl ListedUser {
    /// The name, or else the address.
    pub fn label(&self) -> &str {
        if self.person.name.is_empty() { &self.appearance.sip } else { &self.person.name }
    }

    /// The warning for another user who gets this user's phone.
    pub fn shares_phone(&self) -> String {
        format!("{} has this phone too, and only one person can be signed in at a phone", self.label())
    }
}

/// Longest field of a person.
pub const PERSON_CHARS_MAX: usize = 128;

/// A person in the phone book. Every field may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Person {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub department: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mail: String,
    /// A user's mobile number, as it is written. The phone book lists it among the numbers.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mobile: String,
}

impl Person {
    /// All but the mobile number.
    pub fn texts(&self) -> [&str; 4] {
        [&self.name, &self.department, &self.title, &self.mail]
    }

    /// Reads a person from [`Person::texts`].
    pub fn of_texts<'t>(texts: &mut impl Iterator<Item = &'t str>) -> Self {
        let mut next = || texts.next().unwrap_or_default().to_owned();
        Self { name: next(), department: next(), title: next(), mail: next(), mobile: String::new() }
    }
}

/// The people behind the entries of a users file, in the same order. Takes no memory if the file has no names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct People(TextRows);

impl People {
    pub fn new<'p>(people: impl IntoIterator<Item = &'p Person>) -> Self {
        Self::with_employee_ids(people.into_iter().map(|person| (person, None)))
    }

    pub fn with_employee_ids<'p>(people: impl IntoIterator<Item = (&'p Person, Option<&'p str>)>) -> Self {
        let mut rows = TextRows::default();
        let mut is_any_known = false;
        for (person, employee_id) in people {
            is_any_known |= *person != Person::default() || employee_id.is_some();
            let mobile = Some(person.mobile.as_str()).filter(|mobile| !mobile.is_empty());
            rows.push(person.texts().into_iter().chain(employee_id.or(mobile.map(|_| ""))).chain(mobile));
        }
        rows.shrink_to_fit();
        if is_any_known { Self(rows) } else { Self::default() }
    }

    /// The texts of one person, then the employee id and the mobile number, as far as the file has them.
    /// `None`: nothing is known.
    pub fn texts(&self, row: usize) -> Option<impl Iterator<Item = &str>> {
        if self.0.fields(row).all(str::is_empty) {
            return None;
        }
        Some(self.0.fields(row))
    }

    pub fn get(&self, row: usize) -> Person {
        let mut fields = self.0.fields(row);
        let person = Person::of_texts(&mut fields);
        Person { mobile: fields.nth(1).unwrap_or_default().to_owned(), ..person }
    }
}

// Merges the users of several sources into one list. For each user, the first source that has a valid entry counts
// as a whole.

/// Conflicts that are kept with their texts. A damaged source may have one for each entry.
pub const CONFLICTS_MAX: usize = 10_000;
/// Bits of a place for the rank.
const RANK_BITS: u32 = 30;
/// Entries of one user that are compared by number. Beyond that, lines must be written the same.
const LINES_COMPARED_MAX: usize = 16;

/// An entry as a sign-in needs it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceEntry {
    pub source: Source,
    pub id: String,
    /// Position among the entries of its source that name the same device. If a device has several lines, the first
    /// one is its line.
    pub rank: u32,
    pub appearance: Appearance,
}

impl SourceEntry {
    /// Identifies the user: see [`user_hash`]. An entry without an address has a user of its own.
    pub fn user(&self) -> u64 {
        user_hash(&self.appearance.sip).unwrap_or_else(|| {
            let mut hasher = DefaultHasher::new();
            (self.source, &self.id).hash(&mut hasher);
            hasher.finish()
        })
    }

    /// For [`super::user_index::UserIndex::placed`]: the order of the list.
    pub fn place(&self) -> u32 {
        ((self.source as u32) << RANK_BITS) | self.rank.min((1 << RANK_BITS) - 1)
    }
}

/// An entry that is not in use, and the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    pub source: Source,
    pub id: String,
    /// See [`SourceEntry::user`].
    pub user: u64,
    pub why: Unused,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unused {
    Faulty(Fault),
    /// Another entry of the same source is the same.
    Repeated,
    /// This source counts first, and has another line or phone for the user.
    Overruled {
        by: Source,
    },
    /// The list is full.
    TooMany,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Merged {
    /// The entries in use. [`super::user_index::UserIndex::new`] accepts them.
    pub entries: Vec<SourceEntry>,
    /// By source and id; at most [`CONFLICTS_MAX`].
    pub conflicts: Vec<Conflict>,
    pub conflicts_count: usize,
}

/// The result does not depend on the order of `entries`.
pub fn merge(entries: Vec<SourceEntry>) -> Merged {
    let mut conflicts = Vec::new();
    let mut valid = Vec::with_capacity(entries.len());
    for entry in entries {
        match entry.appearance.faults().next() {
            Some(fault) => conflicts.push(conflict(&entry, Unused::Faulty(fault))),
            None => valid.push((user_key(&entry.appearance), entry)),
        }
    }
    valid.sort_unstable_by(|(user, entry), (other_user, other)| {
        user.cmp(other_user).then_with(|| by_line(entry, other)).then_with(|| by_rest(entry, other))
    });
    let mut used: Vec<SourceEntry> = Vec::with_capacity(valid.len());
    let (mut user, mut first) = (String::new(), 0);
    for (entry_user, entry) in valid {
        if entry_user != user {
            (user, first) = (entry_user, used.len());
        }
        match unused(&used[first..], &entry) {
            Some(Unused::Repeated) if entry.source != used[first].source => {}
            Some(reason) => conflicts.push(conflict(&entry, reason)),
            None => used.push(entry),
        }
    }
    // Stable, so that the entries of one rank keep the order of users.
    used.sort_by_key(|entry| (entry.source, entry.rank));
    if used.len() > USERS_MAX {
        conflicts.extend(used.drain(USERS_MAX..).map(|entry| conflict(&entry, Unused::TooMany)));
    }
    conflicts.sort_by(|one, other| (one.source, &one.id).cmp(&(other.source, &other.id)));
    let conflicts_count = conflicts.len();
    conflicts.truncate(CONFLICTS_MAX);
    Merged { entries: used, conflicts, conflicts_count }
}

/// Why an entry is not used beside those of the same user that are. `user_entries` is in the order of [`by_line`].
/// An entry that another source has, too, counts as repeated.
fn unused(user_entries: &[SourceEntry], entry: &SourceEntry) -> Option<Unused> {
    let first = user_entries.first()?;
    if first.source == entry.source {
        let last = user_entries.last()?;
        let is_repeated = by_line(last, entry).is_eq() && is_same_spelling(&last.appearance, &entry.appearance);
        return is_repeated.then_some(Unused::Repeated);
    }
    let is_same = |one: &SourceEntry| {
        let (one, other) = (&one.appearance, &entry.appearance);
        let lines = || Tel::parse(&one.line).ok().zip(Tel::parse(&other.line).ok());
        one.licensed == other.licensed
            && by_place(one, other).is_eq()
            && (one.line == other.line || lines().is_some_and(|(one, other)| one.is_same_line(&other)))
    };
    let same_source = SourceEntry { source: first.source, ..entry.clone() };
    let is_known = user_entries.iter().take(LINES_COMPARED_MAX).any(is_same)
        || user_entries.binary_search_by(|one| by_line(one, &same_source)).is_ok_and(|at| is_same(&user_entries[at]));
    Some(if is_known { Unused::Repeated } else { Unused::Overruled { by: first.source } })
}

fn conflict(entry: &SourceEntry, reason: Unused) -> Conflict {
    Conflict { source: entry.source, id: entry.id.clone(), user: entry.user(), why: reason }
}

/// Sources may write one user's address in different upper and lower case.
fn user_key(appearance: &Appearance) -> String {
    let (user, host) = address_of_record(&appearance.sip).unwrap_or_default();
    format!("{user}@{host}").to_lowercase()
}

/// Within one source, two users may differ in case alone.
fn is_same_spelling(one: &Appearance, other: &Appearance) -> bool {
    let user = |appearance: &Appearance| address_of_record(&appearance.sip).map(|(user, _)| user.to_owned());
    user(one) == user(other)
}

fn by_line(one: &SourceEntry, other: &SourceEntry) -> Ordering {
    let (a, b) = (&one.appearance, &other.appearance);
    one.source.cmp(&other.source).then_with(|| a.line.cmp(&b.line)).then_with(|| by_place(a, b))
}

fn by_place(one: &Appearance, other: &Appearance) -> Ordering {
    let folded = |text: &str| text.to_ascii_lowercase();
    let device = folded(&one.device).cmp(&folded(&other.device));
    device.then_with(|| (&one.partition, &one.system).cmp(&(&other.partition, &other.system)))
}

/// Makes the order complete. Of two entries that differ in nothing else, the licensed one counts.
fn by_rest(one: &SourceEntry, other: &SourceEntry) -> Ordering {
    let rest = |entry: &SourceEntry| (!entry.appearance.licensed, entry.rank);
    let user = |entry: &SourceEntry| address_of_record(&entry.appearance.sip).map(|(user, _)| user.to_owned());
    let texts = |entry: &SourceEntry| (entry.id.clone(), entry.appearance.sip.clone(), entry.appearance.device.clone());
    user(one).cmp(&user(other)).then_with(|| rest(one).cmp(&rest(other))).then_with(|| texts(one).cmp(&texts(other)))
}

impl Source {
    /// The source of an entry with this [`SourceEntry::place`].
    pub fn of_place(place: u32) -> Self {
        match place >> RANK_BITS {
            0 => Self::Manual,
            1 => Self::File,
            _ => Self::ActiveDirectory,
        }
    }

    /// The source's name within a sentence.
    pub fn name(self) -> &'static str {
        match self {
            Self::Manual => "the list of entered users",
            Self::File => "the users file",
            Self::ActiveDirectory => "Active Directory",
        }
    }
}

impl Conflict {
    pub fn problem(&self) -> String {
        match &self.why {
            Unused::Faulty(fault) => format!("the {} {fault}", fault.field().unwrap_or("entry")),
            Unused::Repeated => format!("{} has the same user, line and phone twice", self.source.name()),
            Unused::Overruled { by } => {
                format!("{} has another line or phone for this user, and counts first", by.name())
            }
            Unused::TooMany => format!("the list is full: it holds {USERS_MAX} users"),
        }
    }

    pub fn remedy(&self) -> String {
        match &self.why {
            Unused::Faulty(_) => format!("correct it in {}", self.source.name()),
            Unused::Repeated => "remove one of the two".to_owned(),
            Unused::Overruled { by } => {
                format!("if {} is right, remove the user from {}", self.source.name(), by.name())
            }
            Unused::TooMany => {
                "remove users who do not control a phone, or divide them between several pairs".to_owned()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;
    use crate::people::user_index::UserIndex;

    fn entry(source: Source, user: &str, device: &str) -> SourceEntry {
        let appearance = Appearance::new(format!("sip:{user}@contoso.com"), format!("tel:+1425555{device}"), device);
        SourceEntry { source, id: format!("{user} {device}"), rank: 0, appearance }
    }

    fn used(merged: &Merged) -> Vec<(Source, &str)> {
        merged.entries.iter().map(|entry| (entry.source, entry.id.as_str())).collect()
    }

    #[test]
    fn the_first_source_that_has_a_user_counts_as_a_whole() {
        use Source::*;
        let merged = merge(vec![
            entry(ActiveDirectory, "alice", "5101"),
            entry(ActiveDirectory, "alice", "5109"),
            entry(File, "Alice", "5102"),
            entry(File, "alice", "5103"),
            entry(Manual, "bob", "5104"),
            entry(File, "bob", "5104"),
            entry(ActiveDirectory, "carol", "5105"),
        ]);
        let expected =
            [(Manual, "bob 5104"), (File, "Alice 5102"), (File, "alice 5103"), (ActiveDirectory, "carol 5105")];
        assert_eq!(used(&merged), expected);
        let overruled = |id: &str| Conflict {
            source: ActiveDirectory,
            id: id.into(),
            user: entry(ActiveDirectory, "alice", "").user(),
            why: Unused::Overruled { by: File },
        };
        assert_eq!(merged.conflicts, [overruled("alice 5101"), overruled("alice 5109")], "bob is the same in both");
        assert_eq!(
            (merged.conflicts[0].problem(), merged.conflicts[0].remedy()),
            (
                "the users file has another line or phone for this user, and counts first".into(),
                "if Active Directory is right, remove the user from the users file".into()
            )
        );
    }

    #[test]
    fn a_faulty_or_repeated_entry_costs_only_itself() {
        let mut faulty = entry(Source::Manual, "alice", "5101");
        faulty.appearance.line = "5101".into();
        let mut repeated = entry(Source::File, "alice", "5101");
        repeated.id = "second".into();
        let merged = merge(vec![repeated, faulty, entry(Source::File, "alice", "5101")]);
        assert_eq!(used(&merged), [(Source::File, "alice 5101")]);
        let reason: Vec<&Unused> = merged.conflicts.iter().map(|conflict| &conflict.why).collect();
        assert_eq!(reason, [&Unused::Faulty(Fault::LineScheme), &Unused::Repeated]);
    }

    #[test]
    fn one_line_written_in_two_ways_is_no_conflict() {
        let mut other = entry(Source::ActiveDirectory, "alice", "5101");
        other.appearance.line = "TEL:+1-425-555-5101".into();
        let merged = merge(vec![other, entry(Source::File, "alice", "5101")]);
        assert_eq!((merged.entries.len(), merged.conflicts), (1, vec![]));
    }

    type DrawnFields = (usize, usize, usize, usize, bool);

    fn drawn((n, (source, user, device, line, licensed)): (usize, &DrawnFields)) -> SourceEntry {
        let source = [Source::Manual, Source::File, Source::ActiveDirectory][*source];
        let sip = ["sip:alice@contoso.com", "sip:Alice@contoso.com", "sip:bob@CONTOSO.com", "carol"][*user];
        let device = ["5101", "SEP1", "sep1", ""][*device];
        let mut appearance =
            Appearance::new(sip, ["tel:+14255550101", "tel:+1 425 555 0101", "tel:5102"][*line], device);
        appearance.licensed = *licensed;
        SourceEntry { source, id: n.to_string(), rank: (n % 2) as u32, appearance }
    }

    proptest! {
        #[test]
        fn the_result_does_not_depend_on_the_order_and_no_user_is_lost(
            entries in proptest::collection::vec((0..3_usize, 0..4_usize, 0..4_usize, 0..3_usize, any::<bool>()), 0..12),
            turn in 0..12_usize,
        ) {
            let entries: Vec<SourceEntry> = entries.iter().enumerate().map(drawn).collect();
            let merged = merge(entries.clone());
            let mut other = entries.clone();
            other.rotate_left(turn % entries.len().max(1));
            other.reverse();
            prop_assert_eq!(&merge(other), &merged);
            let valid = entries.iter().filter(|entry| entry.appearance.faults().next().is_none());
            let users: BTreeSet<String> = valid.map(|entry| user_key(&entry.appearance)).collect();
            let served: BTreeSet<String> = merged.entries.iter().map(|entry| user_key(&entry.appearance)).collect();
            prop_assert_eq!(users, served);
            let user_list = UserIndex::new(merged.entries.iter().map(|entry| entry.appearance.clone()));
            prop_assert!(user_list.is_ok(), "{:?}", user_list.err());
        }
    }
}
