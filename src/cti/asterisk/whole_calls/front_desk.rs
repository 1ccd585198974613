//! The parked calls and the queues. Events of queues need a further right, so they are read once a second instead.
//! Between two readings, the events of the callers' channels keep the lists current.

use lyncpin_config::Cti;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::call_records::whole_call::{CallNews, FrontDesk, Queue, QueueMember, WaitingCaller};
use lyncpin_protocol::id::Timestamp;

use super::{COLLECT_MS, WholeCalls};
use crate::Output;
use crate::asterisk::availability::is_refused_for_stop;
use crate::asterisk::block::{Action, Block};
use crate::asterisk::channel::Channel;
use crate::asterisk::channels::{Change, Channels};

/// ActionID of both lists.
pub const FRONT_DESK: &str = "front-desk";
const READ_EVERY_MS: u64 = 1_000;
/// The most callers, and the most members, in one list.
const ROWS_MAX: usize = 500;
const QUEUES_REMEDY: &str = "correct the link's `queues`; `asterisk -rx \"queue show\"` lists the names";

#[derive(Debug, Default)]
pub(super) struct DeskReader {
    /// `None`: the site shows neither list.
    due: Option<Timestamp>,
    /// When to show a change that an event has reported.
    show_at: Option<Timestamp>,
    /// The lists that are being read.
    open: usize,
    /// Asterisk has refused a list of this round, because it stops.
    is_refused: bool,
    queues: Vec<Queue>,
    shown: Option<FrontDesk>,
    /// The queues of the settings that the last round lacked. `None`: no round has begun.
    missing: Option<Vec<String>>,
}

impl DeskReader {
    pub fn begin(&mut self, link: &Cti, now: Timestamp, outputs: &mut Vec<Output>) {
        if link.park_number.is_some() {
            outputs.push(Output::Write(Action::new("ParkedCalls").written(FRONT_DESK)));
            self.open = 1;
        }
        self.due = (link.park_number.is_some() || !link.queues.is_empty()).then_some(now);
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.into_iter().chain(self.show_at).min()
    }

    /// Follows the callers who are parked, are fetched or hang up.
    pub fn changed(&mut self, change: &Change, channels: &Channels, now: Timestamp) {
        let Some(shown) = &self.shown else { return };
        let was_parked = |id: &str| shown.parked.iter().any(|(_, caller)| caller.id == id);
        let mut changed = change.channels.iter().filter_map(|id| channels.get(id));
        let mut has_changed = changed.any(|channel| channel.parking_space.is_some() || was_parked(&channel.id));
        if let Some((ended, _)) = &change.ended {
            has_changed |= was_parked(&ended.id);
            for queue in &mut self.queues {
                has_changed |= queue.callers.extract_if(.., |caller| *caller.id == *ended.id).count() > 0;
            }
        }
        if has_changed {
            self.show_soon(now);
        }
    }

    pub fn show_soon(&mut self, now: Timestamp) {
        if self.due.is_some() {
            self.show_at.get_or_insert(now.after_ms(COLLECT_MS));
        }
    }

    /// Replaces a refused round by the last lists, without the callers who have hung up or have been answered.
    fn keep_queues(&mut self, channels: &Channels) {
        self.queues = self.shown.as_ref().map(|shown| shown.queues.clone()).unwrap_or_default();
        for queue in &mut self.queues {
            queue.callers.retain(|caller| channels.get(&caller.id).is_some_and(|channel| channel.bridge.is_none()));
        }
    }

    /// Call it between two rounds. Asterisk ignores the case of a queue's name.
    fn note_missing(&mut self, link: &Cti) {
        let is_missing = |name: &&String| self.queues.iter().all(|queue| !queue.name.eq_ignore_ascii_case(name));
        let was_asked = self.missing.is_some();
        self.missing = Some(link.queues.iter().filter(|name| was_asked && is_missing(name)).cloned().collect());
    }
}

impl WholeCalls {
    /// Names the queues of the settings that Asterisk does not have.
    pub fn queues_fault(&self) -> Option<Alert> {
        let missing = self.desk.missing.as_ref().filter(|missing| !missing.is_empty())?;
        let names = Vec::from_iter(missing.iter().map(|name| format!("{name:?}"))).join(" or ");
        let text = format!("Asterisk lists no queue {names}, so the phone page does not show its callers");
        Some(Alert::new(AlertKind::QueuesMissing, text, QUEUES_REMEDY))
    }

    /// An Asterisk that has not answered the last round gets no further one.
    pub(super) fn read_front_desk(
        &mut self,
        link: &Cti,
        channels: &Channels,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        if self.desk.show_at.take_if(|at| *at <= now).is_some() {
            self.show_front_desk(channels);
        }
        if self.desk.due.is_none_or(|due| now < due) {
            return;
        }
        self.desk.due = Some(now.after_ms(READ_EVERY_MS));
        if self.desk.open > 0 {
            return;
        }
        if !std::mem::take(&mut self.desk.is_refused) {
            self.desk.note_missing(link);
        }
        self.desk.queues.clear();
        self.desk.open = link.queues.len();
        let query = |queue: &String| Output::Write(Action::new("QueueStatus").with("Queue", queue).written(FRONT_DESK));
        outputs.extend(link.queues.iter().map(query));
        self.show_front_desk(channels);
    }

    /// Handles a response or a row of either list.
    pub fn front_desk_listed(&mut self, block: &Block, channels: &mut Channels, now: Timestamp) {
        match block.get("Event") {
            "ParkedCall" => channels.set_parking_space(block, now),
            "QueueParams" => self.desk.queues.push(Queue { name: block.get("Queue").to_owned(), ..Queue::default() }),
            "QueueMember" => {
                let member = QueueMember {
                    phone: phone_of(block.get("Location")).to_owned(),
                    is_paused: block.get("Paused") == "1",
                    is_fixed: block.get("Membership") == "static",
                };
                if let Some(queue) = self.desk.queues.last_mut().filter(|queue| queue.members.len() < ROWS_MAX) {
                    queue.members.push(member);
                }
            }
            "QueueEntry" => {
                self.note_queue(block, channels);
                let caller = self.queue_caller(block, channels, now);
                if let Some(queue) = self.desk.queues.last_mut().filter(|queue| queue.callers.len() < ROWS_MAX) {
                    queue.callers.push(caller);
                }
            }
            "" if block.get("Response") != "Error" => {}
            // The list is complete, its module is not loaded, or Asterisk stops.
            _ => {
                self.desk.open = self.desk.open.saturating_sub(1);
                self.desk.is_refused |= is_refused_for_stop(block);
                if self.desk.is_refused {
                    self.desk.keep_queues(channels);
                }
                self.show_front_desk(channels);
            }
        }
    }

    /// Lists a channel whose `Status` shows that it waits in a queue. Asterisk answers in order, so a reading that is
    /// still open has the channel anyway.
    pub(super) fn list_in_queue(&mut self, channel: &Channel, status: &Block, channels: &Channels, now: Timestamp) {
        let is_waiting = status.get("Application").eq_ignore_ascii_case("Queue") && channel.bridge.is_none();
        if !is_waiting || self.desk.open > 0 {
            return;
        }
        let name = status.get("Data").split(',').next().unwrap_or_default();
        let caller = self.queued(&channel.id, now, channels);
        if let Some(queue) = self.desk.queues.iter_mut().find(|queue| queue.name.eq_ignore_ascii_case(name))
            && queue.callers.len() < ROWS_MAX
            && queue.callers.iter().all(|listed| listed.id != caller.id)
        {
            queue.callers.push(caller);
            self.show_front_desk(channels);
        }
    }

    /// A caller whom the page lists gets the queue's call-back, even if no query has found that queue yet.
    fn note_queue(&mut self, row: &Block, channels: &Channels) {
        // The agent's answer can overtake the row.
        if let Some(channel) = channels.get(row.get("Uniqueid")).filter(|channel| channel.bridge.is_none())
            && let Some(caller) = caller_at(channel, channels)
            && let Some(tracker) = self.tracker_of_caller(&caller.id)
        {
            row.get("Queue").clone_into(&mut tracker.listed_in);
        }
    }

    fn queue_caller(&self, row: &Block, channels: &Channels, now: Timestamp) -> WaitingCaller {
        let waited_ms = row.get("Wait").parse::<u64>().unwrap_or(0).saturating_mul(1_000);
        self.queued(row.get("Uniqueid"), Timestamp(now.0.saturating_sub(waited_ms)), channels)
    }

    fn queued(&self, id: &str, since: Timestamp, channels: &Channels) -> WaitingCaller {
        let caller = channels.get(id).and_then(|channel| caller_at(channel, channels));
        let party = caller.map(|caller| self.party_at(caller)).unwrap_or_default();
        // A row has whole seconds. A caller who was listed before keeps that time, so the list stays the same.
        let mut before = self.desk.shown.iter().flat_map(|desk| &desk.queues).flat_map(|queue| &queue.callers);
        let same = before.find(|caller| caller.id == id && caller.since.0.abs_diff(since.0) < 2_000);
        WaitingCaller { id: id.to_owned(), party, since: same.map_or(since, |same| same.since), known_to: Vec::new() }
    }

    fn parked_caller(&self, channel: &Channel, channels: &Channels) -> WaitingCaller {
        let caller = caller_at(channel, channels);
        let known_to =
            |caller: &Channel| Some(self.trackers.get(&self.members.get(&caller.id)?.call)?.devices_that_met(caller));
        WaitingCaller {
            id: channel.id.to_string(),
            party: caller.map(|caller| self.party_at(caller)).unwrap_or_default(),
            since: channel.moved_at.unwrap_or_default(),
            known_to: caller.and_then(known_to).unwrap_or_default(),
        }
    }

    fn show_front_desk(&mut self, channels: &Channels) {
        if self.desk.open > 0 {
            return;
        }
        let parked = channels.all().filter_map(|channel| {
            Some((channel.parking_space.as_deref()?.to_owned(), self.parked_caller(channel, channels)))
        });
        let mut parked: Vec<_> = parked.take(ROWS_MAX).collect();
        parked.sort_by(|(one, _), (other, _)| one.cmp(other));
        let desk = FrontDesk { parked, queues: self.desk.queues.clone() };
        if self.desk.shown.as_ref() != Some(&desk) {
            self.news.push(CallNews::FrontDesk(desk.clone()));
            self.desk.shown = Some(desk);
        }
    }
}

/// A transferred caller may wait behind a Local pair.
pub(super) fn caller_at<'a>(channel: &'a Channel, channels: &'a Channels) -> Option<&'a Channel> {
    if channel.is_party() { Some(channel) } else { channels.far_ends(channels.other_half(channel)?).parties().next() }
}

/// `5101` of `PJSIP/5101`, or of FreePBX's `Local/5101@from-queue/n`.
fn phone_of(interface: &str) -> &str {
    interface.split(['/', '@']).nth(1).unwrap_or_default()
}
