//! What one monitor has shown of its phone. A cache begins empty with each monitor.
//!
//! The cache only ever confirms a session's record. If both show an idle phone or the same setting, a session that
//! starts needs no request. If the two differ, the phone system is asked.

use lyncpin_core::numbers::device::is_same_device;
use lyncpin_core::session::call::{CALLS_MAX, Call, Calls, is_turned_away};
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{EventBody, FORWARDING_TYPES, Failure, LocalState, Outcome, Service};

/// A part of the cache that one request reads, and that events keep current afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Calls,
    DoNotDisturb,
    Forwarding,
}

impl Part {
    /// The part that this service reads, and its device.
    pub fn read_by(service: &Service) -> Option<(Self, &str)> {
        match service {
            Service::SnapshotDevice { device } => Some((Self::Calls, device)),
            Service::GetDoNotDisturb { device } => Some((Self::DoNotDisturb, device)),
            Service::GetForwarding { device } => Some((Self::Forwarding, device)),
            _ => None,
        }
    }

    pub fn service(self, device: String) -> Service {
        match self {
            Self::Calls => Service::SnapshotDevice { device },
            Self::DoNotDisturb => Service::GetDoNotDisturb { device },
            Self::Forwarding => Service::GetForwarding { device },
        }
    }
}

/// How far a part can be trusted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Validity {
    #[default]
    Unread,
    Current,
    /// The phone system lacks the service.
    Unsupported,
    /// The request has failed, or an event may be missing. Only a session asks again.
    Uncertain,
}

/// The calls and settings of a phone, under the phone system's ids.
#[derive(Debug, Default)]
pub struct PhoneCache {
    validity: [Validity; 3],
    pub calls: Calls,
    is_do_not_disturb: bool,
    is_forwarded: bool,
    /// A new monitor would begin with this event.
    pub out_of_service: Option<Box<EventBody>>,
}

impl PhoneCache {
    pub fn validity(&self, part: Part) -> Validity {
        self.validity[part as usize]
    }

    /// An event may be missing. Each current part becomes `validity`.
    pub fn outdate(&mut self, validity: Validity) {
        for part in &mut self.validity {
            if *part == Validity::Current {
                *part = validity;
            }
        }
    }

    pub fn apply(&mut self, device: &str, event: &EventBody) {
        match event {
            EventBody::OutOfService { .. } => self.out_of_service = Some(Box::new(event.clone())),
            EventBody::BackInService { .. } | EventBody::Delivered { .. } if self.out_of_service.is_some() => {
                self.out_of_service = None;
                self.outdate(Validity::Uncertain);
            }
            EventBody::DoNotDisturb { on, .. } => self.is_do_not_disturb = *on,
            EventBody::Forwarding { forwarding_type, on, .. } if forwarding_type == FORWARDING_TYPES[0] => {
                self.is_forwarded = *on;
            }
            _ => {}
        }
        let mut event = event.clone();
        event.for_each_connection_mut(|connection| {
            if connection.device != device && is_same_device(&connection.device, device) {
                device.clone_into(&mut connection.device);
            }
        });
        if !is_turned_away(device, &self.calls, &event) {
            self.calls.apply(device, &event);
        }
        if self.calls.is_empty() {
            // An emptied map keeps its memory.
            self.calls = Calls::default();
        }
    }

    /// Stores an answer. `is_overtaken`: an event has arrived since the request, and may be newer than the answer.
    pub fn read(&mut self, part: Part, result: &Result<Outcome, LinkFailed>, is_overtaken: bool) {
        self.validity[part as usize] = match (part, result) {
            (Part::Calls, Ok(Outcome::SnapshotDevice { calls, service_xref: None })) => {
                if !is_overtaken {
                    self.calls.0.retain(|id, _| calls.iter().any(|call| call.connection.call == *id));
                }
                for call in calls {
                    let state = call.states.first().copied().unwrap_or(LocalState::Connected);
                    if state != LocalState::Null && self.calls.len() < CALLS_MAX {
                        self.calls.0.entry(call.connection.call.clone()).or_insert(Call::new(state));
                    }
                }
                Validity::Current
            }
            (Part::DoNotDisturb, Ok(Outcome::GetDoNotDisturb { on })) if !is_overtaken => {
                self.is_do_not_disturb = *on;
                Validity::Current
            }
            (Part::Forwarding, Ok(Outcome::GetForwarding { list })) if !is_overtaken => {
                self.is_forwarded = list.iter().any(|item| item.on && item.forwarding_type == FORWARDING_TYPES[0]);
                Validity::Current
            }
            (_, Ok(Outcome::Failed(failure))) if *failure == Failure::service_not_supported() => Validity::Unsupported,
            _ => Validity::Uncertain,
        };
    }

    /// The answer for a session whose record has no calls, or has a setting as `is_on`. `None`: the phone system must
    /// answer. It always does for a forwarded phone, because the table has no number to compare.
    pub fn confirm(&self, part: Part, is_on: bool) -> Option<Outcome> {
        match (self.validity(part), part) {
            (Validity::Unsupported, _) => Some(Outcome::Failed(Failure::service_not_supported())),
            (Validity::Current, Part::Calls) if self.calls.is_empty() => {
                Some(Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None })
            }
            (Validity::Current, Part::DoNotDisturb) if is_on == self.is_do_not_disturb => {
                Some(Outcome::GetDoNotDisturb { on: is_on })
            }
            (Validity::Current, Part::Forwarding) if !is_on && !self.is_forwarded => {
                Some(Outcome::GetForwarding { list: Vec::new() })
            }
            _ => None,
        }
    }
}
