//! The client for Microsoft Graph. The machine decides what it sends.

mod client;
mod credential;
mod error;
mod person;

pub(crate) use self::client::{GraphClient, Token};
pub(crate) use self::credential::signing_key;
pub(crate) use self::error::{GraphError, Step};
