//! Opens sessions. No refused password is sent again before its rest is over, and no unused session stays open.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use hyper::StatusCode;
use hyper::header::{HeaderMap, SET_COOKIE};
use lyncpin_cluster::runtime::spawn_task;
use lyncpin_config::SecretError;
use lyncpin_core::link::LoginBackoff;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::{Instant, timeout};

use super::{Client, JSON, Session, answered, json_of, request};
use crate::icws::accounts::{Account, AccountsError};
use crate::icws::http::{Http, NoAnswer, REQUESTS_MAX};
use crate::icws::refusal::{is_about_account, message_of};
use crate::icws::wire::{Arrival, Method};
use crate::{Connector, CtiAddress};

const APPLICATION: &str = "Lyncpin";
/// How long the answer to a log-in is awaited after its time-out, in order to delete its session.
const LATE_ANSWER: Duration = Duration::from_secs(30);

/// The users' passwords that the contact centre has refused, by phone. Kept when the link connects again.
#[derive(Default)]
pub(super) struct Refusals(Mutex<HashMap<String, Refused>>);

struct Refused {
    account: Account,
    rest: LoginBackoff,
    until: Instant,
}

impl Refused {
    fn is_of(&self, account: &Account) -> bool {
        self.account.user == account.user && self.account.password == account.password
    }
}

impl Refusals {
    pub(super) fn forget(&self) {
        self.0.lock().clear();
    }

    fn rests(&self, device: &str, account: &Account) -> bool {
        self.0.lock().get(device).is_some_and(|refused| refused.is_of(account) && Instant::now() < refused.until)
    }

    /// Returns the length of the rest.
    fn refused(&self, device: &str, account: &Account) -> Duration {
        let mut all = self.0.lock();
        let mut rest = all.get(device).filter(|last| last.is_of(account)).map(|last| last.rest).unwrap_or_default();
        let length = Duration::from_millis(rest.refused());
        all.insert(device.to_owned(), Refused { account: account.clone(), rest, until: Instant::now() + length });
        length
    }
}

/// Log-ins have their own connections, because they continue after the link has given them up.
pub(super) struct Logins {
    http: Http,
    room: Arc<Semaphore>,
    response_timeout: Duration,
    refusals: Arc<Refusals>,
}

/// The session with the body of its answer, or the reply to a log-in that has failed.
type Opened = Result<(Session, Value), Arrival>;

impl Logins {
    pub(super) fn new(
        network: Arc<dyn Connector>,
        address: CtiAddress,
        response_timeout: Duration,
        refusals: Arc<Refusals>,
    ) -> Self {
        let http = Http::new(network, address, response_timeout + LATE_ANSWER);
        Self { http, room: Arc::new(Semaphore::new(REQUESTS_MAX)), response_timeout, refusals }
    }

    /// If the caller no longer waits when the session opens, the session is deleted. It has no station by then, so
    /// this cannot disturb another node.
    async fn open(self: Arc<Self>, name: String, host: String, account: Account) -> Opened {
        let timed_out = || Err(answered(Err(NoAnswer::TimedOut)));
        let Ok(room) = self.room.clone().acquire_owned().await else { return timed_out() };
        let (response_timeout, (caller, opened)) = (self.response_timeout, oneshot::channel());
        spawn_task(async move {
            if let Err(Ok((unused, _))) = caller.send(self.exchange(&name, host, &account).await) {
                unused.delete(&self.http).await;
            }
            drop(room);
        });
        timeout(response_timeout, opened).await.ok().and_then(Result::ok).unwrap_or_else(timed_out)
    }

    async fn exchange(&self, name: &str, host: String, account: &Account) -> Opened {
        let body = json!({
            "__type": "urn:inin.com:connection:icAuthConnectionRequestSettings",
            "applicationName": APPLICATION,
            "userID": account.user,
            "password": account.password.reveal(),
        });
        let call = request(Method::Post, "/icws/connection?include=features,version", &body, JSON);
        let answer = match self.http.call(&host, call).await {
            Ok(answer) if answer.status == StatusCode::CREATED => answer,
            other => return Err(self.failed(name, account, answered(other))),
        };
        self.refusals.0.lock().remove(name);
        let mut body = json_of(&answer);
        let text = |name: &str| body[name].as_str().unwrap_or_default().to_owned();
        let session =
            Session { host, id: text("sessionId"), token: text("csrfToken"), cookie: cookie(&answer.headers) };
        if session.id.is_empty() || session.token.is_empty() {
            return Err(Arrival::Failed { why: "the log-in was accepted without a session".to_owned() });
        }
        if let Some(members) = body.as_object_mut() {
            members.remove("csrfToken");
            members.remove("sessionId");
        }
        Ok((session, body))
    }

    /// Begins the rest of a user's password, and adds it to the message. The link rests for its own password.
    fn failed(&self, name: &str, account: &Account, arrival: Arrival) -> Arrival {
        match arrival {
            Arrival::Answer { status, body } if !name.is_empty() && is_about_account(status, &body) => {
                let minutes = self.refusals.refused(name, account).as_secs() / 60;
                let message = format!(
                    "its password rests for {minutes} minutes, so that the account is not locked; \
                     a changed password or `lyncpin ctl reload` ends the rest. {}",
                    message_of(status, &body)
                );
                Arrival::Answer { status: StatusCode::UNAUTHORIZED.as_u16(), body: json!({"message": message}) }
            }
            other => other,
        }
    }
}

#[derive(Debug, thiserror::Error)]
enum AccountUnreadable {
    #[error("no password is configured")]
    NoPassword,
    #[error(transparent)]
    Password(#[from] SecretError),
    #[error(transparent)]
    Accounts(#[from] AccountsError),
}

impl Client {
    /// The account for the log-in. `None`: the phone has none.
    fn account(&self, session: &str) -> Result<Option<Account>, AccountUnreadable> {
        if !session.is_empty() {
            return Ok(self.accounts.of(session)?);
        }
        let password = self.link.password().ok_or(AccountUnreadable::NoPassword)?.load()?;
        let user = self.link.user().unwrap_or_default().to_owned();
        Ok(Some(Account { user, password, station: None, remote_number: None, kind: None }))
    }

    pub(super) async fn log_in(&self, id: u64, name: &str, host: String) -> Arrival {
        let account = match self.account(name) {
            Ok(Some(account)) => account,
            Ok(None) => return Arrival::NoAccount,
            Err(error) => return Arrival::Failed { why: error.to_string() },
        };
        if self.logins.refusals.rests(name, &account) {
            return Arrival::Answer { status: StatusCode::UNAUTHORIZED.as_u16(), body: Value::Null };
        }
        let (session, body) = match self.logins.clone().open(name.to_owned(), host, account.clone()).await {
            Ok((session, body)) => (Arc::new(session), body),
            Err(failed) => return failed,
        };
        if !self.keep(id, name, &session) {
            session.delete(&self.http).await;
            if name.is_empty() {
                // The gateway has a session already. The driver only learns that this server is active.
                return Arrival::Answer { status: StatusCode::CREATED.as_u16(), body: Value::Null };
            }
            return Arrival::Failed { why: "another log-in has replaced this one".to_owned() };
        }
        Arrival::LoggedIn { body, station: account.station, remote_number: account.remote_number }
    }

    /// Stores the session if the driver still needs it: a user's last one, or the gateway's first one.
    fn keep(&self, id: u64, name: &str, session: &Arc<Session>) -> bool {
        let mut sessions = self.sessions.lock();
        let wanted = sessions.get_mut(name).filter(|(last, open)| open.is_none() && (name.is_empty() || *last == id));
        wanted.map(|(_, open)| *open = Some(session.clone())).is_some()
    }
}

impl Session {
    async fn delete(&self, http: &Http) {
        // Err: the contact centre ends the session by itself, later.
        let _ = http.call(&self.host, self.call(Method::Delete, "/connection", &Value::Null, JSON)).await;
    }
}

/// The cookies of an answer, without their attributes.
fn cookie(headers: &HeaderMap) -> String {
    let pairs = headers.get_all(SET_COOKIE).iter().filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
    pairs.map(str::trim).collect::<Vec<_>>().join("; ")
}
