//! Commands of the phone page and of programs.
//!
//! A command takes the path of a Lync client's service: it is committed, sent once, and [resolved](super::resolve) if its
//! answer is lost. Its id stays in the record with its result. So any node may repeat a command at any time.

use lyncpin_protocol::csta::{Failure, LocalState, Outcome, Service};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::effect::Effect;
use super::shown::Phase;
use super::{Context, ReplyTo, Session, Waiting};

/// Commands whose ids a session keeps. Of more, the oldest result is dropped.
pub(super) const COMMANDS_MAX: usize = 64;
/// A result is kept for at least this long. The copies of a command arrive within ten seconds.
const RESULT_KEPT_MS: u64 = 30_000;

/// The same in each copy of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandId(pub u64);

impl CommandId {
    pub fn of(text: &str) -> Self {
        Self(fingerprint(text.as_bytes()))
    }
}

/// A service that changes something at a user's phone. Its devices and connections name the session's line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    pub id: CommandId,
    /// It is carried out only while the session is controlled for this user.
    pub user: String,
    pub service: Service,
    /// After this time it is not sent to the phone system.
    pub deadline: Timestamp,
    /// The link through which it must be sent, because only that server has the caller whom it fetches.
    pub server: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CommandResult {
    /// `call`: the call that the command has begun, or that results from it.
    Done { call: Option<String> },
    /// Definite.
    Refused(Failure),
    /// Definite for this copy: its deadline has passed, or the session is not controlled for its user.
    Late,
    /// Definite for this copy: too many commands are open.
    Busy,
    /// It may have been carried out.
    Unknown,
}

impl From<Outcome> for CommandResult {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Failed(failure) => Self::Refused(failure),
            Outcome::MakeCall { calling: call }
            | Outcome::ConsultationCall { initiated: call }
            | Outcome::TransferCall { transferred: call, .. }
            | Outcome::SingleStepTransferCall { transferred: call, .. }
            | Outcome::ConferenceCall { conference: call, .. }
            | Outcome::SingleStepConferenceCall { conferenced: call } => Self::Done { call: Some(call.call) },
            _ => Self::Done { call: None },
        }
    }
}

/// A command in the record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KnownCommand {
    pub id: CommandId,
    pub at: Timestamp,
    /// `None`: it is one of the session's waiting or pending services.
    pub result: Option<CommandResult>,
    /// Until the result names the call that it has placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placing: Option<Placing>,
}

/// What the page shows about a call that it has placed, and no event reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Placing {
    /// Before the dial plan.
    pub number: String,
    /// The call that was held for it.
    pub held: Option<String>,
}

impl Session {
    /// Whether a command with this id is open, or has a result.
    pub fn knows(&self, id: CommandId) -> bool {
        self.control.iter().flat_map(|control| &control.commands).any(|known| known.id == id)
    }

    /// `None`: the command is open, or not known.
    pub fn result_of(&self, id: CommandId) -> Option<CommandResult> {
        self.control.as_ref()?.commands.iter().find(|known| known.id == id)?.result.clone()
    }

    pub(super) fn on_command(&mut self, cx: Context<'_>, command: Command, effects: &mut Vec<Effect>) {
        let Command { id, user, service, deadline, .. } = command;
        // A plain call is no consultation for the user, even if the phone system gets one.
        let placing = match &service {
            Service::MakeCall { called, .. } => Some(Placing { number: called.clone(), held: None }),
            Service::ConsultationCall { existing, consulted, .. } => {
                Some(Placing { number: consulted.clone(), held: Some(existing.call.clone()) })
            }
            _ => None,
        };
        let (service, is_for_user) = (self.fit_to_calls(cx, service), self.is_for(&user));
        let Some(control) = self.control.as_mut().filter(|_| is_for_user) else {
            return effects.push(Effect::Answer { id, result: CommandResult::Late });
        };
        if let Some(known) = control.commands.iter().find(|known| known.id == id) {
            return effects.extend(known.result.clone().map(|result| Effect::Answer { id, result }));
        }
        if deadline <= cx.now {
            return effects.push(Effect::Answer { id, result: CommandResult::Late });
        }
        if !service.changes_world() {
            let result = CommandResult::Refused(Failure::service_not_supported());
            return effects.push(Effect::Answer { id, result });
        }

        let commands = &mut control.commands;
        commands.retain(|known| known.result.is_none() || cx.now.ms_from(known.at) < RESULT_KEPT_MS);
        if commands.len() >= COMMANDS_MAX {
            let Some(oldest) = commands.iter().position(|known| known.result.is_some()) else {
                return effects.push(Effect::Answer { id, result: CommandResult::Busy });
            };
            commands.remove(oldest);
        }
        commands.push(KnownCommand { id, at: cx.now, result: None, placing });

        let until = deadline.min(cx.now.after_ms(cx.config.info_timeout_ms));
        self.put_to_pbx(
            cx,
            Waiting { reply_to: ReplyTo::Command(id), namespace: String::new(), service, until },
            effects,
        );
    }

    /// A call during a conversation holds that conversation, and a ringing call is transferred by deflecting it. The
    /// session decides that, because the sender's copy of the record may lag.
    fn fit_to_calls(&self, cx: Context<'_>, service: Service) -> Service {
        match service {
            Service::MakeCall { ref called, .. } if self.offers(cx.config, "consultationCall") => {
                let Some(talking) = self.shown_calls().into_iter().find(|call| call.phase == Phase::Talking) else {
                    return service;
                };
                let existing = self.connection(&talking.id);
                Service::ConsultationCall { existing, consulted: called.clone(), correlator: None }
            }
            Service::SingleStepTransferCall { active, to }
                if self.calls.0.get(&active.call).is_some_and(|call| call.local == LocalState::Alerting) =>
            {
                Service::DeflectCall { call: active, to }
            }
            service => service,
        }
    }

    /// Stores the result, and answers each copy that waits for it. A result that holds only for one copy is not stored.
    pub(super) fn answer_command(&mut self, id: CommandId, result: CommandResult, effects: &mut Vec<Effect>) {
        if let Some(control) = &mut self.control
            && let Some(at) = control.commands.iter().position(|known| known.id == id)
        {
            let placing = control.commands[at].placing.take();
            control.commands[at].result = Some(result.clone());
            match (&result, placing) {
                (CommandResult::Late | CommandResult::Busy, _) => drop(control.commands.remove(at)),
                (CommandResult::Done { call: Some(call) }, Some(placing)) => control.note_placed(call, placing),
                _ => {}
            }
        }
        effects.push(Effect::Answer { id, result });
    }
}
