//! Executes services step by step.

use super::block::{Action, Block};
use super::channel::IN_PLACE_OF;
use super::job::{Finish, Goal, Job, OBEDIENCE_MS, PATIENCE_MS, Step};
use super::plan::{self, Planner};
use super::{AsteriskDriver, Output, Received, Ticket};
use crate::csta::{DeviceRef, EventBody, Failure, Outcome, Service};
use crate::id::Moment;

/// The CSTA failure for the message of a refused action.
fn refused(message: &str) -> Failure {
    let mentions = |text: &str| message.contains(text);
    if mentions("Extension does not exist") {
        Failure::invalid_called_device_id()
    } else if mentions("Unable to retrieve endpoint") {
        Failure::invalid_device_id()
    } else if mentions("No such channel") || mentions("not exist") || mentions("not found") {
        Failure::invalid_connection_id()
    } else if mentions("Permission denied") {
        Failure::security_violation()
    } else {
        Failure::state_generic()
    }
}

impl AsteriskDriver {
    pub(super) fn begin(&mut self, ticket: Ticket, service: &Service, now: Moment, outputs: &mut Vec<Output>) {
        let planner = Planner { link: &self.link, channels: &self.channels, phones: &self.phones, ticket, now };
        let (steps, finish) = match planner.plan(service) {
            Ok(plan) => plan,
            Err(failure) => {
                let outcome = Outcome::Failed(failure);
                return outputs.push(Output::Received(Received::Answer { ticket, outcome }));
            }
        };
        if let (Finish::Is(outcome), Some(number)) = (&finish, plan::dialled(service))
            && let Outcome::MakeCall { calling: begun } | Outcome::ConsultationCall { initiated: begun } = outcome
        {
            self.channels.will_dial(&begun.call, number);
        }
        let job = Job::new(ticket, plan::device_of(service), steps, finish);
        self.jobs.insert(ticket, job);
        self.advance(ticket, now, outputs);
    }

    /// Continues the services that wait for a change of this channel.
    pub(super) fn go_on(&mut self, channel: &str, now: Moment, outputs: &mut Vec<Output>) {
        let waits = |job: &&Job| match job.steps.front() {
            Some(Step::Until(goal) | Step::Obeyed(goal, _)) => goal.concerns(channel),
            _ => false,
        };
        let waiting: Vec<Ticket> = self.jobs.values().filter(waits).map(|job| job.ticket).collect();
        waiting.into_iter().for_each(|ticket| self.advance(ticket, now, outputs));
    }

    /// Executes steps until one has to wait.
    fn advance(&mut self, ticket: Ticket, now: Moment, outputs: &mut Vec<Output>) {
        while let Some(job) = self.jobs.get_mut(&ticket) {
            let (goal, patience_ms) = match job.steps.front() {
                None => return self.finish(ticket, now, outputs),
                Some(Step::Sent(channel, to)) => {
                    self.monitors.sends(channel, to);
                    job.steps.pop_front();
                    continue;
                }
                Some(Step::Until(goal)) => (goal, PATIENCE_MS),
                Some(Step::Obeyed(goal, _)) => (goal, OBEDIENCE_MS),
                Some(Step::Ask(action) | Step::Try(action) | Step::Read(action) | Step::Require(action, _)) => {
                    let action: Action = action.clone();
                    job.asked += 1;
                    job.is_asking = true;
                    let bytes = action.written(&job.action_id());
                    return outputs.push(Output::WriteFor { ticket, bytes });
                }
            };
            match goal.is_reached(&self.channels) {
                Some(true) => {
                    job.steps.pop_front();
                    job.until = None;
                }
                Some(false) => {
                    job.until.get_or_insert(now.after_ms(patience_ms));
                    return;
                }
                // The phone refused the second call, which was to answer the first one. The first one still rings.
                None if matches!(goal, Goal::Bridged(id) if id.starts_with(IN_PLACE_OF)) => {
                    return self.fail(ticket, Failure::request_incompatible_with_device(), outputs);
                }
                None => return self.fail(ticket, Failure::invalid_connection_id(), outputs),
            }
        }
    }

    pub(super) fn job_answered(
        &mut self,
        ticket: Ticket,
        asked: u32,
        block: &Block,
        now: Moment,
        outputs: &mut Vec<Output>,
    ) {
        let Some(job) = self.jobs.get_mut(&ticket).filter(|job| job.is_asking && job.asked == asked) else { return };
        let is_read = matches!(job.steps.front(), Some(Step::Read(_)));
        if is_read && block.get("EventList") == "start" {
            return;
        }
        job.is_asking = false;
        // A key that is missing in the database is an empty value, not a failure.
        let is_row = block.get("Event") == "DBGetResponse" || (is_read && block.get("Message").starts_with("Database"));
        let is_success = is_row || block.get("Response") == "Success";
        let failure = match job.steps.pop_front() {
            Some(Step::Try(_)) => None,
            _ if !is_success => Some(refused(block.get("Message"))),
            Some(Step::Require(_, failure)) if block.get("Value") != "1" => Some(failure),
            Some(Step::Read(_)) => {
                job.values.push([block.get("Val"), block.get("NewMessages")].concat());
                None
            }
            _ => None,
        };
        match failure {
            Some(failure) => self.fail(ticket, failure, outputs),
            None => self.advance(ticket, now, outputs),
        }
    }

    /// Handles `OriginateResponse`: the phone has picked up, or there is no call. If the channel exists
    /// already, a refusal is ignored.
    pub(super) fn originated(&mut self, block: &Block, now: Moment, outputs: &mut Vec<Output>) {
        self.channels.dials(block.get("Uniqueid"), block.get("Exten"));
        let Some((ticket, _)) = super::job::ticket_of(block.get("ActionID")) else { return };
        let waits = |job: &Job| matches!(job.steps.front(), Some(Step::Until(Goal::Begun(_))));
        let is_waiting = self.jobs.get(&ticket).is_some_and(waits);
        if is_waiting && block.get("Response") != "Success" {
            self.advance(ticket, now, outputs);
            if self.jobs.get(&ticket).is_some_and(waits) {
                self.fail(ticket, Failure::calling_device_out_of_service(), outputs);
            }
        }
    }

    pub(super) fn jobs_overdue(&mut self, now: Moment, outputs: &mut Vec<Output>) {
        let is_due = |job: &&Job| job.until.is_some_and(|until| until <= now);
        let due: Vec<Ticket> = self.jobs.values().filter(is_due).map(|job| job.ticket).collect();
        for ticket in due {
            let Some(job) = self.jobs.get_mut(&ticket) else { continue };
            job.until = None;
            match job.steps.pop_front() {
                Some(Step::Obeyed(_, otherwise)) => {
                    self.phones.note_ignored_talk_event(&job.device);
                    if otherwise.is_empty() {
                        self.fail(ticket, Failure::request_incompatible_with_device(), outputs);
                        continue;
                    }
                    for step in otherwise.into_iter().rev() {
                        job.steps.push_front(step);
                    }
                    self.advance(ticket, now, outputs);
                }
                _ => self.fail(ticket, Failure::device_out_of_service(), outputs),
            }
        }
    }

    fn fail(&mut self, ticket: Ticket, failure: Failure, outputs: &mut Vec<Output>) {
        self.jobs.remove(&ticket);
        let outcome = Outcome::Failed(failure);
        outputs.push(Output::Received(Received::Answer { ticket, outcome }));
    }

    fn finish(&mut self, ticket: Ticket, now: Moment, outputs: &mut Vec<Output>) {
        let Some(job) = self.jobs.remove(&ticket) else { return };
        let is_set = job.values.first().is_some_and(|value| !matches!(value.as_str(), "" | "0"));
        let mut event = None;
        let outcome = match job.finish {
            Finish::Is(outcome) => outcome,
            Finish::Monitor => {
                let xref = self.monitors.start(&job.device, &self.channels, now);
                Outcome::MonitorStart { xref, existing_calls: None }
            }
            Finish::Forwarding => Outcome::GetForwarding { list: plan::forward_list(&self.link.astdb, &job.values) },
            Finish::Forwarded { forwarding_type, to } => {
                let (device, on) = (DeviceRef::device(&*job.device), to.is_some());
                event = Some(EventBody::Forwarding { device, forwarding_type, on, to });
                Outcome::SetForwarding
            }
            Finish::DoNotDisturb => Outcome::GetDoNotDisturb { on: is_set },
            Finish::Messages => Outcome::GetMessageWaitingIndicator { on: Some(is_set) },
        };
        outputs.push(Output::Received(Received::Answer { ticket, outcome }));
        if let Some(event) = event {
            self.monitors.report(&job.device, &event, outputs);
        }
    }
}
