//! The runs of [`Profile::Pages`]: people who use the phone page, and their browsers.
//!
//! A browser sends a command to its node. Without an answer it sends a copy with the same id, to the other node if its own
//! is lost. The result of each copy is an operation, so I2 compares all of them with the PBX's record. I27 checks the
//! deadlines, and I4 each node's copy of the calls.
//!
//! A command fails or succeeds for its own reasons only: a person gives one at a time, and the far side ends calls only
//! between two commands. Otherwise a snapshot could not show whether a command was carried out.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::Session;
use lyncpin_core::session::command::{CommandId, CommandResult};
use lyncpin_core::session::shown::{Phase, ShownCall};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::watches::control::ControlledPhone;
use lyncpin_node::actor::watches::machine::SignedIn;
use lyncpin_node::actor::watches::scheduler::{Scope, WatchScheduler};
use lyncpin_protocol::csta::{ConnectionId, Service};
use lyncpin_protocol::id::Timestamp;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use super::plan::{DATA, Plan, Profile};
use super::random;
use super::run::World;
use super::run_log::log_line;
use super::users::{Machines, Numbers, appearance, device, line};
use crate::history::{Difference, Done, EntryKind, Operation, PAGE_CALL, PageSeen, PbxRequest};

/// The profiles whose faults the seeds take in turn. Their number is prime, because each profile chooses its own cases
/// by remainders of the seed.
const FAULTS_OF: [Profile; 7] =
    [Profile::Links, Profile::Mixed, Profile::Fence, Profile::Mixed, Profile::Alone, Profile::Mixed, Profile::Servers];
const PAGES: u64 = 3;
/// The page's time from a click to its deadline.
const SENT_WITHIN_MS: u64 = 9_000;
/// Most commands have less, so that deadlines pass within the short faults of a run.
const HURRIED_MS: Range<u64> = 20..2_500;
/// A browser waits for an answer until this long after the deadline.
const ANSWER_MS: u64 = 1_000;
/// Longer than any run.
const LOAN_MS: u64 = 600_000;
/// How long a browser stays with a node that does not serve.
const PATIENCE_MS: Range<u64> = 10..700;
const RETRY_MS: Range<u64> = 10..200;
const LOOK: Duration = Duration::from_millis(20);
const RINGS_EVERY_MS: Range<u64> = 100..2_000;
const CALLS_MAX: usize = 3;
/// Of a thousand commands, this many have a further copy on its way, which may arrive much later.
const DOUBLED_PERMILLE: u64 = 300;
/// That copy is dropped after this many later commands. These people click faster than real ones, and a session keeps
/// only its last ids.
const OVERTAKEN_MAX: usize = 32;
/// Of a thousand answers, this many are lost with the browser's connection.
const LOST_PERMILLE: u64 = 100;

impl Plan {
    /// One user of Lync remains, whose session shares the nodes and the links.
    pub(super) fn with_pages(seed: u64) -> Self {
        let profile = FAULTS_OF[(seed % FAULTS_OF.len() as u64) as usize];
        Self { users: 1, pages: PAGES, ..Self::of(seed, profile) }
    }

    pub(super) fn page_numbers(&self) -> RangeInclusive<u64> {
        self.users + 1..=self.users + self.pages
    }
}

/// The scheduler keeps the watch of a person who is signed in. The others borrow their phones, as programs do.
fn is_signed_in(number: u64) -> bool {
    number % 2 == 1
}

/// Starts the scheduler on the node's task set.
pub(super) fn schedule_watches(node: &Arc<Node>, numbers: RangeInclusive<u64>) {
    let mut watches = node.watches.lock();
    for number in numbers.filter(|number| is_signed_in(*number)) {
        let signed_in = SignedIn { phone: appearance(number), shift: None };
        watches.set_signed_in(&device(number), Some(signed_in), node.clock.now());
    }
    watches.confirm_users();
    spawn_local(WatchScheduler::run(node.clone(), Box::new(drop), Scope::default()));
}

/// One person's open page.
pub struct Page {
    number: u64,
    numbers: Rc<Numbers>,
    /// The node to which the browser is connected.
    machine: Cell<u64>,
    /// The marks of all commands so far.
    given: RefCell<BTreeSet<String>>,
}

impl Page {
    pub fn new(number: u64, numbers: Rc<Numbers>) -> Self {
        Self { number, numbers, machine: Cell::new(1 + number % 2), given: RefCell::default() }
    }

    fn change_node(&self) {
        self.machine.update(|machine| 3 - machine);
    }

    fn dial(&self) -> Service {
        let (calling, called) = (line(self.number), format!("tel:{}", self.numbers.next()));
        Service::MakeCall { calling, called, auto_originate: Some("doNotPrompt".into()), correlator: None }
    }

    /// A command that the page offers for this call.
    fn work_on(&self, shown: &ShownCall) -> Service {
        let call = ConnectionId::new(&shown.id, line(self.number));
        match (shown.phase, random::within(0..10)) {
            (Phase::Incoming, 0..8) => Service::AnswerCall { call },
            (Phase::Talking, 0..3) => Service::HoldCall { call },
            (Phase::Talking, 3..5) => {
                Service::GenerateDigits { connection: call, characters: self.numbers.next().replace('+', "") }
            }
            // The session makes it a consultation.
            (Phase::Talking, 5) => self.dial(),
            (Phase::Held, 0..6) => Service::RetrieveCall { call },
            _ => Service::ClearConnection { connection: call, reason: None },
        }
    }
}

/// One command, with what its copies share.
struct Click {
    page: Rc<Page>,
    mark: String,
    service: Service,
    deadline_ms: u64,
    /// Without its result.
    operation: Operation,
    /// The copies that are planned or sent, without those that were answered `Late` or `Busy`. Such an answer holds only
    /// for its copy, so the command is refused when this returns to 0.
    copies: Cell<u32>,
    is_refused: Cell<bool>,
    /// The nodes that were sent a copy.
    machines: RefCell<BTreeSet<u64>>,
}

impl World {
    /// Gives commands until the faults end.
    pub(super) async fn use_page(self: Rc<Self>, page: Rc<Page>) {
        if !is_signed_in(page.number) {
            spawn_local(self.clone().keep_loan(page.clone()));
        }
        spawn_local(self.clone().ring_page(page.clone()));
        while self.run_log.now_ms() < self.plan.faults_until_ms {
            pause(5..self.plan.pace_ms * 4).await;
            let Some(session) = self.node_of(&page).and_then(|machine| self.session_at(machine, &page)) else {
                continue;
            };
            match self.choose(&page, &session.shown_calls()) {
                Some(service) if random::happens(200) => self.give(&page, service, SENT_WITHIN_MS).await,
                Some(service) => self.give(&page, service, random::within(HURRIED_MS)).await,
                None if random::happens(300) => self.pbx.hang_up(device(page.number)),
                None => {}
            }
        }
    }

    /// Dials once more after all repairs. It must succeed.
    pub(super) async fn prove_page(self: Rc<Self>, page: Rc<Page>) {
        self.pbx.hang_up(device(page.number));
        // Until the PBX's task has run, all views still agree on the former calls.
        sleep(LOOK).await;
        self.clone().compare(Duration::from_millis(SENT_WITHIN_MS)).await;
        self.give(&page, page.dial(), SENT_WITHIN_MS).await;
    }

    /// The nodes whose copy of the record differs from the PBX's calls. After an unsteady quorum a node stays alone for as
    /// long as I4 allows, so pages are compared only when both have rejoined. The last comparison of a run follows that.
    pub(super) fn page_differences(&self, page: &Page) -> Vec<Difference> {
        if DATA.into_iter().any(|machine| self.gateways.node(machine).is_none_or(|node| node.serves_alone)) {
            return Vec::new();
        }
        let list = |calls: BTreeMap<String, &str>| Vec::from_iter(calls.iter().map(|(id, own)| format!("{id} {own}")));
        let pbx = list(self.pbx.calls_of(&device(page.number)));
        let differs = |machine| {
            let client = match self.session_at(machine, page) {
                Some(session) => list(session.shown_calls().into_iter().map(|it| (it.id, state(it.phase))).collect()),
                None => vec!["no session".to_owned()],
            };
            let user = format!("{} at node {machine}", device(page.number));
            (client != pbx).then(|| Difference { user, client, pbx: pbx.clone(), operator: None })
        };
        DATA.into_iter().filter_map(differs).collect()
    }

    /// Borrows the phone whenever the page's node has no session for it. Ends with the run.
    async fn keep_loan(self: Rc<Self>, page: Rc<Page>) {
        loop {
            pause(RETRY_MS).await;
            let Some(machine) = self.node_of(&page).filter(|machine| self.session_at(*machine, &page).is_none()) else {
                continue;
            };
            let borrow = async |phone: ControlledPhone, now: Timestamp| phone.borrow(now.after_ms(LOAN_MS)).await;
            let result = timeout(Duration::from_millis(ANSWER_MS), self.at_node(machine, &page, borrow)).await;
            log_line!(self.run_log, "page {} borrows its phone at node {machine}: {result:?}", page.number);
        }
    }

    async fn ring_page(self: Rc<Self>, page: Rc<Page>) {
        loop {
            pause(RINGS_EVERY_MS).await;
            if self.run_log.now_ms() >= self.plan.faults_until_ms {
                return;
            }
            if self.pbx.calls_of(&device(page.number)).len() < CALLS_MAX {
                self.pbx.ring(device(page.number));
            }
        }
    }

    /// The browser's node, if the balancer offers one.
    fn node_of(&self, page: &Page) -> Option<u64> {
        if !self.is_healthy(page.machine.get()) {
            page.change_node();
        }
        Some(page.machine.get()).filter(|machine| self.is_healthy(*machine))
    }

    fn session_at(&self, machine: u64, page: &Page) -> Option<Session> {
        ControlledPhone::new(self.gateways.node(machine)?, appearance(page.number)).session().ok()
    }

    /// Runs a request of the page among the node's tasks, with the node's time. `None`: the node has stopped, or has
    /// changed its mode.
    async fn at_node<T: 'static>(
        &self,
        machine: u64,
        page: &Page,
        work: impl AsyncFnOnce(ControlledPhone, Timestamp) -> T + 'static,
    ) -> Option<T> {
        let (gateways, appearance) = (self.gateways.clone(), appearance(page.number));
        let answer = self.machine(machine).borrow().request(move |_| async move {
            let node = gateways.node(machine)?;
            let working = async move { work(ControlledPhone::new(node.clone(), appearance), node.clock.now()).await };
            gateways.in_mode(machine, working).await
        });
        answer.await.flatten()
    }

    /// `None`: the page is behind the phone, or the PBX's record could not tell this command from an earlier one.
    fn choose(&self, page: &Page, shown: &[ShownCall]) -> Option<Service> {
        let Some(call) = shown.get(random::within(0..shown.len() as u64) as usize) else { return Some(page.dial()) };
        if self.pbx.calls_of(&device(page.number)).get(&call.id) != Some(&state(call.phase)) {
            return None;
        }
        let service = page.work_on(call);
        let mark = PbxRequest::of(0, 0, &service, false).mark()?;
        (!page.given.borrow().contains(&mark)).then_some(service)
    }

    /// Returns when the browser has a result, or has given up.
    async fn give(self: &Rc<Self>, page: &Rc<Page>, service: Service, within_ms: u64) {
        let click = Rc::new(self.click(page, service, within_ms));
        if random::happens(DOUBLED_PERMILLE) {
            let delay_ms = if random::happens(500) { 0 } else { random::within(0..within_ms + ANSWER_MS) };
            let (world, click, machine) = (self.clone(), click.clone(), 1 + random::within(0..2));
            click.copies.update(|copies| copies + 1);
            let forgotten_at = page.given.borrow().len() + OVERTAKEN_MAX;
            spawn_local(async move {
                sleep(Duration::from_millis(delay_ms)).await;
                if click.page.given.borrow().len() < forgotten_at {
                    world.send_copy(click, machine).await;
                }
            });
        }
        if timeout(Duration::from_millis(within_ms + ANSWER_MS), self.repeat(&click)).await.is_err() {
            self.note_result(&click, Done::Unknown("no answer".to_owned()));
        }
    }

    fn click(&self, page: &Rc<Page>, service: Service, within_ms: u64) -> Click {
        let request = PbxRequest::of(0, 0, &service, false);
        let mark = request.mark().expect("a page gives only commands with a mark");
        let deadline_ms = self.run_log.now_ms() + within_ms;
        page.given.borrow_mut().insert(mark.clone());
        log_line!(self.run_log, "page {} clicks {mark}, to be sent by {deadline_ms}", page.number);
        self.notes.add(EntryKind::Page(PageSeen::Clicked { mark: mark.clone(), deadline_us: deadline_ms * 1_000 }));
        let operation = Operation {
            user: device(page.number),
            op: if matches!(service, Service::MakeCall { .. }) { PAGE_CALL.to_owned() } else { request.service },
            number: request.number,
            call: request.call,
            cseq: 0,
            start_us: self.notes.now_us(),
            result: Done::Ok,
        };
        let (copies, is_refused, machines) = Default::default();
        Click { page: page.clone(), mark, service, deadline_ms, operation, copies, is_refused, machines }
    }

    /// Sends copies until the browser receives a result. A copy that it has given up still runs at its node.
    async fn repeat(self: &Rc<Self>, click: &Rc<Click>) {
        while !click.is_refused.get() {
            if let Some(machine) = self.node_of(&click.page) {
                click.copies.update(|copies| copies + 1);
                tokio::select! {
                    biased;
                    has_result = spawn_local(self.clone().send_copy(click.clone(), machine)) => {
                        if has_result.unwrap_or_default() && !random::happens(LOST_PERMILLE) {
                            return;
                        }
                    }
                    () = self.until_left(machine) => {}
                }
                click.page.change_node();
            }
            pause(RETRY_MS).await;
        }
    }

    /// Returns when a browser leaves this node, because it does not serve.
    async fn until_left(&self, machine: u64) {
        while self.is_healthy(machine) {
            sleep(LOOK).await;
        }
        pause(PATIENCE_MS).await;
    }

    /// Returns whether the node has answered with a result.
    async fn send_copy(self: Rc<Self>, click: Rc<Click>, machine: u64) -> bool {
        sleep(Duration::from_micros(random::within(0..self.plan.front_us))).await;
        if !self.may_get_copy(&click, machine) {
            return false;
        }
        click.machines.borrow_mut().insert(machine);
        let (id, service) = (CommandId::of(&click.mark), click.service.clone());
        let (run_log, deadline_ms) = (self.run_log.clone(), click.deadline_ms);
        let send = async move |phone: ControlledPhone, now: Timestamp| {
            let deadline = Timestamp(now.0 + deadline_ms - run_log.now_ms());
            phone.send(id, service, deadline, None).await
        };
        let answer = self.at_node(machine, &click.page, send).await;
        log_line!(self.run_log, "page {}, {} at node {machine}: {answer:?}", click.page.number, click.mark);
        let Some(Ok(result)) = answer else { return false };
        let result = match result {
            CommandResult::Done { .. } => Done::Ok,
            CommandResult::Refused(_) => Done::Failed(0, format!("{result:?}")),
            CommandResult::Late | CommandResult::Busy => {
                click.copies.update(|copies| copies - 1);
                if click.copies.get() > 0 {
                    return false;
                }
                click.is_refused.set(true);
                Done::Failed(1, format!("{result:?}"))
            }
            CommandResult::Unknown => Done::Unknown(format!("{result:?}")),
        };
        self.note_result(&click, result);
        true
    }

    /// A node that is alone gets requests only as the balancer's last resort. If it is cut off, it cannot know that the
    /// other node has carried out a copy. That is a known limit, so such a copy is not sent.
    fn may_get_copy(&self, click: &Click, machine: u64) -> bool {
        let other = 3 - machine;
        let is_uninformed = self.net.is_cut(other, machine) && click.machines.borrow().contains(&other);
        let is_alone = self.gateways.node(machine).is_some_and(|node| node.serves_alone);
        !is_alone || (self.is_used_alone(machine) && !is_uninformed)
    }

    fn note_result(&self, click: &Click, result: Done) {
        self.notes.add(EntryKind::Operation(Operation { result, ..click.operation.clone() }));
    }
}

/// The phone's own state at the PBX while the page shows this phase. The far side answers every call, so the phases
/// before that must not last.
fn state(phase: Phase) -> &'static str {
    match phase {
        Phase::Incoming => "alerting",
        Phase::Talking => "connected",
        Phase::Held => "hold",
        Phase::Dialling => "dialling",
        Phase::Ringing => "ringing",
        Phase::Failed => "fail",
    }
}

async fn pause(ms: Range<u64>) {
    sleep(Duration::from_millis(random::within(ms))).await;
}
