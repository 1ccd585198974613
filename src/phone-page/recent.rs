//! A person's recent calls: the entries in the phones' journals, joined with the call-backs by the key of the whole call.

use std::cmp::Reverse;

use lyncpin_core::call_records::call_back::{CORRECTION_MS, CallBack, Owner};
use lyncpin_core::call_records::call_journal::{CallResult, RECENT_MAX};
use lyncpin_core::numbers::device::is_same_number;
use lyncpin_core::numbers::dial_plan::{DialPlan, Origin, is_uncertain};
use lyncpin_core::numbers::number::{Source, verbatim};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::{MISSED_MAX, UserProfile};
use lyncpin_node::calls::PhoneCall;

use crate::PhonePage;
use crate::view::{CallRouteView, MessageView, MissedCallView, RecentCallView, RecentResult};

/// A call in the list, and the state of its call-back.
#[derive(Default)]
struct Row {
    call: PhoneCall,
    is_pending: bool,
    is_closed: bool,
    closed_ms: Option<u64>,
    is_for_front_desk: bool,
    message: Option<MessageView>,
    /// The number is another party's, so it does not name the caller.
    is_number_foreign: bool,
}

impl Row {
    /// Whether the person has taken this message for a colleague.
    fn is_sent(&self) -> bool {
        self.message.as_ref().is_some_and(|message| message.recipient.is_some())
    }

    /// Whether this is a phone's unanswered part of that call. A converted call-back has the id of its part.
    fn is_part_of(&self, lost: &PhoneCall) -> bool {
        let is_unanswered =
            matches!(self.call.result(), CallResult::Missed | CallResult::Declined | CallResult::Unknown);
        self.call.id == lost.id || (self.call.key == lost.key && is_unanswered && !self.call.is_outgoing)
    }

    fn add_call_back(&mut self, call_back: CallBack) {
        self.is_pending = call_back.is_pending();
        self.is_closed = !self.is_pending;
        self.closed_ms = call_back.closed_ms;
        self.is_number_foreign = call_back.has_foreign_number();
        // The journal may have a masked number, or the colleague who has transferred the caller.
        if self.call.number != call_back.call.number {
            self.call.number = call_back.call.number;
            self.call.name = call_back.call.name;
        }
        // "Done" closes the calls up to this row's time, and the clocks of two nodes may differ.
        self.call.started_ms = self.call.started_ms.max(call_back.call.started_ms);
        let is_closed_by_only_owner =
            call_back.settler.is_some_and(|person| call_back.owed_by == [Owner::Person(person)]);
        if !is_closed_by_only_owner || self.is_sent() {
            self.call.answered_by = call_back.closed_by.unwrap_or_default();
        }
    }
}

/// Whether the phone has rung, and no answer is known.
fn may_be_missed(call: &PhoneCall) -> bool {
    !call.is_outgoing && matches!(call.result(), CallResult::Missed | CallResult::Unknown)
}

/// A number that is uncertain, or that may be invented, stays in the list, but is not dialled.
fn can_redial(call: &PhoneCall, plan: &DialPlan, is_colleague: impl Fn(&Tel) -> bool) -> bool {
    if is_uncertain(&call.number) {
        return false;
    }
    let Ok(tel) = Tel::parse(&call.number) else { return false };
    let origin = if call.is_outgoing { Origin::Called } else { Origin::Caller };
    call.has_origin || !plan.may_be_invented(&tel, origin) || is_colleague(&tel)
}

/// A line in the form in which the page shows it.
fn shown_line(line: &str) -> Option<String> {
    Some(Tel::parse(line).ok()?.shown())
}

impl PhonePage {
    /// The last calls, and the earlier ones whose call-backs are open or were just closed. Also returns the missed ones
    /// among them. Both are newest first.
    pub(super) fn recent_view(&self, user: &str, record: &UserProfile) -> (Vec<RecentCallView>, Vec<MissedCallView>) {
        let just_now_ms = self.node.clock.now().0.saturating_sub(CORRECTION_MS);
        let rows = self.rows_from(user, record, |address| self.node.call_feed.recent(address));
        let mut recent = Vec::new();
        let mut missed = Vec::new();
        for row in rows {
            let is_just_closed = row.closed_ms >= Some(just_now_ms);
            if recent.len() >= RECENT_MAX && !row.is_pending && !is_just_closed {
                continue;
            }
            let is_lost = row.is_pending || row.is_closed || row.call.number.is_empty();
            let at_ms = row.call.last_ms();
            let is_missed = may_be_missed(&row.call) && !row.is_sent();
            let view = self.row_view(user, record, row);
            if is_lost && is_missed && missed.len() < MISSED_MAX {
                missed.push(MissedCallView {
                    number: view.number.clone(),
                    name: view.name.clone(),
                    at_ms,
                    is_seen: !view.is_new,
                });
            }
            recent.push(view);
        }
        (recent, missed)
    }

    /// The calls of the last week, with the call-backs. Call it on a thread that may block.
    pub(super) fn week_view(&self, user: &str) -> Vec<RecentCallView> {
        let users = self.node.session_config.load().user_index.clone();
        let phones = Vec::from_iter(users.appearances_of(user).map(|entry| Appearance::from(entry).phone_hash()));
        let record = self.record(user);
        let rows = self.rows_from(user, &record, |address| self.node.call_feed.of_last_week(address, &phones));
        rows.into_iter().map(|row| self.row_view(user, &record, row)).collect()
    }

    /// Newest first. A call-back gets a row of its own if the person's journals do not have its call.
    fn rows_from(&self, user: &str, record: &UserProfile, calls_at: impl Fn(&str) -> Vec<PhoneCall>) -> Vec<Row> {
        let calls = self.people.registry.own_calls(&Address::of(user), record, calls_at);
        let mut rows: Vec<Row> = calls.into_iter().map(|call| Row { call, ..Row::default() }).collect();
        let teams = self.teams_of(user);
        for call_back in self.listed_call_backs(&teams, record.marks.cleared_ms) {
            let at = rows.iter().position(|row| row.is_part_of(&call_back.call)).unwrap_or(rows.len());
            if at == rows.len() {
                rows.push(Row { call: call_back.call.clone(), ..Row::default() });
            }
            rows[at].is_for_front_desk = call_back.is_pending() && teams.owe_as_front_desk(&call_back);
            rows[at].message = self.message_view(&call_back, teams.owe(&call_back));
            rows[at].add_call_back(call_back);
        }
        rows.sort_by_key(|row| Reverse(row.call.started_ms));
        rows
    }

    fn row_view(&self, user: &str, record: &UserProfile, row: Row) -> RecentCallView {
        let is_sent = row.is_sent();
        let Row { call, is_pending, is_closed, closed_ms, is_for_front_desk, message, is_number_foreign } = row;
        let result = match call.result() {
            CallResult::Answered => RecentResult::Answered,
            CallResult::Missed => RecentResult::Missed,
            CallResult::Declined => RecentResult::Declined,
            CallResult::AnsweredElsewhere => RecentResult::AnsweredElsewhere,
            CallResult::NoAnswer => RecentResult::NoAnswer,
            CallResult::Failed => RecentResult::Failed,
            CallResult::Unknown => RecentResult::Unknown,
        };
        let [answered_by, talked_first] = [&call.answered_by, &call.talked_first].map(|party| {
            let name = self.name_of(party);
            if name.is_empty() { party.clone() } else { name }
        });

        let config = self.node.session_config.load();
        let is_colleague =
            |tel: &Tel| self.systems.keys().any(|system| config.user_index.device_of(tel, system.as_deref()).is_some());
        let in_doubt = if call.is_outgoing { None } else { self.caller_in_doubt(user, &call.number) };
        let can_redial = in_doubt.is_none() && can_redial(&call, &config.dial_plan, is_colleague);
        // A colleague's number may have passed to a successor, whereas a contact's name may have been corrected.
        let is_outside = || Tel::parse(&call.number).is_ok_and(|tel| !is_colleague(&tel));
        let current_name = match record.contacts.get(&call.number) {
            _ if is_number_foreign => String::new(),
            Some(personal) => personal.clone(),
            None if can_redial && (call.name.is_empty() || is_outside()) => self.name_of(&call.number),
            None => String::new(),
        };
        let name = if current_name.is_empty() { call.name.clone() } else { current_name };

        let is_missed_without_number = may_be_missed(&call) && call.number.is_empty() && !is_closed;
        RecentCallView {
            is_outgoing: call.is_outgoing,
            result,
            at_ms: call.started_ms,
            duration_s: call.answered_ms.map_or(0, |at_ms| call.last_ms().saturating_sub(at_ms) / 1_000),
            is_pending,
            // A masked number is no URI.
            can_reopen: is_closed && (call.number.contains(':') || message.is_some()),
            closed_ms,
            is_for_front_desk,
            is_new: !is_sent && (is_pending || is_missed_without_number) && call.last_ms() > record.marks.seen_ms,
            can_redial,
            redial_number: in_doubt.or_else(|| self.redial_number(user, record, &call)),
            route: self.route_of(&call),
            answered_by,
            talked_first,
            failure: call.failure,
            is_estimated: call.is_estimated,
            crm_url: self.crm_link(user, &call.number, &name),
            message,
            id: call.id,
            number: call.number,
            name,
        }
    }

    /// An outside caller as an uncertain party, if the form in which it was read has become doubtful since.
    fn caller_in_doubt(&self, user: &str, party: &str) -> Option<String> {
        let config = self.node.session_config.load();
        if config.dial_plan.doubted_callers().is_empty() {
            return None;
        }
        let numbers = config.numbers(self.link_name(user)?);
        let is_colleague = numbers.station(&Tel::parse(party).ok()?).is_some();
        if is_colleague { None } else { numbers.plan.caller_in_doubt(party, numbers.link) }
    }

    /// The text that a click on this call sends. `None`: its number, if that can be dialled.
    fn redial_number(&self, user: &str, record: &UserProfile, call: &PhoneCall) -> Option<String> {
        let config = self.node.session_config.load();
        if call.is_outgoing && !call.dialled.is_empty() {
            // At another phone system, the same digits may reach another party.
            let phone = config.user_index.chosen_appearance(user, None, record.chosen.as_ref());
            if self.systems.len() == 1 || phone.is_ok_and(|phone| is_same_number(&phone.line, &call.line)) {
                return Some(verbatim(&call.dialled));
            }
        }
        if !is_uncertain(&call.number) {
            return None;
        }
        let has_readings = config.numbers(self.link_name(user)?).readings(&call.number, Source::Person).is_ok();
        has_readings.then(|| call.number.clone())
    }

    /// The listed line that has this called number. A provider sends the number of a line without its `;ext=`.
    fn called_line(&self, called: &str) -> Option<String> {
        let config = self.node.session_config.load();
        for system in self.systems.keys() {
            if let Some(device) = config.user_index.device_of_number(called, system.as_deref())
                && let Some(line) = config.user_index.line_of_device(device, system.as_deref())
            {
                return shown_line(line);
            }
        }
        None
    }

    /// The number and the group through which an incoming call arrived. `None`: the caller dialled this line directly.
    pub(super) fn route_of(&self, call: &PhoneCall) -> Option<CallRouteView> {
        if call.is_outgoing {
            return None;
        }
        let called = self.called_line(&call.called).unwrap_or_else(|| call.called.clone());
        let is_direct =
            called.is_empty() || shown_line(&call.line).is_some_and(|line| line == called || line == call.called);
        if is_direct && call.group.is_empty() && call.label.is_empty() {
            return None;
        }

        let mut group = self.node.name_of_group(&call.group);
        // The dial plan may ring a group at the outside number itself.
        if is_same_number(&format!("tel:{group}"), &call.called) {
            group.clear();
        }
        let name = self.name_of(&called);
        let mut names: Vec<&str> = Vec::new();
        if !name.is_empty() {
            names.push(&name);
        }
        let is_label_repeated = name.eq_ignore_ascii_case(&call.label) || group.eq_ignore_ascii_case(&call.label);
        if !call.label.is_empty() && !is_label_repeated {
            names.push(&call.label);
        }
        Some(CallRouteView { called_name: names.join(" · "), called, group })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_click_does_not_dial_a_number_that_may_be_invented() {
        let settings = lyncpin_config::examine("[dial_plan]\ncountry_code = \"49\"\noutside_line = \"0\"");
        let plan = DialPlan::new(settings.config.dial_plan, Vec::new(), Vec::new());
        let can_click = |stored: &str| can_redial(&serde_json::from_str(stored).unwrap(), &plan, |_| false);
        assert!(!can_click(r#"{"is_outgoing": true, "number": "tel:+30555012"}"#));
        assert!(!can_click(r#"{"is_outgoing": true, "number": "tel:+15123456789"}"#), "0 0151 23456789");
        assert!(can_click(r#"{"is_outgoing": true, "number": "tel:+15123456789", "has_origin": true}"#));
        assert!(can_click(r#"{"is_outgoing": false, "number": "tel:+4930555012"}"#));
    }
}
