//! Finds the device for a number. A lookup costs the same whether one user has the number, or all users of a
//! company share it and differ only in `;ext=`. Rows are indexed by number and extension. Of rows that no
//! lookup can distinguish, only `DEVICES_MAX` are indexed.

use std::collections::BTreeSet;

use super::table::{Table, device_hash, hash_of, insert};
use super::{AppearanceRef, UserIndex, is_chosen};
use crate::numbers::tel::Tel;

/// Rows of different devices under one key. Two are enough to show that the number is ambiguous.
const DEVICES_MAX: usize = 2;

/// The key of a lookup. [`Bounds`] limits it to a phone system and perhaps a partition.
#[derive(Clone, Copy, Hash)]
enum Key<'a> {
    /// Any line of the number.
    Number(&'a str),
    /// Its lines with this extension, or without any.
    Extension(&'a str, Option<&'a str>),
    /// The whole line: number, extension and context. It is looked up in every phone system.
    Line(&'a str, Option<&'a str>, Option<&'a str>),
}

/// Limits of a lookup.
#[derive(Clone, Copy, Default)]
struct Bounds<'a> {
    system: Option<&'a str>,
    /// `None`: all partitions.
    partition: Option<&'a str>,
}

impl Key<'_> {
    fn hash(self, within: Bounds<'_>) -> u64 {
        let partition = within.partition.map(str::to_ascii_lowercase);
        match within.system {
            Some(system) => hash_of((self, partition, system)),
            None => hash_of((self, partition)),
        }
    }

    fn fits(self, line: &Tel) -> bool {
        match self {
            Self::Number(number) => line.number == number,
            Self::Extension(number, ext) => line.number == number && line.ext.as_deref() == ext,
            Self::Line(number, ext, context) => {
                Self::Extension(number, ext).fits(line) && line.phone_context.as_deref() == context
            }
        }
    }
}

impl UserIndex {
    /// Like [`Self::device_of_number`], for a parsed number. Without an extension, a line without one is
    /// preferred. `None`: several devices match, and the PBX must choose.
    pub fn device_of(&self, tel: &Tel, system: Option<&str>) -> Option<&str> {
        if tel.ext.is_none()
            && let Some(&row) = self.rows_of_device(&tel.number, system).first()
        {
            return Some(self.view(row).device);
        }
        let mut rows = self.matching_rows(Key::Extension(&tel.number, tel.ext.as_deref()), tel, system);
        if rows.is_empty() && tel.ext.is_none() {
            rows = self.matching_rows(Key::Number(&tel.number), tel, system);
        }
        let mut devices = rows.iter().map(|&row| self.view(row).device);
        let first = devices.next()?;
        devices.all(|device| device.eq_ignore_ascii_case(first)).then_some(first)
    }

    /// Whether any user has this line.
    pub(super) fn has_line(&self, tel: &Tel) -> bool {
        let line = Key::Line(&tel.number, tel.ext.as_deref(), tel.phone_context.as_deref());
        !self.rows_kept(line, Bounds::default()).is_empty()
    }

    /// Matching rows, in order. If `tel` names a device, all of its rows; else only as many as show whether
    /// there are several devices.
    fn matching_rows(&self, key: Key<'_>, tel: &Tel, system: Option<&str>) -> Vec<u32> {
        match &tel.device {
            Some(device) => self.rows(
                |table| &table.by_device,
                device_hash(device),
                |entry| {
                    entry.system == system
                        && is_chosen(entry, tel)
                        && Tel::parse(entry.line).is_ok_and(|line| key.fits(&line))
                },
            ),
            None => self.rows_kept(key, Bounds { system, partition: tel.partition.as_deref() }),
        }
    }

    fn rows_kept(&self, key: Key<'_>, within: Bounds<'_>) -> Vec<u32> {
        self.rows(|table| &table.by_number, key.hash(within), |entry| fits(entry, key, within))
    }
}

impl Table {
    /// Adds a row under each of its keys, unless the rows there already give the same result.
    pub(super) fn index_number(&mut self, row: u32) {
        let entry = self.view(row);
        let Ok(line) = Tel::parse(entry.line) else { return };
        let is_news = |key: Key<'_>, within: Bounds<'_>| {
            let rows = self.by_number.iter_hash(key.hash(within));
            // A set: the table may also return a row for another of its keys, whose hash is similar.
            let kept: BTreeSet<&str> =
                rows.map(|row| self.view(*row)).filter(|one| fits(one, key, within)).map(|one| one.device).collect();
            kept.len() < DEVICES_MAX && !kept.iter().any(|device| device.eq_ignore_ascii_case(entry.device))
        };
        let (news, crowded): (Vec<_>, Vec<_>) =
            keys(&entry, &line).into_iter().partition(|(key, within)| is_news(*key, *within));
        let hashes = |keys: Vec<(Key<'_>, Bounds<'_>)>| {
            let mut hashes: Vec<u64> = keys.into_iter().map(|(key, within)| key.hash(within)).collect();
            hashes.sort_unstable();
            hashes.dedup();
            hashes
        };
        let (news, crowded) = (hashes(news), hashes(crowded));
        for hash in news {
            insert(&mut self.by_number, hash, row);
        }
        self.crowded.extend(crowded);
    }

    /// Whether rows were left out of the index because this one gives the same result.
    pub(super) fn stands_for_others(&self, row: u32) -> bool {
        let entry = self.view(row);
        let Ok(line) = Tel::parse(entry.line) else { return false };
        let mut hashes = keys(&entry, &line).into_iter().map(|(key, within)| key.hash(within));
        hashes.any(|hash| {
            self.crowded.binary_search(&hash).is_ok() && self.by_number.iter_hash(hash).any(|indexed| *indexed == row)
        })
    }
}

/// Every key that matches an entry, with its limits.
fn keys<'a>(entry: &AppearanceRef<'a>, line: &'a Tel) -> Vec<(Key<'a>, Bounds<'a>)> {
    let (number, ext) = (line.number.as_str(), line.ext.as_deref());
    let mut keys = vec![(Key::Line(number, ext, line.phone_context.as_deref()), Bounds::default())];
    let partitions = [entry.partition, line.partition.as_deref()].into_iter().flatten().map(Some);
    for partition in std::iter::once(None).chain(partitions) {
        let within = Bounds { system: entry.system, partition };
        keys.extend([Key::Number(number), Key::Extension(number, ext)].map(|key| (key, within)));
    }
    keys
}

/// The most rows that an entry adds to the table.
pub(super) fn keys_max(entry: &AppearanceRef<'_>) -> usize {
    Tel::parse(entry.line).map_or(0, |line| keys(entry, &line).len())
}

fn fits(entry: &AppearanceRef<'_>, key: Key<'_>, within: Bounds<'_>) -> bool {
    let is_there = matches!(key, Key::Line(..)) || entry.system == within.system;
    is_there
        && Tel::parse(entry.line).is_ok_and(|line| {
            let configured = [entry.partition, line.partition.as_deref()].into_iter().flatten();
            key.fits(&line)
                && within.partition.is_none_or(|requested| {
                    configured.into_iter().any(|configured| configured.eq_ignore_ascii_case(requested))
                })
        })
}

#[cfg(test)]
mod tests {
    use super::super::Appearance;
    use super::*;

    /// The expected result, from a search of all entries.
    fn by_looking_at_all<'a>(user_list: &'a UserIndex, tel: &Tel, system: Option<&str>) -> Option<&'a str> {
        let there = || user_list.iter().filter(|entry| entry.system == system);
        if tel.ext.is_none()
            && let Some(entry) = there().find(|entry| entry.device.eq_ignore_ascii_case(&tel.number))
        {
            return Some(entry.device);
        }
        let line = |entry: &AppearanceRef<'_>| Tel::parse(entry.line).expect("a good line");
        let all: Vec<_> = there().filter(|entry| line(entry).number == tel.number && is_chosen(entry, tel)).collect();
        let mut same_ext: Vec<_> = all.iter().copied().filter(|entry| line(entry).ext == tel.ext).collect();
        if same_ext.is_empty() && tel.ext.is_none() {
            same_ext = all;
        }
        let first = same_ext.first()?.device;
        same_ext.iter().all(|entry| entry.device.eq_ignore_ascii_case(first)).then_some(first)
    }

    #[test]
    fn a_lookup_reads_a_few_entries_however_many_users_share_the_number() {
        const USERS: usize = 20_000;
        let entry = |n: usize| {
            let (sip, line) = (format!("sip:user{n}@contoso.com"), format!("tel:+14255550100;ext={n}"));
            Appearance::new(sip, line, n.to_string())
        };
        let user_list = UserIndex::new((10_000..10_000 + USERS).map(entry)).expect("good entries");
        let read = |text: &str| {
            let tel = Tel::parse(text).expect("a number");
            let keys = [Key::Extension(&tel.number, tel.ext.as_deref()), Key::Number(&tel.number)];
            keys.map(|key| user_list.matching_rows(key, &tel, None).len())
        };
        assert_eq!(read("tel:+14255550100;ext=12345"), [1, DEVICES_MAX]);
        assert_eq!(read("tel:+14255550100"), [0, DEVICES_MAX]);
        let device = |text: &str| user_list.device_of(&Tel::parse(text).expect("a number"), None);
        assert_eq!(device("tel:+14255550100;ext=12345"), Some("12345"));
        assert_eq!(device("tel:+14255550100"), None, "the PBX decides");
        // The same without extensions: all users have the same number.
        let same =
            |n: usize| Appearance::new(format!("sip:user{n}@contoso.com"), "tel:+14255550100", format!("SEP{n}"));
        let user_list = UserIndex::new((0..USERS).map(same)).expect("good entries");
        let tel = Tel::parse("tel:+14255550100").expect("a number");
        assert_eq!(user_list.matching_rows(Key::Extension(&tel.number, None), &tel, None).len(), DEVICES_MAX);
    }

    #[test]
    fn a_line_on_two_phones_is_ambiguous_whatever_its_hashes_are() {
        for number in 1_000..2_000 {
            let line = format!("tel:{number};ext=1");
            let entries = ["a", "b"].map(|name| Appearance::new(format!("sip:{name}@contoso.com"), &line, name));
            let user_list = UserIndex::new(entries).expect("good entries");
            assert_eq!(user_list.device_of(&Tel::parse(&line).expect("a number"), None), None, "{line}");
        }
    }

    /// Number, extension, device, the line's `device=`, the partition's column, the line's partition, and the system.
    type DrawnFields = (usize, usize, usize, usize, usize, usize, usize);

    proptest::proptest! {
        #[test]
        fn the_index_answers_as_a_look_at_every_entry_does(
            entries in proptest::collection::vec((0..3_usize, 0..3_usize, 0..4_usize, 0..3_usize, 0..3_usize, 0..3_usize, 0..2_usize), 0..12),
            requested in (0..3_usize, 0..3_usize, 0..4_usize, 0..3_usize),
            system in 0..2_usize,
        ) {
            let numbers = ["+1425555010", "5100", "5101"];
            let params = |ext: usize, device: usize, partition: usize| {
                let ext = ["", ";ext=1", ";ext=2"][ext];
                let device = ["", ";device=5101", ";device=SEP1", ";device=sep2"][device];
                format!("{ext}{device}{}", ["", ";partition=A", ";partition=b"][partition])
            };
            let appearance = |(n, (number, ext, device, param, column, partition, system)): (usize, &DrawnFields)| {
                let line = format!("tel:{}{}", numbers[*number], params(*ext, *param, *partition));
                let device = ["5101", "SEP1", "SEP2", "5102"][*device];
                let mut entry = Appearance::new(format!("sip:u{n}@contoso.com"), line, device);
                entry.partition = [None, Some("a"), Some("B")][*column].map(str::to_owned);
                entry.system = [None, Some("plant")][*system].map(str::to_owned);
                entry
            };
            let user_list = UserIndex::new(entries.iter().enumerate().map(appearance)).expect("good entries");
            let system = [None, Some("plant")][system];
            let text = format!("tel:{}{}", numbers[requested.0], params(requested.1, requested.2, requested.3));
            let tel = Tel::parse(&text).expect("a number");
            proptest::prop_assert_eq!(user_list.device_of(&tel, system), by_looking_at_all(&user_list, &tel, system));
            let exists = user_list.iter().any(|entry| super::super::is_line(&entry, &tel));
            proptest::prop_assert_eq!(user_list.has_line(&tel), exists);
        }
    }
}
