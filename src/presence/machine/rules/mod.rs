//! The rules of presence: which status of the contact centre belongs to which presence in Lync, and for whom.
//!
//! ```text
//! profile (for whom) ─▶ configuration (in which state) ─▶ mappings (status ↔ availability)
//! ```
//!
//! The file has the elements and values that the guide of Genesys' Lync integration names.

mod read;
#[cfg(test)]
mod tests;

use std::ops::RangeInclusive;

use lyncpin_config::Diagnostic;
use lyncpin_core::people::centre::CentreStatus;
pub use lyncpin_core::people::centre::UserType;

pub use self::read::{RULES_BYTES_MAX, read};
use super::LyncPresence;

/// The rules without a file. They are also the example for administrators.
const BUILT_IN: &str = include_str!("../../../../deploy/presence.xml");

/// The `icStatus` of a mapping for all people whose phone is in a call, whatever their status.
const ON_PHONE: &str = "On Phone";
/// Lync shows this activity in the language of each reader: "In a call".
pub const CALL_TOKEN: &str = "on-the-phone";
const IN_QUEUE: &str = " (In Queue)";
/// Longest text that Lync shows beside a presence.
const TEXT_CHARS_MAX: usize = 64;

/// Where a person is logged in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UserState {
    #[default]
    LoggedOut,
    /// Signed in to Remote Call Control. Counts also if they use the contact centre's client, too.
    LoggedInToRcc,
    LoggedInToClient,
}

/// The person whom a decision is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Person {
    /// `alice@contoso.com`.
    pub address: String,
    /// The person's name in the contact centre; empty: none.
    pub user: String,
    pub kind: UserType,
    pub state: UserState,
}

/// A checked set of rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    profiles: Vec<Profile>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Profile {
    scope: Scope,
    /// Lowest `order` first.
    configurations: Vec<Configuration>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Scope {
    /// All people of this type whom no custom profile names.
    Global(UserType),
    Custom(Vec<String>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Configuration {
    order: i32,
    conditions: Vec<Condition>,
    adds_in_queue: bool,
    mappings: Vec<Mapping>,
}

/// True if one of these is the person's.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Condition {
    State(Vec<UserState>),
    Type(Vec<UserType>),
}

/// A direction that is switched off, here or for the whole configuration, is `None`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Mapping {
    status: String,
    /// The availability that Lync shows for the status.
    to_lync: Option<u32>,
    /// The availabilities of Lync that set the status.
    to_centre: Option<RangeInclusive<u32>>,
}

impl Rules {
    /// The rules that apply if no file is configured.
    pub(crate) fn built_in() -> Self {
        read(BUILT_IN).expect("a test reads them").0
    }

    /// Whether the person is synchronised at all.
    pub(crate) fn apply_to(&self, person: &Person) -> bool {
        self.profile(person).is_some()
    }

    /// Whether a presence may ever be published for the person, in any of their states.
    pub(crate) fn may_publish_for(&self, person: &Person) -> bool {
        let mut configurations = self.profile(person).into_iter().flat_map(|profile| &profile.configurations);
        configurations.any(|configuration| configuration.mappings.iter().any(|mapping| mapping.to_lync.is_some()))
    }

    /// The presence in Lync for a call, or else for the status. `None`: no rule applies.
    pub fn to_lync(&self, person: &Person, status: &CentreStatus) -> Option<LyncPresence> {
        self.call(person, status).or_else(|| self.choice(person, status))
    }

    /// The phone state for a person who is in a call.
    pub(super) fn call(&self, person: &Person, status: &CentreStatus) -> Option<LyncPresence> {
        if !status.is_on_phone {
            return None;
        }
        let availability = self.configuration(person)?.availability(ON_PHONE)?;
        Some(LyncPresence { availability, text: String::new(), token: CALL_TOKEN.to_owned() })
    }

    /// Whether a configuration applies to the person in their present state.
    pub(super) fn are_active_for(&self, person: &Person) -> bool {
        self.configuration(person).is_some()
    }

    /// Whether a mapping publishes or sets this status.
    pub(super) fn cover(&self, person: &Person, status: &str) -> bool {
        let mut mappings = self.configuration(person).into_iter().flat_map(|configuration| &configuration.mappings);
        mappings.any(|one| is_same(&one.status, status) && (one.to_lync.is_some() || one.to_centre.is_some()))
    }

    /// The choice in Lync that stands for a status.
    pub(super) fn choice(&self, person: &Person, status: &CentreStatus) -> Option<LyncPresence> {
        let configuration = self.configuration(person)?;
        let availability = configuration.availability(&status.id)?;
        let displayed = if status.text.is_empty() { &status.id } else { &status.text };
        let in_queue = if configuration.adds_in_queue && status.is_in_queue { IN_QUEUE } else { "" };
        let text: String = displayed.chars().take(TEXT_CHARS_MAX - in_queue.len()).collect();
        Some(LyncPresence { availability, text: text + in_queue, token: String::new() })
    }

    /// The status to set for a presence in Lync. `None`: no rule applies.
    pub fn to_centre(&self, person: &Person, presence: &LyncPresence) -> Option<&str> {
        // Lync shows the call of the desk phone that it controls. The contact centre has that call itself.
        if person.state == UserState::LoggedInToRcc && presence.token == CALL_TOKEN {
            return None;
        }
        let is_in =
            |mapping: &&Mapping| mapping.to_centre.as_ref().is_some_and(|range| range.contains(&presence.availability));
        self.configuration(person)?.mappings.iter().find(is_in).map(|mapping| mapping.status.as_str())
    }

    /// The names of all statuses, for a comparison with those of the contact centre.
    pub fn statuses(&self) -> impl Iterator<Item = &str> {
        let configurations = self.profiles.iter().flat_map(|profile| &profile.configurations);
        let names = configurations.flat_map(|configuration| &configuration.mappings).map(|mapping| &*mapping.status);
        names.filter(|name| *name != ON_PHONE)
    }

    /// The statuses of the rules that are not among these.
    pub(crate) fn statuses_beyond<'r>(&'r self, existing: &'r [String]) -> impl Iterator<Item = &'r str> {
        self.statuses().filter(|status| !existing.iter().any(|existing| is_same(existing, status)))
    }

    fn profile(&self, person: &Person) -> Option<&Profile> {
        let names = |user: &String| is_same(user, &person.address) || is_same(user, &person.user);
        let custom = self.profiles.iter().find(|profile| match &profile.scope {
            Scope::Custom(users) => users.iter().any(names),
            Scope::Global(_) => false,
        });
        custom.or_else(|| self.profiles.iter().find(|profile| profile.scope == Scope::Global(person.kind)))
    }

    fn configuration(&self, person: &Person) -> Option<&Configuration> {
        let is_met = |condition: &Condition| match condition {
            Condition::State(states) => states.contains(&person.state),
            Condition::Type(types) => types.contains(&person.kind),
        };
        let mut configurations = self.profile(person)?.configurations.iter();
        configurations.find(|configuration| configuration.conditions.iter().all(is_met))
    }
}

impl Configuration {
    /// A status that is written the same comes before one that differs in upper and lower case.
    fn availability(&self, status: &str) -> Option<u32> {
        let to_lync = || self.mappings.iter().filter_map(|mapping| Some((&mapping.status, mapping.to_lync?)));
        let exact = to_lync().find(|(candidate, _)| *candidate == status);
        exact
            .or_else(|| to_lync().find(|(candidate, _)| is_same(candidate, status)))
            .map(|(_, availability)| availability)
    }
}

/// Compares names of statuses and users.
pub(super) fn is_same(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other) || (!one.is_ascii() && one.to_lowercase() == other.to_lowercase())
}

/// Warnings about the mappings of one configuration, each with the position of its mapping.
fn overlap_warnings(mappings: &[&Mapping]) -> Vec<(usize, Diagnostic)> {
    let mut found = Vec::new();
    for (at, mapping) in mappings.iter().enumerate() {
        let before = &mappings[..at];
        found.extend(overlap(mapping, before).map(|diagnostic| (at, diagnostic)));
        found.extend(repeated(mapping, before).map(|diagnostic| (at, diagnostic)));
        found.extend(ping_pong(mapping).map(|diagnostic| (at, diagnostic)));
    }
    found
}

/// An earlier mapping has some of the same presences of Lync, and counts for them.
fn overlap(mapping: &Mapping, before: &[&Mapping]) -> Option<Diagnostic> {
    let range = mapping.to_centre.as_ref()?;
    let shares = |other: &&&Mapping| {
        let other = other.to_centre.as_ref();
        other.is_some_and(|other| other.start() <= range.end() && range.start() <= other.end())
    };
    let first = before.iter().find(shares)?;
    let diagnostic = Diagnostic::warning("overlap", "presenceMapping").value(format!("{:?}", mapping.status));
    let allowed = format!("for some presences of Lync, {:?} comes first, so this status is not set", first.status);
    Some(diagnostic.allowed(allowed).remedy("write direction=\"OneWayToLync\" here, or separate the ranges"))
}

fn repeated(mapping: &Mapping, before: &[&Mapping]) -> Option<Diagnostic> {
    mapping.to_lync?;
    let is_it = |other: &&&Mapping| other.to_lync.is_some() && is_same(&other.status, &mapping.status);
    before.iter().find(is_it)?;
    let diagnostic = Diagnostic::warning("status_twice", "presenceMapping").value(format!("{:?}", mapping.status));
    let diagnostic = diagnostic.allowed("an earlier mapping has the presence for this status already");
    Some(diagnostic.remedy("write direction=\"OneWayToIc\" here, or remove one of the two"))
}

/// Lync would show a presence that stands for another status.
fn ping_pong(mapping: &Mapping) -> Option<Diagnostic> {
    let reported = mapping.to_lync?;
    let range = mapping.to_centre.as_ref()?;
    if range.contains(&reported) {
        return None;
    }
    let diagnostic = Diagnostic::warning("ping_pong", "lyncPresenceFromIc").value(reported.to_string());
    let start = range.start();
    let end = range.end();
    let diagnostic = diagnostic.allowed(format!("it is outside of {start} to {end}, which sets {:?}", mapping.status));
    Some(diagnostic.remedy("choose a number in this range, or write a direction of one way"))
}
