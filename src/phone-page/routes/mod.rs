//! The phone page: people choose and control their own phone. Its routes are also on the admin port, and
//! `[phone_page] listen` gives it listeners that have no other routes.
//!
//! Each route is about the person who has signed in. Only a token of the site may name another user.
//! The handlers write their own audit lines.

mod call_events;
pub(crate) mod command;
mod control;
mod dial;
mod events;
mod guard;
mod holder;
mod invitation;
pub mod number;
mod own_password;
mod recent;
mod renewal;
mod sign_in;
mod sign_on;
mod tokens;

use std::sync::Arc;

use axum::extract::{DefaultBodyLimit, State};
use axum::{Router, middleware};
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::backend::Backend;
use lyncpin_http::backend_slot::BackendSlot;
use lyncpin_http::exchange::rate_limit::RateLimit;
use lyncpin_http::exchange::scan_queue::ScanQueue;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use utoipa::openapi::OpenApi;

use crate::PhonePage;
use crate::deadline::NodeTime;

const BODY_BYTES_MAX: usize = 16 * 1024;

fn table() -> RouteTable<PhoneState> {
    let mut table = RouteTable::default();
    sign_in::declare(&mut table);
    sign_on::declare(&mut table);
    renewal::declare(&mut table);
    invitation::declare(&mut table);
    own_password::declare(&mut table);
    control::declare(&mut table);
    holder::declare(&mut table);
    number::declare(&mut table);
    recent::declare(&mut table);
    events::declare(&mut table);
    tokens::declare(&mut table);
    dial::declare(&mut table);
    call_events::declare(&mut table);
    table
}

pub(crate) fn router(state: Arc<PhoneState>) -> Router {
    let router = table().into_router(|guarded, policies| {
        let guard = middleware::from_fn_with_state((state.clone(), policies), guard::guard);
        guarded.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)).route_layer(guard)
    });
    router.with_state(state)
}

/// The phone page's routes for the admin port.
pub fn router_for(slot: Arc<BackendSlot>) -> Router {
    router(PhoneState::new(slot))
}

pub fn paths() -> OpenApi {
    table().into_openapi()
}

/// State that all requests of the phone page share.
pub struct PhoneState {
    pub(crate) slot: Arc<BackendSlot>,
    /// Requests without a valid token, for each address.
    pub(crate) rate_limit: RateLimit,
    /// The others, for each sign-in: behind a balancer, all pages have one address and reconnect together.
    sign_in_rate_limit: RateLimit<u64>,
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

    fn page(&self) -> Result<Arc<PhonePage>, PhoneError> {
        Ok(PhonePage::of(&*self.backend())?)
    }

    /// `None`: this node does not serve pages now.
    pub(crate) fn time(&self) -> Option<NodeTime> {
        self.page().ok()?.time()
    }

    async fn change(&self, user: &str, change: impl Fn(&mut UserProfile) + Sync) -> Result<(), PhoneError> {
        self.page()?.change_record(user, change).await.map_err(|error| PhoneErrorCode::NotStored.because(error.reason))
    }

    pub(crate) fn serves_alone(&self) -> bool {
        self.page().is_ok_and(|page| page.node.serves_alone)
    }
}

pub type Shared = State<Arc<PhoneState>>;
