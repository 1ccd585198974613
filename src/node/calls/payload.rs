//! A call event as other programs receive it. docs/reference/call-events.md explains the members.

use lyncpin_core::call_records::call_journal::{CallFailure, CallResult};
use lyncpin_core::numbers::dial_plan::is_uncertain;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::phone_book::PhoneBook;
use lyncpin_core::people::user_index::UserIndex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::{CallEvent, PhoneCall};
use crate::clock::utc;

/// The body of a webhook, and the data of an event in the stream of call events.
#[derive(Serialize, ToSchema)]
pub struct CallEventBody<'a> {
    /// `call.ringing`, `call.answered`, `call.changed`, `call.ended` or `call.completed`.
    r#type: String,
    #[schema(format = DateTime)]
    timestamp: String,
    data: CallEventData<'a>,
}

/// A call at one phone, or the whole call in `call.completed`. A member is `None` until its value is known.
#[derive(Serialize, ToSchema)]
struct CallEventData<'a> {
    id: &'a str,
    /// Identifies the whole call.
    key: Option<&'a str>,
    pbx_id: Option<&'a str>,
    users: Vec<String>,
    /// One for each of `users`.
    people: &'a [EventPerson],
    line: &'a str,
    /// `incoming` or `outgoing`.
    direction: &'a str,
    /// Of the other party, like `name`. Empty if it is withheld.
    number: &'a str,
    name: &'a str,
    called: Option<&'a str>,
    group: Option<&'a str>,
    #[schema(format = DateTime)]
    started_at: String,
    #[schema(format = DateTime)]
    answered_at: Option<String>,
    #[schema(format = DateTime)]
    ended_at: Option<String>,
    duration_s: Option<u64>,
    result: Option<CallResult>,
    answered_by: Option<&'a str>,
    failure: Option<CallFailure>,
    is_estimated: bool,
    /// Only in `call.completed`: the key of the call that this consultation has joined.
    #[serde(skip_serializing_if = "Option::is_none")]
    joined: Option<Option<&'a str>>,
    /// Only in `call.completed`: the customer, or `None` if the call began as an internal one.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside_party: Option<Option<OutsideParty<'a>>>,
}

#[derive(Serialize, ToSchema)]
struct OutsideParty<'a> {
    number: &'a str,
    name: &'a str,
}

/// A user of a call, as a CRM knows the person. A member is null if the user list lacks it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EventPerson {
    /// The SIP address, as in `users`.
    user: String,
    #[schema(required)]
    name: Option<String>,
    #[schema(required)]
    mail: Option<String>,
    #[schema(required)]
    extension: Option<String>,
}

impl EventPerson {
    /// `line`: that of the call. If it is none of the user's, the extension is that of the user's first line.
    pub fn new(user: &str, line: &str, users: &UserIndex, book: &PhoneBook) -> Self {
        let person = book.contact_of(user).unwrap_or_default().person;
        let entry = users.appearances_of(user).min_by_key(|entry| entry.line != line);
        Self {
            user: user.to_owned(),
            name: given(&person.name).map(str::to_owned),
            mail: given(&person.mail).map(str::to_owned),
            extension: entry.and_then(|entry| extension(entry.line, entry.device)),
        }
    }
}

/// The extension that the line states, or else the phone's name if that is a number.
fn extension(line: &str, device: &str) -> Option<String> {
    let of_line =
        Tel::parse(line).ok().and_then(|tel| tel.ext.or((!tel.number.starts_with('+')).then_some(tel.number)));
    of_line.or_else(|| given(device).filter(|name| name.bytes().all(|byte| byte.is_ascii_digit())).map(str::to_owned))
}

/// The users of one phone, or of all phones in a whole call.
pub(super) fn users_of(call: &PhoneCall) -> Vec<String> {
    call.whole.as_ref().map_or_else(|| call.users.clone(), |whole| whole.users.iter().cloned().collect())
}

pub fn payload(event: &CallEvent, people: &[EventPerson]) -> Value {
    let (call, whole) = (&event.call, event.call.whole.as_ref());
    let data = CallEventData {
        id: &call.id,
        key: given(&call.key),
        pbx_id: given(&call.pbx_id),
        users: users_of(call),
        people,
        line: &call.line,
        direction: if call.is_outgoing { "outgoing" } else { "incoming" },
        number: plain(&call.number),
        name: &call.name,
        called: given(plain(&call.called)),
        group: given(&call.group),
        started_at: timestamp(call.started_ms),
        answered_at: call.answered_ms.map(timestamp),
        ended_at: call.ended_ms.map(timestamp),
        duration_s: call.ended_ms.map(|ended| ended.saturating_sub(call.answered_ms.unwrap_or(ended)) / 1_000),
        result: call.ended_ms.map(|_| call.result()),
        answered_by: given(plain(&call.answered_by)),
        failure: call.ended_ms.and(call.failure),
        is_estimated: call.is_estimated,
        joined: whole.map(|whole| given(&whole.joined)),
        outside_party: whole.map(|_| outside_party(call)),
    };
    json!(CallEventBody { r#type: format!("call.{}", event.stage.name()), timestamp: timestamp(event.at_ms()), data })
}

fn outside_party(call: &PhoneCall) -> Option<OutsideParty<'_>> {
    let party = call.whole.as_ref()?.outside_party.as_ref()?;
    // The call itself has the caller from the reports of both nodes.
    let (number, name) = if call.is_outgoing { (&party.number, &party.name) } else { (&call.number, &call.name) };
    Some(OutsideParty { number: plain(number), name })
}

fn given(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// A number as a CRM stores it, without `tel:` and parameters.
fn plain(party: &str) -> &str {
    match party.strip_prefix("tel:") {
        // With its context, it cannot be dialled by mistake.
        _ if is_uncertain(party) => party,
        Some(number) if Tel::parse(party).is_ok() => number.split(';').next().unwrap_or(party),
        _ => party,
    }
}

/// RFC 3339.
fn timestamp(at_ms: u64) -> String {
    format!("{}.{:03}Z", utc(at_ms).replace(' ', "T"), at_ms % 1_000)
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::phone_book::Contact;
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;
    use crate::calls::Stage;

    const ALICE: &str = "sip:alice@contoso.com";

    #[test]
    fn a_person_has_the_extension_of_the_line_with_the_call() {
        let lines = [("tel:+14255550101;ext=5101", "SEP1"), ("tel:+14255550109", "5109"), ("tel:+14255550108", "desk")];
        let users = UserIndex::new(lines.map(|(line, device)| Appearance::new(ALICE, line, device))).unwrap();
        for (line, wanted) in [("", Some("5101")), (lines[1].0, Some("5109")), (lines[2].0, None)] {
            let person = EventPerson::new(ALICE, line, &users, &PhoneBook::default());
            assert_eq!(json!(person), json!({ "user": ALICE, "name": null, "mail": null, "extension": wanted }));
        }
    }

    #[test]
    fn the_example_in_the_guide_is_true() {
        let call = PhoneCall {
            id: "1a3185c50009c41e07b52d8f3a6".to_owned(),
            users: vec!["sip:alice@contoso.com".to_owned()],
            line: "tel:+14255550101;ext=5101".to_owned(),
            number: "tel:+14255550102;ext=5102".to_owned(),
            name: "Bob Ager".to_owned(),
            started_ms: 1_800_000_000_000,
            answered_ms: Some(1_800_000_004_020),
            ended_ms: Some(1_800_000_064_500),
            key: "5d0c7b9e41f2a683".to_owned(),
            pbx_id: "1800000000.42".to_owned(),
            called: "tel:+14255550100".to_owned(),
            group: "600".to_owned(),
            ..PhoneCall::default()
        };
        let guide =
            std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/call-events.md"))
                .unwrap();
        let example = guide.split("```").find_map(|part| part.strip_prefix("json"));
        let example: Value = serde_json::from_str(example.unwrap()).unwrap();
        let users = UserIndex::new([Appearance::new(ALICE, call.line.as_str(), "5101")]).unwrap();
        let person =
            Person { name: "Alice Beck".to_owned(), mail: "alice@contoso.com".to_owned(), ..Person::default() };
        let book = PhoneBook::new([Contact { person, sip: ALICE.to_owned(), ..Contact::default() }]);
        let people = [EventPerson::new(ALICE, &call.line, &users, &book)];
        assert_eq!(payload(&CallEvent::of(Stage::Ended, &call), &people), example);
    }
}
