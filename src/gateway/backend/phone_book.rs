//! The phone book, with the state of each phone.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::NodeBackend;
use crate::actor::record;
use crate::admin::{Availability, DirectoryColumn, DirectoryEntryView, PhoneState, ShownPresenceView};
use crate::csta::LocalState;
use crate::machine::directory::address_of_record;
use crate::machine::order::Order;
use crate::machine::phone_book::{Contact, sort_key};
use crate::machine::presence::LyncPresence;
use crate::machine::presence::document::class_of;
use crate::machine::session::Session;
use crate::presence::LyncPresences;
use crate::store::{Parts, Records};

/// The phone states of signed-in users, on any node, and people's presence in Lync.
#[derive(Default)]
pub(crate) struct PhoneStates {
    sessions: Mutex<Parts<Session, PhoneSummary>>,
    presences: LyncPresences,
}

/// The members of a session that show the state of its phone.
#[derive(Deserialize)]
struct PhoneSummary {
    appearance: UserSummary,
    monitors: Vec<IgnoredAny>,
    is_out_of_service: bool,
    #[serde(default)]
    is_do_not_disturb: bool,
    calls: BTreeMap<String, CallSummary>,
}

#[derive(Deserialize)]
struct UserSummary {
    sip: String,
}

#[derive(Deserialize)]
struct CallSummary {
    local: LocalState,
}

impl PhoneSummary {
    fn state(&self) -> PhoneState {
        // Without a monitor, the phone system reports no calls.
        if self.is_out_of_service || self.monitors.is_empty() {
            return PhoneState::Unknown;
        }
        let of_call = |call: &CallSummary| match call.local {
            LocalState::Alerting => PhoneState::Ringing,
            _ => PhoneState::InCall,
        };
        let without_calls = if self.is_do_not_disturb { PhoneState::DoNotDisturb } else { PhoneState::Idle };
        self.calls.values().map(of_call).max().unwrap_or(without_calls)
    }
}

impl PhoneStates {
    /// The state of all signed-in users. Reads every session that has changed since the last call.
    fn all(&self, records: &Records) -> BTreeMap<String, PhoneState> {
        let mut sessions = self.sessions.lock();
        sessions.refresh(records, record::PREFIX);
        let mut all: BTreeMap<String, PhoneState> = BTreeMap::new();
        for session in sessions.iter() {
            if let Some(user) = user_key(&session.appearance.sip) {
                let state = all.entry(user).or_default();
                *state = session.state().max(*state);
            }
        }
        all
    }
}

fn user_key(sip: &str) -> Option<String> {
    address_of_record(sip).map(|(user, host)| format!("{user}@{host}").to_lowercase())
}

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

fn view(contact: Contact, state: PhoneState, presence: Option<ShownPresenceView>) -> DirectoryEntryView {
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
    }
}

/// A person's value in a column, in the form in which it is compared.
fn key(
    contact: &Contact,
    column: DirectoryColumn,
    state: impl Fn(&Contact) -> PhoneState,
) -> Option<(PhoneState, String)> {
    let text = |text: &str| Some((PhoneState::Unknown, sort_key(text)?));
    match column {
        DirectoryColumn::Name => text(&contact.person.name).or_else(|| text(contact.sip.trim_start_matches("sip:"))),
        DirectoryColumn::Department => text(&contact.person.department),
        DirectoryColumn::Number => text(contact.numbers.first()?),
        DirectoryColumn::State => {
            Some(state(contact)).filter(|state| *state != PhoneState::Unknown).map(|state| (state, String::new()))
        }
    }
}

impl NodeBackend {
    pub(super) fn phone_book_entries(
        &self,
        search: &str,
        order: Option<Order<DirectoryColumn>>,
        limit: usize,
    ) -> (Vec<DirectoryEntryView>, usize) {
        let (book, states) = (self.users.phone_book(), self.phones.all(&self.node.records));
        let state = |contact: &Contact| {
            let user = user_key(&contact.sip);
            user.and_then(|user| states.get(&user).copied()).unwrap_or_default()
        };
        let (found, total) = match order {
            Some(order) => {
                let place = |contact: &Contact| order.place(key(contact, order.column, state));
                book.find_in_order(search, limit, place)
            }
            None => book.find(search, limit),
        };
        let presences = self.phones.presences.all(&self.node.records);
        let displayed = |contact: Contact| {
            let presence = user_key(&contact.sip).and_then(|user| presence_view(presences.get(user.as_str())?));
            let state = state(&contact);
            view(contact, state, presence)
        };
        (found.into_iter().map(displayed).collect(), total)
    }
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

    #[test]
    fn a_phone_is_as_busy_as_its_busiest_call() {
        let state = |calls: &[&str], rest: &str| {
            let calls: Vec<String> =
                calls.iter().enumerate().map(|(n, local)| format!("\"{n}\":{{\"local\":\"{local}\"}}")).collect();
            let json = format!("{{\"appearance\":{{\"sip\":\"sip:a@b\"}},\"calls\":{{{}}},{rest}}}", calls.join(","));
            serde_json::from_str::<PhoneSummary>(&json).unwrap().state()
        };
        let well = "\"monitors\":[1],\"is_out_of_service\":false";
        assert_eq!(state(&[], well), PhoneState::Idle);
        assert_eq!(state(&["alerting"], well), PhoneState::Ringing);
        assert_eq!(state(&["alerting", "hold"], well), PhoneState::InCall);
        let undisturbed = format!("{well},\"is_do_not_disturb\":true");
        assert_eq!(
            (state(&[], &undisturbed), state(&["hold"], &undisturbed)),
            (PhoneState::DoNotDisturb, PhoneState::InCall)
        );
        assert_eq!(state(&[], "\"monitors\":[],\"is_out_of_service\":false"), PhoneState::Unknown);
        assert_eq!(state(&["connected"], "\"monitors\":[1],\"is_out_of_service\":true"), PhoneState::Unknown);
    }
}
