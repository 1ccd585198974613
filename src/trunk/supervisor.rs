//! The supervisor of a node's call actors. A crash costs one call a restart from its record.

use std::sync::{Arc, Weak};
use std::time::Duration;

use actix::AsyncContext;
use lyncpin_node::actor::session::Supervised;
use lyncpin_node::actor::{record, tasks};
use lyncpin_node::supervision::child::{Starter, StopSignal};
use lyncpin_node::supervision::dynamic::{DynamicEvent, DynamicSupervisor, NotStarted, Plan};
use lyncpin_node::supervision::supervisor::Ended;
use lyncpin_protocol::id::SessionId;
use tokio::time::timeout;
use tracing::{error, warn};

use super::Trunk;
use super::actor::{CallActor, Start};
use super::begin::Beginning;
use super::load::Counted;
use super::machine::Call;

const START_DELAY: Duration = Duration::from_millis(20);

/// The actors run on the thread of their connections: waking another thread for each message costs more than the step.
pub(super) fn new(trunk: &Weak<Trunk>) -> DynamicSupervisor<SessionId> {
    let (for_start, for_events) = (trunk.clone(), trunk.clone());
    let mut plan = Plan::new(move |id: &SessionId, starter| match for_start.upgrade() {
        Some(trunk) => trunk.run_actor(id, starter),
        None => starter.ignore(),
    })
    .on(move |event| {
        if let Some(trunk) = for_events.upgrade() {
            trunk.on_event(event);
        }
    });
    // The machine limits new calls, except emergency calls. Calls that are taken over have no limit.
    plan.children_max = usize::MAX;
    DynamicSupervisor::new(plan)
}

impl Trunk {
    /// Starts and restarts the actors of calls until `stop`, then stops them. No call is ended.
    pub async fn supervise(self: Arc<Self>, stop: StopSignal) -> Ended {
        tokio::select! {
            biased;
            never = self.start_requested() => match never {},
            ended = self.supervisor.clone().run(stop) => ended,
        }
    }

    /// May be called from any task.
    pub(super) fn request_start(&self, id: &SessionId) {
        self.to_start.lock().insert(id.clone());
        self.start_requests.notify_one();
    }

    /// A start fails while the call's last actor is still exiting. It is tried again: unlike a session, a call may get no
    /// further message that would start it.
    async fn start_requested(&self) -> ! {
        loop {
            let mut requested = std::mem::take(&mut *self.to_start.lock());
            requested.retain(|id| {
                !self.node.call_routes.is_served(id)
                    && matches!(self.supervisor.start(id.clone()), Err(NotStarted::Exists))
            });
            let delay = if requested.is_empty() { Duration::MAX } else { START_DELAY };
            self.to_start.lock().append(&mut requested);
            // Err: the pause is over.
            let _ = timeout(delay, self.start_requests.notified()).await;
        }
    }

    /// Starts a call on this thread: the first time after its INVITE, later from its record alone.
    fn run_actor(self: Arc<Self>, id: &SessionId, starter: Starter) {
        let beginning = self.beginning.lock().remove(id);
        let (state, counted, start) = match beginning {
            Some(Beginning { call, effects, version, counted }) => ((call, version), counted, Start::New(effects)),
            None if self.mode_change.is_abandoned(id) => {
                self.give_up(id);
                return starter.ignore();
            }
            None => match self.node.records.load::<Call>(&record::key(id)) {
                Ok(Some(loaded)) if loaded.owner == self.node.records.incarnation() => {
                    self.count("taken_over");
                    let call = self.call_from(loaded.value);
                    let counted = Counted::new(&self, &call);
                    let start = if self.mode_change.take_continued(id) { Start::Continue } else { Start::Resume };
                    ((Box::new(call), loaded.version), counted, start)
                }
                Ok(_) => {
                    self.node.call_routes.remove(id);
                    return starter.ignore();
                }
                // The starter is dropped, which counts as a failed start.
                Err(error) => return error!(call = %id, reason = %error, "the call cannot be read"),
            },
        };
        let parked = starter.parked().clone();
        starter.actor(|ctx, child| {
            self.node.call_routes.enter_call(id, CallActor::mail(&ctx.address()));
            CallActor::new(self, state, counted, start, Supervised { child, parked })
        });
    }

    fn on_event(&self, event: &DynamicEvent<SessionId>) {
        match event {
            DynamicEvent::Exited { key, exit } => {
                self.count("crashed");
                error!(call = %key, ?exit, "a call's actor has crashed; restarting it from its record");
            }
            DynamicEvent::GivenUp { key, exit } => {
                error!(call = %key, ?exit, "a call crashes repeatedly and is given up; please report this");
                self.give_up(key);
            }
            // The supervisor has logged them.
            DynamicEvent::Parked { .. } | DynamicEvent::ExecutorHung { .. } | DynamicEvent::StillRunning { .. } => {}
        }
    }

    /// Removes a call that cannot be kept running. Both sides receive 481 for their next request.
    fn give_up(&self, id: &SessionId) {
        self.node.call_routes.remove(id);
        let (records, key) = (&self.node.records, record::key(id));
        let Some(removal) = records.store().read(&key).map(|record| records.remove(&key, record.version)) else {
            return;
        };
        tasks::spawn("end of a record", async move {
            if let Err(error) = removal.await {
                warn!(key, reason = %error, "record not removed");
            }
        });
    }
}
