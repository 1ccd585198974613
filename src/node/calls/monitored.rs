//! Runs the timers of the stored calls that monitors report, and turns their verdicts into call-backs.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use lyncpin_core::call_records::call_back::{CallBack, Closing};
use lyncpin_core::call_records::call_journal::{Journal, PhoneCall};
use lyncpin_core::call_records::monitored_call::{
    CallBackDecision, Check, LegReport, MonitoredCall, Observer, journal_of_call,
};
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use tracing::warn;

use super::writer::journal_key;
use super::{CALL_BACKS, CallFeed, LostCall};
use crate::actor::node::links::Links;
use crate::runtime::{self, polls};
use crate::store::job;
use crate::store::site::Edit;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The other node lets the oldest one go first for this long.
const SECOND_CHOICE_MS: u64 = 1_000;
/// A link that is up finds a running call within this time, if it monitors all its phones.
const SEARCH_MS: u64 = 5_000;
/// The same if it does not. Phones with calls get their monitors first.
const SLOW_SEARCH_MS: u64 = 60_000;

/// What the timers need of a stored call.
struct Timers {
    key: String,
    system: Option<String>,
    deadline: Option<Timestamp>,
    orphaned_at: Option<Timestamp>,
    observers: Vec<Observer>,
}

/// The stored calls, and this node's links that report them.
#[derive(Default)]
pub(super) struct MonitoredCalls {
    /// By the key of the call's journal.
    timers: Mutex<BTreeMap<Arc<str>, Timers>>,
    observers: Mutex<Vec<Weak<Observer>>>,
    /// Reports that let the other node's go first, each until its time.
    yielding: Mutex<Vec<(Timestamp, LegReport)>>,
}

impl MonitoredCalls {
    /// A journal has changed, and now has this call.
    pub fn note(&self, journal: &Arc<str>, call: Option<&MonitoredCall>) {
        let Some(call) = call else {
            self.timers.lock().remove(journal);
            return;
        };
        let timers = Timers {
            key: call.key.clone(),
            system: call.system.clone(),
            deadline: call.deadline(),
            orphaned_at: call.orphaned_at(),
            observers: call.observers(),
        };
        self.timers.lock().insert(journal.clone(), timers);
    }

    pub fn has(&self, key: &str) -> bool {
        self.timers.lock().contains_key(&journal_key(journal_of_call(key)))
    }

    fn is_running(&self, observer: Observer) -> bool {
        self.observers.lock().iter().filter_map(Weak::upgrade).any(|running| *running == observer)
    }
}

/// Since when each link has been up, by its name.
type UpSince = BTreeMap<String, Timestamp>;

/// See [`Check::searched_until`].
fn searched_until(system: &Option<String>, links: &Links, up_since: &UpSince, now: Timestamp) -> Timestamp {
    if links.of_system(system).next().is_none() {
        return Timestamp(now.0.saturating_sub(SLOW_SEARCH_MS));
    }
    let has_all = links.of_system(system).all(|link| link.unmonitored_phones.load(Ordering::Relaxed) == 0);
    let until = Timestamp(now.0.saturating_sub(if has_all { SEARCH_MS } else { SLOW_SEARCH_MS }));
    for link in links.of_system(system) {
        if let Some(since) = up_since.get(&link.name)
            && *since <= until
        {
            return until;
        }
    }
    Timestamp::default()
}

impl CallFeed {
    /// `has_standby`: both nodes monitor each phone. False: the queue is full.
    pub(crate) fn report(&self, report: LegReport, has_standby: bool) -> bool {
        let mut yielding = self.monitored.yielding.lock();
        let until = if let Some((until, _)) = yielding.iter().find(|(_, earlier)| earlier.has_leg_of(&report)) {
            // The reports of one leg keep their order.
            *until
        } else if has_standby
            && self.records.store().members().len() > 1
            && let Some(until) = report.yields_until()
            && report.at < until
        {
            until
        } else {
            return self.queue_leg(report);
        };
        yielding.push((until, report));
        true
    }

    /// Whether a monitor at any node shows that the phone of this open entry rings.
    pub fn is_ringing(&self, entry: &PhoneCall) -> bool {
        let Ok(Some(journal)) = self.records.load::<Journal>(&journal_key(journal_of_call(&entry.key))) else {
            return false;
        };
        journal.value.monitored.is_some_and(|call| call.is_ringing(&entry.id))
    }

    /// Names a link in its reports. The link counts as lost when it drops the result.
    pub(crate) fn new_observer(&self) -> Arc<Observer> {
        let run = runtime::random().unwrap_or(self.clock.now().0);
        let observer = Arc::new(Observer { node: self.records.incarnation().0, run });
        let mut observers = self.monitored.observers.lock();
        observers.retain(|observer| observer.strong_count() > 0);
        observers.push(Arc::downgrade(&observer));
        observer
    }

    pub async fn check_calls(&self, links: &Links) -> ! {
        let mut up_since = UpSince::new();
        while self.is_recording() || !self.monitored.timers.lock().is_empty() {
            polls::pause(CHECK_INTERVAL).await;
            let now = self.clock.now();
            for link in links.iter() {
                if link.is_up() {
                    up_since.entry(link.name.clone()).or_insert(now);
                } else {
                    up_since.remove(&link.name);
                }
            }

            // A due report stays here only if the writer's queue is full.
            self.monitored.yielding.lock().retain(|(until, report)| now < *until || !self.queue_leg(report.clone()));
            self.queue_checks(self.due_checks(links, &up_since, now));
        }
        std::future::pending().await
    }

    fn due_checks(&self, links: &Links, up_since: &UpSince, now: Timestamp) -> Vec<Check> {
        let this_node = self.records.incarnation();
        let members = self.records.store().members();
        let delay_ms = if job::is_worker(&self.records) { 0 } else { SECOND_CHOICE_MS };
        let is_lost = |observer: &Observer| {
            if observer.node == this_node.0 {
                return !self.monitored.is_running(*observer);
            }
            members.iter().all(|member| member.incarnation.0 != observer.node)
        };

        let mut checks = Vec::new();
        for call in self.monitored.timers.lock().values() {
            let lost = Vec::from_iter(call.observers.iter().copied().filter(is_lost));
            let mut check = Check { at: now, lost, ..Check::default() };
            let mut is_due = !check.lost.is_empty() || call.deadline.is_some_and(|at| at.after_ms(delay_ms) <= now);
            if let Some(orphaned_at) = call.orphaned_at {
                check.searched_until = searched_until(&call.system, links, up_since, now);
                is_due |= orphaned_at.after_ms(delay_ms) <= check.searched_until;
            }
            if is_due {
                checks.push(Check { key: call.key.clone(), ..check });
            }
        }
        checks
    }

    pub(super) fn call_back_for(&self, decision: &CallBackDecision) -> Option<CallBack> {
        let CallBackDecision::Lost { call, users, system, is_external, .. } = decision.clone() else { return None };
        self.call_back(LostCall { call: *call, users, system, is_in_queue: false, is_external })
    }

    /// Corrects the call-back of a call that has returned. If the node fails before that, the call-back stays as it is.
    pub(super) async fn revise_call_back(&self, decisions: &[CallBackDecision]) {
        for decision in decisions {
            let key = match decision {
                CallBackDecision::Lost { is_revised: false, .. } => continue,
                CallBackDecision::Lost { call, .. } => &call.key,
                CallBackDecision::Reached { key, .. } => key,
            };
            let revise =
                |stored: Option<&CallBack>| Ok::<_, !>(self.revised(stored, decision).map_or(Edit::Keep, Edit::Put));
            if let Err(error) = self.records.edit(&format!("{CALL_BACKS}{key}"), revise).await {
                warn!(reason = %error, "the call-back of a call that has rung again cannot be corrected");
            }
        }
    }

    fn revised(&self, stored: Option<&CallBack>, decision: &CallBackDecision) -> Option<CallBack> {
        let CallBackDecision::Reached { by, .. } = decision else { return self.call_back_for(decision) };
        let mut call_back = stored?.clone();
        call_back.close(&Closing { name: by.clone(), person: None, at_ms: self.clock.now().0 });
        Some(call_back)
    }
}
