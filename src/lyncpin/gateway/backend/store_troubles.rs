//! Describes the reasons why a machine cannot store.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use lyncpin_admin::TroubleView;
use lyncpin_cluster::timers::Timers;
use lyncpin_node::disk_space::require_space;
use lyncpin_node::store::cluster_node::health::StoreProblem;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::text::plural::listed;

/// One trouble for each machine's own problem, and one for each kind of lost packets.
pub(super) fn store_troubles(problems: &[StoreProblem], witness: Option<&str>) -> Vec<TroubleView> {
    let is_witness = |name: &str| Some(name) == witness;
    let mut troubles = Vec::new();
    let mut ways = Vec::new();
    let mut cuts = Vec::new();
    let mut farthest = None;
    let mut spares_nodes = true;
    for problem in problems {
        let (name, reason, remedy) = match problem {
            StoreProblem::DiskHangs(name) => (name, "its disk hangs", "check the disk of its data folder: `iostat -x`"),
            StoreProblem::DiskFails(name) => (name, "its disk fails or is full", "check `df` and `dmesg` there"),
            StoreProblem::Stalled(name) => (name, "they wait for seconds", "check the disks, and the network to it"),
            StoreProblem::LargePacketsLost { from, to } => {
                spares_nodes &= is_witness(from) || is_witness(to);
                ways.push(format!("from {from} to {to}"));
                continue;
            }
            StoreProblem::AllPacketsLost { from, to } => {
                cuts.push(format!("from {from} to {to}"));
                continue;
            }
            StoreProblem::TooFar { from, to, round_trip } => {
                farthest = farthest.max(Some((*round_trip, from, to)));
                continue;
            }
        };
        troubles.push(cannot_store(is_witness(name), format!("{name} cannot store changes: {reason}"), remedy));
    }

    if !ways.is_empty() {
        let remedy =
            "correct the MTU of the machines and of the network between them; test it with `ping -M do -s 1472`";
        troubles.push(cannot_store(spares_nodes, format!("large packets are lost {}", listed(&ways)), remedy));
    }
    if !cuts.is_empty() {
        troubles.push(TroubleView {
            what: AlertName::VotersApart.into(),
            says: format!("there is no connection {}", listed(&cuts)),
            remedy: "check the firewall, the routes and the MTU between them. Stop no machine until then".to_owned(),
        });
    }
    if let Some((round_trip, from, to)) = farthest {
        troubles.push(TroubleView {
            what: AlertName::VotersFar.into(),
            says: format!(
                "the round trip between {from} and {to} takes {} ms, which is too long for the pace",
                round_trip.as_millis()
            ),
            remedy: distance_remedy(round_trip),
        });
    }
    troubles
}

/// `spares_nodes`: the problem concerns only the witness.
fn cannot_store(spares_nodes: bool, says: String, remedy: &str) -> TroubleView {
    let what = if spares_nodes { AlertName::WitnessCannotStore } else { AlertName::CannotStore };
    TroubleView { what: what.into(), says, remedy: remedy.to_owned() }
}

pub(crate) fn distance_remedy(round_trip: Duration) -> String {
    if Timers::WAN.carry(round_trip) {
        "set pace = \"wan\" in [cluster] of all three machines, and restart them one at a time".to_owned()
    } else {
        format!("use a nearer machine, because even pace = \"wan\" allows only {} ms", Timers::WAN.round_trip_max_ms())
    }
}

pub(crate) fn full_disk(data_dir: &Path) -> Option<TroubleView> {
    let error = require_space(data_dir, 0).err()?;
    if error.kind() != ErrorKind::StorageFull {
        return None;
    }
    Some(TroubleView {
        what: AlertName::DiskFull.into(),
        says: format!("{error} in {}", data_dir.display()),
        remedy: "free some space there. With a full disk, this machine stops and cannot start".to_owned(),
    })
}

/// The verdict shows this as information, because it is the normal state of a busy site.
pub(super) fn shortened_lists(budget_mib: usize) -> TroubleView {
    TroubleView {
        what: AlertName::CallListsShortened.into(),
        says: format!("The longest lists of past calls are shortened to fit the site's budget of {budget_mib} MiB"),
        remedy: "no action is needed. For longer lists, see docs/install/sizing.md#past-calls".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worded(problems: &[StoreProblem]) -> Vec<String> {
        let troubles = store_troubles(problems, Some("node3"));
        troubles.iter().map(|trouble| format!("{}: {}", trouble.what, trouble.says)).collect()
    }

    #[test]
    fn two_machines_without_a_connection_are_named() {
        let apart = StoreProblem::AllPacketsLost { from: "node2".into(), to: "node3".into() };
        assert_eq!(worded(&[apart]), ["voters_apart: there is no connection from node2 to node3"]);
    }

    #[test]
    fn the_longest_round_trip_is_named_with_the_setting() {
        let far = |ms| StoreProblem::TooFar {
            from: "node2".into(),
            to: "node3".into(),
            round_trip: Duration::from_millis(ms),
        };
        let [trouble] = &store_troubles(&[far(120), far(160)], None)[..] else { panic!("one trouble") };
        assert!(trouble.says.contains("takes 160 ms") && trouble.remedy.starts_with("set pace = \"wan\""));
        assert!(store_troubles(&[far(400)], None)[0].remedy.starts_with("use a nearer machine"));
    }

    #[test]
    fn a_disk_without_free_space_is_named() {
        // No block of /proc is ever free.
        assert_eq!(full_disk(Path::new("/proc")).unwrap().says, "less than 64 MB are free in /proc");
        assert_eq!(full_disk(&std::env::temp_dir()), None);
    }

    #[test]
    fn a_problem_of_the_witness_alone_has_another_name() {
        let lost = |from: &str, to: &str| StoreProblem::LargePacketsLost { from: from.into(), to: to.into() };
        assert_eq!(
            worded(&[lost("node1", "node2"), lost("node1", "node3"), StoreProblem::DiskHangs("node3".into())]),
            [
                "witness_cannot_store: node3 cannot store changes: its disk hangs",
                "cannot_store: large packets are lost from node1 to node2 and from node1 to node3"
            ]
        );
        assert_eq!(
            worded(&[StoreProblem::DiskFails("node2".into()), lost("node3", "node1")]),
            [
                "cannot_store: node2 cannot store changes: its disk fails or is full",
                "witness_cannot_store: large packets are lost from node3 to node1"
            ]
        );
    }
}
