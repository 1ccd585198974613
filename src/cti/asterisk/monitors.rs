//! The monitored devices: the calls last reported for each, and when to check them again.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use super::channels::{Change, Channels};
use super::report::{Ending, Endings, events};
use super::view::{Legs, legs};
use super::{Output, Received};
use crate::csta::{DeviceRef, Event, EventBody, LocalState};
use crate::id::Moment;

/// When calls are joined or end, several events arrive within a few milliseconds, in any order. After this
/// time they are reported as one step.
const SETTLE_MS: u64 = 30;

#[derive(Debug, Default)]
struct Monitor {
    xrefs: Vec<String>,
    reported: Legs,
    endings: Endings,
    /// Until then the events of one step are collected.
    settles_at: Option<Moment>,
    is_unavailable: bool,
}

#[derive(Debug, Default)]
pub struct Monitors {
    all: BTreeMap<Arc<str>, Monitor>,
    /// Devices by cross-reference id.
    devices: HashMap<Box<str>, Arc<str>>,
    /// When to check which device, even without an event.
    due: BTreeSet<(Moment, Arc<str>)>,
    /// Destinations of calls that are being sent to another number, by channel id.
    sent_to: HashMap<Box<str>, Arc<str>>,
    last_xref: u64,
}

impl Monitors {
    /// The monitors of a connection end with it. No cross-reference id is used again.
    pub fn clear(&mut self) {
        *self = Self { last_xref: self.last_xref, ..Self::default() };
    }

    pub fn has(&self, device: &str) -> bool {
        self.all.contains_key(device)
    }

    pub fn start(&mut self, device: &str, channels: &Channels, now: Moment) -> String {
        self.last_xref += 1;
        let xref = self.last_xref.to_string();
        let device: Arc<str> = device.into();
        let monitor = self.all.entry(device.clone()).or_insert_with(|| {
            let (reported, again_at) = legs(channels, &device, now);
            self.due.extend(again_at.map(|at| (at, device.clone())));
            Monitor { reported, ..Monitor::default() }
        });
        monitor.xrefs.push(xref.clone());
        self.devices.insert(xref.as_str().into(), device);
        xref
    }

    /// Returns whether the monitor existed.
    pub fn stop(&mut self, xref: &str) -> bool {
        let Some(device) = self.devices.remove(xref) else { return false };
        let Some(monitor) = self.all.get_mut(&device) else { return false };
        monitor.xrefs.retain(|own| own != xref);
        if monitor.xrefs.is_empty() {
            self.all.remove(&device);
        }
        true
    }

    /// The calls as last reported to the device's monitors.
    pub fn reported(&self, device: &str) -> Option<&Legs> {
        self.all.get(device).map(|monitor| &monitor.reported)
    }

    /// Records that the channel's call is sent to another number. The channel will end.
    pub fn sends(&mut self, channel: &str, to: &str) {
        self.sent_to.insert(channel.into(), to.into());
    }

    pub fn changed(&mut self, channels: &Channels, change: Change, now: Moment, outputs: &mut Vec<Output>) {
        if let Some((channel, cause)) = change.ended {
            let sent_to = self.sent_to.remove(&*channel.id);
            if let Some(monitor) = channel.device.as_ref().and_then(|device| self.all.get_mut(device)) {
                monitor.endings.insert(channel.call().to_owned(), Ending { cause, sent_to });
            }
        }
        let devices: BTreeSet<Arc<str>> = change.devices.into_iter().collect();
        for device in devices {
            let Some(monitor) = self.all.get_mut(&device) else { continue };
            if change.is_partial && monitor.settles_at.is_none() {
                let at = now.after_ms(SETTLE_MS);
                monitor.settles_at = Some(at);
                self.due.insert((at, device));
            } else if monitor.settles_at.is_none() {
                self.look(&device, channels, now, outputs);
            }
        }
    }

    pub fn deadline(&self) -> Option<Moment> {
        self.due.first().map(|(at, _)| *at)
    }

    pub fn tick(&mut self, channels: &Channels, now: Moment, outputs: &mut Vec<Output>) {
        while self.due.first().is_some_and(|(at, _)| *at <= now) {
            let Some((_, device)) = self.due.pop_first() else { return };
            let is_settling = |monitor: &Monitor| monitor.settles_at.is_some_and(|at| at > now);
            if self.all.get(&device).is_some_and(|monitor| !is_settling(monitor)) {
                self.look(&device, channels, now, outputs);
            }
        }
    }

    /// Sends the device's monitors the changes since the last report.
    fn look(&mut self, device: &Arc<str>, channels: &Channels, now: Moment, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        monitor.settles_at = None;
        let (mut legs, again_at) = legs(channels, device, now);
        self.due.extend(again_at.map(|at| (at, device.clone())));
        keep_ends(&monitor.reported, &mut legs);
        let endings = std::mem::take(&mut monitor.endings);
        if legs == monitor.reported {
            return;
        }
        let before = std::mem::replace(&mut monitor.reported, legs);
        for event in events(device, channels, &before, &mut monitor.reported, &endings) {
            monitor.report(&event, outputs);
        }
    }

    pub fn report(&self, device: &str, event: &EventBody, outputs: &mut Vec<Output>) {
        if let Some(monitor) = self.all.get(device) {
            monitor.report(event, outputs);
        }
    }

    /// `Custom:DND5101` is the do-not-disturb lamp of 5101, `PJSIP/5101` its phone.
    pub fn device_changed(&mut self, device: &str, state: &str, outputs: &mut Vec<Output>) {
        if let Some(device) = device.strip_prefix("Custom:DND") {
            let on = !matches!(state, "NOT_INUSE" | "UNKNOWN" | "INVALID" | "UNAVAILABLE");
            return self.report(device, &EventBody::DoNotDisturb { device: DeviceRef::device(device), on }, outputs);
        }
        if let Some((_, device)) = device.split_once('/') {
            self.is_available(device, state, outputs);
        }
    }

    /// A phone that is not registered is out of service.
    pub fn is_available(&mut self, device: &str, state: &str, outputs: &mut Vec<Output>) {
        let Some(monitor) = self.all.get_mut(device) else { return };
        let is_unavailable = state.eq_ignore_ascii_case("unavailable") || state.eq_ignore_ascii_case("invalid");
        if std::mem::replace(&mut monitor.is_unavailable, is_unavailable) == is_unavailable {
            return;
        }
        let (device, cause) = (DeviceRef::device(device), None);
        let event = match is_unavailable {
            true => EventBody::OutOfService { device, cause },
            false => EventBody::BackInService { device, cause },
        };
        monitor.report(&event, outputs);
    }

    pub fn messages(&self, mailbox: &str, new: &str, outputs: &mut Vec<Output>) {
        let device = mailbox.split('@').next().unwrap_or_default();
        let on = !matches!(new, "" | "0");
        self.report(device, &EventBody::MessageWaiting { device: DeviceRef::device(device), on }, outputs);
    }
}

/// Caller and called device stay the same when others join the call. The channels only show the present parties.
/// If the caller transfers the call to a phone that still rings, the transferred party is the caller from then on.
fn keep_ends(reported: &Legs, legs: &mut Legs) {
    let keep = |before: &DeviceRef, now: &mut DeviceRef| {
        if *before != DeviceRef::NotKnown {
            now.clone_from(before);
        }
    };
    for (id, leg) in legs {
        if let Some(before) = reported.get(id) {
            let is_there = |caller: &DeviceRef| caller.as_device().is_none_or(|one| leg.call.parties.contains_key(one));
            let is_transferred = leg.call.local == LocalState::Alerting
                && leg.call.calling.as_device().is_some()
                && !is_there(&before.call.calling);
            if !is_transferred {
                keep(&before.call.calling, &mut leg.call.calling);
            }
            keep(&before.call.called, &mut leg.call.called);
            leg.was_answered |= before.was_answered;
        }
    }
}

impl Monitor {
    fn report(&self, event: &EventBody, outputs: &mut Vec<Output>) {
        let of = |xref: &String| Output::Received(Received::Event(Event { xref: xref.clone(), body: event.clone() }));
        outputs.extend(self.xrefs.iter().map(of));
    }
}
