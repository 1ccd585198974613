//! CTI links: the drivers for phone systems. A driver turns services into bytes, and bytes into answers and
//! events. It does no I/O and contains no rule about sessions.
//!
//! "Add a phone system" in `CONTRIBUTING.md` lists every step for a new driver.
//!
//! This crate may use `lyncpin-proto` and `lyncpin-cluster`.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod centre;
pub mod connector;
pub mod driver;
mod party_origins;
pub mod recording;
mod systems;

// The phone systems.
pub mod asterisk;
pub mod csta;
pub mod dmcc;
pub mod icws;

pub use connector::{BoxedStream, ByteStream, Connecting, Connector};
pub use driver::{Driver, EncodeError, LinkBroken, Output, SettingChange, UNREADABLE_IN_A_ROW_MAX};
pub use lyncpin_proto::config::{CtiAddress, PhoneSystem};
pub use lyncpin_proto::machine::service_request::{LinkFailed, RequestId};
pub use party_origins::{IsAmbiguous, PartyOrigins};
pub use systems::{connector, driver, driver_has_password};
