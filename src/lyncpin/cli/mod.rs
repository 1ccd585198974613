//! The command line, with one file for each subcommand. Reports go to standard output, and problems to fix go
//! to standard error. The exit status is 0 for success, 1 if something must be fixed, and 2 if the command
//! line is invalid.

pub mod certs;
pub mod check_config;
pub mod check_directory;
pub mod check_phones;
pub(crate) mod check_teams;
pub mod completions;
mod contacts;
pub mod ctl;
pub mod dial_plan;
mod duration;
pub mod exit_watch;
mod hanging_files;
mod installed;
pub(crate) mod keep_address;
pub mod lab;
mod link;
mod notify;
mod opening;
mod password;
pub(crate) mod program;
pub(crate) mod reference;
pub mod serve;
pub(crate) mod setup;
mod signals;
pub mod up;
pub mod users;
pub mod witness;

use std::process::ExitCode;

use lyncpin_cluster::peer::crypto_provider;
use ureq::tls::{TlsConfig, TlsConfigBuilder};

use self::program::{Program, parse_or_exit};
pub use crate::offered::cli::{Cli, Command, parse, run};

/// Parses the command line, and runs its command.
#[doc(hidden)]
pub fn run_program() -> std::io::Result<ExitCode> {
    parse_or_exit::<Program>().run()
}

/// The start of the TLS settings for a request to a node.
fn tls_config() -> TlsConfigBuilder {
    TlsConfig::builder().unversioned_rustls_crypto_provider(crypto_provider())
}

/// Ends the process at once, with exit status 1: for a node that was fenced, or whose stop was interrupted.
/// The other nodes continue as soon as this process has ended. An orderly stop would wait for commits that
/// are never acknowledged, or for a disk that hangs.
fn end_at_once() -> ! {
    lyncpin_node::logging::flush();
    std::process::exit(1)
}
