//! Two nodes over one store.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_config::Config;
use lyncpin_core::people::phone_book::{Contact, NamedPhone};
use lyncpin_core::people::user_index::{Appearance, AppearanceRef};
use lyncpin_core::people::user_list::{ListedUser, People, Person, Source};
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{MemoryStore, Records};

use super::records::{bucket_of, head_key};
use super::*;
use crate::files::{FileUsers, UserIndex};
use crate::phone_book::{ContactBucket, ListedContact};

fn appearance(user: &str, device: &str) -> Appearance {
    Appearance::new(format!("sip:{user}@contoso.com"), format!("tel:+1425555{device};ext={device}"), device)
}

fn user(user: &str, device: &str) -> ListedUser {
    ListedUser { id: String::new(), appearance: appearance(user, device), person: Person::default() }
}

/// A node whose users file has these users, `user device`.
async fn node(store: &MemoryStore, name: &str, file: &[&str], modified_ms: u64) -> Arc<UserList> {
    let records = Records::join(Arc::new(store.clone()), name).await.unwrap();
    let read = FileRead::AtStart { modified_ms: Some(modified_ms) };
    UserList::open(records, &Config::default(), name.to_owned(), true, user_list(file), read).await
}

fn user_list(file: &[&str]) -> FileUsers {
    let entries = file.iter().map(|line| line.split_once(' ').expect("user and device"));
    Arc::new(UserIndex::new(entries.map(|(user, device)| appearance(user, device))).unwrap()).into()
}

/// `user device` of every user in use, sorted.
async fn served(list: &Arc<UserList>) -> Vec<String> {
    list.rebuild().await;
    let in_use = list.in_use();
    let name = |sip: &str| sip.trim_start_matches("sip:").split('@').next().unwrap_or_default().to_owned();
    let mut users: Vec<String> =
        in_use.user_index.iter().map(|entry| format!("{} {}", name(entry.sip), entry.device)).collect();
    users.sort();
    users
}

/// Runs until this node's file is published, or until it is known not to count.
async fn publish(list: &Arc<UserList>) {
    let settled = tokio::time::timeout(Duration::from_millis(300), list.keep_file_published()).await;
    assert!(settled.is_err(), "it watches for the next change");
}

fn revision(list: &UserList, id: &str) -> u64 {
    let entry = list.entries().find(|entry| entry.user.id == id && entry.source == Source::Manual);
    entry.map_or(0, |entry| entry.revision)
}

#[tokio::test]
async fn a_user_entered_at_one_node_is_served_by_both_and_survives_either() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    a.save(user("alice", "5101"), 0).await.unwrap();
    assert_eq!((served(&a).await, served(&b).await), (vec!["alice 5101".to_owned()], vec!["alice 5101".to_owned()]));
    b.records().fence(a.records().incarnation()).await.unwrap();
    let seen = revision(&b, "alice@contoso.com");
    let change = ListedUser { id: "alice@contoso.com".into(), ..user("alice", "5102") };
    b.save(change, seen).await.unwrap();
    let a = node(&store, "node1", &[], 1).await;
    assert_eq!(served(&a).await, ["alice 5102"]);
    a.remove("alice@contoso.com", revision(&a, "alice@contoso.com")).await.unwrap();
    assert_eq!(served(&b).await, [""; 0]);
}

#[tokio::test]
async fn a_file_that_is_saved_while_the_one_before_is_being_stored_replaces_that_one() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &["alice 5101"], 1).await;
    let first = a.local_file();
    a.take_file(user_list(&["alice 5101", "bob 5102"]), FileRead::WhileRunning).await;
    for file in [first, a.local_file()] {
        *a.local_file.lock() = file;
        publish(&a).await;
    }
    assert_eq!(served(&a).await, ["alice 5101", "bob 5102"]);
}

#[tokio::test]
async fn a_takeover_keeps_the_merged_list_and_the_phone_book() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    a.save(user("alice", "5101"), 0).await.unwrap();
    assert_eq!(served(&b).await, ["alice 5101"]);
    let (list, book) = (b.in_use(), b.phone_book());
    b.records().fence(a.records().incarnation()).await.unwrap();
    b.rebuild().await;
    assert!(Arc::ptr_eq(&list, &b.in_use()));
    assert!(Arc::ptr_eq(&book, &b.phone_book()));
}

#[tokio::test]
async fn a_concurrent_change_is_shown_to_the_administrator() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    a.save(user("alice", "5101"), 0).await.unwrap();
    b.save(user("Alice", "5109"), 0).await.expect("a second line at a second phone");
    let mut other = user("alice", "5108");
    other.appearance.line = user("alice", "5101").appearance.line;
    let reason = b.save(other, 0).await.unwrap_err().to_string();
    assert!(reason.contains("entered already at node1") && reason.contains("the phone 5101"), "{reason}");
    let id = "alice@contoso.com".to_owned();
    let seen = revision(&a, &id);
    a.save(ListedUser { id: id.clone(), ..user("alice", "5102") }, seen).await.unwrap();
    let reason = b.save(ListedUser { id: id.clone(), ..user("alice", "5103") }, seen).await.unwrap_err().to_string();
    assert!(
        reason.contains("at node1 meanwhile") && reason.contains(r#"its phone is "5102", you sent "5103""#),
        "{reason}"
    );
    let reason = b.remove(&id, seen).await.unwrap_err().to_string();
    assert!(reason.contains("at the phone 5102"), "{reason}");
    a.remove(&id, revision(&a, &id)).await.unwrap();
    let change = b.save(ListedUser { id: id.clone(), ..user("alice", "5103") }, seen).await;
    assert!(matches!(change, Err(UserRefused::Removed)), "{change:?}");
    let faulty = b.save(user("no address", "5103"), 0).await.unwrap_err().to_string();
    assert!(faulty.contains("its sip is not a SIP address"), "{faulty}");
}

/// Counts up in one entry. Returns how many changes were acknowledged.
async fn count_up(list: &UserList, id: &str, times: usize) -> usize {
    let mut done = 0;
    for _ in 0..times {
        let Some(entry) = list.entries().find(|entry| entry.user.id == id) else { continue };
        let mut user = entry.user;
        user.person.title = (user.person.title.parse::<usize>().unwrap_or(0) + 1).to_string();
        // Otherwise two administrators could make the same change, and both be right.
        user.person.department = format!("{}, change {done} of {times}", list.records().incarnation());
        done += usize::from(list.save(user, entry.revision).await.is_ok());
        tokio::task::yield_now().await;
    }
    done
}

#[tokio::test]
async fn no_acknowledged_change_is_lost_when_both_nodes_change_users_during_takeovers() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    let names = ["alice", "bob", "carol"];
    for name in names {
        a.save(user(name, "5101"), 0).await.unwrap();
    }
    let mut done = [0; 3];
    for round in 0..6 {
        let ids = names.map(|name| format!("{name}@contoso.com"));
        let changing = ids.iter().flat_map(|id| [count_up(&a, id, 20), count_up(&b, id, 20)]);
        let takeover = async {
            tokio::time::sleep(Duration::from_millis(5)).await;
            if round % 2 == 0 {
                b.records().fence(a.records().incarnation()).await.unwrap();
            }
        };
        let (counts, ()) = tokio::join!(join_all(changing), takeover);
        for (n, count) in counts.into_iter().enumerate() {
            done[n / 2] += count;
        }
        let a = node(&store, "node1", &[], 1).await;
        for (id, done) in ids.iter().zip(&mut done) {
            *done += count_up(&a, id, 5).await;
        }
    }
    for (name, done) in names.iter().zip(done) {
        let entry = b.entries().find(|entry| entry.user.id.starts_with(name)).unwrap();
        assert_eq!(entry.user.person.title, done.to_string(), "{name}");
        assert!(done > 30, "{name}: {done} changes");
    }
}

#[tokio::test]
async fn an_import_replaces_the_entries_of_its_users_and_others_only_on_request() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    for (name, device) in [("alice", "5101"), ("bob", "5102"), ("carol", "5103")] {
        a.save(user(name, device), 0).await.unwrap();
    }
    let more = || vec![user("alice", "5101"), user("bob", "5108"), user("bob", "5109"), user("dave", "5104")];
    let done = a.import(more(), Arc::default(), false).await.unwrap();
    assert_eq!(done, Imported { added: 2, changed: 1, removed: 0 });
    assert_eq!(served(&a).await, ["alice 5101", "bob 5108", "bob 5109", "carol 5103", "dave 5104"]);
    assert_eq!(a.import(more(), Arc::default(), true).await.unwrap(), Imported { added: 0, changed: 0, removed: 1 });
    let faulty =
        a.import(vec![user("erin", "5105"), user("frank", "")], Arc::default(), true).await.unwrap_err().to_string();
    assert!(faulty.starts_with("nothing was changed: entry 2 (\"sip:frank@contoso.com\"): its device"), "{faulty}");
    assert_eq!(served(&a).await, ["alice 5101", "bob 5108", "bob 5109", "dave 5104"]);
}

#[tokio::test]
async fn a_file_that_changes_at_one_node_serves_at_both_and_an_old_one_does_not_come_back() {
    let store = MemoryStore::new();
    let old = ["alice 5101"];
    let a = node(&store, "node1", &old, 1).await;
    publish(&a).await;
    let b = node(&store, "node2", &old, 1).await;
    publish(&b).await;
    a.take_file(user_list(&["alice 5102", "bob 5103"]), FileRead::WhileRunning).await;
    assert_eq!(served(&a).await, ["alice 5102", "bob 5103"], "at once, as without another node");
    publish(&a).await;
    assert_eq!(served(&b).await, ["alice 5102", "bob 5103"]);
    // Node 2 restarts with its old file, then as a new machine whose old file was just written.
    let b = node(&store, "node2", &old, 1).await;
    publish(&b).await;
    assert_eq!(served(&b).await, ["alice 5102", "bob 5103"]);
    let b = node(&store, "node2", &old, u64::MAX).await;
    publish(&b).await;
    assert_eq!((served(&a).await, served(&b).await.len()), (vec!["alice 5102".into(), "bob 5103".into()], 2));
    // An administrator corrects it at node 2 while it runs.
    b.take_file(user_list(&["carol 5104"]), FileRead::WhileRunning).await;
    publish(&b).await;
    assert_eq!((served(&a).await, served(&b).await), (vec!["carol 5104".to_owned()], vec!["carol 5104".to_owned()]));
}

/// `names` of each user in the phone book.
fn names(list: &UserList) -> Vec<String> {
    list.phone_book().find("", 10).0.into_iter().map(|contact| contact.person.name).collect()
}

#[tokio::test]
async fn an_unchanged_file_gives_fuller_names_after_an_upgrade() {
    let store = MemoryStore::new();
    let nodes = [node(&store, "node1", &[], 1).await, node(&store, "node2", &[], 1).await];
    let start_both = async |entry: &str, name: &str| {
        let people = Arc::new(People::new(&[Person { name: name.into(), ..Person::default() }]));
        for list in &nodes {
            let file = FileUsers { people: people.clone(), ..user_list(&[entry]) };
            list.take_file(file, FileRead::AtStart { modified_ms: Some(1) }).await;
            publish(list).await;
        }
        (names(&nodes[1]), nodes.iter().all(|list| list.newer_file().is_none()))
    };
    assert_eq!(start_both("petra 5101", "Müller").await, (vec!["Müller".to_owned()], true));
    assert_eq!(start_both("petra 5101", "Petra Müller").await, (vec!["Petra Müller".to_owned()], true));
    assert_eq!(start_both("petra 5107", "Petra Roth").await, (vec!["Petra Müller".to_owned()], false), "an old file");
}

#[tokio::test]
async fn names_of_the_users_file_are_known_at_both_nodes_and_a_new_one_is_a_change() {
    let store = MemoryStore::new();
    let file = ["alice 5101", "bob 5102"];
    let named = |names: [&str; 2]| {
        let people = names.map(|name| Person { name: name.into(), ..Person::default() });
        FileUsers { people: Arc::new(People::new(&people)), ..user_list(&file) }
    };
    let a = node(&store, "node1", &file, 1).await;
    publish(&a).await;
    let b = node(&store, "node2", &file, 1).await;
    publish(&b).await;
    // Node 1 now runs a version that reads the names in its old file.
    a.take_file(named(["Alice Ager", "Bob Ager"]), FileRead::AtStart { modified_ms: Some(1) }).await;
    publish(&a).await;
    b.rebuild().await;
    assert_eq!((names(&a), names(&b)), (vec!["Alice Ager".into(), "Bob Ager".into()], names(&a)));
    b.take_file(named(["Alice Beck", "Bob Ager"]), FileRead::WhileRunning).await;
    publish(&b).await;
    a.rebuild().await;
    assert_eq!((names(&a), names(&b)), (vec!["Alice Beck".into(), "Bob Ager".into()], names(&a)));
    assert_eq!(a.phone_book_at_hand().name_of("sip:alice@contoso.com"), Some("Alice Beck"));
}

#[tokio::test]
async fn the_file_of_a_lost_node_is_written_to_the_end_by_another_that_has_it() {
    let store = MemoryStore::new();
    let file = ["alice 5101", "bob 5102"];
    let a = node(&store, "node1", &file, 1).await;
    publish(&a).await;
    let cut_short = |head: Option<&Head>| Ok::<_, !>(Edit::Put(Head { is_whole: false, ..head.unwrap().clone() }));
    a.records().edit(&head_key(Source::File), cut_short).await.unwrap();
    let b = node(&store, "node2", &file, 1).await;
    publish(&b).await;
    assert!(!b.head(Source::File).unwrap().is_whole, "node 1 will do it");
    b.records().fence(a.records().incarnation()).await.unwrap();
    publish(&b).await;
    assert!(b.head(Source::File).unwrap().is_whole);
}

#[tokio::test]
async fn a_changed_user_of_a_large_source_costs_one_record_and_a_faulty_source_keeps_its_users() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &["alice 5999"], 1).await;
    let b = node(&store, "node2", &["alice 5999"], 1).await;
    let entry = |n: usize| ListedUser { id: format!("guid{n}"), ..user(&format!("u{n}"), &(10_000 + n).to_string()) };
    let mut users: Vec<ListedUser> = (0..3_000).map(entry).collect();
    assert!(a.replace(Source::ActiveDirectory, users.clone(), Vec::new()).await.unwrap() > 1_000);
    assert_eq!(served(&b).await.len(), 3_001);
    assert_eq!(a.replace(Source::ActiveDirectory, users.clone(), Vec::new()).await.unwrap(), 0);
    users[7].appearance.sip = "sip:renamed@contoso.com".into();
    assert_eq!(b.replace(Source::ActiveDirectory, users, Vec::new()).await.unwrap(), 1);
    assert!(served(&a).await.contains(&"renamed 10007".to_owned()));
    let trouble = SourceTrouble { problem: "it does not answer".into(), remedy: "start it".into() };
    a.report_trouble(Source::ActiveDirectory, trouble.clone()).await.unwrap();
    let head = b.head(Source::ActiveDirectory).unwrap();
    assert_eq!((head.trouble, head.count, served(&b).await.len()), (Some(trouble), 3_000, 3_001));
}

/// Everything by which a list is used, from all of its entries.
fn uses(list: &UserList) -> Vec<String> {
    let in_use = list.in_use();
    let user_list = &in_use.user_index;
    let found = |entry: AppearanceRef<'_>| {
        let sign_in = user_list.appearance(entry.sip, Some(entry.line)).map(|found| found.device);
        let shown = user_list.line_of_device(entry.device, None);
        let dialled = user_list.device_of_number(entry.line, None);
        format!("{entry:?} {sign_in:?} {shown:?} {dialled:?} {:?}", in_use.source_of(&entry))
    };
    let mut all: Vec<String> = user_list.iter().map(found).collect();
    all.sort();
    all.push(format!("{} {} {:?}", user_list.len(), in_use.digest, in_use.counts));
    all.extend(in_use.conflicts.iter().map(|conflict| format!("{conflict:?}")));
    all
}

#[tokio::test]
async fn a_change_reads_only_the_users_concerned_and_gives_the_same_list_as_all_of_them() {
    let store = MemoryStore::new();
    let file: Vec<String> = (0..300).map(|n| format!("f{n} {}", 20_000 + n / 2)).collect();
    let file: Vec<&str> = file.iter().map(String::as_str).collect();
    let a = node(&store, "node1", &file, 1).await;
    publish(&a).await;
    let entry = |n: usize| ListedUser { id: format!("guid{n}"), ..user(&format!("u{n}"), &(10_000 + n).to_string()) };
    let mut users: Vec<ListedUser> = (0..700).map(entry).collect();
    a.replace(Source::ActiveDirectory, users.clone(), Vec::new()).await.unwrap();
    a.rebuild().await;
    let all = a.in_use().read;
    assert_eq!(all, 1_000);
    for step in 0..16 {
        match step % 8 {
            // Another phone, which another user has.
            0 => users[step].appearance.device = "10001".into(),
            1 => users[step].appearance.sip = format!("sip:F{step}@contoso.com"),
            2 => drop(users.remove(step)),
            3 => users.push(entry(5_000 + step)),
            4 => a.save(user(&format!("u{}", 100 + step), "20001"), 0).await.unwrap(),
            5 => a.save(user(&format!("f{step}"), "30001"), 0).await.unwrap(),
            6 => users[step].appearance.line = "no line".into(),
            _ => {
                let id = format!("f{}@contoso.com", step - 2);
                a.remove(&id, revision(&a, &id)).await.unwrap();
            }
        }
        a.replace(Source::ActiveDirectory, users.clone(), Vec::new()).await.unwrap();
        a.rebuild().await;
        assert!(a.in_use().read < 50, "step {step}: {} entries read", a.in_use().read);
        // It merges all of them.
        let b = node(&store, "node2", &file, 1).await;
        assert_eq!(b.in_use().read, b.entries().count());
        assert_eq!(uses(&a), uses(&b), "step {step}");
    }
}

#[tokio::test]
async fn one_of_the_nodes_reads_active_directory() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    assert_eq!([&a, &b].map(|list| list.reads_active_directory()), [true, false]);
    b.records().fence(a.records().incarnation()).await.unwrap();
    let a = node(&store, "node1", &[], 1).await;
    assert_eq!([&a, &b].map(|list| list.reads_active_directory()), [false, true]);
}

fn contacts(names: &[&str], modified_ms: u64, previous: Option<&OwnContacts>) -> OwnContacts {
    let person = |name: &&str| {
        let person = Person { name: name.to_string(), ..Person::default() };
        (name.to_string(), Contact { person, numbers: vec!["tel:+49895550101".into()], ..Contact::default() })
    };
    OwnContacts::new(names.iter().map(person).collect(), modified_ms, previous)
}

#[tokio::test]
async fn an_unchanged_users_file_is_published_again_in_a_stated_encoding() {
    let store = MemoryStore::new();
    publish(&node(&store, "node1", &["anna 5101"], 100).await).await;
    let other = node(&store, "node2", &["anna 5101"], 100).await;
    let mut config = Config::default();
    config.users.file_encoding = "windows-1252".parse().ok();
    let records = Records::join(Arc::new(store.clone()), "node1").await.unwrap();
    let (file, read) = (user_list(&["anna 5101", "jörg 5102"]), FileRead::AtStart { modified_ms: Some(100) });
    publish(&UserList::open(records, &config, "node1".to_owned(), true, file, read).await).await;
    assert_eq!(served(&other).await, ["anna 5101", "jörg 5102"]);
}

#[tokio::test]
async fn the_contacts_file_that_was_changed_last_is_used_by_both_nodes() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    let mut old = contacts(&["Acme"], 100, None);
    assert!(b.publish_contacts(&mut contacts(&["Lang", "Zimmer"], 200, None)).await.unwrap());
    assert!(!a.publish_contacts(&mut old).await.unwrap(), "the other file is newer");
    assert_eq!(names(&a), ["Lang", "Zimmer"]);
    // An administrator corrects it at node 1, whose clock is wrong.
    let mut corrected = contacts(&["Lang"], 150, Some(&old));
    assert!(a.publish_contacts(&mut corrected).await.unwrap());
    assert!(!b.publish_contacts(&mut contacts(&["Lang", "Zimmer"], 200, None)).await.unwrap());
    assert_eq!((names(&a), names(&b)), (vec!["Lang".to_owned()], vec!["Lang".to_owned()]));
    assert!(!b.withdraw_contacts().await.unwrap(), "they are those of node 1");
    assert!(a.withdraw_contacts().await.unwrap());
    assert_eq!(names(&b), [""; 0]);
}

#[tokio::test]
async fn the_contacts_follow_a_new_dial_plan_although_their_file_is_the_same() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &[], 1).await;
    let b = node(&store, "node2", &[], 1).await;
    // Each name stands for what a dial plan makes of the file.
    let at_start = |name: &str, text_digest: u64| contacts(&[name], 100, None).of_text(text_digest, None);
    assert!(a.publish_contacts(&mut contacts(&["Former version"], 100, None)).await.unwrap());
    assert!(!b.publish_contacts(&mut at_start("Other file", 2)).await.unwrap());
    let mut munich = at_start("Munich", 1);
    assert!(a.publish_contacts(&mut munich).await.unwrap());
    assert!(b.publish_contacts(&mut at_start("Berlin", 1)).await.unwrap(), "either node writes the new numbers");
    assert!(!a.publish_contacts(&mut munich).await.unwrap(), "it still has the former plan");
    assert!(!b.publish_contacts(&mut at_start("Other file", 2)).await.unwrap(), "an old file does not come back");
    assert_eq!(names(&a), ["Berlin"]);
}

#[tokio::test]
async fn phones_that_only_the_phone_system_names_are_in_the_company_directory() {
    let store = MemoryStore::new();
    let a = node(&store, "node1", &["alice 5101"], 1).await;
    let phone = |device: &str, name: &str| NamedPhone {
        device: device.into(),
        name: name.into(),
        number: format!("tel:{device}"),
    };
    a.name_phones("pbx", None, vec![phone("5101", "Alice Ager"), phone("5102", "Workshop")], true);
    assert_eq!(names(&a), ["Alice Ager", "Workshop"]);
    assert_eq!(a.phone_book_at_hand().name_of("tel:5102"), Some("Workshop"));
    a.name_phones("pbx", None, vec![phone("5103", "Reception")], false);
    assert_eq!(names(&a), ["Alice Ager", "Reception", "Workshop"]);
    a.name_phones("pbx", None, vec![phone("5103", "Reception")], true);
    assert_eq!(names(&a), ["", "Reception"], "alice has no name of her own");
}

#[tokio::test]
async fn people_who_share_a_number_need_no_new_phone_book() {
    let list = node(&MemoryStore::new(), "a", &[], 1).await;
    let add_user = async |name: &str| {
        let person = Person { name: name.into(), ..Person::default() };
        list.save(ListedUser { person, ..user(name, "5101") }, 0).await.unwrap();
        list.rebuild().await;
    };
    let add_contact = async |name: &str, numbers: &[&str]| {
        let person = Person { name: name.into(), ..Person::default() };
        let contact =
            Contact { person, numbers: numbers.iter().map(|one| (*one).into()).collect(), ..Contact::default() };
        let bucket = ContactBucket { contacts: vec![ListedContact { id: name.into(), contact, uid: String::new() }] };
        list.records().commit(&bucket_of(MANUAL_CONTACTS, name), 0, Default::default(), &bucket).await.unwrap();
    };
    add_user("anna").await;
    add_contact("Ute", &["+49 30 555011", "+49 30 555022"]).await;
    add_contact("Eva", &["+49 30 555022"]).await;
    list.phone_book();

    add_user("bert").await;
    add_contact("Udo", &["+4930555011"]).await;
    let book = list.make_phone_book(false).expect("it is patched");
    let names = ["tel:+4930555011", "tel:+4930555022", "tel:+14255555101;ext=5101"].map(|number| book.name_of(number));
    assert_eq!((names, book.len()), ([Some("Udo / Ute"), Some("Eva / Ute"), None], 5));
}

#[tokio::test]
async fn a_contact_who_shares_a_number_or_an_address_with_a_user_needs_no_new_phone_book() {
    let list = node(&MemoryStore::new(), "a", &[], 1).await;
    let add_user = async |name: &str, device: &str, mobile: &str| {
        let mail = format!("{name}@fabrikam.com");
        let person = Person { name: name.into(), mail, mobile: mobile.into(), ..Person::default() };
        list.save(ListedUser { person, ..user(name, device) }, 0).await.unwrap();
        list.rebuild().await;
    };
    let add_contact = async |name: &str, mail: &str, number: &str| {
        let person = Person { name: name.into(), mail: mail.into(), ..Person::default() };
        let contact = Contact { person, numbers: vec![number.into()], ..Contact::default() };
        let bucket = ContactBucket { contacts: vec![ListedContact { id: name.into(), contact, uid: String::new() }] };
        list.records().commit(&bucket_of(MANUAL_CONTACTS, name), 0, Default::default(), &bucket).await.unwrap();
    };
    let numbers = ["tel:+4930555011", "tel:+4930555022", "tel:+4930555033"];
    let patched = || {
        let book = list.make_phone_book(false).expect("it is patched");
        (numbers.map(|number| book.name_of(number).unwrap_or_default()).join(", "), book.len())
    };
    add_user("anna", "5101", "+49 30 555011").await;
    add_contact("Eva", "", "+49 30 555033").await;
    list.phone_book();

    add_contact("Ute", "", "+4930555011").await;
    assert_eq!(patched(), ("anna / Ute, , Eva".into(), 3));
    add_contact("Anna", "Anna@fabrikam.com", "+4930555022").await;
    assert_eq!(patched(), ("anna / Ute, anna, Eva".into(), 3));
    add_user("eva", "5102", "+49 30 555033").await;
    assert_eq!(patched(), ("anna / Ute, anna, eva".into(), 3));
}
