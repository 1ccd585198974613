//! Refuses a change of the user list by which the last administrator would remove or block her own person.

use lyncpin_admin::auth::identity::Identity;
use lyncpin_admin::backend::ApiError;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::ListedUser;

use crate::feature::Users;
use crate::identity::Description;

/// `before`: `None` if the entry is new. `after`: `None` if it is removed.
pub(super) fn check_own_entry(
    users: &Users,
    sender: &Identity,
    before: Option<&ListedUser>,
    after: Option<&ListedUser>,
) -> Result<(), ApiError> {
    let ends = match (before, after) {
        (Some(before), Some(after)) if Description::from(before).is_another_person_by_name(&after.into()) => {
            Some(before)
        }
        (_, Some(after)) if after.appearance.licensed => None,
        _ => before.or(after),
    };
    let Some(ending) = ends else { return Ok(()) };
    let list = users.list.in_use();
    let mut lines = list.user_index.appearances_of(&ending.appearance.sip);
    // A new entry overrides all lines of other sources.
    if before.is_some() && lines.any(|other| other.licensed && other.line != ending.appearance.line) {
        return Ok(());
    }
    users.register().check_administrators(sender, &|address| *address == Address::of(&ending.appearance.sip))
}
