//! Authentication: the configured token, passwords, sign-ins, and the lock-out after wrong guesses.

pub(super) mod api_token;
pub(super) mod guesses;
pub(super) mod identity;
mod lock_out;
pub(super) mod password;
pub(super) mod phone_holders;
pub(super) mod token;
