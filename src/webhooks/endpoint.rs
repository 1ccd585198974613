//! Signs requests, and posts them to one receiver.

use std::sync::Arc;
use std::time::Duration;

use hyper::Method;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::task::{JoinError, spawn_blocking};

use super::machine::{Attempt, MalformedSecret, SigningKey};
use crate::clock::since_epoch;
use crate::config::{SecretError, WebhookReceiver};
use crate::transport::{Gate, HttpClient, HttpError, HttpResponse, TlsError};

/// Except after `Http`, nothing was sent.
#[derive(Debug, thiserror::Error)]
enum PostError {
    #[error(transparent)]
    Secret(#[from] SecretError),
    #[error(transparent)]
    Malformed(#[from] MalformedSecret),
    #[error(transparent)]
    Authorities(#[from] TlsError),
    #[error(transparent)]
    Stopped(#[from] JoinError),
    #[error(transparent)]
    Http(#[from] HttpError),
}

pub(super) struct Endpoint {
    receiver: WebhookReceiver,
    gate: Gate,
    /// `None`: the authorities have not been read yet. A broken file must not stop the node.
    client: Mutex<Option<Arc<HttpClient>>>,
}

impl Endpoint {
    pub fn new(receiver: &WebhookReceiver, gate: Gate) -> Arc<Self> {
        Arc::new(Self { receiver: receiver.clone(), gate, client: Mutex::default() })
    }

    pub async fn post(self: &Arc<Self>, id: String, payload: Value) -> Attempt {
        match self.send(&id, payload.to_string()).await {
            Ok(response) => Attempt::answered(response.status, response.retry_after_ms),
            Err(error) => Attempt::Unanswered { reason: error.to_string() },
        }
    }

    async fn send(self: &Arc<Self>, id: &str, body: String) -> Result<HttpResponse, PostError> {
        let this = self.clone();
        let (client, keys) = spawn_blocking(move || (this.client(), this.keys())).await?;
        let unix_s = since_epoch().as_secs();
        let signatures: Vec<String> = keys?.iter().map(|key| key.sign(id, unix_s, &body)).collect();
        let headers: [(&str, &str); 4] = [
            ("content-type", "application/json"),
            ("webhook-id", id),
            ("webhook-timestamp", &unix_s.to_string()),
            ("webhook-signature", &signatures.join(" ")),
        ];
        Ok(client?.send(Method::POST, &self.receiver.url, &headers, body.into_bytes()).await?)
    }

    /// Reads the files each time, so a corrected secret needs no restart.
    fn keys(&self) -> Result<Vec<SigningKey>, PostError> {
        self.receiver.secrets().map(|(_, source)| Ok(SigningKey::from_secret(&source.load()?)?)).collect()
    }

    fn client(&self) -> Result<Arc<HttpClient>, TlsError> {
        let mut cached = self.client.lock();
        if let Some(client) = &*cached {
            return Ok(client.clone());
        }
        let WebhookReceiver { authorities, proxy, timeout_s, .. } = self.receiver.clone();
        let client = HttpClient::new(authorities.as_deref(), proxy, Duration::from_secs(timeout_s.into()))?;
        Ok(cached.insert(Arc::new(client.behind(self.gate.clone()))).clone())
    }
}
