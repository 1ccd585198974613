mod site;

use lyncpin_lab::random::Rng;

use self::site::{Site, UNKNOWN};
use super::*;

fn site_with_call() -> Site {
    let mut site = Site::new();
    site.call(7, true);
    site
}

#[track_caller]
fn assert_all_cleared(site: &mut Site) {
    assert_eq!((site.shown().len(), site.marks.len(), site.node.is_idle()), (0, 0, true));
    assert_eq!((site.tenant.counts.expired, site.tenant.counts.throttled), (0, 0));
}

#[test]
fn a_status_is_renewed_through_takeovers_and_expires_when_both_nodes_are_lost() {
    let mut site = site_with_call();
    for _ in 0..3 {
        site.run_s(200);
        site.take_over();
    }
    assert_eq!((site.shown(), site.tenant.counts.requests, site.tenant.counts.expired), (vec![7], 1 + 3, 0));
    site.now = site.now.after_ms(300_000);
    assert_eq!((site.shown(), site.tenant.counts.expired), (vec![], 1));
}

#[test]
fn a_set_that_arrives_after_its_clear_is_cleared_again() {
    for (is_frozen, is_renewal) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut site = site_with_call();
        site.run_s(if is_renewal { 10 } else { 0 });
        site.run_until_sent();
        if is_frozen {
            site.take_over()
        } else {
            site.fail_next(UNKNOWN)
        }
        site.call(7, false);
        site.run_s(25);
        assert_eq!((site.shown(), site.tenant.counts.clears), (vec![7], 1));
        site.run_s(7);
        assert_all_cleared(&mut site);
    }
}

#[test]
fn a_clear_that_arrives_during_the_next_call_is_undone() {
    let mut site = site_with_call();
    site.run_s(5);
    site.call(7, false);
    site.run_until_sent();
    site.call(7, true);
    site.take_over();
    let shown = [5, 20, 7].map(|seconds| {
        site.run_s(seconds);
        site.shown().len()
    });
    assert_eq!(shown, [1, 0, 1]);
}

#[test]
fn retry_after_binds_the_successor_and_outdated_statuses_are_dropped() {
    let mut site = site_with_call();
    site.fail_next(Outcome::Failed { is_definite: true, retry_after_ms: Some(12_128) });
    site.run_s(1);
    site.take_over();
    for is_in_call in [true, false, true, false] {
        site.call(7, !is_in_call);
        site.call(8, is_in_call);
    }
    site.run_s(11);
    assert_eq!(site.tenant.counts.requests, 2);
    site.run_s(1);
    assert_eq!((site.shown(), site.tenant.counts.requests), (vec![7], 3));
}

#[test]
fn an_outage_slows_all_requests_down() {
    let mut site = Site::new();
    (0..1_000).for_each(|person| site.call(person, true));
    let mut sent = 0;
    for now in (0..600_000).step_by(50).map(Timestamp) {
        while let Some(request) = site.node.next_request(now) {
            site.node.answered(request, UNKNOWN, now);
            sent += 1;
        }
    }
    assert!((40..50).contains(&sent), "{sent}");
    site.now = Timestamp(600_000);
    site.run_s(45);
    assert_eq!(site.shown().len(), 1_000);
}

#[test]
fn a_missing_or_deleted_account_costs_one_lookup_an_hour() {
    let mut site = site_with_call();
    site.fail_next(Outcome::NoAccount);
    for _ in 0..40 {
        site.node.observe_all(&["7".into(), "lobby".into()], site.now);
        site.run_s(1);
        site.node.observe_all(&[], site.now);
        site.now = site.now.after_ms(60_000);
    }
    assert_eq!(site.tenant.counts.requests, 3);
    site.now = Timestamp(3_700_000);
    site.node.observe("7", true, site.now);
    site.run_s(2);
    assert_eq!(site.shown(), [7]);
}

#[test]
fn an_account_with_two_addresses_is_cleared_after_both_calls() {
    let mut site = site_with_call();
    site.node.observe("007", true, site.now);
    site.run_s(2);
    site.call(7, false);
    site.run_s(2);
    assert_eq!(site.shown(), [7]);
    site.node.observe("007", false, site.now);
    site.run_s(2);
    assert_all_cleared(&mut site);
}

/// A tenth of them are in a call at any time. Graph is unreliable, and a node freezes every five minutes.
#[test]
fn calls_of_25_000_people_stay_within_the_limits_and_are_all_cleared() {
    let mut site = Site::new();
    let mut rng = Rng::new(1);
    site.tenant.mishaps = Some(Rng::new(2));
    let mut people = 0..25_000;
    let mut ends = vec![Vec::new(); 2_200];
    for second in 0..ends.len() {
        for person in people.by_ref().take(14) {
            site.call(person, true);
            ends[second + rng.between(10, 350) as usize].push(person);
        }
        ends[second].iter().for_each(|person| site.call(*person, false));
        site.run_s(1);
        if second % 300 == 299 {
            let shown = BTreeSet::from_iter(site.shown());
            let wrong = shown.symmetric_difference(&site.calls).count();
            assert!(wrong < 125, "{wrong} of {} are outdated", site.calls.len());
            site.take_over();
        }
    }
    assert_all_cleared(&mut site);
    println!("{:?}, longest wait {} ms", site.tenant.counts, site.lag_ms_max);
    assert!(site.tenant.counts.clears >= 25_000 && site.lag_ms_max < 10_000);
}

#[test]
fn a_burst_of_25_000_calls_is_never_throttled_also_across_takeovers() {
    let mut site = Site::new();
    (0..25_000).for_each(|person| site.call(person, true));
    site.run_s(35);
    site.take_over();
    site.run_s(35);
    assert!(site.shown().len() > 3_000, "the quota is used");
    site.node.observe_all(&[], site.now);
    site.run_s(80);
    assert_all_cleared(&mut site);
}

#[test]
fn only_a_guid_is_an_object_id() {
    let guid = "0a8bf3dc-eca7-46b7-bad1-db199b62afc3";
    assert_eq!(ObjectId::parse(&guid.to_uppercase()).unwrap().to_string(), guid);
    assert_eq!(["", "7", "../me"].map(ObjectId::parse), [None; 3]);
}
