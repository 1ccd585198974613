//! Contacts in requests and answers.

use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::{Contact, sort_key, uri_of_number};
use lyncpin_proto::machine::user_list::{PERSON_CHARS_MAX, Person};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::ContactRefused;
use crate::contacts::ListedContact;
use crate::files::{NUMBERS_MAX, visible, without_pin};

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
            numbers.push(without_pin(&number));
        }
        Ok(Contact { person: Person { name, department, title, mail }, numbers, ..Contact::default() })
    }
}

impl ContactsView {
    /// The contacts that have this id, each of these words, or these digits in a number.
    pub(super) fn find(all: impl Iterator<Item = ListedContact>, search: &str, max: usize) -> Self {
        let words = sort_key(search).unwrap_or_default();
        let digits = |text: &str| text.replace(|c: char| !c.is_ascii_digit(), "").trim_start_matches('0').to_owned();
        let number = digits(search);
        let is_number = !number.is_empty() && !search.contains(char::is_alphabetic);
        let is_match = |ListedContact { id, contact, .. }: &ListedContact| {
            let text = sort_key(&contact.person.texts().join(" ")).unwrap_or_default();
            if id == search || words.split_whitespace().all(|word| text.contains(word)) {
                return true;
            }
            is_number && contact.numbers.iter().any(|own| digits(own).contains(&number))
        };
        let mut found = Vec::from_iter(all.filter(|listed| words.is_empty() || is_match(listed)));
        found.sort_by_cached_key(|listed| sort_key(&listed.contact.person.name));
        let total = found.len();
        let mut contacts = Vec::new();
        for ListedContact { id, contact, .. } in found.into_iter().take(max) {
            let Contact { person, numbers, .. } = contact;
            let Person { name, department: company, title, mail } = person;
            contacts.push(ContactView { id, contact: ContactFields { name, company, title, mail, numbers } });
        }
        Self { total, contacts }
    }
}
