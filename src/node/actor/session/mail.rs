//! The order of a session's work. The mailbox is read before a commit starts, so that the inputs that have arrived
//! share it: see [`Batch`]. During a commit the mailbox waits.

use std::collections::VecDeque;
use std::time::Duration;

use actix::{ActorContext, ActorFutureExt, AsyncContext, Context, fut};
use lyncpin_core::session::Batch;
use lyncpin_core::session::input::Input;
use lyncpin_protocol::id::Timestamp;
use tokio::sync::oneshot;

use super::SessionActor;
use crate::actor::messages::{SessionNotice, StopForSwitchover, StopOutcome};
use crate::actor::node::hops::DeliveryStatus;
use crate::actor::node::session_handle::Inbound;

/// Messages read from the mailbox and not yet handled. Further ones stay there.
const READ_AHEAD_MAX: usize = 32;
/// An idle watch has no deadline.
const TIMER_MAX_MS: u64 = 24 * 3_600_000;

/// A message of the mailbox, or the timer.
pub(super) enum Mail {
    Sip(Inbound),
    FromLink(Input),
    Notice(SessionNotice),
    Delivery(DeliveryStatus),
    /// The timer has fired at this time. It follows the messages that had arrived: one of them may be the answer that
    /// it waits for.
    Timer(Timestamp),
    Switchover(StopForSwitchover, oneshot::Sender<StopOutcome>),
    Stop,
}

impl Mail {
    fn may_join_batch(&self) -> bool {
        match self {
            Self::Sip(_) | Self::Notice(SessionNotice::Command { .. }) => true,
            Self::FromLink(input) => Batch::accepts(input),
            Self::Notice(_) | Self::Delivery(_) | Self::Timer(_) | Self::Switchover(..) | Self::Stop => false,
        }
    }
}

impl SessionActor {
    pub(super) fn receive(&mut self, mail: Mail, ctx: &mut Context<Self>) {
        self.mail.push_back(mail);
        self.work_after_mailbox(ctx);
    }

    /// actix polls a spawned future when the mailbox is empty.
    pub(super) fn work_after_mailbox(&mut self, ctx: &mut Context<Self>) {
        if self.mail.len() >= READ_AHEAD_MAX {
            self.work(ctx);
        } else if !self.is_work_spawned {
            self.is_work_spawned = true;
            ctx.spawn(fut::wrap_future::<_, Self>(std::future::ready(())).map(|(), this, ctx| {
                this.is_work_spawned = false;
                this.work(ctx);
            }));
        }
    }

    /// Continues until nothing waits, or a commit is in progress.
    pub(super) fn work(&mut self, ctx: &mut Context<Self>) {
        while !self.is_over && !self.is_committing {
            if self.must_commit() {
                self.commit(ctx);
            } else if let Some(input) = self.inputs.pop_front() {
                self.step(input, ctx);
            } else if let Some(mail) = self.mail.pop_front() {
                self.handle_mail(mail, ctx);
            } else if !self.move_if_due(ctx) {
                // A queue that was used once would keep its memory, 800 bytes per session.
                self.inputs = VecDeque::new();
                self.mail = VecDeque::new();
                self.supervised.child.end_input();
                return self.arm(ctx);
            }
        }
    }

    /// An open batch is committed before any input that cannot join it, or when it is due and no mail waits.
    fn must_commit(&self) -> bool {
        let Some(due) = self.batch.due() else { return false };
        if !self.inputs.is_empty() {
            return true;
        }
        match self.mail.front() {
            Some(next) => !next.may_join_batch(),
            None => due <= self.now(),
        }
    }

    fn handle_mail(&mut self, mail: Mail, ctx: &mut Context<Self>) {
        match mail {
            Mail::Sip(inbound) => self.on_sip(inbound, ctx),
            Mail::FromLink(input) => self.on_link_input(input, ctx),
            Mail::Notice(notice) => self.on_notice(notice, ctx),
            Mail::Delivery(status) => self.on_delivery(status, ctx),
            Mail::Timer(fired_at) => {
                self.postpone_outage_report();
                if self.has_left_flow(fired_at) {
                    self.step(Input::FlowLost, ctx);
                } else if self.deadline() <= fired_at {
                    self.step(Input::Tick, ctx);
                }
            }
            Mail::Switchover(stop, reply) => {
                // Err: the switchover was dropped. It starts the session again.
                let _ = reply.send(self.stop_for_switchover(stop.at_once, ctx));
            }
            Mail::Stop => {
                self.is_over = true;
                ctx.stop();
            }
        }
    }

    fn deadline(&self) -> Timestamp {
        self.session.deadline().after_ms(self.send_delay_ms)
    }

    /// One timer per session, for the earliest deadline. If it fires too early, it is only armed again.
    pub(super) fn arm(&mut self, ctx: &mut Context<Self>) {
        if self.is_over || self.mail.iter().any(|mail| matches!(mail, Mail::Timer(_))) {
            return;
        }
        let deadline =
            [self.batch.due(), self.answers.deadline()].into_iter().flatten().fold(self.deadline(), Ord::min);
        match self.timer {
            Some((armed, _)) if armed <= deadline => return,
            Some((_, handle)) => {
                ctx.cancel_future(handle);
            }
            None => {}
        }
        let delay = Duration::from_millis(deadline.ms_from(self.now()).clamp(1, TIMER_MAX_MS));
        self.timer = Some((deadline, ctx.run_later(delay, Self::on_timer)));
    }

    fn on_timer(&mut self, ctx: &mut Context<Self>) {
        self.timer = None;
        let now = self.now();
        self.answers.forget_old(now);
        if self.deadline() <= now {
            self.mail.push_back(Mail::Timer(now));
        }
        self.work(ctx);
    }
}
