//! Keeps a session's do-not-disturb and forwarding correct after a time without a monitor.
//!
//! A monitor reports only the changes of these settings. So a change is missed while the phone has no monitor, such as
//! during a takeover or the loss of a link. When the session has a monitor again, it reads the settings from the PBX,
//! and reports each difference to its client as an event.
//!
//! A client reads the settings itself when it signs in. A watch has no client, so it reads them for every new monitor.
//! A controlled watch also reads the message lamp and the phone's features, and reads everything again when a page asks.

use lyncpin_protocol::csta::{DeviceRef, Event, EventBody, FORWARDING_TYPES, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use super::super::{Context, Session};
use super::{BUSY_RETRY, Pbx};
use crate::numbers::dial_plan::Origin;
use crate::session::effect::{Effect, RequestId};

/// The delay before known settings are read again. After a takeover, the PBX must first start the monitors.
const READ_AGAIN_AFTER_MS: u64 = 5_000;
/// A takeover moves all sessions at once. Their readings are spread over this time, so that they do not overload the PBX.
const SPREAD_MS: u64 = 50_000;
/// The same for the sessions of a lost server with mailboxes of its own. Each of their readings ends with an event.
const LAMP_SPREAD_MS: u64 = 5_000;
/// Least interval between two readings that pages ask for.
const READ_GAP_MS: u64 = 1_000;

/// The progress of reading the phone's settings.
///
/// ```text
///   Idle ──new monitor──▶ Due ──▶ DoNotDisturb ──▶ Forwarding ──▶ MessageLamp ──▶ Features ──▶ Idle
///                          ▲───────────┴── no answer ──┴───────────────┴──────────────┘
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Reading {
    #[default]
    Idle,
    Due(Timestamp),
    DoNotDisturb(RequestId),
    Forwarding(RequestId),
    MessageLamp(RequestId),
    Features(RequestId),
}

impl Pbx {
    /// The last reading has not covered what a controlled watch needs.
    pub(in crate::session) fn forget_last_reading(&mut self) {
        self.read_at = Timestamp::default();
        self.failed_readings = 0;
    }
}

/// Makes the next reading include the message lamp. Call it when the session moves to a server with mailboxes of its own.
/// The record does not store the lamp, so the client gets an event whether or not it has changed.
pub fn outdate_message_lamp(session: &mut Session) {
    session.pbx.has_outdated_lamp = !session.is_watch();
}

impl Session {
    /// Returns the record's value of the setting that `service` reads. `None`: the service reads no setting, or the phone system
    /// itself must answer.
    pub fn recorded_setting(&self, service: &Service) -> Option<bool> {
        match service {
            _ if self.has_unread_settings || self.control.is_some() => None,
            Service::GetDoNotDisturb { .. } => Some(self.is_do_not_disturb),
            Service::GetForwarding { .. } => Some(self.is_forwarded),
            _ => None,
        }
    }

    /// Schedules a reading for a new monitor, if the session is a watch or its client may have missed a change.
    pub(super) fn plan_reading(&mut self, now: Timestamp) {
        let had_gap = std::mem::take(&mut self.pbx.may_lack_settings) || self.is_out_of_service;
        let is_resumed = std::mem::take(&mut self.pbx.is_resumed);
        let has_monitor = self.wants_monitor();
        let is_plain_watch = self.is_watch() && self.control.is_none();
        let after_ms = if self.is_watch() && (self.has_unread_settings || self.is_signing_in()) {
            0
        } else if had_gap && has_monitor && self.pbx.has_outdated_lamp {
            READ_AGAIN_AFTER_MS + self.appearance.phone_hash() % LAMP_SPREAD_MS
        } else if is_plain_watch || (had_gap && has_monitor) {
            READ_AGAIN_AFTER_MS
        } else if is_resumed && has_monitor {
            READ_AGAIN_AFTER_MS + self.appearance.phone_hash() % SPREAD_MS
        } else {
            return;
        };
        self.pbx.reading = Reading::Due(now.after_ms(after_ms));
        self.pbx.failed_readings = 0;
    }

    /// If the phone has no monitor, it asks for one first.
    pub(in crate::session) fn on_read_settings(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.control.is_some() {
            self.read_settings_soon(cx.now);
            self.tick_reading(cx, effects);
            if self.is_signing_in() {
                self.sync_if_needed(cx, effects);
            }
        }
    }

    pub(in crate::session) fn read_settings_soon(&mut self, now: Timestamp) {
        let soon = now.max(self.pbx.read_at.after_ms(READ_GAP_MS));
        match self.pbx.reading {
            _ if self.control.is_none() => {}
            Reading::Idle => self.pbx.reading = Reading::Due(soon),
            Reading::Due(at) => self.pbx.reading = Reading::Due(at.min(soon)),
            _ => self.pbx.is_reading_wanted = true,
        }
    }

    pub(in crate::session) fn is_reading_due(&self) -> bool {
        matches!(self.pbx.reading, Reading::Due(_))
    }

    pub(super) fn tick_reading(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if !matches!(self.pbx.reading, Reading::Due(at) if at <= cx.now) {
            return;
        }
        if !self.pbx.is_monitored() {
            self.pbx.reading = Reading::Idle;
            return;
        }
        self.pbx.read_at = cx.now;
        self.pbx.is_reading_wanted = false;
        if !self.pbx.has_features_by_phone || !self.is_ready() {
            self.note_features(cx, None);
        }
        if self.pbx.offers("getDoNotDisturb") {
            let service = Service::GetDoNotDisturb { device: cx.config.device_id(&self.appearance) };
            self.pbx.reading = Reading::DoNotDisturb(self.invoke(cx, service, effects));
        } else {
            self.read_forwarding(cx, effects);
        }
    }

    fn read_forwarding(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.pbx.offers("getForwarding") {
            let service = Service::GetForwarding { device: cx.config.device_id(&self.appearance) };
            self.pbx.reading = Reading::Forwarding(self.invoke(cx, service, effects));
        } else {
            self.read_message_lamp(cx, effects);
        }
    }

    fn read_message_lamp(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.pbx.has_outdated_lamp || (self.control.is_some() && self.pbx.offers("getMessageWaitingIndicator")) {
            let service = Service::GetMessageWaitingIndicator { device: cx.config.device_id(&self.appearance) };
            self.pbx.reading = Reading::MessageLamp(self.invoke(cx, service, effects));
        } else {
            self.read_features(cx, effects);
        }
    }

    fn read_features(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.control.is_some() && self.pbx.has_features_by_phone {
            let service = Service::GetCstaFeatures { line: Some(cx.config.device_id(&self.appearance)) };
            self.pbx.reading = Reading::Features(self.invoke(cx, service, effects));
        } else {
            self.end_reading(cx.now);
        }
    }

    fn end_reading(&mut self, now: Timestamp) {
        self.pbx.has_outdated_lamp = false;
        self.pbx.reading = Reading::Idle;
        self.has_unread_settings = false;
        if std::mem::take(&mut self.pbx.is_reading_wanted) {
            self.read_settings_soon(now);
        }
    }

    /// Returns the event that the client has missed, if `answer` differs from the record. An active forwarding is always
    /// reported, because the record may lack its number.
    fn change_in(&self, cx: Context<'_>, answer: &Outcome) -> Option<EventBody> {
        let device = DeviceRef::Device(cx.config.device_id(&self.appearance));
        match answer {
            &Outcome::GetDoNotDisturb { on } if on != self.is_do_not_disturb => {
                Some(EventBody::DoNotDisturb { device, on })
            }
            &Outcome::GetMessageWaitingIndicator { on: Some(on) } => Some(EventBody::MessageWaiting { device, on }),
            Outcome::GetForwarding { list } => {
                let forwarding_type = FORWARDING_TYPES[0].to_owned();
                let active = list.iter().find(|item| item.on && item.forwarding_type == forwarding_type);
                let (on, to) = (active.is_some(), active.and_then(|item| item.to.clone()));
                let for_client = to.as_deref().map(|to| self.names(cx, &[]).text(to, Origin::Dialled));
                let has_changed = on != self.is_forwarded || for_client != self.forwarded_to;
                has_changed.then_some(EventBody::Forwarding { device, forwarding_type, on, to })
            }
            _ => None,
        }
    }

    /// Reports a changed setting, and reads the next one. If the PBX is busy or has not answered, the reading begins again
    /// after a back-off. Any other refusal means that the phone has no such setting.
    pub(super) fn on_setting_read(&mut self, cx: Context<'_>, answer: Option<Outcome>, effects: &mut Vec<Effect>) {
        let Some(answer) = answer else { return self.retry_reading(cx.now) };
        if let Outcome::Failed(failure) = &answer
            && failure.means_busy()
        {
            return self.retry_reading(cx.now);
        }

        if let (Some(xref), Some(body)) = (self.pbx.xref.clone(), self.change_in(cx, &answer)) {
            self.on_pbx_event(cx, Event { xref, body }, effects);
        }
        let answer = self.with_client_ids(cx, answer);
        self.note_setting(&answer);
        if let Outcome::GetCstaFeatures { features } = &answer {
            self.note_features(cx, Some(features));
        }
        match self.pbx.reading {
            Reading::DoNotDisturb(_) => self.read_forwarding(cx, effects),
            Reading::Forwarding(_) => self.read_message_lamp(cx, effects),
            Reading::MessageLamp(_) => self.read_features(cx, effects),
            _ => self.end_reading(cx.now),
        }
    }

    fn retry_reading(&mut self, now: Timestamp) {
        self.pbx.failed_readings = self.pbx.failed_readings.saturating_add(1);
        let delay_ms = BUSY_RETRY.delay_ms(self.pbx.failed_readings.into());
        self.pbx.reading = Reading::Due(now.after_ms(delay_ms));
    }
}
