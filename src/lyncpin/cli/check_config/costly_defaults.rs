//! Names the defaults that record more calls, or use more monitors, than the file shows.

use lyncpin_proto::config::{Checked, VoterRole};

pub(super) fn costly_defaults(Checked { config, lines, .. }: &Checked) -> Vec<String> {
    let mut notes = Vec::new();
    if config.calls.watch.is_none() && config.has_webhooks() {
        notes.push(
            "webhooks get the calls of all phones. To send only those of people who are signed in, set watch = false in [calls]"
                .to_owned(),
        );
    }
    let is_pair = config.cluster.voter.iter().filter(|voter| voter.role != VoterRole::Witness).count() > 1;
    for (n, link) in config.cti.iter().enumerate() {
        let is_default = !lines.has(&format!("cti[{n}].standby_monitors"));
        if is_pair && is_default && link.has_standby_monitors() && !link.has_whole_calls() {
            let name = &link.name;
            notes.push(format!(
                "the link {name} uses two monitors for each phone. If you pay for each, set standby_monitors = false"
            ));
        }
    }
    notes
}
