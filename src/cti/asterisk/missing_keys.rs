//! Spares Asterisk the queries for database keys that do not exist, while a link reads the settings of all its phones.
//!
//! ```text
//!   Counted ──many keys are missing──▶ Requested ──▶ Listed ──it expires, or a key may be new──▶ Counted
//!                                          └──the list is cut off──▶ TooLong
//! ```
//!
//! Most people have no forwarding, so one list of a family's keys replaces a query for nearly every phone. Only
//! [routine](crate::Driver::send_routine) services use it. An ordinary day has too few of them to request a list.
//!
//! `DBGetTree` is no alternative. It writes its rows to the socket while it holds the lock of the database
//! (`manager_db_tree_get` in `main/db.c`), so a node that pauses would block every call that reads the database.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_protocol::id::Timestamp;

use super::Output;
use super::actions::read;
use super::block::Action;
use super::watch::query;

/// Prefix of the ActionID of a list. The family follows it.
pub const KEYS: &str = "keys";

/// A family is listed when it has lacked the keys of this many phones within [`COUNTED_MS`]. A link reads that many even
/// from a busy Asterisk. For a list, Asterisk scans its database, as it does twice a minute for expired registrations.
const MISSES_MAX: usize = 16;
const COUNTED_MS: u64 = 20_000;
/// A list is used for this long at most. No event reports a change from Asterisk's console.
const LISTED_MS: u64 = 60_000;
/// `Getvar` cuts off a value at 1,023 bytes (`action_getvar` in `manager.c`).
const LIST_BYTES_MAX: usize = 1_000;

#[derive(Debug)]
enum Family {
    Counted { misses: BTreeSet<String>, until: Timestamp },
    Requested,
    Listed { names: BTreeSet<String>, until: Timestamp },
    TooLong,
}

/// The state of each family that routine services have read in vain on this connection. The plans name only a few.
#[derive(Debug, Default)]
pub struct MissingKeys(BTreeMap<String, Family>);

impl MissingKeys {
    /// Whether this is a `DBGet` for a key that a current list lacks.
    pub fn contains(&self, action: &Action, now: Timestamp) -> bool {
        let Some(Family::Listed { names, until }) = family_of(action).and_then(|family| self.0.get(family)) else {
            return false;
        };
        now < *until && !names.contains(&name_in_list(action))
    }

    /// Counts an action whose answer was empty. Returns the request for a list, if that is due.
    pub fn count_miss(&mut self, action: &Action, now: Timestamp) -> Option<Output> {
        let name = family_of(action)?;
        let uncounted = || Family::Counted { misses: BTreeSet::new(), until: now.after_ms(COUNTED_MS) };
        let family = self.0.entry(name.to_owned()).or_insert_with(uncounted);
        if matches!(family, Family::Counted { until, .. } | Family::Listed { until, .. } if *until <= now) {
            *family = uncounted();
        }
        let Family::Counted { misses, .. } = family else { return None };
        misses.insert(name_in_list(action));
        if misses.len() < MISSES_MAX {
            return None;
        }
        *family = Family::Requested;
        Some(query(read(&format!("DB_KEYS({name})")), KEYS, name))
    }

    /// Handles the answer to a request for a list. `None`: Asterisk has refused it.
    pub fn listed(&mut self, name: &str, list: Option<&str>, now: Timestamp) {
        let Some(family) = self.0.get_mut(name) else { return };
        *family = match list {
            None => Family::Counted { misses: BTreeSet::new(), until: now },
            Some(list) if list.len() > LIST_BYTES_MAX => Family::TooLong,
            Some(list) => {
                let names = list.split(',').map(str::to_ascii_lowercase).collect();
                Family::Listed { names, until: now.after_ms(LISTED_MS) }
            }
        };
    }

    /// A key may be new. A list that is still to come has it, because Asterisk sends events and answers in one order.
    pub fn outdate(&mut self) {
        self.0.retain(|_, family| !matches!(family, Family::Listed { .. }));
    }
}

/// The first part of the key, in lower case. Asterisk omits a name that differs from the previous one only in case.
fn name_in_list(action: &Action) -> String {
    action.get("Key").split('/').next().unwrap_or_default().to_ascii_lowercase()
}

fn family_of(action: &Action) -> Option<&str> {
    (action.get("Action") == "DBGet").then(|| action.get("Family"))
}
