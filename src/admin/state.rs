//! State that all requests of the admin API share.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::State;

use super::auth::Authenticator;
use super::backend::Backend;
use super::backend_slot::BackendSlot;
use super::journal::Journal;
use super::rate_limit::{RateLimit, Sender};
use super::scan_queue::ScanQueue;
use super::user_import::ImportQueue;
use super::view::TroubleView;
use crate::transport::KeptEngine;

/// Required in requests that change something: a page of another site cannot set it without a CORS preflight.
pub const OPERATOR_HEADER: &str = "lyncpin-operator";

pub struct AdminState {
    slot: Arc<BackendSlot>,
    pub(super) authenticator: Authenticator,
    pub(super) rate_limit: RateLimit<Sender>,
    pub(super) journal: Arc<Journal>,
    /// The certificate of the listeners that use TLS.
    pub(super) certificate: Option<Arc<KeptEngine>>,
    pub(super) scans: ScanQueue,
    pub(super) imports: ImportQueue,
}

impl AdminState {
    pub fn new(
        slot: Arc<BackendSlot>,
        authenticator: Authenticator,
        journal: Arc<Journal>,
        certificate: Option<Arc<KeptEngine>>,
    ) -> Self {
        Self {
            slot,
            authenticator,
            rate_limit: RateLimit::default(),
            journal,
            certificate,
            scans: ScanQueue::default(),
            imports: ImportQueue::default(),
        }
    }

    /// For the phone page.
    pub(super) fn slot(&self) -> Arc<BackendSlot> {
        self.slot.clone()
    }

    pub(super) fn backend(&self) -> Arc<dyn Backend> {
        self.slot.backend()
    }

    /// Problems with the files of the admin API itself.
    pub fn troubles(&self) -> Vec<TroubleView> {
        let secret = self.authenticator.trouble().map(|why| TroubleView {
            what: "admin_secret".to_owned(),
            says: format!("the token of [admin] cannot be read, so all operators are rejected: {why}"),
            remedy: "check that the service's user can read the file; the node retries automatically".to_owned(),
        });
        let certificate = self.certificate.as_ref().and_then(|engine| engine.trouble()).map(|why| TroubleView {
            what: "admin_certificate".to_owned(),
            says: format!("the certificate files of [admin] cannot be used: {why}"),
            remedy: "put a good certificate and its key in place; they are loaded within seconds".to_owned(),
        });
        secret.into_iter().chain(certificate).collect()
    }
}

pub(super) type Shared = State<Arc<AdminState>>;

/// The address of the client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Caller(pub SocketAddr);
