//! The command line, with one file for each subcommand. Reports go to standard output, and problems to fix go
//! to standard error. The exit status is 0 for success, 1 if something must be fixed, and 2 if the command
//! line is invalid.

mod certs;
mod check_config;
mod check_directory;
mod check_phones;
mod check_teams;
mod contacts;
mod ctl;
mod dial_plan;
mod duration;
mod exit_watch;
mod hanging_files;
mod installed;
mod keep_address;
mod lab;
mod link;
mod notify;
mod opening;
mod password;
mod program;
mod reference;
pub mod serve;
mod setup;
mod signals;
mod up;
mod users;
mod witness;

use lyncpin_cluster::peer::crypto_provider;
use ureq::tls::{TlsConfig, TlsConfigBuilder};

pub use self::program::run;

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
