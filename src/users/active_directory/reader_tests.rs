//! The reader against a domain in memory, on simulated time.

use std::cell::{RefCell, RefMut};
use std::rc::Rc;

use tokio::time::{advance, sleep};

use super::super::connection::Connection;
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
        let (since, has_ids_only) = (since(filter), attributes == ["objectGUID"]);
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
        let (wants_controlled, names_some) = (filter.contains(CONTROLLED), filter.contains("(objectGUID="));
        if wants_controlled {
            let what = match (since, has_ids_only) {
                (Some(_), _) => "changed",
                (None, true) => "ids",
                (None, false) if names_some => "some",
                (None, false) => "all",
            };
            domain.log.push(what.to_owned());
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

    fn escaped(text: &str) -> String {
        Connection::escaped(text)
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
        Self { domain, reader: Reader::new(&crate::config::examine(&text).config, fake) }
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
    assert_eq!((rig.reader.read().await, rig.users()), (Ok(true), 1), "it is due, although nothing has changed since");
}

#[tokio::test(start_paused = true)]
async fn all_people_with_a_number_are_read_if_configured() {
    let mut rig = Rig::new(3, "");
    rig.reader.read().await.unwrap();
    assert_eq!(rig.reader.read_contacts().await, None);
    let mut rig = Rig::new(3, "all_people = true");
    let entry = Entry::of(9, &[("displayName", "Hans Beck"), ("telephoneNumber", "+49 89 1234")]);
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
