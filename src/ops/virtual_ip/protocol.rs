//! The messages between a node and its agent: one line of JSON each, over a Unix socket.

use std::io;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

pub(super) const HOLD_INTERVAL: Duration = Duration::from_millis(200);
/// An examination takes up to four seconds.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
const LINE_BYTES_MAX: u64 = 4_096;

/// Only addresses, so that a node cannot put other text into a command or into keepalived's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    pub address: IpAddr,
    pub own: IpAddr,
    /// `None`: the second node has not joined yet.
    pub peer: Option<IpAddr>,
}

/// The node with the higher rank takes the address. Between equal ranks it stays, because a move resets connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Rank {
    /// The node's process has ended, or is frozen.
    Absent,
    /// Its admin page still shows why.
    NotReady,
    Alone,
    /// If both nodes serve alone, the one with the lower number must get all users.
    AloneAndFirst,
    Ready,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct HoldRequest {
    pub placement: Placement,
    pub rank: Rank,
    /// The other node has taken the address, too. If both announced it, connections would break again and again.
    #[serde(default)]
    pub is_quiet: bool,
}

/// Each but the heartbeat is answered with null, or with the text of a problem.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    Hold(HoldRequest),
    /// If no other follows within this time, or its connection ends, the node is lost and the agent hands the address
    /// over. `None`: it does not.
    Heartbeat {
        lost_after_ms: Option<u64>,
    },
    /// For an address that the pair does not use yet. The machine has it only for the moment of a probe.
    Examine(Placement),
    /// For a node that wants to join.
    CheckPeer(Placement),
    /// While this machine has the address.
    FindSecondHolder(Placement),
}

/// Either end of the connection.
pub(super) struct AgentLink(BufReader<UnixStream>);

impl AgentLink {
    pub fn new(stream: UnixStream) -> Self {
        Self(BufReader::new(stream))
    }

    pub async fn open(socket: &Path) -> io::Result<Self> {
        UnixStream::connect(socket).await.map(Self::new)
    }

    pub async fn request(&mut self, request: &Request) -> io::Result<Option<String>> {
        let exchange = async {
            self.write(request).await?;
            self.read().await
        };
        timeout(ANSWER_TIMEOUT, exchange).await?
    }

    pub async fn write(&mut self, message: &(impl Serialize + Sync)) -> io::Result<()> {
        let line = serde_json::to_string(message)? + "\n";
        self.0.write_all(line.as_bytes()).await
    }

    pub async fn read<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = String::new();
        if (&mut self.0).take(LINE_BYTES_MAX).read_line(&mut line).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(serde_json::from_str(&line)?)
    }
}
