//! Reports to the node whether a session's requests reach its front end.

use lyncpin_proto::machine::effect::NextHop;

use super::SessionActor;
use crate::actor::node::recent_attempts::{Attempt, is_own_client};

impl SessionActor {
    fn front_end(&self) -> NextHop {
        self.session.dialog.next_hop(true, self.node.session_config.load().via_transport == "TLS")
    }

    pub(super) fn event_attempt(&self) -> Attempt {
        Attempt::Event { front_end: self.front_end().host }
    }

    /// In a failover test, the next keep-alive is due at once. It takes the way of an event.
    pub(super) fn test_front_end_if_wanted(&mut self) {
        self.is_tester =
            self.session.keepalive_at.is_some() && self.node.hops.front_ends.add_tester(|| self.front_end());
        if self.is_tester {
            self.session.keepalive_at = Some(self.now());
        }
    }

    /// A client without a front end may simply have been switched off.
    pub(super) fn count_undeliverable(&mut self) {
        let dialog = &self.session.dialog;
        if !dialog.routes.is_empty() && !is_own_client(&dialog.user_agent) {
            self.unreached = Some(self.node.hops.front_ends.report_unreached(self.front_end()));
        }
    }

    pub(super) fn count_answer(&mut self, status: u16) {
        self.unreached = None;
        if status >= 200 && std::mem::take(&mut self.is_tester) {
            self.node.hops.front_ends.record_answer(&self.front_end(), status);
        }
        let attempts = &self.node.refusals.attempts;
        if status == 200 && attempts.has_refused_events() {
            attempts.clear(&self.event_attempt());
        }
    }
}
