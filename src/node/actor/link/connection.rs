//! The task that owns a connection: it sends received bytes to the link's mailbox and writes the link's
//! messages.

use actix::{Message, WeakAddr};
use lyncpin_cti::{BoxedStream, Connecting};
use lyncpin_proto::machine::link::DownReason;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::LinkActor;
use crate::runtime::spawn_local;

/// Messages that can wait to be written. If the queue is full, the PBX is not reading, and the link refuses
/// services.
pub(super) const WRITES_MAX: usize = 1_024;
/// Limit for one read.
const READ_BYTES_MAX: usize = 16 * 1024;
/// Messages combined into one write.
const BATCH_MAX: usize = 64;

/// Connection → link: the connection of this generation is open.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Opened {
    pub(super) generation: u64,
}

/// Connection → link: the bytes of one read, which need not be whole messages.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Arrived {
    pub(super) generation: u64,
    pub(super) bytes: Vec<u8>,
}

/// Connection → link: the connection has closed, or could not be opened.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Ended {
    pub(super) generation: u64,
    pub(super) reason: DownReason,
}

/// Dropping it closes the connection at once.
pub(super) struct Connection {
    pub(super) generation: u64,
    writes: mpsc::Sender<Vec<u8>>,
    task: JoinHandle<()>,
}

impl Connection {
    /// Must be called on the link's own arbiter or local set.
    pub(super) fn open(generation: u64, connecting: Connecting, link: WeakAddr<LinkActor>) -> Self {
        let (writes, messages) = mpsc::channel(WRITES_MAX);
        let task = spawn_local(run_connection(generation, connecting, messages, link));
        Self { generation, writes, task }
    }

    /// Reserves room for one message. `None`: the PBX does not read.
    pub(super) fn room(&self) -> Option<mpsc::Permit<'_, Vec<u8>>> {
        self.writes.try_reserve().ok()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run_connection(
    generation: u64,
    connecting: Connecting,
    messages: mpsc::Receiver<Vec<u8>>,
    link: WeakAddr<LinkActor>,
) {
    let failure = match connecting.await {
        Err(error) => DownReason::ConnectFailed(error.to_string().into()),
        Ok(stream) => {
            let Some(address) = link.upgrade() else { return };
            if address.send(Opened { generation }).await.is_err() {
                return;
            }
            drop(address);
            let (reading, writing) = tokio::io::split(stream);
            // Writing comes first: a PBX that floods must not delay it.
            tokio::select! {
                biased;
                failure = write(writing, messages) => failure,
                failure = read(generation, reading, &link) => failure,
            }
        }
    };
    if let Some(address) = link.upgrade() {
        // A link that has ended needs no report.
        let _ = address.send(Ended { generation, reason: failure }).await;
    }
}

/// Waits until the link has accepted a piece before it reads the next. If the PBX floods, its own TCP window
/// fills up.
async fn read(generation: u64, mut stream: ReadHalf<BoxedStream>, link: &WeakAddr<LinkActor>) -> DownReason {
    let mut piece = vec![0; READ_BYTES_MAX];
    loop {
        match stream.read(&mut piece).await {
            Ok(0) => return DownReason::ClosedByPbx,
            Ok(read) => {
                let Some(address) = link.upgrade() else { return DownReason::ClosedByPbx };
                let arrived = Arrived { generation, bytes: piece[..read].to_vec() };
                if address.send(arrived).await.is_err() {
                    return DownReason::ClosedByPbx;
                }
            }
            Err(error) => return DownReason::Broken(error.kind()),
        }
    }
}

async fn write(mut stream: WriteHalf<BoxedStream>, mut messages: mpsc::Receiver<Vec<u8>>) -> DownReason {
    let mut batch = Vec::with_capacity(BATCH_MAX);
    loop {
        if messages.recv_many(&mut batch, BATCH_MAX).await == 0 {
            // The link has dropped the connection.
            return DownReason::ClosedByPbx;
        }
        let bytes = if batch.len() == 1 { batch.pop().unwrap_or_default() } else { batch.concat() };
        batch.clear();
        if let Err(error) = write_and_flush(&mut stream, &bytes).await {
            return DownReason::Broken(error.kind());
        }
    }
}

async fn write_and_flush(stream: &mut WriteHalf<BoxedStream>, bytes: &[u8]) -> std::io::Result<()> {
    stream.write_all(bytes).await?;
    stream.flush().await
}
