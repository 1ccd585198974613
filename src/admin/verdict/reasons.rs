//! Gives a machine that is out one reason. Without this, a bad certificate or disk would also look like a fault of the
//! network, whose remedy does not help.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_proto::alert_name::AlertName;

use super::Site;
use super::machines::RESTORE_QUORUM;
use crate::view::health::{Finding, Level};

/// The kinds of findings that keep a machine out. Their texts name it. An earlier one may be the cause of a later one.
const REASONS: [&str; 10] = [
    "replaced",
    "other_data",
    "older_data",
    "lost_data",
    AlertName::VoterTls.as_str(),
    AlertName::VoterVersion.as_str(),
    AlertName::CannotStore.as_str(),
    AlertName::WitnessCannotStore.as_str(),
    AlertName::VotersApart.as_str(),
    AlertName::VotersFar.as_str(),
];

/// Removes the findings that follow from a reason, and the remedies that it makes useless.
pub(super) fn explain(site: Site<'_>, problems: &mut Vec<Finding>) {
    if mutant(Mutant::NetworkAlwaysBlamed) {
        return;
    }
    let Some(first) = first_reason(problems, |_| true) else { return };
    let first_step = format!("fix this first: {}", problems[first]);
    let may_rejoin = problems.iter().all(|finding| kind(finding) != "lost_data");
    // The reason's machine is the one that is missing as a spare.
    problems.retain(|finding| finding.id != "no_spare" || site.0.nodes.len() < 3);
    for node in &site.0.nodes {
        let symptoms = [format!("no_answer/{}", node.name), format!("no_quorum/{}", node.name)];
        if let Some(symptom) = problems.iter().position(|finding| symptoms.contains(&finding.id))
            && let Some(reason) = first_reason(problems, |reason| names(&reason.says, &node.name))
        {
            problems[reason].level = problems[reason].level.max(problems[symptom].level);
            problems.remove(symptom);
        }
    }
    // A machine that is silent without a reason may be switched off, too.
    if problems.iter().all(|finding| kind(finding) != "no_answer") {
        for finding in problems.iter_mut() {
            finding.remedy = if may_rejoin || !finding.remedy.contains(RESTORE_QUORUM) {
                finding.remedy.replace(RESTORE_QUORUM, &first_step)
            } else {
                first_step.clone()
            };
        }
    }
    // Of findings with one level, the first is the headline.
    problems.sort_by_key(|finding| !REASONS.contains(&kind(finding)) && finding.id != "no_service");
}

/// A machine judges its certificates by its own clock. If that is wrong, new certificates would not help.
pub(super) fn blame_clocks(problems: &mut [Finding]) {
    let nodes_with = |id: AlertName| -> Vec<_> {
        problems.iter().filter(|finding| finding.id == id).map(|finding| finding.node.clone()).collect()
    };
    let wrong_clocks = nodes_with(AlertName::Clock);
    let expired = nodes_with(AlertName::CertificateExpired);
    for finding in problems.iter_mut() {
        if finding.id == AlertName::CertificateExpired && wrong_clocks.contains(&finding.node) {
            finding.remedy.insert_str(0, "correct its clock first. If the certificate has still expired, ");
        } else if finding.id == AlertName::Clock && expired.contains(&finding.node) {
            finding.level = Level::Bad;
        }
    }
    problems.sort_by_key(|finding| !(finding.id == AlertName::Clock && finding.level == Level::Bad));
}

/// The nodes word their troubles with the witness's name in the API, which the status does not show.
pub(super) fn name_the_witness(site: Site<'_>, problems: &mut [Finding]) {
    let Some(witness) = site.0.nodes.iter().find(|node| node.role == "witness") else { return };
    for finding in problems {
        if finding.node.as_ref() == Some(&witness.name) {
            finding.says = finding.to_string();
            finding.node = None;
        }
        finding.says = witness.labelled_in(&finding.says);
        finding.remedy = witness.labelled_in(&finding.remedy);
    }
}

pub(super) fn kind(finding: &Finding) -> &str {
    finding.id.split_once('/').map_or(&finding.id, |(kind, _)| kind)
}

fn first_reason(problems: &[Finding], is_meant: impl Fn(&Finding) -> bool) -> Option<usize> {
    REASONS.iter().find_map(|reason| problems.iter().position(|finding| kind(finding) == *reason && is_meant(finding)))
}

fn names(text: &str, machine: &str) -> bool {
    text.split([' ', ',', ':']).any(|word| word == machine)
}
