//! One node's use of the mail server: one connection at a time, its last failure, and the back-off.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::{Done, NotDone, TroubleView};
use lyncpin_cluster::backoff::Backoff;
use lyncpin_node::clock::now_ms;
use lyncpin_node::entra;
use lyncpin_node::transport::{HttpClient, Trust};
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::config::{Cluster, Config, Host, Mail, Secret};
use lyncpin_proto::text::plural::listed;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};
use tracing::warn;

use super::letter::{Letter, Sender};
use super::smtp::{Delivery, MailError, Refused};

pub(super) const RETRY: Backoff = Backoff { first_ms: 2_000, ceiling_ms: 120_000 };
/// The pause after a 5xx reply. Faster attempts with a wrong password could lock the account.
pub(super) const REJECTED_PAUSE: Duration = Duration::from_secs(900);
/// A server that fails must show before the first alert needs it.
const PROBE_INTERVAL: Duration = Duration::from_secs(3_600);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(10);
/// The service for which Entra ID issues the token.
const EXCHANGE_ONLINE: &str = "https://outlook.office365.com";
pub(super) const REASON_CHARS_MAX: usize = 300;

/// The purpose of a connection.
pub(super) enum Request {
    /// Only logs in.
    Probe,
    Alert(Letter),
    Test(Letter),
}

pub struct Mailer {
    pub(super) settings: Mail,
    pub(super) sender: Sender,
    /// `host:port`, for messages.
    server: String,
    own_name: Host,
    /// The recipients whom the server has refused with the last mail that it accepted.
    refusals: Mutex<Option<String>>,
    /// Held by the thread of a connection, also after its time-out.
    turn: Arc<tokio::sync::Mutex<()>>,
    state: Mutex<State>,
}

struct State {
    failure: Option<String>,
    failures: u32,
    /// The server has rejected a mail. Only another mail can show that this is over.
    needs_mail: bool,
    next_attempt: Instant,
}

impl State {
    fn working(next_attempt: Instant) -> Self {
        Self { failure: None, failures: 0, needs_mail: false, next_attempt }
    }
}

impl Mailer {
    /// `None`: no server is configured.
    pub(crate) fn from_config(config: &Config) -> Option<Arc<Self>> {
        Some(Arc::new(Self {
            server: format!("{}:{}", config.mail.server.as_ref()?, config.mail.port()),
            settings: config.mail.clone(),
            own_name: config.sip.fqdn.clone(),
            refusals: Mutex::default(),
            sender: Sender { site: config.cluster.name.clone(), node: Cluster::voter_name(config.node.id) },
            turn: Arc::default(),
            state: Mutex::new(State::working(Instant::now())),
        }))
    }

    pub(crate) fn trouble(&self) -> Option<TroubleView> {
        Some(TroubleView {
            what: AlertName::Mail.into(),
            says: self.state.lock().failure.clone().or_else(|| self.refusals.lock().clone())?,
            remedy: "check the mail server and the settings of [mail], then run `lyncpin ctl test-mail` on this node"
                .to_owned(),
        })
    }

    /// Sends a test mail now, also during a back-off.
    pub async fn test(&self) -> Result<Done, NotDone> {
        let test = Request::Test(self.sender.test(now_ms()));
        self.execute(test)
            .await
            .map_err(|error| NotDone::failed(TestError::NotSent { description: self.describe(&error) }))?;
        match self.refusals.lock().clone() {
            Some(refusals) => Err(NotDone::failed(TestError::RecipientsRefused { refusals })),
            None => Ok(Done::new(format!("{} has accepted a test mail to {}", self.server, listed(&self.settings.to)))),
        }
    }

    pub(super) fn may_send(&self) -> bool {
        let state = self.state.lock();
        state.failures == 0 || state.next_attempt <= Instant::now()
    }

    pub(super) fn is_probe_due(&self) -> bool {
        let state = self.state.lock();
        !state.needs_mail && state.next_attempt <= Instant::now()
    }

    /// Sets or clears the trouble. A failed test delays no alert.
    pub(super) async fn execute(&self, request: Request) -> Result<(), MailError> {
        let is_probe = matches!(request, Request::Probe);
        let is_test = matches!(request, Request::Test(_));
        let letter = match request {
            Request::Probe => None,
            Request::Alert(letter) | Request::Test(letter) => Some(letter),
        };
        let result = self.deliver(self.settings.clone(), letter).await;
        let mut state = self.state.lock();
        match &result {
            Ok(refused) => {
                *state = State::working(Instant::now() + PROBE_INTERVAL);
                if !is_probe {
                    *self.refusals.lock() = self.describe_refusals(refused);
                }
            }
            Err(error) => {
                warn!(reason = %error, "the mail server cannot be used; the node retries");
                state.failure = Some(self.describe(error));
                state.failures = state.failures.saturating_add(u32::from(!is_test));
                state.needs_mail |= !is_probe && error.is_permanent();
                let pause = if error.is_permanent() { REJECTED_PAUSE } else { RETRY.delay(state.failures.max(1)) };
                state.next_attempt = Instant::now() + pause;
            }
        }
        result.map(drop)
    }

    /// Sends a mail to one person. It does not wait for the back-off of the alerts, and a refusal delays no alert.
    pub(super) async fn send_to(&self, address: &str, letter: Letter) -> Result<(), MailError> {
        let result = self.deliver(Mail { to: vec![address.to_owned()], ..self.settings.clone() }, Some(letter)).await;
        let mut state = self.state.lock();
        // A probe then sets or clears the trouble.
        let has_failed = result.as_ref().is_err_and(|error| !matches!(error, MailError::Refused(_)));
        if has_failed != (state.failures > 0) && !state.needs_mail {
            state.next_attempt = Instant::now();
        }
        result.map(drop)
    }

    async fn deliver(&self, settings: Mail, letter: Option<Letter>) -> Result<Vec<Refused>, MailError> {
        timeout(REQUEST_TIMEOUT, self.on_thread(settings, letter)).await.unwrap_or(Err(MailError::TimedOut))
    }

    /// Not on the runtime's pool, which would wait for a silent server when the node stops.
    async fn on_thread(&self, settings: Mail, letter: Option<Letter>) -> Result<Vec<Refused>, MailError> {
        let turn = self.turn.clone().lock_owned().await;
        let token = self.token().await?;
        let delivery = Delivery { settings, own_name: self.own_name.clone(), token };
        let (reply, result) = oneshot::channel();
        let work = move || {
            // Err: the caller no longer waits.
            let _ = reply.send(delivery.run(letter));
            drop(turn);
        };
        std::thread::Builder::new().name("mail".into()).spawn(work).map_err(MailError::Thread)?;
        result.await.unwrap_or(Err(MailError::TimedOut))
    }

    /// Mails are rare, so each gets a new token. `None`: the settings name no application.
    async fn token(&self) -> Result<Option<Secret>, MailError> {
        let Some(application) = self.settings.application() else { return Ok(None) };
        let trust = Trust::file_and_machine(self.settings.proxy_authorities.as_deref());
        let http = HttpClient::new(trust, self.settings.proxy_keys().proxy(), SIGN_IN_TIMEOUT);
        Ok(Some(entra::sign_in(&http, &application, EXCHANGE_ONLINE).await?.secret))
    }

    fn describe_refusals(&self, refused: &[Refused]) -> Option<String> {
        let (_, reply) = refused.first()?;
        let reply: String = reply.to_string().chars().take(REASON_CHARS_MAX).collect();
        let recipients: Vec<&str> = refused.iter().map(|(recipient, _)| recipient.as_str()).collect();
        let text = format!("{} refuses mail to {}: {reply}", self.server, listed(&recipients));
        warn!("{text}");
        Some(text)
    }

    fn describe(&self, error: &MailError) -> String {
        let reason: String = error.to_string().chars().take(REASON_CHARS_MAX).collect();
        format!("mail cannot be sent through {}: {reason}", self.server)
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
