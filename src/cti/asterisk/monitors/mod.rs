//! The monitored devices: the calls last reported for each, and when to check them again.

mod device_state;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::Party;
use lyncpin_core::session::call::CALLS_MAX;
use lyncpin_protocol::csta::{DeviceRef, Event, EventBody, LocalState};
use lyncpin_protocol::id::Timestamp;

pub use self::device_state::{Endpoint, FORWARDING, USER};
use super::channel::Channel;
use super::channels::{Change, Channels};
use super::party::is_clarified;
use super::report::{Ending, Endings, events, initiated, only_party};
use super::view::{ANONYMOUS, Leg, Legs, View, view};
use super::{Output, Received};

/// When calls are joined or end, several events arrive within a few milliseconds, in any order. After this
/// time they are reported as one step.
pub const SETTLE_MS: u64 = 30;

/// The state that all CSTA monitors of one device share.
#[derive(Debug, Default)]
struct Monitor {
    xrefs: Vec<String>,
    reported: Legs,
    endings: Endings,
    /// Until then the events of one step are collected.
    collects_until: Option<Timestamp>,
    endpoint: Endpoint,
    /// See [`silent_phones`](super::silent_phones).
    is_silent: bool,
    /// As last reported.
    is_out_of_service: bool,
    /// The last known target of each type of forwarding, empty if it is off.
    targets: BTreeMap<String, String>,
}

/// The monitors of one link, by device and by cross-reference id.
#[derive(Debug, Default)]
pub struct Monitors {
    all: BTreeMap<Arc<str>, Monitor>,
    /// The endpoints of the last connection with monitors. After Asterisk's restart, they spare each monitor most queries.
    former: BTreeMap<Arc<str>, Endpoint>,
    /// Devices by cross-reference id.
    devices: HashMap<Box<str>, Arc<str>>,
    /// The cross-reference ids of the monitors that belong to no session.
    standby: BTreeSet<String>,
    /// When to check which device, even without an event.
    due: BTreeSet<(Timestamp, Arc<str>)>,
    last_xref: u64,
    /// Asterisk stops gracefully.
    is_server_stopping: bool,
}

impl Monitors {
    /// The monitors of a connection end with it. No cross-reference id is used again.
    pub fn clear(&mut self) {
        let Self { all, mut former, last_xref, .. } = std::mem::take(self);
        if !all.is_empty() {
            former = all.into_iter().map(|(device, monitor)| (device, monitor.endpoint)).collect();
            former.retain(|_, endpoint| endpoint.read_at.is_some());
        }
        *self = Self { former, last_xref, ..Self::default() };
    }

    /// Whether a session of this node monitors the device. Only then does this node act on its channels unasked.
    pub fn is_served(&self, device: &str) -> bool {
        let Some(monitor) = self.all.get(device) else { return false };
        monitor.xrefs.iter().any(|xref| !self.standby.contains(xref))
    }

    pub fn set_standby(&mut self, xref: &str, is_standby: bool) {
        if is_standby {
            self.standby.insert(xref.to_owned());
        } else {
            self.standby.remove(xref);
        }
    }

    pub fn start(&mut self, device: &str, endpoint: Endpoint, channels: &Channels, now: Timestamp) -> String {
        self.last_xref += 1;
        let xref = self.last_xref.to_string();
        self.former.remove(device);
        let device: Arc<str> = device.into();
        let monitor = self.all.entry(device.clone()).or_insert_with(|| {
            let mut view = calls_of(&device, &endpoint, channels, now);
            keep_names(&Legs::new(), &mut view.legs);
            if let Some(at) = view.settles_at {
                self.due.insert((at, device.clone()));
            }
            Monitor { reported: view.legs, ..Monitor::default() }
        });
        monitor.endpoint = endpoint;
        monitor.is_out_of_service = !monitor.is_usable(self.is_server_stopping);
        monitor.xrefs.push(xref.clone());
        self.devices.insert(xref.as_str().into(), device);
        xref
    }

    /// Returns whether the monitor existed.
    pub fn stop(&mut self, xref: &str) -> bool {
        self.standby.remove(xref);
        let Some(device) = self.devices.remove(xref) else { return false };
        let Some(monitor) = self.all.get_mut(&device) else { return false };
        monitor.xrefs.retain(|existing| existing != xref);
        if monitor.xrefs.is_empty() {
            self.all.remove(&device);
        }
        true
    }

    /// The calls as last reported to the device's monitors.
    pub fn reported(&self, device: &str) -> Option<&Legs> {
        self.all.get(device).map(|monitor| &monitor.reported)
    }

    /// Records that the device has sent its call to another number.
    pub fn sends(&mut self, device: &str, call: &str, to: &str) {
        if let Some(monitor) = self.all.get_mut(device)
            && monitor.reported.contains_key(call)
        {
            monitor.endings.entry(call.to_owned()).or_default().sent_to = Some(to.into());
        }
    }

    /// Reports a call from the client at once. The client gets its id in the response, so it must also get its
    /// end, however short the call is.
    pub fn initiated(&mut self, channel: &Channel, outputs: &mut Vec<Output>) {
        let Some(device) = channel.device() else { return };
        let Some(monitor) = self.all.get_mut(device) else { return };
        if monitor.reported.len() < CALLS_MAX && !monitor.reported.contains_key(&*channel.call) {
            monitor.reported.insert(channel.call.to_string(), Leg::new(channel, LocalState::Initiated));
            monitor.report(&initiated(&channel.call, device, "makeCall"), outputs);
        }
    }

    pub fn changed(&mut self, channels: &Channels, change: &Change, now: Timestamp, outputs: &mut Vec<Output>) {
        if let Some((channel, cause)) = &change.ended
            && let Some(device) = channel.device()
            && let Some(monitor) = self.all.get_mut(device)
            && monitor.reported.get(&*channel.call).is_some_and(|leg| leg.local == channel.id)
        {
            let ending = monitor.endings.entry(channel.call.to_string()).or_default();
            *ending = Ending { cause: *cause, sent_to: ending.sent_to.take(), at: channel.moved_at };
        }

        for device in &change.devices {
            let Some(monitor) = self.all.get_mut(device) else { continue };
            if monitor.collects_until.is_some() {
                continue;
            }
            if change.is_partial {
                let at = now.after_ms(SETTLE_MS);
                monitor.collects_until = Some(at);
                self.due.insert((at, device.clone()));
            } else {
                self.check(device, channels, now, outputs);
            }
        }
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.first().map(|(at, _)| *at)
    }

    pub fn tick(&mut self, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        while let Some(at) = self.deadline()
            && at <= now
        {
            let Some((_, device)) = self.due.pop_first() else { return };
            let Some(monitor) = self.all.get(&device) else { continue };
            if monitor.collects_until.is_none_or(|until| until <= now) {
                self.check(&device, channels, now, outputs);
            }
        }
    }

    /// Sends the device's monitors the changes since the last report, unless Asterisk is in the middle of a step.
    fn check(&mut self, device: &Arc<str>, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        monitor.collects_until = None;
        let mut view = calls_of(device, &monitor.endpoint, channels, now);
        if let Some(at) = view.settles_at {
            self.due.insert((at, device.clone()));
            return;
        }

        keep_names(&monitor.reported, &mut view.legs);
        if view.legs == monitor.reported {
            return;
        }
        let before = std::mem::replace(&mut monitor.reported, view.legs);
        for event in events(device, channels, &before, &mut monitor.reported, &monitor.endings) {
            monitor.report(&event, outputs);
        }
        monitor.endings.retain(|call, _| monitor.reported.contains_key(call));
        monitor.report_service(device, self.is_server_stopping, outputs);
    }
}

/// The calls that the monitors of a device may show.
fn calls_of(device: &str, endpoint: &Endpoint, channels: &Channels, now: Timestamp) -> View {
    if endpoint.is_lent { View::default() } else { view(channels, device, now) }
}

/// The channels only show the present. A client keeps the names that it was given.
fn keep_names(reported: &Legs, legs: &mut Legs) {
    for (id, leg) in legs {
        let before = reported.get(id);
        if let Some(before) = before {
            keep_names_of(before, leg);
        }
        // The events of the own connection report the caller. An event for another one would look like an answer.
        let is_nameless_caller = leg.call.calling.as_device().is_none()
            && matches!(only_party(leg), Some((ANONYMOUS, _)))
            && before.is_none_or(|before| before.call.parties.is_empty());
        if is_nameless_caller || leg.call.local == LocalState::Alerting {
            leg.call.parties.clear();
            if let Some(caller) = leg.call.calling.as_device() {
                leg.call.parties.insert(caller.to_owned(), LocalState::Connected);
            }
        }
    }
}

/// A party keeps its origin if its channel is replaced. Another mark would look like a transfer.
fn keep_origins(before: &Leg, leg: &mut Leg) {
    for former in before.call.parties.keys() {
        if leg.call.parties.contains_key(former) {
            continue;
        }
        if let Some(name) = name_with_other_mark(former, before, leg)
            && let Some(state) = leg.call.parties.remove(&name)
        {
            leg.call.parties.insert(former.clone(), state);
        }
    }
}

/// A new party of `leg` that differs from `former` only in its origin, and does not clarify it.
fn name_with_other_mark(former: &str, before: &Leg, leg: &Leg) -> Option<String> {
    let was = Party::parse(former, Origin::Caller);
    for name in leg.call.parties.keys() {
        let now = Party::parse(name, Origin::Caller);
        let is_new = !before.call.parties.contains_key(name);
        if is_new && now.device == was.device && !is_clarified(was.origin, now.origin) {
            return Some(name.clone());
        }
    }
    None
}

fn keep_names_of(before: &Leg, leg: &mut Leg) {
    keep_origins(before, leg);

    // The same party keeps its name, also if the dial plan changes its caller ID.
    if let (Some((name, LocalState::Connected | LocalState::Hold)), Some((_, state))) =
        (only_party(before), only_party(leg))
        && name != ANONYMOUS
        && !leg.has_renamed_party
        && leg.remote.len() == 1
        && leg.remote == before.remote
    {
        leg.call.parties = [(name.to_owned(), state)].into();
    }

    // If the caller transfers the call to a phone that still rings, the transferred party is the caller from then on.
    let is_transferred =
        leg.call.local == LocalState::Alerting && !leg.remote.is_empty() && leg.remote != before.remote;
    if !is_transferred && before.call.calling != DeviceRef::NotKnown {
        leg.call.calling.clone_from(&before.call.calling);
    }
    if before.call.called != DeviceRef::NotKnown {
        leg.call.called.clone_from(&before.call.called);
    }
    leg.was_answered |= before.was_answered;
}

impl Monitor {
    fn report(&self, event: &EventBody, outputs: &mut Vec<Output>) {
        for xref in &self.xrefs {
            outputs.push(Output::Received(Received::Event(Event { xref: xref.clone(), body: event.clone() })));
        }
    }
}
