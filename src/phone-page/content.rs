//! The content of a person's pages.

use lyncpin_config::SideEffect;
use lyncpin_core::call_records::call_journal::{CallFailure, PhoneCall};
use lyncpin_core::numbers::device::is_address;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::client::{Call, Phase};

use crate::PhonePage;
use crate::view::{FailedCallView, PhoneCallState, PhoneCallView, PhoneView};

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

pub(super) fn commands(can: impl Fn(&str) -> bool) -> Vec<String> {
    COMMANDS.iter().filter(|(_, leaf)| can(leaf)).map(|(name, _)| (*name).to_owned()).collect()
}

/// The number of the other party. Empty: not known.
fn other_party(call: &Call) -> &str {
    if let Some(party) = call.parties.iter().find(|party| is_address(party.device.as_str())) {
        return party.device.as_str();
    }
    // A transfer outdates the calling and the called device, until the next event names them.
    let last = call.events.iter().rfind(|event| ["TransferedEvent", "EstablishedEvent"].contains(*event));
    if last == Some(&"TransferedEvent") {
        return "";
    }
    let named = if call.is_outgoing { &call.called } else { &call.calling };
    named.as_device().filter(|named| is_address(named)).unwrap_or_default()
}

/// Whether this entry of a journal is about the call with this id. Only whole calls have legs.
pub(super) fn is_entry_of(entry: &PhoneCall, id: &str) -> bool {
    entry.leg == id || (entry.leg.is_empty() && entry.has_client_id(id))
}

impl PhonePage {
    /// The part of the view that needs no session.
    pub(super) fn stored_view(&self, user: &str, record: &UserProfile) -> PhoneView {
        let (recent, missed) = self.recent_view(user, record);
        PhoneView {
            user: user.to_owned(),
            name: self.name_of(user),
            missed,
            recent,
            recent_list: self.node.call_feed.list().keyword().to_owned(),
            ..PhoneView::default()
        }
    }

    /// `typed`: the number, if the call was placed here.
    pub(super) fn call_view(&self, user: &str, call: &Call, typed: Option<String>, since_ms: u64) -> PhoneCallView {
        let (number, name) = match (other_party(call), typed) {
            ("", Some(typed)) => {
                (typed.clone(), self.name_of(&self.shown_number(user, &typed, Source::Program).unwrap_or(typed)))
            }
            (number, _) => (number.to_owned(), self.name_of(number)),
        };
        PhoneCallView {
            id: call.id.clone(),
            state: state(call),
            is_outgoing: call.is_outgoing,
            crm_url: self.crm_link(user, other_party(call), &name),
            name,
            number,
            others: call.parties.len(),
            since_ms,
            held_since_ms: None,
            failure: (call.phase() == Phase::Failed)
                .then(|| CallFailure::from_cause(call.failed.as_deref().unwrap_or_default())),
            consults_for: None,
            route: None,
        }
    }

    /// Adds what the events of a monitor lack: the consultations, and what the journal has about each call.
    pub(super) fn add_call_facts(&self, user: &str, record: &UserProfile, calls: &mut [PhoneCallView]) {
        if calls.is_empty() {
            return;
        }
        let ids: Vec<String> = calls.iter().map(|call| call.id.clone()).collect();
        let in_journal = self.node.call_feed.open_of(user);
        for call in calls {
            let mut consultations = record.consultations.iter();
            let consultation =
                consultations.find(|one| one.id == call.id && call.is_outgoing && ids.contains(&one.held));
            call.consults_for = consultation.map(|one| one.held.clone());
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
    pub(super) fn forbids_redirect(&self, phone: &Appearance, view: &PhoneView) -> bool {
        let mut ringing = view.calls.iter().filter(|call| call.state == PhoneCallState::Incoming);
        let is_rung_by_queue = ringing.any(|call| {
            let in_journal = self.node.call_feed.open_of(&view.user);
            in_journal.iter().any(|entry| entry.is_rung_by_queue && is_entry_of(entry, &call.id))
        });
        is_rung_by_queue && self.link_of(phone).is_some_and(|link| !link.side_effects.contains(&SideEffect::Redirect))
    }

    pub(super) fn failed_view(&self, user: &str, call: &Call, typed: Option<String>) -> FailedCallView {
        let PhoneCallView { id, number, name, .. } = self.call_view(user, call, typed.clone(), 0);
        FailedCallView {
            id,
            number: typed.unwrap_or(number),
            name,
            reason: CallFailure::from_cause(call.failed.as_deref().unwrap_or_default()),
        }
    }

    pub(super) fn crm_link(&self, user: &str, number: &str, name: &str) -> Option<String> {
        let user = user.trim_start_matches("sip:").to_lowercase();
        Some(self.crm_url.as_ref()?.filled(&Tel::parse(number).ok()?.number, name, &user))
    }
}

fn state(call: &Call) -> PhoneCallState {
    match call.phase() {
        // The other party has parked the call, or passed it to a queue. That looks like its hold.
        Phase::Queued if call.events.contains(&"EstablishedEvent") => PhoneCallState::Talking,
        Phase::Alerting => PhoneCallState::Incoming,
        Phase::Initiated | Phase::Dialling | Phase::Queued => PhoneCallState::Dialling,
        Phase::Ringing => PhoneCallState::Ringing,
        Phase::Talking | Phase::Alone => PhoneCallState::Talking,
        Phase::Held => PhoneCallState::Held,
        Phase::Failed => PhoneCallState::Failed,
    }
}
