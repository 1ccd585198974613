//! Our OPTIONS requests: whether each peer is there.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_proto::config;
use lyncpin_proto::sip::Message;
use tokio::time::Instant;
use tracing::{debug, info, warn};

use super::Trunk;
use super::connections::Target;
use super::machine::probe;

/// Time-out of one request.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(4);
/// A peer that has not answered is asked again after this time.
const RETRY_AFTER: Duration = Duration::from_secs(2);

struct Peer {
    next: Instant,
    /// Call-ID of the open request, and its time-out.
    open: Option<(String, Instant)>,
    /// Why it does not answer.
    error: Option<String>,
    /// The last attempt to connect has failed, and the log says so.
    is_unreachable: bool,
}

pub(super) struct Probes {
    /// `None`: never.
    interval: Option<Duration>,
    peers: BTreeMap<String, Peer>,
    sent: u64,
}

impl Probes {
    pub fn new(trunk: &config::Trunk) -> Self {
        let peer = || Peer { next: Instant::now(), open: None, error: None, is_unreachable: false };
        let peers = trunk.peers.iter().map(|configured| (configured.name.clone(), peer())).collect();
        let interval = (trunk.options_s > 0).then(|| Duration::from_secs(u64::from(trunk.options_s)));
        Self { interval, peers, sent: 0 }
    }

    /// Why the peer does not answer. `None`: it does.
    pub fn error(&self, peer: &str) -> Option<String> {
        self.peers.get(peer)?.error.clone()
    }
}

impl Trunk {
    /// Sends the requests that are due, and ends those without an answer.
    pub(super) fn probe(self: &Arc<Self>) {
        let (now, mut requests, mut silent) = (Instant::now(), Vec::new(), Vec::new());
        let mut probes = self.probes.lock();
        let Probes { interval: Some(interval), peers, sent } = &mut *probes else { return };
        for (name, peer) in peers {
            if peer.open.take_if(|(_, until)| *until <= now).is_some() {
                peer.next = now + RETRY_AFTER.min(*interval);
                peer.error.get_or_insert_with(|| "it does not answer OPTIONS".to_owned());
                silent.push(name.clone());
            } else if peer.open.is_none() && peer.next <= now {
                *sent += 1;
                let call_id = format!("{:x}-{sent:x}", self.node.records.incarnation().0);
                requests.extend(probe(name, &call_id, &self.settings()));
                (peer.open, peer.next) = (Some((call_id, now + RESPONSE_TIMEOUT.min(*interval))), now + *interval);
            }
        }
        drop(probes);
        silent.iter().for_each(|peer| self.probed(peer, None));
        requests.into_iter().for_each(|request| self.request(request, None));
    }

    /// Whether this is the response to an open probe. Calls send OPTIONS, too.
    pub(super) fn take_probe_response(&self, message: &Message) -> bool {
        let (Some(status), Ok(call_id)) = (message.status(), message.headers.call_id()) else { return false };
        let mut probes = self.probes.lock();
        let is_open = |peer: &Peer| peer.open.as_ref().is_some_and(|(open, _)| open == call_id);
        let Some((name, peer)) = probes.peers.iter_mut().find(|(_, peer)| is_open(peer)) else { return false };
        if status >= 200 {
            (peer.open, peer.error) = (None, None);
            let name = name.clone();
            drop(probes);
            self.probed(&name, Some(status));
        }
        true
    }

    fn probed(&self, peer: &str, status: Option<u16>) {
        let mut load = self.load_mut();
        let was_up = load.peers.is_up(peer);
        load.peers.probed(peer, status);
        let is_up = load.peers.is_up(peer);
        drop(load);
        if is_up && !was_up {
            info!(peer, "a peer of the trunk answers again and gets calls");
        } else if was_up && !is_up {
            let reason = self.probes.lock().error(peer);
            let reason = reason.unwrap_or_else(|| format!("it answers {}", status.unwrap_or_default()));
            warn!(peer, reason, "a peer of the trunk gets no calls until it answers OPTIONS");
        }
    }

    pub(super) fn connected(&self, peer: &str) {
        if let Some(peer) = self.probes.lock().peers.get_mut(peer) {
            peer.is_unreachable = false;
        }
    }

    /// Ends the peer's open probe. Only the first of several failures in a row is a warning.
    pub(super) fn cannot_connect(&self, Target { peer: name, hop, .. }: &Target, error: &io::Error) {
        let mut probes = self.probes.lock();
        let Some(peer) = probes.peers.get_mut(&**name) else { return };
        peer.error = Some(error.to_string());
        peer.open.iter_mut().for_each(|(_, until)| *until = Instant::now());
        match std::mem::replace(&mut peer.is_unreachable, true) {
            true => debug!(peer = %name, reason = %error, "still no connection to a peer of the trunk"),
            false => {
                warn!(peer = %name, host = %hop.host, port = hop.port, reason = %error, "cannot connect to a peer of the trunk")
            }
        }
    }
}
