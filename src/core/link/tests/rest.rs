//! The rest after a refused password.

use super::*;

const MINUTE_MS: u64 = 60_000;
const WRONG: LoginRefusal = LoginRefusal::InvalidApplicationInfo;

/// A link that connects, and is one of `links` with the same account. 0: it has no password.
fn connecting(links: usize) -> Rig {
    let mut rig = Rig::new();
    if links > 0 {
        rig.link.use_password(links);
    }
    rig.step(Input::Start);
    rig
}

fn refuse(rig: &mut Rig, refusal: LoginRefusal) {
    rig.step(Input::Connected { generation: rig.link.generation() });
    rig.received(Received::LoginRefused(refusal));
}

/// The pause before the next attempt.
fn pause_after(rig: &mut Rig, refusal: LoginRefusal) -> u64 {
    refuse(rig, refusal);
    rig.next().0
}

#[test]
fn the_rests_grow_and_only_a_single_link_has_a_short_one() {
    for (links, minutes) in [(1, [1, 35, 70, 140, 140]), (2, [35, 70, 140, 140, 140])] {
        let mut rig = connecting(links);
        assert_eq!(minutes.map(|_| pause_after(&mut rig, WRONG) / MINUTE_MS), minutes);
    }
}

#[test]
fn two_nodes_with_one_or_two_links_never_fail_five_times_in_30_minutes() {
    for (links, later_ms) in [1, 2].into_iter().flat_map(|links| (0..60).map(move |n| (links, n * MINUTE_MS))) {
        let mut failures = Vec::new();
        for start_ms in [0, later_ms].repeat(links) {
            let mut rig = connecting(links);
            for _ in 0..8 {
                failures.push(start_ms + rig.now.0);
                pause_after(&mut rig, WRONG);
            }
        }
        failures.sort_unstable();
        assert!(failures.windows(5).all(|five| five[4] - five[0] > 30 * MINUTE_MS), "{links}: {failures:?}");
    }
}

#[test]
fn only_a_refusal_of_the_links_own_password_is_followed_by_a_rest() {
    let text = |text: &str| LoginRefusal::Application(text.into());
    for (links, refusal, pause_ms) in [
        (1, text("Authentication failed : user=lyncpin"), MINUTE_MS),
        (1, text("The password has expired."), MINUTE_MS),
        (1, text("security/userNotAuthorised"), MINUTE_MS),
        (1, text("The authentication service is not available"), 100),
        (1, text("licence used up"), 100),
        (1, LoginRefusal::ServerResourcesBusy, 100),
        (1, LoginRefusal::MaxNumberSessions, 100),
        (1, LoginRefusal::MissingRights("write = call".into()), 100),
        (1, LoginRefusal::NoServerActive("ic1: cannot connect".into()), 100),
        (0, text("CUCM does not accept the password"), 100),
    ] {
        assert_eq!(pause_after(&mut connecting(links), refusal.clone()), pause_ms, "{refusal}");
    }
}

#[test]
fn start_ends_a_rest_and_only_a_log_in_resets_the_count() {
    let mut rig = connecting(1);
    refuse(&mut rig, WRONG);
    assert_eq!(rig.link.rests_until(), Some(rig.now.after_ms(MINUTE_MS)));
    assert_eq!(rig.step(Input::Start), [Effect::Connect { generation: 2 }]);
    // A closed port keeps the quick back-off.
    rig.closed();
    assert_eq!((rig.link.rests_until(), rig.next().0), (None, 100));
    assert_eq!(pause_after(&mut rig, WRONG), 35 * MINUTE_MS);
    rig.step(Input::Connected { generation: rig.link.generation() });
    rig.received(Received::Granted { duration_ms: 0, resumed: false });
    rig.closed();
    rig.next();
    assert_eq!(pause_after(&mut rig, WRONG), MINUTE_MS);
}
