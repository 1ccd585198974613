//! Users as their sources have them, before they are merged into one list.

pub mod merge;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::appearance::Appearance;
use super::text_rows::TextRows;

/// Where an entry comes from. If several sources have the same user, the first one of this list counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = UserSource)]
pub enum Source {
    /// An administrator entered it on the page, through the API or by an import.
    #[serde(rename = "entered")]
    Manual,
    /// `[[user]]` and `[users] file`.
    File,
    ActiveDirectory,
}

/// One user's right to one line on one device, and the person behind it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ListedUser {
    /// Identifies the entry in its source: the objectGUID in Active Directory. It does not change when the user
    /// gets another name or number.
    pub id: String,
    pub appearance: Appearance,
    #[serde(default)]
    pub person: Person,
}

impl ListedUser {
    /// The name, or else the address.
    pub fn label(&self) -> &str {
        if self.person.name.is_empty() { &self.appearance.sip } else { &self.person.name }
    }

    /// The warning for another user who gets this user's phone.
    pub fn shares_phone(&self) -> String {
        format!("{} has this phone too, and only one person can be signed in at a phone", self.label())
    }
}

/// Longest field of a person.
pub const PERSON_CHARS_MAX: usize = 128;

/// A person in the phone book. Every field may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Person {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub department: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mail: String,
    /// A user's mobile number, as it is written. The phone book lists it among the numbers.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mobile: String,
}

impl Person {
    /// All but the mobile number.
    pub fn texts(&self) -> [&str; 4] {
        [&self.name, &self.department, &self.title, &self.mail]
    }

    /// Reads a person from [`Person::texts`].
    pub fn of_texts<'t>(texts: &mut impl Iterator<Item = &'t str>) -> Self {
        let mut next = || texts.next().unwrap_or_default().to_owned();
        Self { name: next(), department: next(), title: next(), mail: next(), mobile: String::new() }
    }
}

/// The people behind the entries of a users file, in the same order. Takes no memory if the file has no names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct People(TextRows);

impl People {
    pub fn new<'p>(people: impl IntoIterator<Item = &'p Person>) -> Self {
        Self::with_employee_ids(people.into_iter().map(|person| (person, None)))
    }

    pub fn with_employee_ids<'p>(people: impl IntoIterator<Item = (&'p Person, Option<&'p str>)>) -> Self {
        let mut rows = TextRows::default();
        let mut is_any_known = false;
        for (person, employee_id) in people {
            is_any_known |= *person != Person::default() || employee_id.is_some();
            let mobile = Some(person.mobile.as_str()).filter(|mobile| !mobile.is_empty());
            rows.push(person.texts().into_iter().chain(employee_id.or(mobile.map(|_| ""))).chain(mobile));
        }
        rows.shrink_to_fit();
        if is_any_known { Self(rows) } else { Self::default() }
    }

    /// The texts of one person, then the employee id and the mobile number, as far as the file has them.
    /// `None`: nothing is known.
    pub fn texts(&self, row: usize) -> Option<impl Iterator<Item = &str>> {
        if self.0.fields(row).all(str::is_empty) {
            return None;
        }
        Some(self.0.fields(row))
    }

    pub fn get(&self, row: usize) -> Person {
        let mut fields = self.0.fields(row);
        let person = Person::of_texts(&mut fields);
        Person { mobile: fields.nth(1).unwrap_or_default().to_owned(), ..person }
    }
}
