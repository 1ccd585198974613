//! The open connections with peers, and the way of a message to its peer.
//!
//! A request uses a connection that leads to its next hop. If there is none, one is opened, and the request waits. A
//! response uses the connection of its request; if that is closed, any other with the same peer.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use bytes::Bytes;
use tokio::net::lookup_host;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::connection::{Connection, QUEUE_MAX, Reading};
use crate::config::TrunkPeer;
use crate::machine::effect::NextHop;
use crate::machine::input::FlowId;
use crate::sip::Message;
use crate::store::Incarnation;
use crate::trace::{Ends, Tap};
use crate::transport::{Connector, Peer, Stream};

/// Messages that wait while one connection is being opened.
const WAITING_MAX: usize = 1_024;
/// A flow's number begins with the incarnation of its node, so every node can identify its owner.
const INCARNATION_SHIFT: u32 = 40;
/// Marks the flows of the trunk; those of users have numbers without this bit.
const OF_TRUNK: u64 = 1 << 39;

/// An event on the connections.
pub enum Event {
    Message { flow: FlowId, message: Box<Message> },
    Closed { flow: FlowId },
}

/// A message to a peer that waits for a connection.
pub struct Waiting {
    /// The call that is informed if the message cannot be sent. `None`: a response, or a request outside a call.
    pub call: Option<Arc<str>>,
    pub message: Box<Message>,
}

/// The next hop of requests to a peer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Way {
    pub peer: Arc<str>,
    pub hop: NextHop,
}

enum State {
    Open(FlowId),
    Opening(Vec<Waiting>),
}

/// The result of sending a message.
pub enum Sending {
    /// It is sent, or waits for a connection that is being opened.
    Done,
    /// It waits, and the caller must open a connection for this way.
    Open(Way),
    /// Too many wait already.
    Refused(Waiting),
}

struct Open {
    peer: Arc<str>,
    address: IpAddr,
    queue: mpsc::Sender<Bytes>,
}

pub struct Connections {
    incarnation: Incarnation,
    opened: u64,
    open: HashMap<FlowId, Open>,
    ways: HashMap<Way, State>,
    reading: Reading,
    inbox: mpsc::Sender<Event>,
    tap: Arc<Tap>,
    /// They end with this list.
    running: JoinSet<()>,
}

impl Connections {
    pub fn new(incarnation: Incarnation, reading: Reading, inbox: mpsc::Sender<Event>, tap: Arc<Tap>) -> Self {
        let (open, ways, running) = (HashMap::new(), HashMap::new(), JoinSet::new());
        Self { incarnation, opened: 0, open, ways, reading, inbox, tap, running }
    }

    /// Runs a connection with this peer until it closes.
    pub fn add(&mut self, stream: Stream, peer: &str, address: SocketAddr, is_secure: bool) -> FlowId {
        while self.running.try_join_next().is_some() {}
        self.opened += 1;
        let flow = FlowId(self.incarnation.0 << INCARNATION_SHIFT | OF_TRUNK | self.opened);
        let (queue, outgoing) = mpsc::channel(QUEUE_MAX);
        let connection = Connection {
            flow,
            ends: Ends { flow: flow.0, local: stream.local_address(), peer: address, is_secure },
            reading: self.reading,
            replies: queue.downgrade(),
            inbox: self.inbox.clone(),
            tap: self.tap.clone(),
        };
        self.open.insert(flow, Open { peer: peer.into(), address: address.ip().to_canonical(), queue });
        self.running.spawn(connection.run(stream, outgoing));
        flow
    }

    pub fn closed(&mut self, flow: FlowId) {
        self.open.remove(&flow);
        self.ways.retain(|_, state| !matches!(state, State::Open(known) if *known == flow));
    }

    /// The peer of an open connection.
    pub fn peer_of(&self, flow: FlowId) -> Option<&Arc<str>> {
        self.open.get(&flow).map(|open| &open.peer)
    }

    /// The node of a flow that another node has or had.
    pub fn elsewhere(&self, flow: FlowId) -> Option<Incarnation> {
        let incarnation = Incarnation(flow.0 >> INCARNATION_SHIFT);
        (flow != FlowId::GONE && incarnation != self.incarnation).then_some(incarnation)
    }

    /// False: the connection is closed.
    pub fn send(&mut self, flow: FlowId, bytes: Bytes) -> bool {
        let is_sent = self.open.get(&flow).is_some_and(|open| open.queue.try_send(bytes).is_ok());
        if !is_sent {
            // If its queue is full, this closes the connection.
            self.closed(flow);
        }
        is_sent
    }

    /// Sends over the newest connection with a peer. False: there is none.
    pub fn send_to_peer(&mut self, peer: &str, bytes: &Bytes) -> bool {
        while let Some(flow) = self.newest(|open| *open.peer == *peer) {
            if self.send(flow, bytes.clone()) {
                return true;
            }
        }
        false
    }

    fn newest(&self, is_meant: impl Fn(&Open) -> bool) -> Option<FlowId> {
        self.open.iter().filter(|(_, open)| is_meant(open)).map(|(flow, _)| *flow).max()
    }

    /// Sends a message to its next hop, over a connection that this server has opened if there is one.
    pub fn send_to_hop(&mut self, way: Way, waiting: Waiting) -> Sending {
        let bytes = waiting.message.to_bytes();
        let address: Option<IpAddr> = way.hop.host.parse().ok();
        let known = match self.ways.get(&way) {
            Some(State::Open(flow)) => Some(*flow),
            // Queued messages go first.
            Some(State::Opening(_)) => None,
            None => address.and_then(|address| self.newest(|open| open.peer == way.peer && open.address == address)),
        };
        if known.is_some_and(|flow| self.send(flow, bytes)) {
            return Sending::Done;
        }
        match self.ways.get_mut(&way) {
            Some(State::Opening(others)) if others.len() >= WAITING_MAX => return Sending::Refused(waiting),
            Some(State::Opening(others)) => others.push(waiting),
            _ => {
                self.ways.insert(way.clone(), State::Opening(vec![waiting]));
                return Sending::Open(way);
            }
        }
        Sending::Done
    }

    /// A connection for this way was opened or not. Returns the messages that cannot be sent.
    pub fn opened(&mut self, way: Way, stream: Option<Stream>) -> Vec<Waiting> {
        let waiting = match self.ways.remove(&way) {
            Some(State::Opening(waiting)) => waiting,
            _ => Vec::new(),
        };
        let Some(stream) = stream else {
            // Another connection with the peer may still work.
            return waiting.into_iter().filter(|one| !self.send_to_peer(&way.peer, &one.message.to_bytes())).collect();
        };
        let nowhere = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), way.hop.port);
        let address = stream.remote_address().unwrap_or(nowhere);
        let flow = self.add(stream, &way.peer, address, way.hop.secure);
        let failed = waiting.into_iter().filter(|one| !self.send(flow, one.message.to_bytes())).collect();
        if self.open.contains_key(&flow) {
            self.ways.insert(way, State::Open(flow));
        }
        failed
    }
}

/// The peer that has opened a connection. Peers with the same address are distinguished by their certificates. A peer with
/// TLS may not come without.
pub fn whose<'a>(peers: &'a [TrunkPeer], from: &Peer) -> Option<&'a TrunkPeer> {
    let is_near = |peer: &&TrunkPeer| {
        let is_known = peer.sources().iter().any(|network| network.contains(from.address.ip()));
        is_known && (from.secure || !peer.address.secure)
    };
    let is_named = |peer: &&TrunkPeer| from.names.iter().any(|name| name.eq_ignore_ascii_case(&peer.address.host));
    let near = || peers.iter().filter(is_near);
    near().find(is_named).or_else(|| near().next())
}

/// The next hop as far as the peer may choose it: a server in its own networks, as protected as its address is.
/// Otherwise the configured address.
pub fn permitted(peer: &TrunkPeer, hop: &NextHop) -> NextHop {
    let own = own_address(peer);
    let is_own = hop.host.eq_ignore_ascii_case(&own.host);
    let is_near = match hop.host.parse::<IpAddr>() {
        Ok(address) => peer.sources().iter().any(|network| network.contains(address)),
        // A name is looked up before a connection is opened.
        Err(_) => !hop.host.is_empty(),
    };
    match hop.secure == own.secure && hop.port != 0 && (is_own || is_near) {
        true => hop.clone(),
        false => own,
    }
}

pub fn own_address(peer: &TrunkPeer) -> NextHop {
    let address = &peer.address;
    NextHop { host: address.host.clone(), port: address.port, secure: address.secure }
}

/// Opens a connection to a server of the peer. A host name that came in a message must lead into the peer's networks;
/// otherwise the configured address is used.
pub async fn connect(connector: Connector, peer: TrunkPeer, hop: NextHop) -> io::Result<Stream> {
    let own = own_address(&peer);
    let is_certain = hop.host.eq_ignore_ascii_case(&own.host) || hop.host.parse::<IpAddr>().is_ok();
    let is_near = is_certain || {
        // Err: the name is not known here.
        let found = lookup_host((&*hop.host, hop.port)).await;
        let sources = peer.sources();
        let is_source = |address: SocketAddr| sources.iter().any(|network| network.contains(address.ip()));
        found.is_ok_and(|mut addresses| addresses.any(is_source))
    };
    let hop = if is_near { hop } else { own };
    connector.connect(&hop.host, hop.port, hop.secure).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(name: &str, address: &str, networks: &[&str]) -> TrunkPeer {
        let networks = networks.iter().map(|network| network.parse().unwrap()).collect();
        TrunkPeer { name: name.into(), address: address.parse().unwrap(), networks, ..TrunkPeer::default() }
    }

    fn from(address: &str, names: &[&str], secure: bool) -> Peer {
        let address = SocketAddr::new(address.parse().unwrap(), 49_152);
        Peer { address, via: address, names: names.iter().map(|name| (*name).to_owned()).collect(), secure }
    }

    #[test]
    fn a_connection_belongs_to_the_peer_with_its_address_and_certificate() {
        let peers = [
            peer("med01", "tls://med01.contoso.com:5067", &["192.0.2.16/28"]),
            peer("med02", "tls://med02.contoso.com:5067", &["192.0.2.16/28"]),
            peer("pbx1", "tcp://192.0.2.40:5060", &[]),
        ];
        let table = [
            ("192.0.2.21", &["med02.contoso.com"][..], true, Some("med02")),
            ("192.0.2.21", &["MED01.contoso.com"], true, Some("med01")),
            ("192.0.2.21", &[], false, None),
            ("192.0.2.40", &[], false, Some("pbx1")),
            ("::ffff:192.0.2.40", &[], false, Some("pbx1")),
            ("192.0.2.41", &[], false, None),
        ];
        for (address, names, secure, owner) in table {
            let found = whose(&peers, &from(address, names, secure));
            assert_eq!(found.map(|peer| peer.name.as_str()), owner, "{address} {names:?}");
        }
    }

    #[test]
    fn a_peer_cannot_send_the_gateway_to_another_machine() {
        let peer = peer("pbx1", "tcp://192.0.2.40:5060", &["192.0.2.40", "192.0.2.41"]);
        let hop = |host: &str, port, secure| NextHop { host: host.to_owned(), port, secure };
        for allowed in [hop("192.0.2.41", 5070, false), hop("pbx1b.contoso.com", 5060, false)] {
            assert_eq!(permitted(&peer, &allowed), allowed);
        }
        for refused in [hop("198.51.100.7", 5060, false), hop("192.0.2.41", 5061, true), hop("", 0, false)] {
            assert_eq!(permitted(&peer, &refused), own_address(&peer), "{refused:?}");
        }
    }

    /// `localhost` is a name that came in a message. It leads out of the peer's networks.
    #[tokio::test]
    async fn a_name_that_leads_elsewhere_is_not_used() {
        let own = tokio::net::TcpListener::bind("127.0.0.9:0").await.unwrap();
        let address = own.local_addr().unwrap();
        let peer = peer("pbx1", &format!("tcp://{address}"), &[]);
        let hop = NextHop { host: "localhost".to_owned(), port: 1, secure: false };
        let stream = connect(Connector::default(), peer, hop).await.unwrap();
        assert_eq!(stream.remote_address(), Some(address));
    }
}
