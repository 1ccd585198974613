//! Forwarding and do not disturb: at the contact centre, both are statuses of the user.

use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::csta::{FORWARDING_TYPES, Features, ForwardItem};
use lyncpin_protocol::id::Timestamp;
use serde_json::{Value, json};

use super::wire::{Arrival, Method};
use super::{IcwsDriver, Output, RequestKind};

/// Limit of the contact centre's list of statuses.
const STATUSES_MAX: usize = 1_000;

/// The status names of a new contact centre, preferred if there are several.
const USUAL: [&str; 3] = ["Available", "Do Not disturb", "Available, Forward"];

/// The user's status, as far as it concerns calls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserStatus {
    pub id: String,
    pub forward_number: String,
    /// The id of the status before this one.
    before: String,
}

/// A setting that a client switches on and off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    Forwarding,
    DoNotDisturb,
}

impl UserStatus {
    /// The status after a message. Members that the message lacks have not changed.
    pub fn after(&self, message: &Value) -> Self {
        let id = message["statusId"].as_str().unwrap_or(&self.id);
        Self {
            id: id.to_owned(),
            forward_number: message["forwardNumber"].as_str().unwrap_or(&self.forward_number).to_owned(),
            before: if id == self.id { &self.before } else { &self.id }.clone(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Status {
    id: String,
    /// The text that people see.
    text: String,
    /// Whether calls of a queue are delivered to people with this status.
    is_acd: bool,
    is_do_not_disturb: bool,
    is_forward: bool,
    is_selectable: bool,
}

/// The statuses of this contact centre.
#[derive(Debug, Default)]
pub struct Statuses {
    all: Vec<Status>,
    /// The list has been read since its ids were taken.
    is_new: bool,
}

impl Statuses {
    /// Reads the answer to `/status/status-messages`.
    pub fn read(&mut self, body: &Value) {
        let status = |one: &Value| {
            let is = |name: &str| one[name] == Value::Bool(true);
            let id = one["statusId"].as_str()?.to_owned();
            Some(Status {
                text: one["messageText"].as_str().unwrap_or(&id).to_owned(),
                is_acd: is("isAcdStatus"),
                id,
                is_do_not_disturb: is("isDoNotDisturbStatus"),
                is_forward: is("isForwardStatus"),
                is_selectable: is("isSelectableStatus"),
            })
        };
        let listed = body["statusMessageList"].as_array().into_iter().flatten();
        self.all = listed.filter_map(status).take(STATUSES_MAX).collect();
        self.is_new = true;
    }

    pub(super) fn take_ids(&mut self) -> Option<Vec<String>> {
        std::mem::take(&mut self.is_new).then(|| self.all.iter().map(|status| status.id.clone()).collect())
    }

    fn of(&self, is_meant: impl Fn(&Status) -> bool) -> Option<&str> {
        let meant = || self.all.iter().filter(|status| status.is_selectable && is_meant(status));
        let is_usual = |status: &&Status| USUAL.iter().any(|usual| usual.eq_ignore_ascii_case(&status.id));
        meant().find(is_usual).or_else(|| meant().next()).map(|status| status.id.as_str())
    }

    fn is(&self, user: &UserStatus, is_meant: impl Fn(&Status) -> bool) -> bool {
        self.all.iter().any(|status| status.id.eq_ignore_ascii_case(&user.id) && is_meant(status))
    }

    /// Text of a status, and whether calls of a queue are delivered. A status that is not in the list has neither.
    pub fn describe(&self, id: &str) -> (&str, bool) {
        let found = self.all.iter().find(|status| status.id.eq_ignore_ascii_case(id));
        found.map_or(("", false), |status| (&status.text, status.is_acd))
    }

    pub(super) fn forwards(&self, id: &str) -> bool {
        self.all.iter().any(|status| status.is_forward && status.id.eq_ignore_ascii_case(id))
    }

    pub fn is_do_not_disturb(&self, user: &UserStatus) -> bool {
        self.is(user, |status| status.is_do_not_disturb)
    }

    pub fn forwarded_to<'a>(&self, user: &'a UserStatus) -> Option<&'a str> {
        let is_forwarded = !user.forward_number.is_empty() && self.is(user, |status| status.is_forward);
        is_forwarded.then_some(user.forward_number.as_str())
    }

    /// The body that sets the status. `None`: this contact centre has no such status.
    pub fn do_not_disturb(&self) -> Option<Value> {
        self.of(|status| status.is_do_not_disturb && !status.is_forward).map(|id| json!({"statusId": id}))
    }

    /// The body that sets a status with forwarding. `None`: this contact centre has no such status.
    pub fn forward(&self, to: &str) -> Option<Value> {
        self.of(|status| status.is_forward).map(|id| json!({"statusId": id, "forwardNumber": to}))
    }

    /// The body that sets a status with neither forwarding nor do not disturb. It is the user's former one if possible:
    /// that may be one without calls of a queue.
    pub fn free(&self, user: &UserStatus) -> Option<Value> {
        let is_free = |status: &Status| !status.is_do_not_disturb && !status.is_forward;
        let previous = self.of(|status| is_free(status) && status.id.eq_ignore_ascii_case(&user.before));
        previous.or_else(|| self.of(is_free)).map(|id| json!({"statusId": id}))
    }

    pub fn is_on(&self, setting: Setting, user: &UserStatus) -> bool {
        match setting {
            Setting::Forwarding => self.is(user, |status| status.is_forward),
            Setting::DoNotDisturb => self.is_do_not_disturb(user),
        }
    }

    pub fn forward_list(&self, user: &UserStatus) -> Vec<ForwardItem> {
        let to = self.forwarded_to(user).map(str::to_owned);
        vec![ForwardItem { forwarding_type: FORWARDING_TYPES[0].to_owned(), on: to.is_some(), to }]
    }

    /// The features of a phone at this contact centre.
    pub fn offered(&self) -> Features {
        let mut missing = vec![
            "singleStepConference getMessageWaitingIndicator setMessageWaitingIndicator messageWaiting systemRegister",
            "systemStatus bridged callInformation digitsDialed digitsGenerated failed netwReached offered queued",
        ];
        if self.do_not_disturb().is_none() {
            missing.push("setDoNotDisturb getDoNotDisturb doNotDisturb");
        }
        if self.forward("").is_none() {
            missing.push("setForwarding getForwarding forwarding");
        }
        Features::standard().without(&missing.join(" "))
    }
}

// Keeps the contact centre's list of statuses up to date. It has their texts, and shows which ones forward calls.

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
