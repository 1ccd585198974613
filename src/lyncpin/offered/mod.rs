//! The paths that `lyncpin` offers as a library.
//!
//! Each item is listed by name, so an item that is public for another crate is not offered by accident. A method or field
//! of an offered type that is public only for another crate has `#[doc(hidden)]`.

#![expect(clippy::module_inception, reason = "a file is named after a crate, and so is the module that it offers")]

pub(crate) mod admin;
mod admin_server;
mod backend_features;
pub(crate) mod cli;
pub(crate) mod cti;
pub(crate) mod features;
pub(crate) mod lab;
mod modes;
pub(crate) mod node;
pub(crate) mod old_paths;
pub(crate) mod proto;
