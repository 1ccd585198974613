//! The protocol between voters: frames on a stream, and their content.
//!
//! ```text
//! frame = length u32 | kind u8 | id u64 | body        length counts kind, id and body; big endian
//! ```
//!
//! A body is MessagePack with field names. A node skips unknown fields and answers unknown kinds with `NotKnown`,
//! so nodes of two versions work together. The first frame in each direction is a [`Hello`].

use std::io;

use openraft::raft::{AppendError, AppendResult};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::membership::node_number;
use crate::raft::{LogId, Types, Vote};
use crate::record::Incarnation;

/// Maximum size of a frame. openraft limits the number of entries in an append, not their size.
pub const FRAME_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Size of the read buffer: one system call reads many small frames.
pub(crate) const READ_BYTES: usize = 64 * 1024;
const HEAD_BYTES: usize = 9;
/// Version of the frame format and of the kinds' meanings.
pub const PROTOCOL: u16 = 1;
/// The oldest release that may run beside this one, as its major and minor number.
const PEER_VERSION_MIN: (u64, u64) = (0, 9);
/// What an administrator does about a voter whose version [`is_outdated`].
pub const OUTDATED_REMEDY: &str = "upgrade all machines to 0.9.0 first, or stop them all and then start them with the new \
                                   version: docs/operate/upgrade.md#from-an-older-release";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(u8)]
pub enum Kind {
    Hello = 1,
    Append = 2,
    Vote = 3,
    PreVote = 4,
    SnapshotBegin = 5,
    SnapshotChunk = 6,
    SnapshotEnd = 7,
    TransferLeader = 8,
    Propose = 9,
    ReadIndex = 10,
    /// A message between gateways.
    Relay = 11,
    Status = 12,
    /// A membership change, sent to the leader.
    Membership = 13,
    /// The sender stops in order, see [`StopNotice`].
    StopNotice = 14,
    /// Tests the way to the receiver, and reports whether the sender can store.
    Probe = 20,
    /// Compares the histories of two voters.
    VoterState = 21,
    /// The response, with the request's id.
    Answer = 64,
    /// The response to an unknown kind.
    NotKnown = 65,
    /// The response if the request failed. The body is the reason.
    Failed = 66,
}

impl Kind {
    const ALL: [Self; 19] = [
        Self::Hello,
        Self::Append,
        Self::Vote,
        Self::PreVote,
        Self::SnapshotBegin,
        Self::SnapshotChunk,
        Self::SnapshotEnd,
        Self::TransferLeader,
        Self::Propose,
        Self::ReadIndex,
        Self::Relay,
        Self::Status,
        Self::Membership,
        Self::StopNotice,
        Self::Probe,
        Self::VoterState,
        Self::Answer,
        Self::NotKnown,
        Self::Failed,
    ];

    pub fn of(byte: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| *kind as u8 == byte)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The frame's kind as received: it may be a kind of a later version.
    pub kind: u8,
    pub id: u64,
    pub body: Vec<u8>,
}

impl Frame {
    /// Kinds of responses, known here or not, have the upper numbers.
    pub(crate) fn is_answer(&self) -> bool {
        self.kind >= Kind::Answer as u8
    }
}

/// The last request of a voter that stops in order. It carries out no more effects, so the others need
/// not wait for its lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopNotice {
    /// The incarnation that has ended; only from data nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "life")]
    pub incarnation: Option<Incarnation>,
}

/// Identifies the sender, and the voter that it wants to reach. The defaults let an outdated voter receive its refusal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    pub protocol: u16,
    pub cluster_id: String,
    /// The cluster's epoch. After a forced recovery, voters of older epochs are rejected.
    pub epoch: u64,
    pub from: u64,
    pub to: u64,
    /// The program's version. A voter is rejected if it [`is_outdated`].
    #[serde(default)]
    pub version: String,
    /// The feature level that every node of the cluster must support, as last seen by the sender.
    #[serde(default)]
    pub feature_level: u32,
    /// The highest feature level that the sender supports.
    #[serde(default)]
    pub understands: u32,
    /// `to` is a node number: its voter is meant, whatever its id. Sent by a node with an empty store, which
    /// receives no requests and may send few.
    #[serde(default)]
    pub any: bool,
    /// Random number of a node with an empty store, drawn when its process started. The nodes that found a cluster
    /// with it recognise it by this.
    #[serde(default)]
    #[serde(rename = "birth")]
    pub boot_nonce: u64,
    /// The sender already takes part, and did not found the cluster together with the receiver. The receiver may have
    /// voted under its node number as id.
    #[serde(default)]
    pub has_state: bool,
    /// The sender answers requests over the connection that it opens with this.
    #[serde(default)]
    pub answers: bool,
    /// How long the sender may act after its last contact, in ms; 0: as long as its peers.
    #[serde(default)]
    pub lease_ms: u64,
    /// Set in the response if the connection is rejected.
    #[serde(default)]
    pub refusal: Option<String>,
}

impl Hello {
    /// Why the node `local` rejects the sender of this; `None`: it accepts.
    pub(crate) fn refused_by(&self, local: &Self) -> Option<String> {
        if self.protocol != local.protocol {
            return Some(format!("protocol {} here, {} there", local.protocol, self.protocol));
        }
        if self.cluster_id != local.cluster_id {
            return Some(format!("this is cluster {}, not {}", local.cluster_id, self.cluster_id));
        }
        // A node with an empty store accepts any epoch.
        let is_blank = self.any || local.any;
        if self.epoch != local.epoch && !is_blank {
            return Some(format!("the cluster is in epoch {}, not {}", local.epoch, self.epoch));
        }
        let is_meant = self.to == local.from || (self.any && node_number(self.to) == node_number(local.from));
        if !is_meant {
            return Some(format!("this is node {}, not {}", local.from, self.to));
        }
        // Both sides log this text, so it names both.
        is_outdated(&self.version).then(|| {
            let (sender, receiver) = (node_number(self.from), node_number(local.from));
            let version = if self.version.is_empty() { "an unknown version" } else { &self.version };
            format!(
                "node {sender} runs {version}, which is too old for {} on node {receiver}; {OUTDATED_REMEDY}",
                local.version
            )
        })
    }
}

/// Whether a program of this version, such as `0.9.0+3028f06`, must not run beside this one. True for any other text.
pub fn is_outdated(version: &str) -> bool {
    let mut numbers = version.split('.').map(|number| number.parse().ok());
    numbers.next().flatten().zip(numbers.next().flatten()).is_none_or(|version| version < PEER_VERSION_MIN)
}

pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    rmp_serde::to_vec_named(value).expect("memory takes every message")
}

pub fn decode<T: DeserializeOwned>(body: &[u8]) -> io::Result<T> {
    rmp_serde::from_slice(body).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error.to_string()))
}

pub fn frame(kind: Kind, id: u64, body: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(4 + HEAD_BYTES + body.len());
    bytes.extend(u32::try_from(HEAD_BYTES + body.len()).unwrap_or(u32::MAX).to_be_bytes());
    bytes.push(kind as u8);
    bytes.extend(id.to_be_bytes());
    bytes.extend(body);
    bytes
}

/// The next frame; `None` at the end of the stream between two frames.
pub async fn read<R: AsyncRead + Unpin>(reader: &mut R, bytes_max: usize) -> io::Result<Option<Frame>> {
    let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);
    let mut length = [0; 4];
    if reader.read(&mut length[..1]).await? == 0 {
        return Ok(None);
    }
    reader.read_exact(&mut length[1..]).await?;
    let length = u32::from_be_bytes(length) as usize;
    if !(HEAD_BYTES..=bytes_max).contains(&length) {
        return Err(invalid(format!("a frame of {length} bytes; {HEAD_BYTES} to {bytes_max} are allowed")));
    }
    let mut head = [0; HEAD_BYTES];
    reader.read_exact(&mut head).await?;
    let id = head[1..].iter().fold(0, |id, byte| id << 8 | u64::from(*byte));
    // Grows with the bytes received, not with the announced length.
    let mut body = Vec::new();
    let left = (length - HEAD_BYTES) as u64;
    if reader.take(left).read_to_end(&mut body).await? as u64 != left {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(Some(Frame { kind: head[0], id, body }))
}

pub(crate) async fn write<W: AsyncWrite + Unpin>(writer: &mut W, bytes: &[u8]) -> io::Result<()> {
    writer.write_all(bytes).await?;
    writer.flush().await
}

// The answer to an append, in the form that 0.9.0 sends and reads. openraft has changed its own form of it.

/// A follower's answer to an append or a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendAnswer {
    /// All entries of the request are durable.
    Success,
    /// The log is durable up to this entry.
    PartialSuccess(Option<LogId>),
    /// The follower lacks the entry before those of the request.
    Conflict,
    HigherVote(Vote),
}

impl AppendAnswer {
    pub(crate) fn of(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    /// `previous` and `last` are those of the request.
    pub fn into_result(self, previous: Option<LogId>, last: Option<LogId>) -> AppendResult<Types> {
        match (self, previous) {
            (Self::Success, _) => Ok(last),
            (Self::PartialSuccess(durable), _) => Ok(durable),
            (Self::Conflict, Some(log_id)) => Err(AppendError::Conflict { log_id, hint: None }),
            // No log conflicts with the empty one.
            (Self::Conflict, None) => Ok(None),
            (Self::HigherVote(vote), _) => Err(AppendError::HigherVote(vote)),
        }
    }
}

#[cfg(test)]
mod tests {
    use openraft::raft::VoteRequest;
    use serde_json::{Value, json};

    use super::*;
    use crate::wire::{decode, encode};

    #[test]
    fn versions_are_compared_by_their_numbers() {
        for version in ["0.9.0", "0.9.0+3028f06", "0.10.0", "0.11.0-rc.1", "1.0.0", env!("CARGO_PKG_VERSION")] {
            assert!(!is_outdated(version), "{version}");
        }
        for version in ["0.8.99", "0.8.0+9a6791d", "0.1.0", "", "1", "dev"] {
            assert!(is_outdated(version), "{version}");
        }
    }

    /// Votes are sent in openraft's own form.
    #[test]
    fn a_hand_over_is_understood_between_versions() {
        let (leader, candidate) = (Vote::new_committed(5, 1), Vote::new(6, 2));
        let request: VoteRequest<Types> =
            VoteRequest { leadership_transfer_from: Some(leader), ..VoteRequest::new(candidate, None) };
        let mut message = json!({ "vote": candidate, "last_log_id": null, "leadership_transfer_from": leader });
        assert_eq!(decode::<Value>(&encode(&request)).unwrap(), message);

        // 0.9.0 adds this member.
        message["leadership_transfer"] = true.into();
        assert_eq!(decode::<VoteRequest<Types>>(&encode(&message)).unwrap(), request);
    }
}
