use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use lyncpin_config::{CallRecords, examine};
use lyncpin_core::call_records::call_journal::{OpenCall, PhoneCall};
use tokio::time::Instant;

use super::total_bytes;
use super::*;
use crate::calls::{CALL_BACKS, JOURNALS};
use crate::clock::Clock;
use crate::store::{Change, MemoryStore, Records};

const USER: &str = "sip:a@x.test";

async fn feed() -> Arc<CallFeed> {
    let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
    let mut config = examine("[phone_page]\nlisten = [\"tcp://127.0.0.1:8081\"]").config;
    config.calls.list = Some(CallRecords::Full);
    CallFeed::new(records, Clock::start(), &config)
}

async fn put<T: RecordBody + Clone + PartialEq>(feed: &CallFeed, key: &str, value: T) {
    feed.records.edit(key, |_: Option<&T>| Ok::<_, ()>(Edit::Put(value.clone()))).await.unwrap();
}

fn journal_key(phone: u64) -> Arc<str> {
    format!("{JOURNALS}{phone:016x}").into()
}

/// Compression does not shorten it, so that a journal's size follows the number of its calls.
fn random_name(call: u64) -> String {
    (0..12).map(|part| format!("{:016x}", BuildHasherDefault::<DefaultHasher>::new().hash_one((call, part)))).collect()
}

/// Ends further calls at a phone that also has a running one. Their times of beginning count from 0.
async fn add_calls(feed: &CallFeed, phone: u64, count: usize) {
    for some in vec![(); count].chunks(17) {
        let decide = |key: &str, stored: Option<&Journal>, changes: &mut Vec<Change>| {
            let mut journal = stored.cloned().unwrap_or_default();
            journal.open = vec![OpenCall::default()];
            for () in some {
                journal.recent.push(PhoneCall {
                    id: journal.ended.to_string(),
                    users: vec![USER.to_owned()],
                    name: random_name(journal.ended),
                    started_ms: journal.ended,
                    ended_ms: Some(feed.clock.now().0),
                    ..PhoneCall::default()
                });
                journal.ended += 1;
            }
            changes.extend(feed.archive(key, &mut journal).unwrap());
            journal.tidy(&|_| true);
            Ok::<_, ()>(Edit::Put(journal))
        };
        feed.records.edit_with(&[journal_key(phone)], decide).await.unwrap();
        sleep(Duration::from_secs(1)).await;
    }
}

/// The length of a phone's list, which must have the newest calls without a gap.
fn listed(feed: &CallFeed, phone: u64) -> usize {
    let journal = feed.records.load::<Journal>(&journal_key(phone)).unwrap().unwrap().value;
    assert_eq!(journal.open.len(), 1, "the running call stays");
    let list = Vec::from_iter(feed.of_last_week(USER, &[phone]).iter().map(|call| call.started_ms));
    assert_eq!(list, Vec::from_iter((0..journal.ended).rev().take(list.len())));
    list.len()
}

fn used_bytes(feed: &CallFeed) -> usize {
    total_bytes(&feed.records.store().scan("site/calls/"))
}

fn plan_for(feed: &CallFeed, budget_bytes: usize) -> Option<Plan> {
    PastCalls::read(&feed.records).plan(budget_bytes)
}

#[tokio::test(start_paused = true)]
async fn the_longest_lists_lose_their_oldest_calls() {
    let feed = feed().await;
    for (phone, count) in [(1, 8), (2, 120), (3, 600)] {
        add_calls(&feed, phone, count).await;
    }
    let full = used_bytes(&feed);
    assert_eq!((plan_for(&feed, full), feed.exceeded_budget_mib()), (None, None));

    feed.shorten(&plan_for(&feed, full * 2 / 3).unwrap()).await.unwrap();
    assert!((full / 2..full * 2 / 3).contains(&used_bytes(&feed)));
    assert_eq!([listed(&feed, 1), listed(&feed, 2)], [8, 120]);
    assert!((200..400).contains(&listed(&feed, 3)));

    feed.shorten(&plan_for(&feed, full / 12).unwrap()).await.unwrap();
    assert!(used_bytes(&feed) <= full / 12);
    assert_eq!(listed(&feed, 1), 8);
    let short = listed(&feed, 3);
    assert!((10..50).contains(&short), "{short}");

    add_calls(&feed, 3, 17).await;
    assert!(listed(&feed, 3) > short, "a shortened list grows again");
    add_calls(&feed, 3, 120).await;
    assert!(listed(&feed, 3) >= 137);

    assert!(feed.exceeded_budget_mib().is_some());
    sleep(Duration::from_millis(WEEK_MS)).await;
    assert_eq!(feed.exceeded_budget_mib(), None);
}

#[tokio::test(start_paused = true)]
async fn no_budget_deletes_an_open_call_back_or_the_last_calls() {
    let feed = feed().await;
    add_calls(&feed, 1, 60).await;
    let closed = CallBack { closed_by: Some("Bob".to_owned()), ..CallBack::default() };
    let [open_key, reopened_key, closed_key] = ["a", "b", "c"].map(|name| format!("{CALL_BACKS}{name}"));
    put(&feed, &open_key, CallBack::default()).await;
    put(&feed, &reopened_key, closed.clone()).await;
    put(&feed, &closed_key, closed).await;
    let plan = plan_for(&feed, 0).unwrap();
    put(&feed, &reopened_key, CallBack::default()).await;
    feed.shorten(&plan).await.unwrap();
    let left = Vec::from_iter(feed.records.store().scan(CALL_BACKS).iter().map(|record| record.key.to_string()));
    assert_eq!((left, listed(&feed, 1)), (vec![open_key, reopened_key], RECENT_MIN));
}

#[tokio::test(start_paused = true)]
async fn many_open_call_backs_leave_room_for_the_lists() {
    let feed = feed().await;
    add_calls(&feed, 1, 10).await;
    let lists_bytes = used_bytes(&feed);
    for number in 0..100 {
        put(&feed, &format!("{CALL_BACKS}{number}"), CallBack::default()).await;
    }
    assert_eq!(plan_for(&feed, 2 * lists_bytes), None);
    assert_eq!(plan_for(&feed, lists_bytes).unwrap().journals, [journal_key(1)]);
}

#[tokio::test(start_paused = true)]
async fn a_store_shrinks_in_small_commits_with_pauses() {
    let feed = feed().await;
    for phone in 0..3 * JOURNALS_AT_ONCE as u64 {
        add_calls(&feed, phone, 10).await;
    }
    let began = Instant::now();
    feed.shorten(&plan_for(&feed, 0).unwrap()).await.unwrap();
    assert!(began.elapsed() >= 3 * COMMIT_EVERY, "the clock is simulated");
}

#[test]
fn the_budget_is_that_of_the_sizing_guide() {
    let mut config = examine("").config;
    assert_eq!(config.sip.sessions_max, DEFAULT_SESSIONS_MAX);
    assert_eq!([1_000, 25_000, 90_000].map(|phones| Budget::new(&config).bytes(phones) / MIB), [25, 72, 72]);
    config.sip.sessions_max = 200_000;
    assert_eq!(Budget::new(&config).bytes(10_000) / MIB, 219);
}
