//! The active backend: that of the starting node, then that of the running one. It changes again if the node begins or
//! ends serving alone.

use std::sync::{Arc, Weak};

use arc_swap::ArcSwap;
use lyncpin_node::transport::{KeptEngine, PreferredCertificate};
use parking_lot::Mutex;

use super::auth::guesses::Guesses;
use super::backend::AlertSource;
use super::backend::Backend;

pub struct BackendSlot {
    backend: ArcSwap<Arc<dyn Backend>>,
    /// Here because all listeners share the slot, whichever backend it has.
    pub guesses: Guesses,
    /// The certificate of the phone page's listeners, while they run.
    pub phone_certificate: Mutex<Weak<KeptEngine>>,
    /// Both pages show it for its names.
    pub page_certificate: PreferredCertificate,
    /// `None`: the phone page is off.
    pub page_alerts: Mutex<Option<AlertSource>>,
}

impl BackendSlot {
    pub(crate) fn new(first: Arc<dyn Backend>) -> Arc<Self> {
        Arc::new(Self {
            backend: ArcSwap::from_pointee(first),
            guesses: Guesses::default(),
            phone_certificate: Mutex::default(),
            page_certificate: PreferredCertificate::default(),
            page_alerts: Mutex::default(),
        })
    }

    pub fn backend(&self) -> Arc<dyn Backend> {
        Arc::clone(&self.backend.load())
    }

    /// Requests from now on use this backend.
    pub(crate) fn switch_to(&self, backend: Arc<dyn Backend>) {
        self.backend.store(Arc::new(backend));
    }
}
