//! Presence in Lync: the documents, and the conversation with a pool.

use lyncpin_presence::document::{Batch, Categories, DocumentError, Fault, Publish, ResourceList, RoamingData, parts};
use lyncpin_presence::machine::LyncPresence;
use lyncpin_presence::machine::pool::{Effect, Input, Pool, PoolMemory, PoolRequest, Settings};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer};

use super::deliveries;

/// A document that was read can be written, and is read again unchanged.
fn is_kept<T: PartialEq + std::fmt::Debug>(
    data: &[u8],
    read: fn(&[u8]) -> Result<T, DocumentError>,
    write: fn(&T) -> Vec<u8>,
) {
    if let Ok(document) = read(data) {
        assert_eq!(read(&write(&document)), Ok(document));
    }
}

pub fn documents(data: &[u8]) {
    is_kept(data, Publish::read, Publish::write);
    is_kept(data, Categories::read, Categories::write);
    is_kept(data, RoamingData::read, RoamingData::write);
    is_kept(data, Fault::read, Fault::write);
    is_kept(data, Batch::read, Batch::write);
    is_kept(data, ResourceList::read, ResourceList::write);
    for part in parts("multipart/related;boundary=b", data).unwrap_or_default() {
        assert!(part.body.len() + part.content_type.len() + part.id.len() <= data.len());
    }
}

/// The effects do not depend on how the stream is split, messages of ours can be read, and each deadline is later than
/// the one before.
pub fn conversation(data: &[u8]) {
    let came = deliveries(data).map(|pieces| {
        let mut now = Timestamp(1_000_000);
        let settings = Settings { watcher: Some("sip:watch@lab.example".to_owned()), ..Settings::default() };
        let mut pool = Pool::new(settings);
        let mut came = pool.step(Input::Tick, now);
        let (local, token) = ("10.0.0.21:5061".to_owned(), "t".to_owned());
        came.extend(pool.step(Input::Connected { local, token }, now));
        let sip = || "sip:alice@lab.example".into();
        let presence = LyncPresence { availability: 6_500, text: "On Phone".to_owned(), token: String::new() };
        for request in [
            PoolRequest::Follow { sip: sip(), memory: PoolMemory::default() },
            PoolRequest::Publish { sip: sip(), presence },
            PoolRequest::Watch { sip: "sip:bob@lab.example".into() },
        ] {
            came.extend(pool.step(Input::Request(request), now));
        }
        let mut framer = Framer::default();
        for piece in pieces {
            framer.push(piece);
            while let Ok(Some(frame)) = framer.next_frame() {
                if let Frame::Message(message) = frame {
                    came.extend(pool.step(Input::Received(message), now));
                }
            }
        }
        came.extend(pool.step(Input::Request(PoolRequest::Forget { sip: sip() }), now));
        for _ in 0..30 {
            let Some(next) = pool.deadline() else { break };
            now = next.max(now);
            came.extend(pool.step(Input::Tick, now));
            assert!(pool.deadline().is_none_or(|next| next > now), "the next deadline is later");
        }
        came
    });
    let [whole, others @ ..] = &came;
    assert!(others.iter().all(|other| other == whole), "the pieces change what happens");
    for effect in whole {
        if let Effect::Send(message) = effect {
            let read = Message::parse(&message.to_bytes()).expect("what is written can be read");
            assert_eq!(read.body, message.body);
        }
    }
}
