//! The trunk's work that belongs to no call: probes, the peers' passwords, and reactions to changes in the cluster.

use std::collections::BTreeMap;
use std::future::pending;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::tasks;
use lyncpin_node::store::{Notice, Watched};
use lyncpin_node::transport::chain;
use lyncpin_protocol::sip::Message;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::{debug, error, info, warn};

use super::connections::Target;
use super::machine::probe;
use super::{Trunk, serving_nodes};

const TICK: Duration = Duration::from_millis(100);
/// A node that has just started enters itself within this time. Until then its calls are not taken from it.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(5);
/// After this time without the lease the connections are closed, so that the peers turn to the other node. An election
/// is shorter. A node that may serve alone keeps them.
const LEASELESS_MAX: Duration = Duration::from_secs(3);
/// A flow of another node is forgotten after this time without a message.
const REMOTE_IDLE_MAX: Duration = Duration::from_secs(60);

impl Trunk {
    /// Runs as long as the node does. Can be restarted at any time.
    pub async fn keep_up(self: Arc<Self>) -> ! {
        let mut notices = self.node.records.store().watch().only(|notice| notice.key().is_none());
        if let Some(peers) = &self.node.peers {
            tasks::spawn("trunk entered", serving_nodes::enter(self.node.records.clone(), peers.own_name()));
        }
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut is_disconnected, mut orphans_at) = (false, Some(Instant::now() + REGISTER_TIMEOUT));
        let mut passwords_at = Instant::now() + PASSWORDS_READ_INTERVAL;
        loop {
            tokio::select! {
                biased;
                _ = ticks.tick() => {}
                notice = notices.next() => {
                    match notice {
                        // A node that restarts quickly is not fenced.
                        Some(Watched::Notice(Notice::Fenced { .. } | Notice::Joined { .. })) => {
                            self.flows_closed(false);
                            orphans_at = Some(Instant::now() + REGISTER_TIMEOUT);
                        }
                        Some(_) => {}
                        // The store has stopped, and the node with it.
                        None => pending::<!>().await,
                    }
                    continue;
                }
            }
            let now = Instant::now();
            is_disconnected = self.check_lease(is_disconnected);
            if orphans_at.take_if(|at| *at <= now && self.is_serving() && !self.node.serves_alone).is_some() {
                let trunk = self.clone();
                tasks::spawn("calls of other nodes", async move { trunk.take_over_orphans().await });
            }
            self.probe();
            self.continue_refused_calls();
            self.mode_change.expire();
            if passwords_at <= now {
                passwords_at = now + PASSWORDS_READ_INTERVAL;
                self.read_passwords(false);
            }
            now.checked_sub(REMOTE_IDLE_MAX).into_iter().for_each(|since| self.connections.forget_remote(since));
        }
    }

    /// Whether the lease has been missing for longer than an election takes, or the process was frozen that long.
    pub(super) fn is_cut_off(&self) -> bool {
        !self.node.may_act() && self.lease_seen_at.lock().elapsed() >= LEASELESS_MAX
    }

    /// Returns whether the node was cut off, and the lease has not returned since.
    fn check_lease(&self, is_disconnected: bool) -> bool {
        if self.node.may_act() {
            *self.lease_seen_at.lock() = Instant::now();
            if is_disconnected {
                self.flows_closed(true);
            }
            return false;
        }
        if !is_disconnected && self.is_cut_off() {
            if !self.mode_change.may_serve_alone {
                warn!("no quorum: the trunk's connections are closed, so that its peers use another node");
                self.connections.close_all();
            }
            return true;
        }
        is_disconnected
    }

    /// Informs all calls that connections have closed. `is_broken`: messages of any call may be lost.
    fn flows_closed(&self, is_broken: bool) {
        self.node.call_routes.notify_all(&SessionNotice::FlowClosed { flow: FlowId::GONE, is_broken });
    }
}

// The passwords of peers that demand one. A changed file is used without a restart.

/// Interval at which the passwords are read again.
pub(super) const PASSWORDS_READ_INTERVAL: Duration = Duration::from_secs(2);

impl Trunk {
    /// If a password cannot be read, the former one stays in use. This is logged only at the start: later, a peer that
    /// refuses the gateway is reported.
    pub(super) fn read_passwords(&self, is_start: bool) {
        for peer in &self.options.config.peers {
            match peer.password().map(|source| source.load()) {
                Some(Ok(password)) => self.load_mut().peers.set_password(&peer.name, password),
                Some(Err(reason)) if is_start => error!(
                    peer = peer.name,
                    reason = chain(&reason),
                    "the password of a trunk peer cannot be read; correct its password_file or password_env"
                ),
                _ => {}
            }
        }
    }
}

// Our OPTIONS requests: whether each peer is there.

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
    pub fn new(trunk: &lyncpin_config::Trunk) -> Self {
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
