//! Counters under stable names, for metrics and the admin API.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

/// Counters of one node. Names are closed lists of `&'static str`, so the table is bounded.
#[derive(Debug, Default)]
pub struct Counters {
    named: Mutex<BTreeMap<(&'static str, &'static str), u64>>,
    pub requests: AtomicU64,
    pub responses: AtomicU64,
    /// Phone system events delivered to sessions.
    pub events: AtomicU64,
    services: Mutex<BTreeMap<(&'static str, &'static str), u64>>,
}

impl Counters {
    /// Adds one to `group`/`name`, e.g. `sign_in_refused`/`line_unknown`.
    pub fn count(&self, group: &'static str, name: &'static str) {
        self.add(group, name, 1);
    }

    pub(crate) fn add(&self, group: &'static str, name: &'static str, count: u64) {
        *self.named.lock().entry((group, name)).or_default() += count;
    }

    pub fn value(&self, group: &'static str, name: &'static str) -> u64 {
        self.named.lock().get(&(group, name)).copied().unwrap_or_default()
    }

    /// Counts a service that a user requested from the phone system, by its outcome: `MakeCall`/`refused`.
    pub(crate) fn count_service(&self, service: &'static str, outcome: &'static str) {
        *self.services.lock().entry((service, outcome)).or_default() += 1;
    }

    /// Service, outcome, count, in order.
    pub fn services(&self) -> Vec<(&'static str, &'static str, u64)> {
        let services = self.services.lock();
        services.iter().map(|((service, outcome), count)| (*service, *outcome, *count)).collect()
    }

    /// All named counters, in order.
    pub fn snapshot(&self) -> Vec<(&'static str, &'static str, u64)> {
        let named = self.named.lock();
        let mut all: Vec<_> = named.iter().map(|((group, name), value)| (*group, *name, *value)).collect();
        let totals = [("sip", "requests", &self.requests), ("sip", "responses", &self.responses)];
        all.extend(totals.map(|(group, name, value)| (group, name, value.load(Ordering::Relaxed))));
        all
    }
}
