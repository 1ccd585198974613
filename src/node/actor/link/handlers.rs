//! The messages a link actor handles.

use std::time::Duration;

use actix::prelude::*;
use lyncpin_cti::Output;
use lyncpin_cti::centre::CentreAsk;
use lyncpin_proto::csta::{MonitorObject, Outcome, Service};
use lyncpin_proto::machine::link::{Input, LinkState, Ticket, Trouble};

use super::connection::{Arrived, Connection, Ended, Opened};
use super::{LinkActor, Owner};
use crate::actor::messages::{AskCentre, Bind, FromLink, HasCalls, Hurry, Invoke, Lease, Recovered, Unbind};
use crate::actor::node::link_status::{AskStatus, DrainLink, LinkStatus, StartLink};
use crate::actor::node::links::LinkMail;
use crate::supervision::child::Order;

/// A reachable PBX answers within this time. The other node does not take over earlier.
const LAST_ANSWERS_MS: u64 = 25;

impl LinkActor {
    pub fn mail(addr: &Addr<Self>) -> LinkMail {
        LinkMail {
            bind: addr.clone().recipient(),
            prepare: addr.clone().recipient(),
            unbind: addr.clone().recipient(),
            invoke: addr.clone().recipient(),
            recovered: addr.clone().recipient(),
            has_calls: addr.clone().recipient(),
            status: addr.clone().recipient(),
            lease: addr.clone().recipient(),
            centre: addr.clone().recipient(),
        }
    }
}

impl Handler<Bind> for LinkActor {
    type Result = ();

    fn handle(&mut self, bind: Bind, ctx: &mut Self::Context) {
        let Bind { session, inbox, has_calls } = bind;
        self.sessions.bind(session.clone(), inbox, has_calls);
        self.note_calls(&session, has_calls);
        if self.machine.state() == LinkState::Up {
            let now = self.clock.now();
            self.recovery.wait(session.clone(), has_calls);
            if self.lookouts.has_recent_call(&session, now) {
                self.recovery.hurry(&session);
            }
            self.admit(now);
        } else {
            self.deliver(&session, FromLink::Down);
        }
        self.after_step(ctx);
    }
}

impl Handler<Unbind> for LinkActor {
    type Result = ();

    fn handle(&mut self, Unbind { session }: Unbind, ctx: &mut Self::Context) {
        for pending in self.asks.values_mut() {
            if matches!(&pending.owner, Owner::Session { session: owner, .. } if *owner == session) {
                pending.owner = Owner::Abandoned;
            }
        }
        self.recovery.leave(&session);
        self.stuck.remove(&session);
        self.note_calls(&session, false);
        self.to_stop.extend(self.sessions.unbind(&session));
        self.to_stop.extend(self.lookouts.end(&session));
        self.stop_monitors(ctx);
        self.admit(self.clock.now());
        self.after_step(ctx);
    }
}

impl Handler<HasCalls> for LinkActor {
    type Result = ();

    fn handle(&mut self, HasCalls { session, has_calls }: HasCalls, ctx: &mut Self::Context) {
        if let Some(bound) = self.sessions.of_mut(&session) {
            bound.has_calls = has_calls;
            self.recovery.has_calls(&session, has_calls);
            self.note_calls(&session, has_calls);
            self.after_step(ctx);
        }
    }
}

impl Handler<Hurry> for LinkActor {
    type Result = ();

    fn handle(&mut self, Hurry { session }: Hurry, _: &mut Self::Context) {
        self.recovery.hurry(&session);
    }
}

impl Handler<Recovered> for LinkActor {
    type Result = ();

    fn handle(&mut self, Recovered { session }: Recovered, ctx: &mut Self::Context) {
        self.recovery.recovered(&session);
        self.to_stop.extend(self.sessions.drop_inherited(&session));
        self.to_stop.extend(self.lookouts.end(&session));
        self.stop_monitors(ctx);
        self.admit(self.clock.now());
        self.after_step(ctx);
    }
}

impl Handler<Invoke> for LinkActor {
    type Result = ();

    fn handle(&mut self, invoke: Invoke, ctx: &mut Self::Context) {
        let Invoke { session, ask, service, deadline_ms } = invoke;
        if !self.sessions.is_bound(&session) {
            return tracing::debug!(link = %self.config.name, %session, "service of an unbound session dropped");
        }
        if self.hand_over_snapshot(&session, ask, &service) {
            return self.after_step(ctx);
        }
        if self.machine.state() == LinkState::Up
            && let Service::MonitorStart { object: MonitorObject::Device(device), .. } = &service
        {
            if let Some(xref) = self.sessions.take_up(&session, device) {
                let result = Ok(Outcome::MonitorStart { xref, existing_calls: None });
                self.deliver(&session, FromLink::Settled { ask, result });
                return self.after_step(ctx);
            }
            if self.hand_over_lookout(&session, ask, device) {
                return self.after_step(ctx);
            }
        }
        self.ask(Owner::Session { session, ask }, service, deadline_ms, ctx);
    }
}

/// A service that the PBX has not answered may still be on its way there. If it arrived after the other node
/// has taken over, the PBX would execute a command that no node expects. So the connection is closed, and the
/// kernel discards its unsent bytes.
impl Handler<Lease> for LinkActor {
    type Result = ();

    fn handle(&mut self, lease: Lease, ctx: &mut Self::Context) {
        if matches!(lease, Lease::Found) {
            if self.machine.last_trouble() == Some(&Trouble::CutOff) && self.machine.next_try().is_some() {
                // The PBX itself works, as far as is known here.
                self.step(Input::Start, ctx);
            }
            return;
        }
        let generation = self.machine.generation();
        let open: Vec<Ticket> = self.asks.keys().copied().collect();
        ctx.run_later(Duration::from_millis(LAST_ANSWERS_MS), move |link, ctx| {
            if (link.may_act)() {
                return;
            }
            if open.iter().any(|ticket| link.asks.contains_key(ticket)) {
                link.step(Input::Closed { generation, trouble: Trouble::CutOff }, ctx);
            }
            link.queued.set(false);
        });
    }
}

impl Handler<AskCentre> for LinkActor {
    type Result = ();

    fn handle(&mut self, AskCentre(ask): AskCentre, ctx: &mut Self::Context) {
        if matches!(ask, CentreAsk::SetStatus { .. }) && !self.may_command() {
            // Another node may already look after this person.
            return;
        }
        let mut outputs = self.driver.ask_centre(ask, self.clock.now());
        if self.connection.as_ref().and_then(Connection::room).is_none() {
            outputs.retain(|output| matches!(output, Output::Centre(_)));
        }
        self.driven(Ok(outputs), ctx);
        self.after_step(ctx);
    }
}

impl Handler<AskStatus> for LinkActor {
    type Result = LinkStatus;

    fn handle(&mut self, _: AskStatus, _: &mut Self::Context) -> LinkStatus {
        let now = self.clock.now();
        LinkStatus {
            name: self.config.name.clone(),
            address: self.config.address_shown(),
            state: self.machine.state().name(),
            is_silent: self.machine.is_overdue(now),
            generation: self.machine.generation(),
            last_error: self.last_error(),
            remedy: self.machine.last_trouble().map(Trouble::remedy),
            advice: self.advice,
            next_try_in_ms: self.machine.next_try().map(|next_try| next_try.ms_from(now)),
            sessions: self.sessions.len(),
            monitors: self.sessions.monitors() + self.lookouts.monitors(),
            recovering: self.recovery.recovering(),
            waiting: self.recovery.waiting(),
            outstanding: self.machine.outstanding(),
            heartbeat_rtt_ms: self.machine.heartbeat_rtt_ms(),
            stray_events: self.stray_events,
            missed_events: self.missed_events,
            unreadable: self.last_unreadable.as_deref().map(str::to_owned),
        }
    }
}

impl Handler<DrainLink> for LinkActor {
    type Result = ();

    fn handle(&mut self, _: DrainLink, ctx: &mut Self::Context) {
        self.step(Input::Drain, ctx);
    }
}

impl Handler<StartLink> for LinkActor {
    type Result = ();

    fn handle(&mut self, _: StartLink, ctx: &mut Self::Context) {
        self.step(Input::Start, ctx);
    }
}

impl Handler<Opened> for LinkActor {
    type Result = ();

    fn handle(&mut self, Opened { generation }: Opened, ctx: &mut Self::Context) {
        self.step(Input::Connected { generation }, ctx);
    }
}

impl Handler<Arrived> for LinkActor {
    type Result = ();

    fn handle(&mut self, Arrived { generation, bytes }: Arrived, ctx: &mut Self::Context) {
        self.arrived(generation, &bytes, ctx);
    }
}

impl Handler<Ended> for LinkActor {
    type Result = ();

    fn handle(&mut self, Ended { generation, trouble }: Ended, ctx: &mut Self::Context) {
        self.step(Input::Closed { generation, trouble }, ctx);
    }
}

impl Handler<Order> for LinkActor {
    type Result = ();

    fn handle(&mut self, order: Order, ctx: &mut Self::Context) {
        match order {
            Order::Stop => ctx.stop(),
            Order::Probe(_) => {}
        }
    }
}
