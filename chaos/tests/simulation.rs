//! Tests of the simulation itself: a seed always gives the same run, a run does enough, and a
//! broken invariant is found.

#![cfg(feature = "sim")]

use lyncpin_chaos::sim::batch::run_seed;
use lyncpin_chaos::sim::{Plan, Profile, Violation, run_beside};
use lyncpin_cluster::runtime::check_in_simulation;
use lyncpin_core::link::LinkViolation;

#[test]
fn the_same_seed_is_the_same_run_and_another_one_is_another() {
    for profile in [Profile::Mixed, Profile::Fence, Profile::Links] {
        let (one, two) = (run_seed(11, profile, true), run_seed(11, profile, true));
        assert_eq!(one.run_log.iter().zip(&two.run_log).find(|(one, two)| one != two), None);
        assert_eq!(one.print, two.print);
        assert_ne!(one.print, run_seed(12, profile, false).print);
    }
}

#[test]
fn a_run_signs_users_in_makes_calls_and_keeps_its_promises() {
    let outcome = run_seed(1, Profile::Mixed, false);
    assert_eq!(outcome.violations, Vec::new());
    assert!(outcome.did.written > 0 && outcome.did.answered > 0 && outcome.did.calls > 0, "{outcome:?}");
    assert!(outcome.checked_steps > outcome.did.answered as u64, "{outcome:?}");
}

#[test]
fn a_violated_invariant_of_a_state_machine_fails_the_run() {
    let violate = || check_in_simulation("link", "pbx", || Err(LinkViolation::BackOffWithoutReason));
    let outcome = run_beside(&Plan::of(1, Profile::Mixed), false, violate);
    let description = "link pbx violates: a back-off has a reason".to_owned();
    assert_eq!((outcome.seed, outcome.violations), (1, vec![Violation { invariant: "state".to_owned(), description }]));
}

#[cfg(feature = "mutants")]
#[test]
fn a_planted_bug_is_seen() {
    lyncpin_cluster::mutant::plant(Some(lyncpin_cluster::mutant::Mutant::VersionReused));
    let outcome = run_seed(1, Profile::Mixed, false);
    lyncpin_cluster::mutant::plant(None);
    assert!(outcome.violations.iter().any(|violation| violation.invariant == "I14"), "{:?}", outcome.violations);
}

#[test]
fn commands_of_pages_outlast_their_nodes() {
    let outcome = run_seed(1, Profile::Pages, true);
    assert_eq!(outcome.violations, Vec::new());
    assert_eq!(outcome.print, run_seed(1, Profile::Pages, false).print);
    assert!(outcome.did.page_commands > 0 && outcome.did.takeovers > 0, "{:?}", outcome.did);
}

#[cfg(feature = "mutants")]
#[test]
fn a_page_whose_command_ids_are_forgotten_is_seen() {
    lyncpin_cluster::mutant::plant(Some(lyncpin_cluster::mutant::Mutant::CommandIdForgotten));
    let outcome = run_seed(2, Profile::Pages, false);
    lyncpin_cluster::mutant::plant(None);
    assert!(outcome.violations.iter().any(|violation| violation.invariant == "I2"), "{:?}", outcome.violations);
}

#[test]
fn calls_of_the_trunk_outlast_their_nodes() {
    let outcome = run_seed(2, Profile::Trunk, false);
    assert_eq!(outcome.violations, Vec::new());
    assert!(outcome.did.trunk_uses > 0, "{outcome:?}");
    assert_eq!(outcome.print, run_seed(2, Profile::Trunk, false).print);
}

#[test]
fn a_planned_move_at_a_slow_pbx_hides_no_call() {
    let outcome = run_seed(2, Profile::Capacity, true);
    assert_eq!(outcome.violations, Vec::new());
    let findings = lyncpin_chaos::check::all(&outcome.history.unwrap());
    assert!(findings.iter().any(|finding| finding.id == "I31" && finding.observed > 0), "no phone has rung");
}

#[test]
fn the_phones_of_a_lost_server_are_followed_at_the_other_one() {
    let outcome = run_seed(1, Profile::Servers, true);
    assert_eq!(outcome.violations, Vec::new());
    let findings = lyncpin_chaos::check::all(&outcome.history.unwrap());
    assert!(findings.iter().any(|finding| finding.id == "I33" && finding.observed > 0), "no phone has rung");
}
