//! Changes of many callers share entries of the log.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use lyncpin_cluster::replica::Proposed;
use lyncpin_cluster::{Change, Claims, Command, FencedStore, Incarnation, Refusal, Reply};

use crate::lab::{Lab, PATIENCE, put};

const CALLERS: usize = 50;

/// As many callers as [`CALLERS`] change a record each, at the same time. Before that, node 2 has taken one of the
/// records, unnoticed by the callers. Returns the number of entries in the log.
async fn change_at_once(lab: &Lab, own: Incarnation, other: Incarnation) -> usize {
    let (leader, taken) = (lab.node(1), CALLERS / 2);
    let keys: Vec<String> = (0..CALLERS).map(|n| format!("session/{own}.{n}")).collect();
    let mut versions = Vec::new();
    for key in &keys {
        versions.push(put(leader, own, key, 0).await.unwrap());
    }
    let take = Change::Take { writer: other, key: keys[taken].as_str().into(), expected: versions[taken] };
    let reply = lab.node(2).replica().propose(Command::Batch { changes: vec![take] }).await;
    assert!(matches!(reply, Ok(Reply::Applied { .. })), "{reply:?}");
    let changes = keys.iter().zip(versions).map(|(key, expected)| {
        let (key, claims, body) = (key.as_str().into(), Claims::default(), vec![8; 300].into());
        Command::Batch { changes: vec![Change::Put { writer: own, key, expected, claims, body }] }
    });
    let proposed = join_all(changes.map(|command| leader.replica().propose_here(command))).await;
    let mut entries = BTreeSet::new();
    for (n, proposed) in proposed.into_iter().enumerate() {
        let Proposed::Reply { reply, index } = proposed else { panic!("{proposed:?}") };
        entries.insert(index);
        let found = leader.replica().read(&keys[n]).unwrap();
        let expected = match n == taken {
            true => Reply::Refused { change: 0, refusal: Refusal::NotOwner { owner: other } },
            false => Reply::Applied { versions: vec![found.version] },
        };
        assert_eq!((reply, found.body[0]), (expected, if n == taken { 7 } else { 8 }), "{}", keys[n]);
    }
    entries.len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_share_entries_and_each_gets_its_own_reply() {
    let mut lab = Lab::prepared();
    // Node 1 leads until the end, however busy the machine is.
    lab.timers.election_max_ms = 2 * PATIENCE.as_millis() as u64;
    let lab = lab.started().await;
    lab.lead(1).await;
    let other = lab.node(2).join().await.unwrap();
    let own = lab.node(1).join().await.unwrap();
    let entries = change_at_once(&lab, own, other).await;
    assert!(entries < CALLERS, "{entries} entries");
    for id in 1..=3 {
        lab.node(id).replica().catch_up().await.unwrap();
        assert_eq!(lab.node(id).replica().scan(""), lab.node(1).replica().scan(""), "node {id}");
    }
}
