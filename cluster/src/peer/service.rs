//! Answers the requests of another voter, whichever of the two has opened the connection.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use openraft::errors::RaftError;
use tokio::io::AsyncWrite;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;

use super::network::Links;
use crate::membership::{self, Change};
use crate::raft::{SnapshotMeta, Types, Vote};
use crate::replica::Replica;
use crate::snapshot::{SnapshotDecoder, SnapshotImage, SnapshotTransfer};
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
        let is_append = Kind::of(frame.kind) == Some(Kind::Append);
        let mut answering = Box::pin(async move {
            let answer = answer(&service, from, frame).await;
            // Err: the connection has ended meanwhile.
            let _ = outbox.send(answer).await;
            drop(place);
        });
        // Tasks start in any order, and an append that overtakes another is rejected. So it reaches consensus from here.
        if !is_append || answering.as_mut().now_or_never().is_none() {
            self.work.spawn(answering);
        }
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
    match service.replica.answer_snapshot(vote, snapshot).await {
        Ok(response) => wire::frame(Kind::Answer, id, &wire::encode(&response)),
        Err(error) => wire::frame(Kind::Failed, id, error.to_string().as_bytes()),
    }
}

/// Why a request was not carried out. The other node receives the text.
#[derive(Debug, thiserror::Error)]
enum RequestError {
    #[error("this request is not supported")]
    Unknown,
    #[error("node {0} asks to join under another node number")]
    OtherNumber(u64),
    #[error("node {0} does not vote")]
    NoVoter(u64),
    #[error("the stores of the two voters do not belong together")]
    Foreign,
    #[error(transparent)]
    Consensus(#[from] RaftError<Types>),
    #[error(transparent)]
    Io(#[from] io::Error),
}

async fn answer(service: &Service, from: u64, frame: Frame) -> Vec<u8> {
    let id = frame.id;
    match execute(service, from, frame).await {
        Ok(body) => wire::frame(Kind::Answer, id, &body),
        Err(RequestError::Unknown) => wire::frame(Kind::NotKnown, id, &[]),
        Err(error) => wire::frame(Kind::Failed, id, error.to_string().as_bytes()),
    }
}

async fn execute(service: &Service, from: u64, frame: Frame) -> Result<Vec<u8>, RequestError> {
    let (replica, body) = (&service.replica, &frame.body);
    Ok(match Kind::of(frame.kind) {
        Some(Kind::Append) => wire::encode(&replica.answer_append(wire::decode(body)?).await?),
        Some(Kind::VoterState) => wire::encode(&replica.answer_voter_state(from, &wire::decode(body)?)),
        Some(Kind::Status) => service.relay.status().await,
        _ if replica.refuses(from) => return Err(RequestError::Foreign),
        Some(Kind::Vote) => wire::encode(&replica.answer_vote(wire::decode(body)?).await?),
        Some(Kind::PreVote) => wire::encode(&replica.answer_pre_vote(wire::decode(body)?).await?),
        Some(Kind::TransferLeader) => {
            wire::encode(&replica.raft().handle_transfer_leader(wire::decode(body)?).await.map_err(RaftError::Fatal)?)
        }
        Some(Kind::Propose) => wire::encode(&replica.propose_here(wire::decode(body)?).await),
        Some(Kind::ReadIndex) => wire::encode(&replica.read_index_here().await),
        Some(Kind::Relay) => service.relay.handle(from, frame.body).await.map_err(io::Error::other)?,
        Some(Kind::Membership) => change_membership(service, from, wire::decode(body)?).await.map(|()| Vec::new())?,
        Some(Kind::StopNotice) => {
            service.links.left(from, wire::decode(body)?);
            Vec::new()
        }
        Some(Kind::Probe) => {
            replica.answer_probe(from, wire::decode(body)?);
            Vec::new()
        }
        _ => return Err(RequestError::Unknown),
    })
}

async fn change_membership(service: &Service, from: u64, change: Change) -> Result<(), RequestError> {
    let is_voter = membership::voters_of(&service.replica).contains(&from);
    match change {
        Change::Admit { id, .. } if !is_voter && membership::node_number(id) != membership::node_number(from) => {
            Err(RequestError::OtherNumber(from))
        }
        Change::Admit { .. } => Ok(membership::change(&service.replica, &service.links, change).await?),
        _ if is_voter => Ok(membership::lead(&service.replica, &service.links, change).await?),
        _ => Err(RequestError::NoVoter(from)),
    }
}
