//! The domain's rule for locking accounts after wrong passwords.
//!
//! The domain controller counts the failures of both nodes, and those of every other program.

use super::super::entry::Entry;

/// Kerberos permits five minutes between two clocks. In units of 100 ns.
const CLOCK_SKEW: u64 = 5 * 60 * 10_000_000;

/// The default never locks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LockOutPolicy {
    /// Wrong passwords that lock an account. 0: none do.
    threshold: u64,
    /// They are forgotten this long after the last one. In units of 100 ns.
    window: u64,
}

impl LockOutPolicy {
    /// The attributes of the domain's own object that [`Self::from_domain`] reads.
    pub const ATTRIBUTES: [&str; 2] = ["lockoutThreshold", "lockOutObservationWindow"];

    pub fn from_domain(domain: &Entry) -> Self {
        // Durations are negative.
        let [threshold, window] = Self::ATTRIBUTES.map(|name| domain.number(name).unwrap_or_default().unsigned_abs());
        Self { threshold, window }
    }

    /// Whether the account has had wrong passwords, and one more would lock it.
    pub fn is_near(self, account: &Entry, now: u64) -> bool {
        let [failures, last] =
            ["badPwdCount", "badPasswordTime"].map(|name| account.number(name).unwrap_or_default().unsigned_abs());
        let is_recent = now < last.saturating_add(self.window).saturating_add(CLOCK_SKEW);
        self.threshold > 0 && failures > 0 && failures + 1 >= self.threshold && is_recent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60 * 10_000_000;

    #[test]
    fn the_last_attempt_before_a_lock_out_is_left_to_the_person() {
        for (threshold, failures, minutes_ago, is_near) in [
            ("5", "3", 0, false),
            ("5", "4", 0, true),
            ("5", "4", 34, true),
            ("5", "4", 35, false),
            ("0", "99", 0, false),
            ("1", "0", 0, false),
        ] {
            let domain = [("lockoutThreshold", threshold), ("lockOutObservationWindow", "-18000000000")];
            let account = Entry::from_texts(2, &[("badPwdCount", failures), ("badPasswordTime", "7")]);
            let found =
                LockOutPolicy::from_domain(&Entry::from_texts(1, &domain)).is_near(&account, 7 + minutes_ago * MINUTE);
            assert_eq!(found, is_near, "{failures} of {threshold}, {minutes_ago} minutes ago");
        }
    }
}
