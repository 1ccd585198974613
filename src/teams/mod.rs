//! The client for Microsoft Graph. `machine::teams` decides what it sends, and `gateway::teams` runs both.

mod client;
mod credential;
mod error;
mod person;

pub(crate) use self::client::{GraphClient, Token};
pub(crate) use self::credential::signing_key;
pub(crate) use self::error::{GraphError, Step};
