//! A link's part in the [handover](lyncpin_proto::machine::handover): it publishes whether it answers, and handles
//! [`LinkCheck`]s.

use actix::prelude::*;
use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::handover::is_silent;
use lyncpin_proto::machine::link::{DownReason, Effect, Input, Link};

use super::LinkActor;
use crate::actor::node::link_status::LinkCheck;

impl LinkActor {
    pub(super) fn publish_contact(&mut self, ctx: &mut Context<Self>) {
        if self.entry.is_some() && self.machine.is_unresponsive() {
            self.probe(Link::probe, ctx);
        }
        if let Some(entry) = &self.entry {
            entry.set_contact(self.machine.contact());
        }
    }

    fn probe(&mut self, decide: fn(&mut Link, Timestamp) -> Option<Effect>, ctx: &mut Context<Self>) {
        let now = self.clock.now();
        let Some(heartbeat) = decide(&mut self.machine, now) else { return };
        for input in self.execute(heartbeat, now, ctx) {
            self.decide(input, ctx);
        }
    }
}

impl Handler<LinkCheck> for LinkActor {
    type Result = ();

    fn handle(&mut self, check: LinkCheck, ctx: &mut Self::Context) {
        let (generation, now) = (self.machine.generation(), self.clock.now());
        match check {
            LinkCheck::Probe => self.probe(Link::probe, ctx),
            LinkCheck::PingIfIdle => self.probe(Link::ping_if_idle, ctx),
            LinkCheck::CloseIfSilent if self.machine.contact().is_some_and(|contact| is_silent(contact, now)) => {
                self.decide(Input::Closed { generation, reason: DownReason::HeartbeatMissed }, ctx);
            }
            LinkCheck::Retry if self.machine.may_retry_early() => self.decide(Input::Start, ctx),
            LinkCheck::RetryPasswords => self.retry_passwords(ctx),
            LinkCheck::CloseIfSilent | LinkCheck::Retry => {}
        }
        self.after_step(ctx);
    }
}
