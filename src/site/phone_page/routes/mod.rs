//! The phone page: people choose and control their own phone. Its routes are also on the admin port, and
//! `[phone_page] listen` gives it listeners that have no other routes.
//!
//! Each route is about the person who has signed in. Only a token of the site may name another user.
//! The handlers write their own audit lines.

mod bearer;
mod call_events;
pub(crate) mod command;
mod control;
mod dial;
mod events;
mod guard;
mod holder;
mod identity;
mod invitation;
pub(crate) mod number;
mod own_password;
mod recent;
mod renewal;
mod sign_in;
mod sign_on;
pub(crate) mod state;
mod tokens;

use std::sync::Arc;

use axum::extract::DefaultBodyLimit;
use axum::{Router, middleware};
use lyncpin_admin::backend_slot::BackendSlot;
use lyncpin_admin::routes::table::RouteTable;
use utoipa::openapi::OpenApi;

pub(crate) use self::state::PhoneState;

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
