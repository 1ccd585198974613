//! Notices that a whole column of keys has changed in the users file, of whose people the registry knows only a few.
//!
//! A value counts as replaced if it has gone and another one has come. Rows that are only added or only removed do not count.

use lyncpin_core::people::user_list::Source;
use lyncpin_protocol::sip::transaction::fingerprint;

use crate::user_list::UserList;
use crate::user_list::source_rows::{self, SourceRow};

/// The sorted hashes of the addresses and of the employee ids in the users file.
#[derive(Default)]
pub(super) struct Columns([Vec<u64>; 2]);

impl Columns {
    pub fn read(list: &UserList) -> Self {
        let mut columns = Self::default();
        for SourceRow { user, employee_id, .. } in source_rows::read_from(list, Source::File) {
            let cells = [user.appearance.sip, employee_id.unwrap_or_default()];
            for (column, cell) in columns.0.iter_mut().zip(cells).filter(|(_, cell)| !cell.is_empty()) {
                column.push(fingerprint(cell.as_bytes()));
            }
        }
        for column in &mut columns.0 {
            column.sort_unstable();
            column.dedup();
        }
        columns
    }

    pub fn people_count(&self) -> usize {
        self.0[0].len()
    }

    /// The most values that `next` has replaced in one column.
    pub fn replaced_in(&self, next: &Self) -> usize {
        let mut most = 0;
        for (before, now) in self.0.iter().zip(&next.0) {
            let kept = before.iter().filter(|hash| now.binary_search(hash).is_ok()).count();
            most = most.max(before.len().min(now.len()) - kept);
        }
        most
    }
}
