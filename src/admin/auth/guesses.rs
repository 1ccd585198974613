//! Counts wrong passwords for both pages and both ports of a node, by the account that they are meant for.

use std::net::IpAddr;
use std::time::Instant;

use axum::http::StatusCode;
use axum::response::Response;
use lyncpin_proto::machine::transaction::fingerprint;

use super::lock_out::LockOut;
use super::password::{PasswordCheck, Verdict};
use crate::backend::account_book::Account;
use crate::backend::domain_check::{DomainRefusal, FoundAccount};
use crate::http::response::phone_problem;
use crate::view::phone_problem::PhoneProblem;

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
    passwords: PasswordCheck,
    /// For each address and account, at either page.
    of_account: LockOut<(IpAddr, u64)>,
    at_admin_page: LockOut,
    at_phone_page: LockOut<IpAddr, PHONE_PAGE_FAILURES_MAX>,
}

/// The answer to a client that is locked out.
pub fn locked_out() -> Response {
    phone_problem(StatusCode::TOO_MANY_REQUESTS, PhoneProblem::LockedOut)
}

/// A name without an account is counted like an account, so that a lock-out does not show which accounts exist.
fn key_of(name: &str) -> u64 {
    fingerprint(name.trim().to_lowercase().as_bytes())
}

impl Guesses {
    /// Checks the password of an account of the gateway. `account`: `None` if the typed `name` has none.
    pub async fn check_local(&self, by: Guesser, name: &str, account: Option<&Account>, password: String) -> Verdict {
        let key = key_of(name);
        let hash = account.map(|account| account.password.clone());
        let verdict = self.passwords.check(|| self.count(by, key), password, hash).await;
        if verdict == Verdict::Granted {
            self.refund(by, key);
        }
        verdict
    }

    /// Checks the password of a domain account: `find` looks the typed `name` up, and then `check` tries the password.
    /// Also returns the result of `find`. `None`: the client is locked out.
    pub async fn check_domain<T>(
        &self,
        by: Guesser,
        name: &str,
        find: impl Future<Output = Result<Option<FoundAccount>, DomainRefusal>>,
        check: impl Future<Output = Result<T, DomainRefusal>>,
    ) -> Option<(Option<FoundAccount>, Result<T, DomainRefusal>)> {
        let now = Instant::now();
        let is_locked_out = match by.page {
            Page::Admin => self.at_admin_page.is_on(by.from, now),
            Page::Phone => self.at_phone_page.is_on(by.from, now),
        };
        if is_locked_out {
            return None;
        }
        let found = match find.await {
            Ok(found) => found,
            Err(unanswered) => return Some((None, Err(unanswered))),
        };
        let key = key_of(found.as_ref().map_or(name, |found| &found.id));
        // Counted before the answer: guesses sent together count one by one.
        if !self.count(by, key) {
            return None;
        }
        let checked = check.await;
        if !checked.as_ref().is_err_and(|refusal| !refusal.is_down) {
            self.refund(by, key);
        }
        Some((found, checked))
    }

    /// False: the client is locked out.
    fn count(&self, Guesser { from, page }: Guesser, key: u64) -> bool {
        let now = Instant::now();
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

    fn refund(&self, Guesser { from, page }: Guesser, key: u64) {
        self.of_account.refund((from, key));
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
    use crate::view::role::Role;

    const AT_PHONE: Guesser = Guesser { from: IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), page: Page::Phone };

    /// Whether each guess was checked.
    async fn guess(guesses: &Guesses, by: Guesser, names: impl Iterator<Item = String>) -> usize {
        // Cheap to compare, so that the test is fast.
        let password = "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
        let account = Account { name: String::new(), role: Role::User, password: password.to_owned(), user: None };
        let one = async |name: String| guesses.check_local(by, &name, Some(&account), "wrong".to_owned()).await;
        join_all(names.map(one)).await.into_iter().filter(|verdict| *verdict == Verdict::Denied).count()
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
