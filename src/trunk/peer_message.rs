//! Messages between nodes about the calls of the trunk.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The fields have names, so that a later version can add some.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PeerMessage {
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    Taken,
    /// The receiver does not have the call or the flow.
    NotMine,
    /// The receiver drains or has no quorum.
    NotNow,
}

#[derive(Serialize, Deserialize)]
struct Envelope<T> {
    trunk: T,
}

impl PeerMessage {
    /// One line of JSON, followed by the SIP message.
    pub(crate) fn with(self, text: &[u8]) -> Vec<u8> {
        let mut bytes = serde_json::to_vec(&Envelope { trunk: self }).unwrap_or_default();
        bytes.push(b'\n');
        bytes.extend_from_slice(text);
        bytes
    }

    pub(super) fn parse(bytes: &[u8]) -> Result<(Self, Bytes), serde_json::Error> {
        let no_line = || serde::de::Error::custom("a peer message without its JSON line");
        let end = memchr::memchr(b'\n', bytes).ok_or_else::<serde_json::Error, _>(no_line)?;
        let Envelope { trunk } = serde_json::from_slice(&bytes[..end])?;
        Ok((trunk, Bytes::copy_from_slice(&bytes[end + 1..])))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_message_is_one_line_before_its_sip_message() {
        let peer_message = PeerMessage::Received { call: Some("5f".to_owned()), flow: 7, peer: "med\n01".to_owned() };
        let bytes = peer_message.clone().with(b"BYE sip:a SIP/2.0\r\n\r\n");
        assert!(bytes.starts_with(lyncpin_node::actor::node::call_service::BEGIN));
        assert_eq!(
            PeerMessage::parse(&bytes).unwrap(),
            (peer_message, Bytes::from_static(b"BYE sip:a SIP/2.0\r\n\r\n"))
        );
        assert!(PeerMessage::parse(b"{\"trunk\":{\"sent\":{\"flow\":1}}}").is_err(), "no message");
        assert!(PeerMessage::parse(b"{\"trunk\":{\"sung\":{}}}\n").is_err(), "a newer version's message");
    }
}
