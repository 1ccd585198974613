//! The lines of a trace, one per message.

use std::net::SocketAddr;

use lyncpin_proto::csta;
use lyncpin_proto::sip::Message;
use serde::{Deserialize, Serialize};

use super::Ends;

/// One line, as `lyncpin ctl trace --json` prints it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// Microseconds since 1970.
    pub at_us: u64,
    #[serde(flatten)]
    pub kind: LineKind,
}

/// The direction, as seen from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    In,
    Out,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum LineKind {
    /// The first line: the traced users and devices.
    Begun {
        node: String,
        users: Vec<String>,
        devices: Vec<String>,
        /// Nodes that serve their sessions now. A message is shown by the node that has its connection and by
        /// the node that serves its session.
        served_by: Vec<String>,
        shows_numbers: bool,
        ends_in_s: u64,
    },
    /// A SIP message.
    Sip {
        #[serde(rename = "way")]
        direction: Direction,
        flow: u64,
        local: Option<SocketAddr>,
        peer: SocketAddr,
        is_secure: bool,
        /// `INFO MakeCall`, `200 OK to INFO`.
        summary: String,
        text: String,
    },
    /// A CSTA message to the PBX or from it.
    Cti {
        #[serde(rename = "way")]
        direction: Direction,
        link: String,
        /// `MakeCall`, `DeliveredEvent`.
        summary: String,
        text: String,
    },
    /// Number of lines that were lost, because they came faster than they were read.
    Lost { count: u64 },
    /// The last line.
    Ended { why: String },
}

impl LineKind {
    pub(super) fn of_sip(direction: Direction, ends: &Ends, message: &Message, text: String) -> Self {
        let Ends { flow, local, peer, is_secure } = *ends;
        Self::Sip { direction, flow, local, peer, is_secure, summary: summary(message), text }
    }
}

fn summary(message: &Message) -> String {
    let method = message.headers.cseq().map(|cseq| cseq.method).unwrap_or_default();
    let mut text = match (message.method(), message.status()) {
        (Some(method), _) => method.to_owned(),
        (None, status) => {
            let status = status.unwrap_or_default();
            format!("{status} {} to {method}", lyncpin_proto::sip::reason_of(status))
        }
    };
    if !message.body.is_empty()
        && let Ok(document) = csta::decode(&message.body)
    {
        text = format!("{text} {}", document.payload.name());
    }
    text
}
