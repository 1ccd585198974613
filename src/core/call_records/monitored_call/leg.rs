//! One phone's share in a call, from the events of its monitor. All parties are translated already.
//!
//! | event | the leg's party | its state |
//! |---|---|---|
//! | the phone rings or answers | the caller, unless that is a former party | rings, or is answered |
//! | a called party rings or answers | that party | answered with the party |
//! | a colleague answers while it rings | stays | taken |
//! | any other device answers while it rings | stays | still rings, because that may be a mailbox |
//! | the caller hangs up before any device has answered | stays | abandoned |
//! | the party hangs up while this phone holds the call | stays | abandoned on hold |
//! | the party transfers the call | the new party, or else unknown | stays |
//! | the phone picks a call up | the caller | answered and incoming |
//! | the colleague leaves a conference while this phone rings | the customer, as after a transfer | stays |
//! | a conference begins, or any other party leaves | stays | stays |
//! | the phone transfers, parks or diverts the call | stays | sent on |

use lyncpin_protocol::csta::{DeviceRef, EventBody, LocalState};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use crate::call_records::call_journal::{CallFailure, is_answered_elsewhere};
use crate::numbers::device::{address_or_empty, is_address, is_same_number};
use crate::numbers::number::Numbers;
use crate::session::call::{Call, PARTIES_MAX};

/// The most ids that are kept for one leg or call.
pub(super) const IDS_MAX: usize = 16;

/// How a call has left a phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Departure {
    Cleared,
    Transferred,
    /// It was diverted or parked.
    SentOn,
    /// The colleague with this line has answered it. Empty: the phone system does not name the line.
    Taken(String),
    /// It was missing in a snapshot.
    Unseen,
    /// The link no longer monitors the phone. The call may continue there.
    Unmonitored,
}

/// The other party of a leg.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OtherParty {
    /// Empty: it is withheld or not known.
    pub number: String,
    pub name: String,
    /// The digits that this phone has dialled for it. Empty: not known.
    pub(super) dialled: String,
    /// It is a phone of the user list.
    pub(super) is_colleague: bool,
    /// It is a phone of the site, listed or not.
    pub(super) is_inside: bool,
}

/// One link's view of a call at one phone. The table at the top of this file shows how events change it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leg {
    /// Distinguishes the legs of one observer, because phone systems reuse their ids.
    pub(super) serial: u64,
    /// The phone system's present id of the call.
    pub(super) id: String,
    /// All ids of the call, and of those that were joined with it.
    pub(super) ids: Vec<String>,
    pub party: OtherParty,
    pub(super) former_parties: Vec<String>,
    pub(super) called: String,
    pub(super) is_outgoing: bool,
    /// The call began before the monitor.
    pub(super) is_partial: bool,
    /// A snapshot has listed the call, but its direction and its party are not known yet.
    pub(super) is_bare: bool,
    /// The caller has dialled this phone, and not a group or another phone.
    pub(super) is_direct: bool,
    /// A transfer has brought the party.
    pub(super) is_handed_on: bool,
    /// This link has dialled the party, so it has the best reading of the digits.
    pub(super) is_placed: bool,
    pub(super) is_conference: bool,
    /// The phone had an answered call when this one began.
    pub(super) is_second_call: bool,
    /// The caller has found the phone busy.
    pub(super) has_not_rung: bool,
    /// An unlisted device has answered. The phone may keep a bridged appearance, which is no answer.
    pub(super) is_covered: bool,
    /// The caller has hung up before any device has answered.
    pub(super) is_abandoned: bool,
    /// This phone has put the call on hold.
    pub(super) is_held: bool,
    /// The party has hung up meanwhile.
    pub(super) is_abandoned_on_hold: bool,
    /// A client has rejected or deflected the ringing call.
    pub(super) is_declined: bool,
    pub(super) started_at: Timestamp,
    pub(super) answered_at: Option<Timestamp>,
    pub(super) failure: Option<CallFailure>,
    pub(super) departure: Option<Departure>,
}

/// What a leg needs to know to read an event.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub numbers: Numbers<'a>,
    /// The monitored phone, as the translated events name it.
    pub line: &'a str,
    pub now: Timestamp,
}

impl Context<'_> {
    fn is_colleague(&self, party: &str) -> bool {
        is_address(party) && self.numbers.user_index.device_of_number(party, self.numbers.system).is_some()
    }

    /// Whether a translated party is neither a listed phone nor another extension.
    fn is_customer(&self, party: &str) -> bool {
        if self.is_colleague(party) {
            return false;
        }
        let Ok(digits) = self.numbers.dialled(party) else { return true };
        digits.contains(['+', '*', '#']) || !self.numbers.plan.is_extension(&digits)
    }

    /// The number of this device, unless it is the monitored phone or cannot be called.
    fn other<'d>(&self, device: &'d DeviceRef) -> Option<&'d str> {
        device.as_device().filter(|device| *device != self.line && is_address(device))
    }
}

fn talks(state: LocalState) -> bool {
    matches!(state, LocalState::Connected | LocalState::Hold)
}

impl Leg {
    pub(super) fn is_ringing(&self) -> bool {
        !self.is_outgoing && self.answered_at.is_none()
    }

    /// The handset is lifted, and nothing is dialled yet.
    pub(super) fn is_only_off_hook(&self) -> bool {
        self.is_outgoing && self.party.number.is_empty() && self.called.is_empty() && self.answered_at.is_none()
    }

    pub(super) fn add_id(&mut self, id: &str) {
        if !id.is_empty() && self.ids.len() < IDS_MAX && !self.ids.iter().any(|known| known == id) {
            self.ids.push(id.to_owned());
        }
    }

    /// Takes the direction and the party from the first event or snapshot that has them.
    pub(super) fn describe(&mut self, call: &Call, cx: Context<'_>) {
        self.is_bare = false;
        self.is_outgoing = match &call.calling {
            DeviceRef::Device(caller) => caller == cx.line,
            DeviceRef::Restricted => call.local == LocalState::Initiated,
            DeviceRef::NotKnown => call.local != LocalState::Alerting && call.called.as_device() != Some(cx.line),
        };
        if self.is_outgoing {
            self.answered_at = None;
        }

        self.called = address_or_empty(call.called.as_device().unwrap_or_default()).to_owned();
        self.is_direct = is_same_number(&self.called, cx.line);

        let end = cx.other(if self.is_outgoing { &call.called } else { &call.calling });
        let present = call.parties.keys().map(String::as_str).find(|party| is_address(party));
        let party = match end {
            Some(end) if call.parties.contains_key(end) => Some(end),
            _ => present.or(end),
        };
        self.set_party(party.unwrap_or_default(), cx);
    }

    /// Reads an event about one connection. `call`: the phone's view after it.
    pub(super) fn follow(&mut self, event: &EventBody, call: &Call, cx: Context<'_>) {
        let Some(connection) = event.connection() else { return };
        let device = connection.device.as_str();
        let is_own = device == cx.line;
        self.note_hang_up(event, cx);
        self.is_held = call.local == LocalState::Hold;

        match event {
            EventBody::Failed { cause, .. } if self.answered_at.is_none() && (is_own || self.is_outgoing) => {
                self.failure.get_or_insert(CallFailure::from_cause(cause));
            }
            EventBody::Delivered { calling, .. } | EventBody::Offered { calling, .. } if is_own => {
                self.is_handed_on |= event.is_handed_on();
                self.follow_caller(calling, cx);
            }
            EventBody::CallInformation { calling: Some(calling), .. } => self.follow_caller(calling, cx),
            EventBody::Delivered { .. } if self.is_outgoing && self.answered_at.is_none() => {
                let has_party_left = !call.parties.contains_key(&self.party.number);
                if is_address(device) && has_party_left {
                    self.set_party(device, cx);
                }
            }
            EventBody::Established { calling, cause, .. } if is_own => {
                if self.answered_at.is_none() && (cause == "callPickup" || cx.other(calling).is_some()) {
                    self.is_outgoing = false;
                }
                self.follow_caller(calling, cx);
                if !self.is_outgoing {
                    self.answer(cx.now);
                }
            }
            EventBody::Established { calling, cause, .. } if self.is_ringing() => {
                let is_caller = device == self.party.number || calling.as_device() == Some(device);
                if !is_caller {
                    self.follow_answer_elsewhere(device, cause, cx);
                }
            }
            EventBody::Established { cause, .. } => self.follow_answer(device, cause, call, cx),
            EventBody::ConnectionCleared { .. } if self.is_conference && self.is_ringing() && self.party.is_inside => {
                let customer = call.parties.keys().find(|party| is_address(party) && cx.is_customer(party));
                if let Some(customer) = customer
                    && device == self.party.number
                {
                    self.is_handed_on = true;
                    self.set_party(customer, cx);
                }
            }
            EventBody::Held { .. } | EventBody::Retrieved { .. } if is_own && !self.is_outgoing => self.answer(cx.now),
            _ => {}
        }
    }

    /// Reads the states of a snapshot, which may show an answer or a transfer whose event is missing.
    pub(super) fn follow_snapshot(&mut self, call: &Call, cx: Context<'_>) {
        let mut talking = Vec::new();
        for (party, state) in &call.parties {
            if talks(*state) {
                talking.push(party);
            }
        }
        // A caller's own connection is connected before the answer, so an outgoing call also needs a talking party.
        if talks(call.local) && !self.is_covered && (!self.is_outgoing || !talking.is_empty()) {
            self.answer(cx.now);
        }
        self.is_held = call.local == LocalState::Hold;
        self.is_conference |= talking.iter().filter(|party| is_address(party)).count() > 1;

        // If one other party talks in place of the known one, the call was transferred.
        let has_party_left = !self.party.number.is_empty() && !call.parties.contains_key(&self.party.number);
        if let [party] = talking[..]
            && has_party_left
            && is_address(party)
            && self.answered_at.is_some()
            && !self.is_conference
        {
            self.set_party(party, cx);
        }
    }

    /// Reads a transfer in which the phone stays. `listed`: the other parties that the event names.
    pub(super) fn follow_transfer(&mut self, event: &EventBody, listed: &[&str], cx: Context<'_>) {
        let EventBody::Transferred { transferring, transferred_to, cause, .. } = event else { return };
        let by = cx.other(transferring);
        let party = self.party.number.as_str();
        let has_party_left = !self.is_conference && !listed.is_empty() && !listed.contains(&party);
        let is_replaced = by == Some(party) || has_party_left;
        self.is_handed_on = true;
        if is_replaced {
            let next = self.party_after_transfer(by, cx.other(transferred_to), listed);
            self.set_party(next.unwrap_or_default(), cx);
            self.add_former_party(by.unwrap_or_default().to_owned());
        }

        // The call that seemed outgoing has picked up an incoming one.
        if cause == "callPickup" && self.is_outgoing && self.answered_at.is_none() && !self.party.is_colleague {
            self.is_outgoing = false;
            self.answer(cx.now);
        }
    }

    /// The new party after `by` has transferred the call to `target`. `None`: the event does not name it.
    fn party_after_transfer<'p>(
        &self,
        by: Option<&'p str>,
        target: Option<&'p str>,
        listed: &[&'p str],
    ) -> Option<&'p str> {
        if listed.is_empty() {
            if self.is_ringing() || target == Some(self.called.as_str()) {
                return None;
            }
            return target;
        }

        for &party in listed {
            // For a ringing phone, the target is that phone or its group.
            let is_own_side = self.is_ringing() && listed.len() > 1 && Some(party) == target;
            if is_address(party) && Some(party) != by && !is_own_side {
                return Some(party);
            }
        }
        None
    }

    /// The call has left the phone with this event.
    pub(super) fn depart(&mut self, event: &EventBody, cx: Context<'_>) {
        let cause = event.cause().unwrap_or_default();
        self.note_hang_up(event, cx);
        let is_taken = self.is_ringing() && is_answered_elsewhere(cause);

        self.departure = Some(match event {
            EventBody::Diverted { new_destination, .. } if is_taken => {
                let colleague = cx.other(new_destination).filter(|party| cx.is_colleague(party));
                Departure::Taken(colleague.unwrap_or_default().to_owned())
            }
            _ if is_taken => Departure::Taken(String::new()),
            EventBody::Transferred { .. } => Departure::Transferred,
            _ if matches!(cause, "transfer" | "singleStepTransfer") => Departure::Transferred,
            EventBody::Diverted { .. } => Departure::SentOn,
            _ if event.is_handed_on() || cause.starts_with("callForward") => Departure::SentOn,
            _ => Departure::Cleared,
        });
    }

    fn note_hang_up(&mut self, event: &EventBody, cx: Context<'_>) {
        if self.is_party_hanging_up(event, cx) {
            self.is_abandoned |= self.is_ringing() && !self.is_covered;
            self.is_abandoned_on_hold |= self.is_held && self.answered_at.is_some() && !self.is_conference;
        }
    }

    /// Whether this event shows that the party has hung up. The end of the phone's own connection does not, because the
    /// call may continue at a device without a monitor.
    fn is_party_hanging_up(&self, event: &EventBody, cx: Context<'_>) -> bool {
        if event.is_handed_on() {
            return false;
        }
        match event {
            EventBody::CallCleared { .. } => true,
            EventBody::ConnectionCleared { connection, releasing, cause, .. } if connection.device == cx.line => {
                cause == "callCancelled" || cx.other(releasing).is_some_and(|device| self.is_party(device, cx))
            }
            EventBody::ConnectionCleared { connection, .. } => self.is_party(&connection.device, cx),
            _ => false,
        }
    }

    fn is_party(&self, device: &str, cx: Context<'_>) -> bool {
        if !self.party.number.is_empty() {
            return is_same_number(device, &self.party.number);
        }
        // The number is withheld, or a transfer has not named the customer.
        !is_address(device) || (self.is_handed_on && cx.is_customer(device))
    }

    /// After a transfer, some phone systems still name the first caller.
    fn follow_caller(&mut self, calling: &DeviceRef, cx: Context<'_>) {
        let Some(caller) = cx.other(calling) else { return };
        if self.is_ringing() && !self.is_conference && !self.former_parties.iter().any(|former| former == caller) {
            self.set_party(caller, cx);
        }
    }

    /// Another device has answered the call that rings here. Unless that is a colleague or a pickup, it may be a mailbox.
    fn follow_answer_elsewhere(&mut self, device: &str, cause: &str, cx: Context<'_>) {
        self.is_covered = true;
        if cx.is_colleague(device) {
            self.departure = Some(Departure::Taken(device.to_owned()));
        } else if is_answered_elsewhere(cause) {
            self.departure = Some(Departure::Taken(String::new()));
        }
    }

    /// Another device has answered a call that does not ring here.
    fn follow_answer(&mut self, device: &str, cause: &str, call: &Call, cx: Context<'_>) {
        let is_party_talking = call.parties.get(&self.party.number).copied().is_some_and(talks);
        let is_withheld = self.party.number.is_empty() && !self.is_handed_on;
        let is_further = self.answered_at.is_some() && (is_party_talking || is_withheld) && cause != "callPickup";
        if is_address(device) && !is_same_number(device, &self.party.number) {
            self.is_conference |= is_further && !self.is_handed_on;
            if !self.is_conference {
                self.set_party(device, cx);
            }
        }
        self.answer(cx.now);
    }

    fn answer(&mut self, now: Timestamp) {
        self.answered_at.get_or_insert(now);
        self.failure = None;
    }

    fn set_party(&mut self, number: &str, cx: Context<'_>) {
        if self.party.number == number {
            return;
        }
        self.is_abandoned = false;
        self.is_abandoned_on_hold = false;
        let is_colleague = cx.is_colleague(number);
        let is_inside = !cx.is_customer(number);
        let party = OtherParty { number: number.to_owned(), is_colleague, is_inside, ..OtherParty::default() };
        let former = std::mem::replace(&mut self.party, party).number;
        self.add_former_party(former);
    }

    fn add_former_party(&mut self, former: String) {
        if !former.is_empty() && !self.former_parties.contains(&former) && self.former_parties.len() < PARTIES_MAX {
            self.former_parties.push(former);
        }
    }
}
