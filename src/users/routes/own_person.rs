//! Refuses a change of the user list by which the last administrator would remove or block her own person.

use lyncpin_admin::auth::identity::Identity;
use lyncpin_admin::backend::{Backend, NotDone};
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::ListedUser;

use crate::feature::Users;
use crate::identity::Description;

/// `loses_access`: whether the change removes or blocks the person at an address.
pub(super) fn check(
    backend: &dyn Backend,
    sender: &Identity,
    loses_access: impl Fn(&Address) -> bool,
) -> Result<(), NotDone> {
    if sender.proof.sign_in().is_none() {
        return Ok(());
    }
    keep_an_administrator(backend, sender, &*backend.accounts()?.load()?, loses_access)
}

/// The same for one entry. `before`: `None` if it is new. `after`: `None` if it is removed.
pub(super) fn check_entry(
    backend: &dyn Backend,
    sender: &Identity,
    before: Option<&ListedUser>,
    after: Option<&ListedUser>,
) -> Result<(), NotDone> {
    let ends = match (before, after) {
        (Some(before), Some(after)) if Description::from(before).is_another_person_by_name(&after.into()) => {
            Some(before)
        }
        (_, Some(after)) if after.appearance.licensed => None,
        _ => before.or(after),
    };
    let (Some(ending), Ok(users)) = (ends, backend.feature::<Users>()) else { return Ok(()) };
    let list = users.list.in_use();
    let mut lines = list.directory.appearances_of(&ending.appearance.sip);
    // A new entry overrides all lines of other sources.
    if before.is_some() && lines.any(|other| other.licensed && other.line != ending.appearance.line) {
        return Ok(());
    }
    check(backend, sender, |address| *address == Address::of(&ending.appearance.sip))
}
