//! The gate of each way out of this node, and what may pass it without a lease.
//!
//! | way out | without a lease |
//! |---|---|
//! | front ends, phone page, trunk | 503, 400, 100, OPTIONS and keep-alives: a load balancer must learn of the lost quorum |
//! | phone system | the link's log-in, heartbeats and questions: monitors and journals must outlast an election |
//! | Lync pool, other node | nothing |

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::de::DeserializeOwned;

use super::Node;
use crate::actor::peer_request::{PeerRequest, RequestError, call};
use crate::transport::{Gate, LeaseState};

/// First lines of the SIP messages that depend on no record.
const STATELESS: [&[u8]; 4] = [b"SIP/2.0 503 ", b"SIP/2.0 400 ", b"SIP/2.0 100 ", b"OPTIONS "];
/// First lines of the actions that only read from an Asterisk.
const QUERIES: [&[u8]; 7] = [
    b"Action: Getvar\r",
    b"Action: DBGet\r",
    b"Action: Status\r",
    b"Action: QueueStatus\r",
    b"Action: MailboxCount\r",
    b"Action: PJSIPShowEndpoints\r",
    b"Action: Ping\r",
];
/// A message to another node waits this long for the lease: for one election.
const PEER_HOLD_MAX: Duration = Duration::from_millis(500);
/// Time-out for the reply to such a message.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);

impl Node {
    /// Lets nothing pass without a lease.
    pub fn gate(self: &Arc<Self>) -> Gate {
        let node = self.clone();
        Gate::new(move || match node.may_act() {
            true => LeaseState::Valid,
            false if node.records.node_of(node.records.incarnation()).is_some() => LeaseState::Expired,
            false => LeaseState::Fenced,
        })
    }

    pub fn sip_gate(self: &Arc<Self>) -> Gate {
        self.gate().except(|bytes| has_only(&STATELESS, bytes))
    }

    /// Sends a request of a session or of the trunk to another node, unless this node has lost its lease.
    pub(crate) async fn call_with_lease<T: DeserializeOwned>(
        self: &Arc<Self>,
        to: &str,
        request: &PeerRequest,
        payload: &[u8],
    ) -> Result<T, RequestError> {
        let peers = self.peers.as_deref().ok_or(RequestError::NoPeers)?;
        self.gate().pass_within(PEER_HOLD_MAX).await?;
        call(peers, to, request, payload, PEER_TIMEOUT).await
    }

    /// Resolves when the node of this name is fenced, or at once if it has not joined.
    pub(crate) async fn fenced(&self, name: &str) {
        self.routes.until(Duration::MAX, || !self.is_member(name)).await;
    }

    /// Whether the node of this name runs as an incarnation that is not fenced, in this node's copy of the records.
    pub(crate) fn is_member(&self, name: &str) -> bool {
        self.records.store().members().iter().any(|member| *member.node == *name)
    }
}

/// Whether these bytes are only keep-alives and complete messages without a body that begin in one of these ways.
fn has_only(starts: &[&[u8]], mut bytes: &[u8]) -> bool {
    loop {
        bytes = bytes.trim_ascii_start();
        if !starts.iter().any(|start| bytes.starts_with(start)) {
            return bytes.is_empty();
        }
        let Some(head) = memchr::memmem::find(bytes, b"\r\n\r\n") else { return false };
        bytes = &bytes[head + 4..];
    }
}

/// Whether a link may have queued a command. Its streams cannot tell from the bytes: each driver has its own format.
/// Clones share the flag.
#[derive(Clone, Debug, Default)]
pub struct QueuedCommands(Arc<AtomicBool>);

impl QueuedCommands {
    /// While a command may be queued, the link needs the lease for everything but questions to an Asterisk.
    pub fn gate(&self, gate: Gate) -> Gate {
        let queued = self.clone();
        gate.except(move |bytes| !queued.0.load(Ordering::Relaxed) || has_only(&QUERIES, bytes))
    }

    pub fn set(&self, may_be_queued: bool) {
        self.0.store(may_be_queued, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_messages_that_depend_on_no_record_pass_without_a_lease() {
        let refusal = "SIP/2.0 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n";
        let answer = "SIP/2.0 200 OK\r\nContent-Length: 0\r\n\r\n";
        let passes = |parts: &[&str]| has_only(&STATELESS, parts.concat().as_bytes());
        assert!(passes(&["\r\n"]) && passes(&[refusal, "\r\n", refusal]));
        assert!(passes(&["OPTIONS sip:peer SIP/2.0\r\nContent-Length: 0\r\n\r\n"]));
        assert!(!passes(&[answer]) && !passes(&[refusal, answer]) && !passes(&[answer, refusal]));
        assert!(!passes(&[&refusal[..20]]) && !passes(&[refusal, "<body/>"]));
    }

    #[test]
    fn no_command_passes_with_a_question() {
        let (query, command) = ("Action: Getvar\r\nChannel: 1\r\n\r\n", "Action: Hangup\r\nChannel: 1\r\n\r\n");
        let passes = |parts: &[&str]| has_only(&QUERIES, parts.concat().as_bytes());
        assert!(passes(&[query, query]));
        assert!(!passes(&[command]) && !passes(&[query, command]) && !passes(&[command, query]));
    }
}
