//! Connections in memory between the clients of the phone page and this node's router: they are clients like any other.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::effect::NextHop;
use lyncpin_node::actor::flow::outbound::open_ahead;
use lyncpin_node::actor::node::refusals::TEST_AGENT;
use lyncpin_node::actor::node::{Connect, Node};
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_node::store::Records;
use lyncpin_node::transport::{Accepted, Peer, Stream};
use tokio::time::sleep;

/// Connections over which all clients of a node send.
const FLOWS: usize = 2;
const UNREAD_BYTES_MAX: usize = 256 * 1024;
const PORT: u16 = 5060;
/// After the connection for the other nodes has closed.
const OPEN_AGAIN: Duration = Duration::from_secs(1);

/// The front end of the phone page's clients on one node.
#[derive(Clone)]
pub struct InnerFrontEnd {
    front_end: FrontEnd,
    /// The host in the routes of its clients. No other host has this name (RFC 6761).
    host: String,
}

fn host(node: &str) -> String {
    format!("{node}.phone-page.invalid")
}

impl InnerFrontEnd {
    pub fn new(node: &str) -> Self {
        let host = host(node);
        let options = FrontEndOptions {
            record_route: Arc::new([format!("<sip:{host}:{PORT};transport=tcp;lr>")]),
            repeats_on_flow_loss: true,
            queue_max: 1024,
            ..FrontEndOptions::direct()
        };
        let front_end = FrontEnd::new(options);
        front_end.accept_stray_events();
        Self { front_end, host }
    }

    /// Adds the way to these clients. Requests for clients of a node that runs go over that node. The clients of a lost
    /// node are gone. This front end accepts their events, so their sessions follow the calls until new ones replace
    /// them. A session that is not replaced ends with its next keep-alive.
    pub fn reachable(&self, records: &Records, connect: Connect) -> Connect {
        let inner = self.clone();
        let records = records.clone();
        Arc::new(move |hop| {
            if !hop.host.ends_with(&host("")) {
                return connect(hop);
            }
            let is_running = records.store().members().iter().any(|member| host(&member.node) == hop.host);
            if hop.host != inner.host && is_running {
                return Box::pin(async { Err(std::io::Error::other("another node has this client")) });
            }
            let (near, far) = Stream::memory(UNREAD_BYTES_MAX);
            inner.front_end.accept(far);
            Box::pin(async { Ok(near) })
        })
    }

    /// Keeps a connection open over which the other nodes reach the clients of this one.
    pub(crate) async fn stay_reachable(&self, node: &Arc<Node>) {
        loop {
            let hop = NextHop { host: self.host.clone(), port: PORT, secure: false };
            // Err: never, it is in memory.
            let _ = open_ahead(node, hop).await;
            sleep(OPEN_AGAIN).await;
        }
    }

    /// Opens connections to the node if they are missing.
    pub fn connect(&self, node: &Arc<Node>, threads: &WorkerThreads) {
        while self.front_end.flows().len() < FLOWS {
            let (near, far) = Stream::memory(UNREAD_BYTES_MAX);
            if self.front_end.attach(far).is_err() {
                return;
            }
            let address = SocketAddr::from((Ipv4Addr::LOCALHOST, PORT));
            let peer = Peer { address, via: address, names: Vec::new(), secure: false };
            threads.serve(node.clone(), Accepted { stream: near, peer });
        }
    }

    /// A client for one person's phone, not signed in.
    pub fn user(&self, user: &str, line: &str) -> RccUser {
        // The same on each node, so that a sign-in replaces the session of a lost node's client.
        self.client(user, line, "phone-page", super::USER_AGENT)
    }

    /// The same for the acceptance test, whose session leaves that of the page alone.
    pub fn tester(&self, user: &str, line: &str) -> RccUser {
        self.client(user, line, &format!("test-{}", self.host), TEST_AGENT)
    }

    fn client(&self, user: &str, line: &str, endpoint: &str, user_agent: &str) -> RccUser {
        // The users file may have an address without its scheme.
        let scheme = if user.contains(':') { "" } else { "sip:" };
        let mut options = UserOptions::new(format!("{scheme}{user}"), line, "sip:phone-page@localhost");
        options.epid = endpoint.to_owned();
        options.user_agent = Some(user_agent.to_owned());
        options.client_host = format!("{}:{PORT}", self.host);
        options.session_expires_s = Some(super::SESSION_S);
        self.front_end.user(options)
    }
}
