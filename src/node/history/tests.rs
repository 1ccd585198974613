use std::collections::HashSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use lyncpin_core::people::phone_book::Search;
use lyncpin_core::people::user_index::user_hash;

use super::figures::{Figures, SLOTS, Slot};
use super::*;

fn open(folder: &Path, change: impl FnOnce(&mut lyncpin_config::History)) -> History {
    let mut config = lyncpin_config::History::default();
    change(&mut config);
    History::open(&config, Some(folder.to_owned()))
}

fn of_user(kind: Kind, user: &str) -> Entry {
    Entry { user: format!("sip:{user}@contoso.com"), ..Entry::new(kind, "signed in") }
}

fn users(history: &History, query: &Query) -> Vec<String> {
    let found = history.select(query).unwrap();
    found.iter().map(|entry| entry.user.trim_start_matches("sip:").replace("@contoso.com", "")).collect()
}

fn bytes(folder: &Path) -> u64 {
    fs::read_dir(folder).unwrap().map(|file| file.unwrap().metadata().unwrap().len()).sum()
}

#[test]
fn entries_survive_a_restart_and_are_selected_by_user_kind_and_time() {
    let folder = tempfile::tempdir().unwrap();
    let history = open(folder.path(), |_| {});
    for (kind, user) in [(Kind::Session, "alice"), (Kind::Call, "alice"), (Kind::Session, "bob")] {
        history.record(of_user(kind, user));
    }
    assert_eq!(users(&history, &Query::default()), ["bob", "alice", "alice"], "they need not be written yet");
    history.close();
    history.record(of_user(Kind::Session, "late"));
    let history = open(folder.path(), |_| {});
    history.record(of_user(Kind::Session, "carol"));
    let of_alice = Query { like: "alice@".into(), ..Query::default() };
    assert_eq!(users(&history, &of_alice), ["alice", "alice"]);
    let sessions = Query { kinds: vec![Kind::Session], max: 2, ..Query::default() };
    assert_eq!(users(&history, &sessions), ["carol", "bob"]);
    assert_eq!(users(&history, &Query { until_ms: 1, ..Query::default() }), [""; 0]);
    assert_eq!(users(&history, &Query { since_ms: 1, ..Query::default() }).len(), 5, "and one entry for the stop");
}

#[test]
fn a_user_is_found_in_the_files_in_any_spelling() {
    let folder = tempfile::tempdir().unwrap();
    let history = open(folder.path(), |_| {});
    for user in ["Alice.Ager", "Çelik", "o\"hara", "bob"] {
        history.record(of_user(Kind::Session, user));
    }
    history.close();
    let history = open(folder.path(), |_| {});
    for (like, found) in [("alice.ager@", "Alice.Ager"), ("çelik", "Çelik"), ("o\"hara", "o\"hara"), ("bob", "bob")] {
        assert_eq!(users(&history, &Query { like: like.into(), ..Query::default() }), [found]);
    }
}

#[test]
fn a_search_finds_each_entry_once_while_the_files_grow() {
    let folder = tempfile::tempdir().unwrap();
    let history = open(folder.path(), |_| {});
    let of_bob = Query { like: "bob@".into(), ..Query::default() };
    for round in 1..=3 {
        for n in 0..1_500 {
            history.record(of_user(Kind::Session, if n % 500 == 0 { "bob" } else { "alice" }));
        }
        assert_eq!(users(&history, &of_bob).len(), 3 * round);
        while history.is_waiting() {
            std::thread::sleep(Duration::from_millis(5));
        }
        assert_eq!([&of_bob, &Query::default()].map(|query| users(&history, query).len()), [3 * round, 1_500 * round]);
    }
}

/// Users with their present names, each with the former users whose entries are theirs.
struct Listed(&'static [(&'static str, &'static str, &'static [&'static str])]);

impl People for Listed {
    fn name_at(&self, user: &str, _: u64) -> String {
        self.tenures(user).pop().map(|person| person.name).unwrap_or_default()
    }

    fn tenures(&self, user: &str) -> Vec<Tenure> {
        let sip = |user: &str| format!("sip:{user}@contoso.com");
        let mut tenures = Vec::new();
        for (present, name, former) in self.0 {
            if sip(present) == user || former.iter().any(|former| sip(former) == user) {
                tenures.push(Tenure { period_ms: 0..u64::MAX, user: sip(present), name: (*name).to_owned() });
            }
        }
        tenures
    }

    fn candidates(&self, names: Option<&Search>) -> HashSet<u64> {
        let named = self.0.iter().filter(|(_, name, _)| names.is_some_and(|names| names.finds_name(name)));
        let users = named.map(|(user, ..)| user).chain(self.0.iter().flat_map(|(.., former)| *former));
        users.filter_map(|user| user_hash(&format!("{user}@contoso.com"))).collect()
    }

    fn are_different(&self, name: &str, other: &str) -> bool {
        name.split(' ').next() != other.split(' ').next()
    }
}

fn open_with(folder: &Path, people: Listed) -> History {
    let history = open(folder, |_| {});
    history.set_people(std::sync::Arc::new(people));
    history
}

#[test]
fn an_entry_stays_with_its_person() {
    let folder = tempfile::tempdir().unwrap();
    let before = Listed(&[("b", "Bert Ott", &[]), ("c", "Carl Uhl", &[]), ("d", "Dora Eck", &[])]);
    let history = open_with(folder.path(), before);
    for user in ["b", "c", "d"] {
        history.record(of_user(Kind::Refusal, user));
    }
    history.close();

    let history = open_with(folder.path(), Listed(&[("new", "Carl Neu", &["c"]), ("d", "Zoe Quast", &[])]));
    for (like, found) in [
        ("bert ott", &["b"][..]),
        ("carl uhl", &["c"]),
        ("carl neu", &["c"]),
        ("new@contoso.com", &["c"]),
        ("dora eck", &["d"]),
        ("zoe quast", &[]),
    ] {
        assert_eq!(users(&history, &Query { like: like.into(), ..Query::default() }), found, "{like}");
    }
    let mut all = history.select(&Query { kinds: vec![Kind::Refusal], ..Query::default() }).unwrap();
    history.follow_people(&mut all);
    let shown = Vec::from_iter(all.iter().map(|entry| (entry.user_name.as_str(), entry.present_user.as_str())));
    assert_eq!(shown, [("Dora Eck", ""), ("Carl Neu", "sip:new@contoso.com"), ("Bert Ott", "")]);
}

#[test]
fn an_entry_is_found_by_each_name_that_it_shows() {
    let folder = tempfile::tempdir().unwrap();
    let named = || open_with(folder.path(), Listed(&[("aa", "Alice Ager", &[]), ("zo", "Zeynep Öztürk", &[])]));
    let check = |history: &History| {
        for (like, found) in [
            ("alice ager", &["bob", "aa"][..]),
            ("ager, alice", &["bob", "aa"]),
            ("öztürk", &["zo"]),
            ("ozturk", &["zo"]),
            ("alice öztürk", &[]),
            ("alice@", &[]),
        ] {
            assert_eq!(users(history, &Query { like: like.into(), ..Query::default() }), found, "{like}");
        }
    };
    let history = named();
    history.record(of_user(Kind::Session, "aa"));
    history.record(of_user(Kind::Session, "zo"));
    history.record(Entry { name: "Alice Ager".into(), ..of_user(Kind::Call, "bob") });
    check(&history);
    history.close();
    check(&named());
}

#[test]
fn the_other_party_is_stored_as_the_configuration_allows() {
    let stored = |calls| {
        let history = History::open(&lyncpin_config::History { calls, ..lyncpin_config::History::default() }, None);
        let call = of_user(Kind::Call, "alice");
        history.record_call(Entry { number: "tel:+14255550102;ext=5102".into(), name: "Bob".into(), ..call }, 0);
        Vec::from_iter(history.select(&Query::default()).unwrap().into_iter().map(|entry| [entry.number, entry.name]))
    };
    assert_eq!(stored(lyncpin_config::CallRecords::Off), [[""; 2]; 0]);
    assert_eq!(stored(lyncpin_config::CallRecords::Masked), [["+xxxxxxxxxxx;ext=xx02", ""]]);
    assert_eq!(stored(lyncpin_config::CallRecords::Full), [["+14255550102;ext=5102", "Bob"]]);
}

#[test]
fn a_call_that_the_previous_release_has_recorded_is_read() {
    let line = r#"{"at_ms":7,"kind":"call","user":"sip:a@x.test","number":"xx02","says":"called, no answer for 2 s"}"#;
    let expected = Entry::new(Kind::Call, "called, no answer for 2 s");
    let expected = Entry { at_ms: 7, user: "sip:a@x.test".into(), number: "xx02".into(), ..expected };
    assert_eq!(serde_json::from_str::<Entry>(line).unwrap(), expected);
}

#[test]
fn a_line_that_a_power_cut_has_torn_costs_no_other_entry() {
    let folder = tempfile::tempdir().unwrap();
    let history = open(folder.path(), |_| {});
    history.record(of_user(Kind::Session, "alice"));
    history.close();
    let file = fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path());
    let file = file.into_iter().find(|path| path.extension().is_some()).unwrap();
    let whole = fs::read(&file).unwrap();
    fs::write(&file, [&whole[..], b"{\"at_ms\":17000000", &[0; 9]].concat()).unwrap();
    let history = open(folder.path(), |_| {});
    history.record(of_user(Kind::Session, "bob"));
    history.close();
    let history = open(folder.path(), |_| {});
    assert_eq!(users(&history, &Query::default()), ["", "bob", "", "alice"]);
    assert!(!fs::read(&file).unwrap().contains(&0), "the torn line was removed");
}

#[test]
fn a_disk_that_cannot_be_written_is_reported_and_nothing_is_lost_meanwhile() {
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().join("history");
    // Also root cannot write below a file.
    fs::write(&place, "").unwrap();
    let history = open(&place, |_| {});
    history.record(of_user(Kind::Session, "alice"));
    let until = |is_so: &dyn Fn() -> bool| {
        for _ in 0..3_000 {
            if is_so() {
                return;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        panic!("{:?}", history.failure());
    };
    until(&|| history.failure().is_some_and(|reason| reason.contains("wait in memory: 1")));
    assert_eq!(users(&history, &Query::default()), ["alice"]);
    fs::remove_file(&place).unwrap();
    until(&|| history.failure().is_none());
    assert_eq!(users(&history, &Query::default()), ["alice"]);
    history.close();
    assert_eq!(users(&open(&place, |_| {}), &Query::default()), ["", "alice"]);
}

/// `days_max` and `bytes_max`.
#[test]
fn days_and_space_are_bounded_and_the_oldest_entries_are_deleted_first() {
    let folder = tempfile::tempdir().unwrap();
    let old = folder.path().join("0000000000001.jsonl");
    fs::write(&old, "{\"at_ms\":1,\"kind\":\"call\"}\n").unwrap();
    let history = open(folder.path(), |config| config.bytes_max = 1024 * 1024);
    history.record(of_user(Kind::Call, "first"));
    let mut written = 0;
    for n in 0..100 {
        for _ in 0..200 {
            let entry = Entry { message: "x".repeat(100), ..of_user(Kind::Call, &format!("{n}")) };
            written += serde_json::to_vec(&entry).unwrap().len() as u64;
            history.record(entry);
        }
        // Fewer than can wait in memory.
        while history.select(&Query::default()).is_ok() && n % 10 == 9 && history.is_waiting() {
            std::thread::sleep(Duration::from_millis(10));
        }
    }
    history.close();
    assert!(!old.exists());
    assert!(written > 3 * 1024 * 1024);
    let figures = (SLOTS * 128) as u64;
    let kept = bytes(folder.path());
    assert!(kept <= 1024 * 1024 + figures && kept > 512 * 1024, "{kept}");
    let history = open(folder.path(), |_| {});
    let left = users(&history, &Query::default());
    assert_eq!((left[1].as_str(), left.contains(&"first".to_owned())), ("99", false));
    let nothing = open(&folder.path().join("none"), |config| config.days_max = 0);
    nothing.record(of_user(Kind::Call, "alice"));
    assert_eq!(users(&nothing, &Query::default()), [""; 0]);
}

#[test]
fn a_refusal_that_repeats_is_recorded_once_and_another_one_is_too() {
    let history = History::open(&lyncpin_config::History::default(), None);
    for reason in ["line_unknown", "line_unknown", "user_unknown", "line_unknown"] {
        history.record(Entry { reason: reason.into(), ..of_user(Kind::Refusal, "dave") });
    }
    history.record(Entry { reason: "line_unknown".into(), ..of_user(Kind::Refusal, "erin") });
    assert_eq!(users(&history, &Query::default()), ["erin", "dave", "dave"]);
}

#[test]
fn an_entry_of_a_newer_version_is_shown_with_its_text() {
    let entry: Entry = serde_json::from_str(r#"{"at_ms":7,"kind":"parade","says":"it rained","colour":3}"#).unwrap();
    assert_eq!(entry, Entry { at_ms: 7, ..Entry::new(Kind::Other, "it rained") });
    for kind in Kind::ALL {
        assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
    }
}

const HOUR_MS: u64 = 3_600_000;
/// A full hour, which is also the begin of a point in each graph.
const BEGIN_MS: u64 = 1_700_006_400_000;

#[test]
fn sessions_are_averaged_over_time_so_a_takeover_counts_no_user_twice() {
    let (mut lost, mut successor) = (Figures::default(), Figures::default());
    // One node fails after 20 seconds, the other one takes its 300 sessions over.
    lost.sample(BEGIN_MS, BEGIN_MS + 20_000, 300);
    successor.sample(BEGIN_MS, BEGIN_MS + 20_000, 0);
    successor.sample(BEGIN_MS + 20_000, BEGIN_MS + 90_000, 300);
    successor.count(BEGIN_MS + 20_500, &Slot { takeovers: 1, ..Slot::default() });
    let last = |figures: &Figures, span| {
        let points = figures.points(span, BEGIN_MS + 90_000);
        points[points.len() - 2..].iter().map(|point| (point.sessions, point.takeovers)).collect::<Vec<_>>()
    };
    assert_eq!(
        (last(&lost, Span::Hour), last(&successor, Span::Hour)),
        (vec![(100, 0), (0, 0)], vec![(200, 1), (300, 0)])
    );
    for span in [Span::Day, Span::Week, Span::Month] {
        assert_eq!(last(&successor, span)[1].1, 1, "{span:?}");
        assert_eq!(last(&successor, span)[0], (0, 0), "{span:?}");
    }
}

#[test]
fn a_month_of_figures_has_a_file_of_fixed_size_and_is_read_again() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("figures");
    let mut figures = Figures::default();
    for hour in 0..24 * 40 {
        let begin_ms = BEGIN_MS + hour * HOUR_MS;
        figures.sample(begin_ms, begin_ms + HOUR_MS, hour as usize);
        figures.count(begin_ms, &Slot { calls: 2, ..Slot::default() });
        let changed = std::mem::take(&mut figures.changed);
        super::figures::write_file(&file, &figures.slots, changed).unwrap();
    }
    assert_eq!(fs::metadata(&file).unwrap().len(), (SLOTS * 128) as u64);
    let mut text = fs::read(&file).unwrap();
    text[0] = b'x';
    fs::write(&file, text).unwrap();
    let (read, now_ms) = (super::figures::read_file(&file).unwrap(), BEGIN_MS + 24 * 40 * HOUR_MS - 1);
    let (month, week) = (read.points(Span::Month, now_ms), read.points(Span::Week, now_ms));
    assert_eq!((month.len(), week.len()), (120, 168));
    assert_eq!(month, figures.points(Span::Month, now_ms), "a damaged line costs one minute");
    assert!(month[..119].iter().all(|point| point.calls == 12), "{month:?}");
    assert_eq!(week[167].sessions, 24 * 40 - 1);
    assert_eq!((month[118].at_ms - month[0].at_ms) / HOUR_MS, 118 * 6);
}
