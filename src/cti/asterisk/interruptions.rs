//! Resumes a call that is on hold only because its user has dialled a code, such as that for a queue's pause.
//!
//! The id of the code's call names the call that it interrupts. So a node that takes over meanwhile resumes it too.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_protocol::csta::ConnectionId;
use lyncpin_protocol::id::Timestamp;

use super::channel::{Channel, ChannelId, Stage};
use super::channels::Channels;
use super::job::Job;
use super::originated::interrupts;
use super::plan::device_of;
use super::{AsteriskDriver, InvokeId, Output};

/// Many phones resume the call by themselves within this time.
const CHECK_AFTER_MS: u64 = 200;

#[derive(Debug, Default)]
pub struct Interruptions {
    /// When to check which call of which device. An entry lasts only while its call is on hold.
    due: BTreeSet<(Timestamp, Arc<str>, ChannelId)>,
    /// The invoke ids of these jobs count down from the last one, which the link never reaches.
    jobs: u64,
}

impl Interruptions {
    pub fn on_hangup(&mut self, ended: &Channel, channels: &Channels, now: Timestamp) {
        if let Some(device) = ended.device()
            && let Some(held) = channels.of_device(device).find(|held| interrupts(&ended.call, &held.call))
        {
            self.due.insert((now.after_ms(CHECK_AFTER_MS), device.clone(), held.call.clone()));
        }
    }

    /// Forgets the calls of these devices that are no longer on hold, because their next hold is the user's own.
    pub fn on_resume(&mut self, devices: &BTreeSet<Arc<str>>, channels: &Channels) {
        self.due.retain(|(_, device, call)| !devices.contains(device) || is_held(channels, device, call));
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.first().map(|(at, ..)| *at)
    }
}

fn is_held(channels: &Channels, device: &str, call: &str) -> bool {
    channels.of_device(device).any(|channel| *channel.call == *call && channels.is_holding(channel))
}

impl AsteriskDriver {
    /// Waits until the phone is free, and this node serves it.
    pub(super) fn resume_interrupted(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        while self.interruptions.deadline().is_some_and(|at| at <= now)
            && let Some((_, device, call)) = self.interruptions.due.pop_first()
        {
            let channels = &self.channels;
            if !is_held(channels, &device, &call) {
                continue;
            }
            let is_in_use = |other: &Channel| {
                let is_active = other.dialled.is_some() || other.stage >= Stage::Up;
                interrupts(&other.call, &call) || (is_active && !channels.is_holding(other))
            };
            if !self.monitors.is_served(&device)
                || channels.of_device(&device).any(is_in_use)
                || self.jobs.values().any(|job| *device_of(&job.service) == *device)
            {
                self.interruptions.due.insert((now.after_ms(CHECK_AFTER_MS), device, call));
                continue;
            }
            self.interruptions.jobs += 1;
            let invoke_id = InvokeId(u64::MAX - self.interruptions.jobs);
            self.begin(invoke_id, Job::resuming(ConnectionId::new(&*call, &*device)), now, outputs);
        }
    }
}
