//! Lyncpin: a gateway for Remote Call Control, with which people control their desk phone from Microsoft Lync.
//!
//! This crate joins all others to one node ([`gateway`]), and has the commands ([`cli`]). It may use every crate in `src`.
//! Only the program, the tests and `chaos` use it.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod cli;
pub mod gateway;

// For the order in which the linker searches: see `build_allocator` in build.rs.
use libmimalloc_sys as _;
#[cfg(feature = "workspace-hack")]
use lyncpin_workspace_hack as _;
