//! Requests between nodes, and how to send one. [`peers`](super::peers) answers them.
//!
//! A request is one line of JSON, followed by its payload, such as an unchanged SIP message. The reply is JSON.

use std::error::Error;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_core::failover::handover::Report;
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::de::{self, DeserializeOwned};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::failover::following::FollowRequest;
use super::watches::control::WatchRequest;
use crate::store::Peers;
use crate::transport::Withheld;

/// A request to another node. Unless stated otherwise, it is answered with a [`PeerReply`]. The fields have names, so
/// that a later version can add some.
#[derive(Serialize, Deserialize)]
pub enum PeerRequest {
    /// A message for a session of the receiver. It arrived on this flow of the sender.
    Message { flow: u64, peer: SocketAddr, secure: bool },
    /// A message from a session of the sender, to be sent over this flow of the receiver.
    Outgoing { flow: u64 },
    /// A message for a front end that the sender cannot reach. The receiver may have a flow to it.
    ToHop { host: String, port: u16, secure: bool },
    /// A sign-in that arrived on this flow of the sender, which accepts no more users or lacks their phone system.
    SignIn { flow: u64, peer: SocketAddr, secure: bool },
    /// A session has stopped at the sender. The receiver takes it over if its record has this version.
    Take { session: SessionId, version: u64 },
    /// Offers several sessions, each like `Take`.
    TakeAll { offers: Vec<Offer> },
    /// A session of the sender has signed in. The receiver ends an older session of the same endpoint.
    Supersede { endpoint: String, by: SessionId, began: Timestamp },
    /// This flow of the sender has closed. Messages from it were relayed to the receiver.
    Closed { flow: u64, is_broken: bool },
    /// Answered with a [`WatchReply`](super::watches::control::WatchReply). 0.9.0 rejects it.
    Watch(Box<WatchRequest>),
    #[serde(rename = "trunk")]
    Trunk(TrunkRequest),
    /// The phone systems that the sender reaches. Answered with the receiver's report.
    #[serde(rename = "reach")]
    Reachability(Report),
    /// Answered with the state of these sessions' phones. Its line is the bare question, without a variant's name.
    #[serde(skip)]
    Follow(FollowRequest),
    /// A request of the admin API, which defines its type and its reply.
    #[serde(rename = "admin")]
    Admin(Box<RawValue>),
    /// The same for the phone page.
    #[serde(rename = "phone_page")]
    PhonePage(Box<RawValue>),
}

/// A request about the calls of the trunk.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TrunkRequest {
    /// A message of a peer for a call of the receiver. It has arrived on this flow of the sender. Without `call`, the
    /// receiver finds the call by the message: a CANCEL.
    Received { call: Option<String>, flow: u64, peer: String },
    /// A new call that the sender does not accept, because it drains or has no quorum.
    Begins { flow: u64, peer: String },
    /// A message of a call at the sender, to be sent over this flow of the receiver.
    Sent { flow: u64 },
    /// A call has stopped at the sender. The receiver continues it if its record has this version.
    Take { call: String, version: u64 },
}

/// A session that has stopped, and the version of its record.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Offer {
    pub session: SessionId,
    pub version: u64,
}

/// The aliases are the spelling in replies about calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PeerReply {
    #[serde(alias = "taken")]
    Taken,
    /// The receiver does not own the session, or the flow has closed.
    #[serde(alias = "not_mine")]
    NotMine,
    /// The receiver is draining, full, or without a quorum.
    #[serde(alias = "not_now")]
    NotNow,
}

/// Why a request has no reply.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// Definite: nothing was sent.
    #[error("this node is alone")]
    NoPeers,
    /// Definite: nothing was sent.
    #[error(transparent)]
    Withheld(#[from] Withheld),
    /// Definite: nothing was sent.
    #[error(transparent)]
    Encode(#[from] serde_json::Error),
    /// Unresolved: the link has failed, or the other node has reported an error.
    #[error(transparent)]
    Failed(Box<dyn Error + Send + Sync>),
    /// Unresolved: the other node may have acted on the request.
    #[error("the answer of {node} is not understood: {source}")]
    Malformed { node: String, source: serde_json::Error },
}

impl PeerRequest {
    pub fn encode(&self, payload: &[u8]) -> serde_json::Result<Vec<u8>> {
        let mut bytes = match self {
            Self::Follow(request) => serde_json::to_vec(request)?,
            _ => serde_json::to_vec(self)?,
        };
        bytes.push(b'\n');
        bytes.extend_from_slice(payload);
        Ok(bytes)
    }

    /// Returns the request and its payload, which may be empty.
    pub fn decode(bytes: &[u8]) -> serde_json::Result<(Self, Bytes)> {
        let Some(end) = memchr::memchr(b'\n', bytes) else {
            return Err(de::Error::custom("a peer message without its JSON line"));
        };
        let line = &bytes[..end];
        // With `serde(untagged)`, each relayed message would be buffered and parsed twice.
        let request = serde_json::from_slice(line)
            .or_else(|error| serde_json::from_slice(line).map(Self::Follow).map_err(|_| error))?;
        Ok((request, Bytes::copy_from_slice(&bytes[end + 1..])))
    }
}

/// Sends a request to the node `to`, and returns its reply. Does not check the lease: sessions and calls, whose
/// requests are effects, use `Node::call_with_lease`.
pub async fn call<T: DeserializeOwned>(
    peers: &dyn Peers,
    to: &str,
    request: &PeerRequest,
    payload: &[u8],
    timeout: Duration,
) -> Result<T, RequestError> {
    let message = request.encode(payload)?;
    let reply = peers.send(to, message, timeout).await.map_err(|reason| RequestError::Failed(reason.into()))?;
    serde_json::from_slice(&reply).map_err(|source| RequestError::Malformed { node: to.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use lyncpin_core::failover::handover::Reachability;

    use super::*;

    /// Each request with its line in 0.9.0, which runs beside this version during an upgrade.
    fn released_lines() -> Vec<(PeerRequest, &'static str)> {
        let (flow, peer, secure) = (7, SocketAddr::from(([192, 0, 2, 10], 5061)), true);
        let session = || SessionId::new("5f");
        let raw = |json: &str| RawValue::from_string(json.to_owned()).unwrap();
        vec![
            (
                PeerRequest::Message { flow, peer, secure },
                r#"{"Message":{"flow":7,"peer":"192.0.2.10:5061","secure":true}}"#,
            ),
            (PeerRequest::Outgoing { flow }, r#"{"Outgoing":{"flow":7}}"#),
            (
                PeerRequest::ToHop { host: "fe01".into(), port: 5061, secure },
                r#"{"ToHop":{"host":"fe01","port":5061,"secure":true}}"#,
            ),
            (
                PeerRequest::SignIn { flow, peer, secure },
                r#"{"SignIn":{"flow":7,"peer":"192.0.2.10:5061","secure":true}}"#,
            ),
            (PeerRequest::Take { session: session(), version: 12 }, r#"{"Take":{"session":"5f","version":12}}"#),
            (
                PeerRequest::TakeAll { offers: vec![Offer { session: session(), version: 12 }] },
                r#"{"TakeAll":{"offers":[{"session":"5f","version":12}]}}"#,
            ),
            (
                PeerRequest::Supersede { endpoint: "sip:a@b;epid=1".into(), by: session(), began: Timestamp(17) },
                r#"{"Supersede":{"endpoint":"sip:a@b;epid=1","by":"5f","began":17}}"#,
            ),
            (PeerRequest::Closed { flow, is_broken: true }, r#"{"Closed":{"flow":7,"is_broken":true}}"#),
            (
                PeerRequest::Trunk(TrunkRequest::Received { call: Some("5f".into()), flow, peer: "med\n01".into() }),
                r#"{"trunk":{"received":{"call":"5f","flow":7,"peer":"med\n01"}}}"#,
            ),
            (
                PeerRequest::Trunk(TrunkRequest::Begins { flow, peer: "med01".into() }),
                r#"{"trunk":{"begins":{"flow":7,"peer":"med01"}}}"#,
            ),
            (PeerRequest::Trunk(TrunkRequest::Sent { flow }), r#"{"trunk":{"sent":{"flow":7}}}"#),
            (
                PeerRequest::Trunk(TrunkRequest::Take { call: "5f".into(), version: 12 }),
                r#"{"trunk":{"take":{"call":"5f","version":12}}}"#,
            ),
            (
                PeerRequest::Reachability(Report {
                    takes_users: true,
                    systems: vec![(None, Reachability::Lost { for_ms: 7 })],
                }),
                r#"{"reach":{"takes_users":true,"systems":[[null,{"lost":{"for_ms":7}}]]}}"#,
            ),
            (
                PeerRequest::Follow(FollowRequest::new(vec![session()], false)),
                r#"{"follow":["5f"],"have_moved":false}"#,
            ),
            (PeerRequest::Admin(raw(r#""services""#)), r#"{"admin":"services"}"#),
            (PeerRequest::PhonePage(raw(r#"{"views":{"users":[]}}"#)), r#"{"phone_page":{"views":{"users":[]}}}"#),
        ]
    }

    #[test]
    fn each_request_keeps_its_bytes_in_both_directions() {
        for (request, line) in released_lines() {
            for payload in ["", "BYE sip:a SIP/2.0\r\n\r\n"] {
                let released = format!("{line}\n{payload}").into_bytes();
                assert_eq!(request.encode(payload.as_bytes()).unwrap(), released, "{line}");
                let (decoded, rest) = PeerRequest::decode(&released).unwrap();
                assert_eq!((decoded.encode(&rest).unwrap(), &rest[..]), (released, payload.as_bytes()), "{line}");
            }
        }
    }

    #[test]
    fn replies_of_sessions_and_of_the_trunk_keep_their_spelling() {
        let replies = [PeerReply::Taken, PeerReply::NotMine, PeerReply::NotNow];
        let of_sessions = r#"["Taken","NotMine","NotNow"]"#;
        assert_eq!(serde_json::to_string(&replies).unwrap(), of_sessions);
        for released in [of_sessions, r#"["taken","not_mine","not_now"]"#] {
            assert_eq!(serde_json::from_str::<[PeerReply; 3]>(released).unwrap(), replies);
        }
    }

    #[test]
    fn an_unknown_request_or_one_without_its_line_break_is_rejected() {
        for bytes in ["{\"Outgoing\":{\"flow\":1}}", "{\"trunk\":{\"sung\":{}}}\n", "{\"Follow\":{}}\n", "\n"] {
            assert!(PeerRequest::decode(bytes.as_bytes()).is_err(), "{bytes}");
        }
    }
}
