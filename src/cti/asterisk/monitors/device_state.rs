//! The state of a monitored device besides its calls: registration, do-not-disturb, forwarding, messages.

use std::sync::Arc;

use lyncpin_config::AstDb;
use lyncpin_protocol::csta::{DeviceRef, EventBody, FORWARDING_TYPES, ForwardItem};
use lyncpin_protocol::id::Timestamp;

use super::{Monitor, Monitors};
use crate::Output;
use crate::asterisk::actions::read_database;
use crate::asterisk::channel::Channel;
use crate::asterisk::channels::Channels;
use crate::asterisk::plan::logged_in_user;
use crate::asterisk::watch::query;

/// Prefix of the ActionIDs that read a device's forwarding after its lamp has changed.
pub const FORWARDING: &str = "forwarding";
/// Prefix of the ActionIDs that read the user who is logged in at a device.
pub const USER: &str = "user";
/// For this long after a monitor's start, routine work uses its [`Endpoint`] instead of reading the same again.
const RECENT_MS: u64 = 120_000;

/// The facts that a monitor needs about its PJSIP endpoint.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Endpoint {
    /// `None`: Asterisk was shutting down, and has answered no query about it.
    pub read_at: Option<Timestamp>,
    /// The configuration is that of the link's last connection, until the first routine reading of the phone's settings.
    pub is_former: bool,
    pub caller_id: String,
    /// The extension of its user, under which the dial plan keeps forwarding and do-not-disturb.
    pub extension: Option<String>,
    /// In FreePBX's device-and-user mode, the user who must be logged in there.
    pub expected_user: Option<String>,
    pub families: AstDb,
    /// Each with its voicemail context.
    pub mailboxes: Vec<String>,
    pub is_unavailable: bool,
    /// The expected user is not logged in there, so its calls are not reported.
    pub is_lent: bool,
}

impl Endpoint {
    /// Whether a device state means that no phone is registered.
    pub fn is_unavailable(state: &str) -> bool {
        state.eq_ignore_ascii_case("unavailable") || state.eq_ignore_ascii_case("invalid")
    }

    /// Whether this logged-in user is not the expected one.
    pub fn is_lent_to(&self, user: &str) -> bool {
        !user.is_empty() && self.expected_user.as_deref().is_some_and(|expected| expected != user)
    }
}

impl Monitors {
    /// Handles `DeviceStateChange`. `Custom:DND5101` and `Custom:CF5101` are lamps of the user 5101, `Custom:DEVDND7`
    /// is a lamp of the device 7, and `PJSIP/7` is its phone.
    pub fn device_changed(&mut self, name: &str, state: &str, outputs: &mut Vec<Output>) {
        if let Some(extension) = name.strip_prefix("Custom:DND") {
            let on = !matches!(state, "NOT_INUSE" | "UNKNOWN" | "INVALID" | "UNAVAILABLE");
            for (device, monitor) in self.of_user(extension) {
                monitor.report(&EventBody::DoNotDisturb { device: DeviceRef::device(&**device), on }, outputs);
            }
        } else if let Some(extension) = name.strip_prefix("Custom:CF") {
            for (device, Monitor { endpoint, .. }) in self.of_user(extension) {
                let family = &endpoint.families.always;
                if !family.is_empty() {
                    outputs.push(query(read_database(family, extension), FORWARDING, device));
                }
            }
        } else if let Some(device) = name.strip_prefix("PJSIP/")
            && let Some(monitor) = self.all.get_mut(device)
        {
            monitor.endpoint.is_unavailable = Endpoint::is_unavailable(state);
            monitor.report_service(device, self.is_server_stopping, outputs);
        }
    }

    /// The endpoint of a device whose monitor has just read it.
    pub fn recent_endpoint(&self, device: &str, now: Timestamp) -> Option<&Endpoint> {
        let endpoint = &self.all.get(device)?.endpoint;
        (!endpoint.is_former && now < endpoint.read_at?.after_ms(RECENT_MS)).then_some(endpoint)
    }

    /// The endpoint as the last connection has read it, if this one has not monitored the device yet.
    pub fn former_endpoint(&self, device: &str) -> Option<&Endpoint> {
        self.former.get(device)
    }

    pub fn has_former_configuration(&self, device: &str) -> bool {
        self.all.get(device).is_some_and(|monitor| monitor.endpoint.is_former)
    }

    /// Keeps the state of the endpoint, which events have kept current.
    pub fn set_configuration(
        &mut self,
        device: &str,
        configuration: Endpoint,
        channels: &Channels,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        let Endpoint { is_unavailable, is_lent: was_lent, .. } = monitor.endpoint;
        monitor.endpoint = Endpoint { is_unavailable, ..configuration };
        if monitor.endpoint.is_lent != was_lent {
            monitor.report_service(device, self.is_server_stopping, outputs);
            self.check(&device.into(), channels, now, outputs);
        }
    }

    pub fn is_server_stopping(&self) -> bool {
        self.is_server_stopping
    }

    /// If the stop is aborted, the monitors that began during it end, so that the next ones read their endpoints.
    pub fn set_server_stopping(&mut self, is_stopping: bool, outputs: &mut Vec<Output>) {
        self.is_server_stopping = is_stopping;
        let mut ended = Vec::new();
        for (device, monitor) in &mut self.all {
            if monitor.endpoint.read_at.is_none() && !is_stopping {
                monitor.report(&EventBody::MonitorStopped, outputs);
                ended.extend(monitor.xrefs.iter().cloned());
            } else {
                monitor.report_service(device, is_stopping, outputs);
            }
        }
        for xref in ended {
            self.stop(&xref);
        }
    }

    pub fn is_silent(&self, device: &str) -> bool {
        self.all.get(device).is_some_and(|monitor| monitor.is_silent)
    }

    /// Returns whether the device is monitored.
    pub fn set_silent(&mut self, device: &str, is_silent: bool, outputs: &mut Vec<Output>) -> bool {
        let Some(monitor) = self.all.get_mut(device) else { return false };
        monitor.is_silent = is_silent;
        monitor.report_service(device, self.is_server_stopping, outputs);
        true
    }

    /// The call of a feature code has ended. It can change a forwarding without changing a lamp.
    pub fn query_targets(&self, channel: &Channel, outputs: &mut Vec<Output>) {
        let Some(device) = channel.device() else { return };
        let Some(Monitor { endpoint, .. }) = self.all.get(device) else { return };
        let Some(extension) = &endpoint.extension else { return };
        let AstDb { always, busy, no_answer, .. } = &endpoint.families;
        for (forwarding_type, family) in FORWARDING_TYPES.iter().zip([always, busy, no_answer]) {
            if !family.is_empty() {
                outputs.push(query(read_database(family, extension), forwarding_type, device));
            }
        }
    }

    /// Reports an answer to [`Self::query_targets`] if it differs from the known target.
    pub fn compare_target(&mut self, device: &str, forwarding_type: &str, to: &str, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.all.get(device) else { return };
        if monitor.targets.get(forwarding_type).map_or("", String::as_str) != to {
            self.forwards(device, forwarding_type, to, outputs);
        }
    }

    /// A client has read these forwardings. A lamp reports the end of the first type, but of no other one.
    pub fn note_targets(&mut self, device: &str, list: &[ForwardItem]) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        for item in list {
            if let Some(to) = &item.to
                && item.forwarding_type != FORWARDING_TYPES[0]
            {
                monitor.targets.insert(item.forwarding_type.clone(), to.clone());
            }
        }
    }

    /// No event reports a log-in at a phone. A user logs in with a call, so this is asked when one begins or ends.
    pub fn query_user(&self, device: &str) -> Option<Output> {
        self.all.get(device)?.endpoint.expected_user.as_ref()?;
        Some(query(logged_in_user(device), USER, device))
    }

    pub fn logged_in(
        &mut self,
        device: &str,
        user: &str,
        channels: &Channels,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        let is_lent = monitor.endpoint.is_lent_to(user);
        if is_lent != monitor.endpoint.is_lent {
            monitor.endpoint.is_lent = is_lent;
            monitor.report_service(device, self.is_server_stopping, outputs);
            self.check(&device.into(), channels, now, outputs);
        }
    }

    fn of_user(&self, extension: &str) -> impl Iterator<Item = (&Arc<str>, &Monitor)> {
        self.all.iter().filter(move |(_, monitor)| monitor.endpoint.extension.as_deref() == Some(extension))
    }

    /// In FreePBX's device-and-user mode, a device changes its user.
    pub fn set_extension(&mut self, device: &str, extension: String) {
        if let Some(monitor) = self.all.get_mut(device) {
            monitor.endpoint.extension = Some(extension);
        }
    }

    /// Reports a forwarding, which is off if `to` is empty. The service and the lamp that it changes give one event.
    pub fn forwards(&mut self, device: &str, forwarding_type: &str, to: &str, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        let former = monitor.targets.insert(forwarding_type.to_owned(), to.to_owned());
        if forwarding_type == FORWARDING_TYPES[0] && former.as_deref() == Some(to) {
            return;
        }
        let (device, forwarding_type) = (DeviceRef::device(device), forwarding_type.to_owned());
        let to = Some(to.to_owned()).filter(|to| !to.is_empty());
        monitor.report(&EventBody::Forwarding { device, forwarding_type, on: to.is_some(), to }, outputs);
    }

    /// Handles `MessageWaiting`.
    pub fn messages(&self, mailbox: &str, new: &str, outputs: &mut Vec<Output>) {
        let on = !matches!(new, "" | "0");
        for (device, monitor) in &self.all {
            if monitor.endpoint.mailboxes.iter().any(|candidate| candidate == mailbox) {
                monitor.report(&EventBody::MessageWaiting { device: DeviceRef::device(&**device), on }, outputs);
            }
        }
    }

    /// The event for a new monitor of a phone that is out of service.
    pub fn first_event(&self, device: &str) -> Option<EventBody> {
        self.all.get(device).filter(|monitor| monitor.is_out_of_service).map(|_| service_event(device, true))
    }
}

impl Monitor {
    /// A silent phone, and one at a server that stops, stay until the end of their last call is reported.
    pub(super) fn is_usable(&self, is_server_stopping: bool) -> bool {
        let is_dismissed = (self.is_silent || is_server_stopping) && self.reported.is_empty();
        !(self.endpoint.is_unavailable || self.endpoint.is_lent || is_dismissed)
    }

    /// Reports if the phone has gone out of service, or has come back.
    pub(super) fn report_service(&mut self, device: &str, is_server_stopping: bool, outputs: &mut Vec<Output>) {
        let is_out_of_service = !self.is_usable(is_server_stopping);
        if std::mem::replace(&mut self.is_out_of_service, is_out_of_service) != is_out_of_service {
            self.report(&service_event(device, is_out_of_service), outputs);
        }
    }
}

fn service_event(device: &str, is_unavailable: bool) -> EventBody {
    let (device, cause) = (DeviceRef::device(device), None);
    if is_unavailable { EventBody::OutOfService { device, cause } } else { EventBody::BackInService { device, cause } }
}
