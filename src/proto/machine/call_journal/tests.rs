use proptest::prelude::*;

use super::*;

/// `calls`: the phone system's id, and whether the call is answered. Each version is a second.
fn report(session: &str, version: u64, calls: &[(&str, bool)]) -> Report {
    let at = Moment(version * 1_000);
    let call = |(id, is_answered): &(&str, bool)| ReportedCall {
        seen: Sighting {
            id: format!("{session}-{id}"),
            started_at: at,
            answered: is_answered.then_some(at),
            with: format!("{id}@pbx"),
            ..Sighting::default()
        },
        pbx_id: (*id).to_owned(),
        name: String::new(),
    };
    let (session, users) = (SessionId::new(session), vec!["sip:alice@contoso.com".to_owned()]);
    Report {
        session,
        version: (version / 2, version),
        at,
        users,
        line: "tel:5101".to_owned(),
        calls: calls.iter().map(call).collect(),
        endings: Vec::new(),
    }
}

fn events(journal: &mut Journal, reports: &[Report]) -> Vec<String> {
    let events = reports.iter().flat_map(|report| journal.apply(report));
    events.map(|event| format!("{} {}", event.call.pbx_id, event.stage.name())).collect()
}

#[test]
fn a_call_continues_in_the_session_that_replaces_its_first_one() {
    let mut journal = Journal::default();
    let reports = [report("watch", 1, &[("a", false)]), report("page", 2, &[]), report("page", 3, &[("a", true)])];
    assert_eq!(events(&mut journal, &reports), ["a ringing", "a answered"]);
    assert_eq!(events(&mut journal, &[report("page", 9, &[])]), ["a ended"]);
    let PhoneCall { started_ms, answered_ms, ended_ms, .. } = journal.recent[0];
    assert_eq!((started_ms, answered_ms, ended_ms), (1_000, Some(3_000), Some(9_000)));
}

#[test]
fn a_queue_that_offers_a_call_again_makes_a_second_entry() {
    let mut journal = Journal::default();
    let ringing = [("a", false)];
    events(
        &mut journal,
        &[report("w", 1, &ringing), report("w", 2, &[]), report("w", 3, &ringing), report("w", 4, &[])],
    );
    assert_ne!(journal.recent[0].id, journal.recent[1].id);
}

#[test]
fn an_abandoned_call_ends_unless_a_session_has_found_it() {
    let mut journal = Journal::default();
    journal.apply(&report("lost", 1, &[("a", true), ("b", true)]));
    let abandoned = journal.open.clone();
    journal.apply(&report("new", 2, &[("a", true)]));
    let ended: Vec<_> = abandoned.iter().filter_map(|open| journal.end_abandoned(open, Moment(5_000))).collect();
    assert_eq!((ended.len(), ended[0].call.number.as_str(), journal.open.len()), (1, "b@pbx", 1));
}

#[test]
fn only_the_newest_calls_are_kept() {
    let mut journal = Journal::default();
    for n in 1..=60 {
        journal.apply(&report("w", n, &[(&n.to_string(), false)]));
    }
    journal.tidy(&|_| true);
    assert_eq!((journal.recent.len(), journal.recent[0].pbx_id.as_str(), journal.users.len()), (RECENT_MAX, "10", 1));
    journal.tidy(&|_| false);
    assert!(journal.recent.is_empty() && journal.users.is_empty());
}

#[test]
fn a_trunk_is_not_entered_as_a_number() {
    let mut journal = Journal::default();
    journal.apply(&report("w", 1, &[("a", true)]));
    let mut transferred = report("w", 2, &[("a", true)]);
    transferred.calls[0].seen.with = "T7#2".to_owned();
    let events = journal.apply(&transferred);
    let events: Vec<_> = events.iter().map(|event| (event.stage, event.call.number.as_str())).collect();
    assert_eq!(events, [(Stage::Changed, "")]);
}

proptest! {
    #[test]
    fn each_event_occurs_once_however_two_sessions_overtake_and_repeat(
        steps in prop::collection::vec((0..2_usize, 0..3_usize), 0..24),
    ) {
        let views: [&[(&str, bool)]; 6] =
            [&[("a", false)], &[("a", true)], &[("a", true), ("b", false)], &[("b", false)], &[("b", true)], &[]];
        let (mut sent, mut reports) = ([0, 0], Vec::new());
        for (session, back) in steps.into_iter().chain([(0, 0); 6]) {
            let view = usize::saturating_sub(sent[session], back).min(views.len() - 1);
            sent[session] += usize::from(back == 0);
            reports.push(report(["watch", "page"][session], view as u64 + 1, views[view]));
        }
        let all = ["a ringing", "a answered", "b ringing", "a ended", "b answered", "b ended"];
        prop_assert_eq!(events(&mut Journal::default(), &reports), all);
    }
}

#[test]
fn the_session_that_has_dialled_settles_an_uncertain_number() {
    let (certain, uncertain) = ("tel:+4930555012", "tel:030555012;phone-context=uncertain.invalid");
    let reports =
        [("watch", 1, uncertain), ("page", 2, certain), ("watch", 3, uncertain)].map(|(session, version, with)| {
            let mut report = report(session, version, &[("a", true)]);
            report.calls[0].seen.with = with.to_owned();
            report
        });
    let mut journal = Journal::default();
    assert_eq!(events(&mut journal, &reports), ["a ringing", "a answered"]);
    assert_eq!(journal.open[0].call.number, certain);
}

#[test]
fn each_call_of_the_last_week_is_archived_once_before_it_leaves_the_journal() {
    for (apart_ms, archived_count) in [(1_000, 153), (WEEK_MS / 40, 0)] {
        let (mut journal, mut archived) = (Journal::default(), Vec::new());
        for n in 0..200 {
            journal.end(PhoneCall { started_ms: n, ..PhoneCall::default() }, Moment(n * apart_ms));
            archived.extend(journal.archive(Moment(n * apart_ms)).into_iter().flatten().map(|call| call.started_ms));
            journal.tidy(&|_| true);
        }
        assert_eq!(archived, Vec::from_iter(0..archived_count));
    }
}
