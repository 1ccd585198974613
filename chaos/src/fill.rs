//! Fills the stores of a stopped pair, for `benches/full_store.py`.
//!
//! This process runs the three voters without their gateways, so the records take the usual way through the log. It
//! reads one [`Request`] from each line of its input, and answers with the bytes of all records.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::{BoxFuture, try_join_all};
use lyncpin_cluster::compression::compress;
use lyncpin_cluster::log::Identity;
use lyncpin_cluster::node::{Node, NodeOptions};
use lyncpin_cluster::peer::{Relay, Security};
use lyncpin_cluster::raft::{Role, Timers, Voter};
use lyncpin_cluster::{Change, Claims, Command, FencedStore, Incarnation, Refusal, Reply};
use serde::Deserialize;
use tokio::runtime::{Handle, Runtime};
use tokio::time::sleep;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const ATTEMPTS_MAX: usize = 600;
/// About the size of a session's change.
const CHANGE_BYTES: usize = 200;

/// A pair on this machine, without TLS.
#[derive(Debug, clap::Args)]
pub struct FillPart {
    /// The folder with data1, data2 and data3.
    folder: PathBuf,
    /// The cluster addresses of both nodes and the witness.
    #[arg(num_args = 3, required = true)]
    addresses: Vec<SocketAddr>,
}

/// One line of the input, in JSON.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Request {
    /// Creates this many records. Each follows in a line of its own: the key, a space and the uncompressed body.
    Create { count: usize, dictionary: String },
    /// Cuts the log, and fills it to this size with changes that leave no record. `at_once` of them may share an entry.
    FillLog { bytes: u64, at_once: usize },
    /// The witness misses all further changes.
    StopWitness,
}

/// The voters have no gateway that could answer.
struct NoGateway;

impl Relay for NoGateway {
    fn handle(&self, _: u64, _: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        Box::pin(async { Err("this voter has no gateway".to_owned()) })
    }

    fn status(&self) -> BoxFuture<'static, Vec<u8>> {
        Box::pin(async { b"{}".to_vec() })
    }
}

impl FillPart {
    pub(crate) fn run(&self) -> Result<()> {
        Runtime::new()?.block_on(self.serve())
    }

    async fn serve(&self) -> Result<()> {
        let mut nodes = self.start_voters().await?;
        let writer = Writer::join(&nodes[..2]).await?;
        let mut lines = std::io::stdin().lines();
        while let Some(line) = lines.next() {
            match serde_json::from_str::<Request>(&line?)? {
                Request::Create { count, dictionary } => {
                    let mut changes = Vec::new();
                    for line in lines.by_ref().take(count) {
                        let line = line?;
                        let (key, body) = line.split_once(' ').context("a record has no body")?;
                        changes.push(writer.creation(key, compress(body.as_bytes().to_vec(), dictionary.as_bytes())));
                    }
                    writer.commit(changes).await?;
                }
                Request::FillLog { bytes, at_once } => {
                    try_join_all(nodes.iter().map(cut_log)).await?;
                    while writer.leader.status().log_bytes < bytes {
                        try_join_all((0..at_once).map(|_| writer.log_a_change())).await?;
                    }
                }
                Request::StopWitness => nodes.pop().context("no voter is left")?.halt().await,
            }
            println!("{}", writer.leader.replica().records().machine().bytes());
        }
        for node in &nodes {
            node.halt().await;
        }
        Ok(())
    }

    async fn start_voters(&self) -> Result<Vec<Node>> {
        let mut voters = BTreeMap::new();
        for (id, address) in (1_u64..).zip(&self.addresses) {
            let role = if id == 3 { Role::Witness } else { Role::Data };
            voters.insert(id, Voter { name: format!("node{id}"), address: address.to_string(), role });
        }
        let mut starting = Vec::new();
        for (id, voter) in &voters {
            let folder = self.folder.join(format!("data{id}"));
            starting.push(Node::start(NodeOptions {
                cluster_id: Identity::read(&folder)?.context("a voter has no store")?.cluster_id,
                id: *id,
                name: voter.name.clone(),
                role: voter.role,
                listen: voter.address.parse()?,
                voters: voters.clone(),
                unlisted: BTreeMap::new(),
                folder,
                security: Security::Loopback,
                timers: Timers::WAN,
                runtime: Handle::current(),
                relay: Arc::new(NoGateway),
            }));
        }
        Ok(try_join_all(starting).await?)
    }
}

/// Returns when this voter's snapshot has replaced its log.
async fn cut_log(node: &Node) -> Result<()> {
    const REST_BYTES_MAX: u64 = 64 * 1024;
    let raft = node.replica().raft();
    while node.status().log_bytes > REST_BYTES_MAX {
        raft.trigger().snapshot().await?;
        sleep(10 * POLL_INTERVAL).await;
        raft.trigger().purge_log(node.status().applied.unwrap_or_default()).await?;
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// An incarnation of the leader.
struct Writer {
    leader: Node,
    incarnation: Incarnation,
}

impl Writer {
    async fn join(nodes: &[Node]) -> Result<Self> {
        for _ in 0..ATTEMPTS_MAX {
            if let Some(leader) = nodes.iter().find(|node| node.replica().is_leader())
                && let Ok(incarnation) = leader.join().await
            {
                return Ok(Self { leader: leader.clone(), incarnation });
            }
            sleep(POLL_INTERVAL).await;
        }
        bail!("no node leads")
    }

    fn creation(&self, key: &str, body: Vec<u8>) -> Change {
        let writer = self.incarnation;
        Change::Put { writer, key: key.into(), expected: 0, claims: Claims::default(), body: body.into() }
    }

    /// The second creation of the key is stale, so the batch enters the log and changes nothing.
    async fn log_a_change(&self) -> Result<()> {
        self.commit(vec![self.creation("site/filler", vec![7; CHANGE_BYTES]); 2]).await
    }

    /// A stale batch counts as committed, because an earlier attempt may have succeeded.
    async fn commit(&self, changes: Vec<Change>) -> Result<()> {
        for _ in 0..ATTEMPTS_MAX {
            match self.leader.replica().propose(Command::Batch { changes: changes.clone() }).await {
                Ok(Reply::Applied { .. } | Reply::Refused { refusal: Refusal::Stale { .. }, .. }) => return Ok(()),
                Ok(other) => bail!("the store has answered {other:?}"),
                Err(_) => sleep(POLL_INTERVAL).await,
            }
        }
        bail!("the voters have no quorum")
    }
}
