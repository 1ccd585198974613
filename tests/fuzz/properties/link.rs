//! CTI links: frames on the stream, and the documents in them for each protocol.

use lyncpin_config::{Cti, PhoneSystem, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest};
use lyncpin_cti::Output;
use lyncpin_cti::csta::frame::{self, FRAME_BYTES_MAX, Frame, FrameReader};
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::Timestamp;

use super::deliveries;

const NOW: Timestamp = Timestamp(1_000_000);

/// The frames do not depend on how the stream is split, use little memory, and contain exactly the stream's bytes.
pub fn frames(data: &[u8]) {
    // An error loses the frames that were complete in the same call, so only streams without errors can be compared.
    let read = deliveries(data).map(|pieces| {
        let mut reader = FrameReader::default();
        let mut frames: Vec<Frame> = Vec::new();
        for piece in pieces {
            frames.extend(reader.received(piece).ok()?);
            assert!(reader.held_bytes() < FRAME_BYTES_MAX);
        }
        Some((frames, reader.held_bytes()))
    });
    let [whole, others @ ..] = &read;
    assert!(others.iter().all(|other| other == whole), "the pieces change what is read");
    if let Some((frames, held_bytes)) = whole {
        let written = frames.iter().map(|one| frame::encode(one.invoke, &one.body).expect("it came in a frame"));
        assert_eq!(written.collect::<Vec<_>>().concat(), data[..data.len() - held_bytes]);
    }
}

pub fn csta(data: &[u8]) {
    conversation(PhoneSystem::Csta, data);
}

pub fn dmcc(data: &[u8]) {
    conversation(PhoneSystem::Dmcc, data);
}

/// Each line is a document, after four digits of its invoke id. It arrives while a log-in and services are open.
/// The result does not depend on how the bytes are split.
fn conversation(system: PhoneSystem, data: &[u8]) {
    let mut link = Cti::lab();
    link.address.system = system;
    (link.user, link.switch_name) = (Some("lyncpin".to_owned()), Some("CM1".to_owned()));
    let mut stream = Vec::new();
    for line in data.split(|byte| *byte == b'\n') {
        let (digits, body) = line.split_at(line.len().min(4));
        let invoke = std::str::from_utf8(digits).ok().and_then(|digits| digits.parse().ok()).unwrap_or(1);
        stream.extend(frame::encode(invoke, body).unwrap_or_default());
    }
    let came = deliveries(&stream).map(|pieces| {
        let mut driver = lyncpin_cti::driver(&link, &Secret::new("a password"));
        driver.connected();
        let opened = [driver.send_own(LinkRequest::Login, NOW), driver.send_own(LinkRequest::QueryStatus, NOW)];
        assert!(opened.iter().all(Result::is_ok));
        let service = Service::SnapshotDevice { device: "5101".into() };
        // A protocol may refuse a service before the log-in.
        let _ = driver.send(InvokeId(1), &service, NOW);
        let mut came: Vec<Output> = Vec::new();
        for piece in pieces {
            came.extend(driver.received(piece, NOW).ok()?);
        }
        let _ = (
            driver.send_own(LinkRequest::ResetTimer, NOW),
            driver.send(InvokeId(2), &service, NOW),
            driver.send_own(LinkRequest::Logout, NOW),
        );
        driver.abandon(InvokeId(2), NOW);
        Some(came)
    });
    let [whole, others @ ..] = &came;
    assert!(others.iter().all(|other| other == whole), "the pieces change what is read");
}
