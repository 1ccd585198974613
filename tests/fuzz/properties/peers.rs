//! Messages from balancers and from other voters.

use std::future::Future;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use lyncpin_cluster::machine::{Command, Machine};
use lyncpin_cluster::snapshot::SnapshotDecoder;
use lyncpin_cluster::wire::{self, Hello, Kind};
use lyncpin_node::actor::peer_request::PeerRequest;
use lyncpin_node::transport::read_proxy_header;

use super::lines;

/// The result of a future over available bytes, which never has to wait.
fn done<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => value,
        Poll::Pending => panic!("bytes at hand are not waited for"),
    }
}

/// A header is read exactly to its last byte. The bytes after it do not change the result.
pub fn proxy_header(data: &[u8]) {
    let mut rest = data;
    let Ok(announced) = done(read_proxy_header(&mut rest)) else { return };
    let header = &data[..data.len() - rest.len()];
    assert!(header.len() >= 16 && header.len() == 16 + usize::from(u16::from_be_bytes([header[14], header[15]])));
    let read = |mut bytes: &[u8]| done(read_proxy_header(&mut bytes));
    assert_eq!(read(header), Ok(announced));
    assert!((0..header.len()).all(|cut| read(&header[..cut]).is_err()), "a part of a header is none");
}

/// Frames between voters are written as they were read, and a damaged body causes an error.
pub fn frames(data: &[u8]) {
    const BYTES_MAX: usize = 4_096;
    let mut rest = data;
    while let Ok(Some(frame)) = done(wire::read(&mut rest, BYTES_MAX)) {
        assert!(frame.body.len() < BYTES_MAX);
        let Some(kind) = Kind::of(frame.kind) else { continue };
        let written = wire::frame(kind, frame.id, &frame.body);
        assert!(data[..data.len() - rest.len()].ends_with(&written));
        if let Ok(hello) = wire::decode::<Hello>(&frame.body) {
            assert_eq!(wire::decode::<Hello>(&wire::encode(&hello)).ok(), Some(hello));
        }
        if let Ok(command) = wire::decode::<Command>(&frame.body) {
            assert_eq!(wire::decode::<Command>(&wire::encode(&command)).ok(), Some(command));
        }
    }
}

/// A message between nodes, and the SIP message in it.
pub fn relay(data: &[u8]) {
    let Ok((message, text)) = PeerRequest::decode(data) else { return };
    let written = message.encode(&text).expect("what was read can be written");
    let (again, text_again) = PeerRequest::decode(&written).expect("what is written can be read");
    assert_eq!((again.encode(&text_again).ok(), text_again), (Some(written), text));
}

/// Each line is a command as JSON. Every replica applies the log, so a panic would end all of them.
pub fn commands(data: &[u8]) {
    let mut machine = Machine::default();
    for command in lines(data).filter_map(|line| serde_json::from_str::<Command>(line).ok()) {
        machine.apply(command);
    }
    assert_eq!(Machine::restore(machine.snapshot()), machine, "a snapshot is the whole machine");
}

/// Each line is a chunk of a snapshot as JSON.
pub fn snapshot(data: &[u8]) {
    let mut assembly = SnapshotDecoder::default();
    for line in lines(data) {
        let Ok(chunk) = serde_json::from_str::<serde_json::Value>(line) else { continue };
        if assembly.push(&wire::encode(&chunk)).is_err() {
            return;
        }
    }
    let Ok(image) = assembly.finish() else { return };
    let mut machine = Machine::restore(image.snapshot().clone());
    machine.apply(Command::Join { node: "a".into() });
    assert_eq!(Machine::restore(machine.snapshot()), machine);
}
