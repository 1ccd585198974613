//! Enters the whole calls of a driver. Both nodes report each call, in any order and at their own times. So a report can
//! only add facts, and the first end is final, unless another link must know more about it.

use lyncpin_protocol::id::Timestamp;

use super::{CALLS_MAX, CallEvent, CallResult, Journal, OpenCall, PhoneCall, keep_last};

/// A node that is later than this has been fenced, and cannot write.
const FINISHED_MS: u64 = 60_000;

impl OpenCall {
    pub fn is_outdated(&self, now: Timestamp) -> bool {
        self.finished_at.is_some_and(|at| now.ms_from(at) >= FINISHED_MS)
    }

    /// Whether its link was already up when the call began.
    fn has_seen_beginning(&self) -> bool {
        self.source.as_ref().is_some_and(|source| !source.is_partial)
    }

    /// Whether every reporter of both has the same id for the same call.
    fn has_ids_like(&self, other: &Self) -> bool {
        self.has_seen_beginning() && other.has_seen_beginning()
    }

    /// A link that has missed the beginning cannot know the result. The link that has seen it reports the end, however
    /// slow its node is. If that node is lost, the call is ended as abandoned.
    fn awaits_better_end_than(&self, reported: &Self) -> bool {
        let (Some(own), Some(theirs)) = (&self.source, &reported.source) else { return false };
        reported.call.result == Some(CallResult::Unknown) && !own.is_partial && theirs.is_partial
    }

    fn has_leg_of(&self, other: &Self) -> bool {
        !self.has_ids_like(other) && self.pbx_id == other.pbx_id
    }

    /// A queue rings on a new leg each time.
    fn rings_for(&self, other: &Self) -> bool {
        let is_waiting = self.call.answered_ms.is_none() && !self.call.is_outgoing && !other.call.is_outgoing;
        !self.has_ids_like(other) && is_waiting && self.call.key == other.call.key
    }
}

impl PhoneCall {
    /// Nodes that share no store may give one call two ids. A phone system reuses its own id only after the call's end.
    fn is_same_call(&self, other: &Self) -> bool {
        let has_ended_before = |one: &Self, next: &Self| one.ended_ms.is_some_and(|ms| ms < next.started_ms);
        let overlaps = !has_ended_before(self, other) && !has_ended_before(other, self);
        self.id == other.id || (overlaps && !self.pbx_id.is_empty() && self.pbx_id == other.pbx_id)
    }

    /// Takes over a newer party with its whole call, and fills in the missing details of the present one.
    fn update_party(&mut self, reported: &Self) {
        // A link that has missed the beginning may not know who has called.
        let knows_no_caller = reported.whole.is_some() && reported.is_estimated && reported.number.is_empty();
        if reported.changes() > self.changes() && !knows_no_caller {
            self.replace_party(reported);
        }

        // Until a phone has shown the caller, the dial plan may still change the number's spelling.
        let is_last_report = reported.whole.is_some() && reported.ended_ms.is_some() && !reported.is_estimated;
        if is_last_report && self.changes() == 0 && !reported.number.is_empty() && self.number != reported.number {
            self.number.clone_from(&reported.number);
            self.name.clone_from(&reported.name);
        }

        if self.number.is_empty() && self.changes() == reported.changes() {
            self.number.clone_from(&reported.number);
        }
        if self.name.is_empty() && self.number == reported.number {
            self.name.clone_from(&reported.name);
        }
        if self.dialled.is_empty() && self.is_outgoing && self.number == reported.number {
            self.dialled.clone_from(&reported.dialled);
        }
        if self.label.is_empty() {
            self.label.clone_from(&reported.label);
        }
    }

    fn replace_party(&mut self, reported: &Self) {
        let is_other = self.number != reported.number || self.key != reported.key;
        // A whole call has no event for a change. Its count keeps a slower link from erasing the caller.
        if is_other || reported.whole.is_some() {
            self.change = reported.change;
        }
        if self.number != reported.number || !reported.is_outgoing {
            self.dialled.clear();
        }

        self.keep_first_talk(&reported.number);
        self.is_outgoing = reported.is_outgoing;
        self.number.clone_from(&reported.number);
        self.name.clone_from(&reported.name);
        for (own, theirs) in self.of_whole_call(reported) {
            own.clone_from(theirs);
        }
    }

    fn add_facts(&mut self, reported: &Self) {
        if self.users.is_empty() {
            self.users.clone_from(&reported.users);
            self.history_users.extend(reported.history_users.iter().cloned());
        }
        self.update_party(reported);
        if self.key.is_empty() || self.key == reported.key {
            self.key.clone_from(&reported.key);
            for (own, theirs) in self.of_whole_call(reported) {
                if own.is_empty() {
                    own.clone_from(theirs);
                }
            }
        }
        if self.answered_by.is_empty() {
            self.answered_by.clone_from(&reported.answered_by);
        }

        let keeps_call_back = self.has_better_call_back_than(reported);
        if let (Some(own), Some(theirs)) = (&mut self.whole, &reported.whole) {
            own.users.extend(theirs.users.iter().cloned());
            own.joined.clone_from(&theirs.joined);
            if self.is_estimated || !reported.is_estimated {
                own.outside_party.clone_from(&theirs.outside_party);
            }
            if !keeps_call_back {
                own.call_back.clone_from(&theirs.call_back);
                own.is_lost = theirs.is_lost;
            }
        }

        self.leg.clone_from(&reported.leg);
        self.is_rung_by_queue = reported.is_rung_by_queue;
        if self.answered_ms.is_some() {
            return;
        }
        if let Some(at_ms) = reported.answered_ms {
            // The clocks of two nodes may differ.
            self.answered_ms = Some(at_ms.max(self.started_ms));
        } else {
            self.result = reported.result;
            self.failure = reported.failure;
            self.has_failed = reported.has_failed;
        }
    }

    /// A slow link still reports the ringing of an answered call. A new link has not seen which phones have rung.
    fn has_better_call_back_than(&self, reported: &Self) -> bool {
        let Some(whole) = &reported.whole else { return false };
        if reported.answered_ms.is_some() || !whole.joined.is_empty() {
            return false;
        }
        if reported.is_estimated {
            return !self.is_estimated && whole.call_back.is_none();
        }
        self.answered_ms.is_some() && reported.ended_ms.is_none()
    }

    /// The members that all phones of a call share, each with its value in `other`.
    fn of_whole_call<'a>(&'a mut self, other: &'a Self) -> [(&'a mut String, &'a String); 4] {
        [
            (&mut self.key, &other.key),
            (&mut self.pbx_id, &other.pbx_id),
            (&mut self.called, &other.called),
            (&mut self.group, &other.group),
        ]
    }
}

impl Journal {
    /// A repeated or overtaken report changes nothing.
    pub fn merge(&mut self, reported: &OpenCall, now: Timestamp) -> Vec<CallEvent> {
        let id = &reported.call.id;
        if self.finished.iter().map(|finished| &finished.call).chain(&self.recent).any(|call| call.id == *id) {
            return Vec::new();
        }

        let mut before = None;
        let at = if let Some(at) = self.index_of(reported) {
            before = Some(self.open[at].call.clone());
            at
        } else if let Some(at) = self.begin_reported(reported) {
            at
        } else {
            return Vec::new();
        };

        let open = &mut self.open[at];
        open.pbx_id.clone_from(&reported.pbx_id);
        // A link that has just come up may report a call before the link that has seen its beginning.
        if open.source.is_none() || (reported.has_seen_beginning() && open.call.id == *id) {
            open.source.clone_from(&reported.source);
        }
        open.call.add_facts(&reported.call);

        if let Some(ended_ms) = reported.call.ended_ms
            && !open.awaits_better_end_than(reported)
        {
            let mut open = self.open.remove(at);
            if open.call.whole.is_some() {
                // `accept_late_end` needs the link that has reported the end.
                open.source.clone_from(&reported.source);
            }
            return self.finish(open, Timestamp(ended_ms), now).call.events_since(before.as_ref());
        }
        open.call.events_since(before.as_ref())
    }

    /// Whether the call-back of this report still counts, although its whole call has ended. It does once, if that end
    /// came from a link that has missed the beginning, because such a link may not know where the caller was sent.
    pub fn accept_late_end(&mut self, reported: &OpenCall) -> bool {
        if reported.call.whole.is_none() || reported.call.ended_ms.is_none() || !reported.has_seen_beginning() {
            return false;
        }
        for finished in &mut self.finished {
            if finished.call.id == reported.call.id && !finished.has_seen_beginning() {
                finished.source.clone_from(&reported.source);
                return true;
            }
        }
        false
    }

    /// Adds what a node has entered in `alone` while it served alone. `base`: the journal that it had copied.
    ///
    /// The pair may have seen the same calls, or only their end. Both sides have sent their events already.
    pub fn add_time_alone(&mut self, base: &Self, alone: &Self) {
        for call in &alone.recent {
            let mut known = self.open.iter().map(|open| &open.call).chain(&self.recent).chain(&base.recent);
            if !known.any(|known| known.is_same_call(call)) {
                self.add_restored(vec![call.clone()]);
            }
        }

        for open in alone.open.iter().filter(|open| open.source.is_some() && !base.open.contains(open)) {
            self.merge(open, Timestamp(open.call.started_ms));
            if let Some(at) = self.index_of(open)
                && open.call.started_ms < self.open[at].call.started_ms
            {
                self.open[at].call.started_ms = open.call.started_ms;
                self.open[at].call.is_estimated = open.call.is_estimated;
            }
        }
        // The next write applies the limit, after it has archived the older calls.
        self.name_users();
    }

    /// Finds the open entry of a report: by its id, or else by its leg, or else by the whole call for which it rings.
    fn index_of(&self, reported: &OpenCall) -> Option<usize> {
        if let Some(at) = self.open.iter().position(|open| open.call.id == reported.call.id) {
            return Some(at);
        }
        if let Some(at) = self.open.iter().position(|open| open.has_leg_of(reported)) {
            return Some(at);
        }
        self.open.iter().position(|open| open.rings_for(reported))
    }

    pub fn forget_finished(&mut self, now: Timestamp) {
        self.finished.retain(|finished| !finished.is_outdated(now));
    }

    /// Returns the index of the new call.
    fn begin_reported(&mut self, reported: &OpenCall) -> Option<usize> {
        let has_ended = self.finished.iter().any(|finished| finished.has_leg_of(reported));
        if has_ended || self.open.len() >= CALLS_MAX {
            return None;
        }
        let call = PhoneCall { answered_ms: None, ended_ms: None, ..reported.call.clone() };
        self.open.push(OpenCall { call, ..reported.clone() });
        Some(self.open.len() - 1)
    }

    pub(super) fn finish(&mut self, open: OpenCall, at: Timestamp, now: Timestamp) -> CallEvent {
        let event = self.end(open.call, at);
        self.finished.push(OpenCall { call: event.call.clone(), finished_at: Some(now), ..open });
        keep_last(&mut self.finished, CALLS_MAX);
        event
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::{PartyChange, RECENT_MAX, Source, Whole};
    use super::*;

    /// The reports of a call that rings, is answered, gets another party and ends.
    fn reports(id: &str, is_partial: bool) -> [OpenCall; 4] {
        let ringing = PhoneCall { id: id.into(), key: "k".into(), number: "5101".into(), ..PhoneCall::default() };
        let answered = PhoneCall { answered_ms: Some(1), ..ringing.clone() };
        let change = Some(PartyChange { count: 1, at_ms: 2 });
        let changed = PhoneCall { number: "0301234".into(), key: "other".into(), change, ..answered.clone() };
        let ended = PhoneCall { ended_ms: Some(3), ..changed.clone() };
        let source = Some(Source { system: None, is_partial });
        [ringing, answered, changed, ended].map(|call| OpenCall {
            call,
            pbx_id: "leg".into(),
            source: source.clone(),
            ..OpenCall::default()
        })
    }

    proptest! {
        #[test]
        fn two_nodes_cause_each_event_once(turns in prop::collection::vec(any::<bool>(), 8), is_partial: bool) {
            let second_id = if is_partial { "b" } else { "a" };
            let mut nodes = [reports("a", false).into_iter(), reports(second_id, is_partial).into_iter()];
            let mut order: Vec<OpenCall> = turns.iter().filter_map(|turn| nodes[usize::from(*turn)].next()).collect();
            order.extend(nodes.into_iter().flatten());
            let mut journal = Journal::default();
            let events = order.iter().flat_map(|report| journal.merge(report, Timestamp(9)));
            let events: Vec<_> = events.map(|event| format!("{} {}", event.stage.name(), event.call.number)).collect();
            prop_assert_eq!(events, ["ringing 5101", "answered 5101", "changed 0301234", "ended 0301234"]);
            prop_assert_eq!((journal.open.len(), journal.recent.len()), (0, 1));
        }
    }

    #[test]
    fn the_calls_of_a_time_alone_outlast_the_pair_s_change_of_their_journal() {
        let ended = |id: &str, pbx_id: &str, started_ms: u64| PhoneCall {
            id: id.into(),
            pbx_id: pbx_id.into(),
            started_ms,
            ended_ms: Some(started_ms + 5),
            ..PhoneCall::default()
        };
        let ringing = |is_partial, started_ms| {
            let [mut report, ..] = reports("running", is_partial);
            (report.call.started_ms, report.call.is_estimated) = (started_ms, is_partial);
            report
        };
        let base = Journal { recent: vec![ended("deleted", "1", 0)], ..Journal::default() };
        let recent = vec![ended("deleted", "1", 0), ended("twice", "2", 10), ended("only alone", "2", 20)];
        let alone = Journal { recent, open: vec![ringing(false, 30)], ..Journal::default() };
        let mut pair =
            Journal { recent: vec![ended("once", "2", 11)], open: vec![ringing(true, 40)], ..Journal::default() };

        pair.add_time_alone(&base, &alone);
        assert_eq!(pair.recent, [ended("once", "2", 11), ended("only alone", "2", 20)]);
        assert_eq!(pair.open, alone.open);
        let once = pair.clone();
        pair.add_time_alone(&base, &alone);
        assert_eq!(pair, once, "a commit with an unknown result is repeated");
    }

    #[test]
    fn a_full_journal_loses_no_call_to_those_of_the_time_alone() {
        let call = |n: u64| PhoneCall { id: n.to_string(), started_ms: n, ended_ms: Some(n), ..PhoneCall::default() };
        let base = Journal { recent: (0..RECENT_MAX as u64).map(call).collect(), ..Journal::default() };
        let mut pair = base.clone();
        pair.add_time_alone(&base, &Journal { recent: vec![call(99)], ..Journal::default() });
        assert_eq!(pair.archive(Timestamp(100)), Some([base.recent, vec![call(99)]].concat()));
    }

    #[test]
    fn the_link_that_has_seen_the_beginning_decides_the_result() {
        let ended = |is_partial, result| {
            let [mut report, ..] = reports("a", is_partial);
            (report.call.ended_ms, report.call.result) = (Some(3), Some(result));
            report
        };
        for is_first_partial in [false, true] {
            let mut journal = Journal::default();
            journal.merge(&reports("a", is_first_partial)[0], Timestamp(1));
            journal.merge(&reports("a", !is_first_partial)[0], Timestamp(2));
            assert_eq!(journal.merge(&ended(true, CallResult::Unknown), Timestamp(4)), []);
            let events = journal.merge(&ended(false, CallResult::Missed), Timestamp(9));
            assert_eq!(events.iter().map(|event| event.call.result()).collect::<Vec<_>>(), [CallResult::Missed]);
        }
    }

    #[test]
    fn a_link_that_has_missed_the_beginning_does_not_erase_the_caller() {
        let [mut ringing, ..] = reports("a", false);
        let [.., mut ended] = reports("a", true);
        (ringing.call.whole, ended.call.whole) = (Some(Whole::default()), Some(Whole::default()));
        (ended.call.number, ended.call.is_estimated) = (String::new(), true);
        let mut journal = Journal::default();
        journal.merge(&ringing, Timestamp(1));
        let call = journal.merge(&ended, Timestamp(4)).pop().unwrap().call;
        assert_eq!((call.number.as_str(), call.ended_ms), ("5101", Some(3)));
    }

    #[test]
    fn an_end_that_no_link_has_seen_is_an_estimate() {
        for (steps, result) in [(1, CallResult::Unknown), (2, CallResult::Answered)] {
            let mut journal = Journal::default();
            reports("a", false)[..steps].iter().for_each(|report| drop(journal.merge(report, Timestamp(1))));
            let open = journal.open[0].clone();
            let ended = journal.end_abandoned(&open, Timestamp(4), Timestamp(9)).unwrap().call;
            assert_eq!((ended.result(), ended.is_estimated, ended.ended_ms), (result, true, Some(4)));
            journal.forget_finished(Timestamp(8 + FINISHED_MS));
            assert_eq!(journal.finished.len(), 1, "it stops a late report for a minute after its entry");
            journal.forget_finished(Timestamp(9 + FINISHED_MS));
            assert_eq!(journal.finished, []);
        }
    }
}
