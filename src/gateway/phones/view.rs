//! The content of a person's pages.

use std::collections::BTreeMap;

use super::Phones;
use super::client::other_party;
use crate::admin::{MissedCallView, PhoneCallState, PhoneCallView, PhoneView};
use crate::client::{Call, CallView, Phase};
use crate::csta::Features;

/// The commands of the page, each with the service that it needs.
const COMMANDS: [(&str, &str); 10] = [
    ("call", "makeCall"),
    ("answer", "answerCall"),
    ("hold", "holdCall"),
    ("resume", "retrieveCall"),
    ("end", "clearConnection"),
    ("transfer", "singleStepTransfer"),
    ("connect", "transferCall"),
    ("digits", "generateDigits"),
    ("forward", "setForwarding"),
    ("do_not_disturb", "setDoNotDisturb"),
];

pub(super) fn commands(features: &Features) -> Vec<String> {
    COMMANDS.iter().filter(|(_, leaf)| features.offers(leaf)).map(|(name, _)| (*name).to_owned()).collect()
}

impl Phones {
    /// Completes the view of a client: `started_at` has the time when each call was first seen.
    pub(super) fn view(
        &self,
        user: &str,
        view: PhoneView,
        calls: Option<&CallView>,
        started_at: &BTreeMap<String, u64>,
    ) -> PhoneView {
        let record = self.record(user);
        let call = |call: &Call| {
            let number = other_party(call).to_owned();
            PhoneCallView {
                id: call.id.clone(),
                state: state(call.phase()),
                is_outgoing: call.is_outgoing,
                name: self.name_of(&number),
                number,
                others: call.parties.len(),
                since_ms: started_at.get(&call.id).copied().unwrap_or_default(),
            }
        };
        let missed = |call: &crate::machine::personal_phone::MissedCall| MissedCallView {
            number: call.number.clone(),
            name: self.name_of(&call.number),
            at_ms: call.at_ms,
            is_seen: call.is_seen,
        };
        PhoneView {
            user: user.to_owned(),
            name: self.name_of(user),
            calls: calls.iter().flat_map(|calls| calls.calls()).map(call).collect(),
            is_do_not_disturb: calls.is_some_and(|calls| calls.do_not_disturb),
            forwarded_to: calls.and_then(|calls| calls.forwarding.clone()).and_then(|(_, to)| to),
            missed: record.missed.iter().map(missed).collect(),
            ..view
        }
    }
}

fn state(phase: Phase) -> PhoneCallState {
    match phase {
        Phase::Alerting => PhoneCallState::Incoming,
        Phase::Initiated | Phase::Dialling | Phase::Queued => PhoneCallState::Dialling,
        Phase::Ringing => PhoneCallState::Ringing,
        Phase::Talking | Phase::Alone => PhoneCallState::Talking,
        Phase::Held => PhoneCallState::Held,
        Phase::Failed => PhoneCallState::Failed,
    }
}
