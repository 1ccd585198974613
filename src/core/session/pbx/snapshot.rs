//! Reads a snapshot, and reports the differences to the client.
//!
//! A snapshot overrules the events only with what it states. A connection has the state that SnapshotCall gives it, or else
//! that of SnapshotDevice, or else that of the last event.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, EventBody, Failure, LocalState, Outcome, PartyInSnapshot, Service,
};

use super::super::{Context, Session};
use super::connections::hide_trunk;
use super::events::Early;
use super::{Names, Pbx, Snapshot, Sync, View};
use crate::numbers::device::{is_address, is_same_number, name_in};
use crate::numbers::dial_plan::Origin;
use crate::session::call::{CALLS_MAX, Call, Calls};
use crate::session::effect::{Effect, Note};
use crate::session::reconcile::catch_up;

/// What an answer to SnapshotCall shows about the other parties, besides their states.
#[derive(Default)]
struct PartyDetails {
    /// The parties for which it has only a connection.
    unnamed: Vec<String>,
    /// Each connection with its party.
    connections: Vec<(String, String)>,
    /// Each party with its display name.
    display_names: Vec<(String, String)>,
}

impl Pbx {
    /// An answer has begun a call. The pending snapshot may be older than that call.
    pub(in crate::session) fn on_call_begin(&mut self, call: &str) {
        let is_looking = matches!(self.view, View::Syncing(Sync::Snapshot(_) | Sync::Calls { .. }));
        if is_looking && self.begun.len() < CALLS_MAX {
            self.begun.push(call.to_owned());
        }
    }
}

impl Session {
    pub(super) fn request_calls(&mut self, cx: Context<'_>, calls: Vec<CallInSnapshot>, effects: &mut Vec<Effect>) {
        let has_strangers = calls.len() > CALLS_MAX;
        self.request_each_call(cx, calls, Snapshot { has_strangers, ..Snapshot::default() }, effects);
    }

    /// For a PBX that does not list the calls of a device, or would list them in parts. Requests each known call, so
    /// that ended ones are cleared. An unknown call stays unknown until its next event, so this never resolves a
    /// MakeCall whose answer was lost. Without SnapshotCall, nothing can be verified: the client keeps its view,
    /// perhaps with a ghost call, until the next event. Events received in the meantime are reported afterwards.
    pub(super) fn request_known_calls(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let device = cx.config.device_id(&self.appearance);
        let mut existing = Vec::new();
        for (id, call) in &self.calls.0 {
            let connection = ConnectionId::new(self.native_call(id), device.clone());
            existing.push(CallInSnapshot { connection, states: vec![call.local] });
        }
        let snapshot = Snapshot { has_strangers: true, is_from_memory: true, ..Snapshot::default() };
        self.request_each_call(cx, existing, snapshot, effects);
    }

    fn request_each_call(
        &mut self,
        cx: Context<'_>,
        calls: Vec<CallInSnapshot>,
        snapshot: Snapshot,
        effects: &mut Vec<Effect>,
    ) {
        let mut open = Vec::new();
        for call in calls.into_iter().take(CALLS_MAX) {
            if call.states.first() == Some(&LocalState::Null) {
                continue;
            }
            let request_id = self.invoke(cx, Service::SnapshotCall { call: call.connection.clone() }, effects);
            open.push((request_id, call));
        }
        if open.is_empty() {
            self.on_snapshot_complete(cx, snapshot, effects);
        } else {
            self.pbx.view = View::Syncing(Sync::Calls { open, snapshot });
        }
    }

    /// Adds one call to `snapshot`, translated for the client. Without a usable answer to SnapshotCall, the state
    /// from SnapshotDevice is used.
    pub(super) fn take_snapshot(
        &mut self,
        cx: Context<'_>,
        found: &CallInSnapshot,
        answer: Option<Outcome>,
        snapshot: &mut Snapshot,
    ) {
        let id = self.client_call(&found.connection.call);
        let mut call = Call::new(self.listed_state(&id, found));
        if snapshot.is_from_memory {
            match &answer {
                // The parties include the monitored device, unless its connection was cleared.
                Some(Outcome::SnapshotCall { parties, .. }) if !parties.is_empty() => call.local = LocalState::Null,
                Some(Outcome::Failed(failure)) if failure.means_no_such_call() => return,
                _ => self.note_unverified(cx, &id, answer.as_ref(), snapshot),
            }
        }

        let mut is_stranger = !self.calls.contains(&id);
        if let Some(existing) = self.calls.0.get(&id) {
            call.calling = existing.calling.clone();
            call.called = existing.called.clone();
            if !matches!(&answer, Some(Outcome::SnapshotCall { parties, .. }) if !parties.is_empty()) {
                call.parties = existing.parties.clone();
            }
        }

        if let Some(Outcome::SnapshotCall { parties, calling, called, correlator }) = answer {
            let mut names = self.names(cx, std::slice::from_ref(&id));
            names.introduce_snapshot(calling.as_ref(), called.as_ref());
            // A device that is known from earlier events is kept if the snapshot omits it.
            if let Some(calling) = calling
                && calling != DeviceRef::NotKnown
            {
                call.calling = names.device(calling, Origin::Unknown);
            }
            if let Some(called) = called
                && called != DeviceRef::NotKnown
            {
                call.called = names.device(called, Origin::Unknown);
            }
            is_stranger &= correlator.is_none() && !self.has_other_caller(&call);

            let details = self.read_parties(&id, found, parties, names, &mut call);
            is_stranger &= !self.resolve_by_intent(cx, correlator.as_deref(), &call, &found.connection);
            let known = self.calls.0.get(&id);
            keep_names(&self.line, &mut call, known, &details.unnamed);
            keep_states(&mut call, known);
            keep_ends(&mut call, known);
            self.parties.note_snapshot(&id, &call, &details.connections);
            self.parties.note_names(details.display_names);
        }

        // The bridged appearance of a call that another phone has answered must not ring again.
        if matches!(call.local, LocalState::Alerting | LocalState::Queued)
            && self.pbx.answered_elsewhere.contains(&id)
            && !self.calls.contains(&id)
        {
            return;
        }
        snapshot.has_strangers |= is_stranger;
        if call.local != LocalState::Null {
            snapshot.calls.0.insert(id, call);
        }
    }

    /// The state of the phone's own connection, without the answer to SnapshotCall.
    fn listed_state(&self, id: &str, found: &CallInSnapshot) -> LocalState {
        match (found.states.first(), self.calls.0.get(id)) {
            (Some(stated), _) => *stated,
            (None, Some(existing)) => existing.local,
            (None, None) => LocalState::Connected,
        }
    }

    /// The PBX has neither confirmed nor denied this call. A refusal is retried, unless the service is not supported.
    fn note_unverified(&mut self, cx: Context<'_>, id: &str, answer: Option<&Outcome>, snapshot: &mut Snapshot) {
        snapshot.unverified.insert(id.to_owned());
        snapshot.is_silent |= answer.is_none();
        if let Some(Outcome::Failed(failure)) = answer
            && *failure != Failure::service_not_supported()
            && self.pbx.retry_at.is_none()
        {
            self.pbx.retry_at = Some(self.pbx.retry_after(answer, cx.now));
        }
    }

    /// Translates the parties of an answer to SnapshotCall, and writes their states into `call`.
    fn read_parties(
        &self,
        id: &str,
        found: &CallInSnapshot,
        parties: Vec<PartyInSnapshot>,
        mut names: Names<'_>,
        call: &mut Call,
    ) -> PartyDetails {
        // SnapshotDevice does not name the parties, so its second state is certain only in a call of two.
        let far_state = match found.states[..] {
            [_, far] if parties.len() == 2 && far != LocalState::Null => Some(far),
            _ => None,
        };

        let mut details = PartyDetails::default();
        for party in parties {
            let device = match party.device {
                DeviceRef::Device(device) => device,
                DeviceRef::NotKnown | DeviceRef::Restricted => {
                    details.unnamed.push(names.text(&party.connection.device, Origin::Unknown));
                    party.connection.device.clone()
                }
            };
            if self.is_own_device(&device) {
                call.local = party.state.unwrap_or(self.listed_state(id, found));
                continue;
            }
            if device.is_empty() || party.state == Some(LocalState::Null) {
                continue;
            }

            let state = match party.state.or(far_state) {
                // To the client, another party's connection that is being set up is ringing.
                Some(LocalState::Initiated) => LocalState::Alerting,
                Some(state) => state,
                None => UNSTATED,
            };
            let shown = names.text(&device, Origin::Unknown);
            let connection = names.text(&party.connection.device, Origin::Unknown);
            // A connection keeps the party that its events have named.
            let shown = self.parties.party_at(id, &connection).map_or(shown, str::to_owned);
            if let Some(name) = name_in(&device) {
                details.display_names.push((shown.clone(), name));
            }
            call.parties.insert(shown.clone(), state);
            details.connections.push((connection, shown));
        }
        details
    }

    /// Whether the call is known to come from another device.
    fn has_other_caller(&self, call: &Call) -> bool {
        call.calling.as_device().is_some_and(|calling| calling != self.line)
    }

    /// The snapshot is complete: resolves open commands, reports the differences to the client, and continues
    /// with everything that waited.
    pub(super) fn on_snapshot_complete(&mut self, cx: Context<'_>, mut snapshot: Snapshot, effects: &mut Vec<Effect>) {
        self.pbx.has_snapshot = true;
        if snapshot.unverified.is_empty() {
            self.pbx.busy_refusals = 0;
        }
        self.resolve(cx, &mut snapshot, effects);

        let mut snapshot = snapshot.calls;
        // Calls that an answer began after the snapshot was taken; their events follow.
        for call in std::mem::take(&mut self.pbx.begun) {
            if let Some(existing) = self.calls.0.get(&call)
                && !snapshot.contains(&call)
            {
                snapshot.0.insert(call, existing.clone());
            }
        }
        for since in std::mem::take(&mut self.pbx.since) {
            snapshot.apply(&self.line, &since.event);
        }
        self.keep_known_ends(&mut snapshot);
        self.hide_unanswered(&mut snapshot);

        if std::mem::take(&mut self.pbx.is_first_sync) && !self.switches(cx).catch_up_events {
            if let Some(client) = &mut self.client {
                client.reported_calls = snapshot.clone();
            }
            self.calls = snapshot;
        } else {
            self.report_differences(cx, snapshot, effects);
        }

        self.pbx_call_ids.retain(|ours, _| self.calls.contains(ours));
        self.pbx.view = View::Up;
        self.replay_synced(cx, effects);
        if std::mem::take(&mut self.pbx.again) {
            return self.request_snapshot(cx, effects);
        }
        self.sync_done(cx, effects);
    }

    /// If a transfer gives a listed call another id, its SnapshotCall fails. The call keeps its calling and called device.
    fn keep_known_ends(&self, snapshot: &mut Calls) {
        for (id, call) in &mut snapshot.0 {
            if let Some(known) = self.calls.0.get(id)
                && call.calling == DeviceRef::NotKnown
                && call.called == DeviceRef::NotKnown
            {
                call.calling = known.calling.clone();
                call.called = known.called.clone();
            }
        }
    }

    /// Reports the events that lead from the session's calls to those of the snapshot.
    fn report_differences(&mut self, cx: Context<'_>, snapshot: Calls, effects: &mut Vec<Effect>) {
        for call in self.calls.0.keys() {
            if !snapshot.contains(call) {
                self.pbx.on_call_end(call);
            }
        }

        let events = catch_up(&self.line, &self.calls, &snapshot);
        if !events.is_empty() {
            effects.push(Effect::Note(Note::Reconciled { events: events.len() }));
        }
        for event in events {
            self.report(cx, event, effects);
        }
        self.calls = snapshot;
    }

    /// Hides new outgoing calls while a MakeCall has no answer. One of them may be its call, and the client
    /// must receive that answer first. Another snapshot is requested afterwards.
    fn hide_unanswered(&mut self, snapshot: &mut Calls) {
        if !self.is_placing_call() {
            return;
        }
        let before = snapshot.len();
        snapshot.0.retain(|id, call| {
            let is_incoming = call.local == LocalState::Alerting || self.has_other_caller(call);
            self.calls.contains(id) || is_incoming
        });
        self.pbx.has_hidden |= snapshot.len() < before;
    }

    /// Reports the events that had to wait for the snapshot, and those of a call whose MakeCall it has resolved.
    pub(super) fn replay_synced(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        let mut events = Vec::new();
        for since in std::mem::take(&mut self.pbx.since) {
            if !since.is_reported {
                events.push(since.event);
            }
        }
        for early in std::mem::take(&mut self.pbx.early) {
            events.push(early.event);
        }

        for event in events {
            if self.is_early(&event) {
                self.pbx.early.push_back(Early { event, is_before_snapshot: true });
            } else {
                self.replay(cx, event, effects);
            }
        }
    }

    /// Reports an event only if it changes something, because the snapshot may include it already.
    pub(super) fn replay(&mut self, cx: Context<'_>, event: EventBody, effects: &mut Vec<Effect>) {
        if self.changes_calls(&event) || event.call().is_none() {
            self.report(cx, event, effects);
        }
    }
}

// Gives the parties of a snapshot the names, states and roles that the client has from events.
//
// A phone system may name an outside party by its number in events, and by its trunk in a snapshot. Without this, each
// takeover would report that one party has left and that another one has answered.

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
