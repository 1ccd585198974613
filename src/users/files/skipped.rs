//! Skips the rows whose phone cannot be used, so that the other rows apply. A listed person keeps the present phone.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::config::{Problem, Severity};
use lyncpin_proto::machine::directory::{Appearance, user_hash};
use lyncpin_proto::text::plural::counted;

use super::file_users::FileUsers;
use super::row::Row;
use super::spreadsheet::is_error_value;
use crate::identity::Description;

/// Skipped rows that are named with their cells. More would displace the other warnings.
const NAMED_MAX: usize = 20;

/// Takes these rows out, and returns them. Adds warnings that count and name them.
pub(super) fn take(rows: &mut Vec<Row>, problems: &mut Vec<Problem>) -> Vec<Row> {
    let mut skipped = Vec::from_iter(rows.extract_if(.., |row| row.unusable_phone().is_some()));
    let Some(first) = skipped.first() else { return skipped };
    let named = skipped.iter().take(NAMED_MAX).filter_map(Row::unusable_phone);
    problems.extend(named.map(|problem| Problem { severity: Severity::Warning, ..problem }));
    let warning = Problem::warning("rows_skipped", "")
        .value(counted(skipped.len(), "row"))
        .allowed("rows whose phone cannot be used are skipped, first this one")
        .remedy("a listed person keeps the present phone; to take it away, empty the cell and replace the list");
    problems.push(first.locate(warning, None));

    // The text in the phone's cell often fills further cells, and must not count as a key.
    for Row { appearance, person, .. } in &mut skipped {
        for cell in [&mut person.name, &mut person.mail] {
            if is_error_value(cell) || *cell == appearance.device {
                cell.clear();
            }
        }
    }
    skipped
}

/// Gives the people of the `skipped` rows of a users file their `previous` entries, unless a row has that phone.
pub(super) fn keep_entries(rows: &mut Vec<Row>, skipped: &[Row], previous: &FileUsers) {
    let skipped = BTreeMap::from_iter(skipped.iter().map(|row| (user_hash(&row.appearance.sip), row)));
    let mut stated = BTreeSet::new();
    for Row { appearance, .. } in rows.iter() {
        let user = user_hash(&appearance.sip);
        if skipped.contains_key(&user) {
            stated.insert((user, appearance.device.to_lowercase()));
        }
    }
    for (at, entry) in previous.directory.iter().enumerate() {
        let user = user_hash(entry.sip);
        let Some(row) = skipped.get(&user) else { continue };
        let appearance = Appearance { licensed: entry.licensed && row.appearance.licensed, ..entry.into() };
        let kept = Row {
            appearance,
            person: previous.people.get(at),
            employee_id: previous.employee_id(at),
            ..(*row).clone()
        };
        // A successor at the same address inherits no phone.
        if describe(&kept).shared_key(&describe(row)).is_some()
            && !stated.contains(&(user, entry.device.to_lowercase()))
        {
            rows.push(kept);
        }
    }
}

fn describe(row: &Row) -> Description {
    Description { employee_id: row.employee_id.clone(), ..Description::new(&row.appearance, &row.person) }
}
