//! Whether a node follows the phones of some sessions, so that it could show their calls at once.
//!
//! A [`switchover`](super::switchover) asks its successor. No state outlasts a request, so each can be repeated.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_core::failover::server_choice::{LinkHealth, Requester};
use lyncpin_core::session::Session;
use lyncpin_protocol::id::SessionId;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::summaries::Outline;
use crate::actor::messages::{PhoneState, Prepare, Release};
use crate::actor::node::links::LinkEntry;
use crate::actor::node::{Node, phone_links};
use crate::actor::peer_request::{PeerRequest, RequestError};
use crate::actor::record;
use crate::store::part_of;

/// An answer waits this long for the phone system.
const ANSWER_DELAY_MAX: Duration = Duration::from_millis(500);

/// A request to the successor.
#[derive(Clone, Serialize, Deserialize)]
pub struct FollowRequest {
    pub follow: Vec<SessionId>,
    /// The successor must start no monitor, for example because the sessions have moved and do that themselves.
    #[serde(rename = "have_moved")]
    pub only_reports: bool,
    /// The links whose phone systems have no further monitor, so that their standby monitors must end.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub at_limit: Vec<String>,
}

impl FollowRequest {
    pub fn new(follow: Vec<SessionId>, only_reports: bool) -> Self {
        Self { follow, only_reports, at_limit: Vec::new() }
    }
}

/// The successor's answer.
#[derive(Serialize, Deserialize)]
pub(crate) struct Answer {
    /// In the order of the request. `None`: the node is draining or full.
    pub phones: Option<Vec<Following>>,
    /// The phones of its own users that it must follow first.
    pub unmonitored: usize,
    /// In a report: the sessions whose phones have calls.
    pub with_calls: Vec<SessionId>,
    /// The names of the node's steady links.
    pub steady_links: Vec<String>,
    /// The same for the links that it has given up.
    pub lost_links: Vec<String>,
}

/// The state of one session's phone at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Following {
    /// The phone has a monitor and a snapshot, or the session needs none.
    Followed,
    /// The phone system has not answered, or the link is down.
    Pending,
    /// Waiting does not help. Before a move, the cause may be the other node's monitor.
    Refused,
}

/// The phone of a session, at the link that the session uses at this node.
pub(super) struct SessionPhone<'a> {
    link: &'a LinkEntry,
    device: String,
    /// The phone system has refused the session's own request, and was not merely busy.
    is_refused: bool,
}

impl<'a> SessionPhone<'a> {
    /// `Err`: there is no link to ask, and this is the state.
    pub fn find(node: &'a Node, session: &SessionId) -> Result<Self, Following> {
        // A session that has ended, cannot be read or has no monitor must not hold up a switchover.
        let Some(record) = node.records.store().read(&record::key(session)) else { return Err(Following::Followed) };
        let Ok(outline) = part_of::<Session, Outline>(&record) else { return Err(Following::Followed) };
        if !outline.needs_monitor() {
            return Err(Following::Followed);
        }

        let replacement = phone_links::replacement(node, &outline.appearance, &outline.link, Requester::Resumed);
        let Some(link) = replacement.or(node.links.by_name(&outline.link)) else { return Err(Following::Pending) };
        Ok(Self {
            link,
            device: node.session_config.load().device_id(&outline.appearance),
            is_refused: outline.monitor_refusal.is_some_and(|failure| !failure.means_busy()),
        })
    }

    /// Makes the link follow the phone. The channel closes when that has succeeded or failed. `None`: the link is down.
    pub fn prepare(&self, session: &SessionId) -> Option<mpsc::Receiver<!>> {
        if !self.link.is_up() {
            return None;
        }
        let (pending, settled) = mpsc::channel(1);
        // Ignores the mailbox's bound, because the switchover has its own.
        self.link.mail()?.prepare.do_send(Prepare { session: session.clone(), device: self.device.clone(), pending });
        Some(settled)
    }

    async fn state(&self) -> PhoneState {
        let mut states = self.link.phone_states(vec![self.device.as_str().into()]).await;
        states.pop().flatten().unwrap_or_default()
    }

    /// See [`Release`].
    pub async fn release(&self) -> Vec<SessionId> {
        let Some(table) = self.link.table() else { return Vec::new() };
        table.release.send(Release { device: self.device.clone() }).await.unwrap_or_default()
    }
}

pub(super) async fn send_request(
    node: &Arc<Node>,
    successor: &str,
    request: &FollowRequest,
) -> Result<Answer, RequestError> {
    node.call_with_lease(successor, &PeerRequest::Follow(request.clone()), &[]).await
}

pub(crate) async fn answer(node: &Node, request: FollowRequest) -> Answer {
    let FollowRequest { follow, only_reports, at_limit } = request;
    for link in at_limit.iter().filter_map(|name| node.links.by_name(name)) {
        super::standby::end(node, link);
    }
    let mut with_calls = Vec::new();
    let phones = if only_reports {
        let found = join_all(follow.iter().map(|session| look_up(node, session))).await;
        let mut states = Vec::new();
        for (session, (state, has_calls)) in follow.into_iter().zip(found) {
            states.push(state);
            if has_calls {
                with_calls.push(session);
            }
        }
        Some(states)
    } else if node.takes_no_more_users() {
        None
    } else {
        Some(prepare(node, &follow).await)
    };
    let links_in =
        |health| Vec::from_iter(node.links.iter().filter(|link| link.health() == health).map(|link| link.name.clone()));
    let (steady_links, lost_links) = (links_in(LinkHealth::Steady), links_in(LinkHealth::Lost));
    Answer { phones, unmonitored: node.links.unmonitored_phones(), with_calls, steady_links, lost_links }
}

/// The present state of a session's phone at this node, and whether it has calls.
pub(super) async fn look_up(node: &Node, session: &SessionId) -> (Following, bool) {
    let phone = match SessionPhone::find(node, session) {
        Ok(phone) => phone,
        Err(state) => return (state, false),
    };
    match phone.state().await {
        PhoneState { is_followed: true, has_calls, .. } => (Following::Followed, has_calls),
        _ if phone.is_refused => (Following::Refused, false),
        _ => (Following::Pending, false),
    }
}

/// A phone that a link was asked to follow for a session of the other node.
struct Preparation<'a> {
    phone: SessionPhone<'a>,
    settled: mpsc::Receiver<!>,
    reconnects: u64,
}

impl<'a> Preparation<'a> {
    fn begin(node: &'a Node, session: &SessionId) -> Result<Self, Following> {
        let phone = SessionPhone::find(node, session)?;
        let reconnects = phone.link.reconnects();
        let settled = phone.prepare(session).ok_or(Following::Pending)?;
        Ok(Self { phone, settled, reconnects })
    }

    async fn state(self) -> Following {
        let is_settled = self.settled.is_closed();
        if self.phone.state().await.is_followed {
            return Following::Followed;
        }
        // A lost link closes the channel, too.
        let was_interrupted = !self.phone.link.is_up() || self.phone.link.reconnects() != self.reconnects;
        if is_settled && !was_interrupted { Following::Refused } else { Following::Pending }
    }
}

async fn prepare(node: &Node, sessions: &[SessionId]) -> Vec<Following> {
    let mut preparations = Vec::from_iter(sessions.iter().map(|session| Preparation::begin(node, session)));
    // A link works in order. An earlier phone that is still pending may never be answered, and must not slow the others.
    let last = preparations.iter_mut().rev().find_map(|preparation| preparation.as_mut().ok());
    if let Some(last) = last {
        let _ = timeout(ANSWER_DELAY_MAX, last.settled.recv()).await;
    }

    let mut states = Vec::new();
    for preparation in preparations {
        states.push(async move {
            match preparation {
                Ok(preparation) => preparation.state().await,
                Err(state) => state,
            }
        });
    }
    join_all(states).await
}
