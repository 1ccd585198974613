//! The test of the provider's settings: each step of a sign-in that works without a person.

use axum::extract::Query;
use hyper::{Method, Uri};
use lyncpin_config::Secret;
use lyncpin_config::sign_on::{Provider, SignOn};
use lyncpin_http::{ApiError, Trouble};
use lyncpin_node::entra::{self, encoded};
use serde_json::Value;

use super::Pending;
use super::client::{Client, Discovery, FORM, Lack, code_form, described};
use super::error::SignOnError;
use super::id_token::CLOCK_SKEW_S;

/// Returns what would make a sign-in fail. `pages`: the redirect addresses that must be registered, if any.
pub async fn run(settings: &SignOn, pages: &[&str]) -> Result<Option<Trouble>, ApiError> {
    let Some(client) = Client::new(settings) else {
        return Ok(Some(Trouble::new("no issuer is named", "enter that of your provider")));
    };
    let error = check(&client, &Pending::new()?, pages).await.err();
    Ok(error.map(|error| Trouble::new(error.to_string(), error.remedy())))
}

async fn check(client: &Client, pending: &Pending, pages: &[&str]) -> Result<(), SignOnError> {
    let discovery = client.discover().await?;
    match discovery.lack {
        Some(Lack::CodeFlow) => return Err(SignOnError::NoCodeFlow),
        Some(Lack::SigningKey) => return Err(SignOnError::NoSigningKey),
        Some(Lack::Algorithm) => return Err(SignOnError::Algorithm),
        None => {}
    }
    if let Some(seconds) = discovery.clock_ahead_s.filter(|seconds| *seconds > CLOCK_SKEW_S) {
        return Err(SignOnError::Clock { seconds });
    }
    let secret = client.secret().await?;
    if client.settings.provider == Provider::Entra {
        check_secret_at_entra(client, &discovery, &secret).await?;
    } else {
        let page = pages.first().copied().unwrap_or(client.issuer.as_str());
        check_secret(client, &discovery, &secret, code_form("test", pending, page)).await?;
    }
    for page in pages {
        check_page(client, &discovery, pending, page).await?;
    }
    Ok(())
}

/// Sends a made-up code. The provider must refuse the code, and nothing else of the request.
async fn check_secret(
    client: &Client,
    discovery: &Discovery,
    secret: &Secret,
    made_up: Vec<(&'static str, String)>,
) -> Result<(), SignOnError> {
    match client.request_token(discovery, secret, made_up.clone()).await {
        Err(SignOnError::CodeRefused { .. }) => {}
        Err(error) => return Err(error),
        Ok(_) => return Err(SignOnError::Malformed { resource: "answer to a wrong code" }),
    }
    // A provider may check the code before the secret. A request without a code then shows more (RFC 6749 §4.4).
    let without_code = vec![("grant_type", "client_credentials".to_owned())];
    let Err(refusal @ SignOnError::ClientRefused { .. }) = client.request_token(discovery, secret, without_code).await
    else {
        return Ok(());
    };
    // That refusal may be about the grant. It is, if the provider has checked the secret with the code.
    match client.request_token(discovery, &Secret::new("wrong"), made_up).await {
        Err(SignOnError::CodeRefused { .. }) => Err(refusal),
        _ => Ok(()),
    }
}

/// Entra ID refuses a made-up code before it checks the client. So this requests the application's own token
/// (RFC 6749 §4.4), which needs no permission.
async fn check_secret_at_entra(client: &Client, discovery: &Discovery, secret: &Secret) -> Result<(), SignOnError> {
    let form = encoded(&[
        ("grant_type", "client_credentials".to_owned()),
        ("client_id", client.client_id().to_owned()),
        ("client_secret", secret.reveal().to_owned()),
        ("scope", "https://graph.microsoft.com/.default".to_owned()),
    ]);
    entra::send(&client.http(), Method::POST, discovery.token.as_str(), &[FORM], form).await?;
    Ok(())
}

/// Begins a sign-in as a browser does. A provider answers an unknown redirect address itself, and sends other errors to that
/// address (RFC 6749 §4.1.2.1).
async fn check_page(client: &Client, discovery: &Discovery, pending: &Pending, page: &str) -> Result<(), SignOnError> {
    let resource = "sign-in page";
    let url = client.sign_in_url(discovery, pending, page).parse().map_err(|_| SignOnError::Malformed { resource })?;
    let response = client.http().send(Method::GET, &url, &[("accept", "application/json")], Vec::new()).await?;
    let reply = match response.status {
        400 | 403 => serde_json::from_slice(&response.body).unwrap_or_default(),
        300..400 => match response.location.as_deref().and_then(query_of) {
            Some(query) if query["error"].is_string() => query,
            _ => return Ok(()),
        },
        // With 401, AD FS asks the browser for the Windows account.
        200..300 | 401 => return Ok(()),
        status => return Err(SignOnError::Status { resource, status }),
    };
    Err(SignOnError::PageRefused { page: page.to_owned(), reply: described(response.status, &reply) })
}

fn query_of(location: &str) -> Option<Value> {
    let uri: Uri = format!("/?{}", location.split_once(['?', '#'])?.1).parse().ok()?;
    Some(Value::Object(Query::try_from_uri(&uri).ok()?.0))
}
