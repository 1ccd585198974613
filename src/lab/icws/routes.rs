//! Call control: what a user's session may do with the user's interactions.

use lyncpin_protocol::csta::{ConnectionId, Failure, Outcome, Service};
use serde_json::{Value, json};

use super::interactions::Interaction;
use super::requests::{Answer, Answered, ApiRequest, done, not_found};
use super::{Centre, State};

/// Our names of the attributes that show the PBX's history by which command a call was made.
const INTENT: &str = "Lyncpin_Intent";

fn refusal(failure: &Failure) -> Answer {
    let status = if failure.means_no_such_call() { 404 } else { 400 };
    Answer::refused(status, "error.telephony.commandFailed", &failure.to_string())
}

impl Centre {
    /// Lets the PBX execute a service of a user.
    pub(super) fn serve(&self, request: &ApiRequest, user: &str, service: Service) -> Outcome {
        self.0.pbx.serve(&self.0.servers[request.server].name, request.peer, user, service)
    }

    fn done(&self, request: &ApiRequest, user: &str, service: Service) -> Result<Outcome, Answer> {
        match self.serve(request, user, service) {
            Outcome::Failed(failure) => Err(refusal(&failure)),
            outcome => Ok(outcome),
        }
    }

    /// `path` begins after `interactions`.
    pub(super) fn interaction(&self, state: &mut State, id: &str, path: &[&str], request: &ApiRequest) -> Answered {
        let Some(session) = state.sessions.get(id) else { return Err(not_found()) };
        if session.station.is_none() || !session.has_licence {
            return Err(Answer::refused(403, "error.request.forbidden", "the session has no station or no licence"));
        }
        let user = session.user.clone();
        let of_user = state.interactions.at_device(&self.0.pbx, &user);
        let of = |id: &str| of_user.iter().find(|one| one.id == id).ok_or_else(not_found);
        match path {
            [] => self.create(state, &user, request),
            ["conferences"] => {
                let requested = request.body["interactions"].as_array().into_iter().flatten().filter_map(Value::as_str);
                let requested: Vec<&Interaction> = requested.map(of).collect::<Result<_, _>>()?;
                self.conference(state, &user, &requested, request)
            }
            ["conferences", conference] => {
                let is_member = |one: &&Interaction| {
                    one.parent.is_none() && one.attributes.get("Eic_ConferenceId").is_some_and(|id| id == conference)
                };
                let member = of_user.iter().find(is_member).ok_or_else(not_found)?;
                let added = request.body["interactions"][0].as_str().ok_or_else(not_found)?;
                self.conference(state, &user, &[member, of(added)?], request)
            }
            [interaction, "consult"] => {
                let existing = ConnectionId::new(of(interaction)?.call.to_string(), &*user);
                self.consult(state, &user, interaction, existing, request)
            }
            [interaction, "consult", consult, "conclude"] => {
                let (held, active) = (of(interaction)?, of(consult)?);
                let at = |one: &Interaction| ConnectionId::new(one.call.to_string(), &*user);
                let is_of = active.attributes.get("Eic_ConsultingCallId").is_some_and(|id| id == interaction);
                if !is_of {
                    return Err(not_found());
                }
                let outcome =
                    match self.done(request, &user, Service::TransferCall { held: at(held), active: at(active) }) {
                        // The user may have gone back to the first party.
                        Err(_) => {
                            self.done(request, &user, Service::TransferCall { held: at(active), active: at(held) })?
                        }
                        Ok(outcome) => outcome,
                    };
                state.interactions.follow(&user, &outcome);
                Ok(Answer::new(204, Value::Null))
            }
            [interaction, action] => {
                let interaction = of(interaction)?.clone();
                self.act(state, &user, &interaction, action, request)
            }
            _ => Err(not_found()),
        }
    }

    fn create(&self, state: &mut State, user: &str, request: &ApiRequest) -> Answered {
        if request.text("__type")? != "urn:inin.com:interactions:createCallParameters" {
            return Err(Answer::refused(400, "error.request.invalidRepresentation", "__type"));
        }
        let attributes = &request.body["additionalAttributes"];
        let service = Service::MakeCall {
            calling: user.to_owned(),
            called: request.text("target")?.to_owned(),
            auto_originate: None,
            correlator: attributes[INTENT].as_str().map(str::to_owned),
        };
        let Outcome::MakeCall { calling } = self.done(request, user, service)? else { return Err(not_found()) };
        state.interactions.set(calling.call.parse().unwrap_or(0), user, attributes);
        Ok(Answer::new(201, json!({"interactionId": calling.call})))
    }

    fn consult(
        &self,
        state: &mut State,
        user: &str,
        of: &str,
        existing: ConnectionId,
        request: &ApiRequest,
    ) -> Answered {
        let attributes = &request.body["additionalAttributes"];
        let (consulted, correlator) =
            (request.text("target")?.to_owned(), attributes[INTENT].as_str().map(str::to_owned));
        // The PBX consults from an active call only.
        let is_held = self.done(request, user, Service::RetrieveCall { call: existing.clone() }).is_ok();
        let service = Service::ConsultationCall { existing: existing.clone(), consulted, correlator };
        let outcome = self.done(request, user, service);
        if outcome.is_err() && is_held {
            self.serve(request, user, Service::HoldCall { call: existing });
        }
        let Outcome::ConsultationCall { initiated } = outcome? else { return Err(not_found()) };
        let call = initiated.call.parse().unwrap_or(0);
        state.interactions.set(call, user, attributes);
        state.interactions.set(call, user, &json!({"Eic_ConsultingCallId": of}));
        Ok(Answer::new(201, json!({"consultId": initiated.call, "consultInteractionId": initiated.call})))
    }

    fn conference(&self, state: &mut State, user: &str, members: &[&Interaction], request: &ApiRequest) -> Answered {
        let [one, other] = members else {
            return Err(Answer::refused(400, "error.request.invalidRepresentation", "interactions"));
        };
        let at = |one: &Interaction| ConnectionId::new(one.call.to_string(), user);
        let is_held = |one: &Interaction| one.state == lyncpin_protocol::csta::LocalState::Hold;
        let (held, active) = if is_held(one) { (one, other) } else { (other, one) };
        let service = Service::ConferenceCall { held: at(held), active: at(active) };
        let Outcome::ConferenceCall { conference, connections } = self.done(request, user, service)? else {
            return Err(not_found());
        };
        state.interactions.moved(&connections);
        let conference_id =
            members.iter().find(|one| one.attributes.contains_key("Eic_ConferenceId")).map(|one| one.id.as_str());
        state.interactions.has_made_conference(conference.call.parse().unwrap_or(0), user, conference_id);
        Ok(Answer::new(201, json!({"conferenceId": format!("9{}", conference.call)})))
    }

    fn act(&self, state: &mut State, user: &str, one: &Interaction, action: &str, request: &ApiRequest) -> Answered {
        let call = ConnectionId::new(one.call.to_string(), user);
        // Another party of a conference, or the user. Every user has the right to hold or disconnect the others.
        let party = ConnectionId::new(one.call.to_string(), one.remote.as_deref().unwrap_or(user));
        let is_alerting = one.state == lyncpin_protocol::csta::LocalState::Alerting;
        let service = match action {
            "pickup" => Service::AnswerCall { call },
            "hold" if request.body["on"] == Value::Bool(true) => Service::HoldCall { call: party },
            "hold" if request.body["on"] == Value::Bool(false) => Service::RetrieveCall { call: party },
            "disconnect" => Service::ClearConnection { connection: party, reason: None },
            "send-to-voicemail" if is_alerting => Service::ClearConnection { connection: call, reason: None },
            "send-digits" => {
                Service::GenerateDigits { connection: call, characters: request.text("dtmfDigits")?.to_owned() }
            }
            "blind-transfer" if is_alerting => Service::DeflectCall { call, to: request.text("target")?.to_owned() },
            "blind-transfer" => {
                Service::SingleStepTransferCall { active: call, to: request.text("target")?.to_owned() }
            }
            "hold" | "send-to-voicemail" => {
                return Err(Answer::refused(400, "error.telephony.commandFailed", "not in this state"));
            }
            _ => return Err(not_found()),
        };
        let outcome = self.done(request, user, service)?;
        state.interactions.follow(user, &outcome);
        done()
    }
}
