//! Uses the released Rust interface as strictly as a program could. Nothing here runs: it only has to compile.
//!
//! If `interface.rs` does not compile, your change breaks programs that use the library. Do not edit that file.
//! It was generated once, and its generator is only in the history of the repository.
//! "Grow beside the released types" in `CONTRIBUTING.md` shows how to add something without a break.

#![allow(warnings, clippy::all)]

#[rustfmt::skip]
mod interface;

/// A value of a type that a program gets from us, but cannot name or need not make.
const fn any<T>() -> T {
    panic!("the interface is only compiled")
}

/// Compiles only if a program can spawn this future.
fn spawnable<F: Future + Send>(future: F) -> F {
    future
}
