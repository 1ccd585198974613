//! One simulated user, with a phone.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use lyncpin_node::client::{RccUser, SignInError, Unanswered, Violation};
use lyncpin_node::supervision::intensity::Backoff;
use lyncpin_proto::csta::Failure;
use parking_lot::Mutex;

use crate::workload::{CallFailure, talk};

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
