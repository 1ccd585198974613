//! The texts and the facts by which rows are searched. It takes about 300 bytes for each row.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::people::generated_address::any_text_has;
use lyncpin_core::people::phone_book::{Search, sort_key};
use lyncpin_core::people::user_list::{ListedUser, Source};

use super::user_in;
use crate::identity::Description;
use crate::user_list::source_rows::SourceRow;
use crate::user_list::view::{UserColumn, digest_of};

const SEPARATOR: char = '\u{1f}';

#[derive(Default)]
pub(crate) struct Catalogue {
    /// In order of users.
    rows: Vec<RowSummary>,
    /// The hash of each fact, with a user who has it. Sorted.
    facts: Vec<(u64, u64)>,
}

/// A row as a list is searched and sorted by it.
pub(crate) struct RowSummary {
    /// See [`user_in`].
    pub user: u64,
    pub source: Source,
    pub id: Box<str>,
    /// `None`: it has no record.
    key: Option<Arc<str>>,
    /// The address, the line, the phone and the name, in lower case.
    texts: Box<str>,
    address_bytes: usize,
    name_key: Box<str>,
    /// Of all that an import compares.
    digest: u64,
}

impl RowSummary {
    pub fn new(key: Option<Arc<str>>, row: &SourceRow) -> Self {
        let ListedUser { id, appearance, person } = &row.user;
        let texts =
            [&appearance.sip, &appearance.line, &appearance.device, &person.name].map(|text| text.to_lowercase());
        Self {
            user: user_in(row),
            source: row.source,
            id: id.as_str().into(),
            key,
            texts: texts.join(&SEPARATOR.to_string()).into(),
            address_bytes: texts[0].len(),
            name_key: sort_key(&person.name).unwrap_or_default().into(),
            digest: digest_of((row.source, &row.user, &row.employee_id)),
        }
    }

    /// The SIP address, in lower case.
    pub fn address(&self) -> &str {
        &self.texts[..self.address_bytes]
    }

    /// `like`: in lower case. Names are found as in the phone book: `weiss zoe` finds "Weiß, Zoë".
    pub fn is_like(&self, like: &str, names: &Search) -> bool {
        any_text_has(&self.texts, like) || names.finds_name_key(&self.name_key)
    }

    /// Its value in a column, in the form in which it is compared.
    pub fn key_in(&self, column: UserColumn) -> Option<String> {
        let text = |at| self.texts.split(SEPARATOR).nth(at);
        match column {
            UserColumn::User if self.name_key.is_empty() => sort_key(self.address().trim_start_matches("sip:")),
            UserColumn::User => Some(self.name_key.to_string()),
            UserColumn::Line => sort_key(text(1)?),
            UserColumn::Device => sort_key(text(2)?),
            UserColumn::Source => serde_json::to_string(&self.source).ok(),
        }
    }
}

impl Catalogue {
    /// Each row has the key of its record.
    pub(super) fn extend(&mut self, rows: impl Iterator<Item = (Option<Arc<str>>, SourceRow)>) {
        for (key, row) in rows {
            let summary = RowSummary::new(key, &row);
            self.facts.extend(row.description().hashes().map(|fact| (fact, summary.user)));
            self.rows.push(summary);
        }
        // A stable sort only merges the new ones in.
        self.rows.sort_by_key(|row| row.user);
        self.facts.sort();
        self.facts.dedup();
    }

    pub(super) fn remove(&mut self, users: &BTreeSet<u64>) {
        let users = Vec::from_iter(users.iter().copied());
        self.rows.retain(|row| !users.contains(&row.user));
        self.facts.retain(|(_, user)| !users.contains(user));
    }

    pub(super) fn keys_of(&self, users: &BTreeSet<u64>) -> BTreeSet<Arc<str>> {
        let rows_of = |user: &u64| having(&self.rows, *user, |row| row.user);
        users.iter().flat_map(rows_of).filter_map(|row| row.key.clone()).collect()
    }

    pub fn rows(&self) -> &[RowSummary] {
        &self.rows
    }

    /// It changes with any row.
    pub fn digest(&self) -> u64 {
        self.rows.iter().map(|row| row.digest).fold(0, u64::wrapping_add)
    }

    /// The users who have one of these devices, whatever its partition, phone system and further parameters.
    pub fn users_of_devices(&self, devices: &[&String]) -> impl Iterator<Item = u64> + use<'_> {
        let wanted = BTreeSet::from_iter(devices.iter().map(|device| without_parameters(device).to_lowercase()));
        let is_wanted = move |device: &str| wanted.contains(without_parameters(device));
        self.rows
            .iter()
            .filter(move |row| row.texts.split(SEPARATOR).nth(2).is_some_and(&is_wanted))
            .map(|row| row.user)
    }

    /// The users who have a fact of this description. A fact that more than `sharing_max` have leads to none of them.
    pub fn resembling(&self, description: &Description, sharing_max: usize) -> BTreeSet<u64> {
        let sharing = description.hashes().map(|fact| having(&self.facts, fact, |(fact, _)| *fact));
        sharing.filter(|users| users.len() <= sharing_max).flatten().map(|(_, user)| *user).collect()
    }
}

fn without_parameters(device: &str) -> &str {
    device.split_once(';').map_or(device, |(name, _)| name).trim()
}

/// The items of `sorted` with this hash.
fn having<T>(sorted: &[T], hash: u64, hash_of: impl Fn(&T) -> u64) -> &[T] {
    &sorted[sorted.partition_point(|one| hash_of(one) < hash)..sorted.partition_point(|one| hash_of(one) <= hash)]
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;

    #[test]
    fn a_row_has_a_key_in_each_column() {
        let keys = |name: &str| {
            let appearance = Appearance::new("sip:Zoe@contoso.com", "tel:5101", "SEP1");
            let user =
                ListedUser { id: String::new(), appearance, person: Person { name: name.into(), ..Person::default() } };
            let summary = RowSummary::new(None, &SourceRow::new(Source::File, user, None));
            [UserColumn::User, UserColumn::Line, UserColumn::Device].map(|column| summary.key_in(column).unwrap())
        };
        assert_eq!(keys("Österberg, Zoe"), ["osterberg zoe", "tel 5101", "sep1"]);
        assert_eq!(keys("")[0], "zoe contoso com");
    }
}
