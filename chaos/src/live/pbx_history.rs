//! Reads the history of the PBX, page by page, into the history of the run.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use lyncpin_lab::pbx::{Did, Entry, Occurrence, PbxLab, Reply, Request, SessionChange};

use super::recorder::Recorder;
use crate::history::{EntryKind, PbxRequest, WATCHED_PREFIX, WatchedSeen};

const PAGE: usize = 10_000;

/// Totals of the history so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Seen {
    pub services: u64,
    /// Services to which the PBX sent no response.
    pub unanswered: u64,
    /// Sessions that were started or resumed.
    pub sessions: u64,
}

pub struct PbxHistory {
    recorder: Arc<Recorder>,
    pbx_began: Instant,
    after: u64,
    /// The process that opened each connection, by the number of its start.
    incarnations: BTreeMap<SocketAddr, u32>,
    /// The node that acted last on each device.
    acting: BTreeMap<String, u32>,
    pub seen: Seen,
    pub lost: u64,
}

impl PbxHistory {
    pub fn new(recorder: Arc<Recorder>, pbx_began: Instant) -> Self {
        let (incarnations, acting, seen) = (BTreeMap::new(), BTreeMap::new(), Seen::default());
        Self { recorder, pbx_began, after: 0, incarnations, acting, seen, lost: 0 }
    }

    /// Reads new entries. `incarnation` returns the number of a node's current process.
    pub async fn read(&mut self, pbx: &PbxLab, incarnation: impl Fn(u32) -> u32) {
        loop {
            let Reply::History(page) = pbx.control(Request::History { after: self.after, max: PAGE }).await else {
                return;
            };
            if let Some(first) = page.entries.first() {
                self.lost += first.seq.saturating_sub(self.after + 1);
            }
            let is_last = page.entries.len() < PAGE;
            for entry in page.entries {
                self.after = entry.seq;
                self.note(entry, &incarnation);
            }
            if is_last {
                return;
            }
        }
    }

    /// The node that acts for most users; 1 if none has acted yet.
    pub fn owner(&self) -> u32 {
        let mut users: BTreeMap<u32, usize> = BTreeMap::new();
        self.acting.values().for_each(|node| *users.entry(*node).or_default() += 1);
        users.into_iter().max_by_key(|(_, users)| *users).map_or(1, |(node, _)| node)
    }

    /// Whether a node has sent a service for this phone.
    pub fn is_served(&self, extension: usize) -> bool {
        self.acting.contains_key(&extension.to_string())
    }

    fn note(&mut self, entry: Entry, incarnation: &impl Fn(u32) -> u32) {
        let at_us = self.recorder.at_us(self.pbx_began) + entry.ms * 1000;
        match entry.kind {
            Occurrence::Session {
                link,
                peer: Some(peer),
                change: SessionChange::Started | SessionChange::Resumed,
                ..
            } => {
                self.seen.sessions += 1;
                self.incarnations.insert(peer, incarnation(node_of(&link)));
            }
            Occurrence::Service { link, peer, service, did, is_answered, .. } => {
                self.seen.services += 1;
                self.seen.unanswered += u64::from(!is_answered);
                let node = node_of(&link);
                let incarnation = self.incarnations.get(&peer).copied().unwrap_or_else(|| incarnation(node));
                let request = PbxRequest::of(node, incarnation, &service, !matches!(did, Did::Refused(_)));
                if let Some(user) = &request.user {
                    self.acting.insert(user.clone(), node);
                }
                self.recorder.add_at(at_us, EntryKind::PbxRequest(request));
            }
            Occurrence::Event { device, event } => {
                self.recorder.add_at(at_us, EntryKind::pbx_event(&device, &event));
            }
            Occurrence::Phone {
                request: Request::Ring { device, from: Some(number) } | Request::Dial { device, to: number },
                did: Did::Call(_),
            } if number.starts_with(WATCHED_PREFIX) => {
                self.recorder.add_at(at_us, EntryKind::Watched(WatchedSeen::Call { user: device, number }));
            }
            _ => {}
        }
    }
}

/// Links have names such as `n1cm2`: the second link of node 1.
fn node_of(link: &str) -> u32 {
    link.trim_start_matches('n').chars().take_while(char::is_ascii_digit).collect::<String>().parse().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_names_its_node() {
        assert_eq!((node_of("n1cm1"), node_of("n2cm2"), node_of("cm1")), (1, 2, 0));
    }
}
