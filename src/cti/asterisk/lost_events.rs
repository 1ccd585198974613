//! Events that cannot be read or never arrive, for example behind a proxy or an `eventfilter`.

use std::collections::BTreeMap;

use lyncpin_core::link::Unreadable;
use lyncpin_protocol::id::Timestamp;

use super::actions::{NORMAL_CLEARING, read_on};
use super::block::Block;
use super::channel::ChannelId;
use super::channels::Channels;
use super::watch::query;
use super::{AsteriskDriver, Output};

/// Prefixes of ActionIDs. The id of the channel follows.
pub const NAME_EXISTS: &str = "name-exists";
pub const ID_EXISTS: &str = "exists";
/// Shortest time between two regular rounds of queries.
const ROUND_MS: u64 = 45_000;
/// An answer can overtake the channel's last events, so they get this time to arrive.
const HANGUP_WITHIN_MS: u64 = 10_000;

/// Finds the channels whose `Hangup` was lost. A standby needs that too, or a takeover would show their calls again.
#[derive(Debug, Default)]
pub struct MissingChannels {
    next_round: Option<Timestamp>,
    /// The rest of this round. One query is open at a time, so that no service waits behind many.
    unrequested: Vec<ChannelId>,
    is_querying: bool,
    /// The channels that Asterisk no longer has, and when each ends.
    ends_at: BTreeMap<ChannelId, Timestamp>,
}

impl MissingChannels {
    pub fn deadline(&self) -> Option<Timestamp> {
        self.ends_at.values().min().copied()
    }

    /// Asks by name, because Asterisk finds an id only by locking each channel in turn.
    fn query_next(&mut self, channels: &Channels) -> Option<Output> {
        while let Some(id) = self.unrequested.pop() {
            if let Some(channel) = channels.get(&id) {
                self.is_querying = true;
                return Some(query(read_on(&channel.name, "UNIQUEID"), NAME_EXISTS, &id));
            }
        }
        self.is_querying = false;
        None
    }
}

/// Reports an event that does not name the channel or bridge which it changes.
pub fn unreadable(event: &str, block: &Block) -> Option<Output> {
    let mandatory: &[&str] = match event {
        "Newchannel" => &["Uniqueid", "Channel"],
        "Newstate" => &["Uniqueid", "ChannelState"],
        "Hangup" | "Hold" | "Unhold" | "NewCallerid" | "NewConnectedLine" => &["Uniqueid"],
        "BridgeEnter" | "BridgeLeave" => &["Uniqueid", "BridgeUniqueid"],
        "DialBegin" | "DialState" | "DialEnd" => &["DestUniqueid"],
        _ => return None,
    };
    let field = mandatory.iter().find(|field| block.get(field).is_empty())?;
    let error = Unreadable { why: format!("{event} lacks its mandatory {field}").into(), is_well_formed: true };
    Some(Output::EventUnreadable { xref: None, error })
}

impl AsteriskDriver {
    /// Called for all that arrives. On an idle link that is the heartbeat's answer.
    pub(super) fn query_channels_if_due(&mut self, now: Timestamp) -> Option<Output> {
        let due = *self.missing_channels.next_round.get_or_insert(now.after_ms(ROUND_MS));
        if now < due { None } else { self.query_channels(now) }
    }

    fn query_channels(&mut self, now: Timestamp) -> Option<Output> {
        let missing = &mut self.missing_channels;
        if missing.is_querying {
            return None;
        }
        missing.next_round = Some(now.after_ms(ROUND_MS));
        missing.unrequested = self.channels.all().map(|channel| channel.id.clone()).collect();
        missing.unrequested.sort();
        missing.query_next(&self.channels)
    }

    /// A `Hangup` without an id begins a round at once.
    pub(super) fn note_hangup(&mut self, id: &str, now: Timestamp) -> Option<Output> {
        self.missing_channels.ends_at.remove(id);
        if id.is_empty() { self.query_channels(now) } else { None }
    }

    pub(super) fn existence_answered(&mut self, kind: &str, id: &str, block: &Block, now: Timestamp) -> Option<Output> {
        // The channel may have been renamed, or another one may have its name.
        if kind == NAME_EXISTS && block.get("Value") != id {
            return Some(query(read_on(id, "UNIQUEID"), ID_EXISTS, id));
        }
        if block.get("Message") == "No such channel" && self.channels.get(id).is_some() {
            self.missing_channels.ends_at.entry(id.into()).or_insert(now.after_ms(HANGUP_WITHIN_MS));
        }
        self.missing_channels.query_next(&self.channels)
    }

    pub(super) fn end_missing_channels(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        let due = self.missing_channels.ends_at.iter().filter(|(_, at)| **at <= now);
        for id in Vec::from_iter(due.map(|(id, _)| id.clone())) {
            let hangup = Block::new(format!("Event: Hangup\r\nUniqueid: {id}\r\nCause: {NORMAL_CLEARING}"));
            self.missing_channels.ends_at.remove(&id);
            self.channel_event("Hangup", &hangup, now, outputs);
        }
    }
}
