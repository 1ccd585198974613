//! The state of the PBX: the call model, links, connections, sessions and monitors. One lock protects it, and
//! nothing waits while holding that lock.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cti::csta::frame;
use lyncpin_protocol::csta::{Event, EventBody, Payload, encode};
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;

use super::habits::Habits;
use super::history::{History, Occurrence, SessionChange};
use super::model::{Applied, Due, Model};
use super::options::{PbxOptions, Sessions};
use super::reporting::Reporting;
use super::serve::Waiting;
use super::server::{Faults, RequestLimit};
use super::session::{Dialect, Session};

/// A frame to send. A fault may delay it until `not_before`.
#[derive(Debug)]
pub struct Outgoing {
    pub bytes: Vec<u8>,
    pub not_before: Option<Instant>,
}

/// Whether a flow may continue. Its tasks watch this value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlowState {
    Open,
    /// Close as soon as the link is not frozen, because a frozen process closes nothing.
    Closing,
    /// Close at once.
    Killed,
}

/// The PBX's end of one TCP connection.
pub struct FlowEnd {
    pub link: usize,
    pub peer: SocketAddr,
    pub outbox: mpsc::Sender<Outgoing>,
    pub flow_state: watch::Sender<FlowState>,
    pub session: Option<u64>,
    /// Invoke ids of our own requests.
    pub next_invoke: u16,
}

/// One listening address.
pub struct Link {
    pub name: String,
    pub faults: Faults,
    pub is_frozen: watch::Sender<bool>,
    pub refuses: watch::Sender<bool>,
}

/// A monitor on a device.
#[derive(Debug)]
pub struct Monitor {
    pub session: u64,
    pub xref: Arc<str>,
}

/// Counters of the PBX.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stats {
    pub services: u64,
    pub answers: u64,
    pub events: u64,
    /// Events of monitors whose session had no connection at the time.
    pub events_lost: u64,
    pub flows: usize,
    pub flows_overflowed: u64,
    pub flows_malformed: u64,
    pub sessions: usize,
    pub monitors: usize,
    pub calls: usize,
    pub devices: usize,
    pub timers: usize,
}

/// The work that is due when a timer expires.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    Model(Due),
    Expire(u64),
    CleanUp(u64),
    FrontDesk,
    /// The oldest waiting request is served.
    Request,
}

/// Everything that the simulated PBX keeps under its lock.
pub struct Switch {
    pub(super) options: PbxOptions,
    pub(super) habits: Habits,
    /// `None`: the monitors get the events of the model unchanged.
    pub(super) reporting: Option<Reporting>,
    pub(super) limit: RequestLimit,
    /// The requests that the limit delays, oldest first. Each has a timer.
    pub(super) waiting: VecDeque<Waiting>,
    pub(super) model: Model,
    pub(super) links: Vec<Link>,
    pub(super) flows: HashMap<u64, FlowEnd>,
    pub(super) sessions: BTreeMap<u64, Session>,
    pub(super) monitors: HashMap<Arc<str>, Vec<Monitor>>,
    pub(super) history: History,
    pub(super) stats: Stats,
    pub(super) next_id: u64,
    pub(super) next_xref: u64,
    /// Counts the changes of calls and devices.
    pub(super) changes: watch::Sender<u64>,
    timers: BinaryHeap<Reverse<(Instant, u64, Task)>>,
    timers_purged_above: usize,
    started: Instant,
    wake: Arc<Notify>,
}

/// Obsolete timers are removed when there are more than this, and twice as many as after the last removal.
const TIMERS_PURGED_ABOVE: usize = 4_096;

impl Switch {
    /// `wake` is notified whenever the next timer has moved closer.
    pub fn new(options: PbxOptions, model: Model, links: Vec<Link>, wake: Arc<Notify>) -> Self {
        Self {
            history: History::new(options.history_entries_max),
            options,
            habits: Habits::default(),
            reporting: None,
            limit: RequestLimit::default(),
            waiting: VecDeque::new(),
            model,
            links,
            flows: HashMap::new(),
            sessions: BTreeMap::new(),
            monitors: HashMap::new(),
            stats: Stats::default(),
            next_id: 1,
            next_xref: 0,
            changes: watch::Sender::new(0),
            timers: BinaryHeap::new(),
            timers_purged_above: TIMERS_PURGED_ABOVE,
            started: Instant::now(),
            wake,
        }
    }

    pub fn stats(&self) -> Stats {
        Stats {
            flows: self.flows.len(),
            sessions: self.sessions.len(),
            calls: self.model.calls_count(),
            devices: self.model.devices_count(),
            timers: self.timers.len(),
            ..self.stats.clone()
        }
    }

    pub(super) fn record(&mut self, occurrence: Occurrence) {
        let ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.history.add(ms, occurrence);
    }

    /// Adds a new connection on a link; `None` if there are `connections_max` already.
    pub fn connected(
        &mut self,
        link: usize,
        peer: SocketAddr,
        outbox: mpsc::Sender<Outgoing>,
        flow_state: watch::Sender<FlowState>,
    ) -> Option<u64> {
        if self.flows.len() >= self.habits.connections_max.unwrap_or(self.options.connections_max) {
            return None;
        }
        let id = self.new_id();
        self.flows.insert(id, FlowEnd { link, peer, outbox, flow_state, session: None, next_invoke: 1 });
        if self.options.sessions == Sessions::None {
            self.serve_without_login(id, link);
        }
        Some(id)
    }

    pub(super) fn new_id(&mut self) -> u64 {
        let id = self.next_id;
        self.next_id += 1;
        id
    }

    /// Removes a connection that is closed or must be closed.
    pub fn close(&mut self, flow: u64, flow_state: FlowState) {
        let Some(end) = self.flows.remove(&flow) else { return };
        end.flow_state.send_replace(flow_state);
        if let Some(session) = end.session {
            self.lose_session(session, end.peer);
        }
    }

    /// Closes a connection after malformed bytes.
    pub fn malformed(&mut self, flow: u64) {
        self.stats.flows_malformed += 1;
        self.close(flow, FlowState::Closing);
    }

    pub(super) fn flows_of(&self, link: usize) -> Vec<u64> {
        let mut flows: Vec<u64> = self.flows.iter().filter(|(_, end)| end.link == link).map(|(id, _)| *id).collect();
        flows.sort_unstable();
        flows
    }

    /// Queues a frame. If the flow's queue is full, the flow is closed.
    pub(super) fn send(&mut self, flow: u64, invoke: u16, body: &[u8], not_before: Option<Instant>) {
        let Some(end) = self.flows.get(&flow) else { return };
        // Only a snapshot of hundreds of calls at one device could be too long. It is dropped, so the request
        // times out.
        let Ok(bytes) = frame::encode(invoke, body) else { return };
        if end.outbox.try_send(Outgoing { bytes, not_before }).is_err() {
            self.stats.flows_overflowed += 1;
            self.close(flow, FlowState::Closing);
        }
    }

    /// Sends an answer, subject to the link's faults. Returns whether it was sent.
    pub(super) fn answer(&mut self, flow: u64, invoke: u16, body: &[u8]) -> bool {
        let Some(end) = self.flows.get(&flow) else { return false };
        let faults = &mut self.links[end.link].faults;
        let copies = faults.copies_of_next_answer();
        let not_before = faults.answer_delay().map(|delay| Instant::now() + delay);
        for _ in 0..copies {
            self.stats.answers += 1;
            self.send(flow, invoke, body, not_before);
        }
        copies > 0
    }

    /// Sends events to the monitors and sets timers. The answer must have been queued before.
    pub(super) fn execute(&mut self, applied: Applied) {
        for later in applied.later {
            self.set_timer(Duration::from_millis(later.after_ms), Task::Model(later.due));
        }
        if !applied.events.is_empty() {
            self.changes.send_modify(|count| *count += 1);
        }
        let events = match &mut self.reporting {
            Some(reporting) => reporting.vary(&self.model, applied.events),
            None => applied.events,
        };
        let mut not_before: Option<Instant> = None;
        for (device, body) in events {
            if let Some(reporting) = &mut self.reporting {
                not_before = Some(not_before.unwrap_or_else(Instant::now) + reporting.pause());
            }
            if self.options.history_has_events {
                self.record(Occurrence::Event { device: device.to_string(), event: body.clone() });
            }
            self.emit(&device, body, not_before);
        }
    }

    fn emit(&mut self, device: &str, body: EventBody, not_before: Option<Instant>) {
        let Some(monitors) = self.monitors.get(device) else { return };
        let mut ready = Vec::with_capacity(monitors.len());
        for monitor in monitors {
            let Some(session) = self.sessions.get(&monitor.session) else { continue };
            // Only a server without phones reports them as out of service, and it reports nothing else.
            let lacks_phones = self.habits.links_without_phones.contains(&self.links[session.link].name);
            if lacks_phones != matches!(body, EventBody::OutOfService { .. }) {
                continue;
            }
            let Some(flow) = session.flow else {
                self.stats.events_lost += 1;
                continue;
            };
            let mut event = Event { xref: monitor.xref.to_string(), body: body.clone() };
            if self.habits.names_trunks {
                self.model.name_trunks_in_event(&mut event.body);
            }
            if let Dialect::Dmcc { switch, .. } = &session.dialect {
                event.for_each_connection_mut(|connection| self.rename(&mut connection.device, switch));
                event.for_each_device_mut(|device| self.rename_device(device, switch));
            }
            ready.push((flow, self.habits.written(encode(&Payload::Event(event), &session.namespace))));
        }
        for (flow, body) in ready {
            self.stats.events += 1;
            self.send(flow, frame::EVENT_ID, &body, not_before);
        }
    }

    /// Replaces the name of one of our devices by its opaque DMCC id.
    pub(super) fn rename(&self, name: &mut String, switch: &str) {
        if self.model.device_named(name).is_some_and(|device| *device.name == **name) {
            name.push(':');
            name.push_str(switch);
            name.push_str("::0");
        }
    }

    pub(super) fn set_timer(&mut self, after: Duration, task: Task) {
        let at = Instant::now() + after;
        if self.timers.len() >= self.timers_purged_above {
            let model = &self.model;
            self.timers.retain(|Reverse((_, _, task))| match task {
                Task::Model(due) => model.is_still_due(due),
                Task::Expire(_) | Task::CleanUp(_) | Task::FrontDesk | Task::Request => true,
            });
            self.timers_purged_above = (self.timers.len() * 2).max(TIMERS_PURGED_ABOVE);
        }
        let is_next = self.timers.peek().is_none_or(|Reverse((next, ..))| at < *next);
        let id = self.new_id();
        self.timers.push(Reverse((at, id, task)));
        if is_next {
            self.wake.notify_one();
        }
    }

    /// Runs the timers that are due, and returns the time of the next one.
    pub fn run_timers(&mut self) -> Option<Instant> {
        let now = Instant::now();
        loop {
            let Reverse((at, ..)) = self.timers.peek()?;
            if *at > now {
                return Some(*at);
            }
            let Reverse((_, _, task)) = self.timers.pop()?;
            match task {
                Task::Model(due) if self.model.is_still_due(&due) => {
                    self.record(Occurrence::Timer { description: format!("{due:?}") });
                    let applied = self.model.due(&due);
                    self.execute(applied);
                }
                Task::Model(_) => {}
                Task::Expire(session) => self.expire(session, now),
                Task::CleanUp(session) => self.clean_up(session, now),
                Task::FrontDesk => self.report_front_desk(),
                Task::Request => self.handle_oldest(),
            }
        }
    }

    pub(super) fn record_change(&mut self, session: u64, peer: Option<SocketAddr>, change: SessionChange) {
        let Some(session) = self.sessions.get(&session) else { return };
        let occurrence = Occurrence::Session {
            link: self.links[session.link].name.clone(),
            peer,
            application: session.application.clone(),
            session: session.name.clone(),
            change,
        };
        self.record(occurrence);
    }
}
