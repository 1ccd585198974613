//! A new call, from its INVITE until its actor starts. Its next messages wait in the router, as after a sign-in.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::{record, router, tasks};
use lyncpin_node::runtime;
use lyncpin_node::store::resolve::Expected;
use lyncpin_node::store::{Claims, CommitRefused, try_catch_up};
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::Message;
use tokio::time::{sleep, timeout};
use tracing::{error, info};

use super::Trunk;
use super::load::Counted;
use super::machine::{Begun, Call, Context, Effect, key_of};

/// How long a new call waits for the store. Lync tries its next gateway after 10 s without an answer.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(3);
/// Pause between two attempts while there is no leader.
const COMMIT_RETRY_DELAY: Duration = Duration::from_millis(50);
/// How often, and at what interval, the record of a refused call is looked for.
const POLLS_MAX: usize = 120;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The result of a call's first step.
pub(super) struct Beginning {
    pub call: Box<Call>,
    pub effects: Vec<Effect>,
    /// The version of the call's first record. 0: that is being committed.
    pub version: u64,
    pub counted: Counted,
}

impl Trunk {
    pub(super) fn begin(self: &Arc<Self>, flow: FlowId, invite: Box<Message>) {
        if !self.lacks_replaced_dialog(&invite) {
            return self.begin_now(flow, invite);
        }
        let trunk = self.clone();
        tasks::spawn("dialog to be replaced", async move {
            try_catch_up(trunk.node.records.store().clone()).await;
            // In the meantime, a copy of the INVITE may have begun the call, or the node may have stopped serving.
            if trunk.call_of(&invite).is_some() || !trunk.is_serving() {
                trunk.receive(flow, invite);
            } else {
                trunk.begin_now(flow, invite);
            }
        });
    }

    fn begin_now(self: &Arc<Self>, flow: FlowId, invite: Box<Message>) {
        // None: its connection has closed while it was queued.
        let Some(peer) = self.connections.peer_of(flow).or_else(|| self.peer_of_held(&invite)) else { return };
        let Some(random) = runtime::random() else { return self.refuse(flow, &invite, 500, None) };
        let mark = key_of(&invite).map(|key| key.mark()).unwrap_or_default();
        let name = format!("{mark}{:08x}", random as u32);
        let (now, settings, other) = (self.node.clock.now(), self.settings(), self.replaced_by(&invite));
        let begun = catch_unwind(AssertUnwindSafe(|| {
            let context = Context { now, settings: &settings, peers: &self.load().peers, other: other.as_ref() };
            Call::begin(&name, &peer, flow, &invite, &context)
        }));
        match begun {
            Ok(Begun::Call { call, effects }) => {
                self.count("begun");
                self.load_mut().peers.began(now);
                let (id, counted) = (SessionId::of_call(&name), Counted::new(self, &call));
                self.node.call_routes.sign_ins(|first_commits| first_commits.begin(id.clone(), None));
                self.beginning
                    .lock()
                    .insert(id.clone(), Beginning { call: call.clone(), effects, version: 0, counted });
                tasks::spawn("first record of a call", self.clone().commit_and_start(id, call, flow, invite));
            }
            Ok(Begun::Refused(response)) => {
                self.count("refused");
                self.respond(&peer, flow, &response);
            }
            Err(_) => {
                error!(
                    call = name,
                    "a new call has caused a panic and is refused; please report this with the lines above"
                );
                self.refuse(flow, &invite, 500, None);
            }
        }
    }

    /// Searches the calls whose id has this prefix, and whose actor has not started.
    pub(super) fn beginning_call(&self, prefix: &SessionId, is_meant: impl Fn(&Call) -> bool) -> Option<SessionId> {
        let beginning = self.beginning.lock();
        let mut marked =
            beginning.range(prefix.clone()..).take_while(|(id, _)| id.as_str().starts_with(prefix.as_str()));
        marked.find(|(_, beginning)| is_meant(&beginning.call)).map(|(id, _)| id.clone())
    }

    async fn commit_and_start(self: Arc<Self>, id: SessionId, call: Box<Call>, flow: FlowId, invite: Box<Message>) {
        let key = record::key(&id);
        let version = timeout(COMMIT_TIMEOUT, self.commit_first(&key, &self.record_of(&call))).await.ok().flatten();
        match version {
            Some(version) => drop(self.beginning.lock().entry(id.clone()).and_modify(|call| call.version = version)),
            None => {
                info!(call = %id, "a new call does not begin: its record cannot be committed");
                drop(self.beginning.lock().remove(&id));
                self.mode_change.abandon(&id);
                if self.holds(flow, &invite) {
                    self.receive(flow, invite);
                } else {
                    self.refuse(flow, &invite, 503, None);
                }
                self.remove_late_record(&key).await;
            }
        }
        self.node.call_routes.sign_ins(|first_commits| first_commits.remove(&id));
        if version.is_some() {
            router::start(&self.node, &id);
        }
    }

    /// Another attempt is safe: only one of them can create the record.
    async fn commit_first(&self, key: &str, call: &Call) -> Option<u64> {
        let (records, may_act) = (&self.node.records, || self.node.may_act());
        loop {
            let result = records.commit(key, 0, Claims::default(), call).await;
            let version = match result {
                Ok(version) if may_act() => Some(version),
                _ => records.resolve::<Call>(key, &Expected::written(call), may_act).await,
            };
            if version.is_some() || !matches!(result, Err(CommitRefused::Failed(_))) {
                return version;
            }
            sleep(COMMIT_RETRY_DELAY).await;
        }
    }

    /// The store may still apply the first record of a refused call. A takeover would then continue the call.
    async fn remove_late_record(&self, key: &str) {
        let records = &self.node.records;
        for _ in 0..POLLS_MAX {
            if let Some(record) = records.store().read(key)
                && records.remove(key, record.version).await.is_ok()
            {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
