//! A period of load: users send requests or give commands until it is stopped.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::supervision::spec::Backoff;
use lyncpin_protocol::csta::{Failure, Service};
use parking_lot::Mutex;
use tokio::task::{JoinError, JoinHandle};
use tokio::time::sleep;

use super::{CommandResult, LoadMix, LoadResults};
use crate::client::{Phase, RccUser, Reply, SignInError, Unanswered, Violation};
use crate::pbx_control::PbxControl;
use crate::workload::{CallFailure, Caller, RequestCounts, Results, Shift, send_request, talk};

/// Pause after a request without an answer.
const UNANSWERED_DELAY_MS: u64 = 5;
/// Time-out until the user sees a ringing call.
const RING_TIMEOUT: Duration = Duration::from_secs(5);

pub struct Load {
    shift: Shift,
    asking: JoinHandle<Vec<RequestCounts>>,
    working: JoinHandle<Vec<Vec<(String, CommandResult)>>>,
}

impl Load {
    /// `working`: the users with their phones.
    pub fn begin(asking: Vec<RccUser>, working: Vec<(RccUser, String)>, pbx: &PbxControl, mix: LoadMix) -> Self {
        let shift = Shift::new(1);
        let working = working.into_iter().enumerate().map(|(n, (user, phone))| {
            let prefix = format!("{:04}{n:03}", mix.round);
            let pause = Duration::from_millis(mix.pause_ms);
            Worker { user, phone, pbx: pbx.clone(), prefix, pause }.work(shift.clone())
        });
        let working = spawn_task(join_all(working.collect::<Vec<_>>()));
        let asking = asking.into_iter().map(|user| {
            let service = Service::GetCstaFeatures { line: Some(user.line()) };
            send_request(user, service, [mix.pause_ms, UNANSWERED_DELAY_MS], shift.clone())
        });
        let asking = spawn_task(join_all(asking.collect::<Vec<_>>()));
        Self { shift, asking, working }
    }

    pub async fn end(self) -> Result<LoadResults, JoinError> {
        self.shift.end();
        Ok(LoadResults { asked: self.asking.await?, results: self.working.await?.into_iter().flatten().collect() })
    }
}

/// Sends each command once.
struct Worker {
    user: RccUser,
    phone: String,
    pbx: PbxControl,
    /// Digits that no other worker dials.
    prefix: String,
    pause: Duration,
}

impl Worker {
    /// Places a call, or answers one, holds and retrieves it; then hangs up. Repeats this until the shift ends. Returns
    /// the commands with their results.
    async fn work(self, shift: Shift) -> Vec<(String, CommandResult)> {
        let commands = Commands::default();
        let caller = Caller { results: &commands, ..Caller::new(&self.user, RING_TIMEOUT) };
        for turn in 0.. {
            if !shift.goes_on() {
                break;
            }
            let number = format!("+1206{}{turn:04}", self.prefix);
            let call = match turn % 2 {
                0 => caller.make_call(&format!("tel:{number}")).await.ok(),
                _ => self.be_called(caller, &number).await,
            };
            sleep(self.pause).await;
            if let Some(call) = call {
                // Its result is one of the commands.
                let _ = caller.hang_up(&call).await;
            }
            // Calls that are left over after a refused or unanswered command are ended at the phone.
            while self.pbx.hang_up(&self.phone, None).await {}
        }
        commands.0.into_inner()
    }

    async fn be_called(&self, caller: Caller<'_>, from: &str) -> Option<String> {
        let call = self.pbx.ring(&self.phone, from).await.ok()?;
        caller.is_in(Phase::Alerting, &call, "DeliveredEvent").await.ok()?;
        caller.answer(&call).await.ok()?;
        sleep(self.pause).await;
        caller.hold(&call).await.ok()?;
        sleep(self.pause).await;
        caller.retrieve(&call).await.ok()?;
        sleep(self.pause).await;
        Some(call)
    }
}

/// The commands of one user, with the results that it got.
#[derive(Default)]
struct Commands(Mutex<Vec<(String, CommandResult)>>);

impl Results for Commands {
    fn answered(&self, command: &'static str, about: &str, answer: &Result<Reply, Unanswered>) {
        let results = match answer {
            Ok(reply) if reply.is_done() => CommandResult::Done,
            Ok(reply) => CommandResult::Refused(format!("{:?}", reply.refusal())),
            Err(error) if error.is_definite() => CommandResult::Refused(error.to_string()),
            Err(_) => CommandResult::Unknown,
        };
        self.0.lock().push((name(command, about), results));
    }
}

/// A command's name: no two commands of a run have the same one.
fn name(command: &str, about: &str) -> String {
    let about: String = match command {
        "MakeCall" => about.chars().filter(char::is_ascii_digit).collect(),
        _ => about.to_owned(),
    };
    format!("{command} {about}")
}

/// The name of a command that the PBX has received.
pub fn name_of(service: &Service) -> Option<String> {
    let about = match service {
        Service::MakeCall { called, .. } => called,
        Service::AnswerCall { call } | Service::HoldCall { call } | Service::RetrieveCall { call } => &call.call,
        Service::ClearConnection { connection, .. } => &connection.call,
        _ => return None,
    };
    Some(name(service.name(), about))
}

/// Time-out for sign-ins that are refused temporarily and repeated. On a busy machine the quorum or a CTI
/// link may be missing for a moment.
const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(30);
/// Repeated sign-ins must leave a busy machine the time to recover.
const REFUSED: Backoff = Backoff { first_ms: 50, ceiling_ms: 2_000 };
/// The longest wait for an event of a placed call.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A Lync client of the workload, and the device that it controls.
pub struct Member {
    pub user: RccUser,
    pub device: String,
    /// The dialog at sign-in.
    dialog: Mutex<Dialog>,
    /// The last sign-in has succeeded.
    has_signed_in: AtomicBool,
}

/// Gateway's tag and cross-reference id, which identify a user's dialog and monitor.
type Dialog = (Option<String>, Option<String>);

/// Why a user no longer has the session of its sign-in.
#[derive(Debug, thiserror::Error)]
enum SessionLostError {
    #[error("its refresh failed: {0}")]
    Refresh(Unanswered),
    #[error("{0:?}")]
    Violations(Vec<Violation>),
    #[error("it has another dialog or monitor")]
    Replaced,
}

fn is_for_now(reason: &SignInError) -> bool {
    match reason {
        SignInError::Invite(reason) | SignInError::Service { why: reason, .. } => reason.is_for_now(),
        SignInError::Refused { failure, .. } => matches!(failure, Failure::SystemResource(_)),
        SignInError::NotNormal { .. } => true,
    }
}

impl Member {
    pub fn new(user: RccUser, device: String) -> Self {
        Self { user, device, dialog: Mutex::default(), has_signed_in: AtomicBool::new(false) }
    }

    pub fn has_signed_in(&self) -> bool {
        self.has_signed_in.load(Ordering::Relaxed)
    }

    fn dialog(&self) -> Dialog {
        (self.user.remote_tag(), self.user.xref())
    }

    pub async fn sign_in(&self) -> Result<(), SignInError> {
        let started_at = Instant::now();
        let mut result = self.user.sign_in().await;
        let mut refusals = 0;
        while result.as_ref().is_err_and(is_for_now) && started_at.elapsed() < SIGN_IN_TIMEOUT {
            refusals += 1;
            tokio::time::sleep(REFUSED.delay(refusals)).await;
            result = self.user.sign_in().await;
        }
        *self.dialog.lock() = self.dialog();
        self.has_signed_in.store(result.is_ok(), Ordering::Relaxed);
        result.map(drop)
    }

    /// Calls another user, who answers.
    pub async fn call(&self, other: &Self) -> Result<(), CallFailure> {
        talk(&self.user, &other.user, CALL_TIMEOUT).await.map(drop)
    }

    pub fn is_to_refresh(&self) -> bool {
        self.has_signed_in() && self.user.refresh_in().is_some_and(|left| left.is_zero())
    }

    /// Refreshes the session. If the dialog was refused with 481, the user signs in again, as Lync does.
    /// `Err`: why the refresh failed.
    pub async fn refresh(&self) -> Result<(), Unanswered> {
        let refreshed = self.user.refresh().await;
        if !self.user.is_signed_in() || matches!(refreshed, Err(Unanswered::Sip { status: 481, .. })) {
            // If this fails, the generator repeats it.
            let _ = self.sign_in().await;
        }
        refreshed.map(drop)
    }

    /// The user's name and the reason, if its session is lost.
    pub async fn loss_report(&self) -> Option<String> {
        self.check_session().await.err().map(|error| format!("{}: {error}", self.user.name()))
    }

    /// Checks that the dialog and the monitor are those of the sign-in.
    async fn check_session(&self) -> Result<(), SessionLostError> {
        let dialog = self.dialog.lock().clone();
        let is_same = self.dialog() == dialog;
        let grave: Vec<Violation> =
            self.user.violations().into_iter().filter(|violation| !violation.is_explained_by_takeover()).collect();
        match self.refresh().await {
            Err(reason) => Err(SessionLostError::Refresh(reason)),
            Ok(()) if !grave.is_empty() => Err(SessionLostError::Violations(grave)),
            Ok(()) if !is_same => Err(SessionLostError::Replaced),
            Ok(()) => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::ConnectionId;

    use super::*;

    #[test]
    fn a_command_has_the_same_name_at_the_user_and_at_the_pbx() {
        let called = "tel:+12060000001".to_owned();
        let make = Service::MakeCall { calling: "5101".into(), called, auto_originate: None, correlator: None };
        assert_eq!(name_of(&make).as_deref(), Some("MakeCall 12060000001"));
        assert_eq!(name("MakeCall", "+12060000001"), "MakeCall 12060000001");
        let clear = Service::ClearConnection { connection: ConnectionId::new("c7", "5101"), reason: None };
        assert_eq!(name_of(&clear), Some(name("ClearConnection", "c7")));
    }
}
