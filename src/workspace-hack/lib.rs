//! Names every library of the product, so that Cargo compiles each one once.
//!
//! Cargo chooses a library's features for the packages of one command, and compiles it again for each other choice. Each
//! crate has this one as a dependency of its tests, so `cargo run`, `cargo test --workspace` and `cargo test -p` make the
//! same choice. `tests/tidy` checks that.
//!
//! This crate has no code, and uses no other crate of Lyncpin.
