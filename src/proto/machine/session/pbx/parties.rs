//! Gives the parties of a snapshot the names, states and roles that the client has from events.
//!
//! A phone system may name an outside party by its number in events, and by its trunk in a snapshot. Without this, each
//! takeover would report that one party has left and that another one has answered.

use lyncpin_cluster::mutant::{Mutant, mutant};

use super::connections::hide_trunk;
use crate::csta::{DeviceRef, LocalState};
use crate::machine::call::Call;
use crate::machine::device::{is_address, is_same_number};

/// Marks a party whose state the snapshot omits, until [`keep_states`]. A party that has left is not listed at all.
pub(super) const UNSTATED: LocalState = LocalState::Null;

/// `known`: the same call before the snapshot. `unnamed`: the parties for which the snapshot has only a connection.
pub(crate) fn keep_names(line: &str, call: &mut Call, known: Option<&Call>, unnamed: &[String]) {
    if mutant(Mutant::SnapshotRenamesParty) {
        return;
    }
    hide_trunk(line, &mut call.calling);
    hide_trunk(line, &mut call.called);
    if let Some(known) = known {
        keep_device(&mut call.calling, &known.calling);
        keep_device(&mut call.called, &known.called);
    }

    let is_outgoing = call.calling.as_device() == Some(line);
    if call.local == LocalState::Alerting && !is_outgoing {
        return keep_caller(call, known, unnamed);
    }

    let remote = if is_outgoing { &call.called } else { &call.calling };
    let mut names = known.map(|known| known.parties.clone()).unwrap_or_default();
    if names.is_empty()
        && let Some(remote) = remote.as_device()
    {
        names.insert(remote.to_owned(), LocalState::Connected);
    }
    // Events report no party for a caller without a number.
    let has_hidden_caller = names.is_empty() && !is_outgoing && call.parties.len() == 1;

    // Each party that only the snapshot has takes a name that only the events have. A number is preferred to a trunk.
    let strangers: Vec<String> = call.parties.keys().filter(|party| !names.contains_key(*party)).cloned().collect();
    names.retain(|name, _| !call.parties.contains_key(name));
    for stranger in strangers {
        let is_unnamed = unnamed.contains(&stranger) || !is_address(&stranger);
        let fitting = names.keys().filter(|name| is_unnamed || is_same_number(name, &stranger));
        if let Some(name) = fitting.max_by_key(|name| is_address(name)).cloned() {
            names.remove(&name);
            if let Some(state) = call.parties.remove(&stranger) {
                call.parties.insert(name, state);
            }
        } else if has_hidden_caller && (is_unnamed || call.calling == DeviceRef::Restricted) {
            call.parties.retain(|_, state| !matches!(*state, LocalState::Connected | UNSTATED));
        }
    }

    // Events may have named one party twice: by its trunk, and then by its number.
    let Some(known) = known else { return };
    if known.parties.keys().any(|party| is_address(party)) && !call.parties.is_empty() {
        for (name, state) in names {
            if !is_address(&name) {
                call.parties.insert(name, state);
            }
        }
    }
}

/// A party without a state keeps that of its last event. If there was none, it counts as connected.
pub(super) fn keep_states(call: &mut Call, known: Option<&Call>) {
    for (party, state) in &mut call.parties {
        if *state == UNSTATED {
            let earlier = known.and_then(|known| known.parties.get(party));
            *state = earlier.copied().unwrap_or(LocalState::Connected);
        }
    }
}

/// A conference or a transfer joins two calls, and a snapshot may have the calling and called device of either. So an
/// answered call keeps both, unless it has a new party.
pub(super) fn keep_ends(call: &mut Call, known: Option<&Call>) {
    let Some(known) = known else { return };
    let is_answered = matches!(known.local, LocalState::Connected | LocalState::Hold) && !known.parties.is_empty();
    let has_both_ends = known.calling != DeviceRef::NotKnown && known.called != DeviceRef::NotKnown;
    let has_new_party = call.parties.keys().any(|party| !known.parties.contains_key(party));
    if is_answered && has_both_ends && !has_new_party {
        call.calling = known.calling.clone();
        call.called = known.called.clone();
    }
}

/// While the phone rings, only its caller is reported. Clients take the Established of any party for their own answer.
fn keep_caller(call: &mut Call, known: Option<&Call>, unnamed: &[String]) {
    if known.is_none()
        && call.calling == DeviceRef::NotKnown
        && let Some(caller) = call.parties.keys().find(|party| is_address(party) && !unnamed.contains(party))
    {
        call.calling = DeviceRef::device(caller.as_str());
    }
    if let Some(known) = known
        && known.calling == call.calling
    {
        call.parties = known.parties.clone();
        return;
    }
    call.parties.clear();
    if let Some(caller) = call.calling.as_device() {
        call.parties.insert(caller.to_owned(), LocalState::Connected);
    }
}

fn keep_device(device: &mut DeviceRef, known: &DeviceRef) {
    let is_same = match (&*device, known) {
        (_, DeviceRef::NotKnown) => false,
        (DeviceRef::Device(one), DeviceRef::Device(other)) => is_alias(one, other),
        _ => true,
    };
    if is_same {
        *device = known.clone();
    }
}

/// Whether both can be one party.
fn is_alias(one: &str, other: &str) -> bool {
    !is_address(one) || !is_address(other) || is_same_number(one, other)
}
