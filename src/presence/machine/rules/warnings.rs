//! Mappings that can be used, but hardly do what was meant.

use lyncpin_proto::config::Problem;

use super::{Mapping, is_same};

/// Warnings about the mappings of one configuration, each with the position of its mapping.
pub(super) fn overlap_warnings(mappings: &[&Mapping]) -> Vec<(usize, Problem)> {
    let mut found = Vec::new();
    for (at, mapping) in mappings.iter().enumerate() {
        let before = &mappings[..at];
        found.extend(overlap(mapping, before).map(|problem| (at, problem)));
        found.extend(repeated(mapping, before).map(|problem| (at, problem)));
        found.extend(ping_pong(mapping).map(|problem| (at, problem)));
    }
    found
}

/// An earlier mapping has some of the same presences of Lync, and counts for them.
fn overlap(mapping: &Mapping, before: &[&Mapping]) -> Option<Problem> {
    let range = mapping.to_centre.as_ref()?;
    let shares = |other: &&&Mapping| {
        let other = other.to_centre.as_ref();
        other.is_some_and(|other| other.start() <= range.end() && range.start() <= other.end())
    };
    let first = before.iter().find(shares)?;
    let problem = Problem::warning("overlap", "presenceMapping").value(format!("{:?}", mapping.status));
    let allowed = format!("for some presences of Lync, {:?} comes first, so this status is not set", first.status);
    Some(problem.allowed(allowed).remedy("write direction=\"OneWayToLync\" here, or separate the ranges"))
}

fn repeated(mapping: &Mapping, before: &[&Mapping]) -> Option<Problem> {
    mapping.to_lync?;
    let is_it = |other: &&&Mapping| other.to_lync.is_some() && is_same(&other.status, &mapping.status);
    before.iter().find(is_it)?;
    let problem = Problem::warning("status_twice", "presenceMapping").value(format!("{:?}", mapping.status));
    let problem = problem.allowed("an earlier mapping has the presence for this status already");
    Some(problem.remedy("write direction=\"OneWayToIc\" here, or remove one of the two"))
}

/// Lync would show a presence that stands for another status.
fn ping_pong(mapping: &Mapping) -> Option<Problem> {
    let reported = mapping.to_lync?;
    let range = mapping.to_centre.as_ref()?;
    if range.contains(&reported) {
        return None;
    }
    let problem = Problem::warning("ping_pong", "lyncPresenceFromIc").value(reported.to_string());
    let start = range.start();
    let end = range.end();
    let problem = problem.allowed(format!("it is outside of {start} to {end}, which sets {:?}", mapping.status));
    Some(problem.remedy("choose a number in this range, or write a direction of one way"))
}
