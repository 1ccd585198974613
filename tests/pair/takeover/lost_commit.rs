//! A session whose commit is lost with the leader, or gets no answer from slow disks.

use std::future::pending;
use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::session::input::Retire;
use lyncpin_http::feature::session_config::session_config;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser};
use lyncpin_node::actor::flow;
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::session::start;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{
    Command, CommitError, FencedStore, Member, MemoryStore, Pending, Record, Records, Reply, Watch,
};
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::supervision::dynamic::{DynamicSupervisor, Executor};
use lyncpin_protocol::id::SessionId;
use parking_lot::Mutex;

use crate::support::pair::{account, run, until};

/// A store that can fail to apply the next command.
#[derive(Default)]
struct FailingStore {
    memory: MemoryStore,
    next_error: Mutex<Option<CommitError>>,
}

impl FencedStore for FailingStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        if let Some(error) = self.next_error.lock().take() {
            return Pending::ready(Err(error));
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

/// A node with one session. Its supervisor does not run yet.
struct Site {
    store: Arc<FailingStore>,
    node: Arc<Node>,
    supervisor: DynamicSupervisor<SessionId>,
    user: RccUser,
    _front_end: FrontEnd,
}

impl Site {
    async fn start() -> Self {
        let store = Arc::new(FailingStore::default());
        let records = Records::join(store.clone(), "node1").await.unwrap();
        let account = account(0);
        let users = UserIndex::new([Appearance::new(account.user.as_str(), account.line.as_str(), "5101")]).unwrap();
        let config = Arc::new(session_config(&Config::default(), Arc::new(users), Default::default(), 5060));
        let links = Links::new([("cm1".to_owned(), None)]).unwrap();
        let node = Arc::new(Node::new(config, Clock::start(), records, links, Arc::new(|_| Box::pin(pending()))));
        let supervisor = start::install_supervisor(&node, vec![Executor::Local]);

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
        Self { store, node, supervisor, user, _front_end: front_end }
    }
}

/// Every drain changes the leader. A session that restarted for it would lose that commit's events.
#[test]
fn a_session_repeats_a_commit_that_was_lost_with_the_leader() {
    run(async {
        let site = Site::start().await;
        *site.store.next_error.lock() = Some(CommitError::Lost);
        site.user.refresh().await.unwrap();
        assert!(site.store.next_error.lock().is_none(), "a refresh needs a commit");
        assert_eq!(site.node.counters.value("session", "not_committed"), 0);
    });
}

#[test]
fn a_session_starts_again_without_a_request_even_if_its_supervisor_is_slow() {
    run(async {
        let site = Site::start().await;
        site.user.refresh().await.unwrap();
        *site.store.next_error.lock() = Some(CommitError::TimedOut);
        site.node.routes.notify_all(&SessionNotice::End(Retire::Superseded));
        until("it has stopped", || site.node.counters.value("session", "not_committed") == 1).await;

        let (_keeps_running, stop) = StopSignal::new();
        actix::spawn(site.supervisor.clone().run(stop));
        until("it runs again", || site.node.routes.sessions_count() == 1).await;
    });
}
