//! Follows the calls of one monitored phone by the phone system's ids: when a leg begins, changes its id, and ends.
//!
//! Parties are named by the code that names them for a session, so a record has the number that the user has seen.
//! The legs outlast a lost link. The next snapshot shows which of them have ended.

use std::collections::BTreeSet;

use lyncpin_protocol::csta::{CallInSnapshot, DeviceRef, EventBody, LocalState, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use super::leg::{Context, Departure, Leg};
use crate::link::InvokeId;
use crate::numbers::device::{name_in, plain};
use crate::numbers::dial_plan::Origin;
use crate::numbers::number::Numbers;
use crate::numbers::party::unmarked;
use crate::session::call::{CALLS_MAX, Call, Calls, PARTIES_MAX, is_turned_away};
use crate::session::{Names, Parties, keep_names};

/// A request whose answer the tracker reads.
#[derive(Debug)]
struct Request {
    invoke_id: InvokeId,
    service: Service,
    /// The calls that have had an event since. The answer may be older than that event.
    overtaken: BTreeSet<String>,
}

/// The calls of one phone. After each input, the link takes [`Self::take_changes`].
#[derive(Debug, Default)]
pub struct PhoneTracker {
    device: String,
    calls: Calls,
    parties: Parties,
    /// Oldest first. In a conference that the phone has set up, two legs have one id.
    legs: Vec<Leg>,
    reported: Vec<Leg>,
    requests: Vec<Request>,
    /// The id and the digits of the last call that a client has placed, until that call has a party.
    placed: Option<(String, String)>,
}

fn dialled_by(service: &Service) -> Option<&str> {
    match service {
        Service::MakeCall { called: digits, .. } | Service::ConsultationCall { consulted: digits, .. } => Some(digits),
        _ => None,
    }
}

/// The id of the call that this service removes from the phone.
fn ended_by(service: &Service) -> Option<&str> {
    match service {
        Service::ClearConnection { connection: call, .. }
        | Service::ClearCall { call }
        | Service::DeflectCall { call, .. } => Some(&call.call),
        _ => None,
    }
}

impl PhoneTracker {
    pub fn new(device: &str) -> Self {
        Self { device: device.to_owned(), ..Self::default() }
    }

    /// Whether [`Self::sent`] needs this service.
    pub fn reads(service: &Service) -> bool {
        let is_snapshot = matches!(service, Service::SnapshotDevice { .. } | Service::SnapshotCall { .. });
        is_snapshot || dialled_by(service).is_some() || ended_by(service).is_some()
    }

    /// An idle tracker can be dropped.
    pub fn is_idle(&self) -> bool {
        self.legs.is_empty() && self.calls.is_empty() && self.requests.is_empty() && self.placed.is_none()
    }

    /// Returns the legs that have changed. `serial` counts the legs of all phones of the link.
    pub fn take_changes(&mut self, serial: &mut u64) -> Vec<Leg> {
        let mut changed = Vec::new();
        for leg in &mut self.legs {
            if leg.serial == 0 {
                if leg.is_only_off_hook() {
                    continue;
                }
                *serial += 1;
                leg.serial = *serial;
            }
            if let Some(name) = self.parties.name_of(&leg.party.number) {
                name.clone_into(&mut leg.party.name);
            }
            if !self.reported.contains(leg) {
                changed.push(leg.clone());
            }
        }

        self.parties.forget_ended(&self.calls);
        self.legs.retain(|leg| leg.departure.is_none());
        self.reported.clone_from(&self.legs);
        changed
    }

    /// The link no longer monitors the phone.
    pub fn release(&mut self) {
        for leg in &mut self.legs {
            leg.departure = Some(Departure::Unmonitored);
        }
        self.calls = Calls::default();
        self.requests.clear();
        self.placed = None;
    }

    pub fn event(&mut self, mut event: EventBody, numbers: Numbers<'_>, now: Timestamp) {
        let Some(id) = event.call().map(str::to_owned) else { return };
        let line = numbers.shown(&self.device);
        let cx = Context { numbers, line: &line, now };
        let ids = Vec::from_iter(event.connections_mut().into_iter().map(|connection| connection.call.clone()));
        for request in &mut self.requests {
            request.overtaken.extend(ids.iter().cloned());
        }

        // The digits are read first, because the translation replaces them.
        let originated = match &event {
            EventBody::Originated { called: DeviceRef::Device(called), .. } => Some(plain(unmarked(called)).to_owned()),
            _ => None,
        };
        let names = self.names(&ids, cx).event(&mut event);
        event.name_connection_after_its_device();
        self.parties.note_names(names);
        self.parties.name_connections(&line, &self.calls, &mut event);

        if matches!(event, EventBody::Transferred { .. } | EventBody::Conferenced { .. }) {
            self.join(event, &ids, cx);
        } else if is_turned_away(&line, &self.calls, &event) {
            self.miss(&id, event, cx);
        } else {
            self.follow(&id, &event, cx);
        }
        if let Some(digits) = originated {
            self.note_dialled(&id, &digits, cx);
        }
    }

    /// Records a call that has failed here before it has rung.
    fn miss(&mut self, id: &str, event: EventBody, cx: Context<'_>) {
        let EventBody::Failed { calling, called, .. } = event else { return };
        let call = Call { calling, called, ..Call::new(LocalState::Alerting) };
        self.begin(id, cx.now);
        for leg in self.legs_of(id) {
            leg.describe(&call, cx);
            leg.has_not_rung = true;
            leg.is_abandoned = true;
            leg.departure = Some(Departure::Cleared);
        }
    }

    /// Keeps these digits for a redial, if they reach the call's party. They do not if the PBX has removed the outside
    /// line from its report.
    fn note_dialled(&mut self, id: &str, digits: &str, cx: Context<'_>) {
        if !digits.chars().all(|key| key.is_ascii_digit() || matches!(key, '*' | '#')) {
            return;
        }
        let reached = cx.numbers.shown_from(digits, Origin::Dialled);
        for leg in self.legs_of(id) {
            if leg.is_outgoing && leg.party.dialled.is_empty() && leg.party.number == reached {
                digits.clone_into(&mut leg.party.dialled);
            }
        }
    }

    /// Reads an event about one connection of the call `id`.
    fn follow(&mut self, id: &str, event: &EventBody, cx: Context<'_>) {
        use EventBody::{Delivered, Established, Failed, NetworkReached, Offered, Originated, Queued};
        let is_own = event.connection().is_some_and(|connection| connection.device == cx.line);
        let rings_here = is_own && matches!(event, Delivered { .. } | Offered { .. });
        let is_beginning = rings_here || matches!(event, Originated { .. });
        if rings_here && self.is_talking_in(id) {
            // The end of the former call with this id was lost.
            self.end_unseen(id);
        }

        self.calls.apply(cx.line, event);
        self.parties.drop_former_names(&mut self.calls);
        let Some(call) = self.calls.0.get(id).cloned() else {
            self.forget_placed(id);
            for leg in self.legs_of(id) {
                leg.depart(event, cx);
            }
            return;
        };

        // These events name the caller and the called party.
        let has_ends = is_beginning
            || matches!(
                event,
                NetworkReached { .. } | Delivered { .. } | Established { .. } | Failed { .. } | Queued { .. }
            );
        if has_ends && (is_own || is_beginning || call.calling.as_device() == Some(cx.line)) {
            self.begin(id, cx.now);
        }

        let dialled = Vec::from_iter(self.placed_digits(&[id.to_owned()]).into_iter().map(str::to_owned));
        let placed = Vec::from_iter(dialled.iter().map(|digits| cx.numbers.shown_from(digits, Origin::Dialled)));
        for leg in self.legs_of(id) {
            if has_ends && (leg.is_bare || leg.is_only_off_hook()) {
                leg.is_partial &= !is_beginning;
                leg.describe(&call, cx);
            }
            leg.follow(event, &call, cx);
            leg.is_placed |= leg.is_outgoing && placed.contains(&leg.party.number);
        }
        for digits in &dialled {
            self.note_dialled(id, digits, cx);
        }
        if has_ends && call.called.as_device().is_some() {
            self.forget_placed(id);
        }
    }

    /// Whether the call with this id was seen from its beginning, is answered, and is not on hold.
    fn is_talking_in(&self, id: &str) -> bool {
        if let Some(call) = self.calls.0.get(id)
            && call.local == LocalState::Hold
        {
            return false;
        }
        self.legs.iter().any(|leg| leg.id == id && leg.answered_at.is_some() && !leg.is_partial)
    }

    fn forget_placed(&mut self, id: &str) {
        if let Some((placed, _)) = &self.placed
            && placed == id
        {
            self.placed = None;
        }
    }

    /// Reads a transfer or a conference. `ids`: all ids in the event.
    fn join(&mut self, mut event: EventBody, ids: &[String], cx: Context<'_>) {
        if let EventBody::Transferred { transferring, local, .. } = &mut event
            && transferring.as_device() == Some(cx.line)
        {
            local.get_or_insert(LocalState::Null);
        }

        // Some phone systems clear a ringing phone's old call before they report its transfer.
        if event.local() == Some(LocalState::Alerting) && !ids.iter().any(|id| self.calls.contains(id)) {
            self.calls.0.insert(ids[0].clone(), Call::new(LocalState::Alerting));
            self.begin(&ids[0], cx.now);
            for leg in self.legs_of(&ids[0]) {
                leg.is_bare = false;
            }
        }

        // The event may name the other party's old call, and this phone's only in its list.
        let own_id = ids.iter().find(|id| self.calls.contains(id));
        if let (Some(own_id), Some(primary)) = (own_id, event.call())
            && let Some(call) = self.calls.0.remove(own_id)
        {
            // A phone that was only off-hook has picked the call up without dialling.
            let is_off_hook = call.local != LocalState::Alerting && call.parties.is_empty();
            if is_off_hook && event.local() != Some(LocalState::Null) && self.legs_of(own_id).is_empty() {
                self.begin(own_id, cx.now);
                for leg in self.legs_of(own_id) {
                    leg.is_bare = false;
                    leg.answered_at = Some(cx.now);
                }
            }
            self.calls.0.insert(primary.to_owned(), call);
        }
        self.calls.apply(cx.line, &event);

        let (EventBody::Transferred { connections, .. } | EventBody::Conferenced { connections, .. }) = &event else {
            return;
        };
        let mut listed = Vec::new();
        for item in connections {
            if let Some(new) = &item.new
                && new.device != cx.line
            {
                listed.push(new.device.as_str());
            }
        }
        // The list may also have the other members of a ringing group, so an outside party comes first.
        listed.sort_by_key(|party| cx.numbers.user_index.device_of_number(party, cx.numbers.system).is_some());
        let next_id = ids.iter().rev().find(|id| self.calls.contains(id));

        for leg in self.legs.iter_mut().filter(|leg| ids.contains(&leg.id)) {
            for id in ids {
                leg.add_id(id);
            }
            let Some(next_id) = next_id else {
                leg.depart(&event, cx);
                continue;
            };
            leg.id.clone_from(next_id);
            leg.is_conference |= matches!(event, EventBody::Conferenced { .. });
            leg.follow_transfer(&event, &listed, cx);
        }
    }

    /// The link sends this service for the phone. [`Self::answered`] must follow.
    pub fn sent(&mut self, invoke_id: InvokeId, service: &Service) {
        // The end of the call may be reported before the answer.
        self.set_declined(service, true);
        self.requests.push(Request { invoke_id, service: service.clone(), overtaken: BTreeSet::new() });
    }

    /// `outcome`: `None` if there is no answer.
    pub fn answered(&mut self, invoke_id: InvokeId, outcome: Option<&Outcome>, numbers: Numbers<'_>, now: Timestamp) {
        let Some(at) = self.requests.iter().position(|request| request.invoke_id == invoke_id) else { return };
        let Request { service, overtaken, .. } = self.requests.remove(at);
        if outcome.is_none_or(Outcome::is_failure) {
            self.set_declined(&service, false);
        }
        let Some(outcome) = outcome else { return };

        let line = numbers.shown(&self.device);
        let cx = Context { numbers, line: &line, now };
        match (&service, outcome) {
            (_, Outcome::MakeCall { calling: begun } | Outcome::ConsultationCall { initiated: begun }) => {
                self.placed = dialled_by(&service).map(|digits| (begun.call.clone(), digits.to_owned()));
            }
            (_, Outcome::SnapshotDevice { calls, service_xref: None }) => self.read_calls(calls, &overtaken, cx),
            (
                Service::SnapshotCall { call } | Service::ClearConnection { connection: call, .. },
                Outcome::Failed(failure),
            ) if failure.means_no_such_call() && !overtaken.contains(&call.call) => {
                self.end_unseen(&call.call);
            }
            (Service::SnapshotCall { call }, _) => {
                let is_bare = self.legs_of(&call.call).iter().any(|leg| leg.is_bare);
                if is_bare || !overtaken.contains(&call.call) {
                    self.read_call(&call.call, outcome, cx);
                }
            }
            _ => {}
        }
    }

    fn set_declined(&mut self, service: &Service, is_declined: bool) {
        let Some(id) = ended_by(service) else { return };
        for leg in self.legs_of(id) {
            leg.is_declined = is_declined && leg.is_ringing();
        }
    }

    /// Reads the answer to SnapshotDevice. A call that it lacks has ended, unless an event has overtaken the answer.
    fn read_calls(&mut self, found: &[CallInSnapshot], overtaken: &BTreeSet<String>, cx: Context<'_>) {
        let mut gone = BTreeSet::from_iter(self.calls.0.keys().cloned());
        gone.extend(self.legs.iter().map(|leg| leg.id.clone()));
        for CallInSnapshot { connection, states } in found.iter().take(CALLS_MAX) {
            let id = &connection.call;
            let state = states.first().copied();
            if state == Some(LocalState::Null) || overtaken.contains(id) {
                continue;
            }
            if !gone.remove(id) {
                self.find(id, state.unwrap_or(LocalState::Connected), cx.now);
            }
            let (Some(state), Some(call)) = (state, self.calls.0.get_mut(id)) else { continue };
            call.local = state;
            for leg in self.legs_of(id) {
                leg.follow_snapshot(&Call::new(state), cx);
            }
        }

        for id in gone.difference(overtaken) {
            self.end_unseen(id);
        }
    }

    /// Reads the answer to SnapshotCall. A party without a state keeps that of its last event.
    fn read_call(&mut self, id: &str, outcome: &Outcome, cx: Context<'_>) {
        let known = self.calls.0.get(id).cloned();
        let mut call = known.clone().unwrap_or(Call::new(LocalState::Null));
        let mut party_names = Vec::new();
        if let Outcome::SnapshotCall { parties, calling, called, .. } = outcome {
            let mut names = self.names(&[id.to_owned()], cx);
            names.introduce_snapshot(calling.as_ref(), called.as_ref());
            for (own, reported) in [(&mut call.calling, calling), (&mut call.called, called)] {
                if *own == DeviceRef::NotKnown {
                    *own = names.device(reported.clone().unwrap_or_default(), Origin::Unknown);
                }
            }

            let before = std::mem::take(&mut call.parties);
            let mut unnamed = Vec::new();
            for party in parties.iter().take(PARTIES_MAX) {
                let device = party.device.as_device().unwrap_or(&party.connection.device);
                let shown = names.text(device, Origin::Unknown);
                if shown == cx.line {
                    let former_state = known.as_ref().map(|call| call.local);
                    call.local = party.state.or(former_state).unwrap_or(LocalState::Connected);
                } else if party.state != Some(LocalState::Null) {
                    if party.device.as_device().is_none() {
                        unnamed.push(shown.clone());
                    }
                    if let Some(name) = name_in(device) {
                        party_names.push((shown.clone(), name));
                    }
                    let state = party.state.or(before.get(&shown).copied());
                    call.parties.insert(shown, state.unwrap_or(LocalState::Alerting));
                }
            }
            keep_names(cx.line, &mut call, known.as_ref().filter(|known| !known.parties.is_empty()), &unnamed);
        }
        if call.local == LocalState::Null {
            return self.end_unseen(id);
        }

        if known.is_none() {
            self.find(id, call.local, cx.now);
        }
        self.parties.note_names(party_names);

        let mut is_new = false;
        for leg in self.legs_of(id) {
            if leg.is_bare {
                leg.describe(&call, cx);
                is_new = true;
            }
            leg.follow_snapshot(&call, cx);
        }
        if is_new {
            self.calls.0.insert(id.to_owned(), call);
        }
    }

    /// Begins a leg, unless the call has one.
    fn begin(&mut self, id: &str, now: Timestamp) {
        if self.legs_of(id).is_empty() && self.legs.len() < CALLS_MAX {
            let ids = vec![id.to_owned()];
            let is_second_call = self.legs.iter().any(|leg| leg.answered_at.is_some() && leg.departure.is_none());
            let id = id.to_owned();
            self.legs.push(Leg { id, ids, started_at: now, is_bare: true, is_second_call, ..Leg::default() });
        }
    }

    /// A snapshot has a call that no event has shown.
    fn find(&mut self, id: &str, state: LocalState, now: Timestamp) {
        self.calls.0.insert(id.to_owned(), Call::new(state));
        self.begin(id, now);
        for leg in self.legs_of(id) {
            leg.is_partial = true;
        }
    }

    fn end_unseen(&mut self, id: &str) {
        self.calls.0.remove(id);
        for leg in self.legs_of(id) {
            leg.departure = Some(Departure::Unseen);
        }
    }

    fn legs_of(&mut self, id: &str) -> Vec<&mut Leg> {
        self.legs.iter_mut().filter(|leg| leg.id == id && leg.departure.is_none()).collect()
    }

    /// The digits that clients have dialled for these calls, or for one whose id is not known yet.
    fn placed_digits(&self, ids: &[String]) -> Vec<&str> {
        let mut digits = Vec::from_iter(self.requests.iter().filter_map(|request| dialled_by(&request.service)));
        if let Some((id, placed)) = &self.placed
            && ids.contains(id)
        {
            digits.push(placed);
        }
        digits
    }

    fn names<'a>(&'a self, ids: &[String], cx: Context<'a>) -> Names<'a> {
        let calls = ids.iter().filter_map(|id| self.calls.0.get(id)).collect();
        Names::new(cx.numbers, cx.line, &self.device, calls, self.placed_digits(ids))
    }
}
