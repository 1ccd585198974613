//! Passes the events and snapshots of monitored phones to their trackers, and each changed leg on to the journals.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_config::Cti;
use lyncpin_core::call_records::monitored_call::{LegReport, Observer, PhoneTracker};
use lyncpin_core::link::InvokeId;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_protocol::csta::{Event, Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::Deserialize;
use serde::de::IgnoredAny;
use tracing::warn;

use super::phones::Phones;
use super::whole_calls::owners;
use crate::actor::node::Node;
use crate::actor::node::links::LinkEntry;
use crate::actor::record;
use crate::store::part_of;

/// The shortest interval between two searches for phones that the link no longer monitors.
const SWEEP_MS: u64 = 250;

/// The members of a session's record that show who uses its phone.
#[derive(Deserialize)]
pub(super) struct ClientSession {
    pub appearance: Appearance,
    /// The phone page or a program controls the phone.
    control: Option<IgnoredAny>,
}

/// A session that controls this phone, also at the other node. That of the phone page goes first.
pub(super) fn client_session(node: &Node, phones: &Phones, device: &str) -> Option<ClientSession> {
    let load = |id: &SessionId| {
        let session = part_of::<Session, ClientSession>(&node.records.store().read(&record::key(id))?).ok();
        session.filter(|session| !id.is_watch() || session.control.is_some())
    };
    phones.sessions_of(device).iter().filter_map(load).max_by_key(|one| one.control.is_some())
}

/// The trackers of one link. An idle phone has none.
pub(super) struct Legs {
    node: Arc<Node>,
    link: Arc<LinkEntry>,
    /// It follows the settings, because a call may ring before the watch of its phone has reached this link.
    is_watched: bool,
    /// The journals rely on this link until it is dropped.
    observer: Arc<Observer>,
    serial: u64,
    trackers: BTreeMap<Arc<str>, PhoneTracker>,
    /// The phone of each request that a tracker waits for.
    requests: BTreeMap<InvokeId, Arc<str>>,
    sweep_at: Timestamp,
}

impl Legs {
    pub fn new(node: Arc<Node>, link: Arc<LinkEntry>, config: &Cti) -> Self {
        Self {
            observer: node.call_feed.new_observer(),
            is_watched: node.call_feed.watches_all && node.call_feed.settings.may_watch(config),
            node,
            link,
            serial: 0,
            trackers: BTreeMap::new(),
            requests: BTreeMap::new(),
            sweep_at: Timestamp::default(),
        }
    }

    pub fn event(&mut self, event: Event, phones: &Phones, now: Timestamp) {
        let Some(device) = phones.device_of_monitor(&event.xref) else { return };
        let tracker = self.trackers.entry(device.clone()).or_insert_with(|| PhoneTracker::new(&device));
        tracker.event(event.body, self.node.session_config.load().numbers(&self.link.name), now);
        self.report(&device, phones, now);
    }

    pub fn sent(&mut self, invoke_id: InvokeId, service: &Service, session: Option<&SessionId>, phones: &Phones) {
        let device = match (service, session) {
            (Service::SnapshotDevice { device }, _) => Some(Arc::<str>::from(device.as_str())),
            (_, Some(session)) if PhoneTracker::reads(service) => phones.devices_of(session).pop(),
            _ => None,
        };
        if let Some(device) = device
            && phones.monitored_since(&device).is_some()
        {
            self.trackers.entry(device.clone()).or_insert_with(|| PhoneTracker::new(&device)).sent(invoke_id, service);
            self.requests.insert(invoke_id, device);
        }
    }

    /// `outcome`: `None` if there is no answer.
    pub fn answered(&mut self, invoke_id: InvokeId, outcome: Option<&Outcome>, phones: &Phones, now: Timestamp) {
        let Some(device) = self.requests.remove(&invoke_id) else { return };
        let Some(tracker) = self.trackers.get_mut(&device) else { return };
        tracker.answered(invoke_id, outcome, self.node.session_config.load().numbers(&self.link.name), now);
        self.report(&device, phones, now);
    }

    pub fn release_unmonitored(&mut self, phones: &Phones, now: Timestamp) {
        if now < self.sweep_at {
            return;
        }
        self.sweep_at = now.after_ms(SWEEP_MS);

        let mut released = Vec::new();
        for (device, tracker) in &mut self.trackers {
            if phones.monitored_since(device).is_none() {
                tracker.release();
                released.push(device.clone());
            }
        }
        for device in released {
            self.report(&device, phones, now);
        }
    }

    fn report(&mut self, device: &str, phones: &Phones, now: Timestamp) {
        let Some(tracker) = self.trackers.get_mut(device) else { return };
        let legs = tracker.take_changes(&mut self.serial);
        if tracker.is_idle() {
            self.trackers.remove(device);
        }
        if legs.is_empty() {
            return;
        }

        let of_phone = self.report_of_phone(device, phones, now);
        for mut leg in legs {
            let in_phone_book = (self.node.name_of)(&leg.party.number);
            if !in_phone_book.is_empty() {
                leg.party.name = in_phone_book;
            }
            if !self.node.call_feed.report(LegReport { leg, ..of_phone.clone() }, self.link.has_standby_monitors()) {
                warn!(link = %self.link.name, "a call may be missing in its phone's journal: the store is too slow");
                // Otherwise a call would wait for its lost end permanently.
                self.observer = self.node.call_feed.new_observer();
            }
        }
    }

    /// A report without its leg.
    fn report_of_phone(&self, device: &str, phones: &Phones, now: Timestamp) -> LegReport {
        let config = self.node.session_config.load();
        let numbers = config.numbers(&self.link.name);
        let mut history_users = Vec::new();
        let (phone, users) = if let Some(owners) = owners(&self.node, numbers, device, self.is_watched) {
            owners
        } else if let Some(ClientSession { appearance, control }) = client_session(&self.node, phones, device) {
            let user = appearance.sip.clone();
            // A site's token controls a phone through the phone page, without a sign-in.
            if control.is_some() {
                (appearance, vec![user])
            } else {
                history_users.push(user);
                (appearance, Vec::new())
            }
        } else {
            // Its user may have been removed during a call, whose end must still be reported.
            let unlisted = Appearance::new("", numbers.shown(device), device);
            (Appearance { system: self.link.system.clone(), ..unlisted }, Vec::new())
        };

        LegReport {
            observer: *self.observer,
            system: self.link.system.clone(),
            phone: phone.phone_hash(),
            line: phone.line,
            users,
            history_users,
            monitored_since: phones.monitored_since(device).unwrap_or(now),
            has_snapshot: phones.has_snapshot(device),
            at: now,
            ..LegReport::default()
        }
    }
}
