//! Bad input to the running gateway over loopback, one kind after the other.
//!
//! During every test two users with their own connection call each other. They must see no failure and no
//! violation. Afterwards the gateway must hold the same resources as before.

mod body;
mod crash;
mod crowd;
mod dialog;
mod fuzz;
mod header;
mod outside;
mod raw;
mod rig;
mod stream;
mod users;
