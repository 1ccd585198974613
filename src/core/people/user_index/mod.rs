//! Users and their lines: an immutable list with lookups for sign-in and for number translation.

mod number_index;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hashbrown::HashTable;

use self::table::{Entries, Table, table_of};
pub use self::table::{device_hash, device_hashes, user_hash};
pub use super::appearance::{Appearance, AppearanceRef, EntryFault, FIELD_BYTES_MAX, Fault, address_of_record};
use super::user_profile::Choice;
use crate::dialog::refusal::Refusal;
use crate::numbers::device::DeviceId;
use crate::numbers::tel::Tel;

/// Users a user list may hold.
pub const USERS_MAX: usize = 200_000;
/// Changed entries in [`UserIndex::patched`]. With more, a new user list costs less than these.
const PATCH_MAX: usize = 1_024;

/// Two entries of different users that name one station.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SharedStation {
    pub first_row: usize,
    pub row: usize,
}

/// A row is one of the base, or after all of those one of the patch.
#[derive(Clone, Debug, Default)]
pub struct UserIndex {
    /// A changed user list shares it with the former one.
    base: Arc<Table>,
    /// Rows of the base whose users have changed since. Their present entries are in the patch.
    hidden: BTreeSet<u32>,
    patch: Arc<Table>,
    /// The users of each change since the base was made, oldest first.
    changed: Vec<u64>,
}

impl UserIndex {
    /// Builds the user list from all entries, in order. `Err`: every fault. Duplicates are only reported if
    /// there is no other fault.
    pub fn new(appearances: impl IntoIterator<Item = Appearance>) -> Result<Self, Vec<EntryFault>> {
        Self::placed(appearances.into_iter().map(|appearance| (0, appearance)))
    }

    /// Builds a user list that will be patched, with the checks of [`Self::new`]. The entries are in order of their
    /// places, and within one place in order of their users.
    pub fn placed(appearances: impl IntoIterator<Item = (u32, Appearance)>) -> Result<Self, Vec<EntryFault>> {
        let (mut entries, mut faults) = (Entries::default(), Vec::new());
        for (row, (place, appearance)) in appearances.into_iter().enumerate() {
            if row >= USERS_MAX {
                faults.push(EntryFault { row, fault: Fault::TooMany });
                break;
            }
            faults.extend(appearance.faults().map(|fault| EntryFault { row, fault }));
            if faults.is_empty() {
                entries.push(place, appearance.borrowed());
            }
        }
        if !faults.is_empty() {
            return Err(faults);
        }
        let user_list = Self { base: Arc::new(entries.finish()), ..Self::default() };
        faults.extend(user_list.duplicates());
        if faults.is_empty() { Ok(user_list) } else { Err(faults) }
    }

    /// Returns this list after some users have changed. `users`: their [`user_hash`]. `entries`: all that these users
    /// have now, with their places. `None`: make a new user list, because too much has changed.
    pub fn patched(&self, users: &BTreeSet<u64>, entries: Vec<(u32, Appearance)>) -> Option<Self> {
        let mut hidden = self.hidden.clone();
        for row in users.iter().flat_map(|user| self.base.rows_of_user(*user)) {
            if self.base.stands_for_others(row) {
                return None;
            }
            hidden.insert(row);
        }
        let is_kept = |entry: &AppearanceRef<'_>| user_hash(entry.sip).is_none_or(|user| !users.contains(&user));
        let previous = (0..self.patch.len() as u32).map(|row| (self.patch.place(row), self.patch.view(row)));
        let retained = previous.filter(|(_, entry)| is_kept(entry)).map(|(place, entry)| (place, entry.into()));
        let patch: Vec<(u32, Appearance)> = retained.chain(entries).collect();
        let changed = Vec::from_iter(self.changed.iter().chain(users).copied());
        if changed.len().max(hidden.len() + patch.len()) > PATCH_MAX {
            return None;
        }
        let next = Self { base: self.base.clone(), hidden, patch: Arc::new(table_of(patch)), changed };
        (next.len() <= USERS_MAX).then_some(next)
    }

    /// The former and the present entries of the users who have changed since an earlier list. `None`: any user may have.
    pub fn changes_since<'u>(&'u self, former: &'u Self) -> Option<impl Iterator<Item = AppearanceRef<'u>>> {
        let users = self.changed.strip_prefix(&former.changed[..]).filter(|_| Arc::ptr_eq(&self.base, &former.base))?;
        let entries = users.iter().flat_map(|user| former.entries_of(*user).chain(self.entries_of(*user)));
        Some(entries.map(|(_, entry)| entry))
    }

    /// The entries of a user ([`user_hash`]), with their places.
    pub fn entries_of(&self, user: u64) -> impl Iterator<Item = (u32, AppearanceRef<'_>)> {
        let of_base = self.base.rows_of_user(user).filter(|row| !self.hidden.contains(row));
        let of_patch = self.patch.rows_of_user(user).map(|row| row + self.base.len() as u32);
        let mut rows: Vec<u32> = of_base.chain(of_patch).collect();
        rows.sort_unstable();
        rows.into_iter().map(|row| (self.place(row), self.view(row)))
    }

    /// The rows of a user ([`user_hash`]) in a list that was never patched, in order.
    pub fn rows_of(&self, user: u64) -> Vec<u32> {
        let mut rows: Vec<u32> = self.base.rows_of_user(user).collect();
        rows.sort_unstable();
        rows
    }

    /// The number of earlier rows that name the same device.
    pub fn rank_of(&self, row: u32) -> usize {
        let device = self.view(row).device;
        let is_same = |other: &AppearanceRef<'_>| other.device.eq_ignore_ascii_case(device);
        self.rows(|table| &table.by_device, device_hash(device), is_same).partition_point(|other| *other < row)
    }

    pub fn len(&self) -> usize {
        self.base.len() - self.hidden.len() + self.patch.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Every entry: in the order given, with changed users at the end.
    pub fn iter(&self) -> impl Iterator<Item = AppearanceRef<'_>> {
        let of_base =
            (0..self.base.len() as u32).filter(|row| !self.hidden.contains(row)).map(|row| self.base.view(row));
        of_base.chain(self.patch.iter())
    }

    /// Bytes on the heap: texts, entries and tables.
    pub fn heap_bytes(&self) -> usize {
        self.base.heap_bytes() + self.patch.heap_bytes()
    }

    /// Finds the entry that a sign-in controls. `sip_user` is a SIP URI or address of record. A user with the same
    /// upper and lower case is preferred. The line is compared as text first, then by number, extension and context;
    /// `device=` and `partition=` select the appearance. Without a line, it is the user's only entry.
    pub fn appearance(&self, sip_user: &str, line: Option<&str>) -> Result<Appearance, Refusal> {
        let mine: Vec<_> = self.appearances_of(sip_user).collect();
        if mine.is_empty() {
            return Err(Refusal::UserUnknown);
        }
        let Some(line) = line.map(str::trim).filter(|line| !line.is_empty()) else {
            return sole(mine);
        };
        let verbatim: Vec<_> = mine.iter().copied().filter(|entry| entry.line == line).collect();
        if !verbatim.is_empty() {
            return sole(verbatim);
        }
        let requested = Tel::parse(line).map_err(|_| Refusal::LineUnknown)?;
        let fitting: Vec<_> =
            mine.into_iter().filter(|entry| is_line(entry, &requested) && is_chosen(entry, &requested)).collect();
        if !fitting.is_empty() {
            return sole(fitting);
        }
        Err(if self.has_line(&requested) { Refusal::LineNotAllowed } else { Refusal::LineUnknown })
    }

    /// Finds the entry that a sign-in controls like [`Self::appearance`], but the one that the user has chosen comes
    /// first. The choice gives no right to a line: it must still be one of the user's entries.
    pub fn chosen_appearance(
        &self,
        sip_user: &str,
        line: Option<&str>,
        chosen: Option<&Choice>,
    ) -> Result<Appearance, Refusal> {
        let found = self.appearance(sip_user, line);
        let entry = chosen.and_then(|chosen| self.entry_of(sip_user, chosen));
        match (&found, entry) {
            (Ok(_) | Err(Refusal::UserAmbiguous), Some(entry)) => Ok(entry),
            _ => found,
        }
    }

    /// The user's licensed entry for this choice, at the chosen phone.
    pub fn entry_of(&self, sip_user: &str, chosen: &Choice) -> Option<Appearance> {
        let entry = self.appearances_of(sip_user).find(|entry| entry.licensed && chosen.is(*entry))?;
        Some(Appearance { device: chosen.device.clone(), ..entry.into() })
    }

    /// Whether a user who is signed in may go on with this appearance.
    pub(crate) fn may_keep(&self, appearance: &Appearance) -> Result<(), Refusal> {
        match self.entry_of(&appearance.sip, &Choice::of(appearance)) {
            Some(_) => Ok(()),
            None => self.appearance(&appearance.sip, Some(&appearance.line)).map(drop),
        }
    }

    /// A user's entries, in order.
    pub fn appearances_of(&self, sip_user: &str) -> impl Iterator<Item = AppearanceRef<'_>> {
        let requested = address_of_record(sip_user);
        let rows = requested.map_or_else(Vec::new, |requested| {
            let hash = user_hash(sip_user).unwrap_or_default();
            let rows = self.rows(
                |table| &table.by_user,
                hash,
                |entry| {
                    address_of_record(entry.sip).is_some_and(|(user, host)| {
                        user.eq_ignore_ascii_case(requested.0) && host.eq_ignore_ascii_case(requested.1)
                    })
                },
            );
            let is_exact =
                |row: &u32| address_of_record(self.view(*row).sip).is_some_and(|(user, _)| user == requested.0);
            match rows.iter().copied().filter(is_exact).collect::<Vec<_>>() {
                exact if exact.is_empty() => rows,
                exact => exact,
            }
        });
        rows.into_iter().map(|row| self.view(row))
    }

    /// The entries with a device of this phone system, in any form that the system uses.
    pub fn entries_of_device(&self, device: &str, system: Option<&str>) -> impl Iterator<Item = AppearanceRef<'_>> {
        self.rows_of_device(device, system).into_iter().map(|row| self.view(row))
    }

    /// The Line URI of a device of this phone system, in any form that the system uses. If the device has
    /// several lines, the first entry is used.
    pub fn line_of_device(&self, device: &str, system: Option<&str>) -> Option<&str> {
        let row = self.rows_of_device(device, system).into_iter().next()?;
        Some(self.view(row).line)
    }

    /// The only device of this phone system with this number (`+14255550102` → `5102`). A device id stands for
    /// itself.
    pub fn device_of_number(&self, number: &str, system: Option<&str>) -> Option<&str> {
        match self.rows_of_device(number.trim(), system).first() {
            Some(&row) => Some(self.view(row).device),
            None => self.device_of(&Tel::parse(number).ok()?, system),
        }
    }

    /// The phone systems that users have; `None` is the default one.
    pub fn systems(&self) -> BTreeSet<Option<&str>> {
        self.iter().map(|entry| entry.system).collect()
    }

    /// Stations that entries of different users name; one pair for each entry after the first.
    pub fn shared_stations(&self) -> Vec<SharedStation> {
        let mut firsts = BTreeMap::new();
        let mut shared = Vec::new();
        for (row, entry) in self.iter().enumerate() {
            let station = (entry.device.to_ascii_lowercase(), entry.partition, entry.system);
            let (first_row, sip) = *firsts.entry(station).or_insert((row, entry.sip));
            if !is_same_user(sip, entry.sip) {
                shared.push(SharedStation { first_row, row });
            }
        }
        shared
    }

    fn duplicates(&self) -> Vec<EntryFault> {
        let mut first_rows = BTreeMap::new();
        let mut faults = Vec::new();
        for (row, entry) in self.iter().enumerate() {
            let (user, host) = address_of_record(entry.sip).unwrap_or_default();
            let device = entry.device.to_ascii_lowercase();
            let key = (user, host.to_ascii_lowercase(), entry.line, device, entry.partition, entry.system);
            let first_row = *first_rows.entry(key).or_insert(row);
            if first_row < row {
                faults.push(EntryFault { row, fault: Fault::Duplicate { first_row } });
            }
        }
        faults
    }

    pub fn view(&self, row: u32) -> AppearanceRef<'_> {
        match row.checked_sub(self.base.len() as u32) {
            Some(row) => self.patch.view(row),
            None => self.base.view(row),
        }
    }

    fn place(&self, row: u32) -> u32 {
        match row.checked_sub(self.base.len() as u32) {
            Some(row) => self.patch.place(row),
            None => self.base.place(row),
        }
    }

    /// The rows under a hash that match, in order. `of`: chooses the table.
    fn rows(
        &self,
        of: impl Fn(&Table) -> &HashTable<u32>,
        hash: u64,
        fits: impl Fn(&AppearanceRef<'_>) -> bool,
    ) -> Vec<u32> {
        let patched = self.base.len() as u32;
        let of_base = of(&self.base).iter_hash(hash).copied().filter(|row| !self.hidden.contains(row));
        let of_patch = of(&self.patch).iter_hash(hash).map(|row| row + patched);
        let mut rows: Vec<u32> = of_base.chain(of_patch).filter(|row| fits(&self.view(*row))).collect();
        rows.sort_unstable();
        if rows.len() > 1 && rows.last() >= Some(&patched) {
            // All rows of a user are on one side.
            rows.sort_by_cached_key(|row| (self.place(*row), user_text(self.view(*row).sip), *row));
        }
        rows
    }

    /// Compares by number, because a phone system and the users file may write a device differently (`N<5101>`,
    /// `5101;device=SEP…`). If several devices match, one that is written the same is preferred.
    fn rows_of_device(&self, device: &str, system: Option<&str>) -> Vec<u32> {
        let requested = DeviceId::read(device);
        let is_it = |entry: &AppearanceRef<'_>| entry.system == system && device_id(entry).is(&requested);
        let rows = self.rows(|table| &table.by_device, device_hash(device), is_it);
        let is_alike = |row: &&u32| self.view(**row).device.eq_ignore_ascii_case(device.trim());
        match rows.iter().filter(is_alike).copied().collect::<Vec<_>>() {
            alike if alike.is_empty() => rows,
            alike => alike,
        }
    }
}

/// By this text, users are in order.
fn user_text(sip: &str) -> String {
    let (user, host) = address_of_record(sip).unwrap_or_default();
    format!("{user}@{host}").to_lowercase()
}

/// The appearance, if all matches are the same one.
fn sole(fitting: Vec<AppearanceRef<'_>>) -> Result<Appearance, Refusal> {
    let (first, others) = fitting.split_first().ok_or(Refusal::LineUnknown)?;
    let is_same = |other: &AppearanceRef<'_>| {
        let lines = Tel::parse(first.line).ok().zip(Tel::parse(other.line).ok());
        first.device.eq_ignore_ascii_case(other.device)
            && first.partition == other.partition
            && first.system == other.system
            && lines.is_some_and(|(one, two)| one.is_same_line(&two))
    };
    match others.iter().all(is_same) {
        false => Err(Refusal::UserAmbiguous),
        true if first.licensed => Ok((*first).into()),
        true => Err(Refusal::NoClientLicense),
    }
}

fn is_line(entry: &AppearanceRef<'_>, requested: &Tel) -> bool {
    Tel::parse(entry.line).is_ok_and(|line| line.is_same_line(requested))
}

/// Whether the requested `device=` and `partition=` match this entry, by its columns or by the parameters of
/// its line.
fn is_chosen(entry: &AppearanceRef<'_>, requested: &Tel) -> bool {
    let line = Tel::parse(entry.line).ok();
    let fits = |requested: Option<&str>, column: Option<&str>, param: Option<&str>| match requested {
        None => true,
        Some(requested) => {
            [column, param].into_iter().flatten().any(|candidate| candidate.eq_ignore_ascii_case(requested))
        }
    };
    let line_param = |param: fn(&Tel) -> Option<&str>| line.as_ref().and_then(param);
    let device = device_id(entry);
    fits(
        requested.device.as_deref(),
        device.device.as_deref().or(Some(entry.device)),
        line_param(|line| line.device.as_deref()),
    ) && fits(requested.partition.as_deref(), device.partition.as_deref(), line_param(|line| line.partition.as_deref()))
}

/// The partition may be part of the device or have its own column.
fn device_id(entry: &AppearanceRef<'_>) -> DeviceId {
    let mut device = DeviceId::read(entry.device);
    device.partition = device.partition.or_else(|| entry.partition.map(str::to_owned));
    device
}

fn is_same_user(one: &str, other: &str) -> bool {
    address_of_record(one).zip(address_of_record(other)).is_some_and(|((user, host), (other_user, other_host))| {
        user == other_user && host.eq_ignore_ascii_case(other_host)
    })
}

#[cfg(test)]
mod tests;
