//! Finds the changes that people make to their forwarding and do-not-disturb, for a phone system with further servers.
//!
//! A change is a client's service, or a value that differs after a feature code. Asterisk has no event for its database, so
//! the settings are read when a phone dials a code, and again when that call ends. This needs no monitor. A lamp is no
//! proof: a copy from another server and a restored backup change it too.

use std::collections::BTreeMap;

use lyncpin_config::AstDb;
use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use super::AsteriskDriver;
use super::channel::Channel;
use super::job::{Finish, Job};
use super::plan::device_of;
use crate::{Output, SettingChange};

/// The invoke ids of the readings begin here, far from those of the link.
const FIRST_TICKET: u64 = 1 << 62;
/// The four settings of 100,000 extensions.
const KNOWN_MAX: usize = 400_000;

/// Why a job reads or changes a setting.
#[derive(Debug, Default)]
pub enum MonitorReason {
    #[default]
    Service,
    /// See [`Driver::send_routine`](crate::Driver::send_routine).
    Routine,
    /// The user with this extension has made the change at another server.
    Copy(String),
    /// A feature code has begun, but has not changed anything yet.
    Baseline,
    /// A feature code may have changed it.
    Code,
}

/// The changes at one server.
#[derive(Debug, Default)]
pub struct SettingChanges {
    /// The last value of each setting on this connection, by [`SettingChange::name`]. It is empty if the setting is off.
    known: BTreeMap<String, String>,
    changes: Vec<SettingChange>,
    readings: u64,
}

impl SettingChanges {
    /// A server that returns may have old values, which are no changes.
    pub fn forget_values(&mut self) {
        self.known.clear();
    }

    pub fn take(&mut self) -> Vec<SettingChange> {
        std::mem::take(&mut self.changes)
    }

    /// Notes the values that a successful job has written or read.
    pub fn finished(&mut self, service: &Service, occasion: &MonitorReason, finish: &Finish) {
        let (extension, services) = match finish {
            Finish::Forwarded { extension, .. } => (extension, vec![service.clone()]),
            Finish::ForUser(extension, outcome) => (extension, services_for(service, outcome)),
            Finish::Is(_) | Finish::Monitor(_) => return,
        };
        let is_reading = !service.changes_world();
        if self.known.len() >= KNOWN_MAX {
            self.known.clear();
        }
        for service in services {
            let change = SettingChange { extension: extension.clone(), service };
            let value = value_of(&change.service);
            let known = self.known.entry(change.name()).or_insert_with(|| value.to_owned());
            let is_change = match occasion {
                // It must not hide the effect of a code whose call has not ended yet.
                MonitorReason::Service | MonitorReason::Routine if is_reading => continue,
                MonitorReason::Service | MonitorReason::Routine => true,
                MonitorReason::Copy(_) | MonitorReason::Baseline => false,
                MonitorReason::Code => known.as_str() != value,
            };
            value.clone_into(known);
            if is_change {
                self.changes.push(change);
            }
        }
    }
}

/// The services that set what this outcome shows.
fn services_for(service: &Service, outcome: &Outcome) -> Vec<Service> {
    let device = || device_of(service).to_owned();
    match outcome {
        Outcome::GetDoNotDisturb { on } => vec![Service::SetDoNotDisturb { device: device(), on: *on }],
        Outcome::GetForwarding { list } => Vec::from_iter(list.iter().map(|item| Service::SetForwarding {
            device: device(),
            forwarding_type: item.forwarding_type.clone(),
            activate: item.on,
            to: item.to.clone(),
        })),
        _ => vec![service.clone()],
    }
}

fn value_of(service: &Service) -> &str {
    match service {
        Service::SetForwarding { activate: true, to: Some(to), .. } => to,
        Service::SetDoNotDisturb { on: true, .. } => "YES",
        _ => "",
    }
}

/// The phone of this channel, if it has dialled a feature code.
pub fn dialler_of_code(channel: &Channel) -> Option<String> {
    let device = channel.device()?;
    channel.dialled.as_ref()?.starts_with(['*', '#']).then(|| device.to_string())
}

impl AsteriskDriver {
    /// Reads the settings of a phone whose feature code begins or has ended. FreePBX's codes wait a second before they
    /// store. Another dial plan may be faster than the first reading, so there that is compared too.
    pub(super) fn read_settings(&mut self, device: String, has_ended: bool, now: Timestamp, outputs: &mut Vec<Output>) {
        let is_baseline = !has_ended && (self.link.astdb.is_auto() || self.link.astdb == AstDb::freepbx());
        for service in [Service::GetForwarding { device: device.clone() }, Service::GetDoNotDisturb { device }] {
            let Some(changes) = &mut self.setting_changes else { return };
            changes.readings += 1;
            let invoke_id = InvokeId(FIRST_TICKET + changes.readings);
            let occasion = if is_baseline { MonitorReason::Baseline } else { MonitorReason::Code };
            self.begin(invoke_id, Job::new(service).on(occasion), now, outputs);
        }
    }
}
