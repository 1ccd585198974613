//! Restores the open questions of imports, whose rows exist nowhere else.
//!
//! A question returns only together with its person, because it may have been answered otherwise. The review asks again
//! about the users file and Active Directory.

use lyncpin_node::store::{Record, part_of};
use lyncpin_users::identity::IdentityConflict;
use lyncpin_users::{UserList, UserRefused, waiting};

use crate::migration::held_import;
use crate::people::machine::State;
use crate::people::register::PersonRegistry;

/// Call it after the registry is restored, and before the users are.
pub(super) async fn restore_questions(
    list: &UserList,
    registry: &PersonRegistry,
    saved: &[Record],
) -> Result<(), UserRefused> {
    let mut conflicts = Vec::new();
    for record in saved {
        if let Ok(conflict) = part_of::<IdentityConflict, IdentityConflict>(record)
            && conflict.is_of_import()
            && registry.address_record(&conflict.address).person.state == State::Restored
        {
            conflicts.push(conflict);
        }
    }
    if conflicts.iter().any(|conflict| conflict.is_held_back) {
        held_import::restore(list, &registry.0, saved).await?;
    }
    waiting::add_conflicts(list, &[], &conflicts).await?;
    Ok(())
}
