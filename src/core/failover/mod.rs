//! Which node and which server serve a phone, serving alone, and the time that the machines share.

pub mod alone;
pub mod handover;
pub mod outage;
pub mod pair_time;
pub mod server_choice;
