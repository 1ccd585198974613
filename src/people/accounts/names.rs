//! Finds the person and the account that a mail address means, for sign-ins, settings and the API.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::ListedUser;
use lyncpin_http::auth::guesses::Page;
use lyncpin_http::{Backend, Role};
use lyncpin_node::runtime::run_blocking;

use super::Accounts;
use super::account_book::{Account, AccountBook};
use super::phone_problem::PageRefusal;
use crate::identity::Description;
use crate::user_list::{UserList, source_rows};

/// The part of a person's entry that an account's name has fitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    Address,
    Mail,
}

/// Looks people up in the user list.
pub struct Names {
    users: Arc<UserList>,
}

impl Names {
    pub fn new(users: Arc<UserList>) -> Self {
        Self { users }
    }

    /// See [`person_among`].
    pub async fn person(
        &self,
        (name, mail): (&str, Option<&str>),
        is_address: bool,
    ) -> Result<(Address, Fit), PageRefusal> {
        let (users, wanted) = (self.users.clone(), name.to_owned());
        person_among(run_blocking(move || named(&users, &wanted)).await, (name, mail), is_address)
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

    /// The account of the gateway whose person has the typed mail address. Of several, it is the only one for this page.
    pub async fn account(&self, book: &Arc<AccountBook>, typed: &str, page: Page) -> Option<Account> {
        if !typed.contains('@') || book.accounts().all(|account| account.user.is_none()) {
            return None;
        }
        let (listed, _) = self.person((&typed.trim().to_lowercase(), None), false).await.ok()?;
        let mut own = book.accounts_of(listed.as_str());
        match page {
            Page::Admin => own.retain(|account| account.role != Role::User),
            Page::Phone if own.len() > 1 => own.retain(|account| account.role == Role::User),
            Page::Phone => own.retain(|account| book.phone_user(account).is_some()),
        }
        if own.len() == 1 { own.pop().cloned() } else { None }
    }
}

impl Accounts {
    /// The SIP address of the only person with this mail address, unless it is a SIP address itself. Call it on a thread
    /// that may block.
    pub fn sip_of_mail(&self, text: &str) -> Option<String> {
        if !text.contains('@') {
            return None;
        }
        let mail = self.names.as_mail(text)?;
        Some(person_among(named(&self.users, &mail), (&mail, None), false).ok()?.0.sip())
    }
}

/// Applies [`Names::to_sip`] to a parameter of a route.
pub async fn to_sip(node: &dyn Backend, text: &str) -> String {
    let Ok(accounts) = node.feature::<Accounts>() else { return text.to_owned() };
    accounts.names.to_sip(text).await
}

/// At least the entries that have this name as their address or mail address.
fn named(users: &UserList, name: &str) -> Vec<ListedUser> {
    let facts =
        Description { address: Some(Address::of(name)), mails: vec![name.to_owned()], ..Description::default() };
    source_rows::resembling(users, &facts).into_iter().map(|row| row.user).collect()
}

/// The one person whom the `name` of an account means. `mail`: the account's mail address, which may be unverified.
///
/// A log-on name or a mail address may be a colleague's SIP address. So it fits the address of a person with another
/// mail address only if the administrator has chosen the claim (`is_address`), or if the account has that one, too.
fn person_among(
    entries: Vec<ListedUser>,
    (name, mail): (&str, Option<&str>),
    is_address: bool,
) -> Result<(Address, Fit), PageRefusal> {
    let mut fitting = BTreeMap::new();
    let mut is_doubtful = false;
    for ListedUser { appearance, person, .. } in entries {
        let (address, own_mail) = (Address::of(&appearance.sip), person.mail.trim().to_lowercase());
        let fit = match name {
            _ if !own_mail.is_empty() && own_mail == name => Fit::Mail,
            _ if address.as_str() == name => Fit::Address,
            _ => continue,
        };
        let agrees = own_mail.is_empty() || own_mail == mail.unwrap_or(name);
        if !agrees && !(is_address && fit == Fit::Address) {
            is_doubtful = true;
        } else if fitting.get(&address) != Some(&Fit::Mail) {
            fitting.insert(address, fit);
        }
    }
    match fitting.pop_first() {
        Some(one) if fitting.is_empty() => Ok(one),
        None if !is_doubtful => Err(PageRefusal::NoPhone),
        _ => Err(PageRefusal::NotCertain),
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
            let found = person_among(list.map(listed).into(), account, is_address);
            assert_eq!(found.map(|(address, _)| address), expected.map(Address::of), "{account:?} {is_address}");
        }
    }
}
