//! Authentication: the configured token, passwords, sign-ins, and the lock-out after wrong guesses.

pub(crate) mod guesses;
pub(crate) mod identity;
mod lock_out;
pub(crate) mod password;
pub(super) mod token;
