//! The active backend: that of the starting node, then that of the running one. It changes again if the node begins or
//! ends serving alone.

use std::sync::Arc;

use arc_swap::ArcSwap;

use super::backend::Backend;

pub struct BackendSlot(ArcSwap<Arc<dyn Backend>>);

impl BackendSlot {
    pub fn of(first: Arc<dyn Backend>) -> Arc<Self> {
        Arc::new(Self(ArcSwap::from_pointee(first)))
    }

    pub fn backend(&self) -> Arc<dyn Backend> {
        Arc::clone(&self.0.load())
    }

    /// Requests from now on use this backend.
    pub fn switch_to(&self, backend: Arc<dyn Backend>) {
        self.0.store(Arc::new(backend));
    }
}
