//! Services at the phone system: who has asked for each, and what its answer changes.

use actix::prelude::*;
use lyncpin_cti::{LinkFailed, ServiceId, dmcc};
use lyncpin_proto::csta::{Failure, MonitorObject, Outcome, Service};
use lyncpin_proto::id::{Moment, SessionId};
use lyncpin_proto::machine::link::{Input, LinkState, ServiceKind, Ticket};

use super::lookouts::Errand;
use super::{Connection, LinkActor, trace};
use crate::actor::messages::FromLink;

/// Monitors of ended sessions that are stopped at the same time. The limit leaves room for services when a
/// thousand users sign out.
const STOPS_OPEN_MAX: usize = 16;
/// Timed-out MonitorStarts whose answers are still read. Each keeps one of a CSTA connection's 9,998 invoke ids.
const LATE_MONITORS_MAX: usize = 1_024;

pub(super) type OnSent = Box<dyn Fn(Ticket, &SessionId) + Send>;

/// The owner of a ticket, and what its answer changes.
pub(super) struct Pending {
    pub owner: Owner,
    /// `None` after it has been sent.
    pub service: Option<Service>,
    effect: OnSuccess,
}

pub(super) enum Owner {
    Session {
        session: SessionId,
        ask: ServiceId,
    },
    /// The session does not run here yet.
    Lookout(Errand),
    /// The session has unbound.
    Abandoned,
    /// The link itself, to stop a monitor.
    Link,
}

/// How an answer changes the link's own tables.
enum OnSuccess {
    Nothing,
    /// A monitor runs on this device.
    Monitor {
        device: String,
    },
    /// This monitor has stopped.
    MonitorStop {
        xref: String,
    },
    /// The phone system lists a device's calls.
    Snapshot,
    /// A phone has dialled.
    Call,
}

impl LinkActor {
    /// `on_sent` is called for each service of a session that the driver accepts. The simulator's checks need the
    /// session, which the phone system does not see.
    pub fn on_sent(self, on_sent: OnSent) -> Self {
        Self { on_sent, ..self }
    }

    pub(super) fn ask(&mut self, owner: Owner, service: Service, timeout_ms: u64, ctx: &mut Context<Self>) {
        self.last_request_id += 1;
        let ticket = Ticket(self.last_request_id);
        let effect = match &service {
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                OnSuccess::Monitor { device: device.clone() }
            }
            Service::MonitorStart { object: MonitorObject::Call(call), .. } => {
                OnSuccess::Monitor { device: call.device.clone() }
            }
            Service::MonitorStop { xref } => {
                self.sessions.is_stopping(xref, true);
                OnSuccess::MonitorStop { xref: xref.clone() }
            }
            Service::SnapshotDevice { .. } => OnSuccess::Snapshot,
            Service::MakeCall { .. } => OnSuccess::Call,
            _ => OnSuccess::Nothing,
        };
        let kind = ServiceKind::of(&service);
        self.asks.insert(ticket, Pending { owner, service: Some(service), effect });
        self.step(Input::Ask { ticket, kind, timeout_ms }, ctx);
    }

    /// The session gets the answer to its lookout's MonitorStart. False: none is pending.
    pub(super) fn redirect_monitor_start(&mut self, session: &SessionId, ask: ServiceId, device: &str) -> bool {
        let found = self.asks.values_mut().find(|pending| {
            matches!(&pending.owner, Owner::Lookout(errand) if errand.session == *session)
                && matches!(&pending.effect, OnSuccess::Monitor { device: started } if started == device)
        });
        let Some(pending) = found else { return false };
        pending.owner = Owner::Session { session: session.clone(), ask };
        true
    }

    pub(super) fn stop_monitors(&mut self, ctx: &mut Context<Self>) {
        while self.machine.state() == LinkState::Up && self.stops_open < STOPS_OPEN_MAX {
            let Some(xref) = self.to_stop.pop_front() else { return };
            self.stops_open += 1;
            let stop = Service::MonitorStop { xref: xref.as_ref().into() };
            self.ask(Owner::Link, stop, self.config.request_timeout_ms, ctx);
        }
    }

    pub(super) fn send(&mut self, ticket: Ticket, now: Moment) -> Vec<Input> {
        let service = self.asks.get_mut(&ticket).and_then(|pending| pending.service.take());
        let has_room = self.connection.as_ref().and_then(Connection::room).is_some();
        let Some(service) = service.filter(|_| has_room && self.may_serve(ticket)) else {
            return vec![Input::NotTaken { ticket }];
        };
        match self.driver.send(ticket, &service, now) {
            Ok(outputs) => {
                if let Some(Pending { owner: Owner::Session { session, .. }, .. }) = self.asks.get(&ticket) {
                    (self.on_sent)(ticket, session);
                    trace::sent(&self.tap, &self.config.name, session, service);
                }
                outputs.into_iter().filter_map(|output| self.handle_output(output)).collect()
            }
            Err(error) => {
                tracing::warn!(link = %self.config.name, unsayable = %error, "service not sent");
                vec![Input::NotTaken { ticket }]
            }
        }
    }

    /// Abandons a service that has timed out. A MonitorStart stays open, because only its answer shows which monitor
    /// must be stopped. At a contact centre it is abandoned too, because it would log the user on.
    fn give_up(&mut self, ticket: Ticket, effect: &OnSuccess, now: Moment) {
        if !matches!(effect, OnSuccess::Monitor { .. }) || self.config.address.system.facts().is_contact_centre {
            return self.driver.abandon(ticket, now);
        }
        if self.late_monitors.len() >= LATE_MONITORS_MAX
            && let Some(oldest) = self.late_monitors.pop_front()
        {
            self.driver.abandon(oldest, now);
        }
        self.late_monitors.push_back(ticket);
    }

    /// Stops a monitor that was granted after its time-out. It would use a licence, and could block the next request.
    pub(super) fn stop_if_late(&mut self, ticket: Ticket, outcome: &Outcome) {
        let Some(at) = self.late_monitors.iter().position(|late| *late == ticket) else { return };
        self.late_monitors.remove(at);
        // A phone system may answer two requests for one device with the same monitor.
        if let Outcome::MonitorStart { xref, .. } = outcome
            && self.sessions.routed(xref).is_none()
            && !self.lookouts.has(xref)
            && !self.to_stop.iter().any(|queued| **queued == **xref)
        {
            self.to_stop.push_back(xref.as_str().into());
        }
    }

    pub(super) fn settle(&mut self, ticket: Ticket, result: Result<Outcome, LinkFailed>, now: Moment) {
        let Some(pending) = self.asks.remove(&ticket) else { return };
        if result == Err(LinkFailed::TimedOut) {
            self.give_up(ticket, &pending.effect, now);
        }
        match (&pending.effect, &result) {
            (OnSuccess::Monitor { device }, Ok(Outcome::MonitorStart { xref, .. })) => {
                // The PBX has reused the id of a former monitor, which is therefore gone.
                self.to_stop.retain(|gone| **gone != **xref);
                self.lookouts.forget(xref);
                match &pending.owner {
                    Owner::Session { session, .. } => self.sessions.route(session, xref, device),
                    Owner::Lookout(_) => {}
                    Owner::Abandoned | Owner::Link => self.to_stop.push_back(xref.as_str().into()),
                }
            }
            // Even if the PBX refuses because it has no such monitor.
            (OnSuccess::MonitorStop { xref }, Ok(_)) => self.sessions.unroute(xref),
            (OnSuccess::MonitorStop { xref }, Err(LinkFailed::NotSent))
                if matches!(pending.owner, Owner::Abandoned) =>
            {
                self.to_stop.push_back(xref.as_str().into());
            }
            (OnSuccess::MonitorStop { xref }, Err(LinkFailed::NotSent)) => self.sessions.is_stopping(xref, false),
            _ => {}
        }
        if let Owner::Session { session, .. } = &pending.owner {
            trace::received(&self.tap, &self.config.name, session, &result);
            match (&pending.effect, &result) {
                (OnSuccess::Monitor { .. }, _) => self.judge_monitor_start(&result, now),
                (OnSuccess::Snapshot, Ok(outcome)) => self.judge_snapshot(session, outcome, now),
                (OnSuccess::Call, Ok(Outcome::Failed(failure @ Failure::StateIncompatibility(_))))
                    if self.config.address.system == dmcc::SYSTEM =>
                {
                    tracing::warn!(link = %self.config.name, %session, %failure, "a phone cannot dial; {}", dmcc::STATION_REMEDY);
                }
                _ => {}
            }
        }
        match pending.owner {
            Owner::Session { session, ask } => {
                let mut result = result;
                if let Ok(outcome) = &mut result {
                    self.party_origins.mark_snapshot(outcome, &*self.driver);
                }
                self.deliver(&session, FromLink::Settled { ask, result });
            }
            Owner::Lookout(errand) => match pending.effect {
                OnSuccess::Monitor { device } => self.on_lookout_started(errand, &device, result),
                _ => self.on_lookout_snapshot(&errand.session, result),
            },
            Owner::Abandoned => {}
            Owner::Link => self.stops_open -= 1,
        }
    }
}
