//! Where real phone systems are stricter than the model. The control port sets all of them with one line, such as
//! `{"op":"habits","monitors_per_phone_max":1}`.

use lyncpin_protocol::csta::{DeviceRef, EventBody, Failure, LocalState, Outcome, Service};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::model::{Applied, Model, state};

/// The deviations from the model that a test has switched on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Habits {
    /// See [`Model::name_trunks`] and [`Model::name_trunks_in_event`].
    pub names_trunks: bool,
    /// An international number has no `+`, but its `typeOfNumber`.
    pub has_types_of_numbers: bool,
    pub monitors_per_phone_max: Option<usize>,
    /// For all phones and links together, as a licence allows.
    pub monitors_max: Option<usize>,
    /// Links whose server refuses every monitor, as an AES does that has returned without its licences.
    pub links_without_licences: Vec<String>,
    /// Links whose server reports every phone as out of service, as a CTIManager does for the phones of another version.
    pub links_without_phones: Vec<String>,
    /// Further connections are closed at once.
    pub connections_max: Option<usize>,
    /// Services that the application has no right to, by name.
    pub forbidden: Vec<String>,
    /// Services that are carried out, and then answered with a failure without a reason.
    pub fails_afterwards: Vec<String>,
    /// As at Avaya's Communication Manager, a held or ringing connection cannot be cleared.
    pub clears_only_active: bool,
    /// Elements that this phone system spells differently: the standard's name, and its own.
    pub spellings: Vec<(String, String)>,
}

impl Habits {
    /// A document as this phone system writes it.
    pub(super) fn written(&self, document: Vec<u8>) -> Vec<u8> {
        if !self.has_types_of_numbers && self.spellings.is_empty() {
            return document;
        }
        let mut text = String::from_utf8_lossy(&document).into_owned();
        for (standard, own) in &self.spellings {
            text = text.replace(standard, own);
        }
        if self.has_types_of_numbers {
            for element in ["deviceIdentifier", "deviceID"] {
                let typed = format!(r#"<{element} typeOfNumber="explicitPublic:international">"#);
                text = text.replace(&format!("<{element}>+"), &typed);
            }
        }
        text.into_bytes()
    }

    /// Carries a service out as this phone system does.
    pub(super) fn apply(&self, model: &mut Model, service: &Service) -> Applied {
        if let Some(failure) = self.refusal(model, service) {
            return Applied { outcome: Outcome::Failed(failure), events: Vec::new(), later: Vec::new() };
        }
        let mut applied = model.apply(service, None);
        if self.fails_afterwards.iter().any(|name| name == service.name()) {
            applied.outcome = Outcome::Failed(Failure::generic());
        }
        applied
    }

    pub(super) fn refusal(&self, model: &Model, service: &Service) -> Option<Failure> {
        if self.forbidden.iter().any(|name| name == service.name()) {
            return Some(Failure::Operation("privilegeViolationSpecifiedDevice".to_owned()));
        }
        if !self.clears_only_active {
            return None;
        }
        let Service::ClearConnection { connection, .. } = service else { return None };
        let call = model.call_with(connection.call.parse().ok()?)?;
        let own = call.find(&model.device_named(&connection.device)?.name)?;
        matches!(own.state, LocalState::Hold | LocalState::Alerting).then(|| state("invalidObjectState"))
    }
}

impl Model {
    /// Names each outside party of a SnapshotCall by its trunk, as an AES does.
    pub fn name_trunks(&self, outcome: &mut Outcome) {
        let Outcome::SnapshotCall { parties, .. } = outcome else { return };
        for party in parties {
            if let Some(trunk) = self.trunk_of(&party.connection.device) {
                party.device = DeviceRef::device(trunk.as_str());
                party.connection.device = trunk;
            }
        }
    }

    /// Names the connection of each outside party by its trunk. An AES has the number only as the calling, called, alerting
    /// or answering device, and as the endpoint in a connection list (DMCC, ConnectionList).
    pub(super) fn name_trunks_in_event(&self, event: &mut EventBody) {
        event.for_each_connection_mut(|connection| {
            if let Some(trunk) = self.trunk_of(&connection.device) {
                connection.device = trunk;
            }
        });
        if let EventBody::NetworkReached { connection, interface: device, .. }
        | EventBody::Held { connection, holding: device, .. }
        | EventBody::Retrieved { connection, retrieving: device, .. }
        | EventBody::ConnectionCleared { connection, releasing: device, .. } = event
            && self.device_named(&connection.device).is_none()
        {
            *device = DeviceRef::device(connection.device.as_str());
        }
    }

    /// `None`: the party is no outside party.
    fn trunk_of(&self, party: &str) -> Option<String> {
        let is_outside = !party.is_empty() && self.device_named(party).is_none();
        is_outside.then(|| format!("T7#{}", fingerprint(party.as_bytes()) % 1_000_000))
    }
}
