//! The passwords of peers that demand one. A changed file is used without a restart.

use std::time::Duration;

use lyncpin_node::transport::chain;
use tracing::error;

use super::Trunk;

/// Interval at which the passwords are read again.
pub(super) const PASSWORDS_READ_INTERVAL: Duration = Duration::from_secs(2);

impl Trunk {
    /// If a password cannot be read, the former one stays in use. This is logged only at the start: later, a peer that
    /// refuses the gateway is reported.
    pub(super) fn read_passwords(&self, is_start: bool) {
        for peer in &self.options.config.peers {
            match peer.password().map(|source| source.load()) {
                Some(Ok(password)) => self.load_mut().peers.set_password(&peer.name, password),
                Some(Err(reason)) if is_start => error!(
                    peer = peer.name,
                    reason = chain(&reason),
                    "the password of a trunk peer cannot be read; correct its password_file or password_env"
                ),
                _ => {}
            }
        }
    }
}
