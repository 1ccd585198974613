//! Decisions as pure functions: from a state and an input to a new state and effects. No async, no clock, no
//! randomness, no I/O, no logging; time and ids are inputs.
//!
//! [`session::Session::step`] is the centre: it takes one input, changes the record and returns a list of
//! effects. The session actor commits the changed record before it carries out any effect. [`link::Link`] is
//! the counterpart for the connection to the PBX.

pub mod access;
pub mod alone;
pub mod api_token;
pub mod appearance;
pub mod attempts;
pub mod call;
pub mod call_back;
pub mod call_journal;
pub mod centre;
pub mod deadline;
pub mod device;
pub mod dial_plan;
pub mod dialog;
pub mod directory;
pub mod effect;
pub mod handover;
pub mod input;
pub mod link;
pub mod media;
pub mod monitored_call;
pub mod nearest;
pub mod number;
pub mod out_of_dialog;
pub mod outage;
pub mod outbox;
pub mod pair_time;
pub mod party;
pub mod person_id;
pub mod personal_phone;
pub mod phone_book;
pub mod profile;
pub mod reconcile;
pub mod refusal;
pub mod restore;
pub mod routing;
pub mod rules;
pub mod server_choice;
pub mod session;
pub mod session_timer;
pub mod sign_in;
pub mod sort_order;
pub mod tel;
pub mod text_rows;
pub mod transaction;
pub mod user_list;
pub mod whole_call;
pub mod written_number;
