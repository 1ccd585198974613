//! Asterisk and FreePBX, through the manager interface (AMI) alone: no dial plan has to be changed.
//!
//! ```text
//! bytes ─▶ block ─▶ channels (bridges, Local pairs, dials) ─▶ view (calls of a device) ─▶ report (CSTA events)
//!                      ├─▶ watch (asks for what no event reports)
//!                      └─▶ whole_calls (every call, for the journals; parked calls and queues)
//! service ─▶ plan (queries, then steps) ─▶ job: actions, then the event that proves them ─▶ outcome
//! ```
//!
//! `Response: Success` mostly means "queued". Only the channels show that a service has taken effect.
//!
//! A service does what the phone's own key would do, with the phone's rights. No channel of a caller leaves its
//! application, because timers, fallbacks, logs and recordings would go with it. A function that cannot keep this is
//! refused, unless the site has accepted its side effects.

mod actions;
mod availability;
pub mod block;
mod channel;
mod channels;
mod dial_plan;
mod examination;
mod hold_channel;
mod interruptions;
mod job;
mod jobs;
mod login;
mod lost_events;
mod missing_keys;
mod monitors;
mod originated;
mod parking_lots;
mod party;
mod phones;
mod plan;
mod refusal;
mod report;
mod route;
mod setting_changes;
mod silent_phones;
mod stand_in;
mod survey;
#[cfg(test)]
mod tests;
mod view;
mod watch;
mod whole_calls;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::{Cti, Secret, TalkEvents};
use lyncpin_core::alert::Alert;
use lyncpin_core::call_records::whole_call::CallNews;
use lyncpin_core::link::{InvokeId, LinkRequest, Received, SystemStatus};
use lyncpin_protocol::csta::{FORWARDING_TYPES, Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;
use tokio::sync::mpsc;

use self::actions::read_on;
use self::availability::is_refused_for_stop;
use self::block::{Action, Block, BlockReader};
use self::channel::{Channel, Kind, Stage};
use self::channels::{Change, Channels};
pub use self::dial_plan::CONTEXT_REMEDY;
use self::dial_plan::{DIAL_CONTEXT, DialContext};
use self::examination::Examination;
pub use self::examination::{Finding, effect};
use self::interruptions::Interruptions;
use self::job::{Answers, Job};
use self::login::Login;
use self::lost_events::MissingChannels;
use self::missing_keys::MissingKeys;
use self::monitors::Monitors;
use self::originated::{Purpose, original};
use self::party::is_feature_code;
use self::phones::Phones;
use self::plan::Planner;
pub use self::refusal::Forbidden;
use self::route::USER_BUSY;
use self::setting_changes::{MonitorReason, SettingChanges, dialler_of_code};
use self::silent_phones::SilentPhones;
use self::stand_in::StandIns;
pub use self::survey::ListOf;
use self::survey::{REQUESTED_LIST, RequestedList, SURVEY, Survey};
use self::view::{Doubt, SNAPSHOT};
use self::watch::{Checks, UNANSWERED, query};
use self::whole_calls::{FRONT_DESK, WholeCalls};
use super::party_origins::IsAmbiguous;
use super::{Driver, EncodeError, LinkBroken, Output, SettingChange};

/// Prefixes of the ActionIDs of the three queries about a phone in a call: its address, its events and its user agent.
/// The last one has the answer before it in it.
const PHONE_ADDRESS: &str = "address";
const ANSWER_ADDRESS: &str = "answer-address";
const PHONE_EVENTS: &str = "events";
const ANSWER_EVENTS: &str = "answer-events";
const PHONE_OBEYS: &str = "obeys";
const PHONE_IS_PLAIN: &str = "plain";

/// Translates CSTA services into AMI actions, and AMI events into CSTA events.
#[derive(Debug)]
pub struct AsteriskDriver {
    link: Cti,
    password: Secret,
    reader: BlockReader,
    login: Login,
    channels: Channels,
    checks: Checks,
    missing_channels: MissingChannels,
    stand_ins: StandIns,
    interruptions: Interruptions,
    monitors: Monitors,
    /// See [`Driver::take_unmonitored_in_call`]. It has at most one entry for each endpoint.
    unmonitored_in_call: BTreeSet<Arc<str>>,
    missing_keys: MissingKeys,
    silent_phones: SilentPhones,
    /// See [`Driver::expect_other_servers`].
    has_other_servers: bool,
    /// Until then, Asterisk may not have checked a qualified phone since its start.
    first_checks_until: Timestamp,
    /// Kept across connections.
    phones: Phones,
    survey: Survey,
    dial_context: DialContext,
    /// The faults that the link has taken last.
    reported_faults: Vec<Alert>,
    doubt: Doubt,
    jobs: BTreeMap<InvokeId, Job>,
    examination: Option<Examination>,
    list: Option<RequestedList>,
    /// `None`: only monitored phones are followed.
    whole_calls: Option<WholeCalls>,
    /// `None`: the phone system has no other server.
    setting_changes: Option<SettingChanges>,
    /// See [`Driver::mark_parties`].
    marks_parties: bool,
}

impl AsteriskDriver {
    pub fn new(link: &Cti, password: &Secret) -> Self {
        Self {
            link: link.clone(),
            password: password.clone(),
            reader: BlockReader::default(),
            login: Login::default(),
            channels: Channels::default(),
            checks: Checks::default(),
            missing_channels: MissingChannels::default(),
            stand_ins: StandIns::default(),
            interruptions: Interruptions::default(),
            monitors: Monitors::default(),
            unmonitored_in_call: BTreeSet::new(),
            missing_keys: MissingKeys::default(),
            silent_phones: SilentPhones::default(),
            has_other_servers: false,
            first_checks_until: Timestamp(0),
            phones: Phones::default(),
            survey: Survey::default(),
            dial_context: DialContext::new(link.context_for_all()),
            reported_faults: Vec::new(),
            doubt: Doubt::default(),
            jobs: BTreeMap::new(),
            examination: None,
            list: None,
            whole_calls: None,
            setting_changes: None,
            marks_parties: false,
        }
    }

    /// The driver also examines the link and each monitored phone.
    pub fn examining(self, findings: mpsc::Sender<Finding>) -> Self {
        Self { examination: Some(Examination::new(findings)), ..self }
    }

    /// The driver lists all extensions at once after its log-in.
    pub fn listing(mut self) -> Self {
        self.survey.is_requested = true;
        self
    }

    /// The driver sends the rows of this list after its log-in.
    pub fn listing_rows(self, of: ListOf, reply: mpsc::Sender<Vec<(String, String)>>) -> Self {
        Self { list: Some(RequestedList::new(of, reply)), ..self }
    }

    /// Reads recorded events, with a monitor on each endpoint that opens a channel.
    pub(crate) fn replay(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        self.monitors.tick(&self.channels, now, &mut outputs);
        // A recording has no greeting, or its substitute as a line of the first message.
        self.reader.has_greeted = true;
        for block in self.reader.received(bytes)? {
            if let ("Newchannel", Kind::Pjsip(device)) = (block.get("Event"), Kind::from_name(block.get("Channel")))
                && self.monitors.reported(&device).is_none()
            {
                self.monitors.start(&device, Default::default(), &self.channels, now);
            }
            self.interpret(&block, now, &mut outputs);
        }
        Ok(self.finish_outputs(outputs))
    }

    /// Answers a service, or begins its job.
    fn serve(
        &mut self,
        invoke_id: InvokeId,
        service: &Service,
        occasion: MonitorReason,
        now: Timestamp,
    ) -> Vec<Output> {
        let outcome = match service {
            Service::RequestSystemStatus { .. } => Outcome::RequestSystemStatus { system_status: "normal".to_owned() },
            Service::GetCstaFeatures { line: None } => {
                Outcome::GetCstaFeatures { features: plan::offered(&self.link.astdb) }
            }
            Service::MonitorStop { xref } => {
                if self.monitors.stop(xref) {
                    Outcome::MonitorStop
                } else {
                    Outcome::Failed(Failure::invalid_monitor_cross_ref_id())
                }
            }
            Service::SnapshotDevice { device } => {
                let output = self.begin_snapshot(invoke_id, device, now);
                return self.finish_outputs(vec![output]);
            }
            Service::SnapshotCall { call } => self.snapshot_call(call, now),
            // The driver cannot answer any other service from its own state.
            service => {
                let mut outputs = Vec::new();
                self.begin(invoke_id, Job::new(service.clone()).on(occasion), now, &mut outputs);
                return self.finish_outputs(outputs);
            }
        };
        self.finish_outputs(vec![Output::Received(Received::Answer { invoke_id, outcome })])
    }

    /// Removes the parties' marks, unless the driver's user has asked for them.
    fn finish_outputs(&self, mut outputs: Vec<Output>) -> Vec<Output> {
        if !self.marks_parties {
            for output in &mut outputs {
                party::remove_marks(output);
            }
        }
        outputs
    }

    fn interpret(&mut self, block: &Block, now: Timestamp, outputs: &mut Vec<Output>) {
        let event = block.get("Event");
        let id = block.get("ActionID");
        if let Some(examination) = &mut self.examination {
            examination.received(event, block, now);
        }
        self.follow_stop(block, outputs);
        match event {
            _ if id == login::CHALLENGE => {
                outputs.push(login::answer_challenge(block, self.link.user().unwrap_or_default(), &self.password));
            }
            // This refusal is no empty answer, so the last answer still applies.
            _ if is_refused_for_stop(block)
                && [DIAL_CONTEXT, REQUESTED_LIST, parking_lots::PARKING_LOTS, SURVEY].contains(&id) => {}
            _ if id == DIAL_CONTEXT => self.context_checked(block, now),
            _ if id == REQUESTED_LIST => self.list = self.list.take().and_then(|list| list.received(block)),
            _ if id == parking_lots::PARKING_LOTS => self.channels.parking_lots.received(block),
            _ if id == FRONT_DESK => {
                if let Some(whole_calls) = &mut self.whole_calls {
                    whole_calls.front_desk_listed(block, &mut self.channels, now);
                }
            }
            "Status" if id == login::STATUS => self.channels.list_channel(block, now),
            "StatusComplete" if id == login::STATUS => self.listed(now, outputs),
            "" | "Status" | "DBGetResponse" => self.answered(id, block, now, outputs),
            "BridgeListItem" => self.channels.list_bridge(block),
            "FullyBooted" => {
                self.note_uptime(block, now);
                outputs.push(self.login.booted());
            }
            "Shutdown" => outputs.push(Output::Received(Received::Status(SystemStatus::Unusable))),
            "EndpointList" => self.survey.listed(block),
            "EndpointListComplete" if id == SURVEY => self.surveyed(now, outputs),
            "DeviceStateChange" => {
                if block.get("Device").starts_with("Custom:") {
                    self.missing_keys.outdate();
                }
                self.correct_answers(block.get("Device"), block.get("State"));
                self.monitors.device_changed(block.get("Device"), block.get("State"), outputs);
                self.forget_if_unavailable(block, outputs);
            }
            "ContactStatus" => self.contact_changed(block, outputs),
            "AttendedTransfer" => {
                if let Some(calls) = &mut self.whole_calls {
                    calls.transferred(block, now);
                }
                self.channel_event(event, block, now, outputs);
            }
            "HangupRequest" => {
                if let Some(calls) = &mut self.whole_calls {
                    calls.hangs_up(block.get("Uniqueid"), &self.channels);
                }
            }
            "MessageWaiting" => self.monitors.messages(block.get("Mailbox"), block.get("New"), outputs),
            _ => self.channel_event(event, block, now, outputs),
        }
    }

    /// Applies an event to the channels, and passes the change to the monitors, the whole calls and the jobs.
    fn channel_event(&mut self, event: &str, block: &Block, now: Timestamp, outputs: &mut Vec<Output>) {
        // Its readable parts still apply.
        outputs.extend(lost_events::unreadable(event, block));
        if let "DialBegin" | "Hangup" = event {
            self.channels.read_own_presentation(block);
        }
        if let ("DialEnd" | "BridgeLeave" | "Hangup", Some(whole_calls)) = (event, &mut self.whole_calls) {
            whole_calls.before_loss(block.get("Uniqueid"), event == "Hangup", &self.channels, now);
        }

        let Some(change) = self.channels.apply(event, block, now) else { return };
        self.follow_up(event, block, &change, now, outputs);
        self.follow_responses(block, &change, now, outputs);
        if let Some(whole_calls) = &mut self.whole_calls {
            outputs.extend(whole_calls.follow_caller(block, &self.link, &self.channels, now));
        }
        match event {
            "Newchannel" => {
                self.note_if_unmonitored(block.get("Uniqueid"));
                self.on_new_channel(block, outputs);
            }
            "Hangup" => outputs.extend(self.note_hangup(block.get("Uniqueid"), now)),
            "DialEnd" if block.get("DialStatus") == "ANSWER" => {
                outputs.extend(self.on_own_call_answered(block));
                outputs.extend(self.on_answer(block));
            }
            "BlindTransfer" if block.get("Result") == "Success" => self.on_blind_transfer(block),
            _ => {}
        }

        if let "Newchannel" | "Newstate" = event
            && let Some(channel) = self.channels.get(block.get("Uniqueid"))
            && matches!(channel.purpose(), Some(Purpose::Call(_)))
            && !self.channels.is_tentative(channel)
        {
            self.monitors.initiated(channel, outputs);
        }
        let begun = if event == "Newchannel" { self.channels.get(block.get("Uniqueid")) } else { None };
        if let Some(device) = begun.or_else(|| Some(&change.ended.as_ref()?.0)).and_then(dialler_of_code) {
            self.read_settings(device, event != "Newchannel", now, outputs);
        }
        if let Some((ended, cause)) = &change.ended {
            if ended.dialled.as_ref().is_some_and(|dialled| !dialled.is_empty() && is_feature_code(dialled)) {
                self.missing_keys.outdate();
                self.monitors.query_targets(ended, outputs);
            }
            if *cause == USER_BUSY {
                self.refused_as_busy(&ended.id, now);
            }
        }
        if let "Newchannel" | "Hangup" = event
            && let Kind::Pjsip(device) = Kind::from_name(block.get("Channel"))
        {
            outputs.extend(self.monitors.query_user(&device));
        }

        self.changed(&change, now, outputs);
        if let "DialBegin" | "MusicOnHoldStart" = event
            && let Some(whole_calls) = &mut self.whole_calls
            && let Some(channel) = self.channels.get(block.get("Uniqueid"))
        {
            outputs.extend(whole_calls.query_queue(channel));
        }
        if event == "OriginateResponse" {
            self.originated(block, now, outputs);
        }
    }

    /// Notes the target, so that the end of the call at the transferring phone is reported as a transfer.
    fn on_blind_transfer(&mut self, block: &Block) {
        let id = block.get("TransfererUniqueid");
        if let Kind::Pjsip(device) = Kind::from_name(block.get("TransfererChannel")) {
            let call = self.channels.get(id).map_or(original(id), |channel| &channel.call);
            self.monitors.sends(&device, call, block.get("Extension"));
        } else if let Some(phone) = self.channels.stood_in_for(id)
            && let Some(device) = phone.device()
        {
            self.monitors.sends(device, &phone.call, block.get("Extension"));
        }
    }

    fn changed(&mut self, change: &Change, now: Timestamp, outputs: &mut Vec<Output>) {
        self.monitors.changed(&self.channels, change, now, outputs);
        if let Some(whole_calls) = &mut self.whole_calls {
            whole_calls.changed(change, &self.channels, now, outputs);
        }
        self.continue_jobs(&change.channels, now, outputs);
    }

    fn note_if_unmonitored(&mut self, channel: &str) {
        if let Some(device) = self.channels.get(channel).and_then(Channel::device)
            && self.monitors.reported(device).is_none()
        {
            self.unmonitored_in_call.insert(device.clone());
        }
    }

    /// A phone's own call shows its name.
    fn on_new_channel(&mut self, block: &Block, outputs: &mut Vec<Output>) {
        let Some(channel) = self.channels.get(block.get("Uniqueid")) else { return };
        if channel.stage != Stage::Calling || channel.purpose().is_some() {
            return;
        }
        let Some(device) = channel.device() else { return };
        // On an outside line, number and name are those of the caller. Anyone could be in the phone book with them.
        if *channel.number == **device
            && let Some(named) = self.phones.calls_itself(device, &channel::unescaped(block.get("CallerIDName")))
        {
            outputs.push(Output::Phones { phones: vec![named], is_all: false });
        }
    }

    /// A phone's INVITE shows whether it has remote control. Before the answer, the query would delay the ringing.
    fn on_own_call_answered(&self, block: &Block) -> Option<Output> {
        let channel = self.channels.get(block.get("Uniqueid"))?;
        let device = channel.device()?;
        if channel.dialled.is_none() || channel.purpose().is_some() {
            return None;
        }
        let is_new_phone = *channel.number == **device && !self.phones.has_called(device);
        let is_wanted = self.link.talk_events == TalkEvents::Auto && (self.monitors.is_served(device) || is_new_phone);
        if !is_wanted {
            return None;
        }
        Some(query(read_on(&channel.name, phones::ADDRESS), PHONE_ADDRESS, &channel.id))
    }

    /// A phone's `200 OK` may show that it has remote control. Asterisk answers nothing else until its SIP threads have
    /// found the address, which delays ringing calls. So an endpoint that has shown remote control is not asked again.
    fn on_answer(&self, block: &Block) -> Option<Output> {
        let channel = self.channels.get(block.get("DestUniqueid"))?;
        let device = channel.device()?;
        if channel.is_hold_channel() || self.phones.has_offered_remote_control(device) {
            return None;
        }
        if self.link.talk_events != TalkEvents::Auto || !self.monitors.is_served(device) {
            return None;
        }
        Some(query(read_on(&channel.name, phones::ADDRESS), ANSWER_ADDRESS, &channel.id))
    }

    /// The first list of channels is complete. The ping after the queries about them completes the log-in.
    fn listed(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        let listed = self.channels.end_list();
        for id in &listed.channels {
            self.check_later(id, now);
            self.note_if_unmonitored(id);
        }
        for id in &listed.possible_holders {
            outputs.push(query(read_on(id, "CHANNEL(rtp,hold)"), watch::HOLDER, id));
        }
        if let Some(whole_calls) = &mut self.whole_calls {
            whole_calls.listed(&self.link, &self.channels, now, outputs);
        }
        outputs.push(Output::Write(Action::new("Ping").written(login::LISTED)));
    }

    fn context_checked(&mut self, block: &Block, now: Timestamp) {
        self.dial_context.answered(block.get("Value"), now);
        if let (Some(examination), Some(fault)) = (&self.examination, self.dial_context.fault()) {
            examination.report(Finding::NoContext(fault));
        }
    }

    /// A query of the survey is answered or refused.
    fn surveyed(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        while let Some(phone) = self.survey.next_phone()
            && let Some(endpoint) = self.monitors.recent_endpoint(phone, now)
        {
            self.phones.set_caller_id(phone, &endpoint.caller_id);
            self.survey.skip_phone();
        }
        if let Some(listed) = self.survey.answered(now) {
            // An old Asterisk lists no phones of its own SIP driver.
            let mut phones = self.phones.extensions(|phone| listed.is_empty() || listed.contains(phone));
            phones.retain(|phone| self.survey.is_requested || !phone.name.is_empty());
            outputs.push(Output::Phones { phones, is_all: true });
        }
    }

    /// Routes a response by its ActionID. That of a query is its kind, a slash, and its channel or device.
    fn answered(&mut self, id: &str, block: &Block, now: Timestamp, outputs: &mut Vec<Output>) {
        if id == login::BRIDGES {
            return self.channels.begin_list();
        }
        let Some(value) = jobs::value_of(block) else { return };
        match (id.split_once('/'), value) {
            (Some((kind @ (PHONE_ADDRESS | ANSWER_ADDRESS), channel)), Ok(address)) => {
                let (header, next) = match kind {
                    PHONE_ADDRESS => (phones::ALLOW_EVENTS, PHONE_EVENTS),
                    _ => (phones::ANSWER_ALLOW_EVENTS, ANSWER_EVENTS),
                };
                if let Some(device) = self.channels.device_at(channel)
                    && self.phones.begins_to_read(device, address, header, now)
                {
                    outputs.push(query(read_on(channel, header), next, channel));
                }
            }
            (Some((PHONE_EVENTS, channel)), Ok(events)) => {
                let kind = if phones::allows_talk(events) { PHONE_OBEYS } else { PHONE_IS_PLAIN };
                if let Some(device) = self.channels.device_at(channel) {
                    outputs.push(query(read_on(channel, phones::USER_AGENT), kind, device));
                }
            }
            // Many phones list their events in requests only, so an answer without them shows nothing.
            (Some((ANSWER_EVENTS, channel)), Ok(events)) if phones::allows_talk(events) => {
                if let Some(device) = self.channels.device_at(channel) {
                    outputs.push(query(read_on(channel, phones::ANSWER_USER_AGENT), PHONE_OBEYS, device));
                }
            }
            (Some((kind @ (PHONE_OBEYS | PHONE_IS_PLAIN), device)), Ok(user_agent)) => {
                if let Some(store) = self.phones.learn(device, user_agent, kind == PHONE_OBEYS) {
                    outputs.push(Output::WriteToAct(store.written(UNANSWERED)));
                }
            }
            (Some((SNAPSHOT, invoke_id)), _) => outputs.extend(self.confirm_snapshot(invoke_id, now)),
            (Some((silent_phones::RESPONSES, channel)), Ok(keys)) => outputs.extend(self.responses_read(channel, keys)),
            (Some((silent_phones::REGISTRATION, device)), _) => {
                self.registration_read(device, value.ok(), now, outputs)
            }
            (Some((missing_keys::KEYS, family)), _) => self.missing_keys.listed(family, value.ok(), now),
            (Some((monitors::USER, device)), Ok(user)) => {
                self.monitors.logged_in(device, user, &self.channels, now, outputs);
            }
            (Some((kind @ (lost_events::NAME_EXISTS | lost_events::ID_EXISTS), channel)), _) => {
                outputs.extend(self.existence_answered(kind, channel, block, now));
            }
            (Some((kind, device)), Ok(to)) if FORWARDING_TYPES.contains(&kind) => {
                self.monitors.compare_target(device, kind, to, outputs);
            }
            (Some((monitors::FORWARDING, device)), Ok(to)) => {
                self.monitors.forwards(device, FORWARDING_TYPES[0], to, outputs)
            }
            (Some((kind, channel)), _) if WholeCalls::is_query(kind) => {
                let Self { link, channels, phones, login, whole_calls: Some(whole_calls), .. } = self else { return };
                let missing = &login.missing_modules;
                let answers = &Answers::new();
                let site = Planner {
                    link,
                    channels,
                    phones,
                    missing,
                    answers,
                    held: &[],
                    takes_one_call: false,
                    invoke_id: InvokeId(0),
                    now,
                };
                outputs.extend(whole_calls.answered(kind, channel, block, value.unwrap_or_default(), site));
            }
            (Some((kind, channel)), _) => {
                if let Some(change) = self.channel_answered(kind, channel, block, now) {
                    self.changed(&change, now, outputs);
                }
            }
            (None, _) if id == SURVEY => {
                if let (Some(phone), Ok(caller_id)) = (self.survey.pending(), value) {
                    self.phones.set_caller_id(phone, caller_id);
                }
                self.surveyed(now, outputs);
            }
            (None, _) => match job::invoke_id_of(id) {
                Some((invoke_id, number)) => self.job_answered(invoke_id, number, value, now, outputs),
                None => self.login_answered(id, block, now, outputs),
            },
        }
    }

    fn login_answered(&mut self, id: &str, block: &Block, now: Timestamp, outputs: &mut Vec<Output>) {
        outputs.extend(self.login.answered(id, block, now));
        if id == login::MODULES_CHECKED {
            outputs.extend(self.dial_context.query());
            outputs.extend(self.list.as_ref().map(RequestedList::query));
            if let Some(examination) = &mut self.examination {
                outputs.push(examination.begin(&self.login.missing_modules, now));
            }
        } else if id == login::LISTED && (self.link.read_names || self.survey.is_requested) {
            self.survey.begin(now);
        }
    }
}

impl Driver for AsteriskDriver {
    fn connected(&mut self) {
        self.reader = BlockReader::default();
        self.login = self.login.again();
        self.channels = Channels::default();
        self.checks = Checks::default();
        self.missing_channels = MissingChannels::default();
        self.interruptions = Interruptions::default();
        self.monitors.clear();
        self.missing_keys = MissingKeys::default();
        self.silent_phones = SilentPhones::default();
        self.survey.reset();
        self.dial_context.reset();
        self.doubt = Doubt::default();
        self.jobs.clear();
        if let Some(changes) = &mut self.setting_changes {
            changes.forget_values();
        }
        if self.whole_calls.is_some() {
            self.follow_all_calls();
        }
    }

    fn follow_all_calls(&mut self) {
        self.whole_calls = Some(WholeCalls::default());
    }

    fn expect_other_servers(&mut self) {
        self.has_other_servers = true;
        self.setting_changes = Some(SettingChanges::default());
    }

    fn take_setting_changes(&mut self) -> Vec<SettingChange> {
        self.setting_changes.as_mut().map(SettingChanges::take).unwrap_or_default()
    }

    fn send_copy(
        &mut self,
        invoke_id: InvokeId,
        service: &Service,
        extension: &str,
        now: Timestamp,
    ) -> Result<Vec<Output>, EncodeError> {
        let mut outputs = Vec::new();
        self.begin(
            invoke_id,
            Job::new(service.clone()).on(MonitorReason::Copy(extension.to_owned())),
            now,
            &mut outputs,
        );
        Ok(self.finish_outputs(outputs))
    }

    fn send_routine(
        &mut self,
        invoke_id: InvokeId,
        service: &Service,
        now: Timestamp,
    ) -> Result<Vec<Output>, EncodeError> {
        Ok(self.serve(invoke_id, service, MonitorReason::Routine, now))
    }

    fn take_unmonitored_in_call(&mut self) -> Vec<Arc<str>> {
        Vec::from_iter(std::mem::take(&mut self.unmonitored_in_call))
    }

    fn set_standby(&mut self, xref: &str, is_standby: bool) {
        self.monitors.set_standby(xref, is_standby);
    }

    fn mark_parties(&mut self, _: IsAmbiguous) {
        self.marks_parties = true;
    }

    fn take_call_news(&mut self) -> Vec<CallNews> {
        self.whole_calls.as_mut().map(WholeCalls::take_news).unwrap_or_default()
    }

    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for block in self.reader.received(bytes)? {
            self.interpret(&block, now, &mut outputs);
        }
        outputs.extend(self.survey.begin_if_due(now));
        outputs.extend(self.query_channels_if_due(now));
        Ok(self.finish_outputs(outputs))
    }

    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        Ok(self.login.send_own(request, now).into_iter().collect())
    }

    fn send(&mut self, invoke_id: InvokeId, service: &Service, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        Ok(self.serve(invoke_id, service, MonitorReason::Service, now))
    }

    fn abandon(&mut self, invoke_id: InvokeId, now: Timestamp) {
        self.doubt.timed_out(invoke_id);
        self.give_up(invoke_id, now);
    }

    fn take_changed_faults(&mut self) -> Option<Vec<Alert>> {
        let of_queues = self.whole_calls.as_ref().and_then(WholeCalls::queues_fault);
        let faults =
            Vec::from_iter([self.stop_fault(), self.dial_context.centre_fault(), of_queues].into_iter().flatten());
        (faults != self.reported_faults).then(|| {
            self.reported_faults.clone_from(&faults);
            faults
        })
    }

    fn deadline(&self) -> Option<Timestamp> {
        let deadlines = [
            self.jobs.values().filter_map(|job| job.until).min(),
            self.monitors.deadline(),
            self.checks.deadline(),
            self.silent_phones.deadline(),
            self.stand_ins.deadline(),
            self.login.deadline(),
            self.survey.deadline(),
            self.dial_context.deadline(),
            self.examination.as_ref().and_then(Examination::deadline),
            self.whole_calls.as_ref().and_then(WholeCalls::deadline),
            self.interruptions.deadline(),
            self.missing_channels.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    fn tick(&mut self, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        self.login.tick(now, &mut outputs);
        outputs.extend(self.survey.tick(now));
        outputs.extend(self.dial_context.tick(now));
        self.monitors.tick(&self.channels, now, &mut outputs);
        if let Some(whole_calls) = &mut self.whole_calls {
            whole_calls.tick(&self.link, &self.channels, now, &mut outputs);
        }
        self.check_channels(now, &mut outputs);
        self.check_silent_phones(now, &mut outputs);
        self.end_missing_channels(now, &mut outputs);
        self.resume_interrupted(now, &mut outputs);
        self.jobs_overdue(now, &mut outputs);
        if let Some(examination) = &mut self.examination {
            examination.tick(now);
        }
        Ok(self.finish_outputs(outputs))
    }
}
