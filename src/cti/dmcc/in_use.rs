//! The devices whose ids are in use. The AES keeps every id until it is released, so the others are released.

use std::collections::{HashMap, HashSet};

use lyncpin_proto::csta::{MonitorObject, Outcome, Service};
use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::link::InvokeId;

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
