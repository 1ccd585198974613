//! What the test programs and the benchmarks share: a gateway in the test's process, a pair as processes, a real Asterisk.

#![allow(dead_code, unused_imports, reason = "each program uses its own part")]

pub mod asterisk;
pub mod asterisk_lab;
pub mod gateway;
pub mod lines;
pub mod pair;
pub mod voters;
