//! Connections that other voters have opened to this node. They carry this node's requests while it cannot open a
//! connection itself: a firewall may allow one direction only. So a node that receives the leader's heartbeats can
//! also reach the leader.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use super::link::Channel;
use super::service::Service;
use crate::wire::Frame;

/// Clones share the table.
#[derive(Clone, Default)]
pub struct Inbound(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// By the id of the voter that has opened the connection.
    channels: Mutex<BTreeMap<u64, Channel>>,
    /// Answers requests that arrive over connections which this node has opened.
    service: watch::Sender<Option<Weak<Service>>>,
}

/// A connection in the table, until this is dropped.
pub struct Listed {
    inbound: Inbound,
    from: u64,
    channel: Channel,
}

impl Inbound {
    /// The connection that this voter has opened, if any.
    pub fn from(&self, id: u64) -> Option<Channel> {
        self.channels().get(&id).filter(|channel| channel.is_open()).cloned()
    }

    /// The latest connection of a voter replaces the one before.
    pub(crate) fn list(&self, from: u64, channel: Channel) -> Listed {
        self.channels().insert(from, channel.clone());
        Listed { inbound: self.clone(), from, channel }
    }

    pub fn answer_with(&self, service: &Arc<Service>) {
        self.0.service.send_replace(Some(Arc::downgrade(service)));
    }

    /// Waits for the voter to be built; `None`: it has stopped.
    pub(crate) async fn service(&self) -> Option<Arc<Service>> {
        let mut service = self.0.service.subscribe();
        let found = service.wait_for(Option::is_some).await.ok()?;
        found.as_ref()?.upgrade()
    }

    fn channels(&self) -> MutexGuard<'_, BTreeMap<u64, Channel>> {
        self.0.channels.lock()
    }
}

impl Listed {
    pub(crate) fn answered(&self, frame: Frame) {
        self.channel.pending().answered(frame);
    }
}

impl Drop for Listed {
    fn drop(&mut self) {
        let mut channels = self.inbound.channels();
        if channels.get(&self.from).is_some_and(|listed| listed.is(&self.channel)) {
            channels.remove(&self.from);
        }
        drop(channels);
        self.channel.pending().end();
    }
}
