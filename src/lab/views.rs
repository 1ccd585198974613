//! The calls of a phone, as the PBX has them and as its user sees them.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::LocalState;

use super::pbx::CallSeen;
use crate::client::RccUser;

/// The phone's state in each call, by the call's id.
pub type PhoneCalls = BTreeMap<String, LocalState>;

/// Each phone's calls in the PBX.
pub fn by_phone(calls: Vec<CallSeen>) -> BTreeMap<String, PhoneCalls> {
    let mut phones: BTreeMap<String, PhoneCalls> = BTreeMap::new();
    for call in calls {
        for party in call.parties.into_iter().filter(|party| party.is_device) {
            phones.entry(party.party).or_default().insert(call.call.clone(), party.state);
        }
    }
    phones
}

pub fn seen_by(user: &RccUser) -> PhoneCalls {
    user.with_view(|view| view.calls().iter().map(|call| (call.id.clone(), call.local)).collect())
}

/// If the user sees other calls than its phone has, returns both as a text.
pub fn difference(user: &RccUser, real: Option<&PhoneCalls>) -> Option<String> {
    let (seen, nothing) = (seen_by(user), PhoneCalls::new());
    let real = real.unwrap_or(&nothing);
    (seen != *real).then(|| format!("{} sees {seen:?}, the PBX has {real:?}", user.name()))
}
