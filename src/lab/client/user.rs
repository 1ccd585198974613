//! One user: signs in, sends services, receives events, signs out.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_protocol::csta::{self, Failure, Features, MonitorObject, Outcome, Payload, Service};
use lyncpin_protocol::sip::{Message, StartLine};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::call_view::{self, CallView};
use super::core::{Completion, Core, Ready};
use super::dialog::Dialog;
use super::front_end::{FlowId, Shared};
use super::history::{EntryKind, Operation, OperationResult};
use super::services::{Reply, Unanswered};
use super::{Direction, EventAnswer, RefreshMethod, UserOptions, Violation};

/// A handle; clones share the user.
#[derive(Clone)]
pub struct RccUser {
    pub(super) state: Arc<UserState>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignInError {
    #[error("INVITE: {0}")]
    Invite(Unanswered),
    /// The dialog exists, but without a monitor. Real clients try again at the next refresh.
    #[error("system status is {system_status}, not normal")]
    NotNormal { system_status: String },
    #[error("{service}: {why}")]
    Service { service: &'static str, why: Unanswered },
    #[error("{service}: the switch refused: {failure:?}")]
    Refused { service: &'static str, failure: Failure },
}

#[derive(Clone, Debug, PartialEq)]
pub struct SignedIn {
    /// From the INVITE to the last of the three answers.
    pub took: Duration,
    pub features: Features,
    pub xref: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refreshed {
    pub took: Duration,
    /// Only in the answer to a re-INVITE.
    pub system_status: Option<String>,
}

struct Exchange {
    message: Message,
    outcome: Option<Outcome>,
    took: Duration,
    cseq: u32,
}

impl RccUser {
    pub(super) fn new(state: Arc<UserState>) -> Self {
        Self { state }
    }

    /// INVITE with RequestSystemStatus, ACK, then GetCSTAFeatures and MonitorStart without waiting in between. A second
    /// sign-in begins a new dialog.
    pub async fn sign_in(&self) -> Result<SignedIn, SignInError> {
        let started = Instant::now();
        let line = self.begin();
        let status = Service::RequestSystemStatus { line: Some(line.clone()) };
        let invite = self.exchange("INVITE", Some(status)).await.map_err(SignInError::Invite)?;
        match invite.outcome {
            Some(Outcome::RequestSystemStatus { system_status }) if system_status.eq_ignore_ascii_case("normal") => {}
            Some(Outcome::RequestSystemStatus { system_status }) => {
                return Err(SignInError::NotNormal { system_status });
            }
            Some(Outcome::Failed(failure)) => {
                return Err(SignInError::Refused { service: "RequestSystemStatus", failure });
            }
            _ => return Err(SignInError::Invite(Unanswered::BadBody)),
        }
        let monitor = Service::MonitorStart { object: MonitorObject::Device(line.clone()), line: None };
        let (features, monitor) =
            tokio::join!(self.invoke(Service::GetCstaFeatures { line: Some(line) }), self.invoke(monitor));
        let finish = |service, reply: Result<Reply, Unanswered>| match reply {
            Ok(Reply { outcome: Outcome::Failed(failure), .. }) => Err(SignInError::Refused { service, failure }),
            Ok(reply) => Ok(reply.outcome),
            Err(error) => Err(SignInError::Service { service, why: error }),
        };
        let features = finish("GetCSTAFeatures", features)?;
        let monitor = finish("MonitorStart", monitor)?;
        let (Outcome::GetCstaFeatures { features }, Outcome::MonitorStart { xref, .. }) = (features, monitor) else {
            return Err(SignInError::Service { service: "MonitorStart", why: Unanswered::BadBody });
        };
        Ok(SignedIn { took: started.elapsed(), features, xref })
    }

    /// Starts a new dialog, unless the present one is unused. Returns the line.
    fn begin(&self) -> String {
        let mut core = self.state.core();
        if core.has_begun() {
            let shared = &self.state.front_end;
            let route = core.options.record_route.clone().unwrap_or_else(|| shared.options.record_route.clone());
            let new = Dialog::new(&core.options, route, &shared.ids);
            shared.forget(&core.dialog.call_id);
            shared.register_user(new.call_id.clone(), &self.state);
            core.restart(new);
        }
        core.options.line.clone()
    }

    /// Refreshes the session as the product does: re-INVITE with RequestSystemStatus, or UPDATE.
    pub async fn refresh(&self) -> Result<Refreshed, Unanswered> {
        let (method, line) = {
            let core = self.state.core();
            (core.options.product.refresh_method(), core.options.line.clone())
        };
        let exchange = match method {
            RefreshMethod::Update => self.exchange("UPDATE", None).await?,
            RefreshMethod::ReInvite => {
                self.exchange("INVITE", Some(Service::RequestSystemStatus { line: Some(line) })).await?
            }
        };
        let system_status = match exchange.outcome {
            Some(Outcome::RequestSystemStatus { system_status }) => Some(system_status),
            _ => None,
        };
        Ok(Refreshed { took: exchange.took, system_status })
    }

    /// Repairs the dialog's route set, as Lync does after 430: UPDATE with a fresh Record-Route (MS-SIPRE 3.7.5).
    pub async fn update_route(&self, record_route: Arc<[String]>) -> Result<Refreshed, Unanswered> {
        self.state.core().dialog.next_record_route = Some(record_route);
        let result = self.exchange("UPDATE", None).await;
        if result.is_err() {
            self.state.core().dialog.next_record_route = None;
        }
        Ok(Refreshed { took: result?.took, system_status: None })
    }

    /// How long until this product refreshes: its own period, or a minute before the session ends if that is sooner.
    /// `None` while there is no dialog.
    pub fn refresh_in(&self) -> Option<Duration> {
        let core = self.state.core();
        let at = core.refreshed_at.filter(|_| !core.is_over)?;
        let default_s = core.options.product.refresh_s();
        let session = core.dialog.session_expires_s.map_or(default_s, |s| s.saturating_sub(60).max(s / 2));
        Some((at + Duration::from_secs(default_s.min(session).into())).saturating_duration_since(Instant::now()))
    }

    /// OPTIONS inside the dialog.
    pub async fn options(&self) -> Result<Duration, Unanswered> {
        Ok(self.exchange("OPTIONS", None).await?.took)
    }

    /// MonitorStop if there is a monitor, then BYE. The dialog is over, whatever the answers.
    pub async fn sign_out(&self) -> Result<Duration, Unanswered> {
        let started = Instant::now();
        let xref = self.state.core().xref.clone();
        if let Some(xref) = xref {
            // Real clients ignore this answer, too: BYE also ends the monitor.
            let _ = self.invoke(Service::MonitorStop { xref }).await;
        }
        let bye = self.exchange("BYE", None).await;
        let mut core = self.state.core();
        core.is_over = true;
        core.xref = None;
        bye.map(|_| started.elapsed())
    }

    /// Sends any service in an INFO.
    pub async fn invoke(&self, service: Service) -> Result<Reply, Unanswered> {
        let Exchange { outcome, took, cseq, .. } = self.exchange("INFO", Some(service)).await?;
        Ok(Reply { outcome: outcome.ok_or(Unanswered::BadBody)?, took, cseq })
    }

    async fn exchange(&self, method: &'static str, service: Option<Service>) -> Result<Exchange, Unanswered> {
        let started = Instant::now();
        let result = self.transact(method, service.clone(), started).await;
        let shared = &self.state.front_end;
        shared.note(&self.state.name, || {
            let (op, target) = match &service {
                Some(service) => (service.name(), call_view::target(service)),
                None => (method, None),
            };
            let call =
                result.as_ref().ok().and_then(|e| e.outcome.clone()).and_then(|outcome| {
                    Reply { outcome, took: Duration::ZERO, cseq: 0 }.call().map(|c| c.call.clone())
                });
            EntryKind::Operation(Operation {
                op,
                target,
                cseq: result.as_ref().map_or(0, |e| e.cseq),
                start_us: shared.origin.at_us(started),
                end_us: shared.origin.at_us(Instant::now()),
                result: conclusion(&result, service.is_some()),
                call,
            })
        });
        result
    }

    async fn transact(
        &self,
        method: &'static str,
        service: Option<Service>,
        started: Instant,
    ) -> Result<Exchange, Unanswered> {
        let shared = &self.state.front_end;
        let body = service.clone().map(|s| csta::encode(&Payload::Service(s), csta::ED3)).unwrap_or_default();
        let deadline = started + self.state.core().options.answer_timeout;
        let mut sent: Option<(u32, Message)> = None;
        loop {
            let late = if sent.is_some() { Unanswered::TimedOut } else { Unanswered::NotSent };
            let preferred = self.state.core().flow;
            let Some(flow) = shared.flow_for(preferred, deadline).await else { return Err(late) };
            let room = match timeout_at(deadline, flow.queue.reserve()).await {
                Ok(Ok(room)) => room,
                Ok(Err(_)) => continue,
                Err(_) => return Err(late),
            };
            // Numbered and queued under one lock, so that CSeq order is the flow's order.
            let Ready { cseq, message, answer } = {
                let mut core = self.state.core();
                core.flow = Some(flow.id);
                let ready = match &sent {
                    None => core.open(shared, method, service.clone(), body.clone()).ok_or(Unanswered::Busy)?,
                    Some((cseq, message)) => core.reopen(*cseq, method, service.clone(), message),
                };
                core.sent_on(ready.cseq, flow.id);
                shared.tap(Direction::Out, flow.id, &ready.message);
                room.send(ready.message.to_bytes());
                ready
            };
            // The flow was lost after it was picked. Its end was reported before this request was open, so it
            // is reported again.
            if !shared.has_flow(flow.id) {
                self.state.flow_lost(flow.id);
            }
            drop(flow);
            match timeout_at(deadline, answer).await {
                Ok(Ok(Completion::Final { message, outcome, at })) => {
                    let took = at.saturating_duration_since(started);
                    return finish(*message, outcome, took, cseq, sent.is_some());
                }
                Ok(Ok(Completion::FlowLost)) if shared.options.repeats_on_flow_loss => sent = Some((cseq, message)),
                // `Err`: a new sign-in has replaced the dialog.
                Ok(Ok(Completion::FlowLost) | Err(_)) => return Err(Unanswered::FlowLost),
                Err(_) => {
                    self.state.core().give_up(cseq);
                    return Err(Unanswered::TimedOut);
                }
            }
        }
    }

    /// Waits until `inspect` returns `Some` for the view. Returns `None` after `within`.
    pub async fn until<T>(&self, within: Duration, mut inspect: impl FnMut(&CallView) -> Option<T>) -> Option<T> {
        let deadline = Instant::now() + within;
        loop {
            let changed = self.state.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            if let Some(found) = self.with_view(&mut inspect) {
                return Some(found);
            }
            timeout_at(deadline, changed).await.ok()?;
        }
    }

    pub fn view(&self) -> CallView {
        self.state.core().view.clone()
    }

    pub fn with_view<T>(&self, inspect: impl FnOnce(&CallView) -> T) -> T {
        inspect(&self.state.core().view)
    }

    /// The gateway's faults so far, oldest first, at most [`super::VIOLATIONS_MAX`].
    pub fn violations(&self) -> Vec<Violation> {
        self.state.core().violations.clone()
    }

    /// Number of violations that were not stored.
    pub fn violations_lost(&self) -> u64 {
        self.state.core().violations_lost
    }

    /// Events applied so far.
    pub fn events(&self) -> u64 {
        self.state.core().events
    }

    /// INFOs without a body so far.
    pub fn keepalives(&self) -> u64 {
        self.state.core().keepalives
    }

    pub fn name(&self) -> &str {
        &self.state.name
    }

    pub fn line(&self) -> String {
        self.state.core().options.line.clone()
    }

    pub fn call_id(&self) -> Arc<str> {
        self.state.core().dialog.call_id.clone()
    }

    /// The gateway's tag, once the dialog is established.
    pub fn remote_tag(&self) -> Option<String> {
        self.state.core().dialog.remote_tag.clone()
    }

    pub fn xref(&self) -> Option<String> {
        self.state.core().xref.clone()
    }

    /// False before sign-in, after sign-out, and after the gateway's BYE.
    pub fn is_signed_in(&self) -> bool {
        let core = self.state.core();
        !core.is_over && core.xref.is_some()
    }

    /// Continues the dialog over this connection.
    pub fn use_flow(&self, flow: FlowId) {
        self.state.core().flow = Some(flow);
    }

    /// Sets how events are answered from now on.
    pub fn answer_events(&self, answer: EventAnswer) {
        self.state.core().options.answers_events = answer;
    }
}

fn finish(
    message: Message,
    outcome: Option<Outcome>,
    took: Duration,
    cseq: u32,
    is_repeat: bool,
) -> Result<Exchange, Unanswered> {
    match &message.start {
        lyncpin_protocol::sip::StartLine::Response { status, reason } if *status >= 300 => {
            let retry_after_s = message
                .headers
                .get("Retry-After")
                .and_then(|v| v.split(|c: char| !c.is_ascii_digit()).next().and_then(|seconds| seconds.parse().ok()));
            Err(Unanswered::Sip { status: *status, reason: reason.clone(), retry_after_s, is_repeat })
        }
        _ => Ok(Exchange { message, outcome, took, cseq }),
    }
}

fn conclusion(result: &Result<Exchange, Unanswered>, has_outcome: bool) -> OperationResult {
    match result {
        Ok(Exchange { outcome: Some(Outcome::Failed(failure)), .. }) => OperationResult::Failed(format!("{failure:?}")),
        Ok(Exchange { outcome: None, message, .. }) if has_outcome => {
            OperationResult::Unknown(format!("{} without an outcome", message.status().unwrap_or_default()))
        }
        Ok(_) => OperationResult::Ok,
        Err(error) if error.is_definite() => OperationResult::Failed(error.to_string()),
        Err(error) => OperationResult::Unknown(error.to_string()),
    }
}

/// Limit of stored violations for each user. More are only counted.
pub const VIOLATIONS_MAX: usize = 64;

/// Shared by the user's handle and the flows' tasks.
pub(super) struct UserState {
    pub name: Arc<str>,
    pub front_end: Arc<Shared>,
    pub changed: Notify,
    core: Mutex<Core>,
}

/// Messages that must be sent now.
#[derive(Default)]
pub(super) struct Reaction {
    /// On the flow on which the message arrived.
    pub replies: Vec<Message>,
    /// On the next flow.
    pub sends: Vec<Message>,
}

impl Drop for UserState {
    fn drop(&mut self) {
        let call_id = self.core().dialog.call_id.clone();
        self.front_end.forget(&call_id);
    }
}

impl UserState {
    pub fn new(front_end: Arc<Shared>, options: UserOptions) -> Arc<Self> {
        let record_route = options.record_route.clone().unwrap_or_else(|| front_end.options.record_route.clone());
        let core = Core::new(options, record_route, &front_end.ids);
        let call_id = core.dialog.call_id.clone();
        let name = core.options.user.as_str().into();
        let state = Arc::new(Self { name, front_end, changed: Notify::new(), core: Mutex::new(core) });
        state.front_end.register_user(call_id, &state);
        state
    }

    /// Held only for the length of one message, never across an await.
    pub fn core(&self) -> MutexGuard<'_, Core> {
        self.core.lock()
    }

    /// Handles one message of this dialog.
    pub fn receive(&self, message: Message, flow: FlowId) -> Reaction {
        let mut reaction = Reaction::default();
        {
            let mut violations = Vec::new();
            let mut core = self.core();
            match &message.start {
                StartLine::Response { status, .. } => {
                    let status = *status;
                    core.response(self, message, status, &mut reaction, &mut violations);
                }
                StartLine::Request { .. } => core.request(self, message, flow, &mut reaction, &mut violations),
            }
            for violation in violations {
                self.report(&mut core, violation);
            }
        }
        self.changed.notify_waiters();
        reaction
    }

    pub fn report(&self, core: &mut Core, violation: Violation) {
        self.front_end.note(&self.name, || EntryKind::Violation {
            at_us: self.front_end.origin.at_us(Instant::now()),
            violation: violation.clone(),
        });
        if core.violations.len() < VIOLATIONS_MAX {
            core.violations.push(violation);
        } else {
            core.violations_lost += 1;
        }
    }

    /// The flow ended: requests sent on it will not be answered there.
    pub fn flow_lost(&self, flow: FlowId) {
        self.core().flow_lost(flow);
        self.changed.notify_waiters();
    }
}
