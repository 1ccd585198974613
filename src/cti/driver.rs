//! The interface of a driver: a codec that tracks its open requests and does no I/O. Its caller opens the stream.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;

use lyncpin_core::alert::Alert;
use lyncpin_core::call_records::whole_call::CallNews;
use lyncpin_core::link::{InvokeId, LinkRequest, Received, Unreadable};
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};

use super::CtiAddress;
use super::asterisk::block::BlockError;
use super::centre::{CentreReport, CentreRequest};
use super::csta::frame::{FrameError, TooLong};
use super::icws::wire::LineError;
use super::party_origins::IsAmbiguous;
use crate::csta::connection::InvokeTableFull;

/// Limit of unreadable documents in a row. After that, the peer is probably not the configured PBX.
pub const UNREADABLE_IN_A_ROW_MAX: u32 = 16;

/// One output of a driver. The link executes outputs in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// For the link itself and its sessions: the result of the log-in, an answer or an event.
    Received(Received),
    /// Bytes for the phone system.
    Write(Vec<u8>),
    /// Bytes of a session's service, or of its next part. If this node may no longer act, they are not
    /// written, and the outcome of the service is unknown.
    WriteFor { invoke_id: InvokeId, bytes: Vec<u8> },
    /// Bytes that change something, but belong to no session. They are only written while this node may act.
    WriteToAct(Vec<u8>),
    /// An event that cannot be parsed, with its monitor if that is readable. The session's view of its calls
    /// is then outdated.
    EventUnreadable { xref: Option<String>, error: Unreadable },
    /// Phones with the names that the phone system has for them. `is_all`: it names no others.
    Phones { phones: Vec<NamedPhone>, is_all: bool },
    /// The link serves, but an administrator should change a setting of the phone system.
    Advise(&'static str),
    /// The contact centre's report, for the features that follow people's statuses.
    Centre(CentreReport),
}

/// A person's change of a forwarding or of do-not-disturb, at a server that does not share it with the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingChange {
    /// The setting belongs to this extension, even if another user has the phone by now.
    pub extension: String,
    /// The SetForwarding or SetDoNotDisturb that has the same effect.
    pub service: Service,
}

impl SettingChange {
    /// The same for all changes of one setting of one extension.
    pub fn name(&self) -> String {
        match &self.service {
            Service::SetForwarding { forwarding_type, .. } => format!("{}/{forwarding_type}", self.extension),
            _ => format!("{}/doNotDisturb", self.extension),
        }
    }

    pub fn device(&self) -> &str {
        match &self.service {
            Service::SetForwarding { device, .. } | Service::SetDoNotDisturb { device, .. } => device,
            _ => "",
        }
    }
}

/// The connection is unusable. The link must close it and begin a new generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkBroken {
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Block(#[from] BlockError),
    #[error(transparent)]
    Line(#[from] LineError),
    #[error("{UNREADABLE_IN_A_ROW_MAX} documents in a row could not be read")]
    Unreadable,
    /// The driver could not write the next request of an exchange.
    #[error(transparent)]
    EncodeError(#[from] EncodeError),
}

/// The request was not written, and none is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    #[error(transparent)]
    TooLong(#[from] TooLong),
    #[error(transparent)]
    InvokeTableFull(#[from] InvokeTableFull),
    #[error("the dialect holds as many device ids as it may")]
    DevicesFull,
    #[error("there is no application session")]
    NoSession,
}

/// The driver of one link. It is kept across connections.
///
/// `Received::Answer` with the invoke id of a service completes that service. It may come at once from `send`, if
/// the driver has the answer itself, or after several exchanges with the phone system.
pub trait Driver: Send {
    /// A new connection is open. Drops the unfinished message and all open requests of the old one.
    fn connected(&mut self);

    /// Interprets received bytes, however the network has split them. After an error the connection is unusable.
    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken>;

    /// Encodes one of the link's own requests: log-in, heartbeat, log-out.
    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Result<Vec<Output>, EncodeError>;

    /// Starts a service. If it returns an error, no part of the service may have been written.
    fn send(&mut self, invoke_id: InvokeId, service: &Service, now: Timestamp) -> Result<Vec<Output>, EncodeError>;

    /// Starts a service like [`Driver::send`], for which no user waits. After a restart, a link sends some for each phone.
    /// So the driver may answer from what it has read a moment ago.
    fn send_routine(
        &mut self,
        invoke_id: InvokeId,
        service: &Service,
        now: Timestamp,
    ) -> Result<Vec<Output>, EncodeError> {
        self.send(invoke_id, service, now)
    }

    /// Returns the devices that have got a call without a monitor since this was last called, if the driver sees that.
    fn take_unmonitored_in_call(&mut self) -> Vec<Arc<str>> {
        Vec::new()
    }

    /// Gives up a service: a late answer is ignored, and its remaining requests are not written.
    fn abandon(&mut self, invoke_id: InvokeId, now: Timestamp);

    /// Handles a request about people's statuses. Only contact centres have them.
    fn send_to_centre(&mut self, request: CentreRequest, now: Timestamp) -> Vec<Output> {
        let _ = (request, now);
        Vec::new()
    }

    /// Returns the warnings that the phone system has reported in its own words since the last call, for the log. The
    /// link calls this after `received` and `tick`, and masks numbers.
    fn take_warnings(&mut self) -> Vec<String> {
        Vec::new()
    }

    /// All present faults of the phone system, for the node's status. `None`: they are the same as at the last call.
    fn take_changed_faults(&mut self) -> Option<Vec<Alert>> {
        None
    }

    /// The ids of a contact centre's statuses. `None`: they have not been read since the last call.
    fn take_status_ids(&mut self) -> Option<Vec<String>> {
        None
    }

    /// Marks a standby monitor: no session of this node uses it, so another node may serve its phone.
    /// The driver must change nothing because of it.
    fn set_standby(&mut self, _xref: &str, _is_standby: bool) {}

    /// The phone system has further servers, so a session can repeat a call there that does not reach its phone here.
    fn expect_other_servers(&mut self) {}

    /// From now on the driver follows all calls of the phone system, if it can do that without monitors.
    fn follow_all_calls(&mut self) {}

    /// Returns the driver's news about whole calls since this was last called.
    fn take_call_news(&mut self) -> Vec<CallNews> {
        Vec::new()
    }

    /// Returns people's changes of their settings since this was last called, if other servers do not share them.
    fn take_setting_changes(&mut self) -> Vec<SettingChange> {
        Vec::new()
    }

    /// Starts a service like [`Driver::send`]. If it is that of another server's [`SettingChange`] for this extension, the
    /// person's rights are not checked again, and it is not reported as a change.
    fn send_copy(
        &mut self,
        invoke_id: InvokeId,
        service: &Service,
        _extension: &str,
        now: Timestamp,
    ) -> Result<Vec<Output>, EncodeError> {
        self.send(invoke_id, service, now)
    }

    /// From now on the driver marks parties with their origin, at least the ambiguous ones. See [`crate::PartyOrigins`].
    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous);

    /// When to call `tick` next; `None`: this driver has no timers of its own.
    fn deadline(&self) -> Option<Timestamp> {
        None
    }

    /// Called when the deadline is reached. The next deadline must be later than `now`.
    fn tick(&mut self, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let _ = now;
        Ok(Vec::new())
    }
}

// Opens the byte stream of a link. The caller provides it, so TLS and in-memory streams need no code here.

/// A connection in both directions.
pub trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

pub type BoxedStream = Box<dyn ByteStream>;

/// A connection being made.
pub type Connecting = Pin<Box<dyn Future<Output = io::Result<BoxedStream>> + Send>>;

/// Opens one connection for each call. The link applies the time-out, so a dropped future must release everything.
pub trait Connector: Send + Sync {
    fn connect(&self, address: &CtiAddress) -> Connecting;

    /// Lets a connector that logs users in by itself try their refused passwords again.
    fn forget_refusals(&self) {}
}

impl<F: Fn(&CtiAddress) -> Connecting + Send + Sync> Connector for F {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        self(address)
    }
}
