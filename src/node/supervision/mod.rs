//! Supervision by OTP's rules for any child: an actor, a task or another supervisor. Independent of the rest of
//! the product.

pub mod child;
mod children;
pub mod dynamic;
pub mod poison;
pub mod running;
pub mod spec;
pub mod supervisor;
