//! The user list as a file of our own, and a digest with which two nodes check that they have the same users.

use ::csv::{ReaderBuilder, StringRecord, WriterBuilder};
use lyncpin_core::people::user_index::{Appearance, AppearanceRef, UserIndex};
use lyncpin_core::people::user_list::{People, Person};

use super::FileUsers;

/// Columns of every entry. Later versions may add some at the end.
const COLUMNS: usize = 5;
/// The columns of the person, if anything is known. An empty system may stand before them.
const PERSON: usize = 6;
/// The number of [`Person::texts`]. An employee id and a mobile number may follow them.
pub(super) const PERSON_TEXTS: usize = 4;
/// First field of the first line. The second field is the digest of all other lines.
const HEAD: &str = "users";

/// Writes all entries, whatever their source.
pub(super) fn write(users: &FileUsers) -> Vec<u8> {
    let mut writer = WriterBuilder::new().flexible(true).from_writer(Vec::new());
    // Writing into memory cannot fail.
    let _ = writer.write_record([HEAD, &digest(users.user_index.iter()).to_string()]);
    for (row, entry) in users.user_index.iter().enumerate() {
        let _ = match users.people.texts(row) {
            Some(person) => {
                let no_system = entry.system.is_none().then_some("");
                writer.write_record(fields(&entry).chain(no_system).chain(person))
            }
            None => writer.write_record(fields(&entry)),
        };
    }
    writer.into_inner().unwrap_or_default()
}

/// `None`: the copy is damaged.
pub(super) fn read(bytes: &[u8]) -> Option<FileUsers> {
    let mut reader = ReaderBuilder::new().has_headers(false).flexible(true).from_reader(bytes);
    let mut records = reader.records();
    let head = records.next()?.ok()?;
    if head.len() != 2 || &head[0] != HEAD {
        return None;
    }

    let mut entries = Vec::new();
    let mut people = Vec::new();
    for record in records {
        let record = record.ok()?;
        if record.len() < COLUMNS {
            return None;
        }
        let employee_id = optional_field(&record, PERSON + PERSON_TEXTS);
        let mobile = optional_field(&record, PERSON + PERSON_TEXTS + 1).unwrap_or_default();
        people.push((Person { mobile, ..Person::of_texts(&mut record.iter().skip(PERSON)) }, employee_id));
        entries.push(Appearance {
            sip: record[0].to_owned(),
            line: record[1].to_owned(),
            device: record[2].to_owned(),
            partition: optional_field(&record, 3),
            licensed: &record[4] == "true",
            system: optional_field(&record, 5),
        });
    }

    let user_list = UserIndex::new(entries).ok()?;
    if digest(user_list.iter()).to_string() != head[1] {
        return None;
    }
    let people = People::with_employee_ids(people.iter().map(|(person, id)| (person, id.as_deref())));
    Some(FileUsers { user_index: user_list.into(), people: people.into() })
}

/// `None`: the field is missing or empty.
fn optional_field(record: &StringRecord, at: usize) -> Option<String> {
    let text = record.get(at)?;
    if text.is_empty() { None } else { Some(text.to_owned()) }
}

/// The system is the last field and only present if set, so that the digests of stored lists stay valid.
fn fields<'a>(entry: &AppearanceRef<'a>) -> impl Iterator<Item = &'a str> + Clone {
    let licensed = if entry.licensed { "true" } else { "false" };
    let always: [&str; COLUMNS] = [entry.sip, entry.line, entry.device, entry.partition.unwrap_or_default(), licensed];
    always.into_iter().chain(entry.system)
}

/// A digest that does not depend on the order of entries. It must not change between versions, because nodes
/// of two versions compare it.
pub fn digest<'a>(entries: impl Iterator<Item = AppearanceRef<'a>>) -> u64 {
    entries.fold(0, |sum: u64, entry| sum.wrapping_add(hash(fields(&entry))))
}

/// The digest of a person behind an entry.
pub(super) fn digest_of_person<'a>(entry: &AppearanceRef<'a>, person: impl Iterator<Item = &'a str>) -> u64 {
    hash([entry.sip, entry.line, entry.device].into_iter().chain(person))
}

/// FNV-1a over the fields, each with an end mark. The final mix makes the sums of different entries differ.
fn hash<'a>(fields: impl Iterator<Item = &'a str>) -> u64 {
    let bytes = fields.flat_map(|field| field.bytes().chain([0xff]));
    let hash = bytes
        .fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3));
    let mixed = (hash ^ (hash >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
    mixed ^ (mixed >> 33)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn entry(sip: &str, device: &str) -> Appearance {
        Appearance {
            sip: sip.into(),
            line: "tel:+14255550101;ext=5101".into(),
            device: device.into(),
            partition: Some("HQ, floor 2".into()),
            licensed: false,
            system: None,
        }
    }

    fn user_list(entries: &[Appearance]) -> UserIndex {
        UserIndex::new(entries.to_vec()).unwrap()
    }

    #[test]
    fn a_directory_is_read_as_it_was_written() {
        let plain = Appearance { partition: None, licensed: true, ..entry("sip:jürgen@contoso.com", "5102") };
        let elsewhere = Appearance { system: Some("plant".into()), ..plain.clone() };
        let entries = [entry("sip:a@contoso.com", "5101"), plain, elsewhere];
        let named = |name: &str| Person { name: name.into(), mail: "j@contoso.com".into(), ..Person::default() };
        let people = People::new(&[Person::default(), named("Jürgen, \"J\""), named("Jürgen 2")]);
        let users = FileUsers { user_index: Arc::new(user_list(&entries)), people: people.clone().into() };
        let bytes = write(&users);
        let copy = read(&bytes).unwrap();
        assert_eq!(copy.user_index.iter().map(Appearance::from).collect::<Vec<_>>(), entries);
        assert_eq!(*copy.people, people);
        let last_line = bytes[..bytes.len() - 1].iter().rposition(|byte| *byte == b'\n').unwrap();
        for cut in [0, 5, bytes.len() / 2, last_line + 1] {
            assert!(read(&bytes[..cut]).is_none(), "{cut} bytes are no copy");
        }
        assert_eq!(read(&write(&FileUsers::default())).map(|empty| empty.user_index.len()), Some(0));
    }

    #[test]
    fn the_digest_depends_on_the_entries_and_not_their_order() {
        let a = entry("sip:a@contoso.com", "5101");
        let b = entry("sip:b@contoso.com", "5102");
        let of = |entries: &[Appearance]| digest(user_list(entries).iter());
        assert_eq!(of(&[a.clone(), b.clone()]), of(&[b.clone(), a.clone()]));
        let licensed = Appearance { licensed: true, ..b.clone() };
        let swapped = [entry("sip:a@contoso.com", "5102"), entry("sip:b@contoso.com", "5101")];
        let elsewhere = Appearance { system: Some("plant".into()), ..b.clone() };
        let pairs = [of(&[a.clone(), b]), of(&[a.clone(), licensed]), of(&[a.clone(), elsewhere])];
        let all = [pairs[0], pairs[1], pairs[2], of(&swapped), of(&[a]), of(&[])];
        let distinct: std::collections::BTreeSet<u64> = all.into_iter().collect();
        assert_eq!(distinct.len(), all.len());
        assert_eq!(
            of(&[entry("sip:a@contoso.com", "5101")]),
            0xd8bf_d480_f82d_7f7c,
            "a node of another version computes the same"
        );
    }
}
