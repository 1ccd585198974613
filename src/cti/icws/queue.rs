//! The interactions in one user's queue, and the calls that they form.
//!
//! A blind transfer moves an interaction to another queue with its attributes. Its direction is that of the whole system
//! (PureConnect Data Dictionary, "Call Detail View"), whereas the state Alerting announces an incoming call to this user
//! (Interaction Attributes Technical Reference, `Eic_CallStateString`). So the direction alone does not show who has dialled:
//!
//! | direction | in this queue, it first | the user's call is | the other party is |
//! |---|---|---|---|
//! | outbound | dials, or never alerts | outgoing | called |
//! | outbound | alerts | incoming | called, by a colleague |
//! | inbound | | incoming | a caller, unless Lyncpin has dialled it |
//! | none | | incoming | of unknown origin, unless Lyncpin has dialled it |

use std::collections::BTreeMap;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::{domain_of_extension, with_external_host};
use lyncpin_core::session::call::{CALLS_MAX, Call, PARTIES_MAX};
use lyncpin_protocol::csta::{DeviceRef, LocalState};
use serde_json::Value;

/// Our own attributes of a call: the id of the command that made it, and the number as it was dialled. So each
/// node sees the same, independent of who made the call.
pub const INTENT: &str = "Lyncpin_Intent";
pub const DIALLED: &str = "Lyncpin_Dialled";

/// The attributes that a subscription asks for.
pub const ATTRIBUTES: [&str; 11] = [
    "Eic_State",
    "Eic_ObjectType",
    "Eic_CallDirection",
    "Eic_CallType",
    "Eic_RemoteTnRaw",
    "Eic_RemoteTn",
    "Eic_RemoteAddress",
    "Eic_ConferenceId",
    "Eic_ConsultingCallId",
    INTENT,
    DIALLED,
];

/// Limit of interactions in one queue. More are ignored.
const INTERACTIONS_MAX: usize = 1_024;

/// PureConnect's object for a call or for a party of a conference.
#[derive(Debug, Default)]
struct Interaction {
    /// By their name in lower case: ICWS does not distinguish case.
    attributes: BTreeMap<String, String>,
    /// It is another party of a conference, listed below this interaction.
    parent: Option<String>,
    /// `None`: it has neither dialled nor alerted since the driver has watched this queue.
    beginning: Option<Beginning>,
}

/// The first state of an interaction in one queue that shows whether this user makes the call or receives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Beginning {
    Dialling,
    Alerting,
}

/// One call of the phone.
#[derive(Clone, Debug, PartialEq)]
pub struct Leg {
    pub call: Call,
    /// The user's own interactions, lowest id first. Requests act on these only.
    pub members: Vec<String>,
    /// The interactions of the other parties of a conference.
    pub children: Vec<String>,
    pub conference: Option<String>,
    /// The call for which this one is a consultation.
    pub consults_for: Option<String>,
    pub intent: Option<String>,
    /// The origin of the other party's number.
    pub origin: Origin,
}

impl Leg {
    pub fn interactions(&self) -> impl Iterator<Item = &String> {
        self.members.iter().chain(&self.children)
    }

    /// Whether this conference has a party of `ended` under a new id. `ended` is one of the phone's calls `before`.
    ///
    /// After an attended transfer, the phone may keep the consultation's id, while its party still has the first one.
    pub fn has_taken_party_of(&self, ended: &Leg, before: &Legs) -> bool {
        let is_new = |child: &String| before.values().flat_map(Leg::interactions).all(|known| known != child);
        self.children.iter().any(is_new) && ended.call.parties.keys().any(|party| self.call.parties.contains_key(party))
    }
}

/// By call id: the lowest id of its members.
pub type Legs = BTreeMap<String, Leg>;

/// The driver's copy of a user's queue, with the interactions by their ids.
#[derive(Debug, Default)]
pub struct Queue {
    all: BTreeMap<String, Interaction>,
    /// The first message has arrived, which lists everything.
    pub is_loaded: bool,
    /// No message was missed since such a list.
    pub is_current: bool,
}

impl Queue {
    /// Applies a `queueContentsMessage`.
    pub fn apply(&mut self, message: &Value) {
        let mut replaced = BTreeMap::new();
        if message["isDelta"] != Value::Bool(true) {
            replaced = std::mem::take(&mut self.all);
            self.is_loaded = true;
            self.is_current = true;
        }

        // An interaction that moves into a conference may be removed and added in one message.
        let mut moved = Vec::from_iter(listed(message, "interactionsAdded").iter().filter_map(interaction_id));
        moved.retain(|id| self.all.contains_key(*id));
        for (list, is_added) in [("interactionsAdded", true), ("interactionsChanged", false)] {
            for change in listed(message, list) {
                self.update(change, is_added);
            }
        }
        for id in listed(message, "interactionsRemoved").iter().filter_map(Value::as_str) {
            if !moved.contains(&id) {
                self.all.remove(id);
            }
        }

        // A full list does not show how an answered call has begun.
        for (id, old) in replaced {
            if let Some(interaction) = self.all.get_mut(&id) {
                interaction.beginning = old.beginning.or(interaction.beginning);
            }
        }
    }

    fn update(&mut self, change: &Value, is_added: bool) {
        let Some(id) = interaction_id(change) else { return };
        if self.all.len() >= INTERACTIONS_MAX && !self.all.contains_key(id) {
            return;
        }
        let interaction = self.all.entry(id.to_owned()).or_default();
        let parent = change["conferenceParentId"].as_str().filter(|parent| !parent.is_empty() && *parent != id);
        if is_added || parent.is_some() {
            interaction.parent = parent.map(str::to_owned);
        }
        for (name, value) in change["attributes"].as_object().into_iter().flatten() {
            interaction.attributes.insert(name.to_ascii_lowercase(), value.as_str().unwrap_or_default().to_owned());
        }
        if interaction.beginning.is_none() {
            interaction.beginning = match text(interaction, "Eic_State") {
                "S" | "8" | "R" | "6" => Some(Beginning::Dialling),
                "A" | "0" => Some(Beginning::Alerting),
                _ => None,
            };
        }
    }

    /// The calls of the phone at present.
    pub fn legs(&self, device: &str) -> Legs {
        let mut groups: BTreeMap<&str, Vec<(&String, &Interaction)>> = BTreeMap::new();
        for (id, interaction) in self.all.iter().filter(|(_, one)| states(one).is_some()) {
            let parent = interaction.parent.as_ref().and_then(|parent| self.all.get_key_value(parent));
            let (root_id, root) = parent.unwrap_or((id, interaction));
            let conference = text(root, "Eic_ConferenceId");
            let group = if conference.is_empty() { root_id.as_str() } else { conference };
            groups.entry(group).or_default().push((id, interaction));
        }

        let mut legs = Legs::new();
        for mut group in groups.into_values() {
            group.sort_by_key(|(id, _)| (id.len(), *id));
            let (children, members): (Vec<_>, Vec<_>) = group.into_iter().partition(|(_, one)| one.parent.is_some());
            // Without an interaction of its own, the phone has left the conference.
            let Some(&(id, _)) = members.first() else { continue };
            legs.insert(id.clone(), leg(device, &members, &children));
            if legs.len() == CALLS_MAX {
                break;
            }
        }
        legs
    }
}

/// The entries of one list in a message. A missing list is empty.
fn listed<'m>(message: &'m Value, list: &str) -> &'m [Value] {
    message[list].as_array().map(Vec::as_slice).unwrap_or_default()
}

fn interaction_id(entry: &Value) -> Option<&str> {
    entry["interactionId"].as_str().filter(|id| !id.is_empty())
}

/// Whether a `queueContentsMessage` reports that this interaction was disconnected, internally or externally.
pub fn is_disconnected(message: &Value, id: &str) -> bool {
    for changed in listed(message, "interactionsChanged").iter().filter(|changed| changed["interactionId"] == id) {
        for (name, value) in changed["attributes"].as_object().into_iter().flatten() {
            if name.eq_ignore_ascii_case("Eic_State") && matches!(value.as_str(), Some("I" | "9" | "E" | "10")) {
                return true;
            }
        }
    }
    false
}

fn text<'a>(interaction: &'a Interaction, name: &str) -> &'a str {
    interaction.attributes.get(&name.to_ascii_lowercase()).map_or("", String::as_str)
}

fn given(interaction: &Interaction, name: &str) -> Option<String> {
    Some(text(interaction, name).to_owned()).filter(|text| !text.is_empty())
}

/// Whether any user of the contact centre has made the call.
fn is_outbound(interaction: &Interaction) -> bool {
    text(interaction, "Eic_CallDirection").starts_with(['O', 'o', '2'])
}

/// Whether this queue's user has made the call.
fn is_outgoing(interaction: &Interaction) -> bool {
    is_outbound(interaction) && interaction.beginning != Some(Beginning::Alerting)
}

fn party_origin(interaction: &Interaction) -> Origin {
    if is_outbound(interaction) {
        return Origin::Called;
    }
    let dialled = given(interaction, DIALLED);
    if dialled.is_some() {
        // Digits that the contact centre has changed may be in any form.
        return if dialled == remote_number(interaction) { Origin::Called } else { Origin::Unknown };
    }
    let is_inbound = text(interaction, "Eic_CallDirection").starts_with(['I', 'i', '1']);
    if is_inbound { Origin::Caller } else { Origin::Unknown }
}

/// The states of the phone and of the other party. `None`: the phone does not have this call, or not any more.
/// Some versions write numbers instead of letters.
fn states(interaction: &Interaction) -> Option<(LocalState, Option<LocalState>)> {
    use LocalState::{Alerting, Connected, Hold, Initiated};
    if !matches!(text(interaction, "Eic_ObjectType").to_ascii_lowercase().as_str(), "" | "call") {
        return None;
    }
    Some(match text(interaction, "Eic_State") {
        "A" | "0" if is_outgoing(interaction) => (Initiated, None),
        "A" | "0" => (Alerting, Some(Connected)),
        "C" | "1" => (Connected, Some(Connected)),
        "H" | "2" | "P" | "5" | "X" | "7" => (Hold, Some(Connected)),
        "R" | "6" => (Connected, Some(Alerting)),
        "S" | "8" if is_outgoing(interaction) => (Initiated, None),
        // Voicemail, a call that is only being offered, and calls that have ended.
        _ => return None,
    })
}

/// The state of the other party. A child of a conference is that party's own interaction.
fn party_state(interaction: &Interaction) -> Option<LocalState> {
    match states(interaction)? {
        (LocalState::Alerting, _) if interaction.parent.is_some() => Some(LocalState::Alerting),
        (_, remote) => remote,
    }
}

/// The phone's state in a call: that of its first interaction, unless it is connected to any party of a conference.
fn local_state(members: &[(&String, &Interaction)]) -> LocalState {
    let mut first = None;
    for (_, member) in members {
        let Some((local, _)) = states(member) else { continue };
        if local == LocalState::Connected {
            return local;
        }
        first = first.or(Some(local));
    }
    first.unwrap_or(LocalState::Hold)
}

fn leg(device: &str, members: &[(&String, &Interaction)], children: &[(&String, &Interaction)]) -> Leg {
    let (_, first) = members[0];
    let mut call = Call::new(local_state(members));
    for (_, party) in if children.is_empty() { members } else { children } {
        if let (Some(state), Some(party_number)) = (party_state(party), remote_number(party))
            && call.parties.len() < PARTIES_MAX
            && party_number != device
        {
            call.parties.insert(party_number, state);
        }
    }
    let local_party = DeviceRef::device(device);
    let other = remote_number(first).map_or(DeviceRef::NotKnown, DeviceRef::Device);
    if call.local != LocalState::Initiated {
        (call.calling, call.called) = if is_outgoing(first) { (local_party, other) } else { (other, local_party) };
    }
    Leg {
        call,
        members: members.iter().map(|(id, _)| (*id).clone()).collect(),
        children: children.iter().map(|(id, _)| (*id).clone()).collect(),
        conference: given(first, "Eic_ConferenceId"),
        consults_for: given(first, "Eic_ConsultingCallId"),
        intent: given(first, INTENT),
        origin: party_origin(first),
    }
}

/// The other party's number. `None`: withheld, or not known yet.
fn remote_number(interaction: &Interaction) -> Option<String> {
    let names = ["Eic_RemoteTnRaw", "Eic_RemoteTn", "Eic_RemoteAddress"];
    let number = names.into_iter().map(|name| number(text(interaction, name))).find(|number| !number.is_empty());
    if let Some(digits) = &number
        && let Some(host) = external_host(interaction, digits)
    {
        return Some(with_external_host(digits, &host));
    }
    if !is_outgoing(interaction) {
        return number;
    }
    let dialled = given(interaction, DIALLED);
    // The contact centre may add or remove a prefix: the user sees the number that was dialled.
    match (number, dialled) {
        (Some(number), Some(dialled)) => {
            let (one, other) = (number.trim_start_matches('+'), dialled.trim_start_matches('+'));
            let is_dialled = one.ends_with(other) || other.ends_with(one);
            Some(if is_dialled { dialled } else { number })
        }
        (number, dialled) => number.or(dialled),
    }
}

/// The domain of an external caller whose digits look like an extension.
fn external_host(interaction: &Interaction, digits: &str) -> Option<String> {
    if is_outbound(interaction) || !text(interaction, "Eic_CallType").starts_with(['E', 'e']) {
        return None;
    }
    domain_of_extension(digits, text(interaction, "Eic_RemoteAddress"))
}

/// `sip:5102@ic1.contoso.com` → 5102. Empty if the address has no number.
fn number(address: &str) -> String {
    let bare = address.split_once(':').map_or(address, |(_, rest)| rest);
    let bare = bare.split(['@', ';']).next().unwrap_or_default();
    let is_number = |c: char| c.is_ascii_digit() || "+*#-.() /".contains(c);
    if !bare.chars().all(is_number) {
        return String::new();
    }
    bare.chars().filter(|c| c.is_ascii_digit() || "+*#".contains(*c)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn added(id: &str, attributes: &Value) -> Value {
        json!({"isDelta": true, "interactionsAdded": [{"interactionId": id, "attributes": attributes}]})
    }

    fn call(queue: &Queue, id: &str) -> (LocalState, Vec<(String, LocalState)>) {
        let call = queue.legs("5101").remove(id).expect("the call").call;
        (call.local, call.parties.into_iter().collect())
    }

    #[test]
    fn a_full_message_replaces_and_a_delta_merges() {
        let mut queue = Queue::default();
        queue.apply(&added("900", &json!({"Eic_State": "A"})));
        assert!(!queue.is_loaded);
        queue.apply(&json!({"isDelta": false}));
        assert!(queue.is_loaded && queue.legs("5101").is_empty());
        queue.apply(&added(
            "1001",
            &json!({"EIC_STATE": "A", "Eic_CallDirection": "I", "Eic_RemoteTnRaw": "+1 (425) 555"}),
        ));
        assert_eq!(call(&queue, "1001"), (LocalState::Alerting, vec![("+1425555".into(), LocalState::Connected)]));
        let changed = json!({"isDelta": true, "interactionsChanged": [{"interactionId": "1001", "attributes": {"eic_state": "H"}}]});
        queue.apply(&changed);
        assert_eq!(call(&queue, "1001"), (LocalState::Hold, vec![("+1425555".into(), LocalState::Connected)]));
        queue.apply(&json!({"isDelta": true, "interactionsRemoved": ["1001"]}));
        assert!(queue.legs("5101").is_empty());
    }

    #[test]
    fn an_outbound_interaction_is_an_incoming_call_if_it_alerts_before_it_dials() {
        use LocalState::{Alerting, Connected, Initiated};
        for (states, local, calling) in [
            ("A", Alerting, Some("030555012")),
            ("O A", Alerting, Some("030555012")),
            ("A C", Connected, Some("030555012")),
            ("S A", Initiated, None),
            ("S A C", Connected, Some("5101")),
        ] {
            for is_delta in [true, false] {
                let mut queue = Queue::default();
                for state in states.split(' ') {
                    let attributes = json!({"Eic_State": state, "Eic_CallDirection": "O", "Eic_RemoteTn": "030555012"});
                    let mut message = added("1", &attributes);
                    message["isDelta"] = is_delta.into();
                    queue.apply(&message);
                }
                let call = queue.legs("5101").remove("1").expect("the call").call;
                assert_eq!((call.local, call.calling.as_device()), (local, calling), "{states}");
            }
        }
    }

    #[test]
    fn an_external_caller_with_short_digits_keeps_its_domain() {
        for (kind, address, party) in [
            ("E", "sip:5102@Example.net:5060", "5102;external-host=example.net"),
            ("I", "sip:5102@example.net", "5102"),
            ("E", "sip:5102@192.0.2.1", "5102"),
            ("E", "sip:5102@branch", "5102"),
            ("E", "sip:030555012@example.net", "030555012"),
        ] {
            let mut queue = Queue::default();
            queue.apply(&added("1", &json!({"Eic_State": "A", "Eic_CallType": kind, "Eic_RemoteAddress": address})));
            assert_eq!(queue.legs("5101")["1"].call.calling.as_device(), Some(party), "{address}");
        }
    }

    #[test]
    fn chats_voicemails_and_ended_calls_are_no_calls_of_the_phone() {
        let mut queue = Queue::default();
        for (id, object, state) in [("1", "Chat", "C"), ("2", "Call", "M"), ("3", "Call", "E"), ("4", "Call", "10")] {
            queue.apply(&added(id, &json!({"Eic_ObjectType": object, "Eic_State": state})));
        }
        assert!(queue.legs("5101").is_empty());
    }

    #[test]
    fn the_interactions_of_a_conference_are_one_call() {
        let mut queue = Queue::default();
        for (id, state, remote) in [("1010", "C", "sip:5103@ic1"), ("999", "C", "5102")] {
            let attributes = json!({"Eic_State": state, "Eic_CallDirection": "O", "Eic_RemoteAddress": remote, "Eic_ConferenceId": "7"});
            queue.apply(&added(id, &attributes));
        }
        let legs = queue.legs("5101");
        let leg = &legs["999"];
        assert_eq!((legs.len(), &leg.members[..]), (1, &["999".to_owned(), "1010".to_owned()][..]));
        assert_eq!(leg.call.parties.keys().collect::<Vec<_>>(), ["5102", "5103"]);
    }

    #[test]
    fn the_children_of_a_conference_are_its_other_parties() {
        let one = |id: &str, state: &str, remote: &str, parent: &str| {
            let attributes = json!({"Eic_State": state, "Eic_RemoteAddress": remote, "Eic_ConferenceId": "7"});
            json!({"interactionId": id, "attributes": attributes, "conferenceParentId": parent})
        };
        // The parent is named by its own id, or by that of the conference.
        for parent in ["1003", "7"] {
            let mut queue = Queue::default();
            queue.apply(&added("1001", &json!({"Eic_State": "H", "Eic_RemoteAddress": "5102"})));
            let all = [one("1001", "C", "5102", parent), one("1002", "A", "5103", parent), one("1003", "H", "9", "")];
            queue.apply(&json!({"isDelta": true, "interactionsRemoved": ["1001"], "interactionsAdded": all}));
            let parties = vec![("5102".into(), LocalState::Connected), ("5103".into(), LocalState::Alerting)];
            assert_eq!(call(&queue, "1003"), (LocalState::Hold, parties));
            assert_eq!(queue.legs("5101")["1003"].members, ["1003"]);
            queue.apply(&json!({"isDelta": true, "interactionsRemoved": ["1003"]}));
            assert!(queue.legs("5101").is_empty(), "the others talk on");
        }
    }

    #[test]
    fn the_user_sees_the_number_that_was_dialled() {
        for (dialled, remote, party_number) in [
            ("+12065550199", "912065550199", "+12065550199"),
            ("0912065550199", "+12065550199", "0912065550199"),
            ("5102", "", "5102"),
            ("5102", "5199", "5199"),
            ("912065550199", "12065550199", "912065550199"),
        ] {
            let mut queue = Queue::default();
            let attributes =
                json!({"Eic_State": "C", "Eic_CallDirection": "O", "Eic_RemoteTn": remote, DIALLED: dialled});
            queue.apply(&added("1", &attributes));
            assert_eq!(queue.legs("5101")["1"].call.called.as_device(), Some(party_number), "{dialled} {remote}");
        }
    }
}
