//! A person's recent calls: the journals of the phones, the person's record, and the call-backs of the person's teams.
//!
//! The record has the whole number of each missed call, which the journal may mask. It also has it if the journal has
//! no entry, as after a restore or without lists.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use lyncpin_admin::{CallRouteView, RecentCallView, RecentResult};
use lyncpin_node::calls::PhoneCall;
use lyncpin_proto::machine::call_back::CallBack;
use lyncpin_proto::machine::call_journal::RECENT_MAX;
use lyncpin_proto::machine::call_journal::result::CallResult;
use lyncpin_proto::machine::device::is_same_number;
use lyncpin_proto::machine::dial_plan::{DialPlan, Origin, is_uncertain};
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::personal_phone::PersonalPhone;
use lyncpin_proto::machine::tel::Tel;

use super::PhonePage;

/// Journal and record note the end of a call this far apart at most. Phone systems reuse their ids.
pub(super) const SAME_END_MS: u64 = 15_000;

pub(super) struct Row {
    pub call: PhoneCall,
    /// The time of its entry among the missed calls of the person's record.
    pub entry_ms: Option<u64>,
    pub is_seen: bool,
    /// Its call-back is open.
    pub is_pending: bool,
}

/// A number that is uncertain, or that an older version may have invented, stays in the list, but a click does not dial it.
fn can_redial(call: &PhoneCall, plan: &DialPlan, is_colleague: impl Fn(&Tel) -> bool) -> bool {
    let origin = if call.is_outgoing { Origin::Called } else { Origin::Caller };
    !is_uncertain(&call.number)
        && Tel::parse(&call.number)
            .is_ok_and(|tel| call.has_origin || !plan.may_be_invented(&tel, origin) || is_colleague(&tel))
}

/// A call that stops ringing during a takeover has no known result, and its caller must not be forgotten. Calls with a
/// key are left out: both nodes follow them, so their result is unknown only after the loss of both links.
pub(super) fn may_be_missed(call: &PhoneCall) -> bool {
    match call.result() {
        CallResult::Unknown => !call.is_outgoing && call.key.is_empty(),
        result => result == CallResult::Missed,
    }
}

/// Newest first.
fn rows(journal: Vec<PhoneCall>, record: &PersonalPhone) -> Vec<Row> {
    let marks = &record.marks;
    let mut missed: Vec<_> = record.missed.iter().collect();
    let mut rows = Vec::new();
    for mut call in journal.into_iter().filter(|call| call.last_ms() > marks.cleared_ms && !marks.is_of_former_holder) {
        let ended_ms = call.last_ms();
        let mut entry = None;
        if may_be_missed(&call) {
            // Version 0.3 has stored no ids in the journal.
            let is_it = |id: &str, at_ms: u64| {
                ended_ms.abs_diff(at_ms) <= SAME_END_MS && (call.pbx_id.is_empty() || call.has_client_id(id))
            };
            if let Some(at) = missed.iter().position(|missed| is_it(&missed.id, missed.at_ms)) {
                entry = Some(missed.remove(at));
            } else if record.dismissed.iter().any(|dismissed| is_it(&dismissed.id, dismissed.at_ms)) {
                call.result = Some(CallResult::Declined);
            } else if let Some(mark) = marks.handled.iter().find(|mark| mark.is_about(&call.number, ended_ms)) {
                call.result =
                    Some(if mark.is_answered_elsewhere { CallResult::AnsweredElsewhere } else { CallResult::Declined });
            }
        }
        rows.push((call, entry));
    }
    for entry in missed {
        let id = format!("missed-{}-{}", entry.at_ms, entry.id);
        let has_origin = marks.has_origin_since_ms.is_some_and(|since_ms| since_ms <= entry.at_ms);
        rows.push((PhoneCall { id, has_origin, started_ms: entry.at_ms, ..PhoneCall::default() }, Some(entry)));
    }
    rows.sort_by_key(|(call, _)| Reverse(call.started_ms));
    let mut listed: Vec<Row> = Vec::new();
    let mut talked_to = BTreeSet::new();
    for (mut call, entry) in rows {
        if let Some(entry) = entry {
            call.number.clone_from(&entry.number);
        }
        let is_talk = matches!(call.result(), CallResult::Answered | CallResult::AnsweredElsewhere);
        if is_talk && Tel::parse(&call.number).is_ok() {
            talked_to.insert(call.number.clone());
        }
        // The record has every earlier call that is still open.
        let is_open = entry.map_or(listed.len() < RECENT_MAX, |entry| !record.is_settled(entry));
        let is_pending = may_be_missed(&call) && is_open && !talked_to.contains(&call.number);
        let is_seen = entry.map_or(call.last_ms() <= marks.seen_ms, |entry| entry.is_seen);
        listed.push(Row { call, entry_ms: entry.map(|entry| entry.at_ms), is_seen, is_pending });
    }
    listed
}

/// A team's call-back decides the state of the person's own row for that call, or else gets a row.
fn add_of_team(rows: &mut Vec<Row>, call_back: &CallBack, seen_ms: u64) {
    let is_its = |Row { call, entry_ms, .. }: &Row| match entry_ms {
        Some(at_ms) if call.key.is_empty() => call_back.includes(&call.number, *at_ms),
        _ => call.key == call_back.call.key && matches!(call.result(), CallResult::Missed | CallResult::Declined),
    };
    let at = rows.iter().position(is_its).unwrap_or_else(|| {
        let is_seen = call_back.call.last_ms() <= seen_ms;
        rows.push(Row { call: PhoneCall::default(), entry_ms: None, is_seen, is_pending: true });
        rows.len() - 1
    });
    let row = &mut rows[at];
    if row.call.key.is_empty() {
        row.call = call_back.call.clone();
    }
    row.call.number.clone_from(&call_back.call.number);
    row.call.answered_by = call_back.settled_by.clone().unwrap_or_default();
    row.is_pending = call_back.settled_by.is_none();
}

impl PhonePage {
    /// The last calls, and all earlier ones whose call-backs are open. Newest first.
    pub(super) fn recent_view(&self, user: &str, record: &PersonalPhone) -> Vec<RecentCallView> {
        let rows = self.recent_rows(user, record).into_iter().enumerate();
        let shown = rows.filter(|(at, row)| *at < RECENT_MAX || row.is_pending);
        shown.map(|(_, row)| self.row_view(user, record, row)).collect()
    }

    /// Those and the other calls of the last week. Call it on a thread that may block.
    pub(super) fn week_view(&self, user: &str) -> Vec<RecentCallView> {
        let users = self.node.rules.load().directory.clone();
        let phones = Vec::from_iter(users.appearances_of(user).map(|entry| Appearance::from(entry).phone_hash()));
        let record = self.record(user);
        let rows = self.rows_from(user, &record, |address| self.node.call_feed.of_last_week(address, &phones));
        rows.into_iter().map(|row| self.row_view(user, &record, row)).collect()
    }

    pub(super) fn recent_rows(&self, user: &str, record: &PersonalPhone) -> Vec<Row> {
        self.rows_from(user, record, |address| self.node.call_feed.recent(address))
    }

    /// Newest first. `calls_at` returns the calls of one of the person's addresses.
    fn rows_from(&self, user: &str, record: &PersonalPhone, calls_at: impl Fn(&str) -> Vec<PhoneCall>) -> Vec<Row> {
        let (feed, address) = (&self.node.call_feed, Address::of(user));
        let holder = self.people.register.address_record(&address).holder;
        let mut calls: Vec<PhoneCall> = Vec::new();
        for stay in holder.stays(&address) {
            calls.extend(calls_at(stay.address.as_str()).into_iter().filter(|call| holder.has_made(call, &stay)));
        }
        // A person can return to a former address.
        calls.sort_by(|one, other| (other.started_ms, &other.id).cmp(&(one.started_ms, &one.id)));
        calls.dedup_by(|one, other| one.id == other.id);
        let mut rows = rows(calls, record);
        rows.retain(|row| !feed.has_expired(row.call.last_ms()));
        for call_back in self.team_call_backs(user, record) {
            add_of_team(&mut rows, &call_back, record.marks.seen_ms);
        }
        for row in rows.iter_mut().filter(|row| row.call.result() == CallResult::Missed) {
            if let Some(line) = feed.settled_by(&row.call.key) {
                (row.call.answered_by, row.is_pending) = (line, false);
            }
        }
        rows.sort_by_key(|row| Reverse(row.call.started_ms));
        rows
    }

    fn row_view(&self, user: &str, record: &PersonalPhone, row: Row) -> RecentCallView {
        let Row { call, is_seen, is_pending, .. } = row;
        let result = match call.result() {
            CallResult::Answered => RecentResult::Answered,
            CallResult::Missed => RecentResult::Missed,
            CallResult::Declined => RecentResult::Declined,
            CallResult::AnsweredElsewhere => RecentResult::AnsweredElsewhere,
            CallResult::NoAnswer => RecentResult::NoAnswer,
            CallResult::Failed => RecentResult::Failed,
            CallResult::Unknown => RecentResult::Unknown,
        };
        let colleague = call.answered_by.clone();
        let rules = self.node.rules.load();
        let is_colleague =
            |tel: &Tel| self.systems.keys().any(|system| rules.directory.device_of(tel, system.as_deref()).is_some());
        let can_redial = can_redial(&call, &rules.dial_plan, is_colleague);
        // A colleague's number may have passed to a successor, whereas a contact's name may have been corrected.
        let is_outside = || Tel::parse(&call.number).is_ok_and(|tel| !is_colleague(&tel));
        let in_book = (can_redial && (call.name.is_empty() || is_outside())).then(|| self.name_of(&call.number));
        let name = record.contacts.get(&call.number).cloned().or(in_book).filter(|name| !name.is_empty());
        let name = name.unwrap_or_else(|| call.name.clone());
        RecentCallView {
            is_outgoing: call.is_outgoing,
            result,
            at_ms: call.started_ms,
            duration_s: call.answered_ms.map_or(0, |at_ms| call.last_ms().saturating_sub(at_ms) / 1_000),
            is_pending,
            is_new: is_pending && !is_seen,
            can_redial,
            route: self.route_of(&call),
            answered_by: Some(self.name_of(&colleague)).filter(|name| !name.is_empty()).unwrap_or(colleague),
            failure: call.failure,
            is_estimated: call.is_estimated,
            crm_url: self.crm_link(user, &call.number, &name),
            id: call.id,
            number: call.number,
            name,
        }
    }

    /// `None`: the caller has dialled this line.
    pub(super) fn route_of(&self, call: &PhoneCall) -> Option<CallRouteView> {
        if call.is_outgoing {
            return None;
        }
        let rules = self.node.rules.load();
        // A provider sends the number of a line without its `;ext=`.
        let line = self.systems.keys().map(Option::as_deref).find_map(|system| {
            rules.directory.line_of_device(rules.directory.device_of_number(&call.called, system)?, system)
        });
        let shown = |line: &str| Tel::parse(line).ok().map(|line| line.shown());
        let called = line.and_then(shown).unwrap_or_else(|| call.called.clone());
        let is_direct =
            called.is_empty() || shown(&call.line).is_some_and(|line| line == called || line == call.called);
        if is_direct && call.group.is_empty() && call.label.is_empty() {
            return None;
        }
        let mut group = self.name_of_group(&call.group);
        // The dial plan may ring a group at the outside number itself.
        if is_same_number(&format!("tel:{group}"), &call.called) {
            group.clear();
        }
        let name = self.name_of(&called);
        let label =
            if [&name, &group].iter().any(|one| one.eq_ignore_ascii_case(&call.label)) { "" } else { &call.label };
        let names: Vec<&str> = [name.as_str(), label].into_iter().filter(|name| !name.is_empty()).collect();
        Some(CallRouteView { called_name: names.join(" · "), called, group })
    }

    /// The name of the contact with a queue's or group's number, or else that number.
    pub(super) fn name_of_group(&self, group: &str) -> String {
        let rules = self.node.rules.load();
        let mut names = self.systems.values().map(|link| self.name_of(&rules.numbers(&link.name).shown(group)));
        names.find(|name| !name.is_empty()).unwrap_or_else(|| group.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::machine::call::replaced_id;
    use lyncpin_proto::machine::personal_phone::call_marks::HandledCall;
    use lyncpin_proto::machine::personal_phone::{DismissedCall, MissedCall, PhoneAccount, PhoneSignIn};

    use super::CallResult::{AnsweredElsewhere, Declined, Missed, Unknown};
    use super::*;

    #[test]
    fn a_click_does_not_dial_a_number_that_an_older_version_may_have_invented() {
        let settings = lyncpin_proto::config::examine("[dial_plan]\ncountry_code = \"49\"\noutside_line = \"0\"");
        let plan = DialPlan::new(settings.config.dial_plan, Vec::new(), Vec::new());
        let can_click = |stored: &str| can_redial(&serde_json::from_str(stored).unwrap(), &plan, |_| false);
        assert!(!can_click(r#"{"is_outgoing": true, "number": "tel:+30555012"}"#));
        assert!(!can_click(r#"{"is_outgoing": true, "number": "tel:+15123456789"}"#), "0 0151 23456789");
        assert!(can_click(r#"{"is_outgoing": true, "number": "tel:+15123456789", "has_origin": true}"#));
        assert!(can_click(r#"{"is_outgoing": false, "number": "tel:+4930555012"}"#));
    }

    #[test]
    fn a_call_that_stopped_ringing_during_a_takeover_is_one_call_back() {
        let (number, pbx_id) = ("tel:5102".to_owned(), "7".to_owned());
        let call = PhoneCall { number, pbx_id, started_ms: 1_000, result: Some(Unknown), ..PhoneCall::default() };
        let listed = |call: &PhoneCall, record: &PersonalPhone| {
            Vec::from_iter(rows(vec![call.clone()], record).iter().map(|row| (row.call.result(), row.is_pending)))
        };
        let mut record = PersonalPhone::default();
        assert_eq!(listed(&call, &record), [(Unknown, true)]);
        assert_eq!(listed(&PhoneCall { is_outgoing: true, ..call.clone() }, &record), [(Unknown, false)]);
        record.add_missed(MissedCall { id: "7".into(), number: call.number.clone(), at_ms: 1_200, is_seen: false });
        assert_eq!(listed(&call, &record), [(Unknown, true)], "the person's page has noted it, too");
        record.settle(|_| true);
        assert_eq!(listed(&call, &record), [(Unknown, false)]);
    }

    #[test]
    fn masked_calls_of_one_caller_are_told_apart_and_leave_with_their_person() {
        let rang = |at_ms| {
            let pbx_id = format!("{{{at_ms}}}");
            PhoneCall { number: "xx02".into(), started_ms: at_ms, pbx_id, ..PhoneCall::default() }
        };
        let id = |at_ms| replaced_id(&rang(at_ms).pbx_id).unwrap();
        let mut record = PersonalPhone::default();
        // Each is nearer to the end of another call.
        record.add_missed(MissedCall { id: id(2_000), number: "tel:5102".into(), at_ms: 2_900, is_seen: false });
        record.dismiss(DismissedCall { id: id(1_000), at_ms: 1_900 });
        let in_lync =
            HandledCall { last_digits: "02".into(), at_ms: 2_100, within_ms: 2_500, is_answered_elsewhere: true };
        record.marks.add_handled(&in_lync);
        let listed = |record: &PersonalPhone| -> Vec<_> {
            let rows = rows([3_000, 2_000, 1_000].map(rang).into(), record);
            rows.into_iter().map(|row| (row.call.result(), row.call.number == "tel:5102", row.is_pending)).collect()
        };
        assert_eq!(
            listed(&record),
            [(AnsweredElsewhere, false, false), (Missed, true, true), (Declined, false, false)]
        );
        assert_eq!(rows(Vec::new(), &record)[0].call.number, "tel:5102", "without a journal");
        record.settle(|_| true);
        assert_eq!(listed(&record)[1], (Missed, true, false));
        record.release_local("anna");
        record.begin(PhoneSignIn::new("1".into(), PhoneAccount::Domain("bert".into()), 4_000));
        assert!(listed(&record).is_empty());
    }
}
