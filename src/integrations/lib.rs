//! The features that report to other programs: [`webhooks`] for a CRM, "In a call" in [`teams`], and alerts and messages by
//! [`mail`].
//! [`watches`] follows the phones whose calls they report. No feature here imports another one.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod mail;
pub mod teams;
pub mod watches;
pub mod webhooks;
