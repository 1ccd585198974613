//! Communication Manager clears only an active connection, so a held call is resumed before it is ended.
//!
//! ```text
//! ClearConnection ──refused for its state──▶ RetrieveCall ──done──▶ ClearConnection
//!                                                 └──refused──▶ the first refusal
//! ```

use std::collections::HashMap;

use lyncpin_proto::csta::{ConnectionId, Failure, Outcome, Service};
use lyncpin_proto::machine::link::InvokeId;

/// Each open ClearConnection, with its refusal while the call is being resumed.
#[derive(Debug, Default)]
pub(super) struct Endings(HashMap<InvokeId, (ConnectionId, Option<Outcome>)>);

impl Endings {
    pub fn sent(&mut self, invoke_id: InvokeId, service: &Service) {
        if let Service::ClearConnection { connection, .. } = service {
            self.0.insert(invoke_id, (connection.clone(), None));
        }
    }

    /// The service to send next. `None`: `outcome` is the result now.
    pub fn next(&mut self, invoke_id: InvokeId, outcome: &mut Outcome) -> Option<Service> {
        let (connection, refusal) = self.0.remove(&invoke_id)?;
        match (refusal, &*outcome) {
            (None, Outcome::Failed(Failure::StateIncompatibility(_))) => {
                self.0.insert(invoke_id, (connection.clone(), Some(outcome.clone())));
                Some(Service::RetrieveCall { call: connection })
            }
            (None, _) => None,
            (Some(_), Outcome::RetrieveCall) => Some(Service::ClearConnection { connection, reason: None }),
            (Some(refusal), _) => {
                *outcome = refusal;
                None
            }
        }
    }

    pub fn abandon(&mut self, invoke_id: InvokeId) {
        self.0.remove(&invoke_id);
    }
}
