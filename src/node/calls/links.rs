//! The links whose drivers see whole calls, and which calls each of them has.

use std::collections::{BTreeMap, HashMap, HashSet};

use lyncpin_config::Config;
use lyncpin_core::call_records::call_journal::{OpenCall, Source};
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::CallFeed;

/// If the end of a call is not in its journal by then, the upkeep has ended it there.
const ENDED_MS: u64 = 60_000;
/// A link that is steady has had an answer within this time.
const NOTICED_WITHIN_MS: u64 = 2_500;

/// The open calls of each link that reports whole calls.
pub(super) struct Links {
    /// The phone system of each link whose calls are followed.
    systems: Vec<Option<String>>,
    is_recording: bool,
    by_name: Mutex<BTreeMap<String, LinkCalls>>,
    /// Changes with the result of [`Self::is_out_of_reach`] for any call.
    reachability: watch::Sender<()>,
}

/// The calls of one link since it last came up. They are kept while it is down.
struct LinkCalls {
    system: Option<String>,
    listed_at: Timestamp,
    /// The legs of each call, by its id.
    open: HashMap<String, Vec<String>>,
    ended: HashMap<String, Timestamp>,
    /// The calls that were open when the link went down, until it reports them again or their journals end them.
    lost: HashMap<String, LostWithLink>,
}

/// A call whose link has gone down. Its server may have crashed, or may only stand still.
#[derive(Clone, Copy)]
struct LostWithLink {
    last_answer: Timestamp,
    /// No node reaches its server.
    is_out_of_reach: bool,
}

impl Links {
    pub fn new(config: &Config) -> Self {
        let is_recording = config.watches_all_phones() || config.phone_page.is_on() || config.history.days_max > 0;
        let following = config.cti.iter().filter(|link| is_recording && link.has_whole_calls());
        let systems = following.map(|link| config.system_of(link)).collect();
        Self { systems, is_recording, by_name: Mutex::default(), reachability: watch::Sender::new(()) }
    }

    /// Whether this node's links show that the call has ended. A link follows each call that began after it came up. So
    /// such a call is not missing only because that link is down, or is silent.
    pub fn show_end_of(&self, open: &OpenCall, source: &Source) -> bool {
        if !self.systems.contains(&source.system) {
            return true;
        }
        let by_name = self.by_name.lock();
        let listed = by_name.values().filter(|link| link.system == source.system);
        if listed.clone().count() < self.systems.iter().filter(|system| **system == source.system).count() {
            // The call may be at a server that has not listed its calls yet.
            return false;
        }
        let mut has_ended = false;
        for link in listed {
            let needs_leg = open.call.answered_ms.is_some() && open.call.whole.is_none();
            if link.open.get(&open.call.pbx_id).is_some_and(|legs| !needs_leg || legs.contains(&open.pbx_id)) {
                return false;
            }
            let has_seen_end = link.ended.contains_key(&open.call.pbx_id);
            has_ended |= has_seen_end || open.call.started_ms <= link.listed_at.0;
        }
        has_ended
    }

    /// The last answer of the call's server, if the call was lost with its link.
    pub fn last_answer_about(&self, open: &OpenCall) -> Option<Timestamp> {
        self.lost(open).map(|lost| lost.last_answer)
    }

    /// Whether no node reaches the call's server. Its entry stays open for a while, because that server may continue.
    pub fn is_out_of_reach(&self, open: &OpenCall) -> bool {
        self.lost(open).is_some_and(|lost| lost.is_out_of_reach)
    }

    fn lost(&self, open: &OpenCall) -> Option<LostWithLink> {
        let (system, id) = (&open.source.as_ref()?.system, &open.call.pbx_id);
        let by_name = self.by_name.lock();
        let links = by_name.values().filter(|link| link.system == *system);
        // Two servers can give their calls the same id.
        if links.clone().any(|link| link.open.contains_key(id) && !link.lost.contains_key(id)) {
            return None;
        }
        links.filter_map(|link| link.lost.get(id).copied()).max_by_key(|lost| lost.last_answer)
    }

    /// Forgets the lost calls that no link and no journal has. `open_ids`: those of the journals.
    pub fn keep_lost(&self, open_ids: &HashSet<&str>) {
        for LinkCalls { open, lost, .. } in self.by_name.lock().values_mut() {
            lost.retain(|id, _| open.contains_key(id) || open_ids.contains(id.as_str()));
        }
    }

    /// Forgets the calls that have ended long enough ago.
    pub fn forget_ended(&self, now: Timestamp) {
        for link in self.by_name.lock().values_mut() {
            link.ended.retain(|_, at| now.ms_from(*at) < ENDED_MS);
        }
    }
}

impl CallFeed {
    /// Whether the site records calls at all.
    pub(crate) fn is_recording(&self) -> bool {
        self.links.is_recording
    }

    pub(crate) fn link_has_listed(&self, link: &str, system: &Option<String>) {
        let listed_at = self.clock.now();
        let mut by_name = self.links.by_name.lock();
        let lost = by_name.remove(link).map(|before| before.lost).unwrap_or_default();
        let calls = LinkCalls { system: system.clone(), listed_at, open: HashMap::new(), ended: HashMap::new(), lost };
        by_name.insert(link.to_owned(), calls);
    }

    pub(crate) fn link_is_down(&self, link: &str, last_answer: Timestamp) {
        let mut by_name = self.links.by_name.lock();
        let Some(LinkCalls { open, lost, .. }) = by_name.get_mut(link) else { return };
        for id in open.keys() {
            lost.entry(id.clone()).or_insert(LostWithLink { last_answer, is_out_of_reach: false });
        }
    }

    /// Notes whether the other node still reaches the server of a link that is down.
    pub(crate) fn other_node_reaches(&self, link: &str, is_reached: bool) {
        let now = self.clock.now();
        let mut by_name = self.links.by_name.lock();
        let Some(LinkCalls { open, lost, .. }) = by_name.get_mut(link) else { return };
        for (_, call) in lost.iter_mut().filter(|(id, _)| open.contains_key(*id)) {
            if is_reached && now.ms_from(call.last_answer) >= NOTICED_WITHIN_MS {
                call.last_answer = Timestamp(now.0.saturating_sub(NOTICED_WITHIN_MS));
            }
            if std::mem::replace(&mut call.is_out_of_reach, !is_reached) == is_reached {
                self.links.reachability.send_replace(());
            }
        }
    }

    /// Changes if users enter or leave their calls without an event, because a server is lost or has returned.
    pub fn watch_reachability(&self) -> watch::Receiver<()> {
        self.links.reachability.subscribe()
    }

    /// The calls that this link had before its loss, `lost_ms` ago, have ended with their server.
    pub(crate) fn server_is_gone(&self, link: &str, system: &Option<String>, lost_ms: u64) {
        let now = self.clock.now();
        let is_known = self.links.by_name.lock().get(link).is_some_and(|calls| now.ms_from(calls.listed_at) < lost_ms);
        if !is_known {
            self.link_has_listed(link, system);
        }
    }

    /// `legs`: `None` if the call has ended.
    pub(crate) fn link_has_call(&self, link: &str, id: &str, legs: Option<Vec<String>>) {
        let mut by_name = self.links.by_name.lock();
        let Some(calls) = by_name.get_mut(link) else { return };
        if calls.lost.remove(id).is_some_and(|lost| lost.is_out_of_reach) {
            self.links.reachability.send_replace(());
        }
        if let Some(legs) = legs {
            calls.open.insert(id.to_owned(), legs);
        } else {
            calls.open.remove(id);
            calls.ended.insert(id.to_owned(), self.clock.now());
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::call_records::call_journal::PhoneCall;

    use super::*;
    use crate::calls::call_backs::tests::feed;

    #[tokio::test]
    async fn a_lost_call_counts_until_no_node_reaches_its_server_and_again_when_that_reports_it() {
        let feed = feed("", "full").await;
        let open = |id: &str| OpenCall {
            call: PhoneCall { pbx_id: id.into(), ..PhoneCall::default() },
            source: Some(Source { system: None, is_partial: false }),
            ..OpenCall::default()
        };
        let state = |id| (feed.links.is_out_of_reach(&open(id)), feed.links.last_answer_about(&open(id)));
        for (link, ids) in [("primary", ["continues", "ends", "twin"]), ("spare", ["other", "another", "twin"])] {
            feed.link_has_listed(link, &None);
            for id in ids {
                feed.link_has_call(link, id, Some(Vec::new()));
            }
        }

        let mut reachability = feed.watch_reachability();
        feed.link_is_down("primary", Timestamp(7));
        assert_eq!(state("ends"), (false, Some(Timestamp(7))));
        feed.other_node_reaches("primary", false);
        assert_eq!(["ends", "other", "twin"].map(state), [(true, Some(Timestamp(7))), (false, None), (false, None)]);
        assert!(reachability.has_changed().unwrap());

        feed.other_node_reaches("primary", true);
        let (is_out_of_reach, last_answer) = state("ends");
        assert!(!is_out_of_reach && last_answer > Some(Timestamp(7)));

        feed.other_node_reaches("primary", false);
        reachability.mark_unchanged();
        feed.link_has_listed("primary", &None);
        feed.link_has_call("primary", "continues", Some(Vec::new()));
        assert_eq!(["continues", "ends"].map(state), [(false, None), (true, last_answer)]);
        assert!(reachability.has_changed().unwrap());

        feed.links.keep_lost(&HashSet::new());
        assert_eq!(state("ends"), (false, None));
    }
}
