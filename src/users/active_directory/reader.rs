//! Decides what to ask a domain controller for, and holds the users that were read.
//!
//! Each poll asks only for what has changed since the last one (`changes`). Changed rights are no such change. So all
//! accounts are read again for a twentieth of the time, and at least once in an hour.

mod changes;
mod contacts;
mod licenses;
mod stranded;
mod survey;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use self::contacts::Contacts;
use self::licenses::{LicensedGroup, grant};
pub(crate) use self::survey::Survey;
use super::account::{Account, FLAGS, LeftOut, Mapping, SIP};
use super::cause::{Cause, LogOn, NotRead};
use super::entry::{Entry, Guid};
use super::filter::{of_line_server, standard_form};
use super::forest::{Domain, SchemaAttribute, domain_of};
use super::gap::Gap;
use crate::config::{self, Config, LastGood, LdapAddress};
use crate::machine::dial_plan::DialPlan;
use crate::machine::directory::USERS_MAX;
use crate::machine::user_list::ListedUser;
use crate::users::files::Loss;

/// People, without contacts and computers.
pub(super) const PEOPLE: &str = "(objectCategory=person)(objectClass=user)";
/// People and contacts. In a central forest, Lync's users are contacts.
const PERSONS: &str = "(objectCategory=person)";
/// Enabled for Lync, with remote call control: bit 16 of the option flags.
const CONTROLLED: &str = "(msRTCSIP-PrimaryUserAddress=*)(msRTCSIP-OptionFlags:1.2.840.113556.1.4.803:=16)";

/// All accounts are read at least this often.
const FULL_READ_MAX: Duration = Duration::from_secs(3600);
/// After a full read, the pause before the next one is this many times as long.
const FULL_READ_DELAY_FACTOR: u32 = 20;
/// An account gets the rights of a new group with its next log-on. So while there is a gap, the gateway logs on again
/// this long after a full read is allowed.
const GAP_DELAY: Duration = Duration::from_secs(20);

/// Active Directory locks an account after some wrong passwords within minutes. Its default is 30 minutes.
pub(super) const WRONG_PASSWORD_DELAY: Duration = Duration::from_secs(30 * 60);
const REFUSED_DELAY: Duration = Duration::from_secs(2 * 60);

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

impl State {
    fn is_global_catalog(&self) -> bool {
        self.root.is_empty()
    }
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

    /// Whether any object below `base` matches.
    async fn finds(&mut self, base: &str, filter: &str) -> Result<bool, Cause>;

    /// Those of these attributes that the forest's schema has.
    async fn schema(&mut self, names: &[&str]) -> Result<Vec<SchemaAttribute>, Cause>;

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
    cache: Option<Cache>,
    /// Number of users before this program started.
    expected: usize,
    /// The list has shrunk below half. The next full read decides.
    is_in_doubt: bool,
    /// It was logged that deletions are noticed late.
    is_slow: bool,
    refused: Option<Refused>,
    contacts: Contacts,
    /// The number of the latest change at the last check without `base`, and when the next one is due.
    stranded: Option<(u64, Instant)>,
    /// Sign-ins or the phone book use the domain, so it is useful without Lync.
    has_other_use: bool,
}

struct Cache {
    accounts: BTreeMap<Guid, Account>,
    group: LicensedGroup,
    hidden_members: BTreeSet<Guid>,
    /// Why the last full read found no accounts, or not all.
    gap: Option<Gap>,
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
        let settings = &config.active_directory;
        let groups = [&settings.viewer_group, &settings.operator_group, &settings.administrator_group];
        Self {
            has_other_use: settings.all_people || config.phone_page.is_on() || groups.into_iter().any(Option::is_some),
            stranded: None,
            settings: settings.clone(),
            mapping: Mapping::of(config),
            controller,
            server: None,
            cache: None,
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

    pub fn use_dial_plan(&mut self, plan: Arc<DialPlan>) {
        self.mapping.plan = plan;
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

    fn accounts(&self) -> impl Iterator<Item = &Result<ListedUser, LeftOut>> {
        self.cache.iter().flat_map(|cache| cache.accounts.values()).map(|account| &account.found)
    }

    /// What the last successful read could not see.
    pub fn gaps(&self) -> Vec<Gap> {
        let Some(cache) = &self.cache else { return Vec::new() };
        let of_read = cache.gap.iter().cloned();
        of_read.chain(Gap::of_accounts(cache.accounts.values())).chain(self.license_gaps(cache)).collect()
    }

    pub fn has_lync(&self) -> bool {
        self.mapping.has_lync
    }

    /// Whether any account can be a user.
    pub fn reads_users(&self) -> bool {
        self.wanted("").is_some()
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
            self.expected = self.cache.take().map_or(self.expected, |cache| cache.users());
            self.contacts.read = None;
        }
        let has_gaps = !self.gaps().is_empty();
        if let Some(cache) = self.cache.as_mut().filter(|_| has_gaps) {
            cache.full_due = cache.full_due.min(cache.next_full + GAP_DELAY);
        }
        // Connecting again from time to time returns to the preferred server.
        let is_due = self.cache.as_ref().is_some_and(|cache| cache.full_due <= Instant::now());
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
            let delay = match &cause {
                Cause::LogOn(LogOn::Wrong) => Some(WRONG_PASSWORD_DELAY),
                Cause::LogOn(_) => Some(REFUSED_DELAY),
                _ => None,
            };
            tried.push((server.to_string(), cause));
            if let Some(delay) = delay {
                self.refused = Some(Refused { until: Instant::now() + delay, not_read: NotRead(tried.clone()) });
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
        let domain = domain_of(&self.base(&state));
        if !state.is_global_catalog() && !domain.is_empty() && domain != domain_of(&state.domain) {
            return Err(Cause::OtherDomain { domain });
        }
        match self.cache.take_if(|cache| !cache.needs_full_read(&state)) {
            Some(mut cache) => {
                let changed = self.changes(&mut cache, state.clone()).await;
                self.cache = Some(cache);
                match changed? {
                    Some(is_new) => Ok(is_new),
                    None => self.read_all(state).await,
                }
            }
            None => self.read_all(state).await,
        }
    }

    fn base(&self, state: &State) -> String {
        self.settings.base.clone().unwrap_or_else(|| state.root.clone())
    }

    fn custom_filter(&self) -> String {
        self.settings.filter.as_deref().map(standard_form).unwrap_or_default()
    }

    /// The filter for the accounts that are meant to control a phone and also fit `more`. `None`: no account is.
    fn wanted(&self, more: &str) -> Option<String> {
        let custom = self.custom_filter();
        let of_pair = self.settings.line_server.as_deref().map(of_line_server).unwrap_or_default();
        match self.mapping.has_lync {
            true => Some(format!("(&{PERSONS}{CONTROLLED}{of_pair}{custom}{more})")),
            false => self.mapping.phone_attribute().map(|phone| format!("(&{PEOPLE}({phone}=*){custom}{more})")),
        }
    }

    /// The wanted accounts with their licenses, and the number of those that show no id.
    async fn read_below(
        &mut self,
        base: &str,
        group: &LicensedGroup,
    ) -> Result<(BTreeMap<Guid, Account>, usize), Cause> {
        let (mut accounts, mut without_id) = (BTreeMap::new(), 0);
        let Some(wanted) = self.wanted("") else { return Ok((accounts, without_id)) };
        let mapping = &self.mapping;
        let mut take = |entry: Entry| match entry.guid() {
            // The search goes on to its end, but stores no more.
            _ if accounts.len() > USERS_MAX => {}
            Some(guid) => {
                accounts.insert(guid, mapping.account(&entry, guid.to_string()));
            }
            None => without_id += 1,
        };
        self.controller.search(base, &wanted, &mapping.attributes(), &mut take).await?;
        if accounts.len() > USERS_MAX {
            return Err(Cause::TooMany { max: USERS_MAX });
        }
        grant(&mut accounts, &self.members(group, base, &wanted).await?);
        Ok((accounts, without_id))
    }

    async fn read_all(&mut self, state: State) -> Result<bool, Cause> {
        let started_at = Instant::now();
        self.mapping.has_lync = self.settings.lync && self.has_lync_schema().await?;
        let group = self.licensed_group(&state).await?;
        let (accounts, without_id) = self.read_below(&self.base(&state), &group).await?;
        let gap = match without_id {
            0 if accounts.is_empty() => self.reason_if_empty(&state).await?,
            0 => None,
            accounts => Some(Gap::Hidden { attribute: "objectGUID", accounts }),
        };
        let hidden_members = self.hidden_members(&group, &accounts).await?;
        let now = Instant::now();
        let cache = Cache {
            hidden_members,
            accounts,
            group,
            gap,
            full_usn: state.usn,
            checked_usn: state.usn,
            next_check: now,
            state,
            next_full: now + ((now - started_at) * FULL_READ_DELAY_FACTOR).min(FULL_READ_MAX),
            full_due: now + FULL_READ_MAX,
        };
        let before = self.cache.as_ref().map_or(self.expected, Cache::users);
        let has_shrunk = Loss::of(before, cache.users()).is_some();
        if has_shrunk && !std::mem::replace(&mut self.is_in_doubt, true) {
            tracing::warn!(
                before,
                now = cache.users(),
                "Active Directory shows less than half of the users; none is removed until the next read confirms it"
            );
            return Ok(false);
        }
        self.is_in_doubt = false;
        let is_new = self.cache.as_ref().is_none_or(|old| old.accounts != cache.accounts);
        self.cache = Some(cache);
        Ok(is_new)
    }

    /// Whether deleted accounts can be seen. Call it after a successful [`read`](Self::read).
    pub async fn sees_deleted(&mut self) -> Result<bool, Cause> {
        match &self.cache {
            Some(cache) if !cache.state.is_global_catalog() => self.controller.sees_deleted(&cache.state.domain).await,
            _ => Ok(false),
        }
    }

    /// If the schema cannot be read, Lync is assumed.
    async fn has_lync_schema(&mut self) -> Result<bool, Cause> {
        let described = self.controller.schema(&["sAMAccountName", SIP]).await?;
        Ok(described.is_empty() || described.iter().any(|attribute| attribute.name.eq_ignore_ascii_case(SIP)))
    }

    /// Why no account is wanted. `None`: an empty list is right.
    async fn reason_if_empty(&mut self, state: &State) -> Result<Option<Gap>, Cause> {
        let base = self.base(state);
        let no_value = |attribute: &str| Gap::NoValue { attribute: attribute.to_owned() };
        // The first condition that a person fits decides.
        let probes = match (self.mapping.has_lync, self.mapping.phone_attribute()) {
            (true, _) => vec![
                (format!("({SIP}=*)({FLAGS}=*)"), None),
                (format!("({SIP}=*)"), Some(no_value(FLAGS))),
                (String::new(), Some(Gap::NoLyncUser)),
            ],
            (false, Some(phone)) => vec![(format!("({phone}=*)"), None), (String::new(), Some(no_value(phone)))],
            (false, None) => {
                vec![(String::new(), (self.settings.lync && !self.has_other_use).then_some(Gap::NoLyncSchema))]
            }
        };
        for (condition, gap) in probes {
            if self.controller.finds(&base, &format!("(&{PERSONS}{condition})")).await? {
                return Ok(gap);
            }
        }
        Err(Cause::NoAccountVisible)
    }
}

impl Cache {
    fn users(&self) -> usize {
        self.accounts.values().filter(|account| account.found.is_ok()).count()
    }

    fn needs_full_read(&self, state: &State) -> bool {
        let now = Instant::now();
        let has_changed = state.usn != self.full_usn;
        state.invocation_id != self.state.invocation_id
            || state.usn < self.state.usn
            || self.full_due <= now
            || (has_changed && (self.next_full <= now || self.accounts.values().any(|account| !account.shows_changes)))
    }
}

#[cfg(test)]
#[path = "reader_tests.rs"]
mod tests;
