//! The links whose drivers see whole calls, and which calls each of them has.

use std::collections::{BTreeMap, HashMap};

use lyncpin_proto::config::Config;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::call_journal::{OpenCall, Source};
use parking_lot::Mutex;

use super::CallFeed;

/// If the end of a call is not in its journal by then, the upkeep has ended it there.
const ENDED_MS: u64 = 60_000;

/// The open calls of each link that reports whole calls.
pub(super) struct Links {
    /// The phone system of each link whose calls are followed.
    systems: Vec<Option<String>>,
    is_recording: bool,
    by_name: Mutex<BTreeMap<String, LinkCalls>>,
}

/// The calls of one link since it last came up. They are kept while it is down.
struct LinkCalls {
    system: Option<String>,
    listed_at: Moment,
    /// The legs of each call, by its id.
    open: HashMap<String, Vec<String>>,
    ended: HashMap<String, Moment>,
}

impl Links {
    pub fn new(config: &Config) -> Self {
        let is_recording = config.watches_all_phones() || config.phone_page.is_on() || config.history.days_max > 0;
        let following = config.cti.iter().filter(|link| is_recording && link.has_whole_calls());
        let systems = following.map(|link| config.system_of(link)).collect();
        Self { systems, is_recording, by_name: Mutex::default() }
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

    /// Forgets the calls that have ended long enough ago.
    pub fn forget_ended(&self, now: Moment) {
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
        let calls = LinkCalls { system: system.clone(), listed_at, open: HashMap::new(), ended: HashMap::new() };
        self.links.by_name.lock().insert(link.to_owned(), calls);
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
        if let Some(legs) = legs {
            calls.open.insert(id.to_owned(), legs);
        } else {
            calls.open.remove(id);
            calls.ended.insert(id.to_owned(), self.clock.now());
        }
    }
}
