//! The SIP parser: the torture messages of the RFCs, hostile streams, generated messages, and samples of Remote Call
//! Control traffic.

mod anomalies;
mod malformed;
mod properties;
mod samples;
mod torture;
