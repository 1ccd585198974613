//! State that all requests of the admin API share.

use std::sync::Arc;

use axum::extract::State;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::clock::seconds_until;
use lyncpin_node::transport::KeptEngine;

use super::Api;
use crate::auth::token::Authenticator;
use crate::backend::Backend;
use crate::backend_slot::BackendSlot;
use crate::events::journal::Journal;
use crate::exchange::rate_limit::{RateLimit, Sender};
use crate::exchange::scan_queue::ScanQueue;

pub struct AdminState {
    pub(crate) api: &'static Api,
    slot: Arc<BackendSlot>,
    pub authenticator: Authenticator,
    pub(super) rate_limit: RateLimit<Sender>,
    pub(crate) journal: Arc<Journal>,
    /// The certificate of the listeners that use TLS.
    pub certificate: Option<Arc<KeptEngine>>,
    pub scans: ScanQueue,
}

impl AdminState {
    pub(crate) fn new(
        api: &'static Api,
        slot: Arc<BackendSlot>,
        authenticator: Authenticator,
        journal: Arc<Journal>,
        certificate: Option<Arc<KeptEngine>>,
    ) -> Self {
        Self {
            api,
            slot,
            authenticator,
            rate_limit: RateLimit::default(),
            journal,
            certificate,
            scans: ScanQueue::default(),
        }
    }

    /// The backend's slot, for the phone page.
    pub fn slot(&self) -> Arc<BackendSlot> {
        self.slot.clone()
    }

    pub fn backend(&self) -> Arc<dyn Backend> {
        self.slot.backend()
    }

    /// The certificates of both pages, each with the seconds until it expires.
    pub(super) fn expiries(&self) -> impl Iterator<Item = (&'static str, i64)> {
        let engines =
            [("admin", self.certificate.clone()), ("phone_page", self.slot.phone_certificate.lock().upgrade())];
        engines
            .into_iter()
            .filter_map(|(section, engine)| Some((section, seconds_until(engine?.facts()?.not_after_unix_s))))
    }

    /// Problems with the files of the admin API itself, and with the phone page.
    pub(crate) fn alerts(&self) -> Vec<Alert> {
        let secret = self.authenticator.failure().map(|reason| {
            let message = format!("the token of [admin] cannot be read, so all operators are rejected: {reason}");
            let remedy = "check that the service's user can read the file; the node retries automatically";
            Alert::new(AlertKind::AdminSecret, message, remedy)
        });
        let certificate = self.certificate.as_ref().and_then(|engine| engine.failure()).map(|reason| {
            let message = format!("the certificate files of [admin] cannot be used: {reason}");
            let remedy = "put a good certificate and its key in place; they are loaded within seconds";
            Alert::new(AlertKind::AdminCertificate, message, remedy)
        });
        let page = self.slot.page_alerts.lock().as_ref().map(|alerts| alerts()).unwrap_or_default();
        let expiries = self.expiries().filter_map(Alert::for_expiry);
        secret.into_iter().chain(certificate).chain(page).chain(expiries).collect()
    }
}

pub type Shared = State<Arc<AdminState>>;
