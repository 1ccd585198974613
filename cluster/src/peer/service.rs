//! Answers the requests of another voter, whichever of the two has opened the connection.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use serde::Serialize;
use tokio::io::AsyncWrite;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;

use super::network::Links;
use crate::membership::{self, Change};
use crate::raft::{SnapshotMeta, Vote};
use crate::replica::Replica;
use crate::snapshot_format::{SnapshotDecoder, SnapshotImage};
use crate::snapshot_transfer::SnapshotTransfer;
use crate::wire::{self, Frame, Kind};

/// Requests of one connection in progress at once. Further ones wait in the stream.
const AT_WORK_MAX: usize = 1_024;

/// Messages between gateways, whose content this crate does not read.
pub trait Relay: Send + Sync + 'static {
    fn handle(&self, from: u64, body: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>;
    /// This node's status, as JSON.
    fn status(&self) -> BoxFuture<'static, Vec<u8>>;
}

/// Everything that a voter needs to answer requests.
pub struct Service {
    pub replica: Replica,
    pub relay: Arc<dyn Relay>,
    pub links: Links,
    /// Boot nonces of the nodes with which this one founded the cluster; `None`: it did not found one.
    pub begun_with: Option<BTreeSet<u64>>,
}

/// Answers the requests of one connection.
pub(super) struct Answering {
    service: Arc<Service>,
    from: u64,
    /// The peer has an empty store and may only ask to be added.
    is_blank: bool,
    /// Weak: an idle connection is not kept open by this.
    outbox: mpsc::WeakSender<Vec<u8>>,
    arriving: Option<Arriving>,
    room: Arc<Semaphore>,
    work: JoinSet<()>,
}

impl Answering {
    pub(super) fn new(service: Arc<Service>, from: u64, is_blank: bool, outbox: mpsc::WeakSender<Vec<u8>>) -> Self {
        let room = Arc::new(Semaphore::new(AT_WORK_MAX));
        Self { service, from, is_blank, outbox, arriving: None, room, work: JoinSet::new() }
    }

    /// Returns when the next request can be accepted. `Err`: close the connection.
    pub(super) async fn take(&mut self, frame: Frame) -> io::Result<()> {
        while self.work.try_join_next().is_some() {}
        if self.is_blank && Kind::of(frame.kind) != Some(Kind::Membership) {
            return Err(io::Error::other("it has no store and may only ask to join"));
        }
        let outbox = self.outbox.upgrade().ok_or(io::ErrorKind::BrokenPipe)?;
        if let Some(answer) = snapshot(&self.service, &frame, &mut self.arriving).await {
            return outbox.send(answer).await.map_err(|_| io::ErrorKind::BrokenPipe.into());
        }
        let place = self.room.clone().acquire_owned().await.map_err(io::Error::other)?;
        let (service, from) = (self.service.clone(), self.from);
        self.work.spawn(async move {
            let answer = answer(&service, from, frame).await;
            // Err: the connection has ended meanwhile.
            let _ = outbox.send(answer).await;
            drop(place);
        });
        Ok(())
    }
}

/// Writes queued frames to the connection. `Ok`: every sender of the outbox is gone.
pub(super) async fn write_all(
    mut writer: impl AsyncWrite + Unpin,
    mut waiting: mpsc::Receiver<Vec<u8>>,
) -> io::Result<()> {
    let mut together = Vec::new();
    while let Some(bytes) = waiting.recv().await {
        together.extend(bytes);
        while let Ok(more) = waiting.try_recv() {
            together.extend(more);
        }
        wire::write(&mut writer, &together).await?;
        together.clear();
    }
    Ok(())
}

/// A snapshot that arrives in chunks. There is one at a time per connection.
struct Arriving {
    vote: Vote,
    meta: SnapshotMeta,
    assembly: SnapshotDecoder,
}

/// Handles the chunks of a snapshot in order; other requests run concurrently.
async fn snapshot(service: &Service, frame: &Frame, arriving: &mut Option<Arriving>) -> Option<Vec<u8>> {
    let failed = |reason: String| wire::frame(Kind::Failed, frame.id, reason.as_bytes());
    let done = || wire::frame(Kind::Answer, frame.id, &[]);
    match Kind::of(frame.kind)? {
        Kind::SnapshotBegin => Some(match wire::decode(&frame.body) {
            Ok((vote, meta)) => {
                *arriving = Some(Arriving { vote, meta, assembly: SnapshotDecoder::default() });
                done()
            }
            Err(reason) => failed(reason.to_string()),
        }),
        Kind::SnapshotChunk => Some(match arriving.as_mut().map(|arriving| arriving.assembly.push(&frame.body)) {
            Some(Ok(())) => done(),
            Some(Err(reason)) => {
                *arriving = None;
                failed(reason.to_string())
            }
            None => failed("no snapshot has begun".to_owned()),
        }),
        Kind::SnapshotEnd => Some(match arriving.take() {
            Some(Arriving { vote, meta, assembly }) => match assembly.finish() {
                Ok(image) => install(service, frame.id, vote, meta, image).await,
                Err(reason) => failed(reason.to_string()),
            },
            None => failed("no snapshot has begun".to_owned()),
        }),
        _ => None,
    }
}

async fn install(service: &Service, id: u64, vote: Vote, meta: SnapshotMeta, image: SnapshotImage) -> Vec<u8> {
    let snapshot = openraft::storage::Snapshot { meta, snapshot: SnapshotTransfer::SnapshotImage(image) };
    match service.replica.raft().install_full_snapshot(vote, snapshot).await {
        Ok(response) => wire::frame(Kind::Answer, id, &wire::encode(&response)),
        Err(error) => wire::frame(Kind::Failed, id, error.to_string().as_bytes()),
    }
}

fn encoded(response: Result<impl Serialize, impl ToString>) -> Result<Vec<u8>, String> {
    response.map(|response| wire::encode(&response)).map_err(|error| error.to_string())
}

async fn answer(service: &Service, from: u64, frame: Frame) -> Vec<u8> {
    let raft = service.replica.raft();
    let body = &frame.body;
    let worked: Result<Vec<u8>, String> = match Kind::of(frame.kind) {
        Some(Kind::Append) => match wire::decode(body) {
            Ok(request) => encoded(service.replica.answer_append(request).await),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::Vote) => match wire::decode(body) {
            Ok(request) => encoded(service.replica.answer_vote(request).await),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::PreVote) => match wire::decode(body) {
            Ok(request) => encoded(service.replica.answer_pre_vote(request).await),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::TransferLeader) => match wire::decode(body) {
            Ok(request) => encoded(raft.handle_transfer_leader(request).await),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::Propose) => match wire::decode(body) {
            Ok(command) => Ok(wire::encode(&service.replica.propose_here(command).await)),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::ReadIndex) => Ok(wire::encode(&service.replica.read_index_here().await)),
        Some(Kind::Relay) => service.relay.handle(from, frame.body).await,
        Some(Kind::Membership) => match wire::decode(body) {
            Ok(Change::Admit { id, .. })
                if membership::node_number(id) != membership::node_number(from)
                    && !membership::voters_of(&service.replica).contains(&from) =>
            {
                Err(format!("node {from} asks to join under another node number"))
            }
            Ok(change @ Change::Admit { .. }) => {
                let changed = membership::change(&service.replica, &service.links, change).await;
                changed.map(|()| Vec::new()).map_err(|error| error.to_string())
            }
            Ok(change) if membership::voters_of(&service.replica).contains(&from) => {
                let changed = membership::lead(&service.replica, &service.links, change).await;
                changed.map(|()| Vec::new()).map_err(|error| error.to_string())
            }
            Ok(_) => Err(format!("node {from} does not vote")),
            Err(error) => Err(error.to_string()),
        },
        Some(Kind::Status) => Ok(service.relay.status().await),
        Some(Kind::StopNotice) => match wire::decode(body) {
            Ok(stop_notice) => {
                service.links.left(from, stop_notice);
                Ok(Vec::new())
            }
            Err(error) => Err(error.to_string()),
        },
        _ => return wire::frame(Kind::NotKnown, frame.id, &[]),
    };
    match worked {
        Ok(body) => wire::frame(Kind::Answer, frame.id, &body),
        Err(error) => wire::frame(Kind::Failed, frame.id, error.as_bytes()),
    }
}
