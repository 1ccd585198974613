//! One session: it follows one line appearance, and carries out its user's commands. [`Session`] is all of its state, and
//! [`Session::step`] changes it.
//!
//! A session has a [Lync client](client), or none. Without one it is a [watch](control), which the phone page and programs
//! use. With a client:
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
mod client;
pub mod command;
pub mod config;
pub mod control;
pub mod deadline;
pub mod effect;
pub mod input;
mod invariants;
mod keepalive;
mod lane;
mod pbx;
#[cfg(feature = "mutants")]
mod planted_bugs;
mod query;
pub mod reconcile;
mod report;
mod request;
mod resolve;
mod service;
pub mod shown;
mod stored;

use std::collections::BTreeMap;

use lyncpin_protocol::csta::{ConnectionId, Failure, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::batch::Batch;
use self::call::Calls;
pub use self::client::{LyncClient, MONITORS_MAX, Monitor, Unconfirmed};
use self::command::CommandId;
use self::config::SessionConfig;
use self::control::Control;
use self::effect::{Effect, EndReason, RequestId};
use self::input::{Input, Retire};
pub use self::invariants::SessionViolation;
pub use self::keepalive::UNRECORDED_MAX;
pub(crate) use self::pbx::{Names, Parties, keep_names};
pub use self::pbx::{Pbx, SILENCE_RETRY_MS, SNAPSHOT_RETRY_MS, outdate_message_lamp};
pub use self::query::OpenQueries;
pub(super) use self::request::{interval_too_short, record_routes, unknown_extension, warning};
use crate::dialog::profile::is_former_page;
use crate::dialog::transaction::OpenRequest;
use crate::people::user_index::Appearance;

/// The longest delay between two nodes' copies of an event that a switchover allows for.
const LINK_LAG_MS: u64 = 2_000;
/// A transfer ends two calls at once.
const CALLS_ENDED_MAX: usize = 2;

/// The state of a session. [`stored`] has its form in the record, which omits the last four fields.
///
/// [`Session::check_invariants`] checks the relations between the fields.
#[derive(Clone, Debug, PartialEq)]
pub struct Session {
    /// The key of the record. It also shows whether this is a watch.
    pub id: SessionId,
    /// The user, and the phone that this session follows.
    pub appearance: Appearance,
    /// The line URI byte for byte as the client writes it: the client compares strings.
    pub line: String,
    /// Name of the session's CTI link.
    pub link: String,
    /// When the user signed in: of two sessions of one endpoint the later one stays.
    pub began: Timestamp,
    /// `None`: it is a watch.
    pub client: Option<Box<LyncClient>>,
    /// Only a watch has it, while its user controls the phone.
    pub control: Option<Box<Control>>,
    /// The calls that the PBX reports, with the client's ids and device names. At most `CALLS_MAX`.
    pub calls: Calls,
    /// When each call began. It has the same keys as `calls`.
    pub calls_began: BTreeMap<String, Timestamp>,
    /// The last calls that have ended, and when. The link of the next owner may not have seen their end yet.
    calls_ended: Vec<(String, Timestamp)>,
    /// What the PBX has reported about the parties of the calls, such as their display names.
    parties: Parties,
    /// The PBX's id of a call by the client's id, where they differ. At most `PBX_CALL_IDS_MAX`.
    pub pbx_call_ids: BTreeMap<String, String>,
    /// The user's services that were sent to the PBX and have no outcome yet, each with its own id. If the link is not
    /// ready, all are unresolved.
    pub pending_commands: Vec<PendingCommand>,
    /// Services that wait for the link, in order. A service is waiting, pending or answered, and only one of these.
    pub waiting: Vec<Waiting>,
    /// The link has been down for so long that the user is shown an outage.
    pub is_out_of_service: bool,
    /// Whether do not disturb is on, as the phone system has reported it since the session began.
    pub is_do_not_disturb: bool,
    /// Whether all calls are forwarded, as the phone system has reported it since the session began.
    is_forwarded: bool,
    /// The destination of that forwarding, as a client gets it. The front desk sees it.
    forwarded_to: Option<String>,
    /// A watch has not read these two settings yet.
    has_unread_settings: bool,
    /// The phone system has reported that the phone itself is out of service.
    pub is_unregistered: bool,
    /// Why the phone system has refused the last MonitorStart.
    pub monitor_refusal: Option<Box<Failure>>,
    /// The id of the next command at the link. It is above the ids of all earlier ones, also after a takeover.
    next_request_id: u64,
    /// The record has everything that a later owner needs. False after a move to another link, for example.
    is_written: bool,
    /// The effects of the last step must wait for a commit. Always true if the step has sent a command.
    is_to_be_recorded: bool,
    /// The effects of the last step must wait until the cluster has confirmed that this node is the owner.
    is_to_be_confirmed: bool,
    /// The state at the present link. It has a monitor only while that link is ready, and holds events back only while
    /// `pending_commands` has a command that places a call.
    pub pbx: Pbx,
}

/// Who waits for the outcome of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum ReplyTo {
    /// The Lync client, with this INFO.
    Request(OpenRequest),
    /// The senders of this [command].
    Command(CommandId),
}

impl ReplyTo {
    pub fn request(&self) -> Option<&OpenRequest> {
        match self {
            Self::Request(open) => Some(open),
            Self::Command(_) => None,
        }
    }

    pub fn request_mut(&mut self) -> Option<&mut OpenRequest> {
        match self {
            Self::Request(open) => Some(open),
            Self::Command(_) => None,
        }
    }

    /// See [`OpenQueries`].
    pub fn is_query(&self) -> bool {
        self.request().is_some_and(|open| open.is_query)
    }
}

/// A user's service that was sent to the PBX and has no outcome yet. A command is recorded before it is sent, and is
/// never sent again, so it is carried out at most once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingCommand {
    #[serde(rename = "ask")]
    pub request_id: RequestId,
    #[serde(rename = "open")]
    pub reply_to: ReplyTo,
    /// Of the client's XML. Empty for a watch.
    pub namespace: String,
    /// With the PBX's ids and device names.
    pub service: Service,
    /// It is answered by this time in any case.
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

/// A user's service that was received while the link was not ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiting {
    #[serde(rename = "open")]
    pub reply_to: ReplyTo,
    /// Of the client's XML. Empty for a watch.
    pub namespace: String,
    pub service: Service,
    pub until: Timestamp,
}

/// Read-only inputs of a step, besides the record.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub config: &'a SessionConfig,
    pub now: Timestamp,
}

impl Session {
    /// A session without a client. See [`crate::dialog::sign_in`] and [`Session::watch`].
    pub(super) fn new(id: SessionId, appearance: Appearance, line: String, link: String, began: Timestamp) -> Self {
        Self {
            id,
            appearance,
            line,
            link,
            began,
            client: None,
            control: None,
            calls: Calls::default(),
            calls_began: BTreeMap::new(),
            calls_ended: Vec::new(),
            parties: Parties::default(),
            pbx_call_ids: BTreeMap::new(),
            pending_commands: Vec::new(),
            waiting: Vec::new(),
            is_out_of_service: false,
            is_do_not_disturb: false,
            is_forwarded: false,
            forwarded_to: None,
            has_unread_settings: false,
            is_unregistered: false,
            monitor_refusal: None,
            next_request_id: 1,
            is_written: false,
            is_to_be_recorded: true,
            is_to_be_confirmed: false,
            pbx: Pbx::default(),
        }
    }

    pub fn is_watch(&self) -> bool {
        self.client.is_none()
    }

    /// Whether its client is a program outside the gateway.
    pub fn is_lync(&self) -> bool {
        self.client.as_ref().is_some_and(|client| !is_former_page(&client.dialog.user_agent))
    }

    /// The kind of its client, as administrators see it.
    pub fn client_name(&self) -> &str {
        match &self.client {
            Some(client) if self.is_lync() => client.profile.name(),
            None if self.control.is_none() => "watch",
            _ => "phone_page",
        }
    }

    /// Whether the phone needs a monitor at the PBX. That of a watch always does.
    pub fn wants_monitor(&self) -> bool {
        self.client.as_ref().is_none_or(|client| !client.monitors.is_empty())
    }

    /// Whether a user waits for the first sight of the phone.
    pub fn is_signing_in(&self) -> bool {
        !self.wants_monitor() || (self.control.is_some() && !self.is_ready())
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
            Input::Reachable => self.on_reachable(cx, &mut effects),
            Input::FlowLost => self.on_flow_lost(cx, &mut effects),
            Input::Command(command) => self.on_command(cx, *command, &mut effects),
            Input::Assign(assignment) => self.on_assignment(cx, *assignment, &mut effects),
            Input::ReadSettings => self.on_read_settings(cx, &mut effects),
            Input::LinkUp { features } => self.on_link_up(cx, features, &mut effects),
            Input::LinkDown => self.on_link_down(cx, &mut effects),
            Input::Completed { request_id, result } => self.on_completed(cx, request_id, result, &mut effects),
            Input::PbxEvent { event } => self.on_pbx_event(cx, event, &mut effects),
            Input::Missed => self.on_missed(cx, &mut effects),
            Input::Chosen { appearance, link } => self.on_chosen(cx, *appearance, link, &mut effects),
            Input::Tick => self.on_tick(cx, &mut effects),
            Input::Retire { why: Retire::Superseded } => effects.push(Effect::End(EndReason::Superseded)),
            Input::Retire { why: Retire::Closed } => match &mut self.client {
                Some(client) => client.bye(cx, EndReason::Closed, &mut effects),
                None => effects.push(Effect::End(EndReason::Closed)),
            },
        }

        self.note_calls(cx.now);
        if let Some(control) = &mut self.control {
            control.note_calls(&self.line, &self.calls, cx.now);
            control.is_ready |= self.pbx.has_read_phone();
        }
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
            if let Some(client) = &mut self.client {
                client.unrecorded = 0;
                client.unused_cseq = None;
            }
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
        if let Some(client) = &mut self.client {
            client.shrink();
        }
    }

    /// When to call `step` with `Tick` at the latest.
    pub fn deadline(&self) -> Timestamp {
        let others = self.deadline_of_others();
        self.client.as_ref().and_then(|client| client.keepalive_at).map_or(others, |at| at.min(others))
    }

    /// The deadline without the keep-alive. An idle watch has none.
    fn deadline_of_others(&self) -> Timestamp {
        let pending = self.pending_commands.iter().map(|pending| pending.answer_by);
        let waiting = self.waiting.iter().map(|waiting| waiting.until);
        let of_client = self.client.as_deref().map(LyncClient::deadline);
        let of_control = self.control.as_deref().and_then(Control::deadline);
        pending
            .chain(waiting)
            .chain(of_client)
            .chain(of_control)
            .chain(self.pbx.deadline())
            .min()
            .unwrap_or(Timestamp(u64::MAX))
    }

    /// Continues after a restart or a takeover, from the record alone. Requests without a response are sent
    /// again, byte for byte, as retransmissions. Open services wait for a snapshot. The session actor then
    /// binds to the link, and [`Input::LinkUp`] starts the monitor again.
    pub fn resume(&mut self, cx: Context<'_>) -> Vec<Effect> {
        let mut effects = Vec::new();
        self.require_record_unless_quiet();
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.pbx.inherited = self.calls.0.keys().cloned().collect();
        self.pbx.is_resumed = true;
        if let Some(client) = &mut self.client {
            client.resume_keepalive(cx);
        }
        #[cfg(feature = "mutants")]
        self.plant_bugs(cx, &mut effects);
        self.on_flow_lost(cx, &mut effects);
        effects
    }

    fn on_tick(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if let Some(client) = &mut self.client {
            if cx.now >= client.dialog.expires_at {
                return client.bye(cx, EndReason::Expired, effects);
            }
            client.tick_unconfirmed(cx, effects);
        }
        self.tick_pending(cx, effects);
        self.tick_waiting(cx, effects);
        self.tick_pbx(cx, effects);
        if let Some(client) = &mut self.client {
            client.tick_outbox(cx, effects);
            client.tick_keepalive(cx, effects);
            client.flush(cx, &self.line, &self.calls, effects);
            client.tick_refresh(cx, effects);
        }
    }

    /// Id of a user's service. A call that the service begins carries this id as correlator data. Commands use a
    /// counter in the record. Queries use an id from the time, so that they need no write.
    fn next_request_id(&mut self, cx: Context<'_>, reply_to: &ReplyTo) -> RequestId {
        if reply_to.is_query() {
            return self.pbx.next_request_id(cx.now);
        }
        let request_id = RequestId(self.next_request_id);
        self.next_request_id += 1;
        request_id
    }

    /// The Lync client's requests without a response.
    fn open_requests(&self) -> impl Iterator<Item = &OpenRequest> {
        let pending = self.pending_commands.iter().map(|pending| &pending.reply_to);
        pending.chain(self.waiting.iter().map(|waiting| &waiting.reply_to)).filter_map(ReplyTo::request)
    }
}
