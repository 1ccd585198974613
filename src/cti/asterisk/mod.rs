//! Asterisk and FreePBX, through the manager interface (AMI) alone: no dial plan has to be changed.
//!
//! ```text
//! bytes ─▶ block ─▶ channels ─▶ view (calls of a device) ─▶ report (CSTA events)
//! service ─▶ plan (steps) ─▶ job: an action each, then the event that proves it ─▶ outcome
//! ```
//!
//! `Response: Success` mostly means "queued". Only the channels show that a service has taken effect.

pub mod block;
mod channel;
mod channels;
mod job;
mod jobs;
mod login;
mod monitors;
mod phones;
mod plan;
mod report;
mod snapshot;
mod survey;
mod system;
mod view;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use self::block::{Action, Block, BlockReader};
use self::channels::Channels;
use self::job::Job;
use self::login::Login;
use self::monitors::Monitors;
use self::phones::Phones;
use self::survey::{SURVEY, Survey};
pub use self::system::SYSTEM;
use super::{Driver, EncodeError, LinkBroken, Output};
use crate::config::{Cti, Secret};
use crate::csta::{Failure, Outcome, Service};
use crate::id::Moment;
use crate::machine::link::{LinkRequest, Received, SystemStatus, Ticket};

/// The dial plan context that we write at run time, for holding and conferences.
const CONTEXT: &str = "lyncpin";

#[derive(Debug)]
pub struct AsteriskDriver {
    link: Cti,
    password: Secret,
    reader: BlockReader,
    login: Login,
    channels: Channels,
    monitors: Monitors,
    /// Kept across connections.
    phones: Phones,
    survey: Survey,
    jobs: BTreeMap<Ticket, Job>,
}

impl AsteriskDriver {
    pub fn new(link: &Cti, password: &Secret) -> Self {
        Self {
            link: link.clone(),
            password: password.clone(),
            reader: BlockReader::default(),
            login: Login::default(),
            channels: Channels::default(),
            monitors: Monitors::default(),
            phones: Phones::new(link.talk_events),
            survey: Survey::default(),
            jobs: BTreeMap::new(),
        }
    }

    fn interpret(&mut self, block: &Block, now: Moment, outputs: &mut Vec<Output>) {
        let event = block.get("Event");
        if event.is_empty() {
            return self.answered(block, now, outputs);
        }
        match event {
            "FullyBooted" => outputs.extend(self.login.booted()),
            "Shutdown" => outputs.push(Output::Received(Received::Status(SystemStatus::Unusable))),
            "StatusComplete" => outputs.push(Login::listed(&self.channels.end_list())),
            "DBGetResponse" => self.answered(block, now, outputs),
            "OriginateResponse" => self.originated(block, now, outputs),
            "EndpointDetail" => {
                let device = block.get("ObjectName");
                self.phones.described(device, block);
                self.monitors.is_available(device, block.get("DeviceState"), outputs);
            }
            "EndpointList" => self.survey.listed(block),
            "EndpointListComplete" | "EndpointDetailComplete" if block.get("ActionID") == SURVEY => {
                self.surveyed(now, outputs);
            }
            "ContactStatusDetail" => self.phones.described(block.get("EndpointName"), block),
            "DeviceStateChange" => self.monitors.device_changed(block.get("Device"), block.get("State"), outputs),
            "MessageWaiting" => self.monitors.messages(block.get("Mailbox"), block.get("New"), outputs),
            "BlindTransfer" if block.get("Result") == "Success" => {
                self.monitors.sends(block.get("TransfererUniqueid"), block.get("Extension"));
            }
            _ if !block.get("Uniqueid").is_empty() => self.moved(event, block, now, outputs),
            _ => {}
        }
    }

    /// Handles an event of a channel.
    fn moved(&mut self, event: &str, block: &Block, now: Moment, outputs: &mut Vec<Output>) {
        let change = self.channels.apply(event, block, now);
        if event == "Newchannel" {
            outputs.extend(self.ask_phone(block.get("Uniqueid")));
            outputs.extend(self.name_caller(block));
        }
        let left = change.ended.as_ref().and_then(|(ended, _)| self.channels.held_with(ended));
        outputs.extend(left.map(|left| Output::Write(plan::hang_up(left).written("left"))));
        self.monitors.changed(&self.channels, change, now, outputs);
        self.go_on(block.get("Uniqueid"), now, outputs);
    }

    /// When a phone opens a channel, asks once which events the phone supports. They show whether it answers
    /// and holds on command.
    fn ask_phone(&mut self, id: &str) -> Option<Output> {
        let channel = self.channels.get(id).filter(|channel| channel.stage == channel::Stage::Calling)?;
        let device = channel.device.clone()?;
        let is_phone = channel.is_phone() || self.monitors.has(&device);
        if !is_phone || !self.phones.is_to_ask(&device) {
            return None;
        }
        let question = Action::new("Getvar").with("Channel", id).with("Variable", "PJSIP_HEADER(read,Allow-Events)");
        Some(Output::Write(question.written(&format!("{PHONE}{device}"))))
    }

    /// A phone without a caller ID of its own sends a name when it calls. The names that outside callers send are not
    /// used: anyone could be in the company directory with them.
    fn name_caller(&mut self, block: &Block) -> Option<Output> {
        let channel = self.channels.get(block.get("Uniqueid")).filter(|channel| channel.is_phone())?;
        let is_own = channel.stage == channel::Stage::Calling && !channel.id.starts_with(channel::OURS);
        let named = self.phones.calls_itself(channel.device.as_ref().filter(|_| is_own)?, block.get("CallerIDName"))?;
        Some(Output::Phones { phones: vec![named], is_all: false })
    }

    /// A question of the survey is answered or refused.
    fn surveyed(&mut self, now: Moment, outputs: &mut Vec<Output>) {
        if let Some(listed) = self.survey.answered(now) {
            // An old Asterisk lists no phones of its own SIP driver.
            let phones = self.phones.named(|phone| listed.is_empty() || listed.contains(phone));
            outputs.push(Output::Phones { phones, is_all: true });
        }
    }

    fn answered(&mut self, block: &Block, now: Moment, outputs: &mut Vec<Output>) {
        let id = block.get("ActionID");
        if id == SURVEY {
            // After a success, the answer follows as events.
            return if block.get("Response") == "Error" {
                self.surveyed(now, outputs)
            };
        }
        if let Some(device) = id.strip_prefix(PHONE) {
            return self.phones.allows(device, block.get("Value"));
        }
        if let Some(holder) = id.strip_prefix(login::HOLDER) {
            if block.get("Value") == "1" {
                self.channels.holds(holder);
            }
            return;
        }
        if let Some((ticket, asked)) = job::ticket_of(id) {
            return self.job_answered(ticket, asked, block, now, outputs);
        }
        if id == login::LISTED {
            self.survey.begin(now);
        }
        if id == login::STATUS && block.get("Response") == "Success" {
            self.channels.begin_list();
        }
        outputs.extend(self.login.answered(id, block, now));
    }
}

/// Prefix of the ActionIDs of questions about a phone.
const PHONE: &str = "phone/";

impl Driver for AsteriskDriver {
    fn connected(&mut self) {
        self.reader = BlockReader::default();
        self.login = self.login.again();
        self.channels = Channels::default();
        self.monitors.clear();
        self.survey = Survey::default();
        self.jobs.clear();
    }

    fn received(&mut self, bytes: &[u8], now: Moment) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for block in self.reader.received(bytes)? {
            self.interpret(&block, now, &mut outputs);
        }
        outputs.extend(self.survey.look(now));
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, now: Moment) -> Result<Vec<Output>, EncodeError> {
        let user = self.link.user().unwrap_or_default();
        Ok(self.login.send_own(request, user, self.password.reveal(), now).into_iter().collect())
    }

    fn send(&mut self, ticket: Ticket, service: &Service, now: Moment) -> Result<Vec<Output>, EncodeError> {
        let answer = |outcome: Outcome| Ok(vec![Output::Received(Received::Answer { ticket, outcome })]);
        match service {
            Service::RequestSystemStatus { .. } => {
                answer(Outcome::RequestSystemStatus { system_status: "normal".to_owned() })
            }
            Service::GetCstaFeatures { .. } => {
                answer(Outcome::GetCstaFeatures { features: plan::offered(&self.link.astdb) })
            }
            Service::MonitorStop { xref } => answer(match self.monitors.stop(xref) {
                true => Outcome::MonitorStop,
                false => Outcome::Failed(Failure::invalid_monitor_cross_ref_id()),
            }),
            Service::SnapshotDevice { device } => answer(self.snapshot_device(device, now)),
            Service::SnapshotCall { call } => answer(self.snapshot_call(call, now)),
            service => {
                let mut outputs = Vec::new();
                self.begin(ticket, service, now, &mut outputs);
                Ok(outputs)
            }
        }
    }

    /// The last action that was sent may still take effect. The steps after it are dropped.
    fn abandon(&mut self, ticket: Ticket, _: Moment) {
        self.jobs.remove(&ticket);
    }

    fn deadline(&self) -> Option<Moment> {
        let of_jobs = self.jobs.values().filter_map(|job| job.until).min();
        [of_jobs, self.monitors.deadline(), self.login.deadline(), self.survey.deadline()].into_iter().flatten().min()
    }

    fn tick(&mut self, now: Moment) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        self.login.tick(now, &mut outputs);
        outputs.extend(self.survey.tick(now));
        self.monitors.tick(&self.channels, now, &mut outputs);
        self.jobs_overdue(now, &mut outputs);
        Ok(outputs)
    }
}
