//! Entries in one block of text, with the tables that find them.

use std::hash::{DefaultHasher, Hash, Hasher};

use hashbrown::HashTable;

use super::number_index::keys_max;
use crate::numbers::device::DeviceId;
use crate::numbers::tel::Tel;
use crate::people::appearance::{Appearance, AppearanceRef, address_of_record};

/// All texts are stored in one block; entries and tables hold offsets. This takes about 115 bytes a user
/// instead of 400.
#[derive(Debug, Default)]
pub(super) struct Table {
    texts: Box<str>,
    entries: Box<[Entry]>,
    pub by_user: HashTable<u32>,
    /// See [`super::number_index`].
    pub by_number: HashTable<u32>,
    /// Hashes in `by_number` under which some rows were left out. Sorted.
    pub crowded: Vec<u64>,
    /// By the device column, and by the `device=` of the line if that differs.
    pub by_device: HashTable<u32>,
}

/// Position of an entry's texts: sip, line, device, partition and system, one after another from `start`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    start: u32,
    sip_bytes: u16,
    line_bytes: u16,
    device_bytes: u16,
    partition_bytes: u16,
    system_bytes: u16,
    licensed: bool,
    /// See [`super::UserIndex::placed`].
    pub place: u32,
}

/// Collects the entries of a table.
#[derive(Default)]
pub(super) struct Entries {
    texts: String,
    entries: Vec<Entry>,
}

impl Entries {
    /// The entry must have no faults.
    pub fn push(&mut self, place: u32, entry: AppearanceRef<'_>) {
        let start =
            u32::try_from(self.texts.len()).expect("USERS_MAX entries of FIELD_BYTES_MAX fields stay under 4 GiB");
        let bytes = |text: &str| u16::try_from(text.len()).expect("no field is longer than FIELD_BYTES_MAX");
        let (partition, system) = (entry.partition.unwrap_or_default(), entry.system.unwrap_or_default());
        for text in [entry.sip, entry.line, entry.device, partition, system] {
            self.texts.push_str(text);
        }
        self.entries.push(Entry {
            start,
            sip_bytes: bytes(entry.sip),
            line_bytes: bytes(entry.line),
            device_bytes: bytes(entry.device),
            partition_bytes: bytes(partition),
            system_bytes: bytes(system),
            licensed: entry.licensed,
            place,
        });
    }

    pub fn finish(self) -> Table {
        let rows = self.entries.len();
        let mut table = Table {
            texts: self.texts.into_boxed_str(),
            entries: self.entries.into_boxed_slice(),
            by_user: HashTable::with_capacity(rows),
            ..Table::default()
        };
        table.by_number = HashTable::with_capacity(table.iter().map(|entry| keys_max(&entry)).sum());
        table.by_device = HashTable::with_capacity(table.iter().map(|entry| device_hashes(&entry).len()).sum());
        for row in 0..u32::try_from(rows).expect("at most USERS_MAX") {
            table.index(row);
        }
        table.crowded.sort_unstable();
        table.crowded.dedup();
        table.crowded.shrink_to_fit();
        table
    }
}

impl Table {
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn iter(&self) -> impl Iterator<Item = AppearanceRef<'_>> {
        (0..self.entries.len()).map(|row| self.view(row as u32))
    }

    pub fn heap_bytes(&self) -> usize {
        let tables = [&self.by_user, &self.by_number, &self.by_device];
        let entries = size_of_val(&*self.entries) + size_of_val(&*self.crowded);
        self.texts.len() + entries + tables.iter().map(|table| table.allocation_size()).sum::<usize>()
    }

    pub fn view(&self, row: u32) -> AppearanceRef<'_> {
        let entry = &self.entries[row as usize];
        let (sip, rest) = self.texts[entry.start as usize..].split_at(entry.sip_bytes.into());
        let (line, rest) = rest.split_at(entry.line_bytes.into());
        let (device, rest) = rest.split_at(entry.device_bytes.into());
        let (partition, rest) = rest.split_at(entry.partition_bytes.into());
        let partition = (!partition.is_empty()).then_some(partition);
        let system = &rest[..entry.system_bytes.into()];
        let system = (!system.is_empty()).then_some(system);
        AppearanceRef { sip, line, device, partition, licensed: entry.licensed, system }
    }

    pub fn place(&self, row: u32) -> u32 {
        self.entries[row as usize].place
    }

    /// The rows of one user.
    pub fn rows_of_user(&self, user: u64) -> impl Iterator<Item = u32> {
        self.by_user.iter_hash(user).copied().filter(move |row| user_hash(self.view(*row).sip) == Some(user))
    }

    fn index(&mut self, row: u32) {
        let entry = self.view(row);
        let (user_hash, device_hashes) = (user_hash(entry.sip), device_hashes(&entry));
        if let Some(user_hash) = user_hash {
            insert(&mut self.by_user, user_hash, row);
        }
        for hash in device_hashes {
            insert(&mut self.by_device, hash, row);
        }
        self.index_number(row);
    }
}

pub(super) fn insert(table: &mut HashTable<u32>, hash: u64, row: u32) {
    table.insert_unique(hash, row, |_| unreachable!("the tables were made for all rows and never grow"));
}

/// Gives the same hash in every process, because decisions have no randomness. Only the administrator chooses
/// the keys, so collisions cannot be provoked.
pub(super) fn hash_of(key: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
}

/// Identifies a user, however the address is written. `None`: this is not a SIP address.
pub fn user_hash(sip: &str) -> Option<u64> {
    address_of_record(sip).map(|(user, host)| hash_of((user.to_lowercase(), host.to_lowercase())))
}

/// The same for all forms in which a phone system may write a device.
pub fn device_hash(device: &str) -> u64 {
    hash_of(DeviceId::read(device).key())
}

/// Hashes of all names by which a lookup may request the entry's device.
pub fn device_hashes(entry: &AppearanceRef<'_>) -> Vec<u64> {
    let chosen = [DeviceId::read(entry.device).device, Tel::parse(entry.line).ok().and_then(|line| line.device)];
    let names = std::iter::once(entry.device).chain(chosen.iter().flatten().map(String::as_str));
    let mut hashes: Vec<u64> = names.map(device_hash).collect();
    hashes.sort_unstable();
    hashes.dedup();
    hashes
}

/// A table of entries without faults.
pub(super) fn table_of(entries: impl IntoIterator<Item = (u32, Appearance)>) -> Table {
    let mut all = Entries::default();
    entries.into_iter().for_each(|(place, entry)| all.push(place, entry.borrowed()));
    all.finish()
}
