//! Turns the results of requests into metrics, log lines and one alert.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::metrics::Kind::Counter;
use lyncpin_http::metrics::Metric;
use lyncpin_http::metrics::list::counted;
use lyncpin_node::counters::Counters;
use lyncpin_node::entra::EntraError;
use tokio::time::Instant;
use tracing::{debug, error, info};

use super::graph::Step;

/// Fewer failures in a row are only retried.
const FAILURES_MIN: u32 = 3;
/// Without calls, no request shows that a fault is fixed. So its alert ends after this time.
const ALERT_LIFETIME: Duration = Duration::from_secs(3_600);
const WITHOUT_ACCOUNT_MAX: usize = 100;
/// A person is looked up only for a call. So one who has left the company must leave the list by itself.
const WITHOUT_ACCOUNT_FOR: Duration = Duration::from_secs(7 * 24 * 3_600);
const LAG_MS_MAX: u64 = 60_000;

#[derive(Default)]
pub(super) struct Health {
    /// One for each [`Step`].
    streaks: RefCell<[Option<Streak>; 3]>,
    /// The people whose presence Graph forbids to change.
    forbidden: RefCell<BTreeMap<String, Streak>>,
    /// The people in `forbidden` who were refused since a presence was last set.
    forbidden_in_a_row: RefCell<BTreeSet<String>>,
    has_set_presence: Cell<bool>,
    /// Each person whom the last lookup has not found, with its time.
    without_account: RefCell<BTreeMap<String, Instant>>,
    pub lag_ms: Cell<u64>,
}

/// Failures in a row.
struct Streak {
    failures: u32,
    last_at: Instant,
    alert: Alert,
}

impl Streak {
    fn is_alarming(&self) -> bool {
        self.failures >= FAILURES_MIN && self.last_at.elapsed() < ALERT_LIFETIME
    }
}

impl Health {
    pub fn note(&self, step: Step, error: Option<&EntraError>, counters: &Counters) {
        let (group, request) = match step {
            Step::SignIn => ("teams_sign_in", "the sign-in at Entra ID"),
            Step::Lookup => ("teams_lookup", "the search for people"),
            Step::Presence => ("teams_presence", "the change of presence"),
        };
        let streak = &mut self.streaks.borrow_mut()[step as usize];
        let before = streak.take().map_or(0, |streak| streak.failures);
        let Some(error) = error else {
            if before >= FAILURES_MIN {
                info!("for Teams, {request} works again");
            }
            return counters.count(group, "ok");
        };
        counters.count(group, if error.status() == Some(429) { "throttled" } else { "failed" });
        let alert = Alert::new(AlertKind::Teams, format!("for Teams, {request} fails: {error}"), step.remedy(error));
        let failures = before.saturating_add(1);
        match failures {
            FAILURES_MIN => error!("{}; {}", alert.message, alert.remedy),
            _ => debug!("{}", alert.message),
        }
        *streak = Some(Streak { failures, last_at: Instant::now(), alert });
    }

    /// Graph has answered 403 for one person. Returns whether the application's own permission may be the cause.
    pub fn note_forbidden(&self, user: &str, error: &EntraError, counters: &Counters) -> bool {
        counters.count("teams_presence", "failed");
        let mut forbidden = self.forbidden.borrow_mut();
        forbidden.retain(|_, streak| streak.last_at.elapsed() < ALERT_LIFETIME);
        let failures = forbidden.get(user).map_or(0, |streak| streak.failures).saturating_add(1);
        let message = format!("for Teams, the change of presence fails for {user}: {error}");
        let alert = Alert::new(AlertKind::Teams, message, Step::Presence.remedy(error));
        if failures == FAILURES_MIN {
            error!("{}; {}", alert.message, alert.remedy);
        }
        forbidden.insert(user.to_owned(), Streak { failures, last_at: Instant::now(), alert });
        let mut in_a_row = self.forbidden_in_a_row.borrow_mut();
        in_a_row.insert(user.to_owned());
        in_a_row.len() >= FAILURES_MIN as usize || (failures >= FAILURES_MIN && !self.has_set_presence.get())
    }

    pub fn note_allowed(&self, user: &str) {
        self.forbidden.borrow_mut().remove(user);
        self.forbidden_in_a_row.borrow_mut().clear();
        self.has_set_presence.set(true);
    }

    pub fn note_account(&self, user: &str, exists: bool) {
        let mut people = self.without_account.borrow_mut();
        people.remove(user);
        if !exists && people.len() < WITHOUT_ACCOUNT_MAX {
            people.insert(user.to_owned(), Instant::now());
        }
    }

    pub fn without_account(&self) -> Vec<String> {
        let mut people = self.without_account.borrow_mut();
        people.retain(|_, at| at.elapsed() < WITHOUT_ACCOUNT_FOR);
        people.keys().cloned().collect()
    }

    pub fn is_failing(&self, step: Step) -> bool {
        self.streaks.borrow()[step as usize].as_ref().is_some_and(Streak::is_alarming)
    }

    /// The other node sends now, and reports these faults if they last.
    pub fn stopped_sending(&self) {
        self.streaks.borrow_mut()[Step::Lookup as usize..].fill_with(|| None);
        self.forbidden.borrow_mut().clear();
        self.without_account.borrow_mut().clear();
        self.lag_ms.set(0);
    }

    pub fn alert(&self) -> Option<Alert> {
        let forbidden = self.forbidden.borrow();
        if let Some(streak) =
            self.streaks.borrow().iter().flatten().chain(forbidden.values()).find(|streak| streak.is_alarming())
        {
            return Some(streak.alert.clone());
        }
        let remedy = "if Microsoft does not throttle the requests, raise [teams] requests_per_second";
        (self.lag_ms.get() > LAG_MS_MAX)
            .then(|| Alert::new(AlertKind::Teams, "calls reach Teams more than a minute late", remedy))
    }
}

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_teams_requests_total",
        kind: Counter,
        help: "Requests to Microsoft, by `kind` (sign_in, lookup, presence) and `outcome` (ok, throttled, failed).",
        samples: |scrape| {
            let of_kind = |kind: &'static str| {
                let samples = counted(scrape, &format!("teams_{kind}"), "outcome", &["ok", "throttled", "failed"]);
                samples.into_iter().map(move |sample| sample.and("kind", kind))
            };
            ["sign_in", "lookup", "presence"].into_iter().flat_map(of_kind).collect()
        },
    },
    Metric {
        name: "lyncpin_teams_skipped_total",
        kind: Counter,
        help: "Times that a user was left out of Teams for an hour, with the `reason` no_account.",
        samples: |scrape| counted(scrape, "teams", "reason", &["no_account"]),
    },
];
