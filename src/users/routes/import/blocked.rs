//! Keeps the block of a person whom an import removes, so that a later row without `licensed` does not lift it.
//!
//! The people are stored as hashes, like the [`Leavers`]. Once a person is listed again, the entry has the block.

use std::collections::BTreeSet;

use lyncpin_proto::config::Diagnostic;
use lyncpin_proto::text::plural::counted;

use super::plan::{PresentList, key};
use crate::files::ImportedRow;
use crate::records::BLOCKED;
use crate::{Leavers, UserList, source_rows};

/// Blocks the rows that do not state `licensed`, and whose people were blocked when an import removed them.
pub(super) fn keep_blocked(list: &PresentList, rows: &mut [ImportedRow]) -> Option<Diagnostic> {
    let list = &list.stored;
    let blocked = without_listed(list, list.marks_under(BLOCKED));
    if blocked.is_empty() {
        return None;
    }
    let is_blocked = |row: &&mut ImportedRow| row.absent.licensed && !row.is_disabled && blocked.has(&row.describe());
    let mut found = Vec::from_iter(rows.iter_mut().filter(is_blocked));
    for row in &mut found {
        row.user.appearance.licensed = false;
        row.absent.licensed = false;
    }
    let first = found.first()?;
    let warning = Diagnostic::warning("still_blocked", "licensed")
        .at(first.line)
        .value(counted(found.len(), "row"))
        .allowed(format!("people who were blocked when they were removed stay so; the first is {}", first.describe()))
        .remedy("to end that, tick \"May sign in\" under Users, or write `true` in a column `licensed`");
    Some(warning)
}

/// The blocked people after an import, if they change. `removed`: the hashes of the addresses that it removes.
pub(super) fn blocked_after(list: &PresentList, removed: &BTreeSet<u64>) -> Option<Leavers> {
    let list = &list.stored;
    let former = list.marks_under(BLOCKED);
    let mut next = without_listed(list, former.clone());
    if !removed.is_empty() {
        let entries = || source_rows::manual_rows(list).filter(|entry| removed.contains(&key(&entry.user)));
        next.update(
            entries().filter(|entry| !entry.user.appearance.licensed).map(|entry| entry.description()),
            entries().filter(|entry| entry.user.appearance.licensed).map(|entry| entry.description()),
        );
    }
    (next != former).then_some(next)
}

fn without_listed(list: &UserList, mut blocked: Leavers) -> Leavers {
    blocked.update(std::iter::empty(), source_rows::manual_rows(list).map(|entry| entry.description()));
    blocked
}
