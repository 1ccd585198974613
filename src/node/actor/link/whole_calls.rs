//! Passes a driver's whole calls on to the journals: it finds the users of each phone, and translates the numbers.
//!
//! A call has one entry for each phone's part in it, and one for the whole call. A phone also gets an entry if the call
//! was meant for it and it has not rung. The entry of the whole call proposes the call-back.

use std::collections::BTreeSet;

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::{CallResult, OpenCall, PartyChange, PhoneCall, Source, Whole};
use lyncpin_core::call_records::whole_call::{CallChange, CallNews, End, NamedParty, Part, WholeCall};
use lyncpin_core::numbers::device::is_same_device;
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::number::Numbers;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::own_phones;
use lyncpin_protocol::sip::transaction::fingerprint;
use tracing::warn;

use super::legs::client_session;
use super::phones::Phones;
use crate::actor::node::links::LinkEntry;
use crate::actor::node::{Node, desks};
use crate::actor::user_profile::{choice, credited_users};
use crate::calls::LostCall;

/// The feature level from which on ids include their server. A node of a lower level would record the same call again.
const SERVER_IN_IDS_SINCE: u32 = 5;

pub(super) fn deliver(node: &Node, link: &LinkEntry, phones: &Phones, news: CallNews) {
    let feed = &node.call_feed;
    match news {
        CallNews::Listed => {
            desks::forget_callers(node, link);
            feed.link_has_listed(&link.name, &link.system);
        }
        CallNews::FrontDesk(desk) => desks::show(node, link, desk),
        CallNews::Changed(change) => {
            link.ringing.follow(&change);
            let config = node.session_config.load();
            let numbers = config.numbers(&link.name);
            let call = &change.call;
            let calling_phone = calling_phone(call, numbers);
            let origin = match calling_phone {
                Some(_) => Origin::Dialled,
                // The site's form for callers does not apply to the number that they have called.
                None => Origin::Written,
            };
            let called = numbers.shown_from(&call.called, origin);
            Entries { node, numbers, link, phones, call, calling_phone, called }.enter(&change);
            feed.link_has_call(&link.name, &change.call.id, change.call.end.is_none().then_some(change.legs));
            node.recent_callers.note_parts(node, &link.name, &change.parts);
        }
    }
}

/// The device or extension that has begun a call. `None`: it has come from a trunk.
///
/// The driver cannot decide this, because phones and trunks are the same kind of endpoint at Asterisk. An endpoint is a
/// phone if its name or its caller ID is in the user list, or if it is named after an extension.
fn calling_phone<'c>(call: &'c WholeCall, numbers: Numbers<'_>) -> Option<&'c str> {
    let endpoint = call.origin.as_str();
    let extension = call.origin_extension.as_str();
    if endpoint.is_empty() {
        return None;
    }
    if is_colleague(endpoint, numbers) {
        return Some(endpoint);
    }
    if extension.is_empty() {
        return None;
    }
    let is_listed = numbers.user_index.device_of_number(&numbers.shown(extension), numbers.system).is_some();
    if is_colleague(extension, numbers) && (is_listed || endpoint.ends_with(extension)) {
        return Some(extension);
    }
    None
}

/// Whether this is a listed device, or has the length of the site's extensions.
fn is_colleague(device: &str, numbers: Numbers<'_>) -> bool {
    let is_extension = device.bytes().all(|byte| byte.is_ascii_digit()) && numbers.plan.is_extension(device);
    is_extension || numbers.user_index.line_of_device(device, numbers.system).is_some()
}

/// A phone and the users who get its calls. `None`: it is an outside line, or its calls are not recorded.
pub(super) fn owners(
    node: &Node,
    numbers: Numbers<'_>,
    device: &str,
    is_watched: bool,
) -> Option<(Appearance, Vec<String>)> {
    let is_meant = |phone: &Appearance| {
        phone.system.as_deref() == numbers.system && is_same_device(&phone.device_in_partition(), device)
    };
    for entry in numbers.user_index.entries_of_device(device, numbers.system) {
        for phone in own_phones(numbers.user_index, entry.sip, choice(&node.records, entry.sip).as_ref()) {
            if !is_meant(&phone) {
                continue;
            }
            let users = credited_users(node, &phone, is_watched);
            return if users.is_empty() { None } else { Some((phone, users)) };
        }
    }
    None
}

/// Makes the entries of one whole call.
struct Entries<'a> {
    node: &'a Node,
    link: &'a LinkEntry,
    phones: &'a Phones,
    numbers: Numbers<'a>,
    call: &'a WholeCall,
    /// See [`calling_phone`].
    calling_phone: Option<&'a str>,
    /// The called number, translated.
    called: String,
}

impl Entries<'_> {
    fn enter(&self, change: &CallChange) {
        let passed_by = self.passed_by(change);
        for part in &change.parts {
            self.enter_part(part, false);
        }
        for part in &passed_by {
            self.enter_part(part, true);
        }
        if change.is_new {
            self.enter_whole(change, &passed_by);
        }
    }

    fn enter_part(&self, part: &Part, has_not_rung: bool) {
        let (phone, users, history_users) = if let Some((phone, users)) = self.owners(&part.device) {
            (phone, users, BTreeSet::new())
        } else if let Some(phone) = self.with_client(&part.device) {
            let history_users = BTreeSet::from([phone.sip.clone()]);
            (phone, Vec::new(), history_users)
        } else {
            return;
        };
        let call = PhoneCall { users, history_users, line: phone.line.clone(), has_not_rung, ..self.of_part(part) };
        self.merge(Some(&phone), call);
    }

    fn enter_whole(&self, change: &CallChange, passed_by: &[Part]) {
        let devices = self.call.devices.iter().chain(passed_by.iter().map(|part| &part.device));
        let (mut users, mut history_users) = (BTreeSet::new(), BTreeSet::new());
        for device in devices {
            match self.owners(device) {
                Some((_, owners)) => users.extend(owners),
                None => history_users.extend(self.with_client(device).map(|phone| phone.sip)),
            }
        }

        let joined = if self.call.joined.is_empty() { String::new() } else { self.hash("key", &self.call.joined) };
        let is_recorded = self.node.call_feed.watches_all || !users.is_empty();
        let call_back = if self.call.end.is_none() && is_recorded {
            self.call_back_for_unseen_end()
        } else {
            self.call_back(change.parts.iter().chain(passed_by))
        };
        let is_lost = self.is_from_customer()
            && self.call.end.as_ref().is_some_and(|end| call_back.is_some() || self.is_lost(end));
        let (outside_party, call_back) = (self.outside_party(), call_back.map(Box::new));
        let whole = Whole { users, joined, outside_party, is_lost, call_back };
        if is_recorded || whole.call_back.is_some() || !history_users.is_empty() {
            self.merge(None, PhoneCall { whole: Some(whole), history_users, ..self.of_whole() });
        }
    }

    /// A call for a colleague or a group is internal, also if it is forwarded to a mobile.
    fn outside_party(&self) -> Option<Box<NamedParty>> {
        let call = self.call;
        let number = if self.is_from_customer() {
            call.caller.shown(self.numbers)
        } else if call.has_called_line && call.group.is_empty() && !is_colleague(&call.called, self.numbers) {
            self.called.clone()
        } else {
            return None;
        };
        if self.device_at(&number).is_some() {
            return None;
        }
        Some(Box::new(NamedParty { name: (self.node.name_of)(&number), number, ..NamedParty::default() }))
    }

    /// The call-back for an ended call. `None`: the call is still open, or no call-back is due.
    fn call_back<'p>(&self, parts: impl Iterator<Item = &'p Part>) -> Option<CallBack> {
        let call = self.call;
        let end = call.end.as_ref()?;
        if !call.joined.is_empty() {
            return None;
        }

        let mut missed = Vec::new();
        for part in parts {
            if part.end.as_ref().is_some_and(|end| end.result == CallResult::Missed) {
                missed.push((part.device.clone(), part.other.clone()));
            }
        }
        let is_customer_lost = self.is_from_customer() && self.is_lost(end);
        let (caller, mut phones) = self.lost_caller(&missed, is_customer_lost)?;
        if is_customer_lost {
            phones.extend(call.unanswered_at.iter().map(String::as_str));
            phones.extend(self.device_dialled_as(&call.sent_to));
            // No event names the members of a group that rings no phone.
            if phones.is_empty() && !call.is_abandoned && !call.sent_by.is_empty() {
                phones.insert(&call.sent_by);
            }
        }

        let end = End { at: end.at, result: CallResult::Missed, failure: None };
        self.propose(self.entry(caller, 0, Some(&end)), caller, &phones, call.is_abandoned)
    }

    /// Whether the caller has not reached the person or team that they were last sent to. A conference room or a menu is
    /// neither.
    fn is_lost(&self, end: &End) -> bool {
        let call = self.call;
        if matches!(end.result, CallResult::Missed | CallResult::Failed)
            || call.is_abandoned
            || !call.sent_by.is_empty()
        {
            return true;
        }
        !call.sent_to.is_empty() && (self.device_dialled_as(&call.sent_to).is_some() || !call.unanswered_at.is_empty())
    }

    /// The party who is owed the call-back, and the phones that have missed it. `missed`: devices with their callers.
    fn lost_caller<'c>(
        &'c self,
        missed: &'c [(String, NamedParty)],
        is_customer_lost: bool,
    ) -> Option<(&'c NamedParty, BTreeSet<&'c str>)> {
        // A consultation by key presses is part of the answered call.
        let is_consultation = self.call.answer.is_some() || (self.call.is_consultation && !self.is_from_customer());
        let mut caller = None;
        let mut phones = BTreeSet::new();
        for (device, party) in missed {
            if !self.is_phone(device) || (is_consultation && is_colleague(&party.number, self.numbers)) {
                continue;
            }
            if caller.get_or_insert(party).number == party.number {
                phones.insert(device.as_str());
            }
        }
        if is_customer_lost {
            caller.get_or_insert(&self.call.caller);
        }
        Some((caller?, phones))
    }

    /// The call-back that is due if this open call ends while no node has a link. `None`: no caller waits.
    fn call_back_for_unseen_end(&self) -> Option<CallBack> {
        let call = self.call;
        let is_customer_waiting = call.answer.is_none() && !call.is_partial && self.is_from_customer();
        let (caller, phones) = self.lost_caller(&call.ringing, is_customer_waiting)?;

        let mut entry = self.entry(caller, 0, None);
        entry.result = Some(CallResult::Unknown);
        entry.is_estimated = true;
        self.propose(entry, caller, &phones, is_customer_waiting)
    }

    fn is_from_customer(&self) -> bool {
        self.calling_phone.is_none()
    }

    /// `is_waiting`: no person has answered since the caller entered the call's group.
    fn propose(
        &self,
        entry: PhoneCall,
        caller: &NamedParty,
        phones: &BTreeSet<&str>,
        is_waiting: bool,
    ) -> Option<CallBack> {
        let call = self.call;
        let has_queue = self.link.front_desk.load().queues.iter().any(|queue| queue.name == call.group);
        let mut users = Vec::new();
        for device in phones {
            if let Some((_, owners)) = self.owners(device) {
                users.extend(owners);
            }
        }
        self.node.call_feed.propose_call_back(LostCall {
            call: PhoneCall { started_ms: call.started_at.0, ..entry },
            users,
            system: self.link.system.clone(),
            is_in_queue: is_waiting && has_queue,
            is_external: !is_colleague(&caller.number, self.numbers),
        })
    }

    fn merge(&self, phone: Option<&Appearance>, call: PhoneCall) {
        let source = Some(Source { system: self.link.system.clone(), is_partial: self.call.is_partial });
        let open = OpenCall { pbx_id: call.leg.clone(), call, source, ..OpenCall::default() };
        if !self.node.call_feed.merge(phone, open) {
            warn!(link = %self.link.name, "a call may be missing in its phone's journal: the store is too slow");
        }
    }

    /// The parts of phones that have not rung for a call that was theirs: the called phone, which forwards its calls or
    /// is not to be disturbed, the same after a transfer, and the members of a queue in which the caller has given up.
    fn passed_by(&self, change: &CallChange) -> Vec<Part> {
        let call = self.call;
        if call.is_partial || !call.joined.is_empty() {
            return Vec::new();
        }
        let does_answer_count = !call.is_abandoned && call.sent_to.is_empty();
        let (at, result, answered_by) = match (&call.answer, &call.end) {
            (Some(answer), _) if does_answer_count => (answer.at, CallResult::AnsweredElsewhere, answer.by.as_str()),
            (_, Some(end)) => (end.at, CallResult::Missed, ""),
            _ => return Vec::new(),
        };

        let mut parts = Vec::new();
        for device in self.intended_phones(change) {
            if call.devices.contains(device) {
                continue;
            }
            let id = format!("{} for {device}", call.id);
            parts.push(Part {
                leg: id.clone(),
                id,
                device: device.to_owned(),
                other: call.caller.clone(),
                started_at: call.started_at,
                answered_by: answered_by.to_owned(),
                end: Some(End { at, result, failure: None }),
                ..Part::default()
            });
        }
        parts
    }

    /// The devices for which the call was meant, whether or not they have rung.
    fn intended_phones(&self, change: &CallChange) -> BTreeSet<&str> {
        let call = self.call;
        let mut devices = BTreeSet::from_iter(self.device_dialled_as(&call.sent_to));
        for queue in &self.link.front_desk.load().queues {
            if call.is_abandoned && queue.name == call.group {
                devices.extend(queue.members.iter().filter_map(|member| self.device_dialled_as(&member.phone)));
            }
        }
        if change.is_decided {
            devices.extend(self.device_at(&self.called));
            devices.extend(self.device_dialled_as(&call.called_extension));
        }
        devices
    }

    fn device_dialled_as(&self, digits: &str) -> Option<&str> {
        if digits.is_empty() {
            return None;
        }
        self.device_at(&self.numbers.shown_from(digits, Origin::Dialled))
    }

    fn device_at(&self, line: &str) -> Option<&str> {
        self.numbers.user_index.device_of_number(line, self.numbers.system)
    }

    fn owners(&self, device: &str) -> Option<(Appearance, Vec<String>)> {
        owners(self.node, self.numbers, device, self.node.call_feed.watches_all)
    }

    /// The phone with this name, if a client controls it.
    fn with_client(&self, device: &str) -> Option<Appearance> {
        let config = self.node.session_config.load();
        let mut entries = self.numbers.user_index.entries_of_device(device, self.numbers.system);
        let session =
            entries.find_map(|entry| client_session(self.node, self.phones, &config.device_id(&entry.into())));
        Some(session?.appearance)
    }

    fn of_part(&self, part: &Part) -> PhoneCall {
        // Colleagues need not know the mobile number to which a call was forwarded.
        let answered_by =
            if self.is_phone(&part.answered_by) { self.numbers.shown(&part.answered_by) } else { String::new() };
        let is_dialled = part.is_outgoing && part.other.origin == Origin::Called;
        PhoneCall {
            dialled: if is_dialled { part.other.number.clone() } else { String::new() },
            id: self.hash("part", &part.id),
            leg: part.leg.clone(),
            is_outgoing: part.is_outgoing,
            is_rung_by_queue: part.is_rung_by_queue,
            started_ms: part.started_at.0,
            answered_ms: part.answered_at.map(|at| at.0),
            answered_by,
            ..self.entry(&part.other, part.changes, part.end.as_ref())
        }
    }

    fn of_whole(&self) -> PhoneCall {
        let call = self.call;
        let is_outgoing = self.calling_phone.is_some();
        let caller = match self.calling_phone {
            Some(phone) => &NamedParty { number: phone.to_owned(), ..call.caller.clone() },
            None => &call.caller,
        };
        let entry = self.entry(caller, call.changes, call.end.as_ref());
        let result = match entry.result {
            Some(CallResult::Missed) if is_outgoing => Some(CallResult::NoAnswer),
            // The caller has heard a busy tone, but the company has missed the call.
            Some(CallResult::Failed) if !is_outgoing => Some(CallResult::Missed),
            result => result,
        };
        PhoneCall {
            id: entry.key.clone(),
            leg: call.id.clone(),
            is_outgoing,
            started_ms: call.started_at.0,
            answered_ms: call.answer.as_ref().map(|answer| answer.at.0),
            answered_by: call.answer.as_ref().map(|answer| self.shown_answerer(&answer.by)).unwrap_or_default(),
            result,
            ..entry
        }
    }

    /// The members that a part and a whole call have in common.
    fn entry(&self, party: &NamedParty, changes: u32, end: Option<&End>) -> PhoneCall {
        let number = party.shown(self.numbers);
        let in_phone_book = (self.node.name_of)(&number);
        PhoneCall {
            key: self.hash("key", &self.call.id),
            pbx_id: self.call.id.clone(),
            called: self.called.clone(),
            has_origin: true,
            group: self.call.group.clone(),
            label: party.label.clone(),
            name: if in_phone_book.is_empty() { party.name.clone() } else { in_phone_book },
            number,
            change: (changes > 0).then(|| PartyChange { count: changes, at_ms: self.node.clock.now().0 }),
            is_estimated: self.call.is_partial,
            ended_ms: end.map(|end| end.at.0),
            result: end.map(|end| end.result),
            failure: end.and_then(|end| end.failure),
            has_failed: end.is_some_and(|end| end.result == CallResult::Failed),
            ..PhoneCall::default()
        }
    }

    fn is_phone(&self, device: &str) -> bool {
        self.numbers.user_index.line_of_device(device, self.numbers.system).is_some()
    }

    /// `by`: a device, or the digits that a trunk has got. Those have no outside line, unless the route has kept it.
    fn shown_answerer(&self, by: &str) -> String {
        if by == self.call.called {
            return self.called.clone();
        }
        self.numbers.shown_from(by, Origin::Written)
    }

    /// The hash includes the phone system and its server, because two of them may use the same id. It includes `kind`,
    /// because a call has the id of its first part.
    fn hash(&self, kind: &str, id: &str) -> String {
        let system = self.link.system.as_deref().unwrap_or_default();
        let server = self.further_server().map(|name| format!("\n{name}")).unwrap_or_default();
        format!("{:016x}", fingerprint(format!("{id}\n{system}\n{kind}{server}").as_bytes()))
    }

    /// The link's name, unless it is the first of its phone system. So the ids of that one never change.
    fn further_server(&self) -> Option<&str> {
        let Self { node, link, .. } = *self;
        let is_further = node.links.of_system(&link.system).any(|other| other.position < link.position);
        let is_allowed = || node.pair.as_ref().is_none_or(|pair| pair.allows(SERVER_IN_IDS_SINCE));
        (is_further && is_allowed()).then_some(&*link.name)
    }
}
