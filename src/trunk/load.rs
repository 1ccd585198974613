//! The health of the peers, and how many calls each has at this node.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{RwLockReadGuard, RwLockWriteGuard};
use tracing::{info, warn};

use super::Trunk;
use super::machine::{Call, Peers};

#[derive(Default)]
pub(super) struct Load {
    pub peers: Peers,
    /// Calls that have not ended at every side.
    pub calls: usize,
    calls_by_peer: BTreeMap<String, usize>,
    /// Peers that refuse the gateway itself, and how.
    pub distrusting: BTreeMap<String, String>,
}

impl Load {
    pub fn calls_of(&self, peer: &str) -> usize {
        self.calls_by_peer.get(peer).copied().unwrap_or_default()
    }

    fn replace(&mut self, before: &[String], after: &[String]) {
        self.calls = self.calls + usize::from(!after.is_empty()) - usize::from(!before.is_empty());
        let changes = after.iter().map(|peer| (peer, 1)).chain(before.iter().map(|peer| (peer, -1)));
        for (peer, change) in changes {
            let calls = self.calls_by_peer.entry(peer.clone()).or_default();
            *calls = calls.saturating_add_signed(change);
            self.peers.set_calls(peer, *calls);
        }
    }
}

/// One call's share of the load, until it is dropped.
pub(super) struct Counted {
    trunk: Arc<Trunk>,
    peers: Vec<String>,
}

impl Counted {
    pub fn new(trunk: &Arc<Trunk>, call: &Call) -> Self {
        let mut counted = Self { trunk: trunk.clone(), peers: Vec::new() };
        counted.update(call);
        counted
    }

    pub fn update(&mut self, call: &Call) {
        let peers = call.peers();
        if self.peers != peers {
            let peers: Vec<String> = peers.into_iter().map(str::to_owned).collect();
            self.trunk.load_mut().replace(&self.peers, &peers);
            self.peers = peers;
        }
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.trunk.load_mut().replace(&self.peers, &[]);
    }
}

impl Trunk {
    pub(super) fn load(&self) -> RwLockReadGuard<'_, Load> {
        self.load.read()
    }

    pub(super) fn load_mut(&self) -> RwLockWriteGuard<'_, Load> {
        self.load.write()
    }

    /// `is_good`: the peer has accepted a call, or refused it for a reason of the call.
    pub(super) fn tried(&self, peer: &str, is_good: bool) {
        let mut load = self.load_mut();
        load.peers.tried(peer, is_good, self.node.clock.now());
        if is_good && load.distrusting.remove(peer).is_some() {
            info!(peer, "a peer of the trunk accepts the gateway's calls again");
        }
    }

    /// `diagnostics`: the explanation in the peer's response.
    pub(super) fn is_distrusted(&self, peer: String, status: u16, diagnostics: Option<&str>) {
        let explanation = diagnostics.map(|text| format!(" ({})", text.chars().take(200).collect::<String>()));
        let reason = format!("it answers {status}{}", explanation.unwrap_or_default());
        if self.load_mut().distrusting.insert(peer.clone(), reason.clone()).is_none() {
            warn!(
                peer,
                reason,
                "a peer of the trunk refuses the gateway's calls; see docs/features/trunk.md#if-it-does-not-work"
            );
        }
    }

    /// The peers that refuse the gateway itself, and how.
    pub(crate) fn distrusting_peers(&self) -> BTreeMap<String, String> {
        self.load().distrusting.clone()
    }
}
