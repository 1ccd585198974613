//! The client for Microsoft Graph: sign in, find a person, set and clear the presence. The machine decides what it sends.

use std::time::Duration;

use hyper::Method;
use lyncpin_config::Teams;
use lyncpin_core::people::user_index::address_of_record;
use lyncpin_node::entra::{self, EntraError, Token, encoded};
use lyncpin_node::transport::{Gate, HttpClient, HttpError, Trust};
use serde_json::{Value, json};

use crate::teams::machine::{Action, EXPIRY_MINUTES, ObjectId, Outcome};

// The four requests: sign in, find a person, set and clear the presence. The caller retries.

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

// The effect of a failed request to Microsoft on Teams, and what an administrator can do.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    SignIn,
    Lookup,
    Presence,
}

/// Even a failure to connect is not definite: it may follow an attempt on a reused connection.
pub(crate) fn outcome_of(error: &EntraError) -> Outcome {
    let is_definite = !matches!(error, EntraError::Http(_) | EntraError::Refused { status: 500.., .. });
    Outcome::Failed { is_definite, retry_after_ms: error.retry_after_ms() }
}

impl Step {
    pub fn remedy(self, error: &EntraError) -> &'static str {
        use EntraError::{Http, Refused};
        if let Some(remedy) = error.sign_in_remedy() {
            return remedy;
        }
        match (error, self) {
            (Http(HttpError::Tls(_)), _) => "if a proxy inspects TLS, name its authority in [teams] authorities",
            (Http(HttpError::Authorities(_)), _) => "install ca-certificates, and check [teams] authorities",
            (Http(HttpError::ProxyLogin | HttpError::ProxyPassword(_)), _) => "enter the proxy's account in [teams]",
            (Http(_), _) => "allow HTTPS from this node to sign_in_url and graph_url, or set [teams] proxy",
            (Refused { status: 429, .. }, _) => {
                "lower [teams] requests_per_second, and use the registration for this site only"
            }
            (Refused { status: 500.., .. }, _) => "see the service health in the Microsoft 365 admin center",
            (Refused { .. }, Self::SignIn) => {
                "compare [teams] with the registration in Entra ID, as docs/features/teams.md describes"
            }
            (Refused { status: 401 | 403, .. }, Self::Lookup) => {
                "add the application permission User.Read.All, and grant admin consent"
            }
            (Refused { status: 401 | 403, .. }, Self::Presence) => {
                "add the application permission Presence.ReadWrite.All, and grant admin consent; \
                 if only some people fail, check their licences for Teams"
            }
            (Refused { status: 404, .. }, Self::Presence) => "check that the person has a licence for Teams",
            _ => "check sign_in_url, graph_url and proxy in [teams]",
        }
    }
}

/// The first property that any account matches decides.
const PROPERTIES: [&str; 3] = ["imAddresses", "userPrincipalName", "mail"];

pub struct Person {
    pub id: ObjectId,
    pub principal_name: String,
}

impl Person {
    /// The query for all accounts with this address. In an OData literal, a quote is doubled.
    fn query(address: &str) -> [(&'static str, String); 2] {
        let text = address.replace('\'', "''");
        let filter = format!("imAddresses/any(a:a eq '{text}') or userPrincipalName eq '{text}' or mail eq '{text}'");
        [("$filter", filter), ("$select", format!("id,{}", PROPERTIES.join(",")))]
    }

    /// `None` also if two accounts match equally: a guess could change a stranger's status.
    fn among(accounts: &[Value], address: &str) -> Option<Self> {
        let address = address.to_lowercase();
        let is_address = |value: &Value| value.as_str().is_some_and(|text| text.to_lowercase() == address);
        let has_address = |value: &Value| is_address(value) || value.as_array().into_iter().flatten().any(is_address);
        let matching =
            |property: &str| Vec::from_iter(accounts.iter().filter(|account| has_address(&account[property])));
        let best = PROPERTIES.into_iter().map(matching).find(|found| !found.is_empty())?;
        let [account] = best[..] else { return None };
        let principal_name = account["userPrincipalName"].as_str().unwrap_or_default().to_owned();
        Some(Self { id: ObjectId::parse(account["id"].as_str()?)?, principal_name })
    }
}
