//! One TCP connection of a link: bytes in, frames to the board; frames from the board, bytes out.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::BytesMut;
use lyncpin_cti::csta::frame::FrameReader;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};

use super::serve;
use super::switch::{FlowState, Outgoing, Switch};

const READ_BYTES: usize = 16 * 1024;
/// Limit of frames in one write.
const BATCH_FRAMES: usize = 256;

/// The board. Its lock must not be held while waiting.
pub type Shared = Arc<Mutex<Switch>>;

pub fn lock(switch: &Shared) -> MutexGuard<'_, Switch> {
    // If another task panicked under the lock, its test has failed already. The rest of the laboratory continues.
    switch.lock()
}

/// Serves the connection until either side ends it.
pub async fn serve(switch: Shared, link: usize, stream: TcpStream, peer: SocketAddr, is_frozen: watch::Receiver<bool>) {
    let _ = stream.set_nodelay(true);
    let outbox_frames_max = lock(&switch).options.outbox_frames_max.max(1);
    let (outbox, frames) = mpsc::channel(outbox_frames_max);
    let (state_sender, flow_state) = watch::channel(FlowState::Open);
    let Some(flow) = lock(&switch).connected(link, peer, outbox, state_sender) else { return };
    let (read, write) = stream.into_split();
    let reading = async {
        let end = read_all(&switch, flow, read, flow_state.clone(), is_frozen.clone()).await;
        lock(&switch).close(flow, FlowState::Closing);
        end
    };
    // The read half is kept until the writer has finished, too. On a frozen link the writer closes nothing.
    tokio::join!(reading, write_all(write, frames, flow_state.clone(), is_frozen.clone()));
}

/// Resolves if the flow must end at once, but not if the board has only removed it.
async fn killed(flow_state: &mut watch::Receiver<FlowState>) {
    if flow_state.wait_for(|flow_state| *flow_state == FlowState::Killed).await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Waits until the link is not frozen; `false` when the flow has been killed meanwhile.
async fn thawed(is_frozen: &mut watch::Receiver<bool>, flow_state: &mut watch::Receiver<FlowState>) -> bool {
    tokio::select! {
        biased;
        () = killed(flow_state) => false,
        _ = is_frozen.wait_for(|frozen| !frozen) => true,
    }
}

async fn read_all(
    switch: &Shared,
    flow: u64,
    mut read: OwnedReadHalf,
    mut flow_state: watch::Receiver<FlowState>,
    mut is_frozen: watch::Receiver<bool>,
) -> OwnedReadHalf {
    let mut frames = FrameReader::default();
    let mut bytes = vec![0; READ_BYTES];
    loop {
        if !thawed(&mut is_frozen, &mut flow_state).await {
            return read;
        }
        let count = tokio::select! {
            biased;
            _ = flow_state.wait_for(|flow_state| *flow_state != FlowState::Open) => None,
            Ok(_) = is_frozen.wait_for(|frozen| *frozen) => continue,
            count = read.read(&mut bytes) => Some(count),
        };
        let Some(Ok(count @ 1..)) = count else { return read };
        let Ok(received) = frames.received(&bytes[..count]) else {
            lock(switch).malformed(flow);
            return read;
        };
        let arrived: Vec<_> = received.iter().map(|frame| (frame.invoke, serve::understand(frame))).collect();
        {
            let mut switch = lock(switch);
            for (invoke, arrived) in arrived {
                switch.arrived(flow, invoke, arrived);
            }
        }
        // A busy connection must not keep the others of a single-threaded runtime waiting.
        tokio::task::yield_now().await;
    }
}

async fn write_all(
    mut write: OwnedWriteHalf,
    mut frames: mpsc::Receiver<Outgoing>,
    mut flow_state: watch::Receiver<FlowState>,
    mut is_frozen: watch::Receiver<bool>,
) {
    let mut batch = Vec::with_capacity(BATCH_FRAMES);
    let mut bytes = BytesMut::new();
    loop {
        let count = tokio::select! {
            biased;
            () = killed(&mut flow_state) => return,
            count = frames.recv_many(&mut batch, BATCH_FRAMES) => count,
        };
        if !thawed(&mut is_frozen, &mut flow_state).await || count == 0 {
            return;
        }
        for Outgoing { bytes: frame, not_before } in batch.drain(..) {
            if let Some(at) = not_before.filter(|at| *at > Instant::now()) {
                if !write_one(&mut write, &mut bytes, &mut flow_state, &mut is_frozen).await {
                    return;
                }
                tokio::select! {
                    biased;
                    () = killed(&mut flow_state) => return,
                    () = sleep_until(at) => {}
                }
            }
            bytes.extend_from_slice(&frame);
        }
        if !write_one(&mut write, &mut bytes, &mut flow_state, &mut is_frozen).await {
            return;
        }
    }
}

/// Writes and empties the buffer. Returns `false` if the flow has ended. If the peer reads nothing, this
/// function waits until the board closes the flow because its outbox is full.
async fn write_one(
    write: &mut OwnedWriteHalf,
    bytes: &mut BytesMut,
    flow_state: &mut watch::Receiver<FlowState>,
    is_frozen: &mut watch::Receiver<bool>,
) -> bool {
    while !bytes.is_empty() {
        if !thawed(is_frozen, flow_state).await {
            return false;
        }
        tokio::select! {
            biased;
            Ok(_) = flow_state.wait_for(|flow_state| *flow_state != FlowState::Open) => {
                // Try to send the rest, but do not wait for a peer that does not read.
                let is_all = write.try_write(bytes).is_ok_and(|count| count == bytes.len());
                bytes.clear();
                return is_all;
            }
            Ok(_) = is_frozen.wait_for(|frozen| *frozen) => {}
            written = write.write_buf(bytes) => {
                if written.is_err() {
                    return false;
                }
            }
        }
    }
    true
}
