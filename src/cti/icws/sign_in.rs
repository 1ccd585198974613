//! Monitors, and the log-in of a phone's user with the checks of the contact centre's own Lync integration.

use std::sync::Arc;

use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{Failure, Outcome};
use lyncpin_protocol::id::Timestamp;
use serde_json::{Value, json};

use super::phone::{Phone, Stage, Station};
use super::refusal::{CLIENT_LICENCE, Refusal, is_about_account, words};
use super::subscriptions::subscription;
use super::wire::{Arrival, Method, RequestTarget};
use super::{IcwsDriver, Output, Received, RequestKind, is_down, kind};

/// Limit of monitored phones.
const PHONES_MAX: usize = 20_000;
/// Interval of a request in each user's session. Without requests the contact centre ends it.
pub const KEEP_ALIVE_MS: u64 = 20_000;
/// How long a user stays logged in without a monitor. A session that restarts monitors the phone again at once.
const LEAVE_AFTER_MS: u64 = 5_000;
/// Pause before a refused user is logged in again while their phone is still monitored.
const RETRY_MS: u64 = 30_000;

impl IcwsDriver {
    pub(super) fn monitor_start(
        &mut self,
        invoke_id: InvokeId,
        device: &str,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        if self.phones.len() >= PHONES_MAX && !self.phones.contains_key(device) {
            let outcome = Outcome::Failed(Failure::overall_monitor_limit_exceeded());
            return outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
        }
        let name: Arc<str> = self.phones.get_key_value(device).map_or_else(|| device.into(), |(name, _)| name.clone());
        let phone = self.phones.entry(name.clone()).or_insert_with(|| Phone::new(now));
        phone.leaves_at = None;
        phone.waiting.push(invoke_id);
        match phone.stage {
            Stage::In => self.grant(&name, outputs),
            Stage::Out => {
                let bytes = self.log_in(&name, now);
                outputs.push(Output::WriteFor { invoke_id, bytes });
            }
            Stage::Unwatched => outputs.extend(self.watch_queue(&name)),
            _ => {}
        }
    }

    pub(super) fn monitor_stop(&mut self, xref: &str, now: Timestamp) -> Outcome {
        let Some(device) = self.monitors.remove(xref) else {
            return Outcome::Failed(Failure::invalid_monitor_cross_ref_id());
        };
        if let Some(phone) = self.phones.get_mut(&device) {
            phone.xrefs.retain(|existing| existing != xref);
            if phone.xrefs.is_empty() {
                phone.leaves_at = Some(now.after_ms(LEAVE_AFTER_MS));
                self.schedule(&device, now.after_ms(LEAVE_AFTER_MS));
            }
        }
        Outcome::MonitorStop
    }

    pub(super) fn schedule(&mut self, device: &Arc<str>, at: Timestamp) {
        let Some(phone) = self.phones.get_mut(device) else { return };
        self.due.remove(&(phone.due, device.clone()));
        phone.due = at;
        self.due.insert((at, device.clone()));
    }

    /// Answers the services that wait for the user's log-in.
    fn grant(&mut self, device: &Arc<str>, outputs: &mut Vec<Output>) {
        let Some(phone) = self.phones.get_mut(device) else { return };
        for invoke_id in std::mem::take(&mut phone.waiting) {
            self.last_xref += 1;
            let xref = self.last_xref.to_string();
            phone.xrefs.push(xref.clone());
            self.monitors.insert(xref.clone(), device.clone());
            let outcome = Outcome::MonitorStart { xref, existing_calls: None };
            outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
        }
    }

    fn log_in(&mut self, device: &Arc<str>, now: Timestamp) -> Vec<u8> {
        if let Some(phone) = self.phones.get_mut(device) {
            phone.stage = Stage::LoggingIn;
            phone.station_refused = None;
        }
        self.schedule(device, now.after_ms(KEEP_ALIVE_MS));
        let host = self.servers.current().to_owned();
        self.request(device, RequestKind::SignIn(device.clone(), Stage::LoggingIn), RequestTarget::LogIn { host })
    }

    /// The next step of a log-in. It belongs to the service that waits for it, if there is one.
    pub(super) fn step(
        &mut self,
        device: &Arc<str>,
        stage: Stage,
        method: Method,
        path: &str,
        body: Value,
    ) -> Option<Output> {
        let phone = self.phones.get_mut(device)?;
        phone.stage = stage;
        let invoke_id = phone.waiting.first().copied();
        // The gateway's own session watches the queue.
        let session = if matches!(stage, Stage::Subscribing { .. }) { "" } else { device };
        let bytes = self.resource(session, RequestKind::SignIn(device.clone(), stage), method, path, body);
        Some(match invoke_id {
            Some(invoke_id) => Output::WriteFor { invoke_id, bytes },
            None => Output::Write(bytes),
        })
    }

    pub(super) fn signed_in(
        &mut self,
        device: &Arc<str>,
        stage: Stage,
        arrival: Arrival,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let Some(phone) = self.phones.get_mut(device).filter(|phone| phone.stage == stage) else { return };
        match (stage, arrival) {
            (Stage::LoggingIn, Arrival::LoggedIn { body, station, remote_number }) => {
                body["userID"].as_str().unwrap_or_default().clone_into(&mut phone.user);
                phone.station = Station::new(station.as_deref().unwrap_or(device), remote_number);
                let path = phone.status_path();
                outputs.extend(self.step(device, Stage::CheckingStations, Method::Get, &path, Value::Null));
            }
            // Without the right to read the status, only the licence shows another station.
            (Stage::CheckingStations, Arrival::Answer { status: 200..300 | 403 | 404, body }) => {
                if phone.station.is_user_elsewhere(&body) {
                    return self.refused(device, Some(Refusal::UserOnAnotherStation), now, outputs);
                }
                let settings = phone.station.settings();
                outputs.extend(self.step(device, Stage::TakingStation, Method::Put, "/connection/station", settings));
            }
            (Stage::LoggingIn, Arrival::NoAccount) => {
                self.refused(device, Some(Refusal::AccountNotFound), now, outputs)
            }
            (Stage::LoggingIn, Arrival::Answer { status, body }) => {
                let is_account = is_about_account(status, &body);
                if let Some(reason) = words(&body["message"]).filter(|reason| is_account || phone.is_news(reason)) {
                    self.warnings.push(format!("the user of phone {device} cannot log in: {reason}"));
                }
                self.refused(device, is_account.then_some(Refusal::LogInRefused), now, outputs);
            }
            (Stage::TakingStation, Arrival::Answer { status: status @ (..=400 | 402..=499), body }) => {
                phone.station_refused = Refusal::of_station(status, &body);
                if phone.station_refused == Some(Refusal::StationNotFound) {
                    return self.refused(device, Some(Refusal::StationNotFound), now, outputs);
                }
                // Also after a refusal: the answer shows who uses the station.
                let licences = json!({"licenseList": [CLIENT_LICENCE]});
                outputs.extend(self.step(device, Stage::TakingLicence, Method::Post, "/licenses", licences));
            }
            (Stage::TakingLicence, Arrival::Answer { status: status @ (..=400 | 402..=499), body }) => {
                if let Some(refusal) = Refusal::of_licence(status, &body).or(phone.station_refused) {
                    return self.refused(device, Some(refusal), now, outputs);
                }
                outputs.extend(self.watch_queue(device));
                self.watch_users_soon(now);
            }
            (Stage::Subscribing { .. }, Arrival::Answer { status: 200..300, .. }) => {
                phone.stage = Stage::Subscribing { is_granted: true };
                self.has_calls(device, now, outputs);
            }
            (Stage::Subscribing { .. }, refused) => self.queue_watched(device, &refused, now, outputs),
            // The contact centre or the network has a fault, not the user.
            _ => self.refused(device, None, now, outputs),
        }
    }

    /// The phone's calls are known: the user is logged in as soon as the subscription is granted, too.
    pub(super) fn has_calls(&mut self, device: &Arc<str>, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(phone) = self.phones.get_mut(device) else { return };
        if phone.stage == (Stage::Subscribing { is_granted: true }) && phone.queue.is_current {
            phone.stage = Stage::In;
            phone.last_error.clear();
            phone.is_in_service(device, true, outputs);
            self.schedule(device, now.after_ms(KEEP_ALIVE_MS));
            self.grant(device, outputs);
            let services = self.phones.get_mut(device).map(|phone| std::mem::take(&mut phone.services));
            for (invoke_id, service) in services.unwrap_or_default() {
                self.begin(invoke_id, &service, outputs);
            }
        }
    }

    /// The log-in has failed. `None`: not because of the user.
    pub(super) fn refused(
        &mut self,
        device: &Arc<str>,
        refusal: Option<Refusal>,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        outputs.push(self.end_session(device));
        let Some(phone) = self.phones.get_mut(device) else { return };
        let advice = refusal.map(|refusal| refusal.advice().line).filter(|advice| phone.is_news(advice));
        let failure = refusal.map_or_else(Failure::resource_out_of_service, Refusal::failure);
        phone.leave_service(device, Stage::Out, &failure, outputs);
        outputs.extend(advice.map(Output::Advise));
        self.schedule(device, now.after_ms(RETRY_MS));
    }

    /// Requests the messages of the user's session.
    pub(super) fn keep_alive(&mut self, device: &Arc<str>) -> Output {
        let purpose = RequestKind::KeepAlive(device.clone());
        Output::Write(self.resource(device, purpose, Method::Get, "/messaging/messages", Value::Null))
    }

    /// A session that has ended is opened again, unless the contact centre does not want that.
    pub(super) fn on_keep_alive(
        &mut self,
        device: &Arc<str>,
        arrival: &Arrival,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let Some(phone) = self.phones.get_mut(device).filter(|phone| phone.stage != Stage::Out) else { return };
        let Arrival::Answer { status, body } = arrival else { return };
        let is_end = |one: &&Value| kind(one) == "connectionStateChangeMessage" && is_down(&one["newConnectionState"]);
        let end = body.as_array().into_iter().flatten().find(is_end);
        if let Some(end) = end.filter(|end| end["shouldReconnect"] == false) {
            phone.station.logged_off();
            let reason = words(&end["reason"]).unwrap_or_else(|| "no reason given".to_owned());
            self.warnings.push(format!("the user of phone {device} was logged off, and stays so: {reason}"));
            self.refused(device, Some(Refusal::UserOnAnotherStation), now, outputs);
        } else if (end.is_some() || matches!(status, 401 | 404 | 410)) && phone.stage.is_logged_on() {
            outputs.push(Output::Write(self.log_in(device, now)));
        }
    }

    /// Does what is due for a phone.
    pub(super) fn run_due(&mut self, device: &Arc<str>, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(phone) = self.phones.get(device) else { return };
        let is_watched = !phone.xrefs.is_empty() || !phone.waiting.is_empty();
        match phone.stage {
            _ if !is_watched && phone.leaves_at.is_none_or(|at| at <= now) => {
                outputs.push(self.log_out(device));
                self.phones.remove(device);
            }
            Stage::Out if phone.station.is_user_away() => self.schedule(device, now.after_ms(RETRY_MS)),
            Stage::Out => outputs.push(Output::Write(self.log_in(device, now))),
            stage => {
                if stage.is_logged_on() {
                    outputs.push(self.keep_alive(device));
                }
                // The subscription has ended, or its list of calls has not arrived.
                if matches!(stage, Stage::Unwatched | Stage::Subscribing { is_granted: true }) {
                    outputs.extend(self.watch_queue(device));
                }
                self.schedule(device, now.after_ms(KEEP_ALIVE_MS));
            }
        }
    }

    fn end_session(&mut self, device: &str) -> Output {
        Output::Write(self.resource(device, RequestKind::Aside, Method::Delete, "/connection", Value::Null))
    }

    /// Ends the user's session and the subscription to their queue.
    pub(super) fn log_out(&mut self, device: &str) -> Output {
        let (path, _) = subscription(device, "");
        let mut bytes = self.resource("", RequestKind::Aside, Method::Delete, &path, Value::Null);
        bytes.extend(self.resource(device, RequestKind::Aside, Method::Delete, "/connection", Value::Null));
        Output::Write(bytes)
    }
}
