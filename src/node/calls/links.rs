//! The links that follow whole calls: whether they write the journals, and which calls each of them has.

use std::collections::{BTreeMap, HashMap};
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use lyncpin_proto::config::Config;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::call_journal::{OpenCall, Source};
use parking_lot::Mutex;

use super::CallFeed;
use crate::runtime::polls;
use crate::store::Records;
use crate::store::job::Roster;
use crate::store::kinds::RecordType;

/// A seat for each node that understands such journals. An older version would end their calls, and enter them again.
const ROSTER: Roster<{ RecordType::CallFollowerSeat as u8 }> = Roster { prefix: RecordType::CallFollowerSeat.prefix() };
const SEAT_INTERVAL: Duration = Duration::from_millis(250);
/// A node of this version takes its seat within this time after it has joined.
const SEATED_AFTER_MS: u64 = 5_000;
/// If the end of a call is not in its journal by then, the upkeep has ended it there.
const ENDED_MS: u64 = 60_000;

pub(super) struct Links {
    /// The phone systems whose calls are followed.
    systems: Vec<Option<String>>,
    /// No node of an older version is in the pair.
    is_agreed: AtomicBool,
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
    pub fn new(config: &Config, records: &Records) -> Self {
        // A node that has joined at the same time still has the seat of its former incarnation.
        let has_had_seat = |node: &str| records.store().read(&format!("{}{node}", ROSTER.prefix)).is_some();
        let members = records.store().members();
        let is_agreed =
            members.iter().all(|member| member.incarnation == records.incarnation() || has_had_seat(&member.node));
        let is_needed = config.calls.watch || config.phone_page.is_on();
        let following = config.cti.iter().filter(|link| is_needed && link.has_whole_calls());
        let systems = following.map(|link| config.system_of(link)).collect();
        Self { systems, is_agreed: is_agreed.into(), by_name: Mutex::default() }
    }

    /// Whether this node's links show that the call has ended. A link follows each call that began after it came up. So
    /// such a call is not missing only because that link is down, or is silent.
    pub fn show_end_of(&self, open: &OpenCall, source: &Source) -> bool {
        if !self.systems.contains(&source.system) {
            return true;
        }
        let by_name = self.by_name.lock();
        let mut has_ended = false;
        for link in by_name.values().filter(|link| link.system == source.system) {
            let needs_leg = open.call.answered_ms.is_some() && open.call.whole.is_none();
            if link.open.get(&open.call.pbx_id).is_some_and(|legs| !needs_leg || legs.contains(&open.pbx_id)) {
                return false;
            }
            let has_seen_end = link.ended.contains_key(&open.call.pbx_id);
            has_ended |= has_seen_end || open.call.started_ms <= link.listed_at.0;
        }
        has_ended
    }
}

impl CallFeed {
    /// Whether this phone system's links must follow all its calls.
    pub(crate) fn follows(&self, system: &Option<String>) -> bool {
        self.links.systems.contains(system)
    }

    /// Whether they write its journals now. Otherwise the sessions do.
    #[doc(hidden)]
    pub fn is_written_by_links(&self, system: &Option<String>) -> bool {
        self.follows(system) && self.links.is_agreed.load(Ordering::Relaxed)
    }

    pub(crate) fn link_has_listed(&self, link: &str, system: &Option<String>) {
        let listed_at = self.clock.now();
        let calls = LinkCalls { system: system.clone(), listed_at, open: HashMap::new(), ended: HashMap::new() };
        self.links.by_name.lock().insert(link.to_owned(), calls);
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

    /// Keeps this node's seat, and notices nodes without one.
    #[doc(hidden)]
    pub async fn agree_on_links(&self) -> Infallible {
        if self.links.systems.is_empty() {
            return std::future::pending().await;
        }
        let mut agreed_at = self.clock.now();
        loop {
            ROSTER.stand(&self.records, true).await;
            let now = self.clock.now();
            if are_others_seated(&self.records) {
                agreed_at = now;
                self.links.is_agreed.store(true, Ordering::Relaxed);
            } else if now.ms_from(agreed_at) > SEATED_AFTER_MS {
                self.links.is_agreed.store(false, Ordering::Relaxed);
            }
            for link in self.links.by_name.lock().values_mut() {
                link.ended.retain(|_, at| now.ms_from(*at) < ENDED_MS);
            }
            polls::pause(SEAT_INTERVAL).await;
        }
    }
}

fn are_others_seated(records: &Records) -> bool {
    let seated = ROSTER.candidates(records);
    records
        .store()
        .members()
        .iter()
        .all(|member| member.incarnation == records.incarnation() || seated.contains(member))
}
