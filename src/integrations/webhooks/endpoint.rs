//! Signs requests, and posts them to one receiver.

use std::sync::Arc;
use std::time::Duration;

use hyper::Method;
use lyncpin_config::{Secret, SecretError, SecretSource, WebhookReceiver};
use lyncpin_node::clock::since_epoch;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::transport::{Gate, HttpClient, HttpError, HttpResponse, Trust};
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::task::JoinError;

use super::machine::{Attempt, MalformedSecret, SigningKey};

/// Requests that read their secrets at a time. Each needs a thread, and a new sender begins with dozens of requests.
const READERS_MAX: usize = 4;

/// Except after `Http`, nothing was sent.
#[derive(Debug, thiserror::Error)]
enum PostError {
    #[error(transparent)]
    Secret(#[from] SecretError),
    #[error(transparent)]
    Malformed(#[from] MalformedSecret),
    #[error(transparent)]
    Stopped(#[from] JoinError),
    #[error(transparent)]
    Http(#[from] HttpError),
}

pub(super) struct Endpoint {
    receiver: WebhookReceiver,
    client: HttpClient,
    readers: Semaphore,
}

impl Endpoint {
    pub fn new(receiver: &WebhookReceiver, gate: Gate) -> Arc<Self> {
        let trust = Trust::file_or_machine(receiver.authorities.as_deref());
        let timeout = Duration::from_secs(receiver.timeout_s.into());
        let client = HttpClient::new(trust, receiver.proxy_keys().proxy(), timeout).behind(gate);
        Arc::new(Self { receiver: receiver.clone(), client, readers: Semaphore::new(READERS_MAX) })
    }

    pub async fn post(self: &Arc<Self>, id: String, payload: Value) -> Attempt {
        match self.send(&id, payload.to_string()).await {
            Ok(response) => Attempt::answered(response.status, response.retry_after_ms),
            Err(error) => Attempt::Unanswered { reason: error.to_string() },
        }
    }

    async fn send(self: &Arc<Self>, id: &str, body: String) -> Result<HttpResponse, PostError> {
        let this = self.clone();
        let reader = self.readers.acquire().await;
        let (keys, authorization) = spawn_blocking(move || (this.keys(), this.authorization())).await?;
        drop(reader);

        let keys = keys?;
        let authorization = authorization?;
        let unix_s = since_epoch().as_secs();
        let signatures: Vec<String> = keys.iter().map(|key| key.sign(id, unix_s, &body)).collect();
        let timestamp = unix_s.to_string();
        let signature = signatures.join(" ");
        let mut headers = vec![
            ("content-type", "application/json"),
            ("webhook-id", id),
            ("webhook-timestamp", &timestamp),
            ("webhook-signature", &signature),
        ];
        headers.extend(authorization.as_ref().map(|secret| ("authorization", secret.reveal())));
        Ok(self.client.send(Method::POST, &self.receiver.url, &headers, body.into_bytes()).await?)
    }

    fn authorization(&self) -> Result<Option<Secret>, SecretError> {
        self.receiver.authorization_password_file.clone().map(|file| SecretSource::File(file).load()).transpose()
    }

    /// Reads the files each time, so a corrected secret needs no restart.
    fn keys(&self) -> Result<Vec<SigningKey>, PostError> {
        self.receiver.secrets().map(|(_, source)| Ok(SigningKey::from_secret(&source.load()?)?)).collect()
    }
}
