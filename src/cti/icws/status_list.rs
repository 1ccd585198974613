//! Keeps the contact centre's list of statuses up to date. It has their texts, and shows which ones forward calls.

use lyncpin_cluster::backoff::Backoff;
use lyncpin_proto::alert::{Alert, AlertKind};
use lyncpin_proto::id::Timestamp;
use serde_json::Value;

use super::wire::{Arrival, Method};
use super::{IcwsDriver, Output, RequestKind};

const RETRY: Backoff = Backoff { first_ms: 250, ceiling_ms: 4_000 };
/// After this many failures the link serves without the list, because calls do not need it.
const FAILURES_AWAITED: u32 = 3;
/// Until a refused subscription is requested again. The list is read as often.
const UNSUBSCRIBED_MS: u64 = 60_000;
const FAULT: AlertKind = AlertKind::CentreStatusList;

#[derive(Debug, Default)]
pub struct StatusList {
    /// A request is open, or the last one has failed.
    is_awaited: bool,
    is_open: bool,
    /// The list has changed since the open request was sent.
    is_outdated: bool,
    is_subscribed: bool,
    failures: u32,
    read_at: Option<Timestamp>,
}

impl StatusList {
    pub fn deadline(&self) -> Option<Timestamp> {
        self.read_at
    }

    /// Whether reports about people must wait, because their texts may be missing or old.
    pub fn is_awaited(&self) -> bool {
        self.is_awaited && self.failures < FAILURES_AWAITED
    }
}

impl IcwsDriver {
    pub(super) fn read_status_list(&mut self) -> Option<Output> {
        let list = &mut self.status_list;
        (list.is_awaited, list.is_outdated, list.read_at) = (true, list.is_open, None);
        let was_open = std::mem::replace(&mut list.is_open, true);
        let path = "/status/status-messages";
        (!was_open).then(|| Output::Write(self.resource("", RequestKind::StatusList, Method::Get, path, Value::Null)))
    }

    pub(super) fn status_list_read(&mut self, answer: &Arrival, now: Timestamp, outputs: &mut Vec<Output>) {
        let list = &mut self.status_list;
        list.is_open = false;
        match answer {
            Arrival::Answer { status: 200, body } if body["statusMessageList"].is_array() => {
                (list.is_awaited, list.failures) = (false, 0);
                self.statuses.read(body);
                self.set_fault(FAULT, None);
                if !std::mem::replace(&mut self.status_list.is_subscribed, true) {
                    let path = "/messaging/subscriptions/status/status-messages";
                    let request = self.resource("", RequestKind::WatchStatusList, Method::Put, path, Value::Null);
                    outputs.push(Output::Write(request));
                }
                if self.status_list.is_outdated {
                    outputs.extend(self.read_status_list());
                }
            }
            failed => {
                // A refusal will be repeated.
                let is_refusal = matches!(failed, Arrival::Answer { status: 400..500, .. });
                list.failures = list.failures.saturating_add(if is_refusal { FAILURES_AWAITED } else { 1 });
                list.read_at = Some(now.after_ms(RETRY.delay_ms(list.failures)));
                if list.is_awaited() {
                    return;
                }
                let text = format!("the list of statuses cannot be read: {}", failed.reason());
                let remedy = "status texts, forwarding and do not disturb need it; see the contact centre's log";
                self.set_fault(FAULT, Some(Alert::new(FAULT, text, remedy)));
            }
        }
        self.login.has_statuses = true;
        outputs.extend(self.login.granted());
        self.report_all(outputs);
    }

    pub(super) fn status_list_watched(&mut self, answer: &Arrival, now: Timestamp) {
        let wait_ms = match answer {
            Arrival::Answer { status: 200..300, .. } => return,
            Arrival::Answer { status: 400..500, .. } => UNSUBSCRIBED_MS,
            _ => RETRY.ceiling_ms,
        };
        self.status_list.is_subscribed = false;
        self.status_list.read_at.get_or_insert(now.after_ms(wait_ms));
    }
}
