//! Whether the new rows of a source are the present people.
//!
//! `comparison` has the one rule, for imports, the users file and Active Directory. If many people lose their keys at
//! once, each gets a [`Question`], and [`crate::waiting`] keeps their new rows out of the list until the answer.

mod comparison;
mod description;
mod kind;
mod misplaced;
mod misreading;
mod name_words;
mod question;
mod view;

use futures_util::future::BoxFuture;
use lyncpin_admin::NotDone;

pub use self::comparison::{Comparison, Extent, MatchResult, Person, Rows, Stake, WithoutRow, compare};
pub use self::description::{Description, Key, Resemblances};
pub use self::kind::Kind;
pub use self::misplaced::remove_misplaced_ids;
pub(crate) use self::misreading::are_readings_of_one_name;
pub use self::question::{Answer, AnswerError, Answers, Question, WaitingRows};
pub(crate) use self::view::first_names;
pub use self::view::{AnsweredView, CandidateView, GroupView, QuestionView, QuestionsView, held_back, summary};
use crate::routes::import::{Plan, PresentList};

/// The register of people, as the sources need it.
pub trait PeopleRegister: Send + Sync {
    /// The list, with the stakes that the last review has found.
    fn present_list(&self) -> PresentList;

    /// Compares the register with the sources, and notes the people who have just got an account or a call.
    fn update(&self) -> BoxFuture<'_, Result<(), NotDone>>;

    /// Stores the rows of an import, and the questions about those that are held back.
    fn import(&self, plan: Plan) -> BoxFuture<'_, Result<(), NotDone>>;
}
