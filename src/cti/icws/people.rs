//! The statuses of all people in the accounts file, also if their phones are not monitored, and the names of all users.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::centre::CentreStatus;
use lyncpin_protocol::id::Timestamp;
use serde_json::{Value, json};

use super::refusal::words;
use super::status::Statuses;
use super::wire::{Arrival, Method, Reply, RequestTarget, segment};
use super::{IcwsDriver, Output, RequestKind};
use crate::centre::{CentreAccount, CentreReport, CentreRequest};

/// The accounts file is read again after this time.
const ACCOUNTS_EVERY_MS: u64 = 10_000;
/// Limit of a status's time, with the marks of further changes.
const CHANGED_AT_CHARS_MAX: usize = 40;

#[derive(Debug, Default)]
pub struct People {
    /// Whether the statuses are needed. Kept when the link connects again.
    is_followed: bool,
    /// By phone.
    accounts: BTreeMap<Arc<str>, CentreAccount>,
    /// The phones of each user, whose name is in lower case.
    phones: BTreeMap<String, Vec<Arc<str>>>,
    /// By the same names.
    statuses: BTreeMap<String, CachedStatus>,
    /// The last report.
    reported: BTreeMap<Arc<str>, CentreStatus>,
    /// Statuses that are being set, by phone.
    being_set: BTreeMap<Arc<str>, BeingSet>,
    read_at: Option<Timestamp>,
    /// Whether the subscription has these accounts.
    is_subscribed: bool,
}

/// Requests use several connections, so a later one can arrive first. The person's last status would then be lost. So
/// each person has one open request.
#[derive(Debug)]
struct BeingSet {
    request: u64,
    /// Without an answer by then, the person's next status is set nevertheless.
    until: Timestamp,
    /// The last status that was wanted since.
    next: Option<String>,
}

/// A user's status, put together from the messages of this connection.
#[derive(Clone, Debug, Default)]
struct CachedStatus {
    id: String,
    is_on_phone: bool,
    is_logged_in: bool,
    /// See [`CentreStatus::changed_at`].
    changed_at: String,
    /// The status that was sent since the last change.
    sent: Option<String>,
}

impl CachedStatus {
    /// Applies the members that a message has. Missing ones have not changed.
    fn apply(&mut self, message: &Value) {
        let is_new_id = message["statusId"].as_str().is_some_and(|id| id != self.id);
        if self.is_older_than(message) {
            self.sent = None;
        }
        if let Some(time) = self.new_time(message) {
            self.changed_at = time;
        } else if is_new_id && (1..CHANGED_AT_CHARS_MAX).contains(&self.changed_at.len()) {
            // The server's time has whole seconds.
            self.changed_at.push('+');
        }
        if let Some(id) = message["statusId"].as_str() {
            id.clone_into(&mut self.id);
        }
        for (member, value) in [("onPhone", &mut self.is_on_phone), ("loggedIn", &mut self.is_logged_in)] {
            *value = message[member].as_bool().unwrap_or(*value);
        }
    }

    fn new_time(&self, message: &Value) -> Option<String> {
        let time: String = message["statusChanged"].as_str()?.chars().take(CHANGED_AT_CHARS_MAX).collect();
        (!self.changed_at.starts_with(&time)).then_some(time)
    }

    fn is_older_than(&self, message: &Value) -> bool {
        message["statusId"].as_str().is_some_and(|id| id != self.id) || self.new_time(message).is_some()
    }

    fn status(&self, statuses: &Statuses) -> CentreStatus {
        let (text, is_acd) = statuses.describe(&self.id);
        CentreStatus {
            id: self.id.clone(),
            text: text.to_owned(),
            is_in_queue: is_acd && self.is_logged_in,
            is_logged_in: self.is_logged_in,
            is_on_phone: self.is_on_phone,
            is_forwarding: statuses.forwards(&self.id),
            changed_at: self.changed_at.clone(),
        }
    }
}

impl People {
    /// The connection is new.
    pub fn forget_connection(&mut self) {
        self.statuses.clear();
        // A status that could not be set meanwhile is set again when its person is reported.
        self.reported.clear();
        self.being_set.clear();
        self.read_at = None;
        self.is_subscribed &= mutant(Mutant::StatusStale);
    }

    fn status_of(&mut self, device: &str) -> Option<&mut CachedStatus> {
        self.statuses.get_mut(&self.accounts.get(device)?.user.to_lowercase())
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.read_at
    }

    pub fn users(&self) -> impl Iterator<Item = &str> {
        self.accounts.values().map(|account| &*account.user)
    }
}

impl IcwsDriver {
    pub(super) fn on_centre_request(&mut self, request: CentreRequest, now: Timestamp) -> Vec<Output> {
        match request {
            CentreRequest::Follow => {
                self.people.is_followed = true;
                self.people.reported.clear();
                let mut outputs = Vec::new();
                self.report_all(&mut outputs);
                outputs.extend(self.read_accounts(now));
                outputs
            }
            CentreRequest::SetStatus { device, status } => {
                let open = self.people.being_set.get_mut(&device);
                if let Some(open) = open.filter(|open| now < open.until) {
                    open.next = Some(status);
                    return Vec::new();
                }
                self.set_status(device, status, now).into_iter().collect()
            }
        }
    }

    /// Sets a status, unless that could replace a choice of the person that has not been reported yet. The request is
    /// then dropped: its sender repeats it if the next report calls for that.
    fn set_status(&mut self, device: Arc<str>, status: String, now: Timestamp) -> Option<Output> {
        let Some(account) = self.people.accounts.get(&device) else {
            let reason = "the person has no row in accounts_file".to_owned();
            return Some(Output::Centre(CentreReport::NotSet { device, status, why: reason }));
        };
        let path = format!("/status/user-statuses/{}", segment(&account.user));
        if !self.people.reported.contains_key(&device) {
            return None;
        }
        let is_repeat = self.people.status_of(&device)?.sent.replace(status.clone()).is_some_and(|sent| sent == status);
        let output = if is_repeat {
            // The first request may have succeeded, and its message may only be late.
            let purpose = RequestKind::ReadStatus(device.clone(), status);
            Output::Write(self.resource("", purpose, Method::Get, &path, Value::Null))
        } else {
            let body = json!({"statusId": status});
            Output::WriteToAct(self.resource(
                "",
                RequestKind::SetStatus(device.clone(), status),
                Method::Put,
                &path,
                body,
            ))
        };
        let until = now.after_ms(self.request_timeout_ms);
        self.people.being_set.insert(device, BeingSet { request: self.last_request, until, next: None });
        Some(output)
    }

    /// Repeats a status if the person's status has not changed since it was sent.
    pub(super) fn status_read(
        &mut self,
        device: Arc<str>,
        status: String,
        reply: &Reply,
        now: Timestamp,
    ) -> Option<Output> {
        if self.people.being_set.get(&device)?.request != reply.id {
            return None;
        }
        if let Some(next) = self.people.being_set.remove(&device)?.next.filter(|next| *next != status) {
            return self.set_status(device, next, now);
        }
        let cached = self.people.status_of(&device)?;
        let is_unchanged = match &reply.arrival {
            Arrival::Answer { status: 200..300, body } => !cached.is_older_than(body),
            // The server will never show it, so only its messages count.
            Arrival::Answer { status: 400 | 403 | 404, .. } => true,
            _ => false,
        };
        cached.sent.take_if(|_| is_unchanged)?;
        self.set_status(device, status, now)
    }

    /// Asks for the accounts, if this is wanted and the session is open.
    pub(super) fn read_accounts(&mut self, now: Timestamp) -> Option<Output> {
        if !self.people.is_followed || !self.login.is_in() {
            return None;
        }
        self.people.read_at = Some(now.after_ms(ACCOUNTS_EVERY_MS));
        Some(Output::Write(self.request("", RequestKind::Accounts, RequestTarget::Accounts)))
    }

    /// The file has changed, or is checked for the first time on this connection.
    pub(super) fn accounts_file_checked(&mut self, arrival: Arrival, now: Timestamp, outputs: &mut Vec<Output>) {
        let kind = AlertKind::AccountsFile;
        let Arrival::Failed { why: reason } = arrival else {
            outputs.extend(self.read_accounts(now));
            return self.set_fault(kind, None);
        };
        let remedy = "correct that file; until then the last good one stays in use, if this process has read one";
        self.set_fault(kind, Some(Alert::new(kind, reason, remedy)));
    }

    /// `None`: the file cannot be read now, and the former accounts stay in use.
    pub(super) fn accounts_read(&mut self, arrival: Arrival, outputs: &mut Vec<Output>) {
        let Arrival::Accounts { accounts } = arrival else { return };
        let people = &mut self.people;
        if people.is_subscribed && people.accounts == accounts {
            return;
        }
        let gone = people.accounts.keys().filter(|device| !accounts.contains_key(*device)).cloned();
        for device in gone.collect::<Vec<_>>() {
            people.reported.remove(&device);
            outputs.push(Output::Centre(CentreReport::Gone { device }));
        }
        people.phones.clear();
        for (device, account) in &accounts {
            people.phones.entry(account.user.to_lowercase()).or_default().push(device.clone());
        }
        (people.accounts, people.is_subscribed) = (accounts, true);
        outputs.extend(self.watch_users());
    }

    pub(super) fn person_changed(&mut self, status: &Value, outputs: &mut Vec<Output>) {
        let Some(user) = status["userId"].as_str().map(str::to_lowercase) else { return };
        if !self.people.phones.contains_key(&user) {
            return;
        }
        self.people.statuses.entry(user.clone()).or_default().apply(status);
        self.report_status(&user, outputs);
    }

    /// Reports each person whose status differs from their last report.
    pub(super) fn report_all(&mut self, outputs: &mut Vec<Output>) {
        let status_ids: Vec<String> = self.people.statuses.keys().cloned().collect();
        status_ids.iter().for_each(|user| self.report_status(user, outputs));
    }

    fn report_status(&mut self, user: &str, outputs: &mut Vec<Output>) {
        if self.status_list.is_awaited() {
            return;
        }
        let people = &mut self.people;
        let Some(cached) = people.statuses.get(user).filter(|cached| people.is_followed && !cached.id.is_empty())
        else {
            return;
        };
        let status = cached.status(&self.statuses);
        for device in people.phones.get(user).into_iter().flatten() {
            let Some(account) = people.accounts.get(device) else { continue };
            if people.reported.get(device) != Some(&status) {
                people.reported.insert(device.clone(), status.clone());
                let (device, account, status) = (device.clone(), account.clone(), status.clone());
                outputs.push(Output::Centre(CentreReport::Shown { device, account, status }));
            }
        }
    }

    /// 202 means that the request was accepted. The status message shows whether the status was set.
    pub(super) fn status_answered(
        &mut self,
        device: Arc<str>,
        status: String,
        reply: &Reply,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let is_last = self.people.being_set.get(&device).is_some_and(|open| open.request == reply.id);
        let open = if is_last { self.people.being_set.remove(&device) } else { None };
        let is_accepted = matches!(reply.arrival, Arrival::Answer { status: 200..300, .. });
        // The same status again would replace what the person has chosen since.
        let next = open.and_then(|open| open.next).filter(|next| !is_accepted || *next != status);
        if let Arrival::Answer { status: code @ (400 | 403 | 404), body } = &reply.arrival {
            let reason = words(&body["message"]).unwrap_or_else(|| format!("it answers {code}"));
            if let Some(cached) = self.people.status_of(&device) {
                cached.sent = None;
            }
            outputs.push(Output::Centre(CentreReport::NotSet { device: device.clone(), status, why: reason }));
        }
        outputs.extend(next.and_then(|next| self.set_status(device, next, now)));
    }

    /// Users whose statuses are watched: those with a monitored phone, and all people with an account.
    pub(super) fn watched_users(&self) -> BTreeSet<&str> {
        let of_phones = self.phones.values().map(|phone| phone.user.as_str()).filter(|user| !user.is_empty());
        of_phones.chain(self.people.users()).collect()
    }
}

// The names of all users, for the phone book: it also has people without Lync.

/// After the log-in, the users' monitors start first.
const FIRST_AFTER_MS: u64 = 5_000;
const AGAIN_AFTER_MS: u64 = 3_600_000;

#[derive(Debug, Default)]
pub struct Names {
    read_at: Option<Timestamp>,
}

impl Names {
    /// The session is open.
    pub fn begin(&mut self, now: Timestamp) {
        self.read_at = Some(now.after_ms(FIRST_AFTER_MS));
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.read_at
    }
}

impl IcwsDriver {
    pub(super) fn read_names(&mut self, now: Timestamp) -> Output {
        self.names.read_at = Some(now.after_ms(AGAIN_AFTER_MS));
        Output::Write(self.request("", RequestKind::Names, RequestTarget::Names))
    }
}

/// If the list cannot be read, the former names stay.
pub(super) fn names_read(arrival: Arrival) -> Option<Output> {
    let Arrival::Names { phones } = arrival else { return None };
    Some(Output::Phones { phones, is_all: true })
}
