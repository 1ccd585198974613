//! Publishes a link's state and arms its timers after each step. Also draws random delays.

use std::sync::atomic::Ordering;
use std::time::Duration;

use actix::prelude::*;
use lyncpin_core::link::{Input, Jitter};
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::sessions::Delivery;
use super::{FLUSH_MS, LinkActor};
use crate::actor::messages::FromLink;

impl LinkActor {
    /// Sends what the queue has ready, publishes the link's state and arms its timers.
    pub(super) fn after_step(&mut self, ctx: &mut Context<Self>) {
        let send_at = self.send_queued(ctx);
        self.execute_notices();
        if let Some(legs) = &mut self.legs {
            legs.release_unmonitored(&self.phones, self.clock.now());
        }

        self.publish_contact(ctx);
        self.unmonitored_phones.store(self.unmonitored(), Ordering::Relaxed);
        let state = self.machine.state();
        self.state.send_if_modified(|current| std::mem::replace(current, state) != state);
        self.arm_flush(ctx);
        self.arm_wake(send_at, ctx);
    }

    pub(super) fn wake(&mut self, ctx: &mut Context<Self>) {
        self.wake = None;
        let now = self.clock.now();
        for session in self.long_calls.take_due(now) {
            if self.sessions.is_notified_up(&session) {
                self.deliver(&session, FromLink::Missed);
            }
        }

        self.end_faults(|_, ends_at| ends_at <= now);
        self.phones.tick(now);
        self.step(Input::Tick, ctx);
        if self.driver_deadline().is_some_and(|deadline| deadline <= now) {
            let outputs = self.driver.tick(now);
            self.driven(outputs, ctx);
        }
        self.after_step(ctx);
    }

    /// Asterisk's driver checks its channels itself, and would answer a snapshot from its memory.
    pub(super) fn note_calls(&mut self, session: &SessionId, has_calls: bool) {
        self.long_calls.note(session, has_calls && !self.config.has_whole_calls(), self.clock.now());
    }

    /// Without a connection a driver has no deadline.
    fn driver_deadline(&self) -> Option<Timestamp> {
        if !self.machine.is_current(self.machine.generation()) {
            return None;
        }
        self.driver.deadline()
    }

    /// Arms the timer for the earliest deadline. An earlier timer stays armed, because one needless wake-up costs less
    /// than moving the timer with every message.
    fn arm_wake(&mut self, send_at: Option<Timestamp>, ctx: &mut Context<Self>) {
        let deadlines = [
            self.machine.deadline(),
            send_at,
            self.phones.deadline(),
            self.driver_deadline(),
            self.long_calls.deadline(),
        ];
        let Some(deadline) = deadlines.into_iter().flatten().min() else { return };
        match self.wake {
            Some((armed, _)) if armed <= deadline => return,
            Some((_, timer)) => drop(ctx.cancel_future(timer)),
            None => {}
        }
        let wait = Duration::from_millis(deadline.ms_from(self.clock.now()));
        self.wake = Some((deadline, ctx.run_later(wait, Self::wake)));
    }

    fn arm_flush(&mut self, ctx: &mut Context<Self>) {
        if self.flush_armed || (self.stuck.is_empty() && self.sessions.to_notify.is_empty()) {
            return;
        }
        self.flush_armed = true;
        ctx.run_later(Duration::from_millis(FLUSH_MS), Self::flush);
    }

    /// Retries the sessions whose mailboxes were full, and notifies the next ones that must synchronise.
    fn flush(&mut self, ctx: &mut Context<Self>) {
        self.flush_armed = false;
        self.stuck.retain(|session| match self.sessions.of_mut(session) {
            Some(bound) => bound.inbox.flush() == Delivery::Stuck,
            None => false,
        });
        self.notify_some();
        self.arm_flush(ctx);
    }

    /// xorshift64. Only spreads reconnections.
    pub(super) fn jitter(&mut self) -> Jitter {
        self.chance ^= self.chance << 13;
        self.chance ^= self.chance >> 7;
        self.chance ^= self.chance << 17;
        Jitter::from_random(self.chance)
    }
}
