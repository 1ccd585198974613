//! Gives each of several separate servers the changes of forwarding and do-not-disturb that people make at the others.
//!
//! ```text
//! driver ─▶ store ─▶ OpenChange ─▶ the Copier of each link: write ─▶ wait for the server's disk ─▶ tick the link off
//! ```
//!
//! The latest change wins. A copy is not read back, because a difference may be a feature code whose call has not ended.
//! Writing it again is harmless, so a new connection or the other node begins from the record alone.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actix::prelude::*;
use futures_util::FutureExt;
use lyncpin_core::link::{InvokeId, LinkState};
use lyncpin_cti::SettingChange;
use lyncpin_protocol::csta::{Failure, Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};

use super::LinkActor;
use super::phones::Request;
use crate::actor::node::Node;
use crate::actor::node::links::LinkEntry;
use crate::runtime::spawn_local;
use crate::store::setting_changes::{self, OpenChange, PREFIX};
use crate::store::site::EditError;
use crate::store::{CommitError, CommitRefused, job};

/// Asterisk commits its database once a second (`db_sync_thread` in `main/db.c`). A crash loses what is newer.
const DURABLE_AFTER_MS: u64 = 2_000;
/// One node copies. The other one waits this long, and then assumes that the first cannot reach the server.
const OTHER_NODE_MS: u64 = 4_000;
const RETRY: Duration = Duration::from_millis(500);
/// Attempts to store a change while there is no quorum.
const ATTEMPTS_MAX: u32 = 60;
/// A request needs the lease only if it names a session.
const SESSION: &str = "setting-copies";

pub(super) type OnSettingChange = Box<dyn Fn(SettingChange) + Send>;

/// [`Copier`] → link: a service for the server. The reply is dropped if the server does not answer.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct CopierRequest {
    service: Service,
    copy: OpenCopy,
}

/// An open [`CopierRequest`].
pub(super) struct OpenCopy {
    pub extension: String,
    pub reply: oneshot::Sender<Outcome>,
}

impl Handler<CopierRequest> for LinkActor {
    type Result = ();

    fn handle(&mut self, CopierRequest { service, copy }: CopierRequest, ctx: &mut Self::Context) {
        // The invoke id that `send_request` gives next.
        self.copies.insert(InvokeId(self.last_invoke_id + 1), copy);
        let request = Request { service, session: Some(SessionId::new(SESSION)), request_id: None, receipt: None };
        self.send_request(request, None, self.config.request_timeout_ms, ctx);
        self.after_step(ctx);
    }
}

impl LinkActor {
    /// Stores the changes that people make at this link's server, if it shares nothing with the others.
    pub(super) fn attach_setting_changes(&mut self, node: &Node, entry: &LinkEntry) {
        let links = Vec::from_iter(node.links.of_system(&entry.system).map(|link| link.name.clone()));
        if links.len() < 2 || !self.config.has_whole_calls() {
            return;
        }
        let (records, clock) = (node.records.clone(), node.clock);
        let (system, origin) = (entry.system.clone(), entry.name.clone());
        self.on_setting_change = Box::new(move |change| {
            let (system, origin, lacking) = (system.clone(), origin.clone(), links.clone());
            let (records, open) = (records.clone(), OpenChange { system, change, at: clock.now(), origin, lacking });
            spawn_local(async move {
                for _ in 0..ATTEMPTS_MAX {
                    match open.store(&records, clock.now()).await {
                        // Err: the store has logged why it cannot save.
                        Ok(()) => return records.store().save().await.unwrap_or_default(),
                        Err(EditError::Store(CommitRefused::Failed(error)))
                            if !matches!(error, CommitError::Closed) =>
                        {
                            sleep(RETRY).await;
                        }
                        Err(_) => break,
                    }
                }
                tracing::warn!(link = %open.origin, "a change of forwarding or do not disturb stays at this server alone");
            });
        });
    }
}

/// Copies the open changes to the link's server whenever the link is up. Runs until it is dropped.
pub(super) async fn run(
    node: &Node,
    entry: &LinkEntry,
    link: Recipient<CopierRequest>,
    mut state: watch::Receiver<LinkState>,
) -> ! {
    while entry.is_separate_server() && state.wait_for(|state| *state == LinkState::Up).await.is_ok() {
        let copier = Copier { node, entry, link: &link, up_since: node.clock.now(), given: BTreeMap::new() };
        tokio::select! {
            biased;
            changed = state.changed() => if changed.is_err() { break },
            () = copier.run() => break,
        }
    }
    std::future::pending::<!>().await
}

/// The copies on one connection of a link.
struct Copier<'a> {
    node: &'a Node,
    entry: &'a LinkEntry,
    link: &'a Recipient<CopierRequest>,
    up_since: Timestamp,
    /// The settings that the server has received, but may not have on its disk yet. By the key of the record.
    given: BTreeMap<Arc<str>, Given>,
}

struct Given {
    open: OpenChange,
    /// Since when the server has the change. `None`: it has not answered.
    since: Option<Timestamp>,
    /// This copier has written the setting, which may have overtaken a person's change at this server.
    is_written: bool,
}

impl Copier<'_> {
    /// Returns if there is no other server, or if the store is closed.
    async fn run(mut self) {
        let mut changes = self.node.records.follow(PREFIX);
        self.forget_removed_links().await;
        while self.node.links.system_of(self.entry).has_choice() {
            let mut open = setting_changes::all(&self.node.records);
            open.retain(|open| self.is_lacking(open));
            let changed = if open.is_empty() {
                self.given.clear();
                changes.next().await
            } else {
                // `None`: the server or the store has not answered. The next round tries again.
                if self.write(open).await.is_some() {
                    self.tick_off_durable().await;
                }
                let Ok(changed) = timeout(RETRY, changes.next()).await else { continue };
                changed
            };
            if changed.is_none() {
                return;
            }
            while changes.next().now_or_never().flatten().is_some() {}
        }
    }

    fn is_lacking(&self, open: &OpenChange) -> bool {
        open.system == self.entry.system && open.lacking.contains(&self.entry.name)
    }

    /// Otherwise a link that is added under a former name would get old changes.
    async fn forget_removed_links(&self) {
        let is_removed = |open: &OpenChange, name: &str| {
            let links = Vec::from_iter(self.node.links.of_system(&open.system));
            links.len() < 2 || links.iter().all(|link| link.name != name)
        };
        let mut open = setting_changes::all(&self.node.records);
        open.retain(|open| open.lacking.iter().any(|name| is_removed(open, name)));
        let keys = Vec::from_iter(open.iter().map(OpenChange::key));
        // Err: the next connection tries again.
        let _ = setting_changes::tick_off(&self.node.records, &keys, is_removed).await;
    }

    /// Writes the changes that the server has not received, in their order.
    async fn write(&mut self, mut all: Vec<OpenChange>) -> Option<()> {
        let Node { records, clock, .. } = self.node;
        let wait_ms = if job::is_worker(records) { None } else { Some(OTHER_NODE_MS) };
        all.retain(|open| {
            let given = self.given.get(&open.key());
            let is_due = wait_ms.is_none_or(|ms| open.at.max(self.up_since).after_ms(ms) <= clock.now());
            is_due && !given.is_some_and(|given| given.open.at == open.at && given.since.is_some())
        });
        if !all.is_empty() {
            records.store().catch_up().await.ok()?;
        }
        for listed in all {
            // The person or the other node may have been faster.
            let key = listed.key();
            let Ok(Some(stored)) = records.load::<OpenChange>(&key) else { continue };
            let open = stored.value;
            if open.at != listed.at || !self.is_lacking(&open) {
                continue;
            }
            let has_it = open.origin == self.entry.name
                && self.up_since <= open.at
                && !self.given.get(&key).is_some_and(|given| given.is_written);
            if !has_it {
                self.given.insert(key.clone(), Given { open: open.clone(), since: None, is_written: true });
                if let Outcome::Failed(failure) = self.request(open.change.service.clone(), &open).await? {
                    let link = &self.entry.name;
                    tracing::warn!(%link, %failure, "a server refuses a change of forwarding or do not disturb");
                }
            }
            self.given.insert(key, Given { open, since: Some(clock.now()), is_written: !has_it });
        }
        Some(())
    }

    /// A server that still answers on this connection has the older changes on its disk.
    async fn tick_off_durable(&mut self) -> Option<()> {
        let now = self.node.clock.now();
        let is_durable = |given: &Given| given.since.is_some_and(|since| since.after_ms(DURABLE_AFTER_MS) <= now);
        let keys = Vec::from_iter(self.given.iter().filter(|(_, given)| is_durable(given)).map(|(key, _)| key.clone()));
        let any = &self.given.get(keys.first()?)?.open;
        // Any query would do that the driver cannot answer itself.
        self.request(Service::GetMessageWaitingIndicator { device: any.change.device().to_owned() }, any).await?;

        let is_done = |stored: &OpenChange, link: &str| {
            link == self.entry.name && self.given.get(&stored.key()).is_some_and(|given| given.open.at == stored.at)
        };
        setting_changes::tick_off(&self.node.records, &keys, is_done).await.ok()?;
        self.given.retain(|_, given| !is_durable(given));
        Some(())
    }

    /// `None`: the server has not answered, or it stops gracefully and refuses everything.
    async fn request(&self, service: Service, open: &OpenChange) -> Option<Outcome> {
        let (reply, outcome) = oneshot::channel();
        let copy = OpenCopy { extension: open.change.extension.clone(), reply };
        self.link.try_send(CopierRequest { service, copy }).ok()?;
        outcome.await.ok().filter(|outcome| *outcome != Outcome::Failed(Failure::resource_out_of_service()))
    }
}
