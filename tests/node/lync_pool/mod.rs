//! The connection to a Lync pool, against the simulated one over real sockets, and a standard Lync client beside it.

mod client;
mod connection;
mod sipe;
mod strict;
