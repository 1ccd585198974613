//! This version reads the stores and the backup of version 0.1.0, and writes every member of their sessions again.
//!
//! `tests/released/stores.tar.xz` has the stores of a pair and its witness that lost power while ten users called
//! each other, one of these stores after a recovery, and a backup.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use lyncpin_cluster::backup;
use lyncpin_cluster::envelope::{self, Unknown};
use lyncpin_cluster::log::store_folder;
use lyncpin_cluster::machine::Machine;
use lyncpin_cluster::node::FEATURE_LEVEL;
use lyncpin_cluster::recover::survey;
use lyncpin_core::session::Session;
use lyncpin_node::store::RecordBody;
use serde_json::Value;
use tempfile::TempDir;

use crate::support::programs::{Program, require};

const USERS: usize = 10;
/// Members of a session's record that are no longer needed.
const RETIRED: [&str; 1] = ["/outbox/repeats"];
/// Prefix of the keys of sessions' records.
const SESSIONS: &str = "session/";

fn released(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(name)
}

/// Finds the places in `old` that are missing in `new`, or have another type there.
fn lost(old: &Value, new: &Value, place: &str, found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (name, old) in old {
                let place = format!("{place}/{name}");
                match new.get(name) {
                    Some(new) => lost(old, new, &place, found),
                    // A member that may be absent.
                    None if old.is_null() || RETIRED.contains(&&*place) => {}
                    None => found.push(place),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            if old.len() != new.len() {
                found.push(format!("{place}: {} elements instead of {}", new.len(), old.len()));
            }
            old.iter().zip(new).enumerate().for_each(|(n, (old, new))| lost(old, new, &format!("{place}/{n}"), found));
        }
        _ if old == new => {}
        _ => found.push(format!("{place}: {new} instead of {old}")),
    }
}

fn nothing_is_lost(old: &Value, new: &Value, description: &str) {
    let mut found = Vec::new();
    lost(old, new, "", &mut found);
    assert_eq!(found, Vec::<String>::new(), "{description}");
}

/// Every session can be read completely, and loses nothing when it is written again.
fn has_all_sessions(machine: &Machine, description: &str) {
    let mut calls = 0;
    for record in machine.scan(SESSIONS) {
        let (session, _) = envelope::decode::<Session>(Session::KIND, Session::KEYS, &record.body)
            .unwrap_or_else(|why| panic!("{description}, {}: {why:?}", record.key));
        let written = envelope::encode(Session::KIND, &session, &Unknown::default()).expect("a record is JSON");
        let json = |body: &[u8]| serde_json::from_slice::<Value>(&body[2..]).expect("JSON behind the envelope");
        assert_eq!(written[..2], record.body[..2], "the envelope is of another form");
        nothing_is_lost(&json(&record.body), &json(&written), &format!("{description}, {}", record.key));
        calls += usize::from(!session.calls.is_empty());
    }
    assert_eq!(machine.scan(SESSIONS).count(), USERS, "{description}");
    assert!(calls >= USERS / 2, "{description}: {calls} users have calls");
}

fn unpacked() -> TempDir {
    require(Program::Xz);
    let folder = tempfile::tempdir().expect("a folder");
    let unpacked = Command::new("tar").arg("-xJf").arg(released("stores.tar.xz")).arg("-C").arg(folder.path()).status();
    assert!(unpacked.expect("tar").success());
    folder
}

const STORES: [&str; 4] = ["data1", "data2", "data3", "alone"];

#[tokio::test]
#[ignore = "needs xz"]
async fn every_store_and_backup_of_0_1_0_opens_whole() {
    let folder = unpacked();
    for store in STORES {
        let survey = survey(&folder.path().join(store)).await.unwrap_or_else(|why| panic!("{store}: {why}"));
        has_all_sessions(&survey.machine, store);
    }
    let kept = backup::read(&fs::read(folder.path().join("pair.backup")).expect("there")).expect("a backup");
    has_all_sessions(&Machine::restore(kept), "backup");
}

#[tokio::test]
#[ignore = "needs xz"]
async fn the_logs_of_0_1_0_move_into_files_whole_once_the_feature_level_is_raised() {
    let folder = unpacked();
    for store in STORES {
        let path = folder.path().join(store);
        store_folder::keep_feature_level(&path, FEATURE_LEVEL).expect("written");
        let survey = survey(&path).await.unwrap_or_else(|why| panic!("{store}: {why}"));
        has_all_sessions(&survey.machine, store);
        assert!(path.join("records/log-1").is_file(), "{store}");
    }
}
