//! The four requests: sign in, find a person, set and clear the presence. The caller retries.

use std::time::Duration;

use hyper::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::credential;
use super::error::GraphError;
use super::person::Person;
use crate::config::{HttpUrl, Secret, Teams};
use crate::machine::directory::address_of_record;
use crate::runtime;
use crate::teams::machine::{Action, EXPIRY_MINUTES, ObjectId, Outcome};
use crate::transport::{Gate, HttpClient};

const TIMEOUT: Duration = Duration::from_secs(10);
const TOKEN_LIFETIME_S_MAX: u64 = 86_400;

pub(crate) struct GraphClient {
    http: HttpClient,
    settings: Teams,
}

pub(crate) struct Token {
    authorization: Secret,
    /// After half its lifetime. The rest bridges an outage of the sign-in service.
    pub renew_at: Instant,
    pub expires_at: Instant,
}

impl GraphClient {
    pub async fn new(settings: &Teams) -> Result<Self, GraphError> {
        let authorities = settings.authorities.clone();
        let proxy = settings.proxy.clone();
        let http = runtime::run_blocking(move || HttpClient::new(authorities.as_deref(), proxy, TIMEOUT));
        Ok(Self { http: http.await?, settings: settings.clone() })
    }

    pub fn behind(self, gate: Gate) -> Self {
        Self { http: self.http.behind(gate), ..self }
    }

    /// The client credentials grant (RFC 6749 §4.4).
    pub async fn sign_in(&self) -> Result<Token, GraphError> {
        let Teams { tenant, client_id, sign_in_url, graph_url, .. } = &self.settings;
        let url = format!("{}/{}/oauth2/v2.0/token", sign_in_url.origin(), tenant.as_deref().unwrap_or_default());
        let settings = self.settings.clone();
        let endpoint = url.clone();
        let credential = runtime::run_blocking(move || credential::fields(&settings, &endpoint));
        let mut form = credential.await?;
        form.extend([
            ("grant_type", "client_credentials".to_owned()),
            ("client_id", client_id.clone().unwrap_or_default()),
            ("scope", format!("{}/.default", graph_url.origin())),
        ]);
        let headers = [("content-type", "application/x-www-form-urlencoded")];
        let sent_at = Instant::now();
        let body = self.send(Method::POST, &url, &headers, encoded(&form)).await?;
        let (token, seconds) =
            body["access_token"].as_str().zip(body["expires_in"].as_u64()).ok_or(GraphError::Malformed)?;
        let lifetime = Duration::from_secs(seconds.min(TOKEN_LIFETIME_S_MAX));
        let authorization = Secret::new(format!("Bearer {token}"));
        Ok(Token { authorization, renew_at: sent_at + lifetime / 2, expires_at: sent_at + lifetime })
    }

    /// `user`: a SIP address, with or without its scheme.
    pub async fn find(&self, token: &Token, user: &str) -> Result<Option<Person>, GraphError> {
        let Some((name, host)) = address_of_record(user) else { return Ok(None) };
        let address = format!("{name}@{host}");
        let url = format!("{}/v1.0/users?{}", self.settings.graph_url.origin(), encoded(&Person::query(&address)));
        match self.send(Method::GET, &url, &[("authorization", token.authorization.reveal())], String::new()).await {
            // No account has such a long address.
            Err(GraphError::TooLong) => Ok(None),
            body => Ok(Person::among(body?["value"].as_array().ok_or(GraphError::Malformed)?, &address)),
        }
    }

    pub async fn set(&self, token: &Token, id: ObjectId) -> Result<(), GraphError> {
        let expiry = format!("PT{EXPIRY_MINUTES}M");
        let body = json!({ "availability": "Busy", "activity": "InACall", "expirationDuration": expiry });
        self.change(token, id, "setPresence", body).await
    }

    /// Also succeeds if no status was set.
    pub async fn clear(&self, token: &Token, id: ObjectId) -> Result<(), GraphError> {
        match self.change(token, id, "clearPresence", json!({})).await {
            Err(GraphError::Refused { status: 404, .. }) => Ok(()),
            result => result,
        }
    }

    pub async fn execute(&self, token: &Token, action: &Action) -> Result<Outcome, GraphError> {
        match action {
            Action::Find(user) => {
                Ok(self.find(token, user).await?.map_or(Outcome::NoAccount, |person| Outcome::Found(person.id)))
            }
            Action::Set(id) => match self.set(token, *id).await {
                Err(GraphError::Refused { status: 404, .. }) => Ok(Outcome::NoAccount),
                result => result.map(|()| Outcome::Done),
            },
            Action::Clear(id) => self.clear(token, *id).await.map(|()| Outcome::Done),
        }
    }

    /// Both nodes use the same session, so one can clear what the other has set.
    async fn change(&self, token: &Token, id: ObjectId, action: &str, mut body: Value) -> Result<(), GraphError> {
        body["sessionId"] = json!(self.settings.client_id);
        let url = format!("{}/v1.0/users/{id}/presence/{action}", self.settings.graph_url.origin());
        let headers = [("authorization", token.authorization.reveal()), ("content-type", "application/json")];
        self.send(Method::POST, &url, &headers, body.to_string()).await.map(drop)
    }

    /// A body that is not JSON is returned as null.
    async fn send(
        &self,
        method: Method,
        url: &str,
        headers: &[(&str, &str)],
        body: String,
    ) -> Result<Value, GraphError> {
        let url: HttpUrl = url.parse().map_err(|_| GraphError::TooLong)?;
        let response = self.http.send(method, &url, headers, body.into_bytes()).await?;
        match response.status {
            200..300 => Ok(serde_json::from_slice(&response.body).unwrap_or_default()),
            _ => Err(GraphError::refusal(response)),
        }
    }
}

/// A form or a query.
fn encoded(fields: &[(&str, String)]) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    let pairs = fields.iter().map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, RESERVED)));
    pairs.collect::<Vec<_>>().join("&")
}
