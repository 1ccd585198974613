//! CSTA documents from clients and from phone systems.

use lyncpin_protocol::csta::{BODY_BYTES_MAX, Payload, decode, encode};

/// A document that was read can be written and read again unchanged. Its size grows no more than escapes explain.
pub fn document(data: &[u8]) {
    let Ok(document) = decode(data) else { return };
    assert!(data.len() <= BODY_BYTES_MAX);
    let written = encode(&document.payload, &document.namespace);
    // The longest escape has six bytes for one; 1 KiB covers elements that are always written.
    assert!(written.len() <= 6 * data.len() + 1_024, "{} bytes of {}", written.len(), data.len());
    if written.len() > BODY_BYTES_MAX {
        return;
    }
    let again = decode(&written).expect("what is written can be read");
    assert_eq!(encode(&again.payload, &again.namespace), written);
    assert_eq!(again.namespace, document.namespace);
    visits(document.payload);
}

/// The visits to a message's participants reach every participant exactly once.
fn visits(payload: Payload) {
    match payload {
        Payload::Event(mut event) => {
            let mut connections = 0;
            event.body.for_each_connection_mut(|_| connections += 1);
            assert_eq!(event.body.connections_mut().len(), connections);
            event.body.for_each_device_mut(|_| {});
        }
        Payload::Outcome(mut outcome) => outcome.for_each_connection_mut(|_| {}),
        Payload::Service(mut service) => service.for_each_device_mut(|_| {}),
        Payload::Unknown { .. } => {}
    }
}
