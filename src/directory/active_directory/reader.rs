//! Decides what to ask a domain controller for, and holds the users that were read.
//!
//! Each poll asks only for what has changed since the last one (`changes`). A new member of a group does not change the
//! account. So all accounts are read again from time to time: with a group for licenses within a minute if that takes
//! seconds, else for a twentieth of the time.

mod changes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::account::{LeftOut, Mapping};
use super::attributes::Field;
use super::cause::{Cause, LogOn, NotRead};
use super::entry::{Entry, Guid};
use super::forest::Domain;
use crate::config::{self, Config, LastGood, LdapAddress};
use crate::machine::directory::USERS_MAX;
use crate::machine::phone_book::Contact;
use crate::machine::user_list::ListedUser;

/// People, without contacts and computers.
pub(super) const PEOPLE: &str = "(objectCategory=person)(objectClass=user)";
/// Enabled for Lync, with remote call control: bit 16 of the option flags.
const CONTROLLED: &str = "(msRTCSIP-PrimaryUserAddress=*)(msRTCSIP-OptionFlags:1.2.840.113556.1.4.803:=16)";

/// All accounts are read at least this often.
const FULL_READ_MAX: Duration = Duration::from_secs(3600);
/// After a full read, the pause before the next one is this many times as long.
const FULL_READ_PAUSE: u32 = 20;
/// If a group gives licenses, a read that takes less than [`SHORT_READ`] is repeated after this time at the latest. With
/// the pause between two polls, a new member is noticed within a minute.
const SHORT_READ_PAUSE: Duration = Duration::from_secs(20);
const SHORT_READ: Duration = Duration::from_secs(10);
/// As [`FULL_READ_PAUSE`], for the people in the company directory, whose changes are not urgent.
const CONTACTS_PAUSE: u32 = 50;
const CONTACTS_PAUSE_MIN: Duration = Duration::from_secs(5 * 60);

/// Active Directory locks an account after some wrong passwords within minutes. Its default is 30 minutes.
pub(super) const WRONG_PASSWORD_PAUSE: Duration = Duration::from_secs(30 * 60);
const REFUSED_PAUSE: Duration = Duration::from_secs(2 * 60);

/// A list with fewer users may shrink below half without a second look.
const CONFIRMED_USERS_MIN: usize = 20;

/// The state of a domain controller. Each one counts changes on its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct State {
    /// Identifies the database that the counter belongs to.
    pub invocation_id: Vec<u8>,
    /// The number of the latest change.
    pub usn: u64,
    /// The domain's distinguished name.
    pub domain: String,
    /// The base of a search for everything that it has: the domain, or the whole forest in a global catalogue.
    pub root: String,
}

/// The questions to a domain controller. After an `Err` the connection may be unusable.
pub(super) trait Controller {
    /// Connects and logs on, in place of the former connection.
    async fn connect(&mut self, server: &LdapAddress) -> Result<(), Cause>;

    /// Whether the password differs from that of the last log-on.
    fn has_new_password(&self) -> bool;

    async fn state(&mut self) -> Result<State, Cause>;

    /// Passes every object below `base` that matches to `found`. After an `Err`, some may be missing.
    async fn search(
        &mut self,
        base: &str,
        filter: &str,
        attributes: &[&str],
        found: &mut (dyn FnMut(Entry) + Send),
    ) -> Result<(), Cause>;

    /// All domains of the forest, also those that this server does not have.
    async fn domains(&mut self) -> Result<Vec<Domain>, Cause>;

    /// Whether this account may see deleted accounts. That needs a right of its own.
    async fn sees_deleted(&mut self, domain: &str) -> Result<bool, Cause>;

    /// The deleted accounts that fit `condition`.
    async fn deleted(&mut self, domain: &str, condition: &str) -> Result<BTreeSet<Guid>, Cause>;

    /// Writes a text as a value in a filter.
    fn escaped(text: &str) -> String;
}

pub(super) struct Reader<C> {
    settings: config::ActiveDirectory,
    mapping: Mapping,
    controller: C,
    /// Position in `servers`. `None`: not connected.
    server: Option<usize>,
    known: Option<Known>,
    /// Number of users before this program started.
    expected: usize,
    /// The list has shrunk below half. The next full read decides.
    is_in_doubt: bool,
    /// It was logged that deletions are noticed late.
    is_slow: bool,
    refused: Option<Refused>,
    contacts: Contacts,
}

/// The last read of the people in the company directory.
#[derive(Default)]
struct Contacts {
    count: usize,
    is_in_doubt: bool,
    /// The number of the latest change then, and when the next read is due.
    read: Option<(u64, Instant)>,
}

type Found = Result<ListedUser, LeftOut>;

struct Known {
    accounts: BTreeMap<Guid, Found>,
    licensed: BTreeSet<String>,
    state: State,
    /// The number of the latest change at the last full read.
    full_usn: u64,
    next_full: Instant,
    full_due: Instant,
    /// The number of the latest change when missing accounts were looked for, and when all ids may be read again.
    checked_usn: u64,
    next_check: Instant,
}

struct Refused {
    until: Instant,
    not_read: NotRead,
}

impl<C: Controller> Reader<C> {
    pub fn new(config: &Config, controller: C) -> Self {
        Self {
            settings: config.active_directory.clone(),
            mapping: Mapping::of(config),
            controller,
            server: None,
            known: None,
            expected: 0,
            is_in_doubt: false,
            is_slow: false,
            refused: None,
            contacts: Contacts::default(),
        }
    }

    pub fn keep_copies(&mut self, copies: LastGood) {
        self.mapping.people.keep_copies(copies);
    }

    /// The number of users that an earlier run has read.
    pub fn expect(&mut self, users: usize) {
        self.expected = users;
    }

    pub fn server(&self) -> Option<&LdapAddress> {
        self.settings.servers().get(self.server?)
    }

    pub fn users(&self) -> impl Iterator<Item = &ListedUser> {
        self.accounts().filter_map(|found| found.as_ref().ok())
    }

    pub fn left_out(&self) -> impl Iterator<Item = &LeftOut> {
        self.accounts().filter_map(|found| found.as_ref().err())
    }

    fn accounts(&self) -> impl Iterator<Item = &Found> {
        self.known.iter().flat_map(|known| known.accounts.values())
    }

    /// Reads what has changed. Returns whether there is a new list. After an `Err` the old one remains.
    pub async fn read(&mut self) -> Result<bool, NotRead> {
        if let Some(refused) = &self.refused
            && refused.until > Instant::now()
            && !self.controller.has_new_password()
        {
            return Err(refused.not_read.clone());
        }
        self.refused = None;
        if self.mapping.people.refresh() {
            // Every account is read again, with the new attributes.
            self.expected = self.known.take().map_or(self.expected, |known| known.users());
            self.contacts.read = None;
        }
        // Connecting again from time to time returns to the preferred server.
        let is_due = self.known.as_ref().is_some_and(|known| known.full_due <= Instant::now());
        if let Some(server) = self.server().filter(|_| !is_due).map(ToString::to_string) {
            match self.ask().await {
                Err(cause) if cause.is_of_one_server() => {
                    tracing::debug!(server, reason = %cause, "connecting to Active Directory again");
                }
                answer => return answer.map_err(|cause| NotRead(vec![(server, cause)])),
            }
        }
        self.server = None;
        let mut tried = Vec::new();
        for (at, server) in self.settings.servers().to_owned().iter().enumerate() {
            let cause = match self.begin(at, server).await {
                Ok(is_new) => {
                    if !tried.is_empty() {
                        tracing::warn!(server = %server, reason = %NotRead(tried), "another domain controller is used");
                    }
                    return Ok(is_new);
                }
                Err(cause) => cause,
            };
            self.server = None;
            let is_final = !cause.is_of_one_server();
            let pause = match &cause {
                Cause::LogOn(LogOn::Wrong) => Some(WRONG_PASSWORD_PAUSE),
                Cause::LogOn(_) => Some(REFUSED_PAUSE),
                _ => None,
            };
            tried.push((server.to_string(), cause));
            if let Some(pause) = pause {
                self.refused = Some(Refused { until: Instant::now() + pause, not_read: NotRead(tried.clone()) });
            }
            if is_final {
                break;
            }
        }
        Err(NotRead(tried))
    }

    async fn begin(&mut self, at: usize, server: &LdapAddress) -> Result<bool, Cause> {
        self.controller.connect(server).await?;
        self.server = Some(at);
        self.ask().await
    }

    async fn ask(&mut self) -> Result<bool, Cause> {
        let state = self.controller.state().await?;
        match self.known.take_if(|known| !known.needs_full_read(&state)) {
            Some(mut known) => {
                let changed = self.changes(&mut known, state.clone()).await;
                self.known = Some(known);
                match changed? {
                    Some(is_new) => Ok(is_new),
                    None => self.read_all(state).await,
                }
            }
            None => self.read_all(state).await,
        }
    }

    /// The filter for accounts with remote call control that the administrator wants.
    fn wanted(&self, more: &str) -> String {
        let own = self.settings.filter.as_deref().map(in_brackets).unwrap_or_default();
        format!("(&{PEOPLE}{CONTROLLED}{own}{more})")
    }

    async fn read_all(&mut self, state: State) -> Result<bool, Cause> {
        let began = Instant::now();
        let licensed = self.licensed_groups(&state).await?;
        let mut accounts = BTreeMap::new();
        let (wanted, mapping) = (self.wanted(""), &self.mapping);
        let base = self.settings.base.as_deref().unwrap_or(&state.domain);
        let mut take = |entry: Entry| {
            // The search goes on to its end, but stores no more.
            if accounts.len() <= USERS_MAX {
                accounts.extend(account(mapping, &entry, &licensed));
            }
        };
        self.controller.search(base, &wanted, &mapping.attributes(), &mut take).await?;
        if accounts.len() > USERS_MAX {
            return Err(Cause::TooMany { max: USERS_MAX });
        }
        if accounts.is_empty() {
            self.check_visibility(&state).await?;
        }
        let now = Instant::now();
        let took = now - began;
        let pause = took * FULL_READ_PAUSE;
        let is_urgent = took <= SHORT_READ && self.settings.licensed_group.is_some();
        let pause = if is_urgent { pause.min(SHORT_READ_PAUSE) } else { pause };
        let known = Known {
            accounts,
            licensed,
            full_usn: state.usn,
            checked_usn: state.usn,
            next_check: now,
            state,
            next_full: now + pause.min(FULL_READ_MAX),
            full_due: now + FULL_READ_MAX,
        };
        let before = self.known.as_ref().map_or(self.expected, Known::users);
        let has_shrunk = before >= CONFIRMED_USERS_MIN && known.users() * 2 < before;
        if has_shrunk && !std::mem::replace(&mut self.is_in_doubt, true) {
            tracing::warn!(
                before,
                now = known.users(),
                "Active Directory shows less than half of the users; none is removed until the next read confirms it"
            );
            return Ok(false);
        }
        self.is_in_doubt = false;
        let is_new = self.known.as_ref().is_none_or(|old| old.accounts != known.accounts);
        self.known = Some(known);
        Ok(is_new)
    }

    /// Whether deleted accounts can be seen. Call it after a successful [`read`](Self::read).
    pub async fn sees_deleted(&mut self) -> Result<bool, Cause> {
        match &self.known {
            Some(known) => self.controller.sees_deleted(&known.state.domain).await,
            None => Ok(false),
        }
    }

    /// All people with a telephone number. `None`: it is not wanted or not due, or it failed.
    pub async fn read_contacts(&mut self) -> Option<Vec<(String, Contact)>> {
        let state = self.known.as_ref()?.state.clone();
        let (now, is_known) = (Instant::now(), self.contacts.read);
        if !self.settings.all_people || is_known.is_some_and(|(usn, due)| usn == state.usn || now < due) {
            return None;
        }
        let attributes = &self.mapping.people.attributes;
        let phones = [Field::BusinessPhone, Field::MobilePhone].into_iter().flat_map(|field| attributes.of(field));
        let phones: String = phones.map(|attribute| format!("({attribute}=*)")).collect();
        let own = self.settings.filter.as_deref().map(in_brackets).unwrap_or_default();
        let (filter, mapping) = (format!("(&{PEOPLE}{own}(|{phones}))"), &self.mapping);
        let base = self.settings.base.as_deref().unwrap_or(&state.domain);
        let mut found = Vec::new();
        let mut take = |entry: Entry| {
            if found.len() < USERS_MAX {
                found.extend(
                    entry.guid().zip(mapping.contact(&entry)).map(|(guid, contact)| (guid.to_string(), contact)),
                );
            }
        };
        let read = self.controller.search(base, &filter, &mapping.contact_attributes(), &mut take).await;
        let pause = ((Instant::now() - now) * CONTACTS_PAUSE).max(CONTACTS_PAUSE_MIN);
        self.contacts.read = Some((state.usn, Instant::now() + pause));
        if let Err(cause) = read {
            tracing::warn!(reason = %cause, "the company directory stays as it was: Active Directory cannot be read");
            // Any number differs, so that it is read again when it is due.
            self.contacts.read = Some((u64::MAX, Instant::now() + pause));
            return None;
        }
        let has_shrunk = self.contacts.count >= CONFIRMED_USERS_MIN && found.len() * 2 < self.contacts.count;
        if has_shrunk && !std::mem::replace(&mut self.contacts.is_in_doubt, true) {
            self.contacts.read = None;
            return None;
        }
        (self.contacts.count, self.contacts.is_in_doubt) = (found.len(), false);
        Some(found)
    }

    /// The group whose members have a license, and all groups in it.
    async fn licensed_groups(&mut self, state: &State) -> Result<BTreeSet<String>, Cause> {
        let mut names = BTreeSet::new();
        let Some(group) = &self.settings.licensed_group else { return Ok(names) };
        let name = C::escaped(group);
        let filter = format!("(&(objectClass=group)(|(sAMAccountName={name})(cn={name})(distinguishedName={name})))");
        let mut take = |entry: Entry| names.extend(entry.text("distinguishedName").map(str::to_owned));
        self.controller.search(&state.domain, &filter, &["distinguishedName"], &mut take).await?;
        let found = match (names.pop_first(), names.is_empty()) {
            (None, _) => return Err(Cause::NoGroup { group: group.clone() }),
            (Some(_), false) => return Err(Cause::ManyGroups { group: group.clone() }),
            (Some(found), true) => found,
        };
        let mut all = BTreeSet::from([found.to_lowercase()]);
        let inside = format!("(&(objectClass=group)(memberOf:1.2.840.113556.1.4.1941:={}))", C::escaped(&found));
        let mut take = |entry: Entry| all.extend(entry.text("distinguishedName").map(str::to_lowercase));
        self.controller.search(&state.domain, &inside, &["distinguishedName"], &mut take).await?;
        Ok(all)
    }

    /// Missing rights give no error: accounts and attributes are just absent. So if there is no user, the account
    /// must at least see one Lync user.
    async fn check_visibility(&mut self, state: &State) -> Result<(), Cause> {
        let base = self.settings.base.as_deref().unwrap_or(&state.domain);
        let mut is_seen = false;
        let filter = format!("(&{PEOPLE}(msRTCSIP-PrimaryUserAddress=*))");
        self.controller.search(base, &filter, &["objectGUID"], &mut |_| is_seen = true).await?;
        if is_seen { Ok(()) } else { Err(Cause::NoAccountVisible) }
    }
}

impl Known {
    fn users(&self) -> usize {
        self.accounts.values().filter(|found| found.is_ok()).count()
    }

    fn needs_full_read(&self, state: &State) -> bool {
        let now = Instant::now();
        let has_changed = state.usn != self.full_usn;
        state.invocation_id != self.state.invocation_id
            || state.usn < self.state.usn
            || self.full_due <= now
            || (has_changed && self.next_full <= now)
    }
}

fn account(mapping: &Mapping, entry: &Entry, licensed: &BTreeSet<String>) -> Option<(Guid, Found)> {
    let guid = entry.guid()?;
    Some((guid, mapping.user(entry, guid.to_string(), licensed)))
}

/// Administrators also write a filter without its brackets.
pub(super) fn in_brackets(filter: &str) -> String {
    let filter = filter.trim();
    if filter.starts_with('(') { filter.to_owned() } else { format!("({filter})") }
}

#[cfg(test)]
#[path = "reader_tests.rs"]
mod tests;
