//! Copies the CSTA messages of a link's sessions to running traces.

use lyncpin_cti::LinkFailed;
use lyncpin_proto::csta::{ED3, Event, Outcome, Payload, Service, encode};
use lyncpin_proto::id::SessionId;

use crate::trace::{Tap, Way};

pub(super) fn sent(tap: &Tap, link: &str, session: &SessionId, service: Service) {
    tap.cti(Way::Out, link, session, || written(Payload::Service(service)));
}

/// The PBX's answer, or the reason why there is none.
pub(super) fn received(tap: &Tap, link: &str, session: &SessionId, result: &Result<Outcome, LinkFailed>) {
    tap.cti(Way::In, link, session, || match result {
        Ok(outcome) => written(Payload::Outcome(outcome.clone())),
        Err(error) => (format!("no answer: {error}"), Vec::new()),
    });
}

pub(super) fn reported(tap: &Tap, link: &str, session: &SessionId, event: &Event) {
    tap.cti(Way::In, link, session, || written(Payload::Event(event.clone())));
}

/// Encoded as in the standard. On the wire the dialect adds its own framing.
fn written(payload: Payload) -> (String, Vec<u8>) {
    let name = match &payload {
        Payload::Outcome(Outcome::Failed(failure)) => format!("{} {failure}", payload.name()),
        payload => payload.name().to_owned(),
    };
    (name, encode(&payload, ED3))
}
