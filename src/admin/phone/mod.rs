//! The phone page: people choose and control their own phone. Its routes are also on the admin port, and
//! `[phone_page] listen` gives it listeners that have no other routes.
//!
//! No route takes the name of a user: each one is about the person who has signed in.

mod api;
mod backend;
mod events;
mod holders;
mod identity;
mod order;
mod other_nodes;
mod own_password;
mod server;
mod sign_in;
mod state;
mod view;

pub use self::backend::{PhoneBackend, PhoneChange};
pub(crate) use self::holders::may_control;
pub(super) use self::holders::{Release, release_local};
pub(crate) use self::order::{NodeTime, OrderError, PhoneAction, PhoneOrder};
pub use self::view::{
    AppearanceView, MissedCallView, PhoneCallState, PhoneCallView, PhoneCommand, PhoneSignedInView, PhoneStatus,
    PhoneView,
};
pub(super) use self::{api::routes, state::PhoneState};
