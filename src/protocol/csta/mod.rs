//! CSTA: the services and events of ECMA-269, as ECMA-323 spells them in XML.
//!
//! Documents are read by local name, in the namespace of any edition. They are written in the schema's order,
//! in the requested namespace. The same codec serves both sides: INFO bodies towards Lync, and CSTA XML over
//! TCP towards a PBX.

mod cause;
mod connection;
mod event;
mod failure;
mod features;
mod name;
mod outcome;
mod service;
pub mod tree;
mod visit;
pub mod writer;
mod xml;

pub use cause::CAUSES;
pub use connection::{ConnectionId, ConnectionListItem, DeviceRef, LocalState, NATIONAL, RedirectionRef, SUBSCRIBER};
pub use event::{Event, EventBody};
pub use failure::Failure;
pub use features::{Capabilities, EVENTS, Features, SERVICES};
pub use name::{ED2, ED3, ED4, ED5, ED6, LCS, Namespace, namespace};
pub use outcome::{CallInSnapshot, ForwardItem, Outcome, PartyInSnapshot};
pub use service::{FORWARDING_TYPES, MonitorObject, Service};
pub use tree::{ATTRIBUTES_MAX, BODY_BYTES_MAX, DEPTH_MAX, XmlError};
pub use xml::{Document, Payload, decode, encode};
