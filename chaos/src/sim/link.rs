//! The way from the product's link actor to the simulated PBX: a driver and a connection without a wire protocol.
//!
//! Messages wait as values in a [`Wire`]. The connection carries one byte for each.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use actix::Actor;
use lyncpin_config::Cti;
use lyncpin_core::link::{InvokeId, LinkRequest, Received};
use lyncpin_core::session::Session;
use lyncpin_cti::{
    BoxedStream, Connecting, CtiAddress, Driver, EncodeError, IsAmbiguous, LinkBroken, Output, PartyOrigins,
};
use lyncpin_node::actor::link::LinkActor;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::{SessionId, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::pbx::{Caller, Connection, Origin, Port, ToPbx};
use super::plan::Plan;

/// The settings of both nodes' links to a server. The heartbeat is the default; the other times are those of a run.
pub fn config(plan: &Plan, server: u64, request_timeout_ms: u64) -> Cti {
    Cti {
        name: format!("cm{server}"),
        request_timeout_ms,
        connect_timeout_ms: request_timeout_ms,
        backoff_min_ms: 200,
        backoff_max_ms: 400,
        // A takeover follows phones ahead of their sessions only if there are more than this.
        recovery_window: if plan.seed % 3 == 2 { 2 } else { Cti::default().recovery_window },
        standby_monitors: plan.has_standby_monitors(),
        ..Cti::default()
    }
}

/// Starts a link on the node's task set.
pub fn start(node: &Arc<Node>, port: Port, origin: Origin, config: Cti) {
    let wire = Wire::default();
    let connector = {
        let wire = wire.clone();
        move |_: &CtiAddress| -> Connecting {
            let opening = port.open(origin);
            let wire = wire.clone();
            Box::pin(async move {
                let connection = opening.await.map_err(|_| io::ErrorKind::ConnectionRefused)?;
                Ok(Box::new(Stream { connection, wire }) as BoxedStream)
            })
        }
    };
    let name_caller = {
        let wire = wire.clone();
        let records = node.records.clone();
        move |_, session: &SessionId| {
            let record = records.load::<Session>(&record::key(session)).ok().flatten();
            if let Some(ToPbx::Service { caller, .. }) = wire.lock().outgoing.back_mut() {
                *caller = record.map(|it| Caller { session: session.to_string(), device: it.value.appearance.device });
            }
        }
    };
    let entry = node.links.by_name(&config.name).expect("the node has this link").clone();
    let driver = WireDriver { wire, origins: PartyOrigins::default() };
    let link = LinkActor::new(config, Box::new(driver), Arc::new(connector)).on_sent(Box::new(name_caller));
    link.start_in(node, entry, Actor::start);
}

/// The messages between the driver and the present connection. Clones share them.
#[derive(Clone, Default)]
struct Wire(Arc<Mutex<Queues>>);

/// The messages that wait between the driver and its stream, in both directions.
#[derive(Default)]
struct Queues {
    outgoing: VecDeque<ToPbx>,
    incoming: VecDeque<Received>,
}

impl Wire {
    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.0.lock()
    }

    fn write(&self, message: ToPbx) -> Result<Vec<Output>, EncodeError> {
        self.lock().outgoing.push_back(message);
        Ok(vec![Output::Write(vec![0])])
    }
}

struct WireDriver {
    wire: Wire,
    origins: PartyOrigins,
}

impl Driver for WireDriver {
    /// The PBX sends nothing before the log-in.
    fn connected(&mut self) {
        *self.wire.lock() = Queues::default();
    }

    fn received(&mut self, bytes: &[u8], _: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs: Vec<Output> = self.wire.lock().incoming.drain(..bytes.len()).map(Output::Received).collect();
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, _: Timestamp) -> Result<Vec<Output>, EncodeError> {
        self.wire.write(ToPbx::Own(request))
    }

    fn send(&mut self, invoke_id: InvokeId, service: &Service, _: Timestamp) -> Result<Vec<Output>, EncodeError> {
        self.wire.write(ToPbx::Service { invoke_id, service: service.clone(), caller: None })
    }

    /// The link ignores the answer to an invoke id that it has settled.
    fn abandon(&mut self, _: InvokeId, _: Timestamp) {}

    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous) {
        self.origins = PartyOrigins::new(is_ambiguous);
    }
}

/// Presents a simulated connection as a byte stream. Each written byte sends one queued message.
struct Stream {
    connection: Connection,
    wire: Wire,
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if let Some(received) = ready!(self.connection.received.poll_recv(cx)) {
            self.wire.lock().incoming.push_back(received);
            buffer.put_slice(&[0]);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        for message in self.wire.lock().outgoing.drain(..bytes.len()) {
            self.connection.send(message);
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
