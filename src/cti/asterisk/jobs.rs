//! Executes services step by step.

use lyncpin_protocol::csta::{Event, Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use super::actions::{ANSWERS, read};
use super::availability::SHUTTING_DOWN;
use super::block::Block;
use super::channel::{ChannelId, Stage};
use super::examination::Module;
use super::job::{Fallback, Finish, Goal, Job, PHONE_TIMEOUT_MS, REPEATS_MAX, STEP_TIMEOUT_MS, Step, invoke_id_of};
use super::monitors::Endpoint;
use super::parking_lots::ParkingLots;
use super::plan::{Planner, Stop, device_of};
use super::refusal::Refusal;
use super::setting_changes::MonitorReason;
use super::{AsteriskDriver, InvokeId, Output, Received};

impl AsteriskDriver {
    pub(super) fn begin(&mut self, invoke_id: InvokeId, job: Job, now: Timestamp, outputs: &mut Vec<Output>) {
        outputs.extend(ParkingLots::query_for(&job.service));
        self.jobs.insert(invoke_id, job);
        self.advance(invoke_id, now, outputs);
    }

    /// Continues the services that wait for a change of one of these channels.
    pub(super) fn continue_jobs(&mut self, channels: &[ChannelId], now: Timestamp, outputs: &mut Vec<Output>) {
        let waits = |job: &Job| job.goal().is_some_and(|goal| channels.iter().any(|channel| goal.concerns(channel)));
        let waiting: Vec<InvokeId> =
            self.jobs.iter().filter(|(_, job)| waits(job)).map(|(invoke_id, _)| *invoke_id).collect();
        waiting.into_iter().for_each(|invoke_id| self.advance(invoke_id, now, outputs));
    }

    /// Executes steps until one has to wait.
    fn advance(&mut self, invoke_id: InvokeId, now: Timestamp, outputs: &mut Vec<Output>) {
        while let Some(job) = self.jobs.get_mut(&invoke_id).filter(|job| job.open.is_empty()) {
            let Some(step) = job.steps.front_mut() else { return self.finish(invoke_id, now, outputs) };
            let timeout_ms = match step {
                Step::Send(actions) | Step::Try(actions) if !actions.is_empty() => {
                    let actions = std::mem::take(actions);
                    return outputs.push(job.send(invoke_id, actions, now));
                }
                Step::Command(action, ..) => {
                    let actions = vec![action.clone()];
                    return outputs.push(job.send(invoke_id, actions, now));
                }
                Step::Replan => {
                    self.plan(invoke_id, now, outputs);
                    continue;
                }
                Step::Pause(ms) => {
                    job.until.get_or_insert(now.after_ms(*ms));
                    return;
                }
                Step::Until(_) => STEP_TIMEOUT_MS,
                Step::AwaitPhone(..) => PHONE_TIMEOUT_MS,
                Step::Send(_)
                | Step::Try(_)
                | Step::OnFailure(_)
                | Step::ResumeOnFailure(_)
                | Step::RepeatIfBusy
                | Step::Sent(..) => {
                    match job.steps.pop_front() {
                        Some(Step::OnFailure(actions)) => job.on_failure = actions,
                        Some(Step::ResumeOnFailure(call)) => job.held.push(call),
                        Some(Step::RepeatIfBusy) => job.repeats_left = REPEATS_MAX,
                        Some(Step::Sent(call, to)) => self.monitors.sends(device_of(&job.service), &call, &to),
                        _ => {}
                    }
                    continue;
                }
            };
            let Some(goal) = job.goal() else { return };
            match goal.is_reached(&self.channels) {
                Some(true) => (_, job.until) = (job.steps.pop_front(), None),
                Some(false) => {
                    job.until.get_or_insert(now.after_ms(timeout_ms));
                    return;
                }
                None => {
                    let refusal = goal.refusal(&self.channels, false);
                    return self.fail(invoke_id, refusal, now, outputs);
                }
            }
        }
    }

    /// Replaces the step `Replan`, which is the only one left, by the plan or by what the plan waits for.
    fn plan(&mut self, invoke_id: InvokeId, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(job) = self.jobs.get(&invoke_id) else { return };
        let (link, channels, phones, answers) = (&self.link, &self.channels, &self.phones, &job.answers);
        let missing = &self.login.missing_modules;
        let takes_one_call = job.busy_after.is_some();
        let planner =
            Planner { link, channels, phones, missing, answers, held: &job.held, takes_one_call, invoke_id, now };
        let (device, mut configuration) = (device_of(&job.service), None);
        let is_monitor = matches!(job.service, Service::MonitorStart { .. });
        let plan = match (&job.failure, &job.occasion) {
            (Some(failure), _) => planner.undo(failure),
            (None, MonitorReason::Copy(extension)) => planner.copy(&job.service, extension),
            (None, MonitorReason::Routine) => match self.monitors.former_endpoint(device) {
                Some(former) if is_monitor => planner.monitor_again(device, former),
                _ if !is_monitor && self.monitors.has_former_configuration(device) => planner
                    .configuration(device)
                    .and_then(|present| planner.routine(&job.service, Some(configuration.insert(present)))),
                _ => planner.routine(&job.service, self.monitors.recent_endpoint(device, now)),
            },
            (None, _) => planner.plan(&job.service),
        };
        let plan = plan.and_then(|plan| {
            if let (Some(examination), None) = (&self.examination, &job.failure) {
                examination.of_service(&planner, &job.service)?;
            }
            Ok(plan)
        });
        if let Some(configuration) = configuration {
            self.monitors.set_configuration(device, configuration, &self.channels, now, outputs);
        }
        let Some(job) = self.jobs.get_mut(&invoke_id) else { return };
        match plan {
            Ok((mut steps, finish)) => {
                // A phone with a call here has not left this server.
                if let Finish::Is(Outcome::MakeCall { calling }) = &finish
                    && self.has_other_servers
                    && self.channels.of_device(&calling.device).all(|channel| channel.stage == Stage::Down)
                {
                    steps.push(Step::AwaitPhone(Goal::Acknowledged(calling.call.as_str().into()), Ok(Vec::new())));
                }
                (job.steps, job.finish) = (steps.into(), Some(finish));
            }
            Err(Stop::Query(mut queries)) => {
                if matches!(job.occasion, MonitorReason::Routine) {
                    let missing = queries.extract_if(.., |query| self.missing_keys.contains(query, now));
                    job.answers.extend(missing.map(|query| (query, String::new())));
                }
                job.insert(vec![Step::Send(queries)]);
            }
            Err(Stop::Await(goal)) => job.insert(vec![Step::Until(goal)]),
            Err(Stop::Refuse(refusal)) => self.fail(invoke_id, refusal, now, outputs),
        }
    }

    /// Handles the response to the action with this number: its value, or the message of its refusal.
    pub(super) fn job_answered(
        &mut self,
        invoke_id: InvokeId,
        number: u32,
        value: Result<&str, &str>,
        now: Timestamp,
        outputs: &mut Vec<Output>,
    ) {
        let Some(job) = self.jobs.get_mut(&invoke_id) else { return };
        let Some(action) = job.open.remove(&number) else { return };
        if action.get("Action") == "DBPut" {
            self.missing_keys.outdate();
        } else if matches!((&job.occasion, value), (MonitorReason::Routine, Ok("")))
            // Without its module, `DB_KEYS` would answer as for an empty family.
            && !self.login.missing_modules.contains(&Module::Database)
        {
            outputs.extend(self.missing_keys.count_miss(&action, now));
        }
        match value {
            Ok(value) if job.finish.is_none() => drop(job.answers.insert(action, value.to_owned())),
            Ok(_) => {}
            Err(message) if job.finish.is_none() && ANSWERS.contains(&message) => {
                job.answers.insert(action, message.to_owned());
            }
            // A client whose first monitor is refused does not ask again, and the phone may have a call here.
            Err(SHUTTING_DOWN) if matches!(job.service, Service::MonitorStart { .. }) => {
                job.finish = Some(Finish::Monitor(Endpoint::default()));
                return self.finish(invoke_id, now, outputs);
            }
            Err(message) => drop(job.refusal.get_or_insert_with(|| Refusal::of_message(message))),
        }
        if !job.open.is_empty() {
            return;
        }
        job.until = None;
        match (job.steps.pop_front(), job.refusal.take()) {
            (Some(Step::Command(_, goal, fallback)), None) => job.insert(vec![Step::AwaitPhone(goal, fallback)]),
            (Some(Step::Command(_, goal, fallback)), Some(_)) if goal.is_reached(&self.channels).is_some() => {
                return self.fall_back(invoke_id, fallback, now, outputs);
            }
            (Some(Step::Try(_)), _) | (_, None) => {}
            (_, Some(refusal)) => return self.fail(invoke_id, refusal, now, outputs),
        }
        self.advance(invoke_id, now, outputs);
    }

    /// A monitor begins several exchanges after the query for its phone's state, and the phone may register meanwhile.
    pub(super) fn correct_answers(&mut self, device_name: &str, state: &str) {
        for job in self.jobs.values_mut().filter(|job| matches!(job.service, Service::MonitorStart { .. })) {
            if let Some(answer) = job.answers.get_mut(&read(&format!("DEVICE_STATE({device_name})"))) {
                state.clone_into(answer);
            }
        }
    }

    pub(super) fn refused_as_busy(&mut self, id: &ChannelId, now: Timestamp) {
        if let Some(job) = self.jobs.values_mut().find(|job| job.survives_busy(id)) {
            job.go_on_after_busy(id, now);
        }
    }

    /// Handles `OriginateResponse`. If it reports a failure and the channel does not exist, there is no call.
    pub(super) fn originated(&mut self, block: &Block, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some((invoke_id, number)) = invoke_id_of(block.get("ActionID")) else { return };
        let id = ChannelId::from(block.get("Uniqueid"));
        let is_missing = block.get("Response") != "Success" && self.channels.get(&id).is_none();
        // The event may come before the response to the action, and after the channel has begun and ended.
        let Some(job) = self.jobs.get_mut(&invoke_id).filter(|job| job.awaits(&Goal::Begun(id.clone()))) else {
            return;
        };
        let is_made_again = job.busy_after.is_some_and(|earlier| number <= earlier);
        if !is_missing || is_made_again {
            return;
        }
        // It may also overtake all events of the channel. Only they show a busy phone: for PJSIP, `Reason` is 0.
        if job.survives_busy(&id) {
            job.has_failed_call = true;
        } else {
            self.fail(invoke_id, Failure::calling_device_out_of_service().into(), now, outputs);
        }
    }

    pub(super) fn jobs_overdue(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        let is_due = |job: &Job| job.until.is_some_and(|until| until <= now);
        let due: Vec<InvokeId> =
            self.jobs.iter().filter(|(_, job)| is_due(job)).map(|(invoke_id, _)| *invoke_id).collect();
        for invoke_id in due {
            let Some(job) = self.jobs.get_mut(&invoke_id) else { continue };
            if !job.open.is_empty() {
                self.jobs.remove(&invoke_id);
                continue;
            }
            job.until = None;
            match job.steps.pop_front() {
                Some(Step::AwaitPhone(_, fallback)) => self.fall_back(invoke_id, fallback, now, outputs),
                Some(Step::Until(Goal::Begun(_))) if job.has_failed_call => {
                    self.fail(invoke_id, Failure::calling_device_out_of_service().into(), now, outputs);
                }
                Some(Step::Until(goal)) => self.fail(invoke_id, goal.refusal(&self.channels, true), now, outputs),
                _ => self.advance(invoke_id, now, outputs),
            }
        }
    }

    fn fall_back(&mut self, invoke_id: InvokeId, fallback: Fallback, now: Timestamp, outputs: &mut Vec<Output>) {
        match (fallback, self.jobs.get_mut(&invoke_id)) {
            (Ok(steps), Some(job)) => job.insert(steps),
            (Err(refusal), _) => self.fail(invoke_id, refusal, now, outputs),
            (Ok(_), None) => {}
        }
        self.advance(invoke_id, now, outputs);
    }

    /// Refuses the service, after undoing the steps that it has taken.
    fn fail(&mut self, invoke_id: InvokeId, refusal: Refusal, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(job) = self.jobs.get_mut(&invoke_id) else { return };
        outputs.extend(refusal.advice.map(Output::Advise));
        if job.failure.is_none() && job.has_steps_to_undo() {
            return job.undo(refusal.failure, now);
        }
        let failure = job.failure.take().unwrap_or(refusal.failure);
        job.finish = Some(Finish::Is(Outcome::Failed(failure)));
        self.finish(invoke_id, now, outputs);
    }

    /// The service has timed out. The last action that was sent may still take effect.
    pub(super) fn give_up(&mut self, invoke_id: InvokeId, now: Timestamp) {
        match self.jobs.get_mut(&invoke_id) {
            Some(job) if job.has_steps_to_undo() => {
                job.is_abandoned = true;
                job.undo(Failure::device_out_of_service(), now);
            }
            _ => drop(self.jobs.remove(&invoke_id)),
        }
    }

    fn finish(&mut self, invoke_id: InvokeId, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(Job { service, occasion, finish: Some(finish), is_abandoned: false, .. }) =
            self.jobs.remove(&invoke_id)
        else {
            return;
        };
        if let Some(changes) = &mut self.setting_changes {
            changes.finished(&service, &occasion, &finish);
        }
        if matches!(occasion, MonitorReason::Baseline | MonitorReason::Code) {
            return;
        }
        let device = device_of(&service);
        let mut answer = |outcome| outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
        match finish {
            Finish::Is(outcome) => answer(outcome),
            Finish::Monitor(endpoint) => {
                let is_unavailable = endpoint.is_unavailable;
                let xref = self.monitors.start(device, endpoint, &self.channels, now);
                answer(Outcome::MonitorStart { xref: xref.clone(), existing_calls: None });
                let first = self.monitors.first_event(device);
                outputs.extend(first.map(|body| Output::Received(Received::Event(Event { xref, body }))));
                if is_unavailable {
                    outputs.extend(self.request_first_check(device, now));
                }
            }
            Finish::ForUser(extension, outcome) => {
                if let Outcome::GetForwarding { list } = &outcome {
                    self.monitors.note_targets(device, list);
                }
                answer(outcome);
                self.monitors.set_extension(device, extension);
            }
            Finish::Forwarded { extension, forwarding_type, to } => {
                answer(Outcome::SetForwarding);
                self.monitors.set_extension(device, extension);
                self.monitors.forwards(device, &forwarding_type, &to, outputs);
            }
        }
    }
}

/// The value in a response, or the message of a refusal. `None`: the value follows as an event.
pub fn value_of(block: &Block) -> Option<Result<&str, &str>> {
    let message = block.get("Message");
    match block.get("Response") {
        "Success" if block.get("EventList") == "start" => None,
        // A key that is missing in the database is an empty value.
        "Error" if !message.starts_with("Database entry") => Some(Err(message)),
        _ => Some(Ok(["Value", "Val", "NewMessages"].map(|key| block.get(key)).into_iter().max().unwrap_or_default())),
    }
}
