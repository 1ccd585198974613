//! Compares the rows of an import with the user list by their phones.
//!
//! An account that loses its person and a phone with two users are warnings. Neither refuses the import.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_admin::AccountBook;
use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use lyncpin_proto::text::plural::listed;

use super::plan::Visit;
use crate::files::ImportedRow;

/// Accounts that one message names.
const NAMED_MAX: usize = 20;

/// Warns of the accounts that end if the import replaces the entered users.
/// `staying`: the hashes of the addresses whose people have a row.
pub(super) fn ending_accounts(
    visit: &Visit<'_>,
    book: &AccountBook,
    mut staying: BTreeSet<Option<u64>>,
) -> Option<Problem> {
    let mut entered = BTreeSet::new();
    visit(&mut |source, entry| {
        let users = if source == Source::Entered { &mut entered } else { &mut staying };
        users.insert(user_hash(&entry.appearance.sip));
    });

    let mut names = Vec::new();
    for account in book.accounts() {
        let Some(user) = &account.user else { continue };
        let user = user_hash(user);
        if entered.contains(&user) && !staying.contains(&user) {
            names.push(account.name.clone());
        }
    }
    if names.is_empty() {
        return None;
    }

    if names.len() > NAMED_MAX {
        let more = names.split_off(NAMED_MAX).len();
        names.push(format!("{more} more"));
    }
    let warning = Problem::warning("accounts_end", "entry");
    let warning = warning.allowed(format!("these accounts lose their person, and stop working: {}", listed(&names)));
    Some(warning.remedy("if one of these people stays, answer \"same person\", or import the row within a week"))
}

/// Warns of rows whose phone has another user after the import. `replace`: other entered users are removed.
pub(super) fn shared(visit: &Visit<'_>, rows: &[ImportedRow], replace: bool, warnings_max: usize) -> Vec<Problem> {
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
    visit(&mut |source, entry| {
        let is_replaced = (replace && source == Source::Entered) || imported.contains(&user_of(&entry));
        if !is_replaced && let Some(row) = phones.remove(&entry.appearance.phone_hash()) {
            warn(row, &entry);
        }
    });
    warnings
}
