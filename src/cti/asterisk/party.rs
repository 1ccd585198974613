//! The number under which a client shows another party: the one that the phone shows. An endpoint's name is never used.

use lyncpin_proto::csta::DeviceRef;

use super::channel::{Channel, Presentation};
use super::channels::Channels;
use super::number::number;

pub fn named(text: &str) -> DeviceRef {
    number(text).map_or(DeviceRef::NotKnown, DeviceRef::device)
}

/// How the party of `channel` sees `remote`. An outside number is shown as it was dialled: the provider may have got
/// other digits, and the caller need not know where a colleague's calls are forwarded.
pub fn name_of(channel: &Channel, remote: &Channel) -> DeviceRef {
    let dialled_as = remote.dial.as_ref().and_then(|dial| dial.dialled_as.as_deref());
    if let Some(line_number) = remote.dial.as_ref().and_then(|dial| dial.line_number.as_deref()) {
        return named(dialled_as.unwrap_or(line_number));
    }
    match (remote.presentation, dialled_as) {
        (Presentation::Allowed, _) => {
            named(number(remote.alias.as_deref().unwrap_or(&remote.number)).or(dialled_as).unwrap_or_default())
        }
        (_, Some(dialled)) if channel.dialled.as_deref() == Some(dialled) => named(dialled),
        (Presentation::Withheld, _) => DeviceRef::Restricted,
        _ => DeviceRef::NotKnown,
    }
}

/// The number that Asterisk has sent to a called phone. `None`: it has sent none, the caller has changed since, or
/// the caller is an outside number that was dialled here.
pub fn sent_to(channels: &Channels, called: &Channel) -> Option<DeviceRef> {
    let dial = called.dial.as_ref().filter(|_| !called.connected.is_empty())?;
    channels.first_caller(called).filter(|first| !first.is_called_line())?;
    Some(match dial.presentation {
        Presentation::Allowed => named(&called.connected),
        Presentation::Withheld => DeviceRef::Restricted,
        Presentation::Unknown | Presentation::Requested(_) => DeviceRef::NotKnown,
    })
}
