//! What one node finds out about the real clients, for the node that conducts a failover test.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::try_join_all;
use lyncpin_admin::ApiError;
use lyncpin_admin::server::open_pages::{Page, open_pages};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::recent_attempts::is_own_client;
use lyncpin_node::actor::record;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::part_of;
use lyncpin_proto::machine::dialog::Dialog;
use lyncpin_proto::machine::effect::NextHop;
use lyncpin_proto::machine::session::Session;
use serde::{Deserialize, Serialize};
use tokio::io::AsyncReadExt;
use tokio::time::timeout;

use crate::pair_address::VirtualIp;
use crate::setup::host_and_port;

/// Those with the most sessions are tested.
const FRONT_ENDS_MAX: usize = 64;
/// With TLS 1.3, a front end rejects a certificate only after the handshake has ended here.
const REJECTION_TIME: Duration = Duration::from_millis(300);

/// The clients at one node.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Clients {
    /// If the pair has an address, only those that have opened it.
    pub pages: BTreeSet<Page>,
    pub front_ends: Vec<FrontEnd>,
    /// A front end, or its balancer, has opened a connection to this node.
    pub is_reached_by_lync: bool,
    /// Since this node has started.
    pub lync_requests: u64,
}

/// A Lync front end, and its response if it was sent a request.
#[derive(Serialize, Deserialize)]
pub(super) struct FrontEnd {
    pub address: String,
    /// A session that has moved here has sent it a request.
    pub is_asked: bool,
    /// Its best answer.
    pub status: Option<u16>,
}

/// This node cannot connect to a front end, so the test moves no user.
#[derive(Debug, thiserror::Error)]
#[error("it cannot connect to the front end {address}, so Lync would show no calls: {error}. No user was moved")]
struct Unreachable {
    address: String,
    error: io::Error,
}

impl Clients {
    pub fn here(virtual_ip: &VirtualIp) -> Self {
        let mut pages = open_pages();
        pages.retain(|page| virtual_ip.address.is_none_or(|address| page.listener.ip() == address));
        let front_ends = virtual_ip.node.hops.front_ends.tests().into_iter().map(|(hop, test)| FrontEnd {
            address: host_and_port(&hop.host, hop.port),
            is_asked: test.testers > 0,
            status: test.status,
        });
        Self {
            pages,
            front_ends: front_ends.collect(),
            is_reached_by_lync: virtual_ip.node.flows.is_used_by_a_client(),
            lync_requests: virtual_ip.node.hops.front_ends.requests.load(Ordering::Relaxed),
        }
    }
}

/// Connects to the front ends of both nodes' sessions. Sessions that then move here test the way of their events.
/// Returns the number of front ends.
pub(super) async fn reach_front_ends(node: &Arc<Node>) -> Result<usize, ApiError> {
    let reading = node.clone();
    let hops = run_blocking(move || front_ends(&reading)).await;
    let reach = async |hop: NextHop| {
        let address = host_and_port(&hop.host, hop.port);
        connect(node, hop).await.map_err(|error| ApiError::failed(Unreachable { address, error }))
    };
    try_join_all(Vec::from_iter(hops.iter().cloned().map(reach))).await?;
    let count = hops.len();
    node.hops.front_ends.begin_tests(hops);
    Ok(count)
}

async fn connect(node: &Node, hop: NextHop) -> io::Result<()> {
    let mut stream = (node.connect)(hop).await?;
    match timeout(REJECTION_TIME, stream.read_u8()).await {
        Ok(Err(error)) => Err(error),
        // A front end that stays silent has accepted the connection.
        Ok(Ok(_)) | Err(_) => Ok(()),
    }
}

fn front_ends(node: &Node) -> Vec<NextHop> {
    #[derive(Deserialize)]
    struct WithDialog {
        dialog: Dialog,
    }
    let is_secure = node.session_config.load().via_transport == "TLS";
    let mut sessions: HashMap<NextHop, usize> = HashMap::new();
    for record in node.records.store().scan(record::PREFIX).iter().filter(|one| !one.key.starts_with(record::WATCHES)) {
        if let Ok(WithDialog { dialog }) = part_of::<Session, WithDialog>(record)
            && !is_own_client(&dialog.user_agent)
        {
            *sessions.entry(dialog.next_hop(true, is_secure)).or_default() += 1;
        }
    }
    let mut hops = Vec::from_iter(sessions);
    hops.sort_by_key(|(_, sessions)| Reverse(*sessions));
    hops.into_iter().take(FRONT_ENDS_MAX).map(|(hop, _)| hop).collect()
}
