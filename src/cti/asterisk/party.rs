//! Names another party by the number that the phone shows, and by that number's origin. An endpoint's name is never used.
//!
//! | the number is | its origin |
//! |---|---|
//! | what a phone has dialled, or the target of a transfer | called |
//! | a channel's caller ID | caller |
//! | only known as Asterisk has sent it to a trunk | written |
//! | one that has come during the call, past the dial plan | renamed |
//! | the caller ID of another program's `Originate` | unknown, until Asterisk dials |

use lyncpin_proto::csta::{ConnectionId, DeviceRef};
use lyncpin_proto::machine::dial_plan::Origin;
use lyncpin_proto::machine::party::{Party, unmarked};

use super::channel::{Channel, Presentation};
use super::channels::Channels;
use super::number::{is_short, number};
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
