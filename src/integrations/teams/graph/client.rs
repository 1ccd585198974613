//! The four requests: sign in, find a person, set and clear the presence. The caller retries.

use std::time::Duration;

use hyper::Method;
use lyncpin_node::entra::{self, EntraError, Token, encoded};
use lyncpin_node::transport::{Gate, HttpClient, Trust};
use lyncpin_proto::config::Teams;
use lyncpin_proto::machine::directory::address_of_record;
use serde_json::{Value, json};

use super::person::Person;
use crate::teams::machine::{Action, EXPIRY_MINUTES, ObjectId, Outcome};

const TIMEOUT: Duration = Duration::from_secs(10);

pub struct GraphClient {
    http: HttpClient,
    settings: Teams,
}

impl GraphClient {
    pub fn new(settings: &Teams) -> Self {
        let trust = Trust::file_and_machine(settings.authorities.as_deref());
        Self { http: HttpClient::new(trust, settings.proxy_keys().proxy(), TIMEOUT), settings: settings.clone() }
    }

    pub(crate) fn behind(self, gate: Gate) -> Self {
        Self { http: self.http.behind(gate), ..self }
    }

    pub async fn sign_in(&self) -> Result<Token, EntraError> {
        entra::sign_in(&self.http, &self.settings.application(), self.settings.graph_url.origin()).await
    }

    /// `user`: a SIP address, with or without its scheme.
    pub async fn find(&self, token: &Token, user: &str) -> Result<Option<Person>, EntraError> {
        let Some((name, host)) = address_of_record(user) else { return Ok(None) };
        let address = format!("{name}@{host}");
        let url = format!("{}/v1.0/users?{}", self.settings.graph_url.origin(), encoded(&Person::query(&address)));
        match self.send(token, Method::GET, &url, None).await {
            // No account has such a long address.
            Err(EntraError::TooLong) => Ok(None),
            body => Ok(Person::among(body?["value"].as_array().ok_or(EntraError::Malformed)?, &address)),
        }
    }

    pub async fn set(&self, token: &Token, id: ObjectId) -> Result<(), EntraError> {
        let expiry = format!("PT{EXPIRY_MINUTES}M");
        let body = json!({ "availability": "Busy", "activity": "InACall", "expirationDuration": expiry });
        self.change(token, id, "setPresence", body).await
    }

    /// Clears a person's presence. It also succeeds if no status was set.
    pub async fn clear(&self, token: &Token, id: ObjectId) -> Result<(), EntraError> {
        match self.change(token, id, "clearPresence", json!({})).await {
            Err(EntraError::Refused { status: 404, .. }) => Ok(()),
            result => result,
        }
    }

    pub(crate) async fn execute(&self, token: &Token, action: &Action) -> Result<Outcome, EntraError> {
        match action {
            Action::Find(user) => {
                Ok(self.find(token, user).await?.map_or(Outcome::NoAccount, |person| Outcome::Found(person.id)))
            }
            Action::Set(id) => match self.set(token, *id).await {
                Err(EntraError::Refused { status: 404, .. }) => Ok(Outcome::NoAccount),
                result => result.map(|()| Outcome::Done),
            },
            Action::Clear(id) => self.clear(token, *id).await.map(|()| Outcome::Done),
        }
    }

    /// Both nodes use the same session, so one can clear what the other has set.
    async fn change(&self, token: &Token, id: ObjectId, action: &str, mut body: Value) -> Result<(), EntraError> {
        body["sessionId"] = json!(self.settings.client_id);
        let url = format!("{}/v1.0/users/{id}/presence/{action}", self.settings.graph_url.origin());
        self.send(token, Method::POST, &url, Some(body)).await.map(drop)
    }

    async fn send(&self, token: &Token, method: Method, url: &str, body: Option<Value>) -> Result<Value, EntraError> {
        let authorization = format!("Bearer {}", token.secret.reveal());
        let mut headers = vec![("authorization", authorization.as_str())];
        headers.extend(body.is_some().then_some(("content-type", "application/json")));
        entra::send(&self.http, method, url, &headers, body.map(|body| body.to_string()).unwrap_or_default()).await
    }
}
