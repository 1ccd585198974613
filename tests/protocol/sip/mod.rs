//! The SIP parser: torture messages, hostile streams, generated messages, and samples of Remote Call Control traffic.

mod anomalies;
mod malformed;
mod properties;
mod samples;
mod torture;
mod torture_messages;
