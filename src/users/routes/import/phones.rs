//! Compares the rows of an import with the user list by their phones.

use std::collections::{BTreeMap, BTreeSet};

use crate::admin::backend::Backend;
use crate::config::Problem;
use crate::machine::directory::user_hash;
use crate::machine::user_list::{ListedUser, Source};
use crate::users::files::{ImportedRow, is_generated};

/// Gives a row without an address that of the listed user with the same phone and name, so that it adds no copy.
pub(super) fn identify(backend: &dyn Backend, rows: &mut [ImportedRow]) {
    let key = |user: &ListedUser| (user.appearance.phone_hash(), user.person.name.to_lowercase());
    let unknown = rows.iter().enumerate().filter(|(_, row)| is_generated(&row.user.appearance.sip));
    let mut unknown: BTreeMap<_, usize> = unknown.map(|(at, row)| (key(&row.user), at)).collect();
    if unknown.is_empty() {
        return;
    }
    backend.visit_users(&mut |_, entry| {
        if let Some(at) = unknown.remove(&key(&entry)) {
            rows[at].user.appearance.sip = entry.appearance.sip;
        }
    });
}

/// Warns of rows whose phone has another user after the import. `replace`: other entered users are removed.
pub(super) fn shared(backend: &dyn Backend, rows: &[ImportedRow], replace: bool, warnings_max: usize) -> Vec<Problem> {
    let user_of = |user: &ListedUser| user_hash(&user.appearance.sip);
    let mut warnings = Vec::new();
    let mut warn = |row: &ImportedRow, other: &ListedUser| {
        if warnings.len() < warnings_max {
            let warning = Problem::warning("station_shared", "device").at(row.line).value(&row.user.appearance.device);
            warnings.push(warning.allowed(other.shares_phone()).remedy("if they do not share it, correct one of them"));
        }
    };
    let mut phones: BTreeMap<u64, &ImportedRow> = BTreeMap::new();
    for row in rows {
        let first = phones.entry(row.user.appearance.phone_hash()).or_insert(row);
        if user_of(&first.user) != user_of(&row.user) {
            warn(row, &first.user);
        }
    }
    let imported: BTreeSet<_> = rows.iter().map(|row| user_of(&row.user)).collect();
    backend.visit_users(&mut |source, entry| {
        let is_replaced = (replace && source == Source::Entered) || imported.contains(&user_of(&entry));
        if !is_replaced && let Some(row) = phones.remove(&entry.appearance.phone_hash()) {
            warn(row, &entry);
        }
    });
    warnings
}
