//! Finds the person and the account that a mail address means, for sign-ins, settings and the API.
//!
//! The first search after a change of the user list or of the accounts builds an index. Later ones read neither.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::ListedUser;
use lyncpin_http::auth::guesses::Page;
use lyncpin_http::{Backend, Role};
use lyncpin_node::runtime::run_blocking;
use tokio::sync::Mutex;

use super::Accounts;
use super::account_book::{Account, AccountBook};
use super::phone_problem::PageRefusal;
use crate::user_list::{InUse, UserList};

/// The part of a person's entry that an account's name has fitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    Address,
    Mail,
}

/// Indexes of the user list and of the accounts. Each is rebuilt on the first use after its source has changed.
pub struct Names {
    users: Arc<UserList>,
    listed: Mutex<(Weak<InUse>, ListedNames)>,
    accounts: Mutex<(Weak<AccountBook>, AccountPlaces)>,
}

/// The address of each account that has one, with the account's place in its book. Sorted.
type AccountPlaces = Vec<(Address, usize)>;

impl Names {
    pub fn new(users: Arc<UserList>) -> Self {
        Self { users, listed: Mutex::default(), accounts: Mutex::default() }
    }

    /// See [`ListedNames::person`].
    pub async fn person(&self, names: (&str, Option<&str>), is_address: bool) -> Result<(Address, Fit), PageRefusal> {
        let (indexed, listed) = &mut *self.listed.lock().await;
        let in_use = Arc::downgrade(&self.users.in_use());
        if !indexed.ptr_eq(&in_use) {
            let users = self.users.clone();
            *listed = run_blocking(move || ListedNames::new(users.entries().map(|entry| entry.user))).await;
            *indexed = in_use;
        }
        listed.person(names, is_address)
    }

    /// The person whom a name in a setting or a request means: the one with this SIP address, or else the only one with
    /// this mail address. `NotCertain`: several people have it.
    pub async fn resolve(&self, name: &str) -> Result<Address, PageRefusal> {
        let Some(mail) = self.as_mail(name) else { return Ok(Address::of(name.trim())) };
        Ok(self.person((&mail, None), false).await?.0)
    }

    /// Replaces a person's mail address with the SIP address. Any other text stays as it is.
    pub async fn to_sip(&self, text: &str) -> String {
        if text.contains('@')
            && let Ok(address) = self.resolve(text).await
            && address != Address::of(text.trim())
        {
            return address.sip();
        }
        text.to_owned()
    }

    /// `None`: the name is a listed SIP address.
    fn as_mail(&self, name: &str) -> Option<String> {
        if self.users.in_use().user_index.appearances_of(name.trim()).next().is_some() {
            return None;
        }
        Some(name.trim().to_lowercase())
    }

    /// The accounts of the gateway that name this address.
    pub async fn accounts_at(&self, book: &Arc<AccountBook>, address: &Address) -> Vec<Account> {
        let (indexed, places) = &mut *self.accounts.lock().await;
        if !indexed.ptr_eq(&Arc::downgrade(book)) {
            let read = book.clone();
            *places = run_blocking(move || account_places(&read)).await;
            *indexed = Arc::downgrade(book);
        }
        let own = equal_range(places, address.as_str(), |(address, _)| address.as_str());
        own.iter().map(|(_, at)| book.accounts()[*at].clone()).collect()
    }

    /// The account of the gateway whose person has the typed mail address. Of several, it is the only one for this page.
    pub async fn account(&self, book: &Arc<AccountBook>, typed: &str, page: Page) -> Option<Account> {
        if !typed.contains('@') || book.accounts().iter().all(|account| account.user.is_none()) {
            return None;
        }
        let (listed, _) = self.person((&typed.trim().to_lowercase(), None), false).await.ok()?;
        let mut own = self.accounts_at(book, &listed).await;
        match page {
            Page::Admin => own.retain(|account| account.role != Role::User),
            Page::Phone if own.len() > 1 => own.retain(|account| account.role == Role::User),
            Page::Phone => own.retain(|account| book.phone_user(account).is_some()),
        }
        if own.len() == 1 { own.pop() } else { None }
    }
}

impl Accounts {
    /// The SIP address of the only person with this mail address, unless it is a SIP address itself. It reads the whole
    /// list, so call it on a thread that may block.
    pub fn sip_of_mail(&self, text: &str) -> Option<String> {
        if !text.contains('@') {
            return None;
        }
        let mail = self.names.as_mail(text)?;
        let listed = ListedNames::new(self.users.entries().map(|entry| entry.user));
        Some(listed.person((&mail, None), false).ok()?.0.sip())
    }
}

/// Applies [`Names::to_sip`] to a parameter of a route.
pub async fn to_sip(node: &dyn Backend, text: &str) -> String {
    let Ok(accounts) = node.feature::<Accounts>() else { return text.to_owned() };
    accounts.names.to_sip(text).await
}

fn account_places(book: &AccountBook) -> AccountPlaces {
    let mut places = AccountPlaces::new();
    for (at, account) in book.accounts().iter().enumerate() {
        if let Some(user) = &account.user {
            places.push((Address::of(user), at));
        }
    }
    places.sort_unstable();
    places
}

/// The items of `sorted` whose key is `wanted`.
fn equal_range<'a, T>(sorted: &'a [T], wanted: &str, key: impl Fn(&'a T) -> &'a str) -> &'a [T] {
    // Neither search ever finds an equal item, so each returns the edge of the range.
    let edge = |if_equal| sorted.binary_search_by(|one| key(one).cmp(wanted).then(if_equal)).unwrap_or_else(|at| at);
    &sorted[edge(std::cmp::Ordering::Greater)..edge(std::cmp::Ordering::Less)]
}

/// The listed people, with an index by mail address.
#[derive(Default)]
struct ListedNames {
    /// The address and the mail address of each entry. Sorted.
    rows: Vec<(Address, String)>,
    /// Places in `rows`, in order of mail addresses.
    by_mail: Vec<usize>,
}

impl ListedNames {
    fn new(list: impl Iterator<Item = ListedUser>) -> Self {
        let mut rows: Vec<(Address, String)> =
            list.map(|user| (Address::of(&user.appearance.sip), user.person.mail.trim().to_lowercase())).collect();
        rows.sort_unstable();
        let mut by_mail: Vec<usize> = (0..rows.len()).filter(|at| !rows[*at].1.is_empty()).collect();
        by_mail.sort_unstable_by_key(|at| &rows[*at].1);
        Self { rows, by_mail }
    }

    /// The one person whom the `name` of an account means. `mail`: the account's mail address, which may be unverified.
    ///
    /// A log-on name or a mail address may be a colleague's SIP address. So it fits the address of a person with another
    /// mail address only if the administrator has chosen the claim (`is_address`), or if the account has that one, too.
    fn person(&self, (name, mail): (&str, Option<&str>), is_address: bool) -> Result<(Address, Fit), PageRefusal> {
        let with_mail = equal_range(&self.by_mail, name, |at| &self.rows[*at].1).iter().map(|at| &self.rows[*at]);
        let with_address = equal_range(&self.rows, name, |(address, _)| address.as_str());
        let mut fitting = BTreeMap::new();
        let mut is_doubtful = false;
        for (address, own_mail) in with_mail.chain(with_address) {
            let fit = if own_mail == name { Fit::Mail } else { Fit::Address };
            let agrees = own_mail.is_empty() || own_mail == mail.unwrap_or(name);
            if agrees || (is_address && fit == Fit::Address) {
                fitting.entry(address.clone()).or_insert(fit);
            } else {
                is_doubtful = true;
            }
        }
        match fitting.pop_first() {
            Some(one) if fitting.is_empty() => Ok(one),
            None if !is_doubtful => Err(PageRefusal::NoPhone),
            _ => Err(PageRefusal::NotCertain),
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::appearance::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;

    #[test]
    fn a_name_means_a_person_only_if_it_can_mean_no_other() {
        let list = [("a@x", "anna@x"), ("b@x", "a@x"), ("c@x", ""), ("d@x", "team@x"), ("e@x", "Team@x")];
        let listed = |(sip, mail): (&str, &str)| ListedUser {
            id: String::new(),
            appearance: Appearance::new(sip, "tel:1", "1"),
            person: Person { mail: mail.to_owned(), ..Person::default() },
        };
        for (account, is_address, expected) in [
            (("anna@x", None), false, Ok("a@x")),
            (("a@x", None), false, Ok("b@x")),
            (("a@x", Some("anna@x")), false, Ok("a@x")),
            (("a@x", None), true, Err(PageRefusal::NotCertain)),
            (("c@x", None), false, Ok("c@x")),
            (("d@x", None), false, Err(PageRefusal::NotCertain)),
            (("d@x", None), true, Ok("d@x")),
            (("team@x", None), false, Err(PageRefusal::NotCertain)),
            (("anna@x", Some("adam@x")), false, Err(PageRefusal::NotCertain)),
            (("f@x", None), true, Err(PageRefusal::NoPhone)),
        ] {
            let found = ListedNames::new(list.into_iter().map(listed)).person(account, is_address);
            assert_eq!(found.map(|(address, _)| address), expected.map(Address::of), "{account:?} {is_address}");
        }
    }
}
