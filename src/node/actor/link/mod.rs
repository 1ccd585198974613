//! The actor of one CTI link: runs its connection and serves its sessions. It decides nothing by itself.
//!
//! [`lyncpin_core::link`] decides what the link does, `phones` which
//! request comes next, `pace` when it is sent, and a [`Driver`] encodes and decodes the bytes.
//! Start the actor on an arbiter or in a local set.
//! Sessions bind to it with [`Bind`](crate::actor::messages::Bind). After a restart it has no sessions: its
//! owner must make them bind again.

pub mod connection;
mod faults;
mod handlers;
mod legs;
mod long_calls;
mod outputs;
mod pace;
mod password;
pub mod phone_probe;
mod phones;
pub mod query;
mod registration;
mod services;
mod sessions;
mod setting_copies;
#[cfg(test)]
mod tests;
mod timers;
mod whole_calls;

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use actix::prelude::*;
use lyncpin_cluster::runtime::check_in_simulation;
use lyncpin_config::{Cti, Secret};
use lyncpin_core::alert::Alert;
use lyncpin_core::link::{DownReason, Effect, Input, InvokeId, Link, LinkRequest, LinkState, LinkTiming};
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::Party;
use lyncpin_cti::centre::CentreReport;
use lyncpin_cti::recording::Kind;
use lyncpin_cti::{Connector, Driver, LinkFailed};
use lyncpin_protocol::csta::Event;
use lyncpin_protocol::id::{SessionId, Timestamp};
use tokio::sync::watch;

use self::connection::Connection;
use self::faults::Faults;
use self::legs::Legs;
use self::long_calls::LongCalls;
use self::outputs::{OnCalls, OnPhones};
use self::pace::Pace;
use self::phones::Phones;
use self::services::{OnSent, Pending};
use self::sessions::{OnPresence, Sessions};
use self::setting_copies::{OnSettingChange, OpenCopy};
use crate::actor::messages::FromLink;
use crate::actor::node::gates::QueuedCommands;
use crate::actor::node::links::LinkEntry;
use crate::actor::node::recent_callers::ringing_caller;
use crate::clock::Clock;
use crate::trace::Tap;

/// Messages that the link's mailbox holds. A service that it refuses counts as not sent.
const MAILBOX_MAX: usize = 4_096;
/// Delay before a full session mailbox is tried again.
const FLUSH_MS: u64 = 20;

/// The actor of one link.
pub struct LinkActor {
    config: Cti,
    connector: Arc<dyn Connector>,
    driver: Box<dyn Driver>,
    /// The password in use. `None`: the link does not read it again.
    password: Option<Secret>,
    machine: Link,
    clock: Clock,
    /// The state of the random generator for back-offs.
    chance: u64,
    connection: Option<Connection>,
    sessions: Sessions,
    phones: Phones,
    /// The link has been up since the table was last interrupted.
    has_served: bool,
    pace: Pace,
    unmonitored_phones: Arc<AtomicUsize>,
    long_calls: LongCalls,
    /// The requests that have no result yet.
    pending: BTreeMap<InvokeId, Pending>,
    /// Those of them that copy a setting from another server.
    copies: BTreeMap<InvokeId, OpenCopy>,
    last_invoke_id: u64,
    /// MonitorStarts that have timed out, oldest first. The phone system may still grant them.
    late_monitors: VecDeque<InvokeId>,
    /// The sessions whose mailboxes were full. Their messages are tried again after [`FLUSH_MS`].
    stuck: BTreeSet<SessionId>,
    flush_armed: bool,
    wake: Option<(Timestamp, SpawnHandle)>,
    state: watch::Sender<LinkState>,
    stray_events: u64,
    missed_events: u64,
    times_up: Arc<AtomicU64>,
    tap: Arc<Tap>,
    /// While the link is recorded: when to ask the Cisco connector for its library's events again.
    library_due: Timestamp,
    may_act: Arc<dyn Fn() -> bool + Send + Sync>,
    queued: QueuedCommands,
    /// Texts of decoding errors, each logged once.
    unreadable: HashSet<Box<str>>,
    last_unreadable: Option<Box<str>>,
    on_unreadable: Arc<dyn Fn() + Send + Sync>,
    on_centre: Arc<dyn Fn(CentreReport) + Send + Sync>,
    faults: Faults,
    on_faults: Box<dyn Fn(Vec<Alert>) + Send>,
    on_phones: OnPhones,
    /// Called if a monitored phone begins to ring for this caller.
    on_caller: Box<dyn Fn(Party<'_>) + Send>,
    on_calls: OnCalls,
    /// Called with the time of the server's last answer, if the link goes down.
    on_loss: Box<dyn Fn(Timestamp) + Send>,
    received_at: Timestamp,
    /// `None`: the site records no calls, or the driver reports whole ones.
    legs: Option<Legs>,
    on_sent: OnSent,
    on_setting_change: OnSettingChange,
    on_status_ids: Box<dyn Fn(Vec<String>) + Send>,
    /// Called if the calls of a session that does not run here have changed.
    wake_session: Box<dyn Fn(&SessionId) + Send>,
    on_presence: OnPresence,
    /// Called if the phone system refuses a monitor because of a limit.
    on_monitor_limit: Box<dyn Fn() + Send>,
    /// Advice for the phone system's administrator. The link works without it.
    advice: Option<&'static str>,
    /// The link's entry in the registry, if its sessions could move to another node or link.
    entry: Option<Arc<LinkEntry>>,
}

impl LinkActor {
    pub fn new(config: Cti, driver: Box<dyn Driver>, connector: Arc<dyn Connector>) -> Self {
        Self {
            machine: Link::new(LinkTiming::of(&config)),
            phones: Phones::new(&config),
            has_served: false,
            pace: Pace::new(&config),
            unmonitored_phones: Arc::default(),
            config,
            connector,
            driver,
            password: None,
            clock: Clock::start(),
            chance: seed(),
            connection: None,
            sessions: Sessions::default(),
            long_calls: LongCalls::default(),
            pending: BTreeMap::new(),
            copies: BTreeMap::new(),
            last_invoke_id: 0,
            late_monitors: VecDeque::new(),
            stuck: BTreeSet::new(),
            flush_armed: false,
            wake: None,
            state: watch::Sender::new(LinkState::Down),
            stray_events: 0,
            missed_events: 0,
            times_up: Arc::default(),
            tap: Arc::new(Tap::new(0, None)),
            library_due: Timestamp::default(),
            may_act: Arc::new(|| true),
            queued: QueuedCommands::default(),
            unreadable: HashSet::new(),
            last_unreadable: None,
            on_unreadable: Arc::new(|| {}),
            on_centre: Arc::new(|_| {}),
            faults: Faults::default(),
            on_caller: Box::new(|_| {}),
            on_faults: Box::new(drop),
            on_calls: Box::new(|_, _| {}),
            on_loss: Box::new(drop),
            received_at: Timestamp::default(),
            legs: None,
            on_phones: Arc::new(|_, _| {}),
            on_sent: Box::new(|_, _| {}),
            on_setting_change: Box::new(drop),
            on_status_ids: Box::new(drop),
            wake_session: Box::new(|_| {}),
            on_presence: Box::new(|_, _| {}),
            on_monitor_limit: Box::new(|| {}),
            advice: None,
            entry: None,
        }
    }

    /// Checked before each service of a session is sent. While the service waited here, or the process was
    /// frozen, another node may have taken the session over.
    #[cfg(test)]
    pub(crate) fn while_it_may(self, may_act: Arc<dyn Fn() -> bool + Send + Sync>) -> Self {
        Self { may_act, ..self }
    }

    /// Lets the gate of its streams check the lease again, when the bytes leave.
    pub fn reporting(self, queued: QueuedCommands) -> Self {
        Self { queued, ..self }
    }

    /// The state and its changes. Call this before the actor starts. A closed watch means that the actor has
    /// ended.
    pub(crate) fn watch_state(&self) -> watch::Receiver<LinkState> {
        self.state.subscribe()
    }

    fn step(&mut self, input: Input, ctx: &mut Context<Self>) {
        self.decide(input, ctx);
        self.after_step(ctx);
    }

    /// Like `step`, but the caller must call `after_step` at the end.
    fn decide(&mut self, input: Input, ctx: &mut Context<Self>) {
        let mut todo = VecDeque::from([input]);
        while let Some(input) = todo.pop_front() {
            let now = self.clock.now();
            let jitter = self.jitter();
            let effects = self.machine.step(input, now, jitter);
            check_in_simulation("link", &self.config.name, || self.machine.check_invariants());
            for effect in effects {
                todo.extend(self.execute(effect, now, ctx));
            }
        }
    }

    /// Executes an effect. Returns the inputs that result for the machine.
    fn execute(&mut self, effect: Effect, now: Timestamp, ctx: &mut Context<Self>) -> Vec<Input> {
        match effect {
            Effect::Connect { generation } => {
                tracing::debug!(link = %self.config.name, generation, "connecting");
                self.renew_password();
                let connecting = self.connector.connect(&self.config.address);
                self.connection = Some(Connection::open(generation, connecting, ctx.address().downgrade()));
            }
            Effect::Disconnect { generation } => {
                if self.connection.as_ref().is_some_and(|connection| connection.generation == generation) {
                    self.connection = None;
                }
            }
            Effect::LinkRequest(request) => {
                if request == LinkRequest::Login {
                    self.driver.connected();
                    self.tap.wire(&self.config.name, Kind::Connected, &[]);
                    self.library_due = now;
                }
                return self.send_own(request, now);
            }
            Effect::Send { invoke_id } => return self.send(invoke_id, now),
            Effect::Complete { invoke_id, result } => self.complete(invoke_id, result, now),
            Effect::Report(event) => self.report(event, now),
            Effect::Up { generation, resumed } => self.come_up(generation, resumed),
            Effect::EventsLost => {
                self.phones.lose_events(now);
                self.notify_all();
            }
            Effect::Waiting { reason: error } => {
                tracing::warn!(link = %self.config.name, trouble = %error, "logged in, but the link cannot serve yet");
            }
            Effect::Down { reason: error } => {
                self.go_down(&error);
                self.begin_rest(ctx);
            }
        }
        Vec::new()
    }

    /// If a request cannot be written, no answer follows. The machine's deadlines handle that.
    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Vec<Input> {
        if !self.can_write() {
            return Vec::new();
        }
        match self.driver.send_own(request, now) {
            Ok(outputs) => self.handle_outputs(outputs),
            Err(error) => {
                tracing::warn!(link = %self.config.name, say = ?request, unsayable = %error, "request of the link not sent");
                Vec::new()
            }
        }
    }

    fn report(&mut self, event: Event, now: Timestamp) {
        let is_stray = !self.phones.report(&event, now);
        self.stray_events += u64::from(is_stray);
        if let Some(caller) = ringing_caller(&event.body) {
            (self.on_caller)(Party::parse(caller, Origin::Caller));
        }
        self.execute_notices();
        if let Some(legs) = &mut self.legs {
            legs.event(event, &self.phones, now);
        }
    }

    fn come_up(&mut self, generation: u64, resumed: bool) {
        tracing::info!(link = %self.config.name, generation, resumed, sessions = self.sessions.len(), "link up");
        self.times_up.fetch_add(1, Ordering::Relaxed);
        self.has_served = true;
        self.pace.restart();
        self.notify_all();
    }

    /// At a contact centre, a monitor logs the user on to a station that another node may still use.
    fn may_follow_unasked(&self) -> bool {
        !self.config.address.system.facts().is_contact_centre
    }

    fn go_down(&mut self, failure: &DownReason) {
        match failure {
            DownReason::Drained => tracing::info!(link = %self.config.name, "link drained"),
            DownReason::LoginRefused(refusal) => {
                tracing::error!(link = %self.config.name, trouble = %failure, "link down: {}", refusal.remedy());
            }
            // Such a link tries several times a second, and its loss is in the log already.
            _ if self.entry.as_ref().is_some_and(|entry| entry.is_separate_server() && entry.is_given_up()) => {}
            _ => tracing::warn!(link = %self.config.name, trouble = %failure, "link down"),
        }

        self.end_stop_fault();

        // If the link has not been up since the last interruption, the table and the sessions have nothing to lose.
        if !std::mem::take(&mut self.has_served) {
            return;
        }
        let now = self.clock.now();
        // The machine of a crashed server closes the connection at once, however long the link has been idle.
        let has_closed = matches!(failure, DownReason::ClosedByPbx | DownReason::Broken(ErrorKind::ConnectionReset));
        (self.on_loss)(if has_closed { now } else { self.received_at });
        for invoke_id in std::mem::take(&mut self.late_monitors) {
            self.driver.abandon(invoke_id, now);
        }
        self.phones.interrupt(now);
        self.execute_notices();
        self.notify_down(now);
    }

    fn arrived(&mut self, generation: u64, bytes: &[u8], ctx: &mut Context<Self>) {
        if !self.machine.is_current(generation) {
            return;
        }
        self.record_received(bytes);
        self.received_at = self.clock.now();
        let outputs = self.driver.received(bytes, self.received_at);
        self.driven(outputs, ctx);
        self.after_step(ctx);
    }
}

fn seed() -> u64 {
    crate::runtime::random().unwrap_or(0).max(1)
}

impl Actor for LinkActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_MAX);
        // Removes those of the link's former actor, whose settings may have differed.
        self.publish_faults();
        self.step(Input::Start, ctx);
    }

    /// Settles all pending services, so that no session waits for an answer.
    fn stopped(&mut self, _: &mut Self::Context) {
        self.connection = None;
        for (_, pending) in std::mem::take(&mut self.pending) {
            if let (Some(session), Some(request_id)) = (pending.session, pending.request_id) {
                let result = Err(if pending.service.is_some() { LinkFailed::NotSent } else { LinkFailed::Lost });
                self.deliver(&session, FromLink::Completed { request_id, result });
            }
        }
        self.go_down(&DownReason::Drained);
    }
}
