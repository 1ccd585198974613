//! The record of each call and its result, the journal of each phone, and the call-backs.

pub mod call_back;
pub mod call_journal;
pub mod monitored_call;
pub mod whole_call;
