//! The two facts about the other node's phone page that are in no record: who has a page open there, and whether it is
//! the page of 0.9.0.

use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_node::actor::peer_request::{PeerRequest, call};
use lyncpin_node::actor::peers::{EncodedReply, encode_reply};
use lyncpin_node::store::Member;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use crate::PhonePage;
use crate::deadline::NodeTime;

const TIMEOUT: Duration = Duration::from_secs(2);
const MEMBERS_EVERY: Duration = Duration::from_millis(250);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Request {
    /// Answered with whether this person has a page open.
    IsOpen { user: String },
    /// Only 0.9.0 answers it. If that release gets [`PeerError::NotSupported`], it serves its pages by itself.
    Changes { may_wait: bool },
}

/// The member of the answer to [`Request::Changes`] that is read.
#[derive(Deserialize)]
struct Changes {
    time: NodeTime,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum PeerError {
    /// There is no other node, its phone page is off, or its version lacks the request.
    NotSupported,
    /// The node has not answered, or cannot answer yet.
    NotNow,
}

/// Answers a request of the other node. `page`: `None` if the phone page is off.
pub fn answer(page: Option<&PhonePage>, request: &RawValue) -> EncodedReply {
    encode_reply(&match (page, serde_json::from_str(request.get())) {
        (Some(page), Ok(Request::IsOpen { user })) => Ok(page.pages.is_open(&user)),
        _ => Err(PeerError::NotSupported),
    })
}

impl PhonePage {
    fn other_node(&self) -> Option<Member> {
        let records = &self.node.records;
        records.store().members().into_iter().find(|member| member.incarnation != records.incarnation())
    }

    async fn request<T: DeserializeOwned>(&self, request: &Request) -> Result<T, PeerError> {
        let (pair, other) = self.node.peers.as_deref().zip(self.other_node()).ok_or(PeerError::NotSupported)?;
        let request = PeerRequest::PhonePage(to_raw_value(request).map_err(|_| PeerError::NotNow)?);
        call(pair, &other.node, &request, &[], TIMEOUT).await.unwrap_or(Err(PeerError::NotNow))
    }

    /// A page counts as open if the other node cannot tell.
    pub(super) async fn is_open_anywhere(&self, user: &str) -> bool {
        if self.pages.is_open(user) || self.former_clock.lock().is_some() {
            return true;
        }
        !matches!(
            self.request(&Request::IsOpen { user: user.to_owned() }).await,
            Ok(false) | Err(PeerError::NotSupported)
        )
    }

    pub(super) async fn has_other_page(&self) -> bool {
        self.request::<bool>(&Request::IsOpen { user: String::new() }).await != Err(PeerError::NotSupported)
    }

    /// Keeps [`PhonePage::former_clock`] current.
    pub(super) async fn follow_other_node(&self) -> ! {
        let mut known = None;
        loop {
            let other = self.other_node();
            if other != known {
                let reply = self.request::<Changes>(&Request::Changes { may_wait: false }).await;
                if !matches!(reply, Err(PeerError::NotNow)) {
                    known = other;
                }
                *self.former_clock.lock() = reply.ok().map(|changes| changes.time.clock);
            }
            polls::pause(MEMBERS_EVERY).await;
        }
    }
}
