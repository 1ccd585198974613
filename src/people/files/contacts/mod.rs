//! The contacts file: people without Lync and without a phone of this site, such as suppliers. It is a table like the
//! users file, an export of another program, or a vCard file.

pub(super) mod reader;
mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use lyncpin_config::{Config, Diagnostic, Encoding};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::Contact;
use lyncpin_core::people::user_index::USERS_MAX;
use lyncpin_node::memory_limit::{FILE_CONTACT, ListSize, Room};

pub(crate) use self::reader::{FileContact, FileContacts, Purpose, complete_person};
pub(crate) use self::table::{ContactColumns, NATIONAL_DIGITS_MIN, before_pin};
use super::load::{content, fault_of_file, no_room, shortened, text_of};
use super::watch::{PollOutcome, SeenFile, pair_ms};
use super::{Decoding, vcard};
use crate::user_list::records::stable_hash;

/// The setting that names the file.
const KEY: &str = "users.contacts_file";

/// Most numbers of a person.
pub(crate) const NUMBERS_MAX: usize = 8;

/// The people of a valid file, with warnings for the administrator.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadedContacts {
    /// Each with an id that stays the same while name and first number do.
    pub people: Vec<(String, Contact)>,
    pub warnings: Vec<Diagnostic>,
}

/// Reads the contacts file of a configuration, if it names one. Blocks while it reads the file.
pub fn contacts(config: &Config, plan: &DialPlan) -> Result<LoadedContacts, Vec<Diagnostic>> {
    contacts_within(config, plan, Room::now()).map(|(loaded, _)| loaded)
}

/// Reads the contacts file like [`contacts`], and also returns the digest of its text. A file whose people do not fit
/// into `room` is a fault.
fn contacts_within(config: &Config, plan: &DialPlan, room: Room) -> Result<(LoadedContacts, u64), Vec<Diagnostic>> {
    let Some(path) = &config.users.contacts_file else { return Ok((LoadedContacts::default(), 0)) };
    let bytes = content(path, KEY, config.users.file_bytes_max, USERS_MAX, room)?;
    let decoding = Decoding::of_setting("users.contacts_encoding", config.users.contacts_encoding);
    let text = text_of_contacts(path, KEY, bytes, decoding, config.users.file_bytes_max)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let text_digest = stable_hash(&text);
    let loaded = read_file(&text, decoding, plan);
    drop(text);
    let in_file = |diagnostic: Diagnostic| Diagnostic { file: Some(name.to_string()), ..diagnostic };
    let loaded = loaded.map_err(|faults| shortened(faults.into_iter().map(in_file).collect()))?;

    if loaded.people.len() > USERS_MAX {
        let allowed = format!("the file has more than {USERS_MAX} people");
        return Err(vec![fault_of_file(path, KEY, "too_many_contacts", allowed, "remove some")]);
    }
    let mut size = ListSize::default();
    for (_, contact) in &loaded.people {
        size.add_contact(contact);
    }
    room.check_list(size, FILE_CONTACT, config).map_err(|error| no_room(path, KEY, error))?;
    let warnings = shortened(loaded.warnings.into_iter().map(in_file).collect());
    Ok((LoadedContacts { warnings, people: loaded.people }, text_digest))
}

fn text_of_contacts(
    path: &Path,
    key: &str,
    bytes: Vec<u8>,
    decoding: Decoding,
    bytes_max: usize,
) -> Result<String, Vec<Diagnostic>> {
    let is_table = !vcard::is_vcard(&bytes);
    let bytes = if is_table { bytes } else { vcard::with_declared_charsets(bytes, decoding.stated) };
    text_of(path, key, bytes, decoding, is_table, bytes_max)
}

fn read_file(text: &str, decoding: Decoding, plan: &DialPlan) -> Result<LoadedContacts, Vec<Diagnostic>> {
    let file = reader::read(text, decoding, &ContactColumns::default(), plan, Purpose::ContactsFile);
    if !file.faults.is_empty() {
        return Err(file.faults);
    }
    let mut people = BTreeMap::new();
    for FileContact { contact, .. } in file.contacts {
        let mut id = format!("{} {}", contact.person.name.to_lowercase(), contact.numbers[0]);
        while people.contains_key(&id) {
            id = format!("{id} {}", contact.person.mail);
        }
        people.insert(id, contact);
    }
    Ok(LoadedContacts { people: people.into_iter().collect(), warnings: file.warnings })
}

/// Reads a file that an administrator has sent.
pub(crate) fn import_contacts(
    bytes: Vec<u8>,
    encoding: Option<Encoding>,
    bytes_max: usize,
    columns: &ContactColumns,
    plan: &DialPlan,
    purpose: Purpose<'_>,
) -> FileContacts {
    let decoding = Decoding::of_import(encoding);
    match text_of_contacts(Path::new("contacts"), "file", bytes, decoding, bytes_max) {
        Ok(text) => reader::read(&text, decoding, columns, plan, purpose),
        Err(faults) => FileContacts { faults, ..FileContacts::default() },
    }
}

/// Follows the contacts file of a node.
#[derive(Debug)]
pub struct ContactsFile {
    config: Config,
    plan: Arc<DialPlan>,
    seen: SeenFile,
    /// Identifies the last valid file, whatever the dial plan makes of its numbers.
    pub(crate) text_digest: u64,
}

/// A new, valid file.
#[derive(Debug)]
pub struct NewContacts {
    pub loaded: LoadedContacts,
    /// When the file was changed, in milliseconds since 1970.
    pub modified_ms: u64,
}

impl ContactsFile {
    pub(crate) fn new(config: &Config, plan: Arc<DialPlan>) -> Self {
        Self { config: config.clone(), plan, seen: SeenFile::default(), text_digest: 0 }
    }

    #[cfg(test)]
    pub(crate) fn look(&mut self, is_ordered: bool) -> Option<Result<NewContacts, Vec<Diagnostic>>> {
        self.poll_replacing(is_ordered, 0)
    }

    /// Reads the file if it has changed since the last call; `is_ordered`: in any case. `None`: nothing new. Blocks
    /// while it reads. The node holds this many `people` of a former file.
    pub(crate) fn poll_replacing(
        &mut self,
        is_ordered: bool,
        people: usize,
    ) -> Option<Result<NewContacts, Vec<Diagnostic>>> {
        let path = self.config.users.contacts_file.as_deref()?;
        let read = || contacts_within(&self.config, &self.plan, Room::now().replacing(people));
        let polled = if is_ordered { self.seen.read(Some(path), read) } else { self.seen.poll(Some(path), read) };
        let PollOutcome::Read(content) = polled else { return None };
        let modified_ms = self.seen.modified().and_then(pair_ms).unwrap_or_default();
        match content {
            Ok((loaded, text_digest)) => {
                self.text_digest = text_digest;
                Some(Ok(NewContacts { loaded, modified_ms }))
            }
            Err(faults) => Some(Err(faults)),
        }
    }
}
