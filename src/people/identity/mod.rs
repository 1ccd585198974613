//! Whether the new rows of a source are the present people.
//!
//! `comparison` has the one rule, for imports, the users file and Active Directory. If many people lose their keys at
//! once, each gets an [`IdentityConflict`], and [`crate::user_list::held_back`] keeps their new rows out of the list until the answer.

mod comparison;
mod conflict;
mod description;
mod misplaced;
mod name_words;
mod view;

use std::collections::BTreeSet;

use futures_util::future::BoxFuture;
use lyncpin_core::people::person_id::Address;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::{ApiError, Done};

pub use self::comparison::{Comparison, Extent, InheritedData, MatchResult, Person, Rows, WithoutRow, compare};
pub use self::conflict::{Answer, AnswerError, Answers, IdentityConflict, Kind, WaitingRows};
pub(crate) use self::description::SHARING_MAX;
pub use self::description::{Description, Key, Resemblances};
pub use self::misplaced::remove_misplaced_ids;
pub(crate) use self::name_words::are_readings_of_one_name;
pub(crate) use self::view::first_names;
pub use self::view::{AnsweredView, CandidateView, GroupView, QuestionView, QuestionsView, held_back, summary};
use crate::user_list::import::{Plan, PresentList};

pub type EntryChange<'a> = BoxFuture<'a, Result<Done, ApiError>>;

/// The person registry, as the sources need it.
pub trait RegistryAccess: Send + Sync {
    /// The list, with the stakes that the last review has found.
    fn present_list(&self) -> PresentList;

    /// Compares the registry with the sources, and notes the people who have just got an account or a call.
    fn update(&self) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Stores the rows of an import, and the questions about those that are held back.
    fn import(&self, plan: Plan) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Carries out the change of one entered user, and updates that person. `removed`: the entry's id, if it is removed.
    fn change_entry<'a>(&'a self, removed: Option<&'a str>, change: EntryChange<'a>) -> EntryChange<'a>;

    /// The id of the person who has this address now.
    fn person_id(&self, address: &Address) -> Option<String>;

    /// The names of the local accounts of the people with these hashes of their addresses.
    fn account_names(&self, users: &BTreeSet<u64>) -> Vec<String>;

    /// Refuses a change of the list after which no local account could sign in as an administrator.
    fn check_administrators(&self, sender: &Identity, loses_access: &dyn Fn(&Address) -> bool) -> Result<(), ApiError>;
}
