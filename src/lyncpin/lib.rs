//! Lyncpin: a gateway for Remote Call Control, with which people control their desk phone from Microsoft Lync.
//!
//! This crate joins all others to one node ([`gateway`]), and has the commands ([`cli`]). It may use every crate in `src`.
//!
//! **The library is that of version 0.5.0.** Its documented items keep working, and later versions add none. Hidden
//! items and the `lyncpin-*` crates in `src` are internal, and may change in any version. Use newer features through
//! the commands, the configuration and the HTTP API.
//!
//! A request takes this path: [`transport`] → [`actor::flow`] → [`actor::router`] → [`actor::session`] →
//! [`machine::session`] → [`store`] (commit) → [`actor::link`] → [`cti`] → phone system. An event takes the same path
//! back, and leaves as an INFO on the dialog.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod cli;
pub mod gateway;
mod offered;

// For the order in which the linker searches: see `build_allocator` in build.rs.
use libmimalloc_sys as _;
pub use lyncpin_cti::register_phone_system;
#[cfg(feature = "workspace-hack")]
use lyncpin_workspace_hack as _;

#[doc(hidden)]
pub use self::offered::old_paths::directory;
pub use self::offered::{admin::*, cti::*, features::*, lab::*, node::*, proto::*};
