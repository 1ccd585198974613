//! The calls of the test. Each scene begins with idle phones, so that one refused service hides as few others as possible.

use std::sync::atomic::Ordering;

use lyncpin_core::session::shown::Phase::{Held, Incoming, Talking};
use lyncpin_http::Trouble;
use lyncpin_protocol::csta::{ConnectionId, Service};

use super::StepResult;
use super::phone::{Call, Phone};
use super::settings::Setting;
use super::trial::{Break, Trial};
use crate::phone_check::function::{
    ANSWER, CONFERENCE, CONSULT, DIGITS, DO_NOT_DISTURB, END, FORWARD, HOLD, MAKE, REDIRECT, RESUME, SEE, SWITCH,
    TRANSFER, TRANSFER_AT_ONCE,
};

const END_HELD: &str = "end a held call";
const DECLINE: &str = "decline calls";
const RECONNECT: &str = "return from a consultation";
const ADD: &str = "add a party without consulting";

/// The steps that prepare scenes. Each scene is named after a further step.
pub(super) const PREPARATIONS: [&str; 5] = [SEE, MAKE, ANSWER, HOLD, CONSULT];

/// Each with its service, as GetCSTAFeatures names it.
pub(super) const SCENES: [(Scene, &str, &str); 14] = [
    (Scene::End, END, "clearConnection"),
    (Scene::Resume, RESUME, "retrieveCall"),
    (Scene::EndHeld, END_HELD, "holdCall"),
    (Scene::Digits, DIGITS, "generateDigits"),
    (Scene::Decline, DECLINE, "clearConnection"),
    (Scene::Redirect, REDIRECT, "deflectCall"),
    (Scene::TransferAtOnce, TRANSFER_AT_ONCE, "singleStepTransfer"),
    (Scene::Add, ADD, "singleStepConference"),
    (Scene::Switch, SWITCH, "alternateCall"),
    (Scene::Reconnect, RECONNECT, "reconnectCall"),
    (Scene::Transfer, TRANSFER, "transferCall"),
    (Scene::Conference, CONFERENCE, "conferenceCall"),
    (Scene::Set(Setting::Forwarding), FORWARD, "setForwarding"),
    (Scene::Set(Setting::DoNotDisturb), DO_NOT_DISTURB, "setDoNotDisturb"),
];

/// One service under test, with the calls that it needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scene {
    End,
    Resume,
    EndHeld,
    Digits,
    Decline,
    Redirect,
    TransferAtOnce,
    Add,
    Switch,
    Reconnect,
    Transfer,
    Conference,
    Set(Setting),
}

impl Trial<'_> {
    pub(super) async fn play(&self, (scene, name, leaf): (Scene, &str, &str)) -> Result<(), Break> {
        let [first, second, third] = &self.phones;
        self.needs(name, first.offers(leaf) && (scene != Scene::Decline || first.link.address.system.can_decline()))?;
        let has_left = async || first.has("has left the call", []).await.map(drop);
        let is_back = async || first.has("talks again", [Talking]).await.map(drop);
        let is_passed_on = async || {
            self.rings(third).await?;
            has_left().await
        };
        match scene {
            Scene::End => self.command(name, first, first.hang_up(&self.talk().await?), has_left()).await,
            Scene::Resume => {
                let call = first.connection(&self.held().await?);
                // Resuming can be tried even if the snapshot is wrong.
                if let Err(ended @ Break::Test(_)) = self.step(SEE, first.compare_snapshot()).await {
                    return Err(ended);
                }
                self.command(name, first, Service::RetrieveCall { call }, is_back()).await
            }
            Scene::EndHeld => self.command(name, first, first.hang_up(&self.held().await?), has_left()).await,
            Scene::Digits => {
                let connection = first.connection(&self.talk().await?);
                self.step(name, first.does(Service::GenerateDigits { connection, characters: "5".to_owned() })).await?;
                self.note(name, StepResult::Accepted, None);
                Ok(())
            }
            Scene::Decline => {
                self.command(name, first, first.hang_up(&self.call(second, first).await?), has_left()).await
            }
            Scene::Redirect => {
                let call = first.connection(&self.call(second, first).await?);
                self.command(name, first, Service::DeflectCall { call, to: third.line() }, is_passed_on()).await
            }
            Scene::TransferAtOnce => {
                let active = first.connection(&self.talk().await?);
                let transfer = Service::SingleStepTransferCall { active, to: third.line() };
                self.command(name, first, transfer, is_passed_on()).await
            }
            Scene::Add => {
                let active = first.connection(&self.talk().await?);
                let add = Service::SingleStepConferenceCall { active, join: third.line(), participation: None };
                self.command(name, first, add, third.shows("is in the call", |calls| calls.first().map(drop))).await
            }
            Scene::Switch => {
                let [held, active] = self.consultation().await?;
                let switch = Service::AlternateCall { held: held.clone(), active: active.clone() };
                let is_switched = |calls: &[Call]| {
                    let has = |id: &str, phase| calls.iter().any(|call| call.id == id && call.is(phase));
                    (has(&held.call, Talking) && has(&active.call, Held)).then_some(())
                };
                self.command(name, first, switch, first.shows("has switched", is_switched)).await
            }
            Scene::Reconnect => {
                let [held, active] = self.consultation().await?;
                self.command(name, first, Service::ReconnectCall { active, held }, is_back()).await
            }
            Scene::Transfer => {
                let [held, active] = self.consultation().await?;
                let is_connected = async {
                    has_left().await?;
                    self.talks_to(third, &[second]).await
                };
                self.command(name, first, Service::TransferCall { held, active }, is_connected).await
            }
            Scene::Conference => {
                let [held, active] = self.consultation().await?;
                let conference = Service::ConferenceCall { held, active };
                self.command(name, first, conference, self.talks_to(first, &[second, third])).await
            }
            Scene::Set(setting) => self.try_setting(name, setting).await,
        }
    }

    async fn command<T>(
        &self,
        name: &str,
        phone: &Phone,
        service: Service,
        effect: impl Future<Output = Result<T, Trouble>>,
    ) -> Result<T, Break> {
        let attempt = async {
            phone.does(service).await?;
            effect.await
        };
        self.step(name, Box::pin(attempt)).await
    }

    async fn rings(&self, phone: &Phone) -> Result<String, Trouble> {
        let find = |calls: &[Call]| {
            let call = calls.iter().find(|call| call.is(Incoming) && self.is_own(phone, call))?;
            Some(call.id.clone())
        };
        phone.shows("rings", find).await
    }

    async fn talks_to(&self, phone: &Phone, others: &[&Phone]) -> Result<(), Trouble> {
        let find = |calls: &[Call]| {
            let [call] = calls else { return None };
            let has_all = others.iter().all(|other| call.parties.iter().any(|party| other.has_number(party)));
            (has_all && call.is(Talking)).then_some(())
        };
        let names = Vec::from_iter(others.iter().map(|other| other.name()));
        phone.shows(&format!("talks to {}", names.join(" and ")), find).await
    }

    /// Returns the call that rings.
    async fn call(&self, from: &Phone, to: &Phone) -> Result<String, Break> {
        if self.has_failed(MAKE) {
            return Err(Break::Scene);
        }
        let auto_originate = Some("doNotPrompt".to_owned());
        let dial = Service::MakeCall { calling: from.line(), called: to.line(), auto_originate, correlator: None };
        let ringing = self.command(MAKE, from, dial, self.rings(to)).await?;
        self.note(SEE, StepResult::Works, None);
        Ok(ringing)
    }

    /// If the phone does not obey, a person may pick it up, so that the other services can be tried.
    async fn answer(&self, phone: &Phone, call: &str) -> Result<(), Break> {
        let answering = async {
            self.needs(ANSWER, phone.offers("answerCall"))?;
            let answer = Service::AnswerCall { call: phone.connection(call) };
            self.command(ANSWER, phone, answer, phone.has("has answered", [Talking])).await
        };
        match answering.await {
            Err(Break::Scene) => self.say(format!("pick up {} by hand", phone.name())),
            other => return other.map(drop),
        }
        let picked_up = phone.has("has answered", [Talking]).await;
        self.is_unattended.store(picked_up.is_err(), Ordering::Relaxed);
        picked_up.map(drop).map_err(|_| Break::Scene)
    }

    /// The first phone talks to the second. Returns its call.
    async fn talk(&self) -> Result<String, Break> {
        let [first, second, _] = &self.phones;
        if self.is_unattended.load(Ordering::Relaxed) {
            return Err(Break::Scene);
        }
        self.answer(second, &self.call(first, second).await?).await?;
        let [call] = self.step(SEE, first.has("has got an answer", [Talking])).await?;
        let seen = |(phone, other): (&Phone, &Phone)| {
            let party = phone.calls().into_iter().flat_map(|call| call.parties).next();
            format!("{} sees {} as {}", phone.name(), other.name(), party.as_deref().unwrap_or("unknown"))
        };
        let numbers = [(first, second), (second, first)].map(seen).into();
        self.test.view.lock().numbers = numbers;
        Ok(call)
    }

    async fn held(&self) -> Result<String, Break> {
        self.needs(HOLD, self.phones[0].offers("holdCall"))?;
        self.hold(&self.talk().await?).await
    }

    async fn hold(&self, call: &str) -> Result<String, Break> {
        let first = &self.phones[0];
        let hold = Service::HoldCall { call: first.connection(call) };
        let [held] = self.command(HOLD, first, hold, first.has("holds", [Held])).await?;
        Ok(held)
    }

    /// The first phone holds the second, and talks to the third. Returns its connections in these two calls.
    async fn consultation(&self) -> Result<[ConnectionId; 2], Break> {
        let [first, _, third] = &self.phones;
        let call = self.talk().await?;
        let consulting = async {
            self.needs(CONSULT, first.offers("consultationCall"))?;
            let existing = first.connection(&call);
            let consult = Service::ConsultationCall { existing, consulted: third.line(), correlator: None };
            self.command(CONSULT, first, consult, self.rings(third)).await
        };
        let ringing = match consulting.await {
            // A client can also hold the call, and make another one.
            Err(Break::Scene) if matches!(&first.calls()[..], [only] if only.is(Talking)) => {
                self.hold(&call).await?;
                self.call(first, third).await?
            }
            other => other?,
        };
        self.answer(third, &ringing).await?;
        let calls = self.step(SEE, first.has("has a held and an active call", [Held, Talking])).await?;
        Ok(calls.map(|call| first.connection(&call)))
    }
}
