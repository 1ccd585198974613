//! Carries out a person's commands on the home node: each at most once, and none after its deadline.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use axum::response::{IntoResponse, Response};
use lyncpin_config::Cti;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::numbers::written_number::Pin;
use lyncpin_core::people::user_profile::{Choice, Consultation, UserProfile};
use lyncpin_cti::asterisk::Forbidden;
use lyncpin_http::{ApiError, Done};
use lyncpin_node::client::{Phase, RccUser, Reply, Unanswered};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_task;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use crate::PhonePage;
use crate::client::PhoneClient;
use crate::dialling::send_pin;
use crate::home::{Location, PeerError, Request};
use crate::view::PhoneCommand;

/// A command is sent to the phone system within this time, or never. The page reports it one second later.
const SEND_TIMEOUT_MS: u64 = 9_000;
/// The session answers at the deadline. This much later, its answer is no longer awaited.
const ANSWER_LATE_MS: u64 = 700;
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// Longest number, address or digits in a command.
const TEXT_BYTES_MAX: usize = 256;

pub(super) fn checked(text: &str) -> Result<&str, PhoneError> {
    match text.trim() {
        "" => Err(PhoneErrorCode::NumberMissing.refused()),
        text if text.len() > TEXT_BYTES_MAX => Err(PhoneErrorCode::NumberTooLong.refused()),
        text => Ok(text),
    }
}

impl PhonePage {
    /// Carries out a command that this node has received.
    pub(super) async fn submit_anywhere(
        &self,
        user: &str,
        mut request: CommandRequest,
    ) -> Result<Done, PhoneCommandError> {
        if request.deadline.is_some() {
            return self.submit_at_home(user, request).await;
        }
        // This client sends no deadline and no copies. So this node does both, as the page would.
        let deadline = self.home.earliest_arrival(self.node.clock.now()).after_ms(SEND_TIMEOUT_MS);
        if request.id.is_none()
            && let Ok(bits) = getrandom::u64()
        {
            request.id = Some(format!("{bits:016x}"));
        }
        // After a failover, a copy would send its digits again.
        let may_repeat =
            request.id.is_some() && !matches!(request.action, PhoneAction::Command(PhoneCommand::Digits { .. }));
        let mut failure = PhoneCommandError::Late;
        while let left_ms @ 1.. = deadline.ms_from(self.node.clock.now()) {
            if let Some(time) = self.home_time() {
                request.deadline = Some(NodeTime { at: time.at.after_ms(left_ms), ..time });
                match self.submit_at_home(user, request.clone()).await {
                    Err(PhoneCommandError::Late) => {}
                    Err(PhoneCommandError::Unanswered) if may_repeat => failure = PhoneCommandError::Unanswered,
                    result => return result,
                }
            }
            sleep(RETRY_AFTER).await;
        }
        self.record_failure(user, &request.action, request.id.as_deref(), &failure.clone().into());
        Err(failure)
    }

    async fn submit_at_home(&self, user: &str, request: CommandRequest) -> Result<Done, PhoneCommandError> {
        let mut places = self.home.location.subscribe();
        let place = places.borrow_and_update().clone();
        match place {
            Location::Here => self.submit_here(user, request).await,
            Location::At(node) if self.node.may_act() => tokio::select! {
                reply = self.send_request(&node, Request::Command { user: user.to_owned(), request, knows_codes: true }) => match reply {
                    Ok(result) => result,
                    Err(PeerError::NotSupported | PeerError::NotNow) => Err(PhoneCommandError::Late),
                    Err(PeerError::Unanswered) => Err(PhoneCommandError::Unanswered),
                },
                _ = places.changed() => Err(PhoneCommandError::Unanswered),
            },
            Location::At(_) | Location::Unknown => Err(PhoneCommandError::Late),
        }
    }

    /// Carries out a command on this node, which is the home node. Copies of a command get the first one's result.
    pub(super) async fn submit_here(&self, user: &str, request: CommandRequest) -> Result<Done, PhoneCommandError> {
        let CommandRequest { action, id, deadline, call } = request;
        let now = self.node.clock.now();
        let Some(deadline) = deadline else { return Err(PhoneCommandError::Late) };
        if deadline.clock != self.home.clock || deadline.at <= now {
            return Err(PhoneCommandError::Late);
        }
        let deadline = deadline.at.min(now.after_ms(SEND_TIMEOUT_MS));

        let record_failure = |error: &PhoneError| self.record_failure(user, &action, id.as_deref(), error);
        let client = self.client(user).inspect_err(record_failure)?;
        // A page that is open at the other node shows itself only by its polls.
        client.touch();
        let carrying_out = async || match action.clone() {
            PhoneAction::Choose(choice) => Ok(self.choose_phone(user.to_owned(), choice).await?),
            PhoneAction::Dial { number, key } => self
                .dial(&client, &number, key, id.as_deref(), deadline)
                .await
                .map(|pbx_id| Done { pbx_id, ..Done::new("dialled") }),
            PhoneAction::Poll => {
                client.poll.notify_one();
                Ok(Done::new("done"))
            }
            PhoneAction::Command(command) => self
                .execute(&client, &command, call.as_deref(), id.as_deref(), deadline)
                .await
                .map(|_| Done::new("done")),
        };
        let recording = async || {
            carrying_out().await.inspect_err(|error: &PhoneCommandError| record_failure(&error.clone().into()))
        };
        client.result_of(id.as_deref()).get_or_init(recording).await.clone()
    }

    /// Returns the id of the call that the command has begun. `call`: see [`CommandRequest::call`].
    pub(super) async fn execute(
        &self,
        client: &PhoneClient,
        command: &PhoneCommand,
        call: Option<&str>,
        id: Option<&str>,
        deadline: Timestamp,
    ) -> Result<Option<String>, PhoneCommandError> {
        let user = &client.user;
        let see = |profile: &mut UserProfile| profile.marks.seen_ms = now_ms();
        match command {
            PhoneCommand::SeeMissed => self.change_record(user, see).await?,
            PhoneCommand::ClearRecent => self.change_record(user, |profile| profile.clear_recent(now_ms())).await?,
            PhoneCommand::AddFavourite { number } => {
                let favourite = self.names.to_sip(number).await;
                self.add_favourite(user, checked(&favourite)?).await?;
            }
            PhoneCommand::RemoveFavourite { number } => {
                let sip = self.names.to_sip(number).await;
                self.change_record(user, |profile| {
                    profile.favourites.retain(|one| one != number.trim() && *one != sip)
                })
                .await?;
            }
            PhoneCommand::Refresh => client.refresh.notify_one(),
            _ => {
                let (command, pin) = self.read_command(user, command, Source::Program).await?;
                let command = self.as_dialled(user, &command)?;
                let server = self.server_for(user, &command, call).await?;
                return self.execute_at_phone(client, &command, server, pin, id, deadline).await;
            }
        }
        Ok(None)
    }

    async fn execute_at_phone(
        &self,
        client: &PhoneClient,
        command: &PhoneCommand,
        server: Option<String>,
        pin: Option<Pin>,
        id: Option<&str>,
        deadline: Timestamp,
    ) -> Result<Option<String>, PhoneCommandError> {
        let left = |grace_ms| Duration::from_millis(deadline.after_ms(grace_ms).ms_from(self.node.clock.now()));
        let places_call = matches!(command, PhoneCommand::Call { .. } | PhoneCommand::Consult { .. });
        let mut unrecorded_call = if places_call { id } else { None };
        while !left(0).is_zero() {
            let lasting = client.session(left(0)).await?;
            let session = lasting.clone().with_deadline(deadline).at_server(server.clone());
            if pin.is_some() && !client.can("generateDigits") {
                return Err(PhoneErrorCode::NotSupported.refused().into());
            }
            if let Some(id) = unrecorded_call.take() {
                self.record_call(&client.user, id).await?;
            }

            let sending = timeout(left(ANSWER_LATE_MS), send(client, &session, command));
            match sending.await.unwrap_or(Ok(Err(Unanswered::TimedOut)))? {
                Err(Unanswered::Sip { status: 481, is_repeat: false, .. }) => client.sign_in_again(&session),
                Err(error) if error.is_definite() && error.is_for_now() => sleep(RETRY_AFTER).await,
                Ok(reply) if !reply.is_done() && left(0).is_zero() => break,
                reply => {
                    let begun = reply.as_ref().ok().and_then(Reply::call).map(|call| call.call.clone());
                    let phone = self.own_phone(&client.user).ok();
                    outcome(reply, phone.and_then(|phone| self.link_of(&phone)))?;
                    if let (PhoneCommand::Consult { call: held, .. }, Some(id)) = (command, &begun) {
                        let consultation = Consultation { id: id.clone(), held: held.clone() };
                        self.change_soon(&client.user, move |phone| phone.add_consultation(consultation.clone()));
                    }
                    if let Some((call, pin)) = begun.clone().zip(pin) {
                        spawn_task(send_pin(lasting, call, pin));
                    }
                    client.show();
                    return Ok(begun);
                }
            }
        }
        Err(PhoneCommandError::Late)
    }

    /// Stores the id of a command that dials, so that the next home node does not dial for a copy of it. Other commands
    /// name the state that they want, so a copy does no harm. Digits are never sent again.
    async fn record_call(&self, user: &str, id: &str) -> Result<(), PhoneError> {
        let begin = |profile: &mut UserProfile| {
            if !profile.begin_dialling(id) {
                return Err(PhoneErrorCode::MaybeDialled.failed());
            }
            Ok(())
        };
        self.edit_record(user, &begin).await
    }
}

/// The result of a command, for the person.
fn outcome(reply: Result<Reply, Unanswered>, link: Option<&Cti>) -> Result<(), PhoneError> {
    let reply = match reply {
        Ok(reply) => reply,
        Err(error) if error.is_definite() => return Err(PhoneErrorCode::TryAgain.failed()),
        Err(_) => return Err(PhoneErrorCode::NoResponse.failed()),
    };
    let Some(failure) = reply.refusal() else { return Ok(()) };
    match link.and_then(|link| Forbidden::from_failure(link, failure)) {
        Some(Forbidden::SideEffects) => return Err(PhoneErrorCode::SideEffectForbidden.refused()),
        Some(Forbidden::ForwardOutside) => return Err(PhoneErrorCode::ForwardingForbidden.refused()),
        None => {}
    }
    let problem = match failure.value().unwrap_or_default() {
        "invalidCalledDeviceState" => PhoneErrorCode::PartyUnavailable,
        reason if reason.contains("Called") || reason.contains("estination") => PhoneErrorCode::InvalidNumber,
        reason if reason.contains("OutOfService") => PhoneErrorCode::PhoneNotConnected,
        "serviceNotSupported" | "requestIncompatibleWithDevice" => PhoneErrorCode::NotSupported,
        // The call exists, but it still rings, for example.
        reason if reason.ends_with("State") || reason.starts_with("requestIncompatible") => PhoneErrorCode::Refused,
        reason if reason.starts_with("noCall") || reason.contains("onnection") => PhoneErrorCode::CallEnded,
        _ => PhoneErrorCode::Refused,
    };
    Err(problem.refused())
}

/// Err: the command is invalid, and nothing was sent.
async fn send(
    client: &PhoneClient,
    session: &RccUser,
    command: &PhoneCommand,
) -> Result<Result<Reply, Unanswered>, PhoneError> {
    Ok(match command {
        PhoneCommand::Call { number } => {
            let number = checked(number)?;
            let talking = session.with_view(|view| {
                let call = view.calls().iter().find(|call| call.phase() == Phase::Talking);
                call.map(|call| call.id.clone())
            });
            match talking {
                // The phone system holds the present call.
                Some(call) if client.can("consultationCall") => session.consult(&call, number).await,
                _ => session.make_call(number).await,
            }
        }
        PhoneCommand::Answer { call } => session.answer(call).await,
        PhoneCommand::Hold { call } => session.hold(call).await,
        PhoneCommand::Resume { call } => session.retrieve(call).await,
        PhoneCommand::End { call } => session.hang_up(call).await,
        PhoneCommand::Transfer { call, number } => {
            let number = checked(number)?;
            if session.with_view(|view| view.phase(call) == Some(Phase::Alerting)) {
                session.deflect(call, number).await
            } else {
                session.blind_transfer(call, number).await
            }
        }
        PhoneCommand::Connect { held, active } => session.transfer(held, active).await,
        PhoneCommand::Digits { call, digits } => session.send_digits(call, checked(digits)?).await,
        PhoneCommand::Forward { number } => session.forward(number.as_deref().map(checked).transpose()?).await,
        PhoneCommand::DoNotDisturb { is_on } => session.set_do_not_disturb(*is_on).await,
        PhoneCommand::Consult { call, number } => session.consult(call, checked(number)?).await,
        PhoneCommand::Conference { held, active } => session.conference(held, active).await,
        PhoneCommand::Swap { held, active } => session.alternate(held, active).await,
        PhoneCommand::Reconnect { held, active } => session.reconnect(active, held).await,
        PhoneCommand::SeeMissed
        | PhoneCommand::ClearRecent
        | PhoneCommand::AddFavourite { .. }
        | PhoneCommand::RemoveFavourite { .. }
        | PhoneCommand::PickUp { .. }
        | PhoneCommand::ToMailbox { .. }
        | PhoneCommand::Refresh => return Err(PhoneErrorCode::Internal.failed()),
    })
}

// A command with its deadline. The deadline is a time of the node that carries the command out: the page receives
// that node's time with the events, and adds the time that is left. So the browser's clock does not matter, and a
// request that has waited in a socket is recognised as late.

/// A time on the clock of one node, written as `3f2a91c0.1766744589000`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeTime {
    /// Random, and new with each start of a node. Times of two clocks cannot be compared.
    pub clock: u32,
    pub at: Timestamp,
}

impl fmt::Display for NodeTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}.{}", self.clock, self.at.0)
    }
}

impl FromStr for NodeTime {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (clock, ms) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self { clock: u32::from_str_radix(clock, 16)?, at: Timestamp(ms.parse()?) })
    }
}

/// A request that changes something at a person's phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandRequest {
    pub action: PhoneAction,
    /// The request's id, which is the same in each of its copies. Only one copy is carried out.
    pub id: Option<String>,
    /// `None`: the time counts from the request's arrival.
    pub deadline: Option<NodeTime>,
    /// The only ringing or parked call that the command may fetch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PhoneAction {
    Command(PhoneCommand),
    Choose(Choice),
    /// A program dials. The person need not be signed in.
    Dial {
        number: String,
        key: Option<DialKey>,
    },
    /// Reads the phone's settings like [`PhoneCommand::Refresh`], when it is this phone's turn.
    Poll,
}

/// An `Idempotency-Key`, in a form that does not reveal the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DialKey {
    /// The hash of the key.
    pub id: u64,
    /// The hash of key and number.
    pub request: u64,
}

/// Why a command has no success.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PhoneCommandError {
    #[error(transparent)]
    #[serde(rename = "Problem")]
    Phone(#[from] PhoneError),
    /// A [`Self::Phone`] without a code.
    #[error(transparent)]
    #[serde(rename = "NotDone")]
    Api(#[from] ApiError),
    /// Definite for this copy. Also if the deadline is a time of a node that no longer carries commands out.
    #[error("{}", PhoneErrorCode::Late.text())]
    Late,
    /// Unresolved. A copy with the same id may be sent.
    #[error("{}", PhoneErrorCode::NodeSilent.text())]
    Unanswered,
}

impl From<PhoneCommandError> for PhoneError {
    fn from(error: PhoneCommandError) -> Self {
        match error {
            PhoneCommandError::Phone(error) => error,
            PhoneCommandError::Api(reason) => Self::from_text(reason),
            PhoneCommandError::Late => PhoneErrorCode::Late.failed(),
            PhoneCommandError::Unanswered => PhoneErrorCode::NodeSilent.failed(),
        }
    }
}

impl IntoResponse for PhoneCommandError {
    fn into_response(self) -> Response {
        PhoneError::from(self).into_response()
    }
}
