//! Favourites, named numbers, and colleagues with their state. Each node makes its own pages' lists from its copy of
//! the store. While nothing changes, a page costs one look-up for each listed person, however many sessions there are.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use lyncpin_core::numbers::dial_plan::is_uncertain;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::numbers::written_number::WrittenNumber;
use lyncpin_core::people::phone_book::{Contact, PhoneBook};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Person;
use lyncpin_core::people::user_profile::{Choice, UserProfile};
use lyncpin_node::actor::user_profile::key;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::phone_book::view::{DirectoryEntryView, PhoneState};

use crate::PhonePage;
use crate::commands::{Attempt, checked};
use crate::view::{ColleagueView, PeopleView, WaitingCallerView};

/// Colleagues who are always listed. Each change sends the whole list to the page.
const COLLEAGUES_MAX: usize = 100;
const AT_FRONT_DESK_MAX: usize = 1_000;
/// Further colleagues, who are listed while their phones ring.
const FURTHER_MAX: usize = 900;

/// The lists of one page.
#[derive(Default)]
pub(super) struct Lists {
    view: PeopleView,
    /// The [`user_hash`] of each favourite, then of each colleague.
    users: Vec<Option<u64>>,
    /// In the same order: each address, and whether this person may see its callers.
    addresses: Vec<(String, bool)>,
    /// The [`user_hash`] of each further colleague, sorted, and the addresses of those who are listed now.
    further: Vec<u64>,
    ringing: BTreeSet<String>,
    department: String,
    is_front_desk: bool,
    sees_all_callers: bool,
    chosen: Option<Choice>,
    /// The phone book and the version of the person's record, from which they were made.
    book: Weak<PhoneBook>,
    version: Option<u64>,
}

/// If contacts share the number, this has only their company or their names.
fn contact_or_sharers(book: &PhoneBook, address_or_number: &str) -> Option<Contact> {
    book.contact_of(address_or_number).or_else(|| {
        let name = book.name_of(address_or_number)?.to_owned();
        Some(Contact { person: Person { name, ..Person::default() }, ..Contact::default() })
    })
}

impl Lists {
    /// Returns the person's row, and notes what its updates need.
    fn row(&mut self, phones: &PhonePage, favourite: Option<String>, contact: Contact) -> ColleagueView {
        let Contact { person, sip, numbers, .. } = contact;
        let rights = &phones.caller_rights;
        let is_near = rights.is_department && !self.department.is_empty() && person.department == self.department;
        self.users.push(user_hash(&sip));
        self.addresses.push((sip.clone(), self.sees_all_callers || is_near));
        let is_number = favourite.as_ref().is_some_and(|id| !id.contains('@'));
        let id = favourite.unwrap_or(sip);
        let number = match numbers.into_iter().next() {
            Some(first) if !is_number => first,
            _ => id.clone(),
        };
        ColleagueView {
            id,
            name: person.name,
            number,
            department: person.department,
            state: PhoneState::Unknown,
            is_passing: self.view.has_more,
            ringing_call: None,
            caller: None,
            forwarded_to: None,
            away_text: String::new(),
        }
    }

    fn add_colleagues(&mut self, phones: &PhonePage, contacts: impl Iterator<Item = Contact>) {
        for contact in contacts {
            let row = self.row(phones, None, contact);
            self.view.colleagues.push(row);
        }
    }

    fn make(&mut self, phones: &PhonePage, user: &str, book: &PhoneBook) {
        let department = book.contact_of(user).unwrap_or_default().person.department;
        self.department.clone_from(&department);
        self.sees_all_callers = phones.sees_all_callers(user);
        let record = phones.record(user);
        self.chosen = record.chosen;
        for id in record.favourites {
            let contact = contact_or_sharers(book, &id)
                .or_else(|| contact_or_sharers(book, &phones.shown_number(user, &id, Source::Person)?));
            let mut row = self.row(phones, Some(id), contact.unwrap_or_default());
            row.name = record.contacts.get(&row.id).cloned().unwrap_or(row.name);
            self.view.favourites.push(row);
        }

        // The front desk sees all departments, and other people only their own.
        let left_out = [&self.users[..], &[user_hash(user)]].concat();
        let (departments, max) = if self.is_front_desk { (3, AT_FRONT_DESK_MAX) } else { (1, COLLEAGUES_MAX) };
        let near = book.users_around(&department).into_iter().take(departments).flatten();
        let mut others = near.filter(|other| !left_out.contains(&Some(other.hash)));
        self.add_colleagues(phones, others.by_ref().take(max).map(|other| book.contact_at(*other)));
        self.further = others.take(FURTHER_MAX).map(|other| other.hash).collect();
        self.further.sort_unstable();
        self.view.has_more = !self.further.is_empty();
    }

    /// Lists the further colleagues whose phones ring. Returns whether that list has changed.
    fn follow_ringing(&mut self, phones: &PhonePage, book: &PhoneBook) -> bool {
        let ringing = phones.states.ringing_among(&self.further);
        if ringing == self.ringing {
            return false;
        }
        self.view.colleagues.retain(|row| !row.is_passing);
        self.users.truncate(self.view.favourites.len() + self.view.colleagues.len());
        self.addresses.truncate(self.users.len());
        self.add_colleagues(phones, ringing.iter().filter_map(|sip| book.contact_of(sip)));
        self.ringing = ringing;
        true
    }

    /// Returns the person's lists at its first call, and whenever they have changed since the last one.
    pub fn changes(&mut self, phones: &PhonePage, user: &str) -> Option<&PeopleView> {
        let book = phones.users.phone_book_at_hand();
        let version = phones.node.records.store().read(&key(user)).map(|record| record.version);
        let is_front_desk = phones.is_front_desk(user);
        let mut has_changed =
            version != self.version || is_front_desk != self.is_front_desk || !self.book.ptr_eq(&Arc::downgrade(&book));
        if has_changed {
            *self = Self { book: Arc::downgrade(&book), version, is_front_desk, ..Self::default() };
            self.make(phones, user, &book);
        }
        has_changed |= self.follow_ringing(phones, &book);
        let phone = phones.node.session_config.load().user_index.chosen_appearance(user, None, self.chosen.as_ref());
        let ringing = phone.as_ref().map(|phone| phones.ringing_at_any_server(phone)).unwrap_or_default();
        let front_desk = phone.map(|phone| phones.front_desk_of(user, &phone)).unwrap_or_default();
        has_changed |= self.view.front_desk != front_desk;
        self.view.front_desk = front_desk;
        has_changed |= self.update_states(phones, user, &ringing);
        has_changed.then_some(&self.view)
    }

    /// Updates each row's state, forwarding and ringing call. Returns whether one has changed.
    /// `ringing`: see [`PhonePage::ringing_at_any_server`].
    fn update_states(&mut self, phones: &PhonePage, user: &str, ringing: &BTreeSet<u64>) -> bool {
        let mut has_changed = false;
        let rows = self.view.favourites.iter_mut().chain(&mut self.view.colleagues);
        for ((row, hash), (sip, sees_caller)) in rows.zip(&self.users).zip(&self.addresses) {
            let state = phones.states.state_of(*hash);
            let has_second_call = |hash| state == PhoneState::InCall && ringing.contains(&hash);
            let is_ringing = hash.is_some_and(|hash| phones.states.is_ringing(hash) || has_second_call(hash));
            let (call, caller) = if is_ringing { phones.ringing_at(sip, user) } else { (None, None) };
            let caller = if *sees_caller { caller } else { None };
            has_changed |= row.state != state || row.ringing_call != call || row.caller != caller;
            let forwarded_to = match hash {
                Some(hash) if self.is_front_desk && state == PhoneState::Forwarded => {
                    phones.states.forwarding_of(*hash)
                }
                _ => None,
            };
            let away_text = if state == PhoneState::Idle { String::new() } else { phones.away_text(*hash) };
            has_changed |= row.forwarded_to != forwarded_to || row.away_text != away_text;
            (row.forwarded_to, row.away_text) = (forwarded_to, away_text);
            row.state = state;
            row.ringing_call = call;
            row.caller = caller;
        }
        has_changed
    }
}

impl PhonePage {
    /// The call that rings at a colleague's phone, unless `user` is in it, and its caller.
    pub(super) fn ringing_at(&self, colleague: &str, user: &str) -> (Option<String>, Option<WaitingCallerView>) {
        let feed = &self.node.call_feed;
        let ringing = feed.open_of(colleague).into_iter().rfind(|call| !call.is_outgoing && call.answered_ms.is_none());
        let Some(call) = ringing else { return (Some(colleague.to_owned()), None) };
        let is_own = feed.open_of(user).iter().any(|own| own.pbx_id == call.pbx_id);
        let caller = WaitingCallerView { number: call.number, name: call.name, since_ms: call.started_ms };
        ((!is_own).then_some(call.pbx_id), Some(caller))
    }

    pub(super) async fn add_favourite(&self, attempt: Attempt<'_>, favourite: &str) -> Result<(), PhoneError> {
        let written = WrittenNumber::read(favourite);
        let is_doubtful = |written: &WrittenNumber| {
            let config = self.node.session_config.load();
            // The stored text may lack the blanks and words that make a click ask.
            written.is_doubtful(&config.dial_plan, &config.phone_context)
                || written.shorter_text(&config.dial_plan).is_some()
        };
        let favourite = match &written {
            Ok(written) if is_doubtful(written) => return Err(PhoneErrorCode::InvalidNumber.refused()),
            // A PIN is never stored.
            Ok(WrittenNumber { pin: None, text, .. }) if Tel::parse(favourite).is_err() => text.as_str(),
            Ok(WrittenNumber { pin: None, .. }) => favourite,
            Err(_) if user_hash(favourite).is_some() => favourite,
            _ => return Err(PhoneErrorCode::InvalidNumber.refused()),
        };
        let add = |profile: &mut UserProfile| {
            if !attempt.note_in(profile) {
                return Ok(());
            }
            profile.add_favourite(favourite);
            let is_added = profile.favourites.iter().any(|one| one == favourite);
            if is_added { Ok(()) } else { Err(PhoneErrorCode::TooManyFavourites.refused()) }
        };
        self.edit_record(attempt.user, &add).await?;
        self.people.note_change();
        Ok(())
    }
}

// The names that a person has given to numbers. Only that person sees them.

const NAME_CHARS_MAX: usize = 64;

impl PhonePage {
    /// `number`: as a recent call has it. An empty name removes the contact.
    pub(super) async fn name_number(&self, user: &str, number: &str, name: &str) -> Result<(), PhoneError> {
        let number = checked(number)?;
        if !number.starts_with("tel:") || Tel::parse(number).is_err() || is_uncertain(number) {
            return Err(PhoneErrorCode::InvalidNumber.refused());
        }
        let name = name.replace(char::is_control, " ");
        if name.chars().count() > NAME_CHARS_MAX {
            return Err(PhoneErrorCode::NameTooLong.refused());
        }
        let change = |profile: &mut UserProfile| {
            profile
                .name_number(number, name.trim())
                .then_some(())
                .ok_or_else(|| PhoneErrorCode::TooManyContacts.refused())
        };
        self.edit_record(user, &change).await
    }

    /// The first of the person's contacts that match, and the number of all.
    pub(super) fn find_own_contacts(&self, user: &str, search: &str, max: usize) -> (Vec<DirectoryEntryView>, usize) {
        let contact = |(number, name)| Contact {
            person: Person { name, ..Person::default() },
            numbers: vec![number],
            ..Contact::default()
        };
        let (found, total) = PhoneBook::new(self.record(user).contacts.into_iter().map(contact)).find(search, max);
        let view = |contact| lyncpin_people::user_list::entry_view(contact, PhoneState::Unknown, None);
        (found.into_iter().map(view).collect(), total)
    }
}
