//! The phone book, with the state of each phone.

use lyncpin_core::people::lync_presence::{LyncPresence, class_of};
use lyncpin_core::people::phone_book::{Columns, Contact, sort_key};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::sort_order::SortOrder;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::user_list::feature::Users;
use crate::user_list::manual_users::user_of;

fn presence_view(displayed: &LyncPresence) -> Option<ShownPresenceView> {
    let availability = match class_of(displayed.availability) {
        3_000 => Availability::Available,
        6_000 => Availability::Busy,
        9_000 => Availability::DoNotDisturb,
        12_000 => Availability::BeRightBack,
        15_000 => Availability::Away,
        18_000 => Availability::Offline,
        _ => return None,
    };
    Some(ShownPresenceView { availability, text: displayed.text.clone() })
}

pub fn entry_view(contact: Contact, state: PhoneState, presence: Option<ShownPresenceView>) -> DirectoryEntryView {
    let Contact { person, sip: user, numbers, .. } = contact;
    DirectoryEntryView {
        name: person.name,
        department: person.department,
        title: person.title,
        mail: person.mail,
        user,
        numbers,
        state,
        presence,
        away_text: String::new(),
    }
}

/// A person's value in a column, in the form in which it is compared.
fn key(
    person: Columns<'_>,
    column: PhoneBookColumn,
    state_of: impl Fn(&str) -> PhoneState,
) -> Option<(PhoneState, String)> {
    let text = |text: &str| Some((PhoneState::Unknown, sort_key(text)?));
    match column {
        PhoneBookColumn::Name => text(person.name).or_else(|| text(person.sip.trim_start_matches("sip:"))),
        PhoneBookColumn::Department => text(person.department),
        PhoneBookColumn::Number => text(person.number),
        PhoneBookColumn::State => {
            Some(state_of(person.sip)).filter(|state| *state != PhoneState::Unknown).map(|state| (state, String::new()))
        }
    }
}

impl Users {
    pub fn phone_book_entries(
        &self,
        search: &str,
        order: Option<SortOrder<PhoneBookColumn>>,
        limit: usize,
    ) -> (Vec<DirectoryEntryView>, usize) {
        self.states.refresh(&self.node.records);
        let book = self.list.phone_book();
        let state_of = |user: &str| self.states.state_of(user_hash(user));
        let (found, total) = match order {
            Some(order) => book.find_in_order(search, limit, |person| order.place(key(person, order.column, state_of))),
            None => book.find(search, limit),
        };
        let presences = (self.presences)(&self.node.records);
        let displayed = |contact: Contact| {
            let presence = user_of(&contact.sip).and_then(|user| presence_view(presences.get(user.as_str())?));
            let state = state_of(&contact.sip);
            entry_view(contact, state, presence)
        };
        (found.into_iter().map(displayed).collect(), total)
    }
}

/// A person in the phone book. Each text may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DirectoryEntryView {
    pub name: String,
    pub department: String,
    pub title: String,
    pub mail: String,
    /// The SIP address. Empty: no Lync user.
    pub user: String,
    /// `tel:` URIs. The first one is that of the phone on the desk.
    pub numbers: Vec<String>,
    #[serde(default)]
    #[schema(required)]
    pub state: PhoneState,
    /// `None`: it is not known. Only presences that the gateway synchronises are.
    #[serde(default)]
    #[schema(required)]
    pub presence: Option<ShownPresenceView>,
    /// The person's line of text while the phone is forwarded or has do not disturb. Only the phone page has it.
    #[serde(default)]
    #[schema(required)]
    pub away_text: String,
}

/// A person's presence in Lync.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShownPresenceView {
    pub availability: Availability,
    /// Text of the person or the contact centre, such as "At Lunch". Empty: only the availability is shown.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Availability {
    Available,
    Busy,
    DoNotDisturb,
    BeRightBack,
    Away,
    Offline,
}

/// The columns by which the phone book can be sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PhoneBookColumn {
    Name,
    Department,
    Number,
    State,
}

/// The state of a person's phone. The greatest counts if there are several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneState {
    /// No signed-in user controls it, and it is not watched.
    #[default]
    Unknown,
    /// It is not registered, or its phone system cannot be reached.
    NotConnected,
    Idle,
    /// All its calls are forwarded.
    Forwarded,
    DoNotDisturb,
    Ringing,
    InCall,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_presence_has_an_availability_and_a_text() {
        let displayed = |availability: u32, text: &str| {
            let displayed = LyncPresence { availability, text: text.to_owned(), ..LyncPresence::default() };
            presence_view(&displayed).map(|view| (view.availability, view.text))
        };
        // Lync shows 7500 instead of 6500 while the computer is idle.
        assert_eq!(displayed(7_500, ""), Some((Availability::Busy, String::new())));
        assert_eq!(displayed(15_500, "At Lunch"), Some((Availability::Away, "At Lunch".to_owned())));
        assert_eq!(displayed(0, ""), None);
    }
}
