//! Compares a file with the entered contacts. A row with an unusable number removes nothing that is stored under its name.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_config::{Config, Diagnostic, Encoding};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, name_key, uri_of_number};
use lyncpin_node::memory_limit::{FILE_CONTACT, ListSize, Room};
use serde::Deserialize;
use utoipa::IntoParams;

use super::{CONTACTS_MAX, ContactChanges, ContactRefused, Scope, uris};
use crate::files::{
    ContactColumns, FileContact, FileContacts, Loss, NUMBERS_MAX, Purpose, complete_person, import_contacts,
};
use crate::identity::are_readings_of_one_name;
use crate::phone_book::ListedContact;
use crate::user_list::view::{ImportChangeView, ImportView, RowProblemView, decoded_names, digest_of, version_of};

/// Changes, or problems, in a preview.
const SHOWN_MAX: usize = 200;
/// Contacts with one number among which a misread name is searched.
const SHARING_MAX: usize = 64;
/// A shorter `UID` may be a counter, which another address book has for another person.
const UNIQUE_UID_BYTES_MIN: usize = 16;
/// A longer file is compared with all contacts.
const SHORT_BYTES_MAX: usize = 16 * 1024;

/// The options of an import.
#[derive(Default, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub(super) struct ImportTerms {
    /// Only show what would change.
    dry_run: bool,
    /// Remove the entered contacts that are not in the file.
    pub replace: bool,
    /// Do so even if that removes more than half of them.
    accept_loss: bool,
    /// Corrects the guessed columns, by name or by number from 1: `phone=Office,name=2,home=`.
    #[param(value_type = Option<String>)]
    columns: ContactColumns,
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// The encoding of a text file, such as `windows-1250`, unless it is UTF-8 or has a byte-order mark.
    #[param(value_type = Option<String>)]
    pub encoding: Option<Encoding>,
    /// The `version` of the preview. If the contacts have changed since, nothing is imported, and the status is 409.
    version: Option<String>,
}

impl Scope {
    pub fn of_import(file: &[u8], terms: &ImportTerms, plan: &DialPlan) -> Self {
        if terms.replace || file.len() > SHORT_BYTES_MAX {
            return Self::All;
        }
        let ImportTerms { encoding, columns, .. } = terms;
        Self::Rows(import_contacts(file.to_vec(), *encoding, SHORT_BYTES_MAX, columns, plan, Purpose::Count).contacts)
    }
}

impl ContactChanges {
    pub fn import(
        &mut self,
        file: Vec<u8>,
        terms: &ImportTerms,
        config: &Config,
    ) -> Result<ImportView, ContactRefused> {
        let version = version_of([self.stored.values().map(digest_of).fold(self.others.digest, u64::wrapping_add)]);
        if terms.version.as_ref().is_some_and(|shown| *shown != version) {
            return Err(ContactRefused::OutdatedPreview);
        }
        let room = Room::now().replacing(self.count());
        let FileContacts { contacts, faults, warnings, columns, incomplete } =
            self.read(file, terms, config.users.file_bytes_max)?;
        let mut diagnostics = if faults.is_empty() { warnings } else { faults };
        let mut size = ListSize::default();
        for row in &contacts {
            size.add_contact(&row.contact);
        }
        room.check_list(size, FILE_CONTACT, config)?;

        let decoded = decoded_names(contacts.iter().map(|row| &row.contact.person), terms.encoding);
        let mut view = self.compare(contacts, &incomplete, terms.replace);
        view.columns = columns;
        view.decoded = decoded;
        let after = self.count() + view.new - view.removed;
        if after > CONTACTS_MAX {
            return Err(ContactRefused::TooMany);
        }

        view.faults = diagnostics.iter().filter(|diagnostic| diagnostic.is_fault()).count();
        let loss = if terms.accept_loss { None } else { Loss::detect(self.count(), after) };
        if let Some(Loss { before, after }) = loss {
            let diagnostic =
                Diagnostic::warning("most_lost", "accept_loss").remedy("if that is meant, confirm it (--accept-loss)");
            diagnostics.insert(0, diagnostic.allowed(format!("the import would leave {after} of {before} contacts")));
        }
        if view.users == 0 && diagnostics.is_empty() {
            diagnostics.push(
                Diagnostic::fault("empty", "file").allowed("the file has no contact").remedy("choose another one"),
            );
        }
        if diagnostics.len() > SHOWN_MAX {
            let further = format!("at least {} further problems are not listed", diagnostics.len() - SHOWN_MAX);
            diagnostics.truncate(SHOWN_MAX);
            diagnostics.push(
                Diagnostic::warning("more", "file").allowed(further).remedy("correct these, and import it again"),
            );
        }
        view.problems = diagnostics.iter().map(RowProblemView::from_diagnostic).collect();

        if terms.dry_run {
            self.changed.clear();
            view.version = version;
        } else if view.users == 0 || loss.is_some() {
            let Diagnostic { allowed: message, remedy, .. } = diagnostics.swap_remove(0);
            return Err(ContactRefused::File { message, remedy });
        }
        Ok(ImportView { is_entered: !terms.dry_run, ..view })
    }

    fn read(&self, file: Vec<u8>, terms: &ImportTerms, bytes_max: usize) -> Result<FileContacts, ContactRefused> {
        let (columns, encoding) = (&terms.columns, terms.encoding);
        // A file with this many lines is counted first, which takes much less time than checking its numbers.
        if file.iter().filter(|byte| **byte == b'\n').count() > CONTACTS_MAX
            && import_contacts(file.clone(), encoding, bytes_max, columns, &self.plan, Purpose::Count).contacts.len()
                > CONTACTS_MAX
        {
            return Err(ContactRefused::TooMany);
        }
        let numbers = self.stored.values().flat_map(|listed| &listed.contact.numbers);
        let stored_numbers = &BTreeSet::from_iter(numbers.map(String::as_str));
        Ok(import_contacts(file, encoding, bytes_max, columns, &self.plan, Purpose::Import { stored_numbers }))
    }

    /// For each row, the id of the stored contact with its `UID`.
    fn identify_by_uid(&self, rows: &[FileContact]) -> Vec<Option<String>> {
        let stored = by_unique_uid(self.stored.values().map(|listed| (listed.uid.as_str(), listed)));
        let mut ids = vec![None; rows.len()];
        for (uid, at) in by_unique_uid(rows.iter().enumerate().map(|(at, row)| (row.uid.as_str(), at))) {
            let Some(listed) = stored.get(uid) else { continue };
            let has_same_name = name_key(&listed.contact.person.name) == name_key(&rows[at].contact.person.name);
            if has_same_name || uid.len() >= UNIQUE_UID_BYTES_MIN {
                ids[at] = Some(listed.id.clone());
            }
        }
        ids
    }

    /// For each row, the id of its stored contact. Two rows with different mail addresses never get the same one.
    fn identify(&mut self, rows: &[FileContact]) -> Vec<Option<String>> {
        let mut ids = self.identify_by_uid(rows);
        let mut taken = BTreeSet::from_iter(ids.iter().flatten().cloned());
        // The second pass finds the contacts whose mail address has changed.
        for ignores_mail in [false, true] {
            for (row, id) in rows.iter().zip(&mut ids).filter(|(_, id)| id.is_none()) {
                let mut contact = row.contact.clone();
                if ignores_mail {
                    contact.person.mail.clear();
                }
                let Some(found) = self.find(&contact) else { continue };
                let mail = &row.contact.person.mail;
                let adds_no_mail = mail.is_empty() || *mail == self.stored[&found].contact.person.mail;
                if taken.insert(found.clone()) || (adds_no_mail && row.uid.is_empty()) {
                    *id = Some(found);
                }
            }
        }
        self.identify_misread(rows, &mut ids, taken);
        ids
    }

    /// Gives each further row the contact with its first number whose name was read in another encoding.
    fn identify_misread(&self, rows: &[FileContact], ids: &mut [Option<String>], mut taken: BTreeSet<String>) {
        let mut by_number: BTreeMap<&String, Vec<&ListedContact>> = BTreeMap::new();
        for listed in self.stored.values().filter(|one| !taken.contains(&one.id) && !one.contact.person.name.is_ascii())
        {
            for number in &listed.contact.numbers {
                by_number.entry(number).or_default().push(listed);
            }
        }
        for (FileContact { contact, .. }, id) in rows.iter().zip(ids).filter(|(_, id)| id.is_none()) {
            let sharing = contact.numbers.first().and_then(|number| by_number.get(number));
            let found = sharing.into_iter().flatten().take(SHARING_MAX).find(|listed| {
                !taken.contains(&listed.id)
                    && are_readings_of_one_name(&listed.contact.person.name, &contact.person.name)
            });
            *id = found.map(|listed| listed.id.clone());
            taken.extend(id.clone());
        }
    }

    fn compare(&mut self, rows: Vec<FileContact>, incomplete: &BTreeSet<String>, replaces: bool) -> ImportView {
        let mut view = ImportView { users: rows.len(), ..ImportView::default() };
        let may_remove_from = |contact: &Contact| replaces && !incomplete.contains(&name_key(&contact.person.name));
        let mut found = BTreeSet::new();
        for (id, FileContact { mut contact, uid }) in self.identify(&rows).into_iter().zip(rows) {
            let Some(id) = id else {
                view.new += 1;
                note(&mut view, "new", &contact, contact.numbers.clone());
                self.insert(contact, uid);
                continue;
            };

            let is_repeated = !found.insert(id.clone());
            let before = self.changed.get(&id).and_then(Option::as_ref).unwrap_or(&self.stored[&id]);
            if is_repeated || !may_remove_from(&contact) {
                complete_person(&mut contact.person, &before.contact.person);
                // The newer version of a card decides which number is dialled first.
                contact.numbers = if !uid.is_empty() && uid == before.uid {
                    self.joined_numbers(&contact, &before.contact)
                } else {
                    self.joined_numbers(&before.contact, &contact)
                };
            }

            let details = self.differences(&before.contact, &contact);
            if details.is_empty() {
                view.unchanged += 1;
                contact.clone_from(&before.contact);
            } else {
                view.changed += 1;
                note(&mut view, "changed", &contact, details);
            }

            let uid = if uid.is_empty() { before.uid.clone() } else { uid };
            let next = ListedContact { id: id.clone(), contact, uid };
            if next != *before {
                self.changed.insert(id, Some(next));
            }
        }

        for (id, ListedContact { contact, .. }) in &self.stored {
            if view.users > 0 && !found.contains(id) && may_remove_from(contact) {
                view.removed += 1;
                note(&mut view, "removed", contact, contact.numbers.clone());
                self.changed.insert(id.clone(), None);
            }
        }
        view
    }

    /// The numbers of `first`, then the further ones of `second`.
    fn joined_numbers(&self, first: &Contact, second: &Contact) -> Vec<String> {
        let mut numbers = first.numbers.clone();
        if numbers == second.numbers {
            return numbers;
        }
        let known = uris(first, &self.plan);
        for number in &second.numbers {
            if numbers.len() < NUMBERS_MAX && uri_of_number(&self.plan, number).is_none_or(|uri| !known.contains(&uri))
            {
                numbers.push(number.clone());
            }
        }
        numbers
    }

    /// `company: Acme → Acme AG`
    fn differences(&self, before: &Contact, after: &Contact) -> Vec<String> {
        let texts =
            ["name", "company", "title", "mail"].into_iter().zip(before.person.texts()).zip(after.person.texts());
        let mut details = Vec::new();
        for ((field, before), after) in texts {
            if before != after {
                details.push(format!("{field}: {before} → {after}"));
            }
        }
        if before.numbers != after.numbers && uris(before, &self.plan) != uris(after, &self.plan) {
            details.push(format!("numbers: {} → {}", before.numbers.join(", "), after.numbers.join(", ")));
        }
        details
    }
}

/// The values by their `UID`, without those whose `UID` is empty or repeated.
fn by_unique_uid<'u, T>(all: impl Iterator<Item = (&'u str, T)>) -> BTreeMap<&'u str, T> {
    let mut by_uid = BTreeMap::new();
    let mut repeated = BTreeSet::from([""]);
    for (uid, value) in all {
        if by_uid.insert(uid, value).is_some() {
            repeated.insert(uid);
        }
    }
    by_uid.retain(|uid, _| !repeated.contains(uid));
    by_uid
}

fn note(view: &mut ImportView, change: &str, contact: &Contact, details: Vec<String>) {
    if view.changes.len() < SHOWN_MAX {
        let name = contact.person.name.clone();
        view.changes.push(ImportChangeView {
            change: change.to_owned(),
            user: String::new(),
            name,
            person: None,
            details,
        });
    }
}
