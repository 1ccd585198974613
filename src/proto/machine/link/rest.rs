//! The rest after a refused password. Without it, the gateway would lock the account.
//!
//! Usual policies lock an account after five failures in 30 minutes, and both nodes use the same account.

use lyncpin_cluster::backoff::Backoff;

use super::{DownReason, Link, LoginRefusal, State};
use crate::id::Timestamp;

/// A phone system that has just started may refuse a right password.
const SHORT_MS: u64 = 60_000;
/// Longer than the time for which failures are counted. It doubles with each refusal, because the nodes do not
/// rest at the same time, and some policies only start again after 30 minutes without any failure.
const LONG: Backoff = Backoff { first_ms: 35 * 60_000, ceiling_ms: 140 * 60_000 };

/// Parts of error texts about an account, in lower case.
const ABOUT_ACCOUNTS: [&str; 7] =
    ["authentic", "password", "credential", "locked", "notauthori", "not authori", "unauthori"];
/// Parts of error texts that show that the password could not be checked.
const ABOUT_SERVERS: [&str; 6] = ["unavailable", "not available", "not ready", "starting", "timed out", "timeout"];

/// The refusals of one account's password, counted by one of its users.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoginBackoff {
    refusals: u32,
    /// No other link of the node uses the account, so a second failure on each node does not lock it.
    is_alone: bool,
}

impl LoginBackoff {
    pub(super) const ALONE: Self = Self { refusals: 0, is_alone: true };

    /// Counts a refusal. Returns the time until the same password may be tried again.
    pub fn refused(&mut self) -> u64 {
        self.refusals = self.refusals.saturating_add(1);
        let short_rests = u32::from(self.is_alone);
        if self.refusals <= short_rests {
            return SHORT_MS;
        }
        LONG.delay_ms(self.refusals - short_rests)
    }

    pub(super) fn accepted(&mut self) {
        self.refusals = 0;
    }
}

/// Whether a server's error text means that it has checked a user's name and password, and rejects them.
pub fn is_about_password(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let has = |part: &&str| text.contains(part);
    ABOUT_ACCOUNTS.iter().any(has) && !ABOUT_SERVERS.iter().any(has)
}

impl Link {
    /// The link logs in with a password. `links`: those of this node that may use the same account, with this one.
    pub fn use_password(&mut self, links: usize) {
        self.has_password = true;
        self.rest.is_alone = links <= 1;
    }

    /// The end of the rest after a refused password. [`Input::Start`](super::Input::Start) ends it early.
    pub fn rests_until(&self) -> Option<Timestamp> {
        let State::Down { next_try } = self.state else { return None };
        let reason = self.last_down_reason.as_ref()?;
        if self.may_lock_account(reason) { next_try } else { None }
    }

    /// A link without a password may receive a text about somebody else's, such as that of the Cisco bridge.
    pub(super) fn may_lock_account(&self, error: &DownReason) -> bool {
        match error {
            DownReason::LoginRefused(LoginRefusal::InvalidApplicationInfo) => true,
            DownReason::LoginRefused(LoginRefusal::Application(text)) => self.has_password && is_about_password(text),
            _ => false,
        }
    }
}
