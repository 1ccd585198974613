//! A drain changes the leader, which can lose a commit. A session that restarted for it would lose that commit's events.

use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_config::Config;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_http::feature::session_config::session_config;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions};
use lyncpin_node::actor::flow;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::session::start;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{
    Command, CommitError, FencedStore, Member, MemoryStore, Pending, Record, Records, Reply, Watch,
};
use lyncpin_node::supervision::dynamic::Executor;

use crate::support::pair::{account, run, until};

/// A store whose leader can be lost before it has applied the next command.
#[derive(Default)]
struct ChangingLeader {
    memory: MemoryStore,
    loses_next: AtomicBool,
}

impl FencedStore for ChangingLeader {
    fn propose(&self, command: Command) -> Pending<Reply> {
        if self.loses_next.swap(false, Ordering::Relaxed) {
            return Pending::ready(Err(CommitError::Lost));
        }
        self.memory.propose(command)
    }
    fn catch_up(&self) -> Pending<()> {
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

#[test]
fn a_session_repeats_a_commit_that_was_lost_with_the_leader() {
    run(async {
        let store = Arc::new(ChangingLeader::default());
        let records = Records::join(store.clone(), "node1").await.unwrap();
        let account = account(0);
        let users = UserIndex::new([Appearance::new(account.user.as_str(), account.line.as_str(), "5101")]).unwrap();
        let config = Arc::new(session_config(&Config::default(), Arc::new(users), Default::default(), 5060));
        let links = Links::new([("cm1".to_owned(), None)]).unwrap();
        let node = Arc::new(Node::new(config, Clock::start(), records, links, Arc::new(|_| Box::pin(pending()))));
        start::install_supervisor(&node, vec![Executor::Local]);

        let address = ([127, 0, 0, 1], 5060).into();
        let (near, far) = tokio::io::duplex(65_536);
        actix::spawn(flow::accept(node.clone(), near.into(), address, false));
        let front_end = FrontEnd::new(FrontEndOptions::listening(address));
        front_end.attach(far).unwrap();
        let user = front_end.user(account);
        // Without a phone system, a sign-in gets only as far as its dialog.
        tokio::select! {
            _ = user.sign_in() => {}
            () = until("the dialog exists", || user.remote_tag().is_some()) => {}
        }

        store.loses_next.store(true, Ordering::Relaxed);
        user.refresh().await.unwrap();
        assert!(!store.loses_next.load(Ordering::Relaxed), "a refresh needs a commit");
        assert_eq!(node.counters.value("session", "not_committed"), 0);
    });
}
