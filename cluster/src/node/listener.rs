//! A node's listener, before the node answers requests.

use std::sync::Arc;

use tokio::net::TcpListener;
use tokio::sync::watch;

use super::{FEATURE_LEVEL, NodeOptions, StartError};
use crate::log::{Identity, store_folder};
use crate::peer::{Acceptor, Service};
use crate::wire::{Hello, PROTOCOL};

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
