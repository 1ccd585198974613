//! One node's use of the mail server: its alerts, and the back-off after a failed connection or log-in.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_config::{Cluster, Config, Mail};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::{ApiError, Done};
use lyncpin_node::clock::now_ms;
use lyncpin_protocol::text::listed;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout, timeout_at};
use tracing::warn;

use super::error::MailError;
use super::letter::{Letter, Sender};
use super::smtp::{Connection, REPLY_TIMEOUT, Refused, Server};

pub(super) const RETRY: Backoff = Backoff { first_ms: 2_000, ceiling_ms: 120_000 };
/// The pause after a 5xx reply. Faster attempts with a wrong password could lock the account.
pub(super) const REJECTED_PAUSE: Duration = Duration::from_secs(900);
/// A server that fails must show before the first alert needs it.
const PROBE_INTERVAL: Duration = Duration::from_secs(3_600);
/// An administrator waits for the result.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);
/// A log-in that takes longer no longer delays the next one.
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of one attempt to send a mail.
#[derive(Debug)]
pub(super) enum Outcome {
    /// The server cannot be used. Its back-off decides on the next attempt.
    NotTried,
    /// For all recipients.
    Failed(MailError),
    /// The server may have delivered it without a confirmation, and the outbox sends no further copy.
    GivenUp,
    /// The server has accepted the mail for all recipients but these.
    Answered(Vec<Refused>),
}

pub struct Mailer {
    server: Server,
    pub(super) sender: Sender,
    /// `host:port`, for messages.
    name: String,
    /// Held during a log-in, so that a wrong password is sent once, however many mails wait.
    lock: tokio::sync::Mutex<()>,
    state: Mutex<State>,
}

struct State {
    /// Why the last connection or log-in has failed.
    failure: Option<String>,
    /// Those in a row, without tests.
    failures: u32,
    /// That failure was a 5xx reply.
    is_rejected: bool,
    /// The end of the back-off, or else the time of the next probe.
    next_attempt: Instant,
    /// Why the last mail has failed after the log-in. Only an accepted mail shows that this is over.
    mail_failure: Option<String>,
    /// The recipients of alerts whom the server has refused, with its reply.
    refusals: BTreeMap<String, String>,
    /// When the server has last accepted a mail, from any node.
    accepted_at: Option<Instant>,
    /// A test mail was accepted, and the other node has not been informed yet.
    is_test_unshared: bool,
}

impl Mailer {
    /// `None`: no server is configured.
    pub(crate) fn from_config(config: &Config) -> Option<Arc<Self>> {
        let server = Server { settings: config.mail.clone(), own_name: config.sip.fqdn.clone() };
        Self::new(server, Sender { site: config.cluster.name.clone(), node: Cluster::voter_name(config.node.id) })
    }

    pub(super) fn new(server: Server, sender: Sender) -> Option<Arc<Self>> {
        let name = format!("{}:{}", server.settings.server.as_ref()?, server.settings.port());
        let state = Mutex::new(State {
            failure: None,
            failures: 0,
            is_rejected: false,
            next_attempt: Instant::now(),
            mail_failure: None,
            refusals: BTreeMap::new(),
            accepted_at: None,
            is_test_unshared: false,
        });
        Some(Arc::new(Self { server, sender, name, lock: tokio::sync::Mutex::default(), state }))
    }

    pub(super) fn settings(&self) -> &Mail {
        &self.server.settings
    }

    pub(crate) fn alert(&self) -> Option<Alert> {
        let state = self.state.lock();
        let failure = state.failure.as_ref().or(state.mail_failure.as_ref());
        let message = failure.cloned().or_else(|| self.describe_refusals(&state.refusals))?;
        let remedy = "check the mail server and the settings of [mail], then run `lyncpin ctl test-mail` on this node";
        Some(Alert::new(AlertKind::Mail, message, remedy))
    }

    /// Sends a test mail now, also during a back-off. Its failure delays no other mail.
    pub async fn test(&self) -> Result<Done, ApiError> {
        let not_sent = |error: MailError| ApiError::failed(TestError::NotSent { description: self.describe(&error) });
        let (to, deadline) = (&self.settings().to, Instant::now() + TEST_TIMEOUT);
        let connection = self.open(TEST_TIMEOUT / 2, true).await.map_err(not_sent)?;
        let letter = self.sender.test(now_ms());
        let Ok(sent) = timeout_at(deadline, self.send_on(connection, to, &letter)).await else {
            return Err(not_sent(MailError::TestTimedOut(TEST_TIMEOUT)));
        };
        let refused = sent.map_err(not_sent)?;
        self.note_recipients(to, &refused);

        let mut state = self.state.lock();
        state.is_test_unshared |= refused.len() < to.len();
        match self.describe_refusals(&state.refusals) {
            Some(refusals) => Err(ApiError::failed(TestError::RecipientsRefused { refusals })),
            None => Ok(Done::new(format!("{} has accepted a test mail to {}", self.name, listed(to)))),
        }
    }

    /// Whether a test mail was accepted since the last call.
    pub(super) fn take_accepted_test(&self) -> bool {
        std::mem::take(&mut self.state.lock().is_test_unshared)
    }

    /// Whether the last log-in has succeeded.
    pub(super) fn is_working(&self) -> bool {
        self.state.lock().failures == 0
    }

    /// Whether the server refuses this node permanently, and with it every mail.
    pub(super) fn is_rejected(&self) -> bool {
        let state = self.state.lock();
        state.failures > 0 && state.is_rejected
    }

    pub(super) fn may_send(&self) -> bool {
        self.is_working() || self.is_probe_due()
    }

    pub(super) fn is_probe_due(&self) -> bool {
        self.state.lock().next_attempt <= Instant::now()
    }

    pub(super) fn has_accepted_since(&self, at: Instant) -> bool {
        self.state.lock().accepted_at.is_some_and(|accepted_at| accepted_at > at)
    }

    /// Ends every pause, because the server has accepted a mail of either node.
    pub(super) fn end_pauses(&self) {
        let mut state = self.state.lock();
        state.accepted_at = Some(Instant::now());
        if state.failure.is_some() {
            state.next_attempt = Instant::now();
        }
    }

    /// Only logs in, which sets or clears the alert.
    pub(super) async fn probe(&self) {
        if let Some(connection) = self.open_in_turn().await {
            connection.quit().await;
        }
    }

    /// Sends a mail on a connection of its own.
    pub(super) async fn send(&self, to: &[String], letter: &Letter) -> Outcome {
        let Some(connection) = self.open_in_turn().await else { return Outcome::NotTried };
        self.send_on(connection, to, letter).await.map_or_else(Outcome::Failed, Outcome::Answered)
    }

    /// Sets or clears the alert about these recipients.
    pub(super) fn note_recipients(&self, to: &[String], refused: &[Refused]) {
        let refusals = &mut self.state.lock().refusals;
        refusals.retain(|address, _| !to.contains(address));
        for (address, error) in refused {
            warn!(address, reason = %error, "the mail server refuses a recipient of alerts");
            refusals.insert(address.clone(), error.reason());
        }
    }

    /// `None`: it has failed, or the log-in before it has.
    async fn open_in_turn(&self) -> Option<Connection> {
        let _guard = timeout(TURN_TIMEOUT, self.lock.lock()).await;
        if self.may_send() { self.open(REPLY_TIMEOUT, false).await.ok() } else { None }
    }

    async fn open(&self, limit: Duration, is_test: bool) -> Result<Connection, MailError> {
        let opened = Box::pin(self.server.open(limit)).await;
        let mut state = self.state.lock();
        state.failure = opened.as_ref().err().map(|error| self.describe(error));
        state.is_rejected = opened.as_ref().is_err_and(MailError::is_permanent);
        let pause = if let Err(error) = &opened {
            warn!(reason = %error, "the mail server cannot be used; the node retries");
            state.failures = state.failures.saturating_add(u32::from(!is_test));
            if state.is_rejected { REJECTED_PAUSE } else { RETRY.delay(state.failures.max(1)) }
        } else {
            state.failures = 0;
            PROBE_INTERVAL
        };
        state.next_attempt = Instant::now() + pause;
        opened
    }

    async fn send_on(
        &self,
        mut connection: Connection,
        to: &[String],
        letter: &Letter,
    ) -> Result<Vec<Refused>, MailError> {
        let sent = Box::pin(connection.send(self.settings().from.as_deref().unwrap_or_default(), to, letter)).await;
        match &sent {
            Ok(refused) if refused.len() < to.len() => {
                self.state.lock().mail_failure = None;
                self.end_pauses();
            }
            Ok(_) => {}
            Err(error) => {
                warn!(reason = %error, "the mail server has not accepted a mail");
                self.state.lock().mail_failure = Some(self.describe(error));
            }
        }
        connection.quit().await;
        sent
    }

    fn describe_refusals(&self, refusals: &BTreeMap<String, String>) -> Option<String> {
        let reply = refusals.values().next()?;
        let recipients: Vec<&str> = refusals.keys().map(String::as_str).collect();
        Some(format!("{} refuses mail to {}: {reply}", self.name, listed(&recipients)))
    }

    fn describe(&self, error: &MailError) -> String {
        format!("mail cannot be sent through {}: {}", self.name, error.reason())
    }
}

/// Why a test mail has not reached all recipients.
#[derive(Debug, thiserror::Error)]
enum TestError {
    #[error("{description}")]
    NotSent { description: String },
    #[error("{refusals}")]
    RecipientsRefused { refusals: String },
}
