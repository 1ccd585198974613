//! Messages that lack a part which the driver needs. They are reported, and all calls and statuses are requested again.

use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::link::Unreadable;
use serde_json::Value;

use super::{IcwsDriver, Output, kind};

/// The new lists may be unreadable too, so they are requested only once in this time.
const RENEW_EVERY_MS: u64 = 30_000;

/// When the subscriptions are renewed after an unreadable message.
#[derive(Debug, Default)]
pub struct Renewal {
    pub due: Option<Timestamp>,
    not_before: Option<Timestamp>,
}

impl IcwsDriver {
    pub(super) fn report_if_unreadable(&mut self, message: &Value, now: Timestamp, outputs: &mut Vec<Output>) {
        let why = match (kind(message), bad_member(message)) {
            _ if !message.is_object() => "a message is no JSON object".into(),
            ("", _) => "a message has no valid __type".into(),
            (kind, Some(member)) => format!("{kind} has no valid {member}").into(),
            (_, None) => return,
        };
        let error = Unreadable { why, is_well_formed: message.is_object() };
        outputs.push(Output::EventUnreadable { xref: None, error });
        self.renewal.due = self.renewal.not_before.max(Some(now));
        self.renew_if_due(now, outputs);
    }

    pub(super) fn renew_if_due(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.renewal.due.take_if(|at| *at <= now).is_some() {
            self.renewal.not_before = Some(now.after_ms(RENEW_EVERY_MS));
            self.subscribe_again(outputs);
        }
    }
}

/// The first member that is missing or has the wrong form. A list may be absent.
fn bad_member(message: &Value) -> Option<&'static str> {
    let one = |name: &'static str, is_valid: fn(&Value) -> bool| (!is_valid(&message[name])).then_some(name);
    let list = |name: &'static str, is_valid: fn(&Value) -> bool| match &message[name] {
        Value::Null => None,
        Value::Array(all) if all.iter().all(is_valid) => None,
        _ => Some(name),
    };
    match kind(message) {
        "queueContentsMessage" => one("subscriptionId", Value::is_string)
            .or(one("isDelta", |is_delta| is_delta.is_boolean() || is_delta.is_null()))
            .or(list("interactionsAdded", is_interaction))
            .or(list("interactionsChanged", is_interaction))
            .or(list("interactionsRemoved", Value::is_string)),
        "queueSubscriptionStateMessage" => one("subscriptionId", Value::is_string),
        "userStatusMessage" => list("userStatusList", |status| status["userId"].is_string()),
        _ => None,
    }
}

fn is_interaction(interaction: &Value) -> bool {
    let has_texts = match &interaction["attributes"] {
        Value::Object(attributes) => attributes.values().all(|value| value.is_string() || value.is_null()),
        other => other.is_null(),
    };
    has_texts && interaction["interactionId"].is_string()
}
