//! The client for Microsoft Graph. The machine decides what it sends.

mod client;
mod error;
mod person;

pub use self::client::GraphClient;
pub use self::error::Step;
pub(crate) use self::error::outcome_of;
