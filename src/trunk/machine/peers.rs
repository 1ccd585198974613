//! Which peer gets a call: priorities, shares, health and limits.

use std::collections::BTreeMap;
use std::net::IpAddr;

use lyncpin_config::Secret;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;

use super::step::Step;
use super::{Call, Settings, Side};

/// Unanswered OPTIONS in a row after which a peer is down. Lync counts the same way.
const MISSES_MAX: u32 = 5;
/// A peer that failed to take a call is tried last for this long.
const AVOIDED_MS: u64 = 30_000;

/// Health and load of the peers, as one node sees them, and the passwords that it has read.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Peers {
    health_by_peer: BTreeMap<String, Health>,
    /// New calls in the current second.
    began: (u64, usize),
    passwords: BTreeMap<String, Secret>,
    other_servers: BTreeMap<String, Vec<IpAddr>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Health {
    misses: u32,
    failed_at: Option<Timestamp>,
    calls: usize,
}

impl Peers {
    /// The answer to our OPTIONS; `None`: there was none in time. Every answer but 503 shows that the peer works: many
    /// phone systems refuse OPTIONS and take calls.
    pub fn probed(&mut self, peer: &str, status: Option<u16>) {
        let health = self.health_by_peer.entry(peer.to_owned()).or_default();
        match status {
            Some(status) if status != 503 => *health = Health { misses: 0, failed_at: None, ..*health },
            _ => health.misses = health.misses.saturating_add(1),
        }
    }

    /// From [`super::Effect::Tried`].
    pub fn tried(&mut self, peer: &str, is_good: bool, now: Timestamp) {
        let health = self.health_by_peer.entry(peer.to_owned()).or_default();
        health.failed_at = (!is_good).then_some(now);
        if is_good {
            health.misses = 0;
        }
    }

    /// How many calls a peer has now.
    pub fn set_calls(&mut self, peer: &str, calls: usize) {
        self.health_by_peer.entry(peer.to_owned()).or_default().calls = calls;
    }

    /// Counts a new call.
    pub fn began(&mut self, now: Timestamp) {
        let second = now.0 / 1000;
        self.began = (second, if self.began.0 == second { self.began.1 + 1 } else { 1 });
    }

    /// The password with which the gateway answers this peer's challenges.
    pub fn set_password(&mut self, peer: &str, password: Secret) {
        self.passwords.insert(peer.to_owned(), password);
    }

    pub(super) fn password(&self, peer: &str) -> Option<&Secret> {
        self.passwords.get(peer)
    }

    /// The addresses of a peer's name, without the one that gets its calls first.
    pub(crate) fn set_other_servers(&mut self, peer: &str, servers: Vec<IpAddr>) {
        self.other_servers.insert(peer.to_owned(), servers);
    }

    pub(super) fn other_servers(&self, peer: &str) -> &[IpAddr] {
        self.other_servers.get(peer).map(Vec::as_slice).unwrap_or_default()
    }

    pub fn is_up(&self, peer: &str) -> bool {
        self.health(peer).misses < MISSES_MAX
    }

    fn health(&self, peer: &str) -> Health {
        self.health_by_peer.get(peer).copied().unwrap_or_default()
    }

    /// How many calls the trunk has now.
    pub(super) fn calls(&self, settings: &Settings) -> usize {
        let calls = |side| {
            let peers = settings.trunk.peers.iter().filter(|peer| Side::from(peer.side) == side);
            peers.map(|peer| self.health(&peer.name).calls).sum::<usize>()
        };
        calls(Side::Lync).max(calls(Side::Phones))
    }

    /// Whether another call may begin.
    pub(super) fn admits(&self, settings: &Settings, now: Timestamp) -> bool {
        let this_second = if self.began.0 == now.0 / 1000 { self.began.1 } else { 0 };
        self.calls(settings) < settings.trunk.calls_max && this_second < settings.trunk.calls_per_second_max
    }

    /// The peers of one side in the order in which they get this call. A full peer gets none, except for an emergency.
    /// A peer that is down comes last: it may not answer OPTIONS and still take calls.
    pub(super) fn order(
        &self,
        side: Side,
        call: &str,
        is_emergency: bool,
        settings: &Settings,
        now: Timestamp,
    ) -> Vec<String> {
        let of_side = settings.trunk.peers.iter().filter(|peer| Side::from(peer.side) == side);
        let with_room = of_side.filter(|peer| is_emergency || self.health(&peer.name).calls < peer.calls_max);
        let mut ranked: Vec<_> = with_room
            .map(|peer| {
                let failed_at = self.health(&peer.name).failed_at;
                let is_avoided = failed_at.is_some_and(|at| at.after_ms(AVOIDED_MS) > now);
                (!self.is_up(&peer.name), is_avoided, peer.priority, turn(call, &peer.name, peer.weight), &peer.name)
            })
            .collect();
        ranked.sort_by(|a, b| (a.0, a.1, a.2).cmp(&(b.0, b.1, b.2)).then(a.3.total_cmp(&b.3)));
        ranked.into_iter().map(|(.., name)| name.clone()).collect()
    }
}

/// Shares calls by weight without a counter, so two nodes need not agree on one: each call gives each peer a random
/// waiting time with the mean 1 / weight, and the shortest wins (weighted rendezvous hashing).
fn turn(call: &str, peer: &str, weight: u32) -> f64 {
    let mut mixed = fingerprint(format!("{call}\n{peer}").as_bytes());
    // FNV-1a leaves the high bits of short texts alike.
    for factor in [0xff51_afd7_ed55_8ccd, 0xc4ce_b9fe_1a85_ec53_u64] {
        mixed = (mixed ^ (mixed >> 33)).wrapping_mul(factor);
    }
    let chance = ((mixed >> 11) + 1) as f64 / (1_u64 << 53) as f64;
    -chance.ln() / f64::from(weight)
}

// A peer whose name has several addresses. If one server fails, the next one gets the call (RFC 3263 §4.3).

/// Servers that one call tries, beside the usual one of each peer.
const SERVERS_MAX: usize = 8;

impl Call {
    /// The address that the peer's name stands for in this request's dialog. `None`: the usual one.
    pub(crate) fn server_of(&self, request: &Message) -> Option<IpAddr> {
        let mut servers = self.servers.iter();
        servers.find(|(call_id, _)| request.headers.call_id() == Ok(call_id.as_str())).map(|(_, server)| *server)
    }
}

impl Step<'_> {
    /// A server of the peer that has not had this call. A dialog that is to be replaced exists at one server only.
    pub fn next_server(&self, peer: &str) -> Option<IpAddr> {
        let tried = &self.call.servers;
        if self.call.setup.as_ref()?.exact.is_some() || tried.len() >= SERVERS_MAX {
            return None;
        }
        self.at.peers.other_servers(peer).iter().copied().find(|server| tried.iter().all(|(_, other)| other != server))
    }

    /// A server of this peer has failed. Calls the next one, or else the next peer.
    pub fn try_next_server(&mut self, peer: &str) {
        let Some(server) = self.next_server(peer) else { return self.try_next(503) };
        let Some(invite) = self.invite(peer) else { return self.try_next(503) };
        self.call.servers.push((invite.headers.call_id().unwrap_or_default().to_owned(), server));
        self.call_peer(peer, invite);
    }
}
