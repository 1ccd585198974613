//! The course of a rehearsal, which the real clients judge.
//!
//! A page that does not arrive at the standby may have been closed. It counts only if it returns with the address.

use std::collections::BTreeSet;
use std::time::Duration;

use lyncpin_admin::NotDone;
use lyncpin_admin::feature::peers::{PeerRequest, RehearsalStep, request_one};
use lyncpin_admin::server::open_pages::Page;
use lyncpin_proto::text::plural::counted;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::clients::{Clients, FrontEnd, Way, reach_front_ends};
use super::{Failure, Rehearsal, Roles};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// For the next page, and for an answer of Lync. Users may be without service meanwhile.
const PATIENCE: Duration = Duration::from_secs(6);
/// A page that has failed several times tries less often. No user waits meanwhile.
const RETURN_PATIENCE: Duration = Duration::from_secs(15);
/// A front end connects only for a request. If it has sent one in each of these seconds, it is expected at the standby.
const BUSY_SECONDS: usize = 3;

#[derive(Clone)]
pub(super) struct Passed {
    pub waited_ms: u64,
    /// At least one real client was served by the standby.
    pub has_served: bool,
    pub untested: Vec<String>,
}

impl Rehearsal {
    /// Carries out one step at this node. The answer is a `Result` of what the step returns.
    pub async fn answer(&self, step: RehearsalStep) -> Value {
        match step {
            RehearsalStep::ReachFrontEnds => json!(reach_front_ends(&self.way_in.node).await),
            RehearsalStep::ListClients => json!(Ok::<_, NotDone>(Clients::here(&self.way_in))),
            RehearsalStep::MoveUsers { is_return } => json!(self.move_users(is_return).await),
        }
    }

    /// `judged`: the node that fails the rehearsal if this step fails.
    async fn ask<T: DeserializeOwned>(&self, node: &str, step: RehearsalStep, judged: &str) -> Result<T, Failure> {
        let answer: Result<Result<T, NotDone>, NotDone> = if node == self.name {
            serde_json::from_value(self.answer(step).await).map_err(NotDone::failed)
        } else {
            request_one(&self.way_in.pair, node, &PeerRequest::Rehearsal(step)).await.map_err(NotDone::failed)
        };
        answer.flatten().map_err(|error| Failure::new(judged, error.to_string()))
    }

    async fn clients_at(&self, node: &str) -> Result<Clients, Failure> {
        self.ask(node, RehearsalStep::ListClients, node).await
    }

    pub(super) async fn conduct(&self, Roles { serving, standby }: &Roles) -> Result<Passed, Failure> {
        // The move of an address resets connections, so the way back needs new ones too.
        for node in [standby, serving] {
            self.ask::<()>(node, RehearsalStep::ReachFrontEnds, node).await?;
        }
        let has_address = self.way_in.address.is_some();
        let is_lync_busy = has_address && self.is_lync_busy_at(serving).await?;
        let before = self.clients_at(serving).await?;
        let mut missing = if has_address { before.pages.clone() } else { BTreeSet::new() };
        let there = self.serve_at_standby(serving, standby, &mut missing, is_lync_busy).await;
        let back = self.ask::<u64>(standby, RehearsalStep::MoveUsers { is_return: true }, serving).await;
        let ((there_ms, clients), back_ms) = (there?, back?);
        let mut closed = missing.clone();
        self.await_pages(serving, &mut closed, RETURN_PATIENCE).await;
        if let Some(Page { client, listener }) = missing.difference(&closed).next() {
            let pages = counted(missing.len() - closed.len(), "page");
            let cause = format!(
                "{pages} could not reach it, such as from {client} to {listener}; check its firewall and routes"
            );
            return Err(Failure { way: Some(Way::Page { port: listener.port() }), ..Failure::new(standby, cause) });
        }
        if let Some(Failure { node, cause, way: Some(way) }) = self.stored().blocked
            && has_address
            && self.ways.contains(&way)
            && !(if node == *standby { &clients } else { &before }).have_taken(way)
        {
            return Err(Failure::new(&node, format!("no client has tested the way that failed before, when {cause}")));
        }
        let has_served = !clients.pages.is_empty()
            || clients.is_reached_by_lync
            || clients.front_ends.iter().any(|one| one.status.is_some());
        Ok(Passed { waited_ms: there_ms.max(back_ms), has_served, untested: self.untested(&clients, closed.len()) })
    }

    async fn is_lync_busy_at(&self, node: &str) -> Result<bool, Failure> {
        let mut before = self.clients_at(node).await?.lync_requests;
        for _ in 0..BUSY_SECONDS {
            sleep(Duration::from_secs(1)).await;
            let now = self.clients_at(node).await?.lync_requests;
            if std::mem::replace(&mut before, now) == now {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Moves the users, and waits for their clients. Returns the longest wait in milliseconds.
    async fn serve_at_standby(
        &self,
        serving: &str,
        standby: &str,
        missing: &mut BTreeSet<Page>,
        is_lync_busy: bool,
    ) -> Result<(u64, Clients), Failure> {
        let requests = self.clients_at(standby).await?.lync_requests;
        let moving = self.ask::<u64>(serving, RehearsalStep::MoveUsers { is_return: false }, standby);
        let following = async { Ok(self.await_pages(standby, missing, PATIENCE).await) };
        let (moved_ms, followed) = tokio::try_join!(moving, following)?;
        let until = Instant::now() + PATIENCE;
        loop {
            let mut clients = self.clients_at(standby).await?;
            clients.is_reached_by_lync |= clients.lync_requests > requests;
            let unreached = (is_lync_busy && clients.lync_requests == requests).then(|| {
                let cause = "Lync was busy, but no request reached it; check its firewall and routes".to_owned();
                Failure { way: Some(Way::Lync), ..Failure::new(standby, cause) }
            });
            let unanswered = clients.front_ends.iter().find_map(failure_of).map(|cause| Failure::new(standby, cause));
            match unreached.or(unanswered) {
                None => return Ok((moved_ms.max(followed.as_millis() as u64), clients)),
                Some(failure) if Instant::now() > until => return Err(failure),
                Some(_) => sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Removes the pages that arrive at this node, while further ones do. Returns the time until the last one.
    async fn await_pages(&self, node: &str, missing: &mut BTreeSet<Page>, patience: Duration) -> Duration {
        let (started_at, mut waited) = (Instant::now(), Duration::ZERO);
        while !missing.is_empty() && started_at.elapsed() < waited + patience {
            sleep(POLL_INTERVAL).await;
            // Err: the node has failed, which the move reports.
            let pages = self.clients_at(node).await.unwrap_or_default().pages;
            if !missing.is_disjoint(&pages) {
                missing.retain(|page| !pages.contains(page));
                waited = started_at.elapsed();
            }
        }
        waited
    }

    fn untested(&self, clients: &Clients, closed_pages: usize) -> Vec<String> {
        let mut untested = Vec::new();
        if closed_pages > 0 {
            untested.push(format!("{} that arrived at neither node again", counted(closed_pages, "page")));
        } else if clients.pages.is_empty() {
            let reason = match self.way_in.address {
                Some(_) => "no page was open at the pair's address",
                None => "no balancer has led a page there",
            };
            untested.push(format!("the way from the office to the standby, because {reason}"));
        }
        for FrontEnd { address, .. } in clients.front_ends.iter().filter(|one| !one.is_asked) {
            untested.push(format!("events for {address}, because none of its sessions with keep-alives has moved"));
        }
        if clients.front_ends.is_empty() && self.ways.contains(&Way::Lync) {
            untested.push("the ways to and from Lync, because no client was signed in".to_owned());
        } else if !clients.front_ends.is_empty() && !clients.is_reached_by_lync {
            untested.push("the way from Lync to the standby, because no front end has sent a request there".to_owned());
        }
        untested
    }
}

/// 481 is the answer of a client that has just signed out.
fn failure_of(FrontEnd { address, is_asked, status }: &FrontEnd) -> Option<String> {
    match status {
        Some(200..300 | 481) => None,
        Some(status) => Some(format!("the front end {address} answers its events with {status}")),
        None => is_asked.then(|| format!("the front end {address} does not answer its events")),
    }
}
