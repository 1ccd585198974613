//! Compares the rows of an import with the user list by their phones.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_admin::backend::Backend;
use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use lyncpin_proto::text::plural::listed;

use crate::files::{ImportedRow, is_generated};

/// Accounts that one warning names.
const NAMED_MAX: usize = 20;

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
    recognise_corrections(backend, rows, unknown.into_values().collect());
}

/// Gives each of the `unknown` rows the address of the entered person whose name or phone it corrects. If a row and a
/// person do not fit only each other, the row is a new person.
fn recognise_corrections(backend: &dyn Backend, rows: &mut [ImportedRow], mut unknown: BTreeSet<usize>) {
    let mut by_trait: BTreeMap<Trait, Vec<usize>> = BTreeMap::new();
    for at in &unknown {
        traits(&rows[*at].user).for_each(|one| by_trait.entry(one).or_default().push(*at));
    }
    let imported: BTreeMap<_, usize> =
        rows.iter().enumerate().map(|(at, row)| (user_hash(&row.user.appearance.sip), at)).collect();
    let mut fitting: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    backend.visit_users(&mut |source, entry| {
        if let Some(at) = imported.get(&user_hash(&entry.appearance.sip)) {
            unknown.remove(at);
        } else if source == Source::Entered {
            let similar =
                traits(&entry).filter_map(|one| by_trait.get(&one)).filter(|rows| rows.len() <= NAMED_MAX).flatten();
            for at in similar.filter(|at| is_correction(&entry, &rows[**at].user)) {
                fitting.entry(entry.appearance.sip.clone()).or_default().insert(*at);
            }
        }
    });
    let mut people: BTreeMap<usize, Vec<(&String, usize)>> = BTreeMap::new();
    for (address, fits) in &fitting {
        fits.intersection(&unknown).for_each(|at| people.entry(*at).or_default().push((address, fits.len())));
    }
    for (at, people) in people {
        if let [(address, 1)] = people[..] {
            rows[at].user.appearance.sip.clone_from(address);
        }
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Trait {
    Name(String),
    Mail(String),
    Phone(u64),
}

fn traits(user: &ListedUser) -> impl Iterator<Item = Trait> + use<> {
    let filled = |text: &String| Some(text.to_lowercase()).filter(|text| !text.is_empty());
    let phone = Trait::Phone(user.appearance.phone_hash());
    filled(&user.person.name)
        .map(Trait::Name)
        .into_iter()
        .chain(filled(&user.person.mail).map(Trait::Mail))
        .chain([phone])
}

/// For a row that has one of the entry's traits. A mail address or a phone alone proves nothing, because both pass to a
/// successor. So the name must be the same except for one letter, or begin with the same word if the mail is the same.
fn is_correction(entry: &ListedUser, row: &ListedUser) -> bool {
    let [before, after] = [entry, row].map(|user| user.person.name.to_lowercase());
    let [mail, new_mail] = [entry, row].map(|user| user.person.mail.to_lowercase());
    if before.is_empty() || (!mail.is_empty() && !new_mail.is_empty() && mail != new_mail) {
        return false;
    }
    // In "Room 1" and "Room 2", one sign is the whole difference.
    let digits = |name: &str| name.replace(|c: char| !c.is_numeric(), "");
    let is_respelt =
        before.chars().count() > 5 && strsim::osa_distance(&before, &after) <= 1 && digits(&before) == digits(&after);
    let has_new_surname = !mail.is_empty()
        && mail == new_mail
        && !before.contains(',')
        && before.split(' ').next() == after.split(' ').next();
    before == after || is_respelt || has_new_surname
}

/// Warns of the accounts that end if the import replaces the entered users.
pub(super) fn ending_accounts(backend: &dyn Backend, rows: &[ImportedRow]) -> Option<Problem> {
    let book = backend.accounts().ok()?.load().ok()?;
    let mut staying: BTreeSet<_> = rows.iter().map(|row| user_hash(&row.user.appearance.sip)).collect();
    let mut entered = BTreeSet::new();
    backend.visit_users(&mut |source, entry| {
        let users = if source == Source::Entered { &mut entered } else { &mut staying };
        users.insert(user_hash(&entry.appearance.sip));
    });
    let is_removed = |user: &String| entered.contains(&user_hash(user)) && !staying.contains(&user_hash(user));
    let ending = book.accounts().iter().filter(|account| account.user.as_ref().is_some_and(is_removed));
    let mut names: Vec<String> = ending.map(|account| account.name.clone()).collect();
    if names.len() > NAMED_MAX {
        let more = names.split_off(NAMED_MAX).len();
        names.push(format!("{more} more"));
    }
    let warning = Problem::warning("accounts_end", "entry");
    let warning = warning
        .allowed(format!("these accounts lose their person, with all tokens and recent calls: {}", listed(&names)));
    (!names.is_empty()).then(|| warning.remedy("if one of these people stays, correct the entry under Users first"))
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
