//! The Lync client of a session: its dialog, its monitors, and the events on their way to it.
//!
//! [`request`](super::request) handles its requests, [`lane`](super::lane) sends its events, and
//! [`keepalive`](super::keepalive) keeps its dialog alive.

use std::collections::VecDeque;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::dialog::default_port;
use lyncpin_protocol::sip::{Message, Uri, Via};
use serde::{Deserialize, Serialize};

use super::Context;
use super::call::Calls;
use super::config::SessionConfig;
use super::effect::{Effect, EndReason, NextHop};
use super::query::Queries;
use crate::dialog::Dialog;
use crate::dialog::outbox::Outbox;
use crate::dialog::profile::Profile;
use crate::dialog::transaction::{AnsweredRing, OpenRequest};

/// Monitors one dialog may hold.
pub const MONITORS_MAX: usize = 8;

/// The part of a session that exists only if a client has signed in with SIP.
#[derive(Clone, Debug, PartialEq)]
pub struct LyncClient {
    /// The client's product.
    pub profile: Profile,
    /// The SIP dialog. `local_cseq` covers every request in `outbox` that was sent, and `remote_cseq` every open command.
    pub dialog: Dialog,
    /// At most [`MONITORS_MAX`]. They share one monitor at the PBX, which ends with the last of them.
    pub monitors: Vec<Monitor>,
    /// The calls as the client sees them, from the events that it was sent.
    pub reported_calls: Calls,
    /// The last responses, for retransmitted requests.
    pub answered: AnsweredRing,
    /// Our requests to the client. Every step leaves it empty, or with a lane that is not idle, so no event waits
    /// without a reason. Each queued event is for one of `monitors`.
    pub outbox: Outbox,
    /// The 200 to the INVITE, until a request of the dialog shows that it has arrived.
    pub unconfirmed: Option<Box<Unconfirmed>>,
    /// When the next keep-alive is due. It is set from the first monitor on, unless keep-alives are switched off.
    pub keepalive_at: Option<Timestamp>,
    /// The interval of the keep-alives since the record. 0: it is not known.
    pub(super) keepalive_s: u32,
    /// The number in the next cross-reference id. It only rises, so no id is used twice.
    pub(super) next_xref: u32,
    /// Keep-alives since the record was written, at most [`super::UNRECORDED_MAX`]. Not in the record.
    pub(super) unrecorded: u32,
    /// After a restart and until the next record: the first skipped CSeq number that no keep-alive has had.
    pub(super) unused_cseq: Option<u32>,
    /// The CSeq numbers and the responses of the queries. Not in the record.
    pub(super) queries: Queries,
}

/// A monitor as the client sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Monitor {
    pub xref: String,
    /// Events are written in the namespace of MonitorStart.
    pub namespace: String,
}

/// The 200 to the INVITE, repeated until it is confirmed (RFC 3261 §13.3.1.4).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unconfirmed {
    pub open: OpenRequest,
    pub record_routes: Vec<String>,
    pub body: String,
    pub repeat_at: Timestamp,
    pub interval_ms: u64,
    pub give_up_at: Timestamp,
}

impl LyncClient {
    pub(crate) fn new(dialog: Dialog) -> Self {
        let profile = Profile::of_user_agent(&dialog.user_agent);
        Self {
            profile,
            dialog,
            monitors: Vec::new(),
            reported_calls: Calls::default(),
            answered: AnsweredRing::default(),
            outbox: Outbox::new(profile.answers_events()),
            unconfirmed: None,
            keepalive_at: None,
            keepalive_s: 0,
            next_xref: 1,
            unrecorded: 0,
            unused_cseq: None,
            queries: Queries::default(),
        }
    }

    /// The client's first deadline, without the keep-alive.
    pub(super) fn deadline(&self) -> Timestamp {
        let unconfirmed = self.unconfirmed.as_ref().map(|one| one.repeat_at.min(one.give_up_at));
        let timers = [unconfirmed, self.outbox.deadline(), self.refresh_deadline()];
        timers.into_iter().flatten().fold(self.dialog.expires_at, Ord::min)
    }

    /// Ends the dialog from our side (RFC 3261 §15.1.1), best effort.
    pub(super) fn bye(&mut self, cx: Context<'_>, reason: EndReason, effects: &mut Vec<Effect>) {
        self.skip_reserved_cseq();
        let (message, next_hop) = self.dialog.request("BYE", cx.config, None, true);
        effects.push(Effect::Send { message, next_hop });
        effects.push(Effect::End(reason));
    }

    pub(super) fn shrink(&mut self) {
        if self.outbox.waiting.is_empty() {
            self.outbox.waiting = VecDeque::new();
        }
        self.monitors.shrink_to_fit();
        self.answered.shrink();
        self.queries.answered.shrink();
    }

    /// Where to send a response if the dialog has no open flow: to the sender of its request, which the Via names
    /// (RFC 3261 §18.2.2), or else along the dialog's route.
    pub fn hops_of_answer(&self, config: &SessionConfig, answer: &Message) -> Vec<NextHop> {
        let route = self.dialog.next_hop(true, config.via_transport == "TLS");
        let sender = answer.headers.top_via().ok().and_then(|via| sender(&via));
        let mut hops: Vec<NextHop> = sender.into_iter().collect();
        if !route.host.is_empty() && !hops.contains(&route) {
            hops.push(route);
        }
        hops
    }
}

fn sender(via: &Via) -> Option<NextHop> {
    let sent_by = Uri::parse(&format!("sip:{}", via.sent_by)).ok()?;
    let secure = via.transport.eq_ignore_ascii_case("TLS");
    let host = via.param("received").map_or(sent_by.host, str::to_owned);
    Some(NextHop { host, port: sent_by.port.unwrap_or(default_port(secure)), secure })
}
