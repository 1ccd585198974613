//! Connections of a simulated peer. Those that it opens come from its own address.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use lyncpin_node::runtime;
use lyncpin_node::transport::read_with;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, DuplexStream, split};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::Shared;

const WAITING_MAX: usize = 4_096;
/// A frozen node's kernel accepts connections. Others refuse at once.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// Opens a connection in memory to a gateway. `None`: it is refused.
pub type Dial = Box<dyn Fn(SocketAddr) -> BoxFuture<'static, Option<DuplexStream>> + Send + Sync>;

#[derive(Default)]
pub struct Transport(Mutex<Flows>);

#[derive(Default)]
struct Flows {
    last: u64,
    /// With the gateway's address.
    open: BTreeMap<u64, (SocketAddr, mpsc::Sender<Bytes>)>,
    /// Gateways that the balancer does not use.
    avoided: Vec<SocketAddr>,
}

impl Transport {
    fn with<T>(&self, change: impl FnOnce(&mut Flows) -> T) -> T {
        change(&mut self.0.lock())
    }
}

impl super::TrunkPeer {
    /// Runs a connection in memory that a gateway has opened from this address.
    pub fn attach(&self, stream: DuplexStream, gateway: SocketAddr) {
        self.shared.run(stream, gateway);
    }

    /// Sends no further requests to a gateway, or again, like a balancer after its health check. Responses still use
    /// its connections.
    pub fn avoid(&self, node: usize, is_avoided: bool) {
        let gateway = self.shared.0.options.gateways[node];
        self.shared.0.transport.with(|flows| {
            flows.avoided.retain(|avoided| *avoided != gateway);
            if is_avoided {
                flows.avoided.push(gateway);
            }
        });
    }
}

impl Shared {
    /// Sends over this connection. Lost if it is closed.
    pub(super) fn send(&self, flow: u64, message: &Message) {
        let bytes = message.to_bytes();
        self.0.transport.with(|flows| {
            if flows.open.get(&flow).is_some_and(|(_, queue)| queue.try_send(bytes).is_err()) {
                flows.open.remove(&flow);
            }
        });
    }

    /// Whether requests may use a connection with this peer. One that a gateway has opened shows only its host.
    fn is_used(&self, avoided: &[SocketAddr], peer: SocketAddr) -> bool {
        let is_named = self.0.options.gateways.contains(&peer);
        avoided.iter().all(|gateway| if is_named { *gateway != peer } else { gateway.ip() != peer.ip() })
    }

    /// An open connection: this one, or one to `node`, or else a new one to the first node that accepts it.
    pub(super) async fn flow(&self, node: Option<usize>, flow: u64) -> u64 {
        let gateways = &self.0.options.gateways;
        loop {
            let (open, avoided) = self.0.transport.with(|flows| {
                let wanted = node.map(|node| gateways[node]);
                let mut used = flows.open.iter().filter(|(_, (peer, _))| self.is_used(&flows.avoided, *peer));
                let found = used.find(|(open, (peer, _))| **open == flow || wanted == Some(*peer));
                (found.map(|(flow, _)| *flow), flows.avoided.clone())
            });
            if let Some(open) = open {
                return open;
            }
            let wanted = gateways
                .iter()
                .enumerate()
                .filter(|(at, gateway)| node.is_none_or(|node| node == *at) && !avoided.contains(gateway));
            for (_, gateway) in wanted {
                let flow = match &self.0.dial {
                    Some(dial) => dial(*gateway).await.map(|stream| self.run(stream, *gateway)),
                    None => self.connect(*gateway).await.map(|stream| self.run(stream, *gateway)),
                };
                if let Some(flow) = flow {
                    return flow;
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn connect(&self, gateway: SocketAddr) -> Option<TcpStream> {
        let socket = TcpSocket::new_v4().ok()?;
        socket.bind(SocketAddr::new(self.0.address.ip(), 0)).ok()?;
        timeout(CONNECT_TIMEOUT, socket.connect(gateway)).await.ok()?.ok()
    }

    fn run(&self, stream: impl AsyncRead + AsyncWrite + Send + 'static, peer: SocketAddr) -> u64 {
        let (queue, waiting) = mpsc::channel(WAITING_MAX);
        let flow = self.0.transport.with(|flows| {
            flows.last += 1;
            flows.open.insert(flows.last, (peer, queue));
            flows.last
        });
        let shared = self.clone();
        runtime::spawn(Box::pin(async move {
            shared.run_connection(flow, stream, waiting).await;
            shared.0.transport.with(|flows| flows.open.remove(&flow));
            shared.resend(flow).await;
        }));
        flow
    }

    /// If a connection is closed, sends its open requests over another one. Those that begin a call are lost.
    pub(super) async fn resend(&self, mut lost: u64) {
        let is_open = |flow: u64| self.0.transport.with(|flows| flows.open.contains_key(&flow));
        while !is_open(lost) && self.lock().calls.values().any(|call| call.waits_on(lost)) {
            let flow = self.flow(None, 0).await;
            let mut again = Vec::new();
            for call in self.lock().calls.values_mut().filter(|call| call.waits_on(lost)) {
                again.extend(call.resend(lost, flow));
            }
            again.iter().for_each(|request| self.send(flow, request));
            lost = flow;
        }
    }

    async fn run_connection(&self, flow: u64, stream: impl AsyncRead + AsyncWrite, mut waiting: mpsc::Receiver<Bytes>) {
        let (mut reader, mut writer) = split(stream);
        let mut framer = Framer::new(Limits::default());
        let reading = async {
            while let Ok(1..) = read_with(&mut reader, |bytes| {
                framer.push(bytes);
                bytes.len()
            })
            .await
            {
                loop {
                    match framer.next_frame() {
                        Ok(Some(Frame::Message(message))) => {
                            for response in self.received(flow, &message) {
                                self.send(flow, &response);
                            }
                        }
                        Ok(Some(Frame::Ping)) => {}
                        Ok(Some(Frame::Malformed { error, .. })) => self.record_fault(format!("malformed: {error}")),
                        Ok(None) => break,
                        Err(error) => return self.record_fault(format!("not SIP: {error}")),
                    }
                }
            }
        };
        let writing = async {
            while let Some(bytes) = waiting.recv().await {
                if writer.write_all(&bytes).await.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            biased;
            () = reading => {}
            () = writing => {}
        }
    }

    fn record_fault(&self, fault: String) {
        self.lock().faults.push(fault);
    }
}

pub(super) async fn accept(shared: Shared, listener: TcpListener) {
    while let Ok((stream, peer)) = listener.accept().await {
        shared.run(stream, peer);
    }
}
