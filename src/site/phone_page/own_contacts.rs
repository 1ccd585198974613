//! The names that a person has given to numbers. Only that person sees them.

use lyncpin_proto::machine::dial_plan::is_uncertain;
use lyncpin_proto::machine::personal_phone::UserProfile;
use lyncpin_proto::machine::phone_book::{Contact, PhoneBook};
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::user_list::Person;
use lyncpin_users::phone_book_view::{DirectoryEntryView, PhoneState};

use super::PhonePage;
use super::orders::checked;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};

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
        let view = |contact| lyncpin_users::entry_view(contact, PhoneState::Unknown, None);
        (found.into_iter().map(view).collect(), total)
    }
}
