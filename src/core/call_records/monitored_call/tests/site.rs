//! Two nodes with their trackers and a store, and the events that a test sends them.

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState, RedirectionRef};
use lyncpin_protocol::id::Timestamp;

use super::super::{CallBackDecision, Check, Ledger, LegReport, Observer, PhoneTracker};
use crate::call_records::call_journal::{CallEvent, Journal, PhoneCall, Stage};
use crate::numbers::dial_plan::DialPlan;
use crate::numbers::dial_plan::tests::{MUNICH, plan};
use crate::numbers::number::Numbers;
use crate::people::user_index::{Appearance, UserIndex};

pub const PHONES: [&str; 4] = ["5101", "5102", "5103", "5104"];

pub fn line(phone: &str) -> String {
    format!("tel:+4989123{phone};ext={phone}")
}

/// Each phone's user has the phone's name.
pub struct Site {
    user_index: UserIndex,
    plan: DialPlan,
    trackers: BTreeMap<(u64, String), PhoneTracker>,
    serial: u64,
    pub now: Timestamp,
    pub lost: Vec<Observer>,
    pub journals: BTreeMap<u64, Journal>,
    pub events: Vec<CallEvent>,
    /// The number and the users of each open call-back, by its key.
    pub call_backs: BTreeMap<String, (String, Vec<String>)>,
}

impl Site {
    pub fn new() -> Self {
        let users = PHONES.map(|phone| Appearance::new(format!("sip:u{phone}@contoso.com"), line(phone), phone));
        Self {
            user_index: UserIndex::new(users).unwrap(),
            plan: plan(MUNICH),
            trackers: BTreeMap::new(),
            serial: 0,
            now: Timestamp(10_000),
            lost: Vec::new(),
            journals: BTreeMap::new(),
            events: Vec::new(),
            call_backs: BTreeMap::new(),
        }
    }

    pub fn event(&mut self, node: u64, phone: &str, event: EventBody) {
        self.at_tracker(node, phone, |tracker, numbers, now| tracker.event(event, numbers, now));
    }

    /// Each report is written twice, as after a commit with an unknown result.
    pub fn at_tracker(&mut self, node: u64, phone: &str, act: impl FnOnce(&mut PhoneTracker, Numbers<'_>, Timestamp)) {
        let numbers =
            Numbers { user_index: &self.user_index, plan: &self.plan, phone_context: "x", link: "", system: None };
        let tracker = self.trackers.entry((node, phone.to_owned())).or_insert_with(|| PhoneTracker::new(phone));
        act(tracker, numbers, self.now);
        let legs = tracker.take_changes(&mut self.serial);
        for leg in legs.iter().chain(&legs) {
            let report = LegReport {
                observer: Observer { node, run: node },
                phone: phone.parse().unwrap(),
                line: line(phone),
                users: vec![phone.to_owned()],
                at: self.now,
                leg: leg.clone(),
                ..LegReport::default()
            };
            self.commit(|ledger| ledger.report(&report));
        }
    }

    pub fn kill(&mut self, node: u64) {
        self.lost.push(Observer { node, run: node });
        self.wait(0);
    }

    pub fn wait(&mut self, ms: u64) {
        self.now = self.now.after_ms(ms);
        let mut due = Vec::new();
        for call in self.journals.values().filter_map(|journal| journal.monitored.as_ref()) {
            let has_lost_link = call.observers().iter().any(|observer| self.lost.contains(observer));
            if has_lost_link || call.orphaned_at().or(call.deadline()).is_some_and(|at| at <= self.now) {
                due.push(call.key.clone());
            }
        }
        for key in due {
            let check =
                Check { key, at: self.now, lost: self.lost.clone(), searched_until: Timestamp(self.now.0 - 5_000) };
            self.commit(|ledger| ledger.check(&check));
        }
    }

    /// The trunk reports that the first call was answered in Lync.
    pub fn answer_in_lync(&mut self) {
        let PhoneCall { id, key, .. } = self.events[0].call.clone();
        let now = self.now;
        self.commit(|ledger| ledger.answer_in_lync(&key, &id, now));
    }

    pub fn calls_at(&self, stage: Stage) -> Vec<&PhoneCall> {
        self.events.iter().filter(|event| event.stage == stage).map(|event| &event.call).collect()
    }

    /// The phone, the party and the result of each ended entry, sorted.
    pub fn records(&self) -> Vec<String> {
        let mut records = Vec::new();
        for call in self.calls_at(Stage::Ended) {
            records.push(format!("{} {} {:?}", call.users[0], call.number, call.result()));
        }
        records.sort();
        records
    }

    fn commit(&mut self, change: impl FnOnce(&mut Ledger<'_>)) {
        let load = |hash: u64| self.journals.get(&hash).cloned();
        let mut ledger = Ledger::new(&load);
        change(&mut ledger);
        let drafts = ledger.into_drafts();
        for (hash, draft) in drafts {
            self.journals.insert(hash, draft.journal);
            self.events.extend(draft.events);
            for decision in draft.decisions {
                match decision {
                    CallBackDecision::Lost { call, users, .. } => {
                        self.call_backs.insert(call.key, (call.number, users))
                    }
                    CallBackDecision::Reached { key, .. } => self.call_backs.remove(&key),
                };
            }
        }
    }
}

pub fn dials(id: &str, phone: &str, called: &str) -> EventBody {
    let [calling, called] = [phone, called].map(DeviceRef::device);
    EventBody::Originated {
        connection: ConnectionId::new(id, phone),
        calling,
        called,
        local: None,
        cause: String::new(),
    }
}

pub fn rings(id: &str, device: &str, calling: &str, called: &str) -> EventBody {
    let [alerting, calling, called] = [device, calling, called].map(DeviceRef::device);
    let (connection, last_redirection) = (ConnectionId::new(id, device), RedirectionRef::NotRequired);
    EventBody::Delivered { connection, alerting, calling, called, last_redirection, local: None, cause: String::new() }
}

pub fn answers(id: &str, device: &str, calling: &str, called: &str) -> EventBody {
    let [answering, calling, called] = [device, calling, called].map(DeviceRef::device);
    let (connection, last_redirection) = (ConnectionId::new(id, device), RedirectionRef::NotRequired);
    EventBody::Established {
        connection,
        answering,
        calling,
        called,
        last_redirection,
        local: None,
        cause: String::new(),
    }
}

pub fn leaves(id: &str, device: &str, cause: &str) -> EventBody {
    let (connection, releasing) = (ConnectionId::new(id, device), DeviceRef::device(device));
    EventBody::ConnectionCleared { connection, releasing, local: None, cause: cause.to_owned() }
}

/// `by` makes the call `new` with these parties of the calls `old`. It is a conference if `by` is among them.
pub fn joins(old: &[&str], new: &str, by: &str, to: &str, parties: &[&str]) -> EventBody {
    let primary = ConnectionId::new(old[0], by);
    let secondary = old.get(1).map(|id| ConnectionId::new(*id, by));
    let row = |party: &&str| ConnectionListItem { new: Some(ConnectionId::new(new, *party)), ..Default::default() };
    let connections = parties.iter().map(row).collect();
    let (local, cause) = (None::<LocalState>, String::new());
    let [one, other] = [by, to].map(DeviceRef::device);
    if parties.contains(&by) {
        EventBody::Conferenced { primary, secondary, conferencing: one, added: other, connections, local, cause }
    } else {
        EventBody::Transferred {
            primary,
            secondary,
            transferring: one,
            transferred_to: other,
            connections,
            local,
            cause,
        }
    }
}
