//! A parking lot and one queue, with FreePBX's codes. A waiting call rings at the lot's or the queue's number.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::call_records::whole_call::{FrontDesk, NamedParty, Queue, QueueMember, WaitingCaller};
use lyncpin_cti::csta::{frame, lab_front_desk};
use lyncpin_node::clock::now_ms;
use lyncpin_protocol::csta::LocalState;
use lyncpin_protocol::id::Timestamp;

use super::model::{At, Emitted, Model};
use super::switch::{Switch, Task};

pub const PARK_NUMBER: &str = "70";
pub const QUEUE: &str = "600";
const LOG_IN_CODE: &str = "*45";
const PAUSE_CODE: &str = "*46";
const FIRST_SPACE: u32 = 71;
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// The waiting calls, and the queue's members with whether each is paused.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Desk {
    /// By call.
    waiting: BTreeMap<u64, Waiting>,
    /// Whether each member of the queue is paused.
    members: BTreeMap<Arc<str>, bool>,
}

/// A call that is parked in a space, or waits in the queue.
#[derive(Clone, Debug, PartialEq)]
struct Waiting {
    caller: WaitingCaller,
    /// `None`: it waits in the queue.
    space: Option<String>,
}

impl Desk {
    pub fn keeps_waiting(&self, number: &str) -> bool {
        [PARK_NUMBER, QUEUE].contains(&number)
    }

    pub fn parked_at(&self, space: &str) -> Option<At> {
        let (call, _) = self.waiting.iter().find(|(_, waiting)| waiting.space.as_deref() == Some(space))?;
        Some(At { call: *call, name: PARK_NUMBER.into() })
    }

    /// Returns whether the number is a code of the queue. Each code switches its state on and off.
    pub fn dial_code(&mut self, device: &Arc<str>, number: &str) -> bool {
        match number.strip_suffix(QUEUE) {
            Some(LOG_IN_CODE) => {
                if self.members.remove(device).is_none() {
                    self.members.insert(device.clone(), false);
                }
            }
            Some(PAUSE_CODE) => {
                if let Some(is_paused) = self.members.get_mut(device) {
                    *is_paused = !*is_paused;
                }
            }
            _ => return false,
        }
        true
    }

    /// The first parking space that no call has now, or had `before` this round.
    fn free_space(&self, before: &BTreeMap<u64, Waiting>) -> Option<String> {
        let taken: Vec<&String> =
            before.values().chain(self.waiting.values()).filter_map(|one| one.space.as_ref()).collect();
        (FIRST_SPACE..u32::MAX).map(|space| space.to_string()).find(|space| !taken.contains(&space))
    }

    fn lists(&self) -> FrontDesk {
        let parked = self.waiting.values().filter_map(|one| Some((one.space.clone()?, one.caller.clone())));
        let callers = self.waiting.values().filter(|one| one.space.is_none()).map(|one| one.caller.clone());
        let members = self.members.iter().map(|(phone, is_paused)| QueueMember {
            phone: phone.to_string(),
            is_paused: *is_paused,
            is_fixed: false,
        });
        let queue = Queue {
            name: QUEUE.to_owned(),
            callers: callers.collect(),
            members: members.collect(),
            log_in_code: Some(LOG_IN_CODE.to_owned()),
            pause_code: Some(PAUSE_CODE.to_owned()),
        };
        FrontDesk { parked: parked.collect(), queues: vec![queue] }
    }
}

impl Model {
    /// Passes waiting calls to free members, and notes which calls wait now.
    fn run_desk(&mut self, desk: &mut Desk, emitted: &mut Emitted) {
        let before = std::mem::take(&mut desk.waiting);
        for at in self.ringing_at_desk(desk) {
            let is_parked = &*at.name == PARK_NUMBER;
            if !is_parked
                && let Some(member) = self.free_member(desk)
                && self.divert(&at, &member, emitted).is_ok()
            {
                continue;
            }
            if let Some(waiting) = before.get(&at.call) {
                desk.waiting.insert(at.call, waiting.clone());
                continue;
            }

            let number = self.call(at.call).calling.as_device().unwrap_or_default().to_owned();
            let party = NamedParty { number, ..NamedParty::default() };
            let caller =
                WaitingCaller { id: format!("{:?}", at.call), party, since: Timestamp(now_ms()), known_to: Vec::new() };
            let space = if is_parked { desk.free_space(&before) } else { None };
            desk.waiting.insert(at.call, Waiting { caller, space });
        }
    }

    /// The connections that ring at the parking lot or the queue, at most one of each call.
    fn ringing_at_desk(&self, desk: &Desk) -> Vec<At> {
        let mut ringing = Vec::new();
        for call in self.calls.values() {
            for connection in &call.connections {
                if connection.state == LocalState::Alerting && desk.keeps_waiting(&connection.party.name) {
                    ringing.push(At { call: call.id, name: connection.party.name.clone() });
                    break;
                }
            }
        }
        ringing
    }

    /// The first member of the queue who is not paused and has no call.
    fn free_member(&self, desk: &Desk) -> Option<Arc<str>> {
        for (name, is_paused) in &desk.members {
            if !*is_paused
                && let Some(device) = self.device_named(name)
                && device.calls.is_empty()
            {
                return Some(name.clone());
            }
        }
        None
    }
}

impl Switch {
    pub(super) fn open_front_desk(&mut self) {
        if self.model.desk.is_none() {
            self.model.desk = Some(Desk::default());
            self.report_front_desk();
        }
    }

    pub(super) fn report_front_desk(&mut self) {
        let Some(mut desk) = self.model.desk.take() else { return };
        let mut emitted = Emitted::default();
        self.model.run_desk(&mut desk, &mut emitted);
        let document = lab_front_desk::write(&desk.lists());
        self.model.desk = Some(desk);
        self.execute(emitted.applied(lyncpin_protocol::csta::Outcome::DeflectCall));
        let flows: Vec<u64> = self.flows.iter().filter(|(_, end)| end.session.is_some()).map(|(id, _)| *id).collect();
        for flow in flows {
            self.send(flow, frame::EVENT_ID, &document, None);
        }
        self.set_timer(REPORT_INTERVAL, Task::FrontDesk);
    }
}
