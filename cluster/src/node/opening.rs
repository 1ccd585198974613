//! A node's start: opens its store and, if that is empty, asks the other voters about the cluster.
//!
//! ```text
//!   intact store ─────────────────────────────────▶ continues under its id
//!   empty store ──all others are empty, too───────▶ they found a cluster together
//!         └───────another voter takes part already▶ new id, asks to be added
//!   damaged store ──moved aside───────────────────▶ new id, asks to be added
//!   excluded store ──moved aside──────────────────▶ new id, asks to be added
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::sleep;

use super::{FEATURE_LEVEL, NodeOptions, StartError, exclusion};
use crate::log::store_folder::{self, IN_USE_TURNS};
use crate::log::{Identity, Log, OpenError};
use crate::membership::node_number;
use crate::peer::{Acceptor, Link, Links, Service};
use crate::raft::Voter;
use crate::wire::{Hello, PROTOCOL};

const ROUNDS_MAX: u32 = 200;

/// A store in a folder, opened or just made.
pub(super) struct Opened {
    pub log: Log,
    pub identity: Identity,
    pub is_blank: bool,
    /// Why an empty store replaces the former one, and where the former one is now.
    pub damaged: Option<(String, PathBuf)>,
}

/// Opens the store of this node, or creates one. A process that is stopping may still hold its lock for a moment.
pub(super) async fn open(folder: &Path, cluster_id: &str, local_number: u64) -> Result<Opened, StartError> {
    let mut damaged = None;
    let (mut turn, mut has_discarded) = (0, false);
    loop {
        match open_now(folder, cluster_id, local_number) {
            Ok((log, identity)) => {
                // A store created by an interrupted start counts as none.
                let is_blank = log.is_blank();
                return Ok(Opened { log, identity, is_blank, damaged });
            }
            Err(Failed::Other(StartError::InUse { .. })) if turn < IN_USE_TURNS => {
                turn += 1;
                sleep(Duration::from_millis(10)).await;
            }
            Err(Failed::Other(error)) => return Err(error),
            Err(Failed::Damaged(reason)) if store_folder::is_unused(folder) => {
                store_folder::discard(folder)?;
                if std::mem::replace(&mut has_discarded, true) {
                    return Err(io::Error::other(reason).into());
                }
            }
            Err(Failed::Damaged(reason)) if damaged.is_none() => {
                let aside = match store_folder::given_up(folder) {
                    Some(_) => exclusion::save_and_set_aside(folder).await?,
                    None => store_folder::set_aside(folder)?,
                };
                tracing::error!(reason, aside = %aside.display(), "the record store cannot be used and was set aside; this node does not vote with it");
                damaged = Some((reason, aside));
            }
            Err(Failed::Damaged(reason)) => {
                return Err(StartError::Damaged { reason, aside: folder.to_owned() });
            }
        }
    }
}

enum Failed {
    Damaged(String),
    Other(StartError),
}

fn open_now(folder: &Path, cluster_id: &str, local_number: u64) -> Result<(Log, Identity), Failed> {
    let failed = |error: OpenError| match error {
        OpenError::Damaged(reason) => Failed::Damaged(reason),
        OpenError::InUse => Failed::Other(StartError::InUse { folder: folder.to_owned() }),
        OpenError::Io(error) => Failed::Other(error.into()),
    };
    if let Some(cause) = store_folder::given_up(folder) {
        return Err(Failed::Damaged(cause));
    }
    match Identity::read(folder).map_err(failed)? {
        Some(found) if found.cluster_id != cluster_id || node_number(found.node_id) != local_number => {
            let (folder, cluster_id) = (folder.to_owned(), cluster_id.to_owned());
            Err(Failed::Other(StartError::Foreign { folder, found, cluster_id, id: local_number }))
        }
        Some(found) => store_folder::open(folder, &found).map(|log| (log, found)).map_err(failed),
        None => {
            let identity = Identity::fresh(cluster_id, 0, local_number).map_err(|error| Failed::Other(error.into()))?;
            store_folder::create(folder, &identity).map(|log| (log, identity)).map_err(failed)
        }
    }
}

/// Replaces a store that was never used by one under another id.
pub(super) async fn replace_unused(
    opened: Opened,
    folder: &Path,
    node_id: u64,
    epoch: u64,
) -> Result<(Log, Identity), StartError> {
    let identity = Identity::fresh(&opened.identity.cluster_id, epoch, node_id)?;
    opened.log.close().await;
    drop(opened);
    for turn in 0.. {
        // sled releases the lock of a closed store on another thread.
        store_folder::discard(folder)?;
        match store_folder::create(folder, &identity) {
            Ok(log) => return Ok((log, identity)),
            Err(OpenError::InUse) if turn < IN_USE_TURNS => sleep(Duration::from_millis(10)).await,
            Err(OpenError::InUse) => break,
            Err(OpenError::Damaged(reason)) => return Err(StartError::Damaged { reason, aside: folder.to_owned() }),
            Err(OpenError::Io(error)) => return Err(error.into()),
        }
    }
    Err(StartError::InUse { folder: folder.to_owned() })
}

/// Links to the voters with the other node numbers, for a node that does not have their ids yet.
pub(super) struct Discovery(Vec<Link>);

/// The reports of the other voters.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Discovered {
    /// All of them have empty stores. The nodes with these boot nonces found the cluster; all
    /// support this feature level.
    AllBlank { boot_nonces: BTreeSet<u64>, understand: u32 },
    /// The cluster exists.
    Exists { epoch: u64, feature_level: u32 },
}

impl Discovery {
    pub(super) fn to(links: &Links, voters: &BTreeMap<u64, Voter>, local_id: u64) -> Self {
        Self(
            voters
                .iter()
                .filter(|(id, _)| **id != local_id)
                .map(|(id, voter)| links.link_to_number(*id, &voter.address))
                .collect(),
        )
    }

    pub(super) fn links(&self) -> &[Link] {
        &self.0
    }

    /// Waits until one of them takes part, or all are known to be empty. With `must_live` it
    /// waits until one takes part.
    pub(super) async fn request(&self, must_live: bool) -> Discovered {
        for turn in 0_u32.. {
            let peer_hello: Vec<Option<Hello>> = self.0.iter().map(Link::peer_hello).collect();
            if let Some(hello) = peer_hello.iter().flatten().find(|hello| hello.has_state) {
                return Discovered::Exists { epoch: hello.epoch, feature_level: hello.feature_level };
            }
            let boot_nonces: Option<BTreeSet<u64>> =
                peer_hello.iter().map(|hello| Some(hello.as_ref()?.boot_nonce)).collect();
            if let Some(boot_nonces) = boot_nonces.filter(|_| !must_live) {
                let understand =
                    peer_hello.iter().flatten().map(|hello| hello.understands).min().unwrap_or(FEATURE_LEVEL);
                return Discovered::AllBlank { boot_nonces, understand };
            }
            if turn == ROUNDS_MAX {
                match must_live {
                    true => tracing::warn!("waiting for a voter that has the records"),
                    false => {
                        tracing::info!("waiting for the other voters: a new cluster begins when all of them are there")
                    }
                }
            }
            // An empty node may have founded a cluster with the others since its last answer: ask again.
            if turn % 50 == 49 {
                self.0.iter().for_each(Link::hang_up);
            }
            sleep(Duration::from_millis(10)).await;
        }
        Discovered::AllBlank { boot_nonces: BTreeSet::new(), understand: 0 }
    }
}

/// A node's listener, before the node answers requests.
pub(super) struct ClusterListener {
    pub hello: Hello,
    pub acceptor: Acceptor,
    pub service_sender: watch::Sender<Option<Arc<Service>>>,
}

impl ClusterListener {
    /// `boot_nonce`: a random number if the store is empty, otherwise 0.
    pub async fn open(options: &NodeOptions, identity: &Identity, boot_nonce: u64) -> Result<Self, StartError> {
        let hello = hello(options, identity, boot_nonce);
        let failed = |source| StartError::Listen { address: options.listen, source };
        let listener = TcpListener::bind(options.listen).await.map_err(failed)?;
        let (service_sender, service) = watch::channel(None);
        let acceptor = Acceptor::start(listener, options.security.clone(), hello.clone(), service)?;
        Ok(Self { hello, acceptor, service_sender })
    }
}

/// This node's part of each handshake.
pub(super) fn hello(options: &NodeOptions, identity: &Identity, boot_nonce: u64) -> Hello {
    Hello {
        protocol: PROTOCOL,
        cluster_id: options.cluster_id.clone(),
        epoch: identity.epoch,
        from: identity.node_id,
        to: 0,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        feature_level: store_folder::feature_level(&options.folder),
        understands: FEATURE_LEVEL,
        any: false,
        boot_nonce,
        has_state: false,
        answers: false,
        lease_ms: options.timers.election_max_ms,
        refusal: None,
    }
}
