//! The table's requests to the phone system, and how it handles their results and the events.

use std::sync::Arc;

use lyncpin_core::failover::server_choice::Presence;
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{Event, EventBody, Failure, MonitorObject, Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::cache::{Part, PhoneCache, Validity};
use super::phone::{Audit, Step, Trust};
use super::queue::{Job, Priority, Queue};
use super::subscriptions::{Expectation, Stage};
use super::{Notice, Phones, RETENTION_MS, RETRY_MS, ROOM_RETRY_MS, Receipt, Request};
use crate::actor::messages::{FromLink, Purpose, TRIAL};

impl Phones {
    /// `None`: the queue is empty.
    pub fn next_priority(&self) -> Option<Priority> {
        self.queue.next_priority()
    }

    /// Takes the first job of the queue. `None`: it needs no request any more.
    pub fn next_request(&mut self, now: Timestamp) -> Option<Request> {
        match self.queue.pop()? {
            (priority, Job::Phone(device)) => self.request_for(device, priority, now),
            (_, Job::Query(query)) => {
                if let Some(outcome) = self.confirm(&query) {
                    self.answer(query.session, query.request_id, Ok(outcome));
                    return None;
                }
                Some(self.pass(query.session, query.request_id, query.service, now))
            }
            // The id belongs to the monitor of a phone by now.
            (_, Job::Stop(xref)) if self.by_xref.contains_key(&xref) => None,
            (_, Job::Stop(xref)) => {
                let service = Service::MonitorStop { xref: xref.to_string() };
                Some(Request {
                    service,
                    session: None,
                    request_id: None,
                    receipt: Some(Receipt::Stop { device: None, xref }),
                })
            }
        }
    }

    fn request_for(&mut self, device: Arc<str>, priority: Priority, now: Timestamp) -> Option<Request> {
        let phone = self.all.get_mut(&device)?;
        if phone.queued != Some(priority) {
            // The phone's priority has changed since this job was queued.
            return None;
        }
        phone.queued = None;

        let (_, step) = phone.next_step(&self.abilities)?;
        let (service, receipt) = match step {
            Step::Start => {
                let object = MonitorObject::Device(device.to_string());
                (Service::MonitorStart { object, line: None }, Receipt::Start { device })
            }
            Step::Probe => {
                phone.needs_probe = false;
                let object = MonitorObject::Device(device.to_string());
                (Service::MonitorStart { object, line: None }, Receipt::Probe { device })
            }
            Step::StopReplaced => {
                phone.needs_probe = false;
                let xref = phone.replaced.take()?;
                if self.by_xref.contains_key(&xref) {
                    // The id was free, and belongs to another monitor by now.
                    self.replaced_was_lost(&device, now);
                    self.update(&device, now);
                    return None;
                }
                (Service::MonitorStop { xref: xref.to_string() }, Receipt::StopReplaced { device, xref })
            }
            Step::Read(part) => {
                (part.service(device.to_string()), Receipt::Read { device, part, seq: self.seq, is_own: true })
            }
            Step::Stop => {
                let xref = phone.xref.clone()?;
                // A session that subscribes from now on must wait for the next monitor.
                phone.trust = Trust::Renewing;
                (Service::MonitorStop { xref: xref.to_string() }, Receipt::Stop { device: Some(device), xref })
            }
        };
        phone.has_open_request = true;
        Some(Request { service, session: phone.requester(), request_id: None, receipt: Some(receipt) })
    }

    /// Handles the result of a request. [`Phones::interrupt`] must follow a lost one.
    pub fn complete(&mut self, receipt: Receipt, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        if *result == Err(LinkFailed::Lost) {
            return;
        }
        let device = match receipt {
            Receipt::Start { device } => {
                match result {
                    Ok(Outcome::MonitorStart { xref, .. }) => {
                        if let Some(former) = self.started(&device, xref.as_str().into(), now) {
                            self.stop_stray(former);
                        }
                    }
                    _ => self.refused(&device, result, now),
                }
                device
            }
            Receipt::Probe { device } => {
                self.probed(&device, result, now);
                device
            }
            Receipt::StopReplaced { device, xref } => {
                self.suspect_new_holder(&xref, now);
                if is_unknown_monitor(result) {
                    self.replaced_was_lost(&device, now);
                } else if *result != Ok(Outcome::MonitorStop) {
                    // The next round repeats the stop instead of the probe, so monitors cannot pile up.
                    self.entry(&device).replaced = Some(xref);
                }
                device
            }
            Receipt::Stop { device: Some(device), .. } if *result == Err(LinkFailed::NotSent) => {
                self.refused(&device, result, now);
                self.retry_at(&device, now.after_ms(RETRY_MS));
                device
            }
            Receipt::Stop { device: None, xref } => return self.suspect_new_holder(&xref, now),
            Receipt::Stop { device: Some(device), xref } => {
                self.end_monitor(&device);
                self.suspect_new_holder(&xref, now);
                if is_unknown_monitor(result) {
                    self.audit.monitor_lost(now);
                }
                device
            }
            Receipt::Read { device, part, seq, is_own } => {
                self.read(&device, part, seq, result, now);
                if !is_own {
                    return self.update(&device, now);
                }
                device
            }
        };
        let Some(phone) = self.all.get_mut(&device) else { return };
        phone.has_open_request = false;
        // A phone is finished before the next one begins, because only its snapshot shows a call that already rings.
        self.update_with(&device, now, Queue::push_front);
    }

    /// If the id of a MonitorStop belongs to another monitor by now, the request may have stopped that one.
    fn suspect_new_holder(&mut self, xref: &str, now: Timestamp) {
        if let Some(other) = self.by_xref.get(xref).cloned() {
            self.suspect(&other, now);
        }
    }

    /// A refused probe changes nothing. After a granted one, a snapshot finds any call that the first monitor has missed.
    fn probed(&mut self, device: &Arc<str>, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        let Ok(Outcome::MonitorStart { xref, .. }) = result else { return };
        let replaced = self.started(device, xref.as_str().into(), now);
        let phone = self.entry(device);
        phone.needs_check = true;
        phone.needs_probe = replaced.is_some();
        phone.replaced = replaced;
    }

    fn replaced_was_lost(&mut self, device: &str, now: Timestamp) {
        self.audit.monitor_lost(now);
        if let Some(phone) = self.all.get_mut(device) {
            phone.synchronise_again(&mut self.notices);
        }
    }

    /// Returns the phone's former monitor, which the caller must stop.
    fn started(&mut self, device: &Arc<str>, xref: Arc<str>, now: Timestamp) -> Option<Arc<str>> {
        self.audit.monitor_started(now);
        if let Some(other) = self.by_xref.insert(xref.clone(), device.clone())
            && other != *device
            && let Some(phone) = self.all.get_mut(&other)
        {
            // The id was free, so the other phone's monitor has ended without a message.
            phone.xref = None;
            phone.trust = Trust::Trusted;
            phone.cache = PhoneCache::default();
            self.suspect(&other, now);
            self.retry_at(&other, now.after_ms(RETRY_MS));
            self.update(&other, now);
            self.audit.monitor_lost(now);
        }

        let phone = self.all.get_mut(device)?;
        if phone.xref.is_none() {
            phone.end_monitor(&mut self.notices);
            self.seq += 1;
            phone.started_seq = self.seq;
            phone.monitored_since = now;
        }
        phone.trust = Trust::Trusted;
        phone.retry_at = None;
        phone.room_retries = 0;
        phone.without_monitor = Presence::Unknown;
        phone.is_served = None;
        phone.silent_since = now;

        let former = phone.xref.replace(xref.clone())?;
        if former == xref {
            return None;
        }
        self.by_xref.remove(&former);
        Some(former)
    }

    fn refused(&mut self, device: &Arc<str>, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        let Some(phone) = self.all.get_mut(device) else { return };
        if self.abilities.has_standby && matches!(result, Ok(Outcome::Failed(failure)) if failure.means_monitor_limit())
        {
            self.notices.push(Notice::MonitorLimit);
            if phone.waits_for_room() {
                return self.retry_at(device, now.after_ms(ROOM_RETRY_MS));
            }
        }
        if self.abilities.has_siblings && phone.requester().is_some() {
            // The refusal must outlast the session's subscription, or the session would return here from the next server.
            let until = now.after_ms(RETENTION_MS);
            phone.subscribe(&SessionId::new(TRIAL)).stage = Stage::Expected(Expectation::new(Purpose::Trial, until));
        }
        let retry_at = phone.refuse(result, now, &mut self.notices);
        if phone.xref.is_none() {
            phone.end_monitor(&mut self.notices);
            self.retry_at(device, retry_at);
        }
        self.sweep_by(now.after_ms(RETENTION_MS));
    }

    /// A refusal makes the sessions wait before they ask again, and shows the fault to their users and in the status.
    pub(super) fn refuse_if_flapping(&mut self, device: &Arc<str>, now: Timestamp) {
        if self.all.get(device).is_some_and(|phone| phone.is_flapping(now)) {
            self.refused(device, &Ok(Outcome::Failed(Failure::resource_generic())), now);
        }
    }

    fn read(&mut self, device: &Arc<str>, part: Part, seq: u64, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        let Some(phone) = self.all.get_mut(device) else { return };
        if part == Part::Calls {
            phone.needs_check = false;
        }
        // Events keep an answer current only if their monitor was running at the request.
        if phone.xref.is_none() || seq < phone.started_seq {
            return;
        }

        let is_overtaken = seq < phone.event_seq;
        let is_contradicted = !is_overtaken && phone.is_contradicted_by(result);
        phone.cache.read(part, result, is_overtaken);
        for subscriber in &mut phone.subscribers {
            if part == Part::Calls && matches!(subscriber.stage, Stage::Served { .. }) {
                subscriber.is_new = false;
            }
        }

        if let Ok(Outcome::SnapshotDevice { calls, .. }) = result {
            for subscriber in &phone.subscribers {
                if matches!(&subscriber.stage, Stage::Expected(expected) if !expected.is_as_recorded(calls)) {
                    self.notices.push(Notice::Wake(subscriber.session.clone()));
                }
            }
        }
        if is_contradicted && !self.abilities.has_monitors_in_driver {
            self.suspect(device, now);
        }
    }

    /// Stops a monitor, unless a phone has it. It would use a licence, and could block its phone's next monitor.
    pub fn stop_stray(&mut self, xref: Arc<str>) {
        self.queue.push_back(Priority::Calls, Job::Stop(xref));
    }

    /// Passes an event to the subscribers of its phone. False: its monitor is unknown.
    pub fn report(&mut self, event: &Event, now: Timestamp) -> bool {
        let Some(device) = self.by_xref.get(event.xref.as_str()).cloned() else { return false };
        if event.body == EventBody::MonitorStopped {
            self.end_monitor(&device);
            self.retry_at(&device, now.after_ms(RETRY_MS));
            self.entry(&device).count_end(now);
            self.refuse_if_flapping(&device, now);
        } else if let Some(phone) = self.all.get_mut(&device) {
            self.seq += 1;
            phone.event_seq = self.seq;
            phone.report(&event.body, now, &mut self.notices);
        }
        self.update(&device, now);
        true
    }

    /// The driver has seen a call of a device without a monitor. If the phone waits for one, it goes before the idle ones.
    pub fn note_hidden_call(&mut self, device: &str, now: Timestamp) {
        if let Some(phone) = self.all.get_mut(device) {
            phone.has_hidden_call = true;
            self.update(device, now);
        }
    }

    /// An event of this monitor could not be read.
    pub fn miss_event(&mut self, xref: &str) {
        let Some(phone) = self.by_xref.get(xref).and_then(|device| self.all.get_mut(device)) else { return };
        phone.cache.outdate(Validity::Uncertain);
        for subscriber in &phone.subscribers {
            if matches!(subscriber.stage, Stage::Served { .. }) {
                self.notices.push(Notice::Deliver(subscriber.session.clone(), FromLink::Missed));
            }
        }
    }

    /// A message could not be read. It may have been an event of any phone.
    pub fn miss_message(&mut self) {
        for phone in self.all.values_mut() {
            phone.cache.outdate(Validity::Uncertain);
        }
    }

    /// The phone system reports that it has dropped events. The caller must make the sessions take snapshots.
    pub fn lose_events(&mut self, now: Timestamp) {
        for device in self.sorted_devices() {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.cache.outdate(Validity::Unread);
            }
            self.update(&device, now);
        }
    }

    /// The link is lost, with all monitors and open requests. The queue is filled for its return.
    pub fn interrupt(&mut self, now: Timestamp) {
        while let Some((_, job)) = self.queue.pop() {
            if let Job::Query(query) = job {
                self.answer(query.session, query.request_id, Err(LinkFailed::Lost));
            }
        }
        self.by_xref.clear();
        self.timers.clear();
        self.audit = Audit::default();
        for device in self.sorted_devices() {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.interrupt(&mut self.notices);
            }
            self.update(&device, now);
        }
    }
}

/// Whether this result of a MonitorStop shows that the monitor had ended before. Phone systems differ in the error.
fn is_unknown_monitor(result: &Result<Outcome, LinkFailed>) -> bool {
    let Ok(Outcome::Failed(failure)) = result else { return false };
    !failure.means_busy() && *failure != Failure::service_not_supported()
}
