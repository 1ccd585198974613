//! Keeps a held call away from a phone that accepts only one call.
//!
//! ```text
//! caller ═ phone     ──►     caller ═ Local;1 ─ Local;2 (music)        phone ═ colleague
//! ```
//!
//! The hold channel `Local;1` replaces the phone's channel, and counts as a channel of the device. So the client shows the same
//! call on hold, and transfers and conferences need no special case. A new call to the phone replaces the hold channel again.

use lyncpin_core::numbers::party::unmarked;
use lyncpin_protocol::csta::DeviceRef;

use super::block::Action;
use super::channel::{Channel, Stage};
use super::channels::Channels;
use super::dial_plan::{CONTEXT, NO_FORWARDING, NO_RECORD, entering, extension, local_channel, taking};
use super::originated::replacement_id;
use super::party::name_of;
use super::stand_in;

/// The phone has no key for a kept call. So it rings when it has been idle for this time.
pub const RECALL_AFTER_MS: u64 = 5_000;
const RECALL_RINGS_MS: u64 = 30_000;

/// The extension for the second half.
const KEEP: &str = "keep";

/// Opens a hold channel, which plays the music of this class. It is named after the device, so that a call which it parks
/// returns to the phone. Returns the actions that write its extensions, and the `Originate`.
pub fn open(device: &str, music: Option<&str>) -> (Vec<Action>, Action) {
    let steps = [
        ("Set", NO_RECORD),
        ("Answer", ""),
        ("GotoIf", r#"$["${LYNCPIN_IS_SILENT}" = "true"]?5"#),
        ("MusicOnHold", "${LYNCPIN_MUSIC}"),
        ("Wait", "86400"),
    ];
    let originate = Action::new("Originate")
        .with("Channel", &local_channel(device))
        .with("Async", "true")
        .with("Variable", &format!("_LYNCPIN_CONTEXT={CONTEXT}"))
        .with("Variable", &format!("_LYNCPIN_NUMBER={KEEP}"))
        .with("Variable", &format!("_LYNCPIN_IS_SILENT={}", music.is_none()))
        .with("Variable", &format!("_LYNCPIN_MUSIC={}", music.unwrap_or_default()));
    ([stand_in::extensions(device), extension(KEEP, &steps)].concat(), originate)
}

/// Lets an originated channel take the call from a hold channel. With one other party that needs no mixing.
pub fn taking_from(hold_channel: &Channel, channels: &Channels, originate: Action) -> (Vec<Action>, Action) {
    match channels.bridged_with(hold_channel).collect::<Vec<_>>()[..] {
        [peer] => taking(originate, &peer.name),
        _ => entering(originate, &hold_channel.name),
    }
}

/// The call that rings at the phone for this hold channel.
pub fn ringing_recall<'a>(hold_channel: &Channel, channels: &'a Channels) -> Option<&'a Channel> {
    if !hold_channel.is_hold_channel() {
        return None;
    }
    let recall = channels.get(&replacement_id(&hold_channel.id))?;
    if recall.stage < Stage::Up { Some(recall) } else { None }
}

/// Rings the phone for a kept call, if it is idle. Both nodes may do so, because Asterisk refuses an id that is in use.
pub fn recall(hold_channel: &Channel, channels: &Channels) -> Vec<Action> {
    let Some(device) = hold_channel.device() else { return Vec::new() };
    let is_idle = channels.of_device(device).all(Channel::is_hold_channel);
    let is_oldest = channels.of_device(device).next().is_none_or(|oldest| oldest.id == hold_channel.id);
    if !is_idle || !is_oldest {
        return Vec::new();
    }

    let mut originate = Action::new("Originate")
        .with("Channel", &format!("PJSIP/{device}"))
        .with("Async", "true")
        .with("Timeout", &RECALL_RINGS_MS.to_string())
        .with("ChannelId", &replacement_id(&hold_channel.id))
        .with("Variable", NO_FORWARDING);
    // The hold channel's own connected number is not used, because it may be withheld.
    if let Some(party) = channels.far_ends(hold_channel).parties().next()
        && let DeviceRef::Device(number) = name_of(hold_channel, party)
    {
        originate = originate.with("Variable", &format!("CONNECTEDLINE(num,i)={}", unmarked(&number)));
    }
    let (mut actions, originate) = taking_from(hold_channel, channels, originate);
    actions.push(originate);
    actions
}
