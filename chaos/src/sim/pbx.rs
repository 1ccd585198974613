//! The simulated PBX: the lab's call model behind links with delays. It records which node sent which service.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin::csta::{Event, EventBody, LocalState, MonitorObject, Outcome, Service};
use lyncpin::lab::pbx::{Due, Model, ModelOptions};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use super::notes::Notes;
use super::random;
use super::run_log::{RunLog, log_line};
use crate::history::{Asked, What};

/// The sender of a service. A PBX sees only the machine's address; the incarnation is for the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    pub machine: u64,
    /// The incarnation that sends.
    pub incarnation: u64,
}

/// A message from the PBX on a link.
pub enum FromPbx {
    Outcome { ticket: u64, outcome: Outcome },
    Event(Event),
}

enum Post {
    Open { link: u64, origin: Origin, back: mpsc::UnboundedSender<FromPbx> },
    Ask { link: u64, origin: Origin, ticket: u64, session: String, device: String, service: Service, sent: Instant },
    Cut { machine: u64 },
}

enum Scheduled {
    Arrives { origin: Origin, link: u64, ticket: u64, session: String, device: String, service: Service, sent: Instant },
    Returns { link: u64, what: FromPbx },
    Due(Due),
}

/// Clones share the PBX.
#[derive(Clone)]
pub struct Pbx {
    post: mpsc::UnboundedSender<Post>,
    state: Rc<RefCell<State>>,
}

struct State {
    model: Model,
    notes: Arc<Notes>,
    /// By cross-reference id.
    monitors: BTreeMap<String, Monitor>,
    links: BTreeMap<u64, Link>,
    next_xref: u64,
    next_link: u64,
    takes_ms: Range<u64>,
    run_log: RunLog,
}

struct Monitor {
    device: Arc<str>,
    link: u64,
}

struct Link {
    machine: u64,
    back: mpsc::UnboundedSender<FromPbx>,
    /// A stream keeps its order.
    last_in: Instant,
    last_out: Instant,
}

/// A node's end of a link.
#[derive(Clone)]
pub struct LinkSender {
    post: mpsc::UnboundedSender<Post>,
    id: u64,
    origin: Origin,
}

impl LinkSender {
    pub fn ask(&self, ticket: u64, session: &str, device: &str, service: Service) {
        let (link, origin, sent) = (self.id, self.origin, Instant::now());
        let post = Post::Ask { link, origin, ticket, session: session.into(), device: device.into(), service, sent };
        // Err: the run is over.
        let _ = self.post.send(post);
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
            next_xref: 1,
            next_link: 1,
            takes_ms,
            run_log,
        }));
        (Self { post, state: state.clone() }, work(state, posted))
    }

    /// Opens a link. Its receiver is closed when the link is lost.
    pub fn open(&self, origin: Origin) -> (LinkSender, mpsc::UnboundedReceiver<FromPbx>) {
        let id = {
            let mut state = self.state.borrow_mut();
            state.next_link += 1;
            state.next_link
        };
        let (sender, back) = mpsc::unbounded_channel();
        let _ = self.post.send(Post::Open { link: id, origin, back: sender });
        (LinkSender { post: self.post.clone(), id, origin }, back)
    }

    /// The links of this machine are lost. Messages on their way may arrive or not.
    pub fn cut(&self, machine: u64) {
        let _ = self.post.send(Post::Cut { machine });
    }

    pub fn stop_faults(&self) {
        self.state.borrow_mut().takes_ms = 1..5;
    }

    /// Calls of a device, and its own state in each.
    pub fn calls_of(&self, device: &str) -> BTreeMap<String, &'static str> {
        let calls = self.state.borrow().model.snapshot_device(device).unwrap_or_default();
        let state = |states: &[LocalState]| states.first().map_or("", |own| own.as_str());
        calls.into_iter().map(|call| (call.connection.call, state(&call.states))).collect()
    }
}

/// In order of time, then of arrival.
type Agenda = BTreeMap<(Instant, u64), Scheduled>;

async fn work(state: Rc<RefCell<State>>, mut posted: mpsc::UnboundedReceiver<Post>) {
    let mut agenda = Agenda::new();
    let mut turn = 0;
    loop {
        let next = agenda.first_key_value().map(|((at, _), _)| *at);
        tokio::select! {
            biased;
            post = posted.recv() => match post {
                Some(post) => state.borrow_mut().take(post, &mut agenda, &mut turn),
                None => return,
            },
            () = async { sleep_until(next.unwrap_or_else(Instant::now)).await }, if next.is_some() => {
                if let Some((_, happens)) = agenda.pop_first() {
                    state.borrow_mut().run_scheduled(happens, &mut agenda, &mut turn);
                }
            }
        }
    }
}

impl State {
    fn plan(agenda: &mut Agenda, turn: &mut u64, at: Instant, what: Scheduled) {
        *turn += 1;
        agenda.insert((at, *turn), what);
    }

    fn delay(&self) -> Duration {
        Duration::from_millis(random::within(self.takes_ms.clone()))
    }

    fn take(&mut self, post: Post, agenda: &mut Agenda, turn: &mut u64) {
        match post {
            Post::Open { link, origin, back } => {
                let now = Instant::now();
                self.links.insert(link, Link { machine: origin.machine, back, last_in: now, last_out: now });
            }
            Post::Ask { link, origin, ticket, session, device, service, sent } => {
                let at = Instant::now() + self.delay();
                let Some(end) = self.links.get_mut(&link) else { return };
                end.last_in = end.last_in.max(at);
                let at = end.last_in;
                Self::plan(
                    agenda,
                    turn,
                    at,
                    Scheduled::Arrives { origin, link, ticket, session, device, service, sent },
                );
            }
            Post::Cut { machine } => {
                let cut: Vec<u64> =
                    self.links.iter().filter(|(_, link)| link.machine == machine).map(|(id, _)| *id).collect();
                self.links.retain(|id, _| !cut.contains(id));
                agenda.retain(|_, happens| match happens {
                    Scheduled::Arrives { link, .. } => !cut.contains(link) || random::happens(500),
                    Scheduled::Returns { link, .. } => !cut.contains(link),
                    Scheduled::Due(_) => true,
                });
            }
        }
    }

    fn run_scheduled(&mut self, happens: Scheduled, agenda: &mut Agenda, turn: &mut u64) {
        match happens {
            Scheduled::Arrives { origin, link, ticket, session, device, service, sent } => {
                let outcome = self.serve(link, &device, &service, agenda, turn);
                let is_done = !matches!(outcome.0, Outcome::Failed(_));
                let (machine, incarnation) = (origin.machine, origin.incarnation);
                log_line!(
                    self.run_log,
                    "PBX   {} of {session} by node {machine} incarnation {incarnation}: done {is_done}",
                    describe(&service)
                );
                // Recorded with the time at which the node sent it: that is the order of acts,
                // whatever the links' delays.
                let asked = Asked::of(origin.machine as u32, origin.incarnation as u32, &service, is_done);
                self.notes.add_at(sent, What::Asked(Asked { session: Some(session), ..asked }));
                self.back(link, FromPbx::Outcome { ticket, outcome: outcome.0 }, agenda, turn);
                self.report(outcome.1, agenda, turn);
            }
            Scheduled::Returns { link, what } => {
                let is_gone = self.links.get(&link).is_some_and(|link| link.back.send(what).is_err());
                if is_gone {
                    self.links.remove(&link);
                }
            }
            Scheduled::Due(due) => {
                let applied = self.model.due(&due);
                for later in applied.later {
                    let at = Instant::now() + Duration::from_millis(later.after_ms);
                    Self::plan(agenda, turn, at, Scheduled::Due(later.what));
                }
                self.report(applied.events, agenda, turn);
            }
        }
    }

    fn serve(
        &mut self,
        link: u64,
        device: &str,
        service: &Service,
        agenda: &mut Agenda,
        turn: &mut u64,
    ) -> (Outcome, Vec<(Arc<str>, EventBody)>) {
        match service {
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
                let applied = self.model.apply(service, Some(device));
                for later in applied.later {
                    let at = Instant::now() + Duration::from_millis(later.after_ms);
                    Self::plan(agenda, turn, at, Scheduled::Due(later.what));
                }
                (applied.outcome, applied.events)
            }
        }
    }

    fn report(&mut self, events: Vec<(Arc<str>, EventBody)>, agenda: &mut Agenda, turn: &mut u64) {
        let links = &self.links;
        self.monitors.retain(|_, monitor| links.contains_key(&monitor.link));
        for (device, body) in events {
            self.notes.add(What::pbx_event(&device, &body));
            let receivers: Vec<(String, u64)> = self
                .monitors
                .iter()
                .filter(|(_, monitor)| monitor.device == device)
                .map(|(xref, monitor)| (xref.clone(), monitor.link))
                .collect();
            for (xref, link) in receivers {
                self.back(link, FromPbx::Event(Event { xref, body: body.clone() }), agenda, turn);
            }
        }
    }

    fn back(&mut self, link: u64, what: FromPbx, agenda: &mut Agenda, turn: &mut u64) {
        let at = Instant::now() + self.delay() / 4;
        let Some(end) = self.links.get_mut(&link) else { return };
        end.last_out = end.last_out.max(at);
        Self::plan(agenda, turn, end.last_out, Scheduled::Returns { link, what });
    }
}

fn describe(service: &Service) -> String {
    match service {
        Service::MakeCall { called, .. } => format!("MakeCall {called}"),
        other => other.name().to_owned(),
    }
}
