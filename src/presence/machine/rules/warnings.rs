//! Mappings that can be used, but hardly do what was meant.

use lyncpin_proto::config::Diagnostic;

use super::{Mapping, is_same};

/// Warnings about the mappings of one configuration, each with the position of its mapping.
pub(super) fn overlap_warnings(mappings: &[&Mapping]) -> Vec<(usize, Diagnostic)> {
    let mut found = Vec::new();
    for (at, mapping) in mappings.iter().enumerate() {
        let before = &mappings[..at];
        found.extend(overlap(mapping, before).map(|diagnostic| (at, diagnostic)));
        found.extend(repeated(mapping, before).map(|diagnostic| (at, diagnostic)));
        found.extend(ping_pong(mapping).map(|diagnostic| (at, diagnostic)));
    }
    found
}

/// An earlier mapping has some of the same presences of Lync, and counts for them.
fn overlap(mapping: &Mapping, before: &[&Mapping]) -> Option<Diagnostic> {
    let range = mapping.to_centre.as_ref()?;
    let shares = |other: &&&Mapping| {
        let other = other.to_centre.as_ref();
        other.is_some_and(|other| other.start() <= range.end() && range.start() <= other.end())
    };
    let first = before.iter().find(shares)?;
    let diagnostic = Diagnostic::warning("overlap", "presenceMapping").value(format!("{:?}", mapping.status));
    let allowed = format!("for some presences of Lync, {:?} comes first, so this status is not set", first.status);
    Some(diagnostic.allowed(allowed).remedy("write direction=\"OneWayToLync\" here, or separate the ranges"))
}

fn repeated(mapping: &Mapping, before: &[&Mapping]) -> Option<Diagnostic> {
    mapping.to_lync?;
    let is_it = |other: &&&Mapping| other.to_lync.is_some() && is_same(&other.status, &mapping.status);
    before.iter().find(is_it)?;
    let diagnostic = Diagnostic::warning("status_twice", "presenceMapping").value(format!("{:?}", mapping.status));
    let diagnostic = diagnostic.allowed("an earlier mapping has the presence for this status already");
    Some(diagnostic.remedy("write direction=\"OneWayToIc\" here, or remove one of the two"))
}

/// Lync would show a presence that stands for another status.
fn ping_pong(mapping: &Mapping) -> Option<Diagnostic> {
    let reported = mapping.to_lync?;
    let range = mapping.to_centre.as_ref()?;
    if range.contains(&reported) {
        return None;
    }
    let diagnostic = Diagnostic::warning("ping_pong", "lyncPresenceFromIc").value(reported.to_string());
    let start = range.start();
    let end = range.end();
    let diagnostic = diagnostic.allowed(format!("it is outside of {start} to {end}, which sets {:?}", mapping.status));
    Some(diagnostic.remedy("choose a number in this range, or write a direction of one way"))
}
