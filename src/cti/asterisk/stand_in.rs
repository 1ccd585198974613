//! The Local pair on which the dial plan of a call from the client runs, in place of the phone's channel.
//!
//! ```text
//! phone ═ Local;1 ─ Local;2 → called party       Local;2 stands in for the phone, and has the call record
//! ```
//!
//! Asterisk does not know that the two belong together. So after a transfer with the phone's own key the pair remains,
//! and a call that it has parked returns to its name.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;

use super::actions::set_on;
use super::block::{Action, Block};
use super::channel::Channel;
use super::channels::Channels;
use super::dial_plan::{CONTEXT, extension};
use super::originated::Purpose;

/// The extension for the phone's channel. An answered phone plays no tones by itself.
pub const CALL: &str = "call";
const CALL_STEPS: [(&str, &str); 7] = [
    (
        "MSet",
        "_LYNCPIN_NUMBER=${LYNCPIN_DIALLED},_LYNCPIN_LANGUAGE=${CHANNEL(language)},\
         _LYNCPIN_LOT=${CHANNEL(parkinglot)},_TRANSFER_CONTEXT=${TRANSFER_CONTEXT}",
    ),
    // Without `o`, a phone to which the call is transferred would show the name of this extension as its caller.
    ("Dial", "Local/${LYNCPIN_DEVICE}@lyncpin/nm,,o(${LYNCPIN_DIALLED})"),
    ("GotoIf", r#"$["${DIALSTATUS}" = "BUSY"]?6"#),
    ("GotoIf", r#"$["${DIALSTATUS}" = "CONGESTION"]?7"#),
    ("Hangup", ""),
    ("Busy", "3"),
    ("Congestion", "3"),
];
/// The extension for the Local channel, which is named after the device. It takes over the settings that `Dial` does
/// not pass on. Its last step rings the phone for a parked call that returns.
const STAND_IN_STEPS: [(&str, &str); 4] = [
    ("GotoIf", r#"$["${LYNCPIN_NUMBER}" = ""]?4"#),
    (
        "MSet",
        "CHANNEL(language)=${LYNCPIN_LANGUAGE},CHANNEL(parkinglot)=${LYNCPIN_LOT},CALLERID(dnid)=${LYNCPIN_NUMBER}",
    ),
    ("Goto", "${LYNCPIN_CONTEXT},${LYNCPIN_NUMBER},1"),
    ("Dial", "PJSIP/${EXTEN}"),
];

/// After an ordinary hang-up, the pair ends within this time.
const ENDS_WITHIN_MS: u64 = 500;
/// How long before a parked call returns its extension is written. Asterisk reports the time in whole seconds.
const BEFORE_RETURN_MS: u64 = 2_000;
const DUTIES_MAX: usize = 10_000;

/// Writes the extensions for a call of this device.
pub fn extensions(device: &str) -> Vec<Action> {
    [extension(CALL, &CALL_STEPS), extension(device, &STAND_IN_STEPS)].concat()
}

/// Whether the dial plan finds this `NAME=value` on a stand-in as on the phone's channel. A name with one underscore
/// arrives without it, so the channels that the dial plan opens would no longer inherit it.
pub fn gets_variable(assignment: &str) -> bool {
    let name = assignment.split_once('=').map_or(assignment, |(name, _)| name);
    name.starts_with("__") || matches!(name, "TRANSFER_CONTEXT" | "CHANNEL(language)" | "CHANNEL(parkinglot)")
}

/// Whether this is the half that a call of the device has dialled.
pub fn is_first_half(channel: &Channel, device: &str) -> bool {
    channel.name.starts_with(&format!("Local/{device}@{CONTEXT}-")) && channel.name.ends_with(";1")
}

/// Work for the stand-ins of a device.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Duty {
    /// Ends what the dial plan has begun for the user, and what would have ended with the phone's channel.
    Release(Arc<str>),
    /// Writes the extension again, because a reload of the dial plan deletes it without an event.
    PrepareReturn(Arc<str>),
}

#[derive(Debug, Default)]
pub struct StandIns {
    due: BTreeSet<(Timestamp, Duty)>,
}

impl StandIns {
    pub fn on_hangup(&mut self, ended: &Channel, now: Timestamp) {
        if let (Some(device), Some(Purpose::Call(_) | Purpose::Replaces(_))) = (ended.device(), ended.purpose()) {
            self.add(now.after_ms(ENDS_WITHIN_MS), Duty::Release(device.clone()));
        }
    }

    pub fn on_parked(&mut self, event: &Block, now: Timestamp) {
        let parker = event.get("ParkerDialString").strip_prefix("Local/").and_then(|name| name.split_once('@'));
        if let (Some((device, CONTEXT)), Ok(timeout_s)) = (parker, event.get("ParkingTimeout").parse::<u32>()) {
            let delay_ms = (u64::from(timeout_s) * 1000).saturating_sub(BEFORE_RETURN_MS);
            self.add(now.after_ms(delay_ms), Duty::PrepareReturn(device.into()));
        }
    }

    fn add(&mut self, at: Timestamp, duty: Duty) {
        if self.due.len() < DUTIES_MAX {
            self.due.insert((at, duty));
        }
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.first().map(|(at, _)| *at)
    }

    pub fn tick(&mut self, channels: &mut Channels, now: Timestamp) -> Vec<Action> {
        let mut actions = Vec::new();
        while self.deadline().is_some_and(|at| at <= now)
            && let Some((_, duty)) = self.due.pop_first()
        {
            match duty {
                Duty::PrepareReturn(device) => actions.extend(extension(&device, &STAND_IN_STEPS)),
                Duty::Release(device) => {
                    for stand_in in channels.take_left_stand_ins(&device) {
                        // FreePBX refuses a user's calls, also emergency calls, if this group has too many channels.
                        actions.push(set_on(&stand_in, "GROUP(concurrency_limit)", ""));
                        actions.push(Action::new("StopMixMonitor").with("Channel", &stand_in));
                    }
                }
            }
        }
        actions
    }
}
