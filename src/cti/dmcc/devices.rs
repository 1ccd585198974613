//! The device ids of the AES, and their extensions.

use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};

use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{DeviceRef, EventBody, MonitorObject, Outcome, RedirectionRef, Service};
use lyncpin_protocol::id::Timestamp;

/// Limit of stored pairs. The oldest that the session does not hold is dropped for the next.
pub(super) const DEVICES_MAX: usize = 65_536;
/// The elements of services whose text is a device id.
const DEVICE_ELEMENTS: [&str; 10] = [
    "deviceID",
    "deviceObject",
    "device",
    "callingDevice",
    "calledDirectoryNumber",
    "consultedDevice",
    "transferredTo",
    "newDestination",
    "deviceToJoin",
    "snapshotObject",
];
const DEVICE_ATTRIBUTES: &[u8] = br#" typeOfNumber="other" mediaClass="notKnown""#;

/// Extension ↔ opaque id, both ways.
#[derive(Debug, Default)]
pub(super) struct Devices {
    opaque: HashMap<String, String>,
    plain: HashMap<String, String>,
    age: VecDeque<String>,
    requested: HashSet<String>,
    /// The devices whose ids the session has requested and not released.
    held: BTreeSet<String>,
}

impl Devices {
    pub(super) fn forget_query(&mut self, device: &str) {
        self.requested.remove(device);
    }

    /// Returns whether to send the query; `false` while one is open.
    pub(super) fn begin_query(&mut self, device: &str) -> bool {
        self.requested.insert(device.to_owned())
    }

    /// The AES has given the session this id.
    pub(super) fn named(&mut self, device: &str, opaque: &str) {
        self.requested.remove(device);
        self.held.insert(device.to_owned());
        self.store(device, opaque);
    }

    fn store(&mut self, device: &str, opaque: &str) {
        if let Some(old) = self.opaque.insert(device.to_owned(), opaque.to_owned()) {
            self.plain.remove(&old);
        } else {
            self.age.push_back(device.to_owned());
        }
        self.plain.insert(opaque.to_owned(), device.to_owned());
        if self.age.len() <= DEVICES_MAX {
            return;
        }
        let oldest_unheld = self.age.iter().position(|device| !self.held.contains(device));
        self.age.rotate_left(oldest_unheld.unwrap_or(0));
        if let Some(oldest) = self.age.pop_front()
            && let Some(opaque) = self.opaque.remove(&oldest)
        {
            self.plain.remove(&opaque);
            self.held.remove(&oldest);
        }
    }

    /// Gives up at most `count_max` ids of devices that are not in use, and returns them. Calls may still name them.
    pub(super) fn release(&mut self, in_use: &HashSet<&str>, count_max: usize) -> Vec<String> {
        let unused = self.held.iter().filter(|device| !in_use.contains(device.as_str()));
        let unused: Vec<String> = unused.take(count_max).cloned().collect();
        let mut ids = Vec::new();
        for device in &unused {
            self.held.remove(device);
            ids.extend(self.opaque.get(device).cloned());
        }
        ids
    }

    /// The devices of a service that have no id yet, each once. For a connection, the id in an event is enough.
    pub(super) fn unnamed(&self, service: &Service) -> Vec<String> {
        let mut unnamed: Vec<String> = Vec::new();
        let mut note = |device: &str, has_id: bool| {
            if !device.is_empty() && !has_id && !unnamed.iter().any(|existing| existing == device) {
                unnamed.push(device.to_owned());
            }
        };
        let mut service = service.clone();
        service.for_each_device_mut(|device| note(device, self.held.contains(device)));
        service.for_each_connection_mut(|at| note(&at.device, self.opaque.contains_key(&at.device)));
        unnamed
    }

    /// Extension → opaque id.
    pub(super) fn hide(&self, device: &mut String) {
        if let Some(opaque) = self.opaque.get(device.as_str()) {
            device.clone_from(opaque);
        }
    }

    /// Opaque id → extension. An id that we never requested names another party and begins with its number,
    /// up to a colon. It is stored, because services may name that party's connection.
    fn show(&mut self, device: &mut String) {
        if let Some(plain) = self.plain.get(device.as_str()) {
            return device.clone_from(plain);
        }
        let name = device.split(':').next().unwrap_or_default().to_owned();
        // A bare number is no id.
        let is_id = name != *device || !is_number(&name);
        if is_id && !name.is_empty() && !self.opaque.contains_key(&name) {
            self.store(&name, device);
        }
        *device = name;
    }

    /// Whether the name can be shown as a number. Only a connection keeps a dynamic id, such as the trunk `T43#1`.
    fn is_shown(&self, name: &str) -> bool {
        is_number(name) || self.held.contains(name)
    }

    fn show_device(&mut self, device: &mut DeviceRef) {
        if let DeviceRef::Device(name) = device {
            self.show(name);
            if !self.is_shown(name) {
                *device = DeviceRef::NotKnown;
            }
        }
    }

    pub(super) fn show_outcome(&mut self, outcome: &mut Outcome) {
        outcome.for_each_connection_mut(|connection| self.show(&mut connection.device));
        outcome.for_each_device_mut(|device| self.show_device(device));
        outcome.for_each_device_text_mut(|device| self.show(device));
    }

    pub(super) fn show_event(&mut self, event: &mut EventBody) {
        event.for_each_connection_mut(|connection| self.show(&mut connection.device));
        event.for_each_device_mut(|device| self.show_device(device));
        event.for_each_device_text_mut(|device| self.show(device));
        if let EventBody::Delivered { last_redirection, .. }
        | EventBody::Offered { last_redirection, .. }
        | EventBody::Established { last_redirection, .. }
        | EventBody::Diverted { last_redirection, .. }
        | EventBody::Queued { last_redirection, .. }
        | EventBody::Failed { last_redirection, .. } = event
            && matches!(last_redirection, RedirectionRef::NumberDialed(name) if !self.is_shown(name))
        {
            *last_redirection = RedirectionRef::NotKnown;
        }
    }
}

/// A switch writes `#####` or `*****` instead of a number that it does not have.
fn is_number(name: &str) -> bool {
    // The type of number follows as a parameter.
    let name = name.split(';').next().unwrap_or_default();
    name.bytes().any(|byte| byte.is_ascii_digit()) && name.bytes().all(|byte| b"0123456789+*#".contains(&byte))
}

/// Adds the attributes that an AES requires on device ids. Escaped text contains no `<`, so each `<` starts a tag.
pub(super) fn with_attributes(document: &[u8]) -> Vec<u8> {
    let mut written = Vec::with_capacity(document.len() + 128);
    let mut rest = document;
    while let Some(start) = rest.iter().position(|byte| *byte == b'<') {
        let (before, tag) = rest.split_at(start);
        let Some(end) = tag.iter().position(|byte| *byte == b'>') else { break };
        written.extend_from_slice(before);
        let has_text = tag.get(end + 1).is_some_and(|byte| *byte != b'<');
        let name = &tag[1..end];
        written.extend_from_slice(&tag[..end]);
        if has_text && DEVICE_ELEMENTS.iter().any(|element| element.as_bytes() == name) {
            written.extend_from_slice(DEVICE_ATTRIBUTES);
        }
        rest = &tag[end..];
    }
    written.extend_from_slice(rest);
    written
}

// The devices whose ids are in use. The AES keeps every id until it is released, so the others are released.

/// Delay of the release, so that the services of one sign-in or one call need one id.
const RELEASE_AFTER_MS: u64 = 5_000;

/// The open services and the monitors, each with the devices whose ids it needs.
#[derive(Debug, Default)]
pub(super) struct InUse {
    services: HashMap<InvokeId, Open>,
    /// By cross-reference id.
    monitors: HashMap<String, String>,
    release_at: Option<Timestamp>,
}

/// A service that the AES has not answered yet.
#[derive(Debug)]
struct Open {
    devices: Vec<String>,
    starts_monitor: bool,
}

impl InUse {
    pub(super) fn sent(&mut self, invoke_id: InvokeId, service: &Service) {
        let mut devices = Vec::new();
        service.clone().for_each_device_mut(|device| devices.push(std::mem::take(device)));
        if let Service::MonitorStop { xref } = service {
            devices.extend(self.monitors.remove(xref));
        }
        let starts_monitor = matches!(service, Service::MonitorStart { object: MonitorObject::Device(_), .. });
        if !devices.is_empty() {
            self.services.insert(invoke_id, Open { devices, starts_monitor });
        }
    }

    /// `outcome` is `None` if the service was given up.
    pub(super) fn ended(&mut self, invoke_id: InvokeId, outcome: Option<&Outcome>, now: Timestamp) {
        let Some(mut open) = self.services.remove(&invoke_id) else { return };
        match (outcome, open.devices.pop()) {
            (Some(Outcome::MonitorStart { xref, .. }), Some(device)) if open.starts_monitor => {
                self.monitors.insert(xref.clone(), device);
            }
            _ => self.release_later(now),
        }
    }

    /// The AES has ended a monitor.
    pub(super) fn monitor_stopped(&mut self, xref: &str, now: Timestamp) {
        self.monitors.remove(xref);
        self.release_later(now);
    }

    pub(super) fn release_later(&mut self, now: Timestamp) {
        self.release_at.get_or_insert(now.after_ms(RELEASE_AFTER_MS));
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.release_at
    }

    /// If it is time to release ids: the devices that keep theirs.
    pub(super) fn due(&mut self, now: Timestamp) -> Option<HashSet<&str>> {
        self.release_at.take_if(|at| *at <= now)?;
        let of_services = self.services.values().flat_map(|open| &open.devices);
        Some(self.monitors.values().chain(of_services).map(String::as_str).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn device_ids_get_their_attributes_and_nothing_else_does() {
        let document =
            b"<HoldCall><callToBeHeld><callID>1</callID><deviceID>5101:CM</deviceID></callToBeHeld></HoldCall>";
        let expected = "<HoldCall><callToBeHeld><callID>1</callID>\
            <deviceID typeOfNumber=\"other\" mediaClass=\"notKnown\">5101:CM</deviceID></callToBeHeld></HoldCall>";
        assert_eq!(String::from_utf8(with_attributes(document)).unwrap(), expected);
        for same in ["<snapshotObject><callID>1</callID></snapshotObject>", "no tag", "<broken", "<", "", "<device/>"] {
            assert_eq!(String::from_utf8(with_attributes(same.as_bytes())).unwrap(), same);
        }
    }

    #[test]
    fn the_other_party_is_shown_by_its_number_and_found_again() {
        let mut devices = Devices::default();
        let mut device = "5102:CM1:10.0.0.1:0".to_owned();
        devices.show(&mut device);
        assert_eq!(device, "5102");
        devices.hide(&mut device);
        assert_eq!(device, "5102:CM1:10.0.0.1:0");
    }

    #[test]
    fn a_party_without_a_number_is_not_known_and_its_connection_is_found_again() {
        for id in ["T43#1:CM1::0", "T43#1", "#####:CM1::0", "Anonymous:CM1::0"] {
            let (mut devices, mut party, mut connection) = (Devices::default(), DeviceRef::device(id), id.to_owned());
            devices.show(&mut connection);
            devices.show_device(&mut party);
            let clear =
                Service::ClearCall { call: lyncpin_protocol::csta::ConnectionId::new("1", connection.as_str()) };
            assert_eq!((party, devices.unnamed(&clear)), (DeviceRef::NotKnown, vec![]), "{id}");
            devices.hide(&mut connection);
            assert_eq!(connection, id);
        }
    }

    #[test]
    fn a_number_keeps_its_type() {
        for number in ["+43155501234", "30555012;phone-context=national"] {
            let (mut devices, mut party) = (Devices::default(), DeviceRef::device(number));
            devices.show_device(&mut party);
            assert_eq!((party, devices.opaque.len()), (DeviceRef::device(number), 0));
        }
    }

    #[test]
    fn callers_do_not_displace_an_id_that_is_held() {
        let mut devices = Devices::default();
        devices.named("5101", "5101:CM");
        (0..=DEVICES_MAX).for_each(|number| devices.show(&mut format!("9{number}:CM")));
        assert_eq!((devices.opaque.len(), devices.opaque.contains_key("5101")), (DEVICES_MAX, true));
    }

    #[test]
    fn the_map_is_bounded_and_drops_the_oldest() {
        let mut devices = Devices::default();
        for number in 0..=DEVICES_MAX {
            devices.named(&number.to_string(), &format!("{number}:CM"));
        }
        assert_eq!(
            (devices.opaque.len(), devices.plain.len(), devices.age.len()),
            (DEVICES_MAX, DEVICES_MAX, DEVICES_MAX)
        );
        assert!(!devices.opaque.contains_key("0"));
    }
}
