use super::*;

#[test]
fn only_the_newest_calls_are_kept() {
    let mut journal = Journal::default();
    for n in 0..60 {
        let users = vec!["sip:alice@contoso.com".to_owned()];
        journal.end(PhoneCall { started_ms: n, users, ..PhoneCall::default() }, Timestamp(n));
    }
    journal.tidy(&|_| true);
    assert_eq!((journal.recent.len(), journal.recent[0].started_ms, journal.users.len()), (RECENT_MAX, 10, 1));
    journal.tidy(&|_| false);
    assert!(journal.is_empty() && journal.users.is_empty());
}

#[test]
fn each_call_of_the_last_week_is_archived_once_before_it_leaves_the_journal() {
    for (apart_ms, archived_count) in [(1_000, 153), (WEEK_MS / 40, 0)] {
        let (mut journal, mut archived) = (Journal::default(), Vec::new());
        for n in 0..200 {
            journal.end(PhoneCall { started_ms: n, ..PhoneCall::default() }, Timestamp(n * apart_ms));
            archived.extend(journal.archive(Timestamp(n * apart_ms)).into_iter().flatten().map(|call| call.started_ms));
            journal.tidy(&|_| true);
        }
        assert_eq!(archived, Vec::from_iter(0..archived_count));
    }
}

#[test]
fn a_journal_has_the_members_that_version_0_9_needs_and_drops_the_other_one() {
    let stored = r#"{"open": [{"call": {}, "pbx_id": "1"}], "just_ended": [{"pbx_id": "2", "by": "link", "at": 9}]}"#;
    let body = [&[1, 80], stored.as_bytes()].concat();
    let (journal, unknown) = lyncpin_cluster::envelope::decode::<Journal>(80, &[], &body).unwrap();
    let written = serde_json::to_value(journal).unwrap();
    assert!(unknown.is_empty() && written.get("just_ended").is_none());
    assert_eq!(written["open"][0]["seen_by"], serde_json::json!([]));
}
