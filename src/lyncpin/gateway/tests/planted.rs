//! The task that takes over is supervised.

use lyncpin_node::actor::failover::takeover::planted::PANICS;
use lyncpin_node::store::{Change, Claims, Command, Reply};
use tokio::time::sleep;

use super::*;

/// Adds a node that owns a record, then fences it. True: the gateway has started to take over.
async fn takes_over(gateway: &Gateway) -> bool {
    let node = gateway.node();
    let store = node.records.store();
    let Ok(Reply::Joined { incarnation, .. }) = store.propose(Command::Join { node: "node9".into() }).await else {
        return false;
    };
    let key = format!("session/{incarnation}").into();
    let claims = Claims::default();
    let put = Change::Put { writer: incarnation, key, expected: 0, claims, body: vec![].into() };
    // Refused if the node has already been fenced: the cluster has no such voter.
    drop(store.propose(Command::Batch { changes: vec![put] }).await);
    drop(store.propose(Command::Fence { incarnation, successor: node.records.incarnation() }).await);
    sleep(Duration::from_millis(50)).await;
    node.counters.snapshot().iter().any(|(name, how, _)| (*name, *how) == ("takeover", "begun"))
}

#[test]
fn a_node_whose_takeover_task_has_panicked_still_takes_over() {
    PANICS.set(3);
    block_on(async {
        let (gateway, _folder) = start().await;
        let taking_over = async { while !takes_over(&gateway).await {} };
        timeout(TIMEOUT, taking_over).await.expect("it takes over");
        assert_eq!(PANICS.get(), 0);
        gateway.stop().await;
    });
}

#[test]
fn a_node_whose_takeover_task_panics_repeatedly_ends() {
    PANICS.set(u32::MAX);
    block_on(async {
        let (mut gateway, _folder) = start().await;
        timeout(TIMEOUT, gateway.failed()).await.expect("its service manager is to start it again");
        gateway.stop().await;
    });
}
