//! The calls of the simulated PBX as interactions in a user's queue.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{ConnectionListItem, DeviceRef, LocalState, Outcome};
use serde_json::Value;

use crate::pbx::{Call, Connection, PartyKind, SharedPbx};

pub type Attributes = BTreeMap<String, String>;

/// One interaction of a user.
#[derive(Clone, Debug, PartialEq)]
pub struct Interaction {
    pub id: String,
    /// The call in the PBX.
    pub call: u64,
    /// If it is another party of a conference: that party, and the id of the user's own interaction.
    pub remote: Option<String>,
    pub parent: Option<String>,
    pub state: LocalState,
    pub attributes: Attributes,
}

/// Facts about calls that the simulated PBX does not store.
#[derive(Default)]
pub struct Interactions {
    /// An interaction keeps its id when its party moves to another call.
    ids: BTreeMap<(u64, String), String>,
    /// A blind transfer moves the interaction itself to another queue (Interaction Designer, "Blind Transfer").
    /// These are their ids, by the new call in the PBX.
    transferred: BTreeMap<u64, String>,
    /// Attributes travel with these interactions (Interaction Attributes Technical Reference, "About Objects and
    /// Attributes").
    carried: BTreeMap<u64, Attributes>,
    /// The user who has made each conference.
    makers: BTreeMap<u64, String>,
    /// Attributes set by applications, by call and user.
    set: BTreeMap<(u64, String), Attributes>,
}

impl Interactions {
    fn id(&self, call: u64, party: &str) -> String {
        let kept = self.ids.get(&(call, party.to_owned())).or(self.transferred.get(&call));
        kept.cloned().unwrap_or_else(|| call.to_string())
    }

    fn custom_attributes(&self, call: u64, user: &str) -> Attributes {
        let mut attributes = self.carried.get(&call).cloned().unwrap_or_default();
        attributes.extend(self.set.get(&(call, user.to_owned())).cloned().unwrap_or_default());
        attributes
    }

    /// Keeps the ids of the interactions that a user's transfer or conference has moved.
    pub fn follow(&mut self, user: &str, outcome: &Outcome) {
        match outcome {
            Outcome::TransferCall { connections, .. } => self.moved(connections),
            Outcome::SingleStepTransferCall { transferred, connections } => {
                self.moved(connections);
                if let Some(old) = connections.iter().find_map(|row| row.old.as_ref()) {
                    let (from, to) = (old.call.parse().unwrap_or(0), transferred.call.parse().unwrap_or(0));
                    let (id, mut attributes) = (self.id(from, user), self.custom_attributes(from, user));
                    attributes.remove("Eic_ConsultingCallId");
                    self.transferred.insert(to, id);
                    self.carried.insert(to, attributes);
                }
            }
            Outcome::ConferenceCall { conference, connections } => {
                self.moved(connections);
                self.has_made_conference(conference.call.parse().unwrap_or(0), user, None);
            }
            _ => {}
        }
    }

    /// The parties in these rows have moved to another call.
    pub fn moved(&mut self, rows: &[ConnectionListItem]) {
        for row in rows {
            let (Some(new), Some(old)) = (&row.new, &row.old) else { continue };
            if let (Ok(to), Ok(from)) = (new.call.parse(), old.call.parse()) {
                let id = self.id(from, &new.device);
                self.ids.insert((to, new.device.clone()), id);
            }
        }
    }

    /// The user's former interactions are those of the other parties now, so the user gets a new one.
    pub fn has_made_conference(&mut self, call: u64, user: &str, conference_id: Option<&str>) {
        self.ids.insert((call, user.to_owned()), conference_id.map_or_else(|| format!("8{call}"), str::to_owned));
        self.makers.insert(call, user.to_owned());
    }

    pub fn set(&mut self, call: u64, user: &str, attributes: &Value) {
        let given = attributes.as_object().into_iter().flatten();
        let given = given.filter_map(|(name, value)| Some((name.clone(), value.as_str()?.to_owned())));
        self.set.entry((call, user.to_owned())).or_default().extend(given);
    }

    /// Whether all calls that have had this interaction are over.
    pub fn is_disconnected(&self, pbx: &SharedPbx, id: &str) -> bool {
        let has_moved = self.ids.iter().any(|((call, _), kept)| kept == id && pbx.has_call(*call));
        let is_transferred = self.transferred.iter().any(|(call, kept)| kept == id && pbx.has_call(*call));
        !(has_moved || is_transferred || id.parse().is_ok_and(|call| pbx.has_call(call)))
    }

    /// The interactions of the phone's user.
    pub fn at_device(&self, pbx: &SharedPbx, device: &str) -> Vec<Interaction> {
        pbx.calls_of(device).unwrap_or_default().iter().flat_map(|call| self.of_call(call, device)).collect()
    }

    fn of_call(&self, call: &Call, device: &str) -> Vec<Interaction> {
        let Some(local_connection) = call.find(device) else { return Vec::new() };
        let others: Vec<&Connection> = call.others(device).collect();
        let id = self.id(call.id, device);
        let Some(maker) = self.makers.get(&call.id) else {
            return vec![self.one(call, local_connection, others.first().copied(), id)];
        };
        // Each party of a conference sees its own interaction, and those of the others as its children.
        let child = |other: &&Connection| {
            let name = &other.party.name;
            let child = if maker == device { self.id(call.id, name) } else { format!("7{name}") };
            let one =
                self.one(call, &Connection { state: other.state, ..local_connection.clone() }, Some(other), child);
            Interaction { remote: Some(name.to_string()), parent: Some(id.clone()), ..one }
        };
        let mut all: Vec<Interaction> = others.iter().map(child).collect();
        all.push(self.one(call, local_connection, None, id));
        for one in &mut all {
            one.attributes.insert("Eic_ConferenceId".into(), format!("9{}", call.id));
        }
        all
    }

    fn one(&self, call: &Call, local_connection: &Connection, other: Option<&Connection>, id: String) -> Interaction {
        let state = match (local_connection.state, other.map(|other| other.state)) {
            (_, Some(LocalState::Fail)) => "E",
            (LocalState::Initiated, _) => "S",
            (LocalState::Alerting, _) => "A",
            (LocalState::Hold, _) => "H",
            (LocalState::Connected, Some(LocalState::Alerting)) => "R",
            (LocalState::Connected, _) => "C",
            _ => "I",
        };
        let device = local_connection.party.name.to_string();
        let is_outgoing = call.calling.as_device() == Some(&*device);
        let remote = match other.map(|other| other.party.shown()) {
            Some(DeviceRef::Device(name)) => name,
            _ => String::new(),
        };
        // A colleague whose call was transferred has another interaction than the receiver.
        let mut attributes = if is_outgoing {
            self.set.get(&(call.id, device)).cloned().unwrap_or_default()
        } else {
            self.custom_attributes(call.id, &device)
        };
        // The direction is that of the whole system (Data Dictionary, "Call Detail View"), so a blind transfer keeps it.
        let is_other_called = other.is_some_and(|other| other.alert != 0);
        let is_outbound = is_outgoing || (is_other_called && self.transferred.contains_key(&call.id));
        let is_external = other.is_some_and(|other| other.party.kind != PartyKind::Device);
        for (name, value) in [
            ("Eic_State", state),
            ("Eic_ObjectType", "Call"),
            ("Eic_CallDirection", if is_outbound { "O" } else { "I" }),
            ("Eic_CallType", if is_external { "E" } else { "I" }),
            ("Eic_RemoteAddress", &remote),
        ] {
            attributes.insert(name.to_owned(), value.to_owned());
        }
        Interaction { id, call: call.id, remote: None, parent: None, state: local_connection.state, attributes }
    }
}
