//! The client for Microsoft Graph. The machine decides what it sends.

mod client;
mod error;
mod person;

pub(crate) use self::client::GraphClient;
pub(crate) use self::error::{Step, outcome_of};
