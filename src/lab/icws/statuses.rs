//! The statuses of users. Those that concern calls are settings of the phone in the simulated PBX.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::LocalState;
use serde_json::{Value, json};
use time::{Duration, OffsetDateTime};

use crate::pbx::{Call, Device, SharedPbx};

pub const AVAILABLE: &str = "Available";
pub const FORWARD: &str = "Available, Forward";
pub const DO_NOT_DISTURB: &str = "Do Not disturb";

/// The server's clock differs from the gateway's.
const CLOCK_BEHIND: Duration = Duration::minutes(187);
/// The time of a status that was not set since the start.
const LONG_AGO: &str = "20200101T080000Z";

/// Status id, do not disturb, forwards, selectable.
const ALL: [(&str, bool, bool, bool); 15] = [
    (AVAILABLE, false, false, true),
    ("Available, No ACD", false, false, true),
    ("At Lunch", true, false, true),
    ("Away from desk", true, false, true),
    ("In a Meeting", true, false, true),
    ("Gone Home", true, false, true),
    ("Follow Up", false, false, true),
    ("Working At Home", false, false, true),
    ("At a Training Session", true, false, true),
    ("Out of the Office", true, false, true),
    ("Out of Town", true, false, true),
    ("On Vacation", true, false, true),
    (DO_NOT_DISTURB, true, false, true),
    (FORWARD, false, true, true),
    ("ACD - Agent Not Answering", true, false, false),
];

#[derive(Clone, Debug, PartialEq)]
pub struct UserStatus {
    pub id: String,
    pub changed_at: String,
    pub forward_number: String,
    pub is_on_phone: bool,
    pub is_logged_in: bool,
    pub station: Option<String>,
}

/// `texts`: those that differ from their id.
pub fn list(texts: &BTreeMap<String, String>) -> Value {
    let status = |(id, no_calls, forwards, selectable): (&str, bool, bool, bool)| {
        let text = texts.get(id).map_or(id, String::as_str);
        json!({
            "statusId": id, "messageText": text, "isDoNotDisturbStatus": no_calls, "isForwardStatus": forwards,
            "isSelectableStatus": selectable, "isAcdStatus": id == AVAILABLE,
        })
    };
    json!({"statusMessageList": ALL.map(status)})
}

/// Do not disturb and forwarding of a status. `None`: there is none of this name that a user may choose.
pub fn effect(id: &str) -> Option<(bool, bool)> {
    let found = ALL.iter().find(|(candidate, _, _, selectable)| *candidate == id && *selectable)?;
    Some((found.1, found.2))
}

/// The user's status: the chosen one, unless it contradicts the phone's settings.
pub fn of(pbx: &SharedPbx, user: &str, chosen: Option<&UserStatus>) -> UserStatus {
    let device = pbx.device(user);
    let forward_number =
        device.as_ref().and_then(Device::forwarded_to).map(|number| number.to_string()).unwrap_or_default();
    let is = (device.is_some_and(|device| device.do_not_disturb), !forward_number.is_empty());
    let id = match (chosen.filter(|chosen| effect(&chosen.id) == Some(is)), is) {
        (Some(chosen), _) => chosen.id.as_str(),
        (None, (true, _)) => DO_NOT_DISTURB,
        (None, (false, true)) => FORWARD,
        (None, (false, false)) => AVAILABLE,
    };
    let is_call = |call: &Call| {
        let local_connection = call.connections.iter().find(|connection| *connection.party.name == *user);
        local_connection
            .is_some_and(|local_connection| matches!(local_connection.state, LocalState::Connected | LocalState::Hold))
    };
    let is_on_phone = pbx.calls_of(user).is_some_and(|calls| calls.iter().any(is_call));
    let is_logged_in = chosen.is_none_or(|chosen| chosen.is_logged_in);
    let changed_at = chosen.map_or(LONG_AGO, |chosen| &chosen.changed_at).to_owned();
    UserStatus { id: id.to_owned(), changed_at, forward_number, is_on_phone, is_logged_in, station: None }
}

pub fn written(user: &str, status: &UserStatus) -> Value {
    json!({
        "userId": user, "statusId": status.id, "forwardNumber": status.forward_number, "loggedIn": status.is_logged_in,
        "onPhone": status.is_on_phone, "stations": status.station.as_slice(), "statusChanged": status.changed_at,
    })
}

/// The entry of a delta: the user, and the members that have changed.
pub fn delta(user: &str, before: Option<&UserStatus>, status: &UserStatus) -> Value {
    let mut entry = written(user, status);
    if let (Some(members), Some(before)) = (entry.as_object_mut(), before) {
        let before = written(user, before);
        members.retain(|name, value| name == "userId" || before[name] != *value);
    }
    entry
}

/// The server's time, in the basic format of ISO 8601.
pub fn now() -> String {
    let now = OffsetDateTime::now_utc() - CLOCK_BEHIND;
    let (hour, minute, second) = now.to_hms();
    format!("{:04}{:02}{:02}T{hour:02}{minute:02}{second:02}Z", now.year(), u8::from(now.month()), now.day())
}
