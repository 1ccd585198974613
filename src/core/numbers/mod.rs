//! Telephone numbers: how people and phone systems write them, and the dial plan that translates between both.

pub mod device;
pub mod dial_plan;
pub mod number;
pub mod party;
pub mod tel;
pub mod written_number;
