//! The pool's servers: connections, and the messages on them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_node::transport::{Accepted, Listener, Stream, read_with};
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits};
use parking_lot::MutexGuard;
use tokio::io::{AsyncWriteExt, split};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep};

use super::Shared;
use super::requests::{Inside, Outgoing};

/// Messages that wait for a slow client. Its connection is closed when there are more.
const WAITING_MAX: usize = 10_000;
const LIMITS: Limits = Limits { head_bytes_max: 32 * 1024, headers_max: 256, body_bytes_max: 5_000 * 1024 };

/// Serves one address until the pool stops. `is_down`: it accepts nothing, and its connections end.
pub(super) async fn serve(pool: Shared, server: usize, mut listener: Listener, mut is_down: watch::Receiver<bool>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            changed = is_down.changed() => {
                if changed.is_err() {
                    return;
                }
                connections.abort_all();
            }
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => {
                let Some(Accepted { stream, .. }) = accepted else { return };
                if !*is_down.borrow() {
                    connections.spawn(run_connection(pool.clone(), server, stream));
                }
            }
        }
    }
}

/// Ends registrations whose time is over.
pub(super) async fn expire(pool: Shared) {
    let mut ticks = interval(Duration::from_secs(1));
    loop {
        ticks.tick().await;
        pool.with(|inside| inside.expire(Instant::now()));
    }
}

async fn run_connection(pool: Shared, server: usize, stream: Stream) {
    pool.inside().front_ends.all[server].connections += 1;
    let (queue, mut waiting) = mpsc::channel::<Bytes>(WAITING_MAX);
    let flow = pool.open(queue);
    let (mut reader, mut writer) = split(stream);
    let mut framer = Framer::new(LIMITS);
    let reading = async {
        // Err or an empty read: the client has closed the connection.
        while let Ok(received) = read_with(&mut reader, |bytes| {
            framer.push(bytes);
            bytes.len()
        })
        .await
            && received > 0
        {
            loop {
                match framer.next_frame() {
                    Ok(Some(Frame::Message(message))) => {
                        let delay = pool.inside().mishaps.delay;
                        if !delay.is_zero() {
                            sleep(delay).await;
                        }
                        pool.with(|inside| inside.received(server, flow.0, &message));
                    }
                    Ok(Some(Frame::Ping)) => pool.send(flow.0, Bytes::from_static(b"\r\n")),
                    Ok(Some(Frame::Malformed { error, .. })) => pool.record_fault(format!("malformed: {error}")),
                    Ok(None) => break,
                    Err(error) => return pool.record_fault(format!("not SIP: {error}")),
                }
            }
        }
    };
    let writing = async {
        while let Some(bytes) = waiting.recv().await {
            if writer.write_all(&bytes).await.is_err() || writer.flush().await.is_err() {
                return;
            }
        }
    };
    tokio::select! {
        () = reading => {}
        () = writing => {}
    }
}

/// A connection's place in the list of queues.
struct Flow(u64, Shared);

impl Drop for Flow {
    fn drop(&mut self) {
        self.1.0.flows.lock().remove(&self.0);
    }
}

impl Shared {
    pub fn inside(&self) -> MutexGuard<'_, Inside> {
        self.0.inside.lock()
    }

    fn open(&self, queue: mpsc::Sender<Bytes>) -> Flow {
        let mut flows = self.0.flows.lock();
        let number = self.0.opened.fetch_add(1, Ordering::Relaxed) + 1;
        flows.insert(number, queue);
        Flow(number, self.clone())
    }

    fn record_fault(&self, fault: String) {
        self.inside().faults.push(fault);
    }

    /// Changes the pool's state, and sends what follows from it. The lock is held until everything is queued, so that
    /// notifications keep their order.
    pub fn with(&self, change: impl FnOnce(&mut Inside) -> Outgoing) {
        let mut inside = self.inside();
        for (flow, message) in change(&mut inside) {
            if flow > inside.mishaps.silent_flows {
                self.send(flow, message.to_bytes());
            }
        }
    }

    fn send(&self, flow: u64, bytes: Bytes) {
        let mut flows = self.0.flows.lock();
        if flows.get(&flow).is_some_and(|queue| queue.try_send(bytes).is_err()) {
            flows.remove(&flow);
        }
    }
}
