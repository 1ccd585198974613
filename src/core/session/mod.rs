//! One session: a dialog that controls one line appearance. [`Session`] is all of its state, and
//! [`Session::step`] changes it.
//!
//! ```text
//!   INVITE ──▶ signed in ──MonitorStart──▶ monitored ──BYE, 481, expiry──▶ over
//!                              │   ▲
//!                    link down ▼   │ link up: monitor again, snapshot, reconcile
//!                          out of service
//! ```
//!
//! The session actor calls [`Session::step`], commits the record if [`Session::is_to_be_recorded`], and then
//! carries out the effects in order. It calls `step` with [`Input::Tick`] when [`Session::deadline`] passes.
//! After a restart or a takeover, it calls [`Session::resume`], which decides from the record alone. Queries are not
//! in the record: see [`OpenQueries`].

mod batch;
pub mod call;
pub mod config;
pub mod deadline;
pub mod effect;
pub mod input;
mod invariants;
mod keepalive;
mod pbx;
#[cfg(feature = "mutants")]
mod planted_bugs;
mod query;
pub mod reconcile;
mod report;
mod request;
mod resolve;
mod service;

use std::collections::{BTreeMap, VecDeque};

use lyncpin_protocol::csta::{ConnectionId, Failure, Service};
use lyncpin_protocol::id::{SessionId, Timestamp, WATCH_PREFIX};
use lyncpin_protocol::sip::dialog::default_port;
use lyncpin_protocol::sip::{Message, Uri, Via};
use serde::{Deserialize, Serialize};

pub use self::batch::Batch;
use self::call::Calls;
use self::config::SessionConfig;
use self::effect::{Effect, EndReason, NextHop, RequestId};
use self::input::{Input, Retire};
pub use self::invariants::SessionViolation;
pub use self::keepalive::UNRECORDED_MAX;
pub(crate) use self::pbx::{Names, Parties, keep_names};
pub use self::pbx::{Pbx, SILENCE_RETRY_MS, SNAPSHOT_RETRY_MS, outdate_message_lamp};
pub use self::query::OpenQueries;
use self::query::Queries;
pub(super) use self::request::{interval_too_short, record_routes, unknown_extension, warning};
use crate::dialog::Dialog;
use crate::dialog::outbox::Outbox;
use crate::dialog::profile::{Profile, is_phone_page};
use crate::dialog::transaction::{AnsweredRing, OpenRequest, RemoteCSeq};
use crate::people::user_index::Appearance;

/// The longest delay between two nodes' copies of an event that a switchover allows for.
const LINK_LAG_MS: u64 = 2_000;
/// A transfer ends two calls at once.
const CALLS_ENDED_MAX: usize = 2;

/// Monitors one dialog may hold.
pub const MONITORS_MAX: usize = 8;

/// The record of a session. Members that a newer release has added are preserved when this one writes it.
///
/// [`Session::check_invariants`] checks the relations between the fields.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Session {
    /// The key of the record. It also shows whether this is a watch.
    pub id: SessionId,
    /// The user, and the phone that this session controls.
    pub appearance: Appearance,
    /// The line URI byte for byte as the client writes it: the client compares strings.
    pub line: String,
    /// The client's product.
    pub profile: Profile,
    /// Name of the session's CTI link.
    pub link: String,
    /// The SIP dialog. `local_cseq` covers every request in `outbox` that was sent, and `remote_cseq` every open command.
    pub dialog: Dialog,
    /// When the user signed in: of two sessions of one endpoint the later one stays.
    #[serde(default)]
    pub began: Timestamp,
    /// The client's monitors, at most [`MONITORS_MAX`]. They share one monitor at the PBX, which ends with the last of them.
    pub monitors: Vec<Monitor>,
    /// The calls that the PBX reports, with the client's ids and device names. At most `CALLS_MAX`.
    pub calls: Calls,
    /// When each call began, for the admin API. It has the same keys as `calls`.
    #[serde(default)]
    pub calls_began: BTreeMap<String, Timestamp>,
    /// The last calls that have ended, and when. The link of the next owner may not have seen their end yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    calls_ended: Vec<(String, Timestamp)>,
    /// What the PBX has reported about the parties of the calls, such as their display names.
    #[serde(default, skip_serializing_if = "Parties::is_empty")]
    parties: Parties,
    /// The calls as the client sees them, from the events that it was sent.
    #[serde(rename = "shown")]
    pub reported_calls: Calls,
    /// The PBX's id of a call by the client's id, where they differ. At most `PBX_CALL_IDS_MAX`.
    #[serde(rename = "natives")]
    pub pbx_call_ids: BTreeMap<String, String>,
    /// The client's services that were sent to the PBX and have no outcome yet, each with its own id. If the link is not
    /// ready, all are unresolved.
    #[serde(rename = "asked", serialize_with = "query::recorded")]
    pub pending_commands: Vec<PendingCommand>,
    /// Requests that wait for the link, in order. A request is in at most one of `waiting`, `pending_commands` and `answered`.
    #[serde(serialize_with = "query::recorded")]
    pub waiting: Vec<Waiting>,
    /// The last responses, for retransmitted requests.
    pub answered: AnsweredRing,
    /// Our requests to the client. Every step leaves it empty, or with a lane that is not idle, so no event waits
    /// without a reason. Each queued event is for one of `monitors`.
    pub outbox: Outbox,
    /// The 200 to the INVITE, until a request of the dialog shows that it has arrived.
    pub unconfirmed: Option<Box<Unconfirmed>>,
    /// When the next keep-alive is due. It is set from the first monitor on, unless keep-alives are switched off.
    pub keepalive_at: Option<Timestamp>,
    /// The client was sent OutOfService, and not yet BackInService.
    pub is_out_of_service: bool,
    /// Whether do not disturb is on, as the phone system has reported it since the user signed in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_do_not_disturb: bool,
    /// Whether all calls are forwarded, as the phone system has reported it since the user signed in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_forwarded: bool,
    /// The destination of that forwarding, as a client gets it. The front desk sees it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    forwarded_to: Option<String>,
    /// A watch has not read these two settings yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_unread_settings: bool,
    /// The phone system has reported that the phone itself is out of service.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unregistered: bool,
    /// Why the phone system has refused the last MonitorStart, for the admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitor_refusal: Option<Box<Failure>>,
    /// The id of the next command. It is above the ids of all earlier ones, also after a takeover.
    #[serde(rename = "next_ask")]
    next_request_id: u64,
    /// The number in the next cross-reference id. It only rises, so no id is used twice.
    next_xref: u32,
    /// Keep-alives since the record was written, at most [`UNRECORDED_MAX`].
    #[serde(skip)]
    unrecorded: u32,
    /// The record has everything that a later owner needs. False after a move to another link, for example.
    #[serde(skip)]
    is_written: bool,
    /// The effects of the last step must wait for a commit. Always true if the step has sent a command.
    #[serde(skip)]
    is_to_be_recorded: bool,
    /// The effects of the last step must wait until the cluster has confirmed that this node is the owner.
    #[serde(skip)]
    is_to_be_confirmed: bool,
    /// The CSeq numbers and the responses of the queries, which the record omits.
    #[serde(skip)]
    queries: Queries,
    /// The state at the present link. It has a monitor only while that link is ready, and holds events back only while
    /// `pending_commands` has a command that places a call.
    #[serde(skip)]
    pub pbx: Pbx,
}

/// A monitor as the client sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Monitor {
    pub xref: String,
    /// Events are written in the namespace of MonitorStart.
    pub namespace: String,
}

/// A client's service that was sent to the PBX and has no outcome yet. A command is recorded before it is sent, and is
/// never sent again, so it is carried out at most once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingCommand {
    #[serde(rename = "ask")]
    pub request_id: RequestId,
    pub open: OpenRequest,
    pub namespace: String,
    /// With the PBX's ids and device names.
    pub service: Service,
    /// The INFO is answered by this time in any case.
    pub answer_by: Timestamp,
    /// The link was lost or the PBX did not answer. Only a snapshot shows whether the service was carried out.
    #[serde(rename = "is_unsettled")]
    pub is_unresolved: bool,
    /// The call in a snapshot that this command has begun.
    pub found: Option<ConnectionId>,
    /// When a snapshot first did not show that the command was carried out.
    #[serde(default)]
    pub missed_at: Option<Timestamp>,
}

/// A client's service that was received while the link was not ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiting {
    pub open: OpenRequest,
    pub namespace: String,
    pub service: Service,
    pub until: Timestamp,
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

/// Read-only inputs of a step, besides the record.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub config: &'a SessionConfig,
    pub now: Timestamp,
}

impl Session {
    /// A session just signed in; see [`crate::dialog::sign_in`].
    pub(super) fn new(
        id: SessionId,
        appearance: Appearance,
        line: String,
        profile: Profile,
        link: String,
        dialog: Dialog,
    ) -> Self {
        Self {
            id,
            appearance,
            line,
            profile,
            link,
            dialog,
            began: Timestamp::default(),
            monitors: Vec::new(),
            calls: Calls::default(),
            calls_began: BTreeMap::new(),
            calls_ended: Vec::new(),
            parties: Parties::default(),
            reported_calls: Calls::default(),
            pbx_call_ids: BTreeMap::new(),
            pending_commands: Vec::new(),
            waiting: Vec::new(),
            answered: AnsweredRing::default(),
            outbox: Outbox::new(profile.answers_events()),
            unconfirmed: None,
            keepalive_at: None,
            is_out_of_service: false,
            is_do_not_disturb: false,
            is_forwarded: false,
            forwarded_to: None,
            has_unread_settings: false,
            is_unregistered: false,
            monitor_refusal: None,
            next_request_id: 1,
            next_xref: 1,
            unrecorded: 0,
            is_written: false,
            is_to_be_recorded: true,
            is_to_be_confirmed: false,
            queries: Queries::default(),
            pbx: Pbx::default(),
        }
    }

    /// Handles one input. Every input is accepted in every state, and no data causes a panic.
    pub fn step(&mut self, cx: Context<'_>, input: Input) -> Vec<Effect> {
        let mut effects = Vec::new();
        let had_calls = !self.calls.is_empty();
        self.decide_whether_to_record(cx.now, &input);
        let phone_before = self.phone_if_record_may_stay(&input);

        match input {
            Input::Request { flow, message } => self.on_request(cx, flow, &message, &mut effects),
            Input::Response { message } => self.on_response(cx, &message, &mut effects),
            Input::Undeliverable { cseq } => self.on_undeliverable(cx, cseq, &mut effects),
            Input::Reachable => {
                self.client_is_reachable();
                self.flush_events(cx, &mut effects);
            }
            Input::FlowLost => self.on_flow_lost(cx, &mut effects),
            Input::LinkUp { features } => self.on_link_up(cx, features, &mut effects),
            Input::LinkDown => self.on_link_down(cx, &mut effects),
            Input::Completed { request_id, result } => self.on_completed(cx, request_id, result, &mut effects),
            Input::PbxEvent { event } => self.on_pbx_event(cx, event, &mut effects),
            Input::Missed => self.on_missed(cx, &mut effects),
            Input::Chosen { appearance, link } => self.on_chosen(cx, *appearance, link, &mut effects),
            Input::Tick => self.on_tick(cx, &mut effects),
            Input::Retire { why: Retire::Superseded } => effects.push(Effect::End(EndReason::Superseded)),
            Input::Retire { why: Retire::Closed } => self.bye(cx, EndReason::Closed, &mut effects),
        }

        self.note_calls(cx.now);
        let has_calls = !self.calls.is_empty();
        if has_calls != had_calls {
            effects.push(Effect::HasCalls(has_calls));
        }
        // A session that has ended has no further effects.
        if let Some(end) = effects.iter().position(|effect| matches!(effect, Effect::End(_))) {
            effects.truncate(end + 1);
        }
        self.shrink();

        if let Some(before) = phone_before {
            self.skip_record_if_unchanged(&before, &effects);
        }
        if self.is_to_be_recorded {
            self.is_written = true;
            self.unrecorded = 0;
        }
        effects
    }

    /// Records when calls have begun and ended, and forgets the parties of the ended ones.
    fn note_calls(&mut self, now: Timestamp) {
        let Self { calls, calls_began, calls_ended, parties, pbx, .. } = self;
        parties.drop_former_names(calls);
        if !pbx.has_unreported() {
            parties.forget_ended(calls);
        }

        for call in calls_began.keys().filter(|call| !calls.contains(call)) {
            calls_ended.truncate(CALLS_ENDED_MAX - 1);
            calls_ended.retain(|(_, at)| now.ms_from(*at) < LINK_LAG_MS);
            calls_ended.insert(0, (call.clone(), now));
            calls_ended.shrink_to_fit();
        }

        calls_began.retain(|call, _| calls.contains(call));
        for call in calls.0.keys() {
            if !calls_began.contains_key(call) {
                calls_began.insert(call.clone(), now);
            }
        }
    }

    /// Frees the unused capacity of an idle session: four open requests take more memory than everything else in it.
    fn shrink(&mut self) {
        if self.pending_commands.is_empty() {
            self.pending_commands = Vec::new();
        }
        if self.waiting.is_empty() {
            self.waiting = Vec::new();
        }
        if self.outbox.waiting.is_empty() {
            self.outbox.waiting = VecDeque::new();
        }
        self.monitors.shrink_to_fit();
        self.answered.shrink();
        self.queries.answered.shrink();
    }

    /// When to call `step` with `Tick` at the latest.
    pub fn deadline(&self) -> Timestamp {
        let others = self.deadline_of_others();
        self.keepalive_at.map_or(others, |at| at.min(others))
    }

    /// The deadline without the keep-alive.
    fn deadline_of_others(&self) -> Timestamp {
        let mut first = self.expires_at();
        for pending in &self.pending_commands {
            first = first.min(pending.answer_by);
        }
        for waiting in &self.waiting {
            first = first.min(waiting.until);
        }
        if let Some(unconfirmed) = &self.unconfirmed {
            first = first.min(unconfirmed.repeat_at).min(unconfirmed.give_up_at);
        }
        let timers = [self.outbox.deadline(), self.pbx.deadline(), self.refresh_deadline()];
        for deadline in timers.into_iter().flatten() {
            first = first.min(deadline);
        }
        first
    }

    /// Continues after a restart or a takeover, from the record alone. Requests without a response are sent
    /// again, byte for byte, as retransmissions. Open services wait for a snapshot. The session actor then
    /// binds to the link, and [`Input::LinkUp`] starts the monitor again.
    pub fn resume(&mut self, cx: Context<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        if self.is_watch() {
            return effects;
        }

        self.require_record_unless_quiet();
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.pbx.inherited = self.calls.0.keys().cloned().collect();
        self.pbx.is_resumed = true;
        self.resume_keepalive(cx);
        #[cfg(feature = "mutants")]
        self.plant_bugs(cx, &mut effects);
        self.on_flow_lost(cx, &mut effects);
        effects
    }

    fn on_tick(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if cx.now >= self.expires_at() {
            self.bye(cx, EndReason::Expired, effects);
            return;
        }
        self.tick_unconfirmed(cx, effects);
        self.tick_pending(cx, effects);
        self.tick_waiting(cx, effects);
        self.tick_pbx(cx, effects);
        self.tick_outbox(cx, effects);
        self.tick_keepalive(cx, effects);
        self.flush_events(cx, effects);
        self.tick_refresh(cx, effects);
    }

    /// Ends the dialog from our side (RFC 3261 §15.1.1), best effort.
    fn bye(&mut self, cx: Context<'_>, reason: EndReason, effects: &mut Vec<Effect>) {
        self.skip_reserved_cseq();
        let (message, next_hop) = self.dialog.request("BYE", cx.config, None, true);
        effects.push(Effect::Send { message, next_hop });
        effects.push(Effect::End(reason));
    }

    /// Id of a client's service. A call that the service begins carries this id as correlator data. Commands use a
    /// counter in the record. Queries use an id from the time, so that they need no write.
    fn next_request_id(&mut self, cx: Context<'_>, open: &OpenRequest) -> RequestId {
        if open.is_query {
            return self.pbx.next_request_id(cx.now);
        }
        let request_id = RequestId(self.next_request_id);
        self.next_request_id += 1;
        request_id
    }
}

// Where to send a message to the client if its dialog has no open flow.

impl Session {
    /// A response goes to the sender of its request, which the Via names (RFC 3261 §18.2.2), or else along the
    /// dialog's route.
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

// A watch is a session without a client. It only follows the calls of a phone, and moves between nodes like any session.

const USER_AGENT: &str = "Lyncpin-watch";
/// No host has this name (RFC 6761).
const TARGET: &str = "sip:watch.phone-page.invalid";

impl Session {
    /// `random`: makes its id unique.
    pub fn watch(random: u64, appearance: Appearance, link: String, now: Timestamp) -> Self {
        let id = SessionId::new(format!("{WATCH_PREFIX}{random:016x}"));
        let dialog = Dialog {
            call_id: id.to_string(),
            local_tag: id.to_string(),
            remote_tag: String::new(),
            local: format!("<{TARGET}>"),
            remote: format!("<{TARGET}>"),
            epid: None,
            target: TARGET.to_owned(),
            routes: Vec::new(),
            local_cseq: 0,
            remote_cseq: RemoteCSeq::starting_at(0),
            session_expires_s: None,
            timer_supported: false,
            // A watch ignores this.
            expires_at: now,
            user_agent: USER_AGENT.to_owned(),
            invite_branch: None,
            began_cseq: 0,
            refresh: None,
        };
        let line = appearance.line.clone();
        let profile = Profile::of_user_agent(USER_AGENT);
        let monitors = vec![Monitor { xref: String::new(), namespace: String::new() }];
        Self {
            began: now,
            monitors,
            has_unread_settings: true,
            ..Self::new(id, appearance, line, profile, link, dialog)
        }
    }

    pub fn is_watch(&self) -> bool {
        self.id.is_watch()
    }

    /// The kind of its client, as administrators see it.
    pub fn client_name(&self) -> &str {
        if self.is_watch() {
            return "watch";
        }
        if is_phone_page(&self.dialog.user_agent) { "phone_page" } else { self.profile.name() }
    }

    fn expires_at(&self) -> Timestamp {
        if self.is_watch() { Timestamp(u64::MAX) } else { self.dialog.expires_at }
    }
}
