//! One entry of the history, and how entries are selected.

use std::cell::RefCell;

use lyncpin_core::people::generated_address::any_text_has;
use lyncpin_core::people::phone_book::Search;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::people::{Lookup, Tenure};

/// The subject of an entry. `other` is known to newer versions only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = HistoryKind)]
pub enum Kind {
    /// A sign-in was refused.
    Refusal,
    /// A session began or ended.
    Session,
    /// A phone call ended, or a user's command for the phone failed.
    Call,
    /// Sessions moved to another node.
    Takeover,
    /// A node started or stopped, was lost or is back.
    Node,
    /// A link to a phone system was lost or is back.
    Link,
    /// An administrator changed something.
    Change,
    /// Known to newer versions only.
    #[default]
    #[serde(other)]
    Other,
}

impl Kind {
    pub const ALL: [Self; 7] =
        [Self::Refusal, Self::Session, Self::Call, Self::Takeover, Self::Node, Self::Link, Self::Change];

    pub fn name(self) -> &'static str {
        match self {
            Self::Refusal => "refusal",
            Self::Session => "session",
            Self::Call => "call",
            Self::Takeover => "takeover",
            Self::Node => "node",
            Self::Link => "link",
            Self::Change => "change",
            Self::Other => "other",
        }
    }
}

/// An entry of the history, as in the files: a field without content is left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Entry {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    pub kind: Kind,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_problem: bool,
    /// The SIP address of the user concerned.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
    /// The user's name at that time. Older entries have none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user_name: String,
    /// The pair's time at which the call or the session began. The entry is about the person who had `user` then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub began_ms: Option<u64>,
    /// The address that the person has now. Only [`History::follow_people`](super::History::follow_people) sets it.
    #[serde(skip)]
    pub present_user: String,
    /// The administrator.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub by: String,
    /// The user's phone.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub device: String,
    /// The other party of a call, or the line that was requested.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub number: String,
    /// The name of the number's holder, by the phone book at that time. For calls only if unmasked numbers are stored.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The event, in plain words and without numbers.
    #[serde(rename = "says", skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// A stable name: `line_unknown`, `signed_out`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Names an event that several nodes may record, such as a call. A user's entries with the same id are shown once.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub id: String,
}

impl Entry {
    /// The reason if a phone system refuses to monitor a user's phone.
    pub(crate) const PHONE_REFUSED: &str = "phone_refused";

    /// The reason if another machine stops answering, or answers again.
    pub const MACHINE_CONTACT: &str = "machine_contact";
    /// The stored mark of an orderly stop. Its entry has no reason, so this word must not change.
    pub(crate) const STOPPED: &str = "stopped";

    pub fn new(kind: Kind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), ..Self::default() }
    }

    pub fn problem(kind: Kind, message: impl Into<String>) -> Self {
        Self { is_problem: true, ..Self::new(kind, message) }
    }

    pub fn is_stop(&self) -> bool {
        self.message == Self::STOPPED
    }
}

/// Selects entries. The default selects all of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Query {
    /// Part of a user, an administrator or a phone, or words of a name. In lower case.
    pub like: String,
    /// Empty: all kinds.
    pub kinds: Vec<Kind>,
    pub since_ms: u64,
    pub until_ms: u64,
    /// Number of entries, the newest first.
    pub max: usize,
}

impl Default for Query {
    fn default() -> Self {
        Self { like: String::new(), kinds: Vec::new(), since_ms: 0, until_ms: u64::MAX, max: usize::MAX }
    }
}

/// One search. It finds a name as the phone book does: by its words in any order, and without accents.
pub(super) struct Filter {
    pub query: Query,
    /// `None`: the text is an address.
    pub names: Option<Search>,
    pub people: RefCell<Lookup>,
}

impl Filter {
    pub fn new(query: Query, people: Lookup) -> Self {
        let may_be_name = !query.like.contains('@');
        Self { names: may_be_name.then(|| Search::new(&query.like)), people: RefCell::new(people), query }
    }

    pub fn has_kind(&self, kind: Kind) -> bool {
        self.query.kinds.is_empty() || self.query.kinds.contains(&kind)
    }

    pub fn fits(&self, entry: &Entry) -> bool {
        let Query { like, since_ms, until_ms, .. } = &self.query;
        if !(*since_ms..=*until_ms).contains(&entry.at_ms) || !self.has_kind(entry.kind) {
            return false;
        }
        like.is_empty()
            || self.finds_text([&entry.user, &entry.by, &entry.device])
            || self.finds_name(&entry.user_name)
            || self.finds_name(&entry.name)
            || (self.finds_person_at(&entry.user)
                && self.people.borrow_mut().person_of(entry).is_some_and(|person| self.finds_person(&person)))
    }

    fn finds_text(&self, texts: [&str; 3]) -> bool {
        texts.iter().any(|text| any_text_has(&text.to_lowercase(), &self.query.like))
    }

    fn finds_name(&self, name: &str) -> bool {
        self.names.as_ref().is_some_and(|names| names.finds_name(name))
    }

    fn finds_person(&self, person: &Tenure) -> bool {
        any_text_has(&person.user, &self.query.like) || self.finds_name(&person.name)
    }

    /// Whether a person fits who has had this address at any time.
    pub fn finds_person_at(&self, user: &str) -> bool {
        self.people.borrow_mut().tenures(user).iter().any(|person| self.finds_person(person))
    }
}
