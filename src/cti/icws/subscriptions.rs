//! The gateway's subscriptions to the users' queues and statuses. The contact centre can refuse or end them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::csta::Failure;
use lyncpin_protocol::id::Timestamp;
use serde_json::{Value, json};

use super::phone::Stage;
use super::queue::ATTRIBUTES;
use super::refusal::{message_of, words};
use super::sign_in::KEEP_ALIVE_MS;
use super::wire::{Arrival, Method, segment};
use super::{IcwsDriver, Output, Received, RequestKind, is_value};

/// Delay before a subscription that has worked is requested again. Later attempts have the keep-alive's interval.
const AGAIN_AFTER_MS: u64 = 2_000;
/// Several sessions of one phone cause one request in this time.
const CHECK_EVERY_MS: u64 = 30_000;

const NOT_WATCHED: &str = "the contact centre does not report a user's calls; in Interaction Administrator, let the \
    gateway's user view the queues of all Lync users";

impl IcwsDriver {
    /// Subscribes to the user's queue. The phone is in service when the answer and the list of calls have arrived.
    pub(super) fn watch_queue(&mut self, device: &Arc<str>) -> Option<Output> {
        let (path, queue) = subscription(device, &self.phones.get(device)?.user);
        self.step(device, Stage::Subscribing { is_granted: false }, Method::Put, &path, queue)
    }

    pub(super) fn queue_watched(
        &mut self,
        device: &Arc<str>,
        answer: &Arrival,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        if matches!(answer, Arrival::Answer { status: 401, .. }) {
            // The gateway's own session has ended, as at a switchover. Neither the phone nor a right is at fault.
            outputs.push(Output::Received(Received::Terminated));
        } else if matches!(answer, Arrival::Answer { status: 300.., .. } | Arrival::Failed { .. }) {
            self.queue_lost(device, &answer.reason(), now, outputs);
        }
    }

    /// Handles a `queueSubscriptionStateMessage`.
    pub(super) fn subscription_changed(&mut self, message: &Value, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some((device, phone)) = self.phone(message["subscriptionId"].as_str().unwrap_or_default()) else { return };
        let state = &message["state"];
        let fault =
            [(2, "suspended"), (3, "faulted")].into_iter().find(|(number, name)| is_value(state, *number, name));
        if let Some((_, name)) = fault {
            let reason = words(&message["error"]["message"]).unwrap_or_else(|| "no reason given".to_owned());
            self.queue_lost(&device, &format!("the subscription is {name}: {reason}"), now, outputs);
        } else if is_value(state, 1, "normal") && phone.stage == Stage::Unwatched {
            // Only a new subscription lists what has happened meanwhile.
            outputs.extend(self.watch_queue(&device));
        }
    }

    /// A phone that was in service keeps its user's session: a log-off would change where their calls go.
    fn queue_lost(&mut self, device: &Arc<str>, reason: &str, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(phone) = self.phones.get_mut(device).filter(|phone| phone.stage.is_logged_on()) else { return };
        phone.queue.is_current = false;
        let (was_in, is_monitored) = (phone.stage == Stage::In, !phone.xrefs.is_empty());
        if phone.is_news(reason) {
            self.warnings.push(format!("the calls of phone {device} cannot be watched: {reason}"));
            outputs.push(Output::Advise(NOT_WATCHED));
        }
        if !is_monitored {
            return self.refused(device, None, now, outputs);
        }
        phone.leave_service(device, Stage::Unwatched, &Failure::resource_out_of_service(), outputs);
        self.schedule(device, now.after_ms(if was_in { AGAIN_AFTER_MS } else { KEEP_ALIVE_MS }));
    }

    /// A snapshot is answered from memory, so this requests the phone's calls again. Events report what differs.
    pub(super) fn check_calls(&mut self, device: &str, now: Timestamp) -> Option<Output> {
        let (device, phone) = self.phone(device)?;
        if phone.stage != Stage::In || phone.legs().is_empty() || now.ms_from(phone.checked_at) < CHECK_EVERY_MS {
            return None;
        }
        phone.checked_at = now;
        let (path, queue) = subscription(&device, &phone.user);
        Some(Output::Write(self.resource("", RequestKind::WatchQueue(device), Method::Put, &path, queue)))
    }

    /// Requests all calls and statuses again, because messages may be missing.
    pub(super) fn subscribe_again(&mut self, outputs: &mut Vec<Output>) {
        let watched: Vec<(Arc<str>, (String, Value))> = self
            .phones
            .iter()
            .filter(|(_, phone)| matches!(phone.stage, Stage::In | Stage::Subscribing { .. }))
            .map(|(device, phone)| (device.clone(), subscription(device, &phone.user)))
            .collect();
        for (device, (path, queue)) in watched {
            outputs.push(Output::Write(self.resource("", RequestKind::WatchQueue(device), Method::Put, &path, queue)));
        }
        outputs.extend(self.watch_users());
        outputs.extend(self.read_status_list());
    }
}

/// The subscription to a user's calls, named after the phone. Its first message lists all of them.
pub fn subscription(device: &str, user: &str) -> (String, Value) {
    let queue = json!({"queueIds": [{"queueType": 1, "queueName": user}], "attributeNames": ATTRIBUTES});
    (format!("/messaging/subscriptions/queues/{}", segment(device)), queue)
}

// The subscription to the users' statuses.
//
// One request names all users, so one unknown name can have it refused for all. Such names are found by halving, and
// left out until the next search.

/// Delay before the list is sent, so that many sign-ins cause one request.
const GATHER_MS: u64 = 200;
/// After a fault of the server.
const RETRY: Backoff = Backoff { first_ms: 500, ceiling_ms: 4_000 };
/// Until refused names are tried again.
const SEARCH: Backoff = Backoff { first_ms: 4_000, ceiling_ms: 300_000 };
/// More refused names are counted, but not shown.
const NAMED_MAX: usize = 5;
const FAULT: AlertKind = AlertKind::CentreStatuses;

#[derive(Debug, Default)]
pub struct UserWatch {
    /// Names that were in a granted request.
    accepted: BTreeSet<String>,
    /// Names that are left out, with the server's words.
    refused: BTreeMap<String, String>,
    /// The other names of the open request. One is open at a time: a later one could arrive first.
    on_trial: Option<Vec<String>>,
    /// How many other names the next request may have. `None`: all.
    trial_max: Option<usize>,
    /// The list must be sent again when the open request is answered.
    is_outdated: bool,
    send_at: Option<Timestamp>,
    search_at: Option<Timestamp>,
    failures: u32,
    searches: u32,
}

impl UserWatch {
    pub fn deadline(&self) -> Option<Timestamp> {
        [self.send_at, self.search_at].into_iter().flatten().min()
    }

    fn refused_names(&self) -> Option<Alert> {
        let (_, reason) = self.refused.first_key_value()?;
        let mut names = self.refused.keys().take(NAMED_MAX).cloned().collect::<Vec<_>>().join(", ");
        if self.refused.len() > NAMED_MAX {
            names += &format!(" and {} more", self.refused.len() - NAMED_MAX);
        }
        let message = format!("the contact centre does not report the status of {names}: {reason}");
        let remedy = "correct or remove these users in accounts_file, or let the gateway's user view their status";
        Some(Alert::new(FAULT, message, remedy))
    }
}

impl IcwsDriver {
    /// Its fault ends, too. A node without users sends no request that could end it.
    pub(super) fn forget_user_watch(&mut self) {
        self.user_watch = UserWatch::default();
        self.set_fault(FAULT, None);
    }

    pub(super) fn watch_users_soon(&mut self, now: Timestamp) {
        let (soon, send_at) = (now.after_ms(GATHER_MS), &mut self.user_watch.send_at);
        *send_at = Some(send_at.map_or(soon, |at| at.min(soon)));
    }

    pub(super) fn user_watch_tick(&mut self, now: Timestamp) -> Option<Output> {
        let watch = &mut self.user_watch;
        let is_search = watch.search_at.take_if(|at| *at <= now).is_some();
        if is_search {
            watch.refused.clear();
        }
        (is_search || watch.send_at.is_some_and(|at| at <= now)).then(|| self.watch_users())?
    }

    /// Subscribes to the statuses of all users who are watched.
    pub(super) fn watch_users(&mut self) -> Option<Output> {
        self.user_watch.send_at = None;
        self.user_watch.is_outdated = self.user_watch.on_trial.is_some();
        if self.user_watch.is_outdated {
            return None;
        }
        let mut on_trial = self.untried_users();
        let watch = &mut self.user_watch;
        on_trial.truncate(watch.trial_max.unwrap_or(usize::MAX));
        let body = json!({"userIds": watch.accepted.iter().chain(&on_trial).collect::<BTreeSet<_>>()});
        watch.on_trial = Some(on_trial);
        let path = "/messaging/subscriptions/status/user-statuses";
        Some(Output::Write(self.resource("", RequestKind::WatchUsers, Method::Put, path, body)))
    }

    /// Also forgets the users who are no longer watched.
    fn untried_users(&mut self) -> Vec<String> {
        let desired: BTreeSet<String> = self.watched_users().into_iter().map(str::to_owned).collect();
        let UserWatch { accepted, refused, .. } = &mut self.user_watch;
        accepted.retain(|user| desired.contains(user));
        refused.retain(|user, _| desired.contains(user));
        desired.into_iter().filter(|user| !accepted.contains(user) && !refused.contains_key(user)).collect()
    }

    pub(super) fn users_watched(&mut self, answer: &Arrival, now: Timestamp) -> Option<Output> {
        let watch = &mut self.user_watch;
        let on_trial = watch.on_trial.take()?;
        match answer {
            Arrival::Answer { status: 200..300, .. } => {
                watch.trial_max = watch.trial_max.map(|count| count.saturating_mul(2));
                watch.accepted.extend(on_trial);
            }
            Arrival::Answer { status: status @ (400 | 403 | 404), body } => match &on_trial[..] {
                // The server refuses an empty list, and no user is left to watch.
                [] if watch.accepted.is_empty() => {}
                // A name that it had accepted is unknown now.
                [] => {
                    (watch.accepted, watch.refused, watch.trial_max) = Default::default();
                    watch.is_outdated = true;
                }
                // The next request shows whether the accepted names are still good.
                [user] => {
                    watch.refused.insert(user.clone(), message_of(*status, body));
                    (watch.trial_max, watch.is_outdated) = (Some(1), true);
                }
                several => watch.trial_max = Some(several.len() / 2),
            },
            failed => {
                watch.failures = watch.failures.saturating_add(1);
                watch.send_at = Some(now.after_ms(RETRY.delay_ms(watch.failures)));
                let text = format!("the users' statuses cannot be watched: {}", failed.reason());
                let remedy = "the request is repeated every few seconds; if this lasts, see the contact centre's log";
                self.set_fault(FAULT, Some(Alert::new(FAULT, text, remedy)));
                return None;
            }
        }
        if !self.untried_users().is_empty() || self.user_watch.is_outdated {
            return self.watch_users();
        }
        self.search_ended(now);
        None
    }

    fn search_ended(&mut self, now: Timestamp) {
        let watch = &mut self.user_watch;
        (watch.trial_max, watch.failures) = (None, 0);
        if watch.refused.is_empty() {
            (watch.search_at, watch.searches) = (None, 0);
        } else if watch.search_at.is_none() {
            watch.searches = watch.searches.saturating_add(1);
            watch.search_at = Some(now.after_ms(SEARCH.delay_ms(watch.searches)));
        }
        let fault = watch.refused_names();
        self.set_fault(FAULT, fault);
    }
}
