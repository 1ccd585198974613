//! Sites as the releases before 0.9.0 have stored them. Each form is written as that release's types serialize it.

mod missed_calls;
mod questions;

use lyncpin_cluster::compression::expand;
use lyncpin_config::examine;
use lyncpin_core::call_records::call_back::{CallBack, Owner};
use lyncpin_core::people::person_id::Address;
use lyncpin_node::calls::CALL_BACKS;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{Command, CommitError, FencedStore, Member, MemoryStore, Pending, Reply, Watch};
use lyncpin_protocol::sip::transaction::fingerprint;
use tokio::sync::Notify;

use super::*;

const HOUR_MS: u64 = 3_600_000;
const OLD_MEMBERS: &str = "dismissed elsewhere handled returned_ms converted_ms reporters is_contested is_closed_in_lync \
    has_returned asked_ms closed_since_ms";

/// A store whose node stops after a number of commits.
#[derive(Default)]
struct CrashingStore {
    memory: MemoryStore,
    commits: AtomicU64,
    /// The first commit that hangs. 0: none does.
    crash_at: AtomicU64,
    has_crashed: Notify,
    lacks_quorum: AtomicBool,
}

impl FencedStore for CrashingStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        if self.commits.fetch_add(1, Ordering::Relaxed) + 1 == self.crash_at.load(Ordering::Relaxed) {
            self.has_crashed.notify_one();
            return Pending::waiting(std::future::pending());
        }
        self.memory.propose(command)
    }
    fn catch_up(&self) -> Pending<()> {
        if self.lacks_quorum.load(Ordering::Relaxed) {
            return Pending::ready(Err(CommitError::NoQuorum));
        }
        self.memory.catch_up()
    }
    fn confirm(&self) -> Pending<()> {
        self.memory.confirm()
    }
    fn read(&self, key: &str) -> Option<Record> {
        self.memory.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.memory.claimants(claim)
    }
    fn was_removed(&self, key: &str) -> bool {
        self.memory.was_removed(key)
    }
    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.memory.scan(prefix)
    }
    fn members(&self) -> Vec<Member> {
        self.memory.members()
    }
    fn feature_level(&self) -> u32 {
        self.memory.feature_level()
    }
    fn watch(&self) -> Watch {
        self.memory.watch()
    }
}

/// A site without the mark, whose phone page is off.
async fn old_site(fill: impl AsyncFn(&People)) -> (People, Arc<CrashingStore>) {
    let store = Arc::new(CrashingStore::default());
    let mut people = People::with_store(store.clone(), &examine("[calls]\nlist = \"full\"").config).await;
    fill(&people).await;
    remove::<{ RecordType::MigrationMark as u8 }>(&people.registry.0, MARK).await.unwrap();
    people.restart(Some("provider"));
    (people, store)
}

/// Some rounds of the node's task.
async fn follow(people: &People) {
    for _ in 0..3 {
        people.list.rebuild().await;
        people.review().await.unwrap();
        people.finish_conflicts().await.unwrap();
    }
}

/// Stores a site, upgrades it, and checks the result: once with a crash before each commit, and once without a crash.
async fn upgrade(fill: impl AsyncFn(&People), check: impl AsyncFn(&People)) {
    for commit in 1.. {
        println!("a crash before commit {commit}");
        let (mut people, store) = old_site(&fill).await;
        store.crash_at.store(store.commits.load(Ordering::Relaxed) + commit, Ordering::Relaxed);
        let has_crashed = tokio::select! {
            () = follow(&people) => false,
            () = store.has_crashed.notified() => true,
        };
        store.crash_at.store(0, Ordering::Relaxed);
        if has_crashed {
            people.restart(Some("provider"));
            follow(&people).await;
        }
        let text = stored_text(&people, "");
        for name in OLD_MEMBERS.split_whitespace() {
            assert!(!text.contains(&format!("\"{name}\"")), "{name} is still stored");
        }
        check(&people).await;
        follow(&people).await;
        assert!(is_marked(&people.registry.0) && !people.has_old_members().await && !people.has_waiting_forms().await);
        if !has_crashed {
            return;
        }
    }
}

/// The bytes of all records with this prefix, uncompressed.
fn stored_text(people: &People, prefix: &str) -> String {
    let records = people.registry.0.store().scan(prefix);
    let bodies = records.iter().map(|record| expand(&record.body, Journal::DICTIONARY).unwrap());
    String::from_iter(bodies.map(|body| String::from_utf8_lossy(&body).into_owned()))
}

async fn put<const KIND: u8>(people: &People, key: &str, body: Value) {
    let put = |_: Option<&Raw<KIND>>| Ok::<_, !>(Edit::Put(Raw(body.clone())));
    people.registry.0.edit(key, put).await.unwrap();
}

fn hash(text: &str) -> String {
    format!("{:016x}", fingerprint(text.as_bytes()))
}

/// When the questions began, and the calls came. It is the same in every run of a test.
fn earlier_ms() -> u64 {
    static EARLIER_MS: std::sync::LazyLock<u64> = std::sync::LazyLock::new(|| Clock::start().now().0 - 2 * HOUR_MS);
    *EARLIER_MS
}

fn id(address: &str) -> Value {
    json!({ "first_address": address, "generation": 0 })
}

/// The numbers of a person's call-backs, sorted, each with whether it is open.
fn call_backs(people: &People, address: &str) -> Vec<(String, bool)> {
    let owner = Owner::Person(people.registry.person_at(&Address::of(address)));
    let all = people.registry.0.load_all::<CallBack>(CALL_BACKS).map(|stored| stored.unwrap().value);
    let mut own = Vec::from_iter(
        all.filter(|one| one.owed_by.contains(&owner)).map(|one| (one.call.number.clone(), one.is_pending())),
    );
    own.sort();
    own
}

fn owes(people: &People, address: &str) -> Vec<String> {
    call_backs(people, address).into_iter().filter(|(_, is_open)| *is_open).map(|(number, _)| number).collect()
}

fn admits(people: &People) -> bool {
    futures_util::FutureExt::now_or_never(people.migration.wait()).is_some()
}

#[tokio::test]
async fn only_the_first_start_delays_the_page_and_commits() {
    let seat =
        async |people: &People| put::<82>(people, "site/calls/followers/node1", json!({ "incarnation": 1 })).await;
    let (mut people, store) = old_site(seat).await;
    assert!(!admits(&people));
    follow(&people).await;
    assert_eq!(Vec::from_iter(store.scan("site/").iter().map(|record| &*record.key)), [MARK]);

    let commits = store.commits.load(Ordering::Relaxed);
    people.restart(None);
    assert!(admits(&people));
    follow(&people).await;
    assert_eq!(store.commits.load(Ordering::Relaxed), commits);
}

#[tokio::test]
async fn a_node_that_cannot_commit_admits_people() {
    let (mut people, store) = old_site(async |_| {}).await;
    store.lacks_quorum.store(true, Ordering::Relaxed);
    people.migration = Migration::new(&people.registry.0, true);
    assert!(admits(&people), "it serves alone");

    people.restart(None);
    let people = Arc::new(people);
    tokio::select! {
        never = people.clone().follow() => match never {},
        () = people.migration.wait() => assert!(*people.migration.admits.borrow() && !is_marked(&people.registry.0)),
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_waits_for_the_other_one_until_that_is_fenced() {
    let (people, store) = old_site(async |_| {}).await;
    let other = Records::join(store, "node2").await.unwrap();
    WORKER.enter(&other, SEAT).await.unwrap();
    assert!(tokio::time::timeout(50 * SEAT_INTERVAL, people.review()).await.is_err() && !is_marked(&other));
    people.registry.0.fence(other.incarnation()).await.unwrap();
    people.review().await.unwrap();
    assert!(is_marked(&other));
}
