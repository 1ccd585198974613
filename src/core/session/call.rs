//! The calls of one device, computed from its events (ECMA-269 §6.1).
//!
//! A session keeps two of these: the calls that the PBX reports, and the calls that the client has been sent.
//! [`Calls::apply`] computes both, so [`super::reconcile`] can bring the client's view to the PBX's state.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState};
use serde::{Deserialize, Serialize};

/// Calls one device may have at once; further ones are not tracked.
pub const CALLS_MAX: usize = 32;
/// Parties tracked in one call.
pub const PARTIES_MAX: usize = 32;

/// The id that clients get instead of this one of the PBX. `None`: they accept it (printable, at most 32 characters).
pub(crate) fn replaced_id(native: &str) -> Option<String> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-:+@".contains(c);
    let is_accepted = native.len() <= 32 && native.chars().all(is_plain);
    (!is_accepted).then(|| format!("c{:x}", lyncpin_protocol::sip::transaction::fingerprint(native.as_bytes())))
}

/// A call as the monitored device sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// State of the monitored device's connection. Never `Null`: a cleared call is removed.
    pub local: LocalState,
    pub calling: DeviceRef,
    pub called: DeviceRef,
    /// The other parties by device id, without the monitored device.
    pub parties: BTreeMap<String, LocalState>,
    /// The call is offered and the device does not ring yet (ECMA-269, Offered). `local` is `Alerting` in both cases.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_offered: bool,
}

impl Call {
    pub fn new(local: LocalState) -> Self {
        let (calling, called) = (DeviceRef::NotKnown, DeviceRef::NotKnown);
        Self { local, calling, called, parties: BTreeMap::new(), is_offered: false }
    }

    fn set_local(&mut self, local: LocalState) {
        self.local = local;
        self.is_offered &= local == LocalState::Alerting;
    }
}

/// Calls by call id.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Calls(pub BTreeMap<String, Call>);

impl Calls {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains(&self, call: &str) -> bool {
        self.0.contains_key(call)
    }

    /// Applies one event. `local_device` is the monitored device as written in the events.
    pub fn apply(&mut self, local_device: &str, event: &EventBody) {
        match event {
            EventBody::ServiceInitiated { connection, local, .. } => {
                self.local_moves(connection, (*local).or(Some(LocalState::Initiated)));
            }
            EventBody::Originated { connection, calling, called, local, .. } => {
                if let Some(call) = self.local_moves(connection, (*local).or(Some(LocalState::Connected))) {
                    call.calling = calling.clone();
                    call.called = called.clone();
                }
            }
            EventBody::DigitsDialed { connection, local, .. } => {
                self.local_moves(connection, *local);
            }
            EventBody::NetworkReached { connection, calling, called, local, .. } => {
                self.moves(local_device, connection, LocalState::Alerting, *local, calling, called);
            }
            EventBody::Delivered { connection, calling, called, local, .. }
            | EventBody::Offered { connection, calling, called, local, .. } => {
                self.moves(local_device, connection, LocalState::Alerting, *local, calling, called);
                if let Some(call) = self.0.get_mut(&connection.call).filter(|_| connection.device == local_device) {
                    let is_offer = matches!(event, EventBody::Offered { .. });
                    call.is_offered = is_offer && call.local == LocalState::Alerting;
                }
            }
            EventBody::Established { connection, calling, called, local, .. } => {
                self.moves(local_device, connection, LocalState::Connected, *local, calling, called);
            }
            EventBody::Failed { connection, calling, called, local, .. } => {
                self.moves(local_device, connection, LocalState::Fail, *local, calling, called);
            }
            EventBody::Queued { connection, calling, called, local, .. } => {
                self.moves(local_device, connection, LocalState::Queued, *local, calling, called);
            }
            EventBody::Held { connection, local, .. } => {
                self.party_moves(local_device, connection, LocalState::Hold, *local)
            }
            EventBody::Retrieved { connection, local, .. } => {
                self.party_moves(local_device, connection, LocalState::Connected, *local);
            }
            EventBody::ConnectionCleared { connection, local, .. } => {
                self.party_moves(local_device, connection, LocalState::Null, *local);
            }
            EventBody::Diverted { connection, local, .. } => {
                self.party_moves(local_device, connection, LocalState::Null, *local);
            }
            EventBody::CallCleared { call, .. } => {
                self.0.remove(&call.call);
            }
            EventBody::Transferred { primary, secondary, connections, local, .. } => {
                self.joined(local_device, primary, secondary.as_ref(), connections, *local);
            }
            EventBody::Conferenced { primary, secondary, connections, local, .. } => {
                self.joined(local_device, primary, secondary.as_ref(), connections, *local);
            }
            EventBody::Bridged { .. }
            | EventBody::CallInformation { .. }
            | EventBody::DigitsGenerated { .. }
            | EventBody::Forwarding { .. }
            | EventBody::DoNotDisturb { .. }
            | EventBody::MessageWaiting { .. }
            | EventBody::BackInService { .. }
            | EventBody::OutOfService { .. }
            | EventBody::MonitorStopped => {}
        }
    }

    /// Sets the state of the monitored device's connection. Adds the call if it is not known.
    fn local_moves(&mut self, connection: &ConnectionId, local: Option<LocalState>) -> Option<&mut Call> {
        if local == Some(LocalState::Null) {
            self.0.remove(&connection.call);
            return None;
        }
        if !self.0.contains_key(&connection.call) && self.0.len() >= CALLS_MAX {
            return None;
        }
        let call = self.0.entry(connection.call.clone()).or_insert_with(|| Call::new(LocalState::Initiated));
        if let Some(local) = local {
            call.set_local(local);
        }
        Some(call)
    }

    /// Applies an event that names the calling and the called device; its connection gets `state`.
    fn moves(
        &mut self,
        local_device: &str,
        connection: &ConnectionId,
        state: LocalState,
        local: Option<LocalState>,
        calling: &DeviceRef,
        called: &DeviceRef,
    ) {
        let is_local = connection.device == local_device;
        let was_there = self.0.contains_key(&connection.call);
        // Another party's event about an unknown call, without localConnectionInfo: assume that this device is
        // connected.
        let local = local.or(match (is_local, was_there) {
            (true, _) => Some(state),
            (false, true) => None,
            (false, false) => Some(LocalState::Connected),
        });
        let Some(call) = self.local_moves(connection, local) else { return };
        call.calling = calling.clone();
        call.called = called.clone();
        if is_local {
            // The caller is connected.
            if let Some(caller) = calling.as_device().filter(|caller| *caller != local_device) {
                insert_party(call, caller, LocalState::Connected, false);
            }
        } else if !connection.device.is_empty() {
            insert_party(call, &connection.device, state, true);
        }
    }

    /// Applies an event about one connection of a known call.
    fn party_moves(
        &mut self,
        local_device: &str,
        connection: &ConnectionId,
        state: LocalState,
        local: Option<LocalState>,
    ) {
        let Some(call) = self.0.get_mut(&connection.call) else { return };
        if connection.device == local_device {
            call.set_local(local.unwrap_or(state));
        } else {
            match state {
                LocalState::Null => {
                    call.parties.remove(&connection.device);
                }
                state => insert_party(call, &connection.device, state, true),
            }
            if let Some(local) = local {
                call.set_local(local);
            }
        }
        if call.local == LocalState::Null {
            self.0.remove(&connection.call);
        }
    }

    /// Transfer and conference: the old calls end. One call continues with the listed parties, unless this
    /// device has left it (`local` is `Null`; ECMA-269, Transferred and Conferenced).
    fn joined(
        &mut self,
        local_device: &str,
        primary: &ConnectionId,
        secondary: Option<&ConnectionId>,
        connections: &[ConnectionListItem],
        local: Option<LocalState>,
    ) {
        let first = self.0.remove(&primary.call);
        let second = secondary.and_then(|old| self.0.remove(&old.call));
        let Some(mut call) = first.or(second) else { return };
        call.set_local(local.unwrap_or(call.local));
        if call.local == LocalState::Null {
            return;
        }
        let id = joined_id(primary, secondary, connections);
        let listed = connections.iter().filter_map(|item| item.new.as_ref()).map(|new| new.device.as_str());
        let parties: BTreeMap<String, LocalState> = listed
            .filter(|device| *device != local_device && !device.is_empty())
            .map(|device| (device.to_owned(), call.parties.get(device).copied().unwrap_or(LocalState::Connected)))
            .take(PARTIES_MAX)
            .collect();
        if !parties.is_empty() {
            call.parties = parties;
        }
        if self.0.len() < CALLS_MAX {
            self.0.insert(id, call);
        }
    }
}

/// The id of the call that continues after a transfer or a conference.
pub(super) fn joined_id(
    primary: &ConnectionId,
    secondary: Option<&ConnectionId>,
    connections: &[ConnectionListItem],
) -> String {
    connections.iter().find_map(|item| item.new.as_ref()).or(secondary).unwrap_or(primary).call.clone()
}

/// Whether the event is about a call that fails at the called device before it has rung, as at a busy Avaya station.
/// No further event need follow, so the call must not be added to `calls`.
pub fn is_turned_away(local_device: &str, calls: &Calls, event: &EventBody) -> bool {
    let EventBody::Failed { connection, calling, called, .. } = event else { return false };
    if connection.device != local_device || calls.contains(&connection.call) {
        return false;
    }
    match calling {
        DeviceRef::Device(caller) => caller != local_device,
        _ => called.as_device() == Some(local_device),
    }
}

fn insert_party(call: &mut Call, device: &str, state: LocalState, replace: bool) {
    let has_room = call.parties.len() < PARTIES_MAX;
    match call.parties.get_mut(device) {
        Some(existing) if replace => *existing = state,
        Some(_) => {}
        None if has_room => {
            call.parties.insert(device.to_owned(), state);
        }
        None => {}
    }
}
