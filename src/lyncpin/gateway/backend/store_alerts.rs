//! Describes the reasons why a machine cannot store.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use lyncpin_cluster::raft::Timers;
use lyncpin_core::alert::{Alert, AlertKind, Labels};
use lyncpin_node::disk_space::require_space;
use lyncpin_node::store::cluster_node::health::StoreFault;
use lyncpin_protocol::text::listed;

/// One alert for each machine's own problem, and one for each kind of lost packets.
pub(super) fn store_alerts(faults: &[StoreFault], witness: Option<&str>) -> Vec<Alert> {
    let is_witness = |name: &str| Some(name) == witness;
    let cannot_store = |spares_nodes| if spares_nodes { AlertKind::WitnessCannotStore } else { AlertKind::CannotStore };
    let mut alerts = Vec::new();
    let mut lossy = Vec::new();
    let mut cuts = Vec::new();
    let mut farthest = None;
    for peer_fault in faults {
        let (name, reason, remedy) = match peer_fault {
            StoreFault::DiskHangs(name) => (name, "its disk hangs", "check the disk of its data folder: `iostat -x`"),
            StoreFault::DiskFails(name) => (name, "its disk fails or is full", "check `df` and `dmesg` there"),
            StoreFault::Stalled(name) => (name, "they wait for seconds", "check the disks, and the network to it"),
            StoreFault::LargePacketsLost { from, to } => {
                lossy.push([from, to]);
                continue;
            }
            StoreFault::AllPacketsLost { from, to } => {
                cuts.push([from, to]);
                continue;
            }
            StoreFault::TooFar { from, to, round_trip } => {
                farthest = farthest.max(Some((*round_trip, from, to)));
                continue;
            }
        };
        let texts = |labels: Labels<'_>| [format!("{} cannot store changes: {reason}", labels.of(name)), remedy.into()];
        alerts.push(Alert::naming(cannot_store(is_witness(name)), witness, texts).concerning([name]));
    }

    let of_paths = |kind: AlertKind, fault: &str, paths: &[[&String; 2]], remedy: &str| {
        let alert = Alert::naming(kind, witness, |labels| {
            let paths = paths.iter().map(|[from, to]| format!("from {} to {}", labels.of(from), labels.of(to)));
            [format!("{fault} {}", listed(&Vec::from_iter(paths))), remedy.to_owned()]
        });
        alert.concerning(paths.concat())
    };
    if !lossy.is_empty() {
        let kind = cannot_store(lossy.iter().all(|[from, to]| is_witness(from) || is_witness(to)));
        let remedy =
            "correct the MTU of the machines and of the network between them; test it with `ping -M do -s 1472`";
        alerts.push(of_paths(kind, "large packets are lost", &lossy, remedy));
    }
    if !cuts.is_empty() {
        let remedy = "check the firewall, the routes and the MTU between them. Stop no machine until then";
        alerts.push(of_paths(AlertKind::VotersApart, "there is no connection", &cuts, remedy));
    }
    if let Some((round_trip, from, to)) = farthest {
        let alert = Alert::naming(AlertKind::VotersFar, witness, |labels| {
            let (from, to, ms) = (labels.of(from), labels.of(to), round_trip.as_millis());
            let message =
                format!("the round trip between {from} and {to} takes {ms} ms, which is too long for the pace");
            [message, distance_remedy(round_trip)]
        });
        alerts.push(alert.concerning([from, to]));
    }
    alerts
}

pub(crate) fn distance_remedy(round_trip: Duration) -> String {
    if Timers::WAN.carry(round_trip) {
        "set pace = \"wan\" in [cluster] of all three machines, and restart them one at a time".to_owned()
    } else {
        format!("use a nearer machine, because even pace = \"wan\" allows only {} ms", Timers::WAN.round_trip_max_ms())
    }
}

pub(crate) fn full_disk(data_dir: &Path) -> Option<Alert> {
    let error = require_space(data_dir, 0).err()?;
    if error.kind() != ErrorKind::StorageFull {
        return None;
    }
    let message = format!("{error} in {}", data_dir.display());
    let remedy = "free some space there. With a full disk, this machine stops and cannot start";
    Some(Alert::new(AlertKind::DiskFull, message, remedy))
}

/// The health status shows this as information, because it is the normal state of a busy site.
pub(super) fn shortened_lists(budget_mib: usize) -> Alert {
    let message = format!("The longest lists of past calls are shortened to fit the site's budget of {budget_mib} MiB");
    let remedy = "no action is needed. For longer lists, see docs/install/sizing.md#past-calls";
    Alert::new(AlertKind::CallListsShortened, message, remedy)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worded(faults: &[StoreFault]) -> Vec<String> {
        let alerts = store_alerts(faults, Some("node3"));
        alerts.iter().map(|alert| format!("{}: {}", alert.id, alert.message)).collect()
    }

    #[test]
    fn two_machines_without_a_connection_are_named() {
        let apart = StoreFault::AllPacketsLost { from: "node2".into(), to: "node3".into() };
        assert_eq!(worded(&[apart]), ["voters_apart: there is no connection from node2 to node3"]);
    }

    #[test]
    fn the_longest_round_trip_is_named_with_the_setting() {
        let far =
            |ms| StoreFault::TooFar { from: "node2".into(), to: "node3".into(), round_trip: Duration::from_millis(ms) };
        let [alert] = &store_alerts(&[far(120), far(160)], None)[..] else { panic!("one alert") };
        assert!(alert.message.contains("takes 160 ms") && alert.remedy.starts_with("set pace = \"wan\""));
        assert!(store_alerts(&[far(400)], None)[0].remedy.starts_with("use a nearer machine"));
    }

    #[test]
    fn a_disk_without_free_space_is_named() {
        // No block of /proc is ever free.
        assert_eq!(full_disk(Path::new("/proc")).unwrap().message, "less than 64 MB are free in /proc");
        assert_eq!(full_disk(&std::env::temp_dir()), None);
    }

    #[test]
    fn a_problem_of_the_witness_alone_has_another_name() {
        let lost = |from: &str, to: &str| StoreFault::LargePacketsLost { from: from.into(), to: to.into() };
        assert_eq!(
            worded(&[lost("node1", "node2"), lost("node1", "node3"), StoreFault::DiskHangs("node3".into())]),
            [
                "witness_cannot_store: node3 cannot store changes: its disk hangs",
                "cannot_store: large packets are lost from node1 to node2 and from node1 to node3"
            ]
        );
        assert_eq!(
            worded(&[StoreFault::DiskFails("node2".into()), lost("node3", "node1")]),
            [
                "cannot_store: node2 cannot store changes: its disk fails or is full",
                "witness_cannot_store: large packets are lost from node3 to node1"
            ]
        );
    }
}
