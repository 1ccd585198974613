//! Authentication: configured and stored tokens, passwords, sign-ins, and the lock-out after wrong guesses.

pub mod guesses;
pub mod identity;
mod lock_out;
pub mod password;
pub mod token;
