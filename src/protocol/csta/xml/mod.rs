//! ECMA-323 XML: reading by local name with hard limits, writing in schema order.

mod event;
mod fields;
mod outcome;
mod service;

use super::name::{Namespace, namespace};
use super::tree::{Tree, XmlError};
use super::writer::Writer;
use super::{Event, EventBody, Outcome, Service};
use fields::Fields;

/// One CSTA document.
#[derive(Clone, Debug, PartialEq)]
pub struct Document {
    pub namespace: Namespace,
    pub payload: Payload,
}

/// The content of a document, by its root element.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    Service(Service),
    Outcome(Outcome),
    Event(Event),
    /// Well-formed, but with an unknown root element: the caller answers `serviceNotSupported`.
    Unknown {
        root: String,
    },
}

impl Payload {
    /// The root element's name.
    pub fn name(&self) -> &str {
        match self {
            Self::Service(service) => service.name(),
            Self::Outcome(outcome) => outcome.name(),
            Self::Event(event) => event.body.name(),
            Self::Unknown { root } => root,
        }
    }

    /// Interprets a message from the switching function. Its MonitorStop is an event: the monitor has ended
    /// ([`EventBody::MonitorStopped`]). [`decode`] always returns the service.
    pub fn sent_by_switch(self) -> Self {
        match self {
            Self::Service(Service::MonitorStop { xref }) => {
                Self::Event(Event { xref, body: EventBody::MonitorStopped })
            }
            other => other,
        }
    }
}

/// Reads one document by local names: any namespace, children in any order, unknown children skipped.
pub fn decode(body: &[u8]) -> Result<Document, XmlError> {
    let tree = Tree::parse(body)?;
    let namespace = namespace(tree.namespace());
    let root = tree.root();
    let fields = Fields::new(root, &namespace);
    let name = root.name();
    let payload = if name.ends_with("Event") {
        event::read(&fields)?.map(Payload::Event)
    } else if name.ends_with("Response") || name == "CSTAErrorCode" {
        outcome::read(&fields)?.map(Payload::Outcome)
    } else {
        service::read(&fields)?.map(Payload::Service)
    };
    let payload = payload.unwrap_or_else(|| Payload::Unknown { root: name.to_owned() });
    Ok(Document { namespace, payload })
}

/// Writes one document on one line, children in the schema's order. [`Payload::Unknown`] is written as an empty root.
pub fn encode(payload: &Payload, namespace: &str) -> Vec<u8> {
    Writer::document(payload.name(), namespace, |writer| match payload {
        Payload::Service(service) => service::write(writer, service),
        Payload::Outcome(outcome) => outcome::write(writer, outcome),
        Payload::Event(event) => event::write(writer, event),
        Payload::Unknown { .. } => {}
    })
}
