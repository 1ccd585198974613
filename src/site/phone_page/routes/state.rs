//! State that all requests of the phone page share.

use std::sync::Arc;

use axum::extract::State;
use lyncpin_admin::backend::Backend;
use lyncpin_admin::backend_slot::BackendSlot;
use lyncpin_admin::http::rate_limit::RateLimit;
use lyncpin_admin::http::scan_queue::ScanQueue;
use lyncpin_admin::{NotDone, Refusal};
use tokio::sync::watch;

use crate::accounts::phone_problem::{PhoneError, PhoneProblem};
use crate::phone_page::phone_order::NodeTime;
use crate::phone_page::phone_view::PhoneView;
use crate::phone_page::{PhoneChoices, PhonePage};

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
        let page = self.backend().feature::<PhoneChoices>()?.phones.clone();
        page.ok_or_else(|| NotDone::from(Refusal::PhonePageOff).into())
    }

    /// `None`: this node does not serve pages now.
    pub(crate) fn time(&self) -> Option<NodeTime> {
        self.backend().phone().ok()?.time()
    }

    pub(super) fn watch(&self, user: &str) -> Result<watch::Receiver<Arc<PhoneView>>, PhoneError> {
        self.backend().phone()?.watch(user).map_err(|reason| PhoneProblem::TooManyPhones.because(reason))
    }

    pub(super) async fn change(&self, user: String, change: PhoneChange) -> Result<(), PhoneError> {
        self.backend().phone()?.change(user, change).await.map_err(|reason| PhoneProblem::NotStored.because(reason))
    }

    pub(crate) fn serves_alone(&self) -> bool {
        self.backend().phone().is_ok_and(|backend| backend.serves_alone())
    }
}

pub(crate) type Shared = State<Arc<PhoneState>>;
