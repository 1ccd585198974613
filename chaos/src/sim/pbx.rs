//! The simulated PBX: the lab's call model behind links with delays. It records which node sent which service.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::link::{InvokeId, LinkRequest, Received, SystemStatus};
use lyncpin_lab::pbx::{Due, Model, ModelOptions, RequestLimit};
use lyncpin_protocol::csta::{DeviceRef, Event, EventBody, Failure, LocalState, MonitorObject, Outcome, Service};
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until};

use super::notes::Notes;
use super::plan::{DATA, SERVERS};
use super::random;
use super::run_log::{RunLog, log_line};
use crate::history::{EntryKind, PbxRequest};

/// The two ends of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Route {
    pub machine: u64,
    pub server: u64,
}

/// The sender of a service. A PBX sees only the machine's address; the incarnation is for the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    pub route: Route,
    /// The incarnation that sends.
    pub incarnation: u64,
}

/// A message from a node on a link.
pub enum ToPbx {
    Own(LinkRequest),
    /// `caller`: `None` for a service of the link itself.
    Service {
        invoke_id: InvokeId,
        service: Service,
        caller: Option<Caller>,
    },
}

/// The session that sends a service.
pub struct Caller {
    pub session: String,
    pub device: String,
}

/// The network between one machine and one server of the PBX.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Way {
    #[default]
    Open,
    /// Connections are closed and refused. Messages on their way may arrive or not.
    Refused,
    /// All packets are lost. TCP sends them again when the way opens, unless the node has closed the connection.
    Silent,
}

/// How a CTI server reports that its switch has lost all monitors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestartNotice {
    /// It reports the lost switch, and then ends each monitor, as an AES does.
    StatusFirst,
    StopsFirst,
    OnlyStatus,
    OnlyStops,
}

impl RestartNotice {
    pub(crate) const ALL: [Self; 4] = [Self::StatusFirst, Self::StopsFirst, Self::OnlyStatus, Self::OnlyStops];
}

/// How a server fails to serve its phones, while it answers all requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Defect {
    /// It ends its monitors and refuses every service, as an AES does without licences.
    NoLicences,
    /// The same with a temporary error, as a server does that has lost its switch and does not report that.
    NoSwitch,
    /// It grants monitors, but reports the phones as out of service, as a CTIManager does during an upgrade.
    OutOfService,
}

impl Defect {
    pub(crate) const ALL: [Self; 3] = [Self::NoLicences, Self::NoSwitch, Self::OutOfService];

    /// `None`: the service works.
    fn refusal(self, service: &Service) -> Option<Failure> {
        match (self, service) {
            (_, Service::MonitorStop { .. }) | (Self::OutOfService, Service::MonitorStart { .. }) => None,
            (Self::NoLicences, _) => Some(Failure::resource_limit_exceeded()),
            (Self::NoSwitch, _) => Some(Failure::resource_out_of_service()),
            (Self::OutOfService, _) => Some(Failure::device_out_of_service()),
        }
    }
}

/// A message to the task that runs the PBX.
enum Post {
    Open { origin: Origin, port: Port, opened: oneshot::Sender<Connection> },
    Send(Sent),
    Close { link: u64 },
    SetWay { route: Route, way: Way },
    SetDefect { server: u64, defect: Option<Defect> },
    Ring { device: String },
    HangUp { device: String },
    SwitchStops(RestartNotice),
    SwitchReturns,
    LimitEnds,
}

/// A node's message to the PBX, with its origin and time.
struct Sent {
    link: u64,
    origin: Origin,
    at: Instant,
    message: ToPbx,
}

/// A step that the PBX takes after a delay.
enum Scheduled {
    Arrives(Sent),
    /// It has waited for the limit of requests.
    IsServed(Sent),
    Returns {
        link: u64,
        received: Received,
    },
    Due(Due),
}

/// Clones share the PBX.
#[derive(Clone)]
pub struct Pbx {
    pub port: Port,
    state: Rc<RefCell<State>>,
}

/// The call model, with the links and monitors of all nodes.
struct State {
    model: Model,
    notes: Arc<Notes>,
    /// By cross-reference id.
    monitors: BTreeMap<String, Monitor>,
    links: BTreeMap<u64, Link>,
    ways: BTreeMap<Route, Way>,
    /// By server.
    defects: BTreeMap<u64, Defect>,
    /// Attempts to connect over a silent way.
    unanswered: Vec<oneshot::Sender<Connection>>,
    next_xref: u64,
    next_link: u64,
    limit: RequestLimit,
    /// The number of requests that wait for the limit.
    waiting: usize,
    /// While the switch restarts, all services fail.
    restart: Option<RestartNotice>,
    takes_ms: Range<u64>,
    run_log: RunLog,
}

/// A monitored device, and the link that receives its events.
struct Monitor {
    device: Arc<str>,
    link: u64,
}

/// The PBX's end of one CTI link, with the messages that a fault holds back.
struct Link {
    route: Route,
    back: mpsc::UnboundedSender<Received>,
    /// A stream keeps its order.
    last_in: Instant,
    last_out: Instant,
    /// Messages that wait while the way is silent.
    held_in: Vec<Sent>,
    held_out: Vec<Received>,
}

/// The PBX's address, which any thread may hold.
#[derive(Clone)]
pub struct Port(mpsc::UnboundedSender<Post>);

impl Port {
    /// `Err`: the connection is refused.
    pub fn open(&self, origin: Origin) -> oneshot::Receiver<Connection> {
        let (opened, opening) = oneshot::channel();
        self.post(Post::Open { origin, port: self.clone(), opened });
        opening
    }

    fn post(&self, post: Post) {
        // Err: the run is over.
        let _ = self.0.send(post);
    }
}

/// A node's end of a link. Dropping it closes the link.
pub struct Connection {
    port: Port,
    link: u64,
    origin: Origin,
    /// Ends when the PBX has closed the link.
    pub received: mpsc::UnboundedReceiver<Received>,
}

impl Connection {
    pub fn send(&self, message: ToPbx) {
        self.port.post(Post::Send(Sent { link: self.link, origin: self.origin, at: Instant::now(), message }));
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.port.post(Post::Close { link: self.link });
    }
}

impl Pbx {
    /// `first`, `count`: the extensions of its devices.
    pub fn new(
        first: &str,
        count: usize,
        takes_ms: Range<u64>,
        run_log: RunLog,
        notes: Arc<Notes>,
    ) -> (Self, impl Future<Output = ()> + use<>) {
        let options =
            ModelOptions { ring_timeout_ms: None, outside_answer_after_ms: Some(150), ..ModelOptions::default() };
        let mut model = Model::new(options);
        model.add_devices(first, count).expect("extensions are digits");
        let (post, posted) = mpsc::unbounded_channel();
        let state = Rc::new(RefCell::new(State {
            model,
            notes,
            monitors: BTreeMap::new(),
            links: BTreeMap::new(),
            ways: BTreeMap::new(),
            defects: BTreeMap::new(),
            unanswered: Vec::new(),
            next_xref: 1,
            next_link: 1,
            limit: RequestLimit::default(),
            waiting: 0,
            restart: None,
            takes_ms,
            run_log,
        }));
        (Self { port: Port(post), state: state.clone() }, work(state, posted))
    }

    pub fn set_way(&self, route: Route, way: Way) {
        self.port.post(Post::SetWay { route, way });
    }

    /// A call from outside, which rings until [`Pbx::hang_up`].
    pub fn ring(&self, device: String) {
        self.port.post(Post::Ring { device });
    }

    /// Ends all calls of a device.
    pub fn hang_up(&self, device: String) {
        self.port.post(Post::HangUp { device });
    }

    pub fn limit_requests(&self, requests_per_s: u32) {
        self.state.borrow_mut().limit.set(requests_per_s);
    }

    /// The requests that wait are served at once, so an overload does not outlast its fault.
    pub fn end_limit(&self) {
        self.port.post(Post::LimitEnds);
    }

    pub async fn restart(&self, notice: RestartNotice, lasts: Duration) {
        self.port.post(Post::SwitchStops(notice));
        sleep(lasts).await;
        self.port.post(Post::SwitchReturns);
    }

    pub async fn impair(&self, server: u64, defect: Defect, lasts: Duration) {
        self.port.post(Post::SetDefect { server, defect: Some(defect) });
        sleep(lasts).await;
        self.port.post(Post::SetDefect { server, defect: None });
    }

    /// The devices that have a monitor on an open link of this machine.
    pub fn monitored_by(&self, machine: u64) -> BTreeSet<Arc<str>> {
        let state = self.state.borrow();
        let mut devices = BTreeSet::new();
        for monitor in state.monitors.values() {
            if state.links.get(&monitor.link).is_some_and(|link| link.route.machine == machine) {
                devices.insert(monitor.device.clone());
            }
        }
        devices
    }

    pub fn stop_faults(&self) {
        for machine in DATA {
            for server in SERVERS {
                self.set_way(Route { machine, server }, Way::Open);
            }
        }
        self.state.borrow_mut().takes_ms = 1..5;
    }

    /// Calls of a device, and its own state in each.
    pub fn calls_of(&self, device: &str) -> BTreeMap<String, &'static str> {
        let calls = self.state.borrow().model.snapshot_device(device).unwrap_or_default();
        let state = |states: &[LocalState]| states.first().map_or("", |own| own.as_str());
        calls.into_iter().map(|call| (call.connection.call, state(&call.states))).collect()
    }
}

/// The steps that the PBX has yet to take.
#[derive(Default)]
struct Agenda {
    /// In order of time, then of arrival.
    steps: BTreeMap<(Instant, u64), Scheduled>,
    added: u64,
}

impl Agenda {
    fn add(&mut self, at: Instant, step: Scheduled) {
        self.added += 1;
        self.steps.insert((at, self.added), step);
    }
}

async fn work(state: Rc<RefCell<State>>, mut posted: mpsc::UnboundedReceiver<Post>) {
    let mut agenda = Agenda::default();
    loop {
        let next = agenda.steps.first_key_value().map(|((at, _), _)| *at);
        tokio::select! {
            biased;
            post = posted.recv() => match post {
                Some(post) => state.borrow_mut().take(post, &mut agenda),
                None => return,
            },
            () = async { sleep_until(next.unwrap_or_else(Instant::now)).await }, if next.is_some() => {
                if let Some((_, happens)) = agenda.steps.pop_first() {
                    state.borrow_mut().run_scheduled(happens, &mut agenda);
                }
            }
        }
    }
}

impl State {
    fn delay(&self) -> Duration {
        Duration::from_millis(random::within(self.takes_ms.clone()))
    }

    fn way(&self, route: Route) -> Way {
        self.ways.get(&route).copied().unwrap_or_default()
    }

    fn take(&mut self, post: Post, agenda: &mut Agenda) {
        match post {
            Post::Open { origin, port, opened } => match self.way(origin.route) {
                // Err: the node no longer waits, and the connection closes.
                Way::Open => drop(opened.send(self.open(origin, port))),
                Way::Refused => {}
                Way::Silent => self.unanswered.push(opened),
            },
            Post::Send(sent) => self.forward(sent, agenda),
            Post::SetDefect { server, defect } => self.set_defect(server, defect, agenda),
            Post::Ring { device } => {
                log_line!(self.run_log, "PBX   {device} rings");
                let applied = self.model.ring(&device, Some("+14165550199"));
                self.report(applied.events, agenda);
            }
            Post::HangUp { device } => {
                for call in self.model.snapshot_device(&device).unwrap_or_default() {
                    let clear = Service::ClearConnection { connection: call.connection, reason: None };
                    let applied = self.model.apply(&clear, None);
                    self.report(applied.events, agenda);
                }
            }
            Post::SwitchStops(notice) => self.stop_switch(notice, agenda),
            Post::SwitchReturns => {
                if self.restart.take() != Some(RestartNotice::OnlyStops) {
                    self.report_status(agenda);
                }
            }
            Post::LimitEnds => {
                self.limit = RequestLimit::default();
                for ((at, _), step) in std::mem::take(&mut agenda.steps) {
                    let is_waiting = matches!(step, Scheduled::IsServed(_));
                    agenda.add(if is_waiting { Instant::now() } else { at }, step);
                }
            }
            Post::Close { link } => drop(self.links.remove(&link)),
            Post::SetWay { route, way } => {
                self.ways.insert(route, way);
                match way {
                    Way::Open => self.release(route, agenda),
                    Way::Refused => self.cut(route, agenda),
                    Way::Silent => {}
                }
            }
        }
    }

    fn defect_at(&self, link: u64) -> Option<Defect> {
        self.defects.get(&self.links.get(&link)?.route.server).copied()
    }

    fn set_defect(&mut self, server: u64, defect: Option<Defect>, agenda: &mut Agenda) {
        self.defects.remove(&server);
        self.defects.extend(defect.map(|defect| (server, defect)));
        for xref in Vec::from_iter(self.monitors.keys().cloned()) {
            if self.links.get(&self.monitors[&xref].link).is_some_and(|link| link.route.server == server) {
                self.report_service(xref, agenda);
            }
        }
    }

    /// Reports to a monitor whether its server serves the phone.
    fn report_service(&mut self, xref: String, agenda: &mut Agenda) {
        let Monitor { device, link } = &self.monitors[&xref];
        let (device, link) = (DeviceRef::device(&**device), *link);
        let body = match self.defect_at(link) {
            None => EventBody::BackInService { device, cause: None },
            Some(Defect::OutOfService) => EventBody::OutOfService { device, cause: None },
            Some(Defect::NoLicences | Defect::NoSwitch) => {
                self.monitors.remove(&xref);
                EventBody::MonitorStopped
            }
        };
        self.back(link, Received::Event(Event { xref, body }), Duration::ZERO, agenda);
    }

    fn stop_switch(&mut self, notice: RestartNotice, agenda: &mut Agenda) {
        self.restart = Some(notice);
        if matches!(notice, RestartNotice::StatusFirst | RestartNotice::OnlyStatus) {
            self.report_status(agenda);
        }
        for (xref, monitor) in std::mem::take(&mut self.monitors) {
            if notice != RestartNotice::OnlyStatus {
                let stop = Received::Event(Event { xref, body: EventBody::MonitorStopped });
                self.back(monitor.link, stop, Duration::ZERO, agenda);
            }
        }
        if notice == RestartNotice::StopsFirst {
            self.report_status(agenda);
        }
    }

    fn status(&self) -> SystemStatus {
        match self.restart {
            None | Some(RestartNotice::OnlyStops) => SystemStatus::Usable,
            Some(_) => SystemStatus::SwitchLost,
        }
    }

    fn report_status(&mut self, agenda: &mut Agenda) {
        for link in Vec::from_iter(self.links.keys().copied()) {
            self.back(link, Received::StatusReport { invoke: 1, status: self.status() }, Duration::ZERO, agenda);
        }
    }

    fn open(&mut self, origin: Origin, port: Port) -> Connection {
        let (back, received) = mpsc::unbounded_channel();
        let now = Instant::now();
        let link =
            Link { route: origin.route, back, last_in: now, last_out: now, held_in: Vec::new(), held_out: Vec::new() };
        self.next_link += 1;
        self.links.insert(self.next_link, link);
        Connection { port, link: self.next_link, origin, received }
    }

    /// Only services take the PBX's time.
    fn forward(&mut self, sent: Sent, agenda: &mut Agenda) {
        let takes = if matches!(sent.message, ToPbx::Own(_)) { Duration::from_millis(1) } else { self.delay() };
        let way = self.way(sent.origin.route);
        let Some(end) = self.links.get_mut(&sent.link) else { return };
        if way == Way::Silent {
            return end.held_in.push(sent);
        }
        end.last_in = end.last_in.max(Instant::now() + takes);
        agenda.add(end.last_in, Scheduled::Arrives(sent));
    }

    fn release(&mut self, route: Route, agenda: &mut Agenda) {
        let mut held = Vec::new();
        for link in self.links.values_mut().filter(|link| link.route == route) {
            // Err: the node has just closed the link.
            for received in link.held_out.drain(..) {
                drop(link.back.send(received));
            }
            held.append(&mut link.held_in);
        }
        for sent in held {
            self.forward(sent, agenda);
        }
    }

    fn cut(&mut self, route: Route, agenda: &mut Agenda) {
        let cut: Vec<u64> = self.links.iter().filter(|(_, link)| link.route == route).map(|(id, _)| *id).collect();
        self.links.retain(|_, link| link.route != route);
        agenda.steps.retain(|_, happens| match happens {
            Scheduled::Arrives(sent) => !cut.contains(&sent.link) || random::happens(500),
            Scheduled::IsServed(_) | Scheduled::Returns { .. } | Scheduled::Due(_) => true,
        });
    }

    fn run_scheduled(&mut self, happens: Scheduled, agenda: &mut Agenda) {
        match happens {
            Scheduled::Arrives(sent) => {
                let at = self.limit.reserve(Instant::now());
                if at <= Instant::now() && self.waiting == 0 {
                    return self.answer(sent, agenda);
                }
                self.waiting += 1;
                agenda.add(at, Scheduled::IsServed(sent));
            }
            Scheduled::IsServed(sent) => {
                self.waiting -= 1;
                self.answer(sent, agenda);
            }
            Scheduled::Returns { link, received } => {
                let Some(link) = self.links.get_mut(&link) else { return };
                match self.ways.get(&link.route) {
                    Some(Way::Silent) => link.held_out.push(received),
                    // Err: the node has just closed the link.
                    _ => drop(link.back.send(received)),
                }
            }
            Scheduled::Due(due) => {
                let applied = self.model.due(&due);
                for later in applied.later {
                    let at = Instant::now() + Duration::from_millis(later.after_ms);
                    agenda.add(at, Scheduled::Due(later.due));
                }
                self.report(applied.events, agenda);
            }
        }
    }

    fn answer(&mut self, sent: Sent, agenda: &mut Agenda) {
        let Sent { link, origin, at, message } = sent;
        match message {
            ToPbx::Own(request) => {
                let answer = match request {
                    // The CTI server keeps its sessions while its switch restarts.
                    LinkRequest::Login => Received::Granted { duration_ms: 0, resumed: self.restart.is_some() },
                    LinkRequest::QueryStatus => Received::Status(self.status()),
                    _ => return,
                };
                self.back(link, answer, Duration::ZERO, agenda);
            }
            ToPbx::Service { invoke_id, service, caller } => {
                let (session, device) = caller.map(|Caller { session, device }| (session, device)).unzip();
                let (outcome, events) = self.serve(link, device.as_deref(), &service, agenda);
                let is_done = !matches!(outcome, Outcome::Failed(_));
                let Origin { route: Route { machine, server }, incarnation } = origin;
                log_line!(
                    self.run_log,
                    "PBX   {} of {} by node {machine} incarnation {incarnation} at server {server}: done {is_done}",
                    describe(&service),
                    session.as_deref().unwrap_or("the link")
                );
                // Recorded with the time at which the node sent it: that is the order of acts,
                // whatever the links' delays.
                let asked = PbxRequest::of(machine as u32, incarnation as u32, &service, is_done);
                self.notes.add_at(at, EntryKind::PbxRequest(PbxRequest { session, ..asked }));
                self.back(link, Received::Answer { invoke_id, outcome: outcome.clone() }, self.delay() / 4, agenda);
                if let (Outcome::MonitorStart { xref, .. }, Some(_)) = (outcome, self.defect_at(link)) {
                    self.report_service(xref, agenda);
                }
                self.report(events, agenda);
            }
        }
    }

    fn serve(
        &mut self,
        link: u64,
        device: Option<&str>,
        service: &Service,
        agenda: &mut Agenda,
    ) -> (Outcome, Vec<(Arc<str>, EventBody)>) {
        if let Some(failure) = self.defect_at(link).and_then(|defect| defect.refusal(service)) {
            return (Outcome::Failed(failure), Vec::new());
        }
        match service {
            _ if self.restart.is_some() => (Outcome::Failed(Failure::resource_out_of_service()), Vec::new()),
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                let xref = format!("x{}", self.next_xref);
                self.next_xref += 1;
                self.monitors.insert(xref.clone(), Monitor { device: device.as_str().into(), link });
                (Outcome::MonitorStart { xref, existing_calls: None }, Vec::new())
            }
            Service::MonitorStop { xref } => {
                self.monitors.remove(xref);
                (Outcome::MonitorStop, Vec::new())
            }
            service => {
                let mut applied = self.model.apply(service, device);
                self.model.name_trunks(&mut applied.outcome);
                for later in applied.later {
                    let at = Instant::now() + Duration::from_millis(later.after_ms);
                    agenda.add(at, Scheduled::Due(later.due));
                }
                (applied.outcome, applied.events)
            }
        }
    }

    fn report(&mut self, events: Vec<(Arc<str>, EventBody)>, agenda: &mut Agenda) {
        let links = &self.links;
        self.monitors.retain(|_, monitor| links.contains_key(&monitor.link));
        for (device, body) in events {
            self.notes.add(EntryKind::pbx_event(&device, &body));
            let receivers: Vec<(String, u64)> = self
                .monitors
                .iter()
                .filter(|(_, monitor)| monitor.device == device && self.defect_at(monitor.link).is_none())
                .map(|(xref, monitor)| (xref.clone(), monitor.link))
                .collect();
            for (xref, link) in receivers {
                self.back(link, Received::Event(Event { xref, body: body.clone() }), self.delay() / 4, agenda);
            }
        }
    }

    fn back(&mut self, link: u64, received: Received, takes: Duration, agenda: &mut Agenda) {
        let at = Instant::now() + takes;
        let Some(end) = self.links.get_mut(&link) else { return };
        end.last_out = end.last_out.max(at);
        agenda.add(end.last_out, Scheduled::Returns { link, received });
    }
}

fn describe(service: &Service) -> String {
    match service {
        Service::MakeCall { called, .. } => format!("MakeCall {called}"),
        Service::MonitorStart { object: MonitorObject::Device(device), .. } | Service::SnapshotDevice { device } => {
            format!("{} {device}", service.name())
        }
        other => other.name().to_owned(),
    }
}
