//! Leads from a problem to its entry in the runbook.

use lyncpin_proto::alert_name::AlertName;

use super::reasons::kind;
use crate::view::health::Finding;

fn entry(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "no_answer" => "docs/operate/runbook.md#lyncpinnodedown",
        "no_service" => "docs/operate/runbook.md#lyncpinnobodyserves",
        "serves_alone" => "docs/operate/runbook.md#a-node-serves-alone",
        "no_quorum" | "cannot_store" | "witness_cannot_store" | "voters_apart" => {
            "docs/operate/runbook.md#a-machine-does-not-reach-a-quorum"
        }
        "no_spare" => "docs/operate/runbook.md#one-machine-is-far-behind-the-others",
        "link_down" | "link_silent" => "docs/operate/runbook.md#a-link-is-down",
        "no_link" => "docs/operate/runbook.md#a-node-reaches-no-phone-system",
        "phones_unmonitored" => "docs/operate/runbook.md#phones-are-not-monitored",
        "trunk_peer" => "docs/operate/runbook.md#a-peer-of-the-trunk-is-down",
        "webhook" | "webhook_dropped" => "docs/operate/runbook.md#a-webhook-fails",
        "certificate_expires" | "certificate_expired" => "docs/operate/runbook.md#a-certificate-expires-or-has-expired",
        "users_differ" => "docs/operate/runbook.md#the-nodes-have-different-users",
        _ if AlertName::INPUTS.iter().any(|input| input.as_str() == kind) => {
            "docs/operate/runbook.md#a-file-or-another-source-cannot-be-used"
        }
        _ => return None,
    })
}

/// A remedy that names a place in the manual gets no second one.
pub(super) fn add_entries(problems: &mut [Finding]) {
    for problem in problems.iter_mut().filter(|problem| !problem.remedy.contains("docs/")) {
        problem.runbook = entry(kind(problem)).map(str::to_owned);
    }
}
