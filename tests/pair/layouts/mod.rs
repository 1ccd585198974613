//! The pair behind other programs, with the configuration files of `deploy/`. Nodes are killed, frozen and
//! restarted one at a time while users make calls, and no session is lost.

mod calling;
mod checks;
mod front_end;
mod haproxy;
mod kamailio;
mod laboratory;
mod last_resort;
pub mod part;
mod scenario;
