//! Copies the CSTA messages of a link's sessions to running traces, and its bytes to a recording.

use lyncpin_cti::LinkFailed;
use lyncpin_cti::recording::{Kind, request_for_library_events};
use lyncpin_proto::csta::{ED3, Event, Outcome, Payload, Service, encode};
use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::link::LinkState;

use super::LinkActor;
use crate::trace::{Direction, Tap};

/// The Cisco connector reports its library's events for two minutes after each request.
const LIBRARY_EVERY_MS: u64 = 30_000;

impl LinkActor {
    pub(super) fn record_received(&mut self, bytes: &[u8]) {
        let is_recorded = self.tap.wire(&self.config.name, Kind::FromPbx, bytes);
        let has_connector = self.config.address.socket.is_some() && self.machine.state() == LinkState::Up;
        if is_recorded && has_connector && self.library_due <= self.clock.now() {
            self.library_due = self.clock.now().after_ms(LIBRARY_EVERY_MS);
            self.write(request_for_library_events());
        }
    }
}

pub(super) fn trace_sent(tap: &Tap, link: &str, session: &SessionId, service: Service) {
    tap.cti(Direction::Out, link, session, || written(Payload::Service(service)));
}

/// The PBX's answer, or the reason why there is none.
pub(super) fn trace_received(tap: &Tap, link: &str, session: &SessionId, result: &Result<Outcome, LinkFailed>) {
    tap.cti(Direction::In, link, session, || match result {
        Ok(outcome) => written(Payload::Outcome(outcome.clone())),
        Err(error) => (format!("no answer: {error}"), Vec::new()),
    });
}

pub(super) fn trace_reported(tap: &Tap, link: &str, session: &SessionId, event: &Event) {
    tap.cti(Direction::In, link, session, || written(Payload::Event(event.clone())));
}

/// Encoded as in the standard. On the wire the dialect adds its own framing.
fn written(payload: Payload) -> (String, Vec<u8>) {
    let name = match &payload {
        Payload::Outcome(Outcome::Failed(failure)) => format!("{} {failure}", payload.name()),
        payload => payload.name().to_owned(),
    };
    (name, encode(&payload, ED3))
}
