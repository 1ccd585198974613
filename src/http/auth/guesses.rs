//! Counts wrong passwords for both pages and both ports of a node, by the account that they are meant for.

use std::net::IpAddr;
use std::time::Instant;

use lyncpin_protocol::sip::transaction::fingerprint;

use super::lock_out::LockOut;
use super::password::{PasswordCheck, PasswordChecker};

/// Wrong passwords from one address at the phone page, for all accounts together. Behind a balancer, all people have one
/// address.
const PHONE_PAGE_FAILURES_MAX: u32 = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Page {
    Admin,
    Phone,
}

/// The client that sends a password.
#[derive(Clone, Copy, Debug)]
pub struct Guesser {
    pub from: IpAddr,
    pub page: Page,
}

#[derive(Default)]
pub struct Guesses {
    passwords: PasswordChecker,
    /// For each address and account, at either page.
    of_account: LockOut<(IpAddr, u64)>,
    at_admin_page: LockOut,
    at_phone_page: LockOut<IpAddr, PHONE_PAGE_FAILURES_MAX>,
}

/// A name without an account is counted like an account, so that a lock-out does not show which accounts exist.
fn key_of(name: &str) -> u64 {
    fingerprint(name.trim().to_lowercase().as_bytes())
}

impl Guesses {
    /// Checks the password of an account of the gateway. `hash`: `None` if the typed `name` has no account.
    pub async fn check_local(&self, by: Guesser, name: &str, hash: Option<String>, password: String) -> PasswordCheck {
        let check = self.passwords.check(|| self.count(by, name), password, hash).await;
        if check == PasswordCheck::Granted {
            self.refund(by, name);
        }
        check
    }

    /// Whether the client is locked out of its page for all accounts.
    pub fn is_locked_out(&self, Guesser { from, page }: Guesser) -> bool {
        match page {
            Page::Admin => self.at_admin_page.is_on(from, Instant::now()),
            Page::Phone => self.at_phone_page.is_on(from, Instant::now()),
        }
    }

    /// Counts a guess as wrong. False: the client is locked out.
    pub fn count(&self, Guesser { from, page }: Guesser, account: &str) -> bool {
        let (key, now) = (key_of(account), Instant::now());
        if !self.of_account.count((from, key), now) {
            return false;
        }
        let is_counted = match page {
            Page::Admin => self.at_admin_page.count(from, now),
            Page::Phone => self.at_phone_page.count(from, now),
        };
        if !is_counted {
            self.of_account.refund((from, key));
        }
        is_counted
    }

    /// The last guess was right, or was not checked.
    pub fn refund(&self, Guesser { from, page }: Guesser, account: &str) {
        self.of_account.refund((from, key_of(account)));
        match page {
            Page::Admin => self.at_admin_page.refund(from),
            Page::Phone => self.at_phone_page.refund(from),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;

    use super::*;
    use crate::auth::lock_out::FAILURES_MAX;

    const AT_PHONE: Guesser = Guesser { from: IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), page: Page::Phone };

    /// Whether each guess was checked.
    async fn guess(guesses: &Guesses, by: Guesser, names: impl Iterator<Item = String>) -> usize {
        // Cheap to compare, so that the test is fast.
        let password = "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
        let one =
            async |name: String| guesses.check_local(by, &name, Some(password.to_owned()), "wrong".to_owned()).await;
        join_all(names.map(one)).await.into_iter().filter(|check| *check == PasswordCheck::Denied).count()
    }

    #[tokio::test]
    async fn guesses_sent_together_are_counted_one_by_one_at_both_pages() {
        let guesses = Guesses::default();
        let spellings = || (0..30).map(|n| format!("{}Anna", " ".repeat(n)));
        assert_eq!(guess(&guesses, AT_PHONE, spellings()).await, FAILURES_MAX as usize);
        assert_eq!(guess(&guesses, Guesser { page: Page::Admin, ..AT_PHONE }, spellings()).await, 0);
    }

    #[tokio::test]
    async fn an_address_has_a_higher_limit_for_all_accounts_of_the_phone_page() {
        let guesses = Guesses::default();
        let names = || (0..200).map(|n| format!("user{n}"));
        assert_eq!(guess(&guesses, AT_PHONE, names()).await, PHONE_PAGE_FAILURES_MAX as usize);
        assert_eq!(guess(&guesses, Guesser { page: Page::Admin, ..AT_PHONE }, names()).await, FAILURES_MAX as usize);
    }
}
