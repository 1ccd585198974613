//! Tests the CSTA codec with sample messages, round trips, and hostile bodies.

mod expected;
mod failure;
mod features;
mod limits;
mod mutation;
mod roundtrip;
mod samples;
mod schema;
mod tolerance;
mod visit;
