//! Contacts in requests and answers.

use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::{Contact, sort_key, uri_of_number};
use lyncpin_proto::machine::user_list::{PERSON_CHARS_MAX, Person};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::ContactRefused;
use crate::contacts::ListedContact;
use crate::files::{NUMBERS_MAX, before_pin, visible};
use crate::view::version_of;

/// The fields of a contact that an operator can edit.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ContactFields {
    pub name: String,
    pub company: String,
    pub title: String,
    pub mail: String,
    /// Up to eight, as people write them.
    pub numbers: Vec<String>,
}

impl RequestBody for ContactFields {
    const EXAMPLE: &str = r#"{"name": "Anna Sommer", "company": "Hafen GmbH", "numbers": ["+49 40 555012"]}"#;
}

/// A stored contact with its id.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ContactView {
    pub id: String,
    /// It changes with the contact.
    #[serde(default)]
    #[schema(required)]
    pub version: String,
    pub contact: ContactFields,
}

/// The first matching contacts by name, and the count of all matches.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ContactsView {
    /// The number of matches.
    pub total: usize,
    /// The first ones, in order of names.
    pub contacts: Vec<ContactView>,
}

impl ContactFields {
    pub(super) fn checked(self, plan: &DialPlan) -> Result<Contact, ContactRefused> {
        let texts = [self.name, self.company, self.title, self.mail];
        if texts.iter().chain(&self.numbers).any(|text| text.chars().count() > PERSON_CHARS_MAX) {
            return Err(ContactRefused::TooLong);
        }
        let [name, department, title, mail] =
            texts.map(|text| visible(&text).replace(char::is_control, " ").trim().to_owned());
        let name = if name.is_empty() { department.clone() } else { name };
        if name.is_empty() || !(1..=NUMBERS_MAX).contains(&self.numbers.len()) {
            return Err(ContactRefused::Incomplete);
        }
        let mut numbers = Vec::new();
        for number in self.numbers {
            if uri_of_number(plan, &number).is_none() {
                return Err(ContactRefused::NoNumber { number });
            }
            if let Some(number) = before_pin(&number) {
                return Err(ContactRefused::HasPin { number });
            }
            numbers.push(number.trim().to_owned());
        }
        let person = Person { name, department, title, mail, ..Person::default() };
        Ok(Contact { person, numbers, ..Contact::default() })
    }
}

/// The digits of a text, without leading zeros.
fn significant_digits(text: &str) -> String {
    text.replace(|c: char| !c.is_ascii_digit(), "").trim_start_matches('0').to_owned()
}

/// Whether the texts of a contact contain each of these words, which have the form of [`sort_key`].
fn has_words(contact: &Contact, words: &str) -> bool {
    let text = sort_key(&contact.person.texts().join(" ")).unwrap_or_default();
    words.split_whitespace().all(|word| text.contains(word))
}

fn has_digits(contact: &Contact, digits: &str) -> bool {
    contact.numbers.iter().any(|number| significant_digits(number).contains(digits))
}

impl ContactsView {
    /// The contacts that have this id, each of these words, or these digits in a number.
    pub(super) fn find(all: impl Iterator<Item = ListedContact>, search: &str, max: usize) -> Self {
        let words = sort_key(search).unwrap_or_default();
        let digits = significant_digits(search);
        let is_number = !digits.is_empty() && !search.contains(char::is_alphabetic);
        let mut found = Vec::new();
        for listed in all {
            let is_match = words.is_empty()
                || listed.id == search
                || has_words(&listed.contact, &words)
                || (is_number && has_digits(&listed.contact, &digits));
            if is_match {
                found.push(listed);
            }
        }
        found.sort_by_cached_key(|listed| sort_key(&listed.contact.person.name));

        let total = found.len();
        let mut contacts = Vec::new();
        for ListedContact { id, contact, .. } in found.into_iter().take(max) {
            let version = version_of([&contact]);
            let Contact { person, numbers, .. } = contact;
            let Person { name, department: company, title, mail, .. } = person;
            contacts.push(ContactView { id, version, contact: ContactFields { name, company, title, mail, numbers } });
        }
        Self { total, contacts }
    }
}
