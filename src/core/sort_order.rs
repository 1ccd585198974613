//! The order of a list, as its reader chooses it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use serde::de::{DeserializeOwned, IntoDeserializer};
use serde::{Deserialize, Deserializer};

/// A column by which a list is sorted. Its text is the column's name, and `-name` for the opposite direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SortOrder<Column> {
    pub column: Column,
    pub is_descending: bool,
}

/// Where an entry belongs. Entries without a value in the column come last, in either direction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place<Key> {
    Ascending(Key),
    Descending(Reverse<Key>),
    Last,
}

impl<Column> SortOrder<Column> {
    /// `key`: the entry's value in the column.
    pub fn place<Key>(&self, key: Option<Key>) -> Place<Key> {
        match key {
            Some(key) if self.is_descending => Place::Descending(Reverse(key)),
            Some(key) => Place::Ascending(key),
            None => Place::Last,
        }
    }
}

/// The first page of a list: its `max` least entries in order, and the number of all.
pub fn first_page<T: Ord>(entries: impl Iterator<Item = T>, max: usize) -> (Vec<T>, usize) {
    let (mut page, mut total) = (BinaryHeap::new(), 0);
    for entry in entries {
        total += 1;
        if page.len() < max {
            page.push(entry);
        } else if let Some(mut last) = page.peek_mut()
            && entry < *last
        {
            *last = entry;
        }
    }
    (page.into_sorted_vec(), total)
}

impl<'de, Column: DeserializeOwned> Deserialize<'de> for SortOrder<Column> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let opposite = text.strip_prefix('-');
        let column: Result<Column, D::Error> = Column::deserialize(opposite.unwrap_or(&text).into_deserializer());
        Ok(Self { column: column?, is_descending: opposite.is_some() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
    #[serde(rename_all = "snake_case")]
    enum Column {
        LastName,
    }

    fn read(text: &str) -> Option<SortOrder<Column>> {
        serde_json::from_value(text.into()).ok()
    }

    #[test]
    fn a_column_is_written_with_its_direction() {
        let order = |is_descending| Some(SortOrder { column: Column::LastName, is_descending });
        assert_eq!((read("last_name"), read("-last_name")), (order(false), order(true)));
        assert!(["", "-", "--last_name", "first_name"].iter().all(|text| read(text).is_none()));
    }

    #[test]
    fn a_page_has_the_least_entries_and_counts_all() {
        let page = |max| first_page([4, 1, 5, 3, 2].into_iter(), max);
        assert_eq!([page(0), page(2), page(9)], [(vec![], 5), (vec![1, 2], 5), (vec![1, 2, 3, 4, 5], 5)]);
    }

    #[test]
    fn entries_without_a_value_come_last_in_either_direction() {
        for (is_descending, expected) in [(false, [Some(1), Some(2), None]), (true, [Some(2), Some(1), None])] {
            let order = SortOrder { column: Column::LastName, is_descending };
            let mut keys = [Some(2), None, Some(1)];
            keys.sort_by_key(|key| order.place(*key));
            assert_eq!(keys, expected);
        }
    }
}
