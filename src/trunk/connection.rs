//! One connection with a peer: reads messages and writes those that wait for it, until either side closes it.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncWriteExt, ReadHalf, WriteHalf, split};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::connections::Event;
use crate::machine::input::FlowId;
use crate::sip::stream::{Frame, Framer, Limits};
use crate::trace::{Ends, Tap};
use crate::transport::{Stream, read_with};

/// Messages that wait for a peer. If there are more, it reads too slowly, and its connection is closed.
pub const QUEUE_MAX: usize = 2_048;
/// A peer that accepts none of our bytes for this long counts as gone.
const WRITE_TIMEOUT: Duration = Duration::from_secs(20);
/// Time-out for the last messages to a peer that has closed the connection.
const LAST_TIMEOUT: Duration = Duration::from_secs(1);

/// Limits for the messages of a peer.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    pub limits: Limits,
    /// Time from the first byte of a message to its last.
    pub head_timeout: Duration,
}

/// The parts that a connection needs to run.
pub struct Connection {
    pub flow: FlowId,
    pub ends: Ends,
    pub reading: Reading,
    /// For answers to keep-alives. It does not keep the connection open.
    pub replies: mpsc::WeakSender<Bytes>,
    pub inbox: mpsc::Sender<Event>,
    pub tap: Arc<Tap>,
}

impl Connection {
    /// Returns when the connection is closed.
    pub async fn run(self, stream: Stream, outgoing: mpsc::Receiver<Bytes>) {
        let (reader, writer) = split(stream);
        let mut writing = pin!(self.write(writer, outgoing));
        let is_read = tokio::select! {
            () = self.read(reader) => true,
            () = &mut writing => false,
        };
        // Err: the worker has ended, and with it this connection.
        let _ = self.inbox.send(Event::Closed { flow: self.flow }).await;
        if is_read {
            // Err: the peer does not read the last messages.
            let _ = timeout(LAST_TIMEOUT, writing).await;
        }
    }

    /// Returns when the peer has closed the connection, sends something else than SIP, or stops within a message.
    async fn read(&self, mut reader: ReadHalf<Stream>) {
        let mut framer = Framer::new(self.reading.limits);
        loop {
            loop {
                match framer.next_frame() {
                    Ok(None) => break,
                    Ok(Some(Frame::Message(message))) => {
                        self.tap.received(|| self.ends, &message);
                        if self.inbox.send(Event::Message { flow: self.flow, message }).await.is_err() {
                            return;
                        }
                    }
                    Ok(Some(Frame::Ping)) => self.reply(Bytes::from_static(b"\r\n")),
                    Ok(Some(Frame::Malformed { reply, .. })) => {
                        reply.into_iter().for_each(|reply| self.reply(reply.to_bytes()));
                    }
                    Err(error) => {
                        error.reply().into_iter().for_each(|reply| self.reply(reply.to_bytes()));
                        return;
                    }
                }
            }
            let is_mid_message = framer.is_mid_message();
            let received = read_with(&mut reader, |bytes| {
                framer.push(bytes);
                bytes.len()
            });
            let received = match is_mid_message {
                true => timeout(self.reading.head_timeout, received).await.unwrap_or(Ok(0)),
                false => received.await,
            };
            if !received.is_ok_and(|bytes| bytes > 0) {
                return;
            }
        }
    }

    fn reply(&self, bytes: Bytes) {
        if let Some(replies) = self.replies.upgrade() {
            // Err: the peer reads too slowly. Its connection is closed with the next message.
            let _ = replies.try_send(bytes);
        }
    }

    /// Returns when the connection is broken or has no more senders.
    async fn write(&self, mut writer: WriteHalf<Stream>, mut outgoing: mpsc::Receiver<Bytes>) {
        while let Some(bytes) = outgoing.recv().await {
            self.tap.sent(|| self.ends, &bytes);
            let writing = async {
                writer.write_all(&bytes).await?;
                if outgoing.is_empty() { writer.flush().await } else { Ok(()) }
            };
            if !matches!(timeout(WRITE_TIMEOUT, writing).await, Ok(Ok(()))) {
                return;
            }
        }
        // Err: the peer has closed it first.
        let _ = timeout(LAST_TIMEOUT, writer.shutdown()).await;
    }
}
