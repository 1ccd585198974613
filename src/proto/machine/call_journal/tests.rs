use super::*;

#[test]
fn only_the_newest_calls_are_kept() {
    let mut journal = Journal::default();
    for n in 0..60 {
        let users = vec!["sip:alice@contoso.com".to_owned()];
        journal.end(PhoneCall { started_ms: n, users, ..PhoneCall::default() }, Moment(n));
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
            journal.end(PhoneCall { started_ms: n, ..PhoneCall::default() }, Moment(n * apart_ms));
            archived.extend(journal.archive(Moment(n * apart_ms)).into_iter().flatten().map(|call| call.started_ms));
            journal.tidy(&|_| true);
        }
        assert_eq!(archived, Vec::from_iter(0..archived_count));
    }
}
