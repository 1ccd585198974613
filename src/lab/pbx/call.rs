//! Calls, their connections, and the devices.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, ForwardItem, LocalState, RedirectionRef};

/// A participant of a call. Its name is also the deviceID of its connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Party {
    pub name: Arc<str>,
    pub kind: PartyKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartyKind {
    /// One of our extensions.
    Device,
    /// An outside party, behind the trunks.
    Outside,
    /// An outside party that withholds its number; the name is that of a trunk.
    Withheld,
}

impl Party {
    pub(crate) fn device(name: Arc<str>) -> Self {
        Self { name, kind: PartyKind::Device }
    }

    pub(crate) fn outside(name: Arc<str>) -> Self {
        Self { name, kind: PartyKind::Outside }
    }

    pub(crate) fn shown(&self) -> DeviceRef {
        match self.kind {
            PartyKind::Withheld => DeviceRef::Restricted,
            PartyKind::Device | PartyKind::Outside => DeviceRef::device(&*self.name),
        }
    }
}

/// One party's connection in a call. `Fail` marks a party that could not be reached: the caller hears a tone,
/// and the party's phone does not show the call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Connection {
    pub party: Party,
    pub state: LocalState,
    /// Number of this ringing; 0: never rang. Timers refer to it, so that an old timer cannot end a new ringing.
    pub alert: u64,
}

impl Connection {
    pub(crate) fn connected(party: Party) -> Self {
        Self { party, state: LocalState::Connected, alert: 0 }
    }

    /// Whether this is one of our devices, and the call has reached it.
    pub(crate) fn is_at_device(&self) -> bool {
        self.party.kind == PartyKind::Device && self.is_alive()
    }

    pub(crate) fn is_alive(&self) -> bool {
        self.state != LocalState::Fail
    }
}

/// One call. `cause` appears in Originated, Delivered and Established, unless the call was redirected on the way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub id: u64,
    pub calling: DeviceRef,
    pub called: DeviceRef,
    pub last_redirection: RedirectionRef,
    pub correlator: Option<String>,
    pub cause: &'static str,
    /// Where a prompted call goes after the user has lifted the handset.
    pub prompted_to: Option<Arc<str>>,
    pub connections: Vec<Connection>,
}

impl Call {
    pub(crate) fn new(id: u64, calling: DeviceRef, called: DeviceRef, cause: &'static str) -> Self {
        Self {
            id,
            calling,
            called,
            last_redirection: RedirectionRef::NotRequired,
            correlator: None,
            cause,
            prompted_to: None,
            connections: Vec::with_capacity(2),
        }
    }

    pub(crate) fn connection_id(&self, name: &str) -> ConnectionId {
        ConnectionId::new(self.id.to_string(), name)
    }

    pub(crate) fn find(&self, name: &str) -> Option<&Connection> {
        self.connections.iter().find(|connection| &*connection.party.name == name)
    }

    pub(crate) fn find_mut(&mut self, name: &str) -> Option<&mut Connection> {
        self.connections.iter_mut().find(|connection| &*connection.party.name == name)
    }

    pub(crate) fn others<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Connection> {
        self.connections.iter().filter(move |connection| &*connection.party.name != name)
    }

    pub(crate) fn devices(&self) -> impl Iterator<Item = &Connection> {
        self.connections.iter().filter(|connection| connection.is_at_device())
    }

    /// Whether the call is over: fewer than two parties are left, or all of them only ring.
    pub(crate) fn is_over(&self) -> bool {
        let talks = |c: &Connection| matches!(c.state, LocalState::Connected | LocalState::Hold);
        self.connections.iter().filter(|c| c.is_alive()).count() < 2 || !self.connections.iter().any(talks)
    }

    /// Every party of this call as a row of transferredConnections. `old` returns the call from which a party came.
    pub(crate) fn rows(&self, old: impl Fn(&Connection) -> Option<u64>) -> Vec<ConnectionListItem> {
        let row = |connection: &Connection| ConnectionListItem {
            new: Some(self.connection_id(&connection.party.name)),
            old: old(connection).map(|id| ConnectionId::new(id.to_string(), &*connection.party.name)),
            endpoint: Some(connection.party.shown()),
        };
        self.connections.iter().map(row).collect()
    }
}

/// `calls` holds the calls the device takes part in, oldest first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Device {
    pub name: Arc<str>,
    pub calls: Vec<u64>,
    pub forwards: BTreeMap<&'static str, Forward>,
    pub do_not_disturb: bool,
    pub message_waiting: bool,
}

/// One forwarding rule. The destination is kept when the rule is switched off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forward {
    pub on: bool,
    pub to: Option<Arc<str>>,
}

impl Device {
    pub(crate) fn new(name: Arc<str>) -> Self {
        Self { name, calls: Vec::new(), forwards: BTreeMap::new(), do_not_disturb: false, message_waiting: false }
    }

    pub(crate) fn forwarded_to(&self) -> Option<&Arc<str>> {
        self.forwards.get("forwardImmediate").filter(|forward| forward.on)?.to.as_ref()
    }

    pub(crate) fn forward_items(&self) -> Vec<ForwardItem> {
        let item = |(name, forward): (&&str, &Forward)| ForwardItem {
            forwarding_type: (*name).to_owned(),
            on: forward.on,
            to: forward.to.as_deref().map(str::to_owned),
        };
        self.forwards.iter().map(item).collect()
    }
}
