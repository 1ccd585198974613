//! Decides what to ask a domain controller for, and holds the users that were read.
//!
//! Each poll asks only for what has changed since the last one (`changes`). Changed rights are no such change. So all
//! accounts are read again for a twentieth of the time, and at least once in an hour.

mod changes;
mod contacts;
mod licenses;
mod survey;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lyncpin_config::{Config, LdapAddress};
use lyncpin_core::people::user_index::USERS_MAX;
use lyncpin_core::people::user_list::ListedUser;
use tokio::time::Instant;

use self::contacts::Contacts;
use self::licenses::{LicensedGroup, grant};
pub use self::survey::Survey;
use super::account::{Account, FLAGS, LeftOut, Mapping, SIP};
use super::cause::{Cause, LogOn, NotRead};
use super::entry::{Entry, Guid};
use super::forest::{Domain, Gap, SchemaAttribute, domain_of};
use super::{line_server_filter, standard_filter};
use crate::files::Loss;

/// People, without contacts and computers.
pub(super) const PEOPLE: &str = "(objectCategory=person)(objectClass=user)";
/// People and contacts. In a central forest, Lync's users are contacts.
const PERSONS: &str = "(objectCategory=person)";
/// Enabled for Lync, with remote call control: bit 16 of the option flags.
const CONTROLLED: &str = "(msRTCSIP-PrimaryUserAddress=*)(msRTCSIP-OptionFlags:1.2.840.113556.1.4.803:=16)";

/// After a search of the whole domain ([`Reader::users_anywhere`]), the pause before the next is this many times as long.
const STRANDED_DELAY_FACTOR: u32 = 3;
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

    /// Returns the attributes among `names` that the forest's schema has.
    async fn schema(&mut self, names: &[&str]) -> Result<Vec<SchemaAttribute>, Cause>;

    /// Whether this account may see deleted accounts. That needs a right of its own.
    async fn sees_deleted(&mut self, domain: &str) -> Result<bool, Cause>;

    /// The deleted accounts that fit `condition`.
    async fn deleted(&mut self, domain: &str, condition: &str) -> Result<BTreeSet<Guid>, Cause>;
}

pub(super) struct Reader<C> {
    settings: lyncpin_config::ActiveDirectory,
    pub mapping: Mapping,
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
            mapping: Mapping::from_config(config),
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

    /// The gaps of the last successful read: what it could not see.
    pub fn gaps(&self) -> Vec<Gap> {
        let Some(cache) = &self.cache else { return Vec::new() };
        let of_read = cache.gap.iter().cloned();
        of_read.chain(Gap::find_in_accounts(cache.accounts.values())).chain(self.license_gaps(cache)).collect()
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
        if has_gaps && let Some(cache) = self.cache.as_mut() {
            cache.full_due = cache.full_due.min(cache.next_full + GAP_DELAY);
        }
        // Connecting again from time to time returns to the preferred server.
        let is_due = self.cache.as_ref().is_some_and(|cache| cache.full_due <= Instant::now());
        if !is_due && let Some(server) = self.server().map(ToString::to_string) {
            match self.request().await {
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
        self.request().await
    }

    async fn request(&mut self) -> Result<bool, Cause> {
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
        self.settings.filter.as_deref().map(standard_filter).unwrap_or_default()
    }

    /// The filter for the accounts that are meant to control a phone and also fit `more`. `None`: no account is.
    fn wanted(&self, more: &str) -> Option<String> {
        let custom = self.custom_filter();
        let of_pair = self.settings.line_server.as_deref().map(line_server_filter).unwrap_or_default();
        if self.mapping.has_lync {
            Some(format!("(&{PERSONS}{CONTROLLED}{of_pair}{custom}{more})"))
        } else {
            self.mapping.phone_attribute().map(|phone| format!("(&{PEOPLE}({phone}=*){custom}{more})"))
        }
    }

    /// The wanted accounts with their licenses, and the number of those that show no id.
    async fn read_below(
        &mut self,
        base: &str,
        group: &LicensedGroup,
    ) -> Result<(BTreeMap<Guid, Account>, usize), Cause> {
        let mut accounts = BTreeMap::new();
        let mut without_id = 0;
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
        let has_shrunk = Loss::detect(before, cache.users()).is_some();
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

    /// The users of the whole domain, if the read failed because `base` is missing or empty. `None`: it failed for
    /// another reason, nothing has changed since the last call, or they cannot be read either.
    ///
    /// A renamed container must not take everybody's phone away. But a user who is disabled meanwhile must not keep one.
    pub async fn users_anywhere(&mut self, not_read: &NotRead) -> Option<Vec<ListedUser>> {
        let (tried, Cause::NoBase | Cause::NoAccountVisible) = not_read.0.last()? else { return None };
        let server = self.settings.servers().iter().find(|server| server.to_string() == *tried)?.clone();
        let started_at = Instant::now();
        // The failed search may have ended the connection.
        self.server = None;
        self.controller.connect(&server).await.ok()?;
        let state = self.controller.state().await.ok()?;
        if self.stranded.is_some_and(|(usn, due)| usn == state.usn || started_at < due) {
            return None;
        }
        let group = self.licensed_group(&state).await.ok()?;
        let (accounts, _) = self.read_below(&state.root, &group).await.ok()?;
        self.stranded = Some((state.usn, Instant::now() + started_at.elapsed() * STRANDED_DELAY_FACTOR));
        Some(accounts.into_values().filter_map(|account| account.found.ok()).collect())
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
mod tests {
    //! The reader against a domain in memory, on simulated time.

    use std::cell::{RefCell, RefMut};
    use std::rc::Rc;

    use tokio::time::{advance, sleep};

    use super::contacts::DELAY_MIN as CONTACTS_DELAY_MIN;
    use super::*;

    /// A domain with two controllers. It understands the reader's filters by their parts.
    #[derive(Default)]
    struct Domain {
        people: BTreeMap<u32, Person>,
        /// Deleted people, with the number of that change.
        deleted: BTreeMap<u32, u64>,
        sees_deleted: bool,
        /// The number of the latest change to a container.
        moved: u64,
        usn: u64,
        /// Distinguishes the database of the first controller from a restored one.
        restored: u8,
        /// The error that each controller returns instead of a result.
        faults: BTreeMap<&'static str, Cause>,
        /// Number of entries after which a search fails.
        cut_after: Option<usize>,
        is_password_new: bool,
        /// How long a search takes. `None`: a second.
        search_takes: Option<Duration>,
        /// Connections and searches, in order.
        log: Vec<String>,
        /// Entries that were sent.
        rows: usize,
    }

    struct Person {
        usn: u64,
        is_controlled: bool,
        entry: Entry,
    }

    impl Domain {
        fn put(&mut self, id: u32, name: &str, is_controlled: bool) {
            self.usn += 1;
            let [sip, line] = [format!("sip:user{id}@contoso.com"), format!("tel:+1425555{id:04};ext={id}")];
            let texts = [
                ("displayName", name),
                ("msRTCSIP-PrimaryUserAddress", &sip),
                ("msRTCSIP-Line", &line),
                ("msRTCSIP-UserEnabled", "TRUE"),
                ("userAccountControl", "512"),
                ("uSNChanged", "1"),
            ];
            self.people.insert(id, Person { usn: self.usn, is_controlled, entry: entry(id, &texts) });
        }

        fn remove(&mut self, ids: impl IntoIterator<Item = u32>) {
            for id in ids {
                self.usn += 1;
                self.people.remove(&id);
                self.deleted.insert(id, self.usn);
            }
        }

        /// Moves people with their container, which changes none of them. Returns them.
        fn move_out(&mut self, ids: impl IntoIterator<Item = u32>) -> Vec<(u32, Person)> {
            self.usn += 1;
            self.moved = self.usn;
            ids.into_iter().filter_map(|id| Some((id, self.people.remove(&id)?))).collect()
        }

        fn log(&mut self) -> Vec<String> {
            std::mem::take(&mut self.log)
        }
    }

    fn entry(id: u32, texts: &[(&str, &str)]) -> Entry {
        let mut entry = Entry::default();
        entry.add("objectGUID", u128::from(id).to_be_bytes());
        texts.iter().for_each(|(name, text)| entry.add(name, *text));
        entry
    }

    /// The number in a condition such as `(uSNChanged>=7)`.
    fn since(filter: &str) -> Option<u64> {
        filter.split_once("uSNChanged>=")?.1.split(')').next()?.parse().ok()
    }

    struct Fake {
        domain: Rc<RefCell<Domain>>,
        server: String,
    }

    impl Fake {
        fn fault(&self) -> Result<(), Cause> {
            self.domain.borrow().faults.get(self.server.as_str()).map_or(Ok(()), |cause| Err(cause.clone()))
        }
    }

    impl Controller for Fake {
        async fn connect(&mut self, server: &LdapAddress) -> Result<(), Cause> {
            self.server.clone_from(&server.host);
            self.domain.borrow_mut().log.push(format!("connect {server}"));
            self.fault()
        }

        fn has_new_password(&self) -> bool {
            self.domain.borrow().is_password_new
        }

        async fn state(&mut self) -> Result<State, Cause> {
            self.fault()?;
            let domain = self.domain.borrow();
            let invocation_id = format!("{} {}", self.server, domain.restored).into_bytes();
            let name = "DC=contoso,DC=com".to_owned();
            Ok(State { invocation_id, usn: domain.usn, domain: name.clone(), root: name })
        }

        async fn search(
            &mut self,
            base: &str,
            filter: &str,
            attributes: &[&str],
            found: &mut (dyn FnMut(Entry) + Send),
        ) -> Result<(), Cause> {
            assert_eq!(base, "DC=contoso,DC=com");
            self.fault()?;
            let takes = self.domain.borrow().search_takes.unwrap_or(Duration::from_secs(1));
            sleep(takes).await;
            let mut domain = self.domain.borrow_mut();
            let since = since(filter);
            let has_ids_only = attributes == ["objectGUID"];
            if filter.contains("objectClass=organizationalUnit") {
                domain.log.push("containers".to_owned());
                if since.is_some_and(|since| domain.moved >= since) {
                    found(Entry::default());
                }
                return Ok(());
            }
            if filter.contains("objectClass=group") {
                domain.log.push(filter.to_owned());
                return Ok(());
            }
            let wants_controlled = filter.contains(CONTROLLED);
            let names_some = filter.contains("(objectGUID=");
            if wants_controlled {
                let description = match (since, has_ids_only) {
                    (Some(_), _) => "changed",
                    (None, true) => "ids",
                    (None, false) if names_some => "some",
                    (None, false) => "all",
                };
                domain.log.push(description.to_owned());
            }
            let is_named = |person: &Person| person.entry.guid().is_some_and(|guid| filter.contains(&guid.condition()));
            let is_asked = |person: &&Person| {
                (person.is_controlled || !wants_controlled)
                    && since.is_none_or(|since| person.usn >= since)
                    && (!names_some || is_named(person))
            };
            let mut rows = 0;
            for person in domain.people.values().filter(is_asked).take(domain.cut_after.unwrap_or(usize::MAX)) {
                rows += 1;
                found(person.entry.clone());
            }
            domain.rows += rows;
            if domain.cut_after.is_some() { Err(Cause::Lost) } else { Ok(()) }
        }

        async fn domains(&mut self) -> Result<Vec<super::Domain>, Cause> {
            self.fault().map(|()| Vec::new())
        }

        async fn finds(&mut self, _: &str, _: &str) -> Result<bool, Cause> {
            self.fault().map(|()| !self.domain.borrow().people.is_empty())
        }

        async fn schema(&mut self, _: &[&str]) -> Result<Vec<SchemaAttribute>, Cause> {
            self.fault().map(|()| Vec::new())
        }

        async fn sees_deleted(&mut self, domain: &str) -> Result<bool, Cause> {
            assert_eq!(domain, "DC=contoso,DC=com");
            self.fault().map(|()| self.domain.borrow().sees_deleted)
        }

        async fn deleted(&mut self, _: &str, condition: &str) -> Result<BTreeSet<Guid>, Cause> {
            self.fault()?;
            let since = since(condition).unwrap();
            let mut domain = self.domain.borrow_mut();
            let deleted = domain.deleted.iter().filter(|(_, usn)| **usn >= since);
            let deleted: BTreeSet<Guid> = deleted.filter_map(|(id, _)| entry(*id, &[]).guid()).collect();
            domain.rows += deleted.len();
            Ok(deleted)
        }
    }

    struct Rig {
        domain: Rc<RefCell<Domain>>,
        reader: Reader<Fake>,
    }

    impl Rig {
        /// A domain with this number of users.
        fn new(users: u32, settings: &str) -> Self {
            let text = format!("[active_directory]\nservers = [\"ldaps://dc1\", \"ldaps://dc2\"]\n{settings}");
            let domain = Rc::new(RefCell::new(Domain::default()));
            (1..=users).for_each(|id| domain.borrow_mut().put(id, "old", true));
            let fake = Fake { domain: domain.clone(), server: String::new() };
            Self { domain, reader: Reader::new(&lyncpin_config::examine(&text).config, fake) }
        }

        fn domain(&self) -> RefMut<'_, Domain> {
            self.domain.borrow_mut()
        }

        fn users(&self) -> usize {
            self.reader.users().count()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn after_the_first_read_only_changes_are_asked_for() {
        let mut rig = Rig::new(3, "");
        assert_eq!(rig.reader.read().await, Ok(true));
        assert_eq!(rig.domain().log(), ["connect ldaps://dc1", "all"]);
        assert_eq!(rig.reader.read().await, Ok(false));
        assert_eq!(rig.domain().log(), [""; 0], "nothing has changed in the domain");
        rig.domain().put(2, "new", true);
        rig.domain().put(4, "new", true);
        assert_eq!(rig.reader.read().await, Ok(true));
        assert_eq!(rig.domain().log(), ["changed", "ids"]);
        let names: Vec<&str> = rig.reader.users().map(|user| user.person.name.as_str()).collect();
        assert_eq!(names, ["old", "new", "old", "new"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_user_who_loses_remote_call_control_disappears() {
        let mut rig = Rig::new(3, "");
        rig.reader.read().await.unwrap();
        rig.domain().put(2, "old", false);
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_deleted_account_disappears_with_the_next_read() {
        for sees_deleted in [false, true] {
            let mut rig = Rig::new(3, "");
            rig.domain().sees_deleted = sees_deleted;
            rig.reader.read().await.unwrap();
            rig.domain().log();
            rig.domain().remove([2]);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 2));
            let searches: &[&str] = if sees_deleted { &[] } else { &["ids"] };
            assert_eq!(rig.domain().log(), searches);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(false), 2));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_deleted_account_costs_the_ids_of_all_or_one_row() {
        let count: usize = if std::env::var_os("LYNCPIN_LONG").is_some() { 200_000 } else { 20_000 };
        let mut rig = Rig::new(count as _, "");
        rig.reader.read().await.unwrap();
        for (deleted, sees_deleted, rows) in [(1, false, count - 1), (2, true, 1)] {
            rig.domain().sees_deleted = sees_deleted;
            rig.domain().rows = 0;
            rig.domain().remove([deleted]);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), count - deleted as usize));
            assert_eq!(rig.domain().rows, rows);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn accounts_leave_and_enter_the_base_with_their_container() {
        for sees_deleted in [false, true] {
            let mut rig = Rig::new(3, "base = \"DC=contoso,DC=com\"");
            rig.domain().sees_deleted = sees_deleted;
            rig.reader.read().await.unwrap();
            let moved = rig.domain().move_out([2]);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 2));
            rig.domain().log();
            rig.domain().people.extend(moved);
            rig.domain().move_out([]);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 3));
            assert_eq!(rig.domain().log().pop().as_deref(), Some("some"), "only the new ones are read");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_controller_is_asked_for_all_ids_a_quarter_of_the_time() {
        let mut rig = Rig::new(3, "");
        rig.domain().search_takes = Some(Duration::from_secs(30));
        rig.reader.read().await.unwrap();
        rig.domain().remove([1]);
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 2));
        rig.domain().remove([2]);
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(false), 2), "it is not due");
        advance(Duration::from_secs(90)).await;
        assert_eq!(
            (rig.reader.read().await, rig.users()),
            (Ok(true), 1),
            "it is due, although nothing has changed since"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn all_people_with_a_number_are_read_if_configured() {
        let mut rig = Rig::new(3, "");
        rig.reader.read().await.unwrap();
        assert_eq!(rig.reader.read_contacts().await, None);
        let mut rig = Rig::new(3, "all_people = true");
        let entry = Entry::from_texts(9, &[("displayName", "Hans Beck"), ("telephoneNumber", "+49 89 1234")]);
        rig.domain().people.insert(9, Person { usn: 1, is_controlled: false, entry });
        assert_eq!(rig.reader.read_contacts().await, None, "there is no connection yet");
        rig.reader.read().await.unwrap();
        let contacts = rig.reader.read_contacts().await.unwrap();
        assert_eq!(contacts.iter().map(|(_, one)| one.person.name.as_str()).collect::<Vec<_>>(), ["Hans Beck"]);
        rig.domain().put(4, "new", true);
        rig.reader.read().await.unwrap();
        assert_eq!(rig.reader.read_contacts().await, None, "it is not due");
        advance(CONTACTS_DELAY_MIN).await;
        assert!(rig.reader.read_contacts().await.is_some());
        advance(CONTACTS_DELAY_MIN).await;
        assert_eq!(rig.reader.read_contacts().await, None, "nothing has changed");
    }

    #[tokio::test(start_paused = true)]
    async fn another_controller_and_a_restored_one_are_read_completely() {
        let mut rig = Rig::new(3, "");
        rig.reader.read().await.unwrap();
        rig.domain().restored = 1;
        rig.domain().log();
        assert_eq!(rig.reader.read().await, Ok(false));
        assert_eq!(rig.domain().log(), ["all"]);
        rig.domain().faults.insert("dc1", Cause::TimedOut);
        assert_eq!(rig.reader.read().await, Ok(false));
        assert_eq!(rig.domain().log(), ["connect ldaps://dc1", "connect ldaps://dc2", "all"]);
        rig.domain().faults.clear();
        advance(FULL_READ_MAX).await;
        rig.reader.read().await.unwrap();
        assert_eq!(rig.domain().log(), ["connect ldaps://dc1", "all"], "the preferred one is used again");
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_read_removes_no_user() {
        let mut rig = Rig::new(30, "");
        rig.reader.read().await.unwrap();
        rig.domain().remove([1]);
        rig.domain().cut_after = Some(3);
        advance(FULL_READ_MAX).await;
        let tried = ["ldaps://dc1", "ldaps://dc2"].map(|server| (server.to_owned(), Cause::Lost));
        assert_eq!((rig.reader.read().await, rig.users()), (Err(NotRead(tried.to_vec())), 30));
        rig.domain().cut_after = None;
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 29));
        // The same for the ids.
        rig.domain().remove([2]);
        rig.domain().cut_after = Some(3);
        assert_eq!((rig.reader.read().await, rig.users()), (Err(NotRead(tried.to_vec())), 29));
        rig.domain().cut_after = None;
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 28));
    }

    #[tokio::test(start_paused = true)]
    async fn half_of_the_users_disappear_only_after_a_second_read() {
        let mut rig = Rig::new(30, "");
        rig.reader.read().await.unwrap();
        (1..=20).for_each(|id| rig.domain().put(id, "old", false));
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(false), 30));
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 10));
        // The same after a restart, which has forgotten the users but not their number.
        let mut restarted = Rig::new(10, "");
        restarted.reader.expect(30);
        assert_eq!(restarted.reader.read().await, Ok(false));
        assert_eq!((restarted.reader.read().await, restarted.users()), (Ok(true), 10));
    }

    #[tokio::test(start_paused = true)]
    async fn an_account_that_sees_no_users_is_a_fault_and_no_empty_list() {
        // The first time only the ids are read.
        for delay in [Duration::ZERO, FULL_READ_MAX] {
            let mut rig = Rig::new(3, "");
            rig.reader.read().await.unwrap();
            rig.domain().remove(1..=3);
            advance(delay).await;
            let not_read = NotRead(vec![("ldaps://dc1".to_owned(), Cause::NoAccountVisible)]);
            assert_eq!((rig.reader.read().await, rig.users()), (Err(not_read), 3));
            rig.domain().put(1, "without remote call control", false);
            assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 0));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_wrong_password_is_not_repeated_until_the_account_is_safe() {
        let mut rig = Rig::new(3, "");
        let wrong = Cause::LogOn(LogOn::Wrong);
        rig.domain().faults.insert("dc1", wrong.clone());
        let not_read = Err(NotRead(vec![("ldaps://dc1".to_owned(), wrong)]));
        for _ in 0..10 {
            assert_eq!(rig.reader.read().await, not_read);
            advance(Duration::from_secs(60)).await;
        }
        assert_eq!(rig.domain().log(), ["connect ldaps://dc1"], "the other controller would count it as well");
        advance(WRONG_PASSWORD_DELAY).await;
        assert_eq!(rig.reader.read().await, not_read);
        rig.domain().is_password_new = true;
        rig.domain().faults.clear();
        assert_eq!(rig.reader.read().await, Ok(true), "a new password is tried at once");
    }

    #[tokio::test(start_paused = true)]
    async fn the_name_of_a_group_stays_a_name() {
        let mut rig = Rig::new(3, "licensed_group = \"Users)(cn=*\"");
        assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 3));
        assert_eq!(rig.reader.gaps(), [Gap::Group(Cause::NoGroup { group: "Users)(cn=*".to_owned() })]);
        let queries = rig.domain().log().concat();
        assert!(queries.contains("(cn=Users\\29\\28cn=\\2a)"), "{queries}");
    }
}
