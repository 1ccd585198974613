//! Users from Active Directory: accounts that have remote call control in Lync.
//!
//! `connection` asks a domain controller, `reader` decides what to ask for, `account` turns the answers into users.
//! `phone_holders` leaves out those that name a colleague's phone. `sign_in` checks the accounts of people who sign in to the gateway's pages.

mod account;
mod attributes;
mod cause;
mod connection;
mod entry;
mod forest;
mod groups;
mod phone_holders;
pub mod poll;
mod reader;
mod sign_in;

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures_util::FutureExt;
use lyncpin_config::{Config, Diagnostic, LastGood, LdapAddress};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::Contact;
use lyncpin_core::people::user_list::ListedUser;

pub use self::account::{LeftOut, WhyLeftOut};
pub use self::attributes::attribute_faults;
pub use self::cause::{Cause, LogOn, NotRead};
use self::connection::Connection;
pub use self::connection::LoadTls;
pub(crate) use self::forest::Gap;
use self::reader::Reader;
pub use self::reader::Survey;
pub use self::sign_in::{DomainAccount, DomainAccountStatus, DomainAccounts, NameKind, NotSignedIn, Person, Refusal};
pub use crate::user_list::view::LeftOutAccounts;

/// The users in Active Directory, as they were last read. Call [`read`](Self::read) every `poll_s`.
pub struct ActiveDirectory(Reader<Connection>);

impl ActiveDirectory {
    /// `tls` is called for every connection, so that it uses the present authorities.
    pub(crate) fn new(config: &Config, tls: LoadTls) -> Self {
        Self(Reader::new(config, Connection::new(config.active_directory.clone(), tls)))
    }

    /// The number of users that an earlier run has read. If there are now less than half of them, two reads must
    /// agree.
    pub(crate) fn expect(&mut self, users: usize) {
        self.0.expect(users);
    }

    /// Keeps copies of the last good attribute file in this folder.
    pub(crate) fn keep_copies(&mut self, copies: LastGood) {
        self.0.mapping.people.keep_copies(copies);
    }

    /// Reads all people with a telephone number, if configured and due. `None`: it is not, or it failed and is tried
    /// again. Call it after a successful [`read`](Self::read). Numbers are as written there.
    pub async fn read_contacts(&mut self) -> Option<Vec<(String, Contact)>> {
        // As below.
        AssertUnwindSafe(self.0.read_contacts()).catch_unwind().await.ok().flatten()
    }

    /// Reads what has changed. Returns whether there is a new list. After an `Err` the old one remains, with two
    /// exceptions: if `licensed_group` is not found or no Lync user is visible, the rights that depend on it are withdrawn.
    pub async fn read(&mut self) -> Result<bool, NotRead> {
        let is_new = self.poll().await?;
        let cause = self.gaps().into_iter().find_map(|gap| match gap {
            Gap::Group(cause) => Some(cause),
            Gap::NoLyncUser | Gap::NoLyncSchema => Some(Cause::NoAccountVisible),
            _ => None,
        });
        cause.map_or(Ok(is_new), |cause| Err(self.not_read(cause)))
    }

    /// Reads what has changed like [`read`](Self::read), but after an `Err` the old list always remains. See
    /// [`gaps`](Self::gaps).
    pub async fn poll(&mut self) -> Result<bool, NotRead> {
        // The LDAP library panics if an answer has another form than LDAP's.
        let read = AssertUnwindSafe(self.0.read()).catch_unwind().await;
        read.unwrap_or_else(|_| Err(self.not_read(Cause::Unreadable)))
    }

    fn not_read(&self, cause: Cause) -> NotRead {
        NotRead(vec![(self.0.server().map(ToString::to_string).unwrap_or_default(), cause)])
    }

    /// The gaps of the last successful read: what it could not see.
    pub fn gaps(&self) -> Vec<Gap> {
        self.0.gaps()
    }

    /// The users of the whole domain, if a read has failed because of `base`. `None`: there is nothing new.
    pub(crate) async fn users_anywhere(&mut self, not_read: &NotRead) -> Option<Vec<ListedUser>> {
        // As above.
        AssertUnwindSafe(self.0.users_anywhere(not_read)).catch_unwind().await.ok().flatten()
    }

    /// The forest's domains and the configured groups. Call it after a successful read.
    pub async fn survey(&mut self) -> Result<Survey, NotRead> {
        // As above.
        let survey = AssertUnwindSafe(self.0.survey()).catch_unwind().await;
        survey.unwrap_or(Err(Cause::Unreadable)).map_err(|cause| self.not_read(cause))
    }

    /// Without Lync, lines are made with this dial plan, and not with one that lacks the rules.
    pub fn use_dial_plan(&mut self, plan: Arc<DialPlan>) {
        self.0.mapping.plan = plan;
    }

    /// `false`: the configuration or the forest's schema excludes Lync.
    pub fn has_lync(&self) -> bool {
        self.0.mapping.has_lync
    }

    /// Whether the phones come from an attribute that people may be able to change, and not from Lync.
    pub(crate) fn reads_phones_from_attribute(&self) -> bool {
        self.0.mapping.reads_phones_from_attribute()
    }

    /// `false`: there is no Lync, and no attribute names phones.
    pub fn reads_users(&self) -> bool {
        self.0.reads_users()
    }

    /// Whether deleted accounts can be seen, which needs a right of its own. Then a deletion costs little in a domain of
    /// any size. Call it after a successful [`read`](Self::read).
    pub async fn sees_deleted(&mut self) -> bool {
        // As above. Err: the next read reports why.
        matches!(AssertUnwindSafe(self.0.sees_deleted()).catch_unwind().await, Ok(Ok(true)))
    }

    /// The domain controller that was read last. `None`: there is no connection.
    pub fn server(&self) -> Option<&LdapAddress> {
        self.0.server()
    }

    /// All users that may control a phone.
    pub fn users(&self) -> impl Iterator<Item = &ListedUser> {
        self.0.users()
    }

    /// Accounts with remote call control that cannot control a phone.
    pub fn left_out(&self) -> impl Iterator<Item = &LeftOut> {
        self.0.left_out()
    }
}

/// Checks the LDAP filter of a configuration.
pub fn filter_fault(config: &Config) -> Option<Diagnostic> {
    let filter = config.active_directory.filter.as_ref()?;
    let is_good = connection::is_filter(&standard_filter(filter));
    (!is_good).then(|| {
        Diagnostic::fault("ldap_filter", "active_directory.filter")
            .value(format!("{filter:?}"))
            .allowed("this is not a valid LDAP filter")
            .remedy(
                "write e.g. filter = \"(company=Contoso)\"; a search in Active Directory Users and Computers shows one",
            )
    })
}

/// Users whose Line Server URI has this host, with or without a user, a port or parameters.
fn line_server_filter(host: &str) -> String {
    let host = ldap3::ldap_escape(host);
    let forms =
        ["*@", "sip:"].map(|start| ["", ":*", ";*"].map(|end| format!("(msRTCSIP-LineServer={start}{host}{end})")));
    format!("(|{})", forms.concat().concat())
}

/// Rewrites the forms that Microsoft's tools accept to that of RFC 4515: a filter without its outer brackets,
/// `(!company=Contoso)`, and spaces between the parts. A value contains no bracket, so none is changed.
fn standard_filter(filter: &str) -> String {
    let filter = filter.trim();
    let whole = if filter.starts_with('(') { filter.to_owned() } else { format!("({filter})") };
    let mut standard = String::new();
    // Each part ends with a bracket: an operator before "(", or a comparison before ")".
    for part in whole.split_inclusive(['(', ')']).map(str::trim_start) {
        match (part.strip_suffix('('), part.strip_prefix('!')) {
            (Some(operator), _) => standard.extend([operator.trim_end(), "("]),
            (None, Some(comparison)) => standard.extend(["!(", comparison.trim_start(), ")"]),
            (None, None) => standard.push_str(part),
        }
    }
    standard
}

// Why accounts with remote call control are no users, in a form that fits on a page and into one record.

/// Reasons in one list. Faults of single lines can make very many.
const REASONS_MAX: usize = 20;
/// Accounts that are named for each reason.
const NAMED_MAX: usize = 250;

/// The reason with most accounts comes first.
pub fn by_reason<'a>(left_out: impl IntoIterator<Item = &'a LeftOut>) -> Vec<LeftOutAccounts> {
    let mut reasons: BTreeMap<(String, String), Vec<&str>> = BTreeMap::new();
    for account in left_out {
        reasons.entry((account.why.to_string(), account.why.remedy())).or_default().push(&account.user);
    }
    let mut reasons: Vec<_> = reasons.into_iter().collect();
    reasons.sort_by_key(|(_, users)| std::cmp::Reverse(users.len()));
    if reasons.len() > REASONS_MAX {
        let others = reasons.split_off(REASONS_MAX - 1).into_iter().flat_map(|(_, users)| users).collect();
        let remedy = "`lyncpin check-directory --all` shows the reason of each account";
        reasons.push((("there are other faults".to_owned(), remedy.to_owned()), others));
    }
    let listed = |((reason, remedy), mut users): ((String, String), Vec<&str>)| {
        users.sort_unstable();
        let named = users.iter().take(NAMED_MAX).map(|user| (*user).to_owned()).collect();
        LeftOutAccounts { why: reason, remedy, accounts: users.len(), named }
    };
    reasons.into_iter().map(listed).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::WhyLeftOut;
    use super::connection::is_filter;
    use super::*;

    #[test]
    fn the_forms_of_microsofts_tools_become_standard() {
        for (written, standard) in [
            ("company=Contoso", "(company=Contoso)"),
            ("!company=Contoso", "(!(company=Contoso))"),
            ("(!flags:1.2.840.113556.1.4.803:=2)", "(!(flags:1.2.840.113556.1.4.803:=2))"),
            ("(& (!a=1) (! b=x y)\n(!(c=!)) )", "(&(!(a=1))(!(b=x y))(!(c=!)))"),
        ] {
            assert_eq!(standard_filter(written), standard);
            assert!(is_filter(standard), "{standard}");
        }
    }

    proptest! {
        #[test]
        fn a_standard_filter_stays_as_it_is(text in r"(\(|\)|\(!|\([&|]|\(a=[b !ä]{1,3}\)| ){0,8}") {
            let standard = standard_filter(&text);
            prop_assert!(!is_filter(&text) || standard == text, "{standard}");
        }
    }

    fn account(user: usize, reason: WhyLeftOut) -> LeftOut {
        LeftOut { user: format!("sip:user{user:03}@contoso.com"), why: reason }
    }

    #[test]
    fn the_most_frequent_reason_comes_first_and_names_its_first_accounts() {
        let disabled = [account(901, WhyLeftOut::AccountDisabled)];
        let without_line = (0..300).rev().map(|user| account(user, WhyLeftOut::NoLine));
        let all: Vec<LeftOut> = disabled.into_iter().chain(without_line).collect();
        let [no_line, disabled] = by_reason(&all).try_into().expect("two reasons");
        assert_eq!((no_line.accounts, no_line.named.len(), no_line.why.as_str()), (300, 250, "there is no Line URI"));
        assert_eq!(no_line.named[..2], ["sip:user000@contoso.com", "sip:user001@contoso.com"]);
        assert_eq!((disabled.accounts, disabled.named), (1, vec!["sip:user901@contoso.com".to_owned()]));
    }

    #[test]
    fn many_different_faults_are_counted_together() {
        let attribute = |user: usize| account(user, WhyLeftOut::NoDevice { attribute: format!("phone{user}") });
        let all: Vec<LeftOut> = (0..100).map(attribute).collect();
        let reasons = by_reason(&all);
        assert_eq!((reasons.len(), reasons.iter().map(|reason| reason.accounts).sum::<usize>()), (20, 100));
        assert_eq!((reasons[19].why.as_str(), reasons[19].accounts), ("there are other faults", 81));
    }
}
