//! The stores of an old cluster: its feature level is low, and its logs are in sled.

use std::fs;

use lyncpin_cluster::log::migration::FILES_SINCE;
use lyncpin_cluster::log::{Identity, store_folder};
use lyncpin_cluster::recover::{recover, survey};
use lyncpin_cluster::{FencedStore, Machine, backup};

use crate::lab::{Lab, put};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_raises_a_low_feature_level() {
    let mut lab = Lab::start().await;
    let writer = lab.node(1).join().await.unwrap();
    put(lab.node(1), writer, "session/1", 0).await.unwrap();
    for id in 1..=3 {
        lab.crash(id).await;
    }
    // A recovery is the only way to a store with a chosen level.
    let folder = lab.folders[&1].path().to_owned();
    let mut found = survey(&folder).await.unwrap();
    let records = backup::records_of(found.machine.snapshot());
    found.machine = Machine::restore(backup::snapshot_of(records.clone(), Vec::new(), 2));
    recover(&folder, &found).await.unwrap();

    lab.restart(1).await;
    // The level of the previous release. A higher one would prevent a rollback.
    lab.until("the level is stored", || (store_folder::feature_level(&folder) == 4).then_some(())).await;
    assert_eq!(lab.node(1).replica().scan(""), records);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_logs_move_one_at_a_time_and_all_records_stay() {
    let is_in_files = |lab: &Lab, id: u64| lab.folders[&id].path().join("records/log-1").exists();
    let lab = Lab::prepared();
    for (id, folder) in &lab.folders {
        // A log whose first file cannot be created begins in sled.
        let in_the_way = folder.path().join("records/log-1");
        fs::create_dir_all(&in_the_way).unwrap();
        store_folder::create(folder.path(), &Identity::fresh("contoso", 0, *id).unwrap()).unwrap().close().await;
        fs::remove_dir(in_the_way).unwrap();
    }
    let mut lab = lab.started().await;
    for id in [3, 2, 1] {
        let leader = lab.leader().await;
        let writer = lab.node(leader).join().await.unwrap();
        put(lab.node(leader), writer, &format!("session/{id}"), 0).await.unwrap();
        let folder = lab.folders[&id].path();
        lab.until("the level is stored", || (store_folder::feature_level(folder) >= FILES_SINCE).then_some(())).await;
        assert!(!is_in_files(&lab, id), "it moves at a start");
        lab.stop(id).await;
        lab.restart(id).await;
        assert!(is_in_files(&lab, id));
    }
    for id in 1..=3 {
        lab.crash(id).await;
    }
    lab.restart_together(&[1, 2, 3]).await;
    for id in 1..=3 {
        let has_all = || (lab.node(id).replica().scan("session/").len() == 3).then_some(());
        lab.until("it has the records of all three", has_all).await;
    }
}
