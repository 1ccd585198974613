//! Names another party by the number that the phone shows, and by that number's origin. An endpoint's name is never used.
//!
//! | the number is | its origin |
//! |---|---|
//! | what a phone has dialled, or the target of a transfer | called |
//! | a channel's caller ID | caller |
//! | only known as Asterisk has sent it to a trunk | written |
//! | one that has come during the call, past the dial plan | renamed |
//! | the caller ID of another program's `Originate` | unknown, until Asterisk dials |

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::{Party, unmarked};
use lyncpin_protocol::csta::{ConnectionId, DeviceRef};

use super::channel::{Channel, Presentation};
use super::channels::Channels;
use super::{Output, Received};

/// Without a leading zero, a number of up to this many digits is no outside party, whatever its origin.
const INTERNAL_DIGITS_MAX: usize = 4;

/// The device id of these digits. It has no mark if it means the same with every origin.
pub fn marked(digits: &str, origin: Origin) -> String {
    let is_internal = match origin {
        Origin::Unknown => is_short(digits),
        _ => digits.len() <= INTERNAL_DIGITS_MAX && !digits.starts_with('0'),
    };
    if is_internal || digits.starts_with('+') || number(digits).is_none() {
        return digits.to_owned();
    }
    Party { device: digits, origin }.to_string()
}

/// A text that is no number gives an unknown party.
pub fn named(text: &str, origin: Origin) -> DeviceRef {
    match number(text) {
        Some(digits) => DeviceRef::Device(marked(digits, origin)),
        None => DeviceRef::NotKnown,
    }
}

/// The party that Asterisk has called on a trunk. It is shown as it was dialled: the provider may have got other digits,
/// and the caller need not know where a colleague's calls are forwarded.
pub fn called_on_trunk(channel: &Channel) -> Option<DeviceRef> {
    let dial = channel.dial.as_ref()?;
    let line_number = dial.line_number.as_deref()?;
    Some(match &dial.dialled_as {
        Some(dialled) => named(&dialled.digits, dialled.origin),
        None => named(line_number, Origin::Written),
    })
}

/// How the party of `channel` sees `remote`.
pub fn name_of(channel: &Channel, remote: &Channel) -> DeviceRef {
    if let Some(party) = called_on_trunk(remote) {
        return party;
    }
    let caller_id = number(remote.alias.as_deref().unwrap_or(&remote.number));
    if let Some(dialled) = remote.dial.as_ref().and_then(|dial| dial.dialled_as.as_ref()) {
        let is_shown_as_dialled = match remote.presentation {
            Presentation::Allowed => caller_id.is_none_or(|caller_id| *caller_id == *dialled.digits),
            _ => channel.dialled.as_ref() == Some(&dialled.digits),
        };
        if is_shown_as_dialled {
            return named(&dialled.digits, dialled.origin);
        }
    }
    let origin = if remote.is_renamed { Origin::Renamed } else { Origin::Caller };
    presented(caller_id.unwrap_or_default(), origin, remote.presentation)
}

/// The number that Asterisk has sent to a called phone. `None`: it has sent none, the caller has changed since, or
/// the caller is an outside number that was dialled here.
pub fn sent_to(channels: &Channels, called: &Channel) -> Option<DeviceRef> {
    let dial = called.dial.as_ref()?;
    let first = channels.first_caller(called)?;
    if called.connected.is_empty() || first.is_called_line() {
        return None;
    }
    // An originated channel begins its call, although it is called itself.
    let is_originated = first.dial.is_some() && first.dialled.is_none() && first.id == first.linked;
    let origin = if is_originated { Origin::Unknown } else { Origin::Caller };
    Some(presented(&called.connected, origin, dial.presentation))
}

fn presented(text: &str, origin: Origin, presentation: Presentation) -> DeviceRef {
    match presentation {
        Presentation::Allowed => named(text, origin),
        Presentation::Withheld => DeviceRef::Restricted,
        Presentation::Unknown | Presentation::Requested(_) => DeviceRef::NotKnown,
    }
}

/// Whether Asterisk has dialled the party `now` in the place of `before`, which was only another program's caller ID.
pub fn is_clarified(before: Origin, now: Origin) -> bool {
    before == Origin::Unknown && matches!(now, Origin::Called | Origin::Written | Origin::Renamed)
}

/// Leaves plain device ids, for a user of the driver that has no dial plan.
pub fn remove_marks(output: &mut Output) {
    fn from_device(device: &mut DeviceRef) {
        if let DeviceRef::Device(text) = device {
            text.truncate(unmarked(text).len());
        }
    }
    fn from_connection(connection: &mut ConnectionId) {
        connection.device.truncate(unmarked(&connection.device).len());
    }
    match output {
        Output::Received(Received::Event(event)) => {
            event.body.for_each_device_mut(from_device);
            event.body.for_each_connection_mut(from_connection);
        }
        Output::Received(Received::Answer { outcome, .. }) => {
            outcome.for_each_device_mut(from_device);
            outcome.for_each_connection_mut(from_connection);
        }
        _ => {}
    }
}

/// A longer number is an outside number or a provider's account.
const EXTENSION_DIGITS_MAX: usize = 8;
/// No country has a longer emergency number.
const EMERGENCY_DIGITS_MAX: usize = 5;
/// A prefix never changes this many digits at the end of an outside number.
const SUBSCRIBER_DIGITS_MIN: usize = 6;

/// The text, if a person could dial it. Asterisk also reports `s`, `anonymous` and `<unknown>` as numbers.
pub fn number(text: &str) -> Option<&str> {
    let is_key = |byte: u8| byte.is_ascii_digit() || matches!(byte, b'*' | b'#' | b'+');
    (text.bytes().all(is_key) && text.bytes().any(|byte| byte.is_ascii_digit())).then_some(text)
}

pub fn is_extension(text: &str) -> bool {
    (1..=EXTENSION_DIGITS_MAX).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Name and number of a caller ID such as `"Ann" <5101>`.
pub fn caller_id(text: &str) -> (&str, Option<&str>) {
    let (name, rest) = text.rsplit_once('<').unwrap_or((text, ""));
    (name.trim().trim_matches('"').trim(), number(rest.trim_end().trim_end_matches('>')))
}

/// The number that a dial string passes to an outside line; `None` if it calls a phone.
///
/// Lines are dialled as `0301@trunk`, `trunk/sip:0301@host` or `g0/0301`; phones as `5101` or `5101/sip:5101@host`.
pub fn passed_to_line(dial_string: &str) -> Option<&str> {
    let rest = ["PJSIP/", "SIP/", "IAX2/", "DAHDI/"].iter().find_map(|kind| dial_string.strip_prefix(kind));
    let rest = rest.unwrap_or(dial_string);
    let Some((endpoint, target)) = rest.split_once('/') else { return number(rest.split_once('@')?.0) };
    if let Some((user, _)) = endpoint.split_once('@') {
        return number(user);
    }
    let user = target.trim_start_matches("sips:").trim_start_matches("sip:").split(['@', ';', '/']).next()?;
    number(user).filter(|user| *user != endpoint)
}

/// Whether both are one outside number with different prefixes.
pub fn is_respelling(one: &str, other: &str) -> bool {
    let shared = one.bytes().rev().zip(other.bytes().rev()).take_while(|(one, other)| one == other);
    shared.count() >= SUBSCRIBER_DIGITS_MIN
}

pub fn is_feature_code(number: &str) -> bool {
    !number.starts_with(|first: char| first.is_ascii_digit() || first == '+')
}

/// Whether the number is as short as an emergency number, also behind a plus or the code for an outside line.
pub fn is_short(number: &str) -> bool {
    number.trim_prefix(['+', '0', '9']).len() <= EMERGENCY_DIGITS_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dial_string_shows_whether_it_calls_an_outside_line() {
        for line in ["0301@1234567", "PJSIP/0301@trunk", "trunk/sip:0301@host:5060", "g0/0301", "0301@trunk/aor"] {
            assert_eq!(passed_to_line(line), Some("0301"), "{line}");
        }
        for phone in ["5101", "PJSIP/5101", "5101/sip:5101@10.0.0.1", "5101/sip:5101-0x55e@host", "5101@tenant/x"] {
            assert_eq!(passed_to_line(phone).filter(|number| *number != "5101"), None, "{phone}");
        }
        assert_eq!(passed_to_line("5101/sip:5101@10.0.0.1"), None);
    }

    #[test]
    fn placeholders_are_no_numbers() {
        for text in ["s", "anonymous", "<unknown>", "", "+", "0004f2aabbcc"] {
            assert_eq!(number(text), None, "{text}");
        }
        assert_eq!(caller_id("\"Ann <3\" <+49301>"), ("Ann <3", Some("+49301")));
        assert_eq!(caller_id("<unknown>"), ("", None));
    }
}
