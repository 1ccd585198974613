//! A parking lot and one queue, with FreePBX's codes. A waiting call rings at the lot's or the queue's number.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cti::csta::{frame, lab_front_desk};
use lyncpin_node::clock::now_ms;
use lyncpin_proto::csta::LocalState;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::whole_call::{FrontDesk, NamedParty, Queue, QueueMember, WaitingCaller};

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
        let ringing = self.calls.values().filter_map(|call| {
            let mut connections = call.connections.iter();
            let at =
                connections.find(|one| one.state == LocalState::Alerting && desk.keeps_waiting(&one.party.name))?;
            Some(At { call: call.id, name: at.party.name.clone() })
        });
        for at in ringing.collect::<Vec<_>>() {
            let is_parked = &*at.name == PARK_NUMBER;
            let is_free = |device: &str| self.device_named(device).is_some_and(|device| device.calls.is_empty());
            let member = desk.members.iter().find(|(device, is_paused)| !is_parked && !**is_paused && is_free(device));
            if member.is_some_and(|(device, _)| self.divert(&at, device, emitted).is_ok()) {
                continue;
            }
            let waiting = before.get(&at.call).cloned().unwrap_or_else(|| {
                let taken = || before.values().chain(desk.waiting.values()).filter_map(|one| one.space.as_ref());
                let mut spaces = (FIRST_SPACE..u32::MAX).map(|space| space.to_string());
                let number = self.call(at.call).calling.as_device().unwrap_or_default().to_owned();
                let party = NamedParty { number, ..NamedParty::default() };
                Waiting {
                    caller: WaitingCaller { party, since: Moment(now_ms()), known_to: Vec::new() },
                    space: if is_parked { spaces.find(|space| taken().all(|other| other != space)) } else { None },
                }
            });
            desk.waiting.insert(at.call, waiting);
        }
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
        self.execute(emitted.applied(lyncpin_proto::csta::Outcome::DeflectCall));
        let flows: Vec<u64> = self.flows.iter().filter(|(_, end)| end.session.is_some()).map(|(id, _)| *id).collect();
        for flow in flows {
            self.send(flow, frame::EVENT_ID, &document, None);
        }
        self.set_timer(REPORT_INTERVAL, Task::FrontDesk);
    }
}
