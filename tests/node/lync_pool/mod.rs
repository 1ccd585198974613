//! The connection to a Lync pool, against the simulated one over real sockets, and a standard Lync client beside it.

mod client;
mod connection;
mod contact_centre;
mod dns;
mod front_ends;
mod recovery;
mod sipe;
mod site;
mod strict;
