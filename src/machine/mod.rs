//! Decisions as pure functions: from a state and an input to a new state and effects. No async, no clock, no
//! randomness, no I/O, no logging; time and ids are inputs.
//!
//! [`session::Session::step`] is the centre: it takes one input, changes the record and returns a list of
//! effects. The session actor commits the changed record before it carries out any effect. [`link::Link`] is
//! the counterpart for the connection to the PBX.

pub mod alone;
pub(crate) mod api_token;
pub(crate) mod appearance;
pub(crate) mod attempts;
pub mod call;
pub(crate) mod call_journal;
pub(crate) mod centre;
pub(crate) mod deadline;
pub mod device;
pub mod dial_plan;
pub mod dialog;
pub mod dialog_kind;
pub mod directory;
pub mod effect;
pub(crate) mod handover;
pub mod input;
pub mod link;
pub mod media;
pub mod nearest;
pub mod number;
pub mod out_of_dialog;
pub(crate) mod outage;
pub mod outbox;
pub(crate) mod pair_time;
pub(crate) mod person_id;
pub mod personal_phone;
pub mod phone_book;
pub mod profile;
pub mod reconcile;
pub mod recovery;
pub mod refusal;
pub(crate) mod restore;
pub mod routing;
pub mod rules;
pub mod selection;
pub mod service_request;
pub mod session;
pub mod session_timer;
pub mod sign_in;
pub(crate) mod sort_order;
pub mod tel;
pub mod text_rows;
pub mod transaction;
pub mod user_list;
pub(crate) mod whole_call;

#[doc(hidden)]
pub use crate::old_paths::machine::*;
