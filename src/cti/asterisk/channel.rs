//! One leg of a call in Asterisk, built from its events and from `Status`.

use std::borrow::Cow;
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;

use super::block::Block;
use super::originated::{Purpose, original};
use super::party::{is_respelling, number};
use super::route::{Destination, Route};

/// `Uniqueid` of a channel.
pub type ChannelId = Arc<str>;

/// The most spellings of one caller ID that are kept.
const SPELLINGS_MAX: usize = 8;

/// Kinds of channels that belong to Asterisk itself.
const INNER: [&str; 7] = ["Message", "Surrogate", "CBAnn", "CBRec", "Recorder", "Announcer", "Multicast"];

/// Progress of a channel. Ordered as in a call, so a late event cannot set a channel back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Neither calling nor ringing yet.
    Down,
    /// It is calling.
    Calling,
    /// It is being called.
    Ringing,
    Up,
    /// The busy tone is played to it.
    Busy,
}

impl Stage {
    /// From the field `ChannelState` of an event.
    pub fn from_state(state: &str) -> Self {
        match state {
            "3" | "4" => Self::Calling,
            "5" => Self::Ringing,
            "6" => Self::Up,
            "7" => Self::Busy,
            _ => Self::Down,
        }
    }
}

/// The technology of a channel, which its name shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A phone or an outside line at this PJSIP endpoint, or a [`hold_channel`](super::hold_channel) of one of its calls.
    Pjsip(Arc<str>),
    /// A phone or an outside line of another channel driver.
    Foreign,
    /// One half of a Local pair, with the name of the other half.
    Local(Arc<str>),
    Inner,
}

impl Kind {
    /// From a channel's name. The endpoint is the text between the first `/` and the last `-`.
    pub fn from_name(name: &str) -> Self {
        match name.split_once('/') {
            Some(("PJSIP", rest)) => {
                rest.rsplit_once('-').map_or(Self::Inner, |(device, _)| Self::Pjsip(device.into()))
            }
            Some(("Local", _)) => match name.rsplit_once(';') {
                Some((pair, half)) => Self::Local(format!("{pair};{}", if half == "1" { 2 } else { 1 }).into()),
                None => Self::Inner,
            },
            Some((kind, _)) if !INNER.contains(&kind) => Self::Foreign,
            _ => Self::Inner,
        }
    }
}

/// Whether a number may be shown. It is asked for, unless the site has added it to the events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presentation {
    Unknown,
    Requested(Timestamp),
    Allowed,
    Withheld,
}

impl Presentation {
    /// From `CALLERID(num-pres)`. Without the module func_callerid the value is empty, and nothing can be withheld.
    pub fn from_value(value: &str) -> Self {
        if value.starts_with("prohib") { Self::Withheld } else { Self::Allowed }
    }
}

/// The progress of a [`Dial`].
///
/// ```text
/// Pending ──► Answered ──► Over      both channels are in bridges
///    └──────► Cancelled              refused, given up, or answered by another channel
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DialState {
    Pending,
    Answered,
    Cancelled,
    Over,
}

/// How a channel was called.
#[derive(Clone, Debug)]
pub struct Dial {
    /// The calling channel; `None` after `Originate`, and when the dial is over.
    pub by: Option<ChannelId>,
    pub state: DialState,
    /// The number that was passed to an outside line; `None` for a phone.
    pub line_number: Option<Arc<str>>,
    /// The number that the person dialled. It is known from the answer on.
    pub dialled_as: Option<Destination>,
    /// The presentation of the caller's number, as the called phone gets it.
    pub presentation: Presentation,
    /// Another channel has taken the first caller's place.
    pub is_handed_on: bool,
    /// The number of the phone that has redirected the call here.
    pub forwarded_by: Option<Arc<str>>,
}

impl Dial {
    pub fn new(line_number: Option<&str>, state: DialState) -> Self {
        Self {
            by: None,
            state,
            line_number: line_number.map(Arc::from),
            dialled_as: None,
            presentation: Presentation::Unknown,
            is_handed_on: false,
            forwarded_by: None,
        }
    }
}

/// The state of one Asterisk channel, as far as this link has received it.
#[derive(Clone, Debug)]
pub struct Channel {
    pub id: ChannelId,
    pub name: Arc<str>,
    pub kind: Kind,
    /// The call id at its device: the id of the first of the channels that make up this call there.
    pub call: ChannelId,
    /// `Linkedid`, which the legs of one dial share.
    pub linked: Arc<str>,
    pub stage: Stage,
    pub bridge: Option<Arc<str>>,
    pub was_bridged: bool,
    /// `CallerIDNum`. On an outside line this is the number of the remote party.
    pub number: Arc<str>,
    /// The caller ID as it has arrived, and then each new spelling that the dial plan has given it.
    pub spellings: Vec<Arc<str>>,
    /// `CallerIDName`.
    pub caller_name: Arc<str>,
    /// `CallerIDName` before the dial plan has changed it.
    pub first_name: Arc<str>,
    /// Its party has sent another number during the call, as a far phone system does after a transfer.
    pub is_renamed: bool,
    /// The number that the dial plan has shown to the other party instead.
    pub alias: Option<Arc<str>>,
    pub presentation: Presentation,
    /// `ConnectedLineNum`: the number that its phone shows.
    pub connected: Arc<str>,
    pub connected_name: Arc<str>,
    /// The number with which its party began the call, empty while unknown. `None` if the party was called.
    pub dialled: Option<Arc<str>>,
    pub route: Option<Route>,
    pub dial: Option<Dial>,
    /// The number of a phone that has just redirected this channel's call. Its next dial leads to the new target.
    pub follows_forwarding_of: Option<Arc<str>>,
    /// Its call has rung at one of the device's contacts.
    pub has_rung: bool,
    /// Its phone has put the call on hold.
    pub is_held: bool,
    /// The number under which it waits in a parking lot.
    pub parking_space: Option<Arc<str>>,
    /// It has stood in for a phone that has left the call.
    pub is_released: bool,
    /// It holds a call that the phone has resumed with its own key.
    pub is_resumed: bool,
    /// When it last gained or lost a neighbour.
    pub moved_at: Option<Timestamp>,
}

impl Channel {
    /// From a `Newchannel` event or a row of `Status`.
    pub fn begun(block: &Block) -> Self {
        let id = block.get("Uniqueid");
        let name = block.get("Channel");
        let stage = Stage::from_state(block.get("ChannelState"));
        let dialled = match Purpose::of(id) {
            Some(Purpose::Call(_)) => Some(block.variable("LYNCPIN_DIALLED")),
            Some(_) => None,
            None if !block.get("DNID").is_empty() => Some(block.get("DNID")),
            None if stage == Stage::Calling => Some(block.get("Exten")),
            None => None,
        };
        let dialled = dialled.map(|dialled| number(dialled).unwrap_or_default());
        // A hold channel is a Local channel, but counts as one of the device after which it is named.
        let kind = if let Some(Purpose::Replaces(_)) = Purpose::of(id)
            && let Some(rest) = name.strip_prefix("Local/")
            && let Some((device, _)) = rest.split_once('@')
        {
            Kind::Pjsip(device.into())
        } else {
            Kind::from_name(name)
        };

        let caller_name: Arc<str> = unescaped(given(block.get("CallerIDName"))).into();
        Self {
            id: id.into(),
            name: name.into(),
            kind,
            call: original(id).into(),
            linked: block.get("Linkedid").into(),
            stage,
            bridge: None,
            was_bridged: false,
            number: given(block.get("CallerIDNum")).into(),
            spellings: vec![given(block.get("CallerIDNum")).into()],
            first_name: caller_name.clone(),
            caller_name,
            is_renamed: false,
            connected_name: unescaped(given(block.get("ConnectedLineName"))).into(),
            alias: None,
            presentation: Presentation::Unknown,
            connected: given(block.get("ConnectedLineNum")).into(),
            dialled: dialled.map(Arc::from),
            route: dialled.map(Route::to),
            dial: None,
            follows_forwarding_of: None,
            has_rung: stage == Stage::Ringing,
            is_held: false,
            parking_space: None,
            is_released: false,
            is_resumed: false,
            moved_at: None,
        }
    }

    pub fn device(&self) -> Option<&Arc<str>> {
        if let Kind::Pjsip(device) = &self.kind { Some(device) } else { None }
    }

    /// Whether a person is at its end: a phone or an outside line.
    pub fn is_party(&self) -> bool {
        matches!(self.kind, Kind::Pjsip(_) | Kind::Foreign)
    }

    /// Whether it is a [`hold_channel`](super::hold_channel).
    pub fn is_hold_channel(&self) -> bool {
        self.device().is_some() && self.name.starts_with("Local/")
    }

    pub fn purpose(&self) -> Option<Purpose<'_>> {
        Purpose::of(&self.id)
    }

    /// Whether it is a call from the client whose number is not known yet.
    pub fn lacks_dialled(&self) -> bool {
        matches!(self.purpose(), Some(Purpose::Call(_))) && self.dialled.as_deref() == Some("")
    }

    /// Whether Asterisk has called an outside number on it.
    pub fn is_called_line(&self) -> bool {
        self.dial.as_ref().is_some_and(|dial| dial.line_number.is_some())
    }

    /// An outbound route may set the company's number, or restore an earlier spelling. Neither is a new spelling.
    pub fn set_number(&mut self, number: &str) {
        self.number = number.into();
        self.alias = None;
        let is_same_party = self.spellings.last().is_some_and(|last| is_respelling(last, number));
        if is_same_party && !self.spellings.contains(&self.number) && self.spellings.len() < SPELLINGS_MAX {
            self.spellings.push(self.number.clone());
        }
    }

    /// From now on it is shown with its own number, and no longer as it was dialled.
    pub fn rename(&mut self) {
        self.is_renamed = true;
        self.presentation = Presentation::Unknown;
        if let Some(dial) = &mut self.dial {
            dial.line_number = None;
            dial.dialled_as = None;
        }
    }

    pub fn dial_is(&self, state: DialState) -> bool {
        self.dial.as_ref().is_some_and(|dial| dial.state == state)
    }

    /// Whether it has a neighbour of its own: a bridge, or the channel that has called it.
    pub fn is_attached(&self) -> bool {
        self.bridge.is_some() || self.dial.as_ref().is_some_and(|dial| dial.by.is_some())
    }
}

/// The text, or nothing for a placeholder such as `<unknown>`.
pub fn given(text: &str) -> &str {
    if text.starts_with('<') { "" } else { text }
}

/// A name as it was before `ast_escape_c`, which puts a backslash before quotes and question marks. A control character
/// becomes a space.
pub fn unescaped(name: &str) -> Cow<'_, str> {
    if !name.contains('\\') {
        return name.into();
    }
    let mut plain = String::new();
    let mut is_escaped = false;
    for character in name.chars() {
        if is_escaped {
            plain.push(if character.is_ascii_alphabetic() { ' ' } else { character });
            is_escaped = false;
        } else if character == '\\' {
            is_escaped = true;
        } else {
            plain.push(character);
        }
    }
    plain.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_channel_names_its_kind() {
        assert_eq!(Kind::from_name("PJSIP/my-trunk-0000002a"), Kind::Pjsip("my-trunk".into()));
        assert_eq!(Kind::from_name("Local/5102@a-00000001;2"), Kind::Local("Local/5102@a-00000001;1".into()));
        for foreign in ["SIP/5101-0000002a", "DAHDI/7-1"] {
            assert_eq!(Kind::from_name(foreign), Kind::Foreign, "{foreign}");
        }
        for inner in ["Message/ast_msg_queue", "none", ""] {
            assert_eq!(Kind::from_name(inner), Kind::Inner, "{inner}");
        }
    }
}
