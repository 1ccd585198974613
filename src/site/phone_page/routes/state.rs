//! State that all requests of the phone page share.

use std::sync::Arc;

use axum::extract::State;
use lyncpin_admin::backend::Backend;
use lyncpin_admin::backend_slot::BackendSlot;
use lyncpin_admin::http::rate_limit::RateLimit;
use lyncpin_admin::http::scan_queue::ScanQueue;
use lyncpin_proto::machine::personal_phone::UserProfile;
use tokio::sync::watch;

use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use crate::phone_page::PhonePage;
use crate::phone_page::phone_order::NodeTime;
use crate::phone_page::phone_view::PhoneView;

pub struct PhoneState {
    pub(crate) slot: Arc<BackendSlot>,
    /// Requests without a valid token, for each address.
    pub(crate) rate_limit: RateLimit,
    /// The others, for each sign-in: behind a balancer, all pages have one address and reconnect together.
    pub(super) sign_in_rate_limit: RateLimit<u64>,
    pub(crate) scans: ScanQueue,
}

impl PhoneState {
    pub fn new(slot: Arc<BackendSlot>) -> Arc<Self> {
        Arc::new(Self {
            slot,
            rate_limit: RateLimit::default(),
            sign_in_rate_limit: RateLimit::default(),
            scans: ScanQueue::default(),
        })
    }

    pub(crate) fn backend(&self) -> Arc<dyn Backend> {
        self.slot.backend()
    }

    pub(super) fn page(&self) -> Result<Arc<PhonePage>, PhoneError> {
        Ok(PhonePage::of(&*self.backend())?)
    }

    /// `None`: this node does not serve pages now.
    pub(crate) fn time(&self) -> Option<NodeTime> {
        self.page().ok()?.home_time()
    }

    pub(super) fn watch(&self, user: &str) -> Result<watch::Receiver<Arc<PhoneView>>, PhoneError> {
        Ok(self.page()?.client(user)?.watch())
    }

    pub(super) async fn change(&self, user: &str, change: impl Fn(&mut UserProfile) + Sync) -> Result<(), PhoneError> {
        self.page()?.change_record(user, change).await.map_err(|error| PhoneErrorCode::NotStored.because(error.reason))
    }

    pub(crate) fn serves_alone(&self) -> bool {
        self.page().is_ok_and(|page| page.node.serves_alone)
    }
}

pub(crate) type Shared = State<Arc<PhoneState>>;
