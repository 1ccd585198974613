//! `state`: availability and activity of a person or device.

use lyncpin_core::people::lync_presence::{LyncPresence, class_range};
use lyncpin_protocol::csta::tree::Element;
use lyncpin_protocol::csta::writer::Writer;

const STATE: &str = "http://schemas.microsoft.com/2006/09/sip/state";
const XSI: &str = "http://www.w3.org/2001/XMLSchema-instance";
/// English. Clients show it if there is no text in their own language.
const ENGLISH: &str = "1033";

/// The kind of a state, by its publisher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateKind {
    /// The person's choice.
    User,
    /// Whether a device is in use.
    Machine,
    Phone,
    Calendar,
    /// The server's aggregate of all the others.
    Aggregate,
    /// A kind of another version of Lync.
    Other(String),
}

impl StateKind {
    fn from_name(name: &str) -> Self {
        match name {
            "userState" => Self::User,
            "machineState" => Self::Machine,
            "phoneState" => Self::Phone,
            "calendarState" => Self::Calendar,
            "aggregateState" => Self::Aggregate,
            other => Self::Other(other.to_owned()),
        }
    }

    fn name(&self) -> &str {
        match self {
            Self::User => "userState",
            Self::Machine => "machineState",
            Self::Phone => "phoneState",
            Self::Calendar => "calendarState",
            Self::Aggregate => "aggregateState",
            Self::Other(name) => name,
        }
    }
}

/// One published state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    pub kind: StateKind,
    /// Availability 0: the state has none, as an absence in the calendar.
    pub presence: LyncPresence,
}

impl State {
    /// Reads `state`. Of several activities, the first counts whose range holds the availability (MS-PRES).
    pub fn read(element: Element<'_, '_>) -> Self {
        let availability = element.child("availability").and_then(|child| child.token().parse().ok()).unwrap_or(0);
        let is_shown = |activity: &Element<'_, '_>| {
            let bound = |name| super::number(*activity, name);
            bound("minAvailability").is_none_or(|min| min <= availability)
                && bound("maxAvailability").is_none_or(|max| availability <= max)
        };
        let activity = element.children().filter(|child| child.name() == "activity").find(is_shown);
        let token = activity.map(|activity| super::text(activity, "token")).unwrap_or_default();
        let custom = if token.is_empty() { activity.and_then(custom_text) } else { None };
        Self {
            kind: StateKind::from_name(&super::text(element, "type")),
            presence: LyncPresence { availability, text: custom.unwrap_or_default(), token },
        }
    }

    pub fn write(&self, writer: &mut Writer) {
        let is_manual = if self.kind == StateKind::User { "true" } else { "false" };
        let attributes = [("xmlns", STATE), ("xmlns:xsi", XSI), ("xsi:type", self.kind.name()), ("manual", is_manual)];
        // Only the server writes aggregated states, and without the last one.
        let attributes = if self.kind == StateKind::Aggregate { &attributes[..3] } else { &attributes[..] };
        writer.tagged("state", attributes, |writer| {
            let LyncPresence { availability, text, token } = &self.presence;
            if self.presence == LyncPresence::default() {
                return;
            }
            writer.text("availability", &availability.to_string());
            // Outside its range an activity is not shown. Of two, the one with the higher minimum is shown, so a call
            // comes before the text of a status (MS-PRES 3.8.5.1.2.3).
            let class = class_range(*availability);
            let min = if token.is_empty() { class.start() } else { availability }.to_string();
            let max = class.end().to_string();
            let attributes = [("token", &**token), ("minAvailability", &min), ("maxAvailability", &max)];
            if !token.is_empty() {
                writer.tagged("activity", &attributes, |_| {});
            } else if !text.is_empty() {
                writer.tagged("activity", &attributes[1..], |writer| {
                    writer.tagged("custom", &[("LCID", ENGLISH)], |writer| writer.escaped(text));
                });
            }
            writer.empty("endpointLocation");
        });
    }
}

/// The English text, or the first one.
fn custom_text(activity: Element<'_, '_>) -> Option<String> {
    let texts = || activity.children().filter(|child| child.name() == "custom");
    let english = texts().find(|text| text.attribute("LCID").as_deref() == Some(ENGLISH));
    english.or_else(|| texts().next()).map(|text| text.token().into_owned())
}
