//! Inputs and effects of the state machine of a pool's connection.

use std::sync::Arc;

use lyncpin_protocol::sip::Message;
use serde::{Deserialize, Serialize};

use crate::machine::{EndpointStates, LyncPresence, Origin};

/// State that the connection needs to continue after a takeover. Stored with the person's record. The registration needs
/// no entry: its ids are made from the person's address, so both nodes have the same ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolMemory {
    /// Our last publication. Without it, the new owner would take it for a choice that the person made in Lync.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub published: Option<LyncPresence>,
    /// The last choice for the person, by us or in their own client. If the pool loses its data, it is published
    /// again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen: Vec<Choice>,
}

/// A choice as one container of the pool had it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    pub container: u32,
    pub presence: LyncPresence,
    /// `2026-11-20T10:00:00.123`, the server's clock. Empty: not known.
    #[serde(default)]
    pub published_at: String,
}

/// A request to the connection. `sip` is an address with its scheme: `sip:alice@contoso.com`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PoolRequest {
    /// Register this person and report their presence.
    Follow { sip: Arc<str>, memory: PoolMemory },
    /// Report the presence of a person whom we do not register, and for whom we never publish.
    Watch { sip: Arc<str> },
    /// The person leaves for good: what we published is cleared if it is still in force, and the registration ends.
    /// For a takeover, only end the requests.
    Forget { sip: Arc<str> },
    /// Replaces an older one that still waits. Availability 0: nothing is chosen. Our publications are deleted, and Lync
    /// finds out the presence by itself.
    Publish { sip: Arc<str>, presence: LyncPresence },
    /// Replaces the states of our endpoint. Before the first one, a call that another node has published stays.
    Endpoint { sip: Arc<str>, states: EndpointStates },
}

/// A report of the connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PoolEvent {
    /// The pool serves us.
    Up,
    Down {
        why: String,
    },
    /// The person's presence in Lync. `is_own`: it is what we published. Availabilities of the same meaning count as
    /// equal, because the pool changes them.
    Presence {
        sip: Arc<str>,
        presence: LyncPresence,
        is_own: bool,
    },
    /// The cause of the next [`Self::Presence`] of a registered person.
    Origin {
        sip: Arc<str>,
        origin: Origin,
    },
    Published {
        sip: Arc<str>,
        presence: LyncPresence,
    },
    /// Permanent: an administrator must act. It is tried again every hour, and on a reload.
    Refused {
        sip: Arc<str>,
        why: String,
    },
    /// The person is at home in the pool with this host name, and what was published for them has moved there. Here it
    /// is tried again every hour.
    Elsewhere {
        sip: Arc<str>,
        host: String,
        why: String,
    },
    /// The person's step has panicked, and the connection has dropped them. Their registration is left to the next
    /// [`PoolRequest::Follow`].
    Crashed {
        sip: Arc<str>,
    },
    /// Store this with the person's record.
    Remember {
        sip: Arc<str>,
        memory: PoolMemory,
    },
}

/// The settings of one pool.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// Its name in the configuration. Part of the ids of our endpoints.
    pub name: String,
    /// Its host name.
    pub host: String,
    pub is_secure: bool,
    /// Address of the application's own endpoint, which subscribes to people who are only watched.
    pub watcher: Option<String>,
    /// The product's name for `User-Agent`.
    pub product: String,
}

#[derive(Debug)]
pub enum Input {
    Request(PoolRequest),
    /// The connection is open. `local`: our `host:port` on it. `token`: random, new for each connection.
    Connected {
        local: String,
        token: String,
    },
    /// The connection cannot be opened, or has ended.
    Lost {
        why: String,
    },
    Received(Box<Message>),
    /// The deadline has passed.
    Tick,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Open a connection. `turn`: begin with this server of the pool, counted in the order of its addresses.
    Connect {
        turn: usize,
    },
    Disconnect,
    Send(Message),
    /// A double CRLF between messages (RFC 5626 §3.5.1).
    KeepAlive,
    Report(PoolEvent),
}
