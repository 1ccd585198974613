//! Draws a person's phone from this node's copy of the records.

use lyncpin_config::SideEffect;
use lyncpin_core::call_records::call_journal::{CallFailure, PhoneCall};
use lyncpin_core::numbers::number::Source;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_core::session::Session;
use lyncpin_core::session::shown::{BUSY, FailedCall, IMMEDIATE, NO_ANSWER, Phase, ShownCall};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};

use crate::PhonePage;
use crate::own_session::is_usable;
use crate::view::{FailedCallView, PhoneCallState, PhoneCallView, PhoneStatus, PhoneView};

/// The commands of the page, each with the service that it needs.
const COMMANDS: [(&str, &str); 15] = [
    ("call", "makeCall"),
    ("answer", "answerCall"),
    ("hold", "holdCall"),
    ("resume", "retrieveCall"),
    ("end", "clearConnection"),
    ("transfer", "singleStepTransfer"),
    ("connect", "transferCall"),
    ("digits", "generateDigits"),
    ("forward", "setForwarding"),
    ("do_not_disturb", "setDoNotDisturb"),
    ("deflect", "deflectCall"),
    ("consult", "consultationCall"),
    ("conference", "conferenceCall"),
    ("swap", "alternateCall"),
    ("reconnect", "reconnectCall"),
];

/// Whether this entry of a journal is about the call with this id. Only whole calls have legs.
pub(super) fn is_entry_of(entry: &PhoneCall, id: &str) -> bool {
    entry.leg == id || (entry.leg.is_empty() && entry.has_client_id(id))
}

impl PhonePage {
    pub(super) fn draw(&self, user: &str) -> PhoneView {
        let record = self.record(user);
        let (recent, missed) = self.recent_view(user, &record);
        let recent_list = self.node.call_feed.list().keyword().to_owned();
        let mut view = PhoneView {
            user: user.to_owned(),
            name: self.name_of(user),
            missed,
            recent,
            recent_list,
            ..PhoneView::default()
        };
        let (status, problem) = match self.own_phone(user) {
            Ok(phone) => self.draw_phone(&phone, &record, &mut view),
            Err((status, problem)) => (status, problem.map(PhoneErrorCode::failed)),
        };
        let problem_code = problem.as_ref().and_then(|problem| problem.code);
        PhoneView { status, problem: problem.as_ref().map(ToString::to_string), problem_code, ..view }
    }

    fn draw_phone(
        &self,
        phone: &Appearance,
        record: &UserProfile,
        view: &mut PhoneView,
    ) -> (PhoneStatus, Option<PhoneError>) {
        let config = self.node.session_config.load();
        let session = self.session_to_show(phone).map(|session| session.filter(is_usable));
        let can = |leaf: &str| session.iter().flatten().any(|session| session.offers(&config, leaf));
        view.can = COMMANDS.iter().filter(|(_, leaf)| can(leaf)).map(|(name, _)| (*name).to_owned()).collect();
        view.can.extend(self.commands_of_system(phone, can));
        view.line.clone_from(&phone.line);
        view.device = phone.without_phone().device;
        let session = match session {
            Ok(Some(session)) => session,
            Ok(None) => return (PhoneStatus::Connecting, None),
            Err(problem) => return (PhoneStatus::Refused, Some(problem)),
        };

        self.draw_session(&session, record, view);
        if self.forbids_redirect(phone, view) {
            view.can.retain(|command| command != "deflect");
        }
        if !session.is_out_of_service && !session.is_unregistered {
            return (PhoneStatus::Ready, None);
        }
        let has_link = self.node.links.of_system(&phone.system).any(|link| link.is_up());
        (PhoneStatus::OutOfService, (!has_link).then(|| PhoneErrorCode::SystemUnreachable.failed()))
    }

    fn draw_session(&self, session: &Session, record: &UserProfile, view: &mut PhoneView) {
        let Some(control) = &session.control else { return };
        view.calls = session.shown_calls().into_iter().map(|call| self.call_view(&view.user, call)).collect();
        self.add_call_facts(&view.user, record, &mut view.calls);
        [view.forwarded_to, view.forwarded_if_busy, view.forwarded_if_no_answer] =
            [IMMEDIATE, BUSY, NO_ANSWER].map(|types| session.forwarding(types).map(str::to_owned));
        view.is_do_not_disturb = session.is_do_not_disturb;
        if let Some(absence) = record.absence.clone().filter(|_| view.is_do_not_disturb || view.forwarded_to.is_some())
        {
            (view.away_text, view.away_set_by) = (absence.text, absence.set_by);
        }
        view.has_voicemail = control.has_voicemail;
        view.failed = control.failed.clone().map(|FailedCall { id, party, typed, cause, .. }| FailedCallView {
            id,
            name: self.name_of_party(&view.user, &party, typed.as_deref()),
            number: typed.unwrap_or(party),
            reason: CallFailure::from_cause(&cause),
        });
    }

    /// `typed`: the number, if the call was placed here.
    fn name_of_party(&self, user: &str, party: &str, typed: Option<&str>) -> String {
        match (party, typed) {
            ("", Some(typed)) => {
                self.name_of(self.shown_number(user, typed, Source::Program).as_deref().unwrap_or(typed))
            }
            _ => self.name_of(party),
        }
    }

    fn call_view(&self, user: &str, call: ShownCall) -> PhoneCallView {
        let name = self.name_of_party(user, &call.party, call.typed.as_deref());
        PhoneCallView {
            id: call.id,
            state: state(call.phase),
            is_outgoing: call.is_outgoing,
            crm_url: self.crm_link(user, &call.party, &name),
            name,
            number: call.typed.filter(|_| call.party.is_empty()).unwrap_or(call.party),
            others: call.others,
            since_ms: call.began.0,
            held_since_ms: call.held_at.map(|at| at.0),
            failure: (call.phase == Phase::Failed).then(|| CallFailure::from_cause(&call.failure.unwrap_or_default())),
            consults_for: call.consults_for,
            route: None,
        }
    }

    /// Adds what the person's record and the journal have about each call.
    fn add_call_facts(&self, user: &str, record: &UserProfile, calls: &mut [PhoneCallView]) {
        if calls.is_empty() {
            return;
        }
        let ids: Vec<String> = calls.iter().map(|call| call.id.clone()).collect();
        let in_journal = self.node.call_feed.open_of(user);
        for call in calls {
            let mut consultations = record.consultations.iter();
            let consultation =
                consultations.find(|one| one.id == call.id && call.is_outgoing && ids.contains(&one.held));
            call.consults_for = call.consults_for.take().or(consultation.map(|one| one.held.clone()));
            if let Some(name) = record.contacts.get(&call.number) {
                call.name.clone_from(name);
            }
            let Some(entry) = in_journal.iter().find(|entry| is_entry_of(entry, &call.id)) else { continue };
            if call.name.is_empty() && entry.number == call.number {
                call.name.clone_from(&entry.name);
                call.crm_url = self.crm_link(user, &call.number, &call.name);
            }
            call.route = self.route_of(entry);
            call.since_ms = entry.answered_ms.unwrap_or(call.since_ms);
        }
    }

    /// Whether a queue rings this phone directly, and the site does not let a client take a caller from its queue.
    fn forbids_redirect(&self, phone: &Appearance, view: &PhoneView) -> bool {
        let mut ringing = view.calls.iter().filter(|call| call.state == PhoneCallState::Incoming);
        let is_rung_by_queue = ringing.any(|call| {
            let in_journal = self.node.call_feed.open_of(&view.user);
            in_journal.iter().any(|entry| entry.is_rung_by_queue && is_entry_of(entry, &call.id))
        });
        is_rung_by_queue && self.link_of(phone).is_some_and(|link| !link.side_effects.contains(&SideEffect::Redirect))
    }

    pub(super) fn crm_link(&self, user: &str, number: &str, name: &str) -> Option<String> {
        let user = user.trim_start_matches("sip:").to_lowercase();
        Some(self.crm_url.as_ref()?.filled(&Tel::parse(number).ok()?.number, name, &user))
    }
}

fn state(phase: Phase) -> PhoneCallState {
    match phase {
        Phase::Incoming => PhoneCallState::Incoming,
        Phase::Dialling => PhoneCallState::Dialling,
        Phase::Ringing => PhoneCallState::Ringing,
        Phase::Talking => PhoneCallState::Talking,
        Phase::Held => PhoneCallState::Held,
        Phase::Failed => PhoneCallState::Failed,
    }
}
