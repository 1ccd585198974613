//! With slow disks, the successor's commit can end after its answer has timed out.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Handler};
use futures_util::future::BoxFuture;
use lyncpin_config::Config;
use lyncpin_http::feature::session_config::session_config;
use lyncpin_node::actor::failover::switchover::Switchover;
use lyncpin_node::actor::messages::{SessionNotice, StopForSwitchover, StopOutcome};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::node::session_handle::{Inbound, SessionMail};
use lyncpin_node::actor::record;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{Claims, Incarnation, MemoryStore, Peers, RecordBody, Records};
use lyncpin_protocol::id::SessionId;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::support::pair::run;

/// A successor whose answers all time out.
struct Late;

impl Peers for Late {
    fn own_name(&self) -> String {
        "node1".to_owned()
    }

    fn may_act(&self) -> bool {
        true
    }

    fn lease_remaining(&self) -> Duration {
        Duration::ZERO
    }

    fn other_data_nodes(&self) -> Vec<String> {
        vec!["node2".to_owned()]
    }

    fn send(&self, _: &str, _: Vec<u8>, _: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        Box::pin(ready(Err("no answer in time".to_owned())))
    }

    fn last_contact(&self, _: Incarnation) -> Option<Instant> {
        None
    }
}

/// A session that stops whenever it is asked to.
#[derive(Default, Serialize, Deserialize)]
struct Idle {
    version: u64,
}

impl RecordBody for Idle {
    const KIND: u8 = u8::MAX;
}

impl Actor for Idle {
    type Context = Context<Self>;
}

impl Handler<StopForSwitchover> for Idle {
    type Result = StopOutcome;

    fn handle(&mut self, _: StopForSwitchover, _: &mut Self::Context) -> StopOutcome {
        StopOutcome::At { version: self.version }
    }
}

impl Handler<Inbound> for Idle {
    type Result = ();

    fn handle(&mut self, _: Inbound, _: &mut Self::Context) {}
}

impl Handler<SessionNotice> for Idle {
    type Result = ();

    fn handle(&mut self, _: SessionNotice, _: &mut Self::Context) {}
}

#[test]
fn a_switchover_reads_the_owners_before_it_reports() {
    run(async {
        let store = Arc::new(MemoryStore::new());
        let records = Records::join(store.clone(), "node1").await.unwrap();
        let successor = Records::join(store, "node2").await.unwrap();
        let config = Arc::new(session_config(&Config::default(), Arc::default(), Default::default(), 5060));
        let links = Links::new([("cm1".to_owned(), None)]).unwrap();
        let alone = Node::new(config, Clock::start(), records, links, Arc::new(|_| Box::pin(pending())));
        let node = Arc::new(Node { peers: Some(Arc::new(Late)), ..alone });
        let mut offers = Vec::new();
        for id in ["1", "2", "3"].map(SessionId::new) {
            let version = node.records.commit(&record::key(&id), 0, Claims::default(), &Idle::default()).await.unwrap();
            let actor = Idle { version }.start();
            let (inbound, notices) = (actor.clone().recipient(), actor.clone().recipient());
            node.routes.enter_call(&id, SessionMail { inbound, notices, stop_for_switchover: actor.recipient() });
            offers.push((record::key(&id), version));
        }
        let mut switchover = Switchover::new(&node, "node2");
        assert!(!switchover.move_at_once(|| node.routes.ids(), &|| true).await);
        successor.take_all(offers.into_iter().take(2)).await.unwrap();
        let all = switchover.finish().await;
        assert_eq!((all.moved, all.stayed), (2, 1));
    });
}
