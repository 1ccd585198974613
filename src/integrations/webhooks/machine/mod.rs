//! Webhooks by the Standard Webhooks specification: what is sent when, what an answer means, and the signature.

mod attempt;
mod queue;
mod report;
mod signing_key;
#[cfg(test)]
mod tests;

pub(crate) use self::attempt::Attempt;
pub(crate) use self::queue::{Event, Queue};
pub(crate) use self::report::{ReceiverState, Report, WebhookFailure};
pub(crate) use self::signing_key::MalformedSecret;
pub use self::signing_key::SigningKey;
