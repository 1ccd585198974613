//! Compares a file with the entered contacts.

use std::collections::BTreeSet;

use lyncpin_node::memory_limit::{FILE_CONTACT, ListSize, Room};
use lyncpin_proto::config::{Config, Problem};
use lyncpin_proto::machine::phone_book::{Contact, uri_of_number};
use serde::Deserialize;
use utoipa::IntoParams;

use super::changes::ContactChanges;
use super::{CONTACTS_MAX, ContactRefused, stored_number};
use crate::files::{LoadedContacts, Loss, NUMBERS_MAX, import_contacts};
use crate::view::{ImportChangeView, ImportView, RowProblemView};

/// Changes, or problems, in a preview.
const SHOWN_MAX: usize = 200;
/// Shorter numbers are extensions, queues or local ones.
const NATIONAL_DIGITS_MIN: usize = 7;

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
    /// The sheet of a workbook.
    pub sheet: Option<String>,
}

impl ContactChanges {
    pub fn import(
        &mut self,
        file: Vec<u8>,
        terms: &ImportTerms,
        config: &Config,
    ) -> Result<ImportView, ContactRefused> {
        let room = Room::now().replacing(self.stored.len());
        let LoadedContacts { people, warnings: mut problems } = self.read(file, config.users.file_bytes_max)?;
        let mut size = ListSize::default();
        people.iter().for_each(|(_, contact)| size.add_contact(contact));
        room.check_list(size, FILE_CONTACT, config)?;
        let mut view = self.compare(people.into_iter().map(|(_, contact)| contact).collect(), terms.replace);
        let after = self.stored.len() + view.new - view.removed;
        if after > CONTACTS_MAX {
            return Err(ContactRefused::TooMany);
        }
        view.faults = problems.iter().filter(|problem| problem.is_fault()).count();
        let loss = Loss::detect(self.stored.len(), after).filter(|_| !terms.accept_loss);
        if let Some(Loss { before, after }) = loss {
            let problem =
                Problem::warning("most_lost", "accept_loss").remedy("if that is meant, confirm it (--accept-loss)");
            problems.insert(0, problem.allowed(format!("the import would leave {after} of {before} contacts")));
        }
        if view.users == 0 && problems.is_empty() {
            problems
                .push(Problem::fault("empty", "file").allowed("the file has no contact").remedy("choose another one"));
        }
        view.problems = problems.iter().take(SHOWN_MAX).map(RowProblemView::from_problem).collect();
        if terms.dry_run {
            self.changed.clear();
        } else if view.users == 0 || loss.is_some() {
            let Problem { allowed: says, remedy, .. } = problems.swap_remove(0);
            return Err(ContactRefused::File { says, remedy });
        }
        Ok(ImportView { is_entered: !terms.dry_run, ..view })
    }

    /// A faulty file has no people, and its faults as warnings.
    fn read(&self, file: Vec<u8>, bytes_max: usize) -> Result<LoadedContacts, ContactRefused> {
        // Reading the numbers takes most of the time, so a long file is first counted without that.
        if file.iter().filter(|byte| **byte == b'\n').count() > CONTACTS_MAX
            && import_contacts(file.clone(), bytes_max, &|text| Some(text.to_owned()))
                .is_ok_and(|loaded| loaded.people.len() > CONTACTS_MAX)
        {
            return Err(ContactRefused::TooMany);
        }
        let loaded = import_contacts(file, bytes_max, &|text| stored_number(text, &self.plan));
        let loaded = loaded.and_then(|loaded| self.check_zeros(&loaded.people).map(|()| loaded));
        Ok(loaded.unwrap_or_else(|warnings| LoadedContacts { people: Vec::new(), warnings }))
    }

    /// Spreadsheets drop a zero in front. So a new number is refused if that zero would make another one of it.
    fn check_zeros(&self, people: &[(String, Contact)]) -> Result<(), Vec<Problem>> {
        let whole = |number: &str| uri_of_number(&self.plan, number).filter(|uri| uri.starts_with("tel:+"));
        let is_doubtful = |number: &&String| {
            is_figure(number) && whole(&format!("0{number}")).is_some_and(|other| Some(other) != whole(number))
        };
        let fault = |number: &String| {
            Problem::fault("contact_zero", "phone")
                .value(format!("{number:?}"))
                .allowed(format!("{number} may have lost a zero or a plus in front, and could reach another person"))
                .remedy("format the column as text in the spreadsheet, and begin each number with its zero or plus")
        };
        let stored = BTreeSet::from_iter(self.stored.values().flat_map(|contact| &contact.numbers));
        let new = people.iter().flat_map(|(_, contact)| &contact.numbers).filter(|number| !stored.contains(number));
        let faults = Vec::from_iter(new.filter(is_doubtful).take(SHOWN_MAX).map(fault));
        if faults.is_empty() { Ok(()) } else { Err(faults) }
    }

    fn compare(&mut self, contacts: Vec<Contact>, replaces: bool) -> ImportView {
        let mut view = ImportView { users: contacts.len(), ..ImportView::default() };
        let mut found = BTreeSet::new();
        for contact in contacts {
            let Some(id) = self.find(&contact).cloned() else {
                view.new += 1;
                note(&mut view, "new", &contact, contact.numbers.clone());
                self.insert(contact);
                continue;
            };
            let is_repeated = !found.insert(id.clone());
            let before = &self.stored[&id];
            let next = if replaces && !is_repeated {
                contact
            } else {
                self.completed(contact, self.changed.get(&id).and_then(Option::as_ref).unwrap_or(before))
            };
            let details = self.differences(before, &next);
            if details.is_empty() {
                view.unchanged += 1;
            } else {
                view.changed += 1;
                note(&mut view, "changed", &next, details);
                self.changed.insert(id, Some(next));
            }
        }
        if replaces && view.users > 0 {
            for (id, contact) in self.stored.iter().filter(|(id, _)| !found.contains(*id)) {
                view.removed += 1;
                note(&mut view, "removed", contact, contact.numbers.clone());
                self.changed.insert(id.clone(), None);
            }
        }
        view
    }

    /// A row keeps the numbers and texts that its file lacks.
    fn completed(&self, mut row: Contact, known: &Contact) -> Contact {
        let (own, other) = (&mut row.person, &known.person);
        let texts =
            [(&mut own.department, &other.department), (&mut own.title, &other.title), (&mut own.mail, &other.mail)];
        for (own, other) in texts.into_iter().filter(|(own, _)| own.is_empty()) {
            own.clone_from(other);
        }
        if row.numbers != known.numbers {
            let uris = Vec::from_iter(self.uris(known));
            row.numbers.retain(|number| uri_of_number(&self.plan, number).is_some_and(|uri| !uris.contains(&uri)));
            row.numbers = known.numbers.iter().cloned().chain(row.numbers).take(NUMBERS_MAX).collect();
        }
        row
    }

    /// `company: Acme → Acme AG`
    fn differences(&self, before: &Contact, after: &Contact) -> Vec<String> {
        let texts =
            ["name", "company", "title", "mail"].into_iter().zip(before.person.texts()).zip(after.person.texts());
        let changed = texts.filter(|((_, before), after)| before != after);
        let mut details =
            Vec::from_iter(changed.map(|((field, before), after)| format!("{field}: {before} → {after}")));
        if before.numbers != after.numbers && self.uris(before).ne(self.uris(after)) {
            details.push(format!("numbers: {} → {}", before.numbers.join(", "), after.numbers.join(", ")));
        }
        details
    }
}

/// Whether a spreadsheet may have written it as a figure, with or without separators between the thousands.
fn is_figure(number: &str) -> bool {
    let groups = Vec::from_iter(number.split(['.', ',', ' ', '\'', '’']));
    let has_thousands = groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3);
    let digits = groups.concat();
    (groups.len() == 1 || has_thousands)
        && digits.len() >= NATIONAL_DIGITS_MIN
        && !digits.starts_with(['0', '+'])
        && digits.parse::<u64>().is_ok()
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
