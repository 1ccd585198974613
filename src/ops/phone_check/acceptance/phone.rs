//! One phone of the test. The test borrows the session that a phone page would use, and sends the same commands.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_config::Cti;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_core::session::command::{CommandId, CommandResult};
use lyncpin_core::session::shown::Phase;
use lyncpin_http::Trouble;
use lyncpin_node::actor::link::query::query_about;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::watches::control::{Absent, ControlledPhone};
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_protocol::csta::{ConnectionId, Failure, LocalState, Outcome, Service};
use parking_lot::Mutex;

use crate::phone_check::conversation::refusal_at;

/// A person may have to lift a handset first.
pub(super) const EVENT_TIMEOUT: Duration = Duration::from_secs(20);
/// If the test's node fails, the phone is given back after this time.
const LOAN_MS: u64 = 90_000;
pub(super) const RENEW_EVERY: Duration = Duration::from_millis(LOAN_MS / 3);
/// A command is sent to the phone system within this time, or never.
const SEND_TIMEOUT_MS: u64 = 9_000;
const SEE_STATUS: &str = "see `lyncpin ctl status`";

pub(super) struct Phone {
    pub entry: Appearance,
    pub link: Cti,
    /// The ids of the test's calls in the present scene.
    pub own_calls: Mutex<BTreeSet<String>>,
    control: ControlledPhone,
    node: Arc<Node>,
    threads: WorkerThreads,
    commands_sent: AtomicU64,
}

/// A call in the phone's session.
pub(super) struct Call {
    pub id: String,
    /// `None`: a page does not show this call.
    phase: Option<Phase>,
    pub calling: Option<String>,
    /// The other parties, or the dialled number until one of them is known.
    pub parties: Vec<String>,
}

impl Call {
    fn all_of(session: &Session) -> Vec<Self> {
        let shown = session.shown_calls();
        let calls = session.calls.0.iter().map(|(id, call)| {
            let dialled = call.called.as_device().filter(|called| call.parties.is_empty() && *called != session.line);
            Self {
                id: id.clone(),
                phase: shown.iter().find(|shown| shown.id == *id).map(|shown| shown.phase),
                calling: call.calling.as_device().map(str::to_owned),
                parties: call.parties.keys().cloned().chain(dialled.map(str::to_owned)).collect(),
            }
        });
        calls.collect()
    }

    pub fn is(&self, phase: Phase) -> bool {
        self.phase == Some(phase)
    }
}

impl Phone {
    pub fn new(node: Arc<Node>, threads: WorkerThreads, entry: Appearance, link: Cti) -> Self {
        let control = ControlledPhone::new(node.clone(), entry.clone());
        Self { entry, link, own_calls: Mutex::default(), control, node, threads, commands_sent: AtomicU64::new(0) }
    }

    pub fn name(&self) -> &str {
        &self.entry.device
    }

    pub fn line(&self) -> String {
        self.entry.line.clone()
    }

    /// This phone's connection in a call.
    pub fn connection(&self, call: &str) -> ConnectionId {
        ConnectionId::new(call, self.line())
    }

    pub fn hang_up(&self, call: &str) -> Service {
        Service::ClearConnection { connection: self.connection(call), reason: None }
    }

    pub fn has_number(&self, number: &str) -> bool {
        matches!((Tel::parse(number), Tel::parse(&self.entry.line)), (Ok(one), Ok(other)) if one.is_same_line(&other))
    }

    /// `leaf`: a service, as GetCSTAFeatures names it.
    pub fn offers(&self, leaf: &str) -> bool {
        self.control.session().is_ok_and(|session| session.offers(&self.node.session_config.load(), leaf))
    }

    /// Borrows the phone, and waits until its session follows the calls or has found the phone out of service.
    pub async fn borrow(&self) -> Result<(), Trouble> {
        let find = |session: &Session| match session.monitor_refusal.as_deref() {
            Some(failure) if *failure != Failure::device_out_of_service() => Some(Err(self.refusal(failure))),
            _ => (session.is_ready() || is_out_of_service(session)).then_some(Ok(())),
        };
        let borrowed = match self.renew().await {
            Ok(()) => self.control.until(EVENT_TIMEOUT, find).await.unwrap_or_else(|| Err(absence(&Absent::Starting))),
            Err(absent) => Err(absence(&absent)),
        };
        borrowed.map_err(|Trouble { cause, remedy, .. }| {
            Trouble::new(format!("the user of {} cannot sign in ({cause})", self.name()), remedy)
        })
    }

    pub async fn renew(&self) -> Result<(), Absent> {
        self.control.borrow(self.node.clock.now().after_ms(LOAN_MS)).await
    }

    pub async fn give_back(&self) {
        if self.control.session().is_ok() {
            // Err: the loan ends by itself.
            let _ = self.control.borrow(self.node.clock.now()).await;
        }
    }

    /// `Err`: the test cannot see the phone's calls.
    pub fn check_in_service(&self) -> Result<(), Trouble> {
        let (state, remedy) = match self.control.session() {
            Ok(session) if !is_out_of_service(&session) => return Ok(()),
            Ok(_) => ("is out of service", "connect the phone, and check its link"),
            Err(Absent::Taken) => ("has another user now", "name another phone"),
            Err(Absent::Starting) => ("has lost its session", SEE_STATUS),
        };
        Err(Trouble::new(format!("{} {state}", self.name()), remedy))
    }

    /// Sends a command. A call that it begins belongs to the test.
    pub async fn does(&self, service: Service) -> Result<(), Trouble> {
        let (now, count) = (self.node.clock.now(), self.commands_sent.fetch_add(1, Ordering::Relaxed));
        let id = CommandId::of(&format!("acceptance/{}/{count}", now.0));
        let cause = match self.control.send(id, service, now.after_ms(SEND_TIMEOUT_MS), None).await {
            Ok(CommandResult::Done { call }) => {
                self.own_calls.lock().extend(call);
                return Ok(());
            }
            Ok(CommandResult::Refused(failure)) => return Err(self.refusal(&failure)),
            Ok(CommandResult::Late) => "the command could not be sent in time",
            Ok(CommandResult::Busy) => "too many requests open",
            Ok(CommandResult::Unknown) | Err(_) => "no answer in time",
        };
        Err(Trouble::new(cause, SEE_STATUS))
    }

    /// Asks the phone system itself, not the session. `query` gets the phone system's id of this phone.
    pub async fn query(&self, query: impl FnOnce(String) -> Service) -> Result<Outcome, Trouble> {
        let service = query(self.node.session_config.load().device_id(&self.entry));
        let name = service.name();
        let answer = query_about(&self.node, &self.threads, &self.entry, service).await;
        answer.ok_or_else(|| Trouble::new(format!("the phone system does not answer {name}"), "check its load"))
    }

    pub fn refusal(&self, failure: &Failure) -> Trouble {
        refusal_at(&self.link, failure, self.name())
    }

    /// Waits until `find` returns `Some` for the phone's calls.
    pub async fn until<T>(&self, within: Duration, mut find: impl FnMut(&[Call]) -> Option<T>) -> Option<T> {
        self.control.until(within, |session| find(&Call::all_of(session))).await
    }

    /// `description` completes "no event shows that 5101 …".
    pub async fn shows<T>(&self, description: &str, find: impl FnMut(&[Call]) -> Option<T>) -> Result<T, Trouble> {
        self.until(EVENT_TIMEOUT, find).await.ok_or_else(|| {
            Trouble::new(
                format!("the command was accepted, but no event shows that {} {description}", self.name()),
                "check that the phone allows remote control. If it has obeyed, record the link and report this",
            )
        })
    }

    /// Waits for exactly these calls, and returns their ids in the same order.
    pub async fn has<const N: usize>(&self, description: &str, phases: [Phase; N]) -> Result<[String; N], Trouble> {
        let find = |calls: &[Call]| {
            let found = phases.iter().filter_map(|phase| calls.iter().find(|call| call.is(*phase)));
            Vec::from_iter(found.map(|call| call.id.clone())).try_into().ok().filter(|_| calls.len() == N)
        };
        self.shows(description, find).await
    }

    pub fn calls(&self) -> Vec<Call> {
        self.control.session().map(|session| Call::all_of(&session)).unwrap_or_default()
    }

    /// Also asks the phone system, because a session lacks the calls from before its monitor if its snapshot has failed.
    pub async fn is_in_call(&self) -> Result<bool, Trouble> {
        if !self.calls().is_empty() {
            return Ok(true);
        }
        let states = self.snapshot().await?.unwrap_or_default();
        Ok(states.iter().any(|state| *state != Some(LocalState::Null)))
    }

    /// Compares the phone system's snapshot with its events, which have shown one held call. Sessions trust a snapshot
    /// after each interruption and during a long call, so a wrong one would end or resume calls on users' screens.
    pub async fn compare_snapshot(&self) -> Result<(), Trouble> {
        // Without a list, sessions keep what the events have shown.
        let Some(states) = self.snapshot().await? else { return Ok(()) };
        if states.iter().any(|state| matches!(state, None | Some(LocalState::Hold))) {
            return Ok(());
        }
        Err(Trouble::new(
            format!("{} holds a call, but the phone system's snapshot lists no held call", self.name()),
            "clients would show wrong calls after a minute. Record the link, and report this",
        ))
    }

    /// The state of this phone in each of its calls, if the phone system lists calls.
    async fn snapshot(&self) -> Result<Option<Vec<Option<LocalState>>>, Trouble> {
        // A contact centre lists calls only at the link that has logged the user on, and in the form of its events.
        if self.link.address.system.facts().is_contact_centre {
            return Ok(None);
        }
        match self.query(|device| Service::SnapshotDevice { device }).await? {
            Outcome::SnapshotDevice { calls, service_xref: None } => {
                Ok(Some(calls.iter().map(|call| call.states.first().copied()).collect()))
            }
            Outcome::Failed(failure) if failure != Failure::service_not_supported() => Err(self.refusal(&failure)),
            _ => Ok(None),
        }
    }
}

fn is_out_of_service(session: &Session) -> bool {
    session.is_out_of_service || session.is_unregistered
}

fn absence(absent: &Absent) -> Trouble {
    match absent {
        Absent::Taken => Trouble::new("another user has the phone", "name that user, or another phone"),
        Absent::Starting => Trouble::new("its session has not started in time", SEE_STATUS),
    }
}
