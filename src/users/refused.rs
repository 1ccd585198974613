//! Why a change to the list was not made.

use std::fmt;

use lyncpin_node::store::site::EditError;
use lyncpin_node::store::{CommitRefused, Unreadable};
use lyncpin_proto::machine::directory::{Fault, USERS_MAX};
use lyncpin_proto::machine::user_list::ListedUser;

/// Each text names the remedy.
#[derive(Debug, thiserror::Error)]
pub enum UserRefused {
    /// Nothing changed.
    #[error("nothing was changed: {}", listed(.0))]
    Faulty(Vec<FaultyUser>),
    #[error("the id of an entry has 1 to {} bytes and no control characters", super::entered::ID_BYTES_MAX)]
    Id,
    /// The change was made from an older state of the entry.
    #[error("another administrator has changed this user at {node} meanwhile: {}. Reload the entry and change it again", listed(.differences))]
    Changed { node: String, differences: Vec<Difference> },
    /// The removal was made from an older state of the entry.
    #[error(
        "another administrator has changed this user at {node} meanwhile, who has now {line} at the phone {device}. Reload the entry and remove it again if that is still right"
    )]
    ChangedBefore { node: String, line: String, device: String },
    #[error("another administrator has removed this user meanwhile. Add the user again if that was wrong")]
    Removed,
    #[error("this user was entered already at {node}, with {line} at the phone {device}. Change that entry")]
    Exists { node: String, line: String, device: String },
    #[error("the list holds {USERS_MAX} entered users. Remove some, or divide them between several pairs")]
    TooMany,
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    #[error("{}: {}", outcome(.0), .0)]
    Store(#[from] CommitRefused),
}

/// An entry of an import that cannot be used. `row`: from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultyUser {
    pub row: usize,
    pub sip: String,
    pub fault: Fault,
}

/// A field that differs between the stored entry and the one that was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    pub field: &'static str,
    pub stored: String,
    pub sent: String,
}

/// Entries that an error text names. The rest is counted.
const NAMED_MAX: usize = 5;

fn outcome(reason: &CommitRefused) -> &'static str {
    if reason.is_definite() { "nothing was changed" } else { "it is not known whether this was done; look at the list" }
}

fn listed(all: &[impl fmt::Display]) -> String {
    let named: Vec<String> = all.iter().take(NAMED_MAX).map(ToString::to_string).collect();
    let more = all.len().saturating_sub(NAMED_MAX);
    let more = if more > 0 { format!("; and {more} more") } else { String::new() };
    format!("{}{more}", named.join("; "))
}

impl fmt::Display for FaultyUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry {} ({:?}): its {} {}", self.row, self.sip, self.fault.field().unwrap_or("text"), self.fault)
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "its {} is {:?}, you sent {:?}", self.field, self.stored, self.sent)
    }
}

impl Difference {
    pub(super) fn between(stored: &ListedUser, sent: &ListedUser) -> Vec<Self> {
        let yes_or_no = |is_so: bool| if is_so { "yes" } else { "no" }.to_owned();
        let fields = |user: &ListedUser| {
            let appearance = user.appearance.clone();
            let person = user.person.clone();
            [
                ("address", appearance.sip),
                ("line", appearance.line),
                ("phone", appearance.device),
                ("partition", appearance.partition.unwrap_or_default()),
                ("phone system", appearance.system.unwrap_or_default()),
                ("licence", yes_or_no(appearance.licensed)),
                ("name", person.name),
                ("department", person.department),
                ("title", person.title),
                ("mail address", person.mail),
                ("mobile", person.mobile),
            ]
        };
        let both = fields(stored).into_iter().zip(fields(sent));
        both.filter(|((_, stored), (_, sent))| stored != sent)
            .map(|((field, stored), (_, sent))| Self { field, stored, sent })
            .collect()
    }
}

impl From<EditError<UserRefused>> for UserRefused {
    fn from(error: EditError<Self>) -> Self {
        match error {
            EditError::Rejected(reason) => reason,
            EditError::Unreadable(reason) => reason.into(),
            EditError::Store(reason) => reason.into(),
        }
    }
}
