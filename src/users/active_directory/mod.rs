//! Users from Active Directory: accounts that have remote call control in Lync.
//!
//! `connection` asks a domain controller, `reader` decides what to ask for, `account` turns the answers into users.
//! `phone_holders` leaves out those that name a colleague's phone. `sign_in` checks the accounts of people who sign in to the gateway's pages.

mod account;
mod attributes;
mod cause;
mod connection;
mod entry;
mod filter;
mod forest;
mod gap;
mod groups;
mod left_out;
mod phone_holders;
pub mod poll;
mod reader;
mod sign_in;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures_util::FutureExt;
use lyncpin_proto::config::{Config, Diagnostic, LastGood, LdapAddress};
use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::Contact;
use lyncpin_proto::machine::user_list::ListedUser;

pub use self::account::{LeftOut, WhyLeftOut};
pub use self::attributes::attribute_faults;
pub use self::cause::{Cause, LogOn, NotRead};
use self::connection::Connection;
pub use self::connection::LoadTls;
pub(crate) use self::gap::Gap;
pub use self::left_out::{LeftOutAccounts, by_reason};
use self::reader::Reader;
pub use self::reader::Survey;
pub use self::sign_in::{DomainAccount, DomainAccountStatus, DomainAccounts, NameKind, NotSignedIn, Person, Refusal};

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
    let is_good = connection::is_filter(&filter::standard_filter(filter));
    (!is_good).then(|| {
        Diagnostic::fault("ldap_filter", "active_directory.filter")
            .value(format!("{filter:?}"))
            .allowed("this is not a valid LDAP filter")
            .remedy(
                "write e.g. filter = \"(company=Contoso)\"; a search in Active Directory Users and Computers shows one",
            )
    })
}
