//! CTI links: the drivers for phone systems. A driver turns services into bytes, and bytes into answers and
//! events. It does no I/O and contains no rule about sessions.
//!
//! "Add a phone system" in `CONTRIBUTING.md` lists every step for a new driver.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

// The phone systems.
pub mod asterisk;
pub mod centre;
pub mod csta;
pub mod dmcc;
pub mod driver;
pub mod icws;
mod party_origins;
pub mod recording;
mod systems;

pub use lyncpin_config::{CtiAddress, PhoneSystem};
pub use lyncpin_core::session::effect::{LinkFailed, RequestId};

pub use driver::{
    BoxedStream, ByteStream, Connecting, Connector, Driver, EncodeError, LinkBroken, Output, SettingChange,
    UNREADABLE_IN_A_ROW_MAX,
};
pub use party_origins::{IsAmbiguous, PartyOrigins};
pub use systems::{connector, driver, driver_has_password};
