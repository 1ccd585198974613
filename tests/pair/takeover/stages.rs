//! The exchanges that a fault may interrupt, and how a test brings a user to each of them.

use std::rc::Rc;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use lyncpin_lab::client::{Phase, RccUser, Reply, SignInError, Unanswered};
use lyncpin_lab::pbx::{Did, Entry, Occurrence, Request};
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::sip::Message;

use crate::support::lines::{Cue, Line};
use crate::support::pair::{PATIENCE, Pair, device};
use crate::support::retry::sign_in;

/// The exchange in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    Invite,
    /// ACK, GetCSTAFeatures and MonitorStart, which a client sends at once after its INVITE was accepted.
    Welcome,
    SystemStatus,
    Features,
    MakeCall,
    Answer,
    Hold,
    Retrieve,
    Consult,
    Transfer,
    Conference,
    Clear,
    /// The BYE, without the MonitorStop before it.
    SignOut,
    /// The PBX reports a call, and the node sends an INFO about it to the client.
    Incoming,
}

pub const ACTS: [Act; 14] = [
    Act::Invite,
    Act::Welcome,
    Act::SystemStatus,
    Act::Features,
    Act::MakeCall,
    Act::Answer,
    Act::Hold,
    Act::Retrieve,
    Act::Consult,
    Act::Transfer,
    Act::Conference,
    Act::Clear,
    Act::SignOut,
    Act::Incoming,
];

impl Act {
    /// The name of the service at the PBX, for services that change something there.
    pub fn service(self) -> Option<&'static str> {
        Some(match self {
            Self::MakeCall => "MakeCall",
            Self::Answer => "AnswerCall",
            Self::Hold => "HoldCall",
            Self::Retrieve => "RetrieveCall",
            Self::Consult => "ConsultationCall",
            Self::Transfer => "TransferCall",
            Self::Conference => "ConferenceCall",
            Self::Clear => "ClearConnection",
            _ => return None,
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashPoint {
    /// The request is on its way to the node.
    Sent,
    /// The PBX has carried it out, and its response is on the way.
    Asked,
    /// The node has sent the response, and the client has not received it.
    Answered,
    /// The client has received the response.
    Delivered,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    Kill,
    Freeze,
    CutOff,
}

/// The outcome, as the client sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientOutcome {
    Done,
    /// Definite: not done.
    Refused(String),
    Unknown(String),
}

impl From<Result<Reply, Unanswered>> for ClientOutcome {
    fn from(outcome: Result<Reply, Unanswered>) -> Self {
        match outcome {
            Ok(reply) if reply.is_done() => Self::Done,
            Ok(reply) => Self::Refused(format!("{:?}", reply.refusal())),
            Err(why) if why.is_definite() => Self::Refused(why.to_string()),
            Err(why) => Self::Unknown(why.to_string()),
        }
    }
}

/// One user at a boundary of an exchange.
pub struct Stage {
    pub act: Act,
    pub n: usize,
    pub line: Rc<Line>,
    /// The calls of the exchange. If there are two, the first is held.
    pub calls: Vec<String>,
    pub was: (Option<String>, Option<String>),
    /// Number of messages before the exchange.
    pub seen: usize,
}

fn outside(n: usize, nth: usize) -> String {
    format!("tel:+1206555{n:03}{nth}")
}

impl Stage {
    pub fn user(&self) -> &RccUser {
        &self.line.user
    }

    pub async fn prepare(&mut self, pair: &Pair) {
        if matches!(self.act, Act::Invite | Act::Welcome) {
            return;
        }
        let user = self.line.user.clone();
        sign_in(&user).await;
        let talks = |call: String| {
            let user = user.clone();
            async move {
                let is_so = user.until(PATIENCE, |view| (view.phase(&call)? == Phase::Talking).then_some(())).await;
                is_so.unwrap_or_else(|| panic!("{} does not talk", user.name()));
            }
        };
        if self.act == Act::Answer {
            pair.pbx_request(Request::Ring { device: device(self.n), from: Some(format!("+1416555{:04}", self.n)) })
                .await;
            self.calls.push(self.rings().await);
        }
        let has_call =
            matches!(self.act, Act::Hold | Act::Retrieve | Act::Consult | Act::Transfer | Act::Conference | Act::Clear);
        if has_call {
            let placed = user.make_call(&outside(self.n, 0)).await.expect("placed");
            let call = placed.call().unwrap_or_else(|| panic!("{:?}", placed.refusal())).call.clone();
            talks(call.clone()).await;
            self.calls.push(call);
        }
        if self.act == Act::Retrieve {
            assert!(user.hold(&self.calls[0]).await.expect("an answer").is_done());
        }
        if matches!(self.act, Act::Transfer | Act::Conference) {
            let placed = user.consult(&self.calls[0], &outside(self.n, 1)).await.expect("placed");
            let call = placed.call().unwrap_or_else(|| panic!("{:?}", placed.refusal())).call.clone();
            talks(call.clone()).await;
            self.calls.push(call);
        }
        if let Some(xref) = user.xref().filter(|_| self.act == Act::SignOut) {
            assert!(user.invoke(Service::MonitorStop { xref }).await.expect("an answer").is_done());
            return;
        }
        self.was = (user.remote_tag(), user.xref());
    }

    pub async fn rings(&self) -> String {
        let ringing = self.user().until(PATIENCE, |view| view.in_phase(Phase::Alerting));
        ringing.await.unwrap_or_else(|| panic!("{} does not ring", self.user().name()))
    }

    /// Closes the gate at which the exchange must wait for the fault.
    pub fn set(&self, point: CrashPoint) {
        let line = &self.line;
        match (self.act, point) {
            (Act::Welcome, CrashPoint::Sent) => line.cue(Cue::Welcomed),
            (Act::Welcome, CrashPoint::Answered) => line.cue(Cue::Acknowledged),
            (Act::Incoming, CrashPoint::Asked) => line.to_user.shut(),
            (Act::Incoming, CrashPoint::Answered) => line.to_node.shut(),
            (Act::Incoming, _) | (_, CrashPoint::Asked | CrashPoint::Delivered) => {}
            (_, CrashPoint::Sent) => line.to_node.shut(),
            (_, CrashPoint::Answered) => line.to_user.shut(),
        }
    }

    /// Starts the exchange.
    pub fn act(&self) -> LocalBoxFuture<'static, ClientOutcome> {
        let (user, calls, n) = (self.line.user.clone(), self.calls.clone(), self.n);
        let line = Some(user.line());
        match self.act {
            Act::Invite | Act::Welcome => async move {
                match user.sign_in().await {
                    Ok(_) => ClientOutcome::Done,
                    Err(SignInError::Invite(why) | SignInError::Service { why, .. }) => ClientOutcome::from(Err(why)),
                    Err(other) => ClientOutcome::Refused(other.to_string()),
                }
            }
            .boxed_local(),
            Act::SystemStatus => {
                async move { user.invoke(Service::RequestSystemStatus { line }).await.into() }.boxed_local()
            }
            Act::Features => async move { user.invoke(Service::GetCstaFeatures { line }).await.into() }.boxed_local(),
            Act::MakeCall => async move { user.make_call(&outside(n, 0)).await.into() }.boxed_local(),
            Act::Answer => async move { user.answer(&calls[0]).await.into() }.boxed_local(),
            Act::Hold => async move { user.hold(&calls[0]).await.into() }.boxed_local(),
            Act::Retrieve => async move { user.retrieve(&calls[0]).await.into() }.boxed_local(),
            Act::Consult => async move { user.consult(&calls[0], &outside(n, 1)).await.into() }.boxed_local(),
            Act::Transfer => async move { user.transfer(&calls[0], &calls[1]).await.into() }.boxed_local(),
            Act::Conference => async move { user.conference(&calls[0], &calls[1]).await.into() }.boxed_local(),
            Act::Clear => async move { user.hang_up(&calls[0]).await.into() }.boxed_local(),
            Act::SignOut => {
                async move { user.sign_out().await.map_or_else(|why| Err(why).into(), |_| ClientOutcome::Done) }
                    .boxed_local()
            }
            Act::Incoming => async { ClientOutcome::Done }.boxed_local(),
        }
    }

    /// Whether the exchange has reached the boundary. For `Delivered` the test waits for its end instead.
    pub fn is_at(&self, point: CrashPoint, history: &[Entry]) -> bool {
        let (to_node, to_user) = (self.line.to_node.held(), self.line.to_user.held());
        match (self.act, point) {
            (Act::Incoming, CrashPoint::Asked) => to_user.contains("INFO sip"),
            (Act::Incoming, CrashPoint::Answered) => to_node.contains("SIP/2.0 200"),
            (Act::Incoming, _) | (_, CrashPoint::Delivered) => true,
            (_, CrashPoint::Sent) => !to_node.is_empty(),
            (Act::Welcome, CrashPoint::Answered) => to_user.matches("SIP/2.0 200").count() == 2,
            (_, CrashPoint::Answered) => to_user.contains("SIP/2.0 200"),
            (act, CrashPoint::Asked) => {
                act.service().is_none_or(|service| !asks(history, service, &device(self.n)).is_empty())
            }
        }
    }

    /// The request of the exchange and its response. Events do not count.
    pub fn exchange(&self) -> Option<(Message, Message)> {
        let method = match self.act {
            Act::Incoming => return None,
            Act::Invite => "INVITE",
            Act::SignOut => "BYE",
            _ => "INFO",
        };
        let (request, answer) = self.line.asked_since(self.seen, method)?;
        Some((request, answer?))
    }
}

/// How the PBX handled each service of this name for this device.
pub fn asks<'a>(history: &'a [Entry], service: &str, device: &str) -> Vec<&'a Did> {
    let about = |entry: &'a Entry| match &entry.kind {
        Occurrence::Service { service: asked, did, .. } if asked.name() == service && names(asked, device) => Some(did),
        _ => None,
    };
    history.iter().filter_map(about).collect()
}

pub fn names(service: &Service, device: &str) -> bool {
    serde_json::to_string(service).unwrap().contains(&format!("\"{device}\""))
}
