//! The gateway's subscriptions to the users' queues. The contact centre can refuse or end them.

use std::sync::Arc;

use lyncpin_proto::csta::Failure;
use lyncpin_proto::id::Timestamp;
use serde_json::{Value, json};

use super::phone::Stage;
use super::queue::ATTRIBUTES;
use super::refusal::words;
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
