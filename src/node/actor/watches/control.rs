//! Reads and commands a user's phone from any node: it reads this node's copy of the watch's record, and sends each
//! request to the watch's owner.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_core::session::command::{Command, CommandId, CommandResult};
use lyncpin_core::session::control::Assignment;
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use crate::actor::messages::SessionNotice;
use crate::actor::node::Node;
use crate::actor::peer_request::{PeerRequest, call};
use crate::actor::{record, router};
use crate::store::{Record, part_of};

/// A watch answers a command at its deadline. This much later, the answer is no longer awaited.
const ANSWER_LATE_MS: u64 = 700;
/// Pause before a command is repeated, while its watch moves or its node has no lease.
const REPEAT_AFTER: Duration = Duration::from_millis(10);
/// Time for a watch to start, or for a loan to appear in this node's copy. Then the request is repeated.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
const LOAN_ATTEMPTS: usize = 4;

/// One user's entry of the user list, and the watch that it may control.
#[derive(Clone)]
pub struct ControlledPhone {
    node: Arc<Node>,
    pub appearance: Appearance,
}

/// Why a user controls no watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absent {
    /// Another user has claimed the phone.
    Taken,
    /// The watch has not begun, or is not controlled yet.
    Starting,
}

/// Unresolved: the watch may have received the command, and no answer has arrived. A copy may be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the node with the session did not answer")]
pub struct Unreached;

/// A request to the owner of a watch.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WatchRequest {
    Command {
        watch: SessionId,
        command: Command,
    },
    ReadSettings {
        watch: SessionId,
    },
    /// If the phone has no watch, the receiver begins one.
    Lend {
        phone: Appearance,
        until: Timestamp,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WatchReply {
    Answered(CommandResult),
    /// The watch may have received the request.
    Delivered,
    /// Definite: the watch does not run there now.
    NotHere,
}

impl ControlledPhone {
    pub fn new(node: Arc<Node>, appearance: Appearance) -> Self {
        Self { node, appearance }
    }

    /// The watch in this node's copy of the records, if it is controlled for this entry.
    pub fn session(&self) -> Result<Session, Absent> {
        let Appearance { sip, line, .. } = &self.appearance;
        if holder_of(&self.node, &self.appearance).is_some_and(|holder| !holder.eq_ignore_ascii_case(sip)) {
            return Err(Absent::Taken);
        }
        let claimed = self.record().filter(|record| record.claims.holder(&self.appearance.station_claim()).is_some());
        let session = claimed.and_then(|record| part_of::<Session, Session>(&record).ok());
        session.filter(|session| session.is_for(sip) && session.line == *line).ok_or(Absent::Starting)
    }

    fn record(&self) -> Option<Record> {
        watch_of(&self.node, &self.appearance)
    }

    /// Waits until `find` returns a value. It is called again after each change of the watch.
    pub async fn until<T>(&self, within: Duration, mut find: impl FnMut(&Session) -> Option<T>) -> Option<T> {
        let mut changes = self.node.records.follow(record::WATCHES);
        let finding = async {
            let mut seen = None;
            loop {
                let version = self.record().map(|record| record.version);
                if std::mem::replace(&mut seen, version) != version
                    && let Some(found) = self.session().ok().as_ref().and_then(&mut find)
                {
                    return Some(found);
                }
                changes.next().await?;
            }
        };
        timeout(within, finding).await.ok()?
    }

    /// Lets the user control the phone until this time, without a sign-in. A later call renews or shortens the loan. It
    /// has no effect while the user is signed in.
    pub async fn borrow(&self, until: Timestamp) -> Result<(), Absent> {
        let has_end = |session: &Session| Some(session.control.as_ref()?.lent_until.is_none_or(|end| end == until));
        for _ in 0..LOAN_ATTEMPTS {
            match self.session() {
                Ok(session) if has_end(&session) == Some(true) => return Ok(()),
                Err(absent) if absent == Absent::Taken || until <= self.node.clock.now() => return Err(absent),
                _ => {}
            }
            let request = WatchRequest::Lend { phone: self.appearance.clone(), until };
            if let Some(record) = self.record() {
                self.request_owner(&record, request, ATTEMPT_TIMEOUT).await;
            } else if answer(&self.node, request.clone()).await == WatchReply::NotHere {
                for other in self.node.peers.iter().flat_map(|peers| peers.other_data_nodes()) {
                    self.request(&other, request.clone(), ATTEMPT_TIMEOUT).await;
                }
            }
            // Another borrower may set another end at the same time.
            let lasts =
                |session: &Session| session.control.as_ref()?.lent_until.is_none_or(|end| end >= until).then_some(());
            if self.until(ATTEMPT_TIMEOUT, lasts).await.is_some() {
                return Ok(());
            }
        }
        Err(Absent::Starting)
    }

    /// Sends a command, and repeats it until the watch has answered, at whichever node it runs by then.
    pub async fn send(
        &self,
        id: CommandId,
        service: Service,
        deadline: Timestamp,
        server: Option<String>,
    ) -> Result<CommandResult, Unreached> {
        let (node, arrived) = (&self.node, self.node.clock.now());
        let Some(Record { key, .. }) = self.record() else { return Ok(CommandResult::Late) };
        let Some(watch) = record::id_of(&key) else { return Ok(CommandResult::Late) };
        let command = Command { id, user: self.appearance.sip.clone(), service, deadline, server };
        let mut unanswered = Ok(CommandResult::Late);
        // A later watch of this phone would not have the id.
        while let Some(record) = node.records.store().read(&key)
            && let left_ms @ 1.. = deadline.max(arrived).after_ms(ANSWER_LATE_MS).ms_from(node.clock.now())
            && !node.takeovers.outages.lock().has_expired(arrived)
        {
            let request = WatchRequest::Command { watch: watch.clone(), command: command.clone() };
            match self.request_owner(&record, request, Duration::from_millis(left_ms)).await {
                WatchReply::Answered(result) => return Ok(result),
                WatchReply::Delivered => unanswered = Err(Unreached),
                WatchReply::NotHere => {}
            }
            sleep(REPEAT_AFTER).await;
        }
        unanswered
    }

    /// Asks the watch to read the settings that can change at a phone without an event. The record shows the result.
    pub async fn read_settings(&self) {
        if let Some(record) = self.record()
            && let Some(watch) = record::id_of(&record.key)
        {
            self.request_owner(&record, WatchRequest::ReadSettings { watch }, ATTEMPT_TIMEOUT).await;
        }
    }

    async fn request_owner(&self, record: &Record, request: WatchRequest, within: Duration) -> WatchReply {
        if record.owner == self.node.records.incarnation() {
            return timeout(within, answer(&self.node, request)).await.unwrap_or(WatchReply::Delivered);
        }
        match self.node.records.node_of(record.owner) {
            Some(owner) => self.request(&owner, request, within).await,
            None => WatchReply::NotHere,
        }
    }

    /// A frozen node does not answer, so its fence ends the wait.
    async fn request(&self, to: &str, request: WatchRequest, within: Duration) -> WatchReply {
        let Some(peers) = self.node.peers.as_deref().filter(|peers| peers.may_act()) else {
            return WatchReply::NotHere;
        };
        let request = PeerRequest::Watch(Box::new(request));
        tokio::select! {
            biased;
            reply = call(peers, to, &request, &[], within) => reply.unwrap_or(WatchReply::Delivered),
            () = self.node.fenced(to) => WatchReply::Delivered,
        }
    }
}

/// The user who has claimed this phone, in Lync or through its watch.
pub fn holder_of(node: &Node, phone: &Appearance) -> Option<Arc<str>> {
    let claim = phone.station_claim();
    node.records.store().claimants(&claim).first()?.claims.holder(&claim).cloned()
}

/// See [`Session::is_registered`]. `None` also if the phone has no watch.
pub fn is_registered(node: &Node, phone: &Appearance) -> Option<bool> {
    part_of::<Session, Session>(&watch_of(node, phone)?).ok()?.is_registered()
}

fn watch_of(node: &Node, phone: &Appearance) -> Option<Record> {
    node.records.store().claimants(&phone.watch_claim()).into_iter().next()
}

/// Carries out a request of this node or of another one.
pub(in crate::actor) async fn answer(node: &Arc<Node>, request: WatchRequest) -> WatchReply {
    if !node.may_act() {
        return WatchReply::NotHere;
    }
    match request {
        WatchRequest::Command { watch, command } => {
            let (reply, mut answered) = mpsc::channel(1);
            let notice = SessionNotice::Command { command: Box::new(command), arrived: node.clock.now(), reply };
            match notify(node, &watch, notice).await {
                // None: the actor has exited, or has stopped for a switchover.
                WatchReply::Delivered => answered.recv().await.map_or(WatchReply::Delivered, WatchReply::Answered),
                other => other,
            }
        }
        WatchRequest::ReadSettings { watch } => notify(node, &watch, SessionNotice::ReadSettings).await,
        WatchRequest::Lend { phone, until } => {
            let watch = watch_of(node, &phone).and_then(|record| record::id_of(&record.key));
            let loan = Assignment::Lent(phone, until);
            match watch {
                Some(watch) => notify(node, &watch, SessionNotice::Assign(Box::new(loan))).await,
                None if node.takes_no_more_users() => WatchReply::NotHere,
                None => super::begin(node, loan).await.map_or(WatchReply::NotHere, |_| WatchReply::Delivered),
            }
        }
    }
}

/// An inherited watch starts for this notice, ahead of its turn.
async fn notify(node: &Arc<Node>, watch: &SessionId, notice: SessionNotice) -> WatchReply {
    let is_own = || node.records.owner_of(&record::key(watch)) == Some(node.records.incarnation());
    if is_own() && !node.routes.is_served(watch) {
        router::start(node, watch);
    }
    node.routes.until(ATTEMPT_TIMEOUT, || node.routes.session(watch).is_some() || !is_own()).await;
    let Some(actor) = node.routes.session(watch) else { return WatchReply::NotHere };
    actor.notify(notice);
    WatchReply::Delivered
}
