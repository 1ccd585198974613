//! Which node runs the clients: the home node, which is the one that has run longest. So each person has one session.
//! The other node copies the views of its open pages from there, and sends their commands there.
//!
//! ```text
//!            this node is the oldest, or the oldest has no phone page that others can use
//!  Unknown ──────────────────────────────────────────────────────────────────────────▶ Here
//!     │                                                                                 ▲
//!     └──── the oldest has answered ────▶ At(node) ──── that node was fenced ───────────┘
//! ```

use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_node::actor::peer_request::{PeerRequest, call};
use lyncpin_node::actor::peers::{EncodedReply, encode_reply};
use lyncpin_node::store::{Incarnation, job};
use lyncpin_protocol::id::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use tokio::sync::watch;
use tracing::info;

use super::shared_phone;
use crate::PhonePage;
use crate::commands::{CommandRequest, NodeTime};
use crate::mirror::Cursor;

/// Interval between two checks of the members.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// If the home node has not answered for this long, this node does not serve its pages.
const SILENT_AFTER_MS: u64 = 1_500;
/// A longer interval between two checks means that the process was frozen.
const FROZEN_AFTER_MS: u64 = 1_000;
/// The requests that arrived during a freeze are read within this time after it.
const BACKLOG_READ_MS: u64 = 2_000;

/// See the diagram above.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Location {
    #[default]
    Unknown,
    Here,
    At(String),
}

pub(super) struct ClientOwner {
    pub location: watch::Sender<Location>,
    /// Names this node's clock.
    pub clock: u32,
    times: Mutex<Times>,
}

#[derive(Debug, Default)]
struct Times {
    /// The time in the last answer of the home node, and when it was received.
    of_home: Option<(NodeTime, Timestamp)>,
    checked: Option<Timestamp>,
    /// Start and end of the last freeze.
    frozen: Option<(Timestamp, Timestamp)>,
}

impl Times {
    fn check(&mut self, now: Timestamp) {
        if let Some(last) = self.checked.replace(now).filter(|last| now.ms_from(*last) > FROZEN_AFTER_MS) {
            self.frozen = Some((last, now));
        }
    }

    fn earliest_arrival(&mut self, now: Timestamp) -> Timestamp {
        self.check(now);
        self.frozen.filter(|(_, end)| now.ms_from(*end) < BACKLOG_READ_MS).map_or(now, |(start, _)| start)
    }
}

impl ClientOwner {
    pub fn new() -> Self {
        // Err: the kernel provides no random numbers. Then no person can sign in either.
        Self {
            location: watch::Sender::default(),
            clock: getrandom::u32().unwrap_or_default(),
            times: Mutex::default(),
        }
    }

    fn times(&self) -> MutexGuard<'_, Times> {
        self.times.lock()
    }

    pub fn is_here(&self) -> bool {
        *self.location.borrow() == Location::Here
    }

    /// Waits until the clients run on this node, or until they do not.
    pub async fn until_here(&self, is_here: bool) {
        // Err: never, `self` has the sender.
        let _ = self.location.subscribe().wait_for(|location| (*location == Location::Here) == is_here).await;
    }

    fn set_location(&self, location: Location) {
        self.location.send_if_modified(|current| std::mem::replace(current, location.clone()) != location);
    }

    pub fn answered(&self, node: &str, time: NodeTime, now: Timestamp) {
        self.times().of_home = Some((time, now));
        self.set_location(Location::At(node.to_owned()));
    }

    /// The earliest time at which a request that is read now may have arrived.
    pub fn earliest_arrival(&self, now: Timestamp) -> Timestamp {
        self.times().earliest_arrival(now)
    }
}

impl PhonePage {
    /// A recent time of the home node, never a future one. `None`: no command can be carried out through this node.
    pub(super) fn home_time(&self) -> Option<NodeTime> {
        let now = self.node.clock.now();
        match (self.node.may_act(), self.home.is_here()) {
            (false, _) => None,
            (true, true) => Some(NodeTime { clock: self.home.clock, at: now }),
            (true, false) => {
                let (time, received) = self.home.times().of_home?;
                (now.ms_from(received) < SILENT_AFTER_MS).then_some(time)
            }
        }
    }

    /// `None`: this node is the oldest.
    fn older_node(&self) -> Option<(Incarnation, String)> {
        let oldest = job::worker(&self.node.records)?;
        (oldest.incarnation < self.node.records.incarnation()).then(|| (oldest.incarnation, oldest.node.to_string()))
    }

    /// Keeps [`ClientOwner::place`] up to date, and the views while the clients run on another node.
    pub(super) async fn follow_home(&self) -> ! {
        loop {
            let older = self.older_node();
            let serving = async {
                if let Some((_, node)) = &older {
                    self.home.set_location(Location::Unknown);
                    self.mirror(node).await;
                    info!(node, "this node runs its own phone page: the other one has none");
                }
                self.home.set_location(Location::Here);
                std::future::pending::<()>().await;
            };
            let changed = async {
                while self.older_node() == older {
                    self.home.times().check(self.node.clock.now());
                    // A takeover ends this wait, so the clients sign in before the links are busy with idle phones.
                    self.node.routes.until(CHECK_EVERY, || self.older_node() != older).await;
                }
            };
            tokio::select! {
                () = serving => {}
                () = changed => {}
            }
        }
    }
}

// Requests of the other node to the home node. They use the authenticated link between the voters.

const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// A command is answered by its deadline.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(12);

/// A query or a command for the clients on the home node.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    /// Answered with [`super::mirror::Changes`].
    Changes { since: Option<Cursor>, may_wait: bool },
    /// Answered with a view for each user, in the same order.
    Views { users: Vec<String> },
    /// Answered with a `Result<Done, PhoneCommandError>`.
    #[serde(rename = "order")]
    Command {
        user: String,
        #[serde(rename = "order")]
        request: CommandRequest,
        /// Always true. Without it, 0.9.0 answers without the codes of its errors.
        knows_codes: bool,
    },
    /// Answered with whether the phone of this entry is free now.
    TakeForLync { phone: Appearance },
}

/// Why a request to the other node has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum PeerError {
    /// Definite: the node's phone page is off, or its version lacks the request.
    NotSupported,
    /// Definite: the node is not the home node, or has no quorum.
    NotNow,
    /// Unresolved.
    Unanswered,
}

fn encoded<T: Serialize>(reply: Result<T, PeerError>) -> EncodedReply {
    encode_reply(&reply)
}

/// Answers a request of the other node. `phones`: `None` if the phone page is off.
pub async fn answer(phones: Option<Arc<PhonePage>>, request: Box<RawValue>) -> EncodedReply {
    let (Some(phones), Ok(request)) = (phones, serde_json::from_str::<Request>(request.get())) else {
        return encoded::<()>(Err(PeerError::NotSupported));
    };
    // In a task of its own: a command must not stop half-way, and no client may run on the threads of the consensus.
    let answering = phones.runtime.clone().spawn(async move {
        if !phones.home.is_here() {
            return encoded::<()>(Err(PeerError::NotNow));
        }
        match request {
            Request::Changes { since, may_wait } => encoded(phones.changes(since, may_wait).await),
            Request::Views { users } => encoded(Ok(phones.views(&users))),
            Request::TakeForLync { phone } => encoded(Ok(shared_phone::take_for_lync(&phones, phone).await)),
            Request::Command { user, request: command_request, .. } => {
                encoded(Ok(phones.submit_here(&user, command_request).await))
            }
        }
    });
    answering.await?
}

impl PhonePage {
    pub(super) async fn send_request<T: DeserializeOwned>(&self, node: &str, request: Request) -> Result<T, PeerError> {
        let pair = self.node.pair.as_ref().ok_or(PeerError::NotSupported)?;
        let time_max = match request {
            Request::Command { .. } | Request::TakeForLync { .. } => COMMAND_TIMEOUT,
            Request::Changes { .. } | Request::Views { .. } => READ_TIMEOUT,
        };
        let request = PeerRequest::PhonePage(to_raw_value(&request).map_err(|_| PeerError::NotNow)?);
        call(pair, node, &request, &[], time_max).await.unwrap_or(Err(PeerError::Unanswered))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_that_is_read_after_a_freeze_may_be_as_old_as_the_freeze() {
        let mut times = Times::default();
        times.check(Timestamp(1_000));
        assert_eq!(times.earliest_arrival(Timestamp(1_100)), Timestamp(1_100));
        assert_eq!(times.earliest_arrival(Timestamp(40_000)), Timestamp(1_100), "read before the next check");
        for (now, earliest) in [(40_900, 1_100), (41_800, 1_100), (42_000, 42_000)] {
            assert_eq!(times.earliest_arrival(Timestamp(now)), Timestamp(earliest));
        }
    }

    /// The forms of 0.9.0, which runs beside this version during an upgrade.
    #[test]
    fn each_request_keeps_its_bytes_in_both_directions() {
        for released in [
            r#"{"changes":{"since":{"clock":1,"count":2},"may_wait":true}}"#,
            r#"{"views":{"users":["sip:a@b"]}}"#,
            r#"{"order":{"user":"sip:a@b","order":{"action":"Poll","id":"x","deadline":{"clock":1,"at":2}},"knows_codes":true}}"#,
            r#"{"take_for_lync":{"phone":{"sip":"sip:a@b","line":"1","device":"1","partition":null,"licensed":true}}}"#,
        ] {
            let request: Request = serde_json::from_str(released).unwrap();
            assert_eq!(serde_json::to_string(&request).unwrap(), released);
        }
    }
}
