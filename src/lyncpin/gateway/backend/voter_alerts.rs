//! Alerts about voters that were reverted, emptied or replaced, or are too old to run beside this version.

use lyncpin_cluster::wire::OUTDATED_REMEDY;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::NotReady;
use lyncpin_node::store::Peers;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::cluster_node::health::PeerFault;

const GUIDE: &str = "docs/operate/recovery.md#a-reverted-machine";
const SWITCH_OFF: &str =
    "switch it off. To use it again, empty it and let it join: docs/operate/recovery.md#empty-a-machine";

/// Each text names its machine.
pub(super) fn voter_alerts(pair: &ClusterNode) -> Vec<Alert> {
    let witness = pair.witness();
    let mut alerts = reverts(pair, witness.as_deref());
    for (name, version) in pair.outdated_voters() {
        let alert = Alert::naming(AlertKind::VoterVersion, witness.as_deref(), |labels| {
            let (machine, own) = (labels.of(&name), env!("CARGO_PKG_VERSION"));
            [format!("{machine} runs {version}, which is too old for {own}"), OUTDATED_REMEDY.to_owned()]
        });
        alerts.push(alert.concerning([name]));
    }
    alerts
}

fn reverts(pair: &ClusterNode, witness: Option<&str>) -> Vec<Alert> {
    let own = pair.name();
    if pair.is_replaced() {
        return vec![Alert::new(AlertKind::Replaced.of(own), NotReady::Replaced.to_string(), SWITCH_OFF)];
    }
    let mut alerts = Vec::from_iter(pair.peer_faults().iter().map(|fault| peer_alert(fault, &own, witness)));
    // With a quorum, such a machine joins again by itself.
    for name in pair.emptied_voters().iter().filter(|_| !pair.may_act()) {
        alerts.push(Alert::naming(AlertKind::LostData.of(name), witness, |labels| {
            let name = labels.of(name);
            let remedy = format!(
                "start every machine that still has its data. If there is no other one, stop Lyncpin on {name}, and \
                 follow docs/operate/recovery.md#one-node-is-left"
            );
            [format!("{name} has lost its data, and cannot join again without a quorum"), remedy]
        }));
    }
    for backup in pair.lost_backups() {
        alerts.push(Alert::naming(AlertKind::LostChanges.of(&own), witness, |labels| {
            let (own, file, folder) = (labels.of(&own), backup.display(), backup.parent().unwrap_or(&backup).display());
            let message = format!(
                "{own} has saved changes that the pair has lost, because the pair was reverted or recovered without it"
            );
            let remedy = format!(
                "copy {file} from {own} to a node, where `lyncpin ctl restore FILE` adds its missing users and \
                 accounts. Then remove {folder} on {own}. See {GUIDE}"
            );
            [message, remedy]
        }));
    }
    alerts
}

fn peer_alert(fault: &PeerFault, own: &str, witness: Option<&str>) -> Alert {
    match fault {
        PeerFault::Older(voter) => Alert::naming(AlertKind::OlderData.of(&voter.name), witness, |labels| {
            let remedy =
                format!("it joins again by itself; stop no other machine until then. If it does not, see {GUIDE}");
            [format!("{} has older data than it had", labels.of(&voter.name)), remedy]
        }),
        PeerFault::Rival(voter) => {
            let rivals = [own.min(voter.name.as_str()), own.max(voter.name.as_str())];
            let alert = Alert::naming(AlertKind::OtherData.of(&voter.name), witness, |labels| {
                let [one, other] = rivals.map(|name| labels.of(name));
                [
                    format!("{one} and {other} have different data, because one of them was reverted to older data"),
                    format!(
                        "start all machines: two that agree continue, and the third joins them. Otherwise see {GUIDE}"
                    ),
                ]
            });
            alert.concerning(rivals)
        }
        PeerFault::Returned(voter) => Alert::naming(AlertKind::ReplacedIsRunning.of(&voter.name), witness, |labels| {
            let (name, address) = (labels.without_article(&voter.name), &voter.address);
            [format!("the former {name} at {address} was replaced or removed, but is running"), SWITCH_OFF.to_owned()]
        }),
    }
}
