//! The list of users of a large company: all of them are read, one changes, and people are looked for. Prints its own
//! table, because one run takes longer than Criterion's.

use std::hint::black_box;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lyncpin::config::Config;
use lyncpin::directory::FileUsers;
use lyncpin::machine::directory::Appearance;
use lyncpin::machine::user_list::{ListedUser, Person, Source};
use lyncpin::store::{MemoryStore, Records};
use lyncpin::users::{FileRead, UserList};

/// Searches while a person types a name and a number.
const TYPED: [&str; 6] = ["a", "an", "anna 1", "anna 19995", "+1 425 101-9995", "xyz"];

fn user(n: usize) -> ListedUser {
    let first = ["Anna", "Jörg", "Zoë", "Hans", "Müge"][n % 5];
    let device = (1_000_000 + n).to_string();
    ListedUser {
        id: format!("6f9619ff-8b86-d011-b42d-{n:012}"),
        appearance: Appearance::new(
            format!("sip:user{n}@contoso.com"),
            format!("tel:+1425{device};ext={device}"),
            device,
        ),
        person: Person {
            name: format!("{first} Ager {n}"),
            department: format!("Sales {}", n % 100),
            title: "Engineer".to_owned(),
            mail: format!("user{n}@contoso.com"),
        },
    }
}

fn resident_mb() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").expect("it runs on Linux");
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("a process that runs has it");
    line.trim().trim_end_matches(" kB").parse::<u64>().expect("a number") / 1_000
}

async fn measure(count: usize) {
    let before = resident_mb();
    let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.expect("it takes a node");
    let read = FileRead::AtStart { modified_ms: None };
    let list = UserList::open(records, &Config::default(), "node1".to_owned(), true, FileUsers::default(), read).await;
    let mut users: Vec<ListedUser> = (0..count).map(user).collect();
    let row = |what: &str, took: Duration| println!("{count:>8}  {what:<52}{took:>12.1?}");
    for (what, changed) in
        [("all users are new", 0), ("one user has another phone", 1), ("256 users have other phones", 256)]
    {
        users.iter_mut().take(changed.min(count)).for_each(|user| user.appearance.device.push('1'));
        let began = Instant::now();
        list.replace(Source::ActiveDirectory, users.clone(), Vec::new()).await.expect("written");
        row(&format!("{what}: compared and written"), began.elapsed());
        let began = Instant::now();
        list.rebuild().await;
        row(&format!("{what}: in use"), began.elapsed());
    }
    let began = Instant::now();
    let book = list.phone_book();
    row("the phone book is made", began.elapsed());
    for typed in TYPED {
        let began = Instant::now();
        let (_, total) = black_box(book.find(typed, 50));
        row(&format!("{typed:?} finds {total}"), began.elapsed());
    }
    drop(users);
    let (directory, people) = (list.in_use().directory.heap_bytes(), book.heap_bytes());
    let mb = |bytes: usize| bytes as f64 / 1e6;
    println!("{count:>8}  memory: sign-in {:.1} MB, phone book {:.1} MB", mb(directory), mb(people));
    println!("{count:>8}  memory of the process, with the records: {} MB", resident_mb().saturating_sub(before));
}

fn main() {
    // `cargo test --benches` only checks that it runs.
    let is_test = std::env::args().any(|arg| arg == "--test");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    for count in if is_test { [20, 500] } else { [20_000, 200_000] } {
        runtime.block_on(measure(count));
    }
}
