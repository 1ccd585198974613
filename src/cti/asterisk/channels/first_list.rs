//! The channels that exist when the link comes up, from the actions `BridgeList` and `Status`.
//!
//! The list has no dials. They are found again from `Linkedid`, the running applications and their arguments.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;

use super::{BridgeKind, Channels};
use crate::asterisk::block::Block;
use crate::asterisk::channel::{Channel, ChannelId, Dial, DialState, Presentation, Stage};
use crate::asterisk::originated::Purpose;
use crate::asterisk::party::passed_to_line;
use crate::asterisk::route::{Progress, Route, USER_BUSY, is_dialling};

/// Variables in each row. Never add a function of the channel driver, such as CHANNEL(rtp,hold): `Status` locks the
/// channel while it waits for the value. If the phone holds or resumes at that moment, the whole Asterisk stops
/// permanently.
pub const VARIABLES: &str =
    "LYNCPIN_DIALLED,DIALEDPEERNUMBER,CHANNEL(onhold),CALLERID(num-pres),CONNECTEDLINE(num-pres)";

/// The facts that are collected from the rows until the list is complete.
#[derive(Debug, Default)]
pub(super) struct FirstList {
    /// Channels that ended meanwhile and may still be on the list.
    pub ended: HashSet<ChannelId>,
    bridges: HashMap<Box<str>, BridgeKind>,
    /// Channels that another party has put on hold.
    on_hold: Vec<ChannelId>,
    /// Channels that run a dialling application, with its arguments, by `Linkedid`.
    callers: HashMap<Box<str>, Vec<(ChannelId, Box<str>)>>,
    /// Channels that another one has called.
    called: Vec<ChannelId>,
    /// The channels in the list.
    rows: Vec<ChannelId>,
}

/// The open queries about the listed channels.
#[derive(Debug, Default)]
pub struct Listed {
    pub channels: Vec<ChannelId>,
    /// Channels whose phones may hold a call. The list does not show it.
    pub possible_holders: BTreeSet<ChannelId>,
}

impl Channels {
    pub fn begin_list(&mut self) {
        self.list = Some(FirstList::default());
    }

    pub fn list_bridge(&mut self, block: &Block) {
        if let Some(list) = &mut self.list {
            list.bridges.insert(block.get("BridgeUniqueid").into(), BridgeKind::from_block(block));
        }
    }

    pub fn list_channel(&mut self, block: &Block, now: Timestamp) {
        let id = block.get("Uniqueid");
        let Some(mut list) = self.list.take() else { return };
        if !list.ended.contains(id) && !self.all.contains_key(id) {
            self.begin(block);
            let bridge = match block.get("BridgeID") {
                "" => None,
                name => Some((name, list.bridges.get(name).copied().unwrap_or_default())),
            };
            self.set_bridge(id, bridge);
            if let Some(channel) = self.all.get_mut(id) {
                list.read(channel, block, now);
            }
        }
        self.list = Some(list);
    }

    pub fn end_list(&mut self) -> Listed {
        let list = self.list.take().unwrap_or_default();
        self.restore_dials(&list);
        Listed { possible_holders: self.possible_holders(&list.on_hold), channels: list.rows }
    }

    fn restore_dials(&mut self, list: &FirstList) {
        let mut callers = Vec::new();
        for id in &list.called {
            if let Some(called) = self.get(id)
                && let Some(caller) = list.caller_of(self, called)
            {
                callers.push((id, caller));
            }
        }
        // A destination is found through several dials. So all callers are set first, and removed only at the end.
        for (id, caller) in &callers {
            self.set_caller(id, Some(caller.clone()));
        }

        for (id, caller) in callers {
            let dialled_as = self.get(&caller).and_then(|caller| self.destination(caller));
            let is_bridged = self.get(&caller).is_some_and(|caller| caller.bridge.is_some());
            let Some(Channel { dial: Some(dial), bridge, .. }) = self.all.get_mut(id) else { continue };
            if dial.state == DialState::Pending {
                self.rings(id);
                continue;
            }
            dial.dialled_as = dialled_as;
            if is_bridged && bridge.is_some() {
                dial.state = DialState::Over;
            }
        }

        for id in &list.called {
            if self.get(id).is_some_and(|called| called.dial_is(DialState::Over)) {
                self.set_caller(id, None);
            }
        }
    }

    /// The devices' channels that share a bridge with one that is on hold.
    fn possible_holders(&self, on_hold: &[ChannelId]) -> BTreeSet<ChannelId> {
        let mut holders = BTreeSet::new();
        for id in on_hold {
            let Some(held) = self.get(id) else { continue };
            for other in self.bridged_with(held) {
                if other.device().is_some() && !other.is_hold_channel() {
                    holders.insert(other.id.clone());
                }
            }
        }
        holders
    }
}

impl FirstList {
    fn read(&mut self, channel: &mut Channel, block: &Block, now: Timestamp) {
        let application = block.get("Application");
        let data = block.get("Data");
        self.rows.push(channel.id.clone());
        channel.presentation = Presentation::from_value(block.variable("CALLERID(num-pres)"));
        if block.variable("CHANNEL(onhold)") == "1" {
            self.on_hold.push(channel.id.clone());
        }
        if application.starts_with("App") && !matches!(channel.purpose(), Some(Purpose::Call(_))) {
            let dial_string = block.variable("DIALEDPEERNUMBER");
            let line_number = if channel.is_party() { passed_to_line(dial_string) } else { None };
            let state = if channel.stage == Stage::Up { DialState::Answered } else { DialState::Pending };
            let presentation = Presentation::from_value(block.variable("CONNECTEDLINE(num-pres)"));
            channel.dial = Some(Dial { presentation, ..Dial::new(line_number, state) });
            channel.dialled = None;
            channel.route = None;
            self.called.push(channel.id.clone());
            return;
        }

        if is_dialling(application) {
            self.callers.entry(block.get("Linkedid").into()).or_default().push((channel.id.clone(), data.into()));
        }
        let is_from_client = matches!(channel.purpose(), Some(Purpose::Call(_)));
        let route = channel.route.get_or_insert_with(|| Route::to(""));
        match channel.stage {
            Stage::Up if is_from_client && channel.bridge.is_none() => {
                let age_ms = block.get("Seconds").parse::<u64>().unwrap_or(0).saturating_mul(1_000);
                route.began(Timestamp(now.0.saturating_sub(age_ms)));
                route.runs(application, data, now);
            }
            Stage::Up => route.reaches(Progress::Answered),
            Stage::Busy => route.fails(USER_BUSY),
            _ => {}
        }
    }

    /// Finds the caller of `called` among the channels with its `Linkedid`: the one in its bridge, or the one whose
    /// arguments name it. A queue does not name its members.
    fn caller_of(&self, channels: &Channels, called: &Channel) -> Option<Arc<str>> {
        let (resource, _) = called.name.rsplit_once('-')?;
        let half = channels.other_half(called).map(|half| &half.id);
        let mut candidates = Vec::new();
        for (id, arguments) in self.callers.get(&*called.linked)? {
            let Some(caller) = channels.get(id) else { continue };
            if Some(id) != half && caller.bridge == called.bridge {
                let rank = (!arguments.contains(resource), !caller.is_party());
                candidates.push((rank, id));
            }
        }
        let (_, best) = candidates.into_iter().min_by_key(|(rank, _)| *rank)?;
        Some(best.clone())
    }
}
