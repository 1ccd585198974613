//! Names each other party's connection after that party.
//!
//! The device id in a connection only identifies it (ECMA-269 §12.3.9). For an outside party it is often a trunk such as
//! `T7#2`, and the number is elsewhere in the event. Clients get the number in its place. That loses nothing, because a
//! client's commands only name its own connection.
//!
//! | event | the party at its connection |
//! |---|---|
//! | a call leaves on a trunk | the dialled number |
//! | a party rings, answers or fails | the number in the event. Another spelling of the dialled one changes nothing |
//! | any other event in a call of two | the only other party |
//! | a row of a transfer or conference | its party before, or else the row's endpoint |
//! | a party leaves | none afterwards |
//!
//! All texts here are translated for the client already. `line` is the session's own phone, and an *address* is a device
//! id that can be called, unlike that of a trunk.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState};
use serde::{Deserialize, Serialize};

use crate::numbers::device::{is_address, is_same_number};
use crate::session::call::{CALLS_MAX, Call, Calls, PARTIES_MAX};

/// Limit of the names of all parties of a session.
const NAMES_MAX: usize = 4 * PARTIES_MAX;

/// The other parties of a session's calls, beyond what [`Calls`] has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Parties {
    by_call: BTreeMap<String, Connections>,
    /// The names that the phone system has sent, by number.
    names: BTreeMap<String, String>,
}

/// The connections of one call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Connections {
    /// The party at each connection. A trunk whose party withholds the number stands for itself.
    parties: BTreeMap<String, String>,
    /// The dialled number, from NetworkReached until the network reports who was reached.
    dialled: Option<String>,
    /// Parties that the call may still have under a former name, each with the present one.
    renamed: BTreeMap<String, String>,
}

impl Parties {
    pub fn is_empty(&self) -> bool {
        self.by_call.is_empty() && self.names.is_empty()
    }

    pub fn name_of(&self, party: &str) -> Option<&str> {
        self.names.iter().find(|(number, _)| is_same_number(number, party)).map(|(_, name)| name.as_str())
    }

    pub fn note_name(&mut self, party: &str, name: String) {
        if is_address(party) && self.names.len() < NAMES_MAX {
            self.names.insert(party.to_owned(), name);
        }
    }

    /// `names`: each party with its display name.
    pub fn note_names(&mut self, names: Vec<(String, String)>) {
        for (party, name) in names {
            self.note_name(&party, name);
        }
    }

    pub fn party_at(&self, call: &str, connection: &str) -> Option<&str> {
        self.by_call.get(call)?.parties.get(connection).map(String::as_str)
    }

    /// `listed`: each connection of the snapshot, with its party.
    pub fn note_snapshot(&mut self, id: &str, call: &Call, listed: &[(String, String)]) {
        let mut known = self.by_call.remove(id).unwrap_or_default();
        for (connection, party) in listed {
            if call.parties.contains_key(connection) {
                continue;
            }
            if let Some(party) = call.parties.keys().find(|number| is_same_number(number, party)) {
                known.bind(connection, party);
            }
        }
        self.keep(id.to_owned(), known);
    }

    /// Replaces the connections of other parties in an event. `line`: the monitored device.
    pub fn name_connections(&mut self, line: &str, calls: &Calls, event: &mut EventBody) {
        let is_conference = matches!(event, EventBody::Conferenced { .. });
        let id = match event {
            EventBody::Transferred { primary, secondary, connections, .. }
            | EventBody::Conferenced { primary, secondary, connections, .. } => {
                let mut old = vec![primary.call.as_str()];
                if let Some(secondary) = secondary {
                    old.push(&secondary.call);
                }
                Some(self.join(line, calls, &old, connections, is_conference))
            }
            _ => self.follow(line, calls, event),
        };

        if let Some(id) = id
            && let Some(known) = self.by_call.get(&id)
        {
            event.for_each_device_mut(|device| {
                if let Some(connection) = device.as_device()
                    && let Some(party) = known.parties.get(connection)
                {
                    *device = DeviceRef::device(party.as_str());
                }
            });
        }
        event.for_each_device_mut(|device| hide_trunk(line, device));
    }

    /// Handles an event about one connection. Returns the id of its call, if that may have named connections.
    fn follow(&mut self, line: &str, calls: &Calls, event: &mut EventBody) -> Option<String> {
        let at = event.connection()?;
        if at.device == line || at.device.is_empty() {
            if !self.by_call.contains_key(&at.call) {
                return None;
            }
            return Some(at.call.clone());
        }
        let ConnectionId { call: id, device: connection } = at.clone();
        let call = calls.0.get(&id);
        let mut known = self.by_call.remove(&id).unwrap_or_default();

        let mut is_own = false;
        match &*event {
            EventBody::NetworkReached { interface, calling, called, .. } => {
                if let Some(dialled) = first_called(line, call, calling, called) {
                    known.leave_on_trunk(&connection, interface, dialled);
                }
            }
            EventBody::Delivered { alerting: subject, calling, called, .. }
            | EventBody::Offered { offered: subject, calling, called, .. }
            | EventBody::Established { answering: subject, calling, called, .. }
            | EventBody::Failed { failing: subject, calling, called, .. } => {
                // Some systems write the caller's trunk where the connection of the ringing phone belongs.
                is_own = subject.as_device() == Some(line) && !is_address(&connection);
                if !is_own {
                    known.reach_party(&connection, number_in(line, subject), call);
                    if !is_address(&connection) {
                        known.bind_if_unnamed(&connection, first_called(line, call, calling, called));
                    }
                }
            }
            _ => {
                if let Some(call) = call {
                    known.bind_if_unnamed(&connection, only_party(line, call, &connection));
                }
            }
        }

        let party = if is_own { Some(line.to_owned()) } else { known.parties.get(&connection).cloned() };
        if let Some(party) = party {
            rename_subject(event, &connection, &party);
        }
        if matches!(event, EventBody::ConnectionCleared { .. } | EventBody::Diverted { .. }) {
            known.unbind(&connection);
        }
        self.keep(id.clone(), known);
        Some(id)
    }

    /// Handles a transfer or a conference of the calls `old`. Returns the id of the call that continues.
    fn join(
        &mut self,
        line: &str,
        calls: &Calls,
        old: &[&str],
        items: &mut [ConnectionListItem],
        is_conference: bool,
    ) -> String {
        let new_id = resulting_call(old, items).to_owned();
        let former = numbered_parties(calls, old);
        let mut parties: Vec<Option<String>> =
            items.iter().map(|item| self.listed_party(line, old, &former, item)).collect();
        if is_conference {
            name_last_party(&former, &mut parties);
        }

        let mut joined = Connections::default();
        for id in old {
            // Without a list, the connections keep their parties.
            if let Some(before) = self.by_call.remove(*id)
                && items.is_empty()
            {
                joined.parties.extend(before.parties);
            }
        }

        for (item, party) in items.iter_mut().zip(parties) {
            let (Some(new), Some(party)) = (&mut item.new, party) else { continue };
            if new.device != party || item.endpoint == Some(DeviceRef::Restricted) {
                joined.bind(&new.device, &party);
                new.device.clone_from(&party);
                if let Some(old) = &mut item.old {
                    old.device.clone_from(&party);
                }
            }
            if is_address(&party) && item.endpoint == Some(DeviceRef::NotKnown) {
                item.endpoint = Some(DeviceRef::Device(party));
            }
        }
        self.keep(new_id.clone(), joined);
        new_id
    }

    /// The party in one row of a connection list. It keeps the name that it has in `former`. `None`: not known.
    fn listed_party(&self, line: &str, old: &[&str], former: &[&str], item: &ConnectionListItem) -> Option<String> {
        let connection = item.new.as_ref()?.device.as_str();
        if connection == line || former.contains(&connection) {
            return Some(connection.to_owned());
        }
        let party = match self.party_before(line, old, item) {
            Some(party) => party,
            None if is_address(connection) || item.endpoint == Some(DeviceRef::Restricted) => connection,
            None => return None,
        };
        for name in former {
            if is_same_number(name, party) {
                return Some((*name).to_owned());
            }
        }
        Some(party.to_owned())
    }

    /// The party at a row's old connection, or else its endpoint. A row with neither has kept its connection's device id.
    fn party_before<'a>(&'a self, line: &str, old: &[&str], item: &'a ConnectionListItem) -> Option<&'a str> {
        let endpoint = item.endpoint.as_ref().and_then(|endpoint| number_in(line, endpoint));
        if let Some(before) = &item.old
            && !before.device.is_empty()
        {
            return self.party_at(&before.call, &before.device).or(endpoint);
        }
        if endpoint.is_some() {
            return endpoint;
        }
        let connection = &item.new.as_ref()?.device;
        old.iter().find_map(|id| self.party_at(id, connection))
    }

    fn keep(&mut self, id: String, known: Connections) {
        if known != Connections::default() && self.by_call.len() < 2 * CALLS_MAX {
            self.by_call.insert(id, known);
        }
    }

    /// Removes the former name of each renamed party from the calls.
    pub fn drop_former_names(&mut self, calls: &mut Calls) {
        for (id, known) in &mut self.by_call {
            let Some(call) = calls.0.get_mut(id) else { continue };
            for (former, party) in std::mem::take(&mut known.renamed) {
                if call.parties.contains_key(&party) {
                    call.parties.remove(&former);
                } else {
                    known.renamed.insert(former, party);
                }
            }
            if let Some(dialled) = &known.dialled
                && call.parties.get(dialled) == Some(&LocalState::Connected)
            {
                known.dialled = None;
            }
        }
    }

    pub fn forget_ended(&mut self, calls: &Calls) {
        self.by_call.retain(|id, _| calls.contains(id));
        self.names.retain(|number, _| calls.0.values().any(|call| has_party(call, number)));
    }
}

impl Connections {
    fn bind(&mut self, connection: &str, party: &str) {
        if !connection.is_empty() && self.parties.len() < PARTIES_MAX {
            self.parties.insert(connection.to_owned(), party.to_owned());
        }
    }

    /// Binds a party without a connection to a connection without a party.
    fn bind_if_unnamed(&mut self, connection: &str, party: Option<&str>) {
        let Some(party) = party else { return };
        let has_connection = self.parties.values().any(|other| other == party);
        if !has_connection && !self.parties.contains_key(connection) {
            self.bind(connection, party);
        }
    }

    /// Forgets the party at this connection, and all its other connections.
    fn unbind(&mut self, connection: &str) {
        let Some(party) = self.parties.remove(connection) else { return };
        self.parties.retain(|_, other| *other != party);
        if self.dialled == Some(party) {
            self.dialled = None;
        }
    }

    fn rename(&mut self, former: &str, party: &str) {
        if self.renamed.len() < PARTIES_MAX {
            self.renamed.insert(former.to_owned(), party.to_owned());
        }
    }

    /// The call to the number `dialled` leaves the phone system on this connection.
    fn leave_on_trunk(&mut self, connection: &str, interface: &DeviceRef, dialled: &str) {
        let is_trunk = !is_address(connection) || interface.as_device() == Some(connection);
        let is_for_dialled = is_trunk || is_preferred_spelling(dialled, connection);
        if is_for_dialled && connection != dialled && !self.parties.contains_key(connection) {
            self.bind(connection, dialled);
            self.dialled = Some(dialled.to_owned());
        }
    }

    /// The party at this connection rings, has answered or has failed. `number`: its number in that event.
    fn reach_party(&mut self, connection: &str, number: Option<&str>, call: Option<&Call>) {
        let is_named = self.parties.contains_key(connection);
        let number = match number {
            Some(number) if number != connection => Some(number),
            _ if !is_named && is_address(connection) => Some(connection),
            _ => None,
        };
        if let Some(dialled) = self.dialled.take() {
            match number {
                // The network has reached another party than the dialled one.
                Some(number) if !is_preferred_spelling(&dialled, number) => {
                    self.parties.retain(|_, party| *party != dialled);
                    self.rename(&dialled, number);
                    self.bind(connection, number);
                }
                _ => self.bind(connection, &dialled),
            }
            return;
        }

        let Some(number) = number else { return };
        if is_named || number == connection {
            return;
        }
        match call.and_then(|call| call.parties.get(connection)) {
            None | Some(LocalState::Alerting) if !is_address(connection) => {
                self.rename(connection, number);
                self.bind(connection, number);
            }
            None => self.bind(connection, number),
            // The client has the party under this name, and would take another one for a further party.
            Some(_) => {}
        }
    }
}

/// The call that continues after the calls `old` are joined. If no row names it, it is the last of them.
fn resulting_call<'a>(old: &[&'a str], items: &'a [ConnectionListItem]) -> &'a str {
    for item in items {
        if let Some(new) = &item.new {
            return &new.call;
        }
    }
    old.last().copied().unwrap_or_default()
}

/// The parties of the calls `ids`, without those that are only known by their trunk.
fn numbered_parties<'a>(calls: &'a Calls, ids: &[&str]) -> Vec<&'a str> {
    let mut parties = Vec::new();
    for id in ids {
        let Some(call) = calls.0.get(*id) else { continue };
        for party in call.parties.keys() {
            if is_address(party) {
                parties.push(party.as_str());
            }
        }
    }
    parties
}

/// Whether this number is a party or an end of the call.
fn has_party(call: &Call, number: &str) -> bool {
    let ends = [&call.calling, &call.called].into_iter().filter_map(DeviceRef::as_device);
    call.parties.keys().map(String::as_str).chain(ends).any(|party| is_same_number(party, number))
}

/// A device that cannot be called is not known to clients.
pub fn hide_trunk(line: &str, device: &mut DeviceRef) {
    if device.as_device().is_some_and(|device| device != line && !is_address(device)) {
        *device = DeviceRef::NotKnown;
    }
}

/// The number of another party.
fn number_in<'a>(line: &str, device: &'a DeviceRef) -> Option<&'a str> {
    let device = device.as_device()?;
    if device == line || !is_address(device) {
        return None;
    }
    Some(device)
}

/// Whether both are one number, and `number` is at least as complete as `other`.
fn is_preferred_spelling(number: &str, other: &str) -> bool {
    is_same_number(number, other) && (number.starts_with("tel:+") || !other.starts_with("tel:+"))
}

/// The called number of an outgoing call that has no party yet. `calling` and `called` are from an event.
fn first_called<'a>(line: &str, call: Option<&'a Call>, calling: &DeviceRef, called: &'a DeviceRef) -> Option<&'a str> {
    let mut caller = calling.as_device();
    let mut number = number_in(line, called);
    if let Some(call) = call {
        if !call.parties.is_empty() {
            return None;
        }
        caller = caller.or(call.calling.as_device());
        number = number.or(number_in(line, &call.called));
    }
    if caller != Some(line) {
        return None;
    }
    number
}

/// The caller or the called party of a call of two, if this connection can be that party's. The events of an incoming
/// call name the caller's connection only when the caller holds or hangs up.
fn only_party<'a>(line: &str, call: &'a Call, connection: &str) -> Option<&'a str> {
    let remote = if call.calling.as_device() == Some(line) { &call.called } else { &call.calling };
    let party = number_in(line, remote)?;
    if call.parties.len() != 1 || !call.parties.contains_key(party) || party == connection {
        return None;
    }
    if is_address(connection) && !is_same_number(party, connection) {
        return None;
    }
    Some(party)
}

/// A conference loses no party. So if only one row has no party and only one former party has no row, they belong together.
fn name_last_party(former: &[&str], parties: &mut [Option<String>]) {
    let mut without_row = former.to_vec();
    let mut unnamed_rows = Vec::new();
    for (row, party) in parties.iter().enumerate() {
        match party {
            Some(party) => without_row.retain(|number| *number != party.as_str()),
            None => unnamed_rows.push(row),
        }
    }
    if without_row.len() == 1 && unnamed_rows.len() == 1 {
        parties[unnamed_rows[0]] = Some(without_row[0].to_owned());
    }
}

/// Names the party in an event's connection. The event's first device is that party too, unless it is withheld.
fn rename_subject(event: &mut EventBody, connection: &str, party: &str) {
    event.for_each_connection_mut(|connection| party.clone_into(&mut connection.device));
    let mut is_subject = true;
    event.for_each_device_mut(|device| {
        let is_unknown = is_subject && *device == DeviceRef::NotKnown;
        is_subject = false;
        if is_unknown || device.as_device() == Some(connection) {
            *device = DeviceRef::device(party);
        }
    });
}
