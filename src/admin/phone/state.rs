//! State that all requests of the phone page share.

use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::State;

use crate::admin::backend::Backend;
use crate::admin::backend_slot::BackendSlot;
use crate::admin::lock_out::LockOut;
use crate::admin::password::PasswordCheck;
use crate::admin::rate_limit::RateLimit;
use crate::admin::scan_queue::ScanQueue;

pub struct PhoneState {
    slot: Arc<BackendSlot>,
    /// For accounts of the gateway.
    pub(super) passwords: PasswordCheck,
    /// Wrong passwords, for each address and name: a whole office may have one address.
    pub(super) guesses: LockOut<(IpAddr, String)>,
    pub(super) rate_limit: RateLimit,
    pub(super) scans: ScanQueue,
}

impl PhoneState {
    pub fn new(slot: Arc<BackendSlot>) -> Arc<Self> {
        Arc::new(Self {
            slot,
            passwords: PasswordCheck::default(),
            guesses: LockOut::default(),
            rate_limit: RateLimit::default(),
            scans: ScanQueue::default(),
        })
    }

    pub(super) fn backend(&self) -> Arc<dyn Backend> {
        self.slot.backend()
    }
}

pub(super) type Shared = State<Arc<PhoneState>>;
