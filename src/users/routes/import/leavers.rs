//! Applies the remembered [`Leavers`] to the rows of an import.

use std::collections::BTreeMap;

use lyncpin_proto::config::Diagnostic;

use super::plan::{PresentList, Terms};
use crate::files::ImportedRow;
use crate::identity::{Description, Key, Resemblances};
use crate::leavers::{Leavers, still_out};

/// Disables the rows that state no status, and whose people were marked as having left by an import or the users
/// file. Returns the leavers of the imports after this one, if they change.
pub(super) fn keep_out(
    list: &PresentList,
    rows: &mut [ImportedRow],
    terms: Terms<'_>,
    diagnostics: &mut Vec<Diagnostic>,
) -> Option<Leavers> {
    let stored = &list.stored;
    let former = stored.leavers();
    let has_left = |row: &Description| former.has(row) || terms.users.is_some_and(|users| users.file.has_leaver(row));
    let out = rows_of_leavers(list, rows, has_left);
    if let Some((first, person)) = out.first_key_value() {
        diagnostics.push(still_out(out.len(), person).at(rows[*first].line));
    }
    for at in out.into_keys() {
        rows[at].is_disabled = true;
    }

    let mut next = if terms.replace { Leavers::default() } else { former.clone() };
    next.update(
        rows.iter().filter(|row| row.is_disabled).map(ImportedRow::describe),
        rows.iter().filter(|row| !row.is_disabled && !row.is_skipped()).map(ImportedRow::describe),
    );
    (next != former).then_some(next)
}

/// By their positions. A person whom an administrator has added again is no leaver.
fn rows_of_leavers(
    list: &PresentList,
    rows: &[ImportedRow],
    has_left: impl Fn(&Description) -> bool,
) -> BTreeMap<usize, Description> {
    let unstated = rows.iter().enumerate().filter(|(_, row)| row.absent.status && !row.is_disabled);
    let mut found =
        BTreeMap::from_iter(unstated.map(|(at, row)| (at, row.describe())).filter(|(_, row)| has_left(row)));
    if found.is_empty() {
        return found;
    }
    let similar = Resemblances::new(found.clone().into_iter());
    for listed in list.entries().map(|entry| entry.description()) {
        for at in similar.find(&listed) {
            // A leaver may have a listed namesake, so a name needs the phone beside it.
            let is_listed = found.get(&at).is_some_and(|row| {
                listed.shared_key(row).is_some_and(|key| key != Key::Name || listed.shares_phone(row))
            });
            if is_listed {
                found.remove(&at);
            }
        }
    }
    found
}
