//! One user at its front end: its state behind a lock, and the entry point for received messages.

use std::sync::Arc;

use lyncpin_proto::sip::{Message, StartLine};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::core::Core;
use super::front_end::{FlowId, Shared};
use super::history::EntryKind;
use super::{UserOptions, Violation};

/// Limit of stored violations for each user. More are only counted.
pub const VIOLATIONS_MAX: usize = 64;

/// Shared by the user's handle and the flows' tasks.
pub(super) struct UserState {
    pub name: Arc<str>,
    pub front_end: Arc<Shared>,
    pub changed: Notify,
    core: Mutex<Core>,
}

/// Messages that must be sent now.
#[derive(Default)]
pub(super) struct Reaction {
    /// On the flow on which the message arrived.
    pub replies: Vec<Message>,
    /// On the next flow.
    pub sends: Vec<Message>,
}

impl Drop for UserState {
    fn drop(&mut self) {
        let call_id = self.core().dialog.call_id.clone();
        self.front_end.forget(&call_id);
    }
}

impl UserState {
    pub fn new(front_end: Arc<Shared>, options: UserOptions) -> Arc<Self> {
        let record_route = options.record_route.clone().unwrap_or_else(|| front_end.options.record_route.clone());
        let core = Core::new(options, record_route, &front_end.ids);
        let call_id = core.dialog.call_id.clone();
        let name = core.options.user.as_str().into();
        let state = Arc::new(Self { name, front_end, changed: Notify::new(), core: Mutex::new(core) });
        state.front_end.register_user(call_id, &state);
        state
    }

    /// Held only for the length of one message, never across an await.
    pub fn core(&self) -> MutexGuard<'_, Core> {
        self.core.lock()
    }

    /// Handles one message of this dialog.
    pub fn receive(&self, message: Message, flow: FlowId) -> Reaction {
        let mut reaction = Reaction::default();
        {
            let mut violations = Vec::new();
            let mut core = self.core();
            match &message.start {
                StartLine::Response { status, .. } => {
                    let status = *status;
                    core.response(self, message, status, &mut reaction, &mut violations);
                }
                StartLine::Request { .. } => core.request(self, message, flow, &mut reaction, &mut violations),
            }
            for violation in violations {
                self.report(&mut core, violation);
            }
        }
        self.changed.notify_waiters();
        reaction
    }

    pub fn report(&self, core: &mut Core, violation: Violation) {
        self.front_end.note(&self.name, || EntryKind::Violation {
            at_us: self.front_end.origin.at_us(Instant::now()),
            violation: violation.clone(),
        });
        if core.violations.len() < VIOLATIONS_MAX {
            core.violations.push(violation);
        } else {
            core.violations_lost += 1;
        }
    }

    /// The flow ended: requests sent on it will not be answered there.
    pub fn flow_lost(&self, flow: FlowId) {
        self.core().flow_lost(flow);
        self.changed.notify_waiters();
    }
}
